package testcluster

import (
	"context"
	"os"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/internal/testing/testbuild"
)

// faultsTag is a build tag of every ballastd that a test builds: see internal/faults.
const faultsTag = "faults"

// envRace, if set, builds ballastd with the race detector. The build is slow, and a race ends the
// member.
const envRace = "BALLAST_TESTCLUSTER_RACE"

// ownTags returns the tags of this test binary that its members need too.
func ownTags() (tags []string) {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return nil
	}
	for _, setting := range info.Settings {
		if setting.Key != "-tags" {
			continue
		}
		for tag := range strings.SplitSeq(setting.Value, ",") {
			if tag == "unguarded" {
				tags = append(tags, tag)
			}
		}
	}
	return tags
}

// binary builds ballastd with the tags at path.
func binary(ctx context.Context, tags []string, tuned bool, path string) error {
	tags = slices.Compact(slices.Sorted(slices.Values(slices.Concat([]string{faultsTag}, ownTags(), tags))))
	flags := []string{"-tags", strings.Join(tags, ",")}
	if tuned {
		flags = append(flags, "-trimpath", "-pgo=cmd/ballastd/load.pgo") // like the Makefile
	}
	if os.Getenv(envRace) != "" {
		flags = append(flags, "-race")
	}
	return testbuild.Program(ctx, path, "ballastd", flags...)
}
