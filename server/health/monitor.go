package health

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/internal/stopwatch"
	"github.com/ballastdb/ballast/internal/unwell"
	"github.com/ballastdb/ballast/internal/wait"
	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
	"github.com/ballastdb/ballast/server/cluster"
)

// Reads waits for the log and the state. *commit.ReadIndex implements it.
type Reads interface {
	Wait(ctx context.Context) (uint64, error)
	WaitFor(ctx context.Context, index uint64) error
}

// Disk makes trial writes. *health.DiskProbe implements it.
type Disk interface {
	TrySoon()
	Writes() stopwatch.Reading
}

// Member has the parts of a running member that a Monitor needs.
type Member struct {
	Raft   cluster.Raft
	Roster cluster.Roster
	Reads  Reads
	Disk   Disk
	// LogWrites returns the times of the raft log's writes. It must not wait.
	LogWrites func() stopwatch.Reading
	// DiskTimed gets the time of a write to this member's disk, in every round. It must not wait.
	// May be nil.
	DiskTimed func(time.Duration)
	// Queued reports whether operations wait to be proposed.
	Queued func() bool
	// Standing may wait for the state's lock.
	Standing func() Standing
	// Calls measures the calls of callers, and DiskReads the reads of history from the disk.
	Calls, DiskReads *stopwatch.Meter
	// GiveWay is called in every round in which the verdict has a cause for that. It must not wait.
	GiveWay func()
	// Unreached returns the names of the voters at whose member addresses it gets no answer.
	Unreached func() []string
	// ProcessorTime returns how much processor time the member has used.
	ProcessorTime func() time.Duration
	// DialOptions are for connections to the other members' client addresses.
	DialOptions []grpc.DialOption
	// HTTPAddress is where the member serves HTTP; empty if it does not.
	HTTPAddress string
}

// Standing is what a member knows about its ability to serve.
type Standing struct {
	// Ready means that it would be ready for callers even if others were.
	Ready bool
	// Hinders means that a leader which needs it for a majority has to wait: it takes no new
	// entries, because it lacks room or older ones.
	Hinders bool
}

// Monitor measures this member and checks the other voters. Only Run waits for other parts of the
// member, so the other methods answer while those hang.
type Monitor struct {
	raftv1.UnimplementedFitnessServiceServer
	period time.Duration
	logger hclog.Logger

	work        stopwatch.Watch
	late        atomic.Int64 // the longest wait for a processor in the last round
	unready     atomic.Int64 // rounds since the member was last found ready
	standing    atomic.Pointer[Standing]
	report      atomic.Pointer[raftv1.CheckFitnessResponse]
	verdict     atomic.Pointer[Verdict]
	standstills standstillMeter

	httpAddresses atomic.Pointer[[]string]

	// Only Run's goroutine changes these.
	judge   judge
	load    loadMeter
	peers   map[raft.ServerID]*peer
	running sync.WaitGroup
}

// shortestPeriod keeps a short heartbeat timeout from making ordinary delays a fault.
const shortestPeriod = 250 * time.Millisecond

// NewMonitor returns a Monitor that finds no fault until Run. A round takes half the heartbeat
// timeout.
func NewMonitor(self raft.ServerID, heartbeatTimeout time.Duration, logger hclog.Logger) *Monitor {
	period := max(heartbeatTimeout/2, shortestPeriod)
	m := &Monitor{period: period, logger: logger, judge: judge{self: self, period: period}, peers: map[raft.ServerID]*peer{}}
	m.standing.Store(&Standing{})
	m.report.Store(m.judge.opinion())
	m.verdict.Store(&Verdict{})
	m.noteHTTPAddresses()
	return m
}

// Verdict returns that of the last round.
func (m *Monitor) Verdict() *Verdict { return m.verdict.Load() }

// Deposes implements transport.Fitness.
func (m *Monitor) Deposes(leader raft.ServerID, term uint64) bool {
	return m.Verdict().Deposes(leader, term)
}

// Bars implements transport.Fitness.
func (m *Monitor) Bars(id raft.ServerID) bool { return m.Verdict().Bars(id) }

// CheckFitness implements raftv1.FitnessServiceServer.
func (m *Monitor) CheckFitness(context.Context, *raftv1.CheckFitnessRequest) (*raftv1.CheckFitnessResponse, error) {
	report := proto.CloneOf(m.report.Load())
	report.Work, report.ProcessorWait = int64(m.workTime()), m.late.Load() // the rounds may hang too
	return report, nil
}

// stalled is how long the Go library and Redis clients wait for one try of a write.
const stalled = 3 * time.Second

// Stall returns why a write through this member would take longer than callers wait, or "". It
// means something only on a leader.
func (m *Monitor) Stall() string {
	own := m.report.Load()
	took := max(m.work.Read().Longest(), time.Duration(own.GetDisk()))
	if took < stalled || own.GetBusy() && took < loadLimit*m.period {
		return ""
	}
	cause := unwell.Work.Text()
	if slow := m.Verdict().slowDisks; len(slow) > 0 {
		cause = "the disk is slow on " + strings.Join(slow, ", ")
	}
	return fmt.Sprintf("a write takes %s or more: %s", took.Truncate(time.Second), cause)
}

// Run plays rounds until ctx ends.
func (m *Monitor) Run(ctx context.Context, member Member) {
	defer m.verdict.Store(&Verdict{})
	defer m.running.Wait()
	m.running.Go(func() { m.runTrials(ctx, member) })
	for wait.For(ctx, m.period) == nil {
		m.round(ctx, member)
	}
}

func (m *Monitor) round(ctx context.Context, member Member) {
	o := m.observeOthers(ctx, member)
	m.noteHTTPAddresses()
	disk, idle := m.diskTime(member)
	if member.DiskTimed != nil {
		member.DiskTimed(disk)
	}
	o.own.report = &raftv1.CheckFitnessResponse{
		Work: int64(m.workTime()), ProcessorWait: m.late.Load(), Disk: int64(disk),
		CannotRead: cannotRead(member.DiskReads.Read()), Unreached: member.Unreached(),
	}
	o.standing = *m.standing.Load()
	m.judge.observe(o)
	// If one disk is slow, all are measured again: it may have recovered, or all may be slow.
	if idle && len(m.judge.disksAbove(m.judge.grace()/2)) > 0 {
		member.Disk.TrySoon()
	}

	m.load.note(member.ProcessorTime(), 2*m.period)
	report := m.judge.opinion()
	report.Disk, report.CannotRead, report.Unreached = int64(disk), o.own.report.GetCannotRead(), o.own.report.GetUnreached()
	report.Busy = m.load.busy && !m.standstills.repeated(m.period)
	report.Ready = m.unready.Add(1) <= patience
	report.HttpAddress = member.HTTPAddress
	m.report.Store(report)

	now := m.judge.verdict()
	m.logChanges(m.verdict.Swap(now), now)
	if now.offered != "" {
		member.GiveWay()
	}
}

// observeOthers keeps one peer for each other voter, and returns their samples.
func (m *Monitor) observeOthers(ctx context.Context, member Member) observation {
	o := observation{others: map[raft.ServerID]sample{}}
	addresses := map[raft.ServerID]string{}
	for _, s := range member.Raft.GetConfiguration().Configuration().Servers {
		switch {
		case s.Suffrage != raft.Voter:
		case s.ID == m.judge.self:
			o.votes = true
		default:
			addresses[s.ID] = cluster.KnownMember(member.Roster, s).ClientAddress
		}
	}
	for id, p := range m.peers {
		if addresses[id] != p.address {
			p.stop()
			delete(m.peers, id)
		}
	}
	for id, address := range addresses {
		o.others[id] = sample{}
		if p := m.peers[id]; p != nil {
			o.others[id] = p.sample()
		} else if address != "" {
			m.startPeer(ctx, &peer{id: id, address: address}, member.DialOptions)
		}
	}
	term := member.Raft.CurrentTerm()
	if _, leader := member.Raft.LeaderWithID(); leader != "" && member.Raft.CurrentTerm() == term {
		o.reign = reign{leader, term}
	}
	return o
}

func (m *Monitor) startPeer(ctx context.Context, p *peer, options []grpc.DialOption) {
	ctx, p.stop = context.WithCancel(ctx)
	m.peers[p.id] = p
	m.running.Go(func() { p.run(ctx, m.period, options) })
}

func (m *Monitor) logChanges(before, now *Verdict) {
	for id, cause := range now.Unwell {
		if before.Unwell[id] == "" {
			m.logger.Warn("a majority finds a member unwell: it must not lead", "member", cluster.Name(id), "cause", cause.Text())
		}
	}
	for id := range before.Unwell {
		if now.Unwell[id] == "" {
			m.logger.Info("a member may lead again", "member", cluster.Name(id))
		}
	}
	if r := now.reign; now.Deposes(r.leader, r.term) && !before.Deposes(r.leader, r.term) {
		m.logger.Warn("the leader is deposed, because it is unwell", "leader", cluster.Name(r.leader), "cause", now.Unwell[r.leader].Text())
	}
	if now.excuse != "" && now.excuse != before.excuse {
		m.logger.Info("the leader is slow, and stays because "+now.excuse, "leader", cluster.Name(now.reign.leader))
	}
	if now.amnesty && !before.amnesty {
		m.logger.Warn("no healthy leader was elected, so any voter may lead for a while", "for", amnesty*m.period)
	}
}
