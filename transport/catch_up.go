package transport

import (
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// A member that catches up from the log shares the leader's link with the appends that callers wait
// for. So it gets one append at a time, of a size that the link carries quickly. Callers' writes
// then never queue behind more than that. On a fast link, the size soon reaches MaxAppendBytes.

const (
	// minWindow is the size of the first append, and of the smallest.
	minWindow = 16 << 10
	// windowTime is how long an append may take, besides twice the time of a small one.
	windowTime = 100 * time.Millisecond
	// windowGain is how much faster than the log grows a member is sent entries, at least.
	windowGain = 2
	// distantGain is the most that a window or a burst grows in one step on a distant link.
	distantGain = 16
	// timedHeartbeats is how many heartbeats the round trip is taken from. A route can get longer.
	timedHeartbeats = 32
)

// window sizes the appends for one member that catches up. In a pipeline, it only bounds the
// entries that the transport adds.
type window struct {
	mu   sync.Mutex
	size int
	// heartbeats has the times of the latest heartbeats.
	heartbeats []time.Duration
	// fastest is the shortest of those times, and small is the time of the last append that could
	// not be shortened. Distance and a slow disk take that time whatever the size.
	fastest, small time.Duration
	// behind means that an append was shortened or interrupted since raft last asked for a
	// pipeline.
	behind bool
}

// bytes returns the size of the next append.
func (w *window) bytes() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return max(w.size, minWindow)
}

// shorten reduces an append to the window, but leaves it one entry.
func (w *window) shorten(r *raft.AppendEntriesRequest) {
	w.mu.Lock()
	defer w.mu.Unlock()
	bytes := 0
	for i, entry := range r.Entries {
		bytes += entryBytes(entry)
		if i > 0 && bytes > max(w.size, minWindow) {
			r.Entries, w.behind = r.Entries[:i], true
			return
		}
	}
}

// adapt sizes the next append after one that took so long, while the log grew by so many bytes.
func (w *window) adapt(entries, bytes int, took time.Duration, grown int) {
	if entries == 0 { // such an append does not wait for the disk
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if entries == 1 || bytes <= minWindow || took < w.small {
		w.small = took
	}
	allowed := windowTime + 2*max(w.fastest, w.small)
	// A burst can pass faster than the link's lasting rate, so the size grows in steps.
	w.size = max(bytesWithin(allowed, bytes, took, 2*max(w.size, bytes, minWindow)), windowGain*grown)
	w.size = max(w.size, distantStep(bytes, took, w.fastest))
}

// distantStep returns how many bytes a distant link carries in burstTime, judged by the time that a
// transfer took beyond the round trip. Each step costs a round trip, so doubling would take
// seconds. For a near link, it returns 0.
func distantStep(bytes int, took, roundTrip time.Duration) int {
	if roundTrip <= burstTime {
		return 0
	}
	return bytesWithin(burstTime, bytes, took-roundTrip, distantGain*bytes)
}

// bytesWithin scales the bytes of a transfer to the allowed time. It returns at most limit.
func bytesWithin(allowed time.Duration, bytes int, took time.Duration, limit int) int {
	return int(min(float64(bytes)*allowed.Seconds()/max(took, time.Microsecond).Seconds(), float64(limit)))
}

// roundTrip returns the time of the fastest recent heartbeat, or 0.
func (w *window) roundTrip() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.fastest
}

func (w *window) noteHeartbeat(took time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.heartbeats) == timedHeartbeats {
		w.heartbeats = slices.Delete(w.heartbeats, 0, 1)
	}
	w.heartbeats = append(w.heartbeats, took)
	w.fastest = slices.Min(w.heartbeats)
}

// restart follows an append that failed or waited for a connection. Raft's round ends where the log
// ended before that wait, so only the next round shows how much the member lacks.
func (w *window) restart() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.size, w.behind = 0, true
}

// reset returns to the smallest size, because the link may have changed.
func (w *window) reset() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.size = 0
}

// caughtUp reports whether raft's last round of appends fitted the window, and starts the next.
func (w *window) caughtUp() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.behind {
		w.behind = false
		return false
	}
	return true
}

// logGrowth counts the bytes of the entries that this member sends for the first time.
type logGrowth struct {
	mu         sync.Mutex
	term, last uint64
	bytes      int
}

func (g *logGrowth) note(r *raft.AppendEntriesRequest) {
	if len(r.Entries) == 0 {
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if r.Term > g.term {
		g.term, g.last = r.Term, 0
	}
	for _, entry := range r.Entries {
		if entry.Index > g.last {
			g.last = entry.Index
			g.bytes += entryBytes(entry)
		}
	}
}

func (g *logGrowth) read() int {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.bytes
}

// catchesUp reports whether an append begins with a committed entry.
func catchesUp(r *raft.AppendEntriesRequest) bool {
	return len(r.Entries) > 0 && r.Entries[0].Index <= r.LeaderCommitIndex
}
