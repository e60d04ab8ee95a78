package ledger

import (
	"slices"

	. "github.com/ballastdb/ballast/fsm/format"
)

// An account has one list of caps for all charges, and one for each set of codes. Sets may overlap:
// a charge must pass every list that has its code. A list for codes is a budget that has rolling
// caps too.
//
// Caps count an amount under the same code as reports do. So a capture without a code has its
// hold's, and a refund that of its entry. A capture with another code counts as if its hold had had
// that code.

// capList leads to an account's budget for a set of codes, which may be empty.
type capList struct {
	only  CodeSet
	slot  uint32
	draft *budgetDraft // set once the unit has opened it
}

// capLists returns an account's lists for codes.
func (u *unit) capLists(t *accountDraft) []capList {
	if len(t.capLists) == 0 {
		t.capLists = append(t.capLists, u.state.budgets.forCodes[t.slot]...)
	}
	return t.capLists
}

func (u *unit) openList(t *accountDraft, l *capList) *budgetDraft {
	if l.draft == nil {
		l.draft = u.loadBudget(t, l.slot, true)
	}
	return l.draft
}

// budgetsFor opens the budgets of all levels that count a charge with this code. The result is
// valid until the next call.
func (u *unit) budgetsFor(from levels, code uint32) []*budgetDraft {
	u.boundBudgets = u.boundBudgets[:0]
	for _, t := range from {
		if t.flags&flagCalendarCaps != 0 {
			u.boundBudgets = append(u.boundBudgets, u.openBudget(t))
		}
		if t.flags&flagCodeCaps == 0 || code == 0 {
			continue
		}
		for i := range u.capLists(t) {
			if l := &t.capLists[i]; l.only.Covers(code) {
				u.boundBudgets = append(u.boundBudgets, u.openList(t, l))
			}
		}
	}
	return u.boundBudgets
}

// budgetOf returns an account's budget for exactly these codes. If it has none, it returns an empty
// one for them.
func (u *unit) budgetOf(t *accountDraft, only CodeSet) *budgetDraft {
	if only.IsAll() {
		return u.openBudget(t)
	}
	lists := u.capLists(t)
	if i := slices.IndexFunc(lists, func(l capList) bool { return l.only == only }); i >= 0 {
		return u.openList(t, &lists[i])
	}
	i := 0
	for i < len(lists) && !u.openList(t, &lists[i]).isEmpty() {
		i++
	}
	if i == len(lists) {
		t.capLists = append(t.capLists, capList{draft: u.loadBudget(t, 0, false)})
	}
	l := &t.capLists[i]
	l.only = only
	l.draft.only = only
	return l.draft
}

func (v *budget) size() int     { return len(v.rolling) + len(v.set()) }
func (v *budget) isEmpty() bool { return v.size() == 0 }

func (v *budget) rollingArray() (caps [MaxCaps]capState) {
	copy(caps[:], v.rolling)
	return caps
}

// countCodeCaps returns how many caps an account has for codes, without those for one set.
func (u *unit) countCodeCaps(t *accountDraft, except CodeSet) (n int) {
	for i := range u.capLists(t) {
		if l := &t.capLists[i]; l.only != except {
			n += u.openList(t, l).size()
		}
	}
	return n
}

// checkCapCount refuses a list that would give the account too many caps in all.
func (u *unit) checkCapCount(r *request, t *accountDraft) bool {
	terms := r.op.GetTerms()
	if t.flags&flagCodeCaps == 0 { // two lists always fit
		return true
	}
	n := r.op.CapCount() + u.countCodeCaps(t, terms.Only)
	if terms.HasOnly {
		n += len(u.capsFor(levels{t}, 0))
	}
	if n > MaxAccountCaps {
		r.refuse(CodeTooManyCaps, SideCredit)
	}
	return n <= MaxAccountCaps
}

// setCodeCaps replaces an account's list for the operation's codes.
func (u *unit) setCodeCaps(r *request, t *accountDraft) {
	terms := r.op.GetTerms()
	d := u.budgetOf(t, terms.Only)
	if !u.replaceCalendar(r, d, terms.Caps) {
		return
	}
	rolling := u.replaceRolling(d.rolling, &r.op.Caps)
	d.rolling = append(d.rolling[:0], rolling[:r.op.CapCount()-len(terms.Caps)]...)
	t.setFlag(flagCodeCaps, u.countCodeCaps(t, CodeSet{}) > 0)
	u.acceptChange(r, EntryCodeCapsSet, t).extend().Terms = d.terms(r.op, &u.state.zones)
}

// recount moves what a capture takes of its hold to the caps of the capture's code. Unless it is an
// overrun, it refuses if a cap that has not counted the hold has no room.
func (u *unit) recount(r *request, from levels, h *hold, amount int64) bool {
	if r.code == h.code || from.lowestWith(flagCodeCaps) < 0 {
		return true
	}
	gaining := slices.DeleteFunc(u.capsFor(from, r.code), func(c boundCap) bool {
		return c.budget == nil || c.budget.only.Covers(h.code) || !c.counts(h)
	})
	if !u.checkRoom(r, gaining, amount) {
		return false
	}
	for i := range gaining {
		gaining[i].add(h.created, amount)
	}
	for _, d := range u.budgetsFor(from, h.code) {
		if !d.only.Covers(r.code) {
			d.release(h, amount)
		}
	}
	return true
}

// noteCode tells the caps for a charge's code of its operation, which their alerts name. It records
// that code in the entry, if a refund could not tell it.
func (u *unit) noteCode(e *entryDraft, r *request, from levels) {
	if from.lowestWith(flagCodeCaps) < 0 {
		return
	}
	if r.code != r.op.Code {
		e.extend().CountedCode = r.code
	}
	for _, d := range u.budgetsFor(from, r.code) {
		if !d.only.IsAll() {
			d.chargedBy = r.op
		}
	}
}

// describeCap records the codes of the cap that an entry is about, if it has any. It returns the
// entry's Extension. d is nil for a rolling cap for all charges.
func (e *entryDraft) describeCap(d *budgetDraft) *Extension {
	if d != nil && !d.only.IsAll() {
		e.extend().Terms = &Terms{HasOnly: true, Only: d.only}
	}
	return e.extend()
}

// CodeCaps is an account's caps for one set of codes, as returned to readers.
type CodeCaps struct {
	Only         CodeSet
	Caps         [MaxCaps]CapUse // one with a Window of 0 is not set
	CalendarCaps []CalendarCapUse
}

func (s *State) codeCapsOf(account uint32) (all []CodeCaps) {
	for _, l := range s.budgets.forCodes[account] {
		var v budget
		if s.budgets.load(l.slot, &v); !v.isEmpty() {
			all = v.addTo(all, s.meta.logTime, &s.zones)
		}
	}
	return all
}

// addTo adds a budget, as it is at now, to an account's lists. They stay in order of their codes.
func (v *budget) addTo(all []CodeCaps, now int64, zones *zoneTable) []CodeCaps {
	all = append(all, CodeCaps{Only: v.only, Caps: useAt(new(v.rollingArray()), now), CalendarCaps: v.uses(now, zones)})
	slices.SortFunc(all, func(a, b CodeCaps) int { return slices.Compare(a.Only[:], b.Only[:]) })
	return all
}
