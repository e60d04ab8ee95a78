package laws

import (
	"cmp"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
)

// This file has laws 7 and 8 for allowances.

// allowance is what the entries say of one of an account's allowances.
type allowance struct {
	// terms are the last that were set, with Off if the allowance was ended since.
	terms format.AllowanceTerms
	// periods are those that had a grant and may not be over, oldest first.
	periods []*period
	// regained are those that wait for judgeRegained.
	regained []*period
	// edited is set from a change of the terms to the next reading.
	edited bool
	// repeated is set if the last terms found it on, with the same amount.
	repeated bool
	// old is set while the present period is from before the raise.
	old bool
	// promised is the lowest amount in force since the newest period got its first grant.
	promised int64
	// ended is when one of its plans was last ended with prorating, or 0.
	ended int64
	// prorated is when it was last prorated.
	prorated int64
	lapses   []lapse
	levels   levels
}

func (a *account) allowanceNamed(name string) *allowance {
	if a.allowances == nil {
		a.allowances = map[string]*allowance{}
	}
	if a.allowances[name] == nil {
		a.allowances[name] = &allowance{}
	}
	return a.allowances[name]
}

// period is one period of one schedule. Another schedule is another allowance, even if its period
// overlaps this one.
type period struct {
	schedule     format.Schedule
	end, granted int64
	// taken is what prorating has taken back, and the credit of payments that went back.
	taken int64
	// refunded is set by a revocation with a refund, which may find no credit to take.
	refunded bool
	// disputed is set by a chargeback.
	disputed bool
	// most is the highest amount that the period was promised, and what prorating may round up.
	most int64
}

// present returns the period of the allowance's present terms that ends at an instant, or nil.
// Another zone applies only from the next period.
func (a *allowance) present(end int64) *period {
	schedule := a.terms.Schedule
	for _, p := range a.periods {
		schedule.Zone = p.schedule.Zone
		if p.end == end && p.schedule == schedule {
			return p
		}
	}
	return nil
}

// grantedUntil returns what all schedules have granted for periods that end at an instant.
func (a *allowance) grantedUntil(end int64) (granted int64) {
	for _, p := range a.periods {
		if p.end == end {
			granted += p.granted
		}
	}
	return granted
}

// takenUntil returns what was taken back of periods that end at an instant.
func (a *allowance) takenUntil(end int64) (taken int64) {
	for _, p := range a.periods {
		if p.end == end {
			taken += p.taken
		}
	}
	return taken
}

// isRefunded reports whether the present period, which ends at an instant, has had a refund.
func (a *allowance) isRefunded(end int64) bool {
	p := a.present(end)
	return p != nil && p.refunded
}

// repeatsUnpaid reports whether the terms were only repeated after money of the present period had
// gone back. By law 13, that buys nothing.
func (a *allowance) repeatsUnpaid(end int64) bool {
	p := a.present(end)
	return a.repeated && p != nil && (p.refunded || p.disputed)
}

// lapse is unused credit of an allowance that expired under terms with a rollover.
type lapse struct{ at, amount, rollover int64 }

func (j *Judge) followAllowance(c *change) {
	switch x := c.entry.More(); c.entry.Kind {
	case format.EntryAllowanceSet:
		c.allowanceNamed(x.Terms.Allowance.Name).followEdit(c.entry)
	case format.EntryAccountClosed:
		for _, a := range c.allowances {
			a.terms.Off = true
		}
	case format.EntryAllowanceGranted:
		j.followPeriod(c, j.newGrant(c))
	case format.EntryAllowanceAlert:
		j.followAllowanceAlert(c.account, x.AllowanceAlert)
	case format.EntryGrantRevoked:
		j.followTakenBack(c, j.grants[x.Grant.First])
	case format.EntryChargeback:
		for _, p := range x.Parts {
			j.followTakenBack(c, j.grants[p.First])
		}
	case format.EntryDebtPaid:
		if collects(c.entry) {
			c.allowanceNamed(j.grants[x.Parts[0].First].Allowance).levels.shrunk = true
		}
	case format.EntryGrantExpired:
		g := j.grants[x.Grant.First]
		a := c.allowanceNamed(g.Allowance)
		ofAllowance := g.origin == format.OriginAllowance || g.origin == format.OriginRollover
		goesOn := !a.terms.Off && a.terms.Times == 0
		// Money that is held or spent at the grant's end is not unused.
		if ofAllowance && goesOn && !g.revoked && g.returned < g.expires {
			a.lapses = append(a.lapses, lapse{g.expires, c.entry.Amount, a.terms.Rollover})
		}
	}
	c.hadCeiling = c.hadCeiling || c.hasCeiling
}

// followTakenBack follows a revocation or a chargeback. Law 13 says when its credit can be bought
// again.
func (j *Judge) followTakenBack(c *change, g *grant) {
	if g.origin != format.OriginAllowance && g.origin != format.OriginRollover {
		return
	}
	g.account.allowanceNamed(g.Allowance).levels.shrunk = true
	e := c.entry
	switch {
	case g.period == nil:
	case e.Kind == format.EntryChargeback || e.More().Grant.Value.Priced:
		g.period.taken += e.Amount + g.withdrawn
		g.period.refunded = g.period.refunded || e.Kind == format.EntryGrantRevoked && e.More().Grant.Refunded
		g.period.disputed = g.period.disputed || e.Kind == format.EntryChargeback
		g.withdrawn = 0
		if g.revoked {
			g.period.taken += g.held
		}
	case string(e.Caller) == "system":
		g.period.taken += e.Amount
	default:
		g.withdrawn += e.Amount
	}
}

func (a *allowance) followEdit(e *format.Entry) {
	t := e.More().Terms.Allowance
	a.edited = true
	if t.Prorate && (t.Off || t.Schedule != a.terms.Schedule && a.terms.Amount > 0) {
		a.ended = e.Time
	}
	if t.Off {
		a.terms.Off = true
		return
	}
	if t.Schedule != a.terms.Schedule || a.terms.Off {
		a.levels.last = 0
	}
	if t.Schedule != a.terms.Schedule { // it may come back to a period that had other terms
		a.promised = 0
	}
	returns := a.terms.Off || t.Schedule != a.terms.Schedule // it may buy the rest of a refunded period
	a.repeated = !a.terms.Off && t.Amount == a.terms.Amount
	a.terms = *t
	a.promised = min(a.promised, t.Amount)
	if t.Prorate || returns && a.ended != 0 {
		a.prorated = e.Time
		for i := range a.periods {
			a.periods[i].most = max(a.periods[i].most, t.Amount) + 1
		}
	}
}

func (j *Judge) followPeriod(c *change, g *grant) {
	a := c.allowanceNamed(g.Allowance)
	a.levels.last = 0
	for len(a.periods) > 0 && a.periods[0].end <= g.created {
		a.periods = a.periods[1:]
	}
	p := cmp.Or(g.period, a.present(g.expires))
	if p == nil {
		p = &period{schedule: a.terms.Schedule, end: g.expires, most: a.terms.Amount}
		a.periods = append(a.periods, p)
		a.old = false
		a.promised = a.terms.Amount
	}
	g.period = p
	if a.terms.Now || p.taken > 0 || p.refunded {
		p.most = max(p.most, a.terms.Amount)
	}
	p.granted += c.entry.Amount
	if c.entry.AddsToGrant() && string(c.entry.Caller) == "system" {
		a.regained = append(a.regained, p)
	} else {
		j.judgePeriod(c.account, p)
	}
}

// judgeRegained ends a step in which grants have got credit that they covered. By then, the excess
// that this has made must be taken.
func (j *Judge) judgeRegained(a *account) {
	for _, w := range a.allowances {
		for _, p := range w.regained {
			j.judgePeriod(a, p)
		}
		w.regained = nil
	}
}

func (j *Judge) judgePeriod(a *account, p *period) {
	if p.granted-p.taken > p.most {
		j.report(7, a, "a period is granted twice", "has got %d for a period of %d", p.granted-p.taken, p.most)
	}
}

// judgeLapses checks that credit expired only if the rollover had no room for it.
func (j *Judge) judgeLapses(a *account) {
	for name, w := range a.allowances {
		for _, l := range w.lapses {
			room := l.rollover
			for i := len(a.grants) - 1; i >= 0 && room > 0; i-- {
				if g := a.grants[i]; g.origin == format.OriginRollover && g.Allowance == name && g.created <= l.at && g.expires > l.at {
					room -= g.amount
				}
			}
			if room > 0 {
				j.report(7, a, "credit expires that the rollover had room for", "loses %d with room for %d", l.amount, room)
			}
		}
		w.lapses = nil
	}
}

// judgeAllowance checks that an allowance that was accepted is running and has granted its period.
func (j *Judge) judgeAllowance(a *account, name string, r *ledger.Allowance) {
	w := a.allowances[name]
	edited := w.edited
	w.edited = false
	if w.terms.Amount == 0 || w.terms.Off {
		return
	}
	j.judgeAllowanceAlerts(a, r)
	granted := w.grantedUntil(r.End)
	switch {
	case r.Off && (edited || w.terms.Times == 0):
		j.report(8, a, "an allowance that was accepted is off", "was set to %d, with times %d", w.terms.Amount, w.terms.Times)
	case r.Off || r.Number == 0 || w.old:
	case r.CutByCeiling:
		if !a.hadCeiling {
			j.report(8, a, "an allowance blames a ceiling that is not there", "has got %d of %d", granted, w.terms.Amount)
		}
	case edited && w.terms.Now && granted < w.terms.Amount && !w.repeatsUnpaid(r.End):
		j.report(8, a, "an upgrade is not granted", "has got %d of %d", granted, w.terms.Amount)
	case w.prorated >= r.Start: // it gets a share
	case granted == 0:
		j.report(8, a, "a period gets no grant", "is in period %d", r.Number)
	case granted < w.promised:
		j.report(8, a, "a period gets less than the allowance", "has got %d of %d", granted, w.promised)
	}
}
