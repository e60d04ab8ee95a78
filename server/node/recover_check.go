package node

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
	"github.com/ballastdb/ballast/server/census"
	"github.com/ballastdb/ballast/server/datadir"
	"github.com/ballastdb/ballast/server/offline"
	"github.com/ballastdb/ballast/transport"
)

// RecoverOptions returns the options for a recovery of the configured member.
func (o Options) RecoverOptions() offline.RecoverOptions {
	return offline.RecoverOptions{
		Dir: o.Config.DataDir, Address: o.Config.MemberAddress, Peers: o.Config.Peers, Ask: o.askForData, Logger: o.Logger,
	}
}

// askForData describes the running members at these addresses.
func (o Options) askForData(ctx context.Context, self datadir.Identity, addresses []string) ([]*offline.Survivor, error) {
	if o.TLS != nil {
		if err := CheckIdentity(o.TLS, self); err != nil {
			return nil, err
		}
	}
	p := newProcess(o)
	p.identify(self)
	members, err := p.callers(nil)
	if err != nil {
		return nil, err
	}
	question := census.Question(p.id, p.identity)
	question.WantsData = true
	found := make([]*offline.Survivor, len(addresses))
	var all sync.WaitGroup
	for i, address := range addresses {
		all.Go(func() {
			if answer, err := askPatiently(ctx, members, address, question); err == nil {
				found[i] = survivorOf(self, answer)
			}
		})
	}
	all.Wait()
	return slices.DeleteFunc(found, func(s *offline.Survivor) bool { return s == nil }), joinClose(ctx.Err(), members)
}

// survivorOf describes a member of self's cluster by its answer.
func survivorOf(self datadir.Identity, answer *raftv1.CensusResponse) *offline.Survivor {
	data := answer.GetData()
	s := &offline.Survivor{
		Identity: datadir.Identity{ClusterID: self.ClusterID, RecoveryEpoch: answer.GetRecoveryEpoch()},
		Running:  true, HasLeader: data.GetHasLeader(), Untold: data == nil, Index: data.GetLastIndex(), Term: data.GetLastTerm(),
		LaterEpoch: data.GetLaterEpoch(), LaterMember: data.GetLaterMember(), RolledBack: data.GetRolledBack(),
		History: census.HistoryFromWire(data.GetHistory()),
	}
	s.Identity.Name, s.Identity.Incarnation, _ = transport.ParseServerID(raft.ServerID(answer.GetId())) // a member has a valid id
	if data.GetLastTime() != 0 {
		s.At = time.Unix(0, data.GetLastTime())
	}
	for _, m := range answer.GetMembers() {
		server := raft.Server{ID: raft.ServerID(m.GetId()), Address: raft.ServerAddress(m.GetAddress()), Suffrage: raft.Nonvoter}
		if m.GetVoter() {
			server.Suffrage = raft.Voter
		}
		s.Members = append(s.Members, server)
	}
	return s
}
