//go:build lab

package lab

import (
	"fmt"
	"strings"
	"testing"
)

// TestCommandsWhereOperatorsAre uses a new shell, a host, and a workstation behind a balancer.
func TestCommandsWhereOperatorsAre(t *testing.T) {
	l := openWithSSH(t)
	l.succeeds(planByName+"; "+apply+withPackage+asNew, "no-backup")
	c := l.planned()
	l.prepareAccounts(c)
	load := l.start(c)
	before := l.processes()
	l.succeeds("ballast cluster plan --shared-host d.example; "+apply, "reload")
	load.goesOn("the members got the balancer's name")
	load.end(false)
	if after := l.processes(); after != before {
		t.Errorf("a new name has restarted members: their processes were %s, and are %s", before, after)
	}
	for _, command := range []string{"ballast status", "ballast cluster doctor"} {
		for _, out := range []string{l.work(command + " || true"), l.on(l.hosts[0], "%s || true", command)} {
			if !strings.Contains(out, "operator/env") || strings.Contains(out, "quorum-lost") {
				t.Errorf("%s says without addresses:\n%s", command, out)
			}
		}
	}

	balancer := l.addHost()
	routes := "for i in 1 2 3; do ip route %s prohibit 10.77.0.$i; done"
	must(t, sh(routes, "add"))
	t.Cleanup(func() { must(t, sh(routes, "del")) })
	for _, chosen := range l.but(balancer) { // the leader, and both followers
		port := 8000 + chosen.number
		l.on(balancer, "systemd-run --socket-property=ListenStream=%d /lib/systemd/systemd-socket-proxyd %s:7401", port, chosen.address)
		l.succeeds(operator + fmt.Sprintf(`export BALLAST_ENDPOINTS=d.example:%d
ballast export accounts %[1]d.csv; grep -q caller-0 %[1]d.csv; ballast report --month $(date -u +%%Y-%%m)
ballast backup %[1]d.backup --timeout 1m; ballast backup verify %[1]d.backup`, port))
	}
}
