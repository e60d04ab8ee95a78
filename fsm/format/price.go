package format

import (
	"cmp"

	"github.com/ballastdb/ballast/internal/limits"
)

// This file has what was paid for credit, and chargebacks, which take that money back. All of it
// needs cluster version 4.

// Value is the deferred value of a grant: the share of its price that is neither earned nor lost
// yet. Every entry that names a grant with a price has it, so the journal alone gives the revenue.
type Value struct {
	// Priced is false if the grant counts at face value, or is free. The other fields are then
	// zero.
	Priced bool
	// Currency is that of the amounts. Empty: the ledger's asset, in the ledger's minor units.
	Currency string
	// Change is what the entry added to the value, and After the value afterwards.
	Change, After int64
}

func (v *Value) code(c *coder) {
	c.text(&v.Currency)
	c.ints(&v.Change, &v.After)
}

// Chargeback says what a chargeback took. Its reversal has the same values.
type Chargeback struct {
	// Payment is the entry of the credit, grant or top-up.
	Payment uint64
	// Amount is the money that went back to the customer. Currency is as in Value.
	Amount   int64
	Currency string
	// Expired is how much of the credit had expired, in the ledger's minor units. It is no part of
	// the entry's amount. Breakage is the money that this credit was worth.
	Expired, Breakage int64
}

func (b *Chargeback) code(c *coder) {
	codeUint(c, &b.Payment)
	c.text(&b.Currency)
	c.ints(&b.Amount, &b.Expired, &b.Breakage)
}

var (
	errPrice        = &FieldError{"price", "want 1 to 2^63-1 minor units. Credit that costs nothing is free, and has no price"}
	errFreePrice    = &FieldError{"price", "want none for free credit"}
	errCurrency     = &FieldError{"currency", "want a code of ISO 4217 in upper case, such as USD"}
	errNoPrice      = &FieldError{"currency", "only together with a price"}
	errWhichPayment = &FieldError{"payment", "want either the id of a credit, a grant or a top-up, or the sequence number of its entry"}
)

func validatePrice(t *Terms) *FieldError {
	switch {
	case t.Price < 0, t.Price > 0 && !t.HasPrice:
		return errPrice
	case t.Price > 0 && t.Free:
		return errFreePrice
	case t.Price == 0 && t.Currency != "":
		return errNoPrice
	}
	return validateCurrency(t)
}

func validateCurrency(t *Terms) *FieldError {
	if t.Currency != "" && !limits.IsCurrency(t.Currency) {
		return errCurrency
	}
	return nil
}

func validateChargeback(op *Operation) *FieldError {
	t := op.GetTerms()
	if (len(t.Payment) > 0) == (op.Entry != 0) || len(t.Payment) > MaxIDLen || !isText(t.Payment) {
		return errWhichPayment
	}
	return cmp.Or(validateAllOrPart(op), validateCurrency(t))
}

// PaymentEntry returns the entry that a chargeback names, by its number or by an id that the leader
// has looked up. It returns 0 if there is none.
func (op *Operation) PaymentEntry() uint64 {
	if op.Entry != 0 || op.Facts == nil {
		return op.Entry
	}
	return op.Facts.Payment
}
