package laws

import (
	"slices"
	"time"

	"github.com/ballastdb/ballast/fsm/format"
)

// This file has law 19.

// How much a policy must remember.
const (
	deadCardsRemembered = 4
	paymentsRemembered  = 16
	// From cardTestDeclines declines within cardTestWindow on, new terms open no top-up.
	cardTestDeclines = 5
	cardTestWindow   = int64(24 * time.Hour)
)

// cardHistory is what has become of an account's top-ups, whatever its terms were.
type cardHistory struct {
	// dead has the cards with a final decline that staff have not ended, oldest first.
	dead []string
	// declinedAt has the log times of the declines, on any card.
	declinedAt []int64
	payments   []cardPayment
	// forgotten is how many payments the policy was allowed to forget, before cluster version 14.
	forgotten int
	// countedFrom is the first of the payments that the count and the sum must know.
	countedFrom [format.MaxCaps]int
}

type cardPayment struct{ at, amount int64 }

func (c *card) isDead() bool { return slices.Contains(c.history.dead, c.terms.Payment) }

// rememberDecline follows a decline that a card has caused.
func (c *card) rememberDecline(e *format.Entry) {
	h := &c.history
	h.declinedAt = append(h.declinedAt, e.Time)
	if isFinal(e) && !slices.Contains(h.dead, c.attempt.payment) {
		h.dead = append(h.dead, c.attempt.payment)
		h.dead = h.dead[max(0, len(h.dead)-deadCardsRemembered):]
	}
	if c.attempt.payment != c.terms.Payment {
		c.waitForCardTests()
	}
}

func (h *cardHistory) rememberPayment(e *format.Entry, version uint32) {
	h.payments = append(h.payments, cardPayment{e.Time, e.TopUp.Amount})
	if version < format.Version14 {
		h.forgotten = max(0, len(h.payments)-paymentsRemembered)
	}
}

// limitOldPolicy gives the default count to a policy without a limit, as cluster version 14 does.
func (c *card) limitOldPolicy() {
	if p := c.policy; p.On && limitsOf(&p) == [format.MaxCaps]format.Cap{} {
		p.CountCap = format.Cap{Window: int64(24 * time.Hour), Limit: 10}
		c.followLimits(&p)
		c.policy, c.terms = p, p
	}
}

func isFinal(e *format.Entry) bool { return e.More().Terms != nil && e.More().Terms.Final }

func (c *card) revive() {
	c.history.dead = slices.DeleteFunc(c.history.dead, func(dead string) bool { return dead == c.terms.Payment })
}

func (c *card) waitForCardTests() {
	if at := c.history.declinedAt; len(at) >= cardTestDeclines {
		c.restsUntil = max(c.restsUntil, at[len(at)-cardTestDeclines]+cardTestWindow)
	}
}

func limitsOf(p *policy) [format.MaxCaps]format.Cap {
	return [format.MaxCaps]format.Cap{format.CapCount: p.CountCap, format.CapSum: p.SumCap}
}

// followLimits must come before the new terms replace the old ones.
func (c *card) followLimits(p *policy) {
	for i, limit := range limitsOf(p) {
		if limit.Window != limitsOf(&c.terms)[i].Window {
			c.history.countedFrom[i] = c.history.forgotten
		}
	}
}

// exceedsLimit reports whether a top-up that opens is one too many for the count or the sum. No
// other top-up is open then, so none has an unknown outcome.
func (c *card) exceedsLimit(e *format.Entry) bool {
	for i, limit := range limitsOf(&c.policy) {
		weight := func(amount int64) int64 { return [...]int64{format.CapCount: 1, format.CapSum: amount}[i] }
		room := limit.Limit - weight(e.TopUp.Amount)
		for _, paid := range c.history.payments[c.history.countedFrom[i]:] {
			if room >= 0 && paid.at > e.Time-limit.Window {
				room -= weight(paid.amount)
			}
		}
		if limit.Window != 0 && room < 0 {
			return true
		}
	}
	return false
}
