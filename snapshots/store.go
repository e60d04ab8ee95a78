// Package snapshots keeps the newest snapshot of a state on disk. It is written incrementally, as
// packs of pages and a manifest. snapshots/README.md describes the format, what survives
// which crash, and the trade-offs.
package snapshots

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/ballastdb/ballast/fsm/page"
	"github.com/ballastdb/ballast/internal/guard"
	"github.com/ballastdb/ballast/internal/vfs"
)

// ErrReopen: after an earlier error, it is unknown which manifest a power failure would leave.
// Reopen the directory.
var ErrReopen = errors.New("snapshots: an earlier commit failed half-way; reopen the directory to find out which snapshot is current")

// ErrBusy: another snapshot is being written.
var ErrBusy = errors.New("snapshots: another snapshot is being written")

// DamagedError names a file that differs from what was written. Nothing that is wrong in it was
// served. A running member writes another snapshot, and one that starts needs Repair.
type DamagedError struct {
	File   string
	Page   *page.ID // set if a single page is damaged
	Reason error
}

// Error implements error.
func (e *DamagedError) Error() string {
	what := e.File
	if e.Page != nil {
		what = fmt.Sprintf("page %d of table %d in %s", e.Page.Number, e.Page.Table, e.File)
	}
	return fmt.Sprintf("snapshots: %s is damaged: %v", what, e.Reason)
}

// Unwrap returns the reason.
func (e *DamagedError) Unwrap() error { return e.Reason }

// readError returns the error for a file that could not be used. It is a DamagedError only if the
// file is at fault.
func readError(path string, reason error) error {
	if !vfs.IsDamage(reason) || errors.Is(reason, ErrNewerFormat) {
		return fmt.Errorf("snapshots: cannot read %s: %w", path, reason)
	}
	return &DamagedError{File: path, Reason: reason}
}

// Store is a directory with packs and one manifest. It is safe for concurrent use.
type Store struct {
	fs    vfs.FS
	dir   string
	steps steps // for writing packs
	// lenient is set by OpenDamaged. damage has the files that it found damaged.
	lenient bool
	damage  []*DamagedError
	// damaged is the newest snapshot's index if that snapshot was found damaged, otherwise 0.
	damaged atomic.Uint64

	// committing is held while a manifest is written. To change newest, name or poisoned of a store
	// that is in use, take committing and then mu.
	committing sync.Mutex

	// mu is never held while the disk is written, because a follower needs it for each heartbeat.
	mu             sync.Mutex
	newest         *Manifest         // nil: no snapshot yet
	name           string            // file name of the newest manifest
	packs          map[uint64]*pack  // open packs by number
	readers        map[uint64]int    // pack number -> number of open snapshots that need it
	pendingRemoval map[uint64]string // packs to remove after their last reader
	next           uint64            // number of the next pack
	left           uint64            // number of the staging area found by Open; 0: none
	writing        bool              // a Writer from Begin is open
	staging        bool              // a Writer from beginStaged is open
	poisoned       bool
}

// Open opens an existing directory. It removes what an interrupted snapshot has left, and reads and
// checks the newest manifest. If that is damaged, Open fails with a DamagedError and never falls
// back to an older one.
func Open(fsys vfs.FS, dir string) (*Store, error) {
	s, names, err := scan(fsys, dir)
	if err != nil {
		return nil, err
	}
	for _, name := range slices.Backward(manifestsAmong(names)) {
		s.name = name
		err := s.load()
		if err == nil {
			break
		}
		if guard.On(guardFallBack) { // the log after an older snapshot may be gone
			return nil, errors.Join(err, s.Close())
		}
	}
	if err := s.sweep(names); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// scan returns a store that has only read the file names in its directory: the newest manifest, the
// numbers in use, and the staging area.
func scan(fsys vfs.FS, dir string) (*Store, []string, error) {
	s := &Store{
		fs: fsys, dir: dir, steps: defaultSteps(), packs: map[uint64]*pack{}, readers: map[uint64]int{},
		pendingRemoval: map[uint64]string{}, next: 1,
	}
	names, err := fsys.ReadDir(dir)
	if err != nil {
		return nil, nil, err
	}
	for _, name := range manifestsAmong(names) {
		s.name = name
	}
	for _, name := range names {
		var n uint64
		if _, err := fmt.Sscanf(name, "%16x"+packSuffix, &n); err == nil && n >= s.next {
			s.next = n + 1
		}
	}
	if s.name == "" {
		return s, names, nil
	}
	// A process that was killed right after renaming a manifest has not synced the directory. Sync
	// it first, because what this process reports about the snapshot cannot be taken back.
	return s, names, fsys.SyncDir(dir)
}

const (
	manifestSuffix = ".manifest"
	packSuffix     = ".pack"
)

func packName(number uint64) string { return fmt.Sprintf("%016x%s", number, packSuffix) }

func manifestName(m *Manifest) string {
	return fmt.Sprintf("%016x-%016x%s", m.Index, m.Term, manifestSuffix)
}

// manifestsAmong returns the names of the manifests that files stand for, oldest first. A spare
// copy proves that its manifest was written, even if that is gone.
func manifestsAmong(names []string) (manifests []string) {
	for _, name := range names {
		if id, ok := strings.CutSuffix(name, spareSuffix); ok {
			name = id + manifestSuffix
		}
		if strings.HasSuffix(name, manifestSuffix) {
			manifests = append(manifests, name)
		}
	}
	slices.Sort(manifests) // fixed-width hex
	return slices.Compact(manifests)
}

// load reads the manifest s.name and opens its packs.
func (s *Store) load() error {
	path := filepath.Join(s.dir, s.name)
	b, err := vfs.ReadFile(s.fs, path, maxManifestSize)
	var m *Manifest
	if err == nil {
		m, err = decodeNamed(b, s.name)
	}
	if err != nil {
		if err := s.tolerate(readError(path, err)); err != nil {
			return err
		}
		if m, err = s.fromSpare(b); m == nil {
			return err
		}
	}
	return s.adopt(m)
}

// decodeNamed decodes a manifest that must belong to a file of this name.
func decodeNamed(b []byte, name string) (*Manifest, error) {
	m, err := decode(b)
	if err == nil && manifestName(m) != name {
		return nil, fmt.Errorf("the manifest belongs to index %d, term %d, which does not match its file name", m.Index, m.Term)
	}
	return m, err
}

// tolerate records damage if the store is lenient. It returns any other error.
func (s *Store) tolerate(err error) error {
	damaged, ok := errors.AsType[*DamagedError](err)
	if !ok || !s.lenient {
		return err
	}
	s.damage = append(s.damage, damaged)
	return nil
}

// adopt makes m the newest manifest of a store that has none yet, and opens its packs.
func (s *Store) adopt(m *Manifest) error {
	for _, ref := range m.packs {
		path := filepath.Join(s.dir, packName(ref.number))
		p, err := openPack(s.fs, path, ref, m.format)
		if err != nil {
			if err := s.tolerate(err); err != nil {
				return err
			}
			p = packByName(s.fs, path, ref.number, m.format)
			p.unfit.Store(true)
		}
		s.packs[ref.number], s.next = p, max(s.next, ref.number+1)
	}
	s.newest = m
	return nil
}

// sweep removes files that neither the newest manifest nor the newest staging area needs.
func (s *Store) sweep(names []string) error {
	keep := map[string]bool{s.name: true, spareName(s.name): true}
	for number := range s.packs {
		keep[packName(number)] = true
	}
	s.findArea(names)
	if s.left > 0 {
		keep[packName(s.left)], keep[areaName(s.left)] = true, true
	}
	for _, name := range names {
		ours := slices.Contains([]string{manifestSuffix, spareSuffix, packSuffix, areaSuffix, vfs.TempSuffix}, filepath.Ext(name))
		if !ours || keep[name] {
			continue
		}
		if err := s.fs.Remove(filepath.Join(s.dir, name)); err != nil {
			return err
		}
	}
	// No sync is needed: if a power failure brings files back, they are removed again.
	return nil
}

// findArea finds the newest staging area among the file names.
func (s *Store) findArea(names []string) {
	for _, name := range names {
		var n uint64
		_, err := fmt.Sscanf(name, "%16x"+areaSuffix, &n)
		isArea := err == nil && name == areaName(n)
		if isArea && n > s.left && s.packs[n] == nil && slices.Contains(names, packName(n)) {
			s.left = n
		}
	}
}

// Newest opens the newest snapshot for reading, or returns nil if there is none yet. Its packs stay
// until it is closed.
func (s *Store) Newest() (*Snapshot, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.poisoned {
		return nil, ErrReopen
	}
	if s.newest == nil {
		return nil, nil
	}
	sn := &Snapshot{Manifest: s.newest, store: s, openPacks: make([]*pack, len(s.newest.packs))}
	for i, ref := range s.newest.packs {
		sn.openPacks[i] = s.packs[ref.number]
		s.readers[ref.number]++
	}
	return sn, nil
}

// At returns the index and term of the newest snapshot, or zeros if there is none or it is unknown.
func (s *Store) At() (index, term uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.poisoned || s.newest == nil {
		return 0, 0
	}
	return s.newest.Index, s.newest.Term
}

// PackBefore returns the name of a pack on the disk with a lower number, or "" if there is none.
func (s *Store) PackBefore(number uint64) (string, error) {
	names, err := s.fs.ReadDir(s.dir)
	for _, name := range names {
		if strings.HasSuffix(name, packSuffix) && name < packName(number) { // fixed-width hex
			return name, nil
		}
	}
	return "", err
}

// NoteDamage records that the newest snapshot must be replaced. If there is none, one is needed
// all the same, and its index counts as 1.
func (s *Store) NoteDamage() {
	s.mu.Lock()
	defer s.mu.Unlock()
	index := uint64(1)
	if s.newest != nil {
		index = s.newest.Index
	}
	s.damaged.Store(index)
}

// DamagedIndex returns the newest snapshot's index after NoteDamage, until that snapshot is
// replaced. Otherwise it returns 0. It never waits.
func (s *Store) DamagedIndex() uint64 { return s.damaged.Load() }

// release ends a reader's use of packs, and removes those that are not needed any more.
func (s *Store) release(packs []*pack) error {
	var errs []error
	var paths []string
	s.mu.Lock()
	for _, p := range packs {
		s.readers[p.number]--
		if s.readers[p.number] > 0 {
			continue
		}
		delete(s.readers, p.number)
		if path, ok := s.pendingRemoval[p.number]; ok {
			delete(s.pendingRemoval, p.number)
			errs, paths = append(errs, s.drop(p.number)), append(paths, path)
		}
	}
	s.mu.Unlock()
	return errors.Join(append(errs, s.free(paths))...)
}

// drop closes a pack that is not needed any more. The caller must remove its file after releasing
// the lock.
func (s *Store) drop(number uint64) error {
	err := s.packs[number].file.Close()
	delete(s.packs, number)
	return err
}

// newArea creates an empty staging area.
func (s *Store) newArea(format fileFormat) (*area, error) {
	s.mu.Lock()
	number := s.next
	s.next++
	s.mu.Unlock()
	return createArea(s.fs, s.dir, number, format)
}

// leftArea opens the staging area that an earlier run has left, or returns nil if there is none. It
// does so only once.
func (s *Store) leftArea() (*area, error) {
	s.mu.Lock()
	number := s.left
	s.left = 0
	s.mu.Unlock()
	if number == 0 {
		return nil, nil
	}
	return openArea(s.fs, s.dir, number)
}

// Close closes all files. Open snapshots cannot be read after that.
func (s *Store) Close() error {
	s.committing.Lock()
	defer s.committing.Unlock()
	s.mu.Lock()
	defer s.mu.Unlock()
	var errs []error
	for number, p := range s.packs {
		errs = append(errs, p.file.Close())
		delete(s.packs, number)
	}
	s.poisoned = true
	return errors.Join(errs...)
}

// free removes files. If a crash leaves one half removed, no manifest names it, and opening the
// store removes it.
func (s *Store) free(paths []string) error {
	var errs []error
	for _, path := range paths {
		errs = append(errs, vfs.Free(s.fs, path, s.steps.free))
	}
	return errors.Join(errs...)
}
