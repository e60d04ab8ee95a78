// Package tails measures the slowest calls under a steady load. Latency counts from when a call was
// due, so a server that stalls is charged for all the calls that it delayed.
package tails

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/tools/bench/driver"
)

const (
	// replicas is how many servers have the state in the steady phase. In the other phases, stayers
	// of them stay, and comers others catch up.
	replicas = 3
	stayers  = 2
	comers   = 4

	steady   = "three replicas"
	resync   = "four replicas resynchronise"
	comeback = "four replicas return"

	// half is the rate that is half of what the first subject carries.
	half = "half"
)

// tails has the flags, and what the turns share.
type tails struct {
	accounts             driver.Accounts
	rates, beside        []string
	steady, resync, away time.Duration
	profile              bool

	perSecond map[string]float64    // by the names in rates
	tables    map[string][]*stretch // by the name of the file
}

// Command returns the benchmark of the slowest calls.
func Command() *cobra.Command {
	b := &tails{accounts: driver.Accounts{Count: 10_000_000}, perSecond: map[string]float64{}, tables: map[string][]*stretch{}}
	cmd := &cobra.Command{
		Use:   "tails",
		Short: "Measure the slowest calls under a steady load, during snapshots and resyncs",
		Long: "The load is credits to random accounts, in calls of 50. A turn has three phases, each at every rate:\n\n" +
			"  steady  three replicas; Ballast is asked for a snapshot in the middle\n" +
			"  resync  two of them stay, and four others start with empty disks, again and again\n" +
			"  away    those four stop, stay members, and return together from beyond the log\n\n" +
			"The four have the lowest priority, as if they ran on other hosts. --out also gets the figures of each second.",
	}
	b.accounts.Flags(cmd)
	f := cmd.Flags()
	f.StringSliceVar(&b.rates, "rate", []string{"70000"}, "operations a second, or half: half of what the first subject carries")
	f.StringSliceVar(&b.beside, "beside", nil, "more `systems` to measure: redis")
	f.DurationVar(&b.steady, "steady", 3*time.Minute, "length of that phase; 0 leaves it out")
	f.DurationVar(&b.resync, "resync", 3*time.Minute, "length of that phase; 0 leaves it out")
	f.DurationVar(&b.away, "away", 10*time.Second, "time for which the four miss the load; 0 leaves that phase out")
	f.BoolVar(&b.profile, "profile", false, "save CPU profiles of the two members that stay, for the resync phase")
	return driver.Command(cmd, 1, b.run)
}

func (b *tails) run(ctx context.Context, r *driver.Run, _ []string) error {
	err := errors.Join(b.accounts.Check(), driver.Among("beside", b.beside, "redis"),
		driver.AtLeast("steady", b.steady, 0), driver.AtLeast("resync", b.resync, 0), driver.AtLeast("away", b.away, 0))
	if err != nil {
		return err
	}
	for _, name := range b.rates {
		rate, err := strconv.Atoi(name)
		if name != half && (err != nil || rate < 50) {
			return fmt.Errorf("--rate has %q: want at least 50, or half", name)
		}
		b.perSecond[name] = float64(rate)
	}
	subjects := r.EachProgram(b.ballastTurn)
	if len(b.beside) > 0 {
		subjects = append(subjects, driver.Subject{Name: "redis", Measure: b.redisTurn})
	}
	return r.Alternate(ctx, b.accounts.String(), subjects...)
}

// phases runs a turn on a system that has its accounts.
func (b *tails) phases(ctx context.Context, t *driver.Turn, s system) error {
	if rate, wanted := b.perSecond[half]; wanted && rate == 0 {
		if err := s.rest(ctx); err != nil {
			return err
		}
		full, err := t.Capacity(ctx, b.accounts.Count, driver.Credits, b.accounts.Credits(s.Target()))
		if err != nil {
			return err
		}
		b.perSecond[half] = math.Round(full / 2)
	}
	calm := map[string]float64{} // by rate: p99 without snapshots and resyncs
	for _, phase := range []stretch{{phase: steady, length: b.steady}, {phase: resync, length: b.resync}, {phase: comeback, length: b.away}} {
		if phase.length == 0 {
			continue
		}
		for _, rate := range b.rates {
			now := phase
			now.turn = t
			now.rate = b.perSecond[rate]
			if err := now.measure(ctx, b, s); err != nil {
				return fmt.Errorf("%s: %w", now.phase, err)
			}
			calm[rate] = now.addFigures(calm[rate])
			if err := b.save(&now, fmt.Sprintf("rate-%s-round-%d", rate, t.Round)); err != nil {
				return err
			}
		}
	}
	return nil
}

// save adds a stretch to a table of seconds.
func (b *tails) save(s *stretch, name string) error {
	b.tables[name] = append(b.tables[name], s)
	return s.turn.Save(name+".tsv", bySecond(b.tables[name]))
}
