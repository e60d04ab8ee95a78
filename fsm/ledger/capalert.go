package ledger

import (
	"slices"

	. "github.com/ballastdb/ballast/fsm/format"
)

// A calendar cap's alerts are about what was spent. A hold counts against the cap at once, but may
// be released again, so it counts for an alert only when it is captured. Each alert comes once in a
// window, and again if more room or a higher share has put the account below it.

// capAlerts is the alerts of a calendar cap.
type capAlerts struct {
	// levels are shares in percent, or 0. The first is CalendarCap.AlertPercent, which a caller can
	// replace without knowing of the others.
	levels [len(Alerts{})]uint8
	// written has a bit for each level that has had its entry in this window, and refusalWritten.
	written uint8
}

const refusalWritten = 1 << len(Alerts{})

func (a *capAlerts) describe(c *CalendarCap) {
	c.AlertPercent = a.levels[0]
	if c.HasAlerts = a.levels[1] != 0; c.HasAlerts {
		c.Alerts = NewAlerts(a.levels[:]...)
	}
}

// setLevels gives the cap the levels of an operation. Those that stay keep their marks, and so does
// the first.
func (a *capAlerts) setLevels(c *CalendarCap, before [len(Alerts{})]uint8) {
	written := a.written
	a.levels = before
	a.levels[0] = c.AlertPercent
	if c.HasAlerts {
		a.levels = c.Alerts
	}
	a.written &= 1 | refusalWritten
	for i, level := range before {
		if level != 0 && written>>i&1 != 0 {
			a.mark(level)
		}
	}
}

func (a *capAlerts) mark(level uint8) {
	for i := range a.levels {
		a.written |= bit(a.levels[i] == level) << i
	}
}

// renewAlerts lets entries come again that an edit has put the account below.
func (s *State) renewAlerts(c, was *calendarCap) {
	if !s.follows(alertsCountSpending) {
		return
	}
	hasMoreRoom := c.allowed() > was.allowed()
	for i, level := range c.alerts.levels {
		isHigher := i == 0 && level > was.alerts.levels[0]
		if (hasMoreRoom || isHigher) && !s.hasReached(c, level) {
			c.alerts.written &^= 1 << i
		}
	}
	if hasMoreRoom {
		c.alerts.written &^= refusalWritten
		c.quietUntil = 0
	}
}

// countHeld adds to what a hold has in the calendar caps of all levels, as far as it counts there.
func (u *unit) countHeld(from levels, h *hold, amount int64) {
	for _, d := range u.budgetsFor(from, h.code) {
		for n := range d.set() {
			if c := &d.caps[n]; c.counts(h.created, h.first) {
				c.held += amount
			}
		}
	}
}

// noticeAlerts adds an entry for each level that a cap has reached, the lowest first. Like a low
// balance, it is part of the account's statement and leaves the version alone.
func (u *unit) noticeAlerts() {
	for _, d := range u.budgets {
		for n := 0; n < len(d.set()) && u.hasChanged(d.owner) && !u.state.onStandby(d.owner); n++ {
			c := &d.caps[n]
			for _, level := range u.state.newLevels(c) {
				c.alerts.mark(level)
				d.changed = true
				alert := c.use(&u.state.zones)
				alert.CalendarCap = CalendarCap{Schedule: alert.Schedule, Limit: alert.Limit, AlertPercent: level}
				alert.Used = u.state.alertAmount(c)
				u.addNoticeFor(d.owner, EntryCapAlert, d.chargedBy).describeCap(d).Alert = &alert
			}
		}
	}
}

// newLevels returns the levels that a cap has reached and that lack their entry, in rising order.
func (s *State) newLevels(c *calendarCap) (levels []uint8) {
	for i, level := range c.alerts.levels {
		if c.alerts.written>>i&1 == 0 && s.hasReached(c, level) {
			levels = append(levels, level)
		}
	}
	slices.Sort(levels)
	return slices.Compact(levels)
}

// alertAmount returns the amount that a cap's alerts are about.
func (s *State) alertAmount(c *calendarCap) int64 {
	if !s.follows(alertsCountSpending) {
		return c.used
	}
	return max(0, c.used-c.held)
}

func (s *State) hasReached(c *calendarCap, level uint8) bool {
	return level != 0 && len(new(Alerts{level}).Reached(s.alertAmount(c), c.allowed())) > 0
}
