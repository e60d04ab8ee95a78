// Command runtests runs the tests of the module and prints a summary for people. It shows failures
// with their output, skips with their reason, one line for each package, and a last line `N passed,
// N failed, N skipped`.
//
// Packages with concurrency run under the race detector, except for tests that try thousands of
// cases in one goroutine (see tables). If there is no C compiler, everything runs without the race
// detector, and each such package counts as one skip with that reason. Packages below tests/ mostly
// wait for real processes, and run beside all others. Tests with the build tag "lab" are not built.
package main

import (
	"context"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"runtime"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"time"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	os.Exit(run(ctx, os.Args[1:], os.Stdout, os.Stderr))
}

func run(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	flags := flag.NewFlagSet("runtests", flag.ContinueOnError)
	flags.SetOutput(stderr)
	timeout := flags.Duration("timeout", 20*time.Minute, "for all tests of one package")
	verbose := flags.Bool("v", false, "print the output of passing tests too")
	match := flags.String("run", "", "only tests that match, as in go test -run")
	if err := flags.Parse(args); err != nil {
		return 2
	}
	patterns := flags.Args()
	if len(patterns) == 0 {
		patterns = []string{"./..."}
	}
	packages, err := list(ctx, patterns)
	if err != nil {
		fmt.Fprintln(stderr, "runtests:", err)
		return 2
	}

	report := newReport(stdout, *verbose)
	// make lint vets.
	common := []string{"go", "test", "-json", "-vet=off", "-timeout", timeout.String()}
	if *match != "" {
		common = append(common, "-run", *match)
	}
	waiting, racing, plain := split(packages)
	if missing := missingForRace(ctx); missing != "" {
		for _, p := range racing {
			report.skipped(p.ImportPath, "race detector", missing)
		}
		plain, racing = append(plain, racing...), nil
	}
	// Packages that compute get a lower priority than those that wait for other processes. If the
	// members of a cluster do not run for seconds, they elect new leaders, which is not what its
	// test is about.
	// Many of them wait for timers, too, so more run at a time than there are processors.
	behind := slices.Concat([]string{"nice", "-n", "10"}, common, []string{"-p", strconv.Itoa(runtime.NumCPU() + 2)})
	first := slices.Concat(common, []string{"-parallel", clusters})
	if dir := scratch(); dir != "" {
		defer os.RemoveAll(dir)
		first = append(first, "-exec", fmt.Sprintf("env TMPDIR=%[1]s GOTMPDIR=%[1]s", dir))
	}
	var both sync.WaitGroup
	both.Go(func() {
		goTest(ctx, report, first, waiting, stderr)
		goTest(ctx, report, common, plain, stderr)
	})
	both.Go(func() {
		if *match != "" {
			goTest(ctx, report, slices.Concat(behind, []string{"-race"}), racing, stderr)
			return
		}
		goTest(ctx, report, slices.Concat(behind, []string{"-race", "-skip", tables}), racing, stderr)
		goTest(ctx, report, slices.Concat(behind, []string{"-run", tables}), withTables(racing), stderr)
	})
	both.Wait()
	return report.finish()
}

// clusters is how many tests of a package below tests/ run at a time. Each has its own processes.
const clusters = "4"

// goTest runs `go test` on the packages and passes its output to the report. The command ends in
// arguments of `go test`.
func goTest(ctx context.Context, report *report, args []string, packages []goPackage, stderr io.Writer) {
	if len(packages) == 0 || ctx.Err() != nil {
		return
	}
	for _, p := range packages {
		args = append(args, p.ImportPath)
	}
	command := exec.CommandContext(ctx, args[0], args[1:]...)
	command.Cancel = func() error { return command.Process.Signal(os.Interrupt) }
	command.Stderr = stderr
	out, err := command.StdoutPipe()
	if err == nil {
		err = command.Start()
	}
	if err != nil {
		report.failedToRun(err)
		return
	}
	readErr := report.read(out)
	if waitErr := command.Wait(); readErr != nil {
		report.failedToRun(readErr)
	} else if waitErr != nil && !report.anyFailed() {
		report.failedToRun(fmt.Errorf("go test: %w, and no test said why", waitErr))
	}
}
