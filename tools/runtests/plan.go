package main

import (
	"os"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/internal/testing/slow"
)

// batch is one run of go test.
type batch struct {
	flags    []string
	packages []goPackage
}

func (b batch) importPaths() (paths []string) {
	for _, p := range b.packages {
		paths = append(paths, p.ImportPath)
	}
	return paths
}

// apart divides a batch into the packages that do not match the pattern, and those that do.
func (b batch) apart(pattern *regexp.Regexp) (others, matching batch) {
	others.flags, matching.flags = b.flags, b.flags
	for _, p := range b.packages {
		if pattern.MatchString(p.ImportPath) {
			matching.packages = append(matching.packages, p)
		} else {
			others.packages = append(others.packages, p)
		}
	}
	return others, matching
}

// wholeMachine matches the suite that keeps every processor busy, and would starve other clusters.
var wholeMachine = regexp.MustCompile(`/tests/years$`)

// plan divides the tests among the runs of go test. Every test is in at least one.
type plan struct {
	// quick needs only Go. It is all of `make test`.
	quick batch
	// suites are the folders in tests/, which mostly wait for other processes.
	suites batch
	// racing are packages with concurrency, under the race detector.
	racing batch
	// rest is what quick leaves out and racing does not have.
	rest batch
	// unraced are the packages that are neither in suites nor in racing.
	unraced []goPackage
}

// sweeps matches the names of tests that try many cases in one goroutine, such as faults at each
// call, operations compared with a model, or every bit flipped, and those that measure sizes with
// much data. They take too long for `make test`.
var sweeps = regexp.MustCompile("Faults$|AgainstModel$|InBulk$|^TestCrash|SeesEvery")

// neverRaced matches the tests in which the race detector finds nothing, and which it makes ten
// times slower.
var neverRaced = regexp.MustCompile(sweeps.String() + "|^TestStories$")

// supporting matches the packages that work beside a cluster, or build, test or demonstrate the
// product. Compiling their tests costs more than running them, so `make test` has only those that
// run whole clusters.
var (
	supporting    = regexp.MustCompile(`/(admin|archive|migrate|workers|tools|examples|tests|internal/(testing|lint))(/|$)`)
	wholeClusters = regexp.MustCompile(`/(admin/devcluster|examples/demo|tests/sim)$`)
)

// peripheral matches small packages at the edge of the store. Each links gRPC or a whole member for
// its tests, which takes seconds, so `make test` leaves them out too.
var peripheral = regexp.MustCompile(`/(cmd/ballast/internal|client/ballasttest|doors/(callers|console/login)|` +
	`server/(metrics|offline|outcome|status)|snapshots/backup|views)(/|$)`)

// inQuick reports whether `make test` has tests of a package.
func inQuick(p goPackage) bool {
	return wholeClusters.MatchString(p.ImportPath) || !supporting.MatchString(p.ImportPath) && !peripheral.MatchString(p.ImportPath)
}

// racedAlways matches the packages in which most goroutines meet. The race detector compiles
// everything again, so only the slow tier runs it on the other packages.
var racedAlways = regexp.MustCompile(`/(client|fsm|transport|server/(commit|leader|logstore|node)|doors/redis|workers)$`)

// newPlan divides the tests of the packages. raced says which of them the race detector runs.
func newPlan(packages []goPackage, s skipping, raced func(goPackage) bool) plan {
	var p plan
	var others []goPackage
	for _, pkg := range packages {
		if isSuite(pkg) {
			p.suites.packages = append(p.suites.packages, pkg)
		} else {
			others = append(others, pkg)
		}
	}
	// The pattern applies to all packages, so it also leaves out other tests of the same name.
	leftOut := s.tests(others)
	var rest []string
	for _, pkg := range others {
		isQuick := inQuick(pkg)
		if isQuick {
			p.quick.packages = append(p.quick.packages, pkg)
		}
		isRaced := raced(pkg)
		if isRaced {
			p.racing.packages = append(p.racing.packages, pkg)
		} else {
			p.unraced = append(p.unraced, pkg)
		}
		missing := slices.DeleteFunc(testNames(pkg), func(name string) bool {
			if slices.Contains(lengthy, name) {
				return false
			}
			return isQuick && !slices.Contains(leftOut, name) && !sweeps.MatchString(name) || isRaced && !neverRaced.MatchString(name)
		})
		if len(missing) > 0 {
			p.rest.packages = append(p.rest.packages, pkg)
			rest = append(rest, missing...)
		}
	}
	p.quick.flags = []string{"-skip", anyOf(slices.Concat(leftOut, lengthy)) + "|" + sweeps.String()}
	notRaced := neverRaced.String()
	if !slow.Enabled() {
		notRaced += "|" + anyOf(lengthy)
	}
	// With -short, property tests try fewer cases. quick or rest tries all.
	p.racing.flags = []string{"-race", "-pgo=off", "-short", "-skip", notRaced}
	p.rest.flags = []string{"-run", anyOf(rest)}
	// The cache of go test sees only the files of a test's own module, so a suite's result would
	// outlive changes to the programs and the manual. Any count turns the cache off.
	if !strings.Contains(os.Getenv("GOFLAGS"), "-count=") {
		p.suites.flags = []string{"-count=1"}
	}
	return p
}

// matching returns a plan that runs each test that matches the pattern once.
func (p plan) matching(pattern string) plan {
	run := []string{"-run", pattern}
	return plan{
		suites: batch{slices.Concat(p.suites.flags, run), p.suites.packages},
		racing: batch{[]string{"-race", "-pgo=off", "-run", pattern}, p.racing.packages},
		rest:   batch{run, p.unraced},
	}
}

// isSuite reports whether a package is a folder in tests/. The packages below those are libraries
// with quick tests of their own. The simulator is no suite, because it waits for nothing.
func isSuite(p goPackage) bool {
	return path.Base(path.Dir(p.ImportPath)) == "tests" && path.Base(p.ImportPath) != "sim"
}

// needsRace reports whether the race detector runs a package. Below tests/, the concurrency is in
// other processes, which are built without it.
func needsRace(p goPackage) bool {
	return !strings.Contains(p.ImportPath, "/tests/") && concurrent(p) && (slow.Enabled() || racedAlways.MatchString(p.ImportPath))
}
