package ids

import (
	"cmp"
	"fmt"

	"github.com/ballastdb/ballast/fsm/format"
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
// Most UUIDv7s need no search: see idtime.go.
//
// Refusals are not in the journal. They are remembered for the id window, and a copy of a call that
// was issued before that window gets TOO_OLD.

// historyLookup is the state of this mechanism. It is zero until EnableHistoryLookup is called;
// until then, a forgotten id is forgotten for good.
type historyLookup struct {
	on bool
	// since is the log time of the call. Older records have other keys and payloads: see
	// record.byContent.
	since int64
	// base is the lowest possible horizon for refusals.
	base int64
	// unsurveyed is the newest entry from before the call, until Surveyed sets it to 0.
	unsurveyed uint64
}

// LookupBytes is the length of the only record: index 8 | since 8 | base 8 | unsurveyed 8.
const LookupBytes = 32

// EnableHistoryLookup switches the mechanism on, unless it is on. newest is the sequence number of
// the journal's newest entry.
func (s *Store) EnableHistoryLookup(newest uint64) {
	if s.lookups.on {
		return
	}
	s.markAllOverruled()
	s.lookups = historyLookup{on: true, base: s.marks.Horizon, unsurveyed: newest}
	if newest > 0 {
		s.lookups.since = s.log.Time
	}
	slot, rec := s.lookupTable.Append(s.log.Index)
	s.lookups.encode(rec)
	s.lookupTable.End(slot, s.log.Index)
	for range earlyCells {
		slot, _ := s.early.Append(s.log.Index)
		s.early.End(slot, s.log.Index)
	}
}

// HistoryLookupEnabled reports whether EnableHistoryLookup was called.
func (s *Store) HistoryLookupEnabled() bool { return s.lookups.on }

func (r *historyLookup) encode(rec []byte) {
	putI64(rec[8:], r.since)
	putI64(rec[16:], r.base)
	le.PutUint64(rec[24:], r.unsurveyed)
}

func (s *Store) rebuildLookups() error {
	s.lookups = historyLookup{}
	n, early := s.lookupTable.Len(), s.early.Len()
	if n == 0 && early == 0 {
		return nil
	}
	if n != 1 || early != earlyCells {
		return fmt.Errorf("found %d records for the history lookup of ids and %d records for early ids, want 1 and %d", n, early, earlyCells)
	}
	rec := s.lookupTable.Get(0)
	s.lookups = historyLookup{on: true, since: i64(rec[8:]), base: i64(rec[16:]), unsurveyed: le.Uint64(rec[24:])}
	return nil
}

// keepRefusals keeps the horizon for refusals in place while the id window changes.
func (s *Store) keepRefusals() {
	if !s.lookups.on {
		return
	}
	if base := s.refusalHorizon(); base != s.lookups.base {
		s.lookups.base = base
		s.lookups.encode(s.lookupTable.Begin(0))
		s.lookupTable.End(0, s.log.Index)
	}
}

// refusalHorizon returns the horizon for all refusals. A cell's own horizon may be later.
func (s *Store) refusalHorizon() int64 {
	if !s.lookups.on {
		return s.marks.Horizon
	}
	return max(s.lookups.base, s.WindowStart())
}

// foundResult returns the answer that history has for the operation.
func foundResult(op *format.Operation) format.Result {
	f := op.Found
	return format.Result{
		Code: format.CodeApplied, Replayed: true, Attempt: cmp.Or(f.Attempt, op.Attempt), Sequence: f.Sequence, At: f.Time,
		DebitPosted: f.DebitPosted, CreditPosted: f.CreditPosted, Available: f.Available, Amount: f.Amount,
		Restricted: f.Restricted,
	}
}

// surelyNew reports whether an id that the state does not know has certainly never taken effect.
func (s *Store) surelyNew(op *format.Operation, k *key) bool {
	if op.Searched != 0 {
		return op.Searched >= s.marks.Horizon && op.Searched > s.lookups.since
	}
	return s.remembers(k)
}
