package pgmove

import (
	"context"
	"errors"
	"fmt"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/opid"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/migrate/standby"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// This file brings the ids that PostgreSQL has applied, so that no repeat takes effect in the
// ledger. A payment comes with its account and amount, so that it can be disputed.

// change is an id to bring.
type change struct {
	id string
	payment
}

// payment is what a chargeback can take. It is zero for other changes.
type payment struct {
	account string
	// paid leaves out what PostgreSQL has refunded.
	paid       int64
	isRefunded bool
}

// sentID is what was sent under an id.
type sentID struct {
	payment
	readIn int // the last pass whose snapshot had it as a payment
}

// isPaymentSQL is true for the payments in ballast_move.changes.
const isPaymentSQL = "((payment OR refunded <> 0) AND amount > 0)"

// broughtSQL has the changes whose ids a switch brings.
const broughtSQL = "ballast_move.changes WHERE id IS NOT NULL AND (payment OR recent OR " + isPaymentSQL + ")"

// readChanges returns the payments and the recent ids that the ledger does not have yet.
func (k *copier) readChanges(ctx context.Context) (changes []change, _ error) {
	paymentsRead := 0
	add := func(c change) {
		id := opid.Canonical(c.id)
		sent := k.sent[id]
		isNew := sent == nil
		if isNew {
			sent = &sentID{}
			k.sent[id] = sent
		}
		if c.account != "" && sent.readIn != k.pass {
			paymentsRead++
			sent.readIn = k.pass
		}
		if !isNew && (c.account == "" || c.payment == sent.payment) {
			return
		}
		if sent.account != "" {
			k.warnIfShort(c, sent.paid)
		} else if c.account != "" {
			k.paymentsSent++
		}
		if sent.payment = c.payment; k.switching || !c.isRefunded {
			changes = append(changes, c)
		}
	}
	k.Payments, k.IDs = 0, 0
	const query = `id::text, (amount < 0)::text, account::text,
		CASE WHEN ` + isPaymentSQL + ` THEN greatest(amount - abs(coalesce(refunded, 0)), 0)::text END,
		(refunded <> 0)::text
		FROM ` + broughtSQL
	err := k.eachRow(ctx, "changes", query, func(cells [][]byte) (err error) {
		c := change{id: string(cells[0])}
		if w := k.wallets[string(cells[2])]; cells[3] != nil && w != nil && w.readIn == k.pass {
			c.account, c.isRefunded = string(cells[2]), string(cells[4]) == "true"
			c.paid, err = k.parse("amount", cells[3])
		}
		if add(c); c.paid > 0 {
			k.Payments++
		} else {
			k.IDs++
		}
		if string(cells[1]) == "true" { // a job that names its hold is charged under this id
			add(change{id: opid.ChargeOf(c.id)})
		}
		return err
	})
	if err == nil && paymentsRead < k.paymentsSent {
		err = k.checkVanished()
	}
	return changes, err
}

// findTopUps notes the top-ups of earlier switches. The table has them under the processor's ids,
// so they would otherwise come again as past payments, and could be taken back twice.
func (k *copier) findTopUps(ctx context.Context) error {
	if k.switchedAt.Unix() == 0 {
		return nil
	}
	return k.readHistory(ctx, k.client, func(e *ballastv1.Entry) error {
		if isTopUp(e) && e.GetReference() != "" {
			k.topUps[opid.Canonical(idOf(e))] = e
		}
		return nil
	})
}

func (k *copier) sendChanges(ctx context.Context, changes []change) error {
	ops := make([]*ballastv1.Operation, len(changes))
	for i, c := range changes {
		if ops[i] = standby.UseUpID(k.ledger, c.id); c.paid > 0 && k.topUps[opid.Canonical(c.id)] == nil {
			ops[i] = client.NewCredit(c.account, c.paid, client.ID(c.id), client.AsAlreadyBooked(), client.WithRetryRefused())
		}
		ops[i].IssuedAt = k.client.Now().UnixNano() // the time in a UUID may be too old
	}
	results, err := k.client.Submit(ctx, ops...)
	if err != nil {
		return fmt.Errorf("cannot bring the ids of ballast_move.changes from %q to %q: %w", changes[0].id, changes[len(changes)-1].id, err)
	}
	for i, r := range results {
		c := changes[i]
		switch topUp := k.topUps[opid.Canonical(c.id)]; {
		case topUp != nil && c.account != "":
			k.compare(c, topUp)
		case opinfo.Applied(r):
		case r.GetCode() != ballastv1.ResultCode_RESULT_CODE_CONFLICT || r.GetSequence() == 0:
			k.refuse("id %q: %s", c.id, opinfo.CodeInWords(r.GetCode()))
		case c.account != "":
			if err := k.compareWithEntry(ctx, c, r.GetSequence()); err != nil {
				return err
			}
		}
	}
	return nil
}

// compareWithEntry looks at the entry that has a payment's id. Usually it is the same payment, from
// before a way back or a refund.
func (k *copier) compareWithEntry(ctx context.Context, c change, sequence uint64) error {
	e, err := k.client.Entry(ctx, sequence)
	switch {
	case errors.Is(err, client.ErrExpired): // so it cannot be charged back
		return nil
	case err != nil:
		return err
	}
	k.compare(c, e)
	return nil
}

func (k *copier) compare(c change, e *ballastv1.Entry) {
	sequence := e.GetSequence()
	kind, paid := opinfo.OfEntry(e.GetKind()), max(e.GetAmount(), e.GetAsked())
	isPayment := e.GetCreditAccount() == c.account && kind.Payment && kind.Reversible && e.GetGrant() == nil
	switch {
	case e.GetCreditAccount() == c.account && paid == c.paid:
	case isPayment && (paid < c.paid || !k.switching): // the switch deals with these
	case isPayment:
		if !c.isRefunded {
			k.warn("payment %q has a lower amount than entry %d of the ledger, so the difference counts as refunded", c.id, sequence)
		}
		k.mu.Lock()
		defer k.mu.Unlock()
		k.refunds = append(k.refunds, refunded{c, e})
	case c.paid > 0 || kind.Payment:
		k.warn("payment %q is entry %d of the ledger, which is no payment to that account. "+
			"Book a refund or a dispute of that payment with ballast charge", c.id, sequence)
	}
}
