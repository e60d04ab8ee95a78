package node

import (
	"context"
	"encoding/json"
	"slices"
	"sync/atomic"
	"time"

	"github.com/google/uuid"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/internal/grpctext"
	"github.com/ballastdb/ballast/internal/wait"
	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/forming"
	"github.com/ballastdb/ballast/server/logstore"
	"github.com/ballastdb/ballast/server/operator"
	"github.com/ballastdb/ballast/server/outcome"
	"github.com/ballastdb/ballast/server/status"
)

const (
	// introduceEvery is how often a member that the roster lacks sends its addresses to the leader.
	introduceEvery = 250 * time.Millisecond
	// permitEvery is how often a running member makes sure that its permit is spent.
	permitEvery = 30 * time.Second
)

// joining completes a running member's way into its cluster.
type joining struct {
	*consensus

	// awaitsCopy has the peers that are joining, while a restored or recovered member waits for a
	// second voter. Otherwise it is nil.
	awaitsCopy atomic.Pointer[[]string]
}

// startForming starts what a running member with peers does by itself.
func (fo *joining) startForming() error {
	if len(fo.Config.Peers) > 0 {
		fo.spawn("stop sending this member's addresses", fo.introduce)
	}
	if fo.Config.Permit != nil {
		fo.spawn("end the watch over the permit", fo.keepPermitSpent)
	}
	return nil
}

// introduce sends this member's addresses to the leader until the roster has them. The first
// configuration lists voters without their addresses, and a leader may fail between adding a
// member and recording its addresses.
func (fo *joining) introduce(ctx context.Context) {
	for !fo.inRoster() && wait.For(ctx, introduceEvery) == nil {
		leader, id := fo.raft.LeaderWithID()
		if id == "" || id == fo.id || !fo.countingFSM.listed.Load() {
			continue
		}
		if _, err := fo.dialer().Join(ctx, string(leader), fo.joinRequest()); err != nil {
			fo.Logger.Debug("the leader has not recorded this member's addresses yet", "error", err)
		}
	}
}

// keepPermitSpent spends the permit whenever it finds it valid.
func (fo *joining) keepPermitSpent(ctx context.Context) {
	logger, last := fo.Logger.Named("forming"), ""
	for {
		if err := forming.SpendLeftover(ctx, fo.Config.Permit, fo.joinRequest(), logger); err != nil && ctx.Err() == nil && err.Error() != last {
			last = err.Error()
			logger.Warn("this member cannot make sure that the permit is spent; a valid one would allow an empty cluster", "error", err)
		}
		if wait.For(ctx, permitEvery) != nil {
			return
		}
	}
}

// formingFacts adds what a member with peers knows about its own way into the cluster.
func (fo *joining) formingFacts(f *status.Facts) {
	if joining := fo.awaitsCopy.Load(); joining != nil && onlyVoter(f.Raft) {
		f.AwaitsCopy = true
		f.Joining = *joining
	}
	if len(fo.Config.Peers) == 0 {
		return
	}
	self, _ := fo.machine.Member(string(fo.id))
	f.AwaitsVote = !f.Raft.Voter && !self.StayNonVoter
	if self.Replaces != uuid.Nil {
		f.Replaced = fo.dir.Identity().CreatedAt
	}
}

// checkCluster refuses a caller of another cluster. Without TLS, nothing else would.
func checkCluster(own, callers string) error {
	if own != callers {
		return outcome.Precondition("it is a member of cluster %s, not of %s: check peers and cluster_id", own, outcome.Clip(callers))
	}
	return nil
}

// formingService is the forming service of a running member. Members without peers serve it too,
// because a blank member must learn that they have data.
type formingService struct {
	raftv1.UnimplementedFormingServiceServer
	*consensus
	operator *operator.Service
}

// Describe implements raftv1.FormingServiceServer.
func (s formingService) Describe(_ context.Context, r *raftv1.DescribeRequest) (*raftv1.DescribeResponse, error) {
	if err := checkCluster(s.clusterID(), r.GetClusterId()); err != nil {
		return nil, err
	}
	configuration, err := logstore.LatestConfiguration(s.raft)
	if err != nil {
		return nil, outcome.Stopping()
	}
	leader, _ := s.raft.LeaderWithID()
	answer := &raftv1.DescribeResponse{
		Id: string(s.id), MemberAddress: s.Config.MemberAddress,
		Stage: raftv1.Stage_STAGE_STARTED, NewestClusterVersion: fsm.SupportedVersion,
		RecoveryEpoch: s.identity.Epoch, LeaderAddress: string(leader),
	}
	for _, server := range configuration.Servers {
		voter := server.Suffrage == raft.Voter
		answer.Members = append(answer.Members, &raftv1.DescribedMember{
			Id: string(server.ID), Voter: voter, StayNonVoter: !voter && cluster.KnownMember(s.machine, server).StayNonVoter,
		})
	}
	return answer, nil
}

// Join implements raftv1.FormingServiceServer.
func (s formingService) Join(ctx context.Context, r *raftv1.JoinRequest) (*raftv1.JoinResponse, error) {
	if err := s.checkCaller(ctx, r); err != nil {
		return nil, err
	}
	err := s.operator.Admit(ctx, r, func(replaced raft.ServerID) func(error) {
		request, _ := json.Marshal(struct { // strings always encode
			Name     string        `json:"name"`
			ID       string        `json:"id"`
			Replaces raft.ServerID `json:"replaces,omitempty"`
			Address  string        `json:"member_address"`
		}{cluster.Name(raft.ServerID(r.GetId())), r.GetId(), replaced, r.GetMemberAddress()})
		return s.recorder().Begin(ctx, raftv1.FormingService_Join_FullMethodName, string(request))
	})
	if err != nil {
		return nil, err
	}
	return &raftv1.JoinResponse{RecoveryEpoch: s.identity.Epoch}, nil
}

// checkCaller returns an error unless the caller is the member that the request describes. One that
// is blank or has moved must also be what this leader reaches at its address. Otherwise a second
// process with a copy of the configuration or of the disk could push out a healthy member.
func (s formingService) checkCaller(ctx context.Context, r *raftv1.JoinRequest) error {
	name := cluster.Name(raft.ServerID(r.GetId()))
	if err := checkCluster(s.clusterID(), r.GetClusterId()); err != nil {
		return err
	}
	if certified := s.security.caller(); certified != nil {
		if caller, err := certified(ctx); err != nil || caller != name {
			return outcome.Precondition("member %s cannot join with the certificate of %s", outcome.Clip(name), caller)
		}
	}
	listed := addressIn(s.servers(), raft.ServerID(r.GetId()))
	moves := !r.GetBlank() && listed != "" && listed != r.GetMemberAddress()
	joins := r.GetBlank() && slices.Contains(s.Config.Peers, r.GetMemberAddress())
	if !moves && !joins {
		return nil // Admit leaves raft's configuration as it is
	}
	if moves {
		// If the old address leads to the caller too, the answer has the new one.
		old, err := s.dialer().Describe(ctx, listed)
		if err == nil && old.GetId() == r.GetId() && old.GetMemberAddress() != r.GetMemberAddress() {
			return outcome.Precondition("%s also runs at %s, on a copy of its data: stop one of the two", name, listed)
		}
	}
	found, err := s.dialer().Describe(ctx, r.GetMemberAddress())
	if err != nil {
		return outcome.Precondition("the leader cannot reach %s at %s: %s", outcome.Clip(name), r.GetMemberAddress(), grpctext.Of(err))
	}
	if found.GetId() != r.GetId() {
		return outcome.Precondition("another process, %s, answers at %s: stop one of the two", found.GetId(), r.GetMemberAddress())
	}
	return nil
}
