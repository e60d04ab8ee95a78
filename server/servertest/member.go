// Package servertest runs all services of one member on a real state machine and a fake raft, for
// tests.
package servertest

import (
	"context"
	"fmt"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/test/bufconn"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/sums"
	"github.com/ballastdb/ballast/internal/feature"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/commit"
	"github.com/ballastdb/ballast/server/gate"
	"github.com/ballastdb/ballast/server/grpcserver"
	"github.com/ballastdb/ballast/server/leader"
	"github.com/ballastdb/ballast/server/money"
	"github.com/ballastdb/ballast/server/operator"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

const ClusterID = "6f6f5c2e-1f53-4bb6-a3a7-000000000000"

// Member is a single member named a, with all services on a real state machine and a raft that
// commits at once.
type Member struct {
	Raft      *fakes.Raft
	Fsm       *fsm.FSM
	Dir       string // of Fsm
	Gate      *gate.Gate
	Coalescer *commit.Coalescer
	Pauser    countedPauser
	Terms     *leader.TermLoop
	Money     ballastv1.MoneyServiceClient
	Operator  ballastv1.OperatorServiceClient
	Peers     *fakes.Peers
	Steady    error
	Snapshots Snapshots
	Backups   Backups
	Inspector Inspector
	Now       time.Time
	Conn      *grpc.ClientConn
	// OperatorConfig is the operator service's configuration.
	OperatorConfig operator.Config
	proposer       *commit.Proposer
	register       func(*grpc.Server)
	stop           func()
}

// New starts a member at the oldest cluster version that is served. change may be nil.
func New(t *testing.T, change func(*money.Config)) *Member {
	t.Helper()
	return start(t, t.TempDir(), 1000, change, func(*Member) {}).beginAt(t, feature.OldestServed)
}

// bulkSegmentBytes is the size of a journal's segments for some thousand entries each.
const bulkSegmentBytes = 256 << 10

// NewForBulk is New for tests that write many thousands of entries.
func NewForBulk(t *testing.T) *Member {
	t.Helper()
	return start(t, t.TempDir(), bulkSegmentBytes, nil, func(*Member) {}).beginAt(t, feature.OldestServed)
}

// beginAt gives a new cluster its version, as its first leader does.
func (m *Member) beginAt(t *testing.T, version uint32) *Member {
	t.Helper()
	if err := m.proposer.RaiseVersion(fakes.Context(t), version); err != nil {
		t.Fatal(err)
	}
	return m
}

// start starts a member on a directory. It calls load before anything is proposed.
func start(t *testing.T, dir string, segmentBytes uint64, change func(*money.Config), load func(*Member)) *Member {
	t.Helper()
	logger := hclog.NewNullLogger()
	m := &Member{
		Raft: fakes.NewRaft(), Gate: &gate.Gate{}, Peers: &fakes.Peers{Known: map[string]func() (cluster.Progress, error){}},
		Now: time.Unix(1_800_000_000, 0), Dir: dir,
	}
	var err error
	m.Fsm, err = fsm.Open(fsm.Config{Dir: m.Dir, SegmentBytes: segmentBytes, Fatal: func(err error) { t.Errorf("fatal: %v", err) }})
	if err != nil {
		t.Fatal(err)
	}
	m.Raft.Configuration.Servers = []raft.Server{fakes.Voter(fakes.IDA)}
	m.Raft.Leader = fakes.Voter(fakes.IDA)
	load(m)
	m.CommitAtOnce()
	now := func() time.Time { return m.Now }
	m.Coalescer = commit.NewCoalescer(commit.CoalescerConfig{
		Raft: m.Raft, Now: now, Logger: logger, Seal: commit.SealOperations(m.Fsm.ClusterVersion), Open: commit.OpenResponse,
	})
	reads := commit.NewReadIndex(commit.ReadIndexConfig{
		Raft: m.Raft, LocalID: fakes.IDA, Logs: onlyCommands{}, State: m.Fsm, Logger: logger,
		Confirmer: SilentMembers{},
	})
	proposer := commit.NewProposer(commit.ProposerConfig{
		Raft: m.Raft, Now: now, ClusterVersion: m.Fsm.ClusterVersion, Open: commit.OpenResponse,
	})
	m.proposer = proposer
	m.Terms = leader.NewTermLoop(leader.TermLoopConfig{
		Clock: fakes.SetClock{}, LogTime: fakes.NoLogTime,
		Raft: m.Raft, Duties: proposer, Self: fakes.RosterMember(fakes.IDA), Announced: m.Fsm.Member, Applied: m.Fsm.Applied,
		Covered: m.Fsm.LastCheckpointCovers, Expirable: m.Fsm.Expirable, Logger: logger,
	})
	cfg := money.Config{
		Raft: m.Raft, Coalescer: m.Coalescer, Reads: reads, Store: m.Fsm, Gate: m.Gate, Logger: logger,
		Leader: cluster.LeaderHint(m.Raft, m.Fsm), Ready: fakes.SetClock{}.Ready, NameCode: proposer.NameCode,
		LeaderCommit: func(context.Context) uint64 { return m.Raft.CommitIndex() },
	}
	if change != nil {
		change(&cfg)
	}
	m.Pauser.Coalescer = m.Coalescer
	transfers := leader.NewTransfers(leader.TransfersConfig{
		Raft: m.Raft, LocalID: fakes.IDA, Roster: m.Fsm, Peers: m.Peers, Settings: m.Fsm.Upkeep, Pauser: &m.Pauser, Logger: logger,
	})
	m.OperatorConfig = operator.Config{
		Raft: m.Raft, Store: m.Fsm, Reads: reads, Commands: proposer, Transfers: transfers, Peers: m.Peers, Gate: m.Gate,
		Snapshots: &m.Snapshots, Backups: &m.Backups, Inspector: &m.Inspector, Logger: logger, Marked: m.Terms.Marked,
		Self: fakes.RosterMember(fakes.IDA), ClusterID: ClusterID, Version: "test", PID: 4711,
		Steady: func(raft.ServerID) error { return m.Steady },
	}
	operator := operator.New(m.OperatorConfig)
	m.Serve(t, money.New(cfg), operator, logger)
	m.stop = sync.OnceFunc(func() {
		reads.Close()
		if err := m.Coalescer.Close(fakes.Context(t)); err != nil {
			t.Error(err)
		}
		if err := m.Fsm.Close(); err != nil {
			t.Error(err)
		}
	})
	t.Cleanup(m.stop)
	m.Terms.Step(fakes.Context(t), time.Now())
	return m
}

// CommitAtOnce makes raft commit and apply each proposal at once.
func (m *Member) CommitAtOnce() {
	var mu sync.Mutex
	m.Raft.With(func(r *fakes.Raft) {
		r.Respond = func(f *fakes.Future) {
			mu.Lock()
			defer mu.Unlock()
			var index uint64
			m.Raft.With(func(r *fakes.Raft) { r.Commit++; r.Last++; index = r.Commit })
			f.Succeed(index, m.Fsm.Apply(&raft.Log{Index: index, Term: m.Raft.CurrentTerm(), Type: raft.LogCommand, Data: f.Data}))
		}
	})
}

func (m *Member) Serve(t *testing.T, payments *money.Service, operators *operator.Service, logger hclog.Logger) {
	t.Helper()
	m.register = func(s *grpc.Server) {
		ballastv1.RegisterMoneyServiceServer(s, payments)
		ballastv1.RegisterSupportServiceServer(s, payments)
		ballastv1.RegisterCodeServiceServer(s, payments)
		ballastv1.RegisterStatementServiceServer(s, payments)
		ballastv1.RegisterEntryServiceServer(s, payments)
		ballastv1.RegisterCreditServiceServer(s, payments)
		ballastv1.RegisterAllowanceServiceServer(s, payments)
		ballastv1.RegisterPreviewServiceServer(s, payments)
		books := money.NewBooks(money.BooksConfig{Raft: m.Raft, Store: m.Fsm, Gate: m.Gate, Logger: logger, ClusterID: ClusterID, Member: "a"})
		ballastv1.RegisterBooksServiceServer(s, books)
		store := sums.New(sums.Config{Machine: m.Fsm, Dir: m.Dir, Logger: logger})
		reports := money.NewReports(payments, books, store)
		ballastv1.RegisterReportServiceServer(s, reports)
		ballastv1.RegisterRevenueServiceServer(s, reports)
		ballastv1.RegisterSpenderServiceServer(s, reports)
		ballastv1.RegisterReferenceServiceServer(s, reports)
		ballastv1.RegisterCustomerServiceServer(s, reports)
		ballastv1.RegisterOperatorServiceServer(s, operators)
		ballastv1.RegisterRestoreServiceServer(s, operators.RestoreService())
	}
	m.Conn = Serve(t, logger, m.register)
	m.Money, m.Operator = ballastv1.NewMoneyServiceClient(m.Conn), ballastv1.NewOperatorServiceClient(m.Conn)
}

// Serve serves the services that register registers, and connects to them.
func Serve(t *testing.T, logger hclog.Logger, register func(*grpc.Server)) *grpc.ClientConn {
	t.Helper()
	listener := bufconn.Listen(1 << 20)
	s := grpc.NewServer(append(grpcserver.Options(grpcserver.Config{Logger: logger}), money.Codec())...)
	register(s)
	var serving sync.WaitGroup
	serving.Go(func() { _ = s.Serve(listener) }) // ends with Stop
	// A fixed window, so that how far a server gets on an unread stream does not depend on earlier
	// reads.
	conn, err := grpc.NewClient("passthrough:///member", grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithStaticStreamWindowSize(64<<10),
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) { return listener.DialContext(ctx) }))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = conn.Close()
		s.Stop()
		serving.Wait()
	})
	return conn
}

func (m *Member) Submit(t *testing.T, want string, operations ...*ballastv1.Operation) []*ballastv1.Result {
	t.Helper()
	r, err := m.Money.Submit(fakes.Context(t), &ballastv1.SubmitRequest{Operations: operations})
	if err != nil {
		t.Fatal(err)
	}
	if got := fakes.CodesOf(r.GetResults()); got != want {
		t.Fatalf("results are %s, want %s", got, want)
	}
	return r.GetResults()
}

// Open creates the ledger usd with these accounts.
func (m *Member) Open(t *testing.T, accounts ...string) {
	t.Helper()
	operations := []*ballastv1.Operation{fakes.Op("ledger", &ballastv1.CreateLedger{Name: "usd", Asset: "USD", Scale: 2})}
	for _, a := range accounts {
		operations = append(operations, fakes.Op("open-"+a, &ballastv1.CreateAccount{Account: a, Ledger: "usd"}))
	}
	m.Submit(t, strings.TrimSpace(strings.Repeat("APPLIED ", len(operations))), operations...)
}

// Stamped returns an operation that is issued now.
func (m *Member) Stamped(o *ballastv1.Operation) *ballastv1.Operation {
	o.IssuedAt = m.Now.UnixNano()
	return o
}

func AddRequest(id string) *ballastv1.AddMemberRequest {
	m := fakes.RosterMember(id)
	return &ballastv1.AddMemberRequest{
		Id: id, ClusterId: ClusterID, MemberAddress: m.MemberAddress, ClientAddress: m.ClientAddress,
		OperatorAddress: m.OperatorAddress,
	}
}

// Servers replaces the configuration.
func (m *Member) Servers(list ...raft.Server) {
	m.Raft.With(func(r *fakes.Raft) { r.Configuration.Servers = list; r.ConfigIndex = 33 })
}

func (m *Member) Changes() string {
	return fakes.Get(m.Raft, func() string { return fmt.Sprint(m.Raft.Changes) })
}

func WantFailure(t *testing.T, err error, code codes.Code, says ...string) {
	t.Helper()
	fakes.FailureOf(t, err, code)
	for _, part := range says {
		if !strings.Contains(err.Error(), part) {
			t.Errorf("the error does not say %q: %v", part, err)
		}
	}
}

// countedPauser counts how often new proposals are currently kept from raft.
type countedPauser struct {
	*commit.Coalescer
	Paused atomic.Int32
}

// Pause implements leader.Pauser.
func (p *countedPauser) Pause() (resume func()) {
	release := p.Coalescer.Pause()
	p.Paused.Add(1)
	return func() { p.Paused.Add(-1); release() }
}

// Waiting returns the number of operations in the queue.
func (m *Member) Waiting() int {
	operations, _, _ := m.Coalescer.Load()
	return operations
}

// onlyCommands is a raft log without raft's own entries.
type onlyCommands struct{}

// GetLog implements cluster.Logs.
func (onlyCommands) GetLog(index uint64, log *raft.Log) error {
	*log = raft.Log{Index: index, Type: raft.LogCommand}
	return nil
}

// SilentMembers never answer.
type SilentMembers struct{}

// ConfirmTerm implements cluster.Confirmer.
func (SilentMembers) ConfirmTerm(ctx context.Context, _ raft.ServerID, _ raft.ServerAddress) (uint64, error) {
	<-ctx.Done()
	return 0, ctx.Err()
}

// Snapshots returns scripted answers.
type Snapshots struct {
	Index uint64
	Err   error
	Asked []uint64 // the notBefore of each call
	Marks uint64
}

func (f *Snapshots) Mark(context.Context) (uint64, error) {
	f.Marks++
	return f.Marks, f.Err
}

func (f *Snapshots) Take(ctx context.Context, notBefore uint64) (uint64, error) {
	f.Asked = append(f.Asked, notBefore)
	if f.Index == 0 && f.Err == nil {
		<-ctx.Done()
		return 0, ctx.Err()
	}
	return f.Index, f.Err
}

// Backups sends pieces, waits if Waiting is set, and then returns Err.
type Backups struct {
	Pieces  []string
	Waiting chan struct{} // it sends a value here, then waits until this is closed; nil: it does not wait
	Err     error
}

func (f *Backups) Backup(_ context.Context, _ uint64, start func(uint64, uint64) error, send func([]byte) error) error {
	if err := start(7, 100); err != nil {
		return err
	}
	for _, p := range f.Pieces {
		if err := send([]byte(p)); err != nil {
			return err
		}
	}
	if f.Waiting != nil {
		f.Waiting <- struct{}{}
		<-f.Waiting
	}
	return f.Err
}

// Inspector reports its progress once, waits if Waiting is set, and then answers.
type Inspector struct {
	Waiting chan struct{} // it sends a value here, then waits until this is closed; nil: it does not wait
	Err     error
}

func (f *Inspector) Inspect(_ context.Context, verify bool, progress func(read, of uint64) error) (*ballastv1.SnapshotReport, error) {
	if verify {
		if err := progress(3, 7); err != nil {
			return nil, err
		}
	}
	if f.Waiting != nil {
		f.Waiting <- struct{}{}
		<-f.Waiting
	}
	return &ballastv1.SnapshotReport{Member: "a", Digest: "d"}, f.Err
}
