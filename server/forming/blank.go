package forming

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/internal/grpctext"
	"github.com/ballastdb/ballast/internal/wait"
	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
)

// A member without data is blank. It waits, joins the cluster that its peers know, or forms a new
// one with them.
//
// Raft does not run while a member is blank, so the member can neither vote nor serve.

// Volume is the member's data directory. *offline.Volume implements it.
type Volume interface {
	// Stage returns what the directory holds.
	Stage() (raftv1.Stage, error)
	// Prepare durably writes the member's identity, with this recovery epoch. It can be repeated.
	Prepare(epoch uint64) error
	// Found durably writes the first configuration of a new cluster into a prepared directory.
	Found(voters []raft.Server) error
}

// Network reaches the other members by their member addresses. *Dialer implements it.
type Network interface {
	Describe(ctx context.Context, address string) (*raftv1.DescribeResponse, error)
	Join(ctx context.Context, address string, request *raftv1.JoinRequest) (*raftv1.JoinResponse, error)
}

// BlankConfig configures a Member.
type BlankConfig struct {
	// Self describes this member, as it does to a leader.
	Self *raftv1.JoinRequest
	// Peers has the member addresses of all members, including this one. The first one forms the
	// cluster.
	Peers []string
	// Permit allows forming. nil: this member has none.
	Permit  *Permit
	Volume  Volume
	Network Network
	Logger  hclog.Logger
}

const (
	// The pause between two steps grows from firstPause to longestPause. Forming takes several
	// steps, and members that start together should not wait long for each other.
	firstPause, longestPause = 10 * time.Millisecond, 250 * time.Millisecond
	// logEvery is the shortest time between two reasons in the log. A reason may differ at every
	// step, because it quotes errors and the progress of other members.
	logEvery = 5 * time.Second
)

// Blank is a member on which raft has never run. Run and Step must be called from one goroutine,
// the other methods from any.
type Blank struct {
	cfg BlankConfig
	// predecessor is the member that was last seen listed under this one's name, or nil.
	predecessor *raftv1.DescribedMember
	// permitSpent means that this member has made sure that its permit is spent.
	permitSpent bool
	// existed means that this process has seen the cluster, or a permit that was spent for it. It
	// then takes no part in forming, even if the permit is made again.
	existed bool
	// logged is the last reason in the log.
	logged   string
	loggedAt time.Time

	mu       sync.Mutex
	stage    raftv1.Stage
	founding bool
	reason   string
	epoch    uint64
}

// NewBlank returns a Member. It does nothing until Run.
func NewBlank(cfg BlankConfig) *Blank {
	return &Blank{cfg: cfg, reason: "it has not asked its peers yet"}
}

// Run takes steps until raft can start on the volume, or until ctx ends.
func (m *Blank) Run(ctx context.Context) {
	for pause := firstPause; !m.Step(ctx); pause = min(pause+pause/8, longestPause) {
		if wait.For(ctx, pause) != nil {
			return
		}
	}
}

// Step asks all peers once and does what their answers allow. It reports whether raft can start on
// the volume. If not, Reason says why.
func (m *Blank) Step(ctx context.Context) (done bool) {
	err := m.step(ctx)
	if err == nil || ctx.Err() != nil {
		return err == nil
	}
	reason := err.Error()
	if reason != m.logged && time.Since(m.loggedAt) >= logEvery {
		m.logged, m.loggedAt = reason, time.Now()
		m.cfg.Logger.Warn("this member is blank and waits to join or form a cluster", "reason", reason)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.reason = reason
	return false
}

// step returns nil if raft can start, and otherwise what the member waits for.
func (m *Blank) step(ctx context.Context) error {
	stage, err := m.cfg.Volume.Stage()
	m.setStage(stage)
	if err != nil {
		return err
	}
	if stage == raftv1.Stage_STAGE_STARTED { // an operator has restored a backup or mounted the disk
		m.cfg.Logger.Info("the data directory has data now; this member starts on it")
		return nil
	}
	answers := m.askAll(ctx)
	if started := answers.started(); len(started) > 0 {
		m.setFounding(false)
		return m.join(ctx, started)
	}
	return m.form(ctx, answers)
}

// Reason says what the member waits for, and what an operator can do about it.
func (m *Blank) Reason() string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.reason
}

// Epoch returns the recovery epoch of the leader that the member last asked to let it join, or 0.
// An operator's request to add the member must name it.
func (m *Blank) Epoch() uint64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.epoch
}

// Describe returns the member's answer to its peers.
func (m *Blank) Describe() *raftv1.DescribeResponse {
	m.mu.Lock()
	defer m.mu.Unlock()
	return &raftv1.DescribeResponse{
		Id: m.cfg.Self.GetId(), MemberAddress: m.cfg.Self.GetMemberAddress(), NewestClusterVersion: m.cfg.Self.GetNewestClusterVersion(),
		Stage: m.stage, Peers: m.cfg.Peers, Founding: m.founding, Reason: m.reason,
	}
}

func (m *Blank) setStage(stage raftv1.Stage) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.stage = stage
}

func (m *Blank) setFounding(founding bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.founding = founding
}

// prepare writes the member's identity to its volume.
func (m *Blank) prepare(epoch uint64) error {
	if err := m.cfg.Volume.Prepare(epoch); err != nil {
		return fmt.Errorf("this member's data directory cannot be created: %w", err)
	}
	m.setStage(raftv1.Stage_STAGE_PREPARED)
	return nil
}

// join enters the cluster that the started peers know.
func (m *Blank) join(ctx context.Context, started answers) error {
	if !m.permitSpent && m.cfg.Permit != nil {
		m.permitSpent = SpendLeftover(ctx, m.cfg.Permit, m.cfg.Self, m.cfg.Logger) == nil
	}
	for _, a := range started {
		for _, listed := range a.GetMembers() {
			m.existed = true
			switch {
			case listed.GetId() == m.cfg.Self.GetId() && listed.GetVoter():
				// Only the first configuration makes a voter of a member that has never run.
				m.cfg.Logger.Info("the cluster was formed with this member", "by", a.name())
				return m.prepare(a.GetRecoveryEpoch())
			case listed.GetId() != m.cfg.Self.GetId() && nameOf(listed.GetId()) == nameOf(m.cfg.Self.GetId()):
				m.predecessor = cmp.Or(m.predecessor, listed)
			}
		}
	}
	leader, epoch, err := started.leader()
	if err != nil {
		return err
	}
	m.mu.Lock()
	m.epoch = epoch
	m.mu.Unlock()
	request := proto.CloneOf(m.cfg.Self)
	request.Blank, request.Predecessor = true, m.predecessor
	joined, err := m.cfg.Network.Join(ctx, leader, request)
	if err != nil {
		return fmt.Errorf("the leader at %s has not let it join yet: %s", leader, grpctext.Of(err))
	}
	m.cfg.Logger.Info("this member has joined the cluster; it votes once it has caught up", "replaces", m.predecessor.GetId())
	return m.prepare(joined.GetRecoveryEpoch())
}
