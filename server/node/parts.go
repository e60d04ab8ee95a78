package node

import (
	"context"
	"errors"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm/roster"
	"github.com/ballastdb/ballast/fsm/tokens"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
	"github.com/ballastdb/ballast/server/access"
	"github.com/ballastdb/ballast/server/census"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/diskpolicy"
	"github.com/ballastdb/ballast/server/forming"
	"github.com/ballastdb/ballast/server/integrity"
	"github.com/ballastdb/ballast/server/logstore"
	"github.com/ballastdb/ballast/transport"
)

// parts has the parts that live in packages of their own. The functions in this file give each
// what it needs. A field is nil until build has reached its step.
type parts struct {
	tokens   *access.TokenCheck
	loader   integrity.Loader
	census   *census.Taker
	backfill *integrity.Backfill
	history  *diskpolicy.History
	checker  *integrity.Checker
	member   *forming.Member
}

func (n *node) openTokens() error {
	n.parts.tokens = &access.TokenCheck{
		Cluster: n.dir.Identity().ClusterID, Started: func() bool { return n.starting.Ended() },
		Token:      func(hash [32]byte) (tokens.Token, bool) { return n.machine.Token(hash) },
		Leader:     func() *ballastv1.LeaderHint { return cluster.LeaderHint(n.raft, n.machine)() },
		Uninformed: n.monitoring.uninformed, Watch: &n.monitoring.tokens, Clock: n.timeOfDay,
		ClusterVersion: func() uint32 { return n.machine.ClusterVersion() },
		Precautions:    func() roster.Precautions { return n.machine.Precautions() },
	}
	n.security.Guard.AdmitWorker = n.parts.tokens.AdmitWorker
	return n.secure(n.dir.Identity(), n.parts.tokens.Bearer)
}

// loadSnapshot loads the latest snapshot. If the log is damaged, it also repairs and opens that.
func (n *node) loadSnapshot(ctx context.Context) error {
	cfg := integrity.LoaderConfig{
		ID: n.id, Identity: n.identity, FS: n.Host.FS, Dir: n.dir, Log: n.log, Owner: n.owner(), Fits: n.memory.fits,
		LogKind: logstore.Kind(n.Config.LogStore), Room: n.room, Fatal: n.Fatal, Logger: n.Logger,
		Connect: func(c raft.Configuration, pages transport.Pages) (*transport.Transport, []raft.Server, func() error, error) {
			return n.connectForRepair(ctx, c, pages)
		},
	}
	if n.loadStaged(ctx, cfg) {
		return nil
	}
	if n.logDamage == nil {
		return n.parts.loader.Load(ctx, cfg)
	}
	if err := n.parts.loader.LoadWithDamagedLog(ctx, cfg, n.logDamage); err != nil {
		return err
	}
	return n.refuseDamagedLog(n.openLog())
}

// connectForRepair finds the members from which the loader may fetch a snapshot, and serves them
// pages: they may be in repair too. It refuses a copy of a running member, which needs no repair.
func (n *node) connectForRepair(
	ctx context.Context, c raft.Configuration, pages transport.Pages,
) (*transport.Transport, []raft.Server, func() error, error) {
	members, err := n.callers(pages)
	if err != nil {
		return nil, nil, nil, err
	}
	peers := census.KnownPeers(n.dir, n.id, c, n.Logger)
	endSearch := run(func(ctx context.Context) { n.locator().Follow(ctx, peers, members.Redirect) }) // the others may have moved
	server := members.RepairServer(n.security.ServerOptions()...)
	stop := serve(server, n.front.listeners.member.Lend(), n.failed)
	end := func() error {
		stop(server.Stop)
		return joinClose(endSearch(), members)
	}
	// Only now does this process turn its own question away at once.
	self := census.TakerConfig{ID: n.id, Identity: n.identity, OperatorAddress: n.Config.OperatorAddress, Dir: n.dir}
	if err := census.RefuseDuplicate(ctx, self, members.Census, c); err != nil {
		return nil, nil, nil, errors.Join(err, end())
	}
	return members, peers, end, nil
}

func (n *node) locator() forming.Locator {
	return forming.Locator{Dialer: n.dialer(), Self: n.self(), Epoch: n.identity.Epoch, Peers: n.Config.Peers}
}

func (n *node) takeFirstCensus(ctx context.Context) (err error) {
	n.parts.census, err = census.NewTaker(census.TakerConfig{
		ID: n.id, Identity: n.identity, MemberAddress: n.Config.MemberAddress, OperatorAddress: n.Config.OperatorAddress, Peers: n.Config.Peers,
		Dir: n.dir, Log: n.log, Snapshots: n.snapshots, Gate: n.gate, Logger: n.Logger,
		Cache: n.cache, Applied: n.machine.Applied, Holding: n.holding, Fail: n.fail,
		Ask: func(ctx context.Context, address raft.ServerAddress, question *raftv1.CensusRequest) (*raftv1.CensusResponse, error) {
			return n.transport.Census(ctx, address, question)
		},
		Committed: func() *logstore.Configuration { return n.countingFSM.configured.Load() },
		Listed:    func() bool { return n.countingFSM.listed.Load() },
		Confirm: func(ctx context.Context) error {
			_, err := n.proposing.reads.Wait(ctx)
			return err
		},
	})
	if err != nil {
		return err
	}
	members, err := n.callers(nil)
	if err != nil {
		return err
	}
	return joinClose(n.parts.census.First(ctx, members.Census), members)
}

// openHistory comes before raft, because the state machine may ask others to search their history.
func (n *node) openHistory() error {
	n.parts.backfill = integrity.NewBackfill(integrity.BackfillConfig{
		ID: n.id, Machine: n.machine, Servers: n.servers, Members: n.transport, Room: n.room.RoomToTakeIn, Logger: n.Logger.Named("backfill"),
		Leader: func() raft.ServerID {
			_, id := n.raft.LeaderWithID()
			return id
		},
	})
	n.parts.history = &diskpolicy.History{
		Machine: n.machine, Room: n.room, Missing: func() uint64 { return n.parts.backfill.Progress().Bytes }, Logger: n.Logger,
		Now: n.timeOfDay,
	}
	return nil
}

func (n *node) searchElsewhere(ctx context.Context, ids [][]byte, through uint64, holdEnds bool) ([][]byte, error) {
	return n.parts.backfill.SearchElsewhere(ctx, ids, through, holdEnds)
}

// attachParts makes the parts that need raft.
func (n *node) attachParts() error {
	n.parts.census.Attach(n.raft)
	n.parts.checker = integrity.NewChecker(integrity.CheckerConfig{
		ID: n.id, Raft: n.raft, Dir: n.dir, Machine: n.machine, Snapshots: n.snapshots, Log: n.log, Members: n.transport, Gate: n.gate,
		Note: n.parts.loader.Note(), KeepsLog: func() bool { return n.parts.census.Findings().KeepsLog() }, Damaged: n.foundDamaged,
		Pace: n.transport.Wait, Fail: n.fail, Logger: n.Logger,
	})
	n.parts.member = forming.NewMember(forming.MemberConfig{
		Locator: n.locator(), Created: n.dir.Identity().CreatedAt, Permit: n.Config.Permit, Request: n.joinRequest,
		Raft: n.raft, State: n.machine, Listed: n.countingFSM.listed.Load, Census: n.parts.census, Redirect: n.transport.Redirect,
		Logger: n.Logger,
	})
	return nil
}

func (n *node) startChecking() error {
	n.spawn("end the checks of the state", n.parts.checker.Run)
	if n.Host.damage != nil {
		n.spawn("end what damages memory", func(ctx context.Context) { n.Host.damage(ctx, n.machine) })
	}
	n.spawn("end noting where the others are", n.parts.census.NotePeers)
	return nil
}

func (n *node) startMembership() error {
	n.spawn("end the census", n.parts.census.Run)
	n.spawn("end the watch over the membership", n.parts.member.Run)
	return n.watchForPause(n.parts.census.Findings)
}

func (n *node) startHistory() error {
	n.spawn("end writing the journal back", n.machine.WriteBackJournal)
	n.spawn("end removing expired journal entries", n.machine.ReclaimJournal)
	n.spawn("end the watch over expired journal entries", n.parts.history.ReclaimWhenLow)
	n.spawn("end compressing the journal", n.Panics.Loop("compressing the history", n.parts.history.CompressJournal))
	n.spawn("end fetching missing journal entries", n.parts.backfill.Run)
	n.spawn("end measuring the growth of history", n.Panics.Loop("measuring the history", n.parts.history.WatchGrowth))
	return nil
}
