//go:build lab

package containers

import (
	"context"
	"crypto/tls"
	"fmt"
	"strings"
	"testing"
)

const (
	install = "helm install ballast ./ballast-*.tgz "
	service = "ballast.default.svc.cluster.local"
	members = "ballast-members.default.svc.cluster.local"
	upgrade = "helm upgrade ballast ./ballast-*.tgz --reuse-values "
	rollout = "kubectl rollout status statefulset/ballast --timeout=5m"
	ballast = "kubectl exec ballast-0 -- ballast "
	pods    = "-l app.kubernetes.io/component=member "
)

var kubernetes = sandbox{
	tools: []string{"kube-apiserver", "kubelet", "kubectl", "helm", "etcd", "coredns", "containerd", "runc", "openssl", "pg_config"},
	install: "containerd containernetworking-plugins openssl postgresql; and from conda-forge: " +
		"kubernetes-server kubernetes-node kubernetes-client kubernetes-helm etcd coredns",
	users: true, // as the machine's root, the kubelet would change settings of the whole kernel
	prepare: `helm package deploy/chart --destination "$DIR"; cp tests/lab/containers/{node.sh,*.yaml} "$DIR"
		cd "$DIR"; mkdir pause; cp "$(command -v catatonit)" pause
		printf 'FROM scratch\nCOPY catatonit /\nENTRYPOINT ["/catatonit", "-P"]\n' >pause/Containerfile
		buildah --root "$DIR/images" --runroot "$DIR/images/run" --storage-driver vfs bud --isolation chroot \
			--tag docker-archive:pause.tar:localhost/pause:1 pause`,
}

// TestKubernetes takes one release through its life, on one node with a real kubelet. Each step
// needs the ones before.
func TestKubernetes(t *testing.T) {
	if !kubernetes.enter(t) {
		return
	}
	startNode(t)
	startPostgres(t)

	sh(t, install+"--wait")
	awaitVoters(t)
	t.Log("installed:\n" + sh(t, "kubectl get pods; "+ballast+"status"))
	runSteps(t, openBank(t), []step{
		{"port-forward", portForward},
		{"rolling restart", rollingRestart},
		{"rollout without a spare", rolloutWithoutASpare},
		{"one volume deleted", oneVolumeDeleted},
		{"renewed certificate", renewedCertificate},
		{"five members and back", fiveMembersAndBack},
		{"uninstall and install", reinstall},
		{"options", options},
		{"two volumes deleted", twoVolumesDeleted},
		{"all volumes deleted", allVolumesDeleted},
		{"restore", restore},
		{"new authority", newAuthority},
	})
}

func startNode(t *testing.T) {
	t.Helper()
	showOnFailure(t, `kubectl get pods,pvc -o wide; kubectl get events | tail -n 30; tail -n 5 log/* | cut -c 1-300
		ip neighbour; grep 'dport=7431' /proc/net/nf_conntrack | grep -v 'CLOSE \|TIME_WAIT' # where a failed call went
		for pod in $(kubectl get pods -o name); do echo $pod; kubectl logs $pod --tail 25 | cut -c 1-400; done`)
	sh(t, "./node.sh >log/node 2>&1")
}

// openBank creates the account alice, and returns its callers.
func openBank(t *testing.T) *callers {
	t.Helper()
	sh(t, ballast+"ledger create usd --asset USD --scale 0; "+ballast+"account create alice --ledger usd")
	sh(t, `mkdir operator; umask 077; for f in ca.crt tls.crt tls.key; do
		kubectl get secret ballast-operator-tls -o json | jq -r ".data[\"$f\"]" | base64 -d >operator/$f; done`)
	return newCallers(t, "operator", sh(t, ballast+"token create shop --role writer"))
}

type step struct {
	name string
	run  func(*testing.T, *callers)
}

// runSteps stops at the first step that fails.
func runSteps(t *testing.T, c *callers, steps []step) {
	t.Helper()
	for _, step := range steps {
		if !t.Run(step.name, func(t *testing.T) { step.run(t, c) }) {
			return
		}
	}
}

// lendArchive gives a namespace the claim that archive.yaml names. All such claims lead to the
// folder archive.
func lendArchive(t *testing.T, namespace string) {
	t.Helper()
	sh(t, `mkdir -p archive; kubectl create -f - <<END
apiVersion: v1
kind: PersistentVolume
metadata: {generateName: archive-}
spec:
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteOnce]
  claimRef: {namespace: `+namespace+`, name: archive}
  local: {path: $PWD/archive}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: Exists}]}]}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: archive}
spec: {storageClassName: "", accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
END`)
}

// trialRestore runs the nightly job now, and returns its log.
func trialRestore(t *testing.T) string {
	t.Helper()
	sh(t, "kubectl create job trial --from=cronjob/ballast-verify; kubectl wait --for=condition=Complete job/trial --timeout=3m")
	return sh(t, "kubectl logs job/trial; kubectl delete job trial >/dev/null")
}

// awaitVoters waits until the cluster has three members that are ready and vote.
func awaitVoters(t *testing.T) {
	t.Helper()
	sh(t, rollout)
	await(t, ballast+threeVotersServe)
}

func leader(t *testing.T) string {
	t.Helper()
	return await(t, ballast+"status -o json | jq -er .leader")
}

func portForward(t *testing.T, c *callers) {
	background(t, "forward-service", "kubectl port-forward service/ballast 17431:7431")
	t.Log(await(t, "curl -fsS --cacert operator/ca.crt -H 'Authorization: Bearer "+c.token+"' https://localhost:17431/v1/accounts/alice"))
	background(t, "forward-pod", "kubectl port-forward "+leader(t)+" 17401:7401")
	await(t, "grep Forwarding log/forward-pod")
	forwarded := dial(t, "127.0.0.1:17401", "operator")
	_, err := forwarded.Credit(t.Context(), "alice", 1)
	must(t, err)
	c.acknowledged.Add(1)
}

// rollingRestart also makes the kubelet change the modes of all files on the volumes.
func rollingRestart(t *testing.T, c *callers) {
	const identities = "kubectl get pods " + pods + "-o jsonpath='{.items[*].metadata.uid}'"
	before := strings.Fields(sh(t, identities))
	background(t, "leader", "kubectl logs --follow "+leader(t))
	c.during(t, func() {
		sh(t, upgrade+"--set podSecurityContext.fsGroupChangePolicy=Always")
		awaitVoters(t)
	})
	for _, pod := range before {
		if strings.Contains(sh(t, identities), pod) {
			t.Errorf("the pod %s was not replaced", pod)
		}
	}
	t.Log(sh(t, "grep 'leadership is handed over' log/leader; stat -c '%a %n' volumes/*/data"))
}

// rolloutWithoutASpare breaks one pod with an image that does not exist, and repairs it.
func rolloutWithoutASpare(t *testing.T, c *callers) {
	const (
		revision = "kubectl get statefulset ballast -o jsonpath='{.metadata.generation}'"
		change   = upgrade + "--set config.log_level=debug "
	)
	image := sh(t, "kubectl get pod ballast-0 -o jsonpath='{.spec.containers[0].image}'")
	before := sh(t, revision)
	sh(t, "kubectl set image pod/ballast-2 ballastd=localhost/missing:1")
	await(t, "! "+ballast+"cluster ok-to-stop")
	t.Log(sh(t, "! "+change+"2>&1; kubectl logs job/ballast-spare-check | grep 'ballast-2 does not answer'"))
	if sh(t, revision) != before {
		t.Error("the refused upgrade has changed the StatefulSet")
	}
	c.checkBalance(t)
	sh(t, change+"--set allowNoSpare=true; kubectl set image pod/ballast-2 ballastd="+image+" || true")
	awaitVoters(t)
	sh(t, upgrade+"--set allowNoSpare=false")
}

func oneVolumeDeleted(t *testing.T, c *callers) {
	const id = ballast + `members list -o json | jq -er '.members[] | select(.name == "ballast-1") | .id'`
	old := sh(t, id)
	c.during(t, func() {
		sh(t, "kubectl delete pvc data-ballast-1 --wait=false; kubectl delete pod ballast-1")
		await(t, id+" | grep -v "+old)
		awaitVoters(t)
	})
	t.Logf("%s was replaced by %s", old, sh(t, id))
}

// renewedCertificate asks for one more host, which renews all members' certificates at once.
func renewedCertificate(t *testing.T, c *callers) {
	const runs = "kubectl get pods " + pods + "-o jsonpath='{.items[*].status.containerStatuses[*].containerID}'"
	before := sh(t, runs)
	c.during(t, func() {
		sh(t, upgrade+"--set 'tls.extraHosts={ballast.example.com}'")
		for i := range 3 {
			until(t, "the member shows its new certificate", func(ctx context.Context) error {
				dialer := tls.Dialer{Config: &tls.Config{RootCAs: c.roots, ServerName: "ballast.example.com"}}
				conn, err := dialer.DialContext(ctx, "tcp", fmt.Sprintf("ballast-%d.%s:7431", i, members))
				if err != nil {
					return err
				}
				return conn.Close()
			})
		}
	})
	if after := sh(t, runs); after != before {
		t.Errorf("members were restarted: %s, then %s", before, after)
	}
	t.Log(sh(t, "kubectl logs deployment/ballast-certificates; kubectl logs ballast-0 | grep 'were reloaded'"))
}

func fiveMembersAndBack(t *testing.T, c *callers) {
	c.during(t, func() {
		sh(t, upgrade+"--set members=5")
		for _, name := range []string{"ballast-3", "ballast-4"} {
			await(t, ballast+"members add "+name+"."+members+":7421")
		}
		sh(t, rollout)
		t.Log("\n" + await(t, ballast+"status | tee status; grep -q '5 of 5 voters' status"))
	})
	t.Log(sh(t, "! "+upgrade+"--set members=3 2>&1; kubectl logs job/ballast-spare-check | grep 'members remove ballast-4'"))
	// Without load: a removed member ends before the Service stops sending callers to it.
	sh(t, ballast+"members remove ballast-4; "+ballast+"members remove ballast-3")
	sh(t, upgrade+"--set members=3; kubectl delete pvc data-ballast-{3,4}")
	awaitVoters(t)
	c.checkBalance(t)
}

func uninstall(t *testing.T) {
	t.Helper()
	sh(t, "helm uninstall ballast")
	await(t, `test -z "$(kubectl get pods -o name)"`)
}

func reinstall(t *testing.T, c *callers) {
	sh(t, "helm get manifest ballast | grep 'resource-policy: keep'") // else Helm 3 could not roll back to the first revision
	uninstall(t)
	t.Log("kept:\n" + sh(t, "kubectl get pvc,secrets,configmaps -o name"))
	sh(t, install+"--wait")
	awaitVoters(t)
	c.checkBalance(t)
}

// startPostgres starts the sink's database, which all steps from options on need.
func startPostgres(t *testing.T) {
	t.Helper()
	const asNobody = "setpriv --reuid 65534 --regid 65534 --clear-groups $(pg_config --bindir)/"
	sh(t, "install -d -o 65534 /var/lib/books; "+asNobody+"initdb -D /var/lib/books -U books -E UTF8 --auth trust; "+
		"echo 'host all all 10.88.0.0/24 trust' >>/var/lib/books/pg_hba.conf")
	background(t, "postgres", asNobody+"postgres -D /var/lib/books -h 10.88.0.1 -k /var/lib/books")
}

// options switches on a sink, a worker and the archive, and runs the trial restore.
func options(t *testing.T, c *callers) {
	lendArchive(t, "default")
	image := sh(t, "kubectl get pod ballast-0 -o jsonpath='{.spec.containers[0].image}'")
	sh(t, upgrade+"--wait --values archive.yaml --values options.yaml --set workers.feed.image="+image)
	awaitVoters(t)
	must(t, c.creditByLibrary(t.Context()))
	balance := c.acknowledged.Add(1)

	t.Log("sink: " + await(t, fmt.Sprintf(
		`psql -h 10.88.0.1 -U books postgres -Atc "select id, posted from ballast.accounts where id = 'alice'" | grep -x 'alice|%d'`, balance)))
	t.Log("worker: " + await(t, "kubectl logs deployment/ballast-worker-feed | grep alice | tail -n 1"))
	await(t, fmt.Sprintf(`curl -fsS http://ballast-archive.default.svc.cluster.local:9187/metrics |
		awk '$1 == "ballast_archive_sequence" && $2 >= %d {found = 1} END {exit !found}'`, balance+2)) // with the ledger and the account
	t.Log("trial restore: " + trialRestore(t))
}

// duringRecovery puts the first and the last step of the guide around the others.
func duringRecovery(t *testing.T, steps func()) {
	t.Helper()
	const lent = "kubectl get pod ballast-0 -o yaml | grep -c BALLAST_ARCHIVE || true"
	sh(t, upgrade+"--set recovery=true; kubectl delete pods "+pods) // a recovery needs no spare
	await(t, `test -z "$(kubectl get pods -o name -l app.kubernetes.io/component=worker-feed)"`)
	steps()
	awaitVoters(t)
	sh(t, upgrade+"--set recovery=false --wait")
	awaitVoters(t)
	if sh(t, lent) != "0" {
		t.Error("the members' pods still have the archive")
	}
}

// twoVolumesDeleted runs the commands that ballast cluster recover prints.
func twoVolumesDeleted(t *testing.T, c *callers) {
	sh(t, "kubectl delete pvc data-ballast-{0,1} --wait=false; kubectl delete pod ballast-{0,1}")
	duringRecovery(t, func() {
		await(t, "kubectl exec ballast-2 -- ballast cluster recover >advice 2>&1 || grep 'ballast-2 has the newest data' advice")
		t.Log("\n" + sh(t, "cat advice; grep -q '^archive  *history' advice; grep '^  kubectl exec' advice >next; bash -e next | tee done"))
		awaitVoters(t)
		t.Log(sh(t, `kubectl exec ballast-2 -- $(grep -o 'ballast cluster finish-restore .* --all' done) --yes 2>&1`))
	})
	c.checkBalance(t)
}

func allVolumesDeleted(t *testing.T, c *callers) {
	staysUnready := func() {
		t.Helper()
		for i := range 3 {
			t.Log(await(t, fmt.Sprintf(
				"curl -sS --cacert operator/ca.crt https://ballast-%d.%s:7421/readyz | grep 'this cluster existed: restore it'", i, members)))
		}
		t.Log("\n" + sh(t, "kubectl get pods "+pods+"| tee pods; test $(grep -c '0/1 *Running' pods) = 3"))
		if err := c.creditByLibrary(t.Context()); err == nil {
			t.Fatal("a cluster without data took a credit")
		}
	}
	sh(t, "kubectl delete pvc data-ballast-{0,1,2} --wait=false; kubectl delete pods "+pods)
	staysUnready()
	sh(t, upgrade) // the hook lets a cluster pass that is down anyway
	sh(t, "helm get values ballast -o yaml >values.yaml")
	uninstall(t)
	sh(t, install+"--values values.yaml")
	staysUnready()
}

func restore(t *testing.T, c *callers) {
	duringRecovery(t, func() {
		await(t, "kubectl logs ballast-0 | grep 'restore it'")
		t.Log(sh(t, "kubectl exec ballast-0 -- ballastd restore /archive/ballast"))
		awaitVoters(t)
		t.Log(sh(t, ballast+"dropped apply /archive/ballast --all 2>&1"))
	})
	c.checkBalance(t)
}

func newAuthority(t *testing.T, c *callers) {
	sh(t, upgrade+"--set clusterId="+sh(t, ballast+"status -o json | jq -er .cluster_id"))
	sh(t, "kubectl rollout status deployment/ballast-certificates --timeout=5m")
	sh(t, "kubectl delete secrets -l app.kubernetes.io/managed-by=ballast; kubectl delete pods -l app.kubernetes.io/instance=ballast")
	awaitVoters(t)
	if err := c.creditByLibrary(t.Context()); err == nil {
		t.Error("a certificate of the old authority still works")
	}
	t.Log(sh(t, fmt.Sprintf("%sbalance alice -o json | jq -c . | grep '\"%d\"'", ballast, c.acknowledged.Load())))
}
