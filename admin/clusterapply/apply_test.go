package clusterapply

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/admin/clusterplan"
	"github.com/ballastdb/ballast/admin/hostinstall"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// tests/lab has whole runs, on hosts with sshd.

var must = testcheck.Must

func configured(text string) *host {
	return &host{source: hostinstall.Source{Files: map[string][]byte{clusterplan.ConfigFile: []byte(text)}}}
}

func TestAnOutdatedCopyOfThePlanIsRefused(t *testing.T) {
	onHost := ""
	apply := func(dir, config string, overwrite ...string) error {
		h := configured(config)
		h.Revision = onHost
		r := &Run{Options: Options{Dir: dir, Overwrite: overwrite}, hosts: []*host{h}}
		must(t, r.readRevisions())
		if err := r.checkRevisions(t.Context()); err != nil {
			return err
		}
		onHost, r.hosts = r.revisions.IDs[len(r.revisions.IDs)-1], nil
		return r.stamp(t.Context())
	}
	ours, theirs := t.TempDir(), t.TempDir()
	for _, config := range []string{"a", "b"} { // equal copies stay interchangeable
		must(t, apply(ours, config))
		must(t, apply(theirs, config))
	}
	must(t, apply(ours, "a"))
	for _, config := range []string{"b", "edited"} {
		if apply(theirs, config) == nil {
			t.Fatalf("the outdated copy has applied %q", config)
		}
	}
	must(t, apply(theirs, "b", onHost))
	if apply(ours, "a") == nil {
		t.Error("the overwritten copy was applied")
	}
}

func TestOnlySomeKeysNeedARestart(t *testing.T) {
	for config, want := range map[string]string{
		"disk_low = 0":                      "",
		"disk_low = 0\nlog_format = 'text'": "",
		"disk_low = 0\nlog_level = 'info'":  "",
		"disk_low = 0\nlog_level = 'warn'":  "reload ballastd (log_level)",
		"disk_low = 1\nlog_level = 'warn'":  "restart ballastd (disk_low)",
		"":                                  "restart ballastd (disk_low)",
	} {
		h := configured(config)
		h.Running = true
		h.examined = &ballastv1.ExamineResponse{Configuration: []*ballastv1.ConfigurationValue{
			{Key: "disk_low", Value: "0", Origin: "file /etc/ballast/ballastd.toml"},
			{Key: "log_level", Value: "info", Origin: "default"},
			{Key: "log_format", Value: "json", Origin: "flag --log-format"},
		}}
		if got := h.actions(); got != want {
			t.Errorf("%q: got %q, want %q", config, got, want)
		}
	}
}

func TestClocksAreCompared(t *testing.T) {
	const s = time.Second
	for second, accepted := range map[reading]bool{
		{"near", s, s}: true, {"slow to answer", -9 * s, 9 * s}: true, {"ahead", 3 * s, 4 * s}: false, {"behind", -4 * s, -3 * s}: false,
	} {
		if err := compareClocks([]reading{{host: "a"}, second}); (err == nil) != accepted {
			t.Errorf("%s: %v", second.host, err)
		}
	}
	if compareClocks([]reading{{"a", -time.Hour, -time.Hour}}) == nil {
		t.Error("a host may be an hour behind this machine")
	}
}

func TestNoNameIsReadAsShellTextOrAsAnOption(t *testing.T) {
	args := Options{Package: "$(a) 'b'.deb", SSHUser: "-v"}.sshArguments("a.test", 7)
	end := slices.Index(args, "--")
	if !slices.Equal(args[end-2:end+2], []string{"-l", "-v", "--", "a.test"}) {
		t.Errorf("ssh gets %q", args)
	}
	words, err := exec.CommandContext(t.Context(), "sh", "-c", "printf '%s|' "+strings.Join(args[end+2:], " ")).Output()
	if want := "sh|-c|" + asRoot + "|sh|sh|-c|" + startAgent + "|sh|.deb|7|"; err != nil || string(words) != want {
		t.Errorf("the host's shell reads %s, %v", words, err)
	}

	dir := t.TempDir()
	plan := `{"cluster_id": "6f1c1a52-8f0e-4c0b-9a57-0c7d2f3e4b5a", "name": "n", "hosts": ["-v"]}`
	must(t, os.WriteFile(filepath.Join(dir, "plan.json"), []byte(plan), 0o600))
	if _, err := Open(t.Context(), Options{Dir: dir}); err == nil || !strings.Contains(err.Error(), "expected a host name") {
		t.Errorf("a plan with an option as its host: %v", err)
	}
}
