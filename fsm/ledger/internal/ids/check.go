package ids

import (
	"math"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/page"
)

// This file decides what is known about an operation before it is evaluated.

// maxAhead is how far ahead of log time an operation may be issued.
const maxAhead = int64(format.MaxEarly)

// verdict is what is known about an operation before its effect is evaluated.
type verdict uint8

const (
	fresh      verdict = iota // unknown: evaluate it
	answered                  // has a stored answer
	rejected                  // refused because of what is known: see OpState.keepable
	unsearched                // the leader must search history first
)

// OpState is what is known about one operation. LookAhead fills it in.
type OpState struct {
	key      key
	hash     uint64     // hash of the key in byKey and byRefusedKey
	home     *page.Line // the key's line in byKey; valid until the next id is recorded
	payload  uint64     // hash of the content
	call     uint64     // hash of the call, including its issued_at: see Unit.identifyCalls
	issuedAt int64
	// Locators of the refusal records that a new one replaces.
	prior, priorExact       uint64
	hasPrior, hasPriorExact bool
	// keepable marks a rejection that must be recorded to be final.
	keepable bool
	// hadNoSubject means that the answer repeats a refusal whose unit had no subject.
	hadNoSubject bool
	// unbound means that a refusal of this charge must not bind its id: see repeatUnbound.
	unbound bool
	verdict verdict
	// unboundPayload is the hash by which such a refusal is found.
	unboundPayload uint64
}

func (s *Store) refusedAt(locator uint64) record {
	return s.refused[locator>>bucketPosBits].at(locator)
}

func (s *Store) cellHorizon(cell uint16) int64 { return i64(s.cells.Get(uint64(cell))[8:]) }

// refusedHorizon returns the horizon for a cell's records.
func (s *Store) refusedHorizon(cell uint16) int64 {
	of := s.refusalHorizon()
	if s.marks.Newest <= of {
		return of
	}
	return max(of, s.cellHorizon(cell))
}

// forgotten reports whether a record no longer counts.
func (s *Store) forgotten(r record) bool {
	if r.applied() {
		return r.keep() < s.marks.Horizon
	}
	if r.scopeClass() != scopeLegacy { // the budget removes such a record at once
		return r.keep() < s.refusalHorizon()
	}
	return r.keep() < s.refusedHorizon(r.cell())
}

// probe collects an id's records that are not forgotten.
type probe struct {
	s   *Store
	key *key
	// call returns the hash of the call, which an exact record must match.
	call func() uint64

	done, normal, exact       record // nil: none; normal and exact are refusals
	doneAt, normalAt, exactAt uint64 // their locators
}

func (p *probe) isEmpty() bool { return p.done == nil && p.normal == nil && p.exact == nil }

func (p *probe) sameDone(locator uint64) bool {
	if !p.s.done.live().Has(locator) {
		return false
	}
	r := p.s.done.at(locator)
	if !r.matches(p.key) || p.s.forgotten(r) {
		return false
	}
	p.done, p.doneAt = r, locator
	return true
}

// sameRefused collects the normal record, and the exact record with the same payload. It returns
// true when there can be no others.
func (p *probe) sameRefused(locator uint64) bool {
	r := p.s.refusedAt(locator)
	switch {
	case !r.matches(p.key) || p.s.forgotten(r):
		return false
	case !r.exact():
		p.normal, p.normalAt = r, locator
	case r.payload() == p.call():
		p.exact, p.exactAt = r, locator
	}
	return p.normal != nil && (p.exact != nil || p.s.marks.ExactRecords == 0)
}

// checkDuplicate looks up what is known about the operation. It sets its verdict, and its answer if
// the verdict determines it.
func (u *Unit) checkDuplicate(m *OpState, op *format.Operation, res *format.Result) {
	p := probe{s: u.Store, key: &m.key, call: func() uint64 {
		if !u.called {
			u.identifyCalls()
		}
		return m.call
	}}
	p.find(m.hash)
	m.verdict, m.keepable, m.hadNoSubject, m.issuedAt = fresh, false, false, op.IssuedAt
	m.prior, m.hasPrior = p.normalAt, p.normal != nil
	m.priorExact, m.hasPriorExact = p.exactAt, p.exact != nil
	if p.isEmpty() {
		p.findBefore(op)
	}
	m.unbound = false
	switch { // a refusal that does not bind this operation is set aside
	case p.normal == nil:
	case op.Optimistic && u.isLostTry(p.normal):
		p.normal = nil
	case u.ignores(p.normal):
		p.normal = nil
	case op.IsAppliedElsewhere(), op.GetTerms().AlreadyBooked && p.normal.payload() != m.payload:
		// A change that was refused here may have been applied by another system. If the refusal
		// kept the id, a later attempt would apply the change a second time.
		p.normal = nil
	case m.passes(op, p.normal):
		p.normal, m.unbound = nil, true
	}
	if p.exact != nil && u.ignores(p.exact) {
		p.exact = nil
	}
	if p.exact != nil {
		if m.compareAttempt(op, p.exact, res) {
			*res = u.completed(*res, p.exactAt)
			return
		}
	}
	if op.Kind == format.KindCharge && p.done == nil && op.Found == nil {
		if u.repeatUnbound(m, op, p.normal, res) {
			return
		}
	}
	if p.done != nil && op.Found != nil && sharesID(op, p.done) { // only the entry can answer
		p.done = nil
	}
	known, knownAt := p.done, p.doneAt
	// A refusal does not show that the id never took effect: before cluster version 2, a forgotten
	// id could be used again. So history comes first.
	isInHistory := op.Found != nil && u.lookups.on
	if known == nil && !isInHistory {
		known, knownAt = p.normal, p.normalAt
	}
	if known == nil {
		u.checkUnknownID(m, op, res)
		return
	}
	switch u.compare(m, op, known, &p) {
	case other:
		if len(u.ops) > 1 || !known.applied() || !Redelivers(op, known.payload()) {
			u.checkConflict(m, op, known, res)
			return
		}
	case undecided:
		m.verdict, *res = unsearched, format.Result{Code: format.CodeNotSearched, Attempt: op.Attempt}
		return
	case same:
	}
	if !u.lookups.on { // cluster version 1
		if m.compareAttempt(op, known, res) {
			return
		}
		if known.applied() {
			m.verdict, *res = answered, known.result()
		}
		return
	}
	m.repeatAnswer(op, known, res)
	if m.verdict == fresh {
		u.checkNextAttempt(m, op, &p, res)
		return
	}
	*res = u.completed(*res, knownAt)
}

// ignores reports whether a refusal no longer counts, because the refusal in its group that caused
// it is forgotten.
func (u *Unit) ignores(refusal record) bool { return u.ignoresDependents && refusal.dependsOnCause() }

// find collects the records under a hash.
func (p *probe) find(hash uint64) {
	p.s.byKey.Find(hash, p.sameDone)
	p.findRefused(hash)
}

// findBefore looks for records from before cluster version 2 if the id is a UUID in unusual letter
// case, because such records have another key.
func (p *probe) findBefore(op *format.Operation) {
	s := p.s
	if op.UUID || p.key.how != keyUUID || s.lookups.since+int64(format.MaxIssuedAhead) < min(s.marks.Horizon, s.refusalHorizon()) {
		return
	}
	if k := keyOf(op.ID); k != *p.key {
		p.key = &k
		p.find(k.hash(s.byKey))
	}
}

// comparison says whether a record belongs to an operation that asked for the same thing.
type comparison uint8

const (
	same comparison = iota
	other
	undecided // the leader must compare with the journal
)

// compare compares the operation's content with a normal record.
//
// Some records from older cluster versions have a hash that covers too much. Before cluster version
// 2 it includes issued_at, and before version 3 it includes the version that an optimistic
// operation read. The entry then decides. If such a record is a refusal, comparing the kind is
// enough: neither operation moves money without another attempt.
func (s *Store) compare(m *OpState, op *format.Operation, known record, p *probe) comparison {
	byContent := known.byContent() || !s.lookups.on
	switch {
	case byContent && known.payload() == m.payload:
		return same
	case known.applied() && sharesID(op, known) && known.sequence() > s.log.Expired:
		return undecided
	case byContent && !(op.Optimistic && s.isLegacy(known)):
		return other
	case known.payload() == p.call(), !known.applied() && known.kind() == op.Kind:
		return same
	case known.applied() && known.sequence() <= s.log.Expired:
		return other // its entry has expired, so nothing can show that it is the same
	case known.applied() && op.Found == nil:
		return undecided
	case known.applied() && op.Found.Same:
		return same
	}
	return other
}

// isLegacy reports whether a record is from before cluster version 3.
func (s *Store) isLegacy(r record) bool {
	if r.applied() {
		return r.sequence() <= s.log.LegacyThrough
	}
	return r.scopeClass() == scopeLegacy
}

// repeatAnswer repeats the answer to the newest attempt, unless this is a later attempt after a
// refusal. If the call was issued after the recorded refusal, the refusal must be recorded again,
// because copies of this call would outlive the record.
func (m *OpState) repeatAnswer(op *format.Operation, known record, res *format.Result) {
	if known.applied() || op.Attempt <= known.attempt() {
		m.verdict, *res = answered, known.result()
		m.keepable = !known.applied() && op.IssuedAt > known.keep()
		m.hadNoSubject = !known.applied() && known.hadNoSubject()
	}
}

// checkNextAttempt checks an attempt that follows a refusal. If it was issued before the horizon,
// it may be a late copy of a call whose own refusal is forgotten. That cannot be so if it has the
// issued_at of the remembered refusal, as attempts do that keep the issued_at of the first.
func (u *Unit) checkNextAttempt(m *OpState, op *format.Operation, p *probe, res *format.Result) {
	switch {
	case !u.surelyNew(op, &m.key):
		m.verdict, *res = unsearched, format.Result{Code: format.CodeNotSearched, Attempt: op.Attempt}
	case u.log.ScopedHorizons && u.tooEarly(op.IssuedAt):
		m.reject(op, format.CodeTooEarly, true, res)
	case op.IssuedAt >= u.horizonOf(op):
	case p.normal.byContent() && i64(p.normal.issuedAt()) == op.IssuedAt:
	case !p.normal.byContent() && p.normal.payload() == p.call():
	default:
		m.reject(op, format.CodeTooOld, false, res)
	}
}

// compareAttempt answers copies of the recorded attempt, and of earlier attempts of the same call.
func (m *OpState) compareAttempt(op *format.Operation, r record, res *format.Result) bool {
	switch known := r.attempt(); {
	case op.Attempt == known:
		m.verdict, *res = answered, r.result()
	case op.Attempt < known:
		// This is final: once the record is gone, the same issued_at is TOO_OLD.
		m.reject(op, format.CodeSuperseded, false, res)
	default:
		return false
	}
	return true
}

// checkConflict refuses an operation whose id is already bound to another payload. Before cluster
// version 2, TOO_OLD is checked first: horizons never go back, so that answer needs no record to be
// final. A conflict must be recorded, because the record that binds the id may be forgotten.
func (u *Unit) checkConflict(m *OpState, op *format.Operation, known record, res *format.Result) {
	if !u.lookups.on && op.IssuedAt < u.horizonOf(op) {
		m.reject(op, format.CodeTooOld, false, res)
		return
	}
	m.reject(op, format.CodeConflict, true, res)
	if u.lookups.on && known.applied() {
		res.Sequence = known.sequence()
	}
}

// checkUnknownID checks an operation that has no record in the state. "Too early" must be recorded,
// because time moves on.
func (u *Unit) checkUnknownID(m *OpState, op *format.Operation, res *format.Result) {
	switch {
	case op.Found != nil && u.lookups.on && op.Found.Same:
		m.verdict, *res = answered, foundResult(op)
	case op.Found != nil && u.lookups.on:
		m.reject(op, format.CodeConflict, true, res)
		res.Sequence = op.Found.Sequence
	case u.lookups.on && !u.surelyNew(op, &m.key):
		m.verdict, *res = unsearched, format.Result{Code: format.CodeNotSearched, Attempt: op.Attempt}
	case op.IssuedAt < u.horizonOf(op):
		m.reject(op, format.CodeTooOld, false, res)
	case u.tooEarly(op.IssuedAt):
		m.reject(op, format.CodeTooEarly, true, res)
	}
}

func (s *Store) tooEarly(issuedAt int64) bool { return issuedAt-s.log.Time > maxAhead }

// horizonOf returns the earliest issued_at that an unknown operation of this unit may have. It
// computes the cell only if that can matter. The horizons of accounts are checked later: see
// mayBeEvicted.
func (u *Unit) horizonOf(op *format.Operation) int64 {
	of := u.refusalHorizon()
	if u.marks.Newest <= of || op.IssuedAt >= u.marks.Newest {
		return of
	}
	return u.refusedHorizon(u.cell())
}

func (m *OpState) reject(op *format.Operation, code format.Code, keepable bool, res *format.Result) {
	m.verdict, m.keepable = rejected, keepable
	*res = format.Result{Code: code, Attempt: op.Attempt}
}

// after returns the first horizon that forgets a record with this keep time.
func after(keep int64) int64 {
	if keep == math.MaxInt64 {
		return keep
	}
	return keep + 1
}

func (u *Unit) checkDuplicates(results []format.Result) {
	for i := range results {
		u.checkDuplicate(&u.states[i], &u.ops[i], &results[i])
	}
}

// completed adds to the answer of the record at a locator what the records behind it have.
func (s *Store) completed(res format.Result, locator uint64) format.Result {
	switch {
	case res.Code == format.CodeApplied:
		if next := s.done.position(locator) + 1; next < s.done.Tail() && record(s.done.Get(next)).isText() {
			res.Restricted = i64(s.done.Get(next)[offKey:])
		}
	case res.Cap != 0 || res.Code == format.CodeInsufficientFunds:
		q := &s.refused[locator>>bucketPosBits]
		_, _, res.CapTerms = cutTexts(q.textsAt(nil, q.position(locator)))
	}
	return res
}
