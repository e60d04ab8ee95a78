package upgrade

import (
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"golang.org/x/mod/semver"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/internal/feature"
	"github.com/ballastdb/ballast/internal/version"
)

// clusterAt returns a cluster at a version, whose programs support versions up to newest.
func clusterAt(inForce, newest uint32) *fakeCluster {
	c := newFake()
	for _, m := range c.members {
		m.ClusterVersion, m.NewestClusterVersion = inForce, newest
	}
	c.members[0].ClusterVersion = 1 // it has not applied its log yet
	return c
}

func TestAnUpgradeThatWouldStopWritesIsRefusedFirst(t *testing.T) {
	const served = feature.OldestServed
	for newest, advice := range map[uint32]string{
		served:     "First run: " + feature.RaiseCommand,
		served - 1: "First upgrade all members to 0.14.0, and run: " + feature.RaiseCommand,
	} {
		c := clusterAt(served-1, newest)
		_, said, err := run(t, c, func(o *Options) { o.To = version.Release() })
		if err == nil || !strings.Contains(err.Error(), advice) || len(said)+len(c.log) > 0 {
			t.Errorf("with programs up to version %d: %v, after %q and %q", newest, err, said, c.log)
		}
	}
}

func TestUpgradesThatStopNoWritesMayBegin(t *testing.T) {
	const served = feature.OldestServed
	for name, test := range map[string]struct {
		cluster *fakeCluster
		to      string
	}{
		"the version is served":         {clusterAt(served, served), version.Release()},
		"to the previous release":       {clusterAt(served-1, served-1), firstReleaseWith(served)},
		"all members have this release": {clusterAt(served-1, fsm.SupportedVersion), version.Release()},
	} {
		if err := CheckServed(test.cluster.StatusOfAll(t.Context()), test.to); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestTheAlertNamesTheRaise(t *testing.T) {
	rules, err := os.ReadFile("../../deploy/alerts/ballast.yaml")
	if err != nil || !strings.Contains(string(rules), feature.RaiseCommand+`"`) {
		t.Errorf("BallastVersionNotServed does not name %s: %v", feature.RaiseCommand, err)
	}
}

func TestThePreviousReleaseHasTheOldestServedVersion(t *testing.T) {
	releases := slices.SortedFunc(maps.Keys(newestClusterVersions), semver.Compare)
	this := slices.Index(releases, semver.MajorMinor(semverOf(version.Release())))
	if got := newestClusterVersions[releases[this-1]]; got != feature.OldestServed {
		t.Errorf("feature.OldestServed is %d, and the previous release supports versions up to %d", feature.OldestServed, got)
	}
}
