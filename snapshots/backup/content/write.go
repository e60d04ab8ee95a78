// Package content reads and writes the contents of a backup. It writes one from a member's newest
// snapshot and journal, verifies one, and creates a new member's snapshot and journal from one.
// snapshots/backup/README.md describes the format.
package content

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/snapshots"
	"github.com/ballastdb/ballast/snapshots/backup"
)

// ErrNothing: the member has no snapshot to back up.
var ErrNothing = errors.New("this member has no snapshot yet")

// Sizes, in bytes, of the pieces into which the manifest and the journal are cut.
const (
	manifestPiece = 256 << 10
	entriesPiece  = 256 << 10
)

// Source is the member from which a backup is taken.
type Source struct {
	// Snapshot must stay open until Write returns.
	Snapshot *snapshots.Export
	// Journal returns whole entries from after+1 on: at most maxBytes, but at least one.
	Journal func(after uint64, maxBytes int) ([]byte, error)
}

// Describe fills in the fields of about that the source knows.
func (s Source) Describe(about backup.About) (backup.About, error) {
	if s.Snapshot == nil {
		return about, ErrNothing
	}
	c, err := fsm.NewCopy(s.Snapshot.Meta())
	if err != nil {
		return about, err
	}
	d := s.Snapshot.Describe()
	about.Index, about.Term, about.Digest, about.LogTime = d.Index, d.Term, d.Digest, c.LogTime()
	about.Pages, about.PageBytes = uint64(d.Pages), d.Bytes
	from, to := c.Begin(), c.Journal()
	about.Entries, about.EntryBytes = to.Sequence-from.Sequence, to.Bytes-from.Bytes
	return about, nil
}

// Write writes a backup with little memory. about must come from Describe. It fails if journal
// entries are missing here.
func Write(ctx context.Context, to io.Writer, s Source, about backup.About) error {
	w, err := backup.NewWriter(to, about)
	if err != nil {
		return err
	}
	for manifest := s.Snapshot.Manifest(); len(manifest) > 0; {
		n := min(len(manifest), manifestPiece)
		if err := w.Frame(backup.Manifest, manifest[:n]); err != nil {
			return err
		}
		manifest = manifest[n:]
	}
	err = s.Snapshot.Pages(ctx, func(items []byte) error { return w.Frame(backup.Pages, items) })
	if err != nil {
		return err
	}
	if err := s.entries(ctx, w); err != nil {
		return err
	}
	return w.End()
}

// entries writes the journal up to the end that the snapshot's state names.
func (s Source) entries(ctx context.Context, w *backup.Writer) error {
	c, err := fsm.NewCopy(s.Snapshot.Meta())
	if err != nil {
		return err
	}
	for end := c.Journal(); c.At() != end; {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		// Limit the read by bytes, so that no entries after the snapshot's end are included.
		left := end.Bytes - c.At().Bytes
		entries, err := s.Journal(c.At().Sequence, int(min(left, entriesPiece)))
		if err != nil {
			return fmt.Errorf("cannot read the journal after entry %d: %w", c.At().Sequence, err)
		}
		if len(entries) == 0 || uint64(len(entries)) > left {
			return fmt.Errorf("cannot read the journal after entry %d: the entries up to entry %d should have %d bytes, but %d bytes were read, so "+
				"the state and its journal differ",
				c.At().Sequence, end.Sequence, left, len(entries))
		}
		if err := c.Entries(entries); err != nil {
			return err
		}
		if err := w.Frame(backup.Entries, entries); err != nil {
			return err
		}
	}
	return nil
}
