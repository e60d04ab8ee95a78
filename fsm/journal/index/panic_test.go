package index

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/internal/panics"
	"github.com/ballastdb/ballast/internal/vfs"
)

func TestAPanicInAMergeLeavesTheRunsAsTheyWere(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var asked atomic.Int64
		var repaired atomic.Bool
		m := &model{fsys: vfs.NewMem(), panics: panics.NewRecorder(hclog.NewNullLogger(), nil), roomFor: func(uint64) error {
			if !repaired.Load() && asked.Add(1)%3 == 0 { // the file has been begun
				panic("a bug")
			}
			return nil
		}}
		m.open(t)
		defer m.close(t)
		m.addRuns(t, fanIn)
		time.Sleep(3*panics.Pause + time.Second)
		if n := m.panics.Summary().Count; n != 4 {
			t.Errorf("%d panics, want one after each pause", n)
		}
		m.wantFiles(t, fanIn)
		m.check(t)

		repaired.Store(true)
		time.Sleep(panics.Pause)
		m.wantFiles(t, 1)
		m.check(t)
	})
}

func TestEntriesWhoseKeysPanicAreUnknown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var repaired atomic.Bool
		m := &model{fsys: vfs.NewMem(), panics: panics.NewRecorder(hclog.NewNullLogger(), nil)}
		m.keys = func(seed uint64, b []byte) (int, uint64, uint64) {
			size, id, reference := keys(seed, b)
			if id == key(seed, 2) && !repaired.Load() {
				panic("a bug")
			}
			return size, id, reference
		}
		m.open(t)
		defer m.close(t)
		m.append(t, []pair{{id: 1}, {id: 2}, {id: 3}})
		m.append(t, []pair{{id: 4}})
		synctest.Wait()
		unknown := m.x.IDs(nil).Unknown
		if !m.x.Behind() || m.x.Has(4) || m.x.Err() == nil || len(unknown) != 1 || unknown[0] != (Range{0, 3}) {
			t.Fatalf("behind: %v, error: %v, unknown: %v", m.x.Behind(), m.x.Err(), unknown)
		}
		repaired.Store(true)
		m.check(t)
	})
}
