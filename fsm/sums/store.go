package sums

import (
	"cmp"
	"errors"
	"path/filepath"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/resources"
)

// Config configures a Store. Zero numbers mean the defaults.
type Config struct {
	Machine *fsm.FSM
	// Dir is the state machine's directory. Summaries are in Dir/derived/sums.
	Dir    string
	Logger hclog.Logger
	// Disk returns how much room the volume of a folder has. nil: it is not watched.
	Disk func(dir string) resources.DiskState
	// SummaryEntries is how many entries the smallest summary covers. Default 4,096.
	SummaryEntries uint64
	// MergeFiles is how many summaries make one of the next size, at least 2. Default 16.
	MergeFiles uint64
	// PassAccounts is how many accounts a report adds up in one pass over the journal, which bounds
	// its memory. Default 1,048,576.
	PassAccounts int
	// DayRows is how many rows of one day's charges and refunds the pages of a history can get
	// past, which bounds a page's memory. Default 1,048,576.
	DayRows int
}

// Store answers questions about sums from one member's state and journal. Any goroutine may use it.
type Store struct {
	cfg      Config
	machine  *fsm.FSM
	catalog  catalog
	rankings rankings
}

// New returns a store, and makes it the machine's index by account. It works without Run, but all
// answers then come from the journal.
func New(cfg Config) *Store {
	cfg.SummaryEntries = cmp.Or(cfg.SummaryEntries, 1<<12)
	cfg.MergeFiles = cmp.Or(cfg.MergeFiles, 16)
	cfg.PassAccounts = cmp.Or(cfg.PassAccounts, 1<<20)
	cfg.DayRows = cmp.Or(cfg.DayRows, 1<<20)
	if cfg.Disk == nil {
		cfg.Disk = func(string) resources.DiskState { return resources.DiskState{} }
	}
	least, n := cfg.SummaryEntries, cfg.MergeFiles
	s := &Store{cfg: cfg, machine: cfg.Machine, catalog: catalog{
		machine: cfg.Machine, logger: cfg.Logger, dir: filepath.Join(cfg.Dir, "derived", "sums"),
		sizes: [...]uint64{least * n * n * n, least * n * n, least * n, least},
	}}
	s.catalog.reset()
	s.machine.UseAccountIndex(func() fsm.AccountIndex { return &cursor{catalog: &s.catalog} })
	return s
}

// Head describes the state that an answer is as of.
type Head struct {
	Index    uint64
	LogTime  int64  // Unix nanoseconds
	Sequence uint64 // of the newest entry
	// Beginning is where the journal begins.
	Beginning format.Beginning
	// Ledger is the ledger that the answer is about, if it is about one.
	Ledger ledger.LedgerInfo
}

// view reads the journal as of one state. Close it.
type view struct {
	Head
	store  *Store
	roles  roles
	reader *fsm.Reader
	codes  codeFinder
	// goOn returns an error if reading should stop.
	goOn  func() error
	steps int
	// records and side are the memory of recordsOf and side.explain.
	records []record
	side    side
}

// openView returns a view that remembers the codes of so many holds. Call see afterwards.
func (s *Store) openView(open func() *fsm.Reader, holds int) *view {
	return &view{store: s, roles: roles{}, reader: open(), codes: codeFinder{reader: open(), size: holds}}
}

// see takes the view's head from the state. name is a ledger that exists, or empty for all.
func (v *view) see(state *ledger.State, index uint64, name string) {
	v.Head = Head{Index: index, LogTime: state.LogTime(), Sequence: state.Sequence(), Beginning: state.Beginning()}
	v.codes.expired = v.Beginning.Sequence
	if name != "" {
		v.Ledger, _ = state.Ledger([]byte(name))
		v.roles.add(state, &v.Ledger)
		return
	}
	for _, l := range state.Ledgers() {
		v.roles.add(state, &l)
	}
}

func (v *view) close() error { return errors.Join(v.reader.Close(), v.codes.reader.Close()) }

// checkKept returns an ExpiredError if expired entries may have been booked in the period or later.
func (v *view) checkKept(p *Period) error {
	if v.Beginning.Sequence == 0 || p.beginsAfter(v.Beginning.Time) {
		return nil
	}
	return &journal.ExpiredError{
		Beginning: journal.Beginning{Position: journal.Position{Sequence: v.Beginning.Sequence}, Time: v.Beginning.Time},
	}
}

// nameOf returns the id of an account. It never changes, so any later state has it too.
func (s *Store) nameOf(slot uint32) (id string) {
	s.machine.Read(func(state *ledger.State) { id, _, _, _ = state.AccountNames(slot) })
	return id
}

// checkEvery is how many entries a view reads between two calls of goOn.
const checkEvery = 256

// step counts entries that were read, and returns an error if reading should stop.
func (v *view) step(entries int) error {
	if v.steps += entries; v.steps < checkEvery {
		return nil
	}
	v.steps = 0
	return v.goOn()
}
