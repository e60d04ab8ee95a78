//go:build lab

package lab

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/fsm"
)

const (
	// asReleased makes the rest of a script use the programs of the previous release.
	asReleased = "PATH=$PWD/old/usr/bin:$PATH; "
	// oldIdentities are those of the manual's sections in a plan of the previous release.
	oldIdentities = "archiver/archive, archiver/trial-restore, reader/postgres, reader/webhook, writer/topup"
)

// move is a cluster of the previous release with all of the manual's workers, under load. An
// operator has stopped the top-ups on the first host.
type move struct {
	*lab
	co        *company
	c         *client.Client
	customers *customers
}

func openMove(t *testing.T) *move {
	l := openWithSSH(t)
	m := &move{lab: l, co: l.openCompany()}
	released := filepath.Join(l.packages, packageName(releasedVersion))
	l.work("dpkg-deb -x " + released + " old\n" + l.page()[0].Text)
	l.succeeds(asReleased+planByName+" --workers workers.toml; "+apply+" --package "+released, examined)
	l.work("cp -a plan/node-1/workers/topup first")
	l.on(l.hosts[0], "systemctl stop ballast-topup")
	for _, h := range l.hosts {
		must(t, sh("cp %s %s/%s %s%s/", released, l.packages, packageName(firstVersion), h.root, home))
	}
	m.c = l.planned()
	l.prepareAccounts(m.c)
	m.customers = l.signUp(m.c)
	m.co.worksGoOn(m.c)
	return m
}

// wantUnits checks the units that run, and that the stopped top-up worker has charged no card.
func (m *move) wantUnits(first string, processes int) {
	m.t.Helper()
	m.co.worksGoOn(m.c)
	got := strings.Fields(m.on(m.hosts[0], "systemctl list-units --plain --no-legend 'ballast*' | cut -d ' ' -f 1"))
	if strings.ReplaceAll(strings.Join(got, " "), ".service", "") != first {
		m.t.Errorf("the first host runs %q, want %s", got, first)
	}
	m.until(fmt.Sprint(processes, " processes run"), func(context.Context) error {
		if all := m.processes(); strings.Count(all, "\n") != processes {
			return errors.New(all)
		}
		return nil
	})
	m.t.Logf("%d processes; the hosts' workers have %s KiB of their own memory", processes, m.memoryOfWorkers())
	m.co.mu.Lock()
	defer m.co.mu.Unlock()
	m.t.Logf("%d events have come twice so far", m.co.repeats)
	if n := m.co.chargedBy[m.hosts[0].address]; n > 0 {
		m.t.Errorf("the stopped top-up worker has charged %d cards", n)
	}
}

// memoryOfWorkers returns the anonymous memory of each host's workers.
func (m *move) memoryOfWorkers() (sums []string) {
	for _, h := range m.hosts {
		sums = append(sums, strings.TrimSpace(m.on(h,
			"for p in $(pgrep -x -P 1 ballast); do cat /proc/$p/status; done | awk '/^RssAnon/ {sum += $2} END {print sum}'")))
	}
	return sums
}

// upgradeTo does what ballast cluster upgrade says.
func (m *move) upgradeTo(version, flags string) {
	u := &upgrading{lab: m.lab, to: version, flags: flags, goesOn: func(string) { m.co.worksGoOn(m.c) }}
	u.run(len(m.hosts))
}

func (m *move) wantVersion(want uint32) {
	m.t.Helper()
	m.until("the cluster has its version", func(ctx context.Context) error {
		s, err := m.c.Operator().Status(ctx, nameOf(1)+":7421")
		if s.GetClusterVersion() != want {
			return errors.Join(err, fmt.Errorf("it has %d, not %d", s.GetClusterVersion(), want))
		}
		return nil
	})
}

// end checks the finished move, and counts the payments, the events and the cards.
func (m *move) end() {
	m.t.Helper()
	m.wantVersion(fsm.SupportedVersion)
	m.wantUnits("ballast-workers ballastd", 6)
	m.fails(operator+"ballast credit caller-0 5 --cert first/worker.crt --key first/worker.key --endpoints a.example:7401", "withdrawn")
	if keys := m.work("find plan -name '*.key'"); strings.Count(keys, "\n") != 8 {
		m.t.Errorf("want 8 certificates, but the plan has the keys\n%s", keys)
	}
	for _, h := range m.hosts {
		left := m.on(h, "cd /etc; ls -d ballast-* ballast/*.env systemd/system/ballast* ballast-workers/*/worker.* 2>/dev/null || true")
		if left != "ballast-workers\n" {
			m.t.Errorf("%s has\n%s", h.name, left)
		}
	}
	m.on(m.hosts[0], "! systemctl stop ballast-topup") // an old script must not believe that it has stopped the top-ups
	m.checkSecrets()
	m.customers.stop()
	m.co.checkBooks(m.c, m.customers)
	m.t.Log(m.work(m.co.archive("verify")))
}

// upgradeAndGoBack upgrades, goes back as the manual says, upgrades again, and raises the version.
func upgradeAndGoBack(t *testing.T) {
	m := openMove(t)
	const oldUnits = "ballast-archive ballast-webhook ballastd"
	m.wantUnits(oldUnits, 12)
	m.succeeds(apply+withPackage+" --dry-run", "topup: stays stopped")
	m.succeeds(apply+withPackage, "restart ballastd (new program)", "stop ballast-archive ballast-webhook ballast-topup", examined)
	m.wantVersion(releasedClusterVersion)
	m.wantUnits("ballast-workers ballastd", 6)
	m.succeeds(apply, "nothing to do")

	m.upgradeTo(releasedVersion, "")
	m.wantUnits(oldUnits, 12)
	m.co.awaitEntries(m.entries(m.c))
	m.succeeds(asReleased+apply+" --dry-run", "1. node-1: start ballast-topup")

	m.succeeds(apply+withPackage, examined)
	m.wantUnits("ballast-workers ballastd", 6)
	m.succeeds(operator + "ballast cluster raise-version")
	m.succeeds(apply, "give each host one certificate", "the sink webhook belongs to role:worker", oldIdentities, examined)
	m.succeeds(apply, "nothing to do")
	m.end()
}

// upgradeKilled kills the upgrade at each of its steps.
func upgradeKilled(t *testing.T) {
	m := openMove(t)
	m.killedAtEachStep(apply+withPackage+" --raise-version", examined)
	m.end()
}

// TestByHandUpgrade uses no apply. One host boots with the new package and its old units.
func TestByHandUpgrade(t *testing.T) {
	m := openMove(t)
	m.upgradeTo(firstVersion, "--keep-cluster-version")
	must(t, m.hosts[1].powerOff())
	m.boot(m.hosts[1])
	m.wantUnits("ballast-archive ballast-webhook ballastd", 12)
	install := func(want string) {
		for _, h := range m.hosts {
			m.work(fmt.Sprintf("scp -r plan/%s root@%s:", h.name, h.address))
			t.Log(m.on(h, installCommand))
		}
		m.succeeds("ballast cluster form plan", want)
	}
	m.succeeds("ballast cluster plan")
	install("topup is stopped on node-1")
	m.wantUnits("ballast-workers ballastd", 6)
	m.succeeds(operator+"ballast cluster raise-version; ballast cluster form plan", "install each host's folder again")
	install("install each host's folder again")
	install("unchanged")
	m.end()
}
