package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/exporter"
	"github.com/ballastdb/ballast/cmd/ballast/internal/timetext"
	"github.com/ballastdb/ballast/internal/activity"
	"github.com/ballastdb/ballast/internal/render"
)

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
}

// foundRefusal is a refused operation that was found, in JSON.
type foundRefusal struct {
	Time      string `json:"time"`
	Account   string `json:"account"`
	Reason    string `json:"reason"`
	Reference string `json:"reference"`
	Operation string `json:"operation"`
}

func newFindCommand(a *app) *cobra.Command {
	var read reading
	cmd := &cobra.Command{
		Use:     "find TEXT",
		Short:   "Find an account by an operation id or a reference",
		Example: "  ballast find invoice-17",
		Args:    args("TEXT"),
	}
	cmd.RunE = a.bounded(func(ctx context.Context, c *client.Client, args []string) error {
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
		}}
		found, accounts := []foundEntry{}, []string{}
		leadTo := func(account string) {
			if account != "" && !slices.Contains(accounts, account) {
				accounts = append(accounts, account)
			}
		}
		for _, e := range what.Entries {
			d, account := denomination{ledger: e.GetLedger(), scale: e.GetScale()}, activity.AccountOf(e)
			leadTo(account)
			f := foundEntry{e.GetSequence(), timetext.FormatFixed(e.GetLogTime()), account, exporter.KindName(e.GetKind()), d.format(cmp.Or(e.GetAmount(), e.GetHold().GetRemaining())), d.ledger, e.GetReference(), e.GetOperationId()}
			found = append(found, f)
			shown := f.Amount
			if a.format != render.CSV && account == e.GetDebitAccount() {
				shown = "-" + shown
			}
			g.Add(fmt.Sprint(f.Sequence), f.Time, f.Account, f.Kind, shown, f.Ledger, f.Reference, f.Operation)
		}
		if account, err := c.Account(ctx, args[0], read.choice()...); err == nil {
			a.note("%s is an account of ledger %s.", account.GetId(), account.GetLedger())
			leadTo(account.GetId())
		}
		refused := []foundRefusal{}
		for _, r := range what.Refusals {
			result := r.GetResult()
			leadTo(result.GetAccount())
			f := foundRefusal{timetext.FormatFixed(r.GetTime()), result.GetAccount(), reasonInWords(result.GetCode()), r.GetReference(), r.GetOperationId()}
			refused = append(refused, f)
			a.note("%s was refused on account %s at %s UTC: %s", args[0], f.Account, inSeconds(r.GetTime()), f.Reason)
		}
		if len(found) > 0 || a.format == render.JSON {
			if err := a.write(g, map[string]any{"entries": found, "refusals": refused, "accounts": accounts, "whole": what.Whole}); err != nil {
				return err
			}
		}
		if !what.Whole {
			a.note("This member could not search all of its history. Ask again, or another member.")
		}
		for _, account := range accounts {
			a.note("Next: ballast account activity %s", shellWord(account))
		}
		read.tell(a)
		if len(accounts) == 0 {
			return fmt.Errorf("no account, operation id or reference is %q", args[0])
		}
		return nil
	})
	read.addFlags(cmd.Flags())
	return cmd
}
