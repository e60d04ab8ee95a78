package ledger

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"
	"sort"
	"sync"
)

// listing holds the order of ids as runs of slots, each sorted by id. Ids never change and accounts
// are never removed, so a run stays valid, and new accounts only change the last run. It takes 4
// bytes an account and is built on demand. It has its own lock because several readers may build it
// at once.
type listing struct {
	byLedger bool // runs are sorted by ledger first

	mu      sync.Mutex
	runs    [][]uint32 // immutable; all but the last have runMax slots
	covered uint64     // all slots below this are in runs
}

func (s *State) listingFor(q AccountQuery) *listing {
	if q.Ledger != "" {
		return s.ledgerListing
	}
	return s.listing
}

// runMax is how many slots are sorted at a time, which takes a few milliseconds.
const runMax = 1 << 14

// PrepareListing sorts up to runMax new accounts into the listing that a query needs. It returns
// true when none are left. It needs only shared access. Call it repeatedly, and release the lock
// between calls.
func (s *State) PrepareListing(q AccountQuery) bool {
	l := s.listingFor(q)
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.covered == s.accounts.Len() {
		return true
	}
	first := l.covered / runMax * runMax
	end := min(first+runMax, s.accounts.Len())
	run := s.sortedRun(l, end)
	if last := len(l.runs) - 1; first < l.covered { // the last run was not full
		l.runs[last] = s.joinRuns(l, l.runs[last], run)
	} else {
		l.runs = append(l.runs, run)
	}
	l.covered = end
	return end == s.accounts.Len()
}

// listed is an account with what decides most comparisons in a listing.
type listed struct {
	head         uint64 // first 8 bytes of the id
	ledger, slot uint32
}

func (s *State) listedIn(l *listing, slot uint32) listed {
	rec := s.accounts.Get(uint64(slot)) // an id is followed by zeros, so a shorter one sorts first
	item := listed{head: binary.BigEndian.Uint64(rec[64:]), slot: slot}
	if l.byLedger {
		item.ledger = decodeAccount(rec).ledger
	}
	return item
}

func (s *State) compareListed(a, b listed) int {
	if c := cmp.Or(cmp.Compare(a.ledger, b.ledger), cmp.Compare(a.head, b.head)); c != 0 {
		return c
	}
	return bytes.Compare(s.idAt(a.slot), s.idAt(b.slot))
}

// sortedRun sorts the slots below end that a listing does not cover.
func (s *State) sortedRun(l *listing, end uint64) []uint32 {
	items := make([]listed, 0, end-l.covered)
	for slot := l.covered; slot < end; slot++ {
		items = append(items, s.listedIn(l, uint32(slot)))
	}
	slices.SortFunc(items, s.compareListed)
	run := make([]uint32, len(items))
	for i := range items {
		run[i] = items[i].slot
	}
	return run
}

// joinRuns returns a new run with the slots of both. It searches old, which is usually much longer.
func (s *State) joinRuns(l *listing, old, added []uint32) []uint32 {
	run := make([]uint32, 0, len(old)+len(added))
	for _, slot := range added {
		item := s.listedIn(l, slot)
		at := sort.Search(len(old), func(i int) bool { return s.compareListed(s.listedIn(l, old[i]), item) > 0 })
		run = append(append(run, old[:at]...), slot)
		old = old[at:]
	}
	return append(run, old...)
}

// firstOfLedger returns where a ledger's accounts begin in a run that is sorted by ledger.
func (s *State) firstOfLedger(run []uint32, ledger uint32) int {
	return sort.Search(len(run), func(i int) bool { return s.listedIn(s.ledgerListing, run[i]).ledger >= ledger })
}
