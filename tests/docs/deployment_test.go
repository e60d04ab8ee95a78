// Package docs runs what the documentation tells people to type.
package docs

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/testing/docblocks"
	"github.com/ballastdb/ballast/internal/testing/testbuild"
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

// TestDeploymentTrial runs the block for one machine as it stands, but for the addresses: another
// loopback network, so that nothing else on the machine is met. On that cluster, it then runs the
// last commands of the first block, and all commands of the next start page, security.md.
func TestDeploymentTrial(t *testing.T) {
	found := blocks(t, "deployment.md")
	trial := slices.IndexFunc(found, func(b docblocks.Block) bool { return slices.Contains(b.Places, docblocks.Trial) })
	if trial < 0 {
		t.Fatal("no block for one machine")
	}
	bin, dir := testbuild.Programs(t, "ballast", "ballastd"), t.TempDir()
	script := "set -eu\ntrap 'kill $(jobs -p); wait' EXIT\n"
	script += found[trial].Text
	_, afterApply, ok := strings.Cut(found[0].Text, ". plan/operator/env")
	if !ok {
		t.Fatal("the first block does not load the operator's variables")
	}
	script += afterApply + "cp plan/operator/ca.crt .\n"
	hosts := strings.NewReplacer("a.example", "127.0.0.11", "b.example", "127.0.0.12", "c.example", "127.0.0.13")
	for _, b := range blocks(t, "security.md") {
		script += "(\n" + hosts.Replace(b.Text) + ")\n" // the service's variables stay out of the operator's shell
	}
	script += "ballast account create ann --ledger usd\nballast credit ann 5\n" +
		"kill $(jobs -p); wait; trap - EXIT\n"
	network := fmt.Sprintf("127.%d.%d.1", 1+rand.IntN(250), rand.IntN(250))
	script = strings.ReplaceAll(script, "127.0.0.1", network)
	out := run(t, dir, []string{"PATH=" + bin + ":" + os.Getenv("PATH")}, "bash", "-c", script)
	for _, want := range []string{"3 of 3 voters answer", `"asset":"USD"`, "RenewToken", "5.00"} {
		if !strings.Contains(out, want) {
			t.Errorf("the output does not say %q:\n%s", want, out)
		}
	}
	for i := 1; i <= 3; i++ {
		log, err := os.ReadFile(filepath.Join(dir, fmt.Sprintf("host-%d.log", i)))
		if err != nil || !strings.Contains(string(log), "stopped in order") {
			t.Errorf("member %d did not stop in order: %v\n%s", i, err, log)
		}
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
