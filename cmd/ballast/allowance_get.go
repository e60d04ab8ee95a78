package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/timetext"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func newAllowanceGetCommand(a *cli.App) *cobra.Command {
	var read readFlags
	var name string
	cmd := &cobra.Command{
		Use:     "get ACCOUNT",
		Short:   "Show an account's allowance and its present period",
		Example: "  ballast allowance get alice",
		Args:    cli.Args("ACCOUNT"),
	}
	cmd.RunE = a.WithTimeout(func(ctx context.Context, c *client.Client, args []string) error {
		r, err := c.GetNamedAllowance(ctx, args[0], name, read.options()...)
		if errors.Is(err, client.ErrNoAllowance) {
			return noAllowance(ctx, c, args[0], name)
		}
		if err != nil {
			return err
		}
		view := viewAllowance(r)
		view.Read = read.viewIfStale()
		return read.write(a, view.grid(), view)
	})
	cmd.Flags().Var(cli.NotEmpty(&name), "name", nameHelp)
	read.addFlags(cmd.Flags())
	return cmd
}

// allowanceList is an account's allowances in JSON.
type allowanceList struct {
	Account    string           `json:"account"`
	Allowances []*allowanceView `json:"allowances"`
	Read       *readView        `json:"read,omitempty"`
}

func newAllowanceListCommand(a *cli.App) *cobra.Command {
	var read readFlags
	cmd := &cobra.Command{
		Use:     "list ACCOUNT",
		Short:   "List an account's allowances, and what was spent of each",
		Example: "  ballast allowance list acme",
		Args:    cli.Args("ACCOUNT"),
	}
	cmd.RunE = a.WithTimeout(func(ctx context.Context, c *client.Client, args []string) error {
		all, err := c.ListAllowances(ctx, args[0], read.options()...)
		if err != nil {
			return accountError(err, args[0])
		}
		list := &allowanceList{Account: args[0], Allowances: []*allowanceView{}, Read: read.viewIfStale()}
		g := &render.Grid{Columns: []render.Column{
			{Name: "name"},
			{Name: "on", Drop: 2},
			{Name: "amount", Right: true},
			{Name: "every"},
			{Name: "only"},
			{Name: "credit", Right: true, Drop: 1},
			{Name: "spent", Right: true},
			{Name: "renews_at", Time: true},
		}}
		for _, r := range all {
			v := viewAllowance(r)
			list.Allowances = append(list.Allowances, v)
			g.Add(v.Name, strconv.FormatBool(v.On), v.Amount, v.Every, strings.Join(v.Only, ","), v.Credit, v.Spent, v.RenewsAt)
		}
		return read.write(a, g, list)
	})
	read.addFlags(cmd.Flags())
	return cmd
}

// noAllowance says why an account has no allowance with a name.
func noAllowance(ctx context.Context, c *client.Client, id, name string) error {
	account, err := c.Account(ctx, id, client.Stale())
	switch {
	case err != nil:
		return accountError(err, id)
	case account.GetParent() != "":
		return fmt.Errorf("account %q has no allowance. %s", id, askTheRoot(id))
	}
	if others, _ := c.ListAllowances(ctx, id, client.Stale()); len(others) > 0 {
		which := "without a name"
		if name != "" {
			which = fmt.Sprintf("named %q", name)
		}
		return fmt.Errorf("account %q has no allowance %s. To see the others: ballast allowance list %s", id, which, cli.ShellWord(id))
	}
	return fmt.Errorf("account %q has no allowance; set one with: ballast allowance set", id)
}

// askTheRoot says where the money of an account with a parent is.
func askTheRoot(id string) string {
	return "It spends the money of its root account. The root is in the last line of: ballast account budget " + cli.ShellWord(id)
}

// allowanceView is an allowance in JSON.
type allowanceView struct {
	Account       string `json:"account"`
	Ledger        string `json:"ledger"`
	On            bool   `json:"on"`
	Amount        string `json:"amount"`
	AmountUnits   string `json:"amount_units"`
	Every         string `json:"every"`
	From          string `json:"from"`
	Timezone      string `json:"timezone"`
	Rollover      string `json:"rollover"`
	RolloverUnits string `json:"rollover_units"`
	Times         uint32 `json:"times"`
	Priority      uint32 `json:"priority"`
	Free          bool   `json:"free"`
	priceView
	allowanceExtrasView
	periodUseView
	// Period is the number of the present period, from 1. It is 0 if none is running.
	Period    uint32 `json:"period"`
	StartedAt string `json:"started_at,omitempty"`
	EndsAt    string `json:"ends_at,omitempty"`
	RenewsAt  string `json:"renews_at,omitempty"`
	// CutByCeiling means that the ceiling left no room for all of the present period's grant.
	CutByCeiling bool      `json:"cut_by_ceiling,omitempty"`
	Read         *readView `json:"read,omitempty"`
}

func viewAllowance(r *ballastv1.GetAllowanceResponse) *allowanceView {
	t, d := r.GetAllowance(), denomination{ledger: r.GetLedger(), scale: r.GetScale()}
	v := &allowanceView{
		Account: t.GetAccount(), Ledger: d.ledger, On: !t.GetOff(), Every: t.GetEvery(), From: t.GetFrom(),
		Timezone: cmp.Or(t.GetTimezone(), "UTC"), Times: t.GetTimes(), Priority: t.GetPriority(), Free: t.GetFree(), Period: r.GetPeriod(),
		StartedAt: timetext.Format(r.GetStartedAt()), EndsAt: timetext.Format(r.GetEndsAt()), RenewsAt: timetext.Format(r.GetRenewsAt()),
	}
	v.CutByCeiling = r.GetCutByCeiling()
	v.allowanceExtrasView = viewAllowanceExtras(t)
	v.periodUseView = viewPeriodUse(r.GetCredit(), r.GetSpent(), d)
	v.priceView = viewPrice(t.GetPrice(), t.GetCurrency(), d)
	v.Amount, v.AmountUnits = d.withUnits(t.GetAmount())
	v.Rollover, v.RolloverUnits = d.withUnits(t.GetRollover())
	return v
}

func (v *allowanceView) grid() *render.Grid {
	fields := []string{
		"account", v.Account, "on", strconv.FormatBool(v.On), "amount", v.Amount, "every", v.Every, "from", v.From, "timezone", v.Timezone,
		"rollover", v.Rollover, "times", emptyIfZero(v.Times), "priority", fmt.Sprint(v.Priority), "free", strconv.FormatBool(v.Free),
		"period", emptyIfZero(v.Period), "started_at", v.StartedAt, "ends_at", v.EndsAt, "renews_at", v.RenewsAt,
	}
	if v.CutByCeiling {
		fields = append(fields, "cut_by_ceiling", "true")
	}
	fields = appendUsed(fields, "name", v.Name, "only", strings.Join(v.Only, ","), "alert", limits.FormatAlerts(v.Alerts))
	return fieldGrid(append(fields, v.fields()...)...)
}

func emptyIfZero(n uint32) string {
	if n == 0 {
		return ""
	}
	return fmt.Sprint(n)
}
