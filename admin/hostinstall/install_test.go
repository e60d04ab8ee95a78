package hostinstall

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/admin/clusterplan"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	"github.com/ballastdb/ballast/server/config/keyinfo"
)

// host is a System with files in a directory. tests/lab has real ones.
type host struct {
	t          *testing.T
	root, plan string
	// active and enabled have the units' states.
	active, enabled map[string]string
	// failing is a word of the commands that fail.
	failing string
	// address is the result of CheckAddress.
	address error
	// pids returns a unit's process, if it is set.
	pids func() string
}

var must = testcheck.Must

// newHost returns a host on which a member and a webhook sink were installed.
func newHost(t *testing.T) *host {
	t.Helper()
	h := &host{t: t, root: t.TempDir(), plan: t.TempDir(), active: map[string]string{}, enabled: map[string]string{}}
	example, err := os.ReadFile("../../deploy/ballastd.toml")
	must(t, err)
	must(t, os.MkdirAll(filepath.Join(h.root, "etc/ballast"), 0o750))
	must(t, os.WriteFile(h.root+memberConfig, example, 0o600))
	h.replan(clusterplan.Workers{"webhook": {Target: "https://a.example"}})
	h.install("n-1", "[{ballastd started} {ballast-workers started}]")
	return h
}

func (h *host) Run(_ context.Context, command ...string) (string, error) {
	switch {
	case slices.Contains(command, h.failing):
		return "", errors.New(h.failing + " failed")
	case slices.Contains(command, "MainPID") && h.pids != nil:
		return h.pids(), nil
	case slices.Contains(command, "UnitFileState"):
		return cmp.Or(h.enabled[command[2]], "disabled"), nil
	case slices.Contains(command, "LoadState"):
		if strings.HasPrefix(command[2], "ballast-") && command[2] != WorkersUnit && textOf(h.root+unitsDir+command[2]+".service") == "" {
			return "not-found", nil
		}
		return "loaded", nil
	case command[1] == "daemon-reload":
		return "", nil
	case command[1] == "enable":
		h.enabled[command[2]] = "enabled"
	case command[1] == "start":
		h.active[command[2]] = "active"
	case command[1] == "try-restart" && h.active[command[3]] != "":
		h.active[command[3]] = "activating"
	case command[1] == "disable":
		delete(h.active, command[3])
		delete(h.enabled, command[3])
	}
	return cmp.Or(h.active[command[2]], "inactive"), nil
}

func (h *host) Owner(group string) (uid, gid int, err error) {
	if group == h.failing {
		return 0, 0, errors.New("unknown group")
	}
	return os.Getuid(), os.Getgid(), nil
}

func (h *host) CheckAddress(context.Context, string) error { return h.address }

func (h *host) replan(workers clusterplan.Workers) {
	h.t.Helper()
	_, err := clusterplan.Write(clusterplan.Options{Name: "n", Hosts: []string{"a", "b"}, Out: h.plan, Workers: workers, Now: time.Now()})
	must(h.t, err)
}

// install wants a text in the steps or in the error.
func (h *host) install(folder, want string) {
	h.t.Helper()
	source, err := Read(filepath.Join(h.plan, folder))
	must(h.t, err)
	if got := fmt.Sprint(Install(h.t.Context(), h, h.root, Update{Source: source})); !strings.Contains(got, want) {
		h.t.Fatalf("got %s, want %s", got, want)
	}
}

func TestARepeatDoesOnlyWhatIsMissing(t *testing.T) {
	h := newHost(t)
	h.install("n-1", "[{ballastd unchanged} {ballast-workers unchanged}]")
	secret := filepath.Join(h.root, "etc/ballast-workers/webhook/secret")
	must(t, os.Chmod(secret, 0o644))
	h.install("n-1", "[{ballastd unchanged} {ballast-workers repaired}]")

	h.replan(clusterplan.Workers{"webhook": {Target: "https://b.example"}})
	h.failing = "restart"
	h.install("n-1", "restart failed")
	h.failing = ""
	h.install("n-1", "[{ballastd unchanged} {ballast-workers restarted}]")

	h.replan(clusterplan.Workers{})
	h.install("n-1", "[{ballastd unchanged} {ballast-workers removed}]")
	if _, err := os.Stat(secret); err == nil || len(h.active) != 1 {
		t.Errorf("the removed worker has its secret, or runs: %v", h.active)
	}
	h.install("n-1", "[{ballastd unchanged}]")
}

func TestAMemberGetsOnlyAConfigurationThatItAccepts(t *testing.T) {
	h := newHost(t)
	must(t, os.WriteFile(filepath.Join(h.plan, "n-1/ballastd.toml"), []byte("edited = 1\n"), 0o600))
	h.failing = "check"
	h.install("n-1", "check failed")
	if found, err := os.ReadFile(h.root + memberConfig); err != nil || strings.Contains(string(found), "edited") {
		t.Errorf("the host has %s, %v", found, err)
	}
	h.failing = ""
	h.install("n-1", "{ballastd reloaded}")
}

func TestOnlyAnUneditedConfigurationCountsAsPlanned(t *testing.T) {
	h := newHost(t)
	want := func(planned bool) {
		t.Helper()
		if text := textOf(h.root + memberConfig); keyinfo.IsPlanned([]byte(text)) != planned {
			t.Errorf("planned should be %v for\n%s", planned, text)
		}
	}
	withdraw := func(identity string) {
		source := h.survey().Installed
		source.Files = map[string][]byte{clusterplan.ConfigFile: clusterplan.Withdraw(source.Files[clusterplan.ConfigFile], identity)}
		must(t, h.agent().Amend(source, nil))
	}
	want(true)
	must(t, os.WriteFile(h.plan+"/n-1/ballastd.toml", []byte("log_level = 'warn'\n"+textOf(h.root+memberConfig)), 0o600))
	h.install("n-1", "{ballastd reloaded}")
	want(true)
	if files := h.survey().NewFiles; len(files) > 0 {
		t.Errorf("a file that was copied from the host into the plan stays new: %v", files)
	}
	withdraw("operator/anna")
	want(true)
	h.put(memberConfig, strings.Replace(textOf(h.root+memberConfig), "warn", "debug", 1))
	want(false)
	withdraw("operator/bob")
	want(false)
}

func TestWhatIsNotFromThePlanIsKept(t *testing.T) {
	h := newHost(t)
	h.install("n-2", "this host is n-1, but the folder is for n-2. If the plan has an outdated list of hosts")
	must(t, os.WriteFile(h.root+memberConfig, []byte(`data_dir = "/mnt/data"`), 0o600))
	h.install("n-1", "ballastd.toml was written on this host")
	h.plan = t.TempDir()
	h.replan(nil)
	h.install("n-1", "use the plan that set up this host")
	must(t, os.Remove(h.root+stateFile))
	h.install("n-1", "ca.crt was written on this host")
}

func TestAPurgedHostIsInstalledAgain(t *testing.T) {
	h := newHost(t)
	example, err := os.ReadFile("../../deploy/ballastd.toml")
	must(t, errors.Join(err, os.MkdirAll(h.root+memberData, 0o700), os.WriteFile(h.root+memberConfig, example, 0o600)))
	clear(h.active)
	h.install("n-1", "{ballastd started}")
}

func TestAPreviewSaysWhatAnInstallationDoes(t *testing.T) {
	h := newHost(t)
	must(t, os.WriteFile(h.plan+"/files/http.key", []byte("key"), 0o600))
	h.replan(clusterplan.Workers{})
	source, err := Read(h.plan + "/n-1")
	must(t, err)
	const want = "[{ballastd reloaded} {ballast-workers removed}] <nil>"
	if got := fmt.Sprint(Preview(t.Context(), h, h.root, source)); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	h.install("n-1", want)
	if info, err := os.Stat(h.root + "/etc/ballast/files/http.key"); err != nil || info.Mode() != 0o640 {
		t.Errorf("the shared file: %v, %v", info, err)
	}
	if steps, err := Preview(t.Context(), h, h.root, source); err != nil || len(steps) > 0 {
		t.Errorf("after the installation: %v, %v", steps, err)
	}
}

func TestAMemberKeepsTheFilesThatItCanStartWith(t *testing.T) {
	h := newHost(t)
	const installed = "/etc/ballast/files/http.crt"
	planned := h.plan + "/files/http.crt"
	change := func(err error, want, content string) {
		t.Helper()
		must(t, err)
		h.replan(nil)
		h.install("n-1", want)
		if got := textOf(h.root + installed); got != content {
			t.Fatalf("the host has %q, want %q", got, content)
		}
	}
	change(os.WriteFile(h.plan+"/members.toml", []byte("http_tls_certificate = '"+installed+"'"), 0o600), "add files/http.crt", "")
	change(os.WriteFile(planned, []byte("good"), 0o600), "reloaded", "good")
	h.failing = "check"
	change(os.WriteFile(planned, []byte("bad"), 0o600), "keeps its old files", "good")
	h.failing = ""
	change(os.Remove(planned), "add files/http.crt", "good")
	change(os.WriteFile(planned, []byte("better"), 0o600), "reloaded", "better")
}

func TestAFailedInstallationAdoptsNoEdit(t *testing.T) {
	h := newHost(t)
	original := textOf(h.root + memberConfig)
	must(t, os.WriteFile(h.plan+"/members.toml", []byte("log_level = 'warn'"), 0o600))
	must(t, os.WriteFile(h.plan+"/files/http.crt", []byte("bad"), 0o600))
	h.replan(nil)
	h.put(memberConfig, string(h.source("n-1").configText()))
	h.failing = "check"
	h.install("n-1", "keeps its old files")
	h.failing = ""
	h.put(memberConfig, original)
	h.install("n-1", "{ballastd reloaded}")
}

func TestAnAmendmentIsNoEditOnTheHost(t *testing.T) {
	h := newHost(t)
	source, err := Read(h.plan + "/n-1")
	must(t, err)
	config := clusterplan.Withdraw([]byte(textOf(h.root+memberConfig)), "operator/anna")
	source.Files = map[string][]byte{clusterplan.ConfigFile: config}
	must(t, amend(t.Context(), h, h.root, source))
	if textOf(h.root+memberConfig) != string(keyinfo.WithChecksum(config)) || textOf(h.root+"/etc/ballast/tls/member.key") == "" {
		t.Error("the host lacks the withdrawal, or has lost its key")
	}
	must(t, os.WriteFile(h.plan+"/members.toml", []byte("withdrawn_certificates = 'operator/anna'"), 0o600))
	h.replan(nil)
	h.install("n-1", "[{ballastd reloaded} {ballast-workers unchanged}]")
}
