package tails

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/ballastdb/ballast/tools/bench/driver"
)

func TestSnapshotsAreMarkedInTheirSeconds(t *testing.T) {
	s := &stretch{load: &driver.Load{Began: time.UnixMilli(0)}, length: 5 * time.Second, snapshots: map[int]bool{}}
	s.markSnapshot(time.UnixMilli(-100), time.Second)
	s.markSnapshot(time.UnixMilli(2500), time.Second)
	s.markSnapshot(time.UnixMilli(9000), 4500*time.Millisecond)
	if got := slices.Sorted(maps.Keys(s.snapshots)); !slices.Equal(got, []int{1, 2, 4}) {
		t.Errorf("seconds %v, want 1, 2 and 4", got)
	}
}

func TestWaitingIsOfTheChosenSeconds(t *testing.T) {
	q := runQueues{
		{7: {RunningNanoseconds: 50}},
		{7: {RunningNanoseconds: 59, WaitingNanoseconds: 1}},
		{7: {RunningNanoseconds: 60, WaitingNanoseconds: 2}, 8: {WaitingNanoseconds: 2}},
	}
	if got := q.waiting(func(second int) bool { return second == 1 }); got != 75 {
		t.Errorf("%v %%, want 75", got)
	}
}

func TestOnlyWhatIsUnusualExplainsASecond(t *testing.T) {
	var seconds timeline
	for _, c := range []struct{ collections, slow, faults float64 }{{0, 0, 0}, {0, 0, 3000}, {1, 0, 6000}, {1, 2, 16000}, {1, 2, 19000}} {
		now := totals{pageFaults: c.faults, stolenTime: c.slow / 200}
		now.addMember(map[string]float64{
			`ballast_raft_state{state="leader"}`: 1, "go_gc_duration_seconds_count": c.collections, "go_memstats_alloc_bytes_total": c.collections,
			"ballast_log_write_seconds_count": c.faults + c.slow, fastWrites: c.faults,
			`ballast_background_slices_total{work="scrub"}`: c.faults, `ballast_background_slices_total{work="indexing"}`: c.slow,
		})
		seconds = append(seconds, now)
	}
	for i, want := range [][]string{nil, {leaderCollects}, {slowSync, pageFaults, "the job indexing", "the job scrub"}, nil, nil} {
		if got := seconds.causes(i); !slices.Equal(got, want) {
			t.Errorf("second %d: %q, want %q", i, got, want)
		}
	}
}
