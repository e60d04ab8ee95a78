package pgmove

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/internal/opid"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/internal/render"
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

// paymentsInSink selects what the ledger can still take back of each payment, in minor units. The
// reversal of a chargeback names the payment too.
const paymentsInSink = `SELECT CASE kind WHEN 'top_up_succeeded' THEN reference ELSE operation_id END, credit_account,
		((greatest(e.amount, asked) - coalesce(undone.amount, 0)) * 10::numeric ^ $2::int)::bigint
	FROM %[1]s.entries e LEFT JOIN (
		SELECT coalesce((details#>>'{chargeback,payment_sequence}')::bigint, reversed_sequence) AS sequence,
			sum(CASE WHEN kind = 'reversal' AND details->'chargeback' IS NOT NULL THEN -amount ELSE amount END) AS amount
		FROM %[1]s.entries WHERE ledger = $1 AND kind IN ('reversal', 'chargeback') GROUP BY 1
	) undone USING (sequence)
	WHERE ledger = $1 AND (kind IN ('past_payment', 'credit') OR kind = 'top_up_succeeded' AND reference <> '')
		AND credit_account IS NOT NULL AND details->>'write_off' IS NULL AND details->>'opening_balance' IS NULL ORDER BY sequence`

// checkPayments compares the payments of earlier copies and switches with the last snapshot. The
// sink must be up to date. It runs before the stop, because it reads all payments.
func (k *copier) checkPayments(ctx context.Context) error {
	var lacking []string
	var id, account string
	var left int64
	rows, _ := k.conn.Query(ctx, k.inSink(paymentsInSink), k.ledger, k.scale) // rows has the error
	_, err := pgx.ForEachRow(rows, []any{&id, &account, &left}, func() error {
		if sent := k.sent[opid.Canonical(id)]; sent != nil && sent.account != "" {
			k.warnIfShort(change{id, sent.payment}, left)
		} else if left > 0 && k.hasWallet(account) {
			lacking = append(lacking, id)
		}
		return nil
	})
	return cmp.Or(err, refuseLacking(lacking))
}

// checkVanished refuses payments that have left the view since this command's last snapshot.
func (k *copier) checkVanished() error {
	var lacking []string
	for id, sent := range k.sent {
		if sent.readIn != k.pass && sent.paid > 0 && k.hasWallet(sent.account) {
			lacking = append(lacking, id)
		}
	}
	slices.Sort(lacking)
	return refuseLacking(lacking)
}

func (k *copier) hasWallet(account string) bool {
	w := k.wallets[account]
	return w != nil && w.readIn == k.pass
}

// refuseLacking refuses payments that the view has lost. They have probably gone back, but the view
// does not say how much.
func refuseLacking(ids []string) error {
	if len(ids) == 0 {
		return nil
	}
	return fmt.Errorf("PostgreSQL still serves, because the ledger can charge back %s that ballast_move.changes lacks or does not mark. "+
		"Let the view show each one as a payment, and let its column refunded say how much has gone back. "+
		"If the view leaves old payments out, give it a fixed date. The payments: %q",
		render.Count(len(ids), "payment", "payments"), ids[:min(len(ids), maxListed)])
}

// warnIfShort lists a payment of which the ledger has less left than PostgreSQL, as after a won
// dispute. No operation raises that limit.
func (k *copier) warnIfShort(c change, left int64) {
	if left < c.paid {
		k.warn("payment %q: Ballast can take back only %s of %s. Book the rest of a later refund or dispute with ballast charge",
			c.id, amount.Format(left, k.scale), amount.Format(c.paid, k.scale))
	}
}
