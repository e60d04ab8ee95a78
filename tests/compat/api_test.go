//go:build compat

package compat

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

const (
	module = "github.com/ballastdb/ballast/"
	tools  = "../../.cache/bin"
)

// A service of the wire grows by methods of its generated client interface, as gRPC's do
// everywhere: nobody but the generated code implements it.
var grownService = regexp.MustCompile(`^- \w+ServiceClient\.\w+: added$`)

// TestGoAPI: a program that compiles against the packages for callers still does. The newest
// release has passed this test against the older ones, so the quick run compares only with it.
func TestGoAPI(t *testing.T) {
	first := v010
	if quick() {
		first = releases[len(releases)-1]
	}
	eachRelease(t, first, testGoAPI)
}

func testGoAPI(t *testing.T, r release) {
	apidiff, err := filepath.Abs(filepath.Join(tools, "apidiff"))
	must(t, err)
	source := r.source(t)
	listed := command(t, source, "go", "list", "./client/...", "./proto/ballast/...")
	for _, pkg := range strings.Fields(listed) {
		if strings.Contains(pkg, "/internal/") {
			continue
		}
		t.Run(strings.TrimPrefix(pkg, module), func(t *testing.T) {
			old := filepath.Join(t.TempDir(), "api")
			command(t, source, apidiff, "-w", old, pkg)
			for line := range strings.Lines(command(t, "../..", apidiff, "-incompatible", old, pkg)) {
				if line = strings.TrimSpace(line); line != "" && !grownService.MatchString(line) {
					t.Error(line)
				}
			}
		})
	}
}

// TestWire: peers and callers of the released commit are understood, and understand what they are
// answered.
func TestWire(t *testing.T) { eachRelease(t, v010, testWire) }

func testWire(t *testing.T, r release) {
	buf, err := filepath.Abs(filepath.Join(tools, "buf"))
	must(t, err)
	image := filepath.Join(r.source(t), "proto", "ballast.binpb")
	_, err = os.Stat(image)
	must(t, err)
	if _, err := try(t.Context(), "../..", nil, buf, "breaking", "--against", image); err != nil {
		t.Error(err)
	}
}
