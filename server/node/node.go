// Package node wires the parts of one member together. It is the only package that knows all of
// them.
//
// The function build in this file lists the parts in the order in which they start, each after
// those that it needs. They stop in reverse order (stop.go).
package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"google.golang.org/grpc"
	"google.golang.org/grpc/test/bufconn"

	"github.com/ballastdb/ballast/doors/redis"
	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/internal/diskspace"
	"github.com/ballastdb/ballast/internal/pace"
	"github.com/ballastdb/ballast/internal/tlsauth"
	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
	"github.com/ballastdb/ballast/server/access"
	"github.com/ballastdb/ballast/server/audit"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/commit"
	"github.com/ballastdb/ballast/server/config"
	"github.com/ballastdb/ballast/server/datadir"
	"github.com/ballastdb/ballast/server/gate"
	"github.com/ballastdb/ballast/server/grpcserver"
	"github.com/ballastdb/ballast/server/health"
	"github.com/ballastdb/ballast/server/leader"
	"github.com/ballastdb/ballast/server/logstore"
	"github.com/ballastdb/ballast/server/memspace"
	"github.com/ballastdb/ballast/server/metrics"
	"github.com/ballastdb/ballast/server/money"
	"github.com/ballastdb/ballast/server/operator"
	"github.com/ballastdb/ballast/server/raftlog"
	"github.com/ballastdb/ballast/server/status"
	"github.com/ballastdb/ballast/server/systemd"
	"github.com/ballastdb/ballast/server/web"
	"github.com/ballastdb/ballast/snapshots"
	"github.com/ballastdb/ballast/snapshots/marks"
	"github.com/ballastdb/ballast/snapshots/repair"
	"github.com/ballastdb/ballast/transport"
)

// Options configure a member.
type Options struct {
	// Config must have been checked by config.Load.
	Config config.Config
	// TLS has the certificates that Config names, from OpenTLS. nil: none are configured, and
	// connections are not encrypted.
	TLS *tlsauth.Store
	// Values has the configured values with their origins. Once the member is up, they are stored
	// in the data directory, for comparison at the next start. nil: nothing is stored or compared.
	Values []config.Value
	// Configured returns the values that the member runs with, and the configuration that a restart
	// would use, or why it would refuse it. nil: only Values are known.
	Configured func() (running []config.Value, next *config.Loaded, refused error)
	// RecentLog returns the latest lines of the log, at all levels. nil: none are kept.
	RecentLog func() []byte
	// Logger is used by all parts.
	Logger hclog.Logger
	// Systemd gets the member's status. May be nil.
	Systemd *systemd.Manager
	// Fatal must end the process. Any goroutine may call it if continuing would be wrong: the raft
	// log cannot be written, or a committed command cannot be applied.
	Fatal func(error)
	// RedisAnswerTime limits how long a Redis command waits for the cluster. 0: the default.
	RedisAnswerTime time.Duration
	// Host has the member's network, clock and disk. The zero value is the real machine.
	Host Host
}

// node is one running member. Each part depends only on parts above it.
type node struct {
	Options
	undo stack
	// redis serves the Redis protocol. nil: this member does not serve it.
	redis *redis.Server
	// ownDoors takes the connections of this member's doors to its own services.
	ownDoors *bufconn.Listener
	// doorConns has the doors' connections to other members.
	doorConns doorConnections
	// buildStep is the current step of build, from 1.
	buildStep atomic.Int32
	// started is when this process started, by the host's clock.
	started time.Time
	// starting answers callers until the services exist. answering stops answering callers.
	starting  *grpcserver.Starting
	answering stack
	// loading is the progress of loading the latest snapshot. repairs is set while another one is
	// fetched, because the latest cannot be used.
	loading install
	repairs atomic.Bool
	// fullDiskStarts counts the attempts to start on a full disk.
	fullDiskStarts atomic.Uint64
	// stopping is closed by stopWaiting. It ends all waits for room on the disk.
	stopping    chan struct{}
	stopWaiting func()

	// Data on disk.
	dir           *datadir.Dir
	drifted       []config.Difference // since the last good run
	security      *security
	identity      transport.Identity
	id            raft.ServerID
	log           *logstore.Store
	cache         *raftlog.Cache
	asyncLog      *raftlog.AsyncLogStore // the log that raft writes to, in front of cache
	snapshots     *snapshots.RaftStore
	space         *diskspace.Monitor
	memory        *memspace.Monitor
	memoryLimiter *leader.Memory
	retention     lowDiskRetention // the log's retention, by the settings and the free disk space
	audit         *audit.Log
	census        *censusState
	// Raft and transport.
	listeners    *listeners
	machine      *fsm.FSM
	transport    *transport.Transport
	commits      pace.Tally         // this member's proposals that were committed
	latencyRatio *pace.LatencyRatio // how much bulk work slows down callers
	countingFSM  *countingFSM       // machine, as raft uses it
	raft         *raft.Raft
	// snapshotter takes this member's own snapshots.
	snapshotter *marks.Snapshotter
	backfill    *repair.Backfill
	// Services.
	gate      *gate.Gate
	clock     *leader.Clock
	coalescer *commit.Coalescer
	writing   atomic.Pointer[commit.Coalescer] // coalescer, for raft's goroutine, which starts earlier
	proposer  *commit.Proposer
	cadence   *marks.Cadence
	duties    *leader.TermLoop
	reads     *commit.ReadIndex
	transfers *leader.Transfers
	promotion *leader.Promotion
	money     *money.Service
	books     *money.Books
	reports   *money.Reports
	operator  *operator.Service
	health    *grpcserver.Health
	// Monitoring.
	metrics         *metrics.Metrics
	peers           *cluster.StatusPeers
	progress        *status.Progress
	alive           *health.Liveness
	staging         *staging
	disk            *health.DiskProbe
	comparer        *leader.Comparer
	snapshotChecker *leader.SnapshotChecker
	scrub           *repair.Scrub
	steps           atomic.Uint64 // progress in loading or repairing the latest snapshot
	// markCorruptOnce runs once, when the state is found wrong. note is the record of that from the
	// last run. Once the comparer runs, only its goroutine uses note.
	markCorruptOnce sync.Once
	note            *datadir.Corruption
	// damaged is the index of the latest snapshot when one was found damaged on disk, or 0.
	damaged atomic.Uint64
	// searchesFirst is the place in the configuration of the member that last searched its history
	// for this one.
	searchesFirst atomic.Int32
	// outgrown signals that a member refused this one's latest snapshot as too old. It has a buffer
	// of one.
	outgrown chan struct{}
	// cut runs once, when the log conflicts with the leader's snapshot.
	cut sync.Once
	// pausing is set when this member stops for a recovery, and its process goes on.
	pausing atomic.Bool
	// awaitsCopy has the peers that are joining, while a restored or recovered member waits for a
	// second voter. Otherwise it is nil.
	awaitsCopy atomic.Pointer[[]string]
	// failed gets the reasons to stop: a server ended by itself, the member was found corrupt or
	// refused, or its log must be cut. Its buffer is large enough for all of them.
	failed chan error
}

// newNode returns a node before build.
func newNode(options Options) *node {
	options.Host = options.Host.withFaults(options.Logger).complete()
	stopping := make(chan struct{})
	return &node{
		stopping: stopping, stopWaiting: sync.OnceFunc(func() { close(stopping) }),
		Options: options, undo: stack{logger: options.Logger}, answering: stack{logger: options.Logger},
		gate: &gate.Gate{}, metrics: metrics.New(),
		started: time.Now(), outgrown: make(chan struct{}, 1), failed: make(chan error, 10), ownDoors: bufconn.Listen(doorBuffer),
	}
}

// Run runs a member until ctx ends, and then stops it in order. A member without a configuration
// waits until it is bootstrapped or joins a cluster. One with peers may begin without a data
// directory (blank.go). If the data directory cannot be used, Run returns a *datadir.RefusedError
// before it writes anything.
func Run(ctx context.Context, options Options) error {
	for {
		if err := runOnce(ctx, options); !errors.Is(err, errPaused) {
			return err
		}
		if err := awaitResume(ctx, options); err != nil || ctx.Err() != nil {
			return err
		}
	}
}

// runOnce is Run until the member is paused (pause.go).
func runOnce(ctx context.Context, options Options) error {
	if err := awaitData(ctx, options); ctx.Err() != nil && errors.Is(err, context.Canceled) {
		options.Logger.Info("stopped while blank")
		return nil
	} else if err != nil {
		return err
	}
	n := newNode(options)
	building := run(func(ctx context.Context) { n.Systemd.Starting(ctx, n.startProgress) })
	err := n.build(ctx)
	_ = building() // it returns no error
	if err != nil {
		stop, cancel := context.WithTimeout(context.Background(), options.Config.ShutdownTimeout)
		defer cancel()
		unwound := n.undo.unwind(stop)
		if ctx.Err() != nil && errors.Is(err, context.Canceled) {
			n.Logger.Info("stopped before the member was up", "at", err)
			return unwound
		}
		return errors.Join(outdated(err), unwound)
	}
	n.Logger.Info("the member is up", "name", n.dir.Identity().Name, "cluster", n.dir.Identity().ClusterID.String(),
		"boot", n.dir.Boots(), "client_address", n.Config.ClientAddress, "member_address", n.Config.MemberAddress,
		"operator_address", n.Config.OperatorAddress)
	n.keepValues()
	n.space.Started()
	n.Systemd.Ready()
	select {
	case <-ctx.Done():
		return n.stop()
	case err := <-n.failed:
		if errors.Is(err, errPaused) {
			return cmp.Or(n.stop(), err)
		}
		return errors.Join(err, n.stop())
	}
}

// build starts all parts in order. If it fails, undo has the parts that were started.
func (n *node) build(ctx context.Context) error {
	for i, start := range []func() error{
		n.startHeap,
		func() error { return n.openDataDir(ctx) },
		n.secure, // nothing is written before this point
		n.openSpace,
		func() error { return n.whenRoom(ctx, n.dir.Count) },
		n.openAudit,
		n.logDrift,
		func() error { return n.bindAddresses(ctx) },
		n.answerCallers,
		n.openLog,
		n.openStateMachine,
		func() error { return n.loadSnapshot(ctx) },
		n.openSnapshots,
		func() error { return n.takeFirstCensus(ctx) },
		n.openTransport,
		n.startRaft,
		n.startTrimmingLog,
		n.startWriting,
		n.startReading,
		n.watchMemory,
		n.makeServices,
		n.startReports,
		n.startTakingNewer,
		n.startComparing,
		n.startRoom,
		n.serveMembers,
		n.startCensus,
		n.startForming,
		n.awaitSecondCopy,
		n.watchForPause,
		n.startBackfill,
		n.startMonitoring,
		n.serveCallers,
		n.watchPulse,
	} {
		n.buildStep.Store(int32(i + 1))
		if err := start(); err != nil {
			return err
		}
	}
	return nil
}

// lockTimeout is how long a start waits for another process to release the data directory.
const lockTimeout = 10 * time.Second

func (n *node) openDataDir(ctx context.Context) (err error) {
	n.dir, err = datadir.InspectWhenFree(ctx, n.Config.DataDir, lockTimeout, func(holder string) {
		n.Logger.Warn("the data directory is locked; waiting for that process to end", "by", holder, "timeout", lockTimeout)
	})
	if err != nil {
		return err
	}
	n.undo.pushClose("release the data directory", n.dir.Close)
	n.identity, n.id = memberIdentity(n.dir.Identity()), serverID(n.dir.Identity())
	return checkConfigured(n.Config, n.dir.Identity())
}

// memberIdentity returns the identity in every message from the member with this data directory.
func memberIdentity(id datadir.Identity) transport.Identity {
	return transport.Identity{ClusterID: id.ClusterID, Incarnation: id.Incarnation, Epoch: id.RecoveryEpoch}
}

// serverID returns the member's raft id.
func serverID(id datadir.Identity) raft.ServerID { return transport.ServerID(id.Name, id.Incarnation) }

func (n *node) bindAddresses(ctx context.Context) (err error) {
	if n.listeners, err = n.Host.listenWhenResolved(ctx, n.Config, n.Logger.Named("connections")); err != nil {
		return err
	}
	n.undo.pushClose("close the addresses", n.listeners.close)
	return nil
}

func (n *node) openStateMachine() (err error) {
	n.machine, err = fsm.Open(fsm.Config{
		Dir: n.dir.Root(), FS: n.Host.FS, Logger: n.Logger.Named("fsm"), Fatal: n.fatal, Room: n.findRoom, Awaited: n.awaited,
		Others: n.searchElsewhere,
	})
	if err != nil {
		return err
	}
	n.undo.pushClose("close the state machine", n.machine.Close)
	return nil
}

// awaited reports whether a caller may wait for the results of the commands being applied. Only
// this member's own proposals have callers here.
func (n *node) awaited() bool {
	c := n.writing.Load()
	return c != nil && c.Awaits()
}

func (n *node) startRaft() (err error) {
	rc := raftConfig(n.Config, n.id, n.Logger.Named("raft"))
	last, err := n.log.LastIndex()
	if err != nil {
		return fmt.Errorf("start raft: %w", err)
	}
	n.machine.ExpectReplay(last)
	n.countingFSM = &countingFSM{machine: n.machine, self: n.id, applied: n.metrics.Applied, room: n.awaitRoom}
	n.raft, err = raft.NewRaft(rc, n.countingFSM, n.asyncLog, n.asyncLog.Stable(n.log), n.snapshots, n.transport)
	if err != nil {
		return fmt.Errorf("start raft: %w", err)
	}
	n.asyncLog.Share(func() bool { return raftlog.LeadsOthers(n.raft) })
	n.startSnapshots()
	n.machine.Started()
	n.undo.push("stop raft", n.stopRaft)
	return nil
}

// serveMembers starts answering the other members.
func (n *node) serveMembers() error {
	s := grpc.NewServer(append(transport.ServerOptions(0), n.security.serverOptions()...)...)
	n.transport.Register(s)
	raftv1.RegisterFormingServiceServer(s, formingService{n: n})
	n.registerSessions(s)
	stop := serve(s, n.listeners.member, n.failed)
	n.undo.push("stop answering members", func(context.Context) error {
		n.transport.StopCalls()
		stop(s.Stop)
		return nil
	})
	return nil
}

// answerCallers starts answering clients and operators. Until serveCallers, the only answer is how
// far the start is.
func (n *node) answerCallers() error {
	n.starting = &grpcserver.Starting{Identity: n.who(), Facts: func() status.Facts {
		return status.StartingFacts(n.repairs.Load(), n.loading.facts())
	}}
	n.health = grpcserver.NewHealth(n.gate, 0)
	n.metrics.Collect(n.facts)
	options := grpcserver.Options(grpcserver.Config{Logger: n.Logger.Named("calls"), Fatal: n.Fatal, Observer: n.metrics})
	options = append(options, money.Codec(), money.LimitUnsent(money.UnsentBytes))
	options = append(options, n.security.serverOptions()...)
	options = append(options, n.recorder().ServerOptions()...)
	options = append(options, money.Limits(access.Ledgers, func() money.Store { return n.machine })...)
	client, operator := grpc.NewServer(options...), grpc.NewServer(options...)
	n.registerServices(client, operator)
	n.undo.push("stop answering callers", n.answering.unwind)
	split := web.Split(n.listeners.operator, n.TLS != nil, n.Logger.Named("operators"))
	n.answering.pushClose("stop listening to operators", split.Close)
	n.servePages(split.HTTP())
	stopOperator := serve(operator, split.GRPC(), n.failed)
	n.answering.pushClose("stop answering operators", func() error {
		stopOperator(func() { stopCalls(operator) })
		return nil
	})
	stopClient, stopDoors := serve(client, n.listeners.client, n.failed), serve(client, n.ownDoors, n.failed)
	n.answering.pushClose("stop answering clients", func() error {
		stopClient(func() { stopDoors(func() { stopCalls(client) }) })
		return nil
	})
	if n.listeners.http != nil {
		n.serveHTTP(n.listeners.http)
	}
	if n.listeners.redis != nil {
		n.serveRedis(n.listeners.redis)
	}
	return nil
}

// serveCallers lets the services answer. They exist now. They must stop first, because they use
// parts that were started after the servers.
func (n *node) serveCallers() error {
	n.starting.End()
	if n.listeners.http != nil || n.listeners.redis != nil {
		n.undo.pushClose("end the watch over leaders", run(n.watchLeaders))
	}
	n.undo.pushClose("end the watch over health", run(func(ctx context.Context) { n.health.Run(ctx, n.raft) }))
	n.undo.push("stop answering callers", n.answering.unwind)
	return nil
}
