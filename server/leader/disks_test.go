package leader

import (
	"context"
	"errors"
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

// TestRoom follows the table in internal/resources/README.md: what the leader of three members
// does, depending on their disks.
func TestRoom(t *testing.T) {
	const ample, low, tight, silent = "ample", "low", "tight", "silent"
	for _, c := range []struct {
		own, second, third string
		refused            bool
	}{
		{ample, ample, ample, false},
		{ample, low, ample, false},
		{ample, low, low, true},
		{ample, silent, ample, false},
		{ample, silent, silent, false}, // it will soon lose the leadership, which is reported elsewhere
		{ample, silent, low, true},
		{low, ample, ample, false},
		{low, low, ample, true},
		{low, low, low, true},
		{low, silent, ample, true},
		{low, silent, silent, true},
		{tight, ample, ample, true},
	} {
		r := fakes.NewRaft()
		r.Configuration = raft.Configuration{Servers: []raft.Server{{ID: "a/1"}, {ID: "b/1"}, {ID: "c/1"}, {ID: "d/1", Suffrage: raft.Nonvoter}}}
		peers := lowPeers{"b/1": {c.second == low, c.second == silent}, "c/1": {c.third == low, c.third == silent}, "d/1": {true, false}}
		own := map[string]resources.Level{ample: resources.Ample, low: resources.Low, tight: resources.Tight}[c.own]
		gate := &gate.Gate{}
		room := NewDiskMonitor(DiskMonitorConfig{
			Raft: r, LocalID: "a/1", Roster: fakes.Roster{}, Peers: peers, Gate: gate, Logger: hclog.NewNullLogger(),
			Own: func() resources.Level { return own },
		})
		room.check(fakes.Context(t))
		failure := gate.PassWrite()
		if (failure != nil) != c.refused {
			t.Errorf("%s, %s, %s: refused %v, want %v", c.own, c.second, c.third, failure, c.refused)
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
