package money

import (
	"context"
	"errors"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/sums"
	"github.com/ballastdb/ballast/internal/fair"
	"github.com/ballastdb/ballast/internal/limits"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/outcome"
)

// Limits of the report service. Beside the numbers of calls, others have a share: see newPlaces.
const (
	// ledgerReports is how many reports of all accounts run at a time. Each needs memory for a
	// million accounts. namedReports is the same for reports of named accounts.
	ledgerReports = 2
	namedReports  = 8
	// usageReads is how many short and how many long reads of usage run at a time. Others wait.
	usageReads = 4
	// maxReportAccounts is how many accounts a request may name.
	maxReportAccounts = 1000
	// maxAnswerBytes is the most that gRPC clients receive by default.
	maxAnswerBytes = 4 << 20
	// reportHeartbeat is how often a report with no rows to send shows that it still runs.
	reportHeartbeat = 10 * time.Second
)

// Reports is the services of reports, revenue, spenders, references and customers. Their streams
// are exports, and their other calls are ordinary reads.
type Reports struct {
	ballastv1.UnimplementedReportServiceServer
	ballastv1.UnimplementedRevenueServiceServer
	ballastv1.UnimplementedSpenderServiceServer
	ballastv1.UnimplementedReferenceServiceServer
	ballastv1.UnimplementedCustomerServiceServer
	money *Service
	books *Books
	store *sums.Store

	ledgers, named *fair.Pool // a place for each concurrent call
	usage          readPlaces
}

// NewReports returns the report service. It has no goroutines between calls.
func NewReports(money *Service, books *Books, store *sums.Store) *Reports {
	return &Reports{
		money: money, books: books, store: store,
		ledgers: newPlaces(ledgerReports), named: newPlaces(namedReports),
		usage: readPlaces{short: newPlaces(usageReads), long: newPlaces(usageReads)},
	}
}

// usageRequest is what the requests that walk one account's entries have in common.
type usageRequest interface {
	GetAccount() string
	GetPeriod() *ballastv1.Period
	GetConsistency() ballastv1.Consistency
}

// walk checks a request, and calls do when the state is fresh enough and a place is free. It
// returns the period as answers show it.
func (s *Reports) walk(
	ctx context.Context, r usageRequest, do func(context.Context, sums.Period) (sums.Head, error),
) (*ballastv1.Period, *ballastv1.ReadState, error) {
	return s.walkWithAdvice(ctx, r, "ask for a shorter or more recent period, or for a report of this account", do)
}

// walkWithAdvice is like walk. advice says what the caller can do if the time runs out.
func (s *Reports) walkWithAdvice(
	ctx context.Context, r usageRequest, advice string, do func(context.Context, sums.Period) (sums.Head, error),
) (*ballastv1.Period, *ballastv1.ReadState, error) {
	if failure := checkRead("account", r.GetAccount(), format.MaxAccountLen); failure != nil {
		return nil, nil, failure
	}
	shown, period, failure := checkPeriod(r.GetPeriod())
	if failure != nil {
		return nil, nil, failure
	}
	ctx, cancel := s.money.withTimeout(ctx, 0)
	defer cancel()
	seen, err := s.money.fresh(ctx, r.GetConsistency())
	if err != nil {
		return nil, nil, err
	}
	head, err := readHistory(ctx, s.usage, advice, func(ctx context.Context) (sums.Head, error) { return do(ctx, period) })
	switch {
	case errors.Is(err, fsm.ErrUnknownAccount):
		return nil, nil, outcome.UnknownAccount(r.GetAccount())
	case errors.Is(err, sums.ErrSystemAccount):
		return nil, nil, outcome.Invalid("account: %q is one of the ledger's own accounts, and has no usage: ask for a report", r.GetAccount())
	case errors.Is(err, sums.ErrTooManyReferences):
		return nil, nil, outcome.Invalid("period: %v: ask for a shorter period, or for one reference", err)
	case errors.Is(err, sums.ErrTooManyRows):
		return nil, nil, outcome.Invalid("page_token: %v: read the account's statement, or the history of one subaccount", err)
	case errors.Is(err, sums.ErrPage):
		return nil, nil, outcome.Invalid("page_token: %v: begin again with the first page", err)
	case err != nil:
		return nil, nil, sumsFailure(ctx, err)
	}
	if failure := s.money.cfg.Gate.Err(); failure != nil {
		return nil, nil, s.money.hinted(failure)
	}
	seen.Index, seen.LogTime = head.Index, head.LogTime
	return shown, seen, nil
}

// GetUsage implements ballastv1.ReportServiceServer.
func (s *Reports) GetUsage(ctx context.Context, r *ballastv1.GetUsageRequest) (*ballastv1.GetUsageResponse, error) {
	var head sums.Head
	var totals sums.Totals
	shown, seen, err := s.walk(ctx, r, func(ctx context.Context, period sums.Period) (_ sums.Head, err error) {
		head, totals, err = s.store.Usage(ctx, r.GetAccount(), period)
		return head, err
	})
	if err != nil {
		return nil, err
	}
	name := s.codeNamer(head.Ledger.Name)
	response := &ballastv1.GetUsageResponse{
		Head: s.headProto(&head, shown), Account: r.GetAccount(), State: seen, UnknownCodes: totals.UnknownCodes,
		Codes: name.codesProto(totals.Codes), Children: name.childrenProto(totals.Children), Days: name.daysProto(totals.Days),
	}
	response.Sums, response.Free = sumsProto(&totals.Sums)
	if proto.Size(response) > maxAnswerBytes {
		return nil, outcome.Invalid("period: the answer would have more than %d bytes: ask for a shorter period", maxAnswerBytes)
	}
	return response, nil
}

// ExportReport implements ballastv1.ReportServiceServer.
func (s *Reports) ExportReport(r *ballastv1.ExportReportRequest, stream grpc.ServerStreamingServer[ballastv1.ExportReportResponse]) error {
	shown, period, failure := checkPeriod(r.GetPeriod())
	if failure != nil {
		return failure
	}
	if r.GetLedger() == "" {
		return outcome.Invalid("ledger: this field is required, because a report covers one ledger")
	}
	q := sums.Query{
		Ledger: r.GetLedger(), Period: period, Accounts: r.GetAccounts(), Totals: true,
		System: r.GetIncludeSystem(), Children: r.GetIncludeChildren(), Top: int(r.GetTop()),
	}
	if q.Top > maxReportAccounts {
		return outcome.Invalid("top: want at most %d, found %d", maxReportAccounts, q.Top)
	}
	if !r.GetByDay() {
		q.Period.Zone = nil
	}
	type response = ballastv1.ExportReportResponse
	return streamReport(s, stream, r, q, reportPieces[response]{
		period: shown,
		head:   func(head *ballastv1.ReportHead) *response { return &response{Head: head} },
		add: func(piece *response, row *sums.Row) bool {
			if !r.GetTotalsOnly() {
				piece.Accounts = append(piece.Accounts, accountSumsProto(row, s.money.labelColumns(row.Account, r.GetLabelColumn())))
			}
			return !r.GetTotalsOnly()
		},
		totals: s.codeNamer(q.Ledger).totalsPieces,
		last:   func(rows *uint64) *response { return &response{Rows: rows} },
	})
}

// ExportBalances implements ballastv1.ReportServiceServer.
func (s *Reports) ExportBalances(
	r *ballastv1.ExportBalancesRequest, stream grpc.ServerStreamingServer[ballastv1.ExportBalancesResponse],
) error {
	shown, period, failure := checkPeriod(&ballastv1.Period{Until: r.GetUntil(), By: r.GetBy()})
	if failure != nil {
		return failure
	}
	q := sums.Query{
		Ledger: r.GetLedger(), Period: sums.At(period.Until, period.ByEvent), Accounts: r.GetAccounts(),
		System: r.GetIncludeSystem(), Children: true,
	}
	type response = ballastv1.ExportBalancesResponse
	return streamReport(s, stream, r, q, reportPieces[response]{
		period: shown,
		head:   func(head *ballastv1.ReportHead) *response { return &response{Head: head} },
		add: func(piece *response, row *sums.Row) bool {
			piece.Balances = append(piece.Balances, &ballastv1.AccountBalance{
				Account: row.Account, Ledger: row.Ledger, Scale: uint32(row.Scale), Parent: row.Parent, System: row.System,
				Posted: row.All.Closing, Free: row.Free.Closing, Restricted: unlessZero(row.Restricted),
				Labels: s.money.labelColumns(row.Account, r.GetLabelColumn()),
			})
			return true
		},
		last: func(rows *uint64) *response { return &response{Rows: rows} },
	})
}

// reportRequest is what the requests of both streams have in common.
type reportRequest interface {
	GetLeastIndex() uint64
	GetFromLeader() bool
	GetFilter() *ballastv1.AccountFilter
	GetLabelColumn() []string
}

// reportPieces makes the messages of a stream.
type reportPieces[T any] struct {
	period *ballastv1.Period // as the head shows it
	head   func(*ballastv1.ReportHead) *T
	add    func(piece *T, row *sums.Row) (added bool)
	totals func(totals *sums.Totals, accounts uint64, leftOut sums.LeftOut) []*T // called if the query asks for totals
	last   func(rows *uint64) *T
}

func streamReport[T any](s *Reports, stream grpc.ServerStreamingServer[T], r reportRequest, q sums.Query, pieces reportPieces[T]) error {
	ctx, b, places := stream.Context(), s.books, s.ledgers
	if err := limits.CheckLabelColumns(r.GetLabelColumn()); err != nil {
		return outcome.Invalid("label_column: %v", err)
	}
	failure := checkNamed(q.Accounts)
	if failure == nil {
		q.Filter, failure = readFilter(ctx, r.GetFilter(), q.Ledger)
	}
	if failure != nil {
		return failure
	}
	if failure := b.begin(ctx, r.GetFromLeader(), q.Ledger, r.GetLeastIndex()); failure != nil {
		return failure
	}
	if len(q.Accounts) > 0 {
		places = s.named
	}
	d, failure := deliver(b, stream, places)
	if failure != nil {
		return failure
	}
	defer d.end()
	q.Preserve = b.cfg.Preserve
	report, err := whenWritten(ctx, b, func() (*sums.Report, error) { return s.store.OpenReport(q) })
	if err != nil {
		return b.failure(ctx, reportFailure(ctx, err))
	}
	defer report.Close()
	d.onIdle(func() { report.Abandon(errIdle) })
	if err = d.send(pieces.head(s.headProto(&report.Head, pieces.period)), 0); err == nil {
		err = reportFailure(ctx, sendRows(d, report, pieces.add))
	}
	if err == nil && q.Totals {
		err = reportFailure(ctx, sendTotals(d, report, pieces.totals))
	}
	return b.finish(ctx, "report", report.Index, d.rows, err, func() error { return d.sendLast(pieces.last(&d.rows)) })
}

func checkNamed(accounts []string) *outcome.Failure {
	if len(accounts) > maxReportAccounts {
		return outcome.Invalid("accounts: want at most %d, found %d", maxReportAccounts, len(accounts))
	}
	for _, id := range accounts {
		if failure := checkRead("accounts", id, format.MaxAccountLen); failure != nil {
			return failure
		}
	}
	return nil
}

func sendRows[T any](d *delivery[T], report *sums.Report, add func(*T, *sums.Row) bool) error {
	piece, rows, sent := new(T), 0, time.Now()
	flush := func() error {
		err := d.send(piece, rows)
		piece, rows, sent = new(T), 0, time.Now()
		return err
	}
	working := func() error {
		if time.Since(sent) < reportHeartbeat {
			return d.goOn()
		}
		return flush()
	}
	err := report.Each(working, func(row *sums.Row) error {
		if add(piece, row) {
			rows++
		}
		if rows < pieceRows {
			return nil
		}
		return flush()
	})
	if err == nil && rows > 0 {
		err = flush()
	}
	return err
}

func sendTotals[T any](d *delivery[T], report *sums.Report, pieces func(*sums.Totals, uint64, sums.LeftOut) []*T) error {
	totals, accounts, err := report.Totals()
	if err != nil {
		return err
	}
	for _, piece := range pieces(&totals, accounts, report.LeftOut) {
		if proto.Size(any(piece).(proto.Message)) > maxAnswerBytes {
			return outcome.Invalid("by_day: one day has so many codes that its totals take more than %d bytes: leave out by_day", maxAnswerBytes)
		}
		if err := d.send(piece, 0); err != nil {
			return err
		}
	}
	return nil
}

// reportFailure turns the errors that only reports have into failures, and returns others as they
// are.
func reportFailure(ctx context.Context, err error) error {
	switch {
	case errors.Is(err, fsm.ErrUnknownAccount):
		return outcome.NotFound("accounts: %v", err)
	case errors.Is(err, sums.ErrNoRevenue):
		return outcome.Invalid("accounts: %v: name only customers' accounts without a parent", err)
	case errors.Is(err, fsm.ErrExpired), errors.Is(err, sums.ErrOverflow), errors.Is(err, sums.ErrTooLarge):
		return sumsFailure(ctx, err)
	}
	return err
}

func sumsFailure(ctx context.Context, err error) *outcome.Failure {
	if errors.Is(err, sums.ErrOverflow) || errors.Is(err, sums.ErrTooLarge) || errors.Is(err, sums.ErrTooManySpenders) {
		return outcome.Invalid("period: %v: ask for a shorter period, or for fewer accounts", err)
	}
	return journalFailure(ctx, err)
}
