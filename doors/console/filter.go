package console

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/internal/period"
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
		return r.Shown().Class == "in" && r.Entry.GetReversedSequence() == 0
	}},
	{"refunds", "Refunds", kindsNamed("reversal"), func(r *row) bool { return r.Entry.GetReversedSequence() != 0 }},
	{"holds", "Holds", kindsNamed("hold_"), func(r *row) bool { return r.Entry.GetHold() != nil }},
	{"top-ups", "Top-ups", kindsNamed("top_up_"), func(r *row) bool { return r.Entry.GetTopUp() != nil || r.Entry.GetTopUpPolicy() != nil }},
	{"refused", "Refused", kindsNamed("top_up_declined"), func(r *row) bool { return r.Refused() || r.Entry.GetKind() == declinedTopUp }},
	{"console", "By staff", activity.Filter{}, func(r *row) bool { return r.Signature() != nil }},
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

// filter selects rows of the activity. The member selects the entries by kind, code and day. The
// text is compared with rows, so that a capture matches the reference of its hold.
type filter struct {
	account string
	// These are the fields as the user sent them. From and To are days, and both are included.
	Kind, Code, Text, From, To string
	// Zone is set if the address names one.
	Zone string
	// Problem says what is wrong with a field.
	Problem string

	kind        rowKind
	code        uint32
	from, until int64 // Unix nanoseconds; 0: no bound
}

func (v *pageRequest) readFilter(page *customer) filter {
	field := func(name string) string { return strings.TrimSpace(v.r.FormValue(name)) }
	f := filter{
		account: page.Account.GetId(), Code: field("code"), Text: field("text"), From: field("from"), To: field("to"), Zone: field("zone"),
		kind: rowKinds[max(0, slices.IndexFunc(rowKinds, func(k rowKind) bool { return k.Name == field("kind") }))],
	}
	f.Kind = f.kind.Name
	if f.Code != "" {
		var err error
		if f.code, err = page.Codes.Number(f.Code); err != nil {
			f.Problem = "This ledger has no code " + strconv.Quote(f.Code) + "."
		}
	}
	day := func(text string) period.Period {
		day, err := period.ParseDay(text, v.Now.Location())
		if err != nil {
			f.Problem = strconv.Quote(text) + " is not a day. Write it like 2026-11-30."
		}
		return day
	}
	if f.From != "" {
		f.from = day(f.From).From.UnixNano()
	}
	if f.To != "" {
		f.until = day(f.To).Until.UnixNano()
	}
	return f
}

// Narrowed reports whether a field of the filter's form is set.
func (f filter) Narrowed() bool { return f.Code+f.Text+f.From+f.To != "" }

// forMember returns the part of the filter that the member applies to every page.
func (f filter) forMember() activity.Range {
	r := activity.Range{Limit: eventsRead, Filter: f.kind.entries}
	r.OnlyEntries = f.Code != "" || f.Kind != "" && f.Kind != "refused"
	if f.Code != "" && f.Kind != "holds" { // the entry that releases a hold lacks the hold's code
		r.Code = strconv.FormatUint(uint64(f.code), 10)
	}
	if f.from > 0 && r.Filter != (activity.Filter{}) {
		r.From = time.Unix(0, f.from)
	}
	return r
}

// endsAt reports whether an event is older than the first day.
func (f filter) endsAt(e *activity.Event) bool { return e.At < f.from }

func (f filter) matches(r *row) bool {
	if code, _ := activity.EffectiveCode(r.coded); !f.kind.matches(r) || f.Code != "" && (r.Refused() || code != f.code) {
		return false
	}
	texts := []string{r.Reference, r.Operation, r.Hold.GetReference(), r.Hold.GetOperationId()}
	return slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(strings.ToLower(text), strings.ToLower(f.Text)) })
}

// address returns the address of the activity with this filter, and more fields.
func (f filter) address(more ...string) string {
	fields := []string{"q", f.account, "kind", f.Kind, "code", f.Code, "text", f.Text, "from", f.From, "to", f.To, "zone", f.Zone}
	return address(customerPath, append(fields, more...)...) + "#activity"
}

// Kinds returns the kinds to choose from.
func (filter) Kinds() []rowKind { return rowKinds }

// With returns the address of the first page of a kind.
func (f filter) With(kind string) string {
	f.Kind = kind
	return f.address()
}

// Cleared returns the address without the fields of the form.
func (f filter) Cleared() string {
	return filter{account: f.account, Kind: f.Kind, Zone: f.Zone}.address()
}
