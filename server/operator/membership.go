package operator

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"
	"uuid"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/fsm/roster"
	"github.com/ballastdb/ballast/internal/guard"
	"github.com/ballastdb/ballast/internal/runas"
	"github.com/ballastdb/ballast/internal/spare"
	"github.com/ballastdb/ballast/internal/wait"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/outcome"
	"github.com/ballastdb/ballast/server/status"
)

// Bootstrap implements ballastv1.OperatorServiceServer.
func (o *Service) Bootstrap(
	ctx context.Context, r *ballastv1.BootstrapRequest,
) (*ballastv1.BootstrapResponse, error) {
	if failure := o.cfg.Gate.Pass(); failure != nil {
		return nil, failure
	}
	if len(o.cfg.ConfiguredPeers) > 0 {
		return nil, outcome.Precondition("this member is configured with peers, so its cluster can only be formed with a permit: see " +
			"docs/operating/forming.md")
	}
	withoutTestClock, failure := o.planTestClock(r.GetTestClock())
	if failure != nil {
		return nil, failure
	}
	ctx, cancel := context.WithTimeout(ctx, o.cfg.Timeout)
	defer cancel()
	self := raft.Server{
		Suffrage: raft.Voter, ID: o.localID(), Address: raft.ServerAddress(o.cfg.Self.MemberAddress),
	}
	err, done := cluster.Await(ctx, o.cfg.Raft.BootstrapCluster(raft.Configuration{Servers: []raft.Server{self}}))
	switch {
	case !done:
		return nil, outcome.OfContext(err, ballastv1.Outcome_OUTCOME_UNKNOWN)
	case errors.Is(err, raft.ErrCantBootstrap):
		withoutTestClock()
		return nil, outcome.Precondition("this member already has state, because it is or was in a cluster: see its status")
	case err != nil:
		return nil, outcome.Unknown(codes.Internal, "the cluster may or may not have been created: check the status", err)
	}
	if err := o.leading(ctx); err != nil {
		return nil, outcome.OfContext(err, ballastv1.Outcome_OUTCOME_UNKNOWN)
	}
	return &ballastv1.BootstrapResponse{}, nil
}

// leading waits until this member leads and has committed its marker.
func (o *Service) leading(ctx context.Context) error {
	for {
		if term, ok := cluster.Leads(o.cfg.Raft); ok {
			return o.cfg.Marked(ctx, term)
		}
		if err := wait.For(ctx, 10*time.Millisecond); err != nil {
			return err
		}
	}
}

// AddMember implements ballastv1.OperatorServiceServer.
func (o *Service) AddMember(
	ctx context.Context, r *ballastv1.AddMemberRequest,
) (*ballastv1.AddMemberResponse, error) {
	replaced, failure := checkMember(r)
	if failure != nil {
		return nil, failure
	}
	if r.GetClusterId() != o.cfg.ClusterID {
		return nil, outcome.Precondition("cluster_id: this cluster is %s, the new member's data directory was made for %q: "+
			"run %s with this cluster's id", o.cfg.ClusterID, outcome.Clip(r.GetClusterId()), runas.Member("ballastd init"))
	}
	if r.GetRecoveryEpoch() != o.cfg.Epoch {
		return nil, outcome.Precondition("recovery_epoch: this cluster has epoch %d, the new member's data directory was made for %d: "+
			"make a new one with %s --recovery-epoch %d", o.cfg.Epoch, r.GetRecoveryEpoch(), runas.Member("ballastd init"), o.cfg.Epoch)
	}
	c, failure := o.change(ctx)
	if failure != nil {
		return nil, failure
	}
	defer c.end()
	member := roster.Member{
		ID: r.GetId(), MemberAddress: r.GetMemberAddress(), ClientAddress: r.GetClientAddress(),
		OperatorAddress: r.GetOperatorAddress(), StayNonVoter: r.GetStayNonVoter(), Replaces: replaced,
	}
	if failure := o.conflict(c.configuration, member); failure != nil {
		return nil, failure
	}
	if failure := o.unfit(c, &member); failure != nil {
		return nil, failure
	}
	index, failure := o.addNonVoter(c, member)
	if failure != nil {
		return nil, failure
	}
	if err := o.cfg.Commands.Announce(c.ctx, member); err != nil {
		return nil, outcome.WithLeader(err, o.leader)
	}
	return &ballastv1.AddMemberResponse{Index: index}, nil
}

// addNonVoter adds a member to raft's configuration as a non-voter, unless it is already there.
func (o *Service) addNonVoter(c change, member roster.Member) (uint64, *outcome.Failure) {
	for _, s := range c.configuration.Servers {
		if string(s.ID) == member.ID && string(s.Address) == member.MemberAddress {
			return c.index, nil
		}
	}
	return o.commit(c, o.cfg.Raft.AddNonvoter(
		raft.ServerID(member.ID), raft.ServerAddress(member.MemberAddress), c.index, c.timeout(),
	))
}

// conflict refuses a member whose name or address belongs to another one. After a disk was wiped, a
// member is a new one even if it has its old name, and the old one must be removed first.
func (o *Service) conflict(configuration raft.Configuration, m roster.Member) *outcome.Failure {
	for _, s := range configuration.Servers {
		if string(s.ID) == m.ID {
			continue
		}
		other := cluster.KnownMember(o.cfg.Store, s)
		for _, same := range []struct {
			what string
			is   bool
		}{
			{"name", cluster.Name(s.ID) == cluster.Name(raft.ServerID(m.ID))},
			{"member_address", other.MemberAddress == m.MemberAddress},
			{"client_address", other.ClientAddress == m.ClientAddress},
			{"operator_address", other.OperatorAddress == m.OperatorAddress},
		} {
			if same.is {
				f := outcome.Invalid("%s: member %s already uses this value: remove that member first", same.what, s.ID)
				f.Code = codes.AlreadyExists
				return f
			}
		}
	}
	return nil
}

// unfit refuses a member whose own answer shows that it cannot join. It also sets in m which
// cluster version the member's program supports. If the member does not answer, it is accepted.
func (o *Service) unfit(c change, m *roster.Member) *outcome.Failure {
	ctx, cancel := context.WithTimeout(c.ctx, cluster.AskTimeout)
	defer cancel()
	p, err := o.cfg.Peers.Progress(ctx, *m)
	if err != nil || string(p.ID) != m.ID {
		return nil
	}
	m.NewestVersion = p.NewestVersion
	if failure := o.tooOld(p); failure != nil {
		return failure
	}
	if failure := o.tooSmall(p, !m.StayNonVoter); failure != nil {
		return failure
	}
	return o.elsewhere(c, *m, p)
}

// elsewhere refuses a member that already has a history and whose configuration has no member of
// this cluster. It was bootstrapped separately or joined to another cluster. Raft would overwrite
// its log with this cluster's, but keep the state from the old one.
func (o *Service) elsewhere(c change, m roster.Member, p cluster.Progress) *outcome.Failure {
	if len(p.Members) == 0 {
		return nil
	}
	for _, s := range c.configuration.Servers {
		if slices.Contains(p.Members, s.ID) {
			return nil
		}
	}
	return outcome.Precondition("%s belongs to another cluster, which was bootstrapped separately and has its own state: "+
		"to add it here, give it a new data directory", cluster.Name(raft.ServerID(m.ID)))
}

// PromoteMember implements ballastv1.OperatorServiceServer.
func (o *Service) PromoteMember(
	ctx context.Context, r *ballastv1.PromoteMemberRequest,
) (*ballastv1.PromoteMemberResponse, error) {
	c, failure := o.change(ctx)
	if failure != nil {
		return nil, failure
	}
	defer c.end()
	server, ok := cluster.Find(c.configuration, r.GetName())
	if !ok {
		return nil, outcome.NotFound("name: there is no member %q", outcome.Clip(r.GetName()))
	}
	if server.Suffrage == raft.Voter {
		return &ballastv1.PromoteMemberResponse{Index: c.index}, nil
	}
	// raft.AddVoter counts the member at once, despite its documentation. If the member lacked the
	// log, every commit would wait until it has caught up.
	if guard.On("promote-caught-up") {
		if err := cluster.CaughtUp(c.ctx, o.cfg.Raft, o.cfg.Peers, cluster.KnownMember(o.cfg.Store, server)); err != nil {
			return nil, outcome.Precondition("the member is not caught up: %v: try again when it has caught up", err)
		}
	}
	if p, err := o.cfg.Peers.Progress(c.ctx, cluster.KnownMember(o.cfg.Store, server)); err == nil {
		if failure := o.tooSmall(p, true); failure != nil {
			return nil, failure
		}
	}
	if o.cfg.Steady != nil && !r.GetAtOnce() {
		if err := o.cfg.Steady(server.ID); err != nil {
			return nil, outcome.Precondition("the member is not stable yet: %v: try again later", err)
		}
	}
	index, failure := o.commit(c, o.cfg.Raft.AddVoter(server.ID, server.Address, c.index, c.timeout()))
	if failure != nil {
		return nil, failure
	}
	if known, ok := o.cfg.Store.Member(string(server.ID)); ok && known.StayNonVoter {
		known.StayNonVoter = false
		if err := o.cfg.Commands.Announce(c.ctx, known); err != nil {
			// It votes now. The note matters only if it is added as a non-voter again.
			o.cfg.Logger.Warn("a promoted member is still recorded as a permanent non-voter", "member", server.ID, "error", err)
		}
	}
	return &ballastv1.PromoteMemberResponse{Index: index}, nil
}

// RemoveMember implements ballastv1.OperatorServiceServer.
func (o *Service) RemoveMember(
	ctx context.Context, r *ballastv1.RemoveMemberRequest,
) (*ballastv1.RemoveMemberResponse, error) {
	c, failure := o.change(ctx)
	if failure != nil {
		return nil, failure
	}
	defer c.end()
	server, ok := cluster.Find(c.configuration, r.GetName())
	if !ok {
		return nil, outcome.NotFound("name: there is no member %q", outcome.Clip(r.GetName()))
	}
	if failure := o.mayRemove(c, server, r.GetForce()); failure != nil {
		return nil, failure
	}
	index, failure := o.commit(c, o.cfg.Raft.RemoveServer(server.ID, c.index, c.timeout()))
	if failure != nil {
		return nil, failure
	}
	if _, known := o.cfg.Store.Member(string(server.ID)); known {
		if err := o.cfg.Commands.Forget(c.ctx, server.ID); err != nil {
			// The member is removed. Its remaining addresses are harmless.
			o.cfg.Logger.Warn("the addresses of a removed member could not be removed", "member", server.ID, "error", err)
		}
	}
	return &ballastv1.RemoveMemberResponse{Index: index}, nil
}

// mayRemove refuses a removal that would harm the cluster, before leadership is handed over for it.
// It also refuses to remove this member, because it leads.
func (o *Service) mayRemove(c change, server raft.Server, force bool) *outcome.Failure {
	careful := server.Suffrage == raft.Voter && !force
	if careful {
		if failure := o.leavesAlone(c, server.ID); failure != nil {
			return failure
		}
	}
	if !force {
		if failure := o.keepsHistory(c, server.ID); failure != nil {
			return failure
		}
	}
	if careful {
		if failure := o.safeWithout(c, server.ID); failure != nil {
			return failure
		}
	}
	if server.ID == o.localID() {
		failure := outcome.Precondition("%s is the leader: transfer leadership first", cluster.Name(server.ID))
		failure.Reason = ballastv1.Reason_REASON_MEMBER_LEADS
		return failure
	}
	return nil
}

// leavesAlone refuses to remove a voter if only one would remain. It allows it if that one came as
// the replacement, because the number of voters then stays the same.
func (o *Service) leavesAlone(c change, id raft.ServerID) *outcome.Failure {
	var remain []raft.ServerID
	for _, s := range c.configuration.Servers {
		if s.Suffrage == raft.Voter && s.ID != id {
			remain = append(remain, s.ID)
		}
	}
	if len(remain) != 1 || o.replaces(remain[0], id) {
		return nil
	}
	return outcome.Precondition("%s alone would remain to vote, and acknowledged writes would be on one disk: "+
		"add another member first (ballast members add); --force removes %s anyway", cluster.Name(remain[0]), cluster.Name(id))
}

// replaces reports whether a member was added to replace another one.
func (o *Service) replaces(id, old raft.ServerID) bool {
	member, _ := o.cfg.Store.Member(string(id))
	_, incarnation, _ := strings.Cut(string(old), "/")
	return member.Replaces != uuid.Nil() && uuid.UUID(member.Replaces).String() == incarnation
}

// safeWithout refuses to remove a voter if writes would stop. It asks again for a moment, because
// healthy voters may not have heard from a new leader yet.
func (o *Service) safeWithout(c change, id raft.ServerID) *outcome.Failure {
	var err error
	for goal := range cluster.Goals(c.ctx, o.cfg.Raft) {
		if err = o.voters(c, goal).MayRemove(cluster.Name(id)); err == nil {
			return nil
		}
	}
	return outcome.Precondition("%v: repair that first, or add another voter; --force removes %s anyway", err, cluster.Name(id))
}

// voters asks all voters how they are.
func (o *Service) voters(c change, goal cluster.Goal) spare.Voters {
	own, facts := &ballastv1.StatusResponse{}, o.facts()
	status.Show(own, &facts)
	voters := spare.Voters{spare.VoterOf(cluster.Name(o.localID()), own)}
	for _, a := range cluster.AskVoters(c.ctx, o.cfg.Peers, o.cfg.Store, c.configuration, o.localID()) {
		v := a.Voter()
		v.Problem = cmp.Or(v.Problem, a.Progress.Lag(goal))
		voters = append(voters, v)
	}
	return voters
}

// tooSmall refuses a member with too little memory for the state. A voter needs more than a
// non-voter: see leader.Memory.Unfit.
func (o *Service) tooSmall(p cluster.Progress, votes bool) *outcome.Failure {
	if o.cfg.Unfit == nil {
		return nil
	}
	if err := o.cfg.Unfit(p.MemoryLimit, votes); err != nil {
		return outcome.Precondition("%s is too small: %v (docs/runbooks/memory-low.md)", cluster.Name(p.ID), err)
	}
	return nil
}
