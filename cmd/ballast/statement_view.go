package main

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"github.com/ballastdb/ballast/internal/callername"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/timetext"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
	"github.com/ballastdb/ballast/views/report"
)

// entryView is an entry in an account's statement, in JSON.
type entryView struct {
	Sequence uint64 `json:"sequence"`
	LogTime  string `json:"log_time"`
	Kind     string `json:"kind"`
	// Amount is signed: what the entry added to the account. For an account with a parent, it is
	// what that account, or one below it, added to the root.
	Amount      string `json:"amount"`
	AmountUnits string `json:"amount_units"`
	// Posted is the account's balance right after the entry; 0 if the account has a parent.
	Posted          string `json:"posted"`
	PostedUnits     string `json:"posted_units"`
	Restricted      string `json:"restricted,omitempty"`
	RestrictedUnits string `json:"restricted_units,omitempty"`
	Counterparty    string `json:"counterparty"`
	Operation       string `json:"operation"`
	EventTime       string `json:"event_time"`
	Code            uint32 `json:"code"`
	CodeName        string `json:"code_name,omitempty"`
	activity.Inherited
	Reference string `json:"reference"`
	Caller    string `json:"caller,omitempty"`
	// Hold is the id of the hold that the entry is about. Remaining is what it still holds
	// afterwards, and Released what the entry gave back. Held is the change of the total that the
	// account holds.
	Hold           string `json:"hold,omitempty"`
	Held           string `json:"held,omitempty"`
	HeldUnits      string `json:"held_units,omitempty"`
	Remaining      string `json:"remaining,omitempty"`
	RemainingUnits string `json:"remaining_units,omitempty"`
	Released       string `json:"released,omitempty"`
	ReleasedUnits  string `json:"released_units,omitempty"`
	// DueTime is the instant from which an expiry or a renewal counts. LogTime may be later.
	DueTime string `json:"due_time,omitempty"`
	// Spender is the account with a parent that spent the amount, and Payer its root.
	Spender string `json:"spender,omitempty"`
	Payer   string `json:"payer,omitempty"`
	Overrun bool   `json:"overrun,omitempty"`
	activity.Shortfall
	// Refunded is how much of the entry has been reversed so far. Only a statement has it.
	Refunded      string `json:"refunded,omitempty"`
	RefundedUnits string `json:"refunded_units,omitempty"`
	// OpeningBalance marks a balance from another system, or a correction of it.
	OpeningBalance bool `json:"opening_balance,omitempty"`
	// WriteOff marks a write-off, and its reversals.
	WriteOff bool `json:"write_off,omitempty"`
	// Grant is the grant that the entry is about. Parts are those that paid, or got money back.
	Grant string          `json:"grant,omitempty"`
	Parts []activity.Part `json:"parts,omitempty"`
	paidView
	// Allowance is the name of the allowance that the entry is about. AlertPercent is the share
	// that an alert of an allowance or a cap has reached.
	Allowance    string `json:"allowance,omitempty"`
	AlertPercent uint32 `json:"alert_percent,omitempty"`
	// LabelKeys says which labels the entry has changed. No entry has their values.
	LabelKeys *ballastv1.LabelKeys `json:"label_keys,omitempty"`
}

func (v entryView) alertInWords() string {
	if v.AlertPercent == 0 {
		return ""
	}
	return fmt.Sprintf("%d%%", v.AlertPercent)
}

// shownCodeName returns the name of the code under which the entry counts, if that has one.
func (v entryView) shownCodeName() string { return cmp.Or(v.CodeName, v.InheritedCodeName) }

func (v entryView) inheritedCode() string {
	if v.InheritedCode == 0 {
		return ""
	}
	return strconv.FormatUint(uint64(v.InheritedCode), 10)
}

type statementView struct {
	Account string `json:"account"`
	Ledger  string `json:"ledger"`
	Parent  string `json:"parent,omitempty"`
	// Period is set if the user gave --month, --day, --timezone or --by. Sequence is then the
	// account's newest entry when the statement was read.
	Period   *report.PeriodView `json:"period,omitempty"`
	Sequence uint64             `json:"sequence,omitempty"`
	Entries  []entryView        `json:"entries"`
	// NextBefore is the value of --before for the next older entries. With --forward, NextAfter is
	// the value of --after for the next newer ones. 0 means that there are none.
	NextBefore uint64 `json:"next_before"`
	NextAfter  uint64 `json:"next_after,omitempty"`
	// Expired means that the account has older entries that are no longer stored. Oldest is the
	// oldest stored entry of any account.
	Expired    bool      `json:"expired,omitempty"`
	Oldest     uint64    `json:"oldest,omitempty"`
	OldestTime string    `json:"oldest_time,omitempty"`
	Read       *readView `json:"read,omitempty"`
	// refundsErr says why later refunds could not be read.
	refundsErr error
}

// kindColumn shows "partial" in tables for what programs know as "up_to": a debit or transfer that
// takes what is available.
var kindColumn = render.Column{Name: "kind", Show: func(kind string) string {
	if kind == "up_to" {
		return "partial"
	}
	return kind
}}

func viewEntry(entry *ballastv1.Entry, account string, d denomination) entryView {
	side := activity.SideOf(entry, account)
	v := entryView{
		Sequence: entry.GetSequence(), LogTime: timetext.FormatFixed(entry.GetLogTime()),
		Kind:   opinfo.KindName(entry.GetKind()),
		Amount: d.format(side.Units), AmountUnits: strconv.FormatInt(side.Units, 10),
		Posted: d.format(side.Posted), PostedUnits: strconv.FormatInt(side.Posted, 10),
		Counterparty: side.Other, Operation: entry.GetOperationId(),
		EventTime: timetext.Format(entry.GetEventTime()), Code: entry.GetCode(), CodeName: entry.GetCodeName(), Reference: entry.GetReference(),
		DueTime: dueTime(entry), Spender: activity.Spender(entry), Payer: entry.GetPayer(), Overrun: entry.GetOverrun(),
		Grant: entry.GetGrant().GetId(), Parts: activity.PartsOf(entry), Caller: entry.GetCaller(), paidView: viewPaid(entry, d),
		Allowance:    cmp.Or(entry.GetGrant().GetAllowance(), entry.GetAllowance().GetName(), entry.GetAllowanceAlert().GetName()),
		AlertPercent: cmp.Or(entry.GetAllowanceAlert().GetPercent(), entry.GetAlert().GetCap().GetAlertPercent()),

		WriteOff:       entry.GetWriteOff(),
		OpeningBalance: entry.GetOpeningBalance(), Inherited: activity.InheritedBy(entry), LabelKeys: entry.GetLabelKeys(),
		Shortfall: activity.ShortfallOf(entry),
	}
	v.Restricted, v.RestrictedUnits = d.unlessZero(side.Restricted)
	if h := entry.GetHold(); h != nil {
		v.Hold, v.Remaining, v.Released = h.GetId(), d.format(h.GetRemaining()), d.format(h.GetReleased())
		held := activity.HeldBy(entry)
		v.Held, v.HeldUnits = d.format(held), strconv.FormatInt(held, 10)
		v.RemainingUnits, v.ReleasedUnits = strconv.FormatInt(h.GetRemaining(), 10), strconv.FormatInt(h.GetReleased(), 10)
	}
	return v
}

// count returns how many entries have a field.
func (v *statementView) count(field func(entryView) string) (n int) {
	for _, e := range v.Entries {
		if field(e) != "" {
			n++
		}
	}
	return n
}

// yieldsToCodes reports whether a table that is too wide leaves a field out before the names of
// codes: at most half of the entries have it, and no more than have such a name.
func (v *statementView) yieldsToCodes(field func(entryView) string) bool {
	return v.count(field) <= min(len(v.Entries)/2, v.count(entryView.shownCodeName))
}

// grid returns the rows. A brief table has room for one time, so it shows that from which each
// entry counts, and it shows a code by its name. It has one column for prices and chargebacks.
func (v *statementView) grid(brief bool) *render.Grid {
	has := func(field func(entryView) string) bool { return v.count(field) > 0 }
	timeColumn := "log_time"
	if brief && has(func(e entryView) string { return e.DueTime }) {
		timeColumn = "time"
	}
	codeColumn := render.Column{Name: "code", Right: true, Drop: 2}
	if brief && has(entryView.shownCodeName) {
		codeColumn = render.Column{Name: "code", Drop: 8}
	}
	priceColumn := render.Column{Name: "price", Right: true, Wide: true}
	if brief && has(entryView.inWords) {
		priceColumn = render.Column{Name: "money", Right: true, Drop: 9}
		if v.yieldsToCodes(entryView.inWords) {
			priceColumn.Drop = 7
		}
	}
	g := &render.Grid{Columns: []render.Column{
		{Name: "sequence", Right: true},
		{Name: timeColumn, Time: true},
		kindColumn,
		{Name: "amount", Right: true},
		{Name: "posted", Right: true, Wide: v.Parent != ""},
		{Name: "amount_units", Wide: true},
		{Name: "posted_units", Wide: true},
		{Name: "counterparty", Drop: 5},
		{Name: "event_time", Drop: 3, Time: true},
		codeColumn,
		{Name: "reference", Drop: 6, Shorten: !v.yieldsToCodes(func(e entryView) string { return e.Reference })},
		{Name: "operation", Drop: 1},
		{Name: "hold", Wide: true},
		{Name: "remaining", Right: true, Wide: true},
		{Name: "released", Right: true, Wide: true},
		{Name: "held", Right: true, Drop: 4, Wide: !has(func(e entryView) string { return e.Hold })},
		{Name: "due_time", Time: true, Wide: true},
		{Name: "spender", Drop: 7, Wide: !has(func(e entryView) string { return e.Spender })},
		{Name: "grant", Wide: true},
		{Name: "code_name", Wide: true},
		{Name: "caller", Drop: 6, Wide: !has(func(e entryView) string { return callername.Shown(e.Caller) })},
		priceColumn,
		{Name: "charged_back", Right: true, Wide: true},
		{Name: "currency", Wide: true},
		{Name: "restricted", Right: true, Drop: 7, Wide: !has(func(e entryView) string { return e.Restricted })},
	}}
	for _, e := range v.Entries {
		at, code := e.LogTime, strconv.FormatUint(uint64(e.Code), 10)
		kind, price := e.Kind, e.Price
		if brief {
			at, code = cmp.Or(e.DueTime, at), cmp.Or(e.shownCodeName(), e.inheritedCode(), code)
			kind, price = shownKind(kind, e.WriteOff), e.inWords()
		}
		if brief && e.OpeningBalance && kind != "reversal" {
			kind = "opening_balance"
		}
		g.Add(strconv.FormatUint(e.Sequence, 10), at, kind, e.Amount, e.Posted, e.AmountUnits, e.PostedUnits,
			e.Counterparty, e.EventTime, code, e.Reference, e.Operation,
			e.Hold, e.Remaining, e.Released, e.Held, e.DueTime, e.Spender, e.Grant, e.CodeName, e.Caller, price, e.ChargedBack, e.Currency,
			e.Restricted)
	}
	addColumnIfUsed(g, render.Column{Name: "allowance", Drop: 7}, v.Entries, func(e entryView) string { return e.Allowance })
	addColumnIfUsed(g, render.Column{Name: "alert", Right: true, Drop: 7}, v.Entries, entryView.alertInWords)
	addMarkIfUsed(g, "opening_balance", v.Entries, func(e entryView) bool { return e.OpeningBalance })
	addMarkIfUsed(g, "write_off", v.Entries, func(e entryView) bool { return e.WriteOff })
	addColumnIfUsed(g, render.Column{Name: "inherited_code", Right: true, Wide: true}, v.Entries, entryView.inheritedCode)
	addColumnIfUsed(g, render.Column{Name: "inherited_code_name", Wide: true}, v.Entries, func(e entryView) string {
		return e.InheritedCodeName
	})
	addColumnIfUsed(g, render.Column{Name: "label_keys", Drop: 5}, v.Entries, func(e entryView) string {
		return activity.LabelKeysInWords(e.LabelKeys)
	})
	addColumnIfUsed(g, render.Column{Name: "uncharged", Right: true}, v.Entries, entryView.IfAny)
	refundedColumn := render.Column{Name: "refunded", Right: true}
	if strings.HasPrefix(v.Account, "@") { // a system account's table needs the counterparty more
		refundedColumn.Drop = 4
	}
	addColumnIfUsed(g, refundedColumn, v.Entries, func(e entryView) string { return e.Refunded })
	return g
}

// addMarkIfUsed adds a column that says "true" for the marked entries, if there are any.
func addMarkIfUsed(g *render.Grid, name string, entries []entryView, isMarked func(entryView) bool) {
	addColumnIfUsed(g, render.Column{Name: name, Wide: true}, entries, func(e entryView) string {
		if isMarked(e) {
			return "true"
		}
		return ""
	})
}

// shownKind returns an entry's kind for a table, in which a write-off must not look like a payment.
func shownKind(kind string, isWriteOff bool) string {
	switch {
	case !isWriteOff:
		return kind
	case kind == "reversal":
		return "write_off_undone"
	}
	return "write_off"
}
