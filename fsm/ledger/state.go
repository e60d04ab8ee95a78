package ledger

import (
	"errors"
	"fmt"

	. "github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger/internal/ids"
	"github.com/ballastdb/ballast/fsm/page"
)

// State is the books at one log index.
type State struct {
	space  *page.Space
	ids    *ids.Store
	tables []table // see declareTables

	metas      *page.Table
	sets       *page.Table
	ledgers    *page.Table
	accounts   *page.Table
	holds      holdTable
	velocity   velocityTable
	reversals  reversalTable
	low        lowBalanceTable
	topUps     topUpTable
	policies   policyTable
	memories   memoryTable
	wallets    walletTable
	grants     grantTable
	extras     grantSideTable
	bills      grantSideTable
	returns    grantSideTable
	payoffs    grantSideTable
	unpaidDays grantSideTable
	undisputed grantSideTable
	allowances allowanceTable
	pins       slotTable
	debts      debtTable
	prices     priceTable
	disputes   disputeTable
	dailySums  *page.Table
	zones      zoneTable
	families   familyTable
	budgets    budgetTable
	clock      clockTable
	labels     labelTable

	// Decoded copies of records. flush writes them back.
	meta     meta
	settings Settings

	// Derived from the records, so Rebuild restores the same.
	byID          *page.Index // accounts
	ledgerSlots   map[string]uint32
	listing       *listing
	ledgerListing *listing
	anyStandby    bool // a ledger has a standby account; otherwise applyFast need not look

	index      uint64 // log index of the current call
	task       task
	work       int // of the current call: see work.go
	ahead      ahead
	unit       unit
	repayments []repayment // empty between calls
	noFastPath bool        // skips applyFast, so that tests can compare both paths
	preview    *Preview    // set in the private copy that makes one
	readRoom   *int        // set in the private copy of a read with a budget
}

// ErrState is wrapped by the errors of Rebuild. It means that the pages do not hold a ledger state
// that this version can read.
var ErrState = errors.New("invalid ledger state")

// New returns an empty state.
func New() *State {
	s := &State{space: page.NewSpace(), settings: DefaultSettings()}
	s.ids = ids.New(s.declareTables(), subjects{s})
	s.forgetDerived()
	return s
}

// Space returns the state's pages, for digests, views and loading.
func (s *State) Space() *page.Space { return s.space }

// begin starts a call. It advances log time, and the first call creates the records that every
// state has.
func (s *State) begin(index uint64, now int64) {
	s.index = index
	if s.metas.Len() == 0 {
		s.initialize()
	}
	if !s.clock.on {
		s.meta.logTime = max(s.meta.logTime, now)
	}
	s.ids.SetLog(s.log())
}

// initialize creates the first records of an empty state: meta, settings, queues and cells. The
// initial settings are part of the state, so a later version with other defaults must not change
// them here.
func (s *State) initialize() {
	for _, t := range s.tables {
		for range t.fixed {
			slot, _ := t.pages().Append(s.index)
			t.pages().End(slot, s.index)
		}
	}
	encodeSettings(s.sets.Begin(0), s.settings)
	s.sets.End(0, s.index)
}

// flush ends a call. It writes back decoded records that have changed.
func (s *State) flush() {
	var want [metaBytes]byte
	s.ids.SetLog(s.log())
	s.meta.encode(want[:], s.ids.Flush())
	if string(s.metas.Get(0)[8:]) != string(want[8:]) {
		copy(s.metas.Begin(0)[8:], want[8:])
		s.metas.End(0, s.index)
	}
}

// Advance moves log time to max(its previous value, now), as a log entry without operations does.
func (s *State) Advance(index uint64, now int64) {
	s.begin(index, now)
	s.flush()
}

// SetSettings applies new settings. If they are out of range, only log time moves, and the error
// names the field. The horizon does not move back when the window or the budget grows. When they
// shrink, it moves forward with the next operations.
func (s *State) SetSettings(index uint64, now int64, v Settings) error {
	err := v.Validate()
	s.begin(index, now)
	if err == nil && v != s.settings {
		s.putSettings(v)
	}
	s.flush()
	return err
}

func (s *State) putSettings(v Settings) {
	s.ids.ChangeSettings(v)
	s.settings = v
	encodeSettings(s.sets.Begin(0), v)
	s.sets.End(0, s.index)
}

// Rebuild derives everything that is not stored in pages, after pages were loaded. An error is the
// crew's or wraps ErrState.
func (s *State) Rebuild(crew page.Crew) error {
	s.forgetDerived()
	if err := s.checkLengths(); err != nil {
		return err
	}
	if s.metas.Len() == 0 {
		s.meta = meta{}
		s.settings = DefaultSettings()
		s.ids.Reset()
		return nil
	}
	if v := le.Uint32(s.metas.Get(0)[8:]); v != stateFormat {
		return stateError("records are of format %d, this version reads %d: run the version that wrote them", v, stateFormat)
	}
	s.meta = decodeMeta(s.metas.Get(0))
	if err := s.meta.checkBeginning(); err != nil {
		return err
	}
	v := decodeSettings(s.sets.Get(0))
	if err := v.Validate(); err != nil {
		return stateError("settings: %v", err)
	}
	s.settings = v
	if err := s.rebuildTables(crew); err != nil {
		return err
	}
	err := s.ids.Rebuild(s.log(), v, decodeMarks(s.metas.Get(0)), crew)
	if errors.Is(err, ids.ErrRecords) {
		return stateError("%v", err)
	}
	return err
}

// yieldRecords is the number of records read between two calls of a YieldFunc.
const yieldRecords = 512

// yielder calls a YieldFunc once every yieldRecords calls of next.
type yielder struct {
	yield page.YieldFunc
	n     int
}

func (p *yielder) next() error {
	p.n++
	if p.n%yieldRecords != 0 {
		return nil
	}
	return p.yield()
}

func stateError(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrState, fmt.Sprintf(format, args...))
}

func (s *State) rebuildLedgers(*yielder) error {
	for slot := range s.ledgers.Len() {
		rec := s.ledgers.Get(slot)
		if rec[17] == 0 || rec[17] > MaxLedgerLen || rec[18] > MaxAssetLen || rec[16] > MaxScale {
			return stateError("ledger %d has lengths or a scale out of bounds", slot)
		}
		l := decodeLedger(rec)
		if uint64(max(l.credits, l.debits)) >= s.accounts.Len() {
			return stateError("ledger %q has system accounts %d and %d, but there are only %d accounts",
				l.name, l.credits, l.debits, s.accounts.Len())
		}
		s.ledgerSlots[string(l.name)] = uint32(slot)
		s.anyStandby = s.anyStandby || s.standbySlot(uint32(slot)) != 0
	}
	return nil
}

func (s *State) rebuildHolds(pause *yielder) error {
	s.holds.byAge = s.follows(holdsExpireByAge)
	return s.holds.rebuild(s.accounts.Len(), s.pins.table.Len(), pause)
}

// accountKey is a page.KeyFunc that also checks the account's record.
func (s *State) accountKey(slot uint64) (hash, locator uint64, err error) {
	rec := s.accounts.Get(slot)
	if rec[63] == 0 || rec[63] > MaxAccountLen {
		return 0, 0, stateError("account %d has an id of %d bytes", slot, rec[63])
	}
	if l := le.Uint32(rec[56:]); uint64(l) >= s.ledgers.Len() {
		return 0, 0, stateError("account %q belongs to ledger %d, but there are only %d ledgers", accountID(rec), l, s.ledgers.Len())
	}
	return s.byID.Hash(accountID(rec)), slot, nil
}

// LogTime returns the newest time in the log, in Unix nanoseconds, or 0 for an empty state.
func (s *State) LogTime() int64 { return s.meta.logTime }

// Sequence returns the newest entry's sequence number, or 0 if there is none.
func (s *State) Sequence() uint64 { return s.meta.sequence }

// JournalHash returns the chain's hash after all entries.
func (s *State) JournalHash() page.Digest { return s.meta.journal }

// JournalBytes returns the total length of all entries.
func (s *State) JournalBytes() uint64 { return s.meta.bytes }

// Settings returns the current settings.
func (s *State) Settings() Settings { return s.settings }
