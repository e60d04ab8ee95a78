package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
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

// statementFlags select a part of an account's history.
type statementFlags struct {
	read    readFlags
	when    periodFlags
	stretch client.Stretch
	limit   int
	// period is what when names; nil for all time.
	period *ballastv1.Period
}

func newStatementCommand(a *cli.App) *cobra.Command {
	var f statementFlags
	var filter statementFilter
	cmd := &cobra.Command{
		Use:   "statement ACCOUNT",
		Short: "List an account's entries, newest first",
		Example: "  ballast statement alice --limit 20\n" +
			"  ballast statement alice --code gpt-4 --reference chat-7\n" +
			"  ballast statement alice --month 2026-11 --timezone Europe/Berlin -o csv",
		Args: cli.Args("ACCOUNT"),
	}
	cmd.RunE = a.Connected(func(ctx context.Context, c *client.Client, args []string) error {
		if err := cmp.Or(f.check(cmd.Flags()), filter.apply(cmd.Flags(), &f.stretch)); err != nil {
			return err
		}
		view, err := f.statement(ctx, c, args[0])
		if err != nil {
			return err
		}
		return showStatement(a, view, &f)
	})
	flags := cmd.Flags()
	flags.IntVar(&f.limit, "limit", 100, "at most this many entries; 0: all, as is the default for a period with both ends")
	flags.Uint64Var(&f.stretch.Before, "before", 0, "only entries below this `sequence` number")
	flags.Uint64Var(&f.stretch.After, "after", 0, "only entries above this `sequence` number")
	flags.BoolVar(&f.stretch.Forward, "forward", false, "oldest first")
	filter.addFlags(flags)
	f.when.addFlags(flags, "only entries of")
	f.when.addBounds(flags)
	f.read.addFlags(flags)
	return cmd
}

func (f *statementFlags) check(flags *pflag.FlagSet) (err error) {
	if f.limit < 0 {
		return cli.Usagef("--limit %d: it must be 0 (all) or more", f.limit)
	}
	if f.when.month+f.when.day != "" || f.when.from != "" && f.when.until != "" {
		f.limit = cli.GivenOr(flags, "limit", f.limit, 0)
	}
	// Members find entries by their booking. Event times are in no order, so all entries are read.
	if f.period, err = f.when.period(); err != nil || report.IsByEventTime(f.period) {
		return err
	}
	if from := f.period.GetFrom(); from != 0 {
		f.stretch.From = time.Unix(0, from)
	}
	if until := f.period.GetUntil(); until != 0 {
		f.stretch.Until = time.Unix(0, until)
	}
	return nil
}

// statement reads the selected entries of an account.
func (f *statementFlags) statement(ctx context.Context, c *client.Client, id string) (*statementView, error) {
	account, err := c.Account(ctx, id, f.read.choice()...)
	if err != nil {
		return nil, accountError(err, id)
	}
	view := &statementView{Account: id, Ledger: account.GetLedger(), Parent: account.GetParent(), Entries: []entryView{}}
	if f.when.used() {
		view.Period, view.Sequence = report.ViewPeriod(f.period), account.GetLastSequence()
	}
	byEventTime := report.IsByEventTime(f.period)
	options := f.read.options()
	if f.limit > 0 && f.limit < 1000 && !byEventTime {
		options = append(options, client.WithPageSize(uint32(f.limit)))
	}
	var listed []*ballastv1.Entry
	for entry, err := range c.History(ctx, id, f.stretch, options...) {
		if err != nil && view.endsAt(err, f.stretch, f.period) {
			break
		}
		if err != nil {
			return nil, accountError(sayOldest(err), id)
		}
		if f.limit > 0 && len(view.Entries) == f.limit {
			break
		}
		tooNew := view.Period != nil && entry.GetSequence() > view.Sequence
		if !tooNew && (!byEventTime || report.Contains(f.period, entry)) {
			view.Entries = append(view.Entries, viewEntry(entry, id, of(account)))
			listed = append(listed, entry)
		}
	}
	var refunded map[uint64]int64
	refunded, view.refundsErr = activity.Refunded(ctx, c, id, listed, f.read.choice()...)
	for i := range view.Entries {
		e := &view.Entries[i]
		e.Refunded, e.RefundedUnits = of(account).unlessZero(refunded[e.Sequence])
	}
	if n := len(view.Entries); n > 0 && n == f.limit && f.stretch.Forward {
		view.NextAfter = view.Entries[n-1].Sequence
	} else if n > 0 && n == f.limit {
		view.NextBefore = view.Entries[n-1].Sequence
	}
	view.Read = f.read.viewIfStale()
	return view, nil
}

func showStatement(a *cli.App, view *statementView, f *statementFlags) error {
	brief := a.Format == render.Table && !a.Wide
	grid := view.grid(brief)
	if brief && view.Period != nil {
		showPeriodTimes(grid, f.period)
	}
	if err := a.Write(grid, view); err != nil {
		return err
	}
	if view.Period != nil {
		a.Note("%s", caption("Entries", f.period, view.Sequence))
	}
	if view.refundsErr != nil {
		a.Note("some refunds may not be shown, because later entries could not be read: %s", cli.InWords(view.refundsErr))
	}
	if view.Expired {
		a.Note("older entries of %s have expired: the oldest available of all accounts is entry %d of %s",
			view.Account, view.Oldest, view.OldestTime)
	}
	if view.NextBefore > 0 && a.Format != render.JSON {
		a.Note("older entries, if any: --before %d", view.NextBefore)
	}
	if view.NextAfter > 0 && a.Format != render.JSON {
		a.Note("newer entries, if any: --after %d", view.NextAfter)
	}
	f.read.printAge(a)
	return nil
}

// showPeriodTimes makes a table show times in the period's zone. By event time, that time is the
// last to be left out, and the balance is not shown, because it follows the order of booking.
func showPeriodTimes(grid *render.Grid, p *ballastv1.Period) {
	showTimesIn(grid, report.ZoneOf(p))
	for i := range grid.Columns {
		column := &grid.Columns[i]
		switch {
		case !report.IsByEventTime(p):
		case column.Name == "event_time":
			column.Drop = 0
		case column.Name == "posted":
			column.Wide = true
		}
	}
}

// showTimesIn makes a table show its times in a zone.
func showTimesIn(grid *render.Grid, zone *time.Location) {
	for i := range grid.Columns {
		if column := &grid.Columns[i]; column.Time {
			column.Zone = zone.String()
			column.Show = func(cell string) string {
				at, _ := time.Parse(time.RFC3339Nano, cell) // timetext.Format has written it
				return at.In(zone).Format(time.DateTime)
			}
		}
	}
}

// endsAt reports whether the statement may simply end where the stored history starts, because the
// user gave no start, or a period by event time that begins later.
func (v *statementView) endsAt(err error, asked client.Stretch, p *ballastv1.Period) bool {
	var status *client.StatusError
	hasStart := asked.Forward || asked.After > 0 || !asked.From.IsZero()
	if !errors.Is(err, client.ErrExpired) || !errors.As(err, &status) || hasStart {
		return false
	}
	if from := p.GetFrom(); from != 0 && from <= status.OldestTime.UnixNano() {
		return false
	}
	if len(v.Entries) == 0 && (asked.Before > 0 || !asked.Until.IsZero()) {
		return false // everything that the user asked for has expired
	}
	v.Expired, v.Oldest, v.OldestTime = true, status.OldestSequence, timetext.Format(status.OldestTime.UnixNano())
	return true
}

// sayOldest adds to an error about expired entries how to start with the oldest stored one.
func sayOldest(err error) error {
	var status *client.StatusError
	if !errors.Is(err, client.ErrExpired) || !errors.As(err, &status) || status.OldestSequence == 0 {
		return err
	}
	return fmt.Errorf("%w\nto begin with the oldest stored entry, use --after %d", err, status.OldestSequence-1)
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
			price = e.inWords()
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
	addColumnIfUsed(g, render.Column{Name: "opening_balance", Wide: true}, v.Entries, func(e entryView) string {
		if e.OpeningBalance {
			return "true"
		}
		return ""
	})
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
