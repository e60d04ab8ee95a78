package ids

import (
	"encoding/binary"
	"math"
	"slices"
	"time"

	"github.com/ballastdb/ballast/fsm/format"
)

// This file decides which ids need no search of history (historylookup.go).
//
// A UUIDv7 carries the time at which it was made, and cannot have taken effect before that. While
// this time is above the horizon, the state remembers everything that matters, and no search is
// needed. That would fail if the clock that made the id was ahead. If it was ahead by up to
// maxAhead, the id is remembered until the time that it carries is forgotten. If it was ahead by
// more, the id is *early*, and all ids that carry a time near that one are searched for.
//
// Before cluster version 2, early ids were not noted. So after an upgrade every id is searched for,
// until a leader has surveyed the older entries for early ids.

// The table of early ids has one place for times within 2^40 ns, which is 18 minutes. Times 52 days
// apart share a place.
const (
	earlyShift = 40
	earlyCells = 4096
)

func earlyCell(made int64) uint64 { return uint64(made) >> earlyShift % earlyCells }

// RemembersID reports whether an id needs no search, because it carries a time from which the store
// knows all ids that took effect.
func (s *Store) RemembersID(id []byte) bool { return s.remembers(new(s.keyFor(id))) }

// SurelyUnused reports whether the store knows without a search that an id has never taken effect.
func (s *Store) SurelyUnused(id []byte) bool {
	answer, _ := s.Answer(id)
	return answer.Code != format.CodeApplied && s.RemembersID(id)
}

func (s *Store) remembers(k *key) bool {
	if !s.lookups.on { // the table of early ids is still empty
		return false
	}
	made, ok := k.made()
	return ok && made >= s.RemembersSince() && made > i64(s.early.Get(earlyCell(made))[8:])
}

// RemembersSince returns the time from which ids that carry a time need no search, as far as one
// number can say. It returns 0 if EnableHistoryLookup was not called.
func (s *Store) RemembersSince() int64 {
	switch {
	case !s.lookups.on:
		return 0
	case s.lookups.unsurveyed != 0:
		return math.MaxInt64
	}
	return max(s.marks.Horizon, s.lookups.since+1)
}

// WillRememberSince returns what RemembersSince will be once three quarters of the memory for
// applied ids have been filled anew. By default, that is more than a leader's queue can hold.
func (s *Store) WillRememberSince() int64 {
	since, staying := s.RemembersSince(), s.done.max/4
	if since == 0 || s.log.TestClock {
		return since
	}
	since = max(since, s.marks.Newest) // the refusal of an older id may have been evicted
	if s.done.Len() <= staying {
		return since
	}
	last := record(s.done.Get(s.done.Tail() - staying - 1))
	if last.ahead() { // its keep time is that of a caller's fast clock
		return max(since, last.keep()-maxAhead)
	}
	return max(since, last.keep())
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
func (s *Store) keepUntilMade(k *key, keep int64) int64 {
	made, ok := k.made()
	if !ok || !s.lookups.on || made <= keep || s.log.TestClock {
		return keep
	}
	if made-s.log.Time <= maxAhead {
		return made
	}
	s.noteEarly(made)
	return keep
}

func (s *Store) noteEarly(made int64) {
	if cell := earlyCell(made); i64(s.early.Get(cell)[8:]) < made {
		putI64(s.early.Begin(cell)[8:], made)
		s.early.End(cell, s.log.Index)
	}
}

// EarlyIDs collects the times of ids that took effect before the time that they carry. It keeps the
// latest for each place in the state's table.
type EarlyIDs [earlyCells]int64

// Add looks at the id of an entry.
func (x *EarlyIDs) Add(e *format.Entry) {
	id, isUUID := format.ParseAnyUUID(e.OperationID)
	k := key{id, keyUUID}
	if made, ok := k.made(); isUUID && ok && made > e.Time {
		x[earlyCell(made)] = max(x[earlyCell(made)], made)
	}
}

// Times returns what was collected, in Unix nanoseconds.
func (x *EarlyIDs) Times() []int64 {
	return slices.DeleteFunc(slices.Clone(x[:]), func(made int64) bool { return made == 0 })
}

// Unsurveyed returns the entry up to which a leader must look for early ids, or 0 if none has to.
func (s *Store) Unsurveyed() uint64 { return s.lookups.unsurveyed }

// Surveyed notes the times of all early ids up to the entry that Unsurveyed names, if a survey is
// due.
func (s *Store) Surveyed(early []int64) {
	if s.lookups.unsurveyed == 0 {
		return
	}
	for _, made := range early {
		s.noteEarly(made)
	}
	s.lookups.unsurveyed = 0
	s.lookups.encode(s.lookupTable.Begin(0))
	s.lookupTable.End(0, s.log.Index)
}
