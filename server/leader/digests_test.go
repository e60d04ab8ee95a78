package leader

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/server/gate"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

// fakeCheckpoints has the checkpoints of all members. A missing member does not answer.
type fakeCheckpoints struct {
	mu    sync.Mutex
	told  reports
	asked int
}

func (f *fakeCheckpoints) set(text string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.told = toldIn(text)
}

func (f *fakeCheckpoints) questions() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.asked
}

func (f *fakeCheckpoints) Checkpoints(_ context.Context, id raft.ServerID, _ raft.ServerAddress) ([]fsm.Checkpoint, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.asked++
	list, ok := f.told[id]
	if !ok {
		return nil, errors.New("does not answer")
	}
	return list, nil
}

func (f *fakeCheckpoints) own() []fsm.Checkpoint {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.told["a"]
}

// compareRig runs the comparer of member a until the test ends.
type compareRig struct {
	*fakeCheckpoints
	comparer  *Comparer
	gate      *gate.Gate
	condemned chan Verdict
	agreed    chan uint64
}

func newCompareRig() *compareRig {
	r := fakes.NewRaft()
	r.Configuration.Servers = []raft.Server{fakes.Voter("a"), fakes.Voter("b"), fakes.Voter("c")}
	rig := &compareRig{
		fakeCheckpoints: &fakeCheckpoints{}, gate: &gate.Gate{}, condemned: make(chan Verdict, 8), agreed: make(chan uint64, 1024),
	}
	rig.comparer = NewComparer(ComparerConfig{
		Raft: r, LocalID: "a", Own: rig.own, Members: rig, Gate: rig.gate, Logger: hclog.NewNullLogger(), Period: time.Millisecond,
		Condemn: func(v Verdict) { rig.condemned <- v }, Agreed: func(index uint64) { rig.agreed <- index },
	})
	return rig
}

func startComparer(t *testing.T) *compareRig {
	t.Helper()
	rig := newCompareRig()
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { rig.comparer.Run(ctx) })
	t.Cleanup(func() { cancel(); running.Wait() })
	return rig
}

// TestOutvotedMemberCondemnsItself: it does so as soon as a majority has another digest, and not
// before.
//
// Guard "digest-majority". Without it, a member with a wrong state goes on serving it.
func TestOutvotedMemberCondemnsItself(t *testing.T) {
	rig := startComparer(t)
	rig.set("a:1x b:1x c:1x")
	if index := fakes.Receive(t, "agreement", rig.agreed); index != 1 {
		t.Errorf("agreed at %d", index)
	}
	rig.set("a:2y,1x b:1x c:1x")
	before := rig.questions()
	fakes.Eventually(t, "members are asked again", func() bool { return rig.questions() > before+4 })
	if len(rig.condemned) > 0 {
		t.Fatal("condemned without a majority")
	}
	rig.set("a:2y,1x b:2x,1x c:2x,1x")
	v := fakes.Receive(t, "condemnation", rig.condemned)
	if v.Index != 2 || v.LastAgreed != 1 {
		t.Errorf("condemned at %d, agreed at %d", v.Index, v.LastAgreed)
	}
}

// TestAgreedCheckpointIsNotAskedForAgain: members are asked about a checkpoint until all answers
// agree.
func TestAgreedCheckpointIsNotAskedForAgain(t *testing.T) {
	rig := newCompareRig()
	for i, round := range []struct {
		told      string
		questions int
	}{
		{"b:1x c:1x", 0}, {"a:1x", 2}, {"a:1x b:1x c:1y", 2}, {"a:1x b:1x c:1x", 2}, {"a:1x b:1x c:1x", 0}, {"a:2x,1x b:2x c:2x", 2},
	} {
		rig.set(round.told)
		before := rig.asked
		rig.comparer.compareOnce(fakes.Context(t))
		if got := rig.asked - before; got != round.questions {
			t.Errorf("round %d: %d questions, want %d", i, got, round.questions)
		}
	}
}

// TestWithoutMajorityWritesStop: they resume when there is a majority.
func TestWithoutMajorityWritesStop(t *testing.T) {
	rig := startComparer(t)
	rig.set("a:1x b:1y")
	fakes.Eventually(t, "writes stop", func() bool { return rig.gate.PassWrite() != nil })
	if f := rig.gate.PassWrite(); !strings.Contains(f.Message, "do not wipe data") || f.Code != codes.Unavailable {
		t.Errorf("the refusal does not help: %v", f)
	}
	if rig.gate.Pass() != nil {
		t.Error("reads stop too")
	}
	if v := rig.comparer.Last(); v.Judgement != NoMajority {
		t.Errorf("the status says %v", v)
	}
	rig.set("a:1x b:1y c:1x")
	fakes.Eventually(t, "writes go on", func() bool { return rig.gate.PassWrite() == nil })
	if notes := rig.comparer.Conditions(); len(notes) != 1 || !strings.Contains(notes[0].What, "the state of b differs") {
		t.Errorf("the status says %q", notes)
	}
	rig.set("a:1x b:1x c:1x")
	fakes.Eventually(t, "nothing is left to say", func() bool { return len(rig.comparer.Conditions()) == 0 })
	if len(rig.condemned) > 0 {
		t.Error("this member was condemned")
	}
}
