//go:build lab

package lab

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/fsm"
)

// TestUpgrade: from the first package to the second, which raises the cluster version, under load
// and with no failed call, by what `ballast cluster upgrade` says to do on which host; it is
// interrupted once and goes on. Installing restarts nothing. From then on the first package is
// refused with 78, by systemd for good, and the others are unharmed.
func TestUpgrade(t *testing.T) {
	l := open(t)
	l.follow()
	c := l.connect()
	l.prepareAccounts(c)
	for _, h := range l.hosts {
		must(t, sh("cp %s/%s %s%s/", l.packages, packageName(secondVersion), h.root, home))
	}
	load := l.start(c)
	if out, err := l.shell(l.ctx(), l.ballast(fmt.Sprint("cluster raise-version ", fsm.SupportedVersion+1))).CombinedOutput(); err == nil ||
		!strings.Contains(string(out), fmt.Sprint("applies versions up to ", fsm.SupportedVersion)) {
		t.Fatalf("the cluster version was raised before any program went along: %v\n%s", err, out)
	}
	u := &upgrading{lab: l, to: secondVersion, goesOn: load.goesOn}
	u.run(1) // and Ctrl-C
	u.run(len(l.hosts))
	if u.done[l.hosts[0]] != 1 || u.done[l.hosts[1]] != 1 || u.done[l.hosts[2]] != 1 {
		t.Errorf("told to upgrade %v, want every host once", u.done)
	}
	l.leader(c, l.hosts...)
	var status struct {
		ClusterVersion uint32 `json:"cluster_version"`
	}
	must(t, json.Unmarshal([]byte(l.work(l.ballast("status -o json"))), &status))
	if status.ClusterVersion != fsm.SupportedVersion+1 {
		t.Errorf("the cluster version is %d, want %d", status.ClusterVersion, fsm.SupportedVersion+1)
	}

	victim := l.but(l.leader(c, l.hosts...))[0]
	l.on(victim, "cd ~; dpkg -i %s; systemctl restart ballastd || true", packageName(firstVersion))
	refused(l, victim, "this program is too old for its cluster", "run the version of ballastd that wrote it")
	load.goesOn("with the old program refused on " + victim.name)
	l.on(victim, "cd ~; dpkg -i %s; systemctl restart ballastd", packageName(secondVersion))
	l.leader(c, l.hosts...)
	load.end(false)
}

// upgrading does on the hosts what the command says.
type upgrading struct {
	*lab
	// to is the version, and flags are further flags of the command.
	to, flags string
	// goesOn waits until the load has made progress.
	goesOn func(after string)
	done   map[*host]int
}

// instruction is what `ballast cluster upgrade` says of a host.
var instruction = regexp.MustCompile(`^(\S+) still runs .*; on (\S+), run: (.*)$`)

// forWorkers is what it says of a host's workers.
var forWorkers = regexp.MustCompile(`^the worker .*; on (\S+), install \S+ and run: (.*)$`)

// run runs the command until as many hosts as that have been upgraded: then it is interrupted,
// unless those are all.
func (u *upgrading) run(hosts int) {
	u.t.Helper()
	if u.done == nil {
		u.done = map[*host]int{}
	}
	cmd := u.shell(u.t.Context(), operator+"exec ballast cluster upgrade --timeout 10m --to "+u.to+" "+u.flags)
	told, err := cmd.StderrPipe()
	must(u.t, err)
	var out strings.Builder
	cmd.Stdout = &out
	must(u.t, cmd.Start())
	for lines := bufio.NewScanner(told); lines.Scan(); {
		u.t.Logf("ballast cluster upgrade: %s", lines.Text())
		if m := forWorkers.FindStringSubmatch(lines.Text()); m != nil {
			u.on(u.named(m[1]), "%s", m[2])
		}
		m := instruction.FindStringSubmatch(lines.Text())
		if m == nil || u.done[u.named(m[1])] > 0 {
			continue // it is said again where something else had to be waited for meanwhile
		}
		if len(u.done) == hosts {
			must(u.t, cmd.Process.Signal(os.Interrupt))
			continue
		}
		u.upgrade(u.named(m[1]), m[2], m[3])
	}
	err = cmd.Wait()
	if _, ended := err.(*exec.ExitError); err != nil && (!ended || len(u.done) == len(u.hosts)) {
		u.t.Fatalf("ballast cluster upgrade: %v", err)
	}
	u.t.Log(out.String())
}

// upgrade runs on a host what was said, in the directory that the packages were copied to.
func (u *upgrading) upgrade(h *host, address, command string) {
	u.t.Helper()
	if h == nil || h.address != address && nameOf(h.number) != address {
		u.t.Fatalf("told to go to %q", address)
	}
	u.done[h]++
	before := mainPID(u.lab, h)
	install, restart, ok := strings.Cut(command, " && ")
	if !ok || restart != "systemctl restart ballastd" {
		u.t.Fatalf("told to run %q", command)
	}
	out := u.on(h, "cd ~; %s", install)
	u.t.Log(out)
	if !strings.Contains(out, restart) {
		u.t.Errorf("installing does not say what is left to do:\n%s", out)
	}
	if now := mainPID(u.lab, h); now != before {
		u.t.Errorf("installing restarted the member: process %s, before %s", now, before)
	}
	u.on(h, "%s", restart)
	u.goesOn("with " + h.name + " upgraded")
	u.says(h, "/proc/$(systemctl show -P MainPID ballastd)/exe version", u.to)
}
