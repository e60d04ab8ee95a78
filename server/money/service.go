package money

import (
	"cmp"
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/codenames"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/fsm/roster"
	"github.com/ballastdb/ballast/internal/fair"
	"github.com/ballastdb/ballast/internal/overload"
	"github.com/ballastdb/ballast/internal/pace"
	"github.com/ballastdb/ballast/internal/panics"
	"github.com/ballastdb/ballast/internal/stopwatch"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/access"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/commit"
	"github.com/ballastdb/ballast/server/gate"
	"github.com/ballastdb/ballast/server/outcome"
)

// Store is what the services read. *fsm.FSM implements it.
type Store interface {
	commit.AppliedState
	CodeStore
	// ReadIndexed calls read with the state and its log index, under a lock that keeps both
	// unchanged.
	ReadIndexed(read func(state *ledger.State, index uint64))
	// Statement reads a page of an account's entries. BalanceAfter and BalanceAt read a past
	// balance.
	Statement(ctx context.Context, q fsm.StatementQuery) (fsm.Statement, error)
	BalanceAfter(ctx context.Context, account []byte, sequence uint64) (fsm.PastBalance, error)
	BalanceAt(ctx context.Context, account []byte, time int64) (fsm.PastBalance, error)
	// AwaitWritten waits until the entries about all that fell due by an instant are written.
	AwaitWritten(ctx context.Context, at int64) error
	// Lookup finds entries by operation id or reference in the named ledgers. None: in all.
	Lookup(ctx context.Context, text []byte, ledgers []string, after uint64, limit int) (entries []fsm.StatementEntry, whole bool, err error)
	// Recall searches history for operations before they are proposed. Ids with a time from
	// RemembersSince on need no search; 0: history is not searched. Requested reads the entry that
	// took effect under an id.
	Recall(ctx context.Context, ops []format.Operation) error
	RemembersSince() int64
	ClusterVersion() uint32
	Requested(ctx context.Context, id []byte) (entry format.Entry, ok bool, err error)
	// Hold finds a hold in the state or in history. LastOfHold reads the newest entry of the hold
	// that an entry has made.
	Hold(ctx context.Context, id []byte) (hold ledger.Hold, ok bool, err error)
	LastOfHold(ctx context.Context, made *format.Entry) (format.Entry, error)
	// TestTime returns the time of the test clock, or 0 if there is none.
	TestTime() int64
	// LegacyTry finds a watched transaction that took effect as ID+1 before cluster version 3.
	LegacyTry(ctx context.Context, id []byte) (entry format.Entry, ok bool, err error)
	// NamedEntry is Entry with the names of the accounts.
	NamedEntry(sequence uint64) (fsm.StatementEntry, error)
	// Entry reads an entry. fsm.ErrUnknownEntry: this member has none with this number.
	Entry(sequence uint64) (format.Entry, error)
	// Head returns the position of the state, LinkAt the link of an available entry. OpenFeed reads
	// on from an entry.
	Head() fsm.Head
	LinkAt(sequence uint64) (uint64, error)
	OpenFeed() *fsm.Feed
	// OpenReader reads entries in any order.
	OpenReader() *fsm.Reader
	// Precautions returns what restores and recoveries have left to enforce.
	Precautions() roster.Precautions
}

var _ Store = (*fsm.FSM)(nil)

// Config configures the money service. Zero limits mean the defaults.
type Config struct {
	Raft      cluster.Raft
	Coalescer *commit.Coalescer
	Reads     *commit.ReadIndex
	Store     Store
	Gate      *gate.Gate
	Logger    hclog.Logger
	// Panics records the panics of single requests on streams.
	Panics *panics.Recorder
	// Calls measures the requests on streams. May be nil.
	Calls *stopwatch.Meter
	// Abandoned is called for each such request whose caller has stopped waiting. May be nil.
	Abandoned func(stream context.Context)
	// Denied is called for each such request that the caller may not make. May be nil.
	Denied func(stream context.Context)
	// Shed is called for each request that was shed, or whose caller has shed calls. May be nil.
	Shed func(context.Context)
	// Ready reports whether a leader's clock and state are up to date for its term. Before that,
	// nothing is checked or proposed.
	Ready func(term uint64) bool
	// AwaitElection waits briefly while a dead leader is being replaced. Marked waits until this
	// leader has committed the marker of its term. Both only save callers a retry, and may be nil.
	AwaitElection func(ctx context.Context)
	Marked        func(ctx context.Context, term uint64) error
	// Clock is the source of the Coalescer's stamps. nil: writes trust that time, and reads
	// show the state at its log time.
	Clock Clock
	// Wake makes the leader write what is due, without waiting for that. May be nil.
	Wake func()
	// Joined reports whether the state has reached the entry that added this member. Before that it
	// may be empty, and stale reads are refused. nil: it has.
	Joined func() bool
	// LeaderCommit asks the leader for its commit index. 0: there is no answer.
	LeaderCommit func(context.Context) uint64
	// NameCode proposes the name of a code, and waits until it is applied.
	NameCode func(context.Context, codenames.Change) error
	// Leader returns the leader as this member knows it, or nil.
	Leader func() *ballastv1.LeaderHint
	// DefaultTimeout applies to calls without a deadline, MaxTimeout bounds all others. Defaults 10
	// s, 60 s.
	DefaultTimeout, MaxTimeout time.Duration
	// StreamRequests and StreamOperations bound what may be unanswered on one stream. Defaults
	// 1,024 and 65,536.
	StreamRequests, StreamOperations int64
	// Watches bounds the concurrent watches. WatchPace is the minimum time between two checks for
	// new entries in one watch. Defaults 64, 10 ms.
	Watches   int64
	WatchPace time.Duration
	// WatchTurns is the pool in which watches take turns, with the doors that do more work for
	// their watchers. nil: the service has its own.
	WatchTurns *fair.Pool
	// WatchIdle is how long a watch's caller may pause reading before the watch loses its place.
	// Default 1 min. WatchCatch is how long a follower waits for the position where a watch begins,
	// and for a leader during a watch. Default 3 s.
	WatchIdle, WatchCatch time.Duration
}

// Service is the money service.
type Service struct {
	ballastv1.UnimplementedMoneyServiceServer
	ballastv1.UnimplementedSupportServiceServer
	ballastv1.UnimplementedEntryServiceServer
	ballastv1.UnimplementedCodeServiceServer
	ballastv1.UnimplementedStatementServiceServer
	ballastv1.UnimplementedCreditServiceServer
	ballastv1.UnimplementedAllowanceServiceServer
	ballastv1.UnimplementedPreviewServiceServer
	cfg Config
	// watches bounds the number of watches. watchReads lets one of them work at a time, so together
	// they use one core at most.
	watches, watchReads *fair.Pool
	// naming lets one name at a time wait for the proposer, which the leader's duties need too.
	naming *fair.Pool
	// pageReads bounds the statements, past balances and searches that read history at a time.
	pageReads readPlaces
	// searches gives listings their turns, and guards searching.
	searches  *fair.Pool
	searching pace.Slices
	decoding  *overload.Decoding
	// askedForPriced is when a worker last asked this leader for top-ups with a price, or nil.
	askedForPriced atomic.Pointer[time.Time]
	// refusedLostNumber is when a call last named a lost number without made_by.
	refusedLostNumber atomic.Pointer[time.Time]
}

const defaultTimeout = 10 * time.Second

// New returns the money service. It has no goroutines between calls.
func New(cfg Config) *Service {
	cfg.DefaultTimeout = cmp.Or(cfg.DefaultTimeout, defaultTimeout)
	cfg.MaxTimeout = cmp.Or(cfg.MaxTimeout, time.Minute)
	cfg.StreamRequests = cmp.Or(cfg.StreamRequests, 1024)
	cfg.StreamOperations = cmp.Or(cfg.StreamOperations, 1<<16)
	cfg.Watches = cmp.Or(cfg.Watches, 64)
	cfg.WatchPace = cmp.Or(cfg.WatchPace, 10*time.Millisecond)
	cfg.WatchIdle = cmp.Or(cfg.WatchIdle, time.Minute)
	cfg.WatchCatch = cmp.Or(cfg.WatchCatch, 3*time.Second)
	cfg.Store = limitedStore{Store: cfg.Store, places: newReadPlaces()}
	return &Service{
		cfg: cfg, watches: newPlaces(cfg.Watches), watchReads: cmp.Or(cfg.WatchTurns, newTurns()), naming: newTurns(),
		pageReads: readPlaces{short: newReadPlaces(), long: newReadPlaces()},
		searches:  newTurns(), searching: pace.Slices{Job: pace.Search},
		decoding: overload.NewDecoding(),
	}
}

// Submit implements ballastv1.MoneyServiceServer.
func (m *Service) Submit(ctx context.Context, r *ballastv1.SubmitRequest) (*ballastv1.SubmitResponse, error) {
	ctx, cancel := m.withTimeout(ctx, 0)
	defer cancel()
	response, failure := m.submit(ctx, r.GetOperations())
	if failure.IsShed() {
		m.countShed(ctx)
	}
	if failure != nil {
		return nil, failure
	}
	return response, nil
}

// submit checks and proposes operations and returns their results.
func (m *Service) submit(ctx context.Context, operations []*ballastv1.Operation) (*ballastv1.SubmitResponse, *outcome.Failure) {
	if failure := m.mayWrite(ctx); failure != nil {
		return nil, failure
	}
	if failure := m.awaitDecoding(ctx, len(operations)); failure != nil {
		return nil, failure
	}
	a := m.admission(ctx)
	encoded, failure := encodeRequest(operations, a)
	if failure != nil {
		return nil, failure
	}
	queued, failure := m.queue(ctx, commit.Part{Encoded: encoded, Count: len(operations), Caller: access.CallerName(ctx)}, a.mustSearch())
	if failure != nil {
		return nil, failure
	}
	applied, failure := m.settle(queued)
	if failure != nil {
		return nil, failure
	}
	defer applied.Release()
	return m.respond(ctx, applied, operations)
}

// admission returns what a request is checked against at present.
func (m *Service) admission(ctx context.Context) *admission {
	latest := m.cfg.Coalescer.LatestIssue()
	return &admission{
		version: m.cfg.Store.ClusterVersion(), // first: if it is raised meanwhile, since is the newer of the two
		since:   m.cfg.Store.RemembersSince(), now: latest - int64(format.MaxIssuedAhead),
		latest: latest, later: m.latestIssueByLog, store: m.cfg.Store, scope: access.ScopeOf(ctx), books: m,
		isTooLate: m.refundDeadline(ctx),
		compareClocks: func() (int64, *outcome.Failure) {
			failure := m.checkClock(ctx, true)
			return m.cfg.Coalescer.Stamp(), failure
		},
		original: func(sequence uint64, madeBy string) (format.Original, *format.Extension, error) {
			return m.original(ctx, sequence, func(e *format.Entry) bool { return m.isMeant(e, madeBy) })
		},
		payment: func(id []byte) (format.Original, format.Facts, error) { return m.payment(ctx, id) },
		charge:  func(id []byte) (format.Original, format.Facts, error) { return m.charge(ctx, id) },
		groupCharges: func(id string, sequence uint64) ([]*format.Entry, *outcome.Failure) {
			return m.groupCharges(ctx, id, sequence)
		},
		isInHistory: func(id []byte) (bool, *outcome.Failure) {
			_, found, err := m.cfg.Store.Requested(ctx, id)
			if err != nil {
				return false, notSearched(ctx, err)
			}
			return found, nil
		},
		hasZone:      m.hasZone,
		resolveCodes: func(operations []*ballastv1.Operation) *outcome.Failure { return m.resolveCodes(ctx, operations) },
		noGrowth:     m.cfg.Gate.PassGrowth,
		tookEffect:   func(id []byte) bool { return m.tookEffect(ctx, id) },
		next:         func(id []byte, attempt uint32) uint32 { return m.nextAttempt(ctx, id, attempt) },
	}
}

func (m *Service) tookEffect(ctx context.Context, id []byte) bool {
	_, found, _ := m.cfg.Store.Requested(ctx, id) // if the search fails, the caller must retry
	return found
}

// nextAttempt returns the attempt after the latest one of an id if that was refused, otherwise the
// given attempt.
func (m *Service) nextAttempt(ctx context.Context, id []byte, attempt uint32) uint32 {
	next, isLatest := attempt, true
	m.cfg.Store.ReadIndexed(func(s *ledger.State, _ uint64) {
		if known, ok := s.Operation(id); ok && known.Code != format.CodeApplied {
			next, isLatest = max(attempt, known.Attempt+1), s.BindsID(id) || s.SurelyUnused(id) || !s.HistoryLookupEnabled()
		}
	})
	if !isLatest && m.tookEffect(ctx, id) {
		return attempt
	}
	return next
}

// admit queues what prepare has returned for a request.
func (m *Service) admit(ctx context.Context, request, proposed commit.Part) (*submission, *outcome.Failure) {
	if failure := m.leadsAndIsReady(); failure != nil {
		return nil, failure
	}
	ticket, err := m.cfg.Coalescer.Admit(ctx, proposed)
	if err != nil {
		return nil, m.hinted(err)
	}
	return &submission{request, ctx, ticket}, nil
}

// latestIssueByLog returns the latest allowed issue time by log time. Log time may be ahead of this
// member's clock if an earlier leader's was, and callers use log time for their stamps.
func (m *Service) latestIssueByLog() (latest int64) {
	m.cfg.Store.ReadIndexed(func(s *ledger.State, _ uint64) { latest = s.LatestIssue() })
	return latest
}

// wait waits for the results of queued operations.
func (m *Service) wait(ticket *commit.Ticket) (commit.Applied, *outcome.Failure) {
	applied, err := ticket.Wait()
	if err != nil {
		return commit.Applied{}, m.hinted(err)
	}
	if failure := m.cfg.Gate.Err(); failure != nil { // the state is wrong, and so are the results
		failure.Outcome = ballastv1.Outcome_OUTCOME_UNKNOWN
		return commit.Applied{}, m.hinted(failure)
	}
	return applied, nil
}

// refuserOf is a refuserFunc.
func (m *Service) refuserOf(r *format.Result, at int64) (refuser ledger.Refuser) {
	m.cfg.Store.ReadIndexed(func(s *ledger.State, _ uint64) { refuser = s.RefuserOf(r, at) })
	return refuser
}

func (m *Service) hasZone(z *format.Zone) (has bool) {
	m.cfg.Store.ReadIndexed(func(s *ledger.State, _ uint64) { has = s.HasZone(z) })
	return has
}

// withTimeout sets a call's time limit: wanted, if it is above 0, and the deadline of ctx, but at
// most MaxTimeout. If both are missing, it is DefaultTimeout.
func (m *Service) withTimeout(ctx context.Context, wanted time.Duration) (context.Context, context.CancelFunc) {
	limit := min(wanted, m.cfg.MaxTimeout)
	if wanted <= 0 {
		limit = m.cfg.DefaultTimeout
		if _, ok := ctx.Deadline(); ok {
			limit = m.cfg.MaxTimeout
		}
	}
	return context.WithTimeout(ctx, limit)
}

// recover makes a panic the failure of one request, so that the others on its stream go on. Call it
// with defer.
func (m *Service) recover(failure **outcome.Failure) {
	if recovered := recover(); recovered != nil {
		_ = m.cfg.Panics.Record("a request with operations", recovered) // callers do not learn the place
		*failure = outcome.Panicked()
	}
}

// hinted returns err as a Failure that names the leader.
func (m *Service) hinted(err error) *outcome.Failure { return outcome.WithLeader(err, m.cfg.Leader) }

// original returns what an entry moved, for the proposal that reverses it, because the state keeps
// no entries and never reads the journal.
//
// If this member does not have the entry yet, the entry may still have been acknowledged. Only if
// it is missing after a linearizable read does it not exist. Then original returns the zero value,
// and the state refuses the reversal, as it does if the entry has expired or is not the one that
// is meant. Errors are *outcome.Failure.
func (m *Service) original(
	ctx context.Context, sequence uint64, isMeant func(*format.Entry) bool,
) (format.Original, *format.Extension, error) {
	e, err := m.cfg.Store.Entry(sequence)
	if errors.Is(err, fsm.ErrUnknownEntry) {
		if _, failed := m.cfg.Reads.Wait(ctx); failed != nil {
			return format.Original{}, nil, m.hinted(failed)
		}
		e, err = m.cfg.Store.Entry(sequence)
	}
	switch {
	case errors.Is(err, fsm.ErrUnknownEntry), errors.Is(err, fsm.ErrExpired):
		return format.Original{}, nil, nil
	case err != nil:
		return format.Original{}, nil, journalFailure(ctx, err)
	case !isMeant(&e):
		return format.Original{}, nil, nil
	}
	return format.OriginalOf(&e), format.SourceOf(&e), nil
}
