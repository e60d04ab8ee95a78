//go:build lab

package lab

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/docblocks"
)

const (
	// laptop is the number of the workstation's cable while it is behind a jump host.
	laptop  = 100
	noRoute = "This machine reaches the hosts only by SSH"
	// twoWorkers plans both workers on the second host too, which the tests lose.
	twoWorkers = `printf '%s\n' 'topup = {target = "https://10.77.0.254/pay", hosts = ["b.example", "c.example"]}' \
  'webhook = {target = "https://10.77.0.254/events", flags = "--kind all --separate-renewals", hosts = ["b.example", "c.example"]}' \
  > workers.toml
`
)

// behindJumpHost adds a fourth host, and leaves the workstation no route but the one to that host.
// The test's own clients stay in the hosts' network.
func (l *lab) behindJumpHost() {
	l.t.Helper()
	jump := l.addHost()
	l.admit(jump)
	network := filepath.Join(l.t.TempDir(), "network")
	must(l.t, plug(laptop, network))
	l.t.Cleanup(func() { must(l.t, unplug(laptop, network)) })
	l.network = network
	l.work(fmt.Sprintf(`ip addr flush eth0; ip addr add %s/32 dev eth0; ip route add %s dev eth0
printf '%%s\n' 'StrictHostKeyChecking accept-new' 'Host * !%s' 'ProxyJump %[3]s' >> .ssh`,
		addressOf(laptop), jump.address, nameOf(jump.number)))
	l.fails("ip route get "+addressOf(1), "unreachable")
}

// blockOf returns the first block of commands on a page of the manual that is for the workstation.
func (l *lab) blockOf(page string) string {
	l.t.Helper()
	text, err := os.ReadFile(module + "/docs/" + page)
	must(l.t, err)
	for _, block := range docblocks.Of(string(text)) {
		if len(block.Places) > 0 {
			return block.Text
		}
	}
	l.t.Fatalf("%s has no commands for the workstation", page)
	return ""
}

// worksGoOn waits until more cards were charged, and every entry so far has come as an event.
func (co *company) worksGoOn(c *client.Client) {
	l := co.l
	l.t.Helper()
	wanted := co.charged() + 20
	l.until("cards are charged", func(context.Context) error {
		if n := co.charged(); n < wanted {
			return fmt.Errorf("%d of %d", n, wanted)
		}
		return nil
	})
	co.awaitEvents(l.entries(c))
}

func (co *company) requestsFrom(h *host) int {
	co.mu.Lock()
	defer co.mu.Unlock()
	return co.senders[h.address]
}

// TestApplyBehindNAT plans the hosts by public addresses, which no host can reach from the inside.
func TestApplyBehindNAT(t *testing.T) {
	l := openWithSSH(t)
	l.behindJumpHost()
	for _, h := range l.hosts {
		script := "ip route add 10.78.0.0/24 dev eth0; nft add table nat; nft add chain nat out '{type nat hook output priority 0;}'"
		for _, other := range l.but(h) {
			script += fmt.Sprintf("; nft add rule nat out ip daddr 10.78.0.%d dnat to %s", other.number, other.address)
		}
		must(t, sh(`nsenter --net=%s sh -euc "%s"`, h.network, script))
	}
	l.succeeds("ballast cluster plan --name node --hosts 10.78.0.1,10.78.0.2,10.78.0.3; "+apply+withPackage+asNew, examined, noRoute)
	l.succeeds(`echo 'disk_low = "1MiB"' > plan/members.toml; `+apply, "restart ballastd (disk_low)", examined)
	l.succeeds(apply, "nothing to do")
}

// upgradeThroughAJumpHost upgrades a cluster that the released programs have applied. Then a host
// hangs, is replaced, and returns.
func upgradeThroughAJumpHost(t *testing.T) {
	l := openWithSSH(t)
	co := l.openCompany()
	released := filepath.Join(l.packages, packageName(releasedVersion))
	l.succeeds("dpkg-deb -x "+released+" old; PATH=$PWD/old/usr/bin:$PATH; "+twoWorkers+planByName+" --workers workers.toml; "+issueAnna+
		"; "+apply+" --package "+released+asNew, examined)
	l.fails(apply, "run the ballast command of the same release")
	c := l.planned()
	l.prepareAccounts(c)
	customers := l.signUp(c)
	l.behindJumpHost()
	l.succeeds(asReleased+apply, "nothing to do")
	l.succeeds(apply+withPackage+" --raise-version", "restart ballastd (new program)", examined, noRoute)
	co.worksGoOn(c)

	hung := l.hosts[1]
	hung.refused, hung.hung = true, true
	l.on(hung, "echo 'sleep 1000' >> ~admin/.bashrc")
	l.on(l.hosts[2], "echo '# by hand' >> /etc/ballast/ballastd.toml")
	l.fails(withdraw+`plan/members.toml; echo 'log_level = "warn"' >> plan/members.toml; `+apply,
		"counts as down", "set log_level", "node-1 has this change", "node-3 has this change", "was written on this host")
	l.on(l.hosts[0], "grep -q log_level /etc/ballast/ballastd.toml")
	l.on(l.hosts[2], `cd /etc/ballast; grep -q anna ballastd.toml; grep -q 'by hand' ballastd.toml; ! grep -q log_level ballastd.toml
mv ballastd.toml /root`)
	l.on(hung, "sed -i /sleep/d ~admin/.bashrc")
	must(t, hung.freeze(l.ctx()))
	t.Cleanup(func() { must(t, hung.thaw(l.ctx())) })
	l.admit(l.addHost())
	l.succeeds("ballast cluster plan --hosts a.example,e.example,c.example; "+apply+withPackage+" --remove node-2",
		"withdraw worker/node-2, which node-2 had", "withdraw member/node-2", "node-2 has left the plan", examined)
	co.worksGoOn(c)

	// Its processes go on where they were, and then they start afresh.
	must(t, hung.thaw(l.ctx()))
	co.worksGoOn(c)
	before := co.requestsFrom(hung)
	must(t, hung.powerOff())
	l.boot(hung)
	l.says(hung, "journalctl -b -u ballast-workers | grep -c withdrawn > /dev/null && echo refused || true", "refused")
	co.worksGoOn(c)
	if after := co.requestsFrom(hung); before == 0 || after != before {
		t.Errorf("the former host had sent %d requests, and then %d more", before, after-before)
	}
	l.succeeds(apply, "node-2: stop its services")
	l.on(hung, "! pgrep ballast")
	l.succeeds(apply, "nothing to do")
	customers.stop()
}

// TestApplyWithALostPlan follows the runbook, and then replaces the authority. At the end, it
// installs a rebuilt package while another program holds dpkg's lock.
func TestApplyWithALostPlan(t *testing.T) {
	l := openWithSSH(t)
	co := l.openCompany()
	l.behindJumpHost()
	l.succeeds(twoWorkers+planByName+" --workers workers.toml; "+withdraw+"plan/members.toml; "+apply+withPackage+asNew, examined, noRoute)
	caller := filepath.Join(l.workstation, "lost/operator")
	l.work("cp -a plan lost")
	c, err := client.New([]string{"a.example:7401,b.example:7401,c.example:7401"},
		client.WithTLS(caller+"/ca.crt", caller+"/operator.crt", caller+"/operator.key"))
	must(t, err)
	t.Cleanup(func() { must(t, c.Close()) })
	l.prepareAccounts(c)
	co.secrets = "lost/secrets"
	customers, members := l.signUp(c), l.on(l.hosts[0], "pgrep ballastd")

	l.succeeds("rm -r plan\n" + l.blockOf("runbooks/plan-lost.md") + "ballast cluster plan --workers workers.toml")
	refusal, _ := l.attempt(apply, nil)
	out := l.succeeds(apply+" "+regexp.MustCompile(`--overwrite \w+`).FindString(refusal), examined)
	if strings.Contains(out, "SECRET") || strings.Contains(out, "flags or env") || l.on(l.hosts[0], "pgrep ballastd") != members {
		t.Error("a secret or a setting has changed, or a member was restarted")
	}
	l.work("grep -q operator/anna plan/members.toml")
	co.worksGoOn(c)

	// Each step for the members is followed by the same step for the caller.
	steps := strings.Split(strings.ReplaceAll(l.blockOf("operating/certificates.md"), apply, apply+" --yes"), "# Step")
	l.work("cp plan/operator/ca.crt lost/operator")
	for _, step := range []string{steps[2], steps[3], steps[1], steps[2], steps[3]} {
		l.succeeds("#"+step+"cp plan/operator/{ca.crt,operator.*} lost/operator", examined)
	}
	co.worksGoOn(c)

	l.work("dpkg-deb -R ballast_*.deb again; echo >> again/usr/bin/ballastd; dpkg-deb -Znone -b again")
	lock, err := os.OpenFile(filepath.Join(l.hosts[1].root, "var/lib/dpkg/lock-frontend"), os.O_RDWR, 0)
	must(t, err)
	must(t, syscall.FcntlFlock(lock.Fd(), syscall.F_SETLK, &syscall.Flock_t{Type: syscall.F_WRLCK}))
	l.fails(apply+" --package again.deb --timeout 40s", "holds the package manager's lock")
	must(t, lock.Close())
	l.succeeds(apply+" --package again.deb", "restart ballastd (new program)", examined)
	l.succeeds(apply+" --package again.deb", "nothing to do")
	co.worksGoOn(c)
	customers.stop()
}
