package ledger

import (
	"slices"

	. "github.com/ballastdb/ballast/fsm/format"
)

// Levels returns an account and its ancestors, the root last. It returns nil if the account does
// not exist.
func (s *State) Levels(id []byte) (levels []Account) {
	for slot, ok := s.find(id); ok; slot, ok = s.families.parents[slot] {
		a, _ := s.AccountBySlot(slot)
		levels = append(levels, a)
	}
	return levels
}

// NamesInFamily returns the ids of the account at slot, which must have a parent, and of that
// parent. Unlike AccountBySlot, it reads no money.
func (s *State) NamesInFamily(slot uint32) (id, parent string) {
	return string(s.idAt(slot)), string(s.idAt(s.families.parents[slot]))
}

// Children lists the accounts directly below an account, oldest first. It returns up to limit of
// them, beginning with the slot from. next is the value of from for the next page, or 0 at the end.
// It returns false if the account does not exist.
func (s *State) Children(id []byte, from uint32, limit int) (children []Account, next uint32, ok bool) {
	slot, ok := s.find(id)
	if !ok {
		return nil, 0, false
	}
	all := s.families.children[slot]
	at, _ := slices.BinarySearch(all, from)
	for _, child := range all[at:] {
		if len(children) == limit {
			return children, child, true
		}
		a, _ := s.AccountBySlot(child)
		children = append(children, a)
	}
	return children, 0, true
}

// Spendable returns what the account could spend now, given its available balance. Unlike that
// balance, it also takes the account's own caps and freeze into account. For an account with a
// parent the two are the same.
func (a *Account) Spendable() int64 { return a.within(a.Available, 0) }

// SpendableFor returns what a charge with a code could spend now. levels is a result of Levels.
func (s *State) SpendableFor(levels []Account, code uint32) int64 {
	root, credit := &levels[len(levels)-1], int64(0)
	if root.Restricted != 0 {
		grants, _ := s.ActiveGrants([]byte(root.ID))
		for i := range grants {
			if only := &grants[i].Only; !only.IsAll() && only.Covers(code) {
				credit += grants[i].Left
			}
		}
	}
	amount := addRestricted(root.Available, credit)
	for i := range levels {
		amount = levels[i].within(amount, code)
	}
	return amount
}

// within limits the amount of a charge with a code by the account's own caps and freeze.
func (a *Account) within(amount int64, code uint32) int64 {
	if a.Frozen || a.Closed {
		return min(amount, 0)
	}
	amount = min(amount, roomIn(&a.Caps, a.CalendarCaps))
	for i := range a.CodeCaps {
		if list := &a.CodeCaps[i]; list.Only.Covers(code) {
			amount = min(amount, roomIn(&list.Caps, list.CalendarCaps))
		}
	}
	return amount
}

// roomIn returns how much a list of caps still allows. That is at least 0.
func roomIn(rolling *[MaxCaps]CapUse, calendar []CalendarCapUse) int64 {
	room := int64(never)
	for _, c := range rolling {
		if c.Window != 0 {
			room = min(room, saturatingSub(c.Limit, c.Counted))
		}
	}
	for i := range calendar {
		c := &calendar[i]
		room = min(room, saturatingAdd(c.Limit, c.Extra)-c.Used)
	}
	return max(0, room)
}

// inheritance is what an account passes on to its children.
type inheritance struct {
	id        string
	slot      uint32
	spendable int64
	version   uint64
	debtLimit debtLimit
}

func (a *Account) inheritance() inheritance {
	limit := debtLimit{amount: a.DebtLimit, stated: !a.NoDebtLimit}
	return inheritance{id: a.ID, slot: a.Slot, spendable: a.Spendable(), version: a.Version, debtLimit: limit}
}

// inherit completes an account with what follows from its parent. version says whether the rule
// versionsIncludeAncestors is in force.
func (a *Account) inherit(parent inheritance, version bool) {
	a.Parent, a.Available = parent.id, a.within(parent.spendable, 0)
	a.ParentSlot = parent.slot
	a.DebtLimit, a.NoDebtLimit = parent.debtLimit.amount, !parent.debtLimit.stated
	if version {
		a.Version += parent.version
	}
}
