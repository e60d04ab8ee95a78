package console

import (
	"cmp"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/opid"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
	"github.com/ballastdb/ballast/views/report"
)

// This file asks the index about the text that the activity is filtered by.

// matchesLookedUp is how many of the oldest entries with the text are read.
const matchesLookedUp = 20

// wholeText is a text that is a whole id or reference in an account's history.
type wholeText struct {
	// isReference means that the text is no id, so the member can select its entries.
	isReference bool
	// No match is older than from. None is as new as the entry before, or as the instant until.
	// Times are Unix nanoseconds, and 0 is no bound.
	from, until int64
	before      uint64
}

// referenceTotal is the total of a reference, as a page shows it.
type referenceTotal struct {
	calendar
	activity.Total
	// Link leads to the entries, and InAll to the total without the page's dates. Either may be
	// empty.
	Link, InAll string
	// RefundTo is the account that has paid, if the page offers the refund of the reference.
	RefundTo string
}

// Refund returns the address of the form that refunds the reference, or "". A total of some days
// has none, because the refund covers all time.
func (t referenceTotal) Refund() string {
	if t.RefundTo == "" || t.InAll != "" || t.Net() <= 0 {
		return ""
	}
	return address(Path+refundReferenceAction, "account", t.RefundTo, "reference", t.GetReference())
}

// Net returns what was used, less refunds, in minor units.
func (t referenceTotal) Net() int64 { return t.GetUsed() - t.GetRefunded() }

// Warnings returns what the total may lack.
func (t referenceTotal) Warnings() []string { return report.ExpiredReferences(t.Head) }

// lookUp finds out whether the filter's text is whole, and reads its total if it is a reference.
func (v *pageRequest) lookUp(page *customer) error {
	f := &page.Filter
	found, err := v.client.FindPage(v.ctx, f.Text, "", v.read(client.WithPageSize(matchesLookedUp))...)
	if whyInvalid(err) != "" { // the text is too long to be whole
		return nil
	} else if err != nil {
		return err
	}
	hasReference := func(e *ballastv1.Entry) bool { return e.GetReference() == f.Text }
	isAll := found.Whole && found.Next == ""
	own := slices.DeleteFunc(slices.Clone(found.Entries), func(e *ballastv1.Entry) bool { return !concerns(e, f.account) })
	candidates := own
	if !isAll { // later entries may be the account's
		candidates = found.Entries
	}
	if slices.ContainsFunc(candidates, hasReference) && !page.Account.GetSystem() {
		v.readTotalsOfText(page)
	}
	wasRefused := slices.ContainsFunc(found.Refusals, func(r *ballastv1.Refusal) bool { return activity.AccountOfRefusal(r) == f.account })
	if len(own) == 0 && !wasRefused && page.Total == nil {
		return nil
	}
	f.whole = &wholeText{isReference: !slices.ContainsFunc(candidates, func(e *ballastv1.Entry) bool { return !hasReference(e) })}
	var times []int64
	for _, e := range candidates {
		times = append(times, activity.EffectiveTime(e), e.GetLogTime())
	}
	for _, refusal := range found.Refusals {
		times = append(times, refusal.GetTime())
	}
	if found.Whole && len(found.Refusals) < matchesLookedUp { // refusals come newest first
		f.whole.from = slices.Min(times)
	}
	// The index does not lead from a reference to the captures and refunds that inherit it.
	hasHold := slices.ContainsFunc(own, func(e *ballastv1.Entry) bool { return hasReference(e) && e.GetHold() != nil })
	hasRefund := page.Total != nil && page.Total.GetRefunded() != 0
	if isAll && !hasHold && !hasRefund {
		f.whole.until = slices.Max(times) + 1
		if len(own) > 0 {
			f.whole.before = own[len(own)-1].GetSequence() + 1
		}
	}
	return nil
}

// concerns reports whether an entry is in an account's statement.
func concerns(e *ballastv1.Entry, account string) bool {
	return e.GetDebitAccount() == account || e.GetCreditAccount() == account || slices.Contains(e.GetSpenders(), account)
}

// readTotalsOfText reads the total of the filter's text. A run may have charges of several
// subaccounts, so its refund is always that of the account that pays.
func (v *pageRequest) readTotalsOfText(page *customer) {
	if page.Total = v.readTotal(page.Filter); page.Total == nil {
		return
	}
	refundable, ofPayer := page.Total, page.Filter
	if ofPayer.account = page.Payer().GetId(); len(page.Ancestors) > 0 {
		if whole := v.readTotal(ofPayer); whole != nil && !proto.Equal(whole.ReferenceTotal, page.Total.ReferenceTotal) {
			whole.Link, page.Total.Link = ofPayer.address(), page.Filter.address()
			refundable, page.WholeTotal = whole, whole
		}
	}
	if page.Refunds {
		refundable.RefundTo = ofPayer.account
	}
}

// readTotal returns the total of the filter's text in its days, or nil if it has no charge or
// refund.
func (v *pageRequest) readTotal(f filter) *referenceTotal {
	answer, err := v.client.ReferenceTotal(v.ctx, f.account, f.Text, f.wirePeriod(), v.read()...)
	v.omit("The total of the reference", err)
	if answer.GetTotal().GetCharges() == 0 && answer.GetTotal().GetRefunded() == 0 {
		return nil
	}
	total := &referenceTotal{calendar: v.calendar, Account: f.account, Head: answer.GetHead(), ReferenceTotal: answer.GetTotal()}
	if f.Dated() {
		total.InAll = f.Undated()
	}
	return total
}

// readFoundTotals adds up the reference that a search has found several times.
func (v *pageRequest) readFoundTotals(found *matches) {
	payers := found.payers
	if len(payers) == 0 {
		return
	}
	defer v.allowSearch()()
	totals, err := activity.Totals(v.ctx, v.client, found.Query, payers, v.read()...)
	v.omit("The total of the reference", err)
	found.MoreTotals = len(payers) > activity.MaxTotals
	for _, total := range totals {
		shown := referenceTotal{calendar: v.calendar, Total: total, Link: filter{account: total.Account, Text: found.Query}.address()}
		if found.Acts && !found.isClosed(total.Account) {
			shown.RefundTo = total.Account
		}
		found.Totals = append(found.Totals, shown)
	}
}

// isWholeIn reports whether a text is the reference or the id of a row, or of the row's hold.
func isWholeIn(r *row, text string) bool {
	job, _ := opid.CutStep(r.Operation)
	isID := func(id string) bool { return strings.EqualFold(id, text) } // a UUID may be in capital letters
	ids := []string{r.Operation, job, cmp.Or(activity.HoldOf(r.Entry), r.Hold.GetOperationId())}
	return r.Reference == text || r.Hold.GetReference() == text || slices.ContainsFunc(ids, isID)
}
