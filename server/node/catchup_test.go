package node

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"google.golang.org/grpc"
	"google.golang.org/grpc/test/bufconn"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/fsm/page"
	"github.com/ballastdb/ballast/fsm/proposal"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	"github.com/ballastdb/ballast/internal/vfs"
	"github.com/ballastdb/ballast/server/diskpolicy"
	"github.com/ballastdb/ballast/snapshots"
	"github.com/ballastdb/ballast/snapshots/pull"
	"github.com/ballastdb/ballast/transport"
)

// replica is a member up to and including raft. Its disk and log are in memory and survive a
// restart.
type replica struct {
	t       *testing.T
	wires   *wires
	name    string
	address string
	disk    *vfs.Mem
	log     *raft.InmemStore
	pulls   atomic.Pointer[func(from pull.Source) error] // called for each chunk of pages; nil: nothing is
	last    atomic.Pointer[pull.Progress]                // of the latest staging
	taken   atomic.Uint64                                // latest mark whose snapshot raft knows

	machine   *fsm.FSM
	store     *snapshots.Store
	snapshots *snapshots.RaftStore
	transport *transport.Transport
	raft      *raft.Raft
	server    *grpc.Server
	ended     chan struct{}
	serving   sync.WaitGroup
}

// wires is a network in memory, for tests in virtual time.
type wires struct{ listeners sync.Map }

func (w *wires) listen(address string) net.Listener {
	l := bufconn.Listen(1 << 20)
	w.listeners.Store(address, l)
	return l
}

func (w *wires) dial(ctx context.Context, address string) (net.Conn, error) {
	l, _ := w.listeners.Load(address)
	return l.(*bufconn.Listener).DialContext(ctx)
}

func newReplica(t *testing.T, w *wires, name string) *replica {
	t.Helper()
	r := &replica{t: t, wires: w, name: name, address: name + ":1", disk: vfs.NewMem(), log: raft.NewInmemStore()}
	must(t, r.disk.Mkdir("/snapshots", 0o700))
	must(t, r.disk.SyncDir("/"))
	r.start()
	t.Cleanup(r.stop)
	return r
}

func (r *replica) id() raft.ServerID { return transport.ServerID(r.name, [16]byte{r.name[0]}) }

func (r *replica) start() {
	t := r.t
	t.Helper()
	l := r.wires.listen(r.address)
	var err error
	fatal := func(err error) { t.Errorf("%s: fatal: %v", r.name, err) }
	r.machine, err = fsm.Open(fsm.Config{Dir: "/", FS: r.disk, Fatal: fatal})
	must(t, err)
	r.store, err = snapshots.Open(r.disk, "/snapshots")
	must(t, err)
	r.snapshots = snapshots.NewRaftStore(snapshots.RaftConfig{
		Store: r.store, Owner: diskpolicy.StateOwner{Machine: r.machine}, Fatal: fatal,
	})
	r.transport, err = transport.New(transport.Config{
		ClusterID: [16]byte{7}, Incarnation: [16]byte{r.name[0]},
		LocalID: r.id(), LocalAddress: raft.ServerAddress(r.address), Logger: hclog.NewNullLogger(), Dial: r.wires.dial,
		Stager: r, Pages: r.snapshots, NewestSnapshot: r.snapshots.NewestIndex, BeforeInstall: r.machine.PauseSnapshots,
		CurrentTerm: func() uint64 { return r.raft.CurrentTerm() },
	})
	must(t, err)
	c := raft.DefaultConfig()
	c.LocalID, c.Logger, c.BatchApplyCh, c.TrailingLogs = r.id(), hclog.NewNullLogger(), true, 1
	c.SnapshotInterval, c.SnapshotThreshold = time.Hour, 1<<40
	// an append waits for a member that is away, and brings what it has: that must not be all
	c.MaxAppendEntries = 1
	r.raft, err = raft.NewRaft(c, r.machine, r.log, r.log, r.snapshots, r.transport)
	must(t, err)
	r.server = grpc.NewServer(append(transport.ServerOptions(0), grpc.WaitForHandlers(true))...) // handlers read r.raft
	r.transport.Register(r.server)
	r.serving.Go(func() { _ = r.server.Serve(l) })
	r.ended = make(chan struct{})
	end := r.ended
	r.serving.Go(func() { r.takeMarks(end) })
}

// stop stops it in the same order as the daemon.
func (r *replica) stop() {
	if r.raft == nil {
		return
	}
	r.transport.StopCalls()
	r.machine.BeginShutdown()
	must(r.t, r.raft.Shutdown().Error())
	must(r.t, r.transport.Close())
	r.server.Stop()
	close(r.ended)
	r.serving.Wait()
	must(r.t, r.snapshots.Close())
	must(r.t, r.store.Close())
	must(r.t, r.machine.Close())
	r.raft = nil
}

// Stage implements transport.Stager and lets the test observe it.
func (r *replica) Stage(
	ctx context.Context, req *raft.InstallSnapshotRequest, manifest io.Reader, from pull.Puller, progress func(pull.Progress),
) ([]byte, error) {
	return r.snapshots.Stage(ctx, req, manifest, seen{from, r}, func(p pull.Progress) {
		r.last.Store(&p)
		progress(p)
	})
}

// seen calls the replica's hook for each chunk.
type seen struct {
	pull.Puller
	r *replica
}

func (s seen) Pull(ctx context.Context, from pull.Source, index, term uint64, wants []byte, got func([]byte) error) error {
	return s.Puller.Pull(ctx, from, index, term, wants, func(items []byte) error {
		if hook := s.r.pulls.Load(); hook != nil {
			if err := (*hook)(from); err != nil {
				return err
			}
		}
		return got(items)
	})
}

// eventually waits for a condition.
var eventually = testcheck.Within(2 * time.Minute).Eventually

// leaderOf waits for a leader among replicas that run.
func leaderOf(t *testing.T, all ...*replica) (leader *replica) {
	t.Helper()
	eventually(t, "a leader", func() bool {
		for _, r := range all {
			if r.raft != nil && r.raft.State() == raft.Leader && r.raft.VerifyLeader().Error() == nil {
				leader = r
				return true
			}
		}
		return false
	})
	return leader
}

// formed starts a cluster of three. Its leader is the first.
func formed(t *testing.T) []*replica {
	t.Helper()
	w := &wires{}
	all := []*replica{newReplica(t, w, "a"), newReplica(t, w, "b"), newReplica(t, w, "c")}
	servers := []raft.Server{}
	for _, r := range all {
		servers = append(servers, raft.Server{ID: r.id(), Address: raft.ServerAddress(r.address)})
	}
	must(t, all[0].raft.BootstrapCluster(raft.Configuration{Servers: servers}).Error())
	leader := leaderOf(t, all...)
	for i, r := range all {
		if r == leader {
			all[0], all[i] = all[i], all[0]
		}
	}
	return all
}

// openAccounts creates n accounts, numbered from first.
func openAccounts(t *testing.T, leader *replica, first, n int) {
	t.Helper()
	const now = int64(1_785_000_000_000_000_000)
	var ops []format.Operation
	if first == 0 {
		ops = append(ops, format.Operation{Kind: format.KindCreateLedger, Ledger: []byte("usd"), Asset: []byte("USD")})
	}
	for i := range n {
		ops = append(ops, format.Operation{
			Kind: format.KindCreateAccount, Credit: fmt.Appendf(nil, "account-%d", first+i), Ledger: []byte("usd"),
		})
	}
	for at := 0; at < len(ops); at += 1000 {
		b := proposal.NewBuilder(1)
		for i := range ops[at:min(len(ops), at+1000)] {
			op := &ops[at+i]
			op.ID, op.IssuedAt, op.Attempt = fmt.Appendf(nil, "%d-%d", first, at+i), now, 1
			must(t, b.Add(proposal.AppendOperation(nil, op), 1))
		}
		must(t, leader.raft.Apply(b.Finish(now), time.Minute).Error())
	}
}

// snapshotted commits a mark and waits until these replicas have taken its snapshot.
func snapshotted(t *testing.T, all ...*replica) {
	t.Helper()
	f := all[0].raft.Apply(proposal.EncodeMark(1_785_000_000_000_000_000, 1), time.Minute)
	must(t, f.Error())
	for _, r := range all {
		eventually(t, "a snapshot of "+r.name, func() bool { return r.taken.Load() >= f.Index() && r.machine.SnapshotStats().Mark >= f.Index() })
	}
}

// takeMarks takes a snapshot at each mark until the replica ends.
func (r *replica) takeMarks(end <-chan struct{}) {
	for {
		select {
		case m := <-r.machine.Marks():
			if err := r.take(m); err != nil {
				r.t.Logf("%s: no snapshot of index %d: %v", r.name, m.Index(), err)
			}
		case <-end:
			return
		}
	}
}

func (r *replica) take(m *fsm.Mark) error {
	defer m.Release()
	p, err := r.snapshots.Prepare(m.Index(), m.Term(), m.ClusterVersion(), m.Err)
	if err != nil {
		return err
	}
	err = m.Write(p)
	if err == nil {
		err = p.Seal()
	}
	if err == nil {
		m.Offer()
		err = r.raft.Snapshot().Error() // and the log before it is deleted
	}
	if err == nil {
		r.taken.Store(m.Index())
	}
	return errors.Join(err, p.Drop())
}

func (r *replica) digest() (d page.Digest, index uint64) {
	r.machine.ReadIndexed(func(s *ledger.State, at uint64) { d, index = s.Space().Digest(), at })
	return d, index
}

// same waits until replicas have the same state, computed again from the pages.
func same(t *testing.T, all ...*replica) {
	t.Helper()
	eventually(t, "the same state", func() bool {
		want, at := all[0].digest()
		for _, r := range all {
			if d, index := r.digest(); d != want || index != at {
				return false
			}
		}
		return true
	})
	for _, r := range all {
		r.machine.Read(func(s *ledger.State) {
			if s.Space().RecomputeDigest() != s.Space().Digest() {
				t.Errorf("%s: its pages are not what its digest says", r.name)
			}
		})
	}
}

// TestMembersCatchUp: a member that was away for longer than the log reaches back pulls only
// changed pages, and from the follower. A new, empty member pulls from it too.
func TestMembersCatchUp(t *testing.T) { synctest.Test(t, testMembersCatchUp) }

func testMembersCatchUp(t *testing.T) {
	all := formed(t)
	leader, other, away := all[0], all[1], all[2]
	openAccounts(t, leader, 0, 3000)
	same(t, all...)
	snapshotted(t, all...) // of which it uses again what has not changed
	away.stop()
	openAccounts(t, leader, 3000, 3000)
	snapshotted(t, leader, other)
	away.start()
	same(t, all...)
	p := away.last.Load()
	if p == nil || p.BytesFromLeader != 0 || p.BytesFromOthers == 0 || p.PagesReused == 0 || p.PagesDone != p.PagesTotal {
		t.Errorf("it caught up by %+v", p)
	}

	fresh := newReplica(t, leader.wires, "d")
	must(t, leader.raft.AddNonvoter(fresh.id(), raft.ServerAddress(fresh.address), 0, time.Minute).Error())
	same(t, append(all, fresh)...)
	if p := fresh.last.Load(); p == nil || p.BytesFromLeader > p.BytesFromOthers || p.PagesDone != p.PagesTotal {
		t.Errorf("the new one caught up by %+v", p)
	}
	openAccounts(t, leader, 6000, 10)
	same(t, append(all, fresh)...)
}

// TestLeaderDiesWhileStaging: a follower that is staging a snapshot answers votes, which a new
// leader needs. The new leader offers the snapshot again, even after the follower restarts, and
// data that has arrived is not sent again.
func TestLeaderDiesWhileStaging(t *testing.T) { synctest.Test(t, testLeaderDiesWhileStaging) }

func testLeaderDiesWhileStaging(t *testing.T) {
	all := formed(t)
	leader, other, away := all[0], all[1], all[2]
	away.stop()
	openAccounts(t, leader, 0, 20_000)
	snapshotted(t, leader, other)

	reached, goOn := make(chan struct{}), make(chan struct{})
	chunks := 0
	hold := func(pull.Source) error {
		if chunks++; chunks == 10 {
			close(reached)
			<-goOn
		}
		return nil
	}
	away.pulls.Store(&hold)
	away.start()
	<-reached
	leader.stop()
	now := leaderOf(t, other, away) // with the vote of the one that is staging
	if now != other {
		t.Fatalf("%s leads, with less than it acknowledged", now.name)
	}
	close(goOn)
	same(t, other, away)
	leader.start()
	same(t, leader, other, away)
	away.pulls.Store(nil)
	p := away.last.Load()
	if sent := uint64(chunks) * 128 << 10; p.PagesDone != p.PagesTotal || sent > (p.PagesTotal+100)*page.Size {
		t.Errorf("%d chunks came, and in the end %+v", chunks, p)
	}
}

// TestRestartWhileStaging: data that has arrived survives a restart and is not sent again.
func TestRestartWhileStaging(t *testing.T) { synctest.Test(t, testRestartWhileStaging) }

func testRestartWhileStaging(t *testing.T) {
	all := formed(t)
	leader, other, away := all[0], all[1], all[2]
	away.stop()
	openAccounts(t, leader, 0, 20_000)
	snapshotted(t, leader, other)
	reached, goOn := make(chan struct{}), make(chan struct{})
	chunks := 0
	hold := func(pull.Source) error {
		if chunks++; chunks == 10 {
			close(reached)
			<-goOn
		}
		return nil
	}
	away.pulls.Store(&hold)
	away.start()
	<-reached
	before := *away.last.Load()
	away.transport.StopCalls()
	close(goOn)
	away.stop()
	away.pulls.Store(nil)
	away.start()
	same(t, all...)
	after := away.last.Load()
	if before.PagesDone < 50 || after.PagesReused < before.PagesDone || after.PagesDone != after.PagesTotal {
		t.Errorf("before: %+v\nafter: %+v", before, after)
	}
	if sent := before.BytesFromOthers + after.BytesFromOthers + after.BytesFromLeader; sent > (after.PagesTotal+10)*page.Size {
		t.Errorf("%d bytes were sent in all for %d pages", sent, after.PagesTotal)
	}
}
