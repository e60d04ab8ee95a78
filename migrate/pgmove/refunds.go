package pgmove

import (
	"context"
	"fmt"
	"strings"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/migrate/standby"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// This file brings the refunds and disputes that PostgreSQL books for a payment which the ledger
// has already. Without them, a chargeback could take that money a second time.

// refunded is a payment whose entry has a higher amount than PostgreSQL has left of it.
type refunded struct {
	change
	entry *ballastv1.Entry
}

// sendRefunds goes one by one, because each reversal depends on its account's version.
func (k *copier) sendRefunds(ctx context.Context) error {
	for _, r := range k.refunds {
		if err := k.sendRefund(ctx, r); err != nil {
			return fmt.Errorf("cannot bring the refund of payment %q: %w", r.id, err)
		}
	}
	k.refunds = nil
	return nil
}

// sendRefund reverses what the ledger has left of a payment beyond what PostgreSQL has left. The
// balance includes that refund already, so a credit pays for the reversal. A debtor needs a higher
// credit, and the next round of send takes the surplus back.
func (k *copier) sendRefund(ctx context.Context, r refunded) error {
	account, err := k.client.Account(ctx, r.account)
	if err != nil {
		return err
	}
	// Only a preview counts both the reversals and the chargebacks of a payment.
	sequence, madeBy := r.entry.GetSequence(), client.WithMadeBy(r.entry.GetOperationId())
	preview, err := k.client.Preview(ctx, client.NewChargeback(client.Dispute{Sequence: sequence}, madeBy, standby.AsCopy))
	if err != nil {
		return err
	}
	result := preview.GetResults()[0]
	if !opinfo.Applied(result) && result.GetCode() != ballastv1.ResultCode_RESULT_CODE_EXCEEDS_PAYMENT && !account.GetClosed() {
		k.refuse("the refund of payment %q: %s", r.id, opinfo.CodeInWords(result.GetCode()))
	}
	missing := preview.GetOutcomes()[0].GetChargeback().GetAmount() - r.paid
	if missing <= 0 {
		return nil
	}
	debt := max(0, account.GetFloor()+account.GetHeld()+account.GetRestricted()-account.GetPosted())
	results, err := k.client.Submit(ctx, client.Group(
		client.NewCredit(r.account, missing+debt, client.AsOpeningBalance(), client.WithIfVersion(account.GetVersion()), standby.AsCopy),
		client.NewReversePart(sequence, missing, client.WithInParts(), madeBy, standby.AsCopy))...)
	for _, result := range results {
		if !opinfo.Applied(result) && result.GetCode() != ballastv1.ResultCode_RESULT_CODE_GROUP_REFUSED {
			k.refuse("account %q, for the refund of payment %q: %s", r.account, r.id, opinfo.CodeInWords(result.GetCode()))
		}
	}
	return err
}

// checkMarks refuses a view that has stopped marking a payment, and shows no refund of it. The
// payment has probably gone back, but the view does not say how much. The sink must be up to date.
func (k *copier) checkMarks(ctx context.Context) error {
	var ids []string
	err := k.conn.QueryRow(ctx, k.inSink(`SELECT array_agg(quote_literal(c.id::text) ORDER BY e.sequence)
		FROM ballast_move.changes c JOIN %s.entries e ON e.operation_id = c.id::text COLLATE "C"
		WHERE c.payment IS NOT TRUE AND c.amount > 0 AND coalesce(c.refunded, 0) = 0
			AND e.ledger = $1 AND e.kind IN ('past_payment', 'credit', 'top_up_succeeded')
			AND e.details->>'write_off' IS NULL AND e.details->>'opening_balance' IS NULL`), k.ledger).Scan(&ids)
	if err == nil && len(ids) > 0 {
		return fmt.Errorf("PostgreSQL still serves, because the ledger can charge back payments that ballast_move.changes does not mark. "+
			"Mark them in its column payment, and let its column refunded say how much has gone back:\n  %s",
			strings.Join(ids[:min(len(ids), maxListed)], "\n  "))
	}
	return err
}
