package marks

import (
	"errors"
	"fmt"
	"maps"
	"testing"
	"time"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/pace"
)

// The test is not parallel, because slices are counted for the whole process.
func TestUrgentSnapshotRunsWithoutSlices(t *testing.T) {
	m := alone(t)
	slices := func(copyLimit uint64, id string) uint64 {
		m.machine.LimitCopies(copyLimit)
		mark, err := m.machine.PinExact()
		must(t, err)
		must(t, m.apply(format.Operation{Kind: format.KindCredit, ID: []byte(id), Credit: account(0), Amount: 1}))
		before := maps.Collect(pace.SlicesBegun())["snapshot"]
		must(t, m.snapshotter.take(t.Context(), mark, &request{}))
		return maps.Collect(pace.SlicesBegun())["snapshot"] - before
	}
	if n := slices(1<<30, "first"); n == 0 {
		t.Error("a snapshot with room for copies has no slices")
	}
	if n := slices(1, "second"); n > 0 {
		t.Errorf("an urgent snapshot has %d slices", n)
	}
}

// Nobody reads the marks, as if the disk had stalled.
func TestSnapshotsThatStallAreCountedWithTheirDelay(t *testing.T) {
	m := alone(t)
	m.machine.LimitCopies(1)
	for i := range 2 {
		mark, err := m.machine.PinExact()
		must(t, err)
		for n := range 2 {
			must(t, m.apply(format.Operation{Kind: format.KindCredit, ID: fmt.Append(nil, i, n), Credit: account(n), Amount: 1}))
		}
		if err := m.snapshotter.take(t.Context(), mark, &request{}); !errors.Is(err, fsm.ErrTooSlow) {
			t.Fatalf("the snapshot ended with %v", err)
		}
	}
	if s := m.snapshotter.Status(); s.FailedInARow != 2 || !errors.Is(s.Cause, fsm.ErrTooSlow) || s.Delay < 2*time.Second {
		t.Errorf("%+v", s)
	}
}
