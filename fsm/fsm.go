package fsm

import (
	"errors"
	"fmt"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/fsm/proposal"
	"github.com/ballastdb/ballast/internal/guard"
	"github.com/ballastdb/ballast/internal/panics"
	"github.com/ballastdb/ballast/internal/vfs"
)

// Config configures a state machine.
type Config struct {
	// Dir must exist. Dir/journal holds the journal. Dir/derived holds files that speed up its
	// reads and can be rebuilt.
	Dir string
	// FS is the file system of Dir. nil: the real one.
	FS vfs.FS
	// SegmentBytes is the journal's segment size. 0: journal.DefaultSegmentBytes.
	SegmentBytes uint64
	// Room is called when the journal finds no space on the disk: see journal.Config.
	Room func(error) error
	// RoomFor returns what is asked before files of the index in dir are merged: see index.Config.
	RoomFor func(dir string) func(bytes uint64) error
	// Logger, nil: none.
	Logger hclog.Logger
	// Fatal must end the process: the state machine met something that it must not continue past.
	// If Fatal returns, nothing more is applied.
	Fatal func(error)
	// Panics records the panics of work on the indexes and the index points.
	Panics *panics.Recorder
	// Others searches on other members, if this member lacks a part of history. nil: there are no
	// other members to ask.
	Others SearchFunc
	// Awaited reports whether a caller may be waiting for the results of the operations being
	// applied. If none is, as on followers, a Response has no results: they overwrite each other in
	// one buffer, which stays in the processor's cache. nil: always.
	Awaited func() bool
}

// Guards against faults of the raft library.
const (
	guardAppliedIndex guard.Name = "applied-shown"
	guardShutdown     guard.Name = "apply-at-shutdown"
	guardRestore      guard.Name = "failed-restore"
)

// Errors.
var (
	// ErrShuttingDown: BeginShutdown was called. A Response with this error says nothing about the
	// proposal's outcome: it is committed and will be applied after the next start.
	ErrShuttingDown = errors.New("the state machine is shutting down")
	// ErrOrder: raft delivered an index that is not above the previous one.
	ErrOrder = errors.New("log entry out of order")
)

// FSM is the state machine. Raft calls Apply, ApplyBatch, Snapshot and Restore from one goroutine.
// Everything else may be called from any goroutine.
type FSM struct {
	logger  hclog.Logger
	fatal   func(error)
	panics  *panics.Recorder
	awaited func() bool
	running atomic.Bool // raft has started
	journal *journal.Journal
	finder  idIndex // operations and references
	ends    idIndex // the last entries of holds
	applied applied
	upkeep  upkeepWatch
	marks   chan *Mark // has room for the pinned mark
	now     func() time.Time
	others  SearchFunc
	// accountIndex opens the index by account. nil: there is none.
	accountIndex atomic.Pointer[func() AccountIndex]
	// askForHoldsAt is when the others may be asked for the ends of holds again.
	askForHoldsAt atomic.Pointer[time.Time]
	// received is set by ExpectReceived.
	received atomic.Bool
	// remembers caches RemembersSince.
	remembers atomic.Int64
	testTime  atomic.Int64  // caches TestTime
	version   atomic.Uint32 // the cluster version; 0 before anything is applied
	copyLimit atomic.Uint64 // see LimitCopies

	// Only raft's goroutine touches these.
	decoder proposal.Decoder
	out     ledger.Output
	unheard []format.Result // buffer for results that no caller awaits
	replay  replay

	// mu guards the fields below. It is held for one proposal, or one page of a snapshot, at a
	// time.
	mu          sync.RWMutex
	state       *state
	receiver    *Receiver     // receives another member's snapshot, or has one ready; nil: none
	started     bool          // the journal matches the state; before, it is left over from another run
	index, term uint64        // of the newest log entry that the state shows
	since       SnapshotStats // size of the log since the newest mark
	// configuration is raft's encoded configuration at index since.Configuration.
	configuration []byte
	pinned        *Mark         // nil: none
	reads         []*Accounts   // the open reads of all accounts, oldest first
	settled       atomic.Uint64 // index of a mark: see Settled
	// snapshotSequence is the newest entry of the newest snapshot on the disk.
	snapshotSequence atomic.Uint64
	last             *Mark         // newest released mark; nil: none
	changed          uint64        // see Mark.Changed
	skipped          uint64        // number of marks at which nothing was pinned
	pauses           int           // number of reasons not to take snapshots
	idle             chan struct{} // closed when nothing is pinned; nil: no caller waits
	stopped          error         // why nothing more is applied or snapshotted
}

var _ raft.BatchingFSM = (*FSM)(nil)

// Open opens a state machine with an empty state and the journal in Dir. Raft then restores the
// newest snapshot, if there is one, and replays the log.
func Open(c Config) (*FSM, error) {
	if c.Fatal == nil {
		return nil, errors.New("cannot open the state machine: Config.Fatal is missing")
	}
	if c.Logger == nil {
		c.Logger = hclog.NewNullLogger()
	}
	if c.FS == nil {
		c.FS = vfs.OS{}
	}
	if c.Awaited == nil {
		c.Awaited = func() bool { return true }
	}
	derived := derivedDir(&c)
	f := &FSM{
		logger: c.Logger, fatal: c.Fatal, awaited: c.Awaited, state: newState(), marks: make(chan *Mark, 1), now: time.Now, others: c.Others,
		panics: c.Panics,
	}
	j, err := journal.Open(journal.Config{
		Dir: filepath.Join(c.Dir, "journal"), Marks: filepath.Join(derived, "marks"), FS: c.FS, Format: entryFormat{},
		SegmentBytes: c.SegmentBytes, Room: c.Room, Logger: c.Logger.Named("journal"), Panics: c.Panics,
		MayCompress: func() bool { return compressesJournal(f.ClusterVersion()) },
	})
	if err != nil {
		return nil, fmt.Errorf("cannot open the state machine: %w", err)
	}
	f.journal = j
	f.finder = openIndex(&c, derived, j, false)
	f.ends = openIndex(&c, derived, j, true)
	return f, nil
}

// BeginShutdown stops the state machine for good. After it returns, nothing is applied or
// snapshotted, and every wait for an index has ended. Call it before raft.Shutdown, during which
// raft may drop a batch and still deliver the next one. A state with such a gap must not be seen or
// kept.
func (f *FSM) BeginShutdown() { f.stop(ErrShuttingDown) }

// Halt stops the state machine like BeginShutdown, but because the state cannot be trusted. Waiting
// callers get the reason.
func (f *FSM) Halt(reason error) { f.stop(reason) }

func (f *FSM) stop(err error) {
	f.mu.Lock()
	if f.stopped == nil {
		f.stopped = err
	}
	f.mu.Unlock()
	f.applied.stop(err)
}

// die stops the state machine and the process.
func (f *FSM) die(err error) {
	f.stop(err)
	f.endProcess(err)
}

// endProcess is die for a caller that has set stopped.
func (f *FSM) endProcess(err error) {
	f.applied.stop(err)
	f.logger.Error("the state machine failed and is stopping the process", "error", err)
	f.fatal(err)
}

// halted returns why nothing may be applied or snapshotted, or nil. The caller holds mu.
func (f *FSM) halted() error {
	if errors.Is(f.stopped, ErrShuttingDown) && !guard.On(guardShutdown) {
		return nil
	}
	return f.stopped
}

// Close closes the journal. Shut raft down first.
func (f *FSM) Close() error {
	f.BeginShutdown()
	return errors.Join(f.finder.Close(), f.ends.Close(), f.journal.Close())
}
