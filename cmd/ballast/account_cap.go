package main

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/quantity"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

const accountCapHelp = `Limit how much an account and those below it can spend. /day, /week, /month and /year follow the calendar. A
length such as /24h or /30d rolls. An account has at most four caps, two of them rolling.

Name all caps that the account is to have. A calendar cap keeps its count, and the terms that you do not give.`

// capFlags are the terms of the calendar caps on a command line.
type capFlags struct {
	timezone, from, alert string
	replace, off          bool
}

var calendarFlags = []string{"timezone", "from", "alert"}

func newAccountCapCommand(a *app) *cobra.Command {
	var flags operationFlags
	var terms capFlags
	cmd := &cobra.Command{
		Use:     "cap ACCOUNT AMOUNT/TIME... | --off",
		Short:   "Limit how much can be spent per hour, day or month",
		Long:    accountCapHelp,
		Example: "  ballast account cap key-7 10.00/day 200.00/month --timezone Asia/Tokyo\n  ballast account cap alice 100.00/1h 500.00/24h",
		Args:    args("ACCOUNT", "[AMOUNT/TIME...]"),
	}
	cmd.RunE = a.withTimeout(func(ctx context.Context, c *client.Client, args []string) error {
		if err := cmp.Or(onOrOff(args[1:], terms.off, "AMOUNT/TIME", "100.00/1h"), excludes(cmd.Flags(), "off", calendarFlags...)); err != nil {
			return err
		}
		account, err := c.Account(ctx, args[0])
		if err != nil {
			return accountError(err, args[0])
		}
		d := of(account)
		if first := flags.firstEntry(ctx, c); first != nil {
			account.CalendarCaps = nil
			for _, one := range first.GetCalendarCaps() {
				account.CalendarCaps = append(account.CalendarCaps, &ballastv1.CalendarCapUse{Cap: one})
			}
		}
		if terms.off || terms.replace {
			account.Caps, account.CalendarCaps = nil, nil
		}
		caps, err := terms.read(cmd.Flags(), args[1:], account)
		if err != nil {
			return err
		}
		if lost := unnamedCaps(account, caps); len(lost) > 0 && !flags.isRepeat(ctx, c) {
			return usagef("Nothing was changed. Account %q also has %s. Name that too to keep it, or add --replace to remove it.",
				args[0], strings.Join(lost, " "))
		}
		return a.applyAndSubmit(ctx, c, &flags, client.NewSetCaps(args[0], caps), d)
	})
	cmd.Flags().StringVar(&terms.timezone, "timezone", "", timezoneHelp)
	cmd.Flags().StringVar(&terms.from, "from", "", "`date` on which a window begins: with 2027-01-17, months begin on the 17th")
	cmd.Flags().StringVar(&terms.alert, "alert", "", "write an entry when this `share` of a calendar cap is used, such as 80%")
	cmd.Flags().BoolVar(&terms.replace, "replace", false, "remove the caps and terms that you do not name")
	cmd.Flags().BoolVar(&terms.off, "off", false, "remove all caps")
	flags.addFlags(cmd.Flags())
	markRare(cmd.Flags(), "docs/reference/cli.md", "code", "event-time", "reference", "retry-refused")
	return cmd
}

// read parses caps such as 10.00/day and 100.00/1h.
func (f *capFlags) read(flags *pflag.FlagSet, texts []string, account *ballastv1.Account) (caps client.Caps, err error) {
	for _, text := range texts {
		amount, per, _ := strings.Cut(text, "/")
		period := client.Period(per)
		window, notRolling := quantity.ParseDuration(per)
		if notRolling != nil && !slices.Contains([]client.Period{client.Day, client.Week, client.Month, client.Year}, period) {
			return caps, usagef("cap %q: write an amount and a time, such as 100.00/1h, 500.00/7d or 10.00/day (week, month, year)", text)
		}
		limit, err := of(account).parse("cap", amount)
		if err != nil {
			return caps, err
		}
		if notRolling == nil {
			caps.Rolling = append(caps.Rolling, client.Cap{Window: window, Limit: limit})
			continue
		}
		one, err := f.calendarCap(flags, period, account)
		if err != nil {
			return caps, err
		}
		one.Limit = limit
		caps.Calendar = append(caps.Calendar, one)
	}
	if i := slices.IndexFunc(calendarFlags, flags.Changed); i >= 0 && len(caps.Calendar) == 0 {
		return caps, usagef("--%s is for caps by the calendar, such as 10.00/day; a cap such as 10.00/24h rolls", calendarFlags[i])
	}
	return caps, nil
}

// calendarCap returns the terms of the cap for a period: those of the flags, or else those that the
// account's cap for that period has. A cap for a new period gets the zone of the others.
func (f *capFlags) calendarCap(flags *pflag.FlagSet, period client.Period, account *ballastv1.Account) (client.CalendarCap, error) {
	present := &ballastv1.CalendarCap{}
	for _, use := range account.GetCalendarCaps() {
		if use.GetCap().GetPeriod() == string(period) {
			present = use.GetCap()
			break
		}
		present.Timezone = use.GetCap().GetTimezone()
	}
	percent, err := strconv.ParseUint(strings.TrimSuffix(f.alert, "%"), 10, 32)
	if flags.Changed("alert") && (err != nil || percent > 100) {
		return client.CalendarCap{}, usagef("--alert %q: write a whole share from 1%% to 100%%, or 0 for no alert", f.alert)
	}
	// The defaults are spelled out, because the cluster would keep what --replace removes.
	return client.CalendarCap{
		Period:       period,
		Timezone:     cmp.Or(givenOr(flags, "timezone", f.timezone, present.GetTimezone()), "UTC"),
		From:         cmp.Or(givenOr(flags, "from", f.from, present.GetFrom()), client.DefaultFrom),
		AlertPercent: givenOr(flags, "alert", uint32(percent), present.GetAlertPercent()),
	}, nil
}

// unnamedCaps returns the caps that an account would lose by mistake. New rolling caps are meant to
// replace the old rolling ones.
func unnamedCaps(account *ballastv1.Account, caps client.Caps) (lost []string) {
	d := of(account)
	for _, use := range account.GetCalendarCaps() {
		period := use.GetCap().GetPeriod()
		if !slices.ContainsFunc(caps.Calendar, func(c client.CalendarCap) bool { return string(c.Period) == period }) {
			lost = append(lost, d.format(use.GetCap().GetLimit())+"/"+period)
		}
	}
	if len(caps.Rolling) == 0 {
		for _, use := range account.GetCaps() {
			lost = append(lost, d.format(use.GetCap().GetLimit())+"/"+quantity.Duration(time.Duration(use.GetCap().GetWindow())))
		}
	}
	return lost
}
