package ledger

import (
	"math"

	. "github.com/ballastdb/ballast/fsm/format"
)

// This file applies all caps that bind an operation in one step: the rolling caps (velocity.go) and
// the calendar caps (calendarcap.go) of every level (family.go), for all charges and for its code
// (codecaps.go).

// boundCap is a cap that binds an operation. Either rolling or calendar is set.
type boundCap struct {
	rolling  *capState
	calendar *calendarCap
	budget   *budgetDraft // nil for a rolling cap for all charges
	owner    *accountDraft
	level    uint8 // of its owner
	id       CapID
}

// capsFor returns the caps that bind a charge with this code, the lowest level's first. The result
// is valid until the next call.
func (u *unit) capsFor(from levels, code uint32) []boundCap {
	u.boundCaps = u.boundCaps[:0]
	for level, t := range from {
		c := boundCap{owner: t, level: uint8(level)}
		u.bind(c, u.rollingCaps(t), nil)
		for _, c.budget = range u.budgetsFor(from[level:level+1], code) {
			u.bind(c, c.budget.rolling, c.budget.set())
		}
	}
	return u.boundCaps
}

// bind adds the caps of one list to the result of capsFor. c has what they have in common.
func (u *unit) bind(c boundCap, rolling []capState, calendar []calendarCap) {
	for n := range rolling {
		c.rolling, c.id = &rolling[n], FirstRollingCap+CapID(n)
		u.boundCaps = append(u.boundCaps, c)
	}
	for n := range calendar {
		c.rolling, c.calendar, c.id = nil, &calendar[n], CapID(calendar[n].calendar.period)
		u.boundCaps = append(u.boundCaps, c)
	}
}

func (c *boundCap) room() int64 {
	if c.rolling != nil {
		return c.rolling.room()
	}
	return c.calendar.room()
}

// counts reports whether what a hold has set aside counts in the cap's present window.
func (c *boundCap) counts(h *hold) bool {
	if c.rolling != nil {
		return c.rolling.counts(h.created, h.first)
	}
	return c.calendar.counts(h.created, h.first)
}

// add counts an amount from a log time in the cap's present window.
func (c *boundCap) add(at, amount int64) {
	if c.rolling != nil {
		c.rolling.addTo(c.rolling.number(at), amount)
	} else {
		c.calendar.used = saturatingAdd(c.calendar.used, amount)
	}
	if c.budget != nil {
		c.budget.changed = true
	}
}

func leastRoom(caps []boundCap) int64 {
	room := int64(math.MaxInt64)
	for i := range caps {
		room = min(room, caps[i].room())
	}
	return room
}

// capRoom returns how much the caps of all levels still allow a charge with this code. It may be
// negative.
func (u *unit) capRoom(from levels, code uint32) int64 { return leastRoom(u.capsFor(from, code)) }

// checkRoom refuses an amount that one of the caps has no room for, unless this is an overrun.
func (u *unit) checkRoom(r *request, caps []boundCap, amount int64) bool {
	if room := leastRoom(caps); amount > room && !r.op.Overruns() {
		r.refuseAmount(CodeVelocityExceeded, SideDebit, amount, room)
		u.nameCap(r, caps)
		return false
	}
	return true
}

// spend counts an amount against the caps of all levels, unless checkRoom refuses it.
func (u *unit) spend(r *request, from levels, amount int64) bool {
	if from.lowestWith(flagVelocity|flagCalendarCaps|flagCodeCaps) < 0 {
		return true
	}
	caps := u.capsFor(from, r.code)
	if !u.checkRoom(r, caps, amount) {
		return false
	}
	for i := range caps {
		caps[i].add(u.now(), amount)
	}
	return true
}

// unspend takes the amount that a hold released off the caps that it counted against.
func (u *unit) unspend(from levels, h *hold, amount int64) {
	if amount == 0 {
		return
	}
	for _, t := range from {
		if t.flags&flagVelocity != 0 {
			u.uncountRolling(t, h, amount)
		}
	}
	for _, d := range u.budgetsFor(from, h.code) {
		d.release(h, amount)
	}
	u.countHeld(from, h, -amount)
}

// release takes a part of a hold off a budget's caps, as far as it counts there.
func (d *budgetDraft) release(h *hold, amount int64) {
	for n := range d.rolling {
		if c := &d.rolling[n]; c.counts(h.created, h.first) {
			c.giveBack(h.created, amount)
			d.changed = true
		}
	}
	d.uncount(h.created, h.first, amount)
}
