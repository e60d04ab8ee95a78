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

// change is an id to bring. Only a payment has an account and an amount.
type change struct {
	id, account string
	paid        int64
}

// readChanges returns the payments and the recent ids that the ledger does not have yet.
func (k *copier) readChanges(ctx context.Context) (changes []change, _ error) {
	add := func(c change) {
		if isPayment, sent := k.sent[opid.Canonical(c.id)]; !sent || !isPayment && c.paid > 0 {
			k.sent[opid.Canonical(c.id)] = c.paid > 0
			changes = append(changes, c)
		}
	}
	k.Payments, k.IDs = 0, 0
	const query = `id::text, (amount < 0)::text, account::text, CASE WHEN payment AND amount > 0 THEN amount::text END
		FROM ballast_move.changes WHERE id IS NOT NULL AND (payment OR recent)`
	err := k.eachRow(ctx, "changes", query, func(cells [][]byte) (err error) {
		c := change{id: string(cells[0])}
		if w := k.wallets[string(cells[2])]; cells[3] != nil && w != nil && w.readIn == k.pass {
			k.Payments++
			c.account = string(cells[2])
			c.paid, err = k.parse("amount", cells[3])
			add(c)
			return err
		}
		k.IDs++
		add(c)
		if string(cells[1]) == "true" { // a job that names its hold is charged under this id
			add(change{id: opid.ChargeOf(c.id)})
		}
		return nil
	})
	return changes, err
}

func (k *copier) sendChanges(ctx context.Context, changes []change) error {
	ops := make([]*ballastv1.Operation, len(changes))
	for i, c := range changes {
		if ops[i] = standby.UseUpID(k.ledger, c.id); c.paid > 0 {
			ops[i] = client.NewCredit(c.account, c.paid, client.ID(c.id), client.AsAlreadyBooked(), client.WithRetryRefused())
		}
		ops[i].IssuedAt = k.client.Now().UnixNano() // the time in a UUID may be too old
	}
	results, err := k.client.Submit(ctx, ops...)
	if err != nil {
		return fmt.Errorf("cannot bring the ids of ballast_move.changes from %q to %q: %w", changes[0].id, changes[len(changes)-1].id, err)
	}
	for i, r := range results {
		switch c := changes[i]; {
		case opinfo.Applied(r):
		case r.GetCode() != ballastv1.ResultCode_RESULT_CODE_CONFLICT || r.GetSequence() == 0:
			k.refuse("id %q: %s", c.id, opinfo.CodeInWords(r.GetCode()))
		case c.paid > 0:
			if err := k.compareWithEntry(ctx, c, r.GetSequence()); err != nil {
				return err
			}
		}
	}
	return nil
}

// compareWithEntry warns if a payment's id belongs to something else in the ledger. Usually it is
// the same payment, from before a way back. No balance depends on the answer.
func (k *copier) compareWithEntry(ctx context.Context, c change, sequence uint64) error {
	e, err := k.client.Entry(ctx, sequence)
	switch {
	case errors.Is(err, client.ErrExpired), err == nil && e.GetCreditAccount() == c.account && e.GetAmount() == c.paid:
		return nil
	case err != nil:
		return err
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if len(k.Warnings) < maxListed {
		k.Warnings = append(k.Warnings, fmt.Sprintf("the id of payment %q belongs to entry %d, which has another account or amount. "+
			"A redelivery is refused as a conflict, and a chargeback goes by that entry", c.id, sequence))
	}
	return nil
}
