package marks

import (
	"errors"
	"path"
	"testing"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/page"
	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/snapshots"
)

// No mark comes here, as in a cluster without a majority.
func TestDamagedSnapshotIsReplacedWithoutAMark(t *testing.T) {
	m := alone(t)
	_, err := m.cadence.Take(t.Context(), 0)
	must(t, err)
	names, err := m.disk.ReadDir(keptDir)
	must(t, err)
	for _, name := range names {
		must(t, m.disk.Remove(path.Join(keptDir, name)))
	}
	for scrub, more := m.store.Scrub(), true; more; {
		_, more, _ = scrub.Next(t.Context())
	}
	m.store.NoteDamage()
	for m.store.DamagedIndex() != 0 {
		must(t, wait.For(t.Context(), settlingTick))
	}
	report, err := snapshots.Check(m.disk, keptDir, true)
	if err != nil || report.Checked == 0 || len(report.Damage) > 0 {
		t.Fatalf("%+v, %v", report, err)
	}
}

func TestRoomIsCheckedForAllUnsavedChanges(t *testing.T) {
	m := alone(t)
	var asked []uint64
	full := errors.New("the disk is full")
	m.snapshotter.cfg.Room = func(bytes uint64) error {
		asked = append(asked, bytes)
		return full
	}
	take := func() {
		if _, err := m.cadence.Take(t.Context(), 0); !errors.Is(err, full) {
			t.Fatalf("expected %v, found %v", full, err)
		}
	}
	take()
	full = nil
	take()
	must(t, m.apply(format.Operation{Kind: format.KindCredit, ID: []byte("x"), Credit: account(1), Amount: 1}))
	take()
	if asked[0] < 10*page.Size/compression || asked[1] < asked[0] || asked[2] == 0 || asked[2] >= asked[0] {
		t.Errorf("room was asked for %v bytes: expected all accounts twice, and then a few pages", asked)
	}
}

func TestFailuresInARowEndWithASuccess(t *testing.T) {
	m := alone(t)
	full := errors.New("the disk is full")
	for _, step := range []struct {
		room   error
		inARow uint64
		cause  error
	}{{full, 1, full}, {fsm.ErrPaused, 1, full}, {full, 2, full}, {nil, 0, nil}} {
		m.snapshotter.cfg.Room = func(uint64) error { return step.room }
		if _, err := m.cadence.Take(t.Context(), 0); !errors.Is(err, step.room) {
			t.Fatalf("expected %v, found %v", step.room, err)
		}
		if s := m.snapshotter.Status(); s.FailedInARow != step.inARow || !errors.Is(s.Cause, step.cause) {
			t.Errorf("after %v: %d failures in a row, because of %v", step.room, s.FailedInARow, s.Cause)
		}
	}
}
