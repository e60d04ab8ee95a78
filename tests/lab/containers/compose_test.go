//go:build lab

package containers

import (
	"os"
	"strings"
	"testing"
)

var podman = sandbox{
	tools:   []string{"podman", "podman-compose", "crun"},
	install: "podman podman-compose crun netavark aardvark-dns",
	prepare: `mkdir "$DIR/lab"; cp deploy/compose/compose.yaml "$DIR/lab"`,
}

// The sandbox has neither systemd nor controllers for its control group.
const podmanConfiguration = `
[containers]
cgroups = "disabled"
default_ulimits = []
log_driver = "k8s-file"
[engine]
cgroup_manager = "cgroupfs"
events_logger = "file"
runtime = "crun"
[network]
network_backend = "netavark"
network_config_dir = "/var/lib/networks"
`

// startPodman loads the image and returns its name.
func startPodman(t *testing.T) (image string) {
	t.Helper()
	must(t, os.WriteFile("/run/containers.conf", []byte(podmanConfiguration), 0o600))
	t.Setenv("CONTAINERS_CONF", "/run/containers.conf")
	showOnFailure(t, "podman ps -a; for c in $(podman ps -aq); do podman logs --names --tail 20 $c 2>&1 | cut -c 1-400; done")
	return sh(t, "podman load --quiet --input ballast.tar >/dev/null; podman images --format '{{.Repository}}:{{.Tag}}'")
}

// TestDevInTheImage follows "Try it" of docs/operating/containers.md.
func TestDevInTheImage(t *testing.T) {
	if !podman.enter(t) {
		return
	}
	image := startPodman(t)
	t.Log(sh(t, "podman images; podman run --rm "+image+" ballast version"))
	if user := sh(t, "podman image inspect --format '{{.Config.User}}' "+image); user != "65532:65532" {
		t.Errorf("the image runs as %q", user)
	}
	const run = "podman run --detach --read-only --cap-drop ALL "
	sh(t, run+"--name closed -p 127.0.0.1:8431:7431 "+image+" ballast dev")
	await(t, "podman logs closed | grep leads")
	if out, err := try(t.Context(), "curl -sS --max-time 10 http://127.0.0.1:8431/v1/ledgers"); err == nil {
		t.Errorf("without --listen, it answers beyond the container's loopback: %s", out)
	}
	sh(t, "podman stop closed")

	sh(t, run+"--name ballast -p 127.0.0.1:7401-7403:7401-7403 -p 127.0.0.1:7431:7431 "+image+" ballast dev --listen 0.0.0.0")
	await(t, "podman logs ballast | grep leads")
	t.Log(sh(t, "podman logs ballast 2>&1 | grep -A 2 WARNING"))
	sh(t, "podman exec ballast ballast ledger create usd --asset USD --scale 2; podman exec ballast ballast account create alice --ledger usd")
	t.Log(sh(t, `curl -fsS http://127.0.0.1:7431/v1/credits -H 'Idempotency-Key: first' -d '{"account": "alice", "amount": "5.00"}'`))
	t.Log(sh(t, "podman run --rm --network host "+image+" ballast balance alice | grep 5.00"))
	if code := sh(t, "podman stop ballast >/dev/null; podman wait ballast"); code != "0" {
		t.Errorf("it stopped with exit code %s", code)
	}
}

// TestCompose follows "Three members with Compose" of docs/operating/containers.md.
func TestCompose(t *testing.T) {
	if !podman.enter(t) {
		return
	}
	image := startPodman(t)
	t.Chdir("lab")
	const admin = "podman exec lab_admin_1 ballast "
	up := func() {
		t.Helper()
		sh(t, "podman-compose up -d")
		await(t, admin+threeVotersServe)
	}
	sh(t, "touch permit && chmod 666 permit")
	sh(t, `mkdir workers; echo `+secretOf("mail")+` >workers/secret; cat >workers/workers.toml <<END
[archive]
target = "/var/lib/ballast"
[webhook]
target = "http://host.containers.internal:8099/mail"
flags = "--allow-http --kind credit --after 0"
files = ["secret"]
END`)
	s := openShop(t)
	up()
	t.Log("\n" + sh(t, admin+"status"))
	sh(t, admin+"ledger create usd --asset USD --scale 2; "+admin+"account create alice --ledger usd; "+admin+"credit alice 21")
	sh(t, "podman cp lab_admin_1:/etc/ballast/tls/n1/ca.crt .")
	get := "curl -fsS --cacert ca.crt -H 'Authorization: Bearer " + sh(t, admin+"token create shop --role writer") + "' https://localhost:"
	hasBalance := func() {
		t.Helper()
		for _, port := range []string{"7431", "7432", "7433"} {
			if account := await(t, get+port+"/v1/accounts/alice"); !strings.Contains(account, `"21.00"`) {
				t.Fatalf("port %s: %s", port, account)
			}
		}
	}
	hasBalance()
	s.check(t, "mail", 1)
	const workers = "podman exec lab_workers_1 ballast "
	t.Log("\n" + await(t, workers+"archive list /var/lib/ballast"))
	sh(t, workers+"workers stop webhook")

	sh(t, "podman-compose down; podman volume rm lab_n1")
	up()
	hasBalance()
	t.Log(await(t, admin+"status | grep 'webhook.*stopped'"))
	sh(t, admin+"debit alice 1; "+admin+"credit alice 1; "+workers+"workers start webhook")
	s.check(t, "mail", 2)
	t.Log("n1 lost its volume and is back; alice still has 21.00")

	sh(t, "podman tag "+image+" localhost/newer:1")
	t.Setenv("BALLAST_IMAGE", "localhost/newer:1")
	for _, service := range []string{"n1", "n2", "n3", "admin", "workers"} {
		sh(t, "podman rm --force lab_"+service+"_1; podman-compose up -d --no-deps "+service)
		await(t, admin+threeVotersServe)
	}
	sh(t, "test $(podman inspect --format '{{.ImageName}}' lab_{n1,n2,n3,admin,workers}_1 | grep -c newer) = 5")
	hasBalance()

	sh(t, admin+"backup - >BACKUP_FILE")
	sh(t, "podman-compose down; podman volume rm --all; podman-compose up -d")
	t.Log("all volumes lost:\n" + await(t, "{ "+admin+"status 2>&1 || true; } | tr -s '\\n ' ' ' | grep 'this cluster existed: restore it'"))
	if out, err := try(t.Context(), admin+"ledger create usd --asset USD --scale 2"); err == nil {
		t.Errorf("a cluster without data took a write: %s", out)
	}
	sh(t, "podman exec -i lab_n1_1 ballastd restore - <BACKUP_FILE >advice")
	await(t, admin+threeVotersServe)
	t.Log(sh(t, `eval "podman exec -i lab_admin_1 $(grep 'cluster finish-restore' advice)" 2>&1`))
	sh(t, admin+"token confirm shop; podman cp lab_admin_1:/etc/ballast/tls/n1/ca.crt .")
	hasBalance()
}
