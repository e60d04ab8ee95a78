package marks

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"
	"uuid"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/proposal"
	"github.com/ballastdb/ballast/fsm/upkeep"
	"github.com/ballastdb/ballast/internal/testing/long"
	"github.com/ballastdb/ballast/internal/vfs"
	"github.com/ballastdb/ballast/snapshots"
)

// cluster is three members that reach each other.
type cluster struct {
	t       *testing.T
	members []*member
}

func newCluster(t *testing.T, published func(*member, uint64)) *cluster {
	t.Helper()
	c := &cluster{t: t}
	var configuration raft.Configuration
	for _, id := range []string{"a", "b", "c"} {
		m := newMember(t, id)
		m.published = published
		m.settings.SnapshotMinLogBytes, m.settings.SnapshotMaxLogBytes = 16<<10, 32<<10
		c.members = append(c.members, m)
		configuration.Servers = append(configuration.Servers, raft.Server{ID: m.id, Address: raft.ServerAddress(id)})
	}
	for _, m := range c.members {
		m.start(configuration)
	}
	c.connect()
	t.Cleanup(func() {
		for _, m := range c.members {
			m.stop()
		}
	})
	return c
}

func (c *cluster) connect() {
	for _, m := range c.members {
		for _, o := range c.members {
			m.transport.Connect(raft.ServerAddress(o.id), o.transport)
		}
	}
}

// crash cuts the power of a member and starts it again on what is left.
func (c *cluster) crash(m *member, seed uint64) {
	for _, o := range c.members {
		o.transport.Disconnect(raft.ServerAddress(m.id))
	}
	m.crash(seed)
	m.start(raft.Configuration{})
	c.connect()
}

// leader waits for one.
func (c *cluster) leader() *member {
	for {
		for _, m := range c.members {
			if m.raft.State() == raft.Leader {
				return m
			}
		}
		time.Sleep(time.Millisecond) // an election has no event to wait for that all three share
	}
}

// settle waits until all members have applied the same and none writes a snapshot. Under a load
// that never waits, slow members skip marks while the state grows, which makes them slower still.
func (c *cluster) settle() {
	for slices.ContainsFunc(c.members, func(m *member) bool {
		return m.raft.AppliedIndex() < c.leader().raft.AppliedIndex() || m.snapshotter.Status().Writing != 0
	}) {
		time.Sleep(time.Millisecond) // the three share no event
	}
}

// book compares members' snapshots at the same mark, page for page.
type book struct {
	t        *testing.T
	mu       sync.Mutex
	seen     map[uint64]snapshotSeen
	compared int
}

type snapshotSeen struct {
	by   raft.ServerID
	term uint64
	list []pageAt
}

func (b *book) published(m *member, index uint64) {
	at, term, list := m.pages()
	b.mu.Lock()
	defer b.mu.Unlock()
	if at != index {
		b.t.Errorf("%s published index %d, and the newest is %d", m.id, index, at)
	}
	first, ok := b.seen[index]
	if !ok {
		b.seen[index] = snapshotSeen{m.id, term, list}
		return
	}
	b.compared++
	if first.term != term || !reflect.DeepEqual(first.list, list) {
		b.t.Errorf("at mark %d the snapshots of %s (term %d, %d pages) and %s (term %d, %d pages) differ",
			index, first.by, first.term, len(first.list), m.id, term, len(list))
	}
}

func (b *book) count() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.compared
}

// TestMembersSnapshotsAreEqual: under load, with marks by weight and by hand, while members lose
// power and come back, every snapshot of a mark has the same pages on every member that took it.
func TestMembersSnapshotsAreEqual(t *testing.T) {
	b := &book{t: t, seen: map[uint64]snapshotSeen{}}
	c := newCluster(t, b.published)
	for {
		if l := c.leader(); l.apply(format.Operation{
			Kind: format.KindCreateLedger, ID: []byte("first"), Ledger: []byte("eur"), Asset: []byte("EUR"), Scale: 2,
		}) == nil {
			l.openAccounts()
			break
		}
	}
	rng := rand.New(rand.NewPCG(1, 1))
	for round := range uint64(6) {
		for batch, enough := 1, b.count()+6; b.count() < enough; batch++ {
			if batch%16 == 0 {
				c.settle()
			}
			ops := make([]format.Operation, 40)
			for i := range ops {
				ops[i] = format.Operation{
					Kind: format.KindCredit, ID: fmt.Appendf(nil, "%x", rng.Uint64()), Credit: account(rng.IntN(accounts)), Amount: 1 + rng.Int64N(100),
				}
			}
			_ = c.leader().apply(ops...) // who does not lead any more fails
		}
		c.crash(c.members[rng.IntN(3)], round)
	}
	if n := b.count(); n < 36 {
		t.Errorf("%d snapshots were compared", n)
	}
	for _, m := range c.members {
		if s := m.snapshotter.Status(); s.Error != nil && !givenUp(s.Error) {
			t.Errorf("%s: %v", m.id, s.Error)
		}
	}
}

// alone is a member that leads itself, with some state.
func alone(t *testing.T) *member {
	t.Helper()
	m := newMember(t, "a")
	m.settings.SnapshotMinLogBytes, m.settings.SnapshotMaxLogBytes = 1<<40, 1<<40
	m.start(raft.Configuration{Servers: []raft.Server{{ID: "a", Address: "a"}}})
	t.Cleanup(func() { m.stop() })
	c := cluster{t, []*member{m}}
	c.leader()
	m.openAccounts()
	return m
}

// TestTakeByHand: a mark at once, the index of the snapshot is the mark's though the log has gone
// on, and raft is not given the same twice.
func TestTakeByHand(t *testing.T) {
	m := alone(t)
	index, err := m.cadence.Take(t.Context(), 0)
	must(t, err)
	if at, _ := m.kept.NewestSnapshot(); at != index {
		t.Errorf("the newest snapshot is at %d, want %d", at, index)
	}
	taken := m.snapshotter.Status().Taken
	if again, err := m.cadence.Take(t.Context(), index); err != nil || again != index || m.snapshotter.Status().Taken != taken {
		t.Errorf("asked for again: %d, %v, %d were taken and then %d", again, err, taken, m.snapshotter.Status().Taken)
	}
	must(t, m.apply(format.Operation{Kind: format.KindCredit, ID: []byte("x"), Credit: account(1), Amount: 1}))
	before := m.raft.Stats()["last_snapshot_index"]
	if err := m.raft.Snapshot().Error(); !errors.Is(err, raft.ErrNothingNewToSnapshot) {
		t.Errorf("raft was given a snapshot without a mark: %v", err)
	}
	if after := m.raft.Stats()["last_snapshot_index"]; after != before {
		t.Errorf("raft believes in a snapshot at %s, that was at %s", after, before)
	}
	if s := m.snapshotter.Status(); s.Index != index || s.Taken == 0 || s.Error != nil || s.Writing != 0 {
		t.Errorf("status %+v", s)
	}
}

// TestCreditsAreDue: the state grows with every credit, by more than the log does, and a snapshot
// of it has to fall due all the same.
func TestCreditsAreDue(t *testing.T) {
	m := alone(t)
	for range 40 {
		credits := make([]format.Operation, 1000)
		for i := range credits {
			id := uuid.New().String()
			credits[i] = format.Operation{Kind: format.KindCredit, ID: []byte(id), Credit: account(i), Amount: 1}
		}
		must(t, m.apply(credits...))
	}
	settings := upkeep.Default()
	settings.SnapshotMinLogBytes = 1 << 20
	if w := m.machine.SnapshotStats(); Due(w, settings, 0) != Weight {
		t.Errorf("no mark is due after 40,000 credits: the log weighs %d bytes, a snapshot would write %d", w.LogBytes, w.SnapshotBytes)
	}
}

// The same where old ids are forgotten as fast as new ones come.
func TestCreditsAreDueWhereIDsAreForgottenInBulk(t *testing.T) {
	long.Sweep(t)
	m := alone(t)
	budget, err := proposal.EncodeSettings(now(), 1, "test", []proposal.Setting{{Number: proposal.SettingIDBudgetBytes, Value: 4 << 20}})
	must(t, err)
	must(t, m.raft.Apply(budget, time.Second).Error())
	credit := func(thousands int) {
		for range thousands {
			credits := make([]format.Operation, 1000)
			for i := range credits {
				credits[i] = format.Operation{Kind: format.KindCredit, ID: []byte(uuid.New().String()), Credit: account(i), Amount: 1}
			}
			must(t, m.apply(credits...))
		}
	}
	credit(60)
	_, err = m.cadence.Take(t.Context(), 0)
	must(t, err)
	credit(40)
	w := m.machine.SnapshotStats()
	settings := upkeep.Default()
	settings.SnapshotMinLogBytes = 1 << 20
	due := Due(w, settings, 0)
	_, err = m.cadence.Take(t.Context(), 0)
	must(t, err)
	if wrote := m.snapshotter.Status().Bytes; due != Weight {
		t.Errorf("no mark is due after 40,000 credits: the log weighs %d bytes, a snapshot is said to write %d, and wrote %d",
			w.LogBytes, w.SnapshotBytes, wrote)
	}
}

// blockPack stops a member at its next new pack, until goOn is called.
func blockPack(m *member) (began chan struct{}, goOn func()) {
	began, release := make(chan struct{}), make(chan struct{})
	block := sync.OnceFunc(func() { close(began); <-release })
	m.disk.Inject(func(op vfs.Op) vfs.Fault {
		if op.Kind == vfs.OpCreate && strings.HasPrefix(op.Path, keptDir) {
			block()
		}
		return vfs.None
	})
	return began, func() { close(release); m.disk.Inject(nil) }
}

// TestInstallEndsASnapshot: a hold, which comes before an install, gives up a snapshot that is
// being written, waits until that is over, and nothing of it stays on the disk.
func TestInstallEndsASnapshot(t *testing.T) {
	m := alone(t)
	first, err := m.cadence.Take(t.Context(), 0)
	must(t, err)
	must(t, m.apply(format.Operation{Kind: format.KindCredit, ID: []byte("x"), Credit: account(1), Amount: 1}))
	before, err := m.disk.ReadDir(keptDir)
	must(t, err)
	began, goOn := blockPack(m)
	index, err := m.mark(t.Context())
	must(t, err)
	<-began
	held := make(chan func())
	go func() {
		release, err := m.machine.PauseSnapshots(context.Background())
		if err != nil || m.machine.Snapshotting() {
			t.Errorf("held with %v while a snapshot is being written", err)
		}
		held <- release
	}()
	for !errorIs(m.machine, fsm.ErrPaused) {
		runtime.Gosched()
	}
	goOn()
	release := <-held
	if _, err := m.snapshotter.Taken(t.Context(), index); !errors.Is(err, fsm.ErrPaused) {
		t.Errorf("the snapshot ended with %v, want that it is held", err)
	}
	if at, _ := m.kept.NewestSnapshot(); at != first {
		t.Errorf("the newest snapshot is at %d, want %d", at, first)
	}
	if after, err := m.disk.ReadDir(keptDir); err != nil || !reflect.DeepEqual(after, before) {
		t.Errorf("left behind: %q, %v, want %q", after, err, before)
	}
	release()
	_, err = m.cadence.Take(t.Context(), 0)
	must(t, err)
}

// errorIs tells whether the state machine refuses raft a snapshot with err.
func errorIs(f *fsm.FSM, err error) bool {
	_, got := f.Snapshot()
	return errors.Is(got, err)
}

// TestMembershipChangesWhileWriting: a member that comes costs no mark and ends none. The snapshot
// has the configuration as of its mark, and a start finds the newer one in the log.
func TestMembershipChangesWhileWriting(t *testing.T) {
	m := alone(t)
	began, goOn := blockPack(m)
	index, err := m.mark(t.Context())
	must(t, err)
	<-began
	must(t, m.raft.AddNonvoter("b", "b", 0, time.Second).Error())
	goOn()
	if at, err := m.snapshotter.Taken(t.Context(), index); err != nil || at != index {
		t.Errorf("the newest snapshot is at %d, %v, want %d", at, err, index)
	}
	list, err := m.kept.List()
	must(t, err)
	if c := list[0].Configuration.Servers; len(c) != 1 || list[0].ConfigurationIndex >= index {
		t.Errorf("the snapshot at %d has the configuration of index %d, %+v; want that without the member that came",
			index, list[0].ConfigurationIndex, c)
	}
	m.crash(1)
	m.start(raft.Configuration{})
	if c := m.raft.GetConfiguration().Configuration().Servers; len(c) != 2 {
		t.Errorf("started again it knows %+v, want two members", c)
	}
}

// raftThatWaits refuses a snapshot as raft does while it knows of a configuration that is not
// applied yet.
type raftThatWaits struct {
	Raft
	refused func()
}

var errNotApplied = errors.New("cannot take snapshot now, wait until the configuration entry has been applied")

func (r *raftThatWaits) Snapshot() raft.SnapshotFuture {
	if r.refused == nil {
		return r.Raft.Snapshot()
	}
	r.refused()
	r.refused = nil
	return refusedSnapshot{}
}

type refusedSnapshot struct{ raft.SnapshotFuture }

func (refusedSnapshot) Error() error { return errNotApplied }

// TestRaftIsAskedAgain behind a configuration that it knew of and that was not applied yet.
func TestRaftIsAskedAgain(t *testing.T) {
	m := alone(t)
	m.snapshotter.cfg.Raft = &raftThatWaits{m.raft, func() { must(t, m.raft.AddNonvoter("b", "b", 0, time.Second).Error()) }}
	if _, err := m.cadence.Take(t.Context(), 0); err != nil {
		t.Error(err)
	}
	if s := m.snapshotter.Status(); s.Failed > 0 {
		t.Errorf("a snapshot failed: %v", s.Error)
	}
}

// TestShutdownWaitsForNoSnapshot: one that is being written ends at its next page, and is not there
// afterwards.
func TestShutdownWaitsForNoSnapshot(t *testing.T) {
	m := newMember(t, "a")
	m.start(raft.Configuration{Servers: []raft.Server{{ID: "a", Address: "a"}}})
	(&cluster{t, []*member{m}}).leader()
	m.openAccounts()
	first, err := m.cadence.Take(t.Context(), 0)
	must(t, err)
	must(t, m.apply(format.Operation{Kind: format.KindCredit, ID: []byte("x"), Credit: account(1), Amount: 1}))
	began, goOn := blockPack(m)
	_, err = m.mark(t.Context())
	must(t, err)
	<-began
	m.machine.BeginShutdown()
	goOn()
	m.stop()
	store, err := snapshots.Open(m.disk, keptDir)
	must(t, err)
	if at, _ := store.At(); at != first {
		t.Errorf("the newest snapshot is at %d, want %d", at, first)
	}
	must(t, store.Close())
}

// TestNoSecondTryWithoutItsPages: a snapshot whose manifest could not be written is given up with
// its pages. A member that comes at that moment has raft asked again, which must not publish a
// manifest that names them.
func TestNoSecondTryWithoutItsPages(t *testing.T) {
	m := alone(t)
	first, err := m.cadence.Take(t.Context(), 0)
	must(t, err)
	must(t, m.apply(format.Operation{Kind: format.KindCredit, ID: []byte("x"), Credit: account(1), Amount: 1}))
	full := true
	m.disk.Inject(func(op vfs.Op) vfs.Fault {
		if op.Kind == vfs.OpCreate && strings.Contains(op.Path, ".manifest") && full {
			full = false
			must(t, m.raft.AddNonvoter("b", "b", 0, time.Second).Error())
			return vfs.Fail
		}
		return vfs.None
	})
	if _, err := m.cadence.Take(t.Context(), 0); err == nil || !strings.Contains(err.Error(), syscall.EIO.Error()) {
		t.Errorf("expected why the manifest could not be written, found %v", err)
	}
	m.disk.Inject(nil)
	if at, _ := m.kept.NewestSnapshot(); at != first {
		t.Errorf("the newest snapshot is at %d, want %d", at, first)
	}
	m.crash(1)
	m.start(raft.Configuration{})
}
