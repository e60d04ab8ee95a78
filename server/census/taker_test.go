package census_test

import (
	"context"
	"errors"
	"path/filepath"
	"testing"
	"uuid"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
	"github.com/ballastdb/ballast/server/census"
	"github.com/ballastdb/ballast/server/datadir"
	"github.com/ballastdb/ballast/server/gate"
	"github.com/ballastdb/ballast/server/logstore"
	"github.com/ballastdb/ballast/server/offline"
	"github.com/ballastdb/ballast/transport"
)

// snapshotOf is a store with one snapshot, which lists these members.
type snapshotOf []raft.Server

func (snapshotOf) NewestSnapshot() (index, term uint64) { return 10, 1 }

func (s snapshotOf) List() ([]*raft.SnapshotMeta, error) {
	return []*raft.SnapshotMeta{{Index: 10, Term: 1, ConfigurationIndex: 1, Configuration: raft.Configuration{Servers: s}}}, nil
}

// newTaker builds the Taker of one of two members alone: it has a disk, but no raft, no transport
// and no state machine.
func newTaker(t *testing.T, members snapshotOf) *census.Taker {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	path := filepath.Join(t.TempDir(), "data")
	logger := hclog.NewNullLogger()
	_, err := offline.Init(path, offline.NewMember{ClusterID: uuid.New(), Name: "a"}, "wal", logger)
	must(err)
	dir, err := datadir.Open(path)
	must(err)
	t.Cleanup(func() { must(dir.Close()) })
	log, err := logstore.Open(logstore.Options{Dir: dir.Raft(), Kind: logstore.WAL, Logger: logger, Fatal: func(err error) { t.Error(err) }})
	must(err)
	t.Cleanup(func() { must(log.Close()) })
	taker, err := census.NewTaker(census.TakerConfig{
		ID: members[0].ID, MemberAddress: string(members[0].Address), Dir: dir, Log: log, Snapshots: members, Gate: &gate.Gate{}, Logger: logger,
	})
	must(err)
	return taker
}

func TestFirstCensusOfATakerAlone(t *testing.T) {
	members := snapshotOf{
		{ID: transport.ServerID("a", uuid.New()), Address: "a:1"},
		{ID: transport.ServerID("b", uuid.New()), Address: "b:1"},
	}
	a := &raftv1.CensusMember{Id: []byte(members[0].ID), Address: []byte("a:1"), Voter: true}
	b := &raftv1.CensusMember{Id: []byte(members[1].ID), Address: []byte("b:1"), Voter: true}
	both, onlyB := []*raftv1.CensusMember{a, b}, []*raftv1.CensusMember{b}
	for name, c := range map[string]struct {
		answer *raftv1.CensusResponse // nil: b is silent
		want   datadir.Problem        // empty: a may start
	}{
		"nobody answers":              {},
		"the leader lists it":         {answer: &raftv1.CensusResponse{Members: both, Confirmed: true}},
		"a follower does not list it": {answer: &raftv1.CensusResponse{Members: onlyB}},
		"the leader does not list it": {&raftv1.CensusResponse{Members: onlyB, Confirmed: true}, datadir.Removed},
		"its disk is an older copy":   {&raftv1.CensusResponse{Members: both, Remembered: &raftv1.CensusMemory{Boots: 9}}, datadir.RolledBack},
	} {
		t.Run(name, func(t *testing.T) {
			var asked raft.ServerAddress
			ask := func(_ context.Context, address raft.ServerAddress, _ *raftv1.CensusRequest) (*raftv1.CensusResponse, error) {
				asked = address
				if c.answer == nil {
					return nil, context.DeadlineExceeded
				}
				c.answer.Id, c.answer.ConfigurationIndex = b.GetId(), 20
				return c.answer, nil
			}
			err := newTaker(t, members).First(t.Context(), ask)
			if asked != "b:1" {
				t.Errorf("it asked %q", asked)
			}
			var refused *datadir.RefusedError
			if c.want == "" && err != nil || c.want != "" && (!errors.As(err, &refused) || refused.Problem != c.want) {
				t.Errorf("got %v, want %q", err, c.want)
			}
		})
	}
}
