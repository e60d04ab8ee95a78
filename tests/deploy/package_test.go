package deploy

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/slow"
)

// TestRedHatPackage asks rpm what is in the package and what it would run. The one for Debian is
// installed in tests/lab.
func TestRedHatPackage(t *testing.T) {
	slow.Test(t)
	if _, err := exec.LookPath("rpm"); err != nil {
		t.Skip("rpm is not installed (package rpm)")
	}
	if _, err := exec.LookPath("../../.cache/bin/nfpm"); err != nil {
		t.Skip("nfpm is not built: make .cache/bin/nfpm")
	}
	dist := t.TempDir()
	pack := exec.CommandContext(t.Context(), folder+"package.sh", "1.2.3-rc.1", runtime.GOARCH)
	pack.Env = append(pack.Environ(), "PACKAGERS=rpm", "DIST="+dist)
	if out, err := pack.CombinedOutput(); err != nil {
		t.Fatalf("deploy/package.sh: %v\n%s", err, out)
	}
	found, err := filepath.Glob(dist + "/ballast-1.2.3-rc.1-*.rpm")
	if err != nil || len(found) != 1 {
		t.Fatalf("made %q, %v; want one package", found, err)
	}
	query := func(args ...string) string {
		t.Helper()
		out, err := exec.CommandContext(t.Context(), "rpm", append(append([]string{"-qp"}, args...), found[0])...).CombinedOutput()
		if err != nil {
			t.Fatalf("rpm -qp %q: %v\n%s", args, err, out)
		}
		return string(out)
	}

	if got := query("--qf", "%{NAME} %{VERSION} %{LICENSE}"); got != "ballast 1.2.3~rc.1 Apache-2.0" { // it sorts before 1.2.3
		t.Errorf("it is %q", got)
	}
	files := strings.Fields(query("--list"))
	for _, want := range []string{
		"/usr/bin/ballastd", "/usr/bin/ballast", "/usr/lib/systemd/system/ballastd.service", "/usr/lib/sysusers.d/ballast.conf",
		"/usr/lib/tmpfiles.d/ballast.conf", "/usr/lib/systemd/system/ballast-workers.service",
		"/usr/share/man/man1/ballastd.1.gz", "/usr/share/man/man1/ballast.1.gz", "/usr/share/bash-completion/completions/ballast",
	} {
		if !slices.Contains(files, want) {
			t.Errorf("it lacks %s", want)
		}
	}
	for _, want := range []string{"/usr/share/ballast/grafana/ballast.json", "/usr/share/doc/ballast/operating/kubernetes.md"} {
		if !slices.Contains(files, want) {
			t.Errorf("it lacks %s", want)
		}
	}
	if needs := strings.Fields(query("--requires")); !slices.Contains(needs, "util-linux") || !slices.Contains(needs, "systemd") {
		t.Errorf("it requires %q, and not what has kill and systemd-sysusers", needs)
	}
	// What the package owns goes with it.
	for _, file := range files {
		if strings.HasPrefix(file, "/var/") || strings.HasPrefix(file, "/etc/ballast/tls") {
			t.Errorf("it owns %s", file)
		}
	}
	if got := strings.TrimSpace(query("--configfiles")); got != "/etc/ballast/ballastd.toml" {
		t.Errorf("kept when upgraded is %q, want the configuration alone", got)
	}
	scripts := query("--scripts")
	for _, name := range []string{"preinstall.sh", "postinstall.sh", "preremove.sh", "postremove.sh"} {
		if !strings.Contains(scripts, strings.TrimSpace(read(t, "scripts/"+name))) {
			t.Errorf("it does not run scripts/%s as it stands", name)
		}
	}
	// Only the way back to 0.14.0 deletes or starts anything, and tests/lab tries it.
	scripts = regexp.MustCompile(`(?ms)^(go_back|drop_kept_units)\(\) \{.*?^\}`).ReplaceAllString(scripts, "")
	for _, never := range []string{"rm -", "systemctl start", "systemctl restart", "enable", "ballastd init", "bootstrap"} {
		for line := range strings.Lines(scripts) {
			if strings.Contains(line, never) && !strings.Contains(line, "echo ") {
				t.Errorf("it runs %s", line)
			}
		}
	}
}

func TestPackagingSaysWhereToRunIt(t *testing.T) {
	bin := t.TempDir()
	if err := os.WriteFile(bin+"/tar", []byte("#!/bin/sh\necho bsdtar 3.5.3\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), folder+"package.sh")
	cmd.Env = append(os.Environ(), "PATH="+bin+":"+os.Getenv("PATH"))
	if out, err := cmd.CombinedOutput(); err == nil || !strings.Contains(string(out), "run it on Linux") {
		t.Errorf("with the tar of macOS: %v: %s", err, out)
	}
}
