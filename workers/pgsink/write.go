package pgsink

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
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
	return runSteps(ctx, tx, b, d.insertLedgers, d.insertAccounts, d.updateBalances, d.updateSettings, d.insertHolds, d.updateHolds,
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

func (d *database) insertHolds(ctx context.Context, tx pgx.Tx, b *batch) error {
	var rows newRows
	for _, h := range b.holds {
		if h.created != 0 {
			rows.integer(bigint(h.created)).text(h.id).text(h.account).text(h.state)
			rows.decimal(numeric(h.amount, h.scale)).decimal(numeric(h.captured, h.scale)).decimal(numeric(h.remaining, h.scale))
			rows.boolean(h.inParts).time(h.expires).integer(bigint(h.last)).textOrNull(h.spender)
			rows.end()
		}
	}
	return d.copyRows(ctx, tx, "holds", &rows,
		"created_sequence", "id", "account", "state",
		"amount", "captured", "remaining",
		"in_parts", "expires", "last_sequence", "spender")
}

// updateHolds changes holds that existed before the batch.
func (d *database) updateHolds(ctx context.Context, tx pgx.Tx, b *batch) error {
	var ids, states []string
	var captured, remaining []decimal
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
	return d.copyRows(ctx, tx, "entries", &b.entries, entryColumns...)
}
