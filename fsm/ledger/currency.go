package ledger

import (
	"bytes"

	. "github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/limits"
)

// currency returns the ledger's asset in the form of a currency's code.
func (l *ledger) currency() string { return string(bytes.ToUpper(l.asset)) }

// countsCurrency reports whether the ledger's asset is a currency.
func (l *ledger) countsCurrency() bool { return limits.IsCurrency(l.currency()) }

// coin returns the smallest amount that can be charged in the ledger's currency, in the ledger's
// minor units. In USD with six decimals, a cent is 10,000. It is 1 if the asset is not a currency.
func (l *ledger) coin() int64 {
	decimals, isCurrency := limits.CurrencyDecimals(l.currency())
	if !isCurrency {
		return 1
	}
	return powerOfTen(decimals, l.scale)
}

// powerOfTen returns how many units of the finer scale make one of the coarser, or 1 if it is not
// finer.
func powerOfTen(coarser, finer uint8) int64 {
	n := int64(1)
	for ; coarser < finer; coarser++ {
		n *= 10
	}
	return n
}

// money is an amount in minor units of a currency, or of the ledger if the currency is empty.
type money struct {
	amount   int64
	currency string
}

// moneyOf returns an amount that an operation names. If its currency is the asset of the account's
// ledger, moneyOf converts it to the ledger's minor units, so that each currency has one form. It
// refuses if that is not exact.
func (u *unit) moneyOf(r *request, t *accountDraft, amount int64) (m money, ok bool) {
	currency := r.op.GetTerms().Currency
	if currency == "" {
		return money{amount: amount}, true
	}
	l := u.ledgerAt(t.ledger)
	if currency != l.currency() {
		return money{amount, currency}, true
	}
	decimals, _ := limits.CurrencyDecimals(currency)
	times, per := powerOfTen(decimals, l.scale), powerOfTen(l.scale, decimals)
	if amount%per != 0 || amount > never/times {
		r.refuse(CodeCurrencyMismatch, SideNone)
		return m, false
	}
	return money{amount: amount / per * times}, true
}

// wholeCoins rounds money down to what can be charged or refunded in the ledger of an account.
func (u *unit) wholeCoins(t *accountDraft, m money) int64 {
	return m.amount - m.amount%u.coinOf(t, m.currency)
}

// coinOf returns the least that can be charged or refunded in a currency, in the form in which the
// ledger of an account has that currency.
func (u *unit) coinOf(t *accountDraft, currency string) int64 {
	if currency != "" {
		return 1
	}
	return u.ledgerAt(t.ledger).coin()
}
