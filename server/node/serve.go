package node

import (
	"context"
	"os"
	"sync"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/fsm/roster"
	"github.com/ballastdb/ballast/internal/version"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/commit"
	"github.com/ballastdb/ballast/server/examine"
	"github.com/ballastdb/ballast/server/leader"
	"github.com/ballastdb/ballast/server/money"
	"github.com/ballastdb/ballast/server/operator"
	"github.com/ballastdb/ballast/server/status"
)

// startWriting starts the parts that make proposals: for callers' operations, and for a leader's
// own duties.
func (n *node) startWriting() error {
	n.clock = leader.NewClock(leader.ClockConfig{
		Own: n.Host.Clock, Raft: n.raft, LocalID: n.id, Members: n.transport, State: n.machine, Logger: n.Logger.Named("clock"),
	})
	n.coalescer = commit.NewCoalescer(commit.CoalescerConfig{
		Raft: n.raft, Now: n.clock.Now, Logger: n.Logger.Named("coalescer"),
		Seal: commit.SealOperations(n.machine.ClusterVersion), Open: commit.OpenResponse,
		Observer: observer{n.metrics, &n.commits},
	})
	n.writing.Store(n.coalescer)
	n.proposer = commit.NewProposer(commit.ProposerConfig{
		Raft: n.raft, Now: n.clock.Now, ClusterVersion: n.machine.ClusterVersion, Open: commit.OpenResponse,
	})
	n.duties = leader.NewTermLoop(leader.TermLoopConfig{
		Raft: n.raft, Duties: n.proposer, Clock: n.clock, LogTime: n.logTime, Elected: n.raft.LeaderCh(), Self: n.self(),
		Announced: n.machine.Member, FirstVersion: n.Host.FirstVersion,
		New: n.machine.New, TestTime: n.clock.TestTime, Survey: n.machine.NewSurvey().Step,
		Applied: n.machine.Applied, Covered: n.machine.LastCheckpointCovers, NextDue: n.machine.NextDue, Expirable: n.machine.Expirable,
		Logger: n.Logger.Named("leader"),
	})
	n.undo.pushClose("end the leader's duties", run(n.duties.Run))
	n.startMarking()
	return nil
}

// startReading starts the rounds that make reads linearizable.
func (n *node) startReading() error {
	n.reads = commit.NewReadIndex(commit.ReadIndexConfig{
		Raft: n.raft, LocalID: n.id, Logs: n.cache, State: n.machine, Confirmer: n.transport,
		Logger: n.Logger.Named("reads"), Marked: n.duties.Marked,
	})
	n.undo.pushClose("end the reads that wait", func() error {
		n.reads.Close()
		return nil
	})
	return nil
}

// makeServices makes the services for callers.
func (n *node) makeServices() error {
	n.peers = cluster.NewStatusPeers(n.Host.dialOptions(grpc.WithTransportCredentials(n.security.anyPeer()))...)
	n.undo.pushClose("close connections to other members' operator services", func() error {
		n.peers.Close()
		return nil
	})
	n.transfers = leader.NewTransfers(leader.TransfersConfig{
		Raft: n.raft, LocalID: n.id, Roster: n.machine, Peers: n.peers, Pauser: n.coalescer, Logger: n.Logger.Named("transfer"),
	})
	n.money = money.New(money.Config{
		Raft: n.raft, Coalescer: n.coalescer, Reads: n.reads, Store: n.machine, Gate: n.gate, NameCode: n.proposer.NameCode,
		AwaitElection: n.transport.AwaitElection, Marked: n.duties.Marked,
		LeaderCommit: func(ctx context.Context) uint64 { return n.progress.LeaderCommit(ctx) }, // progress is made later
		Joined:       n.inRoster, Ready: n.readyToLead, Leader: cluster.LeaderHint(n.raft, n.machine), Logger: n.Logger.Named("money"),
	})
	n.books = money.NewBooks(money.BooksConfig{
		Raft: n.raft, Store: n.machine, Gate: n.gate, Logger: n.Logger.Named("books"), Pace: n.transport.Wait,
		ClusterID: n.dir.Identity().ClusterID.String(), Member: n.dir.Identity().Name,
	})
	n.promotion = leader.NewPromotion(leader.PromotionConfig{
		Raft: n.raft, Roster: n.machine, Peers: n.peers, Logger: n.Logger.Named("promotion"),
		Promote: func(ctx context.Context, name string) error {
			_, err := n.operator.PromoteMember(ctx, &ballastv1.PromoteMemberRequest{Name: name})
			return err
		},
	})
	n.operator = operator.New(operator.Config{
		Raft: n.raft, Store: n.machine, Reads: n.reads, Commands: n.proposer, Transfers: n.transfers, Peers: n.peers,
		Snapshots: n.cadence, Backups: backups{n}, Inspector: inspector{n}, Gate: n.gate, Logger: n.Logger.Named("operator"),
		Identity: n.who(), Boots: n.boots,
		Marked: n.duties.Marked, Notes: n.notes, Facts: n.facts, Drift: keysOf(n.drifted),
		Steady: n.promotion.Steady, Unfit: n.memoryLimiter.Unfit, ConfigurationIndex: n.configurationIndex, Audit: n.audit.Newest, Clock: n.clock,
		Examine: examine.New(selfExaminer{n}).Examine, Debug: n.debugParts, RedisScripts: n.redisScripts,
		ConfiguredPeers: n.Config.Peers,
	})
	n.undo.pushClose("end the watch over non-voters", run(n.promotion.Run))
	n.undo.pushClose("end the watch over the roster", run(n.operator.KeepRoster))
	return nil
}

// registerServices registers the services before they exist. Those for operators are also served on
// the client address.
func (n *node) registerServices(client, operator *grpc.Server) {
	operators := func() any { return n.operator }
	n.starting.Register(client, ballastv1.MoneyService_ServiceDesc, func() any { return n.money })
	n.starting.Register(client, ballastv1.SupportService_ServiceDesc, func() any { return n.money })
	n.starting.Register(client, ballastv1.CodeService_ServiceDesc, func() any { return n.money })
	n.starting.Register(client, ballastv1.StatementService_ServiceDesc, func() any { return n.money })
	n.starting.Register(client, ballastv1.EntryService_ServiceDesc, func() any { return n.money })
	n.starting.Register(client, ballastv1.CreditService_ServiceDesc, func() any { return n.money })
	n.starting.Register(client, ballastv1.AllowanceService_ServiceDesc, func() any { return n.money })
	n.starting.Register(client, ballastv1.BooksService_ServiceDesc, func() any { return n.books })
	n.starting.Register(client, ballastv1.ReportService_ServiceDesc, func() any { return n.reports })
	n.starting.Register(client, ballastv1.SpenderService_ServiceDesc, func() any { return n.reports })
	n.starting.Register(client, ballastv1.RevenueService_ServiceDesc, func() any { return n.reports })
	n.starting.Register(client, ballastv1.OperatorService_ServiceDesc, operators)
	tokens := func() any { return n.operator.Tokens(n.proposer, n.machine, n.dir.Identity().ClusterID) }
	n.starting.Register(client, ballastv1.TokenService_ServiceDesc, tokens)
	n.starting.Register(operator, ballastv1.TokenService_ServiceDesc, tokens)
	n.starting.Register(operator, ballastv1.OperatorService_ServiceDesc, operators)
	n.starting.Register(client, ballastv1.ClockService_ServiceDesc, func() any { return n.operator.ClockService(n.proposer) })
	sinks := sync.OnceValue(func() any { return n.operator.Sinks(n.proposer, n.machine) })
	n.starting.Register(client, ballastv1.SinkService_ServiceDesc, sinks)
	n.starting.Register(client, ballastv1.ArchiveService_ServiceDesc, n.archival)
	n.starting.Register(operator, ballastv1.ArchiveService_ServiceDesc, n.archival)
	n.health.Register(client)
	n.health.Register(operator)
}

// run runs a part in a goroutine. end stops it and waits.
func run(part func(context.Context)) (end func() error) {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { part(ctx) })
	return func() error {
		cancel()
		running.Wait()
		return nil
	}
}

// self returns this member's entry for the roster.
func (n *node) self() roster.Member {
	return roster.Member{
		ID: string(n.id), MemberAddress: n.Config.MemberAddress, ClientAddress: n.Config.ClientAddress,
		OperatorAddress: n.Config.OperatorAddress, NewestVersion: fsm.SupportedVersion,
	}
}

// who returns this member's identity for its status.
func (n *node) who() status.Identity {
	return status.Identity{
		Self: n.self(), ClusterID: n.dir.Identity().ClusterID.String(), Epoch: n.identity.Epoch, Version: version.String(), PID: os.Getpid(),
		RedisAddress: n.Config.RedisAddress,
	}
}

// logTime returns the latest log time of the state.
func (n *node) logTime() (t int64) {
	n.machine.Read(func(s *ledger.State) { t = s.LogTime() })
	return t
}

// leading reports whether this member believes that it leads.
func (n *node) leading() bool { return n.raft.State() == raft.Leader }
