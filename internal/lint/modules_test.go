package lint

import (
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// besideTheCode are the only libraries for tests that go.mod may name. A package's own tests use
// them, and Go lets those have no module of their own.
var besideTheCode = []string{"go.uber.org/goleak", "pgregory.net/rapid"}

// A program that imports the client gets at least the versions in our go.mod.
func TestGoModHasOnlyWhatShips(t *testing.T) {
	shipped := modulesOf(t, "off", "./cmd/...", "./client/...")
	text, err := os.ReadFile("../../go.mod")
	if err != nil {
		t.Fatal(err)
	}
	for _, direct := range regexp.MustCompile(`(?m)^\t((\S+) v\S+)$`).FindAllStringSubmatch(string(text), -1) {
		if !slices.Contains(shipped, direct[1]) && !slices.Contains(besideTheCode, direct[2]) {
			t.Errorf("go.mod names %s, which no program needs: move it, and the test that imports it, to tests/", direct[2])
		}
	}
}

// The workspace could hide that go.mod lacks a library, or test another version than we ship.
func TestTheModuleStandsAlone(t *testing.T) {
	alone := modulesOf(t, "off", "-test", "./...")
	for _, tested := range modulesOf(t, "", "./cmd/...") {
		if !slices.Contains(alone, tested) {
			t.Errorf("tests use %s, and go.mod has another version: raise it there too", tested)
		}
	}
}

// modulesOf returns the path and the version of each module that the packages need.
func modulesOf(t *testing.T, workspace string, patterns ...string) []string {
	t.Helper()
	list := exec.CommandContext(t.Context(), "go", "list", "-deps", "-f", "{{with .Module}}{{.Path}} {{.Version}}{{end}}")
	list.Args = append(list.Args, patterns...)
	list.Dir, list.Stderr = "../..", t.Output()
	list.Env = append(list.Environ(), "GOWORK="+workspace)
	out, err := list.Output()
	if err != nil {
		t.Fatal(err)
	}
	return slices.Compact(slices.Sorted(strings.SplitSeq(string(out), "\n")))
}
