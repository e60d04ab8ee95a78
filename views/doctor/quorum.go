package doctor

import (
	"cmp"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/runas"
	"github.com/ballastdb/ballast/internal/spare"
	"github.com/ballastdb/ballast/internal/unwell"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// checkAnswers checks which members answer at all.
func checkAnswers(c *diagnosis) {
	all, _ := c.voters()
	switch {
	case len(c.answering()) == 0 && slices.ContainsFunc(c.Members, (*Member).CannotCheckTokens):
		c.add(conditions.NobodyAnswers.New("the cluster may have lost its majority: no member that was reached can check your token "+
			"or session%s", reasons(c.Members)).
			Advise("start the members that are down; to see which, run ballast status with a certificate, which needs no leader"))
	case len(c.answering()) == 0 && c.NeedsTLS:
		c.add(conditions.CertificatesMissing.New(CertificatesMissing))
	case len(c.answering()) == 0 && c.NoAddresses:
		c.add(conditions.AddressesMissing.New("you gave no addresses, and at the default ones no member answers%s", reasons(c.Members)))
	case len(c.answering()) == 0:
		c.add(conditions.NobodyAnswers.New("no member answers%s", reasons(c.Members)))
	case all == 0 && !slices.ContainsFunc(c.Members, func(m *Member) bool { return Starts(m.Status) }): // it may know the members soon
		c.add(conditions.NoCluster.New("the members that answer have not formed a cluster yet").
			Advise("first run ballast cluster bootstrap --node %s; then add the others: ballast members add HOST:PORT",
				cmp.Or(c.answering()[0].Status.GetOperatorAddress(), "HOST:PORT")))
	}
	c.over = all == 0 || len(c.answering()) == 0
	if c.over {
		return
	}
	for _, m := range c.Members {
		switch {
		case Replaced(m.Namesake):
			c.add(conditions.DirectoryReplaced.New("it runs on a data directory that a newer one has replaced, so it has no vote "+
				"(incarnation %s)", m.Namesake.GetIncarnation()).About(m.Name))
		case m.Listed && m.Status == nil:
			c.silent(m)
		case !m.Listed && m.Status != nil && !Starts(m.Status) && !conditions.Halted(m.Status):
			c.stranger(m)
		}
	}
}

// CannotCheckTokens reports whether a member runs, but is not in touch with a leader.
func (m *Member) CannotCheckTokens() bool {
	return strings.Contains(m.Err, "cannot check whether the token")
}

// CertificatesMissing is for callers whose connection was closed. A member with TLS does that to a
// caller without certificates, and so do a member that has no room for another connection and a
// port that does not speak gRPC.
const CertificatesMissing = "The connection was closed without an answer. If the members require TLS, set BALLAST_CA, BALLAST_CERT and " +
	"BALLAST_KEY: the cluster itself may be fine. Otherwise, check that the address names a member's client port, and " +
	"not the HTTP or Redis port. A member may also have run out of connections or open files."

// Replaced reports whether a member's Namesake has the data of an earlier member of that name.
func Replaced(namesake *ballastv1.StatusResponse) bool { return len(namesake.GetMembers()) > 0 }

// stranger reports a running member that does not belong to the cluster.
func (c *diagnosis) stranger(m *Member) {
	f := conditions.NotAMember.New("it runs, but is not a member of this cluster").About(m.Name)
	switch address := m.Status.GetOperatorAddress(); {
	case len(m.Status.GetMembers()) == 0:
		c.add(f.Advise("to add it, run ballast members add %s", address))
	case slices.ContainsFunc(c.found, conditions.TwoHistories.Is): // no advice, because its data may be the only copy
	case slices.ContainsFunc(m.Status.GetMembers(), c.lists):
		c.add(f.Advise("%s was probably removed. If so, it stops by itself as soon as the leader confirms that", m.Name))
	default:
		c.add(f.Advise("%s was bootstrapped as a cluster of its own. If it holds nothing you need: stop it, move its data away, "+
			"run %s, start it, then ballast members add %s", m.Name, runas.Remote("ballastd init"), address))
	}
}

// lists reports whether a member of another configuration answers, and belongs to this cluster.
func (c *diagnosis) lists(other *ballastv1.Member) bool {
	return slices.ContainsFunc(c.answering(), func(m *Member) bool { return m.Listed && m.Status.GetId() == other.GetId() })
}

// reasons returns, in brackets, why members do not answer.
func reasons(members []*Member) string {
	var texts []string
	for _, m := range members {
		if m.Err != "" {
			texts = append(texts, m.Name+": "+m.Err)
		}
	}
	if len(texts) == 0 {
		return ""
	}
	return " (" + strings.Join(texts, "; ") + ")"
}

// silent reports a member that does not answer. Whether the other members reach it shows where to
// look.
func (c *diagnosis) silent(m *Member) {
	f := conditions.MemberSilent.New("it does not answer: %s", m.Err).About(m.Name)
	reached, rejected := c.reachedBy(m.Name), rejection(m)
	switch {
	case m.Namesake != nil:
		f.What = "it runs, but not on the data directory that the cluster lists"
		f.Do = "if that directory still exists, start the member on it: check data_dir, and whether the volume is mounted"
	case rejected != nil:
		f.What = "it does not answer: " + rejected.What
		f.Do, f.DoNot = rejected.Do, rejected.DoNot
	case len(reached) > 0 && causeOf(m.Name, c.statuses()) == unwell.Unreachable:
		f.What += "; it runs, but " + unwell.Unreachable.Text() + " either"
		f.Do = "check the firewall in front of " + m.Name + ", its client address, and whether its process hangs"
	case causeOf(m.Name, c.statuses()) == unwell.Unreachable:
		f.What += "; " + unwell.Unreachable.Text() + " either: it is down, it hangs, or a firewall closes that address"
	case len(reached) > 0:
		f.What += "; " + strings.Join(reached, ", ") + " can reach it, so the problem is the connection from this machine"
		f.Do = "check the network and the firewall between this machine and " + m.Name + ", and its client address"
		f.DoNot = "do not restart it"
	}
	c.add(f)
}

// reachedBy returns the members that reach the named one at its member address.
func (c *diagnosis) reachedBy(name string) (list []string) {
	for _, m := range c.examined() {
		for _, r := range m.Examination.GetReaches() {
			if r.GetName() == name && r.GetWay() == ballastv1.Way_WAY_MEMBER && r.GetTook() != nil {
				list = append(list, m.Name)
			}
		}
	}
	return list
}

// Leader returns the voter that leads in the newest term, or "" if none answers. A leader steps
// down when it loses its majority, so it does not matter how many other voters answer the caller.
func Leader(members []*Member) (name string) {
	var term uint64
	for _, m := range members {
		if m.Voter && m.Status.GetRaftState() == ballastv1.RaftState_RAFT_STATE_LEADER && (name == "" || m.Status.GetTerm() > term) {
			name, term = m.Name, m.Status.GetTerm()
		}
	}
	return name
}

// silentLeader returns the leader that members follow, if it has not answered itself, or else "".
// A member forgets a leader from which it hears nothing.
func (c *diagnosis) silentLeader() string {
	var newest *ballastv1.StatusResponse
	for _, s := range c.statuses() {
		if s.GetLeader() != "" && s.GetTerm() >= newest.GetTerm() {
			newest = s
		}
	}
	if m := c.named(newest.GetLeader()); c.Leader != "" || m != nil && m.Status != nil {
		return ""
	}
	return newest.GetLeader()
}

// checkQuorum checks whether there is a leader, and whether another voter may fail.
func checkQuorum(c *diagnosis) {
	all, answer := c.voters()
	majority := all/2 + 1
	switch silent := c.silentLeader(); {
	case silent != "":
		c.add(conditions.LeaderSilent.New("the others follow it, but it does not answer at its client address").About(silent))
	case c.Leader == "" && answer < majority:
		f := conditions.NoMajority.New("only %d of %d voters answer, and %d are needed: writes wait, and reads need --stale",
			answer, all, majority)
		if slices.ContainsFunc(c.found, conditions.DirectoryReplaced.Is) {
			f = f.Advise("start each voter on its newest data directory")
		}
		c.add(f)
	case c.Leader == "":
		c.add(conditions.NoLeader.New("%d of %d voters answer, but there is no leader", answer, all))
		return
	}
	voters := c.spareVoters()
	switch err := voters.Spare(); {
	case err == nil, voters.TooFew(), answer < majority, c.leaderReports(conditions.WritesBlocked):
	case answer < all && c.leaderReports(conditions.NoSpare): // the leader may reach more voters
	default:
		c.add(conditions.NoSpare.New("%v", err))
	}
}

func (c *diagnosis) spareVoters() (voters spare.Voters) {
	for _, m := range c.Members {
		if m.Voter {
			voters = append(voters, spare.VoterOf(m.Name, m.Status))
		}
	}
	return voters
}

// checkLayout checks the number of voters.
func checkLayout(c *diagnosis) {
	switch all, _ := c.voters(); {
	case all == 1 && len(c.Members) == 1:
		c.add(c.alone())
	case all == 2:
		c.add(conditions.TwoVoters.New("there are only two voters, and both are needed: that survives no more failures than one"))
	case all%2 == 0:
		c.add(conditions.EvenVoters.New("%d voters survive no more failures than %d, and every write has to reach one more", all, all-1))
	}
}
