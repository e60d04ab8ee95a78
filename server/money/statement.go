package money

import (
	"context"
	"errors"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/internal/copies"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/outcome"
)

// GetStatement implements ballastv1.MoneyServiceServer.
func (m *Service) GetStatement(
	ctx context.Context, r *ballastv1.GetStatementRequest,
) (*ballastv1.GetStatementResponse, error) {
	return m.statement(ctx, r, m.cfg.Store.Statement)
}

// statement answers a request with the page that read returns.
func (m *Service) statement(
	ctx context.Context, r *ballastv1.GetStatementRequest, read func(context.Context, fsm.StatementQuery) (fsm.Statement, error),
) (*ballastv1.GetStatementResponse, error) {
	query, failure := statementQuery(r)
	if failure != nil {
		return nil, failure
	}
	ctx, cancel := m.withTimeout(ctx, 0)
	defer cancel()
	seen, err := m.fresh(ctx, r.GetConsistency())
	if err != nil {
		return nil, err
	}
	// This reads the journal, so it must not run under the state's lock.
	st, err := readHistory(ctx, m.pageReads, "ask for fewer entries, for a shorter period, or for the newest entries first",
		func(ctx context.Context) (fsm.Statement, error) { return read(ctx, query) })
	if err != nil {
		return nil, statementFailure(ctx, r.GetAccount(), err)
	}
	if failure := m.cfg.Gate.Err(); failure != nil {
		return nil, m.hinted(failure)
	}
	entries, err := m.shownEntries(ctx, st.Entries...)
	if err != nil {
		return nil, err
	}
	seen.Index, seen.LogTime = st.Index, st.LogTime
	response := &ballastv1.GetStatementResponse{Scale: uint32(st.Account.Scale), State: seen, Entries: entries}
	if query.Forward {
		response.NextAfterSequence = st.Next
	} else {
		response.NextBeforeSequence = st.Next
	}
	return response, nil
}

func statementQuery(r *ballastv1.GetStatementRequest) (q fsm.StatementQuery, failure *outcome.Failure) {
	q = fsm.StatementQuery{
		Account: []byte(r.GetAccount()), After: r.GetAfterSequence(), Before: r.GetBeforeSequence(),
		From: r.GetFromTime(), Until: r.GetUntilTime(), Forward: r.GetForward(),
	}
	if failure = checkRead("account", r.GetAccount(), format.MaxAccountLen); failure != nil {
		return q, failure
	}
	for _, bound := range []struct {
		field string
		time  int64
	}{{"from_time", q.From}, {"until_time", q.Until}} {
		if bound.time < 0 {
			return q, outcome.Invalid("%s: want Unix nanoseconds above 0, or 0 for no bound, found %d", bound.field, bound.time)
		}
	}
	q.Limit, failure = pageSize(r.GetPageSize())
	return q, failure
}

// checkRead checks the length of a name in a read request.
func checkRead(field, text string, most int) *outcome.Failure {
	if n := len(text); n < 1 || n > most {
		return outcome.Invalid("%s: want 1 to %d bytes, found %d", field, most, n)
	}
	return nil
}

// GetPastBalance implements ballastv1.MoneyServiceServer.
func (m *Service) GetPastBalance(
	ctx context.Context, r *ballastv1.GetPastBalanceRequest,
) (*ballastv1.GetPastBalanceResponse, error) {
	if failure := checkRead("account", r.GetAccount(), format.MaxAccountLen); failure != nil {
		return nil, failure
	}
	read := func(ctx context.Context) (fsm.PastBalance, error) {
		return m.cfg.Store.BalanceAfter(ctx, []byte(r.GetAccount()), r.GetSequence())
	}
	switch at := r.GetAt().(type) {
	case *ballastv1.GetPastBalanceRequest_Sequence:
	case *ballastv1.GetPastBalanceRequest_Time:
		if at.Time <= 0 {
			return nil, outcome.Invalid("time: want Unix nanoseconds above 0, found %d", at.Time)
		}
		read = func(ctx context.Context) (fsm.PastBalance, error) {
			return m.cfg.Store.BalanceAt(ctx, []byte(r.GetAccount()), at.Time)
		}
	default:
		return nil, outcome.Invalid("time: this field is missing: send either time or sequence")
	}
	ctx, cancel := m.withTimeout(ctx, 0)
	defer cancel()
	seen, err := m.fresh(ctx, r.GetConsistency())
	if err != nil {
		return nil, err
	}
	b, err := readHistory(ctx, m.pageReads, "ask for a more recent balance, or export the balances at that time", read)
	if err != nil {
		return nil, statementFailure(ctx, r.GetAccount(), err)
	}
	if failure := m.cfg.Gate.Err(); failure != nil {
		return nil, m.hinted(failure)
	}
	seen.Index, seen.LogTime = b.Index, b.LogTime
	return pastBalanceProto(&b, seen), nil
}

func statementFailure(ctx context.Context, account string, err error) *outcome.Failure {
	if errors.Is(err, fsm.ErrUnknownAccount) {
		f := outcome.UnknownAccount(account)
		f.Message += ", or it did not exist at that time"
		return f
	}
	if errors.Is(err, fsm.ErrUnknownEntry) {
		f := outcome.Invalid("sequence: %v", err)
		f.Code = codes.OutOfRange
		return f
	}
	return journalFailure(ctx, err)
}

// historyExpired returns the failure for entries that no member has any more. It names the oldest
// entry.
func historyExpired(e *journal.ExpiredError) *outcome.Failure {
	f := outcome.NotDone(codes.OutOfRange, e.Error())
	f.Reason, f.Oldest = ballastv1.Reason_REASON_HISTORY_EXPIRED, outcome.OldestEntry{
		Sequence: e.Beginning.Sequence + 1, Time: e.Beginning.Time,
	}
	return f
}

// journalFailure returns why the journal could not be read.
func journalFailure(ctx context.Context, err error) *outcome.Failure {
	if failure, is := errors.AsType[*outcome.Failure](err); is {
		return failure
	}
	switch {
	case ctx.Err() != nil:
		return outcome.OfContext(ctx.Err(), ballastv1.Outcome_OUTCOME_NOT_DONE)
	case errors.Is(err, fsm.ErrChanged):
		return outcome.Retryable("a snapshot has just replaced the journal: try again")
	case errors.Is(err, fsm.ErrHoldsUnindexed):
		return notSearched(ctx, err)
	}
	if expired, ok := errors.AsType[*journal.ExpiredError](err); ok {
		return historyExpired(expired)
	}
	if missing, ok := errors.AsType[*journal.MissingError](err); ok {
		return outcome.Retryable("this member lacks entries %d to %d of the journal, and fetches them if another member has them: "+
			"try again, or ask another member (any member answers a stale read); if ballast status shows 0 copies of the history, see %s",
			missing.Hole.After.Sequence+1, missing.Hole.Until.Sequence, copies.Runbook)
	}
	if errors.Is(err, fsm.ErrMissing) {
		return outcome.Retryable("this member has just started and is still reading its journal: try again, or ask another member")
	}
	f := outcome.NotDone(codes.Internal, "the journal cannot be read: ask another member")
	if errors.Is(err, journal.ErrCorrupt) { // the scrub will have it fetched again
		f = outcome.Retryable("this part of the journal is damaged on this member, which will repair it: try again, or ask another member")
	}
	f.Cause = err
	return f
}
