//go:build lab

package containers

import (
	"fmt"
	"strings"
	"testing"
)

// TestKubernetesLostNamespace runs on a company's platform: the node has a taint, and each
// namespace has a quota. A tool deploys a lost namespace again, with the same values.
func TestKubernetesLostNamespace(t *testing.T) {
	if !kubernetes.enter(t) {
		return
	}
	startNode(t)
	sh(t, "kubectl taint node node dedicated=billing:NoSchedule; kubectl label node node pool=billing")
	for _, test := range []struct{ name, values string }{
		{"random id", ""},
		{"fixed id", "--set clusterId=7d444840-9dc0-11d1-b245-5ffdce74fad2"},
	} {
		passed := t.Run(test.name, func(t *testing.T) {
			lostNamespace(t, test.values)
			if test.values == "" {
				drill(t)
			}
			sh(t, "kubectl delete namespace billing; rm -r archive/*")
		})
		if !passed {
			return
		}
	}
}

// deploy installs a release into a new namespace, which the following commands use.
func deploy(t *testing.T, namespace, values string) {
	t.Helper()
	sh(t, fmt.Sprintf(`kubectl create namespace %s; kubectl config set-context --current --namespace %[1]s
		kubectl label namespace %[1]s pod-security.kubernetes.io/enforce=restricted
		kubectl create quota platform --hard=limits.cpu=50,limits.memory=100Gi,requests.cpu=50,requests.memory=100Gi`, namespace))
	lendArchive(t, namespace)
	sh(t, install+"--values archive.yaml --values platform.yaml "+values)
}

func lostNamespace(t *testing.T, values string) {
	const hasBalance = ballast + "balance alice | grep 4,\\\\?300"
	deploy(t, "billing", "--wait "+values)
	awaitVoters(t)
	sh(t, ballast+"ledger create usd --asset USD --scale 0; "+ballast+"account create alice --ledger usd; "+ballast+"credit alice 4300")
	awaitArchived(t, 3)
	lost := sh(t, "ls archive")
	sh(t, "kubectl delete namespace billing")

	deploy(t, "billing", "--wait "+values)
	await(t, findings+" | grep -x archive-predecessor")
	t.Log("\n" + sh(t, ballast+"cluster doctor || true"))

	sh(t, upgrade+"--set recovery=true --set permit=false")
	sh(t, "kubectl scale statefulset ballast --replicas=0; kubectl delete pvc "+pods+"; kubectl scale statefulset ballast --replicas=3")
	await(t, ballast+"version")
	restore := "kubectl exec ballast-0 -- ballastd restore /archive/ballast "
	if values == "" {
		said := sh(t, "! "+restore+"2>&1")
		t.Log("\n" + said)
		if !strings.Contains(said, "took the place of a lost one") {
			t.Fatal("the restore did not ask for the history")
		}
		restore += "--history " + lost
	}
	t.Log(sh(t, restore))
	awaitVoters(t)
	sh(t, ballast+"dropped apply /archive/ballast --all; "+ballast+"token confirm --allow-workers")
	sh(t, upgrade+"--set recovery=false --wait")
	awaitVoters(t)
	t.Log(sh(t, hasBalance))
	t.Log(trialRestore(t))
	await(t, `test -z "$(`+findings+`)"`)
}

// drill restores production's archive into one member in another namespace. It also tries the
// upgrade's hook for a first install and for a single member.
func drill(t *testing.T) {
	production := sh(t, "ls archive")
	history := sh(t, "ls -t archive | head -n 1")
	deploy(t, "drill", "--set members=1 --set permit=false --set recovery=true")
	t.Log(sh(t, `helm template first ./ballast-*.tgz --values platform.yaml --api-versions argoproj.io/v1alpha1/Application \
		--show-only templates/spare-check.yaml | kubectl create -f -
		kubectl wait --for=condition=Complete job/first-ballast-spare-check --timeout=3m
		kubectl logs job/first-ballast-spare-check | grep 'first install'`))
	await(t, ballast+"version")
	sh(t, "kubectl exec ballast-0 -- ballastd restore /archive/ballast --history "+history)
	t.Log(await(t, ballast+"balance alice | grep 4,\\\\?300"))
	await(t, ballast+"status -o json | grep 'only other clusters'")
	if now := sh(t, "ls archive"); now != production {
		t.Errorf("the drill has changed production's archive from %q to %q", production, now)
	}
	sh(t, upgrade+"--set recovery=false --set archive.enabled=false --set archive.target=") // the hook passes for one member
	sh(t, "kubectl delete namespace drill; kubectl config set-context --current --namespace billing")
	t.Log(trialRestore(t))
}
