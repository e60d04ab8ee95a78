//go:build lab

package lab

import (
	"strings"
	"testing"

	"github.com/ballastdb/ballast/client"
)

const (
	planCommand    = "ballast cluster plan --name node --hosts 10.77.0.1,10.77.0.2,10.77.0.3 --out plan"
	installCommand = "sh ~/node-*/install.sh ~/ballast_*.deb"
)

// TestRebuiltHosts: the guide's commands bring one lost host back, and never a lost cluster.
func TestRebuiltHosts(t *testing.T) {
	l := open(t)
	l.follow()
	c := l.connect()
	l.prepareAccounts(c)
	load := l.start(c)
	l.rebuild(l.hosts[0])
	l.form()
	load.goesOn("with a rebuilt host")
	load.end(false)
	l.repeat()

	l.rebuild(l.hosts...)
	l.refusesToForm("this cluster existed")
	l.work("ballast certs issue --ca-dir plan/authority --out . --client shop --role writer")
	writer, err := client.New([]string{addressOf(1) + ":7401"},
		client.WithTLS(l.workstation+"/plan/operator/ca.crt", l.workstation+"/shop.crt", l.workstation+"/shop.key"))
	must(t, err)
	if err := writer.Operator().Bootstrap(l.ctx(), addressOf(1)+":7421"); err == nil || !strings.Contains(err.Error(), "operator") {
		t.Errorf("a writer's Bootstrap: %v", err)
	}
	must(t, writer.Close())

	l.work("scp -r plan/node-2 root@10.77.0.1:")
	l.says(l.hosts[0], "ballast cluster install ~/node-2 2>&1 || true", "nothing was changed: the folder node-2")
}

// TestClusterMadeByHandGetsWorkers also renews certificates. No member restarts, and no call fails.
func TestClusterMadeByHandGetsWorkers(t *testing.T) {
	l := open(t)
	l.byHand()
	c := l.connect()
	l.prepareAccounts(c)
	load := l.start(c)
	h := l.hosts[0]
	member := mainPID(l, h)
	l.on(h, "install -d -o ballast-archive /srv/archive")
	l.work(`echo 'archive = {target = "/srv/archive", hosts = ["10.77.0.1"]}
trial-restore.hosts = ["10.77.0.1"]' > workers.toml`)
	l.carryOut(l.page()[1:])
	l.says(h, "ballast archive list /srv/archive", "verified at")

	l.work(`ballast certs renew --ca-dir plan/authority plan/node-1/member.crt
ballast certs renew --ca-dir plan/authority plan/node-1/workers/worker.crt
scp -r plan/node-1 root@10.77.0.1:`)
	want := "UNIT ACTION ballastd reloaded ballast-workers renewed"
	if out := l.on(h, installCommand); !strings.Contains(strings.Join(strings.Fields(out), " "), want) {
		t.Errorf("after a renewal:\n%s", out)
	}
	l.form()

	l.work(": > workers.toml")
	l.carryOut(l.page()[1:])
	if left := l.on(h, "pgrep -P 1 ballast; find /etc -type f -path '/etc/ballast-*'"); left != member+"\n" {
		t.Errorf("want only the member's first process, %s, and no worker's files:\n%s", member, left)
	}
	load.end(false)
}

// TestFurtherHostReplacesAMember follows "Add or replace a host".
func TestFurtherHostReplacesAMember(t *testing.T) {
	l := open(t)
	l.furnish()
	l.work(strings.Replace(planCommand, ",10.77.0.3", "", 1))
	for _, h := range l.hosts[:2] {
		l.work("scp -r ballast_*.deb plan/" + h.name + " root@" + h.address + ":")
		l.on(h, installCommand)
	}
	l.form()
	l.work(": > workers.toml")
	l.carryOut(l.page()[1:3])
	l.work(l.ballast("members replace node-2 10.77.0.3:7421"))
	must(t, l.hosts[1].powerOff())
	l.form()
	l.leader(l.connect(), l.but(l.hosts[1])...)
}

// repeat runs the three commands again. Each must say that it has changed nothing.
func (l *lab) repeat() {
	l.t.Helper()
	said := []string{l.work(planCommand + " --workers workers.toml -o json")}
	for _, h := range l.hosts {
		said = append(said, l.on(h, "ballast cluster install ~/%s -o json; %s", h.name, installCommand))
	}
	for _, out := range append(said, l.work("ballast cluster form plan -o json")) {
		if !strings.Contains(strings.ReplaceAll(out, " ", ""), `"changed":false`) {
			l.t.Errorf("a repeat says %s", out)
		}
	}
}

// rebuild takes the data, the settings and the package from hosts, and then installs them again.
func (l *lab) rebuild(hosts ...*host) {
	l.t.Helper()
	for _, h := range hosts {
		l.on(h, "dpkg --purge ballast; rm -rf /etc/ballast* /etc/systemd/system/ballast* /var/lib/ballast/*")
	}
	for _, h := range hosts {
		l.on(h, installCommand)
	}
}

func (l *lab) refusesToForm(reason string) {
	l.t.Helper()
	out, err := l.shell(l.ctx(), "ballast cluster form plan --new-on $(date -u +%F)").CombinedOutput()
	l.t.Logf("after the loss of all hosts: %s", out)
	if err == nil || !strings.Contains(strings.Join(strings.Fields(string(out)), " "), reason) {
		l.t.Fatalf("%v, want a refusal with %q", err, reason)
	}
	for _, h := range l.hosts {
		l.says(h, statusText, "If this cluster existed, restore it")
		l.on(h, "test ! -e /var/lib/ballast/data")
	}
}

// byHand makes a cluster from a plan's files with ballastd init and a bootstrap, as scripts do.
func (l *lab) byHand() {
	l.t.Helper()
	l.furnish()
	l.work(planCommand + `
sed -n 's/.*"cluster_id": "\(.*\)".*/\1/p' plan/plan.json > cluster-id
for i in 1 2 3; do
  scp ballast_*.deb cluster-id plan/node-$i/{ballastd.toml,ca.crt,member.crt,member.key} root@10.77.0.$i:
done`)
	for _, h := range l.hosts {
		l.on(h, `cd ~
dpkg -i ballast_*.deb
install -m 0644 ballastd.toml /etc/ballast/ballastd.toml
install -m 0644 ca.crt member.crt /etc/ballast/tls/
install -m 0640 -g ballast member.key /etc/ballast/tls/
runuser -u ballast -- ballastd init --config /etc/ballast/ballastd.toml --cluster-id $(cat cluster-id) --name $(hostname)
systemctl enable --now ballastd`)
	}
	l.work(l.ballast("cluster bootstrap --node 10.77.0.1:7421"))
	l.work(l.ballast("members add 10.77.0.2:7421"))
	l.work(l.ballast("members add 10.77.0.3:7421"))
}
