package ledger

import (
	"bytes"
	"math"
	"slices"
	"sort"

	"github.com/ballastdb/ballast/fsm/format"
)

// AccountQuery selects accounts for a listing.
type AccountQuery struct {
	Filter
	Ledger        string // only accounts of this ledger; empty: all
	After         string // only ids that sort after it
	Limit         int    // largest number of accounts, at least 1
	IncludeSystem bool
	// Count asks for the number of all selected accounts, those up to After included.
	Count bool
}

// MayTakeLong reports whether the search for a page may have to look at all accounts.
func (q *AccountQuery) MayTakeLong() bool { return q.Count || q.ReadsLabels() || q.readsRecord() }

// Search finds one page of a listing. It takes the runs of the listing one after the other, and
// keeps the lowest ids that pass the filter. Within a run it stops at the first id that can no
// longer be on the page.
type Search struct {
	query     AccountQuery
	signature uint64 // of the query's labels
	listing   *listing
	runs      [][]uint32 // not begun yet
	// rest is what is left to look at in the present run. Of those slots, the first skip come
	// before the page, and the next room may be on it.
	rest       []uint32
	skip, room int
	// found has the page so far and the account after it, in order. added is the present run's.
	found, added []uint32
	labels       format.Labels // the memory of passes
	loaded       uint64        // keeps the compiler from dropping the loads of loadAhead

	// IsBehind means that the last step has met an account that is too far behind for one read.
	// Take the next step when HasDue is false.
	IsBehind bool
	// Total is the answer to AccountQuery.Count.
	Total uint64
	// posted is the sum of those accounts, and ledger the slot of their ledger, unless noSum is
	// set.
	posted int64
	ledger uint32
	noSum  bool
}

// NewSearch returns a search that has not begun.
func NewSearch(q AccountQuery) *Search { return &Search{query: q, signature: signatureOf(q.Labels)} }

// slotsPerStep is how many accounts a step looks at. That takes up to a fifth of a millisecond.
const slotsPerStep = 1024

// workPerStep is after how much projected work a step ends: see work.go.
const workPerStep = 1024

// Step continues a search, and returns true once it is complete. It needs only shared access. The
// state may change between two steps: an account is then found if it passes the filter throughout.
func (s *State) Step(c *Search) (done bool) { return s.step(c, workPerRead) }

// step takes a step whose projections do no more than some work.
func (s *State) step(c *Search, most int) (done bool) {
	c.IsBehind = false
	if l := s.listingFor(c.query); c.listing != l { // also after a snapshot has replaced the state
		if !s.PrepareListing(c.query) {
			return false
		}
		*c = *NewSearch(c.query)
		l.mu.Lock()
		c.listing, c.runs = l, slices.Clone(l.runs)
		l.mu.Unlock()
	}
	if len(c.rest) == 0 {
		if len(c.runs) == 0 {
			return true
		}
		s.beginRun(c)
	}
	step := c.rest[:min(len(c.rest), slotsPerStep)]
	if c.query.MayTakeLong() {
		c.loaded = s.loadAhead(c, step)
	}
	room := most
	s = s.withReadRoom(&room)
	for i, slot := range step {
		mayBeOnPage := i >= c.skip && i < c.skip+c.room && len(c.added) <= c.query.Limit
		if !mayBeOnPage && !c.query.Count {
			step = c.rest
			break
		}
		passes := s.passes(c, slot)
		var counted account
		if passes && c.query.Count {
			counted = s.currentAccount(slot)
		}
		if c.IsBehind = room <= 0; c.IsBehind {
			step = step[:i]
			break
		}
		if passes && c.query.Count {
			c.count(&counted)
		}
		if passes && mayBeOnPage {
			c.added = append(c.added, slot)
		}
		if most-room >= workPerStep {
			step = step[:i+1]
			break
		}
	}
	c.rest = c.rest[len(step):]
	c.skip -= len(step)
	if len(c.rest) == 0 && len(c.added) > 0 {
		c.found = s.joinRuns(&listing{}, c.found, c.added)
		c.found, c.added = c.found[:min(len(c.found), c.query.Limit+1)], c.added[:0]
	}
	return false
}

// currentAccount returns the record that the account at slot has once it is caught up.
func (s *State) currentAccount(slot uint32) account {
	if !s.isDue(slot) {
		return s.storedAccount(slot)
	}
	_, t := s.projected(slot, s.meta.logTime)
	return t.account
}

// count adds a selected account to the totals.
func (c *Search) count(a *account) {
	c.noSum = c.noSum || c.Total > 0 && c.ledger != a.ledger || saturatingAdd(c.posted, a.posted) != c.posted+a.posted
	c.ledger = a.ledger
	c.posted += a.posted
	c.Total++
}

// TotalBalance returns the sum of the posted balances that a search has counted. It returns false
// unless they are of one ledger, and the sum fits.
func (s *State) TotalBalance(c *Search) (l LedgerInfo, posted int64, ok bool) {
	if !c.query.Count || c.Total == 0 || c.noSum {
		return l, 0, false
	}
	return s.ledgerInfo(uint64(c.ledger)), c.posted, true
}

// loadAhead loads what passes will read. Slots in the order of their ids are scattered, and in this
// loop the waits for memory overlap instead of adding up.
func (s *State) loadAhead(c *Search, slots []uint32) (loaded uint64) {
	readsLabels, readsRecord := c.query.ReadsLabels(), c.query.Count || c.query.readsRecord()
	for _, slot := range slots {
		if readsLabels {
			chain, ok := s.labels.chains.get(slot)
			if !ok || chain.signature&c.signature != c.signature {
				continue
			}
			loaded ^= uint64(s.labels.table.Get(uint64(chain.first))[0])
		}
		if readsRecord {
			loaded ^= uint64(s.accounts.Get(uint64(slot))[offAccountFlags])
		}
	}
	return loaded
}

// beginRun cuts the next run to the query's ledger and prefix, and finds the page's part of it.
func (s *State) beginRun(c *Search) {
	q, run := &c.query, c.runs[0]
	c.runs = c.runs[1:]
	if ledger, known := s.ledgerSlots[q.Ledger]; known {
		run = run[s.firstOfLedger(run, ledger):s.firstOfLedger(run, ledger+1)]
	} else if q.Ledger != "" {
		run = nil
	}
	if q.Prefix != "" {
		run = run[s.firstFrom(run, q.Prefix):s.firstFrom(run, q.Prefix+"\xff")] // no id has that byte
	}
	if from, until := s.firstFrom(run, "@"), s.firstFrom(run, "@\xff"); from < until && !q.IncludeSystem {
		c.runs = append(c.runs, run[until:]) // skips the system accounts of all ledgers at once
		run = run[:from]
	}
	c.skip, c.room = 0, len(run)
	if q.After != "" {
		c.skip = s.firstFrom(run, q.After+"\x00")
	}
	if len(c.found) > q.Limit {
		c.room = s.firstFrom(run, string(s.idAt(c.found[q.Limit])))
	}
	c.room -= c.skip
	if !q.Count {
		run, c.skip = run[c.skip:], 0
	}
	c.rest = run
}

// firstFrom returns the place of a run's first id that does not sort before a text.
func (s *State) firstFrom(run []uint32, text string) int {
	from := []byte(text)
	return sort.Search(len(run), func(i int) bool { return bytes.Compare(s.idAt(run[i]), from) >= 0 })
}

// passes does the same as Filter.Selects for an account with the right prefix, and reads only what
// the filter needs.
func (s *State) passes(c *Search, slot uint32) bool {
	f := &c.query.Filter
	if f.ReadsLabels() {
		if chain, ok := s.labels.chains.get(slot); !ok && f.needsLabel() || chain.signature&c.signature != c.signature {
			return false
		}
		c.labels = s.labels.appendOf(c.labels[:0], slot)
		if !f.selectsLabels(c.labels) || f.HasWords != nil && !f.HasWords(s.idAt(slot), c.labels) {
			return false
		}
	}
	stored := s.storedAccount(slot)
	switch isSystem := stored.flags&flagSystem != 0; {
	case isSystem || !f.readsRecord():
		return !isSystem || c.query.IncludeSystem && !f.readsRecord()
	case stored.flags&flagChild != 0 && f.NoParent:
		return false
	case stored.flags&(flagChild|flagRestricted) != 0 && f.HasBelow, stored.flags&flagWallet != 0 && f.Status == StatusInDebt, s.isDue(slot):
		a, _ := s.AccountBySlot(slot)
		return s.Selects(f, &a)
	}
	a := readAccount(nil, &stored, slot, "", 0)
	if stored.flags&flagWallet != 0 {
		a.Expiring = s.expiring(f, slot)
	}
	return f.selectsRecord(&a)
}

// Page completes a search, and returns its accounts sorted by the bytes of their ids. It leaves out
// those that fail the filter by now. next is the After of the next page, or empty at the end.
func (s *State) Page(c *Search) (accounts []Account, next string) {
	for !s.step(c, math.MaxInt) {
	}
	for i, slot := range c.found {
		if i == c.query.Limit {
			return accounts, string(s.idAt(c.found[i-1]))
		}
		if a, _ := s.AccountBySlot(slot); s.Selects(&c.query.Filter, &a) {
			accounts = append(accounts, a)
		}
	}
	return accounts, ""
}

// Accounts does a whole search at once. Call PrepareListing until it returns true first; otherwise
// this call does all of that work.
func (s *State) Accounts(q AccountQuery) (accounts []Account, next string) {
	return s.Page(NewSearch(q))
}
