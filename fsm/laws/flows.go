package laws

import (
	"time"

	"github.com/ballastdb/ballast/fsm/format"
)

// This file has law 6 for entries, and the sums that reports must agree with.

// Credit is an amount in minor units, with the part of it that is free credit.
type Credit struct{ All, Free int64 }

func (c *Credit) add(amount int64, free bool) {
	c.All += amount
	if free {
		c.Free += amount
	}
}

// Flows is how much credit an account got and lost in a month. Revoked includes credits that were
// reversed, but no payouts, chargebacks, write-offs or opening balances.
type Flows struct{ Granted, Expired, Revoked Credit }

// MonthOf returns the month of an instant in UTC, such as 2027-01.
func MonthOf(at int64) string { return time.Unix(0, at).UTC().Format("2006-01") }

// Flows returns the flows of an account that exists, by MonthOf. The caller must not change them.
func (j *Judge) Flows(account string) map[string]*Flows { return j.byID[account].months }

func (a *account) flowsOf(e *format.Entry) *Flows {
	month := MonthOf(e.EffectiveTime())
	if a.months[month] == nil {
		a.months[month] = &Flows{}
	}
	return a.months[month]
}

func (j *Judge) judgeColor(g *grant, free bool) {
	if g.free != free {
		j.report(6, g.account, "a grant changes between paid and free", "has a grant of %d that was made with free=%v", g.amount, g.free)
	}
}

func (j *Judge) followFlows(c *change) {
	e := c.entry
	g := &grant{}
	if described := e.More().Grant; described != nil {
		g = j.grants[described.First]
	}
	switch {
	case e.Kind == format.EntryGrantCarried:
		if from := grantParts(e); from[colorOf(!g.free)] != 0 {
			j.report(6, c.account, "a rollover swaps paid and free credit", "carries %d paid and %d free credit into a grant with free=%v",
				from[paidGrant], from[freeGrant], g.free)
		}
	case c.amount == 0, e.Kind == format.EntryPayout, e.Kind == format.EntryChargeback, e.More().OpeningBalance, e.More().WriteOff:
	case e.Kind == format.EntryGrantCreated, e.Kind == format.EntryAllowanceGranted, e.Kind == format.EntryGrantStarted:
		c.flowsOf(e).Granted.add(e.Amount, g.free)
	case c.amount > 0:
		if g.free {
			j.report(6, c.account, "a payment buys free credit", "gets %d", e.Amount)
		}
	case c.other.role == credits:
		c.flowsOf(e).Revoked.add(e.Amount, g.free)
	case c.other.role == expired:
		c.flowsOf(e).Expired.add(e.Amount, g.free)
		if g.revoked && !g.forgotten {
			j.report(6, c.account, "revoked credit expires", "loses %d", e.Amount)
		}
	}
}
