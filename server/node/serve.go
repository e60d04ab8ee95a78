package node

import (
	"context"
	"encoding/json"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc"

	"github.com/ballastdb/ballast/archive"
	"github.com/ballastdb/ballast/fsm/sums"
	"github.com/ballastdb/ballast/internal/callfailures"
	"github.com/ballastdb/ballast/internal/fair"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
	"github.com/ballastdb/ballast/server/archiveservice"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/diskpolicy"
	"github.com/ballastdb/ballast/server/forming"
	"github.com/ballastdb/ballast/server/grpcserver"
	"github.com/ballastdb/ballast/server/health"
	"github.com/ballastdb/ballast/server/leader"
	"github.com/ballastdb/ballast/server/money"
	"github.com/ballastdb/ballast/server/operator"
	"github.com/ballastdb/ballast/transport"
)

// services has what callers, operators and other members can call.
type services struct {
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

	// watchTurns is made before the services, because the doors open first.
	watchTurns *fair.Pool

	money     *money.Service
	books     *money.Books
	reports   *money.Reports
	operator  *operator.Service
	sinks     *operator.Sinks
	promotion *leader.Promotion
}

// makeServices makes the services for callers.
func (sv *services) makeServices() error {
	sv.money = money.New(money.Config{
		Raft: sv.raft, Coalescer: sv.proposing.coalescer, Reads: sv.proposing.reads,
		Store: sv.machine, Gate: sv.gate, NameCode: sv.proposing.proposer.NameCode, WatchTurns: sv.watchTurns,
		AwaitElection: sv.transport.AwaitElection, Marked: sv.proposing.duties.Marked,
		LeaderCommit: func(ctx context.Context) uint64 { return sv.monitoring.progress.LeaderCommit(ctx) }, // progress is made later
		Joined:       sv.inRoster, Ready: sv.proposing.duties.Ready,
		Leader: cluster.LeaderHint(sv.raft, sv.machine), Logger: sv.Logger.Named("money"), Calls: &sv.calls, Panics: sv.Panics,
		Clock: sv.proposing.clock, Wake: sv.proposing.duties.Wake, Abandoned: sv.security.Guard.CountAbandoned,
		Denied: sv.security.Guard.CountDeniedRequest,
		Shed:   func(ctx context.Context) { sv.security.Guard.Count(ctx, callfailures.Overloaded) },
	})
	sv.books = money.NewBooks(money.BooksConfig{
		Raft: sv.raft, Store: sv.machine, Gate: sv.gate, Logger: sv.Logger.Named("books"), Pace: sv.transport.Wait,
		ClusterID: sv.dir.Identity().ClusterID.String(), Member: sv.dir.Identity().Name,
	})
	sv.promotion = leader.NewPromotion(leader.PromotionConfig{
		Raft: sv.raft, Roster: sv.machine, Peers: sv.leadership.peers, Logger: sv.Logger.Named("promotion"),
		Promote: func(ctx context.Context, name string) error {
			_, err := sv.operator.PromoteMember(ctx, &ballastv1.PromoteMemberRequest{Name: name})
			return err
		},
	})
	sv.operator = operator.New(operator.Config{
		Raft: sv.raft, Store: sv.machine, Reads: sv.proposing.reads, Commands: sv.proposing.proposer,
		Transfers: sv.leadership.transfers, Peers: sv.leadership.peers,
		Snapshots: sv.snapshotting.cadence,
		Backups:   diskpolicy.Backups{Member: sv.dir.Identity(), Machine: sv.machine, Snapshots: sv.snapshots, Pace: sv.transport.Wait},
		Inspector: sv.parts.checker, Gate: sv.gate, Logger: sv.Logger.Named("operator"),
		Identity: sv.who(), Boots: sv.parts.census.Boots,
		Marked: sv.proposing.duties.Marked, Facts: sv.front.facts,
		Steady: sv.promotion.Steady, Unfit: sv.memory.limiter.Unfit,
		ConfigurationIndex: sv.configurationIndex, Audit: sv.audit.Newest, LastBackup: sv.audit.LastBackup, Clock: sv.proposing.clock,
		Examine: health.NewExaminer(selfExaminer{sv.monitoring}).Examine, Debug: sv.debugParts, RedisScripts: sv.doors.redisScripts,
		ConfiguredPeers: sv.Config.Peers, Preferred: sv.leadership.handovers.Release,
	})
	sv.sinks = sv.operator.Sinks(sv.proposing.proposer, sv.machine)
	sv.monitoring.workers = sv.sinks.Workers()
	sv.monitoring.pricedTopUpsWait = sv.money.PricedTopUpsWait
	sv.monitoring.refusedLostNumber = sv.money.RefusedLostNumber
	sv.spawn("end the watch over workers", sv.monitoring.workers.Run)
	sv.spawn("end the watch over non-voters", sv.promotion.Run)
	sv.spawn("end the watch over the roster", sv.operator.KeepRoster)
	return nil
}

// registerServices registers the services before they exist. Those for operators are also served on
// the client address.
func (sv *services) registerServices(starting *grpcserver.Starting, client, operator *grpc.Server) {
	operators := func() any { return sv.operator }
	starting.Register(client, ballastv1.MoneyService_ServiceDesc, func() any { return sv.money })
	starting.Register(client, ballastv1.SupportService_ServiceDesc, func() any { return sv.money })
	starting.Register(client, ballastv1.CodeService_ServiceDesc, func() any { return sv.money })
	starting.Register(client, ballastv1.StatementService_ServiceDesc, func() any { return sv.money })
	starting.Register(client, ballastv1.EntryService_ServiceDesc, func() any { return sv.money })
	starting.Register(client, ballastv1.CreditService_ServiceDesc, func() any { return sv.money })
	starting.Register(client, ballastv1.AllowanceService_ServiceDesc, func() any { return sv.money })
	starting.Register(client, ballastv1.PreviewService_ServiceDesc, func() any { return sv.money })
	starting.Register(client, ballastv1.BooksService_ServiceDesc, func() any { return sv.books })
	starting.Register(client, ballastv1.ReportService_ServiceDesc, func() any { return sv.reports })
	starting.Register(client, ballastv1.SpenderService_ServiceDesc, func() any { return sv.reports })
	starting.Register(client, ballastv1.ReferenceService_ServiceDesc, func() any { return sv.reports })
	starting.Register(client, ballastv1.CustomerService_ServiceDesc, func() any { return sv.reports })
	starting.Register(client, ballastv1.RevenueService_ServiceDesc, func() any { return sv.reports })
	starting.Register(client, ballastv1.OperatorService_ServiceDesc, operators)
	restores := func() any { return sv.operator.RestoreService() }
	starting.Register(client, ballastv1.RestoreService_ServiceDesc, restores)
	starting.Register(operator, ballastv1.RestoreService_ServiceDesc, restores)
	tokens := func() any {
		service := sv.operator.Tokens(sv.proposing.proposer, sv.machine, sv.dir.Identity().ClusterID)
		service.Ending = sv.monitoring.endingTokens
		return service
	}
	starting.Register(client, ballastv1.TokenRenewalService_ServiceDesc, tokens)
	starting.Register(operator, ballastv1.TokenRenewalService_ServiceDesc, tokens)
	starting.Register(client, ballastv1.TokenService_ServiceDesc, tokens)
	starting.Register(operator, ballastv1.TokenService_ServiceDesc, tokens)
	starting.Register(operator, ballastv1.OperatorService_ServiceDesc, operators)
	starting.Register(client, ballastv1.ClockService_ServiceDesc, func() any { return sv.operator.ClockService(sv.proposing.proposer) })
	starting.Register(client, ballastv1.StaffService_ServiceDesc, sv.staff)
	starting.Register(client, ballastv1.SinkService_ServiceDesc, func() any { return sv.sinks })
	starting.Register(client, ballastv1.WorkerService_ServiceDesc, func() any { return sv.monitoring.workers })
	starting.Register(client, raftv1.FitnessService_ServiceDesc, func() any { return sv.leadership.fitness })
	starting.Register(client, ballastv1.HistoryService_ServiceDesc, sv.historyService)
	starting.Register(operator, ballastv1.HistoryService_ServiceDesc, sv.historyService)
	starting.Register(client, ballastv1.ArchiveService_ServiceDesc, sv.archiveService)
	starting.Register(operator, ballastv1.ArchiveService_ServiceDesc, sv.archiveService)
}

// startReports makes the report service, and starts writing the summaries that speed it up.
func (sv *services) startReports() error {
	store := sums.New(sums.Config{Machine: sv.machine, Dir: sv.dir.Root(), Disk: sv.room.Space.StateOf, Logger: sv.Logger.Named("sums")})
	sv.reports = money.NewReports(sv.money, sv.books, store)
	sv.spawn("stop writing summaries", sv.Panics.Loop("writing summaries of the history", store.Run))
	return nil
}

// historyService returns the service that fills holes from outside, or gives them up.
func (sv *services) historyService() any {
	return sv.operator.HistoryService(operator.HistoryConfig{
		Machine: sv.machine, Import: sv.parts.backfill.Import, Holes: sv.leadership.peers.Holes,
		AcceptLoss: sv.proposing.proposer.AcceptLoss,
	})
}

// archiveService returns the service from which archivers copy.
func (sv *services) archiveService() any {
	id := sv.dir.Identity()
	return archiveservice.New(archiveservice.Config{
		History: archive.History{Cluster: id.ClusterID, Epoch: id.RecoveryEpoch},
		Raft:    sv.raft, Gate: sv.gate, Machine: sv.machine, Log: sv.cache, Snapshots: sv.snapshots,
		Behind: sv.monitoring.uninformed, Pace: sv.transport.Wait, Logger: sv.Logger.Named("archive"),
	})
}

// serveMembers starts answering the other members.
func (sv *services) serveMembers() error {
	s := grpc.NewServer(append(transport.ServerOptions(0), sv.security.ServerOptions()...)...)
	sv.transport.Register(s)
	raftv1.RegisterFormingServiceServer(s, forming.Service{Member: sv.parts.member, Admit: sv.admit, Caller: sv.security.Caller()})
	sv.registerSessions(s)
	stop := serve(s, sv.front.listeners.member, sv.failed)
	sv.undo.push("stop answering members", func(context.Context) error {
		sv.transport.StopCalls()
		stop(s.Stop)
		return nil
	})
	return nil
}

func (sv *services) staff() any {
	return operator.Staff{Operator: sv.operator, Propose: sv.proposing.proposer.SetDailyLimit}
}

// registerSessions serves the console's sessions and links to other members.
func (sv *services) registerSessions(members *grpc.Server) {
	raftv1.RegisterLinkServiceServer(members, linkService{doors: sv.doors})
	raftv1.RegisterSessionServiceServer(members, operator.Sessions{
		Tokens: sv.operator.Tokens(sv.proposing.proposer, sv.machine, sv.dir.Identity().ClusterID), Audit: sv.recorder().Begin,
	})
}

// admit lets a member join or move, and records that in the audit log.
func (sv *services) admit(ctx context.Context, r *raftv1.JoinRequest) error {
	return sv.operator.Admit(ctx, r, func(replaced raft.ServerID) func(error) {
		request, _ := json.Marshal(struct { // strings always encode
			Name     string        `json:"name"`
			ID       string        `json:"id"`
			Replaces raft.ServerID `json:"replaces,omitempty"`
			Address  string        `json:"member_address"`
		}{cluster.Name(raft.ServerID(r.GetId())), r.GetId(), replaced, r.GetMemberAddress()})
		return sv.recorder().Begin(ctx, raftv1.FormingService_Join_FullMethodName, string(request))
	})
}
