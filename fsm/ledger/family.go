package ledger

import (
	"iter"
	"slices"

	. "github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/page"
)

// An account with a parent has no money of its own. What it spends must pass the caps and freezes
// of every *level* from itself up to the *root*, the ancestor without a parent, and the root pays.
// Its entries name the root as the debited account, so a reader who knows nothing of parents still
// follows every balance.

// familyTable has a record for each account with a parent, which never changes: index 8 | slot of
// the account 4 | slot of its parent 4.
type familyTable struct {
	table    *page.Table
	parents  map[uint32]uint32
	children map[uint32][]uint32 // oldest first, which is by rising slot
}

func (t *familyTable) forgetDerived() {
	t.parents, t.children = map[uint32]uint32{}, map[uint32][]uint32{}
}

func (t *familyTable) link(child, parent uint32) {
	t.parents[child], t.children[parent] = parent, append(t.children[parent], child)
}

// rootOf returns the root of the account at slot, which may be the account itself.
func (t *familyTable) rootOf(slot uint32) uint32 {
	for parent, ok := t.parents[slot]; ok; parent, ok = t.parents[slot] {
		slot = parent
	}
	return slot
}

// isWithin reports whether the account at slot is the given ancestor or lies below it.
func (t *familyTable) isWithin(slot, ancestor uint32) bool {
	for ok := true; ok; slot, ok = t.parents[slot] {
		if slot == ancestor {
			return true
		}
	}
	return false
}

// levelsBelowRoot yields the account at slot and its ancestors, except for the root.
func (t *familyTable) levelsBelowRoot(slot uint32) iter.Seq[uint32] {
	return func(yield func(uint32) bool) {
		for parent, ok := t.parents[slot]; ok && yield(slot); parent, ok = t.parents[slot] {
			slot = parent
		}
	}
}

// levels is an account that spends, followed by its ancestors. It is never empty.
type levels []*accountDraft

// levelsOf opens all levels of an account.
func (u *unit) levelsOf(t *accountDraft) levels {
	if len(t.levels) == 0 {
		for level := t; level != nil; level = u.parentOf(level) {
			t.levels = append(t.levels, level)
		}
	}
	return t.levels
}

// parentOf opens an account's parent. It returns nil if there is none.
func (u *unit) parentOf(t *accountDraft) *accountDraft {
	if t.flags&flagChild != 0 && t.parent == nil {
		t.parent = u.open(u.state.families.parents[t.slot])
	}
	return t.parent
}

// spender returns the account that spends, and payer its root. Without a parent they are the same.
func (l levels) spender() *accountDraft { return l[0] }
func (l levels) payer() *accountDraft   { return l[len(l)-1] }

// lowestWith returns the lowest level that has one of these flags, or -1.
func (l levels) lowestWith(flags uint32) int {
	for level, t := range l {
		if t.flags&flags != 0 {
			return level
		}
	}
	return -1
}

// refusedBy refuses if a level has a flag, and reports whether it did. It names the lowest such
// level.
func (r *request) refusedBy(from levels, flag uint32, code Code) bool {
	level := from.lowestWith(flag)
	if level >= 0 {
		r.refuse(code, SideDebit)
		r.res.Level = uint8(level)
	}
	return level >= 0
}

// linkLevels puts the entry into the statements of the levels below the payer.
func (e *entryDraft) linkLevels(from levels) {
	for _, t := range from[:len(from)-1] {
		x := e.extend()
		x.Levels = append(x.Levels, Level{Slot: t.slot, Previous: t.last})
		x.Payer = from.payer().slot
		t.changedBy(e)
	}
}

// spendable returns what an account could spend now. For an account with a parent, the caps and
// freezes of all levels count.
func (u *unit) spendable(t *accountDraft) int64 {
	if t.flags&flagChild == 0 {
		return t.available()
	}
	from := u.levelsOf(t)
	amount := min(from.payer().available(), max(0, u.capRoom(from, 0)))
	if from.lowestWith(flagsStopped|flagClosed) >= 0 {
		return min(amount, 0)
	}
	return amount
}

// openParent opens the parent of a new account, or refuses and returns nil. Refusals that concern
// the parent are on SideDebit.
func (u *unit) openParent(r *request) *accountDraft {
	parent := u.find(r.op.GetTerms().Parent)
	if parent == nil {
		r.refuse(CodeUnknownAccount, SideDebit)
		return nil
	}
	r.sides[SideDebit] = parent
	above := u.levelsOf(parent)
	ledger, known := u.ledgerNamed(r.op.Ledger)
	switch {
	case len(r.op.Ledger) > 0 && !known:
		r.refuse(CodeUnknownLedger, SideNone)
	case len(r.op.Ledger) > 0 && ledger != parent.ledger:
		r.refuse(CodeLedgerMismatch, SideDebit)
	case parent.flags&flagClosed != 0:
		r.refuse(CodeAccountClosed, SideDebit)
	case len(above) >= MaxLevels:
		r.refuse(CodeTooManyLevels, SideDebit)
	default:
		return parent
	}
	return nil
}

// hasOpenChildren reports whether an account has a child that is not closed.
func (u *unit) hasOpenChildren(t *accountDraft) bool {
	for _, child := range u.newAccounts {
		if child.flags&(flagChild|flagClosed) == flagChild && child.parent == t {
			return true
		}
	}
	for _, child := range slices.Backward(u.state.families.children[t.slot]) {
		// The unit may have closed a child that is open in its record.
		if u.state.storedAccount(child).flags&flagClosed == 0 && u.open(child).flags&flagClosed == 0 {
			return true
		}
	}
	return false
}

// hasOpenHolds reports whether an account has a parent and has made a hold that is still open.
func (u *unit) hasOpenHolds(t *accountDraft) bool {
	if t.flags&flagChild == 0 {
		return false
	}
	stored, spender := &u.state.holds, t.slot+1
	for at := stored.newestOf(t.slot); at != 0; at = stored.olderThan(t.slot, at) {
		made := le.Uint32(stored.table.Get(uint64(at - 1))[offHoldSpender:]) == spender
		if made && u.openHoldAt(at-1).state == HoldOpen {
			return true
		}
	}
	return slices.ContainsFunc(u.holds, func(h *holdDraft) bool { return h.spender == spender && h.state == HoldOpen })
}

func (s *State) commitChild(t *accountDraft) {
	slot, rec := s.families.table.Append(s.index)
	le.PutUint32(rec[8:], t.slot)
	le.PutUint32(rec[12:], t.parent.slot)
	s.families.table.End(slot, s.index)
	s.families.link(t.slot, t.parent.slot)
}

func (s *State) rebuildFamilies(pause *yielder) error {
	t := &s.families
	t.parents = make(map[uint32]uint32, t.table.Len())
	for slot := range t.table.Len() {
		if err := pause.next(); err != nil {
			return err
		}
		rec := t.table.Get(slot)
		child, parent := le.Uint32(rec[8:]), le.Uint32(rec[12:])
		if _, twice := t.parents[child]; twice || uint64(child) >= s.accounts.Len() || parent >= child {
			return stateError("account %d has the invalid parent %d: each of the %d accounts may have only one parent, which must be older",
				child, parent, s.accounts.Len())
		}
		t.link(child, parent)
	}
	return nil
}
