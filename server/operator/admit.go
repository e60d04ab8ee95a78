package operator

import (
	"context"
	"slices"
	"strings"
	"uuid"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm/roster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/outcome"
)

// AuditAdmission is called before Admit changes the membership, with the member that is replaced,
// if any. What it returns is called with the result. A request that changes nothing is not audited,
// because a waiting member repeats it several times a second.
type AuditAdmission func(replaced raft.ServerID) (ended func(error))

// Admit lists a member at its own request (raft.v1.FormingService/Join), or records its new
// addresses. The caller has checked that this member answers at its member address.
func (o *Service) Admit(ctx context.Context, r *raftv1.JoinRequest, audit AuditAdmission) (err error) {
	if _, failure := checkMember(&ballastv1.AddMemberRequest{
		Id: r.GetId(), MemberAddress: r.GetMemberAddress(), ClientAddress: r.GetClientAddress(), OperatorAddress: r.GetOperatorAddress(),
	}); failure != nil {
		return failure
	}
	c, failure := o.change(ctx)
	if failure != nil {
		return failure
	}
	defer c.end()
	// A new leader's roster is complete only once its marker is applied.
	if err := o.cfg.Marked(c.ctx, o.cfg.Raft.CurrentTerm()); err != nil {
		return outcome.OfContext(err, ballastv1.Outcome_OUTCOME_NOT_DONE)
	}
	listed, found := cluster.Find(c.configuration, cluster.Name(raft.ServerID(r.GetId())))
	member := o.candidate(r, listed)
	if string(listed.ID) == member.ID {
		if !r.GetBlank() && string(listed.Address) != member.MemberAddress {
			return o.move(c, listed, member, audit)
		}
		return o.announce(c, member)
	}
	if failure := o.mayAdmit(c, r, member, listed); failure != nil {
		return failure
	}
	ended := audit(listed.ID)
	defer func() { ended(err) }()
	if found {
		if c, failure = o.removeLost(c, listed.ID, member.ID); failure != nil {
			return failure
		}
	}
	if _, failure := o.addNonVoter(c, member); failure != nil {
		return failure
	}
	return o.announce(c, member)
}

// candidate returns the roster's entry for a member that asks to join. listed is the member that
// has its name, or zero. A successor inherits the role of a permanent non-voter, also of one from
// before a restore or a recovery.
func (o *Service) candidate(r *raftv1.JoinRequest, listed raft.Server) roster.Member {
	member := roster.Member{
		ID: r.GetId(), MemberAddress: r.GetMemberAddress(), ClientAddress: r.GetClientAddress(), OperatorAddress: r.GetOperatorAddress(),
		NewestVersion: r.GetNewestClusterVersion(),
		Replaces:      incarnationOf(r.GetPredecessor().GetId()), StayNonVoter: r.GetPredecessor().GetStayNonVoter(),
	}
	known, inRoster := o.cfg.Store.Member(string(listed.ID))
	switch {
	case inRoster && known.ID == member.ID:
		member.Replaces, member.StayNonVoter = known.Replaces, known.StayNonVoter
	case inRoster:
		member.Replaces, member.StayNonVoter = incarnationOf(known.ID), known.StayNonVoter && listed.Suffrage != raft.Voter
	case slices.ContainsFunc(o.cfg.Store.Members(), func(m roster.Member) bool {
		return m.StayNonVoter && cluster.Name(raft.ServerID(m.ID)) == cluster.Name(raft.ServerID(member.ID))
	}):
		member.StayNonVoter = true
	}
	return member
}

// incarnationOf returns the incarnation in a server id, or zero if there is none.
func incarnationOf(id string) uuid.UUID {
	_, text, _ := strings.Cut(id, "/")
	incarnation, err := uuid.Parse(text)
	if err != nil {
		return uuid.Nil()
	}
	return incarnation
}

// mayAdmit checks everything that could refuse a new member, before its predecessor is removed. old
// is that predecessor, or zero.
func (o *Service) mayAdmit(c change, r *raftv1.JoinRequest, member roster.Member, old raft.Server) *outcome.Failure {
	name := cluster.Name(raft.ServerID(member.ID))
	if !r.GetBlank() {
		return outcome.Precondition("%s has data, but is not a member: only a member on an empty volume joins by itself", name)
	}
	if !slices.Contains(o.cfg.ConfiguredPeers, member.MemberAddress) {
		return outcome.Precondition("%s is not among the leader's peers: to add %s, run: ballast members add %s",
			member.MemberAddress, name, member.OperatorAddress)
	}
	// The new member answers at its address. If that is the old one's address too, the old one does
	// not run there. At any other address it may be alive and well.
	if old.ID != "" && string(old.Address) != member.MemberAddress {
		return outcome.Precondition("%s is listed at another address, %s: if that member is gone for good, run: ballast members remove %s",
			name, old.Address, name)
	}
	if failure := o.conflict(without(c.configuration, old.ID), member); failure != nil {
		return failure
	}
	program := cluster.Progress{
		ID: raft.ServerID(member.ID), Version: r.GetVersion(), NewestVersion: member.NewestVersion, MemoryLimit: r.GetMemoryLimit(),
	}
	if failure := o.tooOld(program); failure != nil {
		return failure
	}
	if failure := o.tooSmall(program, !member.StayNonVoter); failure != nil {
		return failure
	}
	if old.ID == "" || old.Suffrage != raft.Voter {
		return nil
	}
	for _, s := range c.configuration.Servers {
		if s.Suffrage != raft.Voter && !cluster.KnownMember(o.cfg.Store, s).StayNonVoter {
			return outcome.Precondition("one member is replaced at a time, and %s does not vote yet: wait for it, or remove it if it is gone",
				cluster.Name(s.ID))
		}
	}
	return o.safeWithout(c, old.ID)
}

// removeLost removes a member whose volume was lost, and returns the change that continues from
// there. KeepRoster forgets its addresses.
func (o *Service) removeLost(c change, old raft.ServerID, successor string) (change, *outcome.Failure) {
	o.cfg.Logger.Warn("a member came back on an empty volume and is replaced", "lost", old, "new", successor)
	index, failure := o.commit(c, o.cfg.Raft.RemoveServer(old, c.index, c.timeout()))
	c.configuration, c.index = without(c.configuration, old), index
	return c, failure
}

func without(configuration raft.Configuration, id raft.ServerID) raft.Configuration {
	return raft.Configuration{Servers: slices.DeleteFunc(slices.Clone(configuration.Servers), func(s raft.Server) bool { return s.ID == id })}
}

// announce records a member's addresses. Once that is committed, so is the configuration that lists
// the member, because it is earlier in the log.
func (o *Service) announce(c change, member roster.Member) error {
	if err := o.cfg.Commands.Announce(c.ctx, member); err != nil {
		return outcome.WithLeader(err, o.leader)
	}
	return nil
}
