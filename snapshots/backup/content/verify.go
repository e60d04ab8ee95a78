package content

import (
	"errors"
	"fmt"
	"io"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/fsm/page"
	"github.com/ballastdb/ballast/snapshots"
	"github.com/ballastdb/ballast/snapshots/backup"
)

// maxManifest limits the size of a manifest. It is enough for about 250 GiB of state.
const maxManifest = 768 << 20

// Summary describes a completely verified backup.
type Summary struct {
	backup.About
	// Bytes is the size of the backup.
	Bytes uint64
	// Ledgers and Accounts are their numbers, including system accounts.
	Ledgers, Accounts uint64
	// State is the state in it.
	State *fsm.Copy
}

// target receives the contents before the backup as a whole is verified.
type target interface {
	begin(from *snapshots.Import, of *fsm.Copy) error
	page(page.Page) error
	entries(entries []byte, count int, after journal.Hash) error
}

// Verify reads a whole backup and checks everything: all checksums, the manifest, the journal's
// chain, the digest, and that the books sum to zero. It needs as much memory as a member with that
// state. It calls progress, unless that is nil, with the number of bytes read so far.
func Verify(r *backup.Reader, progress func(read uint64)) (*Summary, error) {
	_, s, err := read(r, nothing{}, progress)
	return s, err
}

type nothing struct{}

func (nothing) begin(*snapshots.Import, *fsm.Copy) error { return nil }
func (nothing) page(page.Page) error                     { return nil }
func (nothing) entries([]byte, int, journal.Hash) error  { return nil }

// reading is a backup that is being read.
type reading struct {
	to       target
	manifest []byte
	imported *snapshots.Import // nil until the manifest is complete
	copied   *fsm.Copy
}

// read reads a whole backup into a target and verifies it.
func read(r *backup.Reader, to target, progress func(uint64)) (*snapshots.Import, *Summary, error) {
	in := &reading{to: to}
	for {
		f, err := r.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, nil, err
		}
		if err := in.frame(f); err != nil {
			return nil, nil, damagedAt(f, err)
		}
		if progress != nil {
			progress(r.Offset())
		}
	}
	s, err := in.end(r)
	if err != nil {
		return nil, nil, fmt.Errorf("the backup's checksums are correct, but its contents are invalid: %w", err)
	}
	return in.imported, s, nil
}

// damagedAt adds the place in the backup to an error. It does not do so for a targetError, which is
// no fault of the backup.
func damagedAt(f backup.Frame, err error) error {
	if _, ok := errors.AsType[*targetError](err); ok {
		return err
	}
	return &backup.DamagedError{Offset: f.Offset, Part: f.Kind.String(), Reason: err}
}

// targetError is a failure to store what was read.
type targetError struct{ error }

func (e *targetError) Unwrap() error { return e.error }

func wrapTargetError(err error) error {
	if err == nil {
		return nil
	}
	return &targetError{err}
}

func (in *reading) frame(f backup.Frame) error {
	if f.Kind == backup.Manifest {
		if len(in.manifest)+len(f.Content) > maxManifest {
			return fmt.Errorf("the manifest is larger than the limit of %d bytes", maxManifest)
		}
		in.manifest = append(in.manifest, f.Content...)
		return nil
	}
	if err := in.begin(); err != nil {
		return err
	}
	if f.Kind == backup.Pages {
		return in.imported.Items(f.Content, func(p page.Page) error {
			if err := in.copied.Page(p); err != nil {
				return err
			}
			return wrapTargetError(in.to.page(p))
		})
	}
	before := in.copied.At().Sequence
	if err := in.copied.Entries(f.Content); err != nil {
		return err
	}
	at := in.copied.At()
	return wrapTargetError(in.to.entries(f.Content, int(at.Sequence-before), at.Hash))
}

// begin starts with the pages, once the manifest is complete.
func (in *reading) begin() (err error) {
	if in.imported != nil {
		return nil
	}
	if in.imported, err = snapshots.NewImport(in.manifest); err != nil {
		return err
	}
	in.manifest = nil
	if in.copied, err = fsm.NewCopy(in.imported.OwnerMeta()); err != nil {
		return err
	}
	return wrapTargetError(in.to.begin(in.imported, in.copied))
}

// end verifies the backup as a whole.
func (in *reading) end(r *backup.Reader) (*Summary, error) {
	if err := in.begin(); err != nil {
		return nil, err
	}
	if err := in.imported.Complete(); err != nil {
		return nil, err
	}
	if err := in.copied.Verify(); err != nil {
		return nil, err
	}
	s := &Summary{About: r.About(), Bytes: r.Offset(), State: in.copied}
	s.Ledgers, s.Accounts = in.copied.Counts()
	d := in.imported.Describe()
	from, at := in.copied.Begin(), in.copied.Journal()
	entries, bytes := at.Sequence-from.Sequence, at.Bytes-from.Bytes
	sameState := s.Index == d.Index && s.Term == d.Term && s.Digest == d.Digest
	sameJournal := s.Entries == entries && s.EntryBytes == bytes
	if !sameState || !sameJournal || s.LogTime != in.copied.LogTime() {
		return nil, fmt.Errorf("the backup declares index %d, term %d, digest %s, with %d entries, but contains index %d, term %d, digest %s, "+
			"with %d entries",
			s.Index, s.Term, s.Digest, s.Entries, d.Index, d.Term, d.Digest, entries)
	}
	return s, nil
}
