package marks

import (
	"maps"
	"testing"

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
