package console

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// rowKind is a kind of row that the activity can be limited to.
type rowKind struct {
	Name, Label string
	// entries has the member select the entries from which such rows are made.
	entries activity.Filter
	matches func(*row) bool
}

var rowKinds = []rowKind{
	{"", "All", activity.Filter{}, func(*row) bool { return true }},
	{"charges", "Charges", chargesAndHolds(), func(r *row) bool { return isCharge(r.Entry, r.account) || r.Entry.GetUncharged() != 0 }},
	{"in", "Money in", activity.Filter{Incoming: true}, func(r *row) bool {
		return r.Shown().Class == "in" && r.Entry.GetReversedSequence() == 0 && !r.Entry.GetWriteOff()
	}},
	{"refunds", "Refunds", kindsNamed("reversal"), func(r *row) bool { return r.Entry.GetReversedSequence() != 0 && !r.Entry.GetWriteOff() }},
	{billedKind, "Charges and refunds", chargesHoldsAndReversals(), isBilled},
	{"holds", "Holds", kindsNamed("hold_"), func(r *row) bool { return r.Entry.GetHold() != nil }},
	{"top-ups", "Top-ups", kindsNamed("top_up_"), isAboutTopUps},
	{"refused", "Refused", kindsNamed("top_up_declined"), func(r *row) bool { return r.Refused() || r.Entry.GetKind() == declinedTopUp }},
	{"console", "By staff", activity.Filter{}, func(r *row) bool { return r.Signature() != nil }},
}

// billedKind selects the rows that a line of a breakdown adds up. Only such a line leads to it.
const billedKind = "billed"

func isBilled(r *row) bool {
	isUse := isCharge(r.Entry, r.account) && activity.IsSystem(r.Entry.GetCreditAccount())
	return isUse || r.Entry.GetUncharged() != 0 || activity.IsRefund(r.Entry)
}

func chargesHoldsAndReversals() activity.Filter {
	kinds := append(*chargesAndHolds().Kinds, ballastv1.EntryKind_ENTRY_KIND_REVERSAL)
	return activity.Filter{Kinds: &kinds}
}

func kindsWhere(wanted func(ballastv1.EntryKind) bool) activity.Filter {
	var kinds client.Kinds
	for number := range ballastv1.EntryKind_name {
		if kind := ballastv1.EntryKind(number); wanted(kind) {
			kinds = append(kinds, kind)
		}
	}
	return activity.Filter{Kinds: &kinds}
}

func kindsNamed(prefix string) activity.Filter {
	return kindsWhere(func(kind ballastv1.EntryKind) bool { return strings.HasPrefix(opinfo.KindName(kind), prefix) })
}

func chargesAndHolds() activity.Filter {
	return kindsWhere(func(kind ballastv1.EntryKind) bool {
		return opinfo.OfEntry(kind).Charge || kind == ballastv1.EntryKind_ENTRY_KIND_HOLD_CREATED
	})
}

// filter selects rows of the activity. The member selects the entries by kind, code, day of booking
// and whole reference. Any other text is compared with rows, so that a capture matches the
// reference of its hold.
type filter struct {
	days
	account string
	// These are the fields as the user sent them.
	Kind, Code, Text string
	// Zone is set if the address names one.
	Zone string
	// Problem says what is wrong with a field, and BadDays whether that field is about the days.
	Problem string
	BadDays bool

	kind rowKind
	code uint32
	// whole is nil if the text may be a part of an id or a reference.
	whole *wholeText
}

func (v *pageRequest) readFilter(page *customer) filter {
	field := func(name string) string { return strings.TrimSpace(v.r.FormValue(name)) }
	f := filter{
		account: page.Account.GetId(), Code: field("code"), Text: field("text"), Zone: field("zone"),
		kind: rowKinds[max(0, slices.IndexFunc(rowKinds, func(k rowKind) bool { return k.Name == field("kind") }))],
	}
	f.Kind = f.kind.Name
	f.days, f.Problem = v.readDays()
	if f.BadDays = f.Problem != ""; f.Code != "" && !f.BadDays {
		var err error
		if f.code, err = page.Codes.Number(f.Code); err != nil {
			f.Problem = "This ledger has no code " + strconv.Quote(f.Code) + "."
		}
	}
	return f
}

// Narrowed reports whether the activity is limited by more than its kind.
func (f filter) Narrowed() bool { return f.Code+f.Text != "" || f.Dated() }

// forMember returns the part of the filter that the member applies to every page.
func (f filter) forMember() activity.Range {
	r := activity.Range{Limit: eventsRead, Filter: f.kind.entries}
	r.OnlyEntries = f.Code != "" || f.Kind != "" && f.Kind != "refused"
	if f.Code != "" && f.Kind != "holds" { // the entry that releases a hold lacks the hold's code
		r.Code = strconv.FormatUint(uint64(f.code), 10)
	}
	if f.whole != nil && f.whole.isReference {
		r.Reference = f.Text
	}
	if f.oldest() > 0 && r.Filter != (activity.Filter{}) {
		r.From = time.Unix(0, f.oldest())
	}
	return r
}

// oldest returns an instant before which no event matches, in Unix nanoseconds.
func (f filter) oldest() int64 {
	from, _ := f.booked()
	if f.whole != nil {
		return max(from, f.whole.from)
	}
	return from
}

// newest returns where the first page begins, as Before and Until of a range.
func (f filter) newest() (before uint64, until int64) {
	_, until = f.booked()
	if f.whole == nil || f.whole.until == 0 {
		return 0, until
	}
	if until != 0 && until < f.whole.until {
		return 0, until
	}
	return f.whole.before, f.whole.until
}

// endsAt reports whether an event is older than all that match.
func (f filter) endsAt(e *activity.Event) bool { return e.At < f.oldest() }

// matches reports whether a row passes. hasText means that the member has selected the entries by
// the text.
func (f filter) matches(r *row, hasText bool) bool {
	if code, _ := activity.EffectiveCode(r.coded); !f.kind.matches(r) || f.Code != "" && (r.Refused() || code != f.code) {
		return false
	}
	switch {
	case !f.contains(r):
		return false
	case hasText && !r.Refused():
		return true
	case f.whole != nil:
		return isWholeIn(r, f.Text)
	}
	texts := []string{r.Reference, r.Operation, r.Hold.GetReference(), r.Hold.GetOperationId()}
	return slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(strings.ToLower(text), strings.ToLower(f.Text)) })
}

// address returns the address of the activity with this filter, and more fields.
func (f filter) address(more ...string) string {
	fields := []string{"q", f.account, "kind", f.Kind, "code", f.Code, "text", f.Text, "zone", f.Zone}
	return address(customerPath, slices.Concat(fields, f.fields(), more)...) + "#activity"
}

// Of returns the address of another account's page with the same days.
func (f filter) Of(account string) string {
	return address(customerPath, append(f.fields(), "q", account, "zone", f.Zone)...)
}

// Last returns the address of the page with the sums of so many recent days.
func (f filter) Last(n int) string {
	f.days = days{Recent: n, ByEventTime: f.ByEventTime}
	return f.Of(f.account)
}

// Kinds returns the kinds to choose from.
func (f filter) Kinds() []rowKind {
	return slices.DeleteFunc(slices.Clone(rowKinds), func(k rowKind) bool { return k.Name == billedKind && f.Kind != billedKind })
}

// With returns the address of the first page of a kind.
func (f filter) With(kind string) string {
	f.Kind = kind
	return f.address()
}

// Undated returns the address of the same search without dates.
func (f filter) Undated() string {
	f.From, f.To = "", ""
	return f.address()
}

// Cleared returns the address without the fields of the form.
func (f filter) Cleared() string {
	return filter{account: f.account, Kind: f.Kind, Zone: f.Zone}.address()
}
