package money_test

import (
	"cmp"
	"maps"
	"slices"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/sums"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

// referenceOf returns the reference under which an entry counts.
func (r *replay) referenceOf(e *ballastv1.Entry) string {
	switch previous := r.entries[e.GetSequence()-1]; {
	case e.GetReversedSequence() != 0:
		return r.referenceOf(r.entries[e.GetReversedSequence()])
	case e.GetReference() != "":
		return e.GetReference()
	case previous.GetExcess() > 0:
		return r.referenceOf(previous)
	}
	return r.holdReferences[e.GetHold().GetId()]
}

func (r *replay) referenceTotals(account string, p *ballastv1.Period) []*ballastv1.ReferenceTotal {
	totals := map[string]*ballastv1.ReferenceTotal{}
	for _, l := range r.linesOf(account) {
		at, isUsage := l.at(p), l.column == "used" || l.column == "refunded"
		if !isUsage || l.amount == 0 || before(at, p) || after(at, p) {
			continue
		}
		reference := r.referenceOf(l.entry)
		total := cmp.Or(totals[reference], &ballastv1.ReferenceTotal{Reference: reference})
		if totals[reference] = total; l.column == "refunded" {
			total.Refunded += l.amount
			continue
		}
		if total.Used += l.amount; r.entries[l.entry.GetSequence()-1].GetExcess() == 0 {
			total.Charges++
			total.FirstTime, total.LastTime = min(cmp.Or(total.GetFirstTime(), at), at), max(total.GetLastTime(), at)
		}
	}
	return slices.SortedFunc(maps.Values(totals), func(a, b *ballastv1.ReferenceTotal) int {
		return cmp.Or(cmp.Compare(b.GetUsed()-b.GetRefunded(), a.GetUsed()-a.GetRefunded()), cmp.Compare(a.GetReference(), b.GetReference()))
	})
}

// compareReferences reads an account's totals in short pages, and then each of them alone.
func (h *history) compareReferences(r *replay, account string, p *ballastv1.Period) {
	want, got := &ballastv1.ListReferenceTotalsResponse{Totals: r.referenceTotals(account, p)}, &ballastv1.ListReferenceTotalsResponse{}
	q := &ballastv1.ListReferenceTotalsRequest{Account: account, Period: p, PageSize: 3}
	for more := true; more; more = q.GetPageToken() != "" {
		page, err := h.totals.ListReferenceTotals(fakes.Context(h.t), q)
		if err != nil {
			h.t.Fatalf("%v: %v", q, err)
		}
		got.Totals, q.PageToken = append(got.Totals, page.GetTotals()...), page.GetNextPageToken()
	}
	wantSame(h.t, q, got, want)
	for _, total := range want.GetTotals() {
		if total.GetReference() != "" {
			wantSame(h.t, q, h.mustTotal(h.t, account, total.GetReference(), p), total)
		}
	}
}

func (r *reporting) mustTotal(t *testing.T, account, reference string, p *ballastv1.Period) *ballastv1.ReferenceTotal {
	t.Helper()
	q := &ballastv1.GetReferenceTotalRequest{Account: account, Reference: reference, Period: p}
	got, err := r.totals.GetReferenceTotal(fakes.Context(t), q)
	if err != nil {
		t.Fatal(err)
	}
	return got.GetTotal()
}

func withReference(reference string, op *ballastv1.Operation) *ballastv1.Operation {
	op.Reference = reference
	return op
}

func TestTotalOfChargesThatWereNotCovered(t *testing.T) {
	r := newReporting(t, sums.Config{})
	r.Open(t, "ann")
	r.Submit(t, "APPLIED", forbidDebt())
	r.Submit(t, "APPLIED APPLIED APPLIED APPLIED", fakes.Credit("pay", "ann", 100),
		withReference("vm", fakes.Op("job", &ballastv1.Hold{Account: "ann", Amount: 60, Timeout: format.MaxHoldTimeout})),
		fakes.Op("job/charge", &ballastv1.Charge{Account: "ann", Hold: "job", Amount: 130}),
		withReference("vm", fakes.Op("unpaid", &ballastv1.Charge{Account: "ann", Amount: 5})))
	got := r.mustTotal(t, "ann", "vm", nil)
	got.FirstTime, got.LastTime = 0, 0
	wantSame(t, nil, got, &ballastv1.ReferenceTotal{Reference: "vm", Charges: 2, Used: 100, Uncharged: new(int64(35))})
	wantSame(t, nil, r.mustTotal(t, "ann", "v", nil), &ballastv1.ReferenceTotal{Reference: "v"})

	for want, q := range map[codes.Code]*ballastv1.GetReferenceTotalRequest{
		codes.InvalidArgument: {Account: "ann"}, codes.NotFound: {Account: "bob", Reference: "vm"},
	} {
		if _, err := r.totals.GetReferenceTotal(fakes.Context(t), q); status.Code(err) != want {
			t.Errorf("%v: %v", q, err)
		}
	}
}

// A period without a start covers what is kept. A period that begins among expired entries fails.
func TestTotalsOfExpiredHistory(t *testing.T) {
	m, oldest := shortened(t)
	r, ctx := reportingOf(t, m, sums.Config{SummaryEntries: 4}), fakes.Context(t)
	m.Submit(t, "APPLIED", m.Stamped(withReference("vm", fakes.Debit("kept", "early", 1))))
	one := &ballastv1.GetReferenceTotalRequest{Account: "early", Reference: "vm"}
	if got, err := r.totals.GetReferenceTotal(ctx, one); got.GetTotal().GetUsed() != 1 || got.GetHead().GetOldestSequence() != oldest {
		t.Errorf("%v: %v", got, err)
	}
	if got, err := r.totals.ListReferenceTotals(ctx, &ballastv1.ListReferenceTotalsRequest{Account: "early"}); len(got.GetTotals()) == 0 {
		t.Errorf("%v: %v", got, err)
	}
	one.Period = &ballastv1.Period{From: 1}
	_, err := r.totals.GetReferenceTotal(ctx, one)
	if f := fakes.FailureOf(t, err, codes.OutOfRange); f.GetReason() != ballastv1.Reason_REASON_HISTORY_EXPIRED {
		t.Error(err)
	}
}
