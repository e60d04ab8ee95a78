// Package index finds journal entries by key: an operation's id or a reference.
// fsm/journal/index/README.md describes the design.
package index

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/internal/panics"
	"github.com/ballastdb/ballast/internal/vfs"
)

// Keys returns the keys of the first entry in b, and the entry's length. A key is 0 if the entry
// has none of that kind. The seed makes keys unpredictable: otherwise a caller could choose many
// ids whose keys collide.
type Keys func(seed uint64, b []byte) (size int, id, reference uint64)

// Config configures an index.
type Config struct {
	// Dir belongs to the index alone. It and its parent are created whenever they are missing.
	Dir string
	// FS is the file system of Dir. nil: the real one.
	FS vfs.FS
	// Journal is the indexed journal. It must have just been opened, before any other call on it.
	Journal *journal.Journal
	Keys    Keys
	// TailKeys is the number of keys held in memory before they are written to a file, at least 2.
	// 0: a default that keeps searches and writes quick.
	TailKeys int
	// RoomFor returns an error if the disk cannot spare so many bytes. A merge is then put off,
	// which only makes searches slower. nil: there is always room.
	RoomFor func(bytes uint64) error
	// Logger is optional.
	Logger hclog.Logger
	// Panics records the panics of indexing and merging. The index stays right, because it covers
	// entries only once it has all their keys.
	Panics *panics.Recorder
}

// Index is an open index. The journal reports new entries as they are appended. So the index lags
// only after a start, and when missing entries have been filled in.
type Index struct {
	fs      vfs.FS
	dir     string
	journal *journal.Journal
	keys    Keys
	roomFor func(bytes uint64) error
	logger  hclog.Logger
	panics  *panics.Recorder
	seed    uint64

	tailKeys int
	pressure pressure

	wake  chan struct{} // there may be something to index
	merge chan struct{} // there may be something to merge or delete
	stop  context.CancelFunc
	done  sync.WaitGroup

	// mu guards the fields below. Never call the journal while holding it: the journal calls the
	// index under its own locks.
	mu      sync.Mutex
	runs    []*run    // sorted by first entry; those without a limit do not count yet
	tails   []*tail   // adjacent, newest last; all but the newest are turned into runs
	begun   bool      // the journal has said where it continues
	live    bool      // the last tail is being filled
	end     uint64    // newest entry
	changes uint64    // number of events that may have left something to index
	settled uint64    // everything up to this value of changes is indexed
	fellAt  time.Time // when the index last fell behind
	file    uint64    // number of the newest file
	dead    []*run    // to be closed and deleted
	failure error     // of the last step
	waiting int
	grown   chan struct{} // closed when waiting callers should look again
}

const suffix = ".run"

// indexing names the work for Config.Panics.
const indexing = "indexing the history"

// Open opens an index, or creates an empty one. It never fails: it rebuilds files that cannot be
// used. If it cannot write files, it keeps the newest keys in memory until that is full: see Err.
func Open(c Config) *Index {
	x := &Index{
		fs: c.FS, dir: c.Dir, journal: c.Journal, keys: c.Keys, logger: c.Logger, seed: rand.Uint64(), tailKeys: c.TailKeys,
		wake: make(chan struct{}, 1), merge: make(chan struct{}, 1), grown: make(chan struct{}), roomFor: c.RoomFor, panics: c.Panics,
	}
	if x.fs == nil {
		x.fs = vfs.OS{}
	}
	if x.tailKeys == 0 {
		x.tailKeys = defaultTail
	}
	if x.roomFor == nil {
		x.roomFor = func(uint64) error { return nil }
	}
	if x.logger == nil {
		x.logger = hclog.NewNullLogger()
	}
	x.load()
	x.journal.Listen(x)
	ctx, stop := context.WithCancel(context.Background())
	x.stop = stop
	x.done.Go(func() { x.keepUp(ctx) })
	x.done.Go(func() { x.panics.Loop("merging an index of the history", x.keepMerged)(ctx) })
	return x
}

// load opens the existing runs.
func (x *Index) load() {
	names, err := x.fs.ReadDir(x.dir)
	if errors.Is(err, os.ErrNotExist) {
		err = x.makeDir()
	}
	if err != nil {
		x.logger.Warn("an index of the history cannot be kept on the disk", "error", err)
	}
	for _, name := range names {
		path := filepath.Join(x.dir, name)
		number, err := strconv.ParseUint(strings.TrimSuffix(name, suffix), 10, 64)
		x.file = max(x.file, number)
		var r *run
		if err == nil {
			err = x.panics.Do(indexing, func() (err error) { r, err = openRun(x.fs, path); return err })
		}
		if err == nil && len(x.runs) > 0 && r.seed != x.seed {
			err = errors.Join(fmt.Errorf("%w: its hash seed differs from the seed of the other index files", errDamaged), r.unmap())
		}
		if err != nil {
			x.logger.Info("a part of an index of the history is made anew", "file", name, "reason", err)
			_ = x.fs.Remove(path) // if it stays, the next start finds it again
			continue
		}
		x.seed = r.seed
		x.runs = append(x.runs, r)
	}
	x.sort()
}

// makeDir creates the index's directory and its parent. An operator may remove them at any time.
func (x *Index) makeDir() error {
	_ = x.fs.Mkdir(filepath.Dir(x.dir), 0o700) // if it is still missing, the next call fails
	if err := x.fs.Mkdir(x.dir, 0o700); !errors.Is(err, os.ErrExist) {
		return err
	}
	return nil
}

func (x *Index) sort() {
	slices.SortFunc(x.runs, func(a, b *run) int {
		return cmp.Or(cmp.Compare(a.from.Sequence, b.from.Sequence), cmp.Compare(a.until().Sequence, b.until().Sequence))
	})
}

// Close stops the background work. The journal must not change any more.
func (x *Index) Close() error {
	x.stop()
	x.done.Wait()
	x.deleteDropped()
	x.mu.Lock()
	defer x.mu.Unlock()
	var errs []error
	for _, r := range x.runs {
		errs = append(errs, r.unmap())
	}
	x.runs, x.tails = nil, nil
	return errors.Join(errs...)
}

// Seed returns the seed for Keys.
func (x *Index) Seed() uint64 { return x.seed }

// Placed implements journal.Listener.
func (x *Index) Placed(after uint64) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.place(after)
}

func (x *Index) place(after uint64) {
	for _, r := range x.runs {
		if r.until().Sequence > after {
			r.limit = 0
		}
	}
	x.begun, x.live, x.end, x.tails = true, true, after, []*tail{x.newTail(after)}
	x.changed()
}

// Appended implements journal.Listener. After a panic, the background work reads the entries from
// the journal.
func (x *Index) Appended(after, until uint64, entries []byte) {
	if x.panics.Do(indexing, func() error { x.add(after, entries); return nil }) != nil {
		x.Placed(until)
	}
}

// liveTail returns the tail for the entries that follow one, and its number of keys.
func (x *Index) liveTail(after uint64) (t *tail, n int, live bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if !x.begun || x.end != after {
		x.place(after)
	}
	if !x.live {
		return nil, 0, false
	}
	t = x.tails[len(x.tails)-1]
	return t, t.n, true
}

func (x *Index) add(after uint64, entries []byte) {
	t, n, live := x.liveTail(after)
	sequence := after
	for len(entries) > 0 {
		sequence++
		if live && !t.takes(n, sequence) {
			t, live = x.nextTail(t, n, sequence-1)
			n = 0
		}
		size, id, reference := x.keys(x.seed, entries)
		if live {
			n = t.add(n, sequence, id, reference)
		}
		entries = entries[size:]
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	x.end = sequence
	switch {
	case live:
		t.n, t.until = n, sequence
	case x.live: // live was set a moment ago: entries appended meanwhile are read later
		x.tails = []*tail{x.newTail(sequence)}
		x.changed()
	}
	x.wakeWaiters()
}

// nextTail begins another tail, unless too many are waiting to be written. In that case the entries
// that follow are read from the journal later.
func (x *Index) nextTail(full *tail, n int, sequence uint64) (next *tail, live bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	full.n, full.until, x.end = n, sequence, sequence
	if x.live = len(x.tails) < mostTails; !x.live {
		x.changed()
		return full, false
	}
	x.awake()
	next = x.newTail(sequence)
	x.tails = append(x.tails, next)
	return next, true
}

// Changed implements journal.Listener.
func (x *Index) Changed() {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.changed()
}

// Expired implements journal.Listener. It leaves nothing to index, so searches need not wait until
// the expired runs are dropped.
func (x *Index) Expired() { x.awake() }

// changed makes the background work compare the journal with the index again. The caller holds mu.
func (x *Index) changed() {
	if x.settled == x.changes {
		x.fellAt = time.Now()
	}
	x.changes++
	x.awake()
}

func (x *Index) awake() {
	select {
	case x.wake <- struct{}{}:
	default: // a value is waiting already
	}
}

// wakeWaiters makes waiting callers look again. The caller holds mu.
func (x *Index) wakeWaiters() {
	if x.waiting > 0 {
		x.waiting = 0
		close(x.grown)
		x.grown = make(chan struct{})
	}
}

// Wait waits until the index has reached sequence. It does not wait for entries that this member's
// journal lacks.
func (x *Index) Wait(ctx context.Context, sequence uint64) error {
	for {
		x.mu.Lock()
		if x.has(sequence) {
			x.mu.Unlock()
			return nil
		}
		x.waiting++
		grown := x.grown
		x.mu.Unlock()
		select {
		case <-grown:
		case <-ctx.Done():
			return fmt.Errorf("while waiting for an index of the history: %w", context.Cause(ctx))
		}
	}
}
