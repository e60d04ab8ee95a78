package fsm

import (
	"slices"
	"testing"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/vfs"
)

func TestResultsAreReusedOnlyAfterAllAreReleased(t *testing.T) {
	s, f := newScript(1), openOn(t, vfs.NewMem())
	f.ApplyBatch(s.logs)
	twoCredits := func() *Response {
		credit := format.Operation{Kind: format.KindCredit, Credit: s.account(), Amount: 1}
		s.operations(credit, credit)
		return f.Apply(s.logs[len(s.logs)-1]).(*Response)
	}
	reused := false
	for range 100 { // a pool may drop what it gets
		r := twoCredits()
		want := slices.Clone(r.Results)
		r.Release(1)
		twoCredits()
		if !slices.Equal(r.Results, want) {
			t.Fatalf("results in use became %+v", r.Results)
		}
		r.Release(1)
		reused = &twoCredits().Results[0] == &r.Results[0] || reused
	}
	if !reused {
		t.Error("released results are never reused")
	}
}
