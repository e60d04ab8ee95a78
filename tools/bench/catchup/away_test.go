package catchup

import (
	"testing"
	"time"
)

// TestBeyondLogMeansThatItIsCut: a member that comes back once beyondLog has returned finds no log
// to go on with at any other.
func TestBeyondLogMeansThatItIsCut(t *testing.T) {
	if testing.Short() {
		t.Skip("-short: it runs a cluster of real processes; make test and CI run it")
	}
	ctx := t.Context()
	r := &rig{Options: Options{Accounts: 100, Smoke: true}, dir: t.TempDir(), report: &Report{}, began: time.Now()}
	defer func() {
		if err := r.close(); err != nil {
			t.Error(err)
		}
	}()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	must(r.form(ctx, shape{voters: 3}))
	must(r.shortLog(ctx))
	leader, err := r.leader(ctx)
	must(err)
	away := r.others(leader)[0]
	must(r.cut(away))
	must(r.credit(ctx, r.some(r.Accounts)))
	index, err := r.askSnapshot(ctx)
	must(err)
	must(r.beyondLog(ctx, index, away))
	left, err := away.Status(ctx)
	must(err)
	for _, m := range r.others(away) {
		s, err := m.Status(ctx)
		must(err)
		if first := s.GetLog().GetFirstIndex(); first <= left.LastLogIndex+1 {
			t.Errorf("%s has its log from %d on, and %s, which is away, goes on at %d", m.Name, first, away.Name, left.LastLogIndex+1)
		}
	}
}
