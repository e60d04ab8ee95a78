package transport

import (
	"context"
	"errors"
	"io"
	"reflect"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"

	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
	"github.com/ballastdb/ballast/snapshots/pull"
)

// steps is a Stager that makes progress only when told to.
type steps struct {
	progress chan pull.Progress
	done     chan struct{} // closed when it has ended
}

func (s *steps) Stage(
	ctx context.Context, _ *raft.InstallSnapshotRequest, manifest io.Reader, _ pull.Puller, progress func(pull.Progress),
) ([]byte, error) {
	defer close(s.done)
	if _, err := io.ReadAll(manifest); err != nil {
		return nil, err
	}
	for {
		select {
		case p, more := <-s.progress:
			if !more {
				return []byte("token"), nil
			}
			progress(p)
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}

func newSteps() *steps { return &steps{progress: make(chan pull.Progress), done: make(chan struct{})} }

// install lets a bring b up to date, and returns the error when this ends.
func install(a, b *member, snapshot []byte) <-chan error {
	result := make(chan error, 1)
	go func() {
		_, err := offer(a, b, snapshot)
		result <- err
	}()
	return result
}

// TestProgressIsSeen: the leader sees which members wait and what the others are doing, as they
// reported it. Afterwards, nothing remains.
func TestProgressIsSeen(t *testing.T) { inOwnTime(testProgressIsSeen)(t) }

func testProgressIsSeen(t *testing.T, in *network) {
	first, second := newSteps(), newSteps()
	quick := func(s Stager) func(*Config) {
		return func(c *Config) { c.Stager, c.Timeouts.InstallIdle = s, time.Second }
	}
	a, b, c := in.startMember(t, "a", nil), in.startMember(t, "b", quick(first)), in.startMember(t, "c", quick(second))
	snapshot := randomBytes(10)
	b.answerAll(t, restoring(t, []byte("token")))
	c.answerAll(t, restoring(t, []byte("token")))
	toB := install(a, b, snapshot)
	p := pull.Progress{
		Phase: "pulling", PagesTotal: 100, PagesDone: 40, PagesReused: 30, BytesFromLeader: 5, BytesFromOthers: 50, BytesManifest: 10,
		ByTable: map[uint8]uint64{1: 30, 255: 25}, Source: c.id,
	}
	first.progress <- p
	toC := install(a, c, snapshot)
	eventually(t, "the report", func() bool {
		list := a.Transfers()
		return len(list) == 2 && reflect.DeepEqual(list[0].Progress, p)
	})
	list := a.Transfers()
	if s := list[0]; s.To != b.id || s.Index != 9 || s.Term != 2 || s.State != TransferStaging || s.Begun.IsZero() || s.Reported.IsZero() {
		t.Errorf("found %+v", s)
	}
	if s := list[1]; s.To != c.id || s.State != TransferWaiting || !s.Begun.IsZero() || !s.Reported.IsZero() {
		t.Errorf("found %+v", s)
	}
	close(first.progress)
	close(second.progress)
	for _, result := range []<-chan error{toB, toC} {
		if err := <-result; err != nil {
			t.Error(err)
		}
	}
	if list := a.Transfers(); len(list) != 0 {
		t.Errorf("afterwards there is still %+v", list)
	}
}

// TestStagingEnds: a leader ends a transfer if the receiver makes no progress, if it loses the
// leadership, and if it stops. The receiver's staging then ends as well. Slow progress does not end
// it.
//
// Guard "install-term". Without it, a deposed leader goes on bringing a member up to date, and
// holds a turn.
func TestStagingEnds(t *testing.T) {
	for name, c := range map[string]struct {
		act  func(*member, *atomic.Uint64, *atomic.Bool)
		want error
	}{
		"nothing moves":    {func(*member, *atomic.Uint64, *atomic.Bool) {}, errInstallIdle},
		"a newer term":     {func(_ *member, term *atomic.Uint64, _ *atomic.Bool) { term.Store(4) }, errInstallTerm},
		"it stepped down":  {func(_ *member, _ *atomic.Uint64, left *atomic.Bool) { left.Store(true) }, errInstallTerm},
		"end of the calls": {func(m *member, _ *atomic.Uint64, _ *atomic.Bool) { m.StopCalls() }, raft.ErrTransportShutdown},
	} {
		t.Run(name, inOwnTime(func(t *testing.T, in *network) {
			var term atomic.Uint64
			var left atomic.Bool
			stager := newSteps()
			a := in.startMember(t, "a", func(config *Config) {
				config.CurrentTerm, config.Leading = term.Load, func(uint64) bool { return !left.Load() }
				if errors.Is(c.want, errInstallIdle) {
					config.Timeouts.InstallAnswer = 300 * time.Millisecond
				}
			})
			b := in.startMember(t, "b", func(config *Config) { config.Stager, config.Timeouts.InstallIdle = stager, time.Second })
			result := install(a, b, randomBytes(10))
			for i := range uint64(16) { // far longer than InstallAnswer, with progress
				stager.progress <- pull.Progress{PagesDone: min(i, 5)} // the counts stop while it computes
				time.Sleep(60 * time.Millisecond)
			}
			select {
			case err := <-result:
				t.Fatalf("given up while it got on: %v", err)
			default:
			}
			c.act(a, &term, &left)
			within(t, "the end", func() {
				if err := <-result; !errors.Is(err, c.want) {
					t.Errorf("expected %v, found %v", c.want, err)
				}
				<-stager.done
			})
		}))
	}
}

// TestHungReadGivesTheTurnBack: the leader's disk hangs while it reads a snapshot. The next member
// does not wait for that.
func TestHungReadGivesTheTurnBack(t *testing.T) { inOwnTime(testHungReadGivesTheTurnBack)(t) }

func testHungReadGivesTheTurnBack(t *testing.T, in *network) {
	snapshot := randomBytes(2 * chunkBytes)
	a := in.startMember(t, "a", func(c *Config) { c.Timeouts.InstallIdle = 300 * time.Millisecond })
	b, c := in.startMember(t, "b", nil), in.startMember(t, "c", nil)
	c.answerAll(t, restoring(t, snapshot))
	hung := newGate(snapshot)
	first := make(chan error, 1)
	go func() {
		first <- a.InstallSnapshot(b.id, b.address, installOf(a, 3, len(snapshot)), &raft.InstallSnapshotResponse{}, hung)
	}()
	waitReceiving(t, b)
	within(t, "the next", func() {
		if _, err := offer(a, c, snapshot); err != nil {
			t.Error(err)
		}
	})
	close(hung.open)
	if err := <-first; !errors.Is(err, errInstallIdle) {
		t.Errorf("expected %v, found %v", errInstallIdle, err)
	}
}

// TestLaterCallTakesOver: a leader gave up a call, but the receiver does not know this yet. The
// leader's next call succeeds.
func TestLaterCallTakesOver(t *testing.T) { inOwnTime(testLaterCallTakesOver)(t) }

func testLaterCallTakesOver(t *testing.T, in *network) {
	snapshot := randomBytes(2 * chunkBytes)
	a, b := in.startMember(t, "a", func(c *Config) { c.MaxTransfers = 2 }), in.startMember(t, "b", nil)
	b.answerAll(t, restoring(t, snapshot))
	hung := newGate(snapshot)
	first := make(chan error, 1)
	go func() {
		first <- a.InstallSnapshot(b.id, b.address, installOf(a, 3, len(snapshot)), &raft.InstallSnapshotResponse{}, hung)
	}()
	waitReceiving(t, b)
	within(t, "the later call", func() {
		if _, err := offer(a, b, snapshot); err != nil {
			t.Error(err)
		}
	})
	close(hung.open)
	if <-first == nil {
		t.Error("both ended well")
	}
}

// TestLogIsPinned: the log after a snapshot is kept from the start of the transfer until some time
// after its end, but not while it waits for its turn. A later transfer to the same member replaces
// the pin, and Close releases all.
//
// Guard "install-pin". Without it, the log behind a snapshot is deleted while it is on its way, and
// the member needs another one.
func TestLogIsPinned(t *testing.T) {
	var pinned, all atomic.Int32
	snapshot := randomBytes(10)
	a := startMember(t, "a", func(c *Config) {
		c.PinLog = func(index uint64) func() {
			if index != 9 {
				t.Errorf("pinned at %d, want 9", index)
			}
			all.Add(1)
			pinned.Add(1)
			return func() { pinned.Add(-1) }
		}
	})
	b := startMember(t, "b", nil)
	b.answerAll(t, restoring(t, snapshot))
	other := a.turns.enter(ordinary, nil)
	result := install(a, b, snapshot)
	eventually(t, "the wait", func() bool { return len(a.Transfers()) == 1 })
	if pinned.Load() != 0 {
		t.Error("pinned while it waits")
	}
	a.turns.leave(other)
	for range 3 {
		if err := <-result; err != nil {
			t.Error(err)
		}
		if pinned.Load() != 1 {
			t.Errorf("%d pins after a transfer, want one", pinned.Load())
		}
		result = install(a, b, snapshot)
	}
	if err := <-result; err != nil {
		t.Error(err)
	}
	a.stop()
	if pinned.Load() != 0 || all.Load() != 4 {
		t.Errorf("after Close %d of %d pins are left", pinned.Load(), all.Load())
	}
	after := pins{}
	after.keep("b", func() { pinned.Add(1) }, time.Millisecond)
	eventually(t, "the end of a pin", func() bool { return pinned.Load() == 1 })
	after.close()
}

// FuzzProgress: whatever a member reports, the displayed values are bounded and stay the same on
// the wire.
func FuzzProgress(f *testing.F) {
	seed, err := proto.Marshal(progressToWire(pull.Progress{Phase: "pulling", PagesTotal: 9, ByTable: map[uint8]uint64{3: 4}, Source: "b/x"}))
	if err != nil {
		f.Fatal(err)
	}
	f.Add(seed)
	f.Fuzz(func(t *testing.T, b []byte) {
		var m raftv1.InstallSnapshotProgress
		if proto.Unmarshal(b, &m) != nil {
			return
		}
		p := progressFromWire(&m)
		if len(p.Phase) > maxPhaseBytes || len(p.ByTable) > 256 || len(p.Source) > maxNameBytes+1+uuidTextBytes {
			t.Errorf("%+v", p)
		}
		if again := progressFromWire(progressToWire(p)); !reflect.DeepEqual(again, p) {
			t.Errorf("%+v became %+v", p, again)
		}
	})
}

// FuzzConfiguration: no configuration in an offer can crash the receiver.
func FuzzConfiguration(f *testing.F) {
	f.Add(raft.EncodeConfiguration(raft.Configuration{Servers: []raft.Server{{ID: "a", Address: "b"}}}))
	f.Add([]byte{0xff, 1, 2})
	f.Fuzz(func(t *testing.T, b []byte) {
		c, err := decodeConfiguration(&raft.InstallSnapshotRequest{Configuration: b})
		if err == nil {
			_ = sourcesOf(c, "a", pull.Source{ID: "b"})
		}
	})
}

// A snapshot may be older than the leader's address.
func TestPagesComeFromTheLeadersPresentAddress(t *testing.T) {
	leader := pull.Source{ID: "b", Address: "new:1", Leader: true}
	old := raft.Configuration{Servers: []raft.Server{{ID: "a", Address: "a:1"}, {ID: "b", Address: "old:1"}}}
	if sources := sourcesOf(old, "a", leader); len(sources) != 1 || sources[0] != leader {
		t.Errorf("the sources are %v", sources)
	}
}
