package fsm

import (
	"errors"
	"runtime"
	"sync"
	"testing"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/page"
	"github.com/ballastdb/ballast/internal/vfs"
)

// All parts run at once and never finish. A writer still gets the lock, and its change ends them.
func TestCrewLetsAWriterIn(t *testing.T) {
	var mu sync.RWMutex
	var unusable error
	c := crew{size: 4, alive: func() error { return nil }, access: mu.RLocker(), usable: func() error { return unusable }}
	var begun, writer sync.WaitGroup
	begun.Add(c.size)
	writer.Go(func() {
		begun.Wait()
		mu.Lock()
		defer mu.Unlock()
		unusable = ErrOvertaken
	})
	mu.RLock()
	err := c.do(100, func(_ int, yield page.YieldFunc) (err error) {
		begun.Done() // panics if a part begins after the failure
		for err == nil {
			if unusable != nil {
				t.Error("a part goes on after the change")
			}
			err = yield()
		}
		return err
	})
	mu.RUnlock()
	writer.Wait()
	if !errors.Is(err, ErrOvertaken) {
		t.Errorf("the work ends with %v", err)
	}
}

func TestStateLoadedByManyKnowsAllAccountsAndIDs(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(4))
	s := newScript(1)
	opened := make([][]format.Operation, 40)
	for i := range opened {
		for range 1000 {
			opened[i] = append(opened[i], s.openAccount())
		}
		s.operations(opened[i]...)
	}
	open := func() *FSM { // with the small segments of openOn, the journal would take most of the time
		f, err := Open(Config{Dir: "/", FS: vfs.NewMem(), SegmentBytes: 1 << 20, Fatal: func(err error) { t.Error(err) }})
		must(t, err)
		t.Cleanup(func() { must(t, f.Close()) })
		return f
	}
	want, f := open(), open()
	want.ApplyBatch(s.logs)
	must(t, install(f, persist(t, want)))

	s.logs = nil
	for _, ops := range opened {
		s.operations(ops...)
		for i := range ops {
			ops[i] = format.Operation{Kind: format.KindCredit, Credit: ops[i].Credit, Amount: 1}
		}
		s.operations(ops...)
	}
	for i, response := range f.ApplyBatch(s.logs) {
		results := response.(*Response).Results
		for j := range 1000 {
			if r := results[j]; r.Code != format.CodeApplied || r.Replayed != (i%2 == 0) {
				t.Fatalf("operation %d of proposal %d: %+v", j, i, r)
			}
		}
	}

	atStart := f.crewSize()
	f.Started()
	if atStart != 4 || f.crewSize() != 2 {
		t.Errorf("of 4 processors, a start uses %d and a running member %d", atStart, f.crewSize())
	}
}
