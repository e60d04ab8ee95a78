package ledger

import (
	"cmp"
	"time"

	. "github.com/ballastdb/ballast/fsm/format"
)

// An allowance gives an account a grant for each period of a schedule. The grant ends with its
// period. Its id is derived from the account, the allowance's name and the period's start and end,
// so no restart, restore or repeated operation grants a period twice.

// allowance is the part of a record that every allowance has: see allowancetable.go. It stays when
// the allowance is switched off, so that its present period is not granted again.
type allowance struct {
	on, free         bool
	priority         uint8
	times            uint32
	amount, rollover int64
	calendar         calendar
	// window is the present period. Before the first one, its number is -1 and it ends at the
	// anchor.
	window window
	// granted is the sum of the present period's grants, without its rollover.
	granted int64
	// cut means that the ceiling had no room for all of the present period's grant.
	cut bool
}

func (a *allowance) exists() bool { return a.calendar.period != 0 }

// running reports whether the allowance is in a period, or waits for its first. If it was switched
// off, it runs as long as the period that it has granted.
func (a *allowance) running(now int64) bool { return now < a.window.end && (a.on || a.granted > 0) }

// hasPeriod reports whether period n gets a grant.
func (a *allowance) hasPeriod(n int64) bool { return n >= 0 && (a.times == 0 || n < int64(a.times)) }

func (a *allowance) nextRenewal() int64 {
	if !a.on {
		return never
	}
	return a.window.end
}

func (u *unit) evaluateSetAllowance(r *request) {
	t := u.openOwnMoney(r)
	if t == nil {
		return
	}
	terms := r.op.GetTerms().Allowance
	if u.follows(allowancesKeepTheirPeriod) && (!terms.Off || terms.Prorate && u.hasHadWallet(t)) {
		u.openWallet(t) // also if it is empty
	}
	var a *allowanceDraft
	if d := u.walletOf(t); d != nil {
		a = u.findAllowance(d, nameOfAllowance(terms.Name))
	}
	was := u.stateOf(a)
	switch {
	case terms.Off:
		u.endAllowance(r, t, a, &was)
	case r.op.Terms.OpeningBalance && was.exists():
		r.refuse(CodeAllowanceExists, SideCredit)
	case (r.op.Terms.KeepOff || u.isGuardedMerge(r)) && was.exists() && !was.on:
		r.refuse(CodeAllowanceOff, SideCredit)
	case u.mergeAllowance(r, &was):
		a = u.setAllowance(r, t, &was)
	}
	if r.res.Code == CodeApplied && u.follows(entriesTellTheirEffect) {
		effect := u.effectFrom(r.res.Sequence)
		effect.Unchanged = u.newestSequence() == r.res.Sequence && u.stateOf(a) == was
		if !terms.Off && effect.Credit <= 0 && a.hasPeriod(a.window.n+1) && u.follows(endedPlansAreBoughtAgain) {
			effect.NextGrant = a.window.end
		}
		u.entryAt(r.res.Sequence).extend().Effect = effect
		u.tellRemoved(r, was.removedIn(new(u.stateOf(a))))
	}
}

// allowanceState is a copy of all that is stored of an allowance.
type allowanceState struct {
	allowance
	allowanceExtras
	price optionalPrice
}

// stateOf returns the zero value if a is nil.
func (u *unit) stateOf(a *allowanceDraft) allowanceState {
	if a == nil {
		return allowanceState{}
	}
	return allowanceState{*a.allowance, a.allowanceExtras, u.priceOfAllowance(a)}
}

// endAllowance switches an allowance off. a is nil if there is none.
func (u *unit) endAllowance(r *request, t *accountDraft, a *allowanceDraft, was *allowanceState) {
	u.acceptChange(r, EntryAllowanceSet, t).extend().Terms = r.op.Terms
	if a == nil {
		return
	}
	if a.running(u.now()) {
		a.on = false
	}
	if r.op.Terms.Allowance.Prorate {
		u.cancelPlan(a, was)
	}
}

// setAllowance gives an allowance the operation's terms, and returns it.
func (u *unit) setAllowance(r *request, t *accountDraft, was *allowanceState) *allowanceDraft {
	terms := r.op.GetTerms()
	var replaced calendar
	if was.running(u.now()) {
		replaced = was.calendar
	}
	c, ok := u.state.zones.calendarOf(&terms.Allowance.Schedule, replaced)
	if !ok {
		r.refuse(CodeLimitReached, SideNone)
		return nil
	}
	if !u.prepareForGrants(r, t) {
		return nil
	}
	a := u.openAllowance(r, u.openWallet(t), nameOfAllowance(terms.Allowance.Name))
	if a == nil {
		return nil
	}
	a.takeTerms(terms)
	isNewPeriod := u.state.setPeriods(a, c)
	a.on = a.window.n < 0 || a.hasPeriod(a.window.n)
	a.edited = a.edited || isNewPeriod || a.alerts != was.alerts || !u.follows(onlyUseAlerts)
	if !u.checkAllowance(r, a) || !u.takePrice(r, a, was.on) {
		return nil
	}
	u.describeAllowance(u.acceptChange(r, EntryAllowanceSet, t), a)
	switch {
	case terms.OpeningBalance:
		u.openPlan(r, a)
	case u.follows(periodsHaveBills):
		u.changePlan(r, a, was, isNewPeriod)
	case !a.hasPeriod(a.window.n):
	case isNewPeriod || terms.Allowance.Now || terms.Allowance.Prorate || !u.follows(allowancesKeepTheirPeriod):
		u.grantAtOnce(r, a)
	}
	return a
}

// openAllowance returns the allowance that is to run under a name, and makes one if there is none.
// It refuses if too many others are running.
func (u *unit) openAllowance(r *request, d *walletDraft, name allowanceName) *allowanceDraft {
	others := 0
	for _, a := range u.allowancesOf(d) {
		others += int(bit(a.name != name && a.running(u.now())))
	}
	if others >= MaxAllowances {
		r.refuse(CodeTooManyAllowances, SideCredit)
		return nil
	}
	if a := d.allowanceNamed(name); a != nil {
		return a
	}
	return u.newAllowance(d, name)
}

// takeTerms replaces the terms that cluster version 3 has. Newer ones stay unless they are named,
// because a program may not know them.
func (a *allowanceDraft) takeTerms(terms *Terms) {
	a.amount = terms.Allowance.Amount
	a.rollover = terms.Allowance.Rollover
	a.times = terms.Allowance.Times
	a.priority = terms.Priority
	a.free = terms.Free
	if terms.HasOnly {
		a.only = terms.Only
	}
	if terms.Allowance.HasAlerts {
		a.alerts = terms.Allowance.Alerts
	}
}

// describeAllowance records all terms of an allowance in the entry that has set them.
func (u *unit) describeAllowance(e *entryDraft, a *allowanceDraft) {
	set, paid := *e.Op.Terms.Allowance, u.priceOfAllowance(a)
	set.Schedule = u.state.zones.scheduleOf(&a.calendar)
	set.Alerts = a.alerts
	set.HasAlerts = a.alerts != Alerts{}
	e.extend().Terms = &Terms{
		Allowance: &set, Priority: a.priority, Free: a.free, HasPrice: paid.set, Price: paid.amount, Currency: paid.currency,
		HasOnly: !a.only.IsAll(), Only: a.only, OpeningBalance: e.Op.Terms.OpeningBalance,
	}
}

// isFullOfGrants reports whether one more grant of the allowance could leave no room for its
// renewals, which cannot be refused.
func (s *State) isFullOfGrants(d *walletDraft) bool {
	_, open := d.activeGrants(s.meta.logTime)
	return open >= MaxActiveGrants && s.follows(acceptedAllowancesGrant)
}

// checkAllowance refuses new terms that would never grant anything, or too much for the ledger.
func (u *unit) checkAllowance(r *request, a *allowanceDraft) bool {
	switch t := a.wallet.owner; {
	case !u.follows(acceptedAllowancesGrant):
		return true
	case !a.on:
		r.refuse(CodeGrantEnded, SideCredit)
	case t.flags&flagCeiling != 0 && t.ceiling == 0 && t.floor == 0 && u.debtLimitOf(t).amount == 0:
		r.refuseAmount(CodeCeilingExceeded, SideCredit, a.amount, 0)
	default:
		return u.checkLedgerRoom(r, t, a.amount, a.periodsAhead())
	}
	return false
}

// setPeriods gives the allowance a calendar and finds the present period in it. It returns false if
// the allowance stays in its period. If only the zone changes, that applies from the next period.
func (s *State) setPeriods(a *allowanceDraft, c calendar) bool {
	now, z := s.meta.logTime, s.zones.at(&c)
	wanted := c
	wanted.anchor = cmp.Or(c.anchor, a.calendar.anchor)
	stays := wanted
	if s.follows(allowancesKeepTheirPeriod) {
		stays.zone = a.calendar.zone
	}
	if a.running(now) && stays == a.calendar {
		c = wanted
		if c == a.calendar || a.window.n >= 0 {
			a.calendar = c
			return false
		}
	}
	if c.anchor == 0 {
		c.anchor = defaultAnchor(c.period, now, z)
	}
	a.calendar = c
	a.enter(c.windowAt(now, z))
	if a.window.n < 0 {
		a.window = window{n: -1, start: now, end: c.boundary(0, z)}
	}
	return true
}

// enter moves the allowance to a period that has not had its grant.
func (a *allowanceDraft) enter(w window) {
	a.window = w
	a.granted = 0
	a.cut = false
	a.alerted = 0
	a.proration = proration{}
}

// defaultAnchor returns the start of period 0 if the caller gave none. It is not the first of the
// month, because a plan that is bought on the 30th would then give two months' credit in two days.
func defaultAnchor(period Period, now int64, z *Zone) int64 {
	if period == PeriodFixed {
		return now
	}
	today := z.LocalOf(now/int64(time.Second)) / secondsPerDay
	return max(1, today) * secondsPerDay * int64(time.Second)
}

// offPeriodAccount is the place of the account's slot in the id of a period's grant. A read shows
// such a grant before it is stored, and the slot is the only way from its id to the account.
const offPeriodAccount = 12

// periodID returns the id of the grant that follows an amount that the present period has had.
func (a *allowanceDraft) periodID(after int64) []byte {
	return a.period().grantID(purposeCredit, after)
}

// period returns the key of the present period.
func (a *allowanceDraft) period() periodKey {
	return periodKey{a.wallet, a.name, a.window.start, a.window.end}
}

// originOf returns what has made a grant of the account at slot, as far as its id tells.
func originOf(id []byte, slot uint32) GrantOrigin {
	switch u, isUUID := ParseUUID(id); {
	case !isUUID || u[6]>>4 != 8:
		return OriginCaller
	case le.Uint32(u[offPeriodAccount:]) == slot:
		return OriginAllowance
	}
	return OriginTopUp
}

// dueAccountOf returns the account that may get a grant with this id when it is caught up.
func (s *State) dueAccountOf(id []byte) (slot uint32, ok bool) {
	u, ok := ParseUUID(id)
	slot = le.Uint32(u[offPeriodAccount:])
	return slot, ok && s.isDue(slot)
}

// grantPeriod grants what the present period lacks of the allowance's amount.
func (u *unit) grantPeriod(a *allowanceDraft) {
	if u.grantToPeriod(a, a.amount-a.had(), u.priceOfGrant(a)) == 0 {
		return
	}
	p := &a.proration
	*p = proration{taken: p.taken, returned: p.returned}
	if a.cut { // its grants do not say what is in force
		p.amount = a.amount
		p.price = u.priceOfAllowance(a).money
		p.excess = a.had() - a.amount
	}
}

// grantToPeriod makes a grant for the present period, and returns its amount. It ignores freezes
// and MaxOpenGrants, and is cut to fit the ceiling.
func (u *unit) grantToPeriod(a *allowanceDraft, amount int64, paid optionalPrice) int64 {
	amount = u.fitToCeiling(a, amount)
	// A renewal replaces grants that have ended, so only differences can pile up.
	if _, open := a.wallet.activeGrants(cmp.Or(u.due, u.now())); amount <= 0 || open >= u.maxParts()-2 {
		return 0
	}
	u.addPeriodGrant(a, a.periodID(a.granted), amount, paid, 0)
	return amount
}

// fitToCeiling returns how much of an amount the allowance can grant, and notes if that is less.
func (u *unit) fitToCeiling(a *allowanceDraft, amount int64) int64 {
	to := a.wallet.owner
	mv := u.fromCredits(to)
	amount = min(amount, mv.rangeRoom())
	a.cut = amount > max(0, to.ceilingRoom()) && u.follows(acceptedAllowancesGrant)
	return max(0, min(amount, to.ceilingRoom()))
}

func (u *unit) addPeriodGrant(a *allowanceDraft, id []byte, amount int64, paid optionalPrice, covered int64) *grantDraft {
	terms := a.termsOfPeriodGrant(amount, paid)
	terms.covered = covered
	return u.addCredited(u.postToPeriod(a, id, amount), a.wallet, id, &terms)
}

func (a *allowanceDraft) termsOfPeriodGrant(amount int64, paid optionalPrice) grantTerms {
	terms := a.termsOfGrant(OriginAllowance)
	terms.amount = amount
	terms.free = a.free && !paid.set
	terms.paid = paid
	return terms
}

// postToPeriod credits an amount for the present period. The caller puts it into a grant.
func (u *unit) postToPeriod(a *allowanceDraft, id []byte, amount int64) *entryDraft {
	a.granted += amount
	a.raised = true
	r := u.automatic(id)
	r.op.Caller = a.editor
	e := u.post(r, EntryAllowanceGranted, u.fromCredits(a.wallet.owner), amount)
	e.extend().Renewal = u.due != 0 && u.follows(renewalsAreMarked)
	return e
}

// termsOfGrant returns what all grants of the present period have in common.
func (a *allowanceDraft) termsOfGrant(origin GrantOrigin) grantTerms {
	return grantTerms{
		expires: a.window.end, origin: origin, priority: a.priority,
		only: a.only, allowance: a.name,
	}
}

// owns reports whether the allowance has made a grant.
func (a *allowanceDraft) owns(g *grantDraft) bool { return g.isOfAllowance() && g.allowance == a.name }

// beginPeriod moves the allowance on to the period that begins at an instant, or ends it after its
// last.
func (s *State) beginPeriod(a *allowanceDraft, at int64) {
	a.enter(a.calendar.windowAfter(a.window, at, s.zones.at(&a.calendar)))
	a.on = a.hasPeriod(a.window.n)
}

// endAllowances switches off all allowances of an account.
func (u *unit) endAllowances(t *accountDraft) {
	if d := u.walletOf(t); d != nil {
		for _, a := range u.allowancesOf(d) {
			a.on = false
		}
	}
}

// nextAllowance returns when an account next gets a grant of an allowance that pays for a code, or
// 0.
func (u *unit) nextAllowance(t *accountDraft, code uint32) int64 {
	next := int64(never)
	if d := u.walletOf(t); d != nil {
		for _, a := range u.allowancesOf(d) {
			if a.hasPeriod(a.window.n+1) && a.only.Covers(code) {
				next = min(next, a.nextRenewal())
			}
		}
	}
	return zeroIfNever(next)
}
