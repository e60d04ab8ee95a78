package e2e

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/ballastdb/ballast/internal/childproc"
	"github.com/ballastdb/ballast/internal/testing/testbuild"
	"github.com/ballastdb/ballast/tests/internal/fixture"
)

// This is what a user of make run sees and does.
func TestDevNamesTheConsoleAndStopsAtCtrlC(t *testing.T) {
	t.Parallel()
	p := fixture.Start(t, childproc.Spec{
		Path: filepath.Join(testbuild.Programs(t, "ballast", "ballastd"), "ballast"),
		Args: []string{"dev", "--dir", t.TempDir(), "--port", "0", "--nodes", "1"},
	})
	p.AwaitOutput("Ctrl-C stops all members")
	console := regexp.MustCompile(`(?m)^console: (\S+)$`).FindStringSubmatch(p.Output())
	if console == nil {
		t.Fatalf("the console's address is missing:\n%s", p.Output())
	}
	wantHTTP(t, "GET", console[1], "", 200, "<html")
	if export := "export BALLAST_URL=" + strings.TrimSuffix(console[1], "/console/") + "\n"; !strings.Contains(p.Output(), export) {
		t.Errorf("%q is missing:\n%s", export, p.Output())
	}
	must(t, syscall.Kill(p.PID(), syscall.SIGINT))
	p.WantExit(0, "stopped; the data stay in")
}

func TestDevFormsOnceWithItsNonVoterAndItsTestClock(t *testing.T) {
	t.Parallel()
	program, dir := filepath.Join(testbuild.Programs(t, "ballast", "ballastd"), "ballast"), t.TempDir()
	for _, run := range []string{"first", "second"} {
		d := fixture.StartDev(t, program, nil, "--dir", dir, "--port", "0", "--nodes", "2", "--non-voters", "1", "--clock", "2027-01-01")
		out, err := exec.CommandContext(t.Context(), program, "members", "list", "--endpoints", d.Endpoints).CombinedOutput()
		if strings.Count(string(out), "node-") != 3 || strings.Count(string(out), "non-voter") != 1 || d.Clock != "2027-01-01T00:00:00Z" {
			t.Errorf("in the %s run, the clock is at %q, and the members are (%v):\n%s", run, d.Clock, err, out)
		}
		d.Stop()
	}
}
