package ids

import (
	"math/bits"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/page"
	"github.com/ballastdb/ballast/internal/opid"
)

// idQueue is a queue of operation id records: either all that took effect, or one bucket of refused
// ones.
type idQueue struct {
	*page.Queue
	index  *page.Index // index of live records by key
	prefix uint64      // first bits of its locators
	// Number of bits for a position in its locators, enough to tell live records apart: see
	// page.Unwrap.
	bits  uint
	max   uint64 // largest number of records, from the budget
	ahead uint64 // number of records flagged recordAhead
	dirty bool   // the queue's own record must be written
}

func (q *idQueue) locator(pos uint64) uint64 { return q.prefix | pos&(1<<q.bits-1) }

func (q *idQueue) position(locator uint64) uint64 {
	return page.Unwrap(q.Head(), locator&(1<<q.bits-1), q.bits)
}

func (q *idQueue) at(locator uint64) record { return q.Get(q.position(locator)) }

// live returns the window of locators whose records have not been dropped.
func (q *idQueue) live() page.Window { return page.Window{First: q.Head(), Len: q.Len(), Bits: q.bits} }

// BucketOf returns the bucket that has a cell's refusals.
func BucketOf(cell uint16) int { return int(cell / cellsPerBucket) }

// How many records may be dropped for each record added. This lets a queue over its budget shrink,
// and limits the work for one operation.
const (
	dropsPerDone    = 2
	dropsPerRefused = 4
)

// rememberDone records that an operation took effect.
func (s *Store) rememberDone(m *OpState, op *format.Operation, res *format.Result, keep int64) {
	if m.hasPrior {
		s.overrule(m.hash, m.prior)
	}
	keep = s.keepUntilMade(&m.key, keep)
	s.byKey.Insert(m.hash, s.append(&s.done, m, m.payload, op.Kind, res, keep, nil, s.contentFlag()))
	if !op.UUID && opid.IsLate(op.ID) {
		s.lateUntil = s.done.Tail()
	}
	if res.Restricted != 0 {
		pos, r := s.done.Append(s.log.Index)
		putI64(r[offKey:], res.Restricted)
		putI64(r[offKeep:], keep)
		r[offHow] = keyText
		le.PutUint16(r[offCode:], uint16(res.Code))
		s.done.End(pos, s.log.Index)
	}
}

// placement says where the record of a refusal goes, and which horizon it has. Before cluster
// version 3 only the cell is set.
type placement struct {
	cell    uint16
	class   scopeClass
	account uint32 // slot + 1 of the scope's account, or 0
	inGroup bool
	cause   *key // for a GROUP_REFUSED that depends on its cause
}

// place returns the placement of one of the unit's refusals.
func (u *Unit) place(res *format.Result, explained bool) placement {
	if !u.log.ScopedHorizons {
		return placement{cell: u.cell()}
	}
	p := placement{cell: u.cellOfRefusal(res), inGroup: len(u.ops) > 1}
	p.class, p.account = u.classify(res, explained)
	if res.Code == format.CodeGroupRefused && explained {
		p.cause = &u.states[res.FailedMember].key
	}
	return p
}

// cellOfRefusal returns the cell of a refusal from cluster version 3 on. A refusal that names an
// account goes to that account's cell, where RefusalsAt looks for it.
func (u *Unit) cellOfRefusal(res *format.Result) uint16 {
	if res.Account != 0 {
		return CellOf(u.books.AccountID(res.Account - 1))
	}
	return u.cell()
}

// rememberRefusals records the unit's refusals that are not recorded yet, if the same check could
// decide differently later. With exact, none of them binds its id.
func (u *Unit) rememberRefusals(results []format.Result, exact bool) {
	if !u.hasRoomForUnit(results) {
		leaveOpen(results)
		return
	}
	if u.readOnly {
		return
	}
	explained := false
	for i := range u.states {
		isCause := results[i].Code != format.CodeGroupRefused && results[i].Code != format.CodeApplied
		explained = explained || isCause && (u.states[i].needsRecord() || u.states[i].verdict == answered)
	}
	keep, n, buckets := u.keep(), 0, uint64(0)
	for i := range u.states {
		if m := &u.states[i]; m.needsRecord() {
			p := u.place(&results[i], explained)
			if p.class == scopeUnit && p.account == 0 {
				u.noteUnknownSubject()
			}
			u.rememberRefused(m, u.ops[i].Kind, &results[i], keep, exact || m.verdict != fresh, &p)
			n += 1 + u.rememberTexts(m, &u.ops[i], &results[i], keep, p.cell)
			buckets |= 1 << BucketOf(p.cell)
		}
	}
	for ; buckets != 0; buckets &= buckets - 1 {
		u.trimRefused(&u.refused[bits.TrailingZeros64(buckets)], dropsPerRefused*n)
	}
}

func (m *OpState) needsRecord() bool { return m.verdict == fresh || m.keepable }

// rememberRefused records one refusal. It replaces the earlier record of the same kind.
func (u *Unit) rememberRefused(m *OpState, kind format.Kind, res *format.Result, keep int64, exact bool, p *placement) {
	payload, flags, prior, has := m.payload, u.contentFlag(), m.prior, m.hasPrior
	if exact {
		if !u.called {
			u.identifyCalls()
		}
		payload, flags, prior, has = m.call, recordExact, m.priorExact, m.hasPriorExact
		u.marks.ExactRecords++
	} else if m.unbound {
		var earlier record
		earlier, prior = u.unboundRefusal(m)
		payload, has = m.unboundPayload, earlier != nil
		flags |= recordExact
		u.marks.ExactRecords++
	}
	at := u.append(&u.refused[BucketOf(p.cell)], m, payload, kind, res, keep, p, flags)
	if has {
		u.overrule(m.hash, prior)
	}
	u.indexRefusal(u.refusedAt(at), m.hash, at)
}

// overrule removes a refusal from the index, because a later attempt was answered. From cluster
// version 2 on that answer may be forgotten first. So the refusal gets a flag, which keeps it out
// of the index after a restart too.
func (s *Store) overrule(hash, locator uint64) {
	if s.unindexRefusal(s.refusedAt(locator), hash, locator) && s.lookups.on {
		q := &s.refused[locator>>bucketPosBits]
		s.markOverruled(q, q.position(locator))
	}
}

func (s *Store) markOverruled(q *idQueue, pos uint64) {
	q.Begin(pos)[offRefusalFlags] |= refusalOverruled
	q.End(pos, s.log.Index)
}

// markAllOverruled marks the refusals that were overruled before cluster version 2.
func (s *Store) markAllOverruled() {
	for b := range s.refused {
		q := &s.refused[b]
		for pos := q.Head(); pos < q.Tail(); pos++ {
			if r := record(q.Get(pos)); !s.forgotten(r) && !s.indexed(r, q.locator(pos)) {
				s.markOverruled(q, pos)
			}
		}
	}
}

// contentFlag returns recordByContent if history lookup is enabled. It is shifted to its byte,
// counted from the byte of the kind.
func (s *Store) contentFlag() uint32 {
	if s.lookups.on {
		return recordByContent << 16
	}
	return 0
}

// append adds a record to a queue. p is nil for an operation that took effect.
func (s *Store) append(
	q *idQueue, m *OpState, payload uint64, kind format.Kind, res *format.Result, keep int64, p *placement, flags uint32,
) (locator uint64) {
	if keep > s.log.Time {
		flags |= recordAhead
		q.ahead++
	}
	pos, rec := q.Append(s.log.Index)
	if p == nil {
		record(rec).put(m, payload, kind, res, keep, 0, flags)
	} else {
		record(rec).put(m, payload, kind, res, keep, p.cell, flags)
		if p.class != scopeLegacy {
			record(rec).putScope(p)
		}
	}
	q.End(pos, s.log.Index)
	q.dirty = true
	return q.locator(pos)
}

// trim drops forgotten records from the head of a queue. If the queue has more than limit records,
// it evicts the oldest ones and raises their horizons. steps limits the work.
func (s *Store) trim(q *idQueue, limit uint64, steps int) {
	if s.log.TestClock {
		return // see Log.TestClock
	}
	for ; steps > 0 && q.Len() > 0; steps-- {
		r, over := record(q.Get(q.Head())), q.Len() > limit
		if !over && r.applied() && !r.ahead() && !s.forgotten(r) {
			return // the usual case
		}
		switch {
		case s.forgotten(r):
		case r.isText(): // the record that it belongs to is gone
		case !r.applied() && !s.indexed(r, q.locator(q.Head())): // a later attempt replaced it
		case s.mustCarry(q, r, over):
			s.carry(q, r)
			if !over {
				return
			}
			continue
		case !over:
			return
		case r.keep() >= s.log.Time && s.log.ScopedHorizons: // no horizon may pass log time
			return
		default:
			s.raiseHorizon(r)
		}
		if !r.applied() && !r.isText() { // byKey drops its entries by itself
			s.unindexRefusal(r, r.hash(q.index), q.locator(q.Head()))
		}
		s.drop(q, r)
	}
}

func (s *Store) drop(q *idQueue, r record) {
	if r.exact() {
		s.marks.ExactRecords--
	}
	if r.ahead() {
		q.ahead--
	}
	q.DropHead(s.log.Index)
	q.dirty = true
}

// mustCarry reports whether the head record must move to the tail instead of being evicted. If its
// keep time is ahead of log time, evicting it would refuse other operations until that time. If the
// queue is within its budget, only records that would block its head for more than a minute move.
//
// From cluster version 3 on, a queue rather exceeds its budget, by the calls of about a minute:
// see hasRoomForUnit. Before, the horizon does pass log time once such records fill half of it.
func (s *Store) mustCarry(q *idQueue, r record, over bool) bool {
	if !r.ahead() || q.ahead*2 > q.max && !s.log.ScopedHorizons {
		return false
	}
	ahead := r.keep() - s.log.Time
	if !r.applied() && s.log.ScopedHorizons {
		return ahead > maxAhead || over && ahead > -aheadGrace
	}
	return ahead > maxAhead || over && ahead > 0
}

// carry moves the record at the head to the tail, with its texts.
func (s *Store) carry(q *idQueue, r record) {
	if q == &s.done && s.MayRememberLate() {
		s.lateUntil = q.Tail() + 1
	}
	for more := true; more; more = r.isText() {
		pos, rec := q.Append(s.log.Index)
		copy(rec[8:], r[8:])
		q.End(pos, s.log.Index)
		if !r.isText() {
			s.reindex(q, r, q.locator(q.Head()), q.locator(pos))
		}
		q.DropHead(s.log.Index)
		r = q.Get(q.Head())
	}
	q.dirty = true
}
