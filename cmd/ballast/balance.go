package main

import (
	"context"
	"slices"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/render"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func newBalanceCommand(a *cli.App) *cobra.Command {
	var read readFlags
	var when periodFlags
	var code string
	cmd := &cobra.Command{
		Use:   "balance ACCOUNT... [--at TIME]",
		Short: "Show balances, now or in the past",
		Long: "Show balances. Held money is still posted, but not available. Granted is the part of the available money that is in " +
			"grants. Restricted is credit for certain codes, which is available only with --code.",
		Example: "  ballast balance alice\n  ballast balance acme --code video\n  ballast balance alice --at 2026-01-31\n" +
			"  ballast balance alice --month 2026-11 --timezone Europe/Berlin",
		Args: cli.Args("ACCOUNT..."),
	}
	cmd.RunE = a.Connected(func(ctx context.Context, c *client.Client, ids []string) error {
		switch {
		case when.at == "" && !when.used():
			ctx, cancel := context.WithTimeout(ctx, a.Timeout)
			defer cancel()
			return showAccounts(ctx, a, c, ids, code, &read, balanceGrid)
		case code != "":
			return cli.Usagef("--code works only for the present balance.")
		case len(ids) > 1:
			return cli.Usagef("For a past balance, name one account. For several, use ballast report or ballast export accounts.")
		}
		return showPastBalance(ctx, a, c, ids[0], &when, &read)
	})
	cmd.Flags().Var(cli.NotEmpty(&when.at), "at", "the balance at this `time`, or right after the entry with this sequence number")
	cmd.Flags().Var(cli.NotEmpty(&code), "code", "show as available what a charge with this `code` could spend")
	when.addFlags(cmd.Flags(), "the balance at the end of")
	read.addFlags(cmd.Flags())
	return cmd
}

// viewAccountFor shows an account. With a code, its available balance is what a charge with that
// code could spend.
func viewAccountFor(ctx context.Context, c *client.Client, account *ballastv1.Account, code string, read *readFlags) (*accountView, error) {
	if code == "" {
		return viewAccount(account), nil
	}
	budget, err := readBudget(ctx, c, account.GetId(), code, read)
	if err != nil {
		return nil, err
	}
	v := viewAccount(budget.GetLevels()[0])
	v.Available, v.AvailableUnits = of(account).withUnits(budget.GetSpendable())
	v.Code = code
	return v, nil
}

// balanceGrid has the columns that people need most often.
func balanceGrid(accounts []*accountView) *render.Grid {
	g := &render.Grid{Columns: []render.Column{
		{Name: "account"},
		{Name: "available", Right: true},
		{Name: "posted", Right: true},
		{Name: "held", Right: true},
		{Name: "ledger"},
		{Name: "available_units", Wide: true},
		{Name: "posted_units", Wide: true},
		{Name: "held_units", Wide: true},
	}}
	for _, v := range accounts {
		available, units := v.Available, v.AvailableUnits
		if slices.Contains(v.Flags, flagSystem) {
			available, units = "", "" // a ledger's own accounts have no floor
		}
		g.Add(v.ID, available, v.Posted, v.Held, v.Ledger, units, v.PostedUnits, v.HeldUnits)
	}
	addColumnIfUsed(g, render.Column{Name: "granted", Right: true}, accounts, func(v *accountView) string { return v.Granted })
	addColumnIfUsed(g, render.Column{Name: "parent"}, accounts, func(v *accountView) string { return v.Parent })
	addColumnIfUsed(g, restrictedColumn, accounts, func(v *accountView) string { return v.Restricted })
	return g
}
