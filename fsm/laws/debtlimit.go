package laws

import (
	"cmp"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
)

// This file has law 18, and the part of law 9 that is about debt.

// debtLimit is what an account or a ledger states.
type debtLimit struct {
	amount int64
	stated bool
}

func debtLimitAfter(e *format.Entry) debtLimit {
	t := cmp.Or(e.More().Terms, &format.Terms{})
	return debtLimit{t.DebtLimit, t.DebtLimit != 0 || t.ZeroDebtLimit}
}

// followLedgerLimit takes an entry that creates a ledger or sets its limit. A ledger from before
// cluster version 13 has the limit 0.
func (j *Judge) followLedgerLimit(credits *account, e *format.Entry) {
	credits.debtLimit = debtLimitAfter(e)
	if e.More().Terms == nil {
		credits.debtLimit.stated = true
	} else {
		j.paysInFull = true
	}
}

// bindingLimit returns the account's own limit, or else its ledger's.
func (a *account) bindingLimit() debtLimit {
	if a.debtLimit.stated {
		return a.debtLimit
	}
	return a.ledger.debtLimit
}

func (a *account) available() int64 { return a.posted - a.restricted - a.held - a.floor }

// judgeWriteOff checks that only a stated limit leaves a cost uncharged.
func (j *Judge) judgeWriteOff(c *change) {
	if uncharged := c.entry.More().Uncharged; uncharged > 0 && c.pays && !c.bindingLimit().stated {
		j.report(18, c.account, "a cost is written off without a debt limit", "leaves %d uncharged", uncharged)
	}
}

func (j *Judge) judgeLimitReading(a *account, r *Reading) {
	limit := a.root.bindingLimit()
	if r.DebtLimit != limit.amount || r.NoDebtLimit == limit.stated || r.OwnDebtLimit != a.debtLimit.stated {
		j.report(18, a, "a debt limit differs from its entries", "reads %d, but its entries give %+v", r.DebtLimit, limit)
	}
}

// series is what a card's top-ups have paid of debt, since the last use or change of terms.
type series struct {
	paid int64
	// pending is what the open top-up will add.
	pending int64
	// approved is the most debt that staff had approved when one of its top-ups opened.
	approved int64
}

func (a *account) debtOnCard() int64 { return max(0, -a.available()) }

// followApproval takes an entry that sets a policy.
func (j *Judge) followApproval(c *change) {
	switch k, terms := &c.card, c.entry.More().Terms; {
	case !k.policy.On:
		k.approvedDebt = 0
	case terms != nil && terms.CollectDebt:
		k.approvedDebt = c.debtOnCard()
		k.use()
		k.must = true
	}
}

// mostDebtOnCard returns the largest debt that the account's top-ups may pay, given what staff have
// approved.
func (a *account) mostDebtOnCard(approved int64) int64 {
	each := min(max(a.card.policy.Amount, a.card.policy.Target), 1<<60)
	return max(3*each+min(approved, 1<<62), a.debtLimit.amount)
}

func (j *Judge) owesTooMuch(a *account) bool {
	return j.paysInFull && a.card.policy.On && -a.available() > a.mostDebtOnCard(a.card.approvedDebt)
}

// followSeries checks that no series of top-ups pays off more debt than three top-ups would.
func (j *Judge) followSeries(c *change) {
	switch e, s := c.entry, &c.card.series; {
	case e.Kind == format.EntryTopUpOpened:
		debt := c.debtOnCard()
		s.pending, s.approved = min(e.TopUp.Amount, debt), max(s.approved, c.card.approvedDebt)
		if j.paysInFull && s.paid+debt > c.mostDebtOnCard(s.approved) {
			j.report(9, c.account, "top-ups pay off more debt than three top-ups", "has paid %d, and is charged for %d more", s.paid, debt)
		}
	case e.Kind == format.EntryTopUpSucceeded && c.amount > 0:
		*s = series{paid: s.paid + s.pending, approved: s.approved}
	case e.Kind == format.EntryTopUpPolicySet, e.Kind == format.EntryLimitsSet, e.More().OpeningBalance, !j.paysInFull:
		*s = series{}
	}
}

// judgeWaitForDebt checks that an entry has told of a debt that holds top-ups back. After such a
// wait, only new use may open a top-up.
func (j *Judge) judgeWaitForDebt(a *account, r *Reading) {
	k := &a.card
	if !j.owesTooMuch(a) {
		return
	}
	k.charged = false
	if !a.isLow() {
		return
	}
	if r.Policy.HeldBack == ledger.ObstacleDebt && k.must && k.toldObstacle != ledger.ObstacleDebt {
		j.report(8, a, "a top-up is held back in silence", "owes %d", -a.available())
	}
	k.may, k.must, k.used, k.usedSinceOpen = false, false, false, false
}
