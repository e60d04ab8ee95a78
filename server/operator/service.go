package operator

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/proposal"
	"github.com/ballastdb/ballast/fsm/roster"
	"github.com/ballastdb/ballast/fsm/settingchanges"
	"github.com/ballastdb/ballast/fsm/upkeep"
	"github.com/ballastdb/ballast/internal/panics"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/audit"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/commit"
	"github.com/ballastdb/ballast/server/gate"
	"github.com/ballastdb/ballast/server/leader"
	"github.com/ballastdb/ballast/server/money"
	"github.com/ballastdb/ballast/server/outcome"
	"github.com/ballastdb/ballast/server/status"
)

// Store is what the operator service reads. *fsm.FSM implements it.
type Store interface {
	money.Store
	cluster.Roster
	ClusterVersion() uint32
	// Unsearchable returns how many entries of history cannot be searched for operation ids.
	Unsearchable() uint64
	// Members returns all members of the roster.
	Members() []roster.Member
	// Upkeep returns the current settings for upkeep.
	Upkeep() upkeep.Settings
	// SettingChanges returns the latest changes of settings, newest first.
	SettingChanges() []settingchanges.Change
	// Checkpoints returns the latest checkpoints, newest first.
	Checkpoints() []fsm.Checkpoint
}

var _ Store = (*fsm.FSM)(nil)

// Commands are the replicated changes that operators request. *commit.Proposer implements them.
type Commands interface {
	Announce(ctx context.Context, member roster.Member) error
	Forget(ctx context.Context, id raft.ServerID) error
	Settings(ctx context.Context, by string, settings []proposal.Setting) error
	RaiseVersion(ctx context.Context, wanted uint32) error
}

// Config configures the operator service. Zero times mean the defaults.
type Config struct {
	Raft      cluster.Raft
	Store     Store
	Reads     *commit.ReadIndex
	Commands  Commands
	Transfers *leader.Transfers
	Snapshots Snapshots
	Backups   Backups
	Inspector Inspector
	Peers     cluster.Peers
	Gate      *gate.Gate
	Logger    hclog.Logger
	status.Identity
	// Boots returns how often a member's data directory was opened, as that member reported. May be
	// nil.
	Boots func(id raft.ServerID) uint64
	// ConfigurationIndex returns the log index of the latest configuration that this member has
	// applied, or 0 if it is not known. Changes must build on it. Raft itself does not return it:
	// GetConfiguration's index is always 0. nil: raft's index is used.
	ConfigurationIndex func() uint64
	// Marked waits until this member has committed its marker of a term.
	Marked func(ctx context.Context, term uint64) error
	// Steady returns an error if a non-voter has not kept up for long enough to become a voter.
	// *leader.Promotion implements it. May be nil.
	Steady func(id raft.ServerID) error
	// Unfit returns an error if a member with this much memory must not join, or must not vote.
	// *leader.Memory implements it. May be nil.
	Unfit func(memory uint64, votes bool) error
	// Preferred is called when an operator has set the preferred leader. May be nil.
	Preferred func()
	// Facts returns what this member knows about itself, including its lag. nil: the status shows
	// only raft and the state.
	Facts func() status.Facts
	// ConfiguredPeers has the member addresses at which a blank member may join by itself.
	ConfiguredPeers []string
	// Clock is the time for this member's stamps while it leads. May be nil.
	Clock *leader.Clock
	// Audit returns the latest actions of operators on this member, newest first. nil: there is no
	// audit log.
	Audit func(limit int, before time.Time) ([]audit.Entry, error)
	// LastBackup returns the status' last_backup. May be nil.
	LastBackup func() *int64
	// Examine makes this member examine itself and its connections to the others. Its error is the
	// context's. nil: not supported.
	Examine func(ctx context.Context) (*ballastv1.ExamineResponse, error)
	// Debug returns the parts for CollectDebug, including a heap profile if heap is set. nil: there
	// are none.
	Debug func(heap bool) []DebugPart
	// RedisScripts returns the undeclared scripts that Redis clients have sent. nil: this member
	// does not serve Redis clients.
	RedisScripts func() []*ballastv1.RedisScript
	// Timeout bounds each change, in addition to the caller's deadline. Default 10 s.
	Timeout time.Duration
	// Idle is how long the caller of a stream may not read. Default 1 min.
	Idle time.Duration
}

// Service is the operator service.
type Service struct {
	ballastv1.UnimplementedOperatorServiceServer
	cfg    Config
	leader func() *ballastv1.LeaderHint
	// workers is nil until Sinks.Workers has made it.
	workers *Workers
	// changing has a token while a change of the membership is in progress. There is only one at a
	// time.
	changing chan struct{}
	// backing has a token during a backup, inspecting while a snapshot is inspected, and collecting
	// while debug data is sent.
	backing, inspecting, collecting chan struct{}
}

// New returns the operator service. It has no goroutines between calls.
func New(cfg Config) *Service {
	cfg.Timeout = cmp.Or(cfg.Timeout, 10*time.Second)
	cfg.Idle = cmp.Or(cfg.Idle, time.Minute)
	return &Service{
		cfg: cfg, leader: cluster.LeaderHint(cfg.Raft, cfg.Store),
		changing: make(chan struct{}, 1), backing: make(chan struct{}, 1), inspecting: make(chan struct{}, 1), collecting: make(chan struct{}, 1),
	}
}

// localID returns this member's raft id.
func (o *Service) localID() raft.ServerID { return raft.ServerID(o.cfg.Self.ID) }

// change begins a change of the membership on the leader. It waits for its turn; call end
// afterwards. The change must build on the returned configuration.
func (o *Service) change(ctx context.Context) (c change, failure *outcome.Failure) {
	if failure := o.cfg.Gate.Pass(); failure != nil {
		return change{}, outcome.WithLeader(failure, o.leader)
	}
	term, ok := cluster.Leads(o.cfg.Raft)
	if !ok {
		return change{}, outcome.WithLeader(outcome.NotLeader(nil), o.leader)
	}
	c.ctx, c.cancel = context.WithTimeout(ctx, o.cfg.Timeout)
	// Until its marker is applied, a new leader's state may have an old cluster version or old
	// tokens.
	if o.cfg.Marked(c.ctx, term) != nil {
		c.cancel()
		return change{}, outcome.NotReady()
	}
	select {
	case o.changing <- struct{}{}:
	case <-c.ctx.Done():
		c.cancel()
		return change{}, outcome.Retryable("another change of the membership is in progress: wait for it")
	}
	defer panics.KeepFatal() // the caller cannot end the change yet
	c.end = func() { <-o.changing; c.cancel() }
	var err error
	index := uint64(0)
	if o.cfg.ConfigurationIndex != nil {
		index = o.cfg.ConfigurationIndex() // before the configuration: if a newer one arrives in between, raft refuses the change
	}
	if c.configuration, c.index, err = cluster.Latest(o.cfg.Raft); err != nil {
		c.end()
		return change{}, outcome.WithLeader(outcome.NotLeader(err), o.leader)
	}
	c.index = max(c.index, index)
	return c, nil
}

// change is a change of the membership in progress.
type change struct {
	ctx           context.Context
	cancel        context.CancelFunc
	end           func()
	configuration raft.Configuration
	index         uint64
}

// timeout returns how long raft may take to begin the change.
func (c change) timeout() time.Duration {
	deadline, _ := c.ctx.Deadline()
	return max(time.Until(deadline), time.Millisecond)
}

// commit waits until raft has committed a change and returns its index.
func (o *Service) commit(c change, future raft.IndexFuture) (uint64, *outcome.Failure) {
	err, done := cluster.Await(c.ctx, future)
	switch {
	case !done:
		return 0, outcome.OfContext(err, ballastv1.Outcome_OUTCOME_UNKNOWN)
	case err != nil && future.Index() == 0 && !errors.Is(err, raft.ErrNotLeader):
		return 0, outcome.Retryable("raft did not begin the change: %v", err)
	case err != nil:
		return 0, outcome.WithLeader(outcome.OfRaft(err, future), o.leader)
	}
	return future.Index(), nil
}

// TransferLeadership implements ballastv1.OperatorServiceServer.
func (o *Service) TransferLeadership(
	ctx context.Context, r *ballastv1.TransferLeadershipRequest,
) (*ballastv1.TransferLeadershipResponse, error) {
	if _, ok := cluster.Leads(o.cfg.Raft); !ok {
		return nil, outcome.WithLeader(outcome.NotLeader(nil), o.leader)
	}
	name, err := o.cfg.Transfers.ForOperator(ctx, r.GetName(), r.GetForce())
	if err != nil {
		return nil, err
	}
	return &ballastv1.TransferLeadershipResponse{Name: name}, nil
}
