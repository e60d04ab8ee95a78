package main

import (
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/internal/testing/long"
	"github.com/ballastdb/ballast/internal/testing/slow"
)

const module = "github.com/ballastdb/ballast/"

// racedAlways are the packages in which most goroutines meet. The race detector compiles everything
// again, so only the slow tier runs it on the other packages.
var racedAlways = []string{
	"client", "doors/redis", "fsm", "server/commit", "server/leader", "server/logstore", "server/node", "transport", "workers",
}

// wholeMachine is the suite that keeps every processor busy, and would starve other clusters.
const wholeMachine = module + "tests/years"

// parts are the shares of all tests that separate machines can run side by side.
var parts = []string{"packages", "e2e", "sdk", "others"}

// partOf returns the part that has a package. The two longest suites are parts of their own.
func partOf(p goPackage) string {
	switch name := path.Base(p.ImportPath); {
	case !isSuite(p):
		return "packages"
	case slices.Contains(parts, name):
		return name
	}
	return "others"
}

// batch is one run of go test.
type batch struct {
	flags, env []string
	packages   []string
}

// plan divides the packages among the runs of go test. Each test decides by itself in which of its
// package's runs it takes part: see the packages long and slow.
type plan struct {
	// quick has all packages but the suites. It is all of `make test`.
	quick batch
	// racing are packages with concurrency, under the race detector.
	racing batch
	// suites are the folders in tests/, which mostly wait for other processes.
	suites batch
	// alone is the suite that needs the whole machine.
	alone batch
}

// newPlan divides the packages. raced says which of them the race detector runs. If match is not
// empty, only the tests that match it run.
func newPlan(packages []goPackage, raced func(goPackage) bool, match string) plan {
	var run []string
	if match != "" {
		run = []string{"-run", match}
	}
	// The cache of go test sees only the files of a test's own module, so a suite's result would
	// outlive changes to the programs and the manual. Any count turns the cache off.
	ofSuites := run
	if !strings.Contains(os.Getenv("GOFLAGS"), "-count=") {
		ofSuites = slices.Concat(run, []string{"-count=1"})
	}
	p := plan{
		quick: batch{flags: run, env: []string{long.QuickVariable + "=1"}},
		// With -short, property tests try fewer cases.
		racing: batch{flags: slices.Concat(run, []string{"-race", "-short"})},
		suites: batch{flags: ofSuites},
		alone:  batch{flags: ofSuites},
	}
	for _, pkg := range packages {
		switch {
		case pkg.ImportPath == wholeMachine:
			p.alone.packages = append(p.alone.packages, pkg.ImportPath)
		case isSuite(pkg):
			p.suites.packages = append(p.suites.packages, pkg.ImportPath)
		default:
			p.quick.packages = append(p.quick.packages, pkg.ImportPath)
		}
		if raced(pkg) {
			p.racing.packages = append(p.racing.packages, pkg.ImportPath)
		}
	}
	return p
}

// batchOf returns a run of these tests. It also runs their namesakes in the same packages.
func batchOf(tests []testID) batch {
	names, packages := map[string]bool{}, map[string]bool{}
	for _, id := range tests {
		name, _, _ := strings.Cut(id.test, "/")
		names[name], packages[id.pkg] = true, true
	}
	pattern := "^(" + strings.Join(slices.Sorted(maps.Keys(names)), "|") + ")$"
	return batch{flags: []string{"-run", pattern}, packages: slices.Sorted(maps.Keys(packages))}
}

// isSuite reports whether a package is a folder in tests/. The packages below those are libraries
// with quick tests of their own. The simulator is no suite, because it waits for nothing.
func isSuite(p goPackage) bool {
	return path.Dir(p.ImportPath) == module+"tests" && path.Base(p.ImportPath) != "sim"
}

// needsRace reports whether the race detector runs a package. Below tests/, the concurrency is in
// other processes, which are built without it.
func needsRace(p goPackage) bool {
	folder := strings.TrimPrefix(p.ImportPath, module)
	return slices.Contains(racedAlways, folder) || slow.Enabled() && !strings.HasPrefix(folder, "tests/") && concurrent(p)
}
