package main

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/feature"
	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/timetext"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// knownView is what the cluster remembers about an operation, in JSON. Amounts have decimals if its
// entry or its account could be read.
type knownView struct {
	Operation         string `json:"operation"`
	Known             bool   `json:"known"`
	Result            string `json:"result,omitempty"`
	Attempt           uint32 `json:"attempt,omitempty"`
	AnsweredAt        string `json:"answered_at,omitempty"`
	Did               string `json:"did,omitempty"`       // what took effect, in words
	Retry             string `json:"retry,omitempty"`     // flags to try a refused operation again
	Page              string `json:"page,omitempty"`      // the manual's place for a refusal
	IssuedAt          string `json:"issued_at,omitempty"` // only if the id contains it
	Sequence          uint64 `json:"sequence,omitempty"`
	DebitPostedUnits  string `json:"debit_posted_units,omitempty"`
	CreditPostedUnits string `json:"credit_posted_units,omitempty"`
	AvailableUnits    string `json:"available_units,omitempty"`
	AskedUnits        string `json:"asked_units,omitempty"`
	Account           string `json:"account,omitempty"`
	Ledger            string `json:"ledger,omitempty"`
	Asked             string `json:"asked,omitempty"`
	Available         string `json:"available,omitempty"`
	// Kind and Reference are those of a refused operation.
	Kind      string `json:"kind,omitempty"`
	Reference string `json:"reference,omitempty"`
	// Spender is the account that was to spend, if a level above it refused. Cap names the cap that
	// refused, for people.
	Spender string `json:"spender,omitempty"`
	Cap     string `json:"cap,omitempty"`
	// Excess is what a capture took above its hold. It is in the entry after Entry.
	Excess string `json:"excess,omitempty"`
	// Refunded is the sum of a refund with two entries, of which Entry is the first.
	Refunded string `json:"refunded,omitempty"`
	unchargedView
	effectView
	// InGroup means that it was refused in a group. Cause is the operation of that group that was
	// refused for a reason of its own, if that is another one.
	InGroup bool          `json:"in_group,omitempty"`
	Cause   *foundRefusal `json:"cause,omitempty"`
	// Entry is what took effect, as in a statement of Account.
	Entry   *entryView `json:"entry,omitempty"`
	Horizon string     `json:"horizon"`
	// HistoryBegins is set if the id is not known, and the history before this time has expired.
	HistoryBegins string    `json:"history_begins,omitempty"`
	Read          *readView `json:"read,omitempty"`
}

func newOperationGetCommand(a *cli.App) *cobra.Command {
	var read readFlags
	cmd := &cobra.Command{
		Use:     "get ID",
		Short:   "Show what an operation did, or why it was refused",
		Long:    "Show what an operation did, or why it was refused and how to try it again. Exits with 1 if the id is not known.",
		Example: "  ballast operation get 01a2043f-f252-73a7-b162-66d02d4bcbaf",
		Args:    cli.Args("ID"),
	}
	cmd.RunE = a.WithTimeout(func(ctx context.Context, c *client.Client, args []string) error {
		answer, err := c.Operation(ctx, args[0], read.options()...)
		if err != nil {
			return err
		}
		view := viewKnown(args[0], answer)
		if view.Account != "" && view.Entry == nil {
			// A scale never changes, so any member's answer will do. Without a scale, only minor
			// units are shown.
			if account, err := c.Account(ctx, view.Account, client.Stale()); err == nil {
				view.denominate(of(account), answer.GetResult())
				if refusing := answer.GetResult().GetCap(); refusing != nil {
					names := activity.CodesFor(ctx, c, account.GetLedger(), refusing, read.choice()...)
					view.Cap = activity.CapOfRefusal(refusing, account.GetScale(), names)
				}
			}
		}
		if view.Known && !opinfo.Applied(answer.GetResult()) {
			view.addRefusal(ctx, c, answer.GetResult(), read.options()...)
		}
		if read.stale {
			view.Read = read.view()
		}
		if view.Known || a.Format == render.JSON {
			grid := view.grid()
			if a.Format == render.Table && !a.Wide {
				grid = view.table()
			}
			if err := a.Write(grid, view); err != nil {
				return err
			}
		}
		if view.Known && a.Format == render.Table {
			view.explain(a)
			a.Note("%s", view.next(answer.GetResult()))
			if view.Page != "" {
				a.Note("See %s", view.Page)
			}
		}
		read.printAge(a)
		if !view.Known {
			return notKnown(args[0], answer)
		}
		return nil
	})
	read.addFlags(cmd.Flags())
	return cmd
}

func notKnown(id string, answer *ballastv1.GetOperationResponse) error {
	issued, carried := client.IssuedAt(id)
	switch {
	case answer.GetState().GetStale():
		return fmt.Errorf("this member does not know operation %q; the member may be behind, so try again without --stale", id)
	case opinfo.MayBeInExpiredHistory(answer, issued):
		return fmt.Errorf("operation %q is not known: it is not in the history, which goes back to %s. Older history has expired, so "+
			"Ballast cannot tell whether it took effect before then", id, timetext.Words(answer.GetHistoryBegins()))
	case answer.GetHorizon() <= 0 || carried && issued >= answer.GetHorizon():
		return fmt.Errorf("operation %q is not known: it has had no effect so far. To get a final answer, run it again "+
			"with the same id", id)
	case answer.GetClusterVersion() < feature.HistoryLookup:
		return fmt.Errorf("operation %q is not known, but it may have taken effect: ids from before %s may be forgotten. "+
			"Look for it in the account's statement before you run it again", id, timetext.Words(answer.GetHorizon()))
	}
	return fmt.Errorf("operation %q is not known: it has had no effect, or it was refused before %s", id, timetext.Words(answer.GetHorizon()))
}

func viewKnown(id string, answer *ballastv1.GetOperationResponse) *knownView {
	v := &knownView{Operation: id, Known: answer.GetKnown(), Horizon: timetext.Format(answer.GetHorizon())}
	if issued, carried := client.IssuedAt(id); carried {
		v.IssuedAt = timetext.Format(issued)
	}
	if answer.GetHistoryBegins() != 0 {
		v.HistoryBegins = timetext.Format(answer.GetHistoryBegins())
	}
	if !v.Known {
		return v
	}
	result := answer.GetResult()
	units := func(n int64) string { return strconv.FormatInt(n, 10) }
	v.Result, v.Attempt = opinfo.CodeName(result.GetCode()), result.GetAttempt()
	v.Sequence, v.Account = result.GetSequence(), result.GetAccount()
	if result.GetAnsweredAt() != 0 {
		v.AnsweredAt = timetext.Format(result.GetAnsweredAt())
	}
	if e := answer.GetEntry(); e != nil {
		d := denomination{ledger: e.GetLedger(), scale: e.GetScale()}
		v.Did, v.Account = didInWords(e), activity.AccountOf(e)
		entry := viewEntry(e, v.Account, d)
		v.Entry = &entry
		if e.GetReversedSequence() != 0 && result.GetAmount() > e.GetAmount() {
			v.Refunded = d.format(result.GetAmount())
		}
		if e.GetExcess() != 0 {
			v.Excess = d.format(e.GetExcess())
		}
		if e.Uncharged != nil {
			v.unchargedView = viewUncharged(e.GetAmount()+e.GetExcess(), e.GetUncharged(), d)
		}
		v.effectView = viewEffect(result.GetEffect(), d)
		v.denominate(d, result)
	}
	v.InGroup = answer.GetInGroup() || opinfo.RefusedWithGroup(result)
	if !opinfo.Applied(result) {
		v.Page = opinfo.RefusalPage(v.Result)
	}
	if !opinfo.Applied(result) && !v.InGroup {
		v.Retry = fmt.Sprintf("--id %s --retry-refused", cli.ShellWord(id))
	}
	switch {
	case opinfo.Applied(result):
		v.DebitPostedUnits, v.CreditPostedUnits = units(result.GetDebitPosted()), units(result.GetCreditPosted())
		v.AvailableUnits = units(result.GetAvailable())
	case opinfo.OfCode(result.GetCode()).ComparesAmounts():
		v.AskedUnits, v.AvailableUnits = units(result.GetAsked()), units(result.GetAvailable())
	}
	return v
}

// denominate adds the amounts as decimals of the account's ledger.
func (v *knownView) denominate(d denomination, result *ballastv1.Result) {
	v.Ledger = d.ledger
	if opinfo.OfCode(result.GetCode()).ComparesAmounts() {
		v.Asked = d.format(result.GetAsked())
	}
	if opinfo.OfCode(result.GetCode()).ComparesAmounts() || v.Entry != nil {
		v.Available = d.format(result.GetAvailable())
	}
}

// explain says what the table has no room for.
func (v *knownView) explain(a *cli.App) {
	if v.Refunded != "" {
		a.Note("It refunded %s in all: the overrun in this entry, and the capture in a later one.", v.Refunded)
	}
	if v.Entry != nil && (v.Entry.Kind == "reversal" || v.Entry.Hold != "") {
		v.tellLostCredit(a)
	}
	if v.Excess != "" {
		a.Note("It also took %s above the hold, in entry %d.", v.Excess, v.Sequence+1)
	}
	v.tellShortfall(a, "")
	if v.Entry != nil && v.Entry.LabelKeys != nil {
		a.Note("Labels: %s.", cmp.Or(activity.LabelKeysInWords(v.Entry.LabelKeys), "none changed"))
	}
	if v.Spender != "" {
		a.Note("It was sent for %s, which is below %s.", cli.ShellWord(v.Spender), cli.ShellWord(v.Account))
	}
	if v.Cap != "" {
		a.Note("%s", v.Cap)
	}
}

// next says what to do after this answer.
func (v *knownView) next(result *ballastv1.Result) string {
	switch {
	case v.InGroup:
		return v.nextForGroup()
	case !opinfo.Applied(result):
		way := wayOn(&ballastv1.Operation{Id: v.Operation, Attempt: v.Attempt}, result, true)
		if v.Reference != "" {
			return "It had --reference " + cli.ShellWord(v.Reference) + "\n" + way
		}
		return way
	case v.Entry == nil:
		return "The member that answered does not have the entry. Unless the entry has expired, try again, or ask another member."
	case v.Account == "":
		return "Next: ballast ledger list"
	}
	return "Next: ballast account activity " + cli.ShellWord(v.Account)
}

// nextForGroup says what to do after a refusal in a group. One operation of it cannot be tried
// again alone.
func (v *knownView) nextForGroup() string {
	why := "It was refused with its whole group, and nothing was done."
	if c := v.Cause; c != nil {
		why = fmt.Sprintf("Nothing was done, because operation %s of its group was refused on account %s: %s.", c.Operation, c.Account, c.Reason)
	}
	return why + fmt.Sprintf("\nTo try again, send the whole group again with the same ids, as attempt %d "+
		"(over HTTP with the header Idempotency-Attempt, over Redis with &attempt=, in Go with WithRetryRefused).", v.Attempt+1)
}

// addRefusal adds what only the list of refusals has: the kind and the reference, or the refusal
// that caused that of a group. If the list cannot be read, they are left out.
func (v *knownView) addRefusal(ctx context.Context, c *client.Client, result *ballastv1.Result, options ...client.ReadOption) {
	found, err := c.FindPage(ctx, v.Operation, "", options...)
	if err != nil {
		return
	}
	for _, r := range found.Refusals {
		own := strings.EqualFold(r.GetOperationId(), v.Operation)
		switch {
		case own && r.GetResult().GetCode() == result.GetCode():
			v.Kind = opinfo.KindName(r.GetKind())
			v.Reference = r.GetReference()
			v.Spender = r.GetSpender()
			return
		case opinfo.RefusedWithGroup(result) && causedRefusalOf(v.Operation, r):
			v.Cause = new(viewRefusal(r))
			return
		}
	}
}

// table shows only the fields that apply: when, which account, what happened, and its balances
// afterwards.
func (v *knownView) table() *render.Grid {
	g, cells := &render.Grid{}, []string{}
	add := func(column render.Column, cell string) {
		if cell != "" {
			g.Columns, cells = append(g.Columns, column), append(cells, cell)
		}
	}
	if e := v.Entry; e != nil {
		add(render.Column{Name: "sequence", Right: true, Drop: 2}, strconv.FormatUint(e.Sequence, 10))
		add(render.Column{Name: "time", Time: true}, e.LogTime)
		add(render.Column{Name: "account"}, v.Account)
		if e.Reference == limits.AppliedReference && limits.CreditsLedger(v.Account) != "" {
			add(kindColumn, "applied_elsewhere") // the balance is that of a system account, and has not changed
			g.Add(cells...)
			return g
		}
		add(kindColumn, shownKind(e.Kind, e.WriteOff))
		if e.Hold == "" || e.AmountUnits != "0" {
			add(render.Column{Name: "amount", Right: true}, e.Amount)
		}
		add(render.Column{Name: "held", Right: true}, e.Held)
		add(render.Column{Name: "posted", Right: true}, e.Posted)
		add(render.Column{Name: "reference", Drop: 1, Shorten: true}, e.Reference)
	} else {
		add(render.Column{Name: "result"}, v.Result)
		add(render.Column{Name: "time", Time: true, Drop: 1}, v.AnsweredAt)
		add(render.Column{Name: "account"}, v.Account)
		add(kindColumn, v.Kind)
		add(render.Column{Name: "asked", Right: true}, v.Asked)
		add(render.Column{Name: "available", Right: true}, v.Available)
	}
	g.Add(cells...)
	return g
}

// grid has all fields, always in the same columns.
func (v *knownView) grid() *render.Grid {
	sequence := ""
	if v.Sequence > 0 {
		sequence = strconv.FormatUint(v.Sequence, 10)
	}
	g := &render.Grid{}
	var cells []string
	for _, c := range []struct {
		name, cell string
		right      bool
	}{
		{name: "operation", cell: v.Operation},
		{name: "result", cell: v.Result},
		{name: "attempt", cell: strconv.FormatUint(uint64(v.Attempt), 10), right: true},
		{name: "sequence", cell: sequence, right: true},
		{name: "account", cell: v.Account},
		{name: "debit_posted_units", cell: v.DebitPostedUnits, right: true},
		{name: "credit_posted_units", cell: v.CreditPostedUnits, right: true},
		{name: "asked_units", cell: v.AskedUnits, right: true},
		{name: "available_units", cell: v.AvailableUnits, right: true},
		{name: "ledger", cell: v.Ledger},
		{name: "asked", cell: v.Asked, right: true},
		{name: "available", cell: v.Available, right: true},
		{name: "issued_at", cell: v.IssuedAt},
		{name: "answered_at", cell: v.AnsweredAt},
		{name: "did", cell: v.Did},
		{name: "kind", cell: v.Kind},
		{name: "reference", cell: v.Reference},
		{name: "expired", cell: v.Expired, right: true},
		{name: "uncharged", cell: v.Uncharged, right: true},
	} {
		g.Columns = append(g.Columns, render.Column{Name: c.name, Right: c.right})
		cells = append(cells, c.cell)
	}
	g.Add(cells...)
	return g
}
