package ids

import (
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/page"
)

// Sizes of records in bytes, including the leading index. fsm/ledger/README.md describes them.
const (
	RecordBytes  = 80 // in Tables.Done and Tables.Refused
	QueueBytes   = 32
	CellBytes    = 16 // in Tables.Cells and Tables.Early
	HorizonBytes = 32
)

// Numbers of queues and cells.
const (
	Buckets        = 64
	Queues         = Buckets + 1
	Cells          = 4096
	cellsPerBucket = Cells / Buckets
)

// Number of bits for a position in the locators of the indexes. They can count more records than a
// queue has: see LimitsOf.
const (
	donePosBits   = 33
	bucketPosBits = 27
)

// Tables are the pages of a Store. Their owner declares them, and makes Queues and Cells empty
// records in the tables of these names. After that, only the Store uses them.
type Tables struct {
	Done    *page.Queue
	Refused [Buckets]*page.Queue

	Queues, Cells, Lookup, Early, Horizons *page.Table
}

// Books is what a Store must know about accounts to give a refusal its scope. It answers from what
// is stored, and ignores what the unit itself would make.
type Books interface {
	SubjectOf(op *format.Operation) Subject
	AccountID(slot uint32) []byte
	FindAccount(id []byte) (slot uint32, ok bool)
}

// Log says how far the log has come.
type Log struct {
	Index uint64
	Time  int64 // Unix nanoseconds
	// Expired is the newest entry that history has dropped, and LegacyThrough the newest from
	// before cluster version 3.
	Expired, LegacyThrough uint64
	// ScopedHorizons says that the rules of horizons.go are in force.
	ScopedHorizons bool
	// TestClock says that Time may be years away from callers' clocks. Then no id is forgotten.
	TestClock bool
}

// Marks are the numbers that the owner stores for a Store.
type Marks struct {
	// Horizon never goes back. Operations that took effect are forgotten if their keep time is
	// earlier. Newest is the newest horizon of any cell or scope. Both are in Unix nanoseconds.
	Horizon, Newest int64
	// ExactRecords counts the exact records in the buckets, including forgotten ones.
	ExactRecords uint64
}

// Store remembers the answers to operation ids.
type Store struct {
	books  Books
	log    Log
	window int64 // the id window, in nanoseconds

	done        idQueue
	refused     [Buckets]idQueue
	queues      *page.Table // the head and tail of each queue
	cells       *page.Table // the horizon of each cell
	lookupTable *page.Table // the only record of historyLookup
	early       *page.Table // see idtime.go
	horizons    horizonTable

	marks   Marks
	lookups historyLookup

	// Derived from the records, so Rebuild restores the same.
	byKey        *page.Index // ids of operations that took effect
	byRefusedKey *page.Index // ids of refused operations, live records only; hashes like byKey
	byCall       callIndex   // see refusalindex.go

	// lateUntil is a position in done from which on no id is late: see MayRememberLate.
	lateUntil uint64

	unit Unit // reused, so that the usual operation does not allocate
	// readOnly is set in the copy that ReadOnly returns.
	readOnly bool
}

// New returns an empty store with the default settings.
func New(t *Tables, books Books) *Store {
	s := &Store{books: books, queues: t.Queues, cells: t.Cells, lookupTable: t.Lookup, early: t.Early}
	s.unit.Store = s
	s.horizons.table = t.Horizons
	s.done = idQueue{Queue: t.Done, bits: donePosBits}
	for b, q := range t.Refused {
		s.refused[b] = idQueue{Queue: q, bits: bucketPosBits, prefix: uint64(b) << bucketPosBits}
	}
	s.Reset()
	return s
}

// ReadOnly returns a copy that answers units as the store would at a later point of the log, and
// remembers nothing. It shares the pages, and is valid only while they cannot change.
func (s *Store) ReadOnly(log Log) *Store {
	c := new(*s)
	c.unit = Unit{Store: c}
	c.readOnly = true
	c.SetLog(log)
	return c
}

// SetLog tells the store where the log stands, and moves the horizon along with the id window.
func (s *Store) SetLog(log Log) {
	s.log = log
	if log.TestClock {
		s.marks.Horizon = 0
	} else {
		s.marks.Horizon = max(s.marks.Horizon, s.WindowStart())
	}
}

// WindowStart returns the time at which the id window begins.
func (s *Store) WindowStart() int64 {
	if s.log.TestClock {
		return 0
	}
	return s.log.Time - s.window
}

// Flush ends a call. It writes the positions of the queues, and returns what the owner must store.
func (s *Store) Flush() Marks {
	s.unit.ops = nil
	s.unit.results = nil
	for i := range Queues {
		q := s.queue(i)
		if !q.dirty {
			continue
		}
		q.dirty = false
		rec := s.queues.Begin(uint64(i))
		le.PutUint64(rec[8:], q.Head())
		le.PutUint64(rec[16:], q.Tail())
		le.PutUint64(rec[24:], q.ahead)
		s.queues.End(uint64(i), s.log.Index)
	}
	return s.marks
}

// queue returns queue i, in the order of their records: done first, then the buckets.
func (s *Store) queue(i int) *idQueue {
	if i == 0 {
		return &s.done
	}
	return &s.refused[i-1]
}
