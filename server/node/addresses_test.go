package node

import (
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/testing/long"
	"github.com/ballastdb/ballast/internal/testing/testaddr"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/config"
)

// at returns a member's configuration on another host, with peers on these hosts.
func at(c config.Config, host int, peers ...int) config.Config {
	c.ClientAddress = testaddr.Of(loopback(host), 7401)
	c.MemberAddress = testaddr.Of(loopback(host), 7411)
	c.OperatorAddress = testaddr.Of(loopback(host), 7421)
	c.Peers, c.Permit = nil, nil
	for _, peer := range peers {
		c.Peers = append(c.Peers, testaddr.Of(loopback(peer), 7411))
	}
	return c
}

// recorded waits until all these members serve, and list each other as voters at their present
// addresses. It returns the leader.
func recorded(t *testing.T, members ...*running) (leader *running) {
	t.Helper()
	eventually(t, "all addresses are recorded", func() bool {
		leader = nil
		for _, r := range members {
			s := r.status(t)
			if s.GetRaftState() == ballastv1.RaftState_RAFT_STATE_LEADER {
				leader = r
			}
			for _, other := range members {
				c := other.config
				listed := slices.ContainsFunc(s.GetMembers(), func(m *ballastv1.Member) bool {
					return m.GetName() == c.Name && m.GetRole() == ballastv1.Role_ROLE_VOTER && m.GetMemberAddress() == c.MemberAddress &&
						m.GetClientAddress() == c.ClientAddress && m.GetOperatorAddress() == c.OperatorAddress
				})
				if !listed || s.GetPhase() != ballastv1.Phase_PHASE_SERVING || strings.Contains(s.GetState(), "old addresses") {
					return false
				}
			}
		}
		return leader != nil
	})
	return leader
}

func TestAddressesChange(t *testing.T) {
	long.Test(t)
	c := withPeers(t)
	var members []*running
	restart := func(configs ...config.Config) {
		for _, r := range members {
			r.end(t)
		}
		members = nil
		for _, each := range configs {
			members = append(members, start(t, each))
		}
	}
	defer restart()
	restart(c...)
	recorded(t, members...)
	id := members[2].status(t).GetId()

	t.Log("one member moves, and needs no peers; then only its client address changes")
	otherPort := at(c[2], 233)
	otherPort.ClientAddress = testaddr.Of(loopback(233), 7402)
	for _, next := range []config.Config{at(c[2], 233), otherPort} {
		members[2].end(t)
		members[2] = start(t, next)
		recorded(t, members...)
	}

	t.Log("a member that still answers is not moved")
	twin := newProcess(Options{Config: at(c[2], 234), Logger: hclog.NewNullLogger()})
	twin.identity.ClusterID, twin.id = c[2].ClusterID, raft.ServerID(id)
	_, err := twin.dialer().Join(t.Context(), recorded(t, members...).config.MemberAddress, twin.joinRequest())
	if err == nil || !strings.Contains(err.Error(), "also runs at "+otherPort.MemberAddress) {
		t.Errorf("a copy asks for its address: %v", err)
	}

	t.Log("all move without peers, and say what they need")
	restart(at(c[0], 235), at(c[1], 236), at(c[2], 237))
	eventually(t, "advice", func() bool { return strings.Contains(members[0].status(t).GetState(), "new member addresses in peers") })

	t.Log("with peers a majority is enough, and the last one comes later")
	restart(at(c[0], 235, 235, 236, 237), at(c[1], 236, 235, 236, 237))
	recorded(t, members...)
	members = append(members, start(t, at(c[2], 237, 235, 236, 237)))
	recorded(t, members...)

	t.Log("each takes the addresses of another")
	restart(at(c[0], 236, 235, 236, 237), at(c[1], 237, 235, 236, 237), at(c[2], 235, 235, 236, 237))
	recorded(t, members...)
	if s := members[2].status(t); s.GetId() != id || s.GetRecoveryEpoch() != 0 {
		t.Errorf("%s has become %s, of epoch %d", id, s.GetId(), s.GetRecoveryEpoch())
	}
	ledger := &ballastv1.Operation{
		Kind: &ballastv1.Operation_CreateLedger{CreateLedger: &ballastv1.CreateLedger{Name: "usd", Asset: "USD", Scale: 2}},
	}
	eventually(t, "a write", func() bool { return recorded(t, members...).submit(t, ledger) == nil })
}
