package transport

import (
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
)

// window sizes the appends for one member that catches up.
type window struct {
	mu   sync.Mutex
	size int
	// roundTrip is the time of the fastest heartbeat, and small that of the last append of at most
	// minWindow. Distance and a slow disk take that time whatever the size.
	roundTrip, small time.Duration
	// shortened means that an append was shortened since raft last asked for a pipeline.
	shortened bool
}

// shorten reduces an append to the window, but leaves it one entry.
func (w *window) shorten(r *raft.AppendEntriesRequest) {
	w.mu.Lock()
	defer w.mu.Unlock()
	bytes := 0
	for i, entry := range r.Entries {
		bytes += entryBytes(entry)
		if i > 0 && bytes > max(w.size, minWindow) {
			r.Entries, w.shortened = r.Entries[:i], true
			return
		}
	}
}

// adapt sizes the next append after one that took so long, while the log grew by so many bytes.
func (w *window) adapt(bytes int, took time.Duration, grown int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if bytes <= minWindow || took < w.small { // the small one may have waited for the connection
		w.small = took
	}
	allowed := windowTime + 2*max(w.roundTrip, w.small)
	// A burst can pass faster than the link's lasting rate, so the size grows in steps.
	fitting := min(float64(bytes)*allowed.Seconds()/max(took, time.Microsecond).Seconds(), float64(2*max(w.size, bytes, minWindow)))
	w.size = max(int(fitting), windowGain*grown)
}

func (w *window) noteHeartbeat(took time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.roundTrip == 0 || took < w.roundTrip {
		w.roundTrip = took
	}
}

// caughtUp reports whether raft's last round of appends fitted the window, and starts the next.
func (w *window) caughtUp() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.shortened {
		w.shortened = false
		return false
	}
	w.size = 0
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

// mayWait reports whether no caller waits for an append: it begins with a committed entry, and a
// majority is up to date without its receiver.
func (t *Transport) mayWait(id raft.ServerID, r *raft.AppendEntriesRequest) bool {
	return len(r.Entries) > 0 && r.Entries[0].Index <= r.LeaderCommitIndex &&
		t.urgencyOf(id, r.Term, r.LeaderCommitIndex, time.Now()) != needed
}
