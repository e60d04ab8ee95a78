package node

import (
	"context"
	"errors"
	"net"
	"path/filepath"
	"strings"
	"testing"
	"time"
	"uuid"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"google.golang.org/grpc"

	"github.com/ballastdb/ballast/internal/resources"
	"github.com/ballastdb/ballast/internal/testing/long"
	"github.com/ballastdb/ballast/internal/testing/testaddr"
	"github.com/ballastdb/ballast/internal/wait"
	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
	"github.com/ballastdb/ballast/server/config"
	"github.com/ballastdb/ballast/server/datadir"
	"github.com/ballastdb/ballast/transport"
)

// The other two of three members, at the addresses that survivor uses.
var (
	secondAddress = testaddr.Of(loopback(254), 7411)
	thirdAddress  = testaddr.Of(loopback(254), 7412)
)

// fakeIncarnation is that of the members that serveCensus runs.
var fakeIncarnation = uuid.New()

// serveCensus is another member that only answers the census.
func serveCensus(t *testing.T, cluster uuid.UUID, address string, answer func() *raftv1.CensusResponse) *transport.Transport {
	t.Helper()
	incarnation := fakeIncarnation
	tr, err := transport.New(transport.Config{
		ClusterID: cluster, Incarnation: incarnation, LocalID: transport.ServerID("x", incarnation),
		LocalAddress: raft.ServerAddress(address), Logger: hclog.NewNullLogger(), Stager: refusingStager{}, CurrentTerm: func() uint64 {
			return 0
		},
		Census: func(context.Context, *raftv1.CensusRequest) *raftv1.CensusResponse { return answer() },
	})
	must(t, err)
	l, err := net.Listen("tcp", address)
	must(t, err)
	s := grpc.NewServer(transport.ServerOptions(0)...)
	tr.Register(s)
	served := make(chan error, 1)
	go func() { served <- s.Serve(l) }()
	t.Cleanup(func() {
		s.Stop()
		must(t, errors.Join(<-served, tr.Close()))
	})
	return tr
}

// answersOf returns the answers of the second and third member, with the same configuration. The
// second claims it to be committed, as older releases do. The third leads.
func answersOf(epoch, index uint64, remembered *raftv1.CensusMemory, members ...*raftv1.CensusMember) [2]*raftv1.CensusResponse {
	var both [2]*raftv1.CensusResponse
	for i := range both {
		both[i] = &raftv1.CensusResponse{
			RecoveryEpoch: epoch, Id: members[i].GetId(), ConfigurationIndex: index, Committed: true, Members: members, Remembered: remembered,
		}
	}
	both[1].Confirmed = true
	return both
}

func listed(id, address string) *raftv1.CensusMember {
	return &raftv1.CensusMember{Id: []byte(id), Address: []byte(address), Voter: true}
}

// withoutBoot removes what a start writes before it asks other members: the count of starts, the
// reserve file and the audit log; and the findings, which it writes after that.
func withoutBoot(c map[string][32]byte) map[string][32]byte {
	for path := range c {
		if base := filepath.Base(path); base == "boot" || base == "findings" || strings.HasPrefix(base, resources.FileName) ||
			filepath.Base(filepath.Dir(path)) == "audit" {
			delete(c, path)
		}
	}
	return c
}

// If the leader says so, a member is refused before raft runs. The refusal says what was expected,
// what was found, and which commands help. Its data is not written. If only a follower says so, the
// member starts.
func TestRefusedByTheOthers(t *testing.T) {
	long.Test(t)
	old, fresh := survivor(t, loopback(24), 1), initialised(t, loopback(25))
	second, third := listed("node-2/"+uuid.New().String(), secondAddress), listed("node-3/"+uuid.New().String(), thirdAddress)
	successor := listed("node-1/"+uuid.New().String(), testaddr.Of(loopback(253), 7411))
	startsAndStops(t, old) // so that it records the others' addresses
	withPeers := old
	withPeers.Peers = []string{old.MemberAddress, secondAddress, thirdAddress}
	for _, row := range []struct {
		name    string
		of      config.Config
		answers [2]*raftv1.CensusResponse
		problem datadir.Problem
		says    []string
	}{
		{
			"removed", old, answersOf(0, 1000, nil, second, third), datadir.Removed,
			[]string{"as of log index 1000", "mv " + old.DataDir, "ballastd init --data-dir", "ballast members add " + old.OperatorAddress},
		},
		{
			"removed, with peers", withPeers, answersOf(0, 1000, nil, second, third), datadir.Removed,
			[]string{old.DataDir + ".old; start it, and it joins by itself"},
		},
		{
			"the old disk of a member that has a new one", old, answersOf(0, 1000, nil, second, third, successor), datadir.Replaced,
			[]string{strings.TrimPrefix(string(successor.GetId()), "node-1/"), "--name OTHER_NAME"},
		},
		{
			"a wiped disk under an old name", fresh, answersOf(0, 1000, nil, second, third, successor), datadir.Replaced,
			[]string{"disk not mounted?", "ballast members remove node-1", "ballast members add " + fresh.OperatorAddress},
		},
		{
			"an address that is another member's", fresh,
			answersOf(0, 1000, nil, second, third, listed("node-9/"+uuid.New().String(), fresh.MemberAddress)),
			datadir.AddressTaken,
			[]string{"member_address " + fresh.MemberAddress, "ballast members remove node-9"},
		},
		{
			"rolled back: boots", old, answersOf(0, 3, &raftv1.CensusMemory{Boots: 90}, second, third, own(t, old)), datadir.RolledBack,
			[]string{"boot count 90", "never let it vote", "ballast members remove node-1"},
		},
		{
			"rolled back: log", old, answersOf(0, 3, &raftv1.CensusMemory{AppliedIndex: 5000}, second, third, own(t, old)), datadir.RolledBack,
			[]string{"log index 5000"},
		},
		{
			"before a recovery", old, answersOf(7<<32, 1000, nil, second, third), datadir.LeftBehind,
			[]string{"recovery epoch 30064771072", "--recovery-epoch 30064771072"},
		},
		{
			"made for the cluster before a recovery", fresh, answersOf(7<<32, 1000, nil, second, third), datadir.LeftBehind,
			[]string{"--recovery-epoch 30064771072"},
		},
	} {
		t.Run(row.name, func(t *testing.T) {
			cluster := clusterOf(t, row.of)
			serveCensus(t, cluster, secondAddress, func() *raftv1.CensusResponse { return row.answers[0] })
			if row.problem != datadir.RolledBack { // for that, one member that remembers is enough
				t.Run("says a follower", func(t *testing.T) { startsAndStops(t, row.of) })
			}
			if row.of.DataDir == fresh.DataDir {
				note(t, fresh) // as if a member that confuses them had called
			}
			before, boots := withoutBoot(contents(t, row.of.DataDir)), bootsOf(t, row.of)
			serveCensus(t, cluster, thirdAddress, func() *raftv1.CensusResponse { return row.answers[1] })
			err := Run(t.Context(), Options{Config: row.of, Logger: hclog.NewNullLogger(), Fatal: func(error) {}})
			if !isRefused(err, row.problem) {
				t.Fatalf("got %v, want %q", err, row.problem)
			}
			for _, text := range append(row.says, "expected", "found", "to go on") {
				if !strings.Contains(err.Error(), text) {
					t.Errorf("it does not say %q: %v", text, err)
				}
			}
			after := withoutBoot(contents(t, row.of.DataDir))
			if len(after) != len(before) {
				t.Errorf("%d files, then %d", len(before), len(after))
			}
			for path, sum := range before {
				if after[path] != sum {
					t.Errorf("%s was written", path)
				}
			}
			if counted := bootsOf(t, row.of) - boots; counted > 1 || row.problem == datadir.RolledBack && counted != 0 {
				t.Errorf("%d openings were counted", counted)
			}
		})
	}
}

// startsAndStops runs a member until it answers, and stops it.
func startsAndStops(t *testing.T, c config.Config) {
	t.Helper()
	r := start(t, c)
	r.status(t)
	must(t, r.conn.Close())
	r.stop()
	must(t, <-r.ended)
}

func clusterOf(t *testing.T, c config.Config) uuid.UUID {
	t.Helper()
	d, err := datadir.Inspect(c.DataDir)
	must(t, err)
	defer func() { must(t, d.Close()) }()
	return d.Identity().ClusterID
}

func bootsOf(t *testing.T, c config.Config) uint64 {
	t.Helper()
	d, err := datadir.Inspect(c.DataDir)
	must(t, err)
	defer func() { must(t, d.Close()) }()
	return d.Boots()
}

// own returns the others' entry for the member.
func own(t *testing.T, c config.Config) *raftv1.CensusMember {
	t.Helper()
	d, err := datadir.Inspect(c.DataDir)
	must(t, err)
	defer func() { must(t, d.Close()) }()
	return listed(string(serverID(d.Identity())), c.MemberAddress)
}

// note stores the others' addresses, as a member does that was told about them.
func note(t *testing.T, c config.Config) {
	t.Helper()
	d, err := datadir.Inspect(c.DataDir)
	must(t, err)
	defer func() { must(t, d.Close()) }()
	must(t, d.WritePeers([]datadir.Peer{
		{ID: string(transport.ServerID("node-2", uuid.New())), Address: secondAddress},
		{ID: string(transport.ServerID("node-3", uuid.New())), Address: thirdAddress},
	}))
}

// A running member waits and says why while only a follower answers. It stops as soon as the leader
// can be asked.
func TestRefusedWhileRunning(t *testing.T) {
	c := survivor(t, loopback(26), 1)
	second, third := listed("node-2/"+uuid.New().String(), secondAddress), listed("node-3/"+uuid.New().String(), thirdAddress)
	r := start(t, c)
	r.status(t)
	answers := answersOf(0, 1000, nil, second, third)
	serveCensus(t, clusterOfRunning(t, r), secondAddress, func() *raftv1.CensusResponse { return answers[0] })
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	for !strings.Contains(r.status(t).GetState(), "not in the member list of node-2, but no leader has confirmed that") {
		if wait.For(ctx, 20*time.Millisecond) != nil {
			t.Errorf("it does not say why it waits: %s", r.status(t).GetState())
			break
		}
	}
	serveCensus(t, clusterOfRunning(t, r), thirdAddress, func() *raftv1.CensusResponse { return answers[1] })
	select {
	case err := <-r.ended:
		if !isRefused(err, datadir.Removed) {
			t.Errorf("got %v", err)
		}
	case <-ctx.Done():
		t.Error("it runs on")
		r.stop()
		must(t, <-r.ended)
	}
	must(t, r.conn.Close())
}

// A rolled-back member that started alone asks a candidate about itself before it votes for it. It
// does not know the candidate's address, so its regular census cannot have found the rollback.
func TestRolledBackMemberDoesNotVote(t *testing.T) {
	c := survivor(t, loopback(61), 1)
	self := own(t, c)
	r := start(t, c)
	candidate, address := transport.ServerID("x", fakeIncarnation), testaddr.Of(loopback(254), 7413)
	peer := serveCensus(t, clusterOfRunning(t, r), address, func() *raftv1.CensusResponse {
		return &raftv1.CensusResponse{Id: []byte(candidate), Remembered: &raftv1.CensusMemory{AppliedIndex: 5000}}
	})
	request := &raft.RequestVoteRequest{
		ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(candidate), Addr: []byte(address), Term: 1000,
	}
	err := peer.RequestVote(raft.ServerID(self.GetId()), raft.ServerAddress(c.MemberAddress), request, &raft.RequestVoteResponse{})
	if err == nil { // any error counts, because the member may end before its refusal is sent
		t.Error("its raft answered the request for a vote")
		r.stop()
	}
	must(t, r.conn.Close())
	if err := <-r.ended; !isRefused(err, datadir.RolledBack) {
		t.Errorf("it ended with %v", err)
	}
}

func clusterOfRunning(t *testing.T, r *running) uuid.UUID {
	t.Helper()
	id, err := uuid.Parse(r.status(t).GetClusterId())
	must(t, err)
	return id
}
