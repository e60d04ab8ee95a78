package pgsink

import (
	"slices"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// This file has the columns about allowances, credit for certain codes, and grants that start
// later.

// setAllowances applies what an entry says about an account's allowances.
func (b *batch) setAllowances(e *ballastv1.Entry) {
	account, scale, sequence := e.GetCreditAccount(), e.GetScale(), bigint(e.GetSequence())
	switch a := e.GetAllowance(); {
	case e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_ACCOUNT_CLOSED:
		b.queue("UPDATE %s.allowances SET off = true, last_sequence = $2 WHERE account = $1", account, sequence)
	case a.GetOff():
		b.queue("UPDATE %s.allowances SET off = true, last_sequence = $2 WHERE account = $1 AND name = $3", account, sequence, a.GetName())
	case a != nil:
		b.queue(setAllowance, account, numeric(a.GetAmount(), scale), a.GetEvery(), orNull(a.GetFrom()), zoneName(a.GetTimezone()),
			numeric(a.GetRollover(), scale), int64(a.GetTimes()), int64(a.GetPriority()), a.GetFree(), sequence,
			moneyOrNull(a.GetPrice() != 0, a.GetPrice(), a.GetCurrency(), scale), orNull(a.GetCurrency()),
			a.GetName(), a.GetOnly(), a.GetAlerts())
	}
}

const setAllowance = `
	INSERT INTO %s.allowances (account, off, amount, every, starts, timezone, rollover, times, priority, free, last_sequence,
		price, currency, name, only_codes, alerts)
	VALUES ($1, false, $2, $3, $4, $5, $6, nullif($7::bigint, 0), $8, $9, $10, $11, $12, $13, $14, $15)
	ON CONFLICT (account, name) DO UPDATE SET (off, amount, every, starts, timezone, rollover, times, priority, free, last_sequence,
		price, currency, only_codes, alerts) = (false, $2, $3, $4, $5, $6, excluded.times, $8, $9, $10, $11, $12, $14, $15)`

// priceOpeningPeriod takes the price of a period that was paid in another system from its plan. The
// period's entry names no money to charge.
const priceOpeningPeriod = `
	UPDATE %s.grants SET price = (SELECT price FROM %s.allowances WHERE account = $2 AND name = $3)
	WHERE created_sequence = $1 AND price = 0`

// setGrantExtras applies what an entry says about the terms that few grants have. Its statements
// only add to what grantChanges writes, so the order of the two does not matter.
func (b *batch) setGrantExtras(e *ballastv1.Entry) {
	g := e.GetGrant()
	setWaiting := func(first uint64, waiting, started int64) {
		b.queue(`UPDATE %s.grants SET waiting = $2::numeric, amount = amount + coalesce(waiting, 0) - $2::numeric,
			revoked = revoked + coalesce(waiting - $2::numeric - $3::numeric, 0) WHERE created_sequence = $1 AND starts IS NOT NULL`,
			bigint(first), numeric(waiting, e.GetScale()), numeric(started, e.GetScale()))
	}
	if g.GetFirstSequence() == e.GetSequence() && hasExtras(g) {
		b.queue("UPDATE %s.grants SET only_codes = $2, allowance = $3, starts = $4 WHERE created_sequence = $1",
			bigint(e.GetSequence()), g.GetOnly(), orNull(g.GetAllowance()), instant(g.GetStartsAt()))
	}
	switch {
	case e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_ALLOWANCE_GRANTED && e.GetOpeningBalance():
		b.queue(priceOpeningPeriod, bigint(e.GetSequence()), e.GetCreditAccount(), g.GetAllowance())
	case e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_GRANT_STARTED:
		setWaiting(g.GetFirstSequence(), 0, e.GetAmount())
	case g.GetStartsAt() != 0:
		setWaiting(g.GetFirstSequence(), g.GetWaiting(), 0)
	}
	for _, part := range e.GetParts() {
		if part.GetChargedBack() {
			setWaiting(part.GetFirstSequence(), part.GetWaiting(), 0)
		}
	}
}

func hasExtras(g *ballastv1.GrantChange) bool {
	return len(g.GetOnly()) > 0 || g.GetAllowance() != "" || g.GetStartsAt() != 0
}

func restrictedOrNull(units int64, e *ballastv1.Entry) decimal {
	return orNone(units != 0, units, e.GetScale())
}

// completePlans adds what an old sink left out of an entry about all this. That sink wrote the
// terms of an allowance with a name over those of the one without.
func (b *batch) completePlans(e *ballastv1.Entry) {
	if e.GetAllowance().GetName() != "" {
		b.queue("DELETE FROM %s.allowances WHERE account = $1 AND name = '' AND last_sequence = $2",
			e.GetCreditAccount(), bigint(e.GetSequence()))
	}
	b.setAllowances(e)
	b.setGrantExtras(e)
	isRestricted := len(e.GetGrant().GetOnly()) > 0 || slices.ContainsFunc(e.GetParts(), (*ballastv1.GrantPart).GetRestricted)
	if isRestricted || e.DebitRestricted != nil || e.CreditRestricted != nil {
		b.queue("UPDATE %s.accounts SET restricted = CASE WHEN id = $1 THEN $2::numeric ELSE $4::numeric END WHERE id IN ($1, $3)",
			e.GetDebitAccount(), restrictedOrNull(e.GetDebitRestricted(), e), e.GetCreditAccount(), restrictedOrNull(e.GetCreditRestricted(), e))
	}
}
