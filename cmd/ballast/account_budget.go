package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/timetext"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

func newAccountBudgetCommand(a *cli.App) *cobra.Command {
	var read readFlags
	var code string
	cmd := &cobra.Command{
		Use:     "budget ACCOUNT",
		Short:   "Show what an account can spend now, and every cap above it",
		Example: "  ballast account budget key-7\n  ballast account budget key-7 --code video",
		Args:    cli.Args("ACCOUNT"),
	}
	cmd.RunE = a.WithTimeout(func(ctx context.Context, c *client.Client, args []string) error {
		budget, err := readBudget(ctx, c, args[0], code, &read)
		if err != nil {
			return accountError(err, args[0])
		}
		d := denomination{ledger: budget.GetLedger(), scale: budget.GetScale()}
		view := &budgetView{Account: args[0], Ledger: d.ledger, Code: code, Read: read.viewIfStale()}
		view.Spendable, view.SpendableUnits = d.withUnits(budget.GetSpendable())
		for _, level := range budget.GetLevels() {
			view.Levels = append(view.Levels, viewAccount(level))
		}
		if a.Format == render.Table {
			cli.Sayf(a.Out, 2, "%s\n", view.inWords(budget.GetSpendable(), d))
		}
		return read.write(a, budgetGrid(budget.GetLevels()), view)
	})
	cmd.Flags().Var(cli.NotEmpty(&code), "code", "count the credit and the caps for this `code` too")
	read.addFlags(cmd.Flags())
	return cmd
}

// readBudget reads what a charge could spend. code is the value of --code, and may be empty.
func readBudget(ctx context.Context, c *client.Client, id, code string, read *readFlags) (*ballastv1.GetBudgetResponse, error) {
	budget, err := c.GetBudgetFor(ctx, id, code, read.options()...)
	if said, is := errors.AsType[*client.StatusError](err); is && strings.HasPrefix(said.Message, "code: ") {
		return nil, cli.Usagef("--%s", said.Message)
	}
	return budget, err
}

// budgetView is a budget in JSON. Levels has the account first and its root last.
type budgetView struct {
	Account        string         `json:"account"`
	Ledger         string         `json:"ledger"`
	Code           string         `json:"code,omitempty"`
	Spendable      string         `json:"spendable"`
	SpendableUnits string         `json:"spendable_units"`
	Levels         []*accountView `json:"levels"`
	Read           *readView      `json:"read,omitempty"`
}

// inWords says what the account can spend.
func (v *budgetView) inWords(spendable int64, d denomination) string {
	account, forCode := cli.ShellWord(v.Account), ""
	if v.Code != "" {
		forCode = " for code " + v.Code
	}
	text := fmt.Sprintf("%s can spend %s%s now.", account, v.Spendable, forCode)
	if spendable < 0 {
		text = fmt.Sprintf("%s can spend nothing%s until a debt of %s is paid.", account, forCode, d.format(-spendable))
	}
	if n := len(v.Levels); n > 0 && v.Code == "" && v.Levels[n-1].Restricted != "" {
		text += " Another " + v.Levels[n-1].Restricted + " pays only for certain codes. To count it, add --code."
	}
	return text
}

// budgetGrid has a line for everything that limits spending: caps, freezes and the root's money.
func budgetGrid(levels []*ballastv1.Account) *render.Grid {
	type line struct{ account, limit, used, room, resetsAt, timezone, alert, extra, only string }
	var lines []line
	for _, level := range levels {
		d, v := of(level), viewAccount(level)
		stop := "frozen"
		if level.GetSuspended() {
			stop = "suspended"
		}
		for _, flag := range []string{"closed", stop} {
			if slices.Contains(v.Flags, flag) {
				lines = append(lines, line{account: v.ID, limit: flag, room: d.format(0)})
			}
		}
		for _, list := range activity.CapLists(level) {
			only := strings.Join(list.GetOnly(), ",")
			for _, use := range list.GetCalendarCaps() {
				c, room := viewCalendarCap(use, d), d.format(max(0, activity.Allowed(use)-use.GetUsed()))
				alert := limits.FormatAlerts(activity.AlertsOf(use.GetCap()))
				if activity.ResetsAt(use) == 0 {
					c.ResetsAt, c.Timezone = "", ""
				}
				lines = append(lines, line{v.ID, c.Limit + "/" + c.Period, c.Used, room, c.ResetsAt, c.Timezone, alert, c.Extra, only})
			}
			for _, use := range list.GetCaps() {
				c, room := viewCap(use, d), d.format(max(0, use.GetCap().GetLimit()-use.GetCounted()))
				lines = append(lines, line{account: v.ID, limit: c.Limit + "/" + shortWindows(c.Window), used: c.Counted, room: room, only: only})
			}
		}
		if level.GetParent() == "" {
			lines = append(lines, line{account: v.ID, limit: "available", room: v.Available})
			if v.Restricted != "" {
				lines = append(lines, line{account: v.ID, limit: "restricted", room: v.Restricted})
			}
		}
	}
	g := &render.Grid{Columns: []render.Column{
		{Name: "account"},
		{Name: "limit"},
		{Name: "used", Right: true},
		{Name: "room", Right: true},
		{Name: "resets_at", Time: true},
		{Name: "timezone", Drop: 2},
		{Name: "alert", Right: true, Drop: 1},
	}}
	for _, l := range lines {
		g.Add(l.account, l.limit, l.used, l.room, l.resetsAt, l.timezone, l.alert)
	}
	addColumnIfUsed(g, render.Column{Name: "extra", Right: true}, lines, func(l line) string { return l.extra })
	addColumnIfUsed(g, render.Column{Name: "only"}, lines, func(l line) string { return l.only })
	return g
}

// capListView is an account's caps for a set of codes, in JSON.
type capListView struct {
	Only         []string          `json:"only"`
	Caps         []capView         `json:"caps,omitempty"`
	CalendarCaps []calendarCapView `json:"calendar_caps,omitempty"`
}

func viewCapList(list *ballastv1.CodeCaps, d denomination) capListView {
	v := capListView{Only: list.GetOnly()}
	for _, use := range list.GetCaps() {
		v.Caps = append(v.Caps, viewCap(use, d))
	}
	for _, use := range list.GetCalendarCaps() {
		v.CalendarCaps = append(v.CalendarCaps, viewCalendarCap(use, d))
	}
	return v
}

// inWords returns each cap with its use, such as "2.00 of 5.00/day for video".
func (v *capListView) inWords() (caps []string) {
	for _, c := range v.Caps {
		caps = append(caps, c.Counted+" of "+c.Limit+"/"+c.Window+activity.ForCodes(v.Only))
	}
	for _, c := range v.CalendarCaps {
		text := c.Used + " of " + c.Limit + "/" + c.Period
		if c.Extra != "" {
			text += " + " + c.Extra
		}
		caps = append(caps, text+activity.ForCodes(v.Only))
	}
	return caps
}

// capView is a velocity cap in JSON.
type capView struct {
	Window       string `json:"window"`
	Limit        string `json:"limit"`
	LimitUnits   string `json:"limit_units"`
	Counted      string `json:"counted"`
	CountedUnits string `json:"counted_units"`
}

func viewCap(use *ballastv1.CapUse, d denomination) capView {
	v := capView{Window: time.Duration(use.GetCap().GetWindow()).String()}
	v.Limit, v.LimitUnits = d.withUnits(use.GetCap().GetLimit())
	v.Counted, v.CountedUnits = d.withUnits(use.GetCounted())
	return v
}

// calendarCapView is a calendar cap with its present window in JSON.
type calendarCapView struct {
	Period       string `json:"period"`
	Limit        string `json:"limit"`
	LimitUnits   string `json:"limit_units"`
	Used         string `json:"used"`
	UsedUnits    string `json:"used_units"`
	Timezone     string `json:"timezone"`
	From         string `json:"from,omitempty"`
	AlertPercent uint32 `json:"alert_percent,omitempty"`
	StartedAt    string `json:"started_at"`
	ResetsAt     string `json:"resets_at"`
	// Alerts has all shares if there are several. Extra is room for the present window.
	Alerts     []uint32 `json:"alerts,omitempty"`
	Extra      string   `json:"extra,omitempty"`
	ExtraUnits string   `json:"extra_units,omitempty"`
}

func viewCalendarCap(use *ballastv1.CalendarCapUse, d denomination) calendarCapView {
	c := use.GetCap()
	v := calendarCapView{
		Period: c.GetPeriod(), Timezone: cmp.Or(c.GetTimezone(), "UTC"), From: c.GetFrom(), AlertPercent: c.GetAlertPercent(),
		StartedAt: timetext.Format(use.GetStartedAt()), ResetsAt: timetext.Format(use.GetResetsAt()), Alerts: c.GetAlerts(),
	}
	v.Limit, v.LimitUnits = d.withUnits(c.GetLimit())
	v.Used, v.UsedUnits = d.withUnits(use.GetUsed())
	if use.GetExtra() != 0 {
		v.Extra, v.ExtraUnits = d.withUnits(use.GetExtra())
	}
	return v
}

func newAccountChildrenCommand(a *cli.App) *cobra.Command {
	var read readFlags
	cmd := &cobra.Command{
		Use:     "children ACCOUNT",
		Short:   "List the accounts directly below an account",
		Example: "  ballast account children acme",
		Args:    cli.Args("ACCOUNT"),
	}
	cmd.RunE = a.Connected(func(ctx context.Context, c *client.Client, args []string) error {
		list := &accountList{Accounts: []*accountView{}}
		for child, err := range c.ListChildren(ctx, args[0], read.options()...) {
			if err != nil {
				return accountError(err, args[0])
			}
			list.Accounts = append(list.Accounts, viewAccount(child))
		}
		list.Read = read.viewIfStale()
		return read.write(a, list.grid(), list)
	})
	read.addFlags(cmd.Flags())
	return cmd
}
