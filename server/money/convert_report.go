package money

import (
	"cmp"
	"slices"
	"time"

	"github.com/ballastdb/ballast/fsm/sums"
	"github.com/ballastdb/ballast/internal/period"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/outcome"
)

// checkPeriod checks a period. It returns it with its fields filled in, and as the store takes it.
func checkPeriod(asked *ballastv1.Period) (*ballastv1.Period, sums.Period, *outcome.Failure) {
	zone, err := period.Zone(asked.GetTimezone())
	if err != nil {
		return nil, sums.Period{}, outcome.Invalid("timezone: %v", err)
	}
	p := &ballastv1.Period{
		From: asked.GetFrom(), Until: asked.GetUntil(), Month: asked.GetMonth(), Day: asked.GetDay(),
		Timezone: zone.String(), By: cmp.Or(asked.GetBy(), ballastv1.TimeBasis_TIME_BASIS_BOOKING),
	}
	byEvent, failure := p.GetBy() == ballastv1.TimeBasis_TIME_BASIS_EVENT_TIME, setInstants(p, zone)
	switch {
	case !byEvent && p.GetBy() != ballastv1.TimeBasis_TIME_BASIS_BOOKING:
		failure = outcome.Invalid("by: want booking or event time, found %d", p.GetBy())
	case p.GetFrom() < 0:
		failure = outcome.Invalid("from: want a time after 1970")
	case p.GetUntil() < 0:
		failure = outcome.Invalid("until: want a time after 1970")
	case p.GetUntil() != 0 && p.GetUntil() < p.GetFrom():
		failure = outcome.Invalid("until: the period ends before it begins")
	}
	return p, sums.Period{From: p.GetFrom(), Until: p.GetUntil(), Zone: zone, ByEvent: byEvent}, failure
}

// setInstants sets the ends of a period that names a month or a day.
func setInstants(p *ballastv1.Period, zone *time.Location) *outcome.Failure {
	field, text, parse := "month", p.GetMonth(), period.ParseMonth
	if text == "" {
		field, text, parse = "day", p.GetDay(), period.ParseDay
	}
	if text == "" {
		return nil
	}
	if p.GetFrom() != 0 || p.GetUntil() != 0 || p.GetMonth() != "" && p.GetDay() != "" {
		return outcome.Invalid("%s: send either a month, or a day, or from and until", field)
	}
	named, err := parse(text, zone)
	if err != nil {
		return outcome.Invalid("%s: %v", field, err)
	}
	p.From, p.Until = named.From.UnixNano(), named.Until.UnixNano()
	return nil
}

func (s *Reports) headProto(h *sums.Head, p *ballastv1.Period) *ballastv1.ReportHead {
	hasEnded := p.GetUntil() != 0 && p.GetUntil() <= h.LogTime
	return &ballastv1.ReportHead{
		Period: p, Final: hasEnded && p.GetBy() == ballastv1.TimeBasis_TIME_BASIS_BOOKING,
		Sequence: h.Sequence, Index: h.Index, LogTime: h.LogTime, OldestSequence: h.Beginning.Sequence + 1,
		Ledger: h.Ledger.Name, Asset: h.Ledger.Asset, Scale: uint32(h.Ledger.Scale),
		ClusterId: s.books.cfg.ClusterID, Member: s.books.cfg.Member,
	}
}

// sumsProto returns nil for free if there is no free credit.
func sumsProto(s *sums.Sums) (all, free *ballastv1.Sums) {
	if s.Free != (sums.Columns{}) {
		free = columnsProto(&s.Free)
	}
	all = columnsProto(&s.All)
	all.OpeningOwed, all.ClosingOwed = unlessZero(s.OpeningOwed), unlessZero(s.ClosingOwed)
	all.OpeningDebt, all.ClosingDebt = unlessZero(s.OpeningDebt), unlessZero(s.ClosingDebt)
	return all, free
}

func columnsProto(c *sums.Columns) *ballastv1.Sums {
	m := &c.Moved
	return &ballastv1.Sums{
		Opening: c.Opening, PaidIn: m[sums.PaidIn], Granted: m[sums.Granted],
		TransferredIn: c.AllTransferredIn(), TransferredOut: m[sums.TransferredOut], OpeningBalances: unlessZero(m[sums.OpeningBalances]),
		Used: m[sums.Used], Refunded: m[sums.Refunded], Expired: m[sums.Expired], Revoked: c.AllRevoked(), Closing: c.Closing,
		PaidOut: unlessZero(m[sums.PaidOut]), ChargedBack: unlessZero(m[sums.ChargedBack]), Uncharged: unlessZero(m[sums.Uncharged]),
		WrittenOff: unlessZero(m[sums.WrittenOff]),
	}
}

func accountSumsProto(row *sums.Row, labels map[string]string) *ballastv1.AccountSums {
	p := &ballastv1.AccountSums{Account: row.Account, Parent: row.Parent, System: row.System, Labels: labels}
	p.Sums, p.Free = sumsProto(&row.Sums)
	return p
}

// codeNamer returns the name of a code in one ledger.
type codeNamer func(code uint32) string

func (s *Reports) codeNamer(ledger string) codeNamer {
	return func(code uint32) string { return s.money.cfg.Store.CodeName(ledger, code) }
}

func (name codeNamer) codesProto(codes []sums.CodeSums) (list []*ballastv1.CodeSums) {
	for i := range codes {
		p := &ballastv1.CodeSums{Code: codes[i].Code, CodeName: name(codes[i].Code)}
		p.Sums, p.Free = sumsProto(&codes[i].Sums)
		list = append(list, p)
	}
	return list
}

func (name codeNamer) childrenProto(children []sums.ChildSums) (list []*ballastv1.ChildSums) {
	for i := range children {
		p := &ballastv1.ChildSums{Account: children[i].Account, Codes: name.codesProto(children[i].Codes)}
		p.Sums, p.Free = sumsProto(&children[i].Sums)
		list = append(list, p)
	}
	return list
}

func (name codeNamer) daysProto(days []sums.DaySums) (list []*ballastv1.DaySums) {
	for i := range days {
		d := &days[i]
		p := &ballastv1.DaySums{Date: d.Date, Start: d.Start, Codes: name.codesProto(d.Codes), Children: name.childrenProto(d.Children)}
		p.Sums, p.Free = sumsProto(&d.Sums)
		list = append(list, p)
	}
	return list
}

// totalsPieces splits a report's totals into messages.
func (name codeNamer) totalsPieces(t *sums.Totals, accounts uint64, leftOut sums.LeftOut) []*ballastv1.ExportReportResponse {
	first := &ballastv1.ReportTotals{Accounts: accounts, UnknownCodes: t.UnknownCodes}
	first.ChildrenLeftOut, first.SpentLeftOut = unlessZero(leftOut.Children), unlessZero(leftOut.Spent)
	first.Sums, first.Free = sumsProto(&t.Sums)
	pieces := []*ballastv1.ExportReportResponse{{Totals: first}}
	for codes := range slices.Chunk(name.codesProto(t.Codes), pieceRows) {
		pieces = append(pieces, &ballastv1.ExportReportResponse{Totals: &ballastv1.ReportTotals{Codes: codes}})
	}
	for day := range slices.Chunk(name.daysProto(t.Days), 1) {
		pieces = append(pieces, &ballastv1.ExportReportResponse{Totals: &ballastv1.ReportTotals{Days: day}})
	}
	return pieces
}
