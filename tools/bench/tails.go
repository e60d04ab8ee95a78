package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/tools/bench/catchup"
	"github.com/ballastdb/ballast/tools/bench/compare"
)

// The default numbers of accounts. With grants and keys, fewer of them take as much memory.
const (
	tailsAccounts        = 10_000_000
	tailsPrepaidAccounts = 4_000_000
)

var (
	tailsSystems = []string{catchup.SystemBallast, catchup.SystemRedis}
	tailsPhases  = []string{catchup.PhaseSteady, catchup.PhaseResync, catchup.PhaseRestart}
	tailsLoads   = []string{catchup.LoadCredits, catchup.LoadPrepaid}
)

// tailsCommand returns the command that measures the slowest calls under a steady load.
func tailsCommand(io stdio) *cobra.Command {
	var o catchup.TailsOptions
	cmd := &cobra.Command{
		Use:   "tails",
		Short: "Measure the slowest calls under a steady load, beside Redis",
		Long: "Ballast and Redis take turns under a steady load, in calls of 50 operations. A turn has these phases, on one cluster:\n\n" +
			"  steady   three replicas\n" +
			"  resync   two of them stay, and four others start with empty disks, again and again\n" +
			"  restart  one member of Ballast stays, and restarts just before its next snapshot is due\n\n" +
			"Prints Markdown. Leaves it in the directory that --out names, with seconds.txt and a picture of each round.",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if o.Load == catchup.LoadPrepaid {
				o.Accounts = cmp.Or(o.Accounts, tailsPrepaidAccounts)
			}
			o.Accounts = cmp.Or(o.Accounts, tailsAccounts)
			if err := checkTails(o); err != nil {
				return err
			}
			if err := measureTails(cmd.Context(), o, io); err != nil {
				return &failedError{err}
			}
			return nil
		},
	}
	f := cmd.Flags()
	f.StringSliceVar(&o.Systems, "systems", tailsSystems, "the systems that take turns")
	f.StringSliceVar(&o.Phases, "phases", tailsPhases, "the phases of a turn")
	f.StringVar(&o.Load, "load", catchup.LoadCredits, "credits to random accounts; or prepaid: holds and their captures, through "+
		"keys of accounts with a grant")
	f.IntVar(&o.Accounts, "accounts", 0, "accounts in the state (default: 10000000; with --load prepaid 4000000, half of them keys)")
	f.IntVar(&o.Rate, "rate", 70_000, "operations a second")
	f.IntVar(&o.Rounds, "rounds", 3, "turns that each system has")
	f.DurationVar(&o.Steady, "steady", 3*time.Minute, "length of the phase steady")
	f.DurationVar(&o.Resync, "resync", 3*time.Minute, "length of the phase resync")
	f.BoolVar(&o.Snapshot, "snapshot", true, "ask Ballast for a snapshot in the middle of the phase steady, because with a large "+
		"state none may be due in it")
	f.DurationVar(&o.Trace, "trace", 0, "save Go execution traces of this length, of the members that stay (default: none)")
	f.DurationVar(&o.TraceAfter, "trace-after", 0, "when the traces start, from the start of each phase with load")
	f.BoolVar(&o.Apart, "apart", false, "give replicas that resynchronise only the processor time that no other process wants; "+
		"with up to 2000000 accounts, those of Ballast also get a disk in memory")
	f.StringVar(&o.Program, "ballastd", "", "`path` of ballastd (default: beside this program, then on PATH)")
	f.StringVar(&o.Dir, "dir", "", "a `directory` on the disk to measure (default: a temporary one under the working directory, "+
		"removed afterwards)")
	f.StringVar(&o.Out, "out", ".cache/tails", "`directory` for the tables, pictures and traces")
	f.BoolVar(&o.Smoke, "smoke", false, "skip the pauses and shorten the restart: shows that the harness works, and measures nothing")
	f.BoolVar(&o.Keep, "keep", false, "leave the data and logs of every turn")
	return cmd
}

func checkTails(o catchup.TailsOptions) error {
	var errs []error
	among := func(flag string, values, known []string) {
		wrong := len(values) == 0
		for i, value := range values {
			wrong = wrong || !slices.Contains(known, value) || slices.Contains(values[:i], value)
		}
		if wrong {
			errs = append(errs, fmt.Errorf("%s: %q, expected names from %s, each once", flag, strings.Join(values, ","), strings.Join(known, ", ")))
		}
	}
	length := func(flag string, d time.Duration) {
		if d < time.Second || d > catchup.Longest || d%time.Second != 0 {
			errs = append(errs, fmt.Errorf("%s: %v, expected whole seconds from 1s to %v", flag, d, catchup.Longest))
		}
	}
	among("--systems", o.Systems, tailsSystems)
	among("--phases", o.Phases, tailsPhases)
	among("--load", []string{o.Load}, tailsLoads)
	length("--steady", o.Steady)
	length("--resync", o.Resync)
	if o.Accounts < 2 || o.Accounts > tailsAccounts {
		errs = append(errs, fmt.Errorf("--accounts: %d, expected 2 to %d", o.Accounts, tailsAccounts))
	}
	if o.Rate < 50 || o.Rounds < 1 {
		errs = append(errs, fmt.Errorf("--rate %d, --rounds %d: expected at least 50 and 1", o.Rate, o.Rounds))
	}
	if o.Trace < 0 || o.TraceAfter < 0 || o.TraceAfter+o.Trace > max(o.Steady, o.Resync) {
		errs = append(errs, fmt.Errorf("--trace %v, --trace-after %v: expected a stretch within a phase", o.Trace, o.TraceAfter))
	}
	return errors.Join(errs...)
}

// measureTails runs all turns and writes the results, even if some of them failed.
func measureTails(ctx context.Context, o catchup.TailsOptions, std stdio) (err error) {
	if o.Program, err = compare.FindProgram(o.Program); err != nil {
		return err
	}
	if err := os.MkdirAll(o.Out, 0o755); err != nil {
		return err
	}
	dir, remove, err := benchDir(benchOptions{dir: o.Dir, keep: o.Keep})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, remove()) }()
	if o.Dir, err = filepath.Abs(dir); err != nil {
		return err
	}
	o.Tell = func(line string) { fmt.Fprintln(std.err, line) }
	tails, err := catchup.RunTails(ctx, o)
	err = errors.Join(err, tails.WriteMarkdown(std.out),
		writeFile(filepath.Join(o.Out, "table.md"), tails.WriteMarkdown), writeFile(filepath.Join(o.Out, "seconds.txt"), tails.WriteSeconds))
	for round := 1; round <= o.Rounds; round++ {
		draw := func(w io.Writer) error { return tails.WritePicture(w, round) }
		err = errors.Join(err, writeFile(filepath.Join(o.Out, fmt.Sprintf("round-%d.svg", round)), draw))
	}
	return err
}
