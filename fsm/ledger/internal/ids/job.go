package ids

import (
	"slices"

	"github.com/ballastdb/ballast/fsm/format"
)

// This file has what differs for the id of a charge. Its caller may be unable to choose that id,
// and jobs that were booked in steps use it too: see fsm/ledger/charge.md.

// Applied returns the kind and the entry of the operation that took effect under an id, or zeros if
// none is remembered.
func (s *Store) Applied(id []byte) (format.Kind, uint64) {
	k := s.keyFor(id)
	p := probe{s: s, key: &k}
	s.byKey.Find(k.hash(s.byKey), p.sameDone)
	if p.done == nil {
		return 0, 0
	}
	return p.done.kind(), p.done.sequence()
}

// MayRememberLate reports whether Applied may find an id for which opid.IsLate holds. Members can
// differ in this, so it may only save look-ups.
func (s *Store) MayRememberLate() bool { return s.done.Head() < s.lateUntil }

// NoteJob follows an operation that has charged a job under a derived id. If the job's own id
// carries a later time, that id must not pass for recent when the time comes.
func (s *Store) NoteJob(id []byte) {
	uuid, isUUID := format.ParseAnyUUID(id)
	k := key{uuid, keyUUID}
	if made, ok := k.made(); isUUID && ok && made > s.log.Time && !s.readOnly && !s.log.TestClock {
		s.noteEarly(made)
	}
}

// sharesID reports whether a charge meets the record of a step, or a step that of a charge.
func sharesID(op *format.Operation, r record) bool {
	return op.Kind == format.KindCharge && r.kind().MayBeStep() || r.kind() == format.KindCharge && op.IsStep()
}

// passes reports whether an operation is decided although a refusal binds its id to other content.
func (m *OpState) passes(op *format.Operation, refusal record) bool {
	return op.Kind == format.KindCharge && refusal.payload() != m.payload && (len(op.Hold) > 0 || sharesID(op, refusal))
}

// unboundRefusal returns the exact record that has a charge's content in place of one call, or nil.
func (s *Store) unboundRefusal(m *OpState) (record, uint64) {
	p, _ := s.probeKey(m.key, func() uint64 { return m.unboundPayload })
	return p.exact, p.exactAt
}

// repeatUnbound reports whether it has answered a charge from such a record. That keeps the refusal
// final for every retry, although it does not bind the id. normal is the charge's normal record.
func (u *Unit) repeatUnbound(m *OpState, op *format.Operation, normal record, res *format.Result) bool {
	m.unboundPayload = m.payload
	if len(u.ops) == 1 { // the code can be the reason, but a group stays refused as a whole
		m.unboundPayload += uint64(op.Code)
	}
	r, _ := u.unboundRefusal(m)
	if r == nil || u.ignoresDependents && r.dependsOnCause() || normal != nil && normal.attempt() > r.attempt() {
		return false
	}
	m.repeatAnswer(op, r, res)
	return m.verdict == answered
}

// namesWrongHold reports whether a charge was refused because its hold takes no such charge. The
// id must stay free for the capture, or for a corrected charge.
func namesWrongHold(op *format.Operation, res *format.Result) bool {
	switch res.Code {
	case format.CodeHoldMismatch, format.CodeHoldInParts, format.CodeHoldReserved, format.CodeRestrictedCredit:
		return op.Kind == format.KindCharge
	}
	return false
}

// chargedTwice returns the first operation of a group whose job an earlier one charges, or -1.
func chargedTwice(ops []format.Operation, states []OpState) int {
	if !slices.ContainsFunc(ops, func(op format.Operation) bool { return op.Kind == format.KindCharge }) {
		return -1
	}
	earlier := map[key]*format.Operation{}
	for i := range ops {
		op := &ops[i]
		for _, rival := range op.Rivals(nil, true) {
			other := earlier[keyInAnyCase(rival.ID)]
			if other != nil && rival.Counts(other.Kind) && (len(op.Debit) == 0 || len(other.Debit) == 0 || slices.Equal(op.Debit, other.Debit)) {
				return i
			}
		}
		if op.HasRivals() {
			earlier[states[i].key] = op
		}
	}
	return -1
}
