package ids

import (
	"slices"

	"github.com/ballastdb/ballast/fsm/format"
)

// Unit is a single operation or an atomic group that must be evaluated. It ends with exactly one
// call of Accept, Refuse, Postpone or Dismiss, before the next Begin.
type Unit struct {
	*Store
	ops     []format.Operation
	states  []OpState
	results []format.Result
	buf     []byte // for payloads

	// called says that the states have the hashes of their calls: see identifyCalls.
	called bool
	// ignoresDependents makes checkDuplicate ignore records that depend on their cause.
	ignoresDependents bool
	// open is set from Begin until Accept or Refuse.
	open bool
}

// Begin checks a unit, whose states come from LookAhead. If the unit is invalid, or something about
// it is known already, Begin sets all results and returns nil.
func (s *Store) Begin(ops []format.Operation, states []OpState, results []format.Result) *Unit {
	u := &s.unit
	if u.open {
		panic("ids: a unit began before the previous one was accepted or refused")
	}
	if !admit(ops, states, results) {
		return nil
	}
	u.ops = ops
	u.states = states
	u.results = results
	u.identify()
	u.checkDuplicates(results)
	if u.causeEvicted(results) {
		u.ignoresDependents = true
		u.checkDuplicates(results)
		u.ignoresDependents = false
	}
	if u.answerKnown(results) {
		return nil
	}
	u.open = true
	return u
}

// Accounts has the slot + 1 of the account that an operation uses on each Side, or 0 for none.
type Accounts [3]uint32

// Review follows the evaluation of operation i. It changes the result to TOO_OLD if the operation
// may be a copy of a call whose refusal was evicted.
func (u *Unit) Review(i int, used Accounts) {
	op, res := &u.ops[i], &u.results[i]
	if !lostRace(op, res) && u.mayBeEvicted(op, used) {
		*res = format.Result{Code: format.CodeTooOld, Attempt: op.Attempt}
	}
}

// Content returns the hash of the content of operation i, for its entry's Fingerprint.
func (u *Unit) Content(i int) uint64 { return u.states[i].payload }

// Accept records that all operations took effect.
func (u *Unit) Accept() {
	u.end()
	if u.readOnly {
		return
	}
	keep, tail := u.keep(), u.done.Tail()
	for i := range u.states {
		u.rememberDone(&u.states[i], &u.ops[i], &u.results[i], keep)
	}
	u.trim(&u.done, u.done.max, dropsPerDone*int(u.done.Tail()-tail))
}

// Refuse answers the other operations of a unit in which operation i was refused, and makes all
// answers final.
func (u *Unit) Refuse(i int) {
	u.end()
	groupRefused(u.ops, u.results, i)
	op, res := &u.ops[i], &u.results[i]
	if res.Code != format.CodeTooOld && !lostRace(op, res) { // these two are final without a record
		u.states[i].unbound = u.states[i].unbound || len(u.ops) == 1 && namesWrongHold(op, res)
		isReplay := op.GetFacts().HasUncharged // its refusal says nothing about the caller's own charge
		u.rememberRefusals(u.results, aheadOfAccount(op, res) || isReplay)
	}
}

// Postpone records nothing, and makes the leader search history and propose the unit again.
func (u *Unit) Postpone() {
	u.end()
	u.states[0].verdict = unsearched
	u.answerUnsearched(u.results)
}

// Dismiss records nothing for a unit that has nothing to do.
func (u *Unit) Dismiss() { u.end() }

func (u *Unit) end() {
	if !u.open {
		panic("ids: a unit was accepted or refused twice")
	}
	u.open = false
}

// admit answers a unit that has invalid operations. It records nothing, because every copy of the
// unit is just as invalid.
func admit(ops []format.Operation, states []OpState, results []format.Result) bool {
	failed := -1
	for i := range ops {
		if format.Validate(&ops[i]) != nil {
			results[i] = format.Result{Code: format.CodeInvalid, Attempt: ops[i].Attempt}
			if failed < 0 {
				failed = i
			}
		}
	}
	if len(ops) > 1 || ops[0].Linked {
		if i := invalidInGroup(ops, states); i >= 0 {
			results[i] = format.Result{Code: format.CodeInvalid, Attempt: ops[i].Attempt}
			if failed < 0 || i < failed {
				failed = i
			}
		}
	}
	if failed < 0 {
		return true
	}
	for i := range ops {
		if results[i].Code == format.CodeNone {
			results[i] = format.Result{Code: format.CodeGroupRefused, Attempt: ops[i].Attempt, FailedMember: uint32(failed)}
		}
	}
	return false
}

// invalidInGroup checks an atomic group as a whole: its size, its links, past payments, and ids or
// jobs that occur twice. It returns the position of the first invalid operation, or -1.
func invalidInGroup(ops []format.Operation, states []OpState) int {
	if len(ops) > format.MaxGroup {
		return format.MaxGroup
	}
	if last := len(ops) - 1; ops[last].Linked {
		return last
	}
	// The group would be part of the payment's content, so no redelivery could match it.
	if i := slices.IndexFunc(ops, func(op format.Operation) bool { return op.GetTerms().AlreadyBooked }); i >= 0 {
		return i
	}
	if i := repeated(len(ops), func(i int) key { return states[i].key }); i > 0 {
		return i
	}
	return chargedTwice(ops, states)
}

// repeated returns the first of n operations that has the same id as an earlier one, or 0 if there
// is none.
func repeated(n int, keyAt func(int) key) int {
	const few = 8
	if n <= few {
		for i := range n {
			for j := range i {
				if keyAt(i) == keyAt(j) {
					return i
				}
			}
		}
		return 0
	}
	seen := make(map[key]bool, n)
	for i := range n {
		k := keyAt(i)
		if seen[k] {
			return i
		}
		seen[k] = true
	}
	return 0
}

// answerKnown answers a unit if something about it is known already. If all operations have stored
// answers, they get those. Otherwise each known or rejected operation gets its own answer, and the
// first of them refuses the rest.
func (u *Unit) answerKnown(results []format.Result) bool {
	if u.answerUnsearched(results) {
		return true
	}
	u.bindFound(results)
	failed, toRemember, tooOld, exact := -1, false, false, false
	for i := range u.states {
		m := &u.states[i]
		if m.verdict == fresh {
			toRemember = true
			continue
		}
		if failed < 0 {
			failed = i
		}
		if m.hadNoSubject && !u.readOnly { // this call may have another issued_at than the recorded one
			u.noteUnknownSubject()
		}
		toRemember = toRemember || m.keepable
		tooOld = tooOld || results[i].Code == format.CodeTooOld
		exact = exact || results[i].Code == format.CodeTooEarly
	}
	if failed < 0 {
		return false
	}
	for i := range u.states {
		if u.states[i].verdict == fresh {
			results[i] = format.Result{Code: format.CodeGroupRefused, Attempt: u.ops[i].Attempt, FailedMember: uint32(failed)}
		}
	}
	// A group that is too old stays too old, so nothing must be recorded to keep it from taking
	// effect.
	if toRemember && !tooOld {
		u.rememberRefusals(results, exact)
	}
	return true
}

// answerUnsearched answers a unit that the leader must first search for in history. It answers all
// operations that way, so that the whole unit is proposed again.
func (u *Unit) answerUnsearched(results []format.Result) bool {
	if !slices.ContainsFunc(u.states, func(m OpState) bool { return m.verdict == unsearched }) {
		return false
	}
	for i := range results {
		results[i] = format.Result{Code: format.CodeNotSearched, Attempt: u.ops[i].Attempt}
	}
	return true
}

// bindFound refuses operations of a group that are found in history if history does not have the
// whole group: they took effect on their own.
func (u *Unit) bindFound(results []format.Result) {
	if len(u.states) == 1 || !slices.ContainsFunc(u.states, func(m OpState) bool { return m.verdict != answered }) {
		return
	}
	for i := range u.states {
		m, op := &u.states[i], &u.ops[i]
		if m.verdict == answered && op.Found != nil && results[i].Code == format.CodeApplied {
			m.reject(op, format.CodeConflict, true, &results[i])
			results[i].Sequence = op.Found.Sequence
		}
	}
}

// groupRefused answers the other operations of a group in which one was refused for its own reason.
func groupRefused(ops []format.Operation, results []format.Result, failed int) {
	for i := range results {
		if i != failed {
			results[i] = format.Result{Code: format.CodeGroupRefused, Attempt: ops[i].Attempt, FailedMember: uint32(failed)}
		}
	}
}

// keep returns the keep time for all records of the unit, so that its operations are forgotten
// together. It is at least each operation's issued_at. From cluster version 2 on it is also at
// least that of the refusals that they may replace, whose calls may have been issued later.
func (u *Unit) keep() int64 {
	keep := u.log.Time
	for i := range u.ops {
		keep = max(keep, u.ops[i].IssuedAt)
		if m := &u.states[i]; m.hasPrior && u.lookups.on {
			keep = max(keep, u.refusedAt(m.prior).keep())
		}
	}
	return keep
}

// cell returns the cell for the unit's refusals. All operations use the first operation's cell, so
// that they are forgotten together.
func (u *Unit) cell() uint16 { return cellOfOperation(&u.ops[0]) }

func (u *Unit) subject() Subject { return u.books.SubjectOf(&u.ops[0]) }
