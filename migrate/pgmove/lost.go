package pgmove

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/opid"
	"github.com/ballastdb/ballast/migrate/reconcile"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// A table that lacks a switch also lacks its own last changes before that switch. The ledger has
// those only as copied balances, which the next copy would erase. This file lists them.
//
// The table may have served since the restore, and those changes are no loss. The switch has
// brought every recent id, so a recent id that the ledger lacks belongs to such a change.

// tableRow is a payment or a recent change of the table.
type tableRow struct {
	account, amount string
	inLedger        bool
}

// columns collects rows for unnest.
type columns struct{ ids, accounts, amounts []string }

func (c *columns) add(id, account, amount string) {
	c.ids, c.accounts, c.amounts = append(c.ids, id), append(c.accounts, account), append(c.amounts, amount)
}

// comparison compares one snapshot of the table with the ledger at the move's position.
type comparison struct {
	*Move
	rows []*tableRow
	// byID has each row under the ids that its entry can have.
	byID     map[string]*tableRow
	balances map[string]string
	// lost has the past payments that the table lacks.
	lost columns
}

// listLost adds what the table has lost to ballast_move.unbooked, and records the switch. It does
// nothing if PostgreSQL has the switch. Writers go on meanwhile.
func (m *Move) listLost(ctx context.Context, c *client.Client, s lastSwitch) error {
	if !m.lacks(s) {
		return nil
	}
	k := &comparison{Move: m, byID: map[string]*tableRow{}, balances: map[string]string{}}
	err := m.begin(ctx, "REPEATABLE READ")
	if err == nil {
		err = k.readTable(ctx)
	}
	if err == nil {
		err = k.readLedger(ctx, c)
	}
	if err == nil {
		err = k.insert(ctx)
	}
	if err == nil {
		m.switchedAt, m.leftAt = s.at, nil
		err = m.commit(ctx)
	}
	if err != nil {
		return fmt.Errorf("PostgreSQL serves, but what its restore has lost is not listed yet. Run ballast postgres move settle: %w", err)
	}
	return nil
}

func (k *comparison) readTable(ctx context.Context) error {
	var id string
	var row tableRow
	const query = "SELECT id::text, coalesce(account::text, ''), coalesce(amount, 0)::text FROM " + broughtSQL
	rows, _ := k.conn.Query(ctx, query) // rows has the error
	_, err := pgx.ForEachRow(rows, []any{&id, &row.account, &row.amount}, func() error {
		r := new(row)
		k.rows, k.byID[opid.Canonical(id)], k.byID[opid.ChargeOf(id)] = append(k.rows, r), r, r
		return nil
	})
	return err
}

// readLedger reads the balances, and all history that is kept. A recent row whose entry has expired
// counts as new, so its amount is listed as a difference.
func (k *comparison) readLedger(ctx context.Context, c *client.Client) error {
	for a, err := range c.ListAccounts(ctx, client.Filter{Ledger: k.ledger}) {
		if err != nil {
			return err
		}
		if a.GetParent() == "" {
			k.balances[a.GetId()] = amount.Format(a.GetPosted(), a.GetScale())
		}
	}
	return k.readHistory(ctx, c, k.take)
}

func (k *comparison) take(e *ballastv1.Entry) error {
	if e.GetSequence() > k.position.Sequence { // the next settling books it
		return nil
	}
	isPast := e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_PAST_PAYMENT
	if isPast && k.byID[e.GetOperationId()] == nil {
		k.lost.add(e.GetOperationId(), e.GetCreditAccount(), amount.Format(e.GetAsked(), e.GetScale()))
	}
	// A hold's id proves nothing, because its job may have ended in the table.
	if isPast || reconcile.Moved(e) != 0 || e.GetReference() == limits.AppliedReference {
		for _, id := range []string{e.GetOperationId(), idOf(e), idOf(e) + secondSide} {
			if row := k.byID[opid.Canonical(id)]; row != nil {
				row.inLedger = true
			}
		}
	}
	// A top-up or a renewal may have changed the listed balance after the move's position.
	k.notePosted(e.GetDebitAccount(), e.GetDebitPosted(), e.GetScale())
	k.notePosted(e.GetCreditAccount(), e.GetCreditPosted(), e.GetScale())
	return nil
}

func (k *comparison) notePosted(account string, posted int64, scale uint32) {
	if _, isWallet := k.balances[account]; isWallet {
		k.balances[account] = amount.Format(posted, scale)
	}
}

// lostSQL lists each lost payment under its id, so that a redelivery is a repeat. The rest is one
// difference for each wallet. These rows have no entry, and their negative numbers keep them apart.
// An empty wallet that the table lacks may have been deleted together with its payments.
const lostSQL = `WITH wallet AS (
		SELECT l.account, l.balance::numeric AS ours, round(w.balance::numeric, scale(l.balance::numeric)) AS theirs
		FROM unnest($1::text[], $2::text[]) l (account, balance) LEFT JOIN ballast_move.balances w ON w.account::text = l.account
	), payment AS (
		SELECT id, account, amount::numeric FROM unnest($3::text[], $4::text[], $5::text[]) p (id, account, amount)
		JOIN wallet USING (account) WHERE theirs IS NOT NULL OR ours <> 0
	), explained AS (
		SELECT account, sum(amount) AS amount FROM (
			SELECT account, amount FROM payment UNION ALL SELECT account, amount FROM ballast_move.unbooked
			UNION ALL SELECT account, -amount::numeric FROM unnest($6::text[], $7::text[]) served (account, amount)
		) parts GROUP BY 1
	), difference AS (
		SELECT account, theirs, round(ours - coalesce(theirs, 0) - coalesce(amount, 0), scale(ours)) AS amount
		FROM wallet LEFT JOIN explained USING (account)
	) INSERT INTO ballast_move.unbooked (entry, id, account, amount, kind, reference, at, automatic, why)
	SELECT -row_number() OVER (), id, account, amount, kind, '', now(), false, why FROM (
		SELECT id, account, amount, 'payment', 'the table has lost this payment' FROM payment
		UNION ALL SELECT gen_random_uuid()::text, account, amount, 'difference', 'the sum of the other changes that the table has lost'
		FROM difference WHERE amount <> 0 OR theirs IS NULL
	) lost (id, account, amount, kind, why)`

func (k *comparison) insert(ctx context.Context) error {
	var wallets, served columns
	for account, balance := range k.balances {
		wallets.add("", account, balance)
	}
	for _, row := range k.rows {
		if !row.inLedger {
			served.add("", row.account, row.amount)
		}
	}
	return k.exec(ctx, lostSQL, wallets.accounts, wallets.amounts, k.lost.ids, k.lost.accounts, k.lost.amounts,
		served.accounts, served.amounts)
}
