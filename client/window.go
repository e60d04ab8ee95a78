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
// Only the leader's reports limit the window. Latency alone could be that of a disk or a network.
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
// for delay at the leader. The new size would have kept that delay at its target. Without a delay,
// the window grows until it is no limit.
func (w *window) answered(load int, took, delay time.Duration, callsWait bool) {
	switch {
	case delay > 0:
		share := float64(max(took-delay, 0)+overload.TargetDelay) / float64(max(took, delay))
		w.size = minWindow + int(float64(load)*share)
	case !w.isLimited():
	case callsWait:
		w.size = minWindow + max(w.size, load+load/2)
	default:
		w.size += w.size / 4
	}
	if w.size > maxRequests*packOperations {
		w.size = 0
	}
}

// halve adjusts the window after a request that was sent at this load was shed or timed out.
func (w *window) halve(load int) {
	if size := minWindow + load/2; !w.isLimited() || size < w.size {
		w.size = size
	}
}
