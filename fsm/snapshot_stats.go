package fsm

import "github.com/ballastdb/ballast/fsm/page"

// entryOverhead is roughly how many bytes a log entry takes on disk in addition to its data.
const entryOverhead = 64

// SnapshotStats has the numbers that decide whether a snapshot mark is due.
type SnapshotStats struct {
	// Mark is the index of the newest applied mark, or of the restored snapshot.
	Mark uint64
	// Configuration is the index of the newest change of raft's configuration that was applied
	// since the process started. 0: none. Raft does not report it: GetConfiguration's index is
	// always 0.
	Configuration uint64
	// LogBytes and Entries are the size and number of log entries applied since Mark.
	LogBytes, Entries uint64
	// SnapshotBytes is the size of the pages that changed since Mark, before any compression.
	SnapshotBytes uint64
	// ClusterVersion is the state's.
	ClusterVersion uint32
	// ExpiredBytes is how much history has expired since Mark. A snapshot frees its files.
	ExpiredBytes uint64
	// Busy means that a mark is pinned here, so another one would be skipped.
	Busy bool
	// Skipped counts the marks, since the process started, at which no snapshot was taken.
	Skipped uint64
}

// Settled returns the newest applied mark that this member has finished: its snapshot was
// published, given up or skipped. The next mark will not be skipped. It does not wait for anything.
func (f *FSM) Settled() uint64 { return f.settled.Load() }

// settle updates the value of Settled. The caller holds mu.
func (f *FSM) settle() {
	settled := f.since.Mark
	if f.pinned != nil {
		settled = min(settled, max(f.pinned.header.index, 1)-1)
	}
	f.settled.Store(settled)
}

// SnapshotStats returns the numbers since the newest mark.
func (f *FSM) SnapshotStats() SnapshotStats {
	f.mu.RLock()
	defer f.mu.RUnlock()
	w := f.since
	w.SnapshotBytes = f.state.space().ChangedPages() * page.Size
	w.ClusterVersion = f.state.version()
	w.Busy, w.Skipped = f.pinned != nil, f.skipped
	return w
}
