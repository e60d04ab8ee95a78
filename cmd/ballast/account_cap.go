package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/quantity"
	"github.com/ballastdb/ballast/internal/render"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

const accountCapHelp = `Limit how much an account and those below it can spend. /day, /week, /month and /year follow the calendar.
/total counts from when it is set, and never resets. A length such as /24h or /30d rolls, and /1m is a minute.
A list has at most four caps, two of them rolling. An account has one list for all charges, one for each set of codes, and eight
caps in all.

The list keeps the caps and terms that you do not give, unless you add --replace. A cap keeps its count if its window stays.`

// capFlags are the terms of the caps on a command line.
type capFlags struct {
	timezone, from, alert, only, extra, used string
	replace, off                             bool
	// codes are those of only. check sets them.
	codes []string
}

var calendarFlags = []string{"timezone", "from", "alert"}

var calendarPeriods = []client.Period{client.Day, client.Week, client.Month, client.Year, client.Total}

func newAccountCapCommand(a *cli.App) *accountChange {
	var terms capFlags
	cmd := newAccountChange(a, &cobra.Command{
		Use:   "cap ACCOUNT AMOUNT/TIME... | --extra AMOUNT/TIME | --off",
		Short: "Limit how much can be spent per day, per month or in total",
		Long:  accountCapHelp,
		Example: "  ballast account cap key-7 10.00/day 200.00/month --timezone Asia/Tokyo\n" +
			"  ballast account cap key-7 200.00/total --alert 80%\n" +
			"  ballast account cap key-7 5.00/1h --only gpt-4",
		Args: cli.Args("ACCOUNT", "[AMOUNT/TIME...]"),
	})
	cmd.PreRunE = func(_ *cobra.Command, args []string) error { return terms.check(cmd.Flags(), args[1:]) }
	cmd.build = func(ctx context.Context, c *client.Client, t target) (*ballastv1.Operation, error) {
		return terms.operation(ctx, c, cmd.Flags(), t)
	}
	cmd.RunE = a.WithTimeout(func(ctx context.Context, c *client.Client, args []string) error {
		account, err := c.Account(ctx, args[0])
		if err != nil {
			return accountError(err, args[0])
		}
		list, err := terms.listOf(ctx, c, account)
		if err != nil {
			return err
		}
		only, t := terms.codes, target{account: account, args: args, first: cmd.firstEntry(ctx, c)}
		if terms.off && list == nil && !cmd.isRepeat(ctx, c) {
			return noCapList(account, only)
		}
		var kept []string
		if terms.off || terms.replace || terms.extra != "" {
			_, err = cmd.submit(ctx, a, c, t)
		} else {
			kept, err = terms.add(ctx, a, c, cmd, t, capsOf(list, t.first))
		}
		if err != nil {
			return err
		}
		tellMinutes(a, args[1:])
		switch {
		case a.Format != render.Table:
		case len(kept) > 0:
			a.Note("Account %q also has %s%s. To keep only the caps that you name, add --replace.",
				args[0], strings.Join(kept, " "), activity.ForCodes(only))
		case terms.off && only == nil && len(account.GetCodeCaps()) > 0:
			a.Note("Account %q keeps its caps for codes. To remove those caps, add --only with their codes.", args[0])
		}
		return err
	})
	cmd.Flags().StringVar(&terms.timezone, "timezone", "", timezoneHelp)
	cmd.Flags().StringVar(&terms.from, "from", "", "`date` on which a window begins: with 2027-01-17, months begin on the 17th")
	cmd.Flags().StringVar(&terms.alert, "alert", "", "write an entry at these `shares` of a calendar cap, such as 50%,80%,100%")
	cmd.Flags().StringVar(&terms.only, "only", "", "the list of caps that count only these `codes`, such as image,video")
	cmd.Flags().Var(cli.NotEmpty(&terms.extra), "extra", "add `room` until a calendar cap resets, such as 50.00/month")
	cmd.Flags().Var(cli.NotEmpty(&terms.used), "already-used", "start the named caps afresh, with this `amount` as used")
	cmd.Flags().BoolVar(&terms.replace, "replace", false, "remove the caps and terms that you do not name")
	cmd.Flags().BoolVar(&terms.off, "off", false, "remove all caps of the list")
	cli.MarkRare(cmd.Flags(), "docs/reference/cli.md", "already-used", "code", "event-time", "reference", "retry-refused")
	return cmd
}

// tellMinutes points out a cap such as 10.00/1m, because people write that for a month.
func tellMinutes(a *cli.App, caps []string) {
	for _, text := range caps {
		amount, per, _ := strings.Cut(text, "/")
		if _, err := strconv.ParseUint(strings.TrimSuffix(per, "m"), 10, 64); err == nil && a.Format != render.JSON {
			a.Note("In %s, m means minutes. For a cap per month, write %s/month and add --replace.", text, amount)
		}
	}
}

// noCapList is the error for a set of codes that has no list of caps.
func noCapList(account *ballastv1.Account, only []string) error {
	var lists []string
	for _, list := range account.GetCodeCaps() {
		lists = append(lists, "--only "+strings.Join(list.GetOnly(), ","))
	}
	if lists == nil {
		return fmt.Errorf("account %q has no caps for certain codes, so nothing was changed", account.GetId())
	}
	return fmt.Errorf("account %q has no list of caps for exactly the codes %s, so nothing was changed. The account's lists are: %s",
		account.GetId(), strings.Join(only, ","), strings.Join(lists, "; "))
}

// check checks that the flags go together, and reads the codes of --only.
func (f *capFlags) check(flags *pflag.FlagSet, texts []string) (err error) {
	if flags.Changed("only") {
		if f.codes, err = limits.ParseOnly(f.only); err != nil {
			return cli.Usagef("--only %q: %v", f.only, err)
		}
	}
	switch {
	case f.extra == "":
		return cmp.Or(onOrOff(texts, f.off, "AMOUNT/TIME", "100.00/1h"),
			cli.Excludes(flags, "off", append([]string{"already-used"}, calendarFlags...)...))
	case len(texts) > 0:
		return cli.Usagef("--extra only raises an existing cap. Set %s in a separate command.", texts[0])
	}
	return cli.Excludes(flags, "extra", append([]string{"off", "replace", "already-used"}, calendarFlags...)...)
}

// listOf returns the account's list of caps for the codes of --only, or nil.
func (f *capFlags) listOf(ctx context.Context, c *client.Client, account *ballastv1.Account) (*ballastv1.CodeCaps, error) {
	list, err := c.CapsFor(ctx, account, f.codes)
	if errors.Is(err, client.ErrInvalid) {
		return nil, cli.Usagef("--only: %s. To see the names: ballast code list", codeProblem(err))
	}
	return list, err
}

// operation returns the operation that the flags ask for. Only with --replace does it depend on the
// account's present caps.
func (f *capFlags) operation(ctx context.Context, c *client.Client, flags *pflag.FlagSet, t target) (_ *ballastv1.Operation, err error) {
	if f.extra != "" {
		extra, err := f.readExtra(f.codes, of(t.account))
		return client.NewAddExtra(t.args[0], extra), err
	}
	var list *ballastv1.CodeCaps
	if f.replace {
		if list, err = f.listOf(ctx, c, t.account); err != nil {
			return nil, err
		}
	}
	named, err := f.read(flags, t, capsOf(list, t.first))
	if err != nil {
		return nil, err
	}
	if f.off || f.replace {
		return f.withUsed(client.NewSetCaps(t.args[0], named, optionIf(f.replace, client.WithReplace())), t)
	}
	return f.withUsed(mergeCapsOf(t.args[0], named, flags), t)
}

// withUsed adds the count of --already-used to an operation that names caps.
func (f *capFlags) withUsed(op *ballastv1.Operation, t target) (*ballastv1.Operation, error) {
	if f.used == "" {
		return op, nil
	}
	used, err := of(t.account).parse("--already-used", f.used)
	client.WithAlreadyUsed(used)(op)
	return op, err
}

func (f *capFlags) readExtra(only []string, d denomination) (extra client.Extra, err error) {
	amount, per, _ := strings.Cut(f.extra, "/")
	if extra.Period, extra.Only = client.Period(per), only; !slices.Contains(calendarPeriods, extra.Period) {
		return extra, cli.Usagef("--extra %q: write an amount and the period of a calendar cap, such as 50.00/month "+
			"(or /day, /week, /year, /total)", f.extra)
	}
	if extra.Amount, err = d.parse("--extra", amount); err == nil && extra.Amount == 0 {
		err = cli.Usagef("--extra %q adds nothing. To undo an earlier --extra, give a negative amount.", f.extra)
	}
	return extra, err
}

// add sets the named caps of a list, and returns in words the present ones that it keeps.
func (f *capFlags) add(
	ctx context.Context, a *cli.App, c *client.Client, cmd *accountChange, t target, present client.Caps,
) (kept []string, _ error) {
	id, account := t.args[0], t.account
	named, err := f.read(cmd.Flags(), t, present)
	if err != nil {
		return nil, err
	}
	caps, kept := mergeCaps(present, named, of(account))
	if len(kept) > 0 && (len(caps.Rolling) > limits.Caps || len(caps.Rolling)+len(caps.Calendar) > limits.AllCaps) {
		return nil, cli.Usagef("Nothing was changed. Account %q also has %s, and the limit is four caps, of which at most two can be "+
			"rolling. List all the caps that you want, and add --replace.", id, strings.Join(kept, " "))
	}
	caps.Only = named.Only
	merge, err := f.withUsed(mergeCapsOf(id, named, cmd.Flags()), t)
	if err != nil {
		return nil, err
	}
	return kept, submitTerms(ctx, a, c, &cmd.operationFlags, merge, client.NewSetCaps(id, caps), of(account))
}

// read parses caps such as 10.00/day and 100.00/1h.
func (f *capFlags) read(flags *pflag.FlagSet, t target, present client.Caps) (caps client.Caps, err error) {
	caps.Only = f.codes
	for _, text := range t.args[1:] {
		amount, per, _ := strings.Cut(text, "/")
		period := client.Period(per)
		window, notRolling := quantity.ParseDuration(per)
		if notRolling != nil && !slices.Contains(calendarPeriods, period) {
			return caps, cli.Usagef("cap %q: write an amount and a period, such as 100.00/1h, 500.00/7d or 10.00/day "+
				"(or /week, /month, /year, /total)", text)
		}
		limit, err := of(t.account).parse("cap", amount)
		if err != nil {
			return caps, err
		}
		if notRolling == nil {
			caps.Rolling = append(caps.Rolling, client.Cap{Window: window, Limit: limit})
			continue
		}
		one, err := f.calendarCap(flags, period, t, present.Calendar)
		if err != nil {
			return caps, err
		}
		one.Limit = limit
		caps.Calendar = append(caps.Calendar, one)
	}
	if i := slices.IndexFunc(calendarFlags, flags.Changed); i >= 0 && len(caps.Calendar) == 0 {
		return caps, cli.Usagef("--%s is for caps by the calendar, such as 10.00/day, not for rolling caps such "+
			"as 10.00/24h", calendarFlags[i])
	}
	hasWindows := slices.ContainsFunc(caps.Calendar, func(c client.CalendarCap) bool { return c.Period != client.Total })
	if limits.NamesCalendar(f.timezone, f.from) && !hasWindows {
		return caps, cli.Usagef("A total cap counts from when it is set, and never resets. Leave out --timezone and --from.")
	}
	return caps, nil
}

// hasCounted reports whether one of an account's caps for a period has counted something.
func hasCounted(account *ballastv1.Account, period client.Period) bool {
	uses := account.GetCalendarCaps()
	for _, list := range account.GetCodeCaps() {
		uses = slices.Concat(uses, list.GetCalendarCaps())
	}
	return slices.ContainsFunc(uses, func(u *ballastv1.CalendarCapUse) bool {
		return u.GetCap().GetPeriod() == string(period) && u.GetUsed() > 0
	})
}

// calendarCap returns the terms of the cap for a period: those of the flags, or else those that the
// list's cap for that period has. A cap for a new period gets the zone of the others.
func (f *capFlags) calendarCap(flags *pflag.FlagSet, period client.Period, t target, all []client.CalendarCap) (client.CalendarCap, error) {
	var one client.CalendarCap
	for _, use := range t.account.GetCalendarCaps() {
		one.Timezone = use.GetCap().GetTimezone()
	}
	for _, present := range all {
		if one.Timezone = present.Timezone; present.Period == period {
			one = present
			break
		}
	}
	// The defaults are spelled out, because the cluster would keep what --replace removes.
	hasSeveral := one.Alerts != nil
	// Another window would give a cap fresh room, and a retry other content.
	keepsWindow := one.Period == period && (t.first != nil || hasCounted(t.account, period))
	switch namesWindow := flags.Changed("timezone") || flags.Changed("from"); {
	case f.replace && !namesWindow && keepsWindow:
		one = client.CalendarCap{Timezone: one.Timezone, From: one.From}
	case f.replace:
		one = client.CalendarCap{}
	}
	one.Period = period
	one.Timezone = cmp.Or(cli.GivenOr(flags, "timezone", f.timezone, one.Timezone), "UTC")
	one.From = cmp.Or(cli.GivenOr(flags, "from", f.from, one.From), client.DefaultFrom)
	if period == client.Total { // these flags are for the other caps on the command line
		one.Timezone, one.From = "", ""
	}
	if !flags.Changed("alert") && !f.replace {
		return one, nil
	}
	levels, err := limits.ParseAlerts(cli.GivenOr(flags, "alert", f.alert, "0"))
	if err != nil {
		return one, cli.Usagef("--alert %q: write up to four whole percentages from 1%% to 100%%, such as 50%%,80%%, or 0 "+
			"for no alert", f.alert)
	}
	if one.AlertPercent = levels[0]; hasSeveral || len(levels) > 1 {
		one.Alerts = new(client.Alerts(levels))
	}
	return one, nil
}

// capsOf returns the terms of a list of caps. For a retry they are those of its first entry.
func capsOf(list *ballastv1.CodeCaps, first *ballastv1.Entry) (caps client.Caps) {
	rolling, calendar := first.GetCaps(), first.GetCalendarCaps()
	if first == nil {
		for _, use := range list.GetCaps() {
			rolling = append(rolling, use.GetCap())
		}
		for _, use := range list.GetCalendarCaps() {
			calendar = append(calendar, use.GetCap())
		}
	}
	for _, c := range rolling {
		caps.Rolling = append(caps.Rolling, client.Cap{Window: time.Duration(c.GetWindow()), Limit: c.GetLimit()})
	}
	for _, c := range calendar {
		one := client.CalendarCap{
			Period: client.Period(c.GetPeriod()), Limit: c.GetLimit(), AlertPercent: c.GetAlertPercent(),
			Timezone: cmp.Or(c.GetTimezone(), "UTC"), From: cmp.Or(c.GetFrom(), client.DefaultFrom),
		}
		if len(c.GetAlerts()) > 0 {
			one.Alerts = new(client.Alerts(c.GetAlerts()))
		}
		caps.Calendar = append(caps.Calendar, one)
	}
	return caps
}

// mergeCaps returns the present caps with the named ones, and in words those that were not named.
func mergeCaps(present, named client.Caps, d denomination) (all client.Caps, kept []string) {
	var calendar []client.CalendarCap
	var rolling []client.Cap
	all.Calendar, calendar = mergeBy(present.Calendar, named.Calendar, func(c client.CalendarCap) client.Period { return c.Period })
	all.Rolling, rolling = mergeBy(present.Rolling, named.Rolling, func(c client.Cap) time.Duration { return c.Window })
	for _, c := range calendar {
		kept = append(kept, d.format(c.Limit)+"/"+string(c.Period))
	}
	for _, c := range rolling {
		kept = append(kept, d.format(c.Limit)+"/"+quantity.Duration(c.Window))
	}
	return all, kept
}

// mergeBy replaces each present element with a named one that has its key, and appends the other
// named ones. The order stays, so a retry has the same content.
func mergeBy[T any, K comparable](present, named []T, key func(T) K) (all, kept []T) {
	named = slices.Clone(named)
	for _, one := range present {
		if i := slices.IndexFunc(named, func(n T) bool { return key(n) == key(one) }); i >= 0 {
			one = named[i]
			named = slices.Delete(named, i, i+1)
		} else {
			kept = append(kept, one)
		}
		all = append(all, one)
	}
	return append(all, named...), kept
}
