package money

import (
	"cmp"
	"context"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/pace"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/access"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/outcome"
)

// Limits of reads.
const (
	MaxReadIDs      = 1000
	MaxPageSize     = 1000
	defaultPageSize = 100
)

// GetAccounts implements ballastv1.MoneyServiceServer.
func (m *Service) GetAccounts(
	ctx context.Context, r *ballastv1.GetAccountsRequest,
) (*ballastv1.GetAccountsResponse, error) {
	if n := len(r.GetIds()); n < 1 || n > MaxReadIDs {
		return nil, outcome.Invalid("ids: want 1 to %d, found %d", MaxReadIDs, n)
	}
	for i, id := range r.GetIds() {
		if len(id) < 1 || len(id) > format.MaxAccountLen {
			return nil, outcome.Invalid("ids[%d]: want 1 to %d bytes, found %d", i, format.MaxAccountLen, len(id))
		}
	}
	response := &ballastv1.GetAccountsResponse{}
	var err error
	response.Accounts, response.State, err = m.readAccounts(ctx, r.GetConsistency(), func(s *ledger.State) (accounts []ledger.Account) {
		accounts, response.Unknown = make([]ledger.Account, 0, len(r.GetIds())), nil
		for _, id := range r.GetIds() {
			if a, ok := s.Account([]byte(id)); ok {
				accounts = append(accounts, a)
			} else {
				response.Unknown = append(response.Unknown, id)
			}
		}
		return accounts
	})
	return answerRead(response, err)
}

// ListAccounts implements ballastv1.MoneyServiceServer.
func (m *Service) ListAccounts(
	ctx context.Context, r *ballastv1.ListAccountsRequest,
) (*ballastv1.ListAccountsResponse, error) {
	query, failure := accountQuery(ctx, r)
	if failure != nil {
		return nil, failure
	}
	ctx, cancel := m.withTimeout(ctx, 0)
	defer cancel()
	// The order of ids is built in small steps, so that the lock is held only briefly.
	for prepared := false; !prepared && ctx.Err() == nil; {
		m.cfg.Store.ReadIndexed(func(s *ledger.State, _ uint64) { prepared = s.PrepareListing(query) })
	}
	search := ledger.NewSearch(query)
	if query.MayTakeLong() {
		ctx = context.WithValue(ctx, isSearch{}, true)
		if err := m.searchInSteps(ctx, r.GetConsistency(), search); err != nil {
			return nil, err
		}
	}
	response := &ballastv1.ListAccountsResponse{}
	var err error
	response.Accounts, response.State, err = m.readAccounts(ctx, r.GetConsistency(), func(s *ledger.State) []ledger.Account {
		accounts, next := s.Page(search)
		response.NextPageToken = pageToken(next)
		if l, posted, ok := s.TotalBalance(search); ok {
			response.TotalBalance = &ballastv1.TotalBalance{Ledger: l.Name, Scale: uint32(l.Scale), Posted: posted}
		}
		return accounts
	})
	if query.Count {
		response.Total = &search.Total
	}
	return answerRead(response, err)
}

// isSearch marks the context of a read that is itself long work. Such work gives way to callers,
// but not to the search for the page before.
type isSearch struct{}

// searchInSteps completes a search without holding up writes. Searches take turns step by step, so
// that all of them together get the time of one background job.
func (m *Service) searchInSteps(ctx context.Context, consistency ballastv1.Consistency, search *ledger.Search) error {
	if _, err := m.fresh(ctx, consistency); err != nil {
		return err
	}
	var now int64
	step := func() (done bool, _ error) {
		m.cfg.Store.ReadIndexed(func(s *ledger.State, _ uint64) { done, now = s.Step(search), s.LogTime() })
		m.searching.Rest()
		return done, nil
	}
	for done := false; !done; {
		done, _ = inTurn(ctx, m.searches, step) // it fails only if ctx has ended
		if err := ctx.Err(); err != nil {
			return outcome.OfContext(err, ballastv1.Outcome_OUTCOME_NOT_DONE)
		}
		if search.IsBehind {
			if err := m.awaitWritten(ctx, now); err != nil {
				return err
			}
		}
	}
	return nil
}

func accountQuery(ctx context.Context, r *ballastv1.ListAccountsRequest) (ledger.AccountQuery, *outcome.Failure) {
	query := ledger.AccountQuery{Ledger: r.GetLedger(), IncludeSystem: r.GetIncludeSystem(), Count: r.GetCount()}
	if r.GetLedger() != "" && !format.ValidLedgerName([]byte(r.GetLedger())) {
		return query, outcome.Invalid("ledger: want 1 to %d characters from a-z, 0-9, '-', '_', '.', found %q",
			format.MaxLedgerLen, outcome.Clip(r.GetLedger()))
	}
	filter := &ballastv1.AccountFilter{Prefix: r.GetPrefix(), Below: r.Below}
	if more := r.GetFilter(); more != nil && (filter.GetPrefix() != "" && more.GetPrefix() != "" || filter.Below != nil && more.Below != nil) {
		return query, outcome.Invalid("filter: give prefix and below either in the request or in its filter, not in both")
	}
	proto.Merge(filter, r.GetFilter())
	var failure *outcome.Failure
	query.Filter, failure = readFilter(ctx, filter, query.Ledger)
	if failure != nil {
		return query, failure
	}
	if query.Limit, failure = pageSize(r.GetPageSize()); failure != nil {
		return query, failure
	}
	var ok bool
	if query.After, ok = afterPage(r.GetPageToken()); !ok {
		return query, outcome.Invalid("page_token: want the next_page_token of the previous page, found %q", outcome.Clip(r.GetPageToken()))
	}
	return query, nil
}

func pageSize(asked uint32) (int, *outcome.Failure) {
	switch {
	case asked == 0:
		return defaultPageSize, nil
	case asked > MaxPageSize:
		return 0, outcome.Invalid("page_size: want 1 to %d, or 0 for %d, found %d", MaxPageSize, defaultPageSize, asked)
	}
	return int(asked), nil
}

// ListLedgers implements ballastv1.MoneyServiceServer.
func (m *Service) ListLedgers(
	ctx context.Context, r *ballastv1.ListLedgersRequest,
) (*ballastv1.ListLedgersResponse, error) {
	response := &ballastv1.ListLedgersResponse{}
	var err error
	response.State, err = m.read(ctx, r.GetConsistency(), func(s *ledger.State) {
		for _, l := range ledgersOf(s, access.Ledgers(ctx), r.GetName()) {
			response.Ledgers = append(response.Ledgers, ledgerProto(&l))
		}
	})
	return answerRead(response, err)
}

// ledgersOf returns those of a caller's ledgers that exist, in order of creation. No names: it may
// use all. If only is not empty, no other ledger is wanted.
func ledgersOf(s *ledger.State, names []string, only string) (found []ledger.LedgerInfo) {
	switch {
	case only == "" && len(names) == 0:
		return s.Ledgers()
	case only == "":
	case len(names) == 0 || slices.Contains(names, only):
		names = []string{only}
	default:
		return nil
	}
	for _, name := range names {
		if l, exists := s.Ledger([]byte(name)); exists {
			found = append(found, l)
		}
	}
	slices.SortFunc(found, func(a, b ledger.LedgerInfo) int { return cmp.Compare(a.CreditsSlot, b.CreditsSlot) })
	return slices.Compact(found)
}

// read waits until the state is as fresh as requested, calls fn with it, and returns which state
// that was. fn sees the state at the present time, which may be long after its log time.
func (m *Service) read(
	ctx context.Context, consistency ballastv1.Consistency, fn func(*ledger.State),
) (*ballastv1.ReadState, error) {
	ctx, cancel := m.withTimeout(ctx, 0)
	defer cancel()
	seen, err := m.fresh(ctx, consistency)
	if err != nil {
		return nil, err
	}
	now := m.readTime()
	m.cfg.Store.ReadIndexed(func(s *ledger.State, index uint64) {
		seen.Index, seen.LogTime = index, s.LogTime()
		fn(s.At(now))
	})
	if failure := m.cfg.Gate.Err(); failure != nil {
		return nil, m.hinted(failure)
	}
	return seen, nil
}

// readMoney does the same as read for a function that reads balances or grants. If their accounts
// are too far behind for one read, it waits for the entries and calls fn again. fn returns false to
// ask for that itself.
func (m *Service) readMoney(
	ctx context.Context, consistency ballastv1.Consistency, fn func(*ledger.State) (complete bool),
) (*ballastv1.ReadState, error) {
	for {
		var complete, inBudget bool
		seen, err := m.read(ctx, consistency, func(s *ledger.State) {
			inBudget = s.TryRead(func(s *ledger.State) { complete = fn(s) })
		})
		if err != nil {
			return nil, err
		}
		if complete && inBudget {
			return seen, nil
		}
		if err := m.awaitWritten(ctx, seen.GetLogTime()); err != nil {
			return nil, err
		}
	}
}

// readAccounts does the same as readMoney for a function that returns the accounts it has read.
// A customer's account shows an ended grant at once, but a system account only when the entry is
// written. So if one of them is a system account and entries are outstanding, readAccounts waits
// for those and reads again. The accounts of an answer then always add up.
func (m *Service) readAccounts(
	ctx context.Context, consistency ballastv1.Consistency, fn func(*ledger.State) []ledger.Account,
) ([]*ballastv1.Account, *ballastv1.ReadState, error) {
	var accounts []ledger.Account
	seen, err := m.readMoney(ctx, consistency, func(s *ledger.State) bool {
		accounts = fn(s)
		return !s.HasDue() || !slices.ContainsFunc(accounts, func(a ledger.Account) bool { return a.System })
	})
	if err != nil {
		return nil, nil, err
	}
	shown := shownAccounts(ctx, accounts...)
	nameCodesOf(m.cfg.Store, shown)
	return shown, seen, nil
}

// awaitWritten waits for half of the caller's time at most, so that the caller learns the reason.
func (m *Service) awaitWritten(ctx context.Context, at int64) error {
	var half time.Duration
	if deadline, ok := ctx.Deadline(); ok {
		half = time.Until(deadline) / 2
	}
	ctx, cancel := m.withTimeout(ctx, half)
	defer cancel()
	if m.cfg.Store.AwaitWritten(ctx, at) != nil {
		return outcome.Retryable("many grants have just ended, and their entries are still being written: try again in a few seconds")
	}
	return nil
}

// fresh returns once the local state is as fresh as requested. Index and log time are still missing
// in its result.
func (m *Service) fresh(ctx context.Context, consistency ballastv1.Consistency) (*ballastv1.ReadState, error) {
	if ctx.Value(isSearch{}) == nil {
		pace.NoteCall()
	}
	if failure := m.cfg.Gate.Pass(); failure != nil {
		return nil, m.hinted(failure)
	}
	switch consistency {
	case ballastv1.Consistency_CONSISTENCY_UNSPECIFIED, ballastv1.Consistency_CONSISTENCY_LINEARIZABLE:
		m.awaitLeader(ctx)
		if _, err := m.cfg.Reads.Wait(ctx); err != nil {
			return nil, m.hinted(err)
		}
		m.awaitDue(ctx)
		return &ballastv1.ReadState{}, nil
	case ballastv1.Consistency_CONSISTENCY_STALE:
		if failure := m.joined(); failure != nil {
			return nil, failure
		}
		return &ballastv1.ReadState{Stale: true, Age: m.age()}, nil
	}
	return nil, outcome.Invalid("consistency: want linearizable or stale, found %d", consistency)
}

// age returns the nanoseconds since this member last heard from a leader. 0: it leads; -1: it never
// has.
func (m *Service) age() int64 {
	if _, ok := cluster.Leads(m.cfg.Raft); ok {
		return 0
	}
	contact := m.cfg.Raft.LastContact()
	if contact.IsZero() {
		return -1
	}
	return max(time.Since(contact).Nanoseconds(), 0)
}

// answerRead returns either a response or an error, never a half-filled response.
func answerRead[T any](response *T, err error) (*T, error) {
	if err != nil {
		return nil, err
	}
	return response, nil
}
