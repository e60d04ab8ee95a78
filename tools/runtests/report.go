package main

import (
	"bufio"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/ballastdb/ballast/internal/testing/long"
)

// event is one line of `go test -json`.
type event struct {
	Action     string
	Package    string
	ImportPath string // for build output
	Test       string
	Output     string
	Elapsed    float64
	// FailedBuild is the package whose build failure made this package fail.
	FailedBuild string
}

// report counts the innermost tests. A test with subtests counts as its subtests; it counts itself
// only if it failed and none of them did. If a package fails without a failing test (it did not
// build, TestMain failed, it leaked), that counts as one failure. A test that ran twice counts
// once, with its worse outcome. Several runs of different packages may be read at the same time.
type report struct {
	out     io.Writer
	verbose bool
	strict  bool // a skip that is not excused is a failure

	mu       sync.Mutex // guards the fields below, and out
	outcomes map[testID]outcome
	timings  timings
	packages map[string]*packageRun
	builds   map[string]*strings.Builder // build output by import path
}

// testID names a test. Without a test, it stands for the package as a whole.
type testID struct{ pkg, test string }

// outcome is pass, skip or fail, or long or slow for a test that is left to that tier, or parent
// for a test that counts as its subtests. A skip has a reason.
type outcome struct{ action, reason string }

// severity orders the actions from the best to the worst.
var severity = map[string]int{"long": 1, "slow": 2, "parent": 3, "pass": 4, "skip": 5, "fail": 6}

// excused matches the reasons for a skip that no installation removes: the test runs only on
// request, the machine does not allow it, or it needs data that is not in the repository.
var excused = regexp.MustCompile(`add -\w|make console-pictures|kernel|(needs|only|not) root|mount|control groups|cannot limit memory|` +
	`file system|no disk behind it|BALLAST_BANK_DATA|BALLAST_TEST_REDIS`)

type packageRun struct {
	tests  map[string]*testRun
	output strings.Builder // outside of tests
	failed bool
}

type testRun struct {
	output   strings.Builder
	action   string // pass, fail or skip, the worst of all rounds (-count); empty while it runs
	parent   bool
	subFails bool
}

func newReport(out io.Writer, verbose bool) *report {
	return &report{
		out: out, verbose: verbose, timings: timings{},
		outcomes: map[testID]outcome{}, packages: map[string]*packageRun{}, builds: map[string]*strings.Builder{},
	}
}

// read reads the events of one `go test -json`.
func (r *report) read(in io.Reader) error {
	lines := bufio.NewReader(in)
	for {
		line, err := lines.ReadString('\n')
		if strings.HasPrefix(line, "{") {
			var e event
			if err := json.Unmarshal([]byte(line), &e); err != nil {
				return fmt.Errorf("go test -json printed %q: %w", line, err)
			}
			r.take(e)
		} else if strings.TrimSpace(line) != "" {
			r.mu.Lock()
			fmt.Fprint(r.out, line)
			r.mu.Unlock()
		}
		if err == io.EOF {
			return nil
		} else if err != nil {
			return err
		}
	}
}

func (r *report) take(e event) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if e.Action == "build-output" {
		if r.builds[e.ImportPath] == nil {
			r.builds[e.ImportPath] = &strings.Builder{}
		}
		r.builds[e.ImportPath].WriteString(e.Output)
		return
	}
	if e.Package == "" {
		return
	}
	r.timings.take(e)
	p := r.packages[e.Package]
	if p == nil {
		p = &packageRun{tests: map[string]*testRun{}}
		r.packages[e.Package] = p
	}
	if e.Test == "" {
		r.takePackage(p, e)
		return
	}
	t := p.tests[e.Test]
	if t == nil {
		t = &testRun{}
		p.tests[e.Test] = t
	}
	if t.action == "fail" {
		return // later rounds must not hide it
	}
	switch e.Action {
	case "output":
		t.output.WriteString(e.Output)
	case "run":
		if t.action == "pass" {
			t.action = ""
			if !r.verbose {
				t.output.Reset()
			}
		}
		if i := strings.LastIndexByte(e.Test, '/'); i > 0 && p.tests[e.Test[:i]] != nil {
			p.tests[e.Test[:i]].parent = true
		}
	case "pass":
		t.action = cmp.Or(t.action, e.Action)
	case "fail", "skip":
		t.action = e.Action
	}
}

func (r *report) takePackage(p *packageRun, e event) {
	switch e.Action {
	case "output":
		p.output.WriteString(e.Output)
	case "fail":
		p.failed = true
		r.closePackage(e, p)
	case "pass", "skip":
		r.closePackage(e, p)
	}
}

// closePackage counts a package's tests after it has ended, and prints its line and its failures.
func (r *report) closePackage(e event, p *packageRun) {
	names := slices.Sorted(maps.Keys(p.tests))
	for _, name := range names {
		// An unfinished test in a failed package was interrupted by a panic or a timeout.
		if t := p.tests[name]; t.action == "" && p.failed {
			t.action = "fail"
		}
		if p.tests[name].action != "fail" {
			continue
		}
		for i := strings.LastIndexByte(name, '/'); i > 0; i = strings.LastIndexByte(name[:i], '/') {
			if parent := p.tests[name[:i]]; parent != nil {
				parent.subFails = true
			}
		}
	}
	passes, failures, skips := 0, 0, 0
	for _, name := range names {
		t := p.tests[name]
		switch {
		case t.action == "fail" && !t.subFails:
			failures++
			r.count(e.Package, name, outcome{action: "fail"})
			fmt.Fprintf(r.out, "\n--- FAIL: %s (%s)\n%s", name, e.Package, indent(t.output.String()))
		case t.action == "fail" && t.output.Len() > 0:
			fmt.Fprintf(r.out, "\n--- FAIL: %s (%s, its subtests failed)\n%s", name, e.Package, indent(t.output.String()))
		case t.action == "skip" && strings.Contains(t.output.String(), long.Reason):
			r.count(e.Package, name, outcome{action: "long"})
		case t.action == "skip" && strings.Contains(t.output.String(), "BALLAST_SLOW"):
			r.count(e.Package, name, outcome{action: "slow"})
		case t.action == "skip":
			skips++
			r.count(e.Package, name, outcome{"skip", skipReason(t.output.String())})
		case t.action == "pass" && !t.parent:
			passes++
			r.count(e.Package, name, outcome{action: "pass"})
		case t.action == "pass":
			r.count(e.Package, name, outcome{action: "parent"})
		}
		if r.verbose && t.action != "fail" {
			fmt.Fprint(r.out, t.output.String())
		}
	}
	if p.failed && failures == 0 {
		failures++
		r.count(e.Package, "", outcome{action: "fail"})
		fmt.Fprintf(r.out, "\n--- FAIL: %s\n", e.Package)
		if build := r.builds[e.FailedBuild]; build != nil {
			fmt.Fprint(r.out, indent(build.String()))
		}
		fmt.Fprint(r.out, indent(p.output.String()))
	} else if p.failed {
		fmt.Fprint(r.out, indent(p.output.String()))
	}
	verdict := "ok  "
	if p.failed {
		verdict = "FAIL"
	}
	fmt.Fprintf(r.out, "%s %-55s %6.1f s  %d passed, %d failed, %d skipped\n",
		verdict, e.Package, e.Elapsed, passes, failures, skips)
	delete(r.packages, e.Package)
}

// count records a test's outcome, unless it has had a worse one.
func (r *report) count(pkg, test string, o outcome) {
	if id := (testID{pkg, test}); severity[o.action] > severity[r.outcomes[id].action] {
		r.outcomes[id] = o
	}
}

// with returns the tests whose outcome has this action, in order.
func (r *report) with(action string) (tests []testID) {
	for id, o := range r.outcomes {
		if o.action == action {
			tests = append(tests, id)
		}
	}
	slices.SortFunc(tests, func(a, b testID) int { return cmp.Or(cmp.Compare(a.pkg, b.pkg), cmp.Compare(a.test, b.test)) })
	return tests
}

// failedToRun counts a run that could not start as one failure.
func (r *report) failedToRun(err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.count("go test", err.Error(), outcome{action: "fail"})
	fmt.Fprintf(r.out, "\n--- FAIL: %v\n", err)
}

func (r *report) anyFailed() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.with("fail")) > 0
}

// finish prints the slowest tests, the skips and the summary, and returns the exit status.
func (r *report) finish() int {
	for name, p := range r.packages { // go test ended without reporting these
		p.failed = true
		r.closePackage(event{Package: name}, p)
	}
	r.timings.print(r.out)
	for _, id := range r.with("skip") {
		if reason := r.outcomes[id].reason; r.strict && !excused.MatchString(reason) {
			r.count(id.pkg, id.test, outcome{action: "fail"})
			fmt.Fprintf(r.out, "\n--- FAIL: %s (%s)\n    It was skipped: %s\n", id.test, id.pkg, reason)
			fmt.Fprintln(r.out, "    Install the tool in .ci/run. If no tool is missing, add the reason to `excused` in tools/runtests.")
		}
	}
	passes, failures, skips := r.with("pass"), r.with("fail"), r.with("skip")
	if len(skips) > 0 {
		fmt.Fprintln(r.out, "\nskipped:")
	}
	for _, id := range skips {
		fmt.Fprintf(r.out, "  %s %s: %s\n", id.pkg, id.test, r.outcomes[id].reason)
	}
	if left := len(r.with("long")); left > 0 {
		fmt.Fprintf(r.out, "\nTests left to `make test-all`, which also runs the suites and the race detector: %d\n", left)
	}
	if left := len(r.with("slow")); left > 0 {
		fmt.Fprintf(r.out, "\nTests left to `make test-slow`: %d\n", left)
	}
	fmt.Fprintf(r.out, "\n%d passed, %d failed, %d skipped\n", len(passes), len(failures), len(skips))
	if len(failures) > 0 || len(passes) == 0 {
		return 1
	}
	return 0
}

// skipReason returns the message of t.Skip from a test's output.
func skipReason(output string) string {
	for line := range strings.Lines(output) {
		line = strings.TrimSpace(line)
		if _, reason, ok := strings.Cut(line, ".go:"); ok {
			_, reason, _ = strings.Cut(reason, ": ")
			return reason
		}
	}
	return "no reason given"
}

func indent(text string) string {
	var b strings.Builder
	for line := range strings.Lines(text) {
		b.WriteString("    ")
		b.WriteString(line)
	}
	if text != "" && !strings.HasSuffix(text, "\n") {
		b.WriteByte('\n')
	}
	return b.String()
}
