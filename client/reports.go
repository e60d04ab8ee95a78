package client

import (
	"context"
	"errors"
	"io"
	"iter"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Usage returns the sums of one account over a period, by day, code and child account. A nil period
// means all time. If there is no such account, the error is ErrUnknownAccount. If entries of the
// period have expired, it is ErrExpired.
func (c *Client) Usage(
	ctx context.Context, account string, period *ballastv1.Period, options ...ReadOption,
) (*ballastv1.GetUsageResponse, error) {
	r := newRead(options)
	request := &ballastv1.GetUsageRequest{Account: account, Period: period, Consistency: r.consistency}
	answer := &ballastv1.GetUsageResponse{}
	if err := c.readNamed(ctx, r, ballastv1.ReportService_GetUsage_FullMethodName, request, answer, ErrUnknownAccount, account); err != nil {
		return nil, err
	}
	return answer, nil
}

// Report is a stream of sums or past balances from one member, all as of one entry. Close it.
type Report[T any] struct {
	// Head says what the report covers.
	Head *ballastv1.ReportHead
	// Totals is complete once Rows has ended without an error. Balances have no totals.
	Totals *ballastv1.ReportTotals

	books *Books[T]
}

// Rows yields all rows, once. It stops after the first error. If there is none, the report is
// complete.
func (r *Report[T]) Rows() iter.Seq2[T, error] { return r.books.Rows() }

// Close ends the report. Closing twice is harmless.
func (r *Report[T]) Close() { r.books.Close() }

// ExportReport asks the member at endpoint, a client address, for the sums of a ledger's accounts
// over a period. If endpoint is empty, it asks a follower, or else the leader, and the report has
// everything that was acknowledged before the call.
//
// ctx bounds the whole report. If entries of the period have expired, the error is ErrExpired.
func (c *Client) ExportReport(
	ctx context.Context, endpoint string, request *ballastv1.ExportReportRequest,
) (*Report[*ballastv1.AccountSums], error) {
	return openReport(ctx, c, endpoint, request,
		func(ctx context.Context, conn reportConn, from source) (grpc.ServerStreamingClient[ballastv1.ExportReportResponse], error) {
			r := proto.CloneOf(request)
			r.LeastIndex, r.FromLeader = max(r.GetLeastIndex(), from.leastIndex), r.GetFromLeader() || from.mayLead
			return ballastv1.NewReportServiceClient(conn).ExportReport(ctx, r)
		},
		func(report *Report[*ballastv1.AccountSums], r *ballastv1.ExportReportResponse) exportChunk[*ballastv1.AccountSums] {
			proto.Merge(report.Totals, r.GetTotals())
			return exportChunk[*ballastv1.AccountSums]{rows: r.GetAccounts(), all: r.Rows}
		})
}

// ExportBalances asks for the posted balances of a past instant. It behaves like ExportReport.
func (c *Client) ExportBalances(
	ctx context.Context, endpoint string, request *ballastv1.ExportBalancesRequest,
) (*Report[*ballastv1.AccountBalance], error) {
	return openReport(ctx, c, endpoint, request,
		func(ctx context.Context, conn reportConn, from source) (grpc.ServerStreamingClient[ballastv1.ExportBalancesResponse], error) {
			r := proto.CloneOf(request)
			r.LeastIndex, r.FromLeader = max(r.GetLeastIndex(), from.leastIndex), r.GetFromLeader() || from.mayLead
			return ballastv1.NewReportServiceClient(conn).ExportBalances(ctx, r)
		},
		func(_ *Report[*ballastv1.AccountBalance], r *ballastv1.ExportBalancesResponse) exportChunk[*ballastv1.AccountBalance] {
			return exportChunk[*ballastv1.AccountBalance]{rows: r.GetBalances(), all: r.Rows}
		})
}

// Revenue is a revenue report.
type Revenue struct {
	// Head says what the report covers.
	Head *ballastv1.ReportHead
	// Currencies has a row for the ledger's asset, and then one for each other currency.
	Currencies []*ballastv1.Revenue
	// ChildrenLeftOut counts the accounts with a parent that the filter has picked without their
	// customers. The report lacks what they spent.
	ChildrenLeftOut uint64
}

// ExportRevenue asks for what a ledger's customers have paid in a period, and what became of that
// money. It chooses a member and fails like ExportReport.
func (c *Client) ExportRevenue(ctx context.Context, endpoint string, request *ballastv1.ExportRevenueRequest) (*Revenue, error) {
	revenue := &Revenue{}
	report, err := openReport(ctx, c, endpoint, request,
		func(ctx context.Context, conn reportConn, from source) (grpc.ServerStreamingClient[ballastv1.ExportRevenueResponse], error) {
			r := proto.CloneOf(request)
			r.LeastIndex, r.FromLeader = max(r.GetLeastIndex(), from.leastIndex), r.GetFromLeader() || from.mayLead
			return ballastv1.NewRevenueServiceClient(conn).ExportRevenue(ctx, r)
		},
		func(_ *Report[*ballastv1.Revenue], r *ballastv1.ExportRevenueResponse) exportChunk[*ballastv1.Revenue] {
			revenue.ChildrenLeftOut += r.GetChildrenLeftOut()
			return exportChunk[*ballastv1.Revenue]{rows: r.GetCurrencies(), all: r.Rows}
		})
	if err != nil {
		return nil, err
	}
	defer report.Close()
	revenue.Head = report.Head
	for row, err := range report.Rows() {
		if err != nil {
			return nil, err
		}
		revenue.Currencies = append(revenue.Currencies, row)
	}
	return revenue, nil
}

// source is a member to ask for a report, with what the request must say for it.
type source struct {
	endpoint   string
	leastIndex uint64
	mayLead    bool
}

// sources returns the members to ask, in order. The leader is last, because a report slows down its
// other callers.
func (c *Client) sources(ctx context.Context, endpoint string) ([]source, error) {
	if endpoint != "" {
		return []source{{endpoint: endpoint}}, nil
	}
	index, err := c.CommittedIndex(ctx)
	if err != nil {
		return nil, err
	}
	var sources []source
	leader := c.directory.leader()
	for _, member := range c.directory.all() {
		if member != leader {
			sources = append(sources, source{endpoint: member, leastIndex: index})
		}
	}
	return append(sources, source{endpoint: leader, leastIndex: index, mayLead: true}), nil
}

// reportConn is the connection to a source.
type reportConn = grpc.ClientConnInterface

// reportPiece is a message of a report's stream.
type reportPiece[R any] interface {
	*R
	GetHead() *ballastv1.ReportHead
}

// openReport returns the report of the first member that sends a head.
func openReport[R, T any, P reportPiece[R]](
	ctx context.Context, c *Client, endpoint string, request proto.Message,
	call func(context.Context, reportConn, source) (grpc.ServerStreamingClient[R], error),
	read func(*Report[T], *R) exportChunk[T],
) (*Report[T], error) {
	if err := c.checkVersionOfRead(ctx, request); err != nil {
		return nil, err
	}
	linkTo := c.links.get
	if endpoint != "" {
		linkTo = c.links.atMember
	}
	sources, err := c.sources(ctx, endpoint)
	for i, from := range sources {
		var in *incoming[R]
		var first P
		in, err = receiveFrom(ctx, linkTo, from.endpoint, func(ctx context.Context, l *link) (func() (*R, error), error) {
			var conn reportConn = l.conn
			if i < len(sources)-1 {
				conn = l.movable()
			}
			stream, err := call(ctx, conn, from)
			if err != nil {
				return nil, err
			}
			return stream.Recv, nil
		})
		if err == nil {
			first, err = in.piece()
		}
		if err == nil && first.GetHead() == nil {
			err = in.cut("the head is missing")
		}
		if err == nil {
			report := &Report[T]{Head: first.GetHead(), Totals: &ballastv1.ReportTotals{}}
			report.books = &Books[T]{done: in.close, next: func() (exportChunk[T], error) {
				r, err := in.piece()
				if err != nil {
					return exportChunk[T]{}, err
				}
				return read(report, r), nil
			}}
			return report, nil
		}
		if !anotherMayAnswer(err) {
			break
		}
	}
	return nil, err
}

// anotherMayAnswer reports whether a report failed because of the member that was asked.
func anotherMayAnswer(err error) bool {
	return hasCode(err, codes.Unavailable) || hasCode(err, codes.ResourceExhausted) ||
		hasCode(err, codes.FailedPrecondition) || hasCode(err, codes.Unimplemented)
}

// piece receives the next message of an export, which must not end before its last one.
func (in *incoming[T]) piece() (*T, error) {
	r, err := in.receive()
	switch {
	case errors.Is(err, io.EOF):
		return nil, in.cut("the last piece is missing")
	case err != nil:
		return nil, in.failed(err)
	}
	return r, nil
}
