// Command runguards shows that each guard (package internal/guard) is tested. It builds the guard's
// package with the tag "unguarded" and runs the guard's test twice. The first run is normal, and
// must pass. In the second, BALLAST_UNGUARD names the guard, and the test must fail. If any guard's
// test does not do both, the command exits with 1.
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
	"text/tabwriter"
	"time"

	"golang.org/x/sync/errgroup"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	os.Exit(run(ctx, os.Args[1:], os.Stdout, os.Stderr))
}

func run(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	flags := flag.NewFlagSet("runguards", flag.ContinueOnError)
	flags.SetOutput(stderr)
	timeout := flags.Duration("timeout", 2*time.Minute, "for one run of one test; a guard's test may fail by hanging")
	only := flags.String("guard", "", "only this guard")
	verbose := flags.Bool("v", false, "print what the unguarded tests say")
	if err := flags.Parse(args); err != nil {
		return 2
	}
	rows, err := find(os.DirFS("."))
	if err != nil {
		fmt.Fprintln(stderr, "runguards:", err)
		return 2
	}
	dir, err := os.MkdirTemp("", "ballast-guards-")
	if err != nil {
		fmt.Fprintln(stderr, "runguards:", err)
		return 2
	}
	defer os.RemoveAll(dir)

	if *only != "" {
		rows = slices.DeleteFunc(rows, func(r row) bool { return r.Guard != *only })
	}
	verdicts := (&runner{dir: dir, timeout: *timeout}).checkAll(ctx, rows)
	printed := tabwriter.NewWriter(stdout, 0, 0, 2, ' ', 0)
	fmt.Fprintln(printed, "GUARD\tPACKAGE\tTEST\tGUARDED\tUNGUARDED\tVERDICT")
	bad := 0
	for i, row := range rows {
		v := verdicts[i]
		if !v.good() {
			bad++
			fmt.Fprintf(stderr, "runguards: %s, %s: %s\n%s\n", row.Guard, row.Test, v.words(), v.output)
		} else if *verbose {
			fmt.Fprintf(stderr, "runguards: %s unguarded:\n%s\n", row.Guard, v.output)
		}
		fmt.Fprintf(printed, "%s\t%s\t%s\t%s\t%s\t%s\n", row.Guard, row.Package, row.Test, v.guarded, v.unguarded, v.words())
	}
	printed.Flush()
	fmt.Fprintf(stdout, "\n%d guards, %d not shown to be tested\n", len(rows), bad)
	if bad > 0 || len(rows) == 0 {
		return 1
	}
	return 0
}

// runner runs guards' tests from binaries that it builds once for each package.
type runner struct {
	dir     string
	timeout time.Duration
}

// atOnce is how many guards are checked at a time. Without its guard, a test mostly waits for
// something that does not happen.
const atOnce = 4

// checkAll returns a verdict for each row. It builds first, so that no compiler slows the tests.
func (r *runner) checkAll(ctx context.Context, rows []row) []verdict {
	binaries := map[string]binary{}
	for _, row := range rows {
		if built, ok := binaries[row.Package]; !ok {
			built.path, built.err = r.build(ctx, row.Package)
			binaries[row.Package] = built
		}
	}
	verdicts := make([]verdict, len(rows))
	var checks errgroup.Group
	checks.SetLimit(atOnce)
	for i, row := range rows {
		checks.Go(func() error {
			verdicts[i] = r.check(ctx, binaries[row.Package], row)
			return nil
		})
	}
	_ = checks.Wait() // a verdict says what went wrong
	return verdicts
}

type binary struct {
	path string
	err  error
}

// check runs one row's test with and without the guard.
func (r *runner) check(ctx context.Context, built binary, row row) verdict {
	if built.err != nil {
		return verdict{guarded: notRun, unguarded: notRun, output: built.err.Error()}
	}
	v := verdict{unguarded: notRun}
	if v.guarded, v.output = r.test(ctx, built.path, row, ""); v.guarded != passed {
		return v
	}
	v.unguarded, v.output = r.test(ctx, built.path, row, row.Guard)
	return v
}

func (r *runner) build(ctx context.Context, pkg string) (string, error) {
	path := filepath.Join(r.dir, strings.ReplaceAll(pkg, "/", "_")+".test")
	out, err := exec.CommandContext(ctx, "go", "test", "-tags", "unguarded", "-c", "-o", path, "./"+pkg).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("go test -c ./%s: %w\n%s", pkg, err, out)
	}
	return path, nil
}

// test runs the row's test with one guard off, or with all on if off is empty.
func (r *runner) test(ctx context.Context, path string, row row, off string) (outcome, string) {
	// The test's own timeout comes first, and prints its goroutines.
	ctx, cancel := context.WithTimeout(ctx, r.timeout+10*time.Second)
	defer cancel()
	command := exec.CommandContext(ctx, path, "-test.v", "-test.count=1", "-test.timeout", r.timeout.String(),
		"-test.run", "^"+row.Test+"$")
	command.Dir = row.Package // like go test
	command.Env = append(os.Environ(), "BALLAST_UNGUARD="+off)
	out, err := command.CombinedOutput()
	var exit *exec.ExitError
	switch started := strings.Contains(string(out), "=== RUN   "+row.Test); {
	case err != nil && !errors.As(err, &exit), !started:
		return notRun, string(out)
	case err != nil:
		return failed, string(out)
	case !strings.Contains(string(out), "--- PASS: "+row.Test):
		return notRun, string(out) // skipped
	}
	return passed, string(out)
}
