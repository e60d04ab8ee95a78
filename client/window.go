package client

import (
	"math"
	"time"

	"github.com/ballastdb/ballast/internal/overload"
)

// minWindow is the smallest window. Each answer also adds it to the window, so that the windows of
// all clients tend to the same size.
const minWindow = 32

// window limits the operations that a lane has in flight while the leader has a backlog. The other
// calls wait in the client, where they cost the leader nothing and have a certain outcome.
//
// Only the leader's reports shrink the window. Latency alone could be that of a disk or a network.
type window struct {
	size int // 0: no limit
	used int
}

func (w *window) isLimited() bool { return w.size > 0 }

// room returns how many more operations may be sent. It holds back a small rest, because requests
// would otherwise become ever smaller.
func (w *window) room() int {
	if !w.isLimited() {
		return math.MaxInt
	}
	if room := w.size - w.used; room >= w.size/8 {
		return room
	}
	return 0
}

// answered adjusts the window after an answer. load was in flight with the request, which waited
// for delay in the leader's queue. The new size would have kept that delay at its target.
func (w *window) answered(load int, took, delay time.Duration, callsWait bool) {
	service := max(took-delay, time.Millisecond)
	target := max(overload.TargetDelay, service/2)
	switch {
	case delay == 0 && !callsWait:
		w.size = 0
	case delay > target || w.isLimited():
		w.size = minWindow + int(float64(load)*min(2, float64(service+target)/float64(service+delay)))
	}
}

// shed adjusts the window after the leader has shed a request that was sent at this load.
func (w *window) shed(load int) {
	if size := minWindow + load/2; !w.isLimited() || size < w.size {
		w.size = size
	}
}
