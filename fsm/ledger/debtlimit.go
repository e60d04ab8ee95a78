package ledger

import "github.com/ballastdb/ballast/fsm/format"

// A debt limit says how far delivered work may take the available balance below 0. An account's own
// limit counts first, and then its ledger's. If neither states one, a charge is booked in full, and
// a debit or a capture cannot overrun the funds.
//
// Before chargesAreBookedInFull, every ledger states the limit 0, and no account does.

// debtLimit is what an account or a ledger states.
type debtLimit struct {
	amount int64 // 0 unless it is stated
	stated bool
}

// or returns the limit if it is stated, and otherwise the fallback.
func (l debtLimit) or(fallback debtLimit) debtLimit {
	if l.stated {
		return l
	}
	return fallback
}

// debtLimitIn returns the limit that an operation states.
func debtLimitIn(terms *format.Terms) debtLimit {
	return debtLimit{amount: terms.DebtLimit, stated: terms.HasDebtLimit || terms.ZeroDebtLimit}
}

// terms returns the limit in the form in which an entry records it.
func (l debtLimit) terms() format.Terms {
	return format.Terms{HasDebtLimit: l.amount != 0, DebtLimit: l.amount, ZeroDebtLimit: l.stated && l.amount == 0}
}

// Places in a ledger's record. Zeros mean a stated limit of 0, so that ledgers from before
// chargesAreBookedInFull keep that limit.
const (
	offLedgerNoDebtLimit = 77
	offLedgerDebtLimit   = 88
)

func decodeLedgerLimit(rec []byte) debtLimit {
	return debtLimit{amount: i64(rec[offLedgerDebtLimit:]), stated: rec[offLedgerNoDebtLimit] == 0}
}

// commitLedgerLimit writes the limit that the draft of a ledger's account of credits carries.
func (s *State) commitLedgerLimit(credits *accountDraft) {
	rec := s.ledgers.Begin(uint64(credits.ledger))
	rec[offLedgerNoDebtLimit] = bit(!credits.ledgerLimit.stated)
	putI64(rec[offLedgerDebtLimit:], credits.ledgerLimit.amount)
	s.ledgers.End(uint64(credits.ledger), s.index)
}

// ledgerDebtLimit returns the limit that a ledger states.
func (u *unit) ledgerDebtLimit(ledger uint32) debtLimit {
	if !u.follows(chargesAreBookedInFull) {
		return debtLimit{stated: true}
	}
	credits, _ := u.systemAccounts(ledger)
	if t := u.opened(credits); t != nil && t.ledgerLimit != nil {
		return *t.ledgerLimit
	}
	return decodeLedgerLimit(u.state.ledgers.Get(uint64(ledger)))
}

// ownLimit returns the limit that an account states, given the amount in its wallet.
func (a *account) ownLimit(inWallet int64) debtLimit {
	return debtLimit{amount: inWallet, stated: inWallet != 0 || a.flags&flagZeroDebtLimit != 0}
}

// ownDebtLimit returns the limit that an account states.
func (u *unit) ownDebtLimit(t *accountDraft) debtLimit {
	if d := u.walletOf(t); d != nil {
		return t.ownLimit(d.debtLimit)
	}
	return t.ownLimit(0)
}

// debtLimitOf returns the limit that binds an account.
func (u *unit) debtLimitOf(t *accountDraft) debtLimit {
	return u.ownDebtLimit(t).or(u.ledgerDebtLimit(t.ledger))
}

// setDebtLimit states or removes an account's limit, if the operation asks for that.
func (u *unit) setDebtLimit(r *request, t *accountDraft) bool {
	limit, was := debtLimitIn(r.op.GetTerms()), u.ownDebtLimit(t)
	if !limit.stated && !r.op.GetTerms().NoDebtLimit {
		return true
	}
	if u.follows(chargesAreBookedInFull) {
		t.setFlag(flagZeroDebtLimit, limit.stated && limit.amount == 0)
	} else if plain := u.funds(t, false); limit.amount < was.amount && plain < -limit.amount {
		r.refuseAmount(format.CodeInsufficientFunds, format.SideCredit, -limit.amount, plain)
		return false
	}
	if limit.amount != was.amount {
		u.openWallet(t).debtLimit = limit.amount
	}
	return true
}

// evaluateSetLedgerLimits states or removes a ledger's limit. Its entry concerns the ledger's
// account of credits.
func (u *unit) evaluateSetLedgerLimits(r *request) {
	ledger, exists := u.ledgerNamed(r.op.Ledger)
	if !exists {
		r.refuse(format.CodeUnknownLedger, format.SideNone)
		return
	}
	credits := u.creditsAccount(ledger)
	r.res.CreditPosted = credits.posted
	e := u.accept(r, format.EntryLimitsSet, credits)
	e.describeAccount(credits)
	setLedgerLimit(e, credits)
}

// setLedgerLimit gives a ledger the limit of an entry's operation, and records it in that entry.
func setLedgerLimit(e *entryDraft, credits *accountDraft) {
	limit := debtLimitIn(e.Op.GetTerms())
	credits.ledgerLimit = &limit
	after := limit.terms()
	after.NoDebtLimit = !limit.stated
	e.extend().Terms = &after
}

// setDebtLimit adds the limit that binds the account. An account with a parent inherits it.
func (v *Account) setDebtLimit(a *account, inWallet int64, ofLedger debtLimit) {
	if a.flags&(flagSystem|flagChild) != 0 {
		return
	}
	own := a.ownLimit(inWallet)
	limit := own.or(ofLedger)
	v.DebtLimit, v.NoDebtLimit, v.OwnDebtLimit = limit.amount, !limit.stated, own.stated
}
