package money

import (
	"strings"
	"time"

	"google.golang.org/grpc"

	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/fsm/sums"
	"github.com/ballastdb/ballast/internal/limits"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/outcome"
)

// ExportRevenue implements ballastv1.RevenueServiceServer. It always reads the whole journal since
// the period's start, so it takes the place of a report of all accounts.
func (s *Reports) ExportRevenue(
	r *ballastv1.ExportRevenueRequest, stream grpc.ServerStreamingServer[ballastv1.ExportRevenueResponse],
) error {
	ctx, b := stream.Context(), s.books
	shown, period, failure := checkPeriod(r.GetPeriod())
	if failure != nil {
		return failure
	}
	if r.GetLedger() == "" {
		return outcome.Invalid("ledger: this field is required, because a report covers one ledger")
	}
	if failure := checkNamed(r.GetAccounts()); failure != nil {
		return failure
	}
	filter, failure := readFilter(ctx, r.GetFilter(), r.GetLedger())
	if failure != nil {
		return failure
	}
	if failure := b.begin(ctx, r.GetFromLeader(), r.GetLedger(), r.GetLeastIndex()); failure != nil {
		return failure
	}
	d, failure := deliver(b, stream, s.ledgers)
	if failure != nil {
		return failure
	}
	defer d.end()
	q := sums.Query{Ledger: r.GetLedger(), Period: period, Accounts: r.GetAccounts(), Filter: filter, Preserve: b.cfg.Preserve}
	report, err := whenWritten(ctx, b, func() (*sums.RevenueReport, error) { return s.store.OpenRevenue(q) })
	if err != nil {
		return b.failure(ctx, reportFailure(ctx, err))
	}
	defer report.Close()
	d.onIdle(func() { report.Abandon(errIdle) })
	var currencies []*ballastv1.Revenue
	if err = d.send(&ballastv1.ExportRevenueResponse{Head: s.headProto(&report.Head, shown)}, 0); err == nil {
		currencies, err = runRevenue(d, report)
	}
	if err == nil {
		err = d.send(&ballastv1.ExportRevenueResponse{Currencies: currencies, ChildrenLeftOut: unlessZero(report.ChildrenLeftOut)}, 0)
	}
	last := &ballastv1.ExportRevenueResponse{Rows: new(uint64(len(currencies)))}
	return b.finish(ctx, "revenue", report.Index, last.GetRows(), reportFailure(ctx, err), func() error { return d.sendLast(last) })
}

// runRevenue adds up a report, and shows the caller now and then that it still runs.
func runRevenue(d *delivery[ballastv1.ExportRevenueResponse], report *sums.RevenueReport) (list []*ballastv1.Revenue, err error) {
	sent := time.Now()
	rows, err := report.Run(func() error {
		if time.Since(sent) < reportHeartbeat {
			return d.goOn()
		}
		sent = time.Now()
		return d.send(&ballastv1.ExportRevenueResponse{}, 0)
	})
	for i := range rows {
		list = append(list, revenueProto(&rows[i], &report.Ledger))
	}
	return list, err
}

func revenueProto(r *sums.Revenue, l *ledger.LedgerInfo) *ballastv1.Revenue {
	m := &r.Lines
	p := &ballastv1.Revenue{
		Opening: r.Opening.Deferred, OpeningReceivable: r.Opening.Receivable, OpeningDisputed: r.Opening.Disputed,
		Closing: r.Closing.Deferred, ClosingReceivable: r.Closing.Receivable, ClosingDisputed: r.Closing.Disputed,
		Sold: m[sums.LineSold], Earned: m[sums.LineEarned], Breakage: m[sums.LineBreakage], Added: m[sums.LineAdded],
		Revoked: m[sums.LineRevoked], PaidOut: m[sums.LinePaidOut], ChargedBack: m[sums.LineChargedBack],
		TransferredIn: m[sums.LineTransferredIn] + m[sums.LineOpeningBalances], TransferredOut: m[sums.LineTransferredOut],
		OpeningBalances: unlessZero(m[sums.LineOpeningBalances]), ClosingEnding: unlessZero(r.Ending),
		OpeningUnpaid: unlessZero(r.Opening.Unpaid), ClosingUnpaid: unlessZero(r.Closing.Unpaid),
		WrittenOff: unlessZero(r.WrittenOff), BadDebt: unlessZero(m[sums.LineBadDebt]),
	}
	p.Returned = p.GetRevoked() + p.GetPaidOut() + p.GetChargedBack()
	switch decimals, isForeign := limits.CurrencyDecimals(r.Currency); {
	case isForeign:
		p.Currency, p.Scale = r.Currency, uint32(decimals)
	case limits.IsCurrency(strings.ToUpper(l.Asset)):
		p.Currency, p.Scale = strings.ToUpper(l.Asset), uint32(l.Scale)
	default:
		p.Currency, p.Scale, p.Units = l.Asset, uint32(l.Scale), true
	}
	return p
}
