package ledger

import . "github.com/ballastdb/ballast/fsm/format"

// This file has the rules for what an account brings from another system: see format/past.go.

// evaluateCredit books a credit, or records a past payment. That moves nothing, so no freeze,
// ceiling or standby refuses it.
func (u *unit) evaluateCredit(r *request) {
	if !r.op.GetTerms().AlreadyBooked {
		u.evaluateMovement(r)
		return
	}
	if t := u.openOwnMoney(r); t != nil {
		source, _ := u.state.systemAccounts(t.ledger)
		u.acceptChange(r, EntryPastPayment, t).describe().Source = source
	}
}

// startUsedCaps starts the caps afresh for which an accepted operation names a count. Like new
// caps, they get no room back from earlier holds and charges.
func (u *unit) startUsedCaps(r *request, t *accountDraft) {
	terms := r.op.GetTerms()
	if len(terms.UsedCaps) == 0 || r.res.Code != CodeApplied {
		return
	}
	e := u.entryAt(r.res.Sequence)
	var rolling []capState
	if !terms.HasOnly {
		rolling = u.rollingCaps(t)
	}
	if terms.HasOnly || len(terms.Caps) > 0 {
		d := u.budgetOf(t, terms.Only)
		if terms.HasOnly {
			rolling = d.rolling
		}
		for n := range d.set() {
			c := &d.caps[n]
			if used := terms.AlreadyUsed(0, c.calendar.period); used != nil {
				c.since, c.used, c.held, c.quietUntil, c.alerts.written = e.sequence, *used, 0, 0, 0
			}
		}
	}
	for n := range rolling {
		if used := terms.AlreadyUsed(rolling[n].Window, 0); used != nil {
			c := &rolling[n]
			*c = capState{Cap: c.Cap, since: e.sequence, newest: c.number(u.now())}
			c.add(*used)
		}
	}
	x := e.extend()
	if x.Terms == nil {
		x.Terms = &Terms{}
	}
	x.Terms.UsedCaps = terms.UsedCaps
}
