package laws

import (
	"cmp"
	"iter"
	"math"
	"reflect"
	"slices"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
)

// This file has laws 4, 5, 7 and 8 for caps. However a charge came about, a calendar cap counts it
// once, under the code that reports give it, and in the window in which its money was first taken.

// spending is an amount that caps may count: a charge or a transfer less its refunds, or what a
// hold still has.
type spending struct {
	levels []*account
	// at and by are the log time and the entry from which it counts.
	at     int64
	by     uint64
	code   uint32
	amount int64
	isHeld bool
}

// capKey names a calendar cap of an account.
type capKey struct {
	only   format.CodeSet
	period format.Period
}

// followedCap is what is known of a calendar cap in its window.
type followedCap struct {
	use format.CalendarCapUse // at the last reading
	// since is the entry after which it counts. 0: that is not known for this window.
	since uint64
	// brought is the count with which the cap has started in this window.
	brought int64
	notices
}

// caps is what is known of an account's caps.
type caps struct {
	calendar map[capKey]*followedCap
	// sets are the entries that have set a list since the last reading, and capsSet is the newest
	// of all time.
	sets    []*format.Entry
	capsSet uint64
	written map[capKey]written
}

// listsOf yields all lists of an account's caps.
func listsOf(a *ledger.Account) iter.Seq[ledger.CodeCaps] {
	return slices.Values(append([]ledger.CodeCaps{{Caps: a.Caps, CalendarCaps: a.CalendarCaps}}, a.CodeCaps...))
}

func termsOf(e *format.Entry) *format.Terms { return cmp.Or(e.More().Terms, &format.Terms{}) }

func onlyOf(e *format.Entry) format.CodeSet { return termsOf(e).Only }

func (j *Judge) followCaps(c *change) {
	e := c.entry
	s := &spending{levels: []*account{c.account}, at: e.Time, by: e.Sequence, code: e.Code, amount: e.Amount}
	for _, level := range e.More().Levels {
		s.levels = append(s.levels, j.accounts[level.Slot])
	}
	switch e.Kind {
	case format.EntryVelocitySet, format.EntryCodeCapsSet:
		c.sets = append(c.sets, e)
		c.capsSet = e.Sequence
	case format.EntryCapAlert, format.EntryCapRefused, format.EntryCapExtraAdded:
		c.followNotice(e)
	case format.EntryHoldCreated:
		s.isHeld = true
		c.spendings[e.Sequence] = s
	case format.EntryHoldCaptured:
		if c.pays {
			held := c.spendings[c.hold.first]
			s.at, s.by, s.code = held.at, held.by, cmp.Or(e.Code, held.code)
			c.spendings[e.Sequence] = s
			c.excessCode = s.code * uint32(min(1, e.More().Excess))
		}
	case format.EntryDebit, format.EntryTransfer, format.EntryUpTo, format.EntryTopUpSucceeded:
		if c.pays && !e.More().OpeningBalance {
			s.code, c.excessCode = cmp.Or(s.code, c.excessCode), 0
			c.spendings[e.Sequence] = s
		}
	case format.EntryReversal:
		if refunded := c.spendings[e.Original]; refunded != nil {
			refunded.amount -= e.Amount
		}
	}
	if c.hold != nil {
		c.spendings[c.hold.first].amount = c.hold.remaining
	}
}

// counted adds up what counts against a cap after an entry, and the part of it that is held.
func (a *account) counted(key capKey, start int64, since uint64) (used, held int64) {
	for _, s := range a.root.spendings {
		if s.at >= start && s.by > since && key.only.Covers(s.code) && slices.Contains(s.levels, a) {
			if used += s.amount; s.isHeld {
				held += s.amount
			}
		}
	}
	return used, held
}

func (j *Judge) judgeCaps(a *account, s *Step, r *Reading) {
	before := a.calendar
	a.calendar = map[capKey]*followedCap{}
	for list := range listsOf(&r.Account) {
		for _, use := range list.CalendarCaps {
			key := capKey{list.Only, use.Period}
			c := a.goOn(key, before[key], &use)
			if used, _ := a.counted(key, use.Start, c.since); c.since != 0 && c.brought+used != use.Used {
				j.report(5, a, "a cap does not count what was spent", "has used %d of the cap %v, but its entries give %d",
					use.Used, key, c.brought+used)
			}
			if use.Used > max(c.use.Used, use.Limit+use.Extra) && !mayExceedCaps(s) {
				j.report(8, a, "a cap is exceeded without an overrun", "has used %d of the cap %v: %+v", use.Used, key, use)
			}
			if use.Period == format.PeriodTotal && use.End != math.MaxInt64 {
				j.report(8, a, "a total cap resets", "has the cap %v until %d", key, use.End)
			}
			j.judgeNotices(a, key, c, &use, s)
			c.use = use
			a.calendar[key] = c
		}
	}
	a.sets = nil
	clear(a.written)
}

// goOn returns what is still known of a cap after a step. was is nil if the cap is new.
func (a *account) goOn(key capKey, was *followedCap, use *format.CalendarCapUse) *followedCap {
	sets := slices.DeleteFunc(slices.Clone(a.sets), func(e *format.Entry) bool { return onlyOf(e) != key.only })
	sameWindow := was != nil && was.use.Start == use.Start && was.use.End == use.End
	switch {
	case len(sets) > 1: // the cap may have been another one in between
		return &followedCap{unknown: true}
	case len(sets) == 1 && termsOf(sets[0]).AlreadyUsed(0, key.period) != nil:
		c := &followedCap{since: sets[0].Sequence}
		if sets[0].Time >= use.Start {
			c.brought = *termsOf(sets[0]).AlreadyUsed(0, key.period)
		}
		return c
	case sameWindow, was != nil && key.period == format.PeriodTotal: // a total cap keeps its count
		return was
	case was == nil:
		return &followedCap{since: sets[0].Sequence}
	case was.use.Schedule == use.Schedule:
		return &followedCap{since: was.since}
	case was.use.End > sets[0].Time:
		return &followedCap{since: sets[0].Sequence}
	}
	return &followedCap{} // after an outage, the old schedule may have had this window too
}

func mayExceedCaps(s *Step) bool {
	for i := range s.Operations {
		op := &s.Operations[i]
		if op.GetTerms().Overrun || op.Kind == format.KindCharge || op.Kind == format.KindSetVelocity || op.Kind == format.KindAddExtra {
			return true
		}
	}
	return false
}

// judgeCapRefusal checks that a cap had no room for a single charge that is refused for that
// reason, and that the cap has told of its refusal.
func (j *Judge) judgeCapRefusal(s *Step) {
	if len(s.Operations) != 1 || len(s.Operations[0].Debit) == 0 || s.Results[0].Code != format.CodeVelocityExceeded ||
		s.Operations[0].Kind == format.KindSetTopUp || len(s.Readings) == 0 {
		return
	}
	op, res := &s.Operations[0], &s.Results[0]
	a := j.byID[string(op.Debit)]
	for range res.Level {
		a = j.byID[a.reading.Parent]
	}
	for list := range listsOf(&a.reading.Account) {
		for _, c := range list.Caps {
			if list.Only.Covers(op.Code) && c.Window != 0 && c.Limit-c.Counted < op.Amount && res.Cap.IsRolling() {
				return
			}
		}
		c := a.calendar[capKey{list.Only, format.Period(res.Cap)}]
		if c != nil && list.Only.Covers(op.Code) && c.use.Limit+c.use.Extra-c.use.Used < op.Amount && (c.refused || c.unknown) {
			return
		}
	}
	j.report(8, a, "a cap refuses in silence, or with room", "refuses %d with the code %d", op.Amount, op.Code)
}

// judgeCapsEdit checks that an edit of caps leaves other lists alone, and what it does not name.
func (j *Judge) judgeCapsEdit(a *account, op *format.Operation, before, after *Reading) {
	t := op.GetTerms()
	split := func(r *Reading) (named ledger.CodeCaps, others []ledger.CodeCaps) {
		for list := range listsOf(&r.Account) {
			if list.Only == t.Only {
				named = list
			} else {
				others = append(others, list)
			}
		}
		return named, others
	}
	was, othersBefore := split(before)
	is, others := split(after)
	if !reflect.DeepEqual(othersBefore, others) {
		j.report(7, a, "an edit changes another list of caps", "had %+v and has %+v", othersBefore, others)
	}
	for _, old := range was.CalendarCaps {
		for _, c := range is.CalendarCaps {
			if old.Start != c.Start || old.End != c.End {
				continue
			}
			if t.AlreadyUsed(0, c.Period) == nil {
				j.judgeRoom(a, "a calendar cap", old.Used, c.Used)
			}
			if named := op.Kind == format.KindAddExtra && t.Period == c.Period; !named && c.Extra != old.Extra {
				j.report(7, a, "an edit changes extra room", "had %d and has %d", old.Extra, c.Extra)
			}
			names := slices.ContainsFunc(t.Caps, func(given format.CalendarCap) bool { return given.Period == c.Period && given.HasAlerts })
			lost := func(level uint8) bool { return level != old.AlertPercent && !slices.Contains(c.Alerts[:], level) }
			if !names && slices.ContainsFunc(old.Alerts.List(), lost) {
				j.report(7, a, "an edit removes alerts that it does not know", "had %v and has %v", old.Alerts, c.Alerts)
			}
		}
	}
	for _, old := range was.Caps {
		for _, c := range is.Caps {
			if old.Window == c.Window && t.AlreadyUsed(c.Window, 0) == nil {
				j.judgeRoom(a, "a rolling cap", old.Counted, c.Counted)
			}
		}
	}
}
