// Package deploy tests what deploy/ has for an operator: the service unit and the example
// configuration.
package deploy

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/server/config"
)

const folder = "../../deploy/"

func read(t *testing.T, name string) string {
	t.Helper()
	b, err := os.ReadFile(folder + name)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// units returns copies of the units that match a pattern. Their programs exist, for tools that look
// for them.
func units(t *testing.T, pattern string) (paths []string) {
	t.Helper()
	if _, err := exec.LookPath("systemd-analyze"); err != nil {
		t.Skip("systemd-analyze is not installed (package systemd)")
	}
	names, err := fs.Glob(os.DirFS(folder), pattern)
	if err != nil || len(names) == 0 {
		t.Fatalf("no unit matches %s: %v", pattern, err)
	}
	dir := t.TempDir()
	for _, name := range names {
		text := regexp.MustCompile(`/usr/bin/ballastd?`).ReplaceAllString(read(t, name), "/bin/true")
		paths = append(paths, filepath.Join(dir, name))
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return paths
}

func TestUnitIsUnderstood(t *testing.T) {
	args := slices.Concat([]string{"verify", "--man=no"}, units(t, "*.service"))
	out, err := exec.CommandContext(t.Context(), "systemd-analyze", args...).CombinedOutput()
	if err != nil || len(strings.TrimSpace(string(out))) > 0 {
		t.Fatalf("systemd-analyze verify: %v\n%s", err, out)
	}
}

// TestUnitIsConfined: the exposure that systemd reckons, 0 to 10.
func TestUnitIsConfined(t *testing.T) {
	const most = 1.5
	for _, unit := range units(t, "*.service") {
		out, err := exec.CommandContext(t.Context(), "systemd-analyze", "security", "--offline=yes", "--no-pager", unit).CombinedOutput()
		if err != nil {
			t.Fatalf("systemd-analyze security: %v\n%s", err, out)
		}
		found := regexp.MustCompile(`Overall exposure level for \S+: ([0-9.]+)`).FindSubmatch(out)
		if found == nil {
			t.Fatalf("no score in\n%s", out)
		}
		if score, err := strconv.ParseFloat(string(found[1]), 64); err != nil || score > most {
			t.Errorf("%s: exposure %s, at most %.1f", filepath.Base(unit), found[1], most)
		}
	}
}

// TestUnitKeepsItsPromises: what operators rely on at three in the morning.
func TestUnitKeepsItsPromises(t *testing.T) {
	text := "\n" + read(t, "ballastd.service")
	for _, line := range []string{
		"Type=notify", "RestartPreventExitStatus=78", "Restart=always", "WatchdogSec=60", "ExecReload=/bin/kill -HUP $MAINPID",
	} {
		if !strings.Contains(text, "\n"+line+"\n") {
			t.Errorf("no line %q", line)
		}
	}
}

// TestUnitHidesNothingThatIsNeeded: the unit says why these are left out; tests/lab tries what they
// would break.
func TestUnitHidesNothingThatIsNeeded(t *testing.T) {
	for line := range strings.Lines(read(t, "ballastd.service")) {
		if strings.HasPrefix(line, "ProcSubset=pid") || strings.HasPrefix(line, "PrivateUsers=yes") {
			t.Errorf("%s", line)
		}
	}
}

// TestExampleConfiguration: as it is, and with everything that it has commented out.
func TestExampleConfiguration(t *testing.T) {
	text := read(t, "ballastd.toml")
	all := regexp.MustCompile(`(?m)^#([a-z_]+ *=)`).ReplaceAllString(text, "$1")
	if all == text {
		t.Fatal("nothing is commented out")
	}
	for name, text := range map[string]string{"as it is": text, "with everything": all} {
		path := filepath.Join(t.TempDir(), "ballastd.toml")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		_, err := config.Load(config.Input{File: path, LookupEnv: func(string) (string, bool) { return "", false }})
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// Every member has edited this file. If a package changes it too, dpkg stops the upgrade with a
// question, and one of the answers replaces the member's configuration.
func TestExampleConfigurationStaysAsReleased(t *testing.T) {
	const released = "61311120782b44d94a78895f4b981c8ee9aaaa7429adf40a76b953a44df01ecd"
	if fmt.Sprintf("%x", sha256.Sum256([]byte(read(t, "ballastd.toml")))) != released {
		t.Error("deploy/ballastd.toml has changed. Restore it, and describe new keys in docs/reference/configuration.md")
	}
}
