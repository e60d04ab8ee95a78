package hostinstall

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ballastdb/ballast/admin/clusterplan"
)

func (h *host) agent() *Agent { return &Agent{ctx: h.t.Context(), system: h, root: h.root} }

func (h *host) source(folder string) Source {
	h.t.Helper()
	source, err := Read(filepath.Join(h.plan, folder))
	must(h.t, err)
	return source
}

func (h *host) survey() (f Facts) {
	h.t.Helper()
	must(h.t, h.agent().Survey(h.source("n-1"), &f))
	return f
}

func (h *host) put(path, text string) {
	h.t.Helper()
	must(h.t, errors.Join(os.MkdirAll(filepath.Dir(h.root+path), 0o700), os.WriteFile(h.root+path, []byte(text), 0o600)))
}

func TestOnlyAnAgentAcceptsAnAddressBehindNAT(t *testing.T) {
	h := newHost(t)
	h.address = syscall.EADDRNOTAVAIL
	h.install("n-1", "not for this host")
	if f := h.survey(); !f.BehindNAT || f.Refusal != "" {
		t.Errorf("%+v", f)
	}
	must(t, h.agent().Install(Update{Source: h.source("n-1")}, nil))
	h.address = errors.New("no such host")
	if err := h.agent().Survey(h.source("n-1"), &Facts{}); err == nil {
		t.Error("an unknown name was accepted")
	}
}

func TestAHostWithoutDataAndKeysIsBlank(t *testing.T) {
	for _, left := range []string{"", memberKey, "/etc/ballast-workers/worker.key", memberData + "/identity"} {
		h := newHost(t)
		must(t, h.agent().Stamp("earlier", nil))
		must(t, errors.Join(os.RemoveAll(h.root+"/etc/ballast/tls"), os.RemoveAll(h.root+"/etc/ballast-workers")))
		h.plan = t.TempDir()
		h.replan(nil)
		if left != "" {
			h.put(left, "x")
			if err := h.agent().Survey(h.source("n-1"), &Facts{}); err == nil || !strings.Contains(err.Error(), "use the plan that set up") {
				t.Errorf("with %s: %v", left, err)
			}
			continue
		}
		if f := h.survey(); f.Revision != "" || f.Refusal != "" {
			t.Errorf("%+v", f)
		}
		h.install("n-1", "{ballast-workers removed}")
		h.install("n-1", "[{ballastd unchanged}]")
	}
}

func TestASurveyFindsDataAndChangedFiles(t *testing.T) {
	h := newHost(t)
	must(t, h.agent().Stamp("first", nil))
	if f := h.survey(); f.HasData || f.Revision != "first" || len(f.NewFiles)+len(f.NewWorkerFiles) > 0 || !f.FilesChanged.IsZero() {
		t.Errorf("%+v", f)
	}
	h.put(memberData+"/identity", "x")
	must(t, os.Remove(h.plan+"/secrets/webhook"))
	must(t, os.WriteFile(h.plan+"/files/scripts", []byte("x"), 0o600))
	must(t, os.WriteFile(h.plan+"/members.toml", []byte("redis_scripts = '/etc/ballast/files/scripts'"), 0o600))
	config := h.plan + "/n-1/ballastd.toml"
	must(t, os.WriteFile(config, clusterplan.SetKey([]byte(textOf(config)), "data_dir", "/mnt/elsewhere"), 0o600))
	h.replan(nil)
	f := h.survey()
	if !f.HasData || f.FilesChanged.IsZero() || !slices.Equal(f.NewWorkerFiles, []string{"workers/webhook/secret"}) {
		t.Errorf("%+v", f)
	}
	if f.Installed.Files["member.key"] != nil {
		t.Error("the key has left the host")
	}
}

func TestAWithdrawalIsOnlyAddedToAnEditedFile(t *testing.T) {
	h := newHost(t)
	edited := "log_level = 'debug'\nwithdrawn_certificates = 'operator/bob'\n" + textOf(h.root+memberConfig)
	h.put(memberConfig, edited)
	source := h.source("n-1")
	source.Files = map[string][]byte{clusterplan.ConfigFile: []byte("log_level = 'warn'\nwithdrawn_certificates = 'operator/anna'")}
	must(t, h.agent().Amend(source, nil))
	f := h.survey()
	config := f.Installed.Config()
	if config["log_level"] != "debug" || config[clusterplan.WithdrawnKey] != "operator/bob,operator/anna" || config["data_dir"] == "" {
		t.Errorf("the host has %v", config)
	}
	if !strings.Contains(f.Refusal, "was written on this host") {
		t.Errorf("the next run would overwrite the edit: %q", f.Refusal)
	}
}

// TestAnAmendmentRestartsOnlyAWorkerWithANewName, which would otherwise go on with its old one.
func TestAnAmendmentRestartsOnlyAWorkerWithANewName(t *testing.T) {
	h := newHost(t)
	must(t, h.agent().Amend(h.source("n-1"), nil))
	for _, want := range []string{"active", "activating"} {
		source := h.source("n-1")
		source.Folder.Peers = ""
		must(t, h.agent().Amend(source, nil))
		if h.active[memberUnit] != "active" || h.active["ballast-workers"] != want {
			t.Errorf("the units are %v, but the worker should be %s", h.active, want)
		}
		must(t, os.WriteFile(h.plan+"/members.toml", []byte("withdrawn_certificates = 'worker/n-1'"), 0o600))
		h.replan(nil)
	}
}

func TestNoWithdrawalIsAddedToAnInvalidFile(t *testing.T) {
	h := newHost(t)
	h.put(memberConfig, "log_level = 'debug\n"+textOf(h.root+memberConfig))
	source := h.source("n-1")
	source.Files = map[string][]byte{clusterplan.ConfigFile: []byte("withdrawn_certificates = 'operator/anna'")}
	if err := h.agent().Amend(source, nil); err == nil || !strings.Contains(err.Error(), "correct "+memberConfig) {
		t.Errorf("got %v", err)
	}
}

func TestASurveyNamesWhatChangesInEachSection(t *testing.T) {
	h := newHost(t)
	want := func(want string) {
		t.Helper()
		if got := fmt.Sprint(h.survey().Sections); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	h.replan(clusterplan.Workers{"webhook": {Target: "https://a.example", Files: map[string][]byte{"ca.pem": []byte("x")}}})
	h.install("n-1", "{ballast-workers restarted}")
	want("[{webhook false false []}]")
	must(t, os.Remove(h.plan+"/secrets/webhook"))
	h.replan(clusterplan.Workers{"webhook": {Target: "https://b.example"}})
	want("[{webhook false false [target, flags or env NEW SIGNING SECRET DELETE ca.pem]}]")
	h.replan(clusterplan.Workers{"topup": {Target: "https://a.example"}})
	want("[{topup true false []} {webhook false false [DELETE the section]}]")
}

func TestAnAmendmentOverwritesNothingOfAnother(t *testing.T) {
	h := newHost(t)
	h.put(memberKey, "by hand")
	source := h.source("n-1")
	source.Files = map[string][]byte{"member.key": []byte("new")}
	if h.agent().Amend(source, nil) == nil {
		t.Error("a key that was written on the host was replaced")
	}
	source = h.source("n-2")
	if h.agent().Amend(Source{Folder: source.Folder}, nil) == nil {
		t.Error("another member's host was amended")
	}
	source.Folder.Peers, source.Folder.Workers = "", nil
	if h.agent().Retire(source, nil) == nil || h.active[memberUnit] == "" {
		t.Error("another member's host was stopped")
	}
}

// packaged is a host with a package manager.
type packaged struct {
	*host
	has, offered string
	installs     int
	install      func() error
}

func (p *packaged) Run(ctx context.Context, command ...string) (string, error) {
	switch command[0] {
	case "dpkg-query":
		return "installed " + p.has, nil
	case "dpkg-deb":
		return "installed " + p.offered, nil
	case "dpkg":
		p.installs++
		return "", p.install()
	case "sh":
		return Local{}.Run(ctx, command...)
	}
	return p.host.Run(ctx, command...)
}

func (p *packaged) agent() *Agent {
	return &Agent{ctx: p.t.Context(), system: p, root: p.root, packageFile: p.root + "/new/ballast.deb"}
}

func TestWhichPackagesAreInstalled(t *testing.T) {
	h := newHost(t)
	for _, c := range []struct{ offered, ballast, ballastd, want, refusal string }{
		{"0.9.0", "a", "b", "", ""},
		{"0.9.0", "rebuilt", "b", "0.9.0", ""},
		{"0.9.0", "a", "rebuilt", "0.9.0", ""},
		{"0.10.0", "a", "b", "0.10.0", ""},
		{"0.8.0", "rebuilt", "rebuilt", "", "the older version 0.8.0"},
	} {
		h.put("/usr/bin/ballast", "a")
		h.put("/usr/bin/ballastd", "b")
		h.put("/new/usr/bin/ballast", c.ballast)
		h.put("/new/usr/bin/ballastd", c.ballastd)
		var f Facts
		must(t, (&packaged{host: h, has: "0.9.0", offered: c.offered}).agent().Survey(h.source("n-1"), &f))
		if f.NewPackage != c.want || !strings.Contains(f.Refusal, c.refusal) || (f.Refusal == "") != (c.refusal == "") {
			t.Errorf("%+v: the new package is %q, and the refusal %q", c, f.NewPackage, f.Refusal)
		}
	}
}

// With this variable, the test's program locks a file as dpkg does. A process never sees its own
// lock.
const lockVariable = "HOSTINSTALL_TEST_LOCK"

func TestMain(m *testing.M) {
	path := os.Getenv(lockVariable)
	if path == "" {
		m.Run()
		return
	}
	file, _ := os.OpenFile(path, os.O_RDWR, 0)
	if syscall.FcntlFlock(file.Fd(), syscall.F_SETLK, &syscall.Flock_t{Type: syscall.F_WRLCK}) == nil {
		_, _ = os.Stdout.WriteString("locked\n")
		_, _ = os.Stdin.Read(make([]byte, 1))
	}
	_ = file.Close()
}

func (h *host) lock(path string) (unlock func()) {
	h.t.Helper()
	h.put(path, "")
	cmd := exec.CommandContext(h.t.Context(), os.Args[0])
	cmd.Env = append(os.Environ(), lockVariable+"="+h.root+path)
	in, inErr := cmd.StdinPipe()
	out, outErr := cmd.StdoutPipe()
	must(h.t, errors.Join(inErr, outErr, cmd.Start()))
	_, err := bufio.NewReader(out).ReadString('\n')
	must(h.t, err)
	return func() { must(h.t, errors.Join(in.Close(), cmd.Wait())) }
}

func TestALockedPackageManagerIsNoFailure(t *testing.T) {
	const lock = "/var/lib/dpkg/lock-frontend"
	p := &packaged{host: newHost(t)}
	want := func(wantBusy, wantErr bool, installs int) {
		t.Helper()
		var busy bool
		if err := p.agent().InstallPackage(false, &busy); busy != wantBusy || (err != nil) != wantErr || p.installs != installs {
			t.Errorf("busy: %v, error: %v, %d installations", busy, err, p.installs)
		}
	}
	p.install = func() error { return errors.New("dpkg has failed") }
	unlock := p.lock(lock)
	want(true, false, 0)
	unlock()
	want(false, true, 1)
	p.install = func() error {
		unlock = p.lock(lock)
		return errors.New("another program was faster")
	}
	want(true, false, 2)
	unlock()
}

func TestAMemberMustNotListenOnlyOnItsLoopback(t *testing.T) {
	h := newHost(t)
	h.plan, h.root = t.TempDir(), t.TempDir()
	_, err := clusterplan.Write(clusterplan.Options{Name: "n", Hosts: []string{"localhost", "b"}, Out: h.plan, Now: time.Now()})
	must(t, err)
	if f := h.survey(); !strings.Contains(f.Refusal, "listen_host") {
		t.Errorf("the refusal is %q", f.Refusal)
	}
}

func TestNothingIsWrittenThatAMemberWouldRefuse(t *testing.T) {
	h := newHost(t)
	before := textOf(h.root + memberConfig)
	must(t, os.WriteFile(h.plan+"/members.toml", []byte("log_level = 'warn'"), 0o600))
	h.replan(nil)
	for failing, want := range map[string]string{
		"ballast-workers":               "install the package of this version first",
		h.root + memberConfig + ".next": "keeps its old files", // a running member reads the file every few seconds
	} {
		h.failing = failing
		h.install("n-1", want)
		if textOf(h.root+memberConfig) != before {
			t.Errorf("without %s, the configuration has changed", failing)
		}
	}
}

func TestANewProgramMustAcceptTheOldConfiguration(t *testing.T) {
	h := newHost(t)
	h.failing = "check"
	if _, err := Install(t.Context(), h, h.root, Update{Source: h.source("n-1"), Restart: []string{memberUnit}}); err == nil {
		t.Error("the member was restarted")
	}
}

func TestAWorkerMustKeepItsProcess(t *testing.T) {
	h := newHost(t)
	synctest.Test(t, func(t *testing.T) {
		for pids, steady := range map[string]bool{"7 7": true, "7 8": false, "0 0": false} {
			next := strings.Fields(pids)
			h.pids = func() (pid string) {
				pid, next = next[0], next[1:]
				return pid
			}
			if err := (&Agent{ctx: t.Context(), system: h}).CheckSteady("ballast-workers", nil); (err == nil) != steady {
				t.Errorf("%s: %v", pids, err)
			}
		}
	})
}

func TestAPortThatShouldBeOpenMustNotRefuse(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	address := listener.Addr().String()
	must(t, errors.Join(Probe{address, true}.Try(t.Context()), listener.Close(), Probe{address, false}.Try(t.Context())))
	if (Probe{address, true}).Try(t.Context()) == nil {
		t.Error("a refused connection has passed")
	}
}
