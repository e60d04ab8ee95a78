package leader

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/roster"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

// fakeDuties records what a leader did; fail makes the next one fail.
type fakeDuties struct {
	mu   sync.Mutex
	did  []string
	fail error
	done chan string // if set, gets each
}

func (d *fakeDuties) do(what string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if err := d.fail; err != nil {
		d.fail = nil
		return err
	}
	d.did = append(d.did, what)
	if d.done != nil {
		d.done <- what
	}
	return nil
}

func (d *fakeDuties) Marker(_ context.Context, term uint64) error {
	return d.do(fmt.Sprintf("marker %d", term))
}

func (d *fakeDuties) RaiseVersion(_ context.Context, v uint32) error {
	return d.do(fmt.Sprint("version ", v))
}

func (d *fakeDuties) StartClock(_ context.Context, v uint32) error {
	return d.do(fmt.Sprint("test clock and version ", v))
}

func (d *fakeDuties) Announce(_ context.Context, m roster.Member) error {
	return d.do("announce " + m.ClientAddress)
}
func (d *fakeDuties) Checkpoint(context.Context) error { return d.do("checkpoint") }
func (d *fakeDuties) Tick(context.Context) error       { return d.do("tick") }
func (d *fakeDuties) Expire(_ context.Context, to format.Beginning) error {
	return d.do(fmt.Sprintf("expire %d", to.Sequence))
}

func (d *fakeDuties) Surveyed(_ context.Context, early []int64) error {
	return d.do(fmt.Sprint("surveyed ", early))
}

func TestDutiesOfALeader(t *testing.T) {
	r, d := fakes.NewRaft(), &fakeDuties{}
	self := roster.Member{ID: "a", MemberAddress: "m:1", ClientAddress: "c:1"}
	announced := map[string]roster.Member{}
	applied, covered := uint64(10), false
	l := NewTermLoop(TermLoopConfig{
		Clock: fakes.SetClock{}, LogTime: fakes.NoLogTime,
		Raft: r, Duties: d, Self: self, Logger: hclog.NewNullLogger(), Quiet: time.Second,
		Announced: func(id string) (roster.Member, bool) { m, ok := announced[id]; return m, ok },
		Applied:   func() (uint64, uint64) { return applied, 5 },
		Covered:   func() bool { return covered },
	})
	now := time.Unix(1000, 0)
	step := func(after time.Duration, want string) {
		t.Helper()
		now = now.Add(after)
		d.did = nil
		l.Step(fakes.Context(t), now)
		if got := fmt.Sprint(d.did); got != want {
			t.Errorf("at %s the leader did %s, want %s", now, got, want)
		}
	}
	r.With(func(r *fakes.Raft) { r.Role = raft.Follower })
	step(0, "[]")
	r.With(func(r *fakes.Raft) { r.Role = raft.Leader })
	d.fail = errors.New("not now")
	step(0, "[]")
	step(0, "[marker 5 announce c:1]") // tried again
	announced["a"] = self
	step(0, "[]")
	// A checkpoint is recorded once nothing was applied for a second, unless the last one covers
	// everything.
	step(900*time.Millisecond, "[]")
	applied = 11
	step(200*time.Millisecond, "[]")
	step(900*time.Millisecond, "[]")
	step(200*time.Millisecond, "[checkpoint]")
	covered = true
	step(time.Hour, "[]")
	// Changed addresses, and another term.
	announced["a"] = roster.Member{ID: "a", MemberAddress: "m:1", ClientAddress: "old:1"}
	step(0, "[announce c:1]")
	announced["a"] = self
	r.With(func(r *fakes.Raft) { r.Term = 7 })
	step(0, "[marker 7]")
}

// A new cluster gets the newest version right after its first marker. Later markers do not change
// it.
func TestNewClusterGetsItsVersion(t *testing.T) {
	r, d := fakes.NewRaft(), &fakeDuties{}
	isNew := true
	l := NewTermLoop(TermLoopConfig{
		Clock: fakes.SetClock{}, LogTime: fakes.NoLogTime, Raft: r, Duties: d, Self: roster.Member{
			ID: "a", ClientAddress: "c:1", NewestVersion: 2,
		},
		Logger: hclog.NewNullLogger(), Announced: func(string) (roster.Member, bool) { return roster.Member{}, false },
		Applied: func() (uint64, uint64) { return 1, 1 }, Covered: func() bool { return true }, New: func() bool { return isNew },
	})
	d.fail = errors.New("not now")
	l.Step(fakes.Context(t), time.Unix(1000, 0))
	l.Step(fakes.Context(t), time.Unix(1001, 0))
	isNew = false
	r.With(func(r *fakes.Raft) { r.Term = 7 })
	l.Step(fakes.Context(t), time.Unix(1002, 0))
	if got := fmt.Sprint(d.did); got != "[marker 5 version 2 announce c:1 marker 7 announce c:1]" {
		t.Errorf("the leader did %s", got)
	}
}

// A ready leader at version 1 would refuse writes for good, and advise raising the version.
func TestLeaderOfANewClusterIsReadyOnlyWithItsVersion(t *testing.T) {
	var l *TermLoop
	readyAfterMarker := true
	l = NewTermLoop(TermLoopConfig{
		Clock: fakes.SetClock{}, LogTime: fakes.NoLogTime, Raft: fakes.NewRaft(), Duties: &fakeDuties{},
		Logger: hclog.NewNullLogger(), Announced: func(string) (roster.Member, bool) { return roster.Member{}, true },
		Applied: func() (uint64, uint64) { return 1, 1 }, Covered: func() bool { return true },
		New: func() bool {
			readyAfterMarker = l.Ready(5)
			return true
		},
	})
	l.Step(fakes.Context(t), time.Unix(1000, 0))
	if readyAfterMarker || !l.Ready(5) {
		t.Errorf("ready before the version was set: %v; afterwards: %v", readyAfterMarker, l.Ready(5))
	}
}

// Due items expire by ticks, a limited number at a time, and only on the leader.
func TestLeaderTicks(t *testing.T) {
	r, d := fakes.NewRaft(), &fakeDuties{}
	self, due := roster.Member{ID: "a"}, []int64{-3, -2, -1, 60_000_000_000}
	l := NewTermLoop(TermLoopConfig{
		Clock: fakes.SetClock{}, LogTime: fakes.NoLogTime, Raft: r, Duties: d, Self: self, Logger: hclog.NewNullLogger(),
		Announced: func(string) (roster.Member, bool) { return self, true },
		Applied:   func() (uint64, uint64) { return 1, 5 },
		Covered:   func() bool { return true },
		NextDue: func() (int64, bool) {
			done := 0
			for _, what := range d.did {
				if what == "tick" {
					done++
				}
			}
			if done >= len(due) {
				return 0, false
			}
			return fakes.SetClock{}.Now().UnixNano() + due[done], true
		},
	})
	r.With(func(r *fakes.Raft) { r.Role = raft.Follower })
	l.Step(fakes.Context(t), time.Unix(1000, 0))
	r.With(func(r *fakes.Raft) { r.Role = raft.Leader })
	l.Step(fakes.Context(t), time.Unix(1000, 0))
	if got := fmt.Sprint(d.did); got != "[marker 5 tick tick tick]" {
		t.Errorf("the leader did %s", got)
	}
	due, d.did = slices.Repeat([]int64{-1}, 100), nil
	l.Step(fakes.Context(t), time.Unix(1000, 0))
	if len(d.did) != ticksPerStep {
		t.Errorf("%d ticks in one step, want %d", len(d.did), ticksPerStep)
	}
}

// Only the leader checks regularly whether journal entries may expire.
func TestLeaderCutsHistory(t *testing.T) {
	r, d := fakes.NewRaft(), &fakeDuties{}
	self, beginning := roster.Member{ID: "a"}, uint64(0)
	l := NewTermLoop(TermLoopConfig{
		Clock: fakes.SetClock{}, LogTime: fakes.NoLogTime, Raft: r, Duties: d, Self: self, Logger: hclog.NewNullLogger(),
		HistoryPeriod: time.Minute,
		Announced:     func(string) (roster.Member, bool) { return self, true },
		Applied:       func() (uint64, uint64) { return 1, 5 },
		Covered:       func() bool { return true },
		Expirable: func(int64) (format.Beginning, bool, error) {
			beginning++
			return format.Beginning{Sequence: beginning}, beginning > 1, nil
		},
	})
	now := time.Unix(1000, 0)
	for range 5 {
		l.Step(fakes.Context(t), now)
		now = now.Add(30 * time.Second)
	}
	if got := fmt.Sprint(d.did); got != "[marker 5 expire 2 expire 3]" {
		t.Errorf("the leader did %s", got)
	}
	r.With(func(r *fakes.Raft) { r.Role = raft.Follower })
	if l.Step(fakes.Context(t), now.Add(time.Hour)); beginning != 3 {
		t.Error("a follower looks for what may go")
	}
}

func TestTermLoopMarksWhenElected(t *testing.T) {
	r, d := fakes.NewRaft(), &fakeDuties{done: make(chan string, 10)}
	r.With(func(r *fakes.Raft) { r.Role = raft.Follower })
	elected := make(chan bool, 1)
	self := roster.Member{ID: "a"}
	l := NewTermLoop(TermLoopConfig{
		Clock: fakes.SetClock{}, LogTime: fakes.NoLogTime,
		Raft: r, Duties: d, Self: self, Logger: hclog.NewNullLogger(), Elected: elected, Tick: time.Hour,
		Announced: func(string) (roster.Member, bool) { return self, true },
		Applied:   func() (uint64, uint64) { return 1, 5 },
		Covered:   func() bool { return true },
	})
	ctx, cancel := context.WithCancel(fakes.Context(t))
	var loop sync.WaitGroup
	defer loop.Wait()
	defer cancel()
	loop.Go(func() { l.Run(ctx) })
	r.With(func(r *fakes.Raft) { r.Role = raft.Leader })
	elected <- true
	if err := l.Marked(ctx, 5); err != nil {
		t.Fatal(err)
	}
	if got := fakes.Receive(t, "the marker", d.done); got != "marker 5" {
		t.Errorf("the leader did %s first", got)
	}
	gone, stop := context.WithCancel(ctx)
	stop()
	if err := l.Marked(gone, 6); !errors.Is(err, context.Canceled) {
		t.Errorf("waiting for a term that is not marked ended with %v", err)
	}
}
