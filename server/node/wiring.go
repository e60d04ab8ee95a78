package node

import (
	"context"
	"sync/atomic"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc"
	"google.golang.org/grpc/test/bufconn"

	"github.com/ballastdb/ballast/internal/fair"
	"github.com/ballastdb/ballast/server/access"
	"github.com/ballastdb/ballast/server/diskpolicy"
	"github.com/ballastdb/ballast/server/grpcserver"
	"github.com/ballastdb/ballast/server/integrity"
	"github.com/ballastdb/ballast/server/money"
	"github.com/ballastdb/ballast/transport"
)

// node wires the parts of one running member. Each part owns its state and its goroutines, and
// knows only parts above it in this list.
type node struct {
	*consensus
	drift        *drift
	proposing    *proposing
	memory       *memoryWatch
	leadership   *leadership
	snapshotting *snapshotting
	parts        *parts
	monitoring   *monitoring
	front        *front
	doors        *doors
	services     *services

	// buildStep is the current step of build, from 1.
	buildStep atomic.Int32
}

// newNode gives each part the others that it needs. Nothing is open or runs before build.
func newNode(options Options) *node {
	p := newProcess(options)
	room := diskpolicy.NewRoom(diskpolicy.RoomConfig{
		DataDir: p.Config.DataDir, DiskFree: p.Host.DiskFree, DiskSize: p.Host.DiskSize, Fatal: p.Fatal, Logger: p.Logger,
	})
	st := &stores{process: p, room: room}
	co := &consensus{stores: st, sessionCalls: make(chan struct{}, maxSessionCalls)}
	n := &node{consensus: co, parts: &parts{}}
	n.drift = &drift{stores: st}
	n.proposing = &proposing{consensus: co}
	n.memory = &memoryWatch{stores: st, proposing: n.proposing}
	n.leadership = &leadership{consensus: co, proposing: n.proposing, memory: n.memory}
	n.snapshotting = &snapshotting{consensus: co, proposing: n.proposing, memory: n.memory}
	n.monitoring = &monitoring{
		consensus: co, drift: n.drift, proposing: n.proposing, memory: n.memory, leadership: n.leadership,
		snapshotting: n.snapshotting, parts: n.parts,
	}
	n.front = newFront(p, n.monitoring)
	n.doors = &doors{
		consensus: co, monitoring: n.monitoring, parts: n.parts, front: n.front, ownDoors: bufconn.Listen(doorBuffer),
	}
	n.services = &services{
		consensus: co, drift: n.drift, proposing: n.proposing, memory: n.memory, leadership: n.leadership,
		snapshotting: n.snapshotting, parts: n.parts, monitoring: n.monitoring, front: n.front, doors: n.doors,
	}
	return n
}

// build starts all parts in order. If it fails, undo has the parts that were started.
func (n *node) build(ctx context.Context) error {
	for i, start := range []func() error{
		n.memory.startHeap,
		func() error { return n.openDataDir(ctx) },
		n.openTokens, // nothing is written before this point
		n.openRoom,
		func() error { return n.room.WhenRoom(ctx, n.dir.Count) },
		n.openAudit,
		n.drift.logDrift,
		func() error { return n.front.bindAddresses(ctx, n.Config) },
		n.answerCallers,
		func() error { return n.awaitFreed(ctx) },
		n.openIntactLog,
		func() error { return n.openStateMachine(n.proposing.awaited, n.searchElsewhere) },
		func() error { return n.loadSnapshot(ctx) },
		func() error { return n.openSnapshots(n.snapshotting.paceSnapshots(), n.mustReload) },
		func() error { return n.takeFirstCensus(ctx) },
		n.snapshotting.openStaging,
		n.leadership.openFitness,
		n.openTransport,
		n.openHistory,
		n.snapshotting.watchLatencies,
		n.startRaft,
		n.startResolving,
		n.startTrimmingLog,
		n.proposing.startWriting,
		n.snapshotting.startMarking,
		n.proposing.startReading,
		n.memory.watchMemory,
		func() error { return n.leadership.openTransfers(n.front.facts) },
		n.attachParts,
		n.services.makeServices,
		n.services.startReports,
		n.snapshotting.startTakingNewer,
		n.snapshotting.startErasing,
		n.startChecking,
		n.leadership.startRoom,
		n.services.serveMembers,
		n.startMembership,
		n.startHistory,
		n.monitoring.startMonitoring,
		n.monitoring.startFitness,
		func() error { return n.front.serveCallers(n.raft.Raft) },
		n.leadership.startHandovers,
		n.services.watchPulse,
	} {
		n.buildStep.Store(int32(i + 1))
		if err := start(); err != nil {
			return err
		}
	}
	return nil
}

// startRaft starts raft, and the snapshots, which can stop only after it.
func (n *node) startRaft() error {
	if err := n.openRaft(); err != nil {
		return err
	}
	n.snapshotting.startSnapshots()
	n.machine.Started()
	n.undo.push("stop raft", func(ctx context.Context) error {
		if err := n.stopRaft(ctx); err != nil {
			return err
		}
		return n.proposing.endWriting(ctx)
	})
	return nil
}

func (n *node) openTransport() (err error) {
	n.transport, err = transport.New(transport.Config{
		Identity: n.identity, LocalID: n.id, LocalAddress: raft.ServerAddress(n.Config.MemberAddress),
		Logger: n.Logger.Named("transport"),
		Stager: n.snapshotting.staging, Pages: integrity.UncorruptedPages{Machine: n.machine, Snapshots: n.snapshots},
		NewestSnapshot: n.snapshots.NewestIndex, SnapshotWanted: n.snapshotWanted,
		Journal:     integrity.JournalServer{Machine: n.machine},
		Clock:       n.Host.Clock,
		Times:       n.times,
		LeaderTimes: n.followTimes,
		Checkpoints: func() []transport.Checkpoint { return integrity.Checkpoints(n.machine) }, SearchHistory: n.machine.EntriesOf,
		Census: n.parts.census.Answer, BeforeVote: n.parts.census.BeforeVote, Misaddressed: n.parts.census.NoteMisaddressed,
		Opening: n.parts.census.Opening(), BeforeOffer: n.parts.census.BeforeOffer, BeforePreVote: n.parts.census.TakesPart,
		Covered:     n.covered,
		Room:        n.room.RoomForLog,
		Fitness:     n.leadership.fitness,
		Writing:     func() bool { return n.log.Writes().Running > 0 },
		GetLog:      n.asyncLog.GetLog,
		Stored:      n.asyncLog.Stored,
		Dial:        n.Host.dialMember,
		Credentials: n.security.Peer, Caller: n.security.Caller(),
		Voters: n.voters, Servers: n.servers, Tell: n.snapshotting.followerStatus,
		Judge: n.snapshotting.offers.Judge, Conflict: n.snapshotting.offers.CutLog,
		Reload: n.reload,
		PinLog: n.pinLog, Outgrown: n.snapshotting.offers.NoteOutgrown,
		BeforeInstall: n.snapshotting.offers.BeforeInstall, Strain: n.snapshotting.latencyRatio.Busy,
		LeaderTimeout: n.Config.HeartbeatTimeout,
		// Called only once members are served, which is after raft was started.
		CurrentTerm: func() uint64 { return n.raft.CurrentTerm() },
		LastIndex:   func() uint64 { return n.raft.LastIndex() },
		Position:    func() transport.Position { return transport.PositionOf(n.raft.Raft) },
		Leading:     func(term uint64) bool { return n.leading() && n.raft.CurrentTerm() == term },
	})
	if err != nil {
		return err
	}
	n.undo.pushClose("close the transport", n.transport.Close)
	n.machine.OnUpkeep(n.setTransfers)
	return nil
}

// answerCallers starts answering clients and operators. Until serveCallers, the only answer is how
// far the start is.
func (n *node) answerCallers() error {
	n.starting = &grpcserver.Starting{Identity: n.who(), Facts: n.parts.loader.StartingFacts, Count: n.security.Guard.Count}
	n.metrics.Collect(n.front.facts)
	options := grpcserver.Options(grpcserver.Config{Logger: n.Logger.Named("calls"), Panics: n.Panics, Observer: n.metrics})
	options = append(options, n.starting.Measure(&n.calls)...)
	options = append(options, money.Codec(), money.LimitUnsent(money.UnsentBytes))
	options = append(options, grpcserver.RefuseOtherClusters(n.pin())...)
	options = append(options, n.security.ServerOptions()...)
	options = append(options, n.startForwarding()...)
	options = append(options, n.recorder().ServerOptions()...)
	options = append(options, money.Limits(access.Ledgers, func() money.Store { return n.machine }, n.Panics)...)
	client, operator := grpc.NewServer(options...), grpc.NewServer(options...)
	n.services.registerServices(n.starting, client, operator)
	n.front.registerHealth(client, operator)
	n.front.answer(client, operator, n.doors.ownDoors)
	n.services.watchTurns = fair.New(fair.Limits{Size: 1})
	n.doors.openDoors(n.services.watchTurns)
	return nil
}
