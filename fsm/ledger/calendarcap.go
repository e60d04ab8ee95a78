package ledger

import (
	"cmp"
	"time"

	. "github.com/ballastdb/ballast/fsm/format"
)

// firstMonday is the anchor of caps without one: Monday, 1 January 2001.
const firstMonday = 978_307_200 * int64(time.Second)

// totalCalendar is the calendar of every total cap. Such a cap has one window, which begins when
// the cap is set.
var totalCalendar = calendar{period: PeriodTotal, anchor: firstMonday}

// calendarCap is a cap with the amount that counts against it. Its period is 0 if it is not set.
type calendarCap struct {
	calendar    calendar
	window      window
	limit, used int64
	held        int64  // the part of used that open holds have; derived, see budgetTable
	since       uint64 // entry that set the cap; what counted from earlier entries gives no room back
	extra       int64  // room beyond the limit in this window
	alerts      capAlerts
	// quietUntil is the log time before which a total cap reports no further refusal. It is stored
	// in place of the window's number, which is always 0 for such a cap.
	quietUntil int64
}

// budget is an account's calendar caps for all charges, or all its caps for one set of codes.
// Calendar caps that are set come first. fsm/ledger/README.md has the layout of its record.
type budget struct {
	account uint32
	caps    [MaxAllCaps]calendarCap

	// These, and the extra room of its caps, are in a second record: see codecaps.go.
	list    uint32 // slot + 1 of that record; 0: it needs none
	only    CodeSet
	rolling []capState
}

const calendarCapBytes = 64

// decode reads the first record, and reuses the memory of rolling.
func (v *budget) decode(rec []byte) {
	*v = budget{account: le.Uint32(rec[8:]), list: le.Uint32(rec[12:]), rolling: v.rolling[:0]}
	for i := range v.caps {
		c, b := &v.caps[i], rec[16+i*calendarCapBytes:][:calendarCapBytes]
		if b[60] == 0 {
			return
		}
		c.limit, c.used, c.since = i64(b), i64(b[8:]), le.Uint64(b[16:])
		c.window = window{i64(b[24:]), i64(b[32:]), i64(b[40:])}
		c.calendar = calendar{anchor: i64(b[48:]), zone: uint32(le.Uint16(b[56:])), period: Period(b[60])}
		c.alerts = capAlerts{levels: [...]uint8{b[61], b[58], b[59], b[63]}, written: b[62]}
		if c.calendar.period == PeriodTotal {
			c.quietUntil, c.window.n = c.window.n, 0
		}
	}
}

func (v *budget) encode(rec []byte) {
	le.PutUint32(rec[8:], v.account)
	le.PutUint32(rec[12:], v.list)
	for i := range v.caps {
		c, b := &v.caps[i], rec[16+i*calendarCapBytes:][:calendarCapBytes]
		number := cmp.Or(c.window.n, c.quietUntil)
		for j, n := range [...]int64{c.limit, c.used, int64(c.since), number, c.window.start, c.window.end, c.calendar.anchor} {
			putI64(b[8*j:], n)
		}
		le.PutUint16(b[56:], uint16(c.calendar.zone))
		levels := &c.alerts.levels
		b[61], b[58], b[59], b[63] = levels[0], levels[1], levels[2], levels[3]
		b[60], b[62] = byte(c.calendar.period), c.alerts.written
	}
}

// set returns the caps that are set.
func (v *budget) set() []calendarCap {
	n := 0
	for n < len(v.caps) && v.caps[n].calendar.period != 0 {
		n++
	}
	return v.caps[:n]
}

// pass moves each cap on to the window of now.
func (v *budget) pass(now int64, zones *zoneTable) {
	for i := range v.set() {
		if c := &v.caps[i]; now >= c.window.end && c.window.end != never {
			c.window = c.calendar.windowAfter(c.window, now, zones.at(&c.calendar))
			c.used, c.held, c.extra, c.alerts.written = 0, 0, 0, 0
		}
	}
	for i := range v.rolling {
		v.rolling[i].pass(now)
	}
}

// uses returns the caps as readers see them at now.
func (v *budget) uses(now int64, zones *zoneTable) (uses []CalendarCapUse) {
	v.pass(now, zones)
	for i := range v.set() {
		uses = append(uses, v.caps[i].use(zones))
	}
	return uses
}

func (c *calendarCap) use(zones *zoneTable) CalendarCapUse {
	schedule := zones.scheduleOf(&c.calendar)
	if schedule.From == firstMonday {
		schedule.From = 0
	}
	use := CalendarCapUse{
		Schedule: schedule, Limit: c.limit, Used: c.used, Start: c.window.start, End: c.window.end, Extra: c.extra,
	}
	c.alerts.describe(&use.CalendarCap)
	return use
}

// terms returns the codes and the calendar caps, as the entry of the operation that set them
// records them. It tells whether that operation had Alerts, so that a retry can be made from it.
func (v *budget) terms(op *Operation, zones *zoneTable) *Terms {
	terms := &Terms{HasOnly: !v.only.IsAll(), Only: v.only}
	for n := range v.set() {
		c := v.caps[n].use(zones).CalendarCap
		if given := &op.Terms.Caps[n]; given.HasAlerts {
			c.HasAlerts, c.Alerts = true, given.Alerts
		}
		terms.Caps = append(terms.Caps, c)
	}
	return terms
}

// counts reports whether an amount still counts that began to count at a log time, by an entry.
func (c *calendarCap) counts(at int64, by uint64) bool { return by > c.since && at >= c.window.start }

// allowed returns the most that may count in the present window.
func (c *calendarCap) allowed() int64 { return saturatingAdd(c.limit, c.extra) }

func (c *calendarCap) room() int64 { return c.allowed() - c.used }

// budgetDraft is the unit's working copy of a budget.
type budgetDraft struct {
	budget
	slot             uint32
	created, changed bool
	owner            *accountDraft
	// chargedBy is the unit's last operation that its caps have counted, if they are for codes.
	chargedBy *Operation
}

// openBudget returns an account's budget for all charges, and makes one if it has none.
func (u *unit) openBudget(t *accountDraft) *budgetDraft {
	if t.budget == nil {
		slot, exists := u.state.budgets.byAccount[t.slot]
		t.budget = u.loadBudget(t, slot, exists)
	}
	return t.budget
}

// loadBudget adds a draft to the unit, with its caps in their present windows.
func (u *unit) loadBudget(t *accountDraft, slot uint32, exists bool) *budgetDraft {
	d := reuse(&u.budgets)
	d.slot, d.created, d.changed, d.owner = slot, !exists, false, t
	d.chargedBy = nil
	if !exists {
		d.budget = budget{account: t.slot}
		return d
	}
	table := &u.state.budgets
	table.load(slot, &d.budget)
	for n, held := range table.held[slot] {
		d.caps[n].held = held
	}
	d.pass(u.now(), &u.state.zones)
	return d
}

// setCalendarCaps replaces an account's calendar caps for all charges.
func (u *unit) setCalendarCaps(r *request, t *accountDraft, caps []CalendarCap) bool {
	if len(caps) == 0 && t.flags&flagCalendarCaps == 0 {
		return true
	}
	t.setFlag(flagCalendarCaps, len(caps) > 0)
	return u.replaceCalendar(r, u.openBudget(t), caps)
}

// replaceCalendar replaces the calendar caps of a budget.
func (u *unit) replaceCalendar(r *request, d *budgetDraft, caps []CalendarCap) bool {
	before := d.budget
	d.caps = [MaxAllCaps]calendarCap{}
	d.changed = true
	for n := range caps {
		was := calendarCap{calendar: calendar{anchor: firstMonday}}
		if one := before.capFor(caps[n].Period); one != nil {
			was = *one
		}
		c, known := u.state.zones.calendarOf(&caps[n].Schedule, was.calendar)
		if !known {
			r.refuse(CodeLimitReached, SideNone)
			return false
		}
		c.anchor = cmp.Or(c.anchor, was.calendar.anchor)
		now := u.onCalendar(was, c)
		now.limit = caps[n].Limit
		now.alerts.setLevels(&caps[n], was.alerts.levels)
		u.state.renewAlerts(&now, &was)
		d.caps[n] = now
	}
	return true
}

// capFor returns the calendar cap for a period, or nil.
func (v *budget) capFor(period Period) *calendarCap {
	for n := range v.set() {
		if v.caps[n].calendar.period == period {
			return &v.caps[n]
		}
	}
	return nil
}

// evaluateAddExtra adds room to the present window of a calendar cap, or takes such room back.
func (u *unit) evaluateAddExtra(r *request) {
	t := u.openToChange(r)
	if t == nil {
		return
	}
	terms := r.op.GetTerms()
	d := u.budgetOf(t, terms.Only)
	c := d.capFor(terms.Period)
	if c == nil {
		r.refuse(CodeUnknownCap, SideCredit)
		return
	}
	was := *c
	c.extra = max(0, saturatingAdd(c.extra, r.op.Amount))
	u.state.renewAlerts(c, &was)
	d.changed = true
	u.acceptChange(r, EntryCapExtraAdded, t).describeCap(d).Alert = new(c.use(&u.state.zones))
}

// onCalendar returns a cap with another calendar. It keeps its count if its present window stays.
// Otherwise it counts from the next entry.
func (u *unit) onCalendar(v calendarCap, c calendar) calendarCap {
	if c == v.calendar {
		return v
	}
	if c == totalCalendar {
		return calendarCap{calendar: c, window: window{start: u.now(), end: never}, since: u.newestSequence() + 1}
	}
	present := c.windowAt(u.now(), u.state.zones.at(&c))
	stays := present.start == v.window.start && present.end == v.window.end
	if !stays || !u.follows(capsKeepTheirWindow) {
		v = calendarCap{since: u.newestSequence() + 1}
	}
	v.calendar, v.window = c, present
	return v
}

// uncount gives room back to the calendar caps, but only in the window in which the amount counted.
// at and by are the log time and the entry from which it counted.
func (d *budgetDraft) uncount(at int64, by uint64, amount int64) {
	for n := range d.set() {
		if c := &d.caps[n]; c.counts(at, by) {
			c.used -= min(c.used, amount)
			d.changed = true
		}
	}
}

// noteCounted tells the calendar caps that a capture has spent what was held. It records in the
// capture's entry since when that amount counts.
func (u *unit) noteCounted(e *entryDraft, from levels, h *hold) {
	u.countHeld(from, h, -e.Amount)
	if from.lowestWith(flagCalendarCaps|flagCodeCaps) >= 0 {
		x := e.extend()
		x.CountedAt = h.created
		x.CountedBy = h.first
	}
}
