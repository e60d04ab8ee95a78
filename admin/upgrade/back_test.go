package upgrade

import (
	"strings"
	"testing"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/internal/version"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// goBack takes a cluster from 0.12.0 to an older release.
func goBack(t *testing.T, clusterVersion uint32, to string) (*fakeCluster, error) {
	t.Helper()
	c := newFake()
	for _, m := range c.members {
		m.Version, m.ClusterVersion = "0.12.0+abc", clusterVersion
	}
	c.members[0].ClusterVersion = 1 // it has not applied its log yet
	_, _, err := run(t, c, func(o *Options) {
		o.To, o.Say = to, func(text string) {
			c.obey(text)
			if name, _, told := strings.Cut(text, " still runs "); told {
				c.named(name).Version = to + "+def"
			}
		}
	})
	return c, err
}

func TestGoingBackRaisesNothing(t *testing.T) {
	for to, clusterVersion := range map[string]uint32{"0.11.0": 10, "0.10.2": 9} {
		c, err := goBack(t, clusterVersion, to)
		want := "install on node-3, install on node-2, install on node-4, transfer, install on node-1"
		if got := strings.Join(c.log, ", "); err != nil || got != want {
			t.Errorf("to %s: %s, %v", to, got, err)
		}
	}
}

func TestAReleaseThatCannotOpenTheClusterIsRefusedFirst(t *testing.T) {
	for to, clusterVersion := range map[string]uint32{"0.11.0": 11, "0.9.0": 10} {
		c, err := goBack(t, clusterVersion, to)
		if err == nil || !strings.Contains(err.Error(), to+" cannot open this cluster") || len(c.log) > 0 {
			t.Errorf("to %s: %q, %v", to, c.log, err)
		}
	}
}

func TestThisReleaseHasItsClusterVersion(t *testing.T) {
	numbers := numbersOf(version.String())
	if got := newestClusterVersions[minorRelease{numbers[0], numbers[1]}]; got != fsm.SupportedVersion {
		t.Errorf("newestClusterVersions has %d for %s, want %d", got, version.String(), fsm.SupportedVersion)
	}
}

func TestAnOldMemberThatHasNotTriedItsDiskIsStarting(t *testing.T) {
	c := newFake()
	const problem = "no trial write has finished yet"
	m := c.named("node-2")
	m.Phase, m.Disk = ballastv1.Phase_PHASE_NO_LEADER, &ballastv1.DiskStatus{Problem: problem}
	m.State = "no leader; it cannot write to its disk: " + problem
	_, err := CheckHealth(c.StatusOfAll(t.Context()), "")
	for _, err := range []error{err, Voters(c.StatusOfAll(t.Context())).Well("node-2")} {
		if err == nil || err.Error() != "node-2 is starting" {
			t.Errorf("got %v", err)
		}
	}
}
