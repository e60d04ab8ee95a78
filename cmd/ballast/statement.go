package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/timetext"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
	"github.com/ballastdb/ballast/views/report"
)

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
