package node

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/fsm/page"
	"github.com/ballastdb/ballast/fsm/proposal"
	"github.com/ballastdb/ballast/internal/resources"
	"github.com/ballastdb/ballast/internal/vfs"
	"github.com/ballastdb/ballast/server/config"
	"github.com/ballastdb/ballast/server/datadir"
	"github.com/ballastdb/ballast/server/diskpolicy"
	"github.com/ballastdb/ballast/server/logstore"
	"github.com/ballastdb/ballast/snapshots"
	"github.com/ballastdb/ballast/transport"
)

// powered is a member whose log, journal and snapshots are on a simulated disk, which loses
// everything that was not synced in a power cut. It has no parts above raft.
type powered struct {
	*node
	name    string
	address string
	disk    *vfs.Mem
	// slow is the extra time of each write to its log.
	slow atomic.Int64
}

func newPowered(t *testing.T, name string) *powered {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	p := &powered{name: name, address: l.Addr().String(), disk: vfs.NewMem()}
	must(t, l.Close())
	for _, dir := range []string{"/log", "/snapshots"} {
		must(t, p.disk.Mkdir(dir, 0o700))
	}
	must(t, p.disk.SyncDir("/"))
	return p
}

func (p *powered) serverID() raft.ServerID { return transport.ServerID(p.name, [16]byte{p.name[0]}) }

// start builds the member from what is on its disk, in the order of node.build. members is the
// configuration for a new one.
func (p *powered) start(t *testing.T, members *raft.Configuration) {
	t.Helper()
	fatal := func(err error) { t.Errorf("%s: fatal: %v", p.name, err) }
	timeout := 400 * time.Millisecond
	n := newNode(Options{
		Config: config.Config{HeartbeatTimeout: timeout, ElectionTimeout: timeout, ShutdownTimeout: time.Minute}, Logger: hclog.NewNullLogger(),
		Fatal: fatal,
	})
	p.node, n.id = n, p.serverID()
	n.room.Space = resources.NewDiskMonitor(resources.DiskConfig{})
	var err error
	n.log, err = logstore.OpenInMemory(p.disk, "/log", 64<<10, logstore.Options{
		Kind: logstore.WAL, Logger: n.Logger, Fatal: fatal, BeforeWrite: func() { time.Sleep(time.Duration(p.slow.Load())) },
	})
	must(t, err)
	n.undo.pushClose("close the raft log", n.log.Close)
	n.cache = logstore.NewCache(n.log, 1<<20)
	n.asyncLog = logstore.NewAsyncLogStore(n.cache, n.log.StoreLogs)
	n.undo.pushClose("write the rest of the raft log", n.asyncLog.Close)
	n.machine, err = fsm.Open(fsm.Config{Dir: "/", FS: p.disk, Fatal: fatal})
	must(t, err)
	n.undo.pushClose("close the state machine", n.machine.Close)
	store, err := snapshots.Open(p.disk, "/snapshots")
	must(t, err)
	n.undo.pushClose("close the snapshots", store.Close)
	n.snapshots = snapshots.NewRaftStore(snapshots.RaftConfig{
		Store: store, Owner: diskpolicy.StateOwner{Machine: n.machine}, Admit: n.admitInstall, Fatal: fatal,
	})
	n.undo.pushClose("drop the staged snapshot", n.snapshots.Close)
	n.dir = &datadir.Dir{} // only for its paths
	n.attachLog()
	must(t, n.snapshotting.openStaging())
	must(t, logstore.Reconcile(n.log, n.snapshots, n.Logger))
	l, err := net.Listen("tcp", p.address)
	must(t, err)
	n.transport, err = transport.New(transport.Config{
		ClusterID: [16]byte{7}, Incarnation: [16]byte{p.name[0]}, LocalID: n.id,
		LocalAddress: raft.ServerAddress(p.address),
		Logger:       n.Logger, Stored: n.asyncLog.Stored, CurrentTerm: func() uint64 { return n.raft.CurrentTerm() },
		Stager: n.snapshots, Pages: n.snapshots, NewestSnapshot: n.snapshots.NewestIndex,
		Judge: n.snapshotting.offers.Judge, BeforeInstall: n.snapshotting.offers.BeforeInstall,
	})
	must(t, err)
	n.undo.pushClose("close the transport", n.transport.Close)
	if members != nil {
		must(t, raft.BootstrapCluster(raftConfig(n.Config, n.id, n.Logger), n.asyncLog, n.asyncLog.Stable(n.log), n.snapshots,
			n.transport, *members))
	}
	must(t, n.startRaft())
	served := make(chan struct{})
	server := serveOn(l, n.transport, served)
	n.undo.pushClose("stop answering members", func() error { n.transport.StopCalls(); server.Stop(); <-served; return nil })
}

func (p *powered) stop(t *testing.T) {
	t.Helper()
	p.slow.Store(0)
	must(t, p.undo.unwind(context.Background()))
}

// writers create accounts with unique names through the current leader.
type writers struct {
	members []*powered
	end     context.CancelFunc
	running sync.WaitGroup

	mu           sync.Mutex
	acknowledged []string
	enough       int
	reached      chan struct{} // closed when enough writes are acknowledged
}

// write starts writing, until end. reached is closed after enough further acknowledgements. Writers
// must end before raft does, because raft then leaves some of their proposals unanswered.
func (w *writers) write(round, enough int) (reached <-chan struct{}) {
	ctx, end := context.WithCancel(context.Background())
	w.end, w.enough, w.reached = end, len(w.acknowledged)+enough, make(chan struct{})
	for writer := range 8 {
		w.running.Go(func() {
			for i := 0; ctx.Err() == nil; i++ {
				name := fmt.Sprintf("account-%d-%d-%d", round, writer, i)
				if w.create(name) {
					w.note(name)
				}
			}
		})
	}
	return w.reached
}

func (w *writers) note(name string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.acknowledged = append(w.acknowledged, name); len(w.acknowledged) == w.enough {
		close(w.reached)
	}
}

// soFar returns the acknowledged accounts.
func (w *writers) soFar() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clip(w.acknowledged)
}

func (w *writers) create(name string) (acknowledged bool) {
	for _, m := range w.members {
		if m.raft.State() == raft.Leader {
			return propose(m, format.Operation{Kind: format.KindCreateAccount, Credit: []byte(name), Ledger: []byte("usd"), ID: []byte(name)}) == nil
		}
	}
	time.Sleep(time.Millisecond) // an election is under way
	return false
}

func propose(m *powered, op format.Operation) error {
	const now = int64(1_785_000_000_000_000_000)
	op.IssuedAt, op.Attempt = now, 1
	b := proposal.NewBuilder(1)
	if err := b.Add(proposal.AppendOperation(nil, &op), 1); err != nil {
		return err
	}
	f := m.raft.Apply(b.Finish(now), time.Minute)
	if err := f.Error(); err != nil {
		return err
	}
	r, ok := f.Response().(*fsm.Response)
	if !ok || r.Err != nil || r.Results[0].Code != format.CodeApplied {
		return fmt.Errorf("answered with %+v", f.Response())
	}
	return nil
}

// ledOnce waits until one of the members leads and has applied everything committed before.
func ledOnce(t *testing.T, members ...*powered) (leader *powered) {
	t.Helper()
	eventually(t, "a leader", func() bool {
		for _, m := range members {
			if m.raft.State() == raft.Leader && m.raft.Barrier(time.Minute).Error() == nil {
				leader = m
				return true
			}
		}
		return false
	})
	return leader
}

// TestPowerCutLosesNothingAcknowledged: three members with disks of different speeds write, and all
// lose power at once. Any two of them must have every acknowledged write, although the leader's
// disk writes at the same time as the others' and not before.
func TestPowerCutLosesNothingAcknowledged(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 27))
	members := []*powered{newPowered(t, "a"), newPowered(t, "b"), newPowered(t, "c")}
	var cluster raft.Configuration
	for _, m := range members {
		cluster.Servers = append(cluster.Servers, raft.Server{ID: m.serverID(), Address: raft.ServerAddress(m.address)})
	}
	for _, m := range members {
		m.start(t, &cluster)
	}
	must(t, propose(ledOnce(t, members...), format.Operation{
		Kind: format.KindCreateLedger, Ledger: []byte("usd"), Asset: []byte("USD"), ID: []byte("usd"),
	}))
	w := &writers{members: members}
	for round := range 4 {
		leader := ledOnce(t, members...)
		for i, slow := range rng.Perm(len(members)) {
			members[i].slow.Store(int64(slow) * int64(4*time.Millisecond))
		}
		reached := w.write(round, 50+rng.IntN(200))
		if round%2 == 1 { // with a snapshot being written
			_ = leader.raft.Apply(proposal.EncodeMark(1_785_000_000_000_000_000, 1), time.Minute)
		}
		<-reached
		promised := w.soFar()
		left := make([]*vfs.Mem, len(members))
		for i, m := range members {
			left[i] = m.disk.Crash(rng.Uint64())
		}
		w.end() // later writes go to disks that are gone
		w.running.Wait()
		for _, m := range members {
			m.stop(t)
		}
		w.acknowledged = promised

		rng.Shuffle(len(members), func(i, j int) { members[i], members[j] = members[j], members[i]; left[i], left[j] = left[j], left[i] })
		for i, m := range members {
			m.disk = left[i]
			if m.start(t, nil); i == 1 {
				holdsAll(t, ledOnce(t, members[:2]...), promised)
			}
		}
		alike(t, members)
		if t.Failed() {
			t.Fatalf("in round %d", round)
		}
	}
	for _, m := range members {
		m.stop(t)
	}
}

func holdsAll(t *testing.T, m *powered, accounts []string) {
	t.Helper()
	m.machine.Read(func(s *ledger.State) {
		lost := 0
		for _, id := range accounts {
			if _, ok := s.Account([]byte(id)); !ok {
				lost++
			}
		}
		if lost > 0 {
			t.Errorf("%d of %d writes that were acknowledged are lost", lost, len(accounts))
		}
	})
}

// alike waits until all members have the same state.
func alike(t *testing.T, members []*powered) {
	t.Helper()
	must(t, ledOnce(t, members...).raft.Barrier(time.Minute).Error())
	eventually(t, "the same state", func() bool {
		states := map[page.Digest]bool{}
		for _, m := range members {
			m.machine.Read(func(s *ledger.State) { states[s.Space().Digest()] = true })
		}
		return len(states) == 1
	})
}
