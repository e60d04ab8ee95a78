// Package callers measures everyday calls from each language, beside that language's usual driver
// for PostgreSQL.
package callers

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/tools/bench/driver"
)

const help = `Measures what one process gets done, and its CPU time, with Ballast and with PostgreSQL. Both have
three servers and TLS, and sync each write on two of them. Each caller has an account, and waits for
its answer. After each turn, the balances must have moved by what was counted.

A row has a name such as "Python, asyncio: job", and runs if a pattern matches that name. Without
patterns, all rows run. Run the command in a checkout whose libraries are built. It needs Debian's
postgresql and libpostgresql-jdbc-java, a Python with psycopg, FastAPI and uvicorn, and
npm ci --prefix tools/bench/callers.

The works are job (a hold and its charge), debit, balance and meter (one step). The languages are:
`

// Each caller has the account with its number. The other accounts make PostgreSQL use its index.
const mostCallers, accounts = 64, 10_000

// cost is what a job, a debit or a meter's step takes from an account, in minor units.
const cost = 7

// benchmark has the flags, and the systems.
type benchmark struct {
	callers             []int
	warmup, duration    time.Duration
	atFollower, profile bool
	libraries           driver.Libraries

	// systems has each Ballast, and then PostgreSQL.
	systems []*system
	tables  tables
}

// Command returns the benchmark of everyday calls.
func Command() *cobra.Command {
	var b benchmark
	cmd := &cobra.Command{
		Use: "callers [PATTERN...]", Short: "Measure everyday calls from each language, beside PostgreSQL", Long: help,
		Args: cobra.ArbitraryArgs, Example: "  ballastbench callers '^Python' 'Go: job' --callers 1,64",
	}
	for _, l := range languages() {
		cmd.Long += "\n  " + l.name
	}
	f := cmd.Flags()
	f.IntSliceVar(&b.callers, "callers", []int{1, 8, mostCallers}, "the `numbers` of callers in one process")
	f.DurationVar(&b.duration, "duration", 2*time.Second, "time of each measurement")
	f.DurationVar(&b.warmup, "warmup", 500*time.Millisecond, "time for which a process first runs each of its measurements; "+
		"Node gets 3 times as long, and Java 10 times")
	f.BoolVar(&b.atFollower, "at-follower", false, "give the libraries a follower's address first, instead of the leader's")
	f.BoolVar(&b.profile, "profile", false, "after each row, save a CPU profile of the member that the first --ballastd's callers use first")
	b.libraries.Flags(cmd)
	return driver.Command(cmd, 2, b.run)
}

func (b *benchmark) run(ctx context.Context, r *driver.Run, patterns []string) error {
	chosen, err := choose(patterns)
	if slices.Min(b.callers) < 1 || slices.Max(b.callers) > mostCallers {
		err = fmt.Errorf("--callers is %v: want 1 to %d", b.callers, mostCallers)
	}
	err = errors.Join(err, driver.AtLeast("duration", b.duration, time.Millisecond), driver.AtLeast("warmup", b.warmup, 0),
		b.libraries.Check(r))
	if err != nil {
		return err
	}
	if err := b.startSystems(ctx, r); err != nil {
		return err
	}
	b.tables = newTables(r, b.systems, b.callers)
	var errs []error
	for _, l := range chosen {
		if err := r.Part(func(part *driver.Run) error { return b.measureLanguage(ctx, part, l) }); err != nil {
			r.Note("%s has failed, so its figures are incomplete or not valid.", l.name)
			errs = append(errs, fmt.Errorf("%s: %w", l.name, err))
		}
	}
	return errors.Join(errs...)
}

// choose returns the languages with those of their works that match a pattern.
func choose(patterns []string) (chosen []language, _ error) {
	if len(patterns) == 0 {
		return languages(), nil
	}
	matched := map[string]bool{}
	for _, text := range patterns {
		pattern, err := regexp.Compile(text)
		if err != nil {
			return nil, err
		}
		found := false
		for _, l := range languages() {
			for _, work := range l.works {
				if pattern.MatchString(l.row(work)) {
					matched[l.row(work)], found = true, true
				}
			}
		}
		if !found {
			return nil, fmt.Errorf("no row matches %q", text)
		}
	}
	for _, l := range languages() {
		l.works = slices.DeleteFunc(slices.Clone(l.works), func(work string) bool { return !matched[l.row(work)] })
		if len(l.works) > 0 {
			chosen = append(chosen, l)
		}
	}
	return chosen, nil
}

// measureLanguage starts one process for each system. A process runs all its loads before the
// first measurement, so that its connections are open and its code is compiled.
func (b *benchmark) measureLanguage(ctx context.Context, r *driver.Run, l language) (err error) {
	var loads []load
	for _, work := range l.works {
		for _, callers := range b.callers {
			loads = append(loads, load{work, callers, b.duration})
		}
	}
	processes := make([]process, len(b.systems))
	for i, s := range b.systems {
		r.Tell("%s warms up with %s", l.name, s.name)
		if processes[i], err = l.start(ctx, r, s); err != nil {
			return err
		}
		for _, each := range loads {
			each.length = b.warmup * time.Duration(l.warmups)
			if _, err := s.measure(ctx, processes[i], each); err != nil {
				return err
			}
		}
	}
	for _, each := range loads {
		turns, err := b.alternate(ctx, r, processes, each)
		if err != nil {
			return err
		}
		b.tables.add(l.row(each.work), each.callers, turns)
		r.Tell("%s, %s: measured", l.row(each.work), describe(each.callers))
		if b.profile {
			name := fmt.Sprintf("%s-%s-%d.pprof", strings.ReplaceAll(l.name, ", ", "-"), each.work, each.callers)
			if err := b.systems[0].profile(ctx, processes[0], each, name); err != nil {
				return err
			}
		}
	}
	for _, s := range b.systems {
		err = errors.Join(err, s.verify(ctx))
	}
	return err
}

// alternate returns the turns of each system, which they take in the order A B B A.
func (b *benchmark) alternate(ctx context.Context, r *driver.Run, processes []process, l load) ([][]turn, error) {
	turns := make([][]turn, len(b.systems))
	for round := range r.Rounds {
		order := slices.All(b.systems)
		if round%2 == 1 {
			order = slices.Backward(b.systems)
		}
		for i, s := range order {
			t, err := s.measure(ctx, processes[i], l)
			if err != nil {
				return nil, err
			}
			turns[i] = append(turns[i], t)
		}
	}
	return turns, nil
}
