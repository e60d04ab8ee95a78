package node

import (
	"bytes"
	"net"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"google.golang.org/grpc"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/internal/vfs"
	"github.com/ballastdb/ballast/server/diskpolicy"
	"github.com/ballastdb/ballast/server/logstore"
	"github.com/ballastdb/ballast/snapshots"
	"github.com/ballastdb/ballast/transport"
)

// wired is a member with a real log, raft and transport. Its snapshots and journal are in memory.
type wired struct {
	base
	server *grpc.Server
	served chan struct{}
}

func wiredID(name string) (raft.ServerID, transport.Identity) {
	identity := transport.Identity{ClusterID: [16]byte{1}, Incarnation: [16]byte{name[0]}}
	return transport.ServerID(name, identity.Incarnation), identity
}

// startWired starts member b on existing disks. If they are new, it gets a configuration.
func startWired(t *testing.T, disk *vfs.Mem, dir string, members raft.Configuration, fresh bool) *wired {
	t.Helper()
	w := &wired{node: newNode(Options{Logger: hclog.NewNullLogger()}), disk: disk, served: make(chan struct{})}
	fatal := func(err error) { t.Errorf("fatal: %v", err) }
	var err error
	w.log, err = logstore.Open(logstore.Options{Dir: dir, Kind: logstore.Bolt, Logger: w.Logger, Fatal: fatal})
	must(t, err)
	w.cache = logstore.NewCache(w.log, 1<<20)
	w.machine, err = fsm.Open(fsm.Config{Dir: "/", FS: disk, Fatal: fatal})
	must(t, err)
	store, err := snapshots.Open(disk, "/snapshots")
	must(t, err)
	w.node.snapshots = snapshots.NewRaftStore(snapshots.RaftConfig{
		Store: store, Owner: diskpolicy.StateOwner{Machine: w.machine}, Admit: w.admitInstall, Fatal: fatal,
	})
	w.attachLog()
	must(t, w.snapshotting.openStaging())
	id, identity := wiredID("b")
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	w.transport, err = transport.New(transport.Config{
		Identity: identity, LocalID: id, LocalAddress: raft.ServerAddress(l.Addr().String()), Logger: w.Logger,
		CurrentTerm: func() uint64 { return w.raft.CurrentTerm() },
		Stager:      w.node.snapshots,
		Judge:       w.snapshotting.offers.Judge, Conflict: w.snapshotting.offers.CutLog, BeforeInstall: w.snapshotting.offers.BeforeInstall,
	})
	must(t, err)
	c := raft.DefaultConfig()
	c.LocalID, c.Logger, c.BatchApplyCh = id, w.Logger, true
	c.HeartbeatTimeout, c.ElectionTimeout, c.SnapshotInterval = time.Hour, time.Hour, time.Hour
	if fresh {
		must(t, raft.BootstrapCluster(c, w.cache, w.log, w.node.snapshots, w.transport, members))
	}
	w.countingFSM = &countingFSM{machine: w.machine}
	r, err := raft.NewRaft(c, w.countingFSM, w.cache, w.log, w.node.snapshots, w.transport)
	must(t, err)
	w.raft = w.transport.Wrap(r)
	w.server = serveOn(l, w.transport, w.served)
	return w
}

func serveOn(l net.Listener, t *transport.Transport, served chan struct{}) *grpc.Server {
	s := grpc.NewServer(transport.ServerOptions(0)...)
	t.Register(s)
	go func() {
		defer close(served)
		_ = s.Serve(l)
	}()
	return s
}

func (w *wired) stop(t *testing.T) {
	t.Helper()
	w.transport.StopCalls()
	must(t, w.raft.Shutdown().Error())
	w.server.Stop()
	<-w.served
	must(t, w.node.snapshots.Close())
	must(t, w.machine.Close())
	must(t, w.log.Close())
}

// TestConflictingLogCatchesUp: a member has log entries that were never committed, and the leader's
// snapshot ends among them. Raft would install the snapshot, remember the old end of its log, and
// reject the next append, again and again. Instead, the member records where to cut its log and
// stops. After a restart, it has removed exactly those entries, installs the snapshot, and
// continues.
//
// Guard "conflicting-log".
func TestConflictingLogCatchesUp(t *testing.T) {
	const mark, end = 10, 12
	leaderID, identity := wiredID("a")
	followerID, _ := wiredID("b")
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	stream, peer := streamAt(t, mark) // has term 1; the term of the conflict makes no difference to raft
	leader, err := transport.New(transport.Config{
		Identity: identity, LocalID: leaderID, LocalAddress: raft.ServerAddress(l.Addr().String()), Logger: hclog.NewNullLogger(),
		CurrentTerm: func() uint64 { return 3 }, Stager: (*snapshots.RaftStore)(nil), Pages: peer,
	})
	must(t, err)
	served := make(chan struct{})
	s := serveOn(l, leader, served)
	defer func() { must(t, leader.Close()); s.Stop(); <-served }()
	members := raft.Configuration{Servers: []raft.Server{{ID: leaderID, Address: leader.LocalAddr()}, {ID: followerID, Address: "b"}}}
	header := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(leaderID), Addr: []byte(leader.LocalAddr())}

	disk, dir := vfs.NewMem(), t.TempDir()
	must(t, disk.Mkdir("/snapshots", 0o700))
	b := startWired(t, disk, dir, members, true)
	defer func() { b.stop(t) }()
	send := func(term, prev, prevTerm uint64, commit uint64, entries []*raft.Log) bool {
		var answer raft.AppendEntriesResponse
		for _, e := range entries {
			e.Term = term
		}
		must(t, leader.AppendEntries(followerID, b.transport.LocalAddr(), &raft.AppendEntriesRequest{
			RPCHeader: header, Term: term, PrevLogEntry: prev, PrevLogTerm: prevTerm, Entries: entries, LeaderCommitIndex: commit,
		}, &answer))
		return answer.Success
	}
	if !send(2, 1, 1, 1, markers(2, end)) {
		t.Fatal("the entries that are never committed were not taken")
	}
	for range 5 {
		var answer raft.InstallSnapshotResponse
		installed := leader.InstallSnapshot(followerID, b.transport.LocalAddr(), &raft.InstallSnapshotRequest{
			RPCHeader: header, SnapshotVersion: 1, Term: 3, LastLogIndex: mark, LastLogTerm: 1,
			Configuration: raft.EncodeConfiguration(members), ConfigurationIndex: 1, Size: int64(len(stream)),
		}, &answer, bytes.NewReader(stream))
		select {
		case why := <-b.failed:
			t.Logf("stopped: %v", why)
			if last, err := b.log.LastIndex(); err != nil || last != end {
				t.Errorf("the log ends at %d before the member stops, %v", last, err)
			}
			b.stop(t)
			b = startWired(t, disk, dir, members, false)
			if last, err := b.log.LastIndex(); err != nil || last != mark-1 {
				t.Errorf("cut, the log ends at %d, %v, want %d", last, err, mark-1)
			}
		default:
			t.Logf("installed: %v", installed)
		}
		if installed == nil && answer.Success && send(3, mark, 1, mark+1, markers(mark+1, mark+1)) {
			must(t, b.machine.WaitApplied(t.Context(), mark+1))
			return
		}
	}
	t.Error("after five rounds the member is where it was")
}
