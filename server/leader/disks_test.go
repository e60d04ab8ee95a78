package leader

import (
	"context"
	"errors"
	"sync"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm/roster"
	"github.com/ballastdb/ballast/internal/resources"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/gate"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

// lowPeers are other members whose disks are low, or that do not answer.
type lowPeers map[raft.ServerID]struct{ low, silent bool }

func (p lowPeers) Progress(_ context.Context, m roster.Member) (cluster.Progress, error) {
	state := p[raft.ServerID(m.ID)]
	if state.silent {
		return cluster.Progress{}, errors.New("silent")
	}
	return cluster.Progress{ID: raft.ServerID(m.ID), LowDisk: state.low}, nil
}

// TestRoom follows the table in docs/internals/resources.md: what the leader of three members
// does, depending on their disks.
func TestRoom(t *testing.T) {
	const ample, low, tight, silent = "ample", "low", "tight", "silent"
	for _, c := range []struct {
		own, second, third string
		refused, handed    bool
	}{
		{ample, ample, ample, false, false},
		{ample, low, ample, false, false},
		{ample, low, low, true, false},
		{ample, silent, ample, false, false},
		{ample, silent, silent, false, false}, // it will soon lose the leadership, which is reported elsewhere
		{ample, silent, low, true, false},
		{low, ample, ample, false, true},
		{low, low, ample, true, true},
		{low, low, low, true, false},
		{low, silent, ample, true, true},
		{low, silent, silent, true, false},
		{tight, ample, ample, true, true},
	} {
		r := fakes.NewRaft()
		r.Configuration = raft.Configuration{Servers: []raft.Server{{ID: "a/1"}, {ID: "b/1"}, {ID: "c/1"}, {ID: "d/1", Suffrage: raft.Nonvoter}}}
		peers := lowPeers{"b/1": {c.second == low, c.second == silent}, "c/1": {c.third == low, c.third == silent}, "d/1": {true, false}}
		own := map[string]resources.Level{ample: resources.Ample, low: resources.Low, tight: resources.Tight}[c.own]
		gate := &gate.Gate{}
		var mu sync.Mutex
		handed := false
		room := NewDiskMonitor(DiskMonitorConfig{
			Raft: r, LocalID: "a/1", Roster: fakes.Roster{}, Peers: peers, Gate: gate, Logger: hclog.NewNullLogger(),
			Own: func() resources.Level { return own },
			HandOver: func(context.Context) error {
				mu.Lock()
				defer mu.Unlock()
				handed = true
				return nil
			},
		})
		room.check(fakes.Context(t))
		failure := gate.PassWrite()
		if (failure != nil) != c.refused || handed != c.handed {
			t.Errorf("%s, %s, %s: refused %v, handed over %v; want %v, %v", c.own, c.second, c.third, failure, handed, c.refused, c.handed)
		}
		if failure != nil && (failure.Reason != ballastv1.Reason_REASON_DISK_LOW || failure.Outcome != ballastv1.Outcome_OUTCOME_NOT_DONE ||
			failure.RetryAfter == 0) {
			t.Errorf("the refusal is %+v", failure)
		}
		if gate.Pass() != nil {
			t.Error("reads are refused too")
		}
		r.With(func(r *fakes.Raft) { r.Role = raft.Follower })
		if room.check(fakes.Context(t)); gate.PassWrite() != nil {
			t.Error("a follower refuses for the room that it saw as leader")
		}
	}
}

// A low disk counts more than the length of the log, because a new leader must have the whole log
// anyway.
func TestLeadershipGoesWhereThereIsRoom(t *testing.T) {
	better := func(a, b cluster.Progress) bool {
		return compareCandidates(candidate{Answer: cluster.Answer{Progress: a}}, candidate{Answer: cluster.Answer{Progress: b}}) < 0
	}
	roomy, low := cluster.Progress{LastIndex: 7}, cluster.Progress{LastIndex: 9, LowDisk: true}
	if !better(roomy, low) || better(low, roomy) || !better((cluster.Progress{LastIndex: 8}), roomy) {
		t.Error("the wrong one is better")
	}
}
