package journal

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/internal/panics"
	"github.com/ballastdb/ballast/internal/vfs"
)

// Hash is the chain's value for the whole journal up to an entry. It is zero for the empty journal.
type Hash [2]uint64

// Format defines the entries of a journal.
type Format interface {
	// Ends reports whether a segment that ends with the bytes b can end at the chain value after.
	// It is a cheap check for segments that are not read in full. It finds most of those that are
	// torn or belong elsewhere.
	Ends(b []byte, after Hash) bool
	// Size returns the length in bytes of the first entry in b, or 0 if b is too short to tell. b
	// may end within the entry.
	Size(b []byte) (int, error)
	// Chain returns the hash of a journal after entry, which has this sequence number. before is
	// the hash before it. Chain refuses an entry that is damaged or belongs elsewhere.
	Chain(before Hash, sequence uint64, entry []byte) (Hash, error)
	// MaxSize returns the largest possible length of an entry.
	MaxSize() int
}

// Position is a place between two entries.
type Position struct {
	// Sequence is the number of entries before the position, and so the sequence number of the last
	// of them.
	Sequence uint64
	// Bytes is the length of these entries.
	Bytes uint64
	// Hash is the chain's value after these entries.
	Hash Hash
}

// DefaultSegmentBytes is the largest total length of a segment's entries.
const DefaultSegmentBytes = 64 << 20

// Config configures a journal.
type Config struct {
	// Dir belongs to the journal alone. It is created if its parent exists.
	Dir string
	// Marks is the directory for index points, which speed up reads of older entries. They can be
	// rebuilt from the journal. It is created if its parent exists. If Marks is empty, such a read
	// starts by reading a whole segment.
	Marks string
	// FS is the file system. If it is nil, the real one is used.
	FS vfs.FS
	// Format defines the entries.
	Format Format
	// SegmentBytes is the limit for a segment. 0: DefaultSegmentBytes. Members with different
	// limits have the same journal, but in different files.
	SegmentBytes uint64
	// Room is called when a write finds no space on the disk, and may wait. If it returns nil, the
	// write is tried again; an error ends the journal. If Room is nil, such a write fails like any
	// other.
	Room func(error) error
	// MayCompress reports whether compressed segments may be written, which older programs cannot
	// read. nil: never.
	MayCompress func() bool
	// Logger is optional.
	Logger hclog.Logger
	// Panics records the panics of work on index points.
	Panics *panics.Recorder
}

// Errors.
var (
	// ErrNotFound: the journal has no entry with that sequence number.
	ErrNotFound = errors.New("no such entry in the journal")
	// ErrCorrupt: the journal does not contain what was appended, or the disk cannot read it.
	ErrCorrupt = errors.New("corrupt journal")
	// ErrReplaced: the journal was cut or replaced while it was being read.
	ErrReplaced = errors.New("journal was replaced while being read")
)

// Journal is an open journal.
type Journal struct {
	fs        vfs.FS
	dir       string
	pointsDir string // empty: no index points are kept
	format    Format
	limit     uint64
	piece     uint64 // see WriteBack
	room      func(error) error
	logger    hclog.Logger
	panics    *panics.Recorder
	listener  listeners

	mayCompress func() bool

	missing chan struct{} // see Missing
	grown   chan struct{} // see Grown
	spared  chan struct{} // see Spare

	// Take these locks in this order. To change the list of segments, hold writing and mu. To
	// remove a segment, hold syncing too.
	mending sync.Mutex // one split, cut, or removal of damaged files at a time
	writing sync.Mutex // one append or change of the segments at a time
	syncing sync.Mutex // one Sync, or removal of a segment, at a time

	indexing sync.Mutex    // held while a segment's index points are being found
	reported atomic.Uint64 // entry that a reader found damaged; 0: none

	shortened atomic.Bool // shortenHoles has nothing left to do

	mu        sync.RWMutex
	segments  []*segment
	end       Position
	beginning Beginning       // everything before it has expired
	spare     uint64          // expired entries up to here are not needed by any start
	keepers   int             // cursors that keep expired files
	undecided bool            // the scan found damage that decide still has to remove or set aside
	suspects  []misplacedFile // files that the scan did not accept as segments
	filling   bool            // a Filler is at work
	cuts      uint64          // number of cuts and replacements, by which readers notice them
	dirty     bool            // a file name has changed since the directory was synced
	failed    error           // the first failure of a write; nothing is written after it

	shrunk struct{ from, to uint64 } // bytes before and after compression, also under mu
}

// Open opens a journal, or creates an empty one. It reads the two ends of every segment, and the
// entries only of segments that do not lead to the next one. The newest segment never does. So a
// long history does not slow it down. Verify, and reads, find damage within a segment.
//
// Open leaves out what does not fit: a torn tail, or a hole. Which of the two it is depends on
// where the owner continues, with Truncate, Place or Append. Only then are files changed.
func Open(c Config) (*Journal, error) {
	j, err := scanned(c, false)
	if err != nil {
		return nil, err
	}
	j.openPoints()
	if err := j.removeDrafts(); err != nil {
		return nil, errors.Join(fmt.Errorf("cannot open journal %s: %w", j.dir, err), j.Close())
	}
	return j, nil
}

// scanned returns a journal as described by the ends of its files or, if whole is set, by all its
// entries. It does not change an existing journal.
func scanned(c Config, whole bool) (*Journal, error) {
	j := &Journal{
		fs: c.FS, dir: filepath.Clean(c.Dir), pointsDir: c.Marks, format: c.Format, limit: c.SegmentBytes, piece: pieceBytes,
		room: c.Room, logger: c.Logger, panics: c.Panics, mayCompress: c.MayCompress,
		missing: make(chan struct{}, 1), grown: make(chan struct{}, 1), spared: make(chan struct{}, 1),
	}
	if j.fs == nil {
		j.fs = vfs.OS{}
	}
	if j.mayCompress == nil {
		j.mayCompress = func() bool { return false }
	}
	if j.limit == 0 {
		j.limit = DefaultSegmentBytes
	}
	if j.logger == nil {
		j.logger = hclog.NewNullLogger()
	}
	if err := j.scan(whole); err != nil {
		return nil, errors.Join(fmt.Errorf("cannot open journal %s: %w", j.dir, err), j.Close())
	}
	return j, nil
}

// End returns the position after the newest entry.
func (j *Journal) End() Position {
	j.mu.RLock()
	defer j.mu.RUnlock()
	return j.end
}

// Sync makes everything appended so far durable. A failure is final: see Append.
func (j *Journal) Sync() error {
	defer panics.KeepFatal()
	j.syncing.Lock()
	defer j.syncing.Unlock()
	type target struct {
		s    *segment
		size uint64
	}
	var targets []target
	var newest segment
	j.mu.Lock()
	err, dirty := j.failed, j.dirty
	j.dirty = false // a later change of a name sets it again
	for _, s := range j.segments {
		if s.synced < s.size {
			targets = append(targets, target{s, s.size})
			newest = *s
		}
	}
	j.mu.Unlock()
	if err != nil {
		return err
	}
	j.savePoints(&newest) // without them, no entry after a damaged one could be checked
	for _, t := range targets {
		if err := j.syncSegment(t.s); err != nil {
			return j.fail(fmt.Errorf("cannot sync the journal: %w", err))
		}
	}
	if dirty {
		if err := j.fs.SyncDir(j.dir); err != nil {
			return j.fail(fmt.Errorf("sync the journal's directory: %w", err))
		}
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, t := range targets {
		t.s.synced = t.size
	}
	return j.closeFull()
}

// syncSegment syncs a segment's file, which is open only for the writer. The caller holds syncing.
func (j *Journal) syncSegment(s *segment) error {
	if s.file != nil {
		return s.file.Sync()
	}
	f, err := j.fs.OpenFile(j.path(s.first), os.O_RDWR, 0)
	if errors.Is(err, os.ErrNotExist) {
		return nil // it has expired
	}
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

// path returns the path of a segment.
func (j *Journal) path(first uint64) string { return j.pathOf(first, suffix) }

func (j *Journal) pathOf(first uint64, suffix string) string {
	return filepath.Join(j.dir, segmentName(first, suffix))
}

// closeFull closes the files of segments that are full and durable. The caller holds mu.
func (j *Journal) closeFull() error {
	for i, s := range j.segments {
		if s.file == nil || i == len(j.segments)-1 || s.synced < s.size {
			continue
		}
		if err := s.file.Close(); err != nil {
			return fmt.Errorf("cannot close a segment of the journal: %w", err)
		}
		s.file = nil
	}
	return nil
}

// fail records the first failure. After a failed write or fsync the kernel may have dropped the
// data that it could not write, so a later success would prove nothing.
func (j *Journal) fail(err error) error {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.failed == nil {
		j.failed = err
	}
	return err
}

// broken returns the first failure, or os.ErrClosed if the journal is closed.
func (j *Journal) broken() error {
	j.mu.RLock()
	defer j.mu.RUnlock()
	return j.failed
}

// Close closes the files. It does not sync.
func (j *Journal) Close() error {
	j.writing.Lock()
	defer j.writing.Unlock()
	j.syncing.Lock()
	defer j.syncing.Unlock()
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.failed == nil {
		j.failed = os.ErrClosed
	}
	j.cuts++
	return j.closeFiles()
}

func (j *Journal) closeFiles() error {
	var errs []error
	for _, s := range j.segments {
		if s.file != nil {
			errs = append(errs, s.file.Close())
			s.file = nil
		}
	}
	return errors.Join(errs...)
}
