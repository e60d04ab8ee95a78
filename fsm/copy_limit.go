package fsm

import (
	"errors"
	"fmt"
	"time"
)

// A pinned mark keeps a copy of each record that changes before the snapshot has read it. The
// copies stay until the last page is read, and must fit into a limit. Half of the limit may be used
// at once, and the other half is released evenly as pages are read. That sum is the allowance:
//
//	copies above half the allowance    the snapshot stops pacing itself: see Mark.Urgent
//	copies above the allowance         the next log entry waits until more pages are read
//	that wait takes too long           the snapshot is given up, and the copies are freed
//
// So writes go on at a rate in proportion to the snapshot's. If they stopped only at the limit,
// they would wait for all the rest of the snapshot, and on all members at once.
const (
	// entryPatience is how long one log entry waits for a snapshot.
	entryPatience = time.Second
	// batchPatience is how long all entries of a batch wait together. It is shorter than the time
	// between two checks of liveness.
	batchPatience = 4 * time.Second
	// allowanceTick is how often a waiting entry checks the allowance.
	allowanceTick = time.Millisecond
)

// ErrTooSlow ends a mark that has kept writes waiting for too long.
var ErrTooSlow = errors.New("the snapshot was too slow for the writes that went on meanwhile: " +
	"check this member's disk, or give the member more memory (docs/runbooks/memory-low.md)")

// LimitCopies sets how many bytes may be used for copies of records that change while a snapshot or
// a report reads the state, and for what reports collect. 0: no limit. One log entry may exceed the
// limit.
func (f *FSM) LimitCopies(bytes uint64) { f.copyLimit.Store(bytes) }

// Urgent reports whether writes will soon have to wait for the mark. Its writer should then run at
// full speed.
func (m *Mark) Urgent() bool {
	m.f.mu.RLock()
	defer m.f.mu.RUnlock()
	return m.allowanceUsed() > 0.5
}

// SnapshotIsUrgent reports whether a mark is pinned and Urgent.
func (f *FSM) SnapshotIsUrgent() bool {
	m := f.pinnedMark()
	return m != nil && m.Urgent()
}

// Delay returns how long log entries have waited for the mark.
func (m *Mark) Delay() time.Duration { return time.Duration(m.delay.Load()) }

func (f *FSM) pinnedMark() *Mark {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.pinned
}

// allowanceUsed returns the size of the copies as a multiple of the allowance. The caller holds mu.
func (m *Mark) allowanceUsed() float64 {
	limit := m.f.copyLimit.Load()
	if limit == 0 || m.view == nil {
		return 0
	}
	progress := float64(m.read.Load()) / float64(max(m.pages, 1))
	allowance := float64(limit) * (1 + progress) / 2
	return float64(m.view.Memory()) / allowance
}

func (m *Mark) exceedsAllowance() bool {
	m.f.mu.RLock()
	defer m.f.mu.RUnlock()
	return m.allowanceUsed() > 1
}

// awaitAllowance waits until the pinned mark may keep more copies, and returns how long that took.
// After patience, it gives the snapshot up instead. The caller does not hold mu, so reads and the
// snapshot go on.
func (f *FSM) awaitAllowance(patience time.Duration) time.Duration {
	m := f.pinnedMark()
	if m == nil || !m.exceedsAllowance() {
		return 0
	}
	began := time.Now()
	for m.exceedsAllowance() {
		if time.Since(began) >= patience {
			m.abandon()
			break
		}
		time.Sleep(allowanceTick)
	}
	waited := time.Since(began)
	m.delay.Add(int64(waited))
	return waited
}

// abandon frees the copies at once, because the mark's writer may hang in a write to the disk.
func (m *Mark) abandon() {
	m.f.mu.Lock()
	defer m.f.mu.Unlock()
	if m.view == nil { // the last page was just read
		return
	}
	m.abandoned = fmt.Errorf("%w; %d of %d pages were read, and the copies of changed records took %d bytes",
		ErrTooSlow, m.read.Load(), m.pages, m.view.Memory())
	m.view.Abandon(m.abandoned)
	m.f.logger.Warn("a snapshot is given up and its copies are freed, so that writes go on", "index", m.header.index, "reason", m.abandoned)
}
