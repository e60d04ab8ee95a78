package pgmove

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// This file has what a way back reads from the tables of ballast sink postgres.

// sinkEntries selects what incoming.add needs, with amounts in minor units. A chargeback's
// payment takes the place of the reversed entry.
const sinkEntries = `SELECT sequence, kind, log_time_ns, operation_id, reference, coalesce(caller, ''), coalesce(debit_account, ''),
	coalesce(credit_account, ''), scale, (amount * 10::numeric ^ scale)::bigint, (uncharged * 10::numeric ^ scale)::bigint, spenders,
	coalesce((details->>'excess')::bigint, 0), coalesce((details->>'overrun')::boolean, false), (details->>'opening_balance')::boolean,
	(details->>'write_off')::boolean, coalesce(details->>'parent', ''), details->>'charged_hold', hold_id,
	coalesce((details#>>'{chargeback,payment_sequence}')::bigint, reversed_sequence, 0),
	coalesce(details#>>'{top_up,id}', ''), (details->>'pauses_top_ups')::boolean,
	coalesce((SELECT in_parts FROM %[1]s.holds h WHERE e.kind = 'hold_captured' AND e.uncharged IS NULL
		AND h.account = e.debit_account AND h.id = e.hold_id AND h.created_sequence < e.sequence
		ORDER BY h.created_sequence DESC LIMIT 1), false)
	FROM %[1]s.entries e JOIN %[1]s.ledgers l ON l.name = e.ledger
	WHERE e.ledger = $1 AND sequence > $2 AND sequence <= $3 ORDER BY sequence`

// sinkTables returns the source of the entries that the tables have now.
func (m *Move) sinkTables(b *Booked) source {
	read := func(ctx context.Context, take func(*ballastv1.Entry) error) (client.Position, error) {
		var newest, link, logTime int64
		err := m.conn.QueryRow(ctx, m.inSink("SELECT sequence, link, log_time_ns FROM %s.position")).Scan(&newest, &link, &logTime)
		if err != nil {
			return client.Position{}, fmt.Errorf("cannot read the sink's tables in the schema %s: %w", m.sink, err)
		}
		b.Time = new(time.Unix(0, logTime).UTC())
		for after := int64(m.position.Sequence); after < newest; after += rowsAtOnce {
			rows, _ := m.conn.Query(ctx, m.inSink(sinkEntries), m.ledger, after, min(after+rowsAtOnce, newest)) // rows has the error
			entries, err := pgx.CollectRows(rows, scanEntry)
			for i := 0; err == nil && i < len(entries); i++ {
				err = take(entries[i])
			}
			if err != nil {
				return client.Position{}, err
			}
		}
		if uint64(newest) < m.position.Sequence {
			return *m.position, nil
		}
		return client.Position{Sequence: uint64(newest), Link: uint64(link)}, nil
	}
	return source{read: read, entry: m.entryInSink}
}

func (m *Move) entryInSink(ctx context.Context, sequence uint64) (*ballastv1.Entry, error) {
	rows, _ := m.conn.Query(ctx, m.inSink(sinkEntries), m.ledger, int64(sequence)-1, int64(sequence)) // rows has the error
	e, err := pgx.CollectOneRow(rows, scanEntry)
	if errors.Is(err, pgx.ErrNoRows) {
		return nil, nil
	}
	return e, err
}

func scanEntry(row pgx.CollectableRow) (*ballastv1.Entry, error) {
	var kind string
	var hold *string
	var inParts bool
	e := &ballastv1.Entry{TopUp: &ballastv1.TopUpChange{}}
	err := row.Scan(&e.Sequence, &kind, &e.LogTime, &e.OperationId, &e.Reference, &e.Caller, &e.DebitAccount, &e.CreditAccount, &e.Scale,
		&e.Amount, &e.Uncharged, &e.Spenders, &e.Excess, &e.Overrun, &e.OpeningBalance, &e.WriteOff, &e.Parent, &e.ChargedHold, &hold,
		&e.ReversedSequence, &e.TopUp.Id, &e.PausesTopUps, &inParts)
	e.Kind = ballastv1.EntryKind(ballastv1.EntryKind_value["ENTRY_KIND_"+strings.ToUpper(kind)])
	if hold != nil {
		e.Hold = &ballastv1.HoldChange{Id: *hold, InParts: inParts}
	}
	return e, err
}
