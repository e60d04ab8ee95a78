// Command benchcheck compares the speed of the working tree with that of a base commit, and fails
// if it got worse.
//
// Absolute times mean nothing on a machine that is shared or changes its speed, so it compares
// ratios. It builds the benchmarks of both trees and runs them in rounds of three turns: base,
// working tree, base again. Each round starts with another one of them. benchstat gets ratios
// within a round. For the base, that is the second base's time divided by the first's. For the
// working tree, it is its own time divided by the first base's. So a difference must exceed the
// base's own variation. Bytes and allocations per operation are compared directly, because they do
// not depend on the machine.
//
// Among dozens of figures, one often looks worse by chance. So a benchmark that looks worse is
// measured afresh in three times as many rounds, and that measurement decides.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	code := run(ctx, os.Args[1:], os.Stdout, os.Stderr)
	stop()
	os.Exit(code)
}

// options of a check.
type options struct {
	base      string
	packages  []string
	bench     string
	benchtime string
	rounds    int
	threshold float64 // per cent
	benchstat []string
}

// defaultPackages are packages whose benchmarks need no disk, because its speed does not depend on
// our code.
const defaultPackages = "./fsm/ledger,./fsm/page,./fsm/proposal,./server/money,./client,./transport"

func run(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	flags := flag.NewFlagSet("benchcheck", flag.ContinueOnError)
	flags.SetOutput(stderr)
	var o options
	flags.StringVar(&o.base, "base", "", "commit to compare with")
	packages := flags.String("packages", defaultPackages, "whose benchmarks are run, with commas between")
	flags.StringVar(&o.bench, "bench", ".", "benchmarks that match, as in go test -bench")
	flags.StringVar(&o.benchtime, "benchtime", "100ms", "of one turn, as in go test -benchtime")
	flags.IntVar(&o.rounds, "rounds", 8, "rounds; benchstat needs about 6 to be sure of anything")
	flags.Float64Var(&o.threshold, "threshold", 5, "per cent that a figure may get worse where benchstat is sure of it")
	benchstat := flags.String("benchstat", "env GOWORK=off go tool -modfile=tools/versions/go.mod benchstat", "command that runs benchstat")
	if err := flags.Parse(args); err != nil {
		return 2
	}
	o.packages, o.benchstat = strings.Split(*packages, ","), strings.Fields(*benchstat)
	if o.base == "" || o.rounds < 4 || len(o.benchstat) == 0 {
		fmt.Fprintln(stderr, "benchcheck: -base: expected a commit; -rounds: expected at least 4; -benchstat: expected a command")
		return 2
	}
	worse, err := check(ctx, o, stdout, stderr)
	switch {
	case err != nil:
		fmt.Fprintln(stderr, "benchcheck:", err)
		return 2
	case len(worse) > 0:
		fmt.Fprintf(stdout, "\nworse than %s by more than %g %%:\n  %s\n", o.base, o.threshold, strings.Join(worse, "\n  "))
		return 1
	}
	fmt.Fprintf(stdout, "\nnothing is worse than %s by more than %g %%\n", o.base, o.threshold)
	return 0
}

// check measures, and returns what got worse.
func check(ctx context.Context, o options, stdout, stderr io.Writer) (worse []string, err error) {
	dir, err := os.MkdirTemp("", "ballast-benchcheck-")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	tree := filepath.Join(dir, "base")
	if err := command(ctx, ".", "git", "worktree", "add", "--quiet", "--detach", tree, o.base); err != nil {
		return nil, err
	}
	defer func() {
		// Do this after an interrupt, too, so without ctx.
		err = errors.Join(err, command(context.WithoutCancel(ctx), ".", "git", "worktree", "remove", "--force", tree))
	}()
	pairs, err := build(ctx, o, dir, tree, stderr)
	if err != nil {
		return nil, err
	}
	s, err := measure(ctx, o, pairs, stderr)
	if err != nil {
		return nil, err
	}
	if worse, err = compareSamples(ctx, o, dir, s, stdout); err != nil || len(worse) == 0 {
		return nil, err
	}
	o.rounds *= 3
	fmt.Fprintf(stdout, "\nmeasured again in %d rounds:\n  %s\n\n", o.rounds, strings.Join(worse, "\n  "))
	if s, err = measure(ctx, o, s.pairsOf(worse), stderr); err != nil {
		return nil, err
	}
	return compareSamples(ctx, o, dir, s, stdout)
}

// build builds the benchmarks of both trees. It pairs each package of the working tree with every
// package of the base that has some of its benchmarks.
func build(ctx context.Context, o options, dir, tree string, stderr io.Writer) (pairs []pair, err error) {
	built := map[string]string{} // test binaries of the base, by package
	for i, pkg := range o.packages {
		pkg = folder(filepath.ToSlash(filepath.Join(pkg, "x")))
		places, added, err := oldPlaces(ctx, o.base, pkg)
		if err != nil {
			return nil, err
		}
		if len(added) > 0 {
			fmt.Fprintf(stderr, "%s: not in %s, so there is nothing to compare with: %s\n", pkg, o.base, strings.Join(added, ", "))
		}
		work := filepath.Join(dir, fmt.Sprintf("work-%d.test", i))
		for _, old := range places {
			patterns, err := old.patterns(o.bench)
			if err != nil {
				return nil, err
			}
			if len(patterns) == 0 {
				continue
			}
			p := pair{pkg: pkg, old: old.pkg, work: work, base: built[old.pkg], tree: tree}
			if old.pkg != pkg {
				fmt.Fprintf(stderr, "%s is compared with %s of %s: %s\n", pkg, old.pkg, o.base, strings.Join(old.benchmarks, ", "))
			}
			if p.base == "" {
				p.base = filepath.Join(dir, fmt.Sprintf("base-%d.test", len(built)))
				if err := command(ctx, tree, "go", "test", "-c", "-o", p.base, old.pkg); err != nil {
					return nil, err
				}
				built[old.pkg] = p.base
			}
			for _, p.bench = range patterns { // each by itself: what another one has left in memory makes a difference
				pairs = append(pairs, p)
			}
		}
		if slices.ContainsFunc(pairs, func(p pair) bool { return p.work == work }) {
			if err := command(ctx, ".", "go", "test", "-c", "-o", work, pkg); err != nil {
				return nil, err
			}
		}
	}
	return pairs, nil
}

// command runs a command and waits for it.
func command(ctx context.Context, dir, name string, args ...string) error {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Dir = dir
	if output, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s %s: %w\n%s", name, strings.Join(args, " "), err, output)
	}
	return nil
}
