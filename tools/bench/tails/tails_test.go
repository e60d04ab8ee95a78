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
