// Command runtests runs the tests of the module and prints a summary for people. It shows failures
// with their output, skips with their reason, one line for each package, the slowest packages and
// tests, and a last line `N passed, N failed, N skipped`.
//
// Without -all it runs the quick tests, which need only Go. With -all it runs every test,
// and packages with concurrency a second time, under the race detector: see plan.go.
// Without a C compiler, each such package counts as one skip. A test that runs twice
// counts once. Tests with a build tag, such as "lab", are not built.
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
	"strings"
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
	timeout := flags.Duration("timeout", 40*time.Minute, "for all tests of one package")
	verbose := flags.Bool("v", false, "print the output of passing tests too")
	match := flags.String("run", "", "only tests that match, as in go test -run")
	all := flags.Bool("all", false, "also the long tests, the suites in tests/, and the race detector")
	part := flags.String("part", "", "only one of these shares of the tests: "+strings.Join(parts, ", "))
	artifacts := flags.String("artifacts", "", "the folder in which the suites keep the logs of failed clusters")
	strict := flags.Bool("strict", false, "fail a test that is skipped for lack of a tool")
	if err := flags.Parse(args); err != nil {
		return 2
	}
	patterns := flags.Args()
	if len(patterns) == 0 {
		patterns = []string{"work"} // all modules of go.work
		compilePrograms(ctx)
	}
	packages, err := list(ctx, patterns)
	if err != nil {
		fmt.Fprintln(stderr, "runtests:", err)
		return 2
	}
	packages = slices.DeleteFunc(packages, func(p goPackage) bool { return p.untested() || *part != "" && partOf(p) != *part })
	noRace := missingForRace(ctx)
	plan := newPlan(packages, func(p goPackage) bool { return noRace == "" && needsRace(p) }, *match)

	r := runner{report: newReport(stdout, *verbose), stderr: stderr, timeout: *timeout, artifacts: *artifacts}
	r.report.strict = *strict
	r.goTest(ctx, crowded, plan.quick) // right after `make test`, go test has these results in its cache
	if !*all {
		return r.report.finish()
	}
	for _, p := range packages {
		if noRace != "" && needsRace(p) {
			r.report.count(p.ImportPath, "race detector", outcome{"skip", noRace})
		}
	}
	r.runOthers(ctx, plan, batchOf(r.report.with("long")))
	return r.report.finish()
}

// runner runs go test, and passes its output to the report.
type runner struct {
	report    *report
	stderr    io.Writer
	timeout   time.Duration
	artifacts string
}

// crowded runs more packages at a time than there are processors, because many wait for timers.
var crowded = []string{"-p", strconv.Itoa(runtime.NumCPU() + 2)}

// runOthers runs the suites, then the race detector and the long tests that the quick run has left
// out, and last the suite that needs the whole machine.
func (r runner) runOthers(ctx context.Context, p plan, leftOut batch) {
	ofSuites := []string{"-parallel", clusters}
	if dir := scratch(); dir != "" {
		defer os.RemoveAll(dir)
		ofSuites = append(ofSuites, "-exec", fmt.Sprintf("env TMPDIR=%[1]s GOTMPDIR=%[1]s", dir))
	}
	if r.artifacts != "" {
		ofSuites = append(ofSuites, "-artifacts", "-outputdir", r.artifacts)
	}
	// The suites leave the processors idle at times, and the compiler uses that time. No test runs
	// at the low priority: if the members of a cluster do not run for seconds, they elect new
	// leaders, which is not what the test is about.
	var both sync.WaitGroup
	both.Go(func() { r.goTest(ctx, ofSuites, p.suites) })
	both.Go(func() { compileIdly(ctx, p.racing) })
	both.Wait()
	both.Go(func() { r.goTest(ctx, nil, p.racing) })
	both.Go(func() { r.goTest(ctx, nil, leftOut) })
	both.Wait()
	r.goTest(ctx, ofSuites, p.alone)
}

// compilePrograms fills Go's build cache before any test builds a program. Otherwise that test and
// go test would compile the same packages side by side. It ignores errors, which the tests report.
func compilePrograms(ctx context.Context) {
	_ = interruptible(ctx, "go", "list", "-export", "github.com/ballastdb/ballast/cmd/...").Run()
}

// compileIdly fills Go's build cache for a batch, at a low priority. It ignores errors, because
// running the batch reports them.
func compileIdly(ctx context.Context, b batch) {
	if len(b.packages) == 0 {
		return
	}
	args := slices.Concat([]string{"-n", "10", "go", "test", "-vet=off", "-exec", "true"}, b.flags, b.packages)
	_ = interruptible(ctx, "nice", args...).Run()
}

// interruptible returns a command that gets time to end its children when the context ends.
func interruptible(ctx context.Context, name string, args ...string) *exec.Cmd {
	command := exec.CommandContext(ctx, name, args...)
	command.Cancel = func() error { return command.Process.Signal(os.Interrupt) }
	return command
}

// clusters is how many tests of a suite run at a time. Each has its own processes.
const clusters = "4"

// goTest runs a batch with more flags.
func (r runner) goTest(ctx context.Context, flags []string, b batch) {
	if len(b.packages) == 0 || ctx.Err() != nil {
		return
	}
	// make lint vets.
	args := slices.Concat([]string{"test", "-json", "-vet=off", "-timeout", r.timeout.String()}, flags, b.flags, b.packages)
	command := interruptible(ctx, "go", args...)
	// Property tests try the same cases in every run, unless the caller's environment has a seed.
	command.Env = slices.Concat([]string{"RAPID_SEED=1"}, os.Environ(), b.env)
	command.Stderr = r.stderr
	out, err := command.StdoutPipe()
	if err == nil {
		err = command.Start()
	}
	if err != nil {
		r.report.failedToRun(err)
		return
	}
	readErr := r.report.read(out)
	if waitErr := command.Wait(); readErr != nil {
		r.report.failedToRun(readErr)
	} else if waitErr != nil && !r.report.anyFailed() {
		r.report.failedToRun(fmt.Errorf("go test: %w, and no test said why", waitErr))
	}
}
