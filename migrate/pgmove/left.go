package pgmove

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/internal/wait"
)

// This file lists what a way back or settling has left in the ledger.

// Left is something in the ledger that the table has not taken.
type Left struct {
	What    string `json:"what"`
	Account string `json:"account"`
	ID      string `json:"id"`
	Amount  string `json:"amount"`
	Note    string `json:"note"`
}

// leftInSink selects the terms that a balance cannot express. Rolling caps are only in the newest
// entry that has set their list.
const leftInSink = `SELECT what, account, t.id, coalesce(t.amount::text, ''), note FROM (
	SELECT 'hold', account, id, remaining, 'not set aside in the table' FROM %[1]s.holds WHERE state = 'open'
	UNION ALL SELECT 'grant', account, id, remaining + held + coalesce(waiting, 0),
		CASE WHEN waiting > 0 THEN 'has not started, so it is not in the table' ELSE 'plain balance in the table' END
		FROM %[1]s.grants WHERE remaining + held + coalesce(waiting, 0) > 0
	UNION ALL SELECT 'freeze', id, '', NULL, 'not enforced by the table' FROM %[1]s.accounts WHERE (frozen OR suspended) AND NOT system
	UNION ALL SELECT 'pause', account, '', NULL, 'charge no card, because a payment has gone back' FROM (` + pausedInSink + `) paused
	UNION ALL SELECT 'overdraft', id, '', -floor, '' FROM %[1]s.accounts WHERE floor < 0 AND NOT system
	UNION ALL SELECT 'allowance', account, name, amount, 'every ' || every FROM %[1]s.allowances WHERE NOT off
	UNION ALL SELECT 'cap', account, period, amount, '' FROM %[1]s.calendar_caps
	UNION ALL SELECT 'cap', account, period, amount, 'for the codes ' || array_to_string(codes, ',') FROM %[1]s.code_caps
	UNION ALL SELECT 'cap', credit_account, (cap->>'window')::bigint / 1000000000 || 's',
		round(coalesce(cap->>'limit', '0')::numeric / 10::numeric ^ scale, scale), 'rolling'
		FROM (SELECT DISTINCT ON (credit_account, details->'only_numbers') credit_account, details FROM %[1]s.entries
			WHERE ledger = $1 AND kind IN ('velocity_set', 'code_caps_set') ORDER BY credit_account, details->'only_numbers', sequence DESC) newest,
		jsonb_array_elements(details->'caps') cap, %[1]s.ledgers WHERE name = $1
) t (what, account, id, amount, note) JOIN %[1]s.accounts a ON a.id = t.account WHERE a.ledger = $1 AND NOT a.closed`

// notInKeys leaves out the caps that the view has with the same amount.
const notInKeys = ` AND NOT EXISTS (SELECT FROM ballast_move.keys k
	WHERE t.what = 'cap' AND t.note = '' AND k.account::text = t.account AND k.period::text = t.id AND k.cap::numeric = t.amount)`

// leftQuery returns the query of the terms that the user's views lack.
func (m *Move) leftQuery(ctx context.Context) (string, error) {
	hasKeys, keysErr := m.hasView(ctx, "keys")
	hasTopUps, topUpsErr := m.hasView(ctx, "topups")
	query := m.inSink(leftInSink)
	if hasKeys {
		query += notInKeys
	}
	if hasTopUps { // book has taken the pauses
		query += " AND what <> 'pause'"
	}
	return query + " ORDER BY what DESC, account, t.id", cmp.Or(keysErr, topUpsErr)
}

// list adds the rows that were not booked, the open top-ups, and the ledger's terms. c is nil
// while Ballast is down.
func (m *Move) list(ctx context.Context, c *client.Client, b *Booked) error {
	b.Ledger, b.Left = m.ledger, []Left{}
	err := m.collect(ctx, b, "SELECT 'unbooked ' || kind, account, id, amount::text, why FROM ballast_move.unbooked ORDER BY entry")
	if b.Unbooked = len(b.Left); err == nil {
		err = m.listTopUps(ctx, c, b)
	}
	if err == nil {
		err = m.listTerms(ctx, b)
	}
	if err != nil {
		return fmt.Errorf("the step itself has succeeded, but what the table has not taken cannot be listed: %w", err)
	}
	return nil
}

func (m *Move) collect(ctx context.Context, b *Booked, query string, args ...any) error {
	rows, _ := m.conn.Query(ctx, query, args...) // rows has the error
	found, err := pgx.CollectRows(rows, pgx.RowToStructByPos[Left])
	b.Left = append(b.Left, found...)
	return err
}

// listTopUps asks Ballast if it can, because the sink may lack a top-up. The programs have skipped
// its payment's webhook, so this list is the only trace of that payment.
func (m *Move) listTopUps(ctx context.Context, c *client.Client, b *Booked) error {
	const what, note = "open top-up", "the card may have been charged"
	if c == nil {
		return m.collect(ctx, b, m.inSink(`SELECT $2::text, account, t.id::text, amount::text, $3::text FROM %[1]s.top_ups t
			JOIN %[1]s.accounts a ON a.id = account WHERE a.ledger = $1 AND state = 'open' ORDER BY account`), m.ledger, what, note)
	}
	for t, err := range c.ListTopUps(ctx, false) {
		if err != nil {
			return err
		}
		if t.GetLedger() == m.ledger {
			b.Left = append(b.Left, Left{what, t.GetAccount(), t.GetId(), amount.Format(t.GetAmount(), t.GetScale()), note})
		}
	}
	return nil
}

// lagSQL selects a warning if the sink's tables lack an entry.
const lagSQL = `SELECT 'newer terms', '', '', '', format('the sink is only at entry %%s, so this list may be incomplete', sequence)
	FROM %[1]s.position WHERE sequence < $1`

// listTerms gives a running sink a moment to reach the entries that were booked.
func (m *Move) listTerms(ctx context.Context, b *Booked) error {
	for deadline := time.Now().Add(2 * time.Second); ; {
		var lag Booked
		if err := m.collect(ctx, &lag, m.inSink(lagSQL), int64(b.Entry)); err != nil {
			return err
		}
		if len(lag.Left) == 0 || time.Now().After(deadline) {
			b.Left = append(b.Left, lag.Left...)
			break
		}
		if err := wait.For(ctx, 20*time.Millisecond); err != nil {
			return err
		}
	}
	query, err := m.leftQuery(ctx)
	if err != nil {
		return err
	}
	return m.collect(ctx, b, query, m.ledger)
}
