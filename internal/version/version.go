// Package version identifies the running build of the program.
package version

import (
	"fmt"
	"runtime/debug"
)

// number is the next release of this source. Packages set their own when they are linked
// (deploy/package.sh).
var number = "0.2.0"

// String returns the release, the commit if the build knows it, and the build tags if the build is
// not for production.
func String() string {
	s := number
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return s
	}
	settings := map[string]string{}
	for _, setting := range info.Settings {
		settings[setting.Key] = setting.Value
	}
	if revision := settings["vcs.revision"]; len(revision) >= 12 {
		s += "+" + revision[:12]
		if settings["vcs.modified"] == "true" {
			s += ".modified"
		}
	}
	if tags := settings["-tags"]; tags != "" {
		s = fmt.Sprintf("%s (tags %s)", s, tags)
	}
	return s
}
