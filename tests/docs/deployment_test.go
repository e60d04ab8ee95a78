// Package docs runs what the documentation tells people to type.
package docs

import (
	"context"
	"os"
	"os/exec"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/testing/docblocks"
)

// blocks returns the commands of a page in docs/operating.
func blocks(t *testing.T, page string) []docblocks.Block {
	t.Helper()
	return docblocks.Of(text(t, "docs/operating/"+page))
}

// TestDeploymentPageNamesItsPlaces: tests/lab runs the blocks on hosts, where it can; that each can
// be run somewhere, and is shell, is seen everywhere.
func TestDeploymentPageNamesItsPlaces(t *testing.T) {
	places := []string{docblocks.Workstation, docblocks.Trial, "node-1", "node-2", "node-3"}
	for _, b := range append(blocks(t, "deployment.md"), blocks(t, "plans.md")...) {
		if len(b.Places) == 0 {
			t.Errorf("the page does not say where this is run:\n%s", b.Text)
		}
		for _, place := range b.Places {
			if !slices.Contains(places, place) {
				t.Errorf("a block is run on %q; places are %v", place, places)
			}
		}
		run(t, ".", nil, "bash", "-nc", b.Text)
	}
}

// run runs a program and whatever it starts, all of which end with it or with the test.
func run(t *testing.T, dir string, env []string, name string, args ...string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), env...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.WaitDelay = 5 * time.Second
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", name, err, out)
	}
	return string(out)
}
