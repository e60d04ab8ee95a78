package fsm

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/fsm/page"
	"github.com/ballastdb/ballast/fsm/upkeep"
	"github.com/ballastdb/ballast/internal/wait"
)

// ErrExpired: the entry lies before the beginning of the journal. The error wraps a
// *journal.ExpiredError, which names the oldest entry.
var ErrExpired = journal.ErrExpired

// Beginning returns where the journal begins according to the state.
func (f *FSM) Beginning() journal.Beginning {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.state.beginning()
}

// retention returns the settings of upkeep, without a limit in time that a restore has suspended.
func (f *FSM) retention() upkeep.Settings {
	f.mu.RLock()
	defer f.mu.RUnlock()
	care := f.state.upkeep.Settings()
	if f.state.members.Precautions().ExpirySuspended {
		care.JournalRetentionTime = 0
	}
	return care
}

// ExpiresByTime reports whether the copy has a journal_retention_time.
func (c *Copy) ExpiresByTime() bool { return c.state.upkeep.Settings().JournalRetentionTime != 0 }

// Expirable returns how far the current settings allow cutting the journal: to the last beginning
// of a segment before which everything may go. It returns false if nothing may. It reads one entry
// for each such segment. now is the cluster's time in Unix nanoseconds: log time stands still while
// writes are refused.
func (f *FSM) Expirable(now int64) (to format.Beginning, ok bool, err error) {
	care := f.retention()
	if care.JournalRetentionBytes == 0 && care.JournalRetentionTime == 0 || f.hasStarted() != nil {
		return to, false, nil
	}
	if f.TestTime() != 0 { // with a test clock, the id window never ends
		return to, false, nil
	}
	var youngest int64
	f.Read(func(s *ledger.State) {
		now = max(now, s.LogTime())
		youngest = now - s.NeededHistory()
	})
	end, c := f.journal.End(), f.journal.Cursor()
	defer func() { err = errors.Join(err, c.Close()) }()
	for _, at := range f.journal.Begins() {
		oldest, err := readEntry(c, at.Sequence+1)
		if err != nil {
			return to, ok, err
		}
		tooOld := care.JournalRetentionTime != 0 && oldest.Time <= now-int64(care.JournalRetentionTime)
		tooMuch := care.JournalRetentionBytes != 0 && end.Bytes-at.Bytes >= care.JournalRetentionBytes
		if oldest.Time > youngest || !tooOld && !tooMuch {
			break
		}
		to, ok = format.Beginning{Sequence: at.Sequence, Bytes: at.Bytes, Hash: page.Digest(at.Hash), Time: oldest.Time}, true
	}
	return to, ok, nil
}

// snapshotKept notes that a snapshot is on the disk, so that no start needs what it calls expired.
func (f *FSM) snapshotKept(h *snapshotHeader) {
	f.snapshotSequence.Store(h.journal.Sequence)
	f.journal.Reclaim(h.beginning.Sequence)
}

// ReclaimEarly lets the files of expired entries go before a snapshot has the new beginning. It is
// for a disk that may have no room for a snapshot. Until the next one, a start has a hole until the
// log is applied again, and the snapshot is of no use for a backup. Entries after the snapshot
// stay, because a start would write them again.
func (f *FSM) ReclaimEarly() {
	f.journal.Reclaim(min(f.journal.Beginning().Sequence, f.snapshotSequence.Load()))
}

// ExpireAhead gives up the segments up to an entry that has expired at the leader, before the log
// says so here. It is for a disk that has no room for that log. The state does not change, and
// ReclaimEarly frees the space.
func (f *FSM) ExpireAhead(expired uint64) error {
	for _, at := range slices.Backward(f.journal.Begins()) {
		if at.Sequence > min(expired, f.snapshotSequence.Load()) {
			continue
		}
		oldest, err := f.Entry(at.Sequence + 1)
		if err != nil {
			return err
		}
		f.mu.Lock()
		f.expireJournal(journal.Beginning{Position: at, Time: oldest.Time})
		f.mu.Unlock()
		break
	}
	return nil
}

// expireJournal moves the journal's beginning, unless it is further on. The caller holds mu.
func (f *FSM) expireJournal(to journal.Beginning) {
	if from := f.journal.Beginning(); to.Sequence > from.Sequence {
		f.since.ExpiredBytes += to.Bytes - from.Bytes
		f.journal.Expire(to)
	}
}

// reclaimPause is the pause between removing two files. A file system may take tens of milliseconds
// for one, and fsyncs of the log have to wait meanwhile.
const reclaimPause = 100 * time.Millisecond

// ReclaimJournal removes the files of expired entries until ctx ends. Only one goroutine may run
// it.
func (f *FSM) ReclaimJournal(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-f.journal.Spare():
		}
		for more := true; more && ctx.Err() == nil; {
			var err error
			if more, err = f.journal.RemoveSpare(); err != nil {
				f.logger.Warn("expired entries stay on the disk until the next start", "error", err)
			}
			if more {
				_ = wait.For(ctx, reclaimPause)
			}
		}
	}
}

// KeptJournal reads the whole journal as it was when it was opened. Entries that expire later stay
// until it is closed. For one goroutine.
type KeptJournal struct{ cursor *journal.Cursor }

// KeepJournal returns a KeptJournal. The caller must close it.
func (f *FSM) KeepJournal() *KeptJournal { return &KeptJournal{f.journal.KeepingCursor()} }

// Read returns entries like FSM.ReadJournal.
func (k *KeptJournal) Read(after uint64, maxBytes int) ([]byte, error) {
	return k.cursor.Following(after, maxBytes)
}

// Close lets expired entries go.
func (k *KeptJournal) Close() error { return k.cursor.Close() }
