package upgrade

import (
	"fmt"
	"strings"

	"golang.org/x/mod/semver"
)

// newestClusterVersions has the newest cluster version that each release can open. A patch
// changes no cluster version.
var newestClusterVersions = map[string]uint32{
	"v0.1": 1, "v0.2": 2, "v0.3": 3, "v0.4": 4, "v0.5": 5, "v0.6": 6, "v0.7": 7, "v0.8": 8, "v0.9": 9, "v0.10": 10, "v0.11": 10,
	"v0.12": 11, "v0.13": 12, "v0.14": 13, "v0.15": 14,
}

// semverOf returns a program's version as package semver takes it, without any build tags.
func semverOf(version string) string {
	release, _, _ := strings.Cut(version, " ")
	return "v" + release
}

// isOlder reports whether a version belongs to an earlier release than another.
func isOlder(version, than string) bool {
	return semver.IsValid(semverOf(version)) && semver.Compare(semverOf(version), semverOf(than)) < 0
}

// checkWayBack notices that the target is older than a member's program, and then returns an error
// if the target cannot open the cluster.
func (w *rollout) checkWayBack(v *view) error {
	var inForce uint32 // a member that has just started may not know the latest raise
	for _, m := range v.members {
		inForce = max(inForce, m.status.GetClusterVersion())
		w.goesBack = w.goesBack || isOlder(w.To, m.status.GetVersion())
	}
	if !w.goesBack {
		return nil
	}
	if newest, known := newestClusterVersions[semver.MajorMinor(semverOf(w.To))]; known && newest < inForce {
		return fmt.Errorf("%s cannot open this cluster, so do not install it. The cluster has version %d, which cannot be lowered, "+
			"and %[1]s supports versions up to %[3]d. See docs/compatibility.md#go-back-a-release", w.To, inForce, newest)
	}
	return nil
}
