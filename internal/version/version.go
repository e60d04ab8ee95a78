// Package version identifies the running build of the program.
package version

import (
	"cmp"
	"fmt"
	"regexp"
	"runtime/debug"
)

// The linker sets these (Makefile, deploy/build.sh).
var (
	// number is the next release of this source.
	number = "0.15.0"
	// commit is the output of deploy/commit.sh.
	commit string
)

var threeNumbers = regexp.MustCompile(`^\d+\.\d+\.\d+`)

// pseudoVersion matches the version that `go install` gives a commit without a tag.
var pseudoVersion = regexp.MustCompile(`\d{14}-([0-9a-f]{12})$`)

// Release returns the three numbers of the release, such as 1.2.3 for the pre-release 1.2.3-rc.1.
func Release() string { return threeNumbers.FindString(number) }

// String returns the release, the commit if the build knows it, and the build tags if the build is
// not for production.
func String() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		info = &debug.BuildInfo{}
	}
	return describe(commit, info)
}

func describe(linked string, info *debug.BuildInfo) string {
	s := number
	if commit := cmp.Or(linked, commitOf(info)); commit != "" {
		s += "+" + commit
	}
	if tags := setting(info, "-tags"); tags != "" {
		s = fmt.Sprintf("%s (tags %s)", s, tags)
	}
	return s
}

// commitOf returns the commit that Go recorded, or "".
func commitOf(info *debug.BuildInfo) string {
	if revision := setting(info, "vcs.revision"); len(revision) >= 12 {
		if setting(info, "vcs.modified") == "true" {
			return revision[:12] + ".modified"
		}
		return revision[:12]
	}
	if match := pseudoVersion.FindStringSubmatch(info.Main.Version); match != nil {
		return match[1]
	}
	return ""
}

func setting(info *debug.BuildInfo, key string) string {
	for _, s := range info.Settings {
		if s.Key == key {
			return s.Value
		}
	}
	return ""
}
