//go:build lab

package containers

import (
	"fmt"
	"strings"
	"testing"
)

const (
	// released is the commit of the previous release.
	released = "1d61376c"
	// findings prints the checks of the doctor's warnings and critical findings.
	findings = "{ " + ballast + `cluster doctor -o json || true; } | jq -r '.findings[] | select(.severity != "note") | .check'`
	// activeArchiver prints the pod of the archiver that does not stand by.
	activeArchiver = ballast + `status -o json | jq -er '.workers[] | select(.kind == "archiver" and .state != "standby") | .host'`
)

// TestKubernetesUpgrade installs the previous release's chart and image, upgrades both, and then
// follows the guide through changes of values. BALLAST_LAB_RELEASED_IMAGE may name that image,
// if it was built before.
func TestKubernetesUpgrade(t *testing.T) {
	withRelease := kubernetes
	withRelease.prepare = fmt.Sprintf(`git clone --quiet --shared . "$DIR/source"; git -C "$DIR/source" checkout --quiet %s
		(cd "$DIR/source"
		[ -n "${BALLAST_LAB_RELEASED_IMAGE:-}" ] || PGO=off DIST="$DIR/source/dist" make -s image ARCHES=$(go env GOARCH)
		cp ${BALLAST_LAB_RELEASED_IMAGE:-dist/*_image_*.tar} ../released.tar
		helm package deploy/chart --destination ../released); rm -rf "$DIR/source"
		%s`, released, kubernetes.prepare)
	if !withRelease.enter(t) {
		return
	}
	startNode(t)
	sh(t, "ctr -n k8s.io images import released.tar")
	lendArchive(t, "default")
	startPostgres(t)
	s := openShop(t)
	for _, name := range []string{"mail", "crm", "pay"} {
		sh(t, "kubectl create secret generic "+name+" --from-literal=BALLAST_WEBHOOK_SECRET="+secretOf(name))
	}
	sh(t, "helm install ballast released/*.tgz --wait --values archive.yaml --values workers.yaml")
	awaitVoters(t)
	c := openBank(t)
	runSteps(t, c, []step{
		{"upgrade", s.upgradeFromRelease},
		{"stopped top-ups", s.stoppedTopUps},
		{"larger volumes and changed config", largerVolumesAndChangedConfig},
		{"frozen archiver", frozenArchiver},
		{"withdrawals", withdrawals},
	})
}

// awaitArchived waits until the archive in the folder has an entry.
func awaitArchived(t *testing.T, sequence int64) {
	t.Helper()
	await(t, fmt.Sprintf("ls archive/*/log | grep -q -- 'Z-%d$'", sequence))
}

// awaitAllArchived waits until the archive has the cluster's newest entry.
func awaitAllArchived(t *testing.T) {
	t.Helper()
	const newest = ballast + "sink list -o json | jq -e '.sinks[0] | .position + .behind'"
	await(t, "ls archive/*/log | grep -- Z-$("+newest+")$")
}

// upgradeFromRelease goes up, back and up again, raises the version, and upgrades once more.
func (s *shop) upgradeFromRelease(t *testing.T, c *callers) {
	const (
		toThisRelease = "helm upgrade ballast ./ballast-*.tgz --reset-then-reuse-values --wait | grep -i certificate"
		// blindHook runs the hook as Argo CD renders it, without looking anything up.
		blindHook = `helm template ballast ./ballast-*.tgz --is-upgrade --values archive.yaml --show-only templates/spare-check.yaml |
			kubectl create -f - >/dev/null; kubectl wait --for=condition=Failed job/ballast-spare-check --timeout=3m >/dev/null
			kubectl logs job/ballast-spare-check | grep separateWorkerCertificates`
	)
	change := func(command string) {
		t.Helper()
		said := sh(t, command)
		awaitVoters(t)
		t.Logf("%s\n%s", said, sh(t, "kubectl get deployments; "+ballast+"sink list"))
	}
	c.during(t, func() {
		s.withTopUps(t, c.client, func() {
			t.Log(sh(t, blindHook))
			change(toThisRelease)
			change("helm rollback ballast --wait")
			change(toThisRelease)
			t.Log(sh(t, ballast+"cluster raise-version 2>&1"))
			t.Log(await(t, "kubectl logs deployment/ballast-handover >handover; grep -q 'next helm upgrade' handover; cat handover"))
			change(toThisRelease)
			await(t, "kubectl logs ballast-0 | grep reader/ballast-sink-mail | grep -i withdrawn")
		})
	})
	s.check(t, "mail", int(c.acknowledged.Load()))
	s.check(t, "crm", s.customers)
	await(t, fmt.Sprintf(`psql -h 10.88.0.1 -U books postgres -Atc "select sum(posted) from ballast.accounts where id ~ '^(alice|customer)'" |
		grep -x %d`, int(c.acknowledged.Load())+5*s.customers))
	awaitAllArchived(t)
	t.Log("\n" + sh(t, "kubectl exec deployment/ballast-workers -- ballast archive list /archive/ballast >spans; cat spans"))
	sh(t, "test $(wc -l <spans) = 2") // one span, so no gap
	t.Log(trialRestore(t))
	t.Log(sh(t, `kubectl get secret ballast-sink-mail-tls -o json >secret
		for f in tls.crt tls.key; do jq -r ".data[\"$f\"]" secret | base64 -d >$f; done
		! curl -fsS --cacert operator/ca.crt --cert tls.crt --key tls.key https://ballast-0.`+members+":7421/metrics 2>&1"))
	await(t, `test -z "$(`+findings+` | grep -v '^caller')"`)
}

func (s *shop) stoppedTopUps(t *testing.T, c *callers) {
	const hasWorker = ballast + `status -o json | jq -e 'any(.workers[]; .kind == "topup" and .host != null and .host != "")'`
	sh(t, hasWorker)
	sh(t, upgrade+"--wait --set workers.cards.replicas=0; kubectl rollout status deployment/ballast-workers")
	await(t, "! "+hasWorker)
	s.withTopUps(t, c.client, func() { sh(t, upgrade+"--wait --set workers.cards.replicas=2") })
	s.check(t, "crm", s.customers)
}

func largerVolumesAndChangedConfig(t *testing.T, c *callers) {
	c.during(t, func() {
		sh(t, `for claim in $(kubectl get pvc -o name `+pods+`); do
			kubectl patch $claim -p '{"spec": {"resources": {"requests": {"storage": "30Gi"}}}}'; done
			kubectl delete statefulset ballast --cascade=orphan`)
		sh(t, upgrade+"--set storage.size=30Gi --set config.log_level=warn --wait")
		awaitVoters(t)
	})
	sh(t, "kubectl get statefulset ballast -o yaml | grep 'storage: 30Gi'; kubectl get pod ballast-0 -o yaml | grep BALLAST_LOG_LEVEL")
	await(t, `test -z "$(`+findings+`)"`)
}

// frozenArchiver stops the active archiver without a word, as the loss of its node would.
func frozenArchiver(t *testing.T, c *callers) {
	await(t, ballast+"status | grep standby")
	container := sh(t, "kubectl get pod $("+activeArchiver+") -o jsonpath='{.status.containerStatuses[0].containerID}'")
	signal := "ctr -n k8s.io task kill " + strings.TrimPrefix(container, "containerd://") + " --signal "
	sh(t, signal+"STOP")
	must(t, c.creditByLibrary(t.Context()))
	c.acknowledged.Add(1)
	awaitAllArchived(t)
	sh(t, signal+"CONT")
}

// withdrawals ends the callers, which have the first operator's certificate.
func withdrawals(t *testing.T, c *callers) {
	t.Log(sh(t, upgrade+`--wait --set clients.shop=writer \
		--set 'withdrawnCertificates={writer/shop,operator/ballast-operator,worker/ballast-workers}' >notes
		grep 'name writer/ballast-shop' notes; grep successor notes`))
	awaitVoters(t)
	await(t, "! curl -fsS --cacert operator/ca.crt --cert operator/tls.crt --key operator/tls.key https://ballast-0."+members+":7421/metrics")
	sh(t, ballast+"credit alice 1")
	c.acknowledged.Add(1)
	awaitAllArchived(t)
	await(t, `test -z "$(`+findings+` | grep -v '^caller')"`)
	sh(t, upgrade+"--set clients.shop=reader") // the hook uses the successor
}
