package client

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/testing/long"
)

// A single call goes at once. Many callers share a few requests. Nothing waits while no request is
// in flight.
func TestCallsGatherInBulk(t *testing.T) {
	long.Sweep(t)
	rapid.Check(t, func(t *rapid.T) {
		l := newLane("", nil, nil, nil)
		var flight []*request // oldest first
		settle := func() {
			for range flight[0].calls {
				l.enqueue(&call{count: 1, expires: time.Now().Add(time.Hour)})
			}
			l.land(flight[0])
			flight = flight[1:]
		}
		send := func() {
			for l.due() {
				r, size := l.pack(time.Now())
				l.launch(r, size)
				flight = append(flight, r)
			}
			if len(flight) == 0 {
				t.Fatal("calls wait while nothing is in flight")
			}
		}
		callers := rapid.IntRange(1, 1000).Draw(t, "callers")
		for range callers { // arriving one by one
			l.enqueue(&call{count: 1, expires: time.Now().Add(time.Hour)})
			send()
		}
		for range 200 {
			settle()
			send()
		}
		if len(flight) > maxPartialRequests {
			t.Errorf("%d callers are in %d requests, expected at most %d", callers, len(flight), maxPartialRequests)
		}
	})
}

// A request waits as long as more calls arrive, but not for other work of the process. If there is
// such work, this request and the next ones go at once.
func TestNoRequestWaitsForABusyProcess(t *testing.T) {
	yields := func(takes time.Duration) (times int, noDelay bool) {
		l := newLane("", nil, nil, nil)
		l.lastBatchSize = 2
		l.enqueue(&call{count: 1, expires: time.Now().Add(time.Hour)})
		l.yield = func() {
			if times++; times <= 3 {
				l.enqueue(&call{count: 1, expires: time.Now().Add(time.Hour)})
			}
			time.Sleep(takes) // other work
		}
		l.mu.Lock()
		defer l.mu.Unlock()
		l.gather()
		if takes > 0 {
			l.gather()
		}
		return times, !l.noDelayUntil.IsZero()
	}
	if n, noDelay := yields(0); n != 4 && !noDelay { // other work may delay this test's own process, too
		t.Errorf("others ran %d times while three more calls came, want 4", n)
	}
	if n, _ := yields(2 * gatherFor); n != 1 {
		t.Errorf("requests waited %d times for a process that is busy, want once", n)
	}
}

// Every waiting call is packed once, within the bounds. Only a call with a very different deadline
// is overtaken. Calls whose callers left are dropped, and calls marked alone are sent alone.
func TestPackTakesAllInOrderWithinBounds(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		now := time.Unix(1_700_000_000, 0)
		l := newLane("", nil, nil, nil)
		var want []*call
		for range rapid.IntRange(0, 60).Draw(t, "calls") {
			c := &call{
				operations: make([]byte, rapid.SampledFrom([]int{60, 1000, packBytes / 2, packBytes, maxSubmitBytes}).Draw(t, "bytes")),
				count:      rapid.SampledFrom([]int{1, 2, packOperations, limits.Batch}).Draw(t, "count"),
				alone:      rapid.IntRange(0, 9).Draw(t, "alone") == 0,
				expires:    now.Add(time.Duration(rapid.IntRange(1, 5000).Draw(t, "ms")) * time.Millisecond),
				done:       make(chan answer, 1),
			}
			l.queue = append(l.queue, c)
			if rapid.IntRange(0, 9).Draw(t, "left") == 0 {
				l.leave(c, nil)
				continue
			}
			want = append(want, c)
		}
		for {
			r, size := l.pack(now)
			if r == nil {
				break
			}
			checkRequest(t, r, size, now)
			for _, c := range r.calls {
				i := slices.Index(want, c)
				if i < 0 {
					t.Fatal("a call was packed twice, or after its caller left")
				}
				if slices.ContainsFunc(want[:i], func(older *call) bool { return c == r.calls[0] || l.sharesTimeout(r, older, now) }) {
					t.Fatal("a call is out of order")
				}
				want = slices.Delete(want, i, i+1)
			}
		}
		if len(want) != 0 || len(l.queue) != 0 {
			t.Fatalf("%d calls were not packed, and %d still wait", len(want), len(l.queue))
		}
	})
}

func checkRequest(t *rapid.T, r *request, size int, now time.Time) {
	bytes, count := 0, 0
	shortest, longest := time.Hour, time.Duration(0)
	for _, c := range r.calls {
		if c.alone && r.shared() {
			t.Fatal("a call that must be alone is not")
		}
		if c.state != callSent {
			t.Fatal("packed but not marked as sent")
		}
		bytes += len(c.operations)
		count += c.count
		shortest, longest = min(shortest, c.expires.Sub(now)), max(longest, c.expires.Sub(now))
	}
	if bytes != size || count != r.count || r.expires.Sub(now) != shortest {
		t.Fatalf("request says %d bytes, %d operations, %v left; has %d, %d, %v", size, r.count, r.expires.Sub(now), bytes, count, shortest)
	}
	if r.shared() && (bytes > packBytes || count > packOperations || longest > 2*shortest) {
		t.Fatalf("shared: %d bytes, %d operations, %v to %v left", bytes, count, shortest, longest)
	}
}
