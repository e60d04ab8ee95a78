package pgsink

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype"
)

// write commits a batch and its position in one transaction, so the database has both or neither.
// After an error, only the position in a new session shows which.
func (d *database) write(ctx context.Context, b *batch) error {
	err := pgx.BeginFunc(ctx, d.conn, func(tx pgx.Tx) error {
		if err := d.unmoved(tx.QueryRow(ctx, d.in("SELECT sequence FROM %s.position FOR UPDATE"))); err != nil {
			return err
		}
		if err := d.writeRows(ctx, tx, b); err != nil {
			return err
		}
		_, err := tx.Exec(ctx, d.in("UPDATE %s.position SET sequence = $1, link = $2, log_time_ns = greatest(log_time_ns, $3)"),
			int64(b.to.Sequence), int64(b.to.Link), b.logTime) // bit for bit
		return err
	})
	if err != nil {
		return err
	}
	d.at = b.to
	return nil
}

// writeRows writes the rows of a batch, after those of the batches before it.
func (d *database) writeRows(ctx context.Context, tx pgx.Tx, b *batch) error {
	if b.before != nil {
		if err := d.writeRows(ctx, tx, b.before); err != nil {
			return err
		}
	}
	return runSteps(ctx, tx, b, d.insertLedgers, d.insertAccounts, d.updateAccounts, d.insertHolds, d.updateHolds,
		d.insertTopUps, d.updateTopUps, d.insertGrants, d.updateGrants, d.insertParts, d.sendStatements, d.insertEntries,
		d.inheritCodes, d.updateLabels)
}

func runSteps(ctx context.Context, tx pgx.Tx, b *batch, steps ...func(context.Context, pgx.Tx, *batch) error) error {
	for _, step := range steps {
		if err := step(ctx, tx, b); err != nil {
			return err
		}
	}
	return nil
}

// copyRows inserts rows, if there are any.
func (d *database) copyRows(ctx context.Context, tx pgx.Tx, table string, rows [][]any, columns ...string) error {
	if len(rows) == 0 {
		return nil
	}
	_, err := tx.CopyFrom(ctx, pgx.Identifier{d.schema, table}, columns, pgx.CopyFromRows(rows))
	return err
}

// expected returns an error if a statement did not change exactly as many rows as it must.
func expected(rows int64, want int, what string) error {
	if rows != int64(want) {
		return fmt.Errorf("%w: expected to change %d %s, but found %d: create the tables again in "+
			"another schema", ErrRows, want, what, rows)
	}
	return nil
}

func (d *database) insertLedgers(ctx context.Context, tx pgx.Tx, b *batch) error {
	for _, e := range b.ledgers { // few
		_, err := tx.Exec(ctx, d.in("INSERT INTO %s.ledgers (name, asset, scale, created_sequence) VALUES ($1, $2, $3, $4)"),
			e.GetLedger(), e.GetAsset(), int32(e.GetScale()), int64(e.GetSequence())) // 18 at most; a sequence is far below 2^63
		if err != nil {
			return err
		}
	}
	return nil
}

func (d *database) insertAccounts(ctx context.Context, tx pgx.Tx, b *batch) error {
	if len(b.opened) == 0 {
		return nil
	}
	rows := pgx.CopyFromSlice(len(b.opened), func(i int) ([]any, error) {
		a := &b.opened[i]
		zero := numeric(0, a.scale)
		return []any{
			a.id, a.ledger, zero, zero, orNone(!a.system, 0, a.scale), false, false, false, a.system, int64(a.sequence), int64(a.sequence),
		}, nil
	})
	_, err := tx.CopyFrom(ctx, pgx.Identifier{d.schema, "accounts"}, []string{
		"id", "ledger", "posted", "held", "floor", "frozen", "frozen_credits", "closed", "system", "opened_sequence", "last_sequence",
	}, rows)
	return err
}

func (d *database) updateAccounts(ctx context.Context, tx pgx.Tx, b *batch) error {
	n := len(b.accounts)
	if n == 0 {
		return nil
	}
	ids := make([]string, n)
	last := make([]int64, n)
	posted := make([]pgtype.Numeric, n)
	restricted := make([]pgtype.Numeric, n)
	held := make([]pgtype.Numeric, n)
	floors := make([]pgtype.Numeric, n)
	ceilings := make([]pgtype.Numeric, n)
	lows := make([]pgtype.Numeric, n)
	limited := make([]bool, n)
	lowSet := make([]bool, n)
	closed := make([]bool, n)
	frozen := make([]*bool, n)
	frozenCredits := make([]*bool, n)
	suspended := make([]*bool, n)
	for i, c := range b.accounts {
		ids[i] = c.id
		last[i] = int64(c.last)
		posted[i] = c.posted
		restricted[i] = c.restricted
		held[i] = numeric(c.held, c.scale)
		closed[i] = c.closed
		if limited[i] = c.limits != nil; limited[i] {
			floors[i] = numeric(c.limits.GetFloor(), c.scale)
			ceilings[i] = orNone(c.limits.Ceiling != nil, c.limits.GetCeiling(), c.scale)
		}
		if c.freeze != nil {
			frozen[i] = &c.freeze.Frozen
			frozenCredits[i] = &c.freeze.FrozenCredits
			suspended[i] = new(c.freeze.GetSuspended())
		}
		if lowSet[i] = c.low != nil; lowSet[i] {
			lows[i] = orNone(c.low.GetThreshold() != 0, c.low.GetThreshold(), c.scale)
		}
	}
	tag, err := tx.Exec(ctx, d.in(`
		UPDATE %s.accounts a SET
			posted = coalesce(u.posted, a.posted), held = a.held + u.held,
			restricted = CASE WHEN u.posted IS NULL THEN a.restricted ELSE u.restricted END,
			floor = CASE WHEN u.limited THEN u.floor ELSE a.floor END, ceiling = CASE WHEN u.limited THEN u.ceiling ELSE a.ceiling END,
			low_balance = CASE WHEN u.low_set THEN u.low ELSE a.low_balance END,
			frozen = coalesce(u.frozen, a.frozen), frozen_credits = coalesce(u.frozen_credits, a.frozen_credits),
			suspended = coalesce(u.suspended, a.suspended), closed = a.closed OR u.closed, last_sequence = u.last
		FROM unnest($1::text[], $2::numeric[], $3::numeric[], $4::numeric[], $5::numeric[], $6::numeric[], $7::bool[], $8::bool[],
			$9::bool[], $10::bool[], $11::bool[], $12::bigint[], $13::numeric[], $14::bool[])
			AS u (id, posted, held, floor, ceiling, low, limited, low_set, closed, frozen, frozen_credits, last, restricted, suspended)
		WHERE a.id = u.id`),
		ids, posted, held, floors, ceilings, lows, limited, lowSet, closed, frozen, frozenCredits, last, restricted, suspended)
	if err != nil {
		return err
	}
	return expected(tag.RowsAffected(), n, "accounts")
}

func (d *database) insertHolds(ctx context.Context, tx pgx.Tx, b *batch) error {
	var made []*holdChange
	for _, h := range b.holds {
		if h.created != 0 {
			made = append(made, h)
		}
	}
	if len(made) == 0 {
		return nil
	}
	rows := pgx.CopyFromSlice(len(made), func(i int) ([]any, error) {
		h := made[i]
		return []any{
			int64(h.created), h.id, h.account, h.state, numeric(h.amount, h.scale), numeric(h.captured, h.scale),
			numeric(h.remaining, h.scale), h.inParts, h.expires, bigint(h.last), orNull(h.spender),
		}, nil
	})
	_, err := tx.CopyFrom(ctx, pgx.Identifier{d.schema, "holds"}, []string{
		"created_sequence", "id", "account", "state", "amount", "captured", "remaining", "in_parts", "expires", "last_sequence", "spender",
	}, rows)
	return err
}

// updateHolds changes holds that existed before the batch.
func (d *database) updateHolds(ctx context.Context, tx pgx.Tx, b *batch) error {
	var ids, states []string
	var captured, remaining []pgtype.Numeric
	var expires []time.Time
	var last []int64
	for _, h := range b.holds {
		if h.created == 0 {
			ids, states, expires, last = append(ids, h.id), append(states, h.state), append(expires, h.expires), append(last,
				int64(h.last))
			captured, remaining = append(captured, numeric(h.captured, h.scale)), append(remaining, numeric(h.remaining, h.scale))
		}
	}
	if len(ids) == 0 {
		return nil
	}
	tag, err := tx.Exec(ctx, d.in(`
		UPDATE %s.holds h SET
			state = u.state, captured = h.captured + u.captured, remaining = u.remaining, expires = u.expires, last_sequence = u.last
		FROM unnest($1::text[], $2::text[], $3::numeric[], $4::numeric[], $5::timestamptz[], $6::bigint[])
			AS u (id, state, captured, remaining, expires, last)
		WHERE h.id = u.id AND h.state = 'open'`), ids, states, captured, remaining, expires, last)
	if err != nil {
		return err
	}
	return expected(tag.RowsAffected(), len(ids), "open holds")
}

func (d *database) insertEntries(ctx context.Context, tx pgx.Tx, b *batch) error {
	return d.copyRows(ctx, tx, "entries", b.entries, entryColumns...)
}
