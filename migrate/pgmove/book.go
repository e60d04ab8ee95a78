package pgmove

import (
	"context"
	"fmt"
	"strings"
)

// This file calls the user's function book, and checks what that function has done.

// bookCheck is one duty of the function. before selects two arrays, of names and of numbers, while
// the function has not run. after gets those arrays, and selects an array of faults.
type bookCheck struct{ fault, before, after string }

var (
	balancesCheck = bookCheck{
		fault: "has left wrong balances",
		before: `SELECT array_agg(i.account), array_agg((coalesce(w.balance::numeric, 0) + i.amount)::text)
			FROM (SELECT account, sum(amount) AS amount FROM ballast_move.incoming GROUP BY 1) i
			LEFT JOIN ballast_move.balances w ON w.account::text = i.account`,
		after: `SELECT array_agg(format('%L has %s, expected %s', i.account, coalesce(trim_scale(w.balance::numeric)::text, 'no row'),
				trim_scale(i.balance::numeric)))
			FROM unnest($1::text[], $2::text[]) i (account, balance) LEFT JOIN ballast_move.balances w ON w.account::text = i.account
			WHERE w.balance::numeric IS DISTINCT FROM i.balance::numeric`,
	}
	// One id for each entry is enough to stop a repeat. A column of the type uuid drops capitals.
	idsCheck = bookCheck{
		fault: "has not stored these ids in ballast_move.changes, and a repeat would take effect again",
		before: `SELECT array_agg(id), array_agg(amount::text) FROM (SELECT DISTINCT ON (entry) id, amount FROM ballast_move.incoming
			WHERE amount <> 0 AND NOT automatic ORDER BY entry, length(id)) i`,
		after: `SELECT array_agg(format('%L of %s', i.id, i.amount)) FROM unnest($1::text[], $2::text[]) i (id, amount)
			WHERE NOT EXISTS (SELECT FROM ballast_move.changes c WHERE lower(c.id::text) = lower(i.id))`,
	}
	// A payment that is new, or that a row undoes, must show exactly how much of it has gone back.
	refundsCheck = bookCheck{
		fault: "has not kept the columns payment and refunded of ballast_move.changes, and a payment could be taken back twice",
		before: `SELECT array_agg(i.id), array_agg(abs(coalesce(abs(c.refunded), 0) - i.undone)::text) FROM (
			SELECT coalesce(undoes, id) AS id, coalesce(sum(amount) FILTER (WHERE undoes IS NOT NULL), 0) AS undone,
				bool_or(kind = 'payment') AS is_new
			FROM ballast_move.incoming WHERE undoes IS NOT NULL OR kind = 'payment' GROUP BY 1
		) i LEFT JOIN ballast_move.changes c ON c.id::text = i.id AND ` + isPaymentSQL + ` WHERE is_new OR c.id IS NOT NULL`,
		after: `SELECT array_agg(format('%L has %s, expected %s', i.id,
				CASE WHEN c.id IS NULL THEN 'no row as a payment' ELSE trim_scale(coalesce(c.refunded, 0)::numeric)::text END,
				trim_scale(i.undone::numeric)))
			FROM unnest($1::text[], $2::text[]) i (id, undone) LEFT JOIN ballast_move.changes c ON c.id::text = i.id AND ` + isPaymentSQL + `
			WHERE c.id IS NULL OR abs(coalesce(c.refunded, 0))::numeric <> i.undone::numeric`,
	}
	// The table may count refunds or periods in its own way, so any rise is enough.
	keysCheck = bookCheck{
		fault: "has not raised the column used of ballast_move.keys, and these accounts could spend that money again",
		before: `SELECT array_agg(account), array_agg(used::text) FROM (
			SELECT account::text, sum(coalesce(used, 0)) AS used FROM ballast_move.keys GROUP BY 1
		) total WHERE account IN (
			SELECT k.account::text FROM ballast_move.keys k JOIN ballast_move.incoming i
				ON k.account::text = CASE WHEN k.parent IS NULL THEN i.account ELSE i.spender END
			WHERE k.cap IS NOT NULL AND (i.kind = 'charge' OR i.kind = 'reversal' AND i.amount > 0)
				AND CASE k.period::text WHEN 'total' THEN true ELSE i.at >= date_trunc(k.period::text, now(), 'UTC') END
			GROUP BY k.account HAVING sum(i.amount) < 0)`,
		after: `SELECT array_agg(quote_literal(account)) FROM unnest($1::text[], $2::text[]) i (account, used)
			JOIN (SELECT account::text, sum(coalesce(used, 0)) AS used FROM ballast_move.keys GROUP BY 1) k USING (account)
			WHERE k.used <= i.used::numeric`,
	}
	pausesCheck = bookCheck{
		fault:  "has left these accounts in ballast_move.topups, and their cards would be charged after a dispute or a refund",
		before: "SELECT array_agg(account), array_agg(id) FROM ballast_move.incoming WHERE pauses",
		after: `SELECT array_agg(format('%L after %L', i.account, i.id)) FROM unnest($1::text[], $2::text[]) i (account, id)
			JOIN ballast_move.topups t ON t.account::text = i.account`,
	}
)

// runBook books the rows of ballast_move.incoming, and empties that table. It adds the checks of
// the optional views that exist.
func (m *Move) runBook(ctx context.Context, b *Booked, checks ...bookCheck) error {
	var count int
	if err := m.conn.QueryRow(ctx, "SELECT count(*) FROM ballast_move.incoming WHERE amount <> 0").Scan(&count); err != nil {
		return err
	}
	for view, check := range map[string]bookCheck{"keys": keysCheck, "topups": pausesCheck} {
		exists, err := m.hasView(ctx, view)
		if err != nil {
			return err
		}
		if exists {
			checks = append(checks, check)
		}
	}
	names, numbers := make([][]string, len(checks)), make([][]string, len(checks))
	for i, c := range checks {
		if err := m.conn.QueryRow(ctx, c.before).Scan(&names[i], &numbers[i]); err != nil {
			return err
		}
	}
	// Deferred constraints are checked after the whole function, also in a trial that rolls back.
	const sql = "SET CONSTRAINTS ALL DEFERRED; SELECT ballast_move.book(); SET CONSTRAINTS ALL IMMEDIATE; TRUNCATE ballast_move.incoming"
	if err := m.exec(ctx, sql); err != nil {
		return fmt.Errorf("ballast_move.book has failed, so its changes were rolled back. Correct the function or the table, "+
			"and run the command again: %w", err)
	}
	for i, c := range checks {
		var faults []string
		if err := m.conn.QueryRow(ctx, c.after, names[i], numbers[i]).Scan(&faults); err != nil {
			return err
		}
		if len(faults) > 0 {
			return fmt.Errorf("ballast_move.book %s. Its changes were rolled back. Correct the function or the view, "+
				"and run the command again:\n  %s",
				c.fault, strings.Join(faults[:min(len(faults), maxListed)], "\n  "))
		}
	}
	b.Changes += count
	return nil
}
