// Package logstore keeps raft's log and its few durable values (term, vote) in a bbolt file or in
// raft-wal's segments.
//
// It adds to raft-boltdb and raft-wal what raft needs on a disk that can fail. A vote is one
// transaction. A delete never leaves a hole and never blocks the file for long. After the first
// write error there are no more writes. A disk that hangs ends the process. Entries stay as long as
// lagging members may need them. server/logstore/README.md describes how.
//
// In front of the Store, a Cache keeps the newest entries in memory, and an AsyncLogStore lets a
// leader write at the same time as its followers. Reconcile makes the log fit the latest snapshot.
package logstore

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/guard"
	"github.com/ballastdb/ballast/internal/wait"
)

// ErrFailed is wrapped by the error of every write after the first failed one.
var ErrFailed = errors.New("the log store failed earlier and takes no more writes")

// Options configure a Store.
type Options struct {
	// Dir is the directory of the log's file or directory. It must exist.
	Dir string
	// Kind is the kind of log. A directory that holds another kind is refused with a *KindError.
	Kind Kind
	// Logger is required.
	Logger hclog.Logger
	// Fatal is called once, with the first write error or when a write takes longer than
	// WriteLimit. It should end the process. Otherwise raft would only step down and go on, and a
	// later fsync of the same file can falsely succeed. And a leader whose disk hangs would stay
	// the leader.
	//
	// Fatal runs on raft's goroutine or the store's own, so it must not wait for raft. If it
	// returns, raft gets the error and all later writes are refused.
	Fatal func(error)
	// Room is called when a write finds no space on the disk. If it returns nil, the write is tried
	// again, within WriteLimit. It may block. Without Room, such a write fails like any other.
	Room func(error) error
	// Fits returns an error if work that can wait, such as a copy of the log, must not take this
	// much disk space. Without Fits, everything fits.
	Fits func(bytes uint64) error
	// WriteLimit is the longest time that one write may take; 0 means no limit.
	WriteLimit time.Duration
	// BeforeWrite, if set, is called before every write and counts as part of it. Tests use it to
	// stall the disk.
	BeforeWrite func()
}

// Store is a raft.LogStore and a raft.StableStore. Its methods may be called from several
// goroutines.
type Store struct {
	// files guards backend, which a rewrite replaces, and metadata. Lock it after appends and
	// disk.writing. Either of those is enough to use backend.
	files   sync.RWMutex
	backend backend
	// metadata has the value that was last written under each key.
	metadata map[string][]byte
	// damage is what was found since the files were opened, or nil.
	damage atomic.Pointer[DamagedError]

	kind   Kind
	path   string
	logger hclog.Logger
	fits   func(bytes uint64) error

	disk  disk
	hooks atomic.Pointer[Hooks]

	// appends is held by each append, and by a delete that no append may overtake. It guards the
	// fields below. first and last may be read without it.
	appends wait.Mutex
	// first and last are the log's bounds, both 0 if it is empty.
	first, last atomic.Uint64
	// wiped is the last index of entries that may still be in the file but are not part of the log
	// (see wipe.go).
	wiped uint64
	// noted and closed are the indexes under endKey and closedKey.
	noted, closed uint64
	// cuts counts the deletes that included the last entry.
	cuts uint64

	// rewriting is held by a rewrite and by a purge, and is enough to use backend. Lock it before
	// all others.
	rewriting wait.Mutex

	// keeping guards retainer and weighed. Lock it after all others.
	keeping  sync.Mutex
	retainer retainer
	weighed  bool // retainer knows the entries that were in the log at open

	vote wait.Mutex
	// heldTerm is the term of a vote whose candidate is not known yet (see votes.go); 0: none.
	heldTerm uint64

	trimming trimmer
}

var (
	_ raft.LogStore          = (*Store)(nil)
	_ raft.StableStore       = (*Store)(nil)
	_ raft.MonotonicLogStore = (*Store)(nil)
)

// Open opens the store, or makes it. It fails if another process holds the bbolt file for more than
// a second. If the last process requested a cut (see RequestCut), Open does that first.
func Open(options Options) (*Store, error) {
	if err := checkKind(options.Dir, options.Kind); err != nil {
		return nil, err
	}
	if options.Logger == nil {
		return nil, errNoLogger
	}
	path := options.Kind.path(options.Dir)
	if err := finishReplacing(path); err != nil {
		return nil, err
	}
	files, err := openBackend(options.Kind, path, options.Logger)
	if err != nil {
		return nil, err
	}
	store, err := newStore(files, options)
	if err != nil {
		return nil, errors.Join(err, files.Close())
	}
	return store, nil
}

var errNoLogger = errors.New("logstore: Options.Logger and Options.Fatal are required")

func newStore(files backend, options Options) (*Store, error) {
	if options.Logger == nil || options.Fatal == nil {
		return nil, errNoLogger
	}
	s := &Store{backend: files, kind: options.Kind, path: options.Kind.path(options.Dir), logger: options.Logger, fits: options.Fits}
	if s.fits == nil {
		s.fits = func(uint64) error { return nil }
	}
	s.disk.init(options)
	s.trimming.init(options.Kind)
	if err := s.load(); err != nil {
		return nil, fmt.Errorf("open the raft log %s: %w", s.path, err)
	}
	s.trimming.start(s)
	return s, nil
}

// load finds the log's bounds, and does a requested cut.
func (s *Store) load() error {
	first, err := s.backend.FirstIndex()
	if err != nil {
		return err
	}
	last, err := s.backend.LastIndex()
	if err != nil {
		return err
	}
	if s.wiped, err = s.readIndex(wipedKey); err != nil {
		return err
	}
	if s.noted, err = s.readIndex(endKey); err != nil {
		return err
	}
	if s.closed, err = s.readIndex(closedKey); err != nil {
		return err
	}
	if err := s.cacheMetadata(); err != nil {
		return err
	}
	if err := reaches(max(last, s.wiped), s.noted); err != nil && s.kind != WAL { // see checkTail
		return err
	}
	switch {
	case last <= s.wiped:
		first, last = 0, 0
	case first <= s.wiped:
		if first, err = s.firstBeyond(s.wiped, last); err != nil {
			return err
		}
	}
	s.setBounds(first, last)
	return s.doRequestedCut()
}

// Close stops the store's own goroutine and closes the files. No method may be called afterwards.
func (s *Store) Close() error {
	s.trimming.stop()
	s.noteEnd()
	return s.backend.Close()
}

// Kind returns the kind of the log.
func (s *Store) Kind() Kind { return s.kind }

// FirstIndex returns the index of the oldest entry, 0 if the log is empty.
func (s *Store) FirstIndex() (uint64, error) { return s.first.Load(), nil }

// LastIndex returns the index of the newest entry, 0 if the log is empty.
func (s *Store) LastIndex() (uint64, error) { return s.last.Load(), nil }

// bounds returns the first and last index, either from one moment or from two successive ones. last
// is 0 if the log is empty.
func (s *Store) bounds() (first, last uint64) { return s.first.Load(), s.last.Load() }

func (s *Store) setBounds(first, last uint64) {
	s.first.Store(first)
	s.last.Store(last)
}

// StoreLog writes one entry. It is on the disk when the call returns nil.
func (s *Store) StoreLog(log *raft.Log) error { return s.StoreLogs([]*raft.Log{log}) }

// StoreLogs writes entries in one transaction. They are on the disk when the call returns nil. They
// must continue the log without a gap.
func (s *Store) StoreLogs(logs []*raft.Log) error {
	if len(logs) == 0 {
		return nil
	}
	s.appends.Lock()
	defer s.appends.Unlock()
	if err := s.checkFollows(logs); err != nil {
		return err
	}
	if s.closed > 0 {
		if err := s.setMarker(closedKey); err != nil {
			return err
		}
		s.closed = 0
	}
	if err := s.write("store entries", func() error { return s.backend.StoreLogs(withChecksums(logs)) }); err != nil {
		return err
	}
	if s.last.Load() == 0 {
		s.first.Store(logs[0].Index)
	}
	s.last.Store(logs[len(logs)-1].Index)
	s.weighAppended(logs)
	return nil
}

// checkFollows refuses entries that would leave a hole before them.
func (s *Store) checkFollows(logs []*raft.Log) error {
	before := s.last.Load()
	if before == 0 {
		before = logs[0].Index - 1
	}
	if before < s.wiped {
		before = s.wiped
	}
	for _, log := range logs {
		if log.Index != before+1 {
			return fmt.Errorf("cannot store entries: expected index %d next, found %d", before+1, log.Index)
		}
		before = log.Index
	}
	return nil
}

// write does one write, or refuses it if an earlier one failed.
func (s *Store) write(what string, do func() error) error {
	if s.kind == WAL && !guard.On("raft-wal") {
		return do()
	}
	return s.disk.write(what, do)
}
