package model

import (
	"fmt"
	"math"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// CappedCode is the one code that the load sets caps for.
const CappedCode = 1

// caps are an account's caps. calendar and coded are daily or total caps, and coded counts only
// CappedCode.
type caps struct{ rolling, calendar, coded spendingCap }

// spendingCap is a cap and what counts against it.
type spendingCap struct {
	// since is the serial number at which it was set; 0: there is no cap.
	since              int
	limit, extra, used int64
	// start is when the present window of a daily cap began.
	start int64
	// total is set for a cap that never resets. Its start is 0.
	total bool
}

// counted says when an amount was counted against caps, and under which code.
type counted struct {
	serial int
	at     int64
	code   uint32
}

func (c *spendingCap) room() int64 {
	if c.since == 0 {
		return math.MaxInt64
	}
	return c.limit + c.extra - c.used
}

func (c *spendingCap) counts(when counted) bool {
	return c.since != 0 && when.serial > c.since && when.at >= c.start
}

// binding returns the caps of all levels that count a code.
func (b *Books) binding(id string, code uint32, rollingToo bool) (all []*spendingCap) {
	for _, a := range b.levels(id) {
		if all = append(all, &a.calendar); rollingToo {
			all = append(all, &a.rolling)
		}
		if code == CappedCode {
			all = append(all, &a.coded)
		}
	}
	return all
}

// capRoom returns what the caps of all levels still allow.
func (b *Books) capRoom(id string, code uint32) int64 {
	room := int64(math.MaxInt64)
	for _, c := range b.binding(id, code, true) {
		room = min(room, c.room())
	}
	return room
}

// count counts a movement against the caps of all levels.
func (b *Books) count(m *movement) counted {
	for _, c := range b.binding(m.from, m.code, true) {
		c.used += m.amount
	}
	return counted{b.nextSerial(), b.now, m.code}
}

// uncount gives room back to the caps that an amount still counts against.
func (b *Books) uncount(id string, when counted, amount int64, rollingToo bool) {
	for _, c := range b.binding(id, when.code, rollingToo) {
		if c.counts(when) {
			c.used -= amount
		}
	}
}

// recount counts a capture as if its hold had had the capture's code.
func (b *Books) recount(m *movement, overrun bool) Answer {
	change, room := int64(0), int64(math.MaxInt64)
	if m.code == CappedCode {
		change += m.amount
	}
	if m.counted.code == CappedCode {
		change -= m.amount
	}
	for _, a := range b.levels(m.from) {
		if a.coded.counts(m.counted) {
			room = min(room, a.coded.room())
			a.coded.used += change
		}
	}
	if m.counted.code = m.code; change > max(0, room) && !overrun {
		return Answer{Code: ballastv1.ResultCode_RESULT_CODE_VELOCITY_EXCEEDED, Available: room}
	}
	return Answer{Code: applied}
}

// setCaps replaces a list of caps. One that the account had before keeps its count, unless
// the operation names one.
func (b *Books) setCaps(op *ballastv1.SetVelocity) Answer {
	a, code := b.toChange(op.GetAccount(), false)
	if a == nil {
		return refuse(code)
	}
	if dropsFromCaps(op, &a.caps) {
		return refuse(dropsTerms)
	}
	keep := func(c spendingCap, limit, start int64, total bool, used *int64) spendingCap {
		if c.since == 0 || c.total != total {
			c = spendingCap{since: b.nextSerial(), start: start, total: total}
		}
		if used != nil {
			c.since, c.used = b.nextSerial(), *used
		}
		c.limit = limit
		return c
	}
	var rolling, calendar spendingCap
	for _, c := range op.GetCaps() {
		rolling = keep(a.rolling, c.GetLimit(), 0, false, c.AlreadyUsed)
	}
	for _, c := range op.GetCalendarCaps() {
		start, total := int64(0), c.GetPeriod() == "total"
		if !total {
			start = periodStart(c.GetFrom(), day, b.now)
		}
		calendar = keep(*a.calendarFor(op.GetOnly()), c.GetLimit(), start, total, c.AlreadyUsed)
	}
	if *a.calendarFor(op.GetOnly()) = calendar; len(op.GetOnly()) > 0 {
		return b.changed(a, ballastv1.EntryKind_ENTRY_KIND_CODE_CAPS_SET)
	}
	a.rolling = rolling
	return b.changed(a, ballastv1.EntryKind_ENTRY_KIND_VELOCITY_SET)
}

func (c *caps) calendarFor(only []string) *spendingCap {
	if len(only) > 0 {
		return &c.coded
	}
	return &c.calendar
}

func (b *Books) addExtra(op *ballastv1.AddExtra) Answer {
	a, code := b.toChange(op.GetAccount(), false)
	if a == nil {
		return refuse(code)
	}
	c := a.calendarFor(op.GetOnly())
	if c.since == 0 || c.total != (op.GetPeriod() == "total") {
		return refuse(ballastv1.ResultCode_RESULT_CODE_UNKNOWN_CAP)
	}
	c.extra = max(0, c.extra+op.GetAmount())
	return b.changed(a, ballastv1.EntryKind_ENTRY_KIND_CAP_EXTRA_ADDED)
}

// describe adds the caps to a read.
func (c *caps) describe(read *ballastv1.Account) {
	if c.rolling.since != 0 {
		read.Caps = []*ballastv1.CapUse{{Cap: &ballastv1.VelocityCap{Limit: c.rolling.limit}, Counted: c.rolling.used}}
	}
	if c.calendar.since != 0 {
		read.CalendarCaps = c.calendar.asRead()
	}
	if c.coded.since != 0 {
		read.CodeCaps = []*ballastv1.CodeCaps{{Only: []string{fmt.Sprint(CappedCode)}, CalendarCaps: c.coded.asRead()}}
	}
}

func (c *spendingCap) asRead() []*ballastv1.CalendarCapUse {
	use := &ballastv1.CalendarCapUse{Cap: &ballastv1.CalendarCap{Limit: c.limit}, Used: c.used, StartedAt: c.start, ResetsAt: c.start + day}
	if c.total {
		use.ResetsAt = math.MaxInt64
	}
	if c.extra != 0 {
		use.Extra = new(c.extra)
	}
	return []*ballastv1.CalendarCapUse{use}
}
