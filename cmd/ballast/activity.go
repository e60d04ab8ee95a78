package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/callername"
	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/timetext"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// activityView is the activity on an account, newest first, in JSON.
type activityView struct {
	*accountView
	Events []*activity.Event `json:"events"`
	// NextPage is the value of --page for older events. It is empty if there are none.
	NextPage string    `json:"next_page"`
	Read     *readView `json:"read,omitempty"`
	parent   string
}

func newAccountActivityCommand(a *cli.App) *cobra.Command {
	var read readFlags
	var part activity.Range
	var token string
	cmd := &cobra.Command{
		Use:   "activity ACCOUNT",
		Short: "Show what happened on an account, including refusals",
		Long: "Show what happened on an account, newest first: movements, holds, top-ups and refusals, " +
			"each with the command for the next step. Charges with the same reference, amount and event time within 10 minutes are " +
			"marked as likely duplicates, if their ids are UUIDs.",
		Example: "  ballast account activity alice",
		Args:    cli.Args("ACCOUNT"),
	}
	cmd.RunE = a.WithTimeout(func(ctx context.Context, c *client.Client, args []string) error {
		if part.Limit < 1 {
			return cli.Usagef("--limit %d: it must be 1 or more", part.Limit)
		}
		if !part.StartAt(token) {
			return cli.Usagef("--page %q: give the value that the page before has printed", token)
		}
		account, err := c.Account(ctx, args[0], read.options()...)
		if err != nil {
			return accountError(err, args[0])
		}
		page, err := activity.Read(ctx, c, account, part, read.choice()...)
		if err != nil {
			return err
		}
		view := &activityView{accountView: viewAccount(account), Events: append([]*activity.Event{}, page.Events...), parent: account.GetParent()}
		view.NextPage = page.NextToken()
		if read.stale {
			view.Read = read.view()
		}
		if view.NextPage != "" && a.Format != render.JSON {
			defer a.Note("There are older events: --page %s", view.NextPage)
		}
		if a.Format != render.Table {
			return a.Write(view.grid(), view)
		}
		if err := activity.AddSources(ctx, c, view.Events, read.choice()...); err != nil {
			a.Note("The origins of some grants could not be read: %s", cli.InWords(err))
		}
		view.text(a)
		read.printAge(a)
		return nil
	})
	cmd.Flags().IntVar(&part.Limit, "limit", 20, "at most this many events")
	cmd.Flags().Var(cli.NotEmpty(&token), "page", "continue with older events, from the `position` that the page before has printed")
	read.addFlags(cmd.Flags())
	return cmd
}

// refusedWord begins the line of a refusal.
const refusedWord = "REFUSED"

// text has two lines for each event: what happened, and what to do.
func (v *activityView) text(a *cli.App) {
	balances := []string{v.ID + ": " + v.Available + " available", v.Posted + " posted", v.Held + " held (" + v.Ledger + ")"}
	if v.Restricted != "" {
		balances = slices.Insert(balances, 1, v.Restricted+" restricted")
	}
	if v.parent != "" {
		balances = []string{balances[0], "below " + v.parent + " (" + v.Ledger + ")"}
	}
	fmt.Fprintln(a.Out, listed("", balances))
	if len(v.Events) > 0 {
		fmt.Fprintln(a.Out, "TIME (UTC)           EVENT")
	}
	for _, e := range v.Events {
		var parts []string
		if e.Refused() {
			parts = []string{refusedWord + " " + e.Reason}
			switch {
			case e.Room:
				parts = append(parts, "asked "+e.Amount, "room for "+e.Available)
			case e.Available != "":
				parts = append(parts, "asked "+e.Amount, "available "+e.Available)
			}
			if e.RefusedBy != "" {
				parts[0] += " at " + e.RefusedBy
			}
			if e.Cap != "" {
				parts = append(parts, e.Cap)
			}
		} else {
			parts = entryParts(e)
		}
		if code, name := activity.EffectiveCode(e.Entry); code != 0 {
			parts = append(parts, "code "+client.CodeLabel(code, name))
		}
		if e.Reference != "" {
			parts = append(parts, "reference "+e.Reference)
		}
		if e.EventTime != "" {
			parts = append(parts, "event time "+inSeconds(e.Entry.GetEventTime()))
		}
		if caller := callername.Shown(e.Caller); caller != "" {
			parts = append(parts, "by "+caller)
		}
		line := listed(inSeconds(e.At)+"  ", parts)
		if e.Refused() {
			line = strings.Replace(line, refusedWord, cli.Paint(a.Out, conditions.Warning, refusedWord), 1)
		}
		fmt.Fprintln(a.Out, line)
		if refund := e.RefundInWords(); refund != "" {
			fmt.Fprintf(a.Out, "    %s\n", cli.Inert(refund))
		}
		switch {
		case e.UndoneBy != 0:
			continue
		case e.TwiceOf != 0:
			fmt.Fprintf(a.Out, "    %s the same as entry %d. To undo it:\n", cli.Paint(a.Out, conditions.Critical, "LIKELY DUPLICATE:"), e.TwiceOf)
		}
		fmt.Fprintf(a.Out, "    %s\n", cli.Inert(e.Next))
	}
}

// entryParts describes an event that took effect.
func entryParts(e *activity.Event) []string {
	what := strings.TrimSpace(e.Words() + " " + e.Other)
	if e.HasAmount() {
		what += " " + e.Amount
	}
	parts := []string{fmt.Sprintf("entry %d: %s%s%s", e.Sequence, what, activity.Plain.Detail(e.Entry), activity.UnchargedInWords(e.Entry))}
	if e.Spender != "" {
		parts = append(parts, "for "+e.Spender)
	}
	if e.Balance != "" {
		parts = append(parts, "balance "+e.Balance)
	}
	if e.Grant != "" {
		parts = append(parts, "grant "+cli.ShellWord(e.Grant)+activity.Named(e.Entry.GetGrant().GetAllowance()))
	}
	for _, part := range e.Parts {
		parts = append(parts, part.String())
	}
	return parts
}

// listed joins parts with commas after a heading. Parts that do not fit go below the first.
func listed(heading string, parts []string) string {
	text, width := heading+parts[0], len(heading)+utf8.RuneCountInString(parts[0])
	for _, part := range parts[1:] {
		n := utf8.RuneCountInString(part)
		if width += len(", ") + n; width < render.Width { // a comma may follow
			text += ", " + part
			continue
		}
		text += ",\n" + strings.Repeat(" ", len(heading)) + part
		width = len(heading) + n
	}
	return render.Wrap(cli.Inert(text), len(heading))
}

// inSeconds returns a time as tables show it, in UTC.
func inSeconds(nanoseconds int64) string {
	return time.Unix(0, nanoseconds).UTC().Format(time.DateTime)
}

func (v *activityView) grid() *render.Grid {
	g := &render.Grid{Columns: []render.Column{
		{Name: "time"},
		{Name: "what"},
		{Name: "sequence", Right: true},
		{Name: "amount", Right: true},
		{Name: "balance", Right: true},
		{Name: "available", Right: true},
		{Name: "reason"},
		{Name: "reference"},
		{Name: "operation"},
		{Name: "twice_of", Right: true},
		{Name: "undone_by", Right: true},
		{Name: "next"},
		{Name: "refunded", Right: true},
		{Name: "spender"},
		{Name: "grant"},
		{Name: "code", Right: true},
		{Name: "code_name"},
		{Name: "caller"},
		{Name: "inherited_code", Right: true},
		{Name: "inherited_code_name"},
	}}
	number := func(n uint64) string {
		if n == 0 {
			return ""
		}
		return strconv.FormatUint(n, 10)
	}
	for _, e := range v.Events {
		g.Add(e.Time, e.What, number(e.Sequence), e.Amount, e.Balance, e.Available, e.Reason, e.Reference, e.Operation,
			number(e.TwiceOf), number(e.UndoneBy), e.Next, e.Refunded, e.Spender, e.Grant, number(uint64(e.Code)), e.CodeName, e.Caller,
			number(uint64(e.InheritedCode)), e.InheritedCodeName)
	}
	addColumnIfUsed(g, render.Column{Name: "uncharged", Right: true}, v.Events, (*activity.Event).IfAny)
	addColumnIfUsed(g, render.Column{Name: "event_time"}, v.Events, func(e *activity.Event) string { return e.EventTime })
	return g
}

// foundEntry is an entry that was found, in JSON.
type foundEntry struct {
	Sequence uint64 `json:"sequence"`
	Time     string `json:"time"`
	Account  string `json:"account"`
	Kind     string `json:"kind"`
	// Amount has no sign in JSON and CSV. For people it has the sign that a statement shows.
	Amount    string `json:"amount"`
	Ledger    string `json:"ledger"`
	Reference string `json:"reference"`
	Operation string `json:"operation"`
	Caller    string `json:"caller,omitempty"`
	WriteOff  bool   `json:"write_off,omitempty"`
	activity.Shortfall
}

// foundRefusal is a refused operation that was found, in JSON.
type foundRefusal struct {
	Time      string `json:"time"`
	Account   string `json:"account"`
	Reason    string `json:"reason"`
	Reference string `json:"reference"`
	Operation string `json:"operation"`
}

func viewRefusal(r *ballastv1.Refusal) foundRefusal {
	return foundRefusal{
		Time: timetext.FormatFixed(r.GetTime()), Account: r.GetResult().GetAccount(), Reason: opinfo.CodeInWords(r.GetResult().GetCode()),
		Reference: r.GetReference(), Operation: r.GetOperationId(),
	}
}

// causedRefusalOf reports whether a refusal was found for an id because it refused that id's group.
func causedRefusalOf(id string, r *ballastv1.Refusal) bool {
	return r.GetOperationId() != "" && !strings.EqualFold(r.GetOperationId(), id) && r.GetReference() != id
}

func newFindCommand(a *cli.App) *cobra.Command {
	var read readFlags
	cmd := &cobra.Command{
		Use:     "find TEXT",
		Short:   "Find an account by an operation id or a reference",
		Example: "  ballast find invoice-17",
		Args:    cli.Args("TEXT"),
	}
	cmd.RunE = a.Connected(func(ctx context.Context, c *client.Client, args []string) error {
		what, err := c.Find(ctx, args[0], read.options()...)
		if err != nil {
			return err
		}
		g := &render.Grid{Columns: []render.Column{
			{Name: "sequence", Right: true},
			{Name: "time", Time: true},
			{Name: "account"},
			kindColumn,
			{Name: "amount", Right: true},
			{Name: "ledger", Drop: 1},
			{Name: "reference", Drop: 3, Shorten: true},
			{Name: "operation", Drop: 2},
			{Name: "caller", Wide: true},
		}}
		found, accounts := []foundEntry{}, []string{}
		isListed := map[string]bool{"": true}
		leadTo := func(account string) {
			if !isListed[account] {
				accounts, isListed[account] = append(accounts, account), true
			}
		}
		for _, e := range what.Entries {
			d, account := denomination{ledger: e.GetLedger(), scale: e.GetScale()}, activity.AccountOf(e)
			leadTo(account)
			f := foundEntry{
				e.GetSequence(), timetext.FormatFixed(activity.EffectiveTime(e)), account, opinfo.KindName(e.GetKind()),
				d.format(cmp.Or(e.GetAmount(), e.GetHold().GetRemaining())), d.ledger, e.GetReference(), e.GetOperationId(), e.GetCaller(),
				e.GetWriteOff(), activity.ShortfallOf(e),
			}
			found = append(found, f)
			kind, shown := f.Kind, f.Amount
			if a.Format != render.CSV {
				kind, shown = shownKind(kind, f.WriteOff), d.format(activity.ShownUnits(e, account))
			}
			g.Add(fmt.Sprint(f.Sequence), f.Time, f.Account, kind, shown, f.Ledger, f.Reference, f.Operation, f.Caller)
		}
		addColumnIfUsed(g, render.Column{Name: "uncharged", Right: true}, found, foundEntry.IfAny)
		if account, err := c.Account(ctx, args[0], read.choice()...); err == nil {
			a.Note("%s is an account of ledger %s.", account.GetId(), account.GetLedger())
			leadTo(account.GetId())
		}
		refused := []foundRefusal{}
		for _, r := range what.Refusals {
			f := viewRefusal(r)
			leadTo(activity.AccountOfRefusal(r))
			refused = append(refused, f)
			subject := args[0]
			if causedRefusalOf(args[0], r) {
				subject = fmt.Sprintf("The group of %s did nothing: its operation %s", args[0], f.Operation)
			} else if f.Operation != "" && !strings.EqualFold(f.Operation, args[0]) {
				subject = fmt.Sprintf("Operation %s with the reference %s", f.Operation, args[0])
			}
			a.Note("%s was refused on account %s at %s UTC: %s", subject, f.Account, inSeconds(r.GetTime()), f.Reason)
		}
		totals, notes := foundTotals(ctx, c, args[0], what.Entries, read.choice())
		if len(found) > 0 || a.Format == render.JSON {
			view := map[string]any{"entries": found, "refusals": refused, "accounts": accounts, "whole": what.Whole}
			if len(totals) > 0 {
				view["totals"] = totals
			}
			if !what.HistoryBegins.IsZero() {
				view["history_begins"] = timetext.Format(what.HistoryBegins.UnixNano())
			}
			if err := a.Write(g, view); err != nil {
				return err
			}
		}
		printWarnings(a, notes)
		if !what.Whole {
			a.Note("There may be more: this member could not search all of its history. Try again, or ask another member.")
		}
		if !what.HistoryBegins.IsZero() {
			a.Note("Entries before %s have expired, and were not searched.", timetext.Words(what.HistoryBegins.UnixNano()))
		}
		for _, account := range accounts {
			a.Note("Next: ballast account activity %s", cli.ShellWord(account))
		}
		read.printAge(a)
		if len(accounts) == 0 {
			return fmt.Errorf("no account, operation id or reference matches %q", args[0])
		}
		return nil
	})
	read.addFlags(cmd.Flags())
	return cmd
}
