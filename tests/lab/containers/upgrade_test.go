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
// follows the guide through changes of values.
func TestKubernetesUpgrade(t *testing.T) {
	withRelease := kubernetes
	withRelease.prepare = fmt.Sprintf(`git clone --quiet --shared . "$DIR/source"; git -C "$DIR/source" checkout --quiet %s
		(cd "$DIR/source"; PGO=off DIST="$DIR/source/dist" make -s image ARCHES=$(go env GOARCH)
		mv dist/*_image_*.tar ../released.tar; helm package deploy/chart --destination ../released); rm -rf "$DIR/source"
		%s`, released, kubernetes.prepare)
	if !withRelease.enter(t) {
		return
	}
	startNode(t)
	sh(t, "ctr -n k8s.io images import released.tar")
	lendArchive(t, "default")
	sh(t, "helm install ballast released/*.tgz --wait --values archive.yaml")
	awaitVoters(t)
	c := openBank(t)
	runSteps(t, c, []step{
		{"upgrade", upgradeFromRelease},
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

func upgradeFromRelease(t *testing.T, c *callers) {
	t.Log(sh(t, ballast+"version"))
	c.during(t, func() {
		sh(t, "helm upgrade ballast ./ballast-*.tgz --reset-then-reuse-values --wait")
		awaitVoters(t)
	})
	t.Log(sh(t, ballast+"version; "+ballast+"cluster raise-version 2>&1"))
	awaitArchived(t, c.acknowledged.Load()+2) // with the ledger and the account
	t.Log(trialRestore(t))
	await(t, `test -z "$(`+findings+`)"`)
}

func largerVolumesAndChangedConfig(t *testing.T, c *callers) {
	c.during(t, func() {
		sh(t, `for claim in $(kubectl get pvc -o name `+pods+`); do
			kubectl patch $claim -p '{"spec": {"resources": {"requests": {"storage": "30Gi"}}}}'; done
			kubectl delete statefulset ballast --cascade=orphan`)
		sh(t, upgrade+"--set storage.size=30Gi --set config.log_level=warn --set archive.replicas=2 --wait")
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
	awaitArchived(t, c.acknowledged.Add(1)+2)
	sh(t, signal+"CONT")
}

// withdrawals ends the callers, which have the first operator's certificate.
func withdrawals(t *testing.T, c *callers) {
	t.Log(sh(t, upgrade+`--wait --set clients.shop=writer \
		--set 'withdrawnCertificates={writer/shop,operator/ballast-operator,archiver/ballast-archive}' >notes
		grep 'name writer/ballast-shop' notes; grep successor notes`))
	awaitVoters(t)
	await(t, "! curl -fsS --cacert operator/ca.crt --cert operator/tls.crt --key operator/tls.key https://ballast-0."+members+":7421/metrics")
	sh(t, ballast+"credit alice 1")
	awaitArchived(t, c.acknowledged.Add(1)+2)
	await(t, `test -z "$(`+findings+` | grep -v '^caller')"`)
	sh(t, upgrade+"--set clients.shop=reader") // the hook uses the successor
}
