package pgmove

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/migrate/reconcile"
	"github.com/ballastdb/ballast/migrate/standby"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// This file turns entries into rows of ballast_move.incoming, and has the user's function book
// them. It does the same for entries from the feed and from the sink's tables.

const rowsAtOnce = 20_000

// secondSide ends the id of a transfer's second row.
const secondSide = "/to"

// incoming collects the rows of one transaction.
type incoming struct {
	*Move
	source
	rows [][]any
	// through is the newest entry that the rows include.
	through uint64
	// last is the newest entry that a caller has asked for. It has no rows yet.
	last *ballastv1.Entry
	// refusable has the entries whose repeat PostgreSQL could have refused.
	refusable []int64
	// unnamed has the top-ups that lack the processor's id.
	unnamed []int64
}

// add takes the next entry.
func (in *incoming) add(ctx context.Context, e *ballastv1.Entry) (err error) {
	if e.GetSequence() <= in.through {
		return nil
	}
	if in.through = e.GetSequence(); e.GetExcess() > 0 { // the next entry has the rest of this charge
		in.through++
	}
	switch {
	case standby.IsAutomatic(e): // it may stand between the two entries of a refund
		err = in.addRows(ctx, e)
	case e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_REVERSAL && e.GetOperationId() == in.last.GetOperationId():
		in.last.Amount += e.GetAmount() // the refund of such a charge has two entries too
	default:
		err = in.addRows(ctx, in.last)
		in.last = e
	}
	if err != nil || len(in.rows) < rowsAtOnce {
		return err
	}
	return in.flush(ctx)
}

// addRows adds a row for each wallet of an operation. It adds none for nil.
func (in *incoming) addRows(ctx context.Context, e *ballastv1.Entry) error {
	moved, at := reconcile.Moved(e)+e.GetExcess(), time.Unix(0, e.GetLogTime())
	opens := e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_ACCOUNT_CREATED && e.GetParent() == ""
	if standby.IsCopy(e) || moved == 0 && !opens {
		return nil
	}
	id, automatic := idOf(e), standby.IsAutomatic(e)
	undoes, err := in.undoneBy(ctx, e)
	if err != nil {
		return err
	}
	if in.serving == Postgres && isRefusable(e) {
		in.refusable = append(in.refusable, int64(e.GetSequence()))
	}
	if isTopUp(e) && e.GetReference() == "" {
		in.unnamed = append(in.unnamed, int64(e.GetSequence()))
	}
	// A chargeback has the mark only if it begins a pause, but the table may not be paused yet.
	pauses := e.GetPausesTopUps() || e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_CHARGEBACK
	var spender *string
	if keys := e.GetSpenders(); len(keys) > 0 {
		spender = &keys[0]
	}
	for i, account := range []string{e.GetDebitAccount(), e.GetCreditAccount()} {
		if account == "" || activity.IsSystem(account) {
			continue
		}
		units := []int64{-moved, moved}[i]
		in.rows = append(in.rows, []any{
			int64(e.GetSequence()), id, account, amount.Format(units, e.GetScale()), kindOf(e, units), spender, e.GetReference(), at,
			automatic, undoes, pauses && units < 0,
		})
		id += secondSide
	}
	return nil
}

// idOf returns the id with which a program would repeat an entry's operation in PostgreSQL.
func idOf(e *ballastv1.Entry) string {
	if standby.IsAutomatic(e) || e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_ACCOUNT_CREATED {
		return fmt.Sprint("ballast-entry-", e.GetSequence())
	}
	if isTopUp(e) { // the processor's webhooks name the payment
		return cmp.Or(e.GetReference(), e.GetTopUp().GetId())
	}
	if hold := activity.HoldOf(e); hold != "" && (activity.BeginsCharge(e) || !e.GetHold().GetInParts()) {
		return hold
	}
	return e.GetOperationId()
}

func isTopUp(e *ballastv1.Entry) bool {
	return e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_TOP_UP_SUCCEEDED
}

// undoneBy returns the id of the payment or charge that an entry takes back. For a won dispute it
// is the payment too. It returns nil if there is none, or if its entry has expired.
func (in *incoming) undoneBy(ctx context.Context, e *ballastv1.Entry) (*string, error) {
	sequence := cmp.Or(e.GetChargeback().GetPaymentSequence(), e.GetReversedSequence())
	if sequence == 0 {
		return nil, nil
	}
	undone, err := in.entry(ctx, sequence)
	if err != nil || undone == nil {
		return nil, err
	}
	if undone.GetOverrun() { // it may be the second entry of a charge above its hold
		first, err := in.entry(ctx, sequence-1)
		if err != nil {
			return nil, err
		}
		if first.GetExcess() > 0 {
			undone = first
		}
	}
	return new(idOf(undone)), nil
}

// isRefusable reports whether a caller has asked for money in return for something that it may
// still withhold. If the answer was lost, the caller has repeated the call in PostgreSQL. A refusal
// there leaves no trace, and no balance rules one out, because a key's budget can refuse too.
func isRefusable(e *ballastv1.Entry) bool {
	isOwed := activity.BeginsCharge(e) || e.GetOverrun() || e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_CHARGEBACK
	return reconcile.Moved(e) != 0 && !activity.IsSystem(e.GetDebitAccount()) && !isOwed && !standby.IsAutomatic(e)
}

func kindOf(e *ballastv1.Entry, units int64) string {
	switch kind := opinfo.OfEntry(e.GetKind()); {
	case e.GetWriteOff():
		return "write_off"
	case e.GetOpeningBalance(), standby.IsAutomatic(e):
	case units > 0 && kind.Payment && kind.Reversible:
		return "payment"
	case units < 0 && kind.Charge && activity.IsSystem(e.GetCreditAccount()):
		return "charge"
	}
	return opinfo.KindName(e.GetKind())
}

func (in *incoming) flush(ctx context.Context) error {
	columns := []string{"entry", "id", "account", "amount", "kind", "spender", "reference", "at", "automatic", "undoes", "pauses"}
	_, err := in.conn.CopyFrom(ctx, pgx.Identifier{"ballast_move", "incoming"}, columns, pgx.CopyFromRows(in.rows))
	in.rows = in.rows[:0]
	return err
}

// source is the feed, or the sink's tables.
type source struct {
	// read passes on the entries after the move's position, and returns how far they reach.
	read func(ctx context.Context, take func(*ballastv1.Entry) error) (client.Position, error)
	// entry returns one entry, or nil if the source lacks it.
	entry func(ctx context.Context, sequence uint64) (*ballastv1.Entry, error)
}

// book books the entries of a source in one transaction, which it leaves open with the fences
// lifted.
func (m *Move) book(ctx context.Context, from source, b *Booked) error {
	if err := m.begin(ctx, "READ COMMITTED"); err != nil {
		return err
	}
	in := &incoming{Move: m, source: from, through: m.position.Sequence}
	reached, err := from.read(ctx, func(e *ballastv1.Entry) error { return in.add(ctx, e) })
	if err == nil {
		err = in.addRows(ctx, in.last)
	}
	if err == nil {
		err = in.flush(ctx)
	}
	if err == nil {
		_, err = m.stopWriters(ctx) // a writer could otherwise take an id between our check and the booking
	}
	if err == nil {
		err = m.setFences(ctx, false)
	}
	if err == nil {
		err = in.setAside(ctx, b)
	}
	if err == nil {
		err = m.runBook(ctx, b, balancesCheck, idsCheck, refundsCheck)
	}
	if reached.Sequence < in.through { // no link is known for that entry
		reached = client.Position{Sequence: in.through}
	}
	m.position, b.Entry = &reached, reached.Sequence
	return err
}

// setAside takes the rows out that PostgreSQL has already, and lists those that need a decision.
// The move's position may lie between the two entries of a refund. So if a refund comes first, its
// id does not prove a repeat.
func (in *incoming) setAside(ctx context.Context, b *Booked) error {
	const sql = `WITH known AS (
		SELECT i.entry, bool_or(c.account::text = i.account AND c.amount = i.amount) AS same,
			bool_or(i.kind = 'reversal') AND i.entry = (SELECT min(entry) FROM ballast_move.incoming WHERE NOT automatic) AS split
		FROM ballast_move.incoming i JOIN ballast_move.changes c ON c.id::text = i.id GROUP BY 1
	), twice AS (
		SELECT entry FROM (SELECT entry, min(entry) OVER (PARTITION BY id) AS first FROM ballast_move.incoming WHERE kind = 'payment') p
		WHERE entry > first
	), taken AS (
		DELETE FROM ballast_move.incoming
		WHERE entry IN (SELECT entry FROM known UNION ALL TABLE twice UNION ALL SELECT unnest($2::bigint[] || $3::bigint[]))
			OR automatic AND $1 RETURNING *
	), listed AS (
		INSERT INTO ballast_move.unbooked SELECT taken.*, CASE
			WHEN automatic THEN 'Ballast has booked this by itself, perhaps while PostgreSQL served'
			WHEN split THEN 'PostgreSQL has this id. If this is the rest of a refund, book it under another id'
			WHEN entry IN (TABLE twice) THEN 'an earlier payment has this id, so Ballast has probably credited it twice'
			WHEN entry = ANY ($3) THEN 'this top-up has no reference. Book it under the id that its webhook has, unless the table has that id'
			WHEN same IS NULL THEN 'PostgreSQL may have refused a repeat' ELSE 'PostgreSQL has this id with another account or amount' END
		FROM taken LEFT JOIN known USING (entry) WHERE same IS NOT TRUE OR split OR entry IN (TABLE twice)
	) SELECT count(*) FROM known WHERE same AND NOT split`
	if err := in.exec(ctx, "ANALYZE ballast_move.incoming"); err != nil {
		return err
	}
	var repeats int
	err := in.conn.QueryRow(ctx, sql, in.serving == Postgres, in.refusable, in.unnamed).Scan(&repeats)
	b.Repeats += repeats
	return err
}
