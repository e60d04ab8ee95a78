package pgsink

import (
	"context"

	"github.com/jackc/pgx/v5"

	"github.com/ballastdb/ballast/views/activity"
)

// This file writes what a batch changes in accounts.

func (c *accountChange) floor() decimal {
	return orNone(!activity.IsSystem(c.id), c.limits.GetFloor(), c.scale)
}

func (c *accountChange) ceiling() decimal {
	return orNone(c.limits != nil && c.limits.Ceiling != nil, c.limits.GetCeiling(), c.scale)
}

func (c *accountChange) lowBalance() decimal {
	return orNone(c.low.GetThreshold() != 0, c.low.GetThreshold(), c.scale)
}

// insertAccounts inserts the accounts that the batch opens, as they are at its end.
func (d *database) insertAccounts(ctx context.Context, tx pgx.Tx, b *batch) error {
	var rows newRows
	for _, c := range b.accounts {
		if c.opened == 0 {
			continue
		}
		rows.text(c.id).text(c.ledger).boolean(activity.IsSystem(c.id)).integer(bigint(c.opened)).integer(bigint(c.last))
		rows.decimal(numeric(c.posted.units, c.scale)).decimal(numeric(c.held, c.scale)).decimal(c.restricted)
		rows.decimal(c.floor()).decimal(c.ceiling()).decimal(c.lowBalance())
		rows.boolean(c.freeze.GetFrozen()).boolean(c.freeze.GetFrozenCredits()).boolean(c.freeze.GetSuspended()).boolean(c.closed)
		rows.end()
	}
	return d.copyRows(ctx, tx, "accounts", &rows,
		"id", "ledger", "system", "opened_sequence", "last_sequence",
		"posted", "held", "restricted",
		"floor", "ceiling", "low_balance",
		"frozen", "frozen_credits", "suspended", "closed")
}

// updateBalances changes the balances of accounts that existed before the batch.
func (d *database) updateBalances(ctx context.Context, tx pgx.Tx, b *batch) error {
	var ids []string
	var posted, held, restricted []decimal
	var last []int64
	for _, c := range b.accounts {
		if c.opened == 0 {
			ids, last = append(ids, c.id), append(last, bigint(c.last))
			posted, restricted = append(posted, c.posted), append(restricted, c.restricted)
			held = append(held, orNone(c.held != 0, c.held, c.scale))
		}
	}
	if len(ids) == 0 {
		return nil
	}
	tag, err := tx.Exec(ctx, d.in(`
		UPDATE %s.accounts a SET
			posted = coalesce(u.posted, a.posted), held = coalesce(a.held + u.held, a.held),
			restricted = CASE WHEN u.posted IS NULL THEN a.restricted ELSE u.restricted END, last_sequence = u.last
		FROM unnest($1::text[], $2::numeric[], $3::numeric[], $4::numeric[], $5::bigint[]) AS u (id, posted, held, restricted, last)
		WHERE a.id = u.id`), ids, posted, held, restricted, last)
	if err != nil {
		return err
	}
	return expected(tag.RowsAffected(), len(ids), "accounts")
}

// updateSettings changes the settings of accounts that existed before the batch. It is apart from
// updateBalances because few entries change settings.
func (d *database) updateSettings(ctx context.Context, tx pgx.Tx, b *batch) error {
	var ids []string
	var floors, ceilings, lows []decimal
	var limitsSet, lowSet, freezeSet, frozen, frozenCredits, suspended, closed []bool
	for _, c := range b.accounts {
		if c.opened != 0 || c.limits == nil && c.low == nil && c.freeze == nil && !c.closed {
			continue
		}
		ids, closed = append(ids, c.id), append(closed, c.closed)
		limitsSet, floors, ceilings = append(limitsSet, c.limits != nil), append(floors, c.floor()), append(ceilings, c.ceiling())
		lowSet, lows = append(lowSet, c.low != nil), append(lows, c.lowBalance())
		freezeSet, frozen = append(freezeSet, c.freeze != nil), append(frozen, c.freeze.GetFrozen())
		frozenCredits, suspended = append(frozenCredits, c.freeze.GetFrozenCredits()), append(suspended, c.freeze.GetSuspended())
	}
	if len(ids) == 0 {
		return nil
	}
	_, err := tx.Exec(ctx, d.in(`
		UPDATE %s.accounts a SET
			closed = a.closed OR u.closed,
			floor = CASE WHEN u.limits_set THEN u.floor ELSE a.floor END,
			ceiling = CASE WHEN u.limits_set THEN u.ceiling ELSE a.ceiling END,
			low_balance = CASE WHEN u.low_set THEN u.low ELSE a.low_balance END,
			frozen = CASE WHEN u.freeze_set THEN u.frozen ELSE a.frozen END,
			frozen_credits = CASE WHEN u.freeze_set THEN u.frozen_credits ELSE a.frozen_credits END,
			suspended = CASE WHEN u.freeze_set THEN u.suspended ELSE a.suspended END
		FROM unnest($1::text[], $2::bool[], $3::bool[], $4::numeric[], $5::numeric[], $6::bool[], $7::numeric[],
			$8::bool[], $9::bool[], $10::bool[], $11::bool[])
			AS u (id, closed, limits_set, floor, ceiling, low_set, low, freeze_set, frozen, frozen_credits, suspended)
		WHERE a.id = u.id`), ids, closed, limitsSet, floors, ceilings, lowSet, lows, freezeSet, frozen, frozenCredits, suspended)
	return err
}
