package main

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// This file shows the money of payments and chargebacks, which only their entries have.

// paidView is the money that came in or went back with an entry, in JSON. It has the price of a
// grant that the entry sold, or what it charged back. Currency applies to both.
type paidView struct {
	priceView
	// ChargedBack is negative for the reversal of a chargeback.
	ChargedBack      string `json:"charged_back,omitempty"`
	ChargedBackUnits string `json:"charged_back_units,omitempty"`
}

func viewPaid(e *ballastv1.Entry, d denomination) (v paidView) {
	b := e.GetChargeback()
	if b == nil {
		price, currency := activity.SoldFor(e)
		if returned, in := activity.ReturnedBy(e); returned != 0 { // a revocation lowers the price
			price, currency = -returned, in
		}
		return paidView{priceView: viewPrice(price, currency, d)}
	}
	units := b.GetAmount()
	if e.GetReversedSequence() != 0 {
		units = -units
	}
	v.Currency = b.GetCurrency()
	d.scale = activity.ScaleOf(v.Currency, d.scale)
	v.ChargedBack, v.ChargedBackUnits = d.withUnits(units)
	return v
}

// inWords returns the money for one cell of a table, or "" if there is none.
func (v paidView) inWords() string {
	return strings.TrimSpace(cmp.Or(v.Price, v.ChargedBack) + " " + v.Currency)
}

// describePayment adds to the refusal of a chargeback how much the payment was, and where its
// history is. It adds nothing if the payment cannot be read.
func describePayment(ctx context.Context, c *client.Client, k *ballastv1.Chargeback, text, way string) (string, string) {
	e := entryOfPayment(ctx, c, k)
	if e == nil {
		return text, way
	}
	price, currency := activity.SoldFor(e)
	paid := activity.Plain.Money(cmp.Or(price, e.GetAmount()), currency, e.GetScale())
	if currency == "" {
		paid += " in the asset of ledger " + e.GetLedger()
	}
	return fmt.Sprintf("%s. The payment was %s", text, paid),
		fmt.Sprintf("%s. To see how much of it was returned: ballast statement %s", way, cli.ShellWord(e.GetCreditAccount()))
}

// entryOfPayment returns the entry that a chargeback names, or nil if that cannot be read.
func entryOfPayment(ctx context.Context, c *client.Client, k *ballastv1.Chargeback) *ballastv1.Entry {
	sequence := k.GetSequence()
	if id := k.GetPayment(); id != "" {
		if g, err := c.GetGrant(ctx, id); err == nil {
			sequence = g.GetFirstSequence()
		} else if t, err := c.GetTopUp(ctx, id); err == nil {
			sequence = t.GetLastSequence()
		} else {
			answer, _ := c.Operation(ctx, id)
			return answer.GetEntry()
		}
	}
	e, _ := c.Entry(ctx, sequence)
	return e
}
