package snapshots

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm/page"
	"github.com/ballastdb/ballast/internal/vfs"
	"github.com/ballastdb/ballast/snapshots/pull"
)

// OpenDamaged opens a directory that Open refuses. Use it only for Repair, which reuses the valid
// pages in it, and to serve these pages to other members. Pages are checked when they are read. If
// the manifest is lost with its spare copy, the store counts as having no snapshot. OpenDamaged
// removes nothing.
func OpenDamaged(fsys vfs.FS, dir string) (*Store, error) {
	s, names, err := scan(fsys, dir)
	if err != nil {
		return nil, err
	}
	s.lenient = true
	if s.name == "" {
		return s, nil
	}
	if err := s.load(); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	s.findArea(names)
	return s, nil
}

// Named returns the newest snapshot's index and term according to its file name, even if the
// snapshot is damaged. Zeros: there is none.
func (s *Store) Named() (index, term uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, _ = fmt.Sscanf(s.name, "%16x-%16x"+manifestSuffix, &index, &term)
	return index, term
}

// NewestNamed returns the index of the newest snapshot in a directory according to its file name,
// or 0. It reads no file.
func NewestNamed(fsys vfs.FS, dir string) (uint64, error) {
	s, _, err := scan(vfs.ReadOnly(fsys), dir)
	if err != nil {
		return 0, err
	}
	index, _ := s.Named()
	return index, nil
}

// newestPath returns the path of the newest manifest.
func (s *Store) newestPath() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return filepath.Join(s.dir, s.name)
}

// Configuration returns the newest snapshot's configuration, or an empty one if it cannot be read.
func (s *Store) Configuration() raft.Configuration {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.newest == nil {
		return raft.Configuration{}
	}
	meta, err := decodeRaftMeta(s.newest.Meta)
	if err != nil {
		return raft.Configuration{}
	}
	return meta.configuration
}

// Offer describes another member's snapshot according to its manifest.
type Offer struct {
	Index, Term uint64
	Digest      page.Digest
	Pages       int
}

// ReadOffer decodes a manifest into an Offer.
func ReadOffer(manifest []byte) (Offer, error) {
	m, err := decode(manifest)
	if err != nil {
		return Offer{}, err
	}
	if _, err := decodeRaftMeta(m.Meta); err != nil {
		return Offer{}, err
	}
	return Offer{Index: m.Index, Term: m.Term, Digest: m.Digest, Pages: m.Pages()}, nil
}

// Repair stages the snapshot with this manifest, as Stage does, and makes it the newest one. It
// replaces a snapshot that is damaged or wrong. The manifest may be this member's own. Raft must
// not be running, because it is not asked. Repair refuses a snapshot below the index least, from
// which the log could not continue. If pages were not sent, the error is a *MissingError.
// Afterwards the owner has the state ready for Restore. Then reopen the directory.
func (s *RaftStore) Repair(ctx context.Context, manifest []byte, least uint64, from pull.Puller, progress func(pull.Progress)) error {
	theirs, err := decode(manifest)
	if err != nil {
		return err
	}
	meta, err := decodeRaftMeta(theirs.Meta)
	if err != nil {
		return err
	}
	if theirs.Index < least {
		return fmt.Errorf("snapshots: expected a snapshot of index %d or later, found a snapshot of index %d", least, theirs.Index)
	}
	if err := s.Store.readBy(manifest); err != nil {
		return err
	}
	in, err := s.stage(ctx, theirs, from, progress)
	if err != nil {
		return err
	}
	meta.owner = in.meta
	if err := s.publish(in.writer, in.digest, meta, in.abort); err != nil {
		return err
	}
	s.installed(in.area)
	return nil
}

// readBy uses another member's manifest to read the packs here, if this member's own is lost.
// Members write the same snapshot at the same mark, so a pack of the same length usually has the
// same contents. Nothing is trusted: each page is checked when it is read.
func (s *Store) readBy(manifest []byte) error {
	s.committing.Lock()
	defer s.committing.Unlock()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.newest != nil || s.name == "" {
		return nil
	}
	m, err := decode(manifest)
	if err != nil {
		return err
	}
	here, err := s.packsByLength()
	if err != nil {
		return err
	}
	for i := range m.packs {
		ref := &m.packs[i]
		if numbers := here[ref.length]; len(numbers) > 0 {
			ref.number, here[ref.length] = numbers[0], numbers[1:]
		} else { // lost: use a number that no file has
			ref.number = s.next
			s.next++
		}
	}
	m.borrowed = true
	return s.adopt(m)
}

// packsByLength returns the numbers of all packs in the directory by file size, except for the
// staging area's pack.
func (s *Store) packsByLength() (map[uint64][]uint64, error) {
	names, err := s.fs.ReadDir(s.dir)
	if err != nil {
		return nil, err
	}
	found := map[uint64][]uint64{}
	for _, name := range names {
		var number uint64
		if _, err := fmt.Sscanf(name, "%16x"+packSuffix, &number); err != nil || name != packName(number) || number == s.left {
			continue
		}
		f, err := s.fs.OpenFile(filepath.Join(s.dir, name), os.O_RDONLY, 0)
		if err != nil {
			return nil, err
		}
		size, err := f.Size()
		if err := errors.Join(err, f.Close()); err != nil {
			return nil, err
		}
		found[uint64(size)] = append(found[uint64(size)], number)
	}
	return found, nil
}
