package ledger

import (
	"cmp"
	"math"
	"slices"
	"sync"
	"time"

	. "github.com/ballastdb/ballast/fsm/format"
)

// modelZones are the model's time zones. Kolkata is off by half an hour, Lord Howe shifts by half
// an hour, and Havana shifts at midnight.
var modelZones = []string{"", "Europe/Berlin", "Asia/Kolkata", "Australia/Lord_Howe", "America/Havana"}

var locations = sync.OnceValue(func() map[string]*time.Location {
	all := map[string]*time.Location{}
	for _, name := range modelZones {
		all[name], _ = time.LoadLocation(name)
	}
	return all
})

// wallClock returns what the zone's clocks show at an instant, as if it were UTC.
func wallClock(zone string, at int64) time.Time {
	_, offset := time.Unix(0, at).In(locations()[zone]).Zone()
	return time.Unix(int64(offset), at).UTC()
}

// startOf returns the start of period n: the first instant at which the clocks show its time or a
// later one. All offsets and starts in the model are on the half hour.
func startOf(v Schedule, n int) int64 {
	if v.Period == PeriodFixed {
		return v.From + int64(n)*v.Length
	}
	wall := time.Unix(0, v.From).UTC()
	switch v.Period {
	case PeriodDay:
		wall = wall.AddDate(0, 0, n)
	case PeriodWeek:
		wall = wall.AddDate(0, 0, 7*n)
	default:
		if v.Period == PeriodYear {
			n *= 12
		}
		first := wall.AddDate(0, n, 1-wall.Day())
		wall = first.AddDate(0, 0, min(wall.Day(), first.AddDate(0, 1, -1).Day())-1)
	}
	at := time.Date(wall.Year(), wall.Month(), wall.Day(), wall.Hour()-3, wall.Minute(), 0, 0, locations()[v.Zone]).UnixNano()
	for wallClock(v.Zone, at).Before(wall) {
		at += int64(30 * time.Minute)
	}
	return at
}

// periodAt returns the number, the start and the end of the period that has an instant.
func periodAt(v Schedule, at int64) (n int, start, end int64) {
	days := map[Period]int64{PeriodDay: 1, PeriodWeek: 7, PeriodMonth: 30, PeriodYear: 365}[v.Period]
	n = int((at - v.From) / cmp.Or(v.Length, days*int64(24*time.Hour)))
	for startOf(v, n) > at {
		n--
	}
	for startOf(v, n+1) <= at {
		n++
	}
	return n, startOf(v, n), startOf(v, n+1)
}

// settled returns the schedule of an operation as reads show it.
func settled(v Schedule) Schedule {
	if v.Zone == UTC {
		v.Zone = ""
	}
	switch {
	case v.Unconverted && v.Period == PeriodFixed:
		v.From = startOf(Schedule{Period: PeriodDay, Zone: v.Zone, From: v.From}, 0)
	case v.Unconverted:
		v.From = wallClock(v.Zone, v.From).UnixNano()
	}
	v.Unconverted = false
	return v
}

// modelPlan is an allowance.
type modelPlan struct {
	AllowanceTerms
	priority uint8
	free     bool
	next     int64              // when the next period begins
	granted  [2]int64           // the newest period of these periods that has had something
	had      map[[2]int64]int64 // by start and end, what each period was granted
}

// present returns the start and end of the period, if the allowance grants it.
func (p *modelPlan) present(now int64) (period [2]int64, ok bool) {
	if p.Off || p.Period == 0 {
		return period, false
	}
	n, start, end := periodAt(p.Schedule, now)
	if p.next = end; n < 0 {
		p.next = startOf(p.Schedule, 0)
	}
	return [2]int64{start, end}, n >= 0 && (p.Times == 0 || n < int(p.Times))
}

// running reports whether the allowance waits for its first period, or is in one that it grants or
// has granted.
func (p *modelPlan) running(now int64) bool {
	if p.Period == 0 {
		return false
	}
	n, start, end := periodAt(p.Schedule, now)
	return p.granted == [2]int64{start, end} || !p.Off && (p.Times == 0 || n < int(p.Times))
}

func (a *customer) setAllowance(t *Terms, now int64) {
	p, terms := &a.plan, *t.Allowance
	if terms.Zone == "" && p.running(now) {
		terms.Zone = p.Zone
	}
	terms.Schedule = settled(terms.Schedule)
	switch {
	case terms.Off:
		p.Off = true
		return
	case terms.From != 0:
	case p.running(now) && terms.Period == p.Period && terms.Length == p.Length && terms.Zone == p.Zone:
		terms.From = p.From
	case terms.Period == PeriodFixed:
		terms.From = now
	default:
		terms.From = wallClock(terms.Zone, now).Truncate(24 * time.Hour).UnixNano()
	}
	if terms.Schedule != p.Schedule {
		p.granted = [2]int64{}
	}
	p.AllowanceTerms, p.priority, p.free = terms, t.Priority, t.Free
	period, ok := p.present(now)
	if ok && (p.had[period] == 0 || terms.Now) {
		a.allow(period, now)
	} else if ok {
		p.granted = period
	}
}

// allow grants what the period lacks, as far as it fits below the ceiling.
func (a *customer) allow(period [2]int64, now int64) {
	p := &a.plan
	amount := min(p.Amount-p.had[period], a.ceiling-a.posted())
	if p.had[period] += max(amount, 0); p.had[period] > 0 {
		p.granted = period
	}
	a.grant(Grant{Origin: OriginAllowance, Priority: p.priority, Free: p.free, Amount: amount, Created: now, Expires: period[1]})
}

// endAndRenew ends the grants that end at this instant, and begins the period that begins at it.
func (a *customer) endAndRenew(now int64) {
	p, period, renews, carried, free := &a.plan, [2]int64{}, false, int64(0), false
	if p.next == now {
		period, renews = p.present(now)
	}
	for _, i := range a.spendingOrder() {
		g := &a.grants[i]
		if renews && g.Expires == now && (g.Origin == OriginAllowance || g.Origin == OriginRollover) {
			g.Carried = min(g.Left, p.Rollover-carried)
			g.Left, carried, free = g.Left-g.Carried, carried+g.Carried, free || g.Free && g.Carried > 0
		}
	}
	for i := range a.grants {
		if g := &a.grants[i]; g.Expires == now {
			g.Ended, g.Expired, g.Left = true, g.Expired+g.Left, 0
		}
	}
	if renews {
		a.grant(Grant{Origin: OriginRollover, Priority: p.priority, Free: free, Amount: carried, Created: now, Expires: period[1]})
		a.allow(period, now)
	}
}

// modelBudget is a calendar cap with all that it has seen.
type modelBudget struct {
	CalendarCap
	since   int
	seen    []modelDebit // by the start of the window
	alerted int64        // the start of the last window that had an alert
}

func (b *modelBudget) use(at int64) CalendarCapUse {
	v, use := b.Schedule, CalendarCapUse{CalendarCap: b.CalendarCap}
	v.From = cmp.Or(v.From, time.Date(2024, 1, 1, 0, 0, 0, 0, time.UTC).UnixNano()) // a Monday
	_, use.Start, use.End = periodAt(v, at)
	for _, d := range b.seen {
		if d.bucket == use.Start {
			use.Used += d.amount
		}
	}
	return use
}

func (a *customer) setCaps(op *Operation, tick int) {
	a.rolling.setCaps(op.Caps, tick)
	before := a.calendar
	a.calendar = nil
	for _, c := range op.GetTerms().Caps {
		b, was := modelBudget{since: tick}, Schedule{}
		if i := slices.IndexFunc(before, func(b modelBudget) bool { return b.Period == c.Period }); i >= 0 {
			was = before[i].Schedule
		}
		c.Zone, c.From = cmp.Or(c.Zone, was.Zone), cmp.Or(c.From, was.From)
		c.Schedule = settled(c.Schedule)
		if i := slices.IndexFunc(before, func(b modelBudget) bool { return b.Schedule == c.Schedule }); i >= 0 {
			b = before[i]
		}
		b.CalendarCap = c
		a.calendar = append(a.calendar, b)
	}
}

func (a *customer) capRoom(now int64) int64 {
	room := limited(a.rolling.capRoom(now))
	for _, b := range a.calendar {
		room = min(room, b.Limit-b.use(now).Used)
	}
	return room
}

func (a *customer) count(now, amount int64) {
	a.rolling.spend(now, amount)
	for i := range a.calendar {
		b := &a.calendar[i]
		b.seen = append(slices.Clone(b.seen), modelDebit{b.use(now).Start, amount})
	}
}

func (a *customer) alert(now int64) {
	for i := range a.calendar {
		b := &a.calendar[i]
		if b.AlertPercent == 0 {
			continue
		}
		if use := b.use(now); b.alerted != use.Start && use.Used > 0 && use.Used*100 >= b.Limit*int64(b.AlertPercent) {
			b.alerted = use.Start
			a.alerts++
		}
	}
}

// uncount gives room back in the window in which an amount counted.
func (a *customer) uncount(c counted, amount int64) {
	for i := range a.calendar {
		if b := &a.calendar[i]; b.since < c.tick {
			b.seen = append(slices.Clone(b.seen), modelDebit{b.use(c.at).Start, -amount})
		}
	}
}

// checkCaps refuses an amount for which some level has no room.
func (m *creditModel) checkCaps(spender string, amount int64) ruling {
	v, rolling := ruling{available: math.MaxInt64}, false
	for _, a := range m.levels(spender) {
		v.available = min(v.available, a.capRoom(m.now))
		rolling = rolling || limited(a.rolling.capRoom(m.now)) < amount
		for _, b := range a.calendar {
			if use := b.use(m.now); amount > b.Limit {
				v.roomAt = math.MaxInt64
			} else if use.Used+amount > b.Limit {
				v.roomAt = max(v.roomAt, use.End)
			}
		}
	}
	if v.available >= amount {
		return ruling{}
	}
	if v.code, v.roomAt = CodeVelocityExceeded, v.roomAt%math.MaxInt64; rolling {
		v.roomAt = -1
	}
	return v
}

func (m *creditModel) count(spender string, amount int64) counted {
	for _, a := range m.levels(spender) {
		a.count(m.now, amount)
	}
	return counted{m.now, m.tick}
}
