package snapshots

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/ballastdb/ballast/internal/vfs"
)

// commit makes m the newest manifest. The packs that it needs must be durable and open. fresh is
// the new one, if any.
func (s *Store) commit(m *Manifest, fresh *pack) error {
	encoded := m.encode()
	unneeded, err := s.replace(m, encoded, fresh)
	if _, left := errors.AsType[*LeftoverError](err); err != nil && !left {
		return err
	}
	spare := filepath.Join(s.dir, spareName(manifestName(m)))
	if left := errors.Join(s.free(unneeded), vfs.WriteFile(s.fs, spare, encoded, 0o600)); left != nil {
		err = errors.Join(err, &LeftoverError{left})
	}
	return err
}

// replace does the work of commit, and returns the files of packs that are not needed any more.
// Readers get the previous snapshot until the new one is durable.
func (s *Store) replace(m *Manifest, encoded []byte, fresh *pack) (unneeded []string, err error) {
	s.committing.Lock()
	defer s.committing.Unlock()
	if s.poisoned {
		return nil, ErrReopen
	}
	old, oldName := s.newest, s.name
	if old != nil && m.before(old) && !s.lenient {
		return nil, fmt.Errorf("snapshots: index %d, term %d is older than the newest snapshot's index %d, term %d",
			m.Index, m.Term, old.Index, old.Term)
	}
	path := filepath.Join(s.dir, manifestName(m))
	if err := s.writeManifest(path, encoded); err != nil {
		return nil, err
	}
	if oldName > manifestName(m) { // Repair goes back, and a start would prefer the damaged snapshot
		if err := errors.Join(s.removeManifest(oldName), s.fs.SyncDir(s.dir)); err != nil {
			s.poison()
			return nil, err
		}
	}
	// From here on, a start after a power failure finds the new snapshot.
	unneeded, err = s.setNewest(m, fresh)
	if old != nil && oldName != s.name {
		err = errors.Join(err, s.removeManifest(oldName))
	}
	if err != nil {
		return unneeded, &LeftoverError{err}
	}
	return unneeded, nil
}

// setNewest shows a durable manifest to readers, and returns the files of packs that are not needed
// any more. The caller holds committing.
func (s *Store) setNewest(m *Manifest, fresh *pack) (unneeded []string, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if fresh != nil {
		s.packs[fresh.number] = fresh
	}
	for _, ref := range m.packs {
		delete(s.pendingRemoval, ref.number) // the previous snapshot did not need it, but this one does
	}
	old := s.newest
	s.newest, s.name = m, manifestName(m)
	s.damaged.Store(0)
	if old == nil {
		return nil, nil
	}
	return s.discard(old)
}

// poison makes the store fail with ErrReopen. The caller holds committing.
func (s *Store) poison() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.poisoned = true
}

// writeManifest makes the manifest durable. After an error during or after the rename, the store is
// unusable.
func (s *Store) writeManifest(path string, b []byte) error {
	tmp := path + vfs.TempSuffix
	f, err := s.fs.OpenFile(tmp, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(b)
	if err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return errors.Join(err, s.fs.Remove(tmp))
	}
	err = s.fs.Rename(tmp, path)
	if err == nil {
		err = s.fs.SyncDir(s.dir)
	}
	if err != nil {
		s.poison()
	}
	return err
}

// unused reports whether, after a failed commit, its pack is certainly not needed by any manifest
// on disk.
func (s *Store) unused() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return !s.poisoned
}

// discard returns the files of packs that only the previous manifest needed. The caller holds mu.
func (s *Store) discard(old *Manifest) (unneeded []string, err error) {
	var errs []error
	needed := map[uint64]bool{}
	for _, ref := range s.newest.packs {
		needed[ref.number] = true
	}
	for _, ref := range old.packs {
		path := filepath.Join(s.dir, packName(ref.number))
		switch {
		case needed[ref.number]:
		case s.readers[ref.number] > 0:
			s.pendingRemoval[ref.number] = path
		default:
			errs, unneeded = append(errs, s.drop(ref.number)), append(unneeded, path)
		}
	}
	return unneeded, errors.Join(errs...)
}

// LeftoverError: the snapshot was taken, but the files that it replaces could not be removed, or
// its manifest has no spare copy. The next Open removes those files.
type LeftoverError struct{ Reason error }

// Error implements error.
func (e *LeftoverError) Error() string {
	return fmt.Sprintf("snapshots: the snapshot is taken, but a step after that failed: %v", e.Reason)
}

// Unwrap returns the reason.
func (e *LeftoverError) Unwrap() error { return e.Reason }
