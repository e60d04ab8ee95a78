package main

import (
	"cmp"
	"time"

	"github.com/spf13/pflag"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/quantity"
	"github.com/ballastdb/ballast/internal/timetext"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// This file has the flags and the views of the terms that few grants and allowances have.

const (
	onlyHelp = "pay only for these `codes`, such as image,video"
	nameHelp = "`name` of the allowance, if the account has several"
)

// appendOnly appends the option for --only, if that was given.
func appendOnly(options []client.OpOption, text string) ([]client.OpOption, error) {
	if text == "" {
		return options, nil
	}
	codes, err := limits.ParseOnly(text)
	if err != nil {
		return nil, cli.Usagef("--only: %v", err)
	}
	return append(options, client.WithOnly(codes...)), nil
}

type grantExtraFlags struct{ only, starts, warn string }

func (f *grantExtraFlags) addFlags(flags *pflag.FlagSet) {
	flags.Var(cli.NotEmpty(&f.only), "only", onlyHelp)
	flags.Var(cli.NotEmpty(&f.starts), "starts", "`time` at which it begins; a duration in --expires counts from then (default: now)")
	flags.Var(cli.NotEmpty(&f.warn), "warn", "write an entry this `duration` before it ends, if something is left")
}

func (f *grantExtraFlags) options() (options []client.OpOption, err error) {
	if f.starts != "" {
		at, err := timetext.Parse(f.starts)
		if err != nil {
			return nil, cli.Usagef("--starts: %v", err)
		}
		options = append(options, client.WithStart(at))
	}
	if f.warn != "" {
		before, err := quantity.ParseDuration(f.warn)
		if err != nil || before <= 0 {
			return nil, cli.Usagef("--warn %q: write a duration above 0, such as 7d", f.warn)
		}
		options = append(options, client.WithWarning(before))
	}
	return appendOnly(options, f.only)
}

// allowanceExtraFlags are terms that the cluster keeps unless they are given, and the name.
type allowanceExtraFlags struct {
	name, only, alerts string
	allCodes, prorate  bool
}

func (f *allowanceExtraFlags) addFlags(flags *pflag.FlagSet) {
	flags.BoolVar(&f.prorate, "prorate", false, "apply AMOUNT to the rest of the present period")
	flags.Var(cli.NotEmpty(&f.name), "name", nameHelp)
	flags.Var(cli.NotEmpty(&f.only), "only", onlyHelp)
	flags.BoolVar(&f.allCodes, "all-codes", false, "remove --only")
	flags.Var(cli.NotEmpty(&f.alerts), "alert", "alert at these `shares`, such as 50%,80%; 0: none")
}

func (f *allowanceExtraFlags) options(flags *pflag.FlagSet) ([]client.OpOption, error) {
	if err := cmp.Or(cli.Excludes(flags, "prorate", "now"), cli.Excludes(flags, "all-codes", "only")); err != nil {
		return nil, err
	}
	options := []client.OpOption{
		optionIf(f.name != "", client.WithAllowanceName(f.name)), optionIf(f.prorate, client.WithProrate()),
		optionIf(f.allCodes, client.WithOnly()),
	}
	if f.alerts != "" {
		levels, err := limits.ParseAlerts(f.alerts)
		if err != nil {
			return nil, cli.Usagef("--alert: %v", err)
		}
		options = append(options, client.WithAlerts(levels...))
	}
	return appendOnly(options, f.only)
}

// grantExtrasView is these terms of a grant in JSON.
type grantExtrasView struct {
	Only     []string `json:"only,omitempty"`
	StartsAt string   `json:"starts_at,omitempty"`
	// Waiting is what the grant will bring when it starts.
	Waiting      string `json:"waiting,omitempty"`
	WaitingUnits string `json:"waiting_units,omitempty"`
	Warn         string `json:"warn,omitempty"`
	// Allowance is the name of the allowance that made the grant.
	Allowance string `json:"allowance,omitempty"`
}

// grantExtras is what a grant's record has in common with an entry's grant.
type grantExtras interface {
	GetOnly() []string
	GetStartsAt() int64
	GetWaiting() int64
	GetWarn() int64
	GetAllowance() string
}

func viewGrantExtras(g grantExtras, d denomination) grantExtrasView {
	v := grantExtrasView{Only: g.GetOnly(), StartsAt: timetext.Format(g.GetStartsAt()), Allowance: g.GetAllowance()}
	v.Waiting, v.WaitingUnits = d.unlessZero(g.GetWaiting())
	if g.GetWarn() != 0 {
		v.Warn = quantity.Duration(time.Duration(g.GetWarn()))
	}
	return v
}

// allowanceExtrasView is these terms of an allowance in JSON.
type allowanceExtrasView struct {
	Name   string   `json:"name,omitempty"`
	Only   []string `json:"only,omitempty"`
	Alerts []uint32 `json:"alerts,omitempty"`
}

func viewAllowanceExtras(a *ballastv1.SetAllowance) allowanceExtrasView {
	return allowanceExtrasView{Name: a.GetName(), Only: a.GetOnly(), Alerts: a.GetAlerts()}
}

// periodUseView is how much was spent of the credit for an allowance's period, in JSON.
type periodUseView struct {
	Credit      string `json:"credit,omitempty"`
	CreditUnits string `json:"credit_units,omitempty"`
	Spent       string `json:"spent,omitempty"`
	SpentUnits  string `json:"spent_units,omitempty"`
}

func viewPeriodUse(credit, spent int64, d denomination) (v periodUseView) {
	if credit != 0 {
		v.Credit, v.CreditUnits = d.withUnits(credit)
		v.Spent, v.SpentUnits = d.withUnits(spent)
	}
	return v
}

// appendUsed appends those pairs of a field's name and value that have a value.
func appendUsed(fields []string, pairs ...string) []string {
	for i := 0; i < len(pairs); i += 2 {
		if pairs[i+1] != "" {
			fields = append(fields, pairs[i], pairs[i+1])
		}
	}
	return fields
}
