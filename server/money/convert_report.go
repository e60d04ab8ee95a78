package money

import (
	"slices"

	"github.com/ballastdb/ballast/fsm/sums"
	"github.com/ballastdb/ballast/internal/period"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/outcome"
)

// periodOf checks a period. The result always has a zone.
func periodOf(p *ballastv1.Period) (sums.Period, *outcome.Failure) {
	from, until := p.GetFrom(), p.GetUntil()
	zone, err := period.Zone(p.GetTimezone())
	switch _, known := ballastv1.TimeBasis_name[int32(p.GetBy())]; {
	case err != nil:
		return sums.Period{}, outcome.Invalid("timezone: %v", err)
	case !known:
		return sums.Period{}, outcome.Invalid("by: want booking or event time, found %d", p.GetBy())
	case from < 0:
		return sums.Period{}, outcome.Invalid("from: want a time after 1970, found %d Unix nanoseconds", from)
	case until < 0:
		return sums.Period{}, outcome.Invalid("until: want a time after 1970, found %d Unix nanoseconds", until)
	case until != 0 && until < from:
		return sums.Period{}, outcome.Invalid("until: the period ends before it begins")
	}
	return sums.Period{From: from, Until: until, Zone: zone, ByEvent: p.GetBy() == ballastv1.TimeBasis_TIME_BASIS_EVENT_TIME}, nil
}

func (s *Reports) headProto(h *sums.Head, p *sums.Period) *ballastv1.ReportHead {
	by := ballastv1.TimeBasis_TIME_BASIS_BOOKING
	if p.ByEvent {
		by = ballastv1.TimeBasis_TIME_BASIS_EVENT_TIME
	}
	return &ballastv1.ReportHead{
		Period:   &ballastv1.Period{From: p.From, Until: p.Until, Timezone: p.Zone.String(), By: by},
		Sequence: h.Sequence, Index: h.Index, LogTime: h.LogTime, OldestSequence: h.Beginning.Sequence + 1,
		Final:  !p.ByEvent && p.Until != 0 && p.Until <= h.LogTime,
		Ledger: h.Ledger.Name, Asset: h.Ledger.Asset, Scale: uint32(h.Ledger.Scale),
		ClusterId: s.books.cfg.ClusterID, Member: s.books.cfg.Member,
	}
}

// sumsProto returns nil for free if there is no free credit.
func sumsProto(s *sums.Sums) (all, free *ballastv1.Sums) {
	if s.Free != (sums.Columns{}) {
		free = columnsProto(&s.Free)
	}
	return columnsProto(&s.All), free
}

func columnsProto(c *sums.Columns) *ballastv1.Sums {
	m := &c.Moved
	return &ballastv1.Sums{
		Opening: c.Opening, PaidIn: m[sums.PaidIn], Granted: m[sums.Granted],
		TransferredIn: m[sums.TransferredIn], TransferredOut: m[sums.TransferredOut],
		Used: m[sums.Used], Refunded: m[sums.Refunded], Expired: m[sums.Expired], Revoked: m[sums.Revoked], Closing: c.Closing,
	}
}

func accountSumsProto(row *sums.Row) *ballastv1.AccountSums {
	p := &ballastv1.AccountSums{Account: row.Account, Parent: row.Parent, System: row.System}
	p.Sums, p.Free = sumsProto(&row.Sums)
	return p
}

func codesProto(codes []sums.CodeSums) (list []*ballastv1.CodeSums) {
	for i := range codes {
		p := &ballastv1.CodeSums{Code: codes[i].Code}
		p.Sums, p.Free = sumsProto(&codes[i].Sums)
		list = append(list, p)
	}
	return list
}

func childrenProto(children []sums.ChildSums) (list []*ballastv1.ChildSums) {
	for i := range children {
		p := &ballastv1.ChildSums{Account: children[i].Account, Codes: codesProto(children[i].Codes)}
		p.Sums, p.Free = sumsProto(&children[i].Sums)
		list = append(list, p)
	}
	return list
}

func daysProto(days []sums.DaySums) (list []*ballastv1.DaySums) {
	for i := range days {
		d := &days[i]
		p := &ballastv1.DaySums{Date: d.Date, Start: d.Start, Codes: codesProto(d.Codes), Children: childrenProto(d.Children)}
		p.Sums, p.Free = sumsProto(&d.Sums)
		list = append(list, p)
	}
	return list
}

// totalsPieces splits a report's totals into messages.
func totalsPieces(t *sums.Totals, accounts uint64) []*ballastv1.ExportReportResponse {
	first := &ballastv1.ReportTotals{Accounts: accounts, UnknownCodes: t.UnknownCodes}
	first.Sums, first.Free = sumsProto(&t.Sums)
	pieces := []*ballastv1.ExportReportResponse{{Totals: first}}
	for codes := range slices.Chunk(codesProto(t.Codes), pieceRows) {
		pieces = append(pieces, &ballastv1.ExportReportResponse{Totals: &ballastv1.ReportTotals{Codes: codes}})
	}
	for day := range slices.Chunk(daysProto(t.Days), 1) {
		pieces = append(pieces, &ballastv1.ExportReportResponse{Totals: &ballastv1.ReportTotals{Days: day}})
	}
	return pieces
}
