package laws

import "github.com/ballastdb/ballast/fsm/format"

// This file has law 17.

// attempt is what is known of an account's newest top-up.
type attempt struct {
	isOpen bool
	// payment names the card that it charges, and chargeBy is the end of its key's lifetime.
	payment  string
	chargeBy int64
	// stopped is set from a lease during a stop until a lease allows a charge.
	stopped bool
}

// isStopped reports whether the account's card may not be charged for its open top-up.
func (j *Judge) isStopped(a *account) bool {
	k := &a.card
	refusesCredit := k.openPrice.amount == 0 && j.accounts[k.source].stop == frozen
	return !k.policy.On || k.paused || a.stop != running || refusesCredit
}

// followAttempt must come before followCard, which needs to know whether a decline counts.
func (j *Judge) followAttempt(c *change) {
	e, k := c.entry, &c.card
	if e.TopUp == nil || c.pays {
		return
	}
	switch {
	case e.Kind == format.EntryTopUpOpened && k.attempt.isOpen:
		j.report(17, c.account, "a top-up opens while another may still be paid", "has entry %d", e.Sequence)
	case e.Kind == format.EntryTopUpOpened:
		k.attempt = attempt{payment: k.policy.Payment, chargeBy: e.Time + k.policy.KeyLifetime}
	case !k.attempt.isOpen:
		j.report(17, c.account, "a top-up changes after its end", "has entry %d of kind %d", e.Sequence, e.Kind)
	case e.Kind == format.EntryTopUpLeased:
		j.judgeLease(c)
	case e.Kind == format.EntryTopUpDeclined && !k.countsDecline(e) && e.TopUp.Until != 0:
		j.report(17, c.account, "a card waits that was not declined", "has entry %d", e.Sequence)
	}
	k.attempt.isOpen = !e.TopUp.Ended
}

func (j *Judge) judgeLease(c *change) {
	t, known := c.entry.TopUp, &c.card.attempt
	isStopped, isInTime := j.isStopped(c.account), t.Until <= known.chargeBy
	switch {
	case isStopped && !t.LookupOnly:
		j.report(17, c.account, "a lease allows a charge during a stop", "has entry %d", c.entry.Sequence)
	case !isStopped && isInTime && t.LookupOnly:
		j.report(17, c.account, "a top-up does not go on without a stop", "has entry %d", c.entry.Sequence)
	}
	known.stopped = t.LookupOnly && (isStopped || known.stopped)
}

// countsDecline reports whether an entry says that the policy's present card was declined.
func (c *card) countsDecline(e *format.Entry) bool {
	return !c.foundNothing(e) && c.attempt.payment == c.terms.Payment
}

// wasTriedInVain reports whether an entry cancels a top-up that workers could charge, and for which
// they found no charge. Their look-up may be wrong, so the card must wait as after a decline.
func (c *card) wasTriedInVain(e *format.Entry) bool {
	return e.Kind == format.EntryTopUpCancelled && e.TopUp.Lease > 1 && !c.attempt.stopped
}

// foundNothing reports whether a decline only says that a stopped top-up has no charge.
func (c *card) foundNothing(e *format.Entry) bool {
	return c.attempt.stopped && len(e.Reference) == 0 && !isFinal(e)
}
