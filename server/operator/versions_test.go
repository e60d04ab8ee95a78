package operator_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/fsm/roster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/operator"
	"github.com/ballastdb/ballast/server/outcome"
	"github.com/ballastdb/ballast/server/servertest"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

// atVersion is a store with a scripted cluster version and roster.
type atVersion struct {
	operator.Store
	version uint32
	roster  fakes.Roster
}

func (s *atVersion) ClusterVersion() uint32                         { return s.version }
func (s *atVersion) Member(id string) (roster.Member, bool)         { return s.roster.Member(id) }
func (s *atVersion) RaiseVersion(_ context.Context, v uint32) error { s.version = v; return nil }

// versionCommands applies the operator's commands to the store.
type versionCommands struct {
	operator.Commands
	*atVersion
}

func (c versionCommands) RaiseVersion(ctx context.Context, v uint32) error {
	return c.atVersion.RaiseVersion(ctx, v)
}

func (c versionCommands) Announce(_ context.Context, m roster.Member) error {
	c.roster[m.ID] = m
	return nil
}

// versioned returns the operator service of member a, which supports cluster versions up to 3. The
// cluster has version 2.
func versioned(t *testing.T) (o *operator.Service, store *atVersion, peers *fakes.Peers) {
	m := servertest.New(t, nil)
	m.Servers(fakes.Voter(fakes.IDA), fakes.Voter(fakes.IDB), fakes.NonVoter(fakes.IDC))
	store = &atVersion{
		Store: m.Fsm, version: 2, roster: fakes.Roster{fakes.IDB: fakes.RosterMember(fakes.IDB), fakes.IDC: fakes.RosterMember(fakes.IDC)},
	}
	peers = &fakes.Peers{Known: map[string]func() (cluster.Progress, error){}}
	cfg := m.OperatorConfig
	cfg.Store, cfg.Commands, cfg.Peers, cfg.Logger = store, versionCommands{atVersion: store}, peers, hclog.NewNullLogger()
	cfg.Self.NewestVersion = 3
	return operator.New(cfg), store, peers
}

// Before version 2, every voter must be able to search its history. A silent one asks the others
// later.
func TestRaiseWaitsForSearchableHistory(t *testing.T) {
	o, store, peers := versioned(t)
	store.version = 1
	lacking := uint64(7)
	peers.Known[fakes.IDB] = func() (cluster.Progress, error) {
		return cluster.Progress{ID: fakes.IDB, NewestVersion: 3, Unsearchable: lacking}, nil
	}
	peers.Known[fakes.IDC] = func() (cluster.Progress, error) { // it does not vote
		return cluster.Progress{ID: fakes.IDC, NewestVersion: 3, Unsearchable: 9}, nil
	}
	_, err := o.RaiseClusterVersion(fakes.Context(t), &ballastv1.RaiseClusterVersionRequest{})
	if fakes.FailureOf(t, err, codes.FailedPrecondition); !strings.Contains(err.Error(),
		"b cannot search all of its history for operation ids yet, 7 entries are left") {
		t.Error(err)
	}
	lacking = 0
	if r, err := o.RaiseClusterVersion(fakes.Context(t), &ballastv1.RaiseClusterVersionRequest{}); err != nil || r.GetVersion() != 3 {
		t.Errorf("%v, %v", r, err)
	}
}

// The cluster version can be raised only if every member's program supports it, including
// unreachable members and non-voters.
func TestRaiseClusterVersion(t *testing.T) {
	const silent = -1
	for name, c := range map[string]struct {
		b, c    int // what they answer; silent: no answer
		rosterC uint32
		wanted  uint32
		want    uint32 // 0: refused
		says    []string
	}{
		"as far as all go":       {b: 3, c: 3, want: 3},
		"one goes further":       {b: 4, c: 3, want: 3},
		"named":                  {b: 3, c: 3, wanted: 3, want: 3},
		"the one in force":       {b: 3, c: 3, wanted: 2, want: 2},
		"nothing newer":          {b: 2, c: 3, want: 2},
		"a voter is older":       {b: 2, c: 3, wanted: 3, says: []string{"b applies versions up to 2", "program p", "upgrade it first"}},
		"a non-voter is older":   {b: 3, c: 2, wanted: 3, says: []string{"c applies versions up to 2"}},
		"the leader is older":    {b: 4, c: 4, wanted: 4, says: []string{"a applies versions up to 3"}},
		"silent, was new enough": {b: 3, c: silent, rosterC: 3, want: 3},
		"silent, was older": {
			b: 3, c: silent, rosterC: 2, wanted: 3, says: []string{"c applies versions up to 2 according to its last report", "does not answer"},
		},
		"silent, never told":             {b: 3, c: silent, wanted: 3, says: []string{"has never reported"}},
		"silent, never told, as far as":  {b: 3, c: silent, says: []string{"has never reported"}},
		"silent, was older, as far as":   {b: 3, c: silent, rosterC: 2, says: []string{"c applies versions up to 2 according to its last"}},
		"the live answer beats the note": {b: 3, c: 2, rosterC: 3, wanted: 3, says: []string{"c applies versions up to 2 (program p)"}},
		"lower":                          {b: 3, c: 3, wanted: 1, says: []string{"cannot go back"}},
	} {
		o, store, peers := versioned(t)
		for id, newest := range map[string]int{fakes.IDB: c.b, fakes.IDC: c.c} {
			if newest != silent {
				peers.Known[id] = func() (cluster.Progress, error) {
					return cluster.Progress{ID: raft.ServerID(id), Version: "p", NewestVersion: uint32(newest)}, nil
				}
			}
		}
		known := store.roster[fakes.IDC]
		known.NewestVersion = c.rosterC
		store.roster[fakes.IDC] = known
		r, err := o.RaiseClusterVersion(fakes.Context(t), &ballastv1.RaiseClusterVersionRequest{Version: c.wanted})
		if c.want == 0 {
			if err == nil || store.version != 2 {
				t.Errorf("%s: answered %v, the version is %d", name, r, store.version)
				continue
			}
			var f *outcome.Failure
			if !errors.As(err, &f) || f.Code != codes.FailedPrecondition {
				t.Errorf("%s: %v", name, err)
			}
			wantText(t, err, c.says...)
			continue
		}
		if err != nil || r.GetBefore() != 2 || r.GetVersion() != c.want || store.version != c.want {
			t.Errorf("%s: answered %v, %v, the version is %d, want %d", name, r, err, store.version, c.want)
		}
	}
}

// The leader records which versions the members' programs support, even if that becomes less. If a
// member does not answer, its record stays.
func TestVersionsAreNoted(t *testing.T) {
	o, store, peers := versioned(t)
	newest := uint32(3)
	peers.Known[fakes.IDB] = func() (cluster.Progress, error) { return cluster.Progress{ID: fakes.IDB, NewestVersion: newest}, nil }
	// another's data
	peers.Known[fakes.IDC] = func() (cluster.Progress, error) { return cluster.Progress{ID: fakes.IDB, NewestVersion: 9}, nil }
	for _, newest = range []uint32{3, 3, 2} {
		operator.NoteVersions(o, fakes.Context(t))
		if got := store.roster[fakes.IDB]; got.NewestVersion != newest || got.ClientAddress != fakes.RosterMember(fakes.IDB).ClientAddress {
			t.Errorf("noted %+v, want version %d and the rest as it was", got, newest)
		}
		if got := store.roster[fakes.IDC].NewestVersion; got != 0 {
			t.Errorf("noted %d of a member that does not answer", got)
		}
	}
}

// A program that does not support the cluster's version cannot join.
func TestAddMemberRefusesAProgramThatIsTooOld(t *testing.T) {
	o, _, peers := versioned(t)
	const idD = "d/6f6f5c2e-1f53-4bb6-a3a7-00000000000d"
	peers.Known[idD] = func() (cluster.Progress, error) {
		return cluster.Progress{ID: idD, Version: "0.0.9", NewestVersion: 1}, nil
	}
	r := servertest.AddRequest(idD)
	_, err := o.AddMember(fakes.Context(t), r)
	wantText(t, err, "version 2", "0.0.9", "up to 1")
}

func wantText(t *testing.T, err error, says ...string) {
	t.Helper()
	servertest.WantFailure(t, err, codes.FailedPrecondition, says...)
}
