package e2e

import (
	"slices"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

func TestOKToStop(t *testing.T) {
	b := openBank(t, testcluster.Options{ByHand: true})
	leader := b.leader()
	followers := slices.DeleteFunc(slices.Clone(b.cluster.Members), func(m *testcluster.Member) bool { return m == leader })
	rollout := func(code int, text string, kept ...*testcluster.Member) {
		t.Helper()
		var names []string
		for _, m := range kept {
			names = append(names, m.Name)
		}
		b.waitSays(code, text, "cluster", "ok-to-stop", "--timeout=1s", "--rollout="+strings.Join(names, ","))
	}
	b.waitSays(0, "any one yes", "cluster", "ok-to-stop")
	b.waitSays(2, "The members are", "cluster", "ok-to-stop", "nobody")
	rollout(0, "may begin", b.cluster.Members...)
	rollout(1, "first run ballast members remove "+followers[0].Name, leader)

	must(t, followers[0].Stop(b.ctx()))
	reason := followers[0].Name + " does not answer"
	b.waitSays(1, reason, "cluster", "ok-to-stop", followers[1].Name)
	b.waitSays(0, "yes", "cluster", "ok-to-stop", followers[0].Name)
	rollout(1, reason+". If this change is the repair, set allowNoSpare=true", b.cluster.Members...)

	must(t, followers[1].Stop(b.ctx()))
	rollout(0, "takes no writes anyway", b.cluster.Members...)

	must(t, leader.Pause()) // to the hook, this is the same as dropped packets
	rollout(1, "no member answers. If the members run", b.cluster.Members...)
	b.waitSays(3, "no member of a cluster answers", "cluster", "ok-to-stop", "--timeout=1s")
	must(t, leader.Resume())
	const noPod = "--endpoints=no..pod:7401" // no name server is asked about a malformed name
	b.waitSays(0, "no member's name exists", "cluster", "ok-to-stop", "--timeout=1s", "--rollout=a", noPod)
	b.waitSays(1, "set allowNoSpare=true", "cluster", "ok-to-stop", "--timeout=1s", "--rollout=a", noPod+","+followers[0].ClientAddress)
	missing := t.TempDir() + "/missing"
	b.waitSays(0, "first install", "cluster", "ok-to-stop", "--rollout=a", "--ca="+missing, "--cert="+missing, "--key="+missing)
}
