package money

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/callername"
	"github.com/ballastdb/ballast/internal/fair"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/access"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/commit"
	"github.com/ballastdb/ballast/server/gate"
	"github.com/ballastdb/ballast/server/outcome"
)

// BookStore is the source of exports. *fsm.FSM implements it.
type BookStore interface {
	commit.AppliedState
	entryStore
	// PinAccounts keeps all accounts as they are now, for reading. It fails once more than most
	// bytes have changed before they were read.
	PinAccounts(most uint64) (*fsm.Accounts, error)
	// ReadSmallLedger calls read with all accounts of a ledger, if that costs less than a pin.
	ReadSmallLedger(name string, read func(s *ledger.State, index uint64, accounts []ledger.Account)) (small bool, err error)
	// OpenKeepingFeed opens a reader for the current entries and keeps them until it is closed.
	OpenKeepingFeed() *fsm.Feed
}

var _ BookStore = (*fsm.FSM)(nil)

// BooksConfig configures the books service. Zero limits mean the defaults.
type BooksConfig struct {
	Raft   cluster.Raft
	Store  BookStore
	Gate   *gate.Gate
	Logger hclog.Logger
	// ClusterID and Member identify the source of the books.
	ClusterID, Member string
	// Pace waits until this many bytes may be sent. nil: no limit.
	Pace func(ctx context.Context, bytes int) error
	// Preserve is how many bytes of changed accounts to keep for an export. Default 512 MiB.
	Preserve uint64
	// Idle is how long a caller may pause reading. Default 1 min.
	Idle time.Duration
	// Catch is how long to wait for a requested index. Default 10 s.
	Catch time.Duration
}

// Books is the books service.
type Books struct {
	ballastv1.UnimplementedBooksServiceServer
	cfg BooksConfig
	// accounts and entries have a place for each concurrent export.
	accounts, entries *fair.Pool
}

// Concurrent exports: see newPlaces. Those of accounts need memory; those of entries keep a file
// open.
const (
	accountExports = 1
	entryExports   = 2
)

// Sizes of one message.
const (
	pieceRows  = 500
	pieceBytes = 128 << 10 // of the journal
)

// NewBooks returns the books service. It has no goroutines between calls.
func NewBooks(cfg BooksConfig) *Books {
	cfg.Preserve = cmp.Or(cfg.Preserve, 512<<20)
	cfg.Idle = cmp.Or(cfg.Idle, time.Minute)
	cfg.Catch = cmp.Or(cfg.Catch, 10*time.Second)
	if cfg.Pace == nil {
		cfg.Pace = func(context.Context, int) error { return nil }
	}
	return &Books{cfg: cfg, accounts: newPlaces(accountExports), entries: newPlaces(entryExports)}
}

// ExportAccounts implements ballastv1.BooksServiceServer.
func (b *Books) ExportAccounts(
	r *ballastv1.ExportAccountsRequest, stream grpc.ServerStreamingServer[ballastv1.ExportAccountsResponse],
) error {
	ctx := stream.Context()
	filter, failure := readFilter(ctx, r.GetFilter(), r.GetLedger())
	if failure != nil {
		return failure
	}
	if failure := b.begin(ctx, r.GetFromLeader(), r.GetLedger(), r.GetLeastIndex()); failure != nil {
		return failure
	}
	d, failure := deliver(b, stream, b.accounts)
	if failure != nil {
		return failure
	}
	defer d.end()
	d.fullSpeed = true // every write adds to the memory that the export keeps
	accounts, err := whenWritten(ctx, b, func() (*accountSource, error) { return b.openAccounts(r.GetLedger(), &filter) })
	if err != nil {
		return b.failure(ctx, err)
	}
	defer accounts.close(nil)
	d.onIdle(func() { accounts.close(errIdle) })
	head := accounts.head
	if err := d.send(&ballastv1.ExportAccountsResponse{Head: b.signed(head)}, 0); err != nil {
		return b.failure(ctx, err)
	}
	var piece []*ballastv1.Account
	flush := func() error {
		rows := len(piece)
		defer func() { piece = nil }()
		nameCodesOf(b.cfg.Store, piece)
		return d.send(&ballastv1.ExportAccountsResponse{Accounts: piece}, rows)
	}
	err = accounts.each(func(a *ledger.Account) error {
		if a.System && !r.GetIncludeSystem() || r.GetLedger() != "" && a.Ledger != r.GetLedger() || !filter.Selects(a) {
			return nil
		}
		piece = append(piece, shownAccounts(ctx, *a)...)
		if len(piece) < pieceRows {
			return nil
		}
		return flush()
	})
	if err == nil && len(piece) > 0 {
		err = flush()
	}
	return b.finish(ctx, "accounts", head.GetIndex(), d.rows, err, func() error {
		return d.sendLast(&ballastv1.ExportAccountsResponse{Rows: &d.rows})
	})
}

// accountSource has the accounts of one state.
type accountSource struct {
	head  *ballastv1.BooksHead
	each  func(yield func(*ledger.Account) error) error
	close func(reason error)
}

// openAccounts returns a source that has at least the accounts of a ledger that pass a filter.
// Empty: of all ledgers.
func (b *Books) openAccounts(name string, filter *ledger.Filter) (*accountSource, error) {
	source := &accountSource{close: func(error) {}}
	small, err := b.cfg.Store.ReadSmallLedger(name, func(s *ledger.State, index uint64, accounts []ledger.Account) {
		source.head = &ballastv1.BooksHead{Index: index, LogTime: s.LogTime(), Sequence: s.Sequence(), ExpectedRows: uint64(len(accounts))}
		var selected []ledger.Account
		for _, a := range accounts {
			if s.Selects(filter, &a) {
				selected = append(selected, a)
			}
		}
		source.each = func(yield func(*ledger.Account) error) (err error) {
			for i := 0; i < len(selected) && err == nil; i++ {
				err = yield(&selected[i])
			}
			return err
		}
	})
	if small || err != nil {
		return source, err
	}
	pinned, err := b.cfg.Store.PinAccounts(b.cfg.Preserve)
	if err != nil {
		return nil, err
	}
	pinned.Prepare(filter)
	head := &ballastv1.BooksHead{Index: pinned.Index, LogTime: pinned.LogTime, Sequence: pinned.Sequence, ExpectedRows: pinned.Count()}
	return &accountSource{head: head, each: pinned.Each, close: pinned.Close}, nil
}

// whenWritten repeats open until no entries about ended grants are outstanding.
func whenWritten[T any](ctx context.Context, b *Books, open func() (*T, error)) (*T, error) {
	for {
		applied, _ := b.cfg.Store.Applied()
		opened, err := open()
		if !errors.Is(err, fsm.ErrDue) {
			return opened, err
		}
		if err := b.awaitNext(ctx, applied); err != nil {
			return nil, err
		}
	}
}

// awaitNext waits for the log entry after an index. A member that is cut off gets none.
func (b *Books) awaitNext(ctx context.Context, applied uint64) error {
	ctx, cancel := context.WithTimeout(ctx, b.cfg.Catch)
	defer cancel()
	if b.cfg.Store.WaitApplied(ctx, applied+1) != nil {
		return outcome.Retryable("this member has not yet received the entries of grants that have ended: try again, or ask another one")
	}
	return nil
}

// ExportEntries implements ballastv1.BooksServiceServer.
func (b *Books) ExportEntries(
	r *ballastv1.ExportEntriesRequest, stream grpc.ServerStreamingServer[ballastv1.ExportEntriesResponse],
) error {
	ctx := stream.Context()
	if r.GetUntilTime() < 0 {
		return outcome.Invalid("until_time: want Unix nanoseconds above 0, or 0 for no bound, found %d", r.GetUntilTime())
	}
	callers, failure := callerFilter(r.GetCaller())
	if failure != nil {
		return failure
	}
	if failure := b.begin(ctx, r.GetFromLeader(), r.GetLedger(), r.GetLeastIndex()); failure != nil {
		return failure
	}
	d, failure := deliver(b, stream, b.entries)
	if failure != nil {
		return failure
	}
	defer d.end()
	feed := &keptFeed{feed: b.cfg.Store.OpenKeepingFeed()}
	defer feed.close()
	d.onIdle(feed.close)
	head := &ballastv1.BooksHead{}
	var beginning format.Beginning
	b.cfg.Store.ReadIndexed(func(s *ledger.State, index uint64) {
		head.Index, head.LogTime, head.Sequence, beginning = index, s.LogTime(), s.Sequence(), s.Beginning()
	})
	after, until := r.GetAfterSequence(), head.GetSequence()
	if head.OldestSequence = beginning.Sequence + 1; after < beginning.Sequence {
		if after > 0 {
			return historyExpired(&journal.ExpiredError{
				Beginning: journal.Beginning{Position: journal.Position{Sequence: beginning.Sequence}, Time: beginning.Time},
			})
		}
		after = beginning.Sequence // all entries: the head says where they begin
	}
	if asked := r.GetUntilSequence(); asked > 0 {
		until = min(until, asked)
	}
	head.ExpectedRows = max(until, after) - after
	err := d.send(&ballastv1.ExportEntriesResponse{Head: b.signed(head)}, 0)
	period := fsm.PeriodEnd{Until: r.GetUntilTime()}
	for at, ended := after, false; err == nil && at < until && !ended; {
		var entries []fsm.StatementEntry
		if entries, err = feed.read(at, until); err != nil || len(entries) == 0 {
			break
		}
		at = entries[len(entries)-1].Sequence
		entries, ended = period.Cut(entries)
		var piece []*ballastv1.Entry
		switch piece, err = entriesProto(b.cfg.Store, selectEntries(entries, r.GetLedger(), callers)); {
		case err != nil:
		case len(piece) > 0:
			err = d.send(&ballastv1.ExportEntriesResponse{Entries: piece}, len(piece))
		default:
			err = d.goOn()
		}
	}
	return b.finish(ctx, "entries", head.GetIndex(), d.rows, err, func() error {
		return d.sendLast(&ballastv1.ExportEntriesResponse{Rows: &d.rows})
	})
}

// callerFilter reads the caller of a request. If it is empty, the filter selects all.
func callerFilter(text string) (callername.Filter, *outcome.Failure) {
	filter, err := callername.ParseFilter(text)
	if text != "" && err != nil {
		return filter, outcome.Invalid("caller: %v", err)
	}
	return filter, nil
}

// selectEntries keeps the entries of some callers in the ledger only, or in all ledgers if it is
// empty.
func selectEntries(entries []fsm.StatementEntry, only string, callers callername.Filter) []fsm.StatementEntry {
	return slices.DeleteFunc(entries, func(e fsm.StatementEntry) bool {
		return only != "" && e.LedgerName != only || !callers.Selects(string(e.Caller))
	})
}

// begin refuses what this member cannot export, and waits until its state has the requested index.
func (b *Books) begin(ctx context.Context, fromLeader bool, name string, least uint64) *outcome.Failure {
	if failure := gate.PassBulk(b.cfg.Gate, b.cfg.Raft, fromLeader); failure != nil {
		return failure
	}
	if name != "" && !format.ValidLedgerName([]byte(name)) {
		return outcome.Invalid("ledger: want 1 to %d characters from a-z, 0-9, '-', '_', '.', found %q", format.MaxLedgerLen, outcome.Clip(name))
	}
	wait, cancel := context.WithTimeout(ctx, b.cfg.Catch)
	defer cancel()
	if err := b.cfg.Store.WaitApplied(wait, least); err != nil {
		if ctx.Err() != nil {
			return outcome.OfContext(ctx.Err(), ballastv1.Outcome_OUTCOME_NOT_DONE)
		}
		applied, _ := b.cfg.Store.Applied()
		return outcome.Precondition("the requested index is %d, but this member has only reached %d: ask another one", least, applied)
	}
	if name == "" {
		return nil
	}
	known := false
	b.cfg.Store.ReadIndexed(func(s *ledger.State, _ uint64) { _, known = s.Ledger([]byte(name)) })
	if !known {
		return outcome.NotFound("ledger: there is no ledger %q", outcome.Clip(name))
	}
	return nil
}

// signed adds the cluster and the member to the head.
func (b *Books) signed(head *ballastv1.BooksHead) *ballastv1.BooksHead {
	head.ClusterId, head.Member = b.cfg.ClusterID, b.cfg.Member
	return head
}

// finish ends an export. If all of it was sent and the state can be trusted, whole sends the last
// message.
func (b *Books) finish(ctx context.Context, what string, index, rows uint64, err error, whole func() error) error {
	if err == nil {
		if failure := b.cfg.Gate.Err(); failure != nil {
			return failure
		}
		err = whole()
	}
	if err != nil {
		b.cfg.Logger.Warn("an export was interrupted", "by", access.Caller(ctx), "what", what, "index", index, "rows", rows, "error", err)
		return b.failure(ctx, err)
	}
	b.cfg.Logger.Info("an export was completed", "by", access.Caller(ctx), "what", what, "index", index, "rows", rows)
	return nil
}

// errIdle ends an export whose caller does not read.
var errIdle = errors.New("the caller has stopped reading for too long")

// failure returns why an export ended early.
func (b *Books) failure(ctx context.Context, err error) *outcome.Failure {
	var f *outcome.Failure
	switch {
	case errors.As(err, &f):
		return f
	case ctx.Err() != nil:
		return outcome.OfContext(ctx.Err(), ballastv1.Outcome_OUTCOME_NOT_DONE)
	case errors.Is(err, context.Canceled): // the gate closed
		if f := b.cfg.Gate.Pass(); f != nil {
			return f
		}
	case errors.Is(err, fsm.ErrOutrun):
		return outcome.Retryable("the export or report was interrupted: %v; try again when fewer accounts change, "+
			"or give the members more memory (docs/runbooks/memory-low.md)", err)
	case errors.Is(err, errIdle):
		return outcome.Retryable("the export was interrupted: %v; try again with a faster reader", err)
	case errors.Is(err, fsm.ErrNoMemory):
		return outcome.Retryable("the export or report was interrupted: %v; try again when no other export or report runs, "+
			"or give the members more memory (docs/runbooks/memory-low.md)", err)
	case errors.Is(err, fsm.ErrChanged):
		return outcome.Retryable("the export was interrupted, because this member received a snapshot: try again")
	case errors.Is(err, fsm.ErrMissing):
		return journalFailure(ctx, err)
	}
	f = outcome.NotDone(codes.Unavailable, "the export was interrupted: discard what you received and try again; "+
		"if this member's log shows a fault, use another member")
	f.Cause = err
	return f
}
