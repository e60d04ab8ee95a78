package ledger

import (
	"bytes"
	"cmp"
	"container/heap"
	"encoding/binary"
	"slices"
	"sort"
	"sync"
)

// AccountQuery selects accounts for a listing.
type AccountQuery struct {
	Prefix        string // only ids that start with it
	Ledger        string // only accounts of this ledger; empty: all
	After         string // only ids that sort after it
	Limit         int    // largest number of accounts, at least 1
	IncludeSystem bool
	// If HasBelow is set, only open accounts with money of their own are listed, and only if less
	// than Below is available.
	HasBelow bool
	Below    int64
}

// maxExamined is how many accounts one call of Accounts looks at. It blocks changes of the state
// meanwhile.
const maxExamined = 4096

// afterSystemIDs sorts after the ids of all system accounts, and before all later ids.
const afterSystemIDs = "@\xff"

// Accounts lists accounts sorted by the bytes of their ids. next is empty at the end of the list;
// otherwise it is the id of the last account that it has looked at. With HasBelow there may be more
// to come, however few it returns.
// Call PrepareListing until it returns true first; otherwise this call does all of that work.
func (s *State) Accounts(q AccountQuery) (accounts []Account, next string) {
	for !s.PrepareListing(q) {
	}
	l := s.listingFor(q)
	l.mu.Lock()
	runs := slices.Clone(l.runs)
	l.mu.Unlock()

	if _, known := s.ledgerSlots[q.Ledger]; q.Ledger != "" && !known {
		return nil, ""
	}
	var last []byte
	for m, examined := s.merge(runs, q), 0; m.Len() > 0; {
		slot := m.cursors[0][0]
		id := s.idAt(slot)
		switch {
		case !bytes.HasPrefix(id, []byte(q.Prefix)):
			return accounts, ""
		case id[0] == '@' && !q.IncludeSystem:
			q.After = afterSystemIDs
			m = s.merge(runs, q)
		case len(accounts) == q.Limit, q.HasBelow && examined == maxExamined:
			return accounts, string(last)
		default:
			if found, ok := s.selected(slot, &q); ok {
				accounts = append(accounts, found)
			}
			last = id
			examined++
			m.advance()
		}
	}
	return accounts, ""
}

// selected returns the account at slot, unless the query's amount rules it out.
func (s *State) selected(slot uint32, q *AccountQuery) (Account, bool) {
	if q.HasBelow && s.storedAccount(slot).flags&(flagChild|flagClosed|flagSystem) != 0 {
		return Account{}, false
	}
	found, _ := s.AccountBySlot(slot)
	return found, !q.HasBelow || found.Available < q.Below
}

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

// merged is a heap of the remaining part of each run, ordered by its first id.
type merged struct {
	s       *State
	cursors [][]uint32
}

// merge cuts each run to the query's ledger, and starts it at the first matching id.
func (s *State) merge(runs [][]uint32, q AccountQuery) *merged {
	m := &merged{s: s}
	prefix, behind := []byte(q.Prefix), []byte(q.After)
	for _, run := range runs {
		if q.Ledger != "" {
			only := s.ledgerSlots[q.Ledger]
			run = run[s.firstOfLedger(run, only):s.firstOfLedger(run, only+1)]
		}
		i := sort.Search(len(run), func(i int) bool {
			id := s.idAt(run[i])
			return bytes.Compare(id, prefix) >= 0 && (len(behind) == 0 || bytes.Compare(id, behind) > 0)
		})
		if i < len(run) {
			m.cursors = append(m.cursors, run[i:])
		}
	}
	heap.Init(m)
	return m
}

// firstOfLedger returns where a ledger's accounts begin in a run that is sorted by ledger.
func (s *State) firstOfLedger(run []uint32, ledger uint32) int {
	return sort.Search(len(run), func(i int) bool { return s.listedIn(s.ledgerListing, run[i]).ledger >= ledger })
}

func (m *merged) advance() {
	if rest := m.cursors[0][1:]; len(rest) > 0 {
		m.cursors[0] = rest
		heap.Fix(m, 0)
		return
	}
	heap.Pop(m)
}

// Len, Less, Swap, Push and Pop implement heap.Interface.
func (m *merged) Len() int { return len(m.cursors) }

func (m *merged) Less(i, j int) bool {
	return bytes.Compare(m.s.idAt(m.cursors[i][0]), m.s.idAt(m.cursors[j][0])) < 0
}
func (m *merged) Swap(i, j int) { m.cursors[i], m.cursors[j] = m.cursors[j], m.cursors[i] }
func (m *merged) Push(x any)    { m.cursors = append(m.cursors, x.([]uint32)) }

func (m *merged) Pop() any {
	last := m.cursors[len(m.cursors)-1]
	m.cursors = m.cursors[:len(m.cursors)-1]
	return last
}
