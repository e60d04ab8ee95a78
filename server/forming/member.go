package forming

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"
	"uuid"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/grpctext"
	"github.com/ballastdb/ballast/internal/wait"
	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/outcome"
	"github.com/ballastdb/ballast/server/status"
)

const (
	// introduceEvery is how often a member that the roster lacks sends its addresses to the leader.
	introduceEvery = 250 * time.Millisecond
	// permitEvery is how often a running member makes sure that its permit is spent.
	permitEvery = 30 * time.Second
)

// MemberConfig configures a Member.
type MemberConfig struct {
	Locator
	// Created is when the member's data directory was made.
	Created time.Time
	// Permit may be nil.
	Permit *Permit
	// Request describes this member to a leader.
	Request func() *raftv1.JoinRequest
	Raft    cluster.Raft
	State   interface {
		cluster.Roster
		MarkerTerm() uint64
	}
	// Listed reports whether a configuration that was committed since the start has included this
	// member.
	Listed func() bool
	Census interface {
		TakesPart() error
		ListedElsewhere(ctx context.Context, member raft.ServerAddress) bool
	}
	// Redirect sends raft's messages to where members were found, and reports whether any has
	// moved.
	Redirect func(listed []raft.Server, found map[raft.ServerID]raft.ServerAddress) bool
	Logger   hclog.Logger
}

// Member completes a running member's way into its cluster, and keeps its addresses recorded.
type Member struct {
	cfg MemberConfig
	id  raft.ServerID

	// awaitsCopy has the peers that are joining, while a restored or recovered member waits for a
	// second voter. Otherwise it is nil.
	awaitsCopy atomic.Pointer[[]string]
	// obstacle is why this member's addresses are not recorded yet, or nil.
	obstacle atomic.Pointer[string]
}

// NewMember returns a Member. It does nothing until Run.
func NewMember(cfg MemberConfig) *Member {
	fo := &Member{cfg: cfg, id: raft.ServerID(cfg.Self.ID)}
	if cfg.Epoch > 0 && len(cfg.Peers) >= 2 {
		fo.awaitsCopy.Store(new([]string))
	}
	return fo
}

// Run does what a running member does by itself, until ctx ends.
func (fo *Member) Run(ctx context.Context) {
	var all sync.WaitGroup
	defer all.Wait()
	if len(fo.cfg.Peers) > 0 {
		all.Go(func() { fo.introduce(ctx) })
	}
	if fo.cfg.Permit != nil {
		all.Go(func() { fo.keepPermitSpent(ctx) })
	}
	if fo.awaitsCopy.Load() != nil {
		all.Go(func() { fo.awaitSecondCopy(ctx) })
	}
	fo.watchAddresses(ctx)
}

func (fo *Member) inRoster() bool {
	_, ok := fo.cfg.State.Member(fo.cfg.Self.ID)
	return ok
}

// servers returns the members of raft's latest configuration.
func (fo *Member) servers() []raft.Server {
	latest, _, _ := cluster.Latest(fo.cfg.Raft) // empty after an error
	return latest.Servers
}

// introduce sends this member's addresses to the leader until the roster has them. The first
// configuration lists voters without their addresses, and a leader may fail between adding a
// member and recording its addresses.
func (fo *Member) introduce(ctx context.Context) {
	for !fo.inRoster() && wait.For(ctx, introduceEvery) == nil {
		leader, id := fo.cfg.Raft.LeaderWithID()
		if id == "" || id == fo.id || !fo.cfg.Listed() {
			continue
		}
		if _, err := fo.cfg.Dialer.Join(ctx, string(leader), fo.cfg.Request()); err != nil {
			fo.cfg.Logger.Debug("the leader has not recorded this member's addresses yet", "error", err)
		}
	}
}

// keepPermitSpent spends the permit whenever it finds it valid.
func (fo *Member) keepPermitSpent(ctx context.Context) {
	logger, last := fo.cfg.Logger.Named("forming"), ""
	for {
		if err := SpendLeftover(ctx, fo.cfg.Permit, fo.cfg.Request(), logger); err != nil && ctx.Err() == nil && err.Error() != last {
			last = err.Error()
			logger.Warn("this member cannot make sure that the permit is spent; an unspent permit would let blank members form an empty cluster",
				"error", err)
		}
		if wait.For(ctx, permitEvery) != nil {
			return
		}
	}
}

// AddFacts adds what a member with peers knows about its own way into the cluster.
func (fo *Member) AddFacts(f *status.Facts) {
	if joining := fo.awaitsCopy.Load(); joining != nil && onlyVoter(f.Raft) {
		f.AwaitsCopy = true
		f.Joining = *joining
	}
	if len(fo.cfg.Peers) == 0 {
		return
	}
	self, _ := fo.cfg.State.Member(string(fo.id))
	f.AwaitsVote = !f.Raft.Voter && !self.StayNonVoter
	if self.Replaces != uuid.Nil() {
		f.Replaced = fo.cfg.Created
	}
}

// checkCluster refuses a caller of another cluster. Without TLS, nothing else would.
func checkCluster(own, callers string) error {
	if own != callers {
		return outcome.Precondition("it is a member of cluster %s, not of %s: check peers and cluster_id", own, outcome.Clip(callers))
	}
	return nil
}

// Service is the forming service of a running member. Members without peers serve it too, because
// a blank member must learn that they have data.
type Service struct {
	raftv1.UnimplementedFormingServiceServer
	*Member
	// Admit adds the caller to the cluster, or records its new addresses.
	Admit func(context.Context, *raftv1.JoinRequest) error
	// Caller returns the name in the caller's certificate. nil: there are no certificates.
	Caller func(context.Context) (string, error)
}

// Describe implements raftv1.FormingServiceServer.
func (s Service) Describe(_ context.Context, r *raftv1.DescribeRequest) (*raftv1.DescribeResponse, error) {
	if err := checkCluster(s.cfg.Dialer.ClusterID, r.GetClusterId()); err != nil {
		return nil, err
	}
	configuration, _, err := cluster.Latest(s.cfg.Raft)
	if err != nil {
		return nil, outcome.Stopping()
	}
	leader, _ := s.cfg.Raft.LeaderWithID()
	answer := &raftv1.DescribeResponse{
		Id: string(s.id), MemberAddress: s.cfg.Self.MemberAddress,
		Stage: raftv1.Stage_STAGE_STARTED, NewestClusterVersion: s.cfg.Self.NewestVersion,
		RecoveryEpoch: s.cfg.Epoch, LeaderAddress: string(leader),
	}
	for _, server := range configuration.Servers {
		voter := server.Suffrage == raft.Voter
		answer.Members = append(answer.Members, &raftv1.DescribedMember{
			Id: string(server.ID), Voter: voter, StayNonVoter: !voter && cluster.KnownMember(s.cfg.State, server).StayNonVoter,
		})
	}
	return answer, nil
}

// Join implements raftv1.FormingServiceServer.
func (s Service) Join(ctx context.Context, r *raftv1.JoinRequest) (*raftv1.JoinResponse, error) {
	if err := s.checkCaller(ctx, r); err != nil {
		return nil, err
	}
	if err := s.Admit(ctx, r); err != nil {
		return nil, err
	}
	return &raftv1.JoinResponse{RecoveryEpoch: s.cfg.Epoch}, nil
}

// checkCaller returns an error unless the caller is the member that the request describes. One that
// is blank or has moved must also be what this leader reaches at its address. Otherwise a second
// process with a copy of the configuration or of the disk could push out a healthy member.
func (s Service) checkCaller(ctx context.Context, r *raftv1.JoinRequest) error {
	name := cluster.Name(raft.ServerID(r.GetId()))
	if err := checkCluster(s.cfg.Dialer.ClusterID, r.GetClusterId()); err != nil {
		return err
	}
	if s.Caller != nil {
		if caller, err := s.Caller(ctx); err != nil || caller != name {
			return outcome.Precondition("member %s cannot join with the certificate of %s", outcome.Clip(name), caller)
		}
	}
	listed := addressIn(s.servers(), raft.ServerID(r.GetId()))
	moves := !r.GetBlank() && listed != "" && listed != r.GetMemberAddress()
	joins := r.GetBlank() && slices.Contains(s.cfg.Peers, r.GetMemberAddress())
	if !moves && !joins {
		return nil // Admit leaves raft's configuration as it is
	}
	if moves {
		// If the old address leads to the caller too, the answer has the new one.
		old, err := s.cfg.Dialer.Describe(ctx, listed)
		if err == nil && old.GetId() == r.GetId() && old.GetMemberAddress() != r.GetMemberAddress() {
			return outcome.Precondition("%s also runs at %s, on a copy of its data: stop one of the two", name, listed)
		}
	}
	found, err := s.cfg.Dialer.Describe(ctx, r.GetMemberAddress())
	if err != nil {
		return outcome.Precondition("the leader cannot reach %s at %s: %s", outcome.Clip(name), r.GetMemberAddress(), grpctext.Of(err))
	}
	if found.GetId() != r.GetId() {
		return outcome.Precondition("another process, %s, answers at %s: stop one of the two", found.GetId(), r.GetMemberAddress())
	}
	return nil
}

// BlankService is the forming service of a blank member.
type BlankService struct {
	raftv1.UnimplementedFormingServiceServer
	ClusterID string
	Blank     *Blank
}

// Describe implements raftv1.FormingServiceServer.
func (s BlankService) Describe(_ context.Context, r *raftv1.DescribeRequest) (*raftv1.DescribeResponse, error) {
	if err := checkCluster(s.ClusterID, r.GetClusterId()); err != nil {
		return nil, err
	}
	return s.Blank.Describe(), nil
}

// Join implements raftv1.FormingServiceServer. Peers may still believe that the leader is here.
func (BlankService) Join(context.Context, *raftv1.JoinRequest) (*raftv1.JoinResponse, error) {
	return nil, outcome.NotLeader(nil)
}
