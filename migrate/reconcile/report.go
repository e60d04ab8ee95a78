package reconcile

import (
	"cmp"
	"math/big"
	"strings"

	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/internal/timetext"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
	"github.com/ballastdb/ballast/views/report"
)

// Kind is the kind of a difference.
type Kind string

// Kinds of differences.
const (
	// Differs: both books have the account, and the balances differ by more than the tolerance.
	Differs Kind = "differs"
	// MissingThere: we have the account, and the other book does not.
	MissingThere Kind = "missing_there"
	// UnknownHere: the other book has an account that the ledger does not have.
	UnknownHere Kind = "unknown_here"
	// StrayKey: the other book has a row with Stray set.
	StrayKey Kind = "stray_key"
)

// Report is the result of a run.
type Report struct {
	// Warnings say how the other book was read, where that is in doubt.
	Warnings []string
	Ledger   string
	// Index and LogTime (Unix nanoseconds) are the point of the log at which our accounts were
	// read. Sequence is the entry as of which they were compared.
	Index, Sequence uint64
	LogTime         int64
	// Compared is the number of compared accounts. Agree of them are within the tolerance, and
	// Tolerated of those are not exactly equal. Differ are the rest.
	Compared, Agree, Tolerated, Differ uint64
	// Differences are the first ones, in the order in which our accounts were opened. Accounts that
	// we do not have come last, and stray keys first.
	Differences []Difference
	// Skipped says which rows of the other book were left out, and why.
	Skipped []string

	scale   uint32
	largest uint64
}

// Difference is one account that differs.
type Difference struct {
	Account string
	Kind    Kind
	// AgreedAt is the sequence number of our newest entry after which both balances were equal; 0
	// if none was found. Since is how many entries of the account came after it.
	AgreedAt uint64
	Since    int
	// Expired means that entries that may explain the difference are no longer stored.
	Expired bool

	ours, theirs balance
	distance     uint64
	entries      []postedEntry
}

// postedEntry is an entry with the account's balance after it.
type postedEntry struct {
	*ballastv1.Entry
	posted int64
}

// Equal reports whether nothing differs.
func (r *Report) Equal() bool { return r.Differ == 0 }

// Largest returns the largest difference of any account, as a decimal.
func (r *Report) Largest() string { return decimal(r.largest, r.scale) }

// decimal formats a number that may be larger than any amount.
func decimal(units uint64, scale uint32) string {
	digits := new(big.Int).SetUint64(units).String()
	if scale == 0 {
		return digits
	}
	if short := int(scale) + 1 - len(digits); short > 0 {
		digits = strings.Repeat("0", short) + digits
	}
	at := len(digits) - int(scale)
	return digits[:at] + "." + digits[at:]
}

// View is the report in JSON.
type View struct {
	Ledger      string           `json:"ledger"`
	Equal       bool             `json:"equal"`
	Index       uint64           `json:"index"`
	Sequence    uint64           `json:"sequence"`
	LogTime     string           `json:"log_time"`
	Compared    uint64           `json:"compared"`
	Agree       uint64           `json:"agree"`
	Tolerated   uint64           `json:"tolerated"`
	Differ      uint64           `json:"differ"`
	Largest     string           `json:"largest"`
	Differences []DifferenceView `json:"differences"`
	// Unlisted is how many differences are not listed.
	Unlisted uint64 `json:"untold"`
	// Skipped are rows of the other book that were left out.
	Skipped []string `json:"skipped,omitempty"`
	// Period is for the caller to set, if the balances are those at the end of one.
	Period *report.PeriodView `json:"period,omitempty"`
}

// DifferenceView is a difference in JSON. A missing balance is empty.
type DifferenceView struct {
	Account    string      `json:"account"`
	Kind       Kind        `json:"kind"`
	Ours       string      `json:"ours"`
	Theirs     string      `json:"theirs"`
	Difference string      `json:"difference"` // ours minus theirs
	AgreedAt   uint64      `json:"agreed_at"`
	Since      int         `json:"since"`
	Expired    bool        `json:"expired,omitempty"` // older entries are no longer stored
	Entries    []EntryView `json:"entries"`
}

// EntryView is an entry of an account that differs, in JSON, newest first.
type EntryView struct {
	Sequence  uint64 `json:"sequence"`
	LogTime   string `json:"log_time"`
	Kind      string `json:"kind"`
	Amount    string `json:"amount"` // signed: what it added to the account
	Posted    string `json:"posted"` // balance right after the entry
	Operation string `json:"operation"`
	EventTime string `json:"event_time"`
	Code      uint32 `json:"code"`
	Reference string `json:"reference"`
	DueTime   string `json:"due_time,omitempty"` // from when an expiry or a renewal counts
}

// View returns the report for programs.
func (r *Report) View() *View {
	v := &View{
		Ledger: r.Ledger, Equal: r.Equal(), Index: r.Index, Sequence: r.Sequence, LogTime: timetext.Format(r.LogTime), Compared: r.Compared,
		Agree: r.Agree, Tolerated: r.Tolerated, Differ: r.Differ, Largest: r.Largest(), Differences: []DifferenceView{},
		Unlisted: r.Differ - uint64(len(r.Differences)), Skipped: r.Skipped,
	}
	for i := range r.Differences {
		v.Differences = append(v.Differences, r.Differences[i].view(r.scale))
	}
	return v
}

func (d *Difference) view(scale uint32) DifferenceView {
	sign := ""
	if d.ours.units < d.theirs.units {
		sign = "-"
	}
	v := DifferenceView{
		Account: d.Account, Kind: d.Kind, Ours: d.ours.text(scale), Theirs: d.theirs.text(scale), Difference: sign + decimal(d.distance, scale),
		AgreedAt: d.AgreedAt, Since: d.Since, Expired: d.Expired, Entries: []EntryView{},
	}
	for _, e := range d.entries {
		side := activity.SideOf(e.Entry, d.Account)
		v.Entries = append(v.Entries, EntryView{
			Sequence: e.GetSequence(), LogTime: timetext.Format(e.GetLogTime()), Kind: opinfo.KindName(e.GetKind()),
			Amount: amount.Format(side.Units, scale), Posted: amount.Format(e.posted, scale), Operation: e.GetOperationId(),
			EventTime: timetext.Format(e.GetEventTime()), Code: e.GetCode(), Reference: e.GetReference(), DueTime: timetext.Format(e.GetDueTime()),
		})
	}
	return v
}

func (b balance) text(scale uint32) string {
	if b.absent {
		return ""
	}
	return cmp.Or(b.unrounded, amount.Format(b.units, scale))
}
