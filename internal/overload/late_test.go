package overload

import (
	"testing"
	"time"
)

func TestTheMarginIgnoresAStallAndWidensAfterAMiss(t *testing.T) {
	var l Latency
	now := time.Now()
	want := func(when string, margin time.Duration) {
		t.Helper()
		began := now.Add(-time.Hour)
		if l.IsLate(began, now.Add(margin), now) || !l.IsLate(began, now.Add(margin-1), now) {
			t.Errorf("%s, the margin is not %v", when, margin)
		}
	}
	for _, took := range []time.Duration{time.Second, time.Minute} {
		now = now.Add(took)
		l.Observe(now.Add(-took), now)
		l.Observe(now.Add(-took), now) // a second request in flight
	}
	want("after a stall", 2*time.Second)
	l.Missed(now)
	want("after a miss", 6*time.Second)
	now = now.Add(wideMarginFor)
	want("long after a miss", 2*time.Second)
	l.Missed(now)
	l.Drained()
	want("once the queue was empty", 2*time.Second)
	if l.IsLate(now, now.Add(time.Millisecond), now) {
		t.Error("a request that has not waited is late")
	}
}
