package ledger

import (
	"encoding/binary"
	"math"
	"time"
)

// This file ensures that an operation id takes effect only once for as long as its history is kept,
// even after the state has forgotten the id.
//
// The state remembers recent ids; the journal has everything that ever took effect. Before the
// leader proposes an operation, it searches the journal for the id. It adds two things to the
// operation: the log time up to which it searched (Operation.Searched), and what it found
// (Operation.Found). Together with the state this is complete: the search covers everything up to
// that log time, and the state remembers everything after it. If the horizon has already passed
// that log time, the answer is CodeNotSearched. Nothing is recorded, and the leader searches again.
//
// A UUIDv7 carries the time at which it was made, and cannot have taken effect before that. While
// this time is above the horizon, the state remembers everything that matters, and no search is
// needed. That would fail if the clock that made the id was ahead. If it was ahead by up to
// maxAhead, the id is remembered until the time that it carries is forgotten. If it was ahead by
// more, all ids that carry a time near that one are searched for (early).
//
// Refusals are not in the journal. They are remembered for the id window, and a copy of a call that
// was issued before that window gets TOO_OLD.

// recall is the state of this mechanism. It is zero until Recall is called; until then, a forgotten
// id is forgotten for good.
type recall struct {
	on bool
	// since is the log time of the call. Older records have other keys and payloads: see
	// record.byContent.
	since int64
	// base is the lowest possible horizon for refusals.
	base int64
}

// recallBytes is the length of the table's only record: index 8 | since 8 | base 8 | zero 8.
const recallBytes = 32

// The table of early ids has one place for times within 2^40 ns, which is 18 minutes. Times 52 days
// apart share a place.
const (
	earlyShift = 40
	earlyCells = 4096
)

// Recall switches the mechanism on. From then on, an operation's payload excludes its id, attempt
// and issued_at, the letter case of a UUID does not matter, and ids and references may be longer
// than MaxShortText. Only the first call does this; later calls just advance log time.
func (s *State) Recall(index uint64, now int64) {
	s.begin(index, now)
	if !s.recall.on {
		s.markAllOverruled()
		s.recall = recall{on: true, base: s.meta.horizon}
		if s.meta.sequence > 0 {
			s.recall.since = s.meta.logTime
		}
		slot, rec := s.recalls.Append(index)
		s.recall.encode(rec)
		s.recalls.End(slot, index)
		for range earlyCells {
			slot, _ := s.early.Append(index)
			s.early.End(slot, index)
		}
		for pos := s.done.Head(); pos < s.done.Tail(); pos++ {
			k := record(s.done.Get(pos)).key()
			s.keepUntilMade(&k, s.meta.logTime+int64(MaxIssuedAhead)) // notes it if it is early
		}
	}
	s.flush()
}

// Recalls reports whether Recall was called.
func (s *State) Recalls() bool { return s.recall.on }

func (r *recall) encode(rec []byte) {
	putI64(rec[8:], r.since)
	putI64(rec[16:], r.base)
}

func (s *State) rebuildRecall(*pacer) error {
	s.recall = recall{}
	n, early := s.recalls.Len(), s.early.Len()
	if n == 0 && early == 0 {
		return nil
	}
	if n != 1 || early != earlyCells {
		return stateError("%d records of where ids are looked up and %d of early ones, want 1 and %d", n, early, earlyCells)
	}
	rec := s.recalls.Get(0)
	s.recall = recall{on: true, since: i64(rec[8:]), base: i64(rec[16:])}
	return nil
}

// keepRefusals keeps the horizon for refusals in place while the id window changes.
func (s *State) keepRefusals() {
	if !s.recall.on {
		return
	}
	if base := s.refusalHorizon(); base != s.recall.base {
		s.recall.base = base
		s.recall.encode(s.recalls.Begin(0))
		s.recalls.End(0, s.index)
	}
}

// refusalHorizon returns the horizon for all refusals. A cell's own horizon may be later.
func (s *State) refusalHorizon() int64 {
	if !s.recall.on {
		return s.meta.horizon
	}
	return max(s.recall.base, s.meta.logTime-int64(s.settings.IDWindow))
}

// Found is the answer that history has for an operation's id.
type Found struct {
	Sequence uint64
	Time     int64 // log time
	// Same is set if the operation that took effect asked for the same thing.
	Same                                         bool
	DebitPosted, CreditPosted, Available, Amount int64
}

func (f *Found) result(op *Operation) Result {
	return Result{
		Code: CodeApplied, Replayed: true, Attempt: op.Attempt, Sequence: f.Sequence, At: f.Time,
		DebitPosted: f.DebitPosted, CreditPosted: f.CreditPosted, Available: f.Available, Amount: f.Amount,
	}
}

// surelyNew reports whether an id that the state does not know has certainly never taken effect.
func (s *State) surelyNew(op *Operation, k *key) bool {
	if op.Searched != 0 {
		return op.Searched >= s.meta.horizon && op.Searched > s.recall.since
	}
	made, ok := k.made()
	return ok && s.remembersSince(made)
}

// remembersSince reports whether ids that carry this time need no search, because the state knows
// all of them that took effect.
func (s *State) remembersSince(made int64) bool {
	// Before Recall, early ids were not noted, and some are forgotten: a hash that is written as a
	// UUID may seem to carry any time.
	if s.recall.since != 0 && (made <= s.recall.since+int64(MaxIssuedAhead) || made-s.meta.logTime > maxAhead) {
		return false
	}
	return made >= s.meta.horizon && made > i64(s.early.Get(uint64(made) >> earlyShift % earlyCells)[8:])
}

// RemembersSince returns the time from which ids that carry a time need no search, as far as one
// number can say. It returns 0 if Recall was not called.
func (s *State) RemembersSince() int64 {
	switch {
	case !s.recall.on:
		return 0
	case s.recall.since == 0:
		return max(s.meta.horizon, 1)
	}
	return max(s.meta.horizon, s.recall.since+int64(MaxIssuedAhead)+1)
}

// NeedsSearch reports whether the leader must search history for the id before it proposes the
// operation.
func (s *State) NeedsSearch(op *Operation) bool {
	if !s.recall.on {
		return false
	}
	k := op.key()
	if !op.UUID {
		k = keyInAnyCase(op.ID)
	}
	made, ok := k.made()
	return !ok || !s.remembersSince(made)
}

// made returns the time that a UUIDv7 carries.
func (k *key) made() (int64, bool) {
	if k.how != keyUUID || k.b[6]>>4 != 7 {
		return 0, false
	}
	milliseconds := int64(binary.BigEndian.Uint64(k.b[:]) >> 16)
	return milliseconds * int64(time.Millisecond), milliseconds <= math.MaxInt64/int64(time.Millisecond)
}

// keepUntilMade returns the keep time for an id that took effect. It covers at least the time that
// the id carries, or marks that time as early.
func (s *State) keepUntilMade(k *key, keep int64) int64 {
	made, ok := k.made()
	if !ok || !s.recall.on || made <= keep {
		return keep
	}
	if made-s.meta.logTime <= maxAhead {
		return made
	}
	cell := uint64(made) >> earlyShift % earlyCells
	if rec := s.early.Get(cell); i64(rec[8:]) < made {
		putI64(s.early.Begin(cell)[8:], made)
		s.early.End(cell, s.index)
	}
	return keep
}
