package fsm

import (
	"context"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/pace"
)

// compressesJournal reports whether every program of a cluster version reads compressed segments.
func compressesJournal(version uint32) bool { return version >= format.Version5 }

// CompressJournal compresses one finished segment, and gives way to callers meanwhile. more is
// false if none is due. Segments after the newest snapshot wait, because a start writes them again.
// Only one goroutine may call it.
func (f *FSM) CompressJournal(ctx context.Context) (more bool, err error) {
	work := pace.Slices{Job: pace.Compression}
	return f.journal.Compress(f.snapshotSequence.Load(), func() error {
		work.Rest()
		return ctx.Err()
	})
}

// JournalSpace returns about how much disk so many bytes of entries take, with their indexes.
func (f *FSM) JournalSpace(bytes float64) float64 {
	return bytes * (f.journal.StoredShare() + indexShare)
}

// IndexPart returns the part of JournalSpace that the indexes take.
func (f *FSM) IndexPart() float64 { return indexShare / f.JournalSpace(1) }
