//go:build compat

package compat

import (
	"flag"
	"slices"
	"testing"
)

// Every release's data, wire and recorded calls are checked. A release is live if its programs run
// too, which takes minutes.
var live = flag.String("live", "sample", "whose programs run: newest, sample (the oldest release and the last two) or all")

func (r release) isLive() bool {
	later := len(releasesFrom(r)) - 1
	switch *live {
	case "newest":
		return later == 0
	case "sample":
		return later <= 1 || r == releases[0]
	case "all":
		return true
	}
	panic("LIVE must be newest, sample or all")
}

// requireLive skips a test that needs the programs of a release that is not live.
func (r release) requireLive(t *testing.T) {
	t.Helper()
	if !r.isLive() {
		t.Skipf("it needs the programs of %s: run make compat LIVE=all", r.commit)
	}
}

// quick reports whether this is the run that every change gets. It leaves out what other tests of
// that run nearly repeat.
func quick() bool { return *live == "newest" }

// releasesFrom returns first and the later releases.
func releasesFrom(first release) []release { return releases[slices.Index(releases, first):] }

func liveReleasesFrom(first release) []release {
	return slices.DeleteFunc(slices.Clone(releasesFrom(first)), func(r release) bool { return !r.isLive() })
}

// eachRelease runs a subtest for the first release that has a feature, and for each later one.
func eachRelease(t *testing.T, first release, test func(t *testing.T, r release)) {
	t.Helper()
	runSubtests(t, releasesFrom(first), test)
}

// eachLiveRelease is eachRelease for a test that runs a release's programs.
func eachLiveRelease(t *testing.T, first release, test func(t *testing.T, r release)) {
	t.Helper()
	runSubtests(t, liveReleasesFrom(first), test)
}

// eachReleasedSuite is eachLiveRelease for a test that runs a release's own tests of a library.
func eachReleasedSuite(t *testing.T, first release, test func(t *testing.T, r release)) {
	t.Helper()
	if quick() {
		t.Skip("a release's own tests take minutes: run make compat, or make compat LIVE=all")
	}
	eachLiveRelease(t, first, test)
}

func runSubtests(t *testing.T, chosen []release, test func(t *testing.T, r release)) {
	t.Helper()
	parallel(t)
	for _, r := range chosen {
		t.Run(r.commit, func(t *testing.T) {
			parallel(t)
			test(t, r)
		})
	}
}
