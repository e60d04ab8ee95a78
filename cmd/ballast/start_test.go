package main

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/testbuild"
)

// Package heap must be initialised before the packages that allocate much.
func TestTheStartCollectsNoGarbage(t *testing.T) {
	cmd := exec.CommandContext(t.Context(), filepath.Join(testbuild.Programs(t, "ballast"), "ballast"), "--version")
	cmd.Env = append(cmd.Environ(), "GODEBUG=gctrace=1", "GOGC=", "GOMEMLIMIT=")
	out, err := cmd.CombinedOutput()
	if err != nil || strings.Contains(string(out), "gc 1 @") {
		t.Errorf("%v\n%s", err, out)
	}
}
