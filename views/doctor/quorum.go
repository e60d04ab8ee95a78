package doctor

import (
	"fmt"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/internal/unwell"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Pages of docs/runbooks.
const (
	pageLeader        = "docs/runbooks/leader-lost.md"
	pageQuorum        = "docs/runbooks/quorum-lost.md"
	pageMember        = "docs/runbooks/member-lost.md"
	pageSlow          = "docs/runbooks/slow-member.md"
	pageDisk          = "docs/runbooks/disk-replaced.md"
	pageFull          = "docs/runbooks/disk-full.md"
	pageMemory        = "docs/runbooks/memory-low.md"
	pageCertificate   = "docs/runbooks/certificate-ending.md"
	pageConfiguration = "docs/runbooks/bad-configuration.md"
	pageBlank         = "docs/runbooks/blank-member.md"
	pageHistories     = "docs/runbooks/two-histories.md"
	pageDiverged      = "docs/runbooks/diverged.md"
)

// checkAnswers checks which members answer at all.
func checkAnswers(c *diagnosis) {
	all, _ := c.voters()
	switch {
	case len(c.answering()) == 0 && c.NeedsTLS:
		c.over = true
		c.add(Finding{
			Check: "certificates-missing", Severity: Critical, What: CertificatesMissing,
			Do:    "use the certificates that ballast cluster plan wrote to the folder operator; see docs/operating/security.md",
			DoNot: "do not restart or recover anything: there may be nothing wrong",
		})
		return
	case len(c.answering()) == 0:
		c.over = true
		c.add(Finding{
			Check: "nobody-answers", Severity: Critical, Page: pageQuorum,
			What: "no member answers" + reasons(c.Members),
			Do:   "check the addresses and certificates that you gave, then start the members: systemctl start ballastd on each host",
			DoNot: "do not wipe or recover anything: once a majority runs again, all balances are there, " +
				"but the history may need every disk",
		})
		return
	case all == 0 && slices.ContainsFunc(c.Members, func(m *Member) bool { return Starts(m.Status) }):
		c.over = true
		checkHealth(c) // the members are known only after they have started
		return
	case all == 0:
		c.over = true
		c.add(Finding{
			Check: "no-cluster", Severity: Warning, What: "the members that answer have not formed a cluster yet",
			Do: "start the cluster with one of them: ballast cluster bootstrap --node HOST:PORT; then add the others: " +
				"ballast members add HOST:PORT",
			DoNot: "do not bootstrap a second one: it would become a cluster of its own",
		})
		return
	}
	for _, m := range c.Members {
		switch {
		case m.Listed && m.Status == nil:
			c.silent(m)
		case !m.Listed && m.Status != nil && !Starts(m.Status) && !Halted(m.Status):
			c.add(Finding{
				Check: "not-a-member", Severity: Note, Member: m.Name, What: "it runs, but is not a member of this cluster",
				Do: Stranger(m.Status), DoNot: "do not send clients to it",
			})
		}
	}
}

// CertificatesMissing is for callers without certificates. Members with TLS do not answer them.
const CertificatesMissing = "The members require TLS. Set BALLAST_CA, BALLAST_CERT and BALLAST_KEY. The cluster itself may be fine."

// Stranger says what to do about a running member that does not belong to the cluster.
func Stranger(s *ballastv1.StatusResponse) string {
	if len(s.GetMembers()) > 0 {
		return fmt.Sprintf("%s was bootstrapped as a cluster of its own. If it holds nothing you need: stop it, move its data away, "+
			"run ballastd init, start it, then ballast members add %s", s.GetName(), s.GetOperatorAddress())
	}
	return fmt.Sprintf("%s runs, but is not a member. To add it: ballast members add %s", s.GetName(), s.GetOperatorAddress())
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
	f := Finding{
		Check: "member-silent", Severity: Warning, Member: m.Name, Page: pageMember,
		What: "it does not answer: " + m.Err,
		Do:   "check its host: systemctl status ballastd, journalctl -u ballastd; starting it again is always safe",
		DoNot: "do not wipe its data directory, and do not remove it before its replacement has joined, " +
			"unless the replacement gets the same name",
	}
	reached := c.reachedBy(m.Name)
	switch {
	case len(reached) > 0 && Unreachable(m.Name, c.statuses()):
		f.What += "; it runs, but " + unwell.Unreachable.Text() + " either"
		f.Do = "check the firewall in front of " + m.Name + ", its client address, and whether its process hangs"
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

// checkQuorum checks how many voters may fail.
func checkQuorum(c *diagnosis) {
	all, answer := c.voters()
	majority := all/2 + 1
	switch {
	case answer < majority:
		c.add(Finding{
			Check: "no-majority", Severity: Critical, Page: pageQuorum,
			What: fmt.Sprintf("only %d of %d voters answer, and %d are needed: writes wait, and reads need --stale", answer, all, majority),
			Do:   "start the voters that do not answer: systemctl start ballastd on their hosts; wait for those that are still starting",
			DoNot: "do not run ballast cluster recover while a majority may still start: acknowledged writes that only the others have " +
				"would be lost",
		})
	case c.Leader == "" && SilentLeader(c.statuses()) == "":
		c.add(Finding{
			Check: "no-leader", Severity: Critical, Page: pageLeader,
			What: fmt.Sprintf("%d of %d voters answer, but there is no leader", answer, all),
			Do: "check again in a few seconds: an election takes about one; if there is still no leader, " +
				"find out which members cannot reach each other",
			DoNot: "do not restart all members at once: each would have to load its data and catch up again",
		})
	case all >= 3 && answer == majority:
		c.add(Finding{
			Check: "no-spare", Severity: Warning, Page: pageMember,
			What:  fmt.Sprintf("%d of %d voters answer, just enough for a majority: the next failure stops writes", answer, all),
			Do:    "bring back the voters that do not answer, and wait for those that are still starting",
			DoNot: "do not stop, upgrade or remove another voter before that",
		})
	}
	switch {
	case all == 1 && len(c.Members) == 1:
		c.add(Finding{
			Check: "alone", Severity: Warning, What: "one voter is all there is: its disk has the only copy of all data",
			Do: "add two more members: ballast members add HOST:PORT", DoNot: "do not expect it to survive a failure",
		})
	case all == 2:
		c.add(Finding{
			Check: "two-voters", Severity: Warning, What: "there are only two voters, and both are needed: that survives no more failures than one",
			Do: "add a third: ballast members add HOST:PORT", DoNot: "do not remove one of them: only one copy of the data would be left",
		})
	case all%2 == 0:
		c.add(Finding{
			Check: "even-voters", Severity: Note, What: fmt.Sprintf("%d voters survive no more failures than %d, "+
				"and every write has to reach one more", all, all-1),
			Do: "add one, or remove one while all are healthy", DoNot: "do not remove one while another is down",
		})
	}
}

// checkHistories checks whether all members belong to one cluster with one history and one state.
func checkHistories(c *diagnosis) {
	clusters, epochs := map[string][]string{}, map[uint64][]string{}
	for _, m := range c.answering() {
		clusters[m.Status.GetClusterId()] = append(clusters[m.Status.GetClusterId()], m.Name)
		epochs[m.Status.GetRecoveryEpoch()] = append(epochs[m.Status.GetRecoveryEpoch()], m.Name)
	}
	if len(clusters) > 1 {
		c.add(Finding{
			Check: "two-clusters", Severity: Critical, What: "the members that answer belong to different clusters: " + groups(clusters),
			Do:    "check the addresses that you gave, and those in the members' configuration",
			DoNot: "do not add a member of one cluster to the other",
		})
	} else if len(epochs) > 1 {
		c.add(Finding{
			Check: "two-histories", Severity: Critical, Page: pageHistories,
			What:  "the cluster was recovered without some of the members that are running now; recovery epochs: " + groups(epochs),
			Do:    "run ballast cluster recover on the hosts of the members with the lower epoch: it says what each choice loses",
			DoNot: "do not let callers reach the members with the lower epoch, and do not wipe their disks before the books have been compared",
		})
	}
	if c.DigestsDiffer {
		c.add(Finding{
			Check: "digests-differ", Severity: Critical, Page: pageDiverged,
			What:  fmt.Sprintf("the members' states differ at log index %d", c.DigestIndex),
			Do:    "find out which member is wrong: it reports that itself once a majority agrees on a state",
			DoNot: "do not restart or remove any member before you know which one it is",
		})
	}
}

// groups lists the names that belong to each value.
func groups[K ~string | ~uint64](by map[K][]string) string {
	var texts []string
	for value, names := range by {
		texts = append(texts, fmt.Sprintf("%v on %s", value, strings.Join(names, ", ")))
	}
	return sorted(texts)
}
