package index

import (
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/ballastdb/ballast/internal/vfs"
)

// addRuns fills so many tails, and lets the background work come to rest after each.
func (m *model) addRuns(t *testing.T, count int) {
	for range count {
		for range m.x.tailKeys {
			m.append(t, []pair{{id: uint16(len(m.h.entries) + 1)}})
		}
		synctest.Wait()
	}
}

func (m *model) wantFiles(t *testing.T, want int) {
	t.Helper()
	synctest.Wait()
	names, err := m.fsys.ReadDir("/index")
	must(t, err)
	if len(names) != want {
		t.Fatalf("the index has the files %v, want %d", names, want)
	}
}

// All members merge at the same entry, and a merge may copy the whole index.
func TestAMergeWaitsForRoom(t *testing.T) {
	for name, granted := range map[string]int64{"no room at first": 0, "the disk fills meanwhile": 10} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var grants atomic.Int64
				var largest atomic.Uint64
				grants.Store(granted)
				m := &model{fsys: vfs.NewMem(), roomFor: func(bytes uint64) error {
					largest.Store(max(largest.Load(), bytes))
					if grants.Add(-1) < 0 {
						return errors.New("no room")
					}
					return nil
				}}
				m.open(t)
				defer m.close(t)
				m.addRuns(t, fanIn)
				m.wantFiles(t, fanIn)
				m.check(t)

				grants.Store(1 << 20)
				m.addRuns(t, 1)
				m.wantFiles(t, 2)
				m.check(t)
				if size := uint64(len(m.x.runs[0].data)); largest.Load() != size {
					t.Errorf("the merge asked for %d bytes, and wrote %d", largest.Load(), size)
				}
			})
		})
	}
}

func TestSmallRunsAreMergedDuringALargeMerge(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var begun atomic.Bool
		step := make(chan struct{})
		m := &model{fsys: vfs.NewMem()}
		m.roomFor = func(uint64) error { // lets the large merge take one step at a time
			m.x.mu.Lock()
			merging := slices.DeleteFunc(slices.Clone(m.x.runs), func(r *run) bool { return !r.merging })
			m.x.mu.Unlock()
			if len(merging) == fanIn && m.x.size(merging[0]) == 1 {
				begun.Store(true)
				<-step
			}
			return nil
		}
		m.open(t)
		defer m.close(t)
		defer close(step)
		for !begun.Load() {
			m.addRuns(t, 1)
		}
		for range 2 * fanIn {
			m.addRuns(t, 1)
			step <- struct{}{}
		}
		synctest.Wait()
		m.x.mu.Lock()
		runs := len(m.x.runs)
		m.x.mu.Unlock()
		if runs > 2*fanIn {
			t.Errorf("there are %d runs during the merge", runs)
		}
		m.check(t)
	})
}
