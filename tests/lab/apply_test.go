//go:build lab

package lab

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
	"uuid"

	"filippo.io/age"

	"github.com/ballastdb/ballast/internal/pki"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

const (
	planByName  = "ballast cluster plan --name node --hosts a.example,b.example,c.example --out plan"
	apply       = "ballast cluster apply plan"
	withPackage = " --package ballast_*.deb"
	asNew       = " --new-on $(date -u +%F)"
	operator    = ". plan/operator/env; "
	examined    = "3 of 3 members answered, 3 examined"
	withdraw    = `echo 'withdrawn_certificates = "operator/anna"' >> `
	issueAnna   = "ballast certs issue --ca-dir plan/authority --out . --client anna --role operator"
)

// TestApplyThroughALife types the first screen of the guide. Under load, it withdraws a certificate
// and replaces a dead host. Then all hosts are lost, and the archive is restored onto new ones.
func TestApplyThroughALife(t *testing.T) {
	l := openWithSSH(t)
	co := l.openCompany()
	l.succeeds(l.blockOf("operating/deployment.md"), examined)
	c := l.planned()
	l.prepareAccounts(c)
	load := l.start(c)
	before := l.processes()
	l.succeeds(apply+withPackage, "nothing to do", examined)

	l.work(issueAnna + "; cp -a plan outdated")
	l.succeeds(withdraw+"plan/members.toml; "+apply, "reload ballastd (withdrawn_certificates)")
	l.fails("ballast cluster apply outdated", "this copy of the plan is outdated")
	l.refuseAnna(l.hosts...)
	l.succeeds("ballast certs renew --ca-dir plan/authority plan/node-1/member.crt; "+apply, "[1/1] node-1: reload ballastd")
	l.succeeds("ballast cluster plan --certificate-days 400; "+apply, "renew the certificate of ballast-workers")
	if after := l.processes(); after != before {
		t.Errorf("something was restarted:\n%s\n%s", before, after)
	}
	l.succeeds(`printf '[topup]\ntarget = "https://10.77.0.254/pay"\n' >> workers.toml; ballast cluster plan --workers workers.toml; `+apply,
		"restart ballast-workers (topup: new)")

	l.fails("cp -a plan lifted; : > lifted/members.toml; ballast cluster apply lifted", "--readmit operator/anna")

	// The keys of the dead host's worker are withdrawn before there is a new host.
	must(t, l.hosts[1].powerOff())
	l.fails("cp -a plan/node-2/workers lost; sed -i '/^withdrawn/s|anna|anna,member/node-2,worker/node-2,worker/node-1|' "+
		"plan/members.toml; "+apply, "node-1 has this change", "node-3 has this change", "only the urgent steps were done")
	l.awaitArchive(co, len(l.entries(c))) // the live archiver has its new name
	l.fails(operator+"ballast credit caller-0 5 --cert lost/worker.crt --key lost/worker.key --endpoints a.example:7401", "withdrawn")
	l.admit(l.addHost())
	l.succeeds("ballast cluster plan --hosts a.example,d.example,c.example", "--remove node-2")
	l.fails(apply+withPackage+" --yes", "no host was changed", "add --remove node-2")
	status, err := c.Operator().LeaderStatus(l.ctx())
	must(t, err)
	_, err = c.Operator().AddMember(l.ctx(), &ballastv1.AddMemberRequest{ // as left by a blank member that has restarted
		Id: "node-4/" + uuid.New().String(), ClusterId: status.GetClusterId(),
		MemberAddress: "d.example:7411", ClientAddress: "d.example:7401", OperatorAddress: "d.example:7421",
	})
	must(t, err)
	l.succeeds(apply+withPackage+" --remove node-2", examined)
	l.refuseAnna(l.hosts[3])
	load.goesOn("with the new host")
	load.end(false)

	l.fails("ballast cluster restore plan", "node-1 has data")
	entries := len(l.entries(c))
	l.awaitArchive(co, entries)
	for _, h := range l.hosts {
		must(t, h.powerOff())
	}
	for range 3 {
		l.admit(l.addHost())
	}
	l.succeeds("ballast cluster plan --hosts e.example,f.example,g.example")
	l.fails(apply+withPackage+asNew, "this cluster existed before", "ballast cluster restore")
	l.runPrinted(l.succeeds("ballast cluster restore plan"+withPackage, examined))
	l.checkRestored(load)
	l.refuseAnna(l.hosts[4:]...)
	secret, _ := co.store.LookupEnv("AWS_SECRET_ACCESS_KEY")
	for _, h := range l.hosts[4:] {
		left := l.on(h, `set +e; find /var/cache /run -maxdepth 1 -type d -name 'ballast*'
grep -rlF -e '%s' -e 'PRIVATE KEY' /tmp /var/tmp /home /root; journalctl | grep -F '%[1]s'; true`, secret)
		if left != "" {
			t.Errorf("%s has a temporary folder or a stray secret:\n%s", h.name, left)
		}
	}
	l.succeeds(apply, "nothing to do")
}

func (l *lab) awaitArchive(co *company, entries int) {
	l.t.Helper()
	verify := fmt.Sprintf("%s --until-sequence %d", co.archive("verify"), entries)
	l.until("the archive has everything", func(ctx context.Context) error { return l.shell(ctx, verify).Run() })
}

// runPrinted runs the command that a restore has printed, in a shell without the store's keys.
func (l *lab) runPrinted(report string) {
	l.t.Helper()
	command := regexp.MustCompile(`(?m)^  ballast cluster finish-restore .*`).FindString(report)
	l.succeeds("unset ${!AWS_*}\n" + strings.Replace(command, "MISTAKE", "sequence=3", 1))
}

func (l *lab) refuseAnna(hosts ...*host) {
	l.t.Helper()
	for _, h := range hosts {
		l.fails(operator+"ballast credit caller-0 5 --cert anna.crt --key anna.key --endpoints "+nameOf(h.number)+":7401", "withdrawn")
	}
}

func (l *lab) checkRestored(load *load) {
	l.t.Helper()
	c := l.planned()
	for i := range callers {
		if got, err := c.Account(l.ctx(), account(i)); err != nil || got.Posted != load.acked[i].Load() {
			l.t.Errorf("%s has %v, %v; acknowledged were %d", account(i), got, err, load.acked[i].Load())
		}
	}
}

// TestApplyUpgrade starts from a cluster that the released programs have planned and installed.
func TestApplyUpgrade(t *testing.T) {
	t.Run("laptop", upgradeThroughAJumpHost)
	t.Run("back", upgradeAndGoBack)
	t.Run("killed", upgradeKilled)
}

// TestApplyIsKilled forms a cluster, replaces a running host, and restores a backup.
func TestApplyIsKilled(t *testing.T) {
	l := openWithSSH(t)
	l.work(planByName)
	l.killedAtEachStep(apply+withPackage+asNew, examined)
	c := l.planned()
	l.prepareAccounts(c)
	load := l.start(c)
	l.admit(l.addHost())
	l.work("ballast cluster plan --hosts a.example,d.example,c.example")
	old := l.hosts[1]
	old.refused = true
	l.killedAtEachStep(apply+withPackage+" --remove node-2", examined)
	l.on(old, "test -e /var/lib/ballast/data/identity; ! systemctl is-enabled ballastd")
	l.succeeds(apply+" --remove node-2", "nothing to do", "no-backup")
	l.fails("cp -a plan again; ballast cluster plan --out again --hosts a.example,b.example,c.example; "+
		"ballast cluster apply again --remove node-4",
		"b.example had left the plan", "outdated list of hosts")
	load.end(false)

	l.work(operator + "ballast backup bank.backup; head -c 2000 bank.backup > cut.backup")
	for _, h := range l.but(old) {
		l.on(h, "systemctl stop ballastd; mv /var/lib/ballast/data /var/lib/ballast/data.old")
	}
	l.fails("ballast cluster restore plan cut.backup", "ballastd restore")
	l.killedAtEachStep("ballast cluster restore plan bank.backup", "finish-restore bank.backup --plan plan")
	l.succeeds("ballast cluster finish-restore bank.backup --plan plan", "a backup cannot show later entries")
	l.checkRestored(load)
}

// expireMembers installs certificates that end soon, and waits until they have ended.
func (l *lab) expireMembers() {
	l.t.Helper()
	pair, err := pki.Read(pki.Paths(filepath.Join(l.workstation, "plan/authority"), "ca"))
	must(l.t, err)
	authority, err := pki.LoadAuthority(pair)
	must(l.t, err)
	for _, h := range l.hosts {
		certificate, key := pki.Paths(filepath.Join(l.workstation, "plan", h.name), "member")
		pair, err = pki.Read(certificate, key)
		must(l.t, err)
		pair, err = authority.Renew(pair, 24*time.Hour, time.Now().Add(40*time.Second-24*time.Hour))
		must(l.t, errors.Join(err, pki.Replace(certificate, pair)))
		l.work(fmt.Sprintf("scp -r plan/%s root@%s:", h.name, h.address))
		l.on(h, "ballast cluster install ~/%s", h.name)
	}
	l.until("the last certificate has expired", func(ctx context.Context) error {
		return l.shell(ctx, "! curl -s --noproxy '*' --cacert plan/operator/ca.crt https://c.example:7431/readyz").Run()
	})
}

// TestApplyAfterAnOutage starts stopped members, rebuilds a host, renews expired certificates, and
// restores an encrypted archive from a folder.
func TestApplyAfterAnOutage(t *testing.T) {
	l := openWithSSH(t)
	key, err := age.GenerateX25519Identity() //nolint:staticcheck // the kind of key that the manual makes
	must(t, err)
	l.on(l.hosts[2], "useradd -r ballast-archive; install -d -m 0750 -o ballast-archive -g ballast-archive /srv/archive")
	l.work(fmt.Sprintf(`echo %s > key; echo 'archive = {target = "/srv/archive", hosts = ["c.example"], flags = "--encrypt-to %s"}
trial-restore = {hosts = ["c.example"], files = ["key"], flags = "--identity key"}' > workers.toml`, key, key.Recipient()))
	l.fails(planByName+" --workers workers.toml; sed -i /^listen_host/d plan/node-1/ballastd.toml; "+apply+withPackage, "loopback")
	l.succeeds("rm plan/node-1/ballastd.toml; "+apply+withPackage+asNew, examined)
	l.prepareAccounts(l.planned())
	for _, h := range l.hosts {
		l.on(h, "systemctl stop ballastd")
	}
	l.on(l.hosts[0], "dpkg --purge ballast; rm -rf /etc/ballast* /var/lib/ballast/*")
	l.succeeds(apply+withPackage, examined)

	l.expireMembers()
	l.succeeds(apply, "renew expired certificates", examined)

	l.work(`dpkg-deb -R ballast_*.deb older; sed -i 's/^Version:.*/Version: 0.8.0/' older/DEBIAN/control; dpkg-deb -Znone -b older`)
	l.fails(apply+" --package older.deb", "the older version 0.8.0")
	for _, h := range l.hosts {
		l.on(h, "systemctl stop ballastd; mv /var/lib/ballast/data /var/lib/ballast/data.old")
	}
	l.succeeds("ballast cluster restore plan --until-sequence 2 -o json", "It ends with entry 2", `"target"`,
		"reads /srv/archive", "ballast cluster finish-restore --plan plan --leave-out MISTAKE")
}

// TestApplyMakesNothingWorse meets hosts that are not ready, a second run, and wrong settings.
func TestApplyMakesNothingWorse(t *testing.T) {
	l := openWithSSH(t)
	l.work(planByName)
	first, create := l.hosts[0], apply+withPackage+asNew
	l.fails("mv .known known; trap 'mv known .known' EXIT; "+create, "Host key verification failed")
	l.on(first, "mv /etc/sudoers.d/admin /root/")
	l.fails(create, "sudo without a password")
	l.on(first, "mv /root/admin /etc/sudoers.d/; ip route add prohibit %s", addressOf(2))
	l.fails(create, "cannot reach")
	l.on(first, "ip route del prohibit %s", addressOf(2))
	l.fails(`echo no > 'a $(b).deb'; `+apply+` --package 'a $(b).deb'`, "cannot be unpacked")
	l.fails(apply+withPackage+" --yes", "--new-on")
	l.fails(create+" < /dev/null", "add --yes")
	l.succeeds(apply+withPackage+" --dry-run", "form a new, empty cluster")
	l.on(first, "test ! -e /etc/ballast")
	l.succeeds("printf '%s\\ny\\n' $(date -u +%F) | "+apply+withPackage, examined)
	c := l.planned()
	l.prepareAccounts(c)
	load := l.start(c)

	pids := map[*host]string{}
	for _, h := range l.hosts {
		pids[h], h.misconfigured = mainPID(l, h), true
	}
	for _, wrong := range []struct {
		line, says string
		stopped    int
	}{
		{`withdrawn_certificates = "member/node-1"`, "still uses it", 0},
		{`log_levle = "warn"`, `does not know the key "log_levle"`, 0},
		{`redis_address = ":22"`, "listen tcp 0.0.0.0:22", 1},
		{`redis_address = ":22"`, "stopped at step", 1},
	} {
		l.fails("echo '"+wrong.line+"' > plan/members.toml; "+apply+" --timeout 30s", wrong.says)
		stopped := 0
		for h, pid := range pids {
			if mainPID(l, h) != pid {
				stopped++
			}
		}
		if stopped != wrong.stopped {
			t.Fatalf("%s has stopped %d members", wrong.line, stopped)
		}
		load.goesOn("after " + wrong.line)
	}

	// The repair also brings a certificate for the HTTP port, and is run twice at once.
	l.work(`ballast certs ca --ca-dir web --cluster-id $(cat /proc/sys/kernel/random/uuid)
ballast certs issue --ca-dir web --out plan/files --member http --host console.example
printf '%s\n' 'http_tls_certificate = "/etc/ballast/files/http.crt"' 'http_tls_key = "/etc/ballast/files/http.key"' > plan/members.toml
cp -a plan second`)
	out := l.succeeds("ballast cluster apply second --yes & "+apply+" --yes || true; wait", examined)
	if n := strings.Count(out, "[1/"); n != 1 {
		t.Errorf("%d runs have changed hosts", n)
	}
	for _, h := range l.hosts {
		l.succeeds("curl -fsS --noproxy '*' --cacert web/ca.crt --resolve console.example:7431:" + h.address +
			" https://console.example:7431/readyz")
	}

	l.admit(l.addHost())
	l.hosts[3].refused = true
	if out := l.succeeds(apply, "nothing to do"); strings.Contains(out, "last good run") {
		t.Error("a planned change is reported as drift")
	}
	l.fails("cp plan/files/http.crt .; trap 'mv http.crt plan/files' EXIT; cp web/ca.crt plan/files/http.crt; "+apply,
		"reload ballastd (files/http.crt)", "keeps its old files")
	for _, h := range l.hosts[:3] {
		l.on(h, "runuser -u ballast -- ballastd config check --config /etc/ballast/ballastd.toml")
	}
	l.fails("cp -a plan moved; ballast cluster plan --out moved --hosts d.example; ballast cluster apply moved"+withPackage,
		"node-1 still runs at a.example")
	l.succeeds("ballast cluster plan --hosts a.example,b.example,c.example,d.example; "+apply+withPackage, "4 of 4 members answered")
	l.succeeds("ballast cluster plan --hosts a.example,b.example,c.example; "+apply+" --remove node-4", examined)
	load.end(false)
}

// TestApplyKeepsBadSettingsFromAStandby gives a section a file that no host has.
func TestApplyKeepsBadSettingsFromAStandby(t *testing.T) {
	l := openWithSSH(t)
	const replan = "; ballast cluster plan --workers workers.toml; " + apply
	l.succeeds(`echo 'topup.target = "https://10.77.0.254/pay"' > workers.toml; `+planByName+replan+withPackage+asNew, examined)
	l.fails(`echo 'topup.flags = "--secret-file /nope"' >> workers.toml`+replan, "keeps its old settings", "topup ended")
	l.fails(apply, "keeps its old settings")
	l.succeeds("sed -i /nope/d workers.toml"+replan, "[1/1]")
}
