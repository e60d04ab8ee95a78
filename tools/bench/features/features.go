// Package features measures the CPU time of each feature through each interface that offers it, at
// a usual size and at ten times that size.
package features

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/tools/bench/driver"
)

const help = `Measures each feature through each interface on one member, first with --accounts and then with ten
times as many. The figures are the CPU time of the caller and of the member for one unit of work. The
growth is their sum at the large size, divided by their sum at the usual size. A command's start
counts too, and so do the member's heartbeats. The CPU time of PostgreSQL and Redis does not count.
Java's figures include its just-in-time compiler. To measure a warm JVM, raise --duration to 10s.

Run it at the top of the repository. The ballast of each build must lie beside its ballastd. The Go
library is always the one in this program. A row whose tool is missing is named as not run.

ROWS are regular expressions, and select the rows whose names match one of them.`

// factor is how many times as large the large size is.
const factor = 10

// benchmark has the flags and the results.
type benchmark struct {
	accounts  int
	duration  time.Duration
	libraries driver.Libraries
	profile   bool
	patterns  []*regexp.Regexp

	results  results
	failures []error
}

// Command returns the benchmark.
func Command() *cobra.Command {
	var b benchmark
	cmd := &cobra.Command{
		Use: "features [ROWS...]", Short: "Measure each feature through each interface, at two sizes", Long: help,
		Args: cobra.ArbitraryArgs, Example: "  ballastbench features Python '^export' --accounts 20000",
	}
	f := cmd.Flags()
	f.IntVar(&b.accounts, "accounts", 200_000, "accounts at the usual size. A twentieth are customers with usage, five entries each")
	f.DurationVar(&b.duration, "duration", 400*time.Millisecond, "time for which a row repeats its calls, after a warm-up")
	b.libraries.Flags(cmd)
	f.BoolVar(&b.profile, "profile", false, "save a CPU profile of the member for each row at the large size, of at least 1 s")
	return driver.Command(cmd, 1, b.run)
}

func (b *benchmark) run(ctx context.Context, r *driver.Run, patterns []string) error {
	if err := b.check(r, patterns); err != nil {
		return err
	}
	b.results = results{}
	r.NoRatios = true
	err := r.Alternate(ctx, "all rows", r.EachProgram(b.measureBothSizes)...)
	b.results.report(r, b.accounts)
	return errors.Join(append(b.failures, err)...)
}

func (b *benchmark) check(r *driver.Run, patterns []string) error {
	for _, text := range patterns {
		pattern, err := regexp.Compile(text)
		if err != nil {
			return err
		}
		if !slices.ContainsFunc(allRows(), func(r row) bool { return pattern.MatchString(r.name()) }) {
			return fmt.Errorf("no row matches %q", text)
		}
		b.patterns = append(b.patterns, pattern)
	}
	return errors.Join(driver.AtLeast("accounts", b.accounts, 200), driver.AtLeast("duration", b.duration, time.Millisecond),
		b.libraries.Check(r))
}

func (b *benchmark) selects(r row) bool {
	return b.patterns == nil || slices.ContainsFunc(b.patterns, func(p *regexp.Regexp) bool { return p.MatchString(r.name()) })
}

// rowsToRun returns the selected rows, and the earlier rows that make their data.
func (b *benchmark) rowsToRun() []row {
	rows := slices.DeleteFunc(allRows(), func(r row) bool { return r.data != makesData && !b.selects(r) })
	for !b.selects(rows[len(rows)-1]) {
		rows = rows[:len(rows)-1]
	}
	return rows
}

func (b *benchmark) measureBothSizes(ctx context.Context, t *driver.Turn, p driver.Program) error {
	for _, accounts := range []int{b.accounts, factor * b.accounts} {
		began := time.Now()
		if err := t.Part(func(part *driver.Run) error { return b.measureRows(ctx, part, p, accounts) }); err != nil {
			return err
		}
		t.Add(driver.Number(float64(accounts))+" accounts, s", time.Since(began).Seconds())
	}
	return nil
}

// measureRows goes on after a row that fails, unless later rows need that row's data.
func (b *benchmark) measureRows(ctx context.Context, run *driver.Run, p driver.Program, accounts int) error {
	s, err := b.openShop(ctx, run, p, accounts)
	if err != nil {
		return err
	}
	for _, r := range b.rowsToRun() {
		c, err := s.runRow(ctx, r)
		switch {
		case err != nil && (r.data == makesData || ctx.Err() != nil):
			return fmt.Errorf("%s: %w", r.name(), err)
		case errors.Is(err, exec.ErrNotFound):
			run.Note("Not run with %s: %s. %v.", p.Name, r.name(), err)
		case err != nil:
			run.Note("Failed with %s: %s.", p.Name, r.name())
			b.failures = append(b.failures, fmt.Errorf("%s, %s: %w", p.Name, r.name(), err))
		case b.selects(r):
			run.Tell("  %s: %s + %s µs", r.name(), driver.Number(c.caller), driver.Number(c.member))
			cell := cell{p.Name, r.name(), accounts > b.accounts}
			b.results[cell] = append(b.results[cell], c)
		}
	}
	return nil
}
