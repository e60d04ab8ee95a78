package ledger

import (
	"slices"
	"time"

	. "github.com/ballastdb/ballast/fsm/format"
)

// This file says which cap refused an operation, and when it has room again. It also writes
// the entry about a cap's first refusal in a window. A total cap has only one window, so it reports
// again after a further charge.

// quietAfterRefusal is the least time between two such entries of a total cap, unless it gets more
// room.
const quietAfterRefusal = int64(24 * time.Hour)

func (c *capState) termsFor(amount int64) CapTerms {
	return CapTerms{Limit: c.Limit, Window: c.Window, RoomAt: c.roomAt(amount)}
}

func (c *calendarCap) termsFor(amount int64) CapTerms {
	return CapTerms{Limit: c.limit, Zone: c.calendar.zone, RoomAt: roomAtEnd(amount, c.limit, c.window.end)}
}

// roomAtEnd returns when a calendar cap has room for an amount that its present window has none
// for.
func roomAtEnd(amount, limit, end int64) int64 {
	if amount > limit {
		return never
	}
	return end
}

// nameCap adds to a refusal the cap that has no room for the amount for the longest time. Once that
// cap has room, all have, unless more is spent. Of several such caps it takes the one with the
// least room, and of those the lowest level's.
func (u *unit) nameCap(r *request, caps []boundCap) {
	if !u.follows(refusalsNameTheirCap) {
		return
	}
	res := r.res
	var named *boundCap
	var longest CapTerms
	for i := range caps {
		c := &caps[i]
		if res.Asked <= c.room() {
			continue
		}
		terms := c.termsFor(r.code, res.Asked)
		if named == nil || terms.RoomAt > longest.RoomAt || terms.RoomAt == longest.RoomAt && c.room() < named.room() {
			named, longest = c, terms
		}
	}
	res.Level, res.Cap = named.level, named.id
	if u.follows(refusalsKeepTheirCap) {
		res.CapTerms = longest
	}
	if u.follows(capsReportRefusals) && !named.hasReported(u.now()) {
		r.unreported = named
	}
}

func (c *boundCap) termsFor(code uint32, amount int64) (terms CapTerms) {
	if c.rolling != nil {
		terms = c.rolling.termsFor(amount)
	} else {
		terms = c.calendar.termsFor(amount)
	}
	if !c.only().IsAll() {
		terms.Code = code
	}
	return terms
}

func (c *boundCap) only() *CodeSet {
	if c.budget == nil {
		return new(CodeSet)
	}
	return &c.budget.only
}

// hasReported reports whether an entry has told of a refusal in the cap's window.
func (c *boundCap) hasReported(now int64) bool {
	if c.rolling != nil {
		return c.rolling.quiet > 0
	}
	return c.calendar.alerts.written&refusalWritten != 0 || now < c.calendar.quietUntil
}

// renewRefusals lets each total cap against which the unit has spent report a refusal again. A hold
// counts only when it is captured.
func (u *unit) renewRefusals() {
	if !u.follows(totalCapsReportAgain) {
		return
	}
	for _, d := range u.budgets {
		c := d.capFor(PeriodTotal)
		if c == nil || c.alerts.written&refusalWritten == 0 {
			continue
		}
		if c.used-c.held > u.state.budgets.spentOfTotal(d.slot) {
			c.alerts.written &^= refusalWritten
			d.changed = true
		}
	}
}

// reportRefusal writes an entry if a request of a dropped unit was a cap's first refusal in its
// window. The entry has an id of its own, so that no reader takes it for the refused operation's.
func (s *State) reportRefusal(dropped *request, out *Output) {
	if dropped.unreported == nil || dropped.res.Code != CodeVelocityExceeded || dropped.unreported.owner.created {
		return
	}
	op, res, code := dropped.op, dropped.res, dropped.code
	slot, only := dropped.unreported.owner.slot, *dropped.unreported.only()
	u := s.newUnit()
	t := u.open(slot)
	caps := u.capsFor(levels{t}, code)
	// The refused group may have set the cap itself.
	i := slices.IndexFunc(caps, func(c boundCap) bool {
		terms := c.termsFor(code, res.Asked)
		terms.RoomAt = res.CapTerms.RoomAt
		return c.id == res.Cap && *c.only() == only && terms == res.CapTerms && !c.hasReported(u.now())
	})
	if i < 0 {
		return
	}
	c := &caps[i]
	if c.rolling != nil {
		c.rolling.quiet = capBuckets
	} else {
		c.calendar.alerts.written |= refusalWritten
	}
	if c.id == CapID(PeriodTotal) && u.follows(totalCapsReportAgain) {
		c.calendar.quietUntil = saturatingAdd(u.now(), quietAfterRefusal)
	}
	if c.budget != nil {
		c.budget.changed = true
	}
	notice := u.automatic(capRefusedID).op
	notice.Code, notice.Reference, notice.Amount = code, u.textOf(op), res.Asked
	e := u.addEntry(notice, EntryCapRefused, t)
	t.last = e.sequence
	e.describeCap(c.budget).Refusing = s.refusingCap(res.Cap, res.CapTerms)
	// A raise of the version may have ended the obstacle of a top-up that is due. considerRefused
	// decides whether this refusal opens that top-up.
	u.skipsTopUps = s.follows(refusalsDecideNoTopUp)
	s.commit(u, out)
}

var capRefusedID = []byte("cap-refused")

// Refuser is the level that refused an operation, and its cap if that was the reason.
type Refuser struct {
	Account string
	Cap     *RefusingCap
	// Code is that of the charge, if the cap is for certain codes.
	Code uint32
}

// RefuserOf explains a refusal that names an account. at is the log time of the refusal.
func (s *State) RefuserOf(res *Result, at int64) (r Refuser) {
	slot := res.Account - 1
	for range res.Level {
		slot = s.families.parents[slot]
	}
	r.Account, _, _, _ = s.AccountNames(slot)
	terms := res.CapTerms
	if res.Cap != 0 && terms == (CapTerms{}) {
		terms = s.presentTerms(slot, res, at)
	}
	if res.Cap != 0 && terms != (CapTerms{}) {
		r.Cap, r.Code = s.refusingCap(res.Cap, terms), terms.Code
	}
	return r
}

func (s *State) refusingCap(id CapID, terms CapTerms) *RefusingCap {
	c := &RefusingCap{Limit: terms.Limit, Window: terms.Window, RoomAt: zeroIfNever(terms.RoomAt)}
	if !id.IsRolling() {
		c.Period = Period(id)
		c.Zone = s.zones.scheduleOf(&calendar{period: c.Period, zone: terms.Zone}).Zone
	}
	return c
}

// presentTerms stands in for the terms that a refusal from before cluster version 4 lacks. It
// returns the zero value if the cap has been removed since.
func (s *State) presentTerms(account uint32, res *Result, at int64) (terms CapTerms) {
	if record, ok := s.velocity.byUser[account]; ok && res.Cap.IsRolling() {
		v := decodeVelocity(s.velocity.table.Get(uint64(record)))
		if c := &v.caps[res.Cap-FirstRollingCap]; c.Window != 0 {
			terms = c.termsFor(res.Asked)
			terms.RoomAt = max(terms.RoomAt, at)
		}
	}
	if record, ok := s.budgets.byAccount[account]; ok {
		var v budget
		v.decode(s.budgets.table.Get(uint64(record)))
		for _, c := range v.set() {
			if CapID(c.calendar.period) == res.Cap {
				c.window = c.calendar.windowAt(at, s.zones.at(&c.calendar))
				terms = c.termsFor(res.Asked)
			}
		}
	}
	return terms
}
