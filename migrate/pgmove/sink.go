package pgmove

import (
	"cmp"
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
	SELECT 'open top-up', account, id::text, amount, 'the card may have been charged' FROM %[1]s.top_ups WHERE state = 'open'
	UNION ALL SELECT 'hold', account, id, remaining, 'not set aside in the table' FROM %[1]s.holds WHERE state = 'open'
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

// list adds the rows that were not booked, and the ledger's terms if they are asked for.
func (m *Move) list(ctx context.Context, b *Booked, terms bool) error {
	collect := func(query string, args ...any) error {
		rows, _ := m.conn.Query(ctx, query, args...) // rows has the error
		found, err := pgx.CollectRows(rows, pgx.RowToStructByPos[Left])
		b.Left = append(b.Left, found...)
		return err
	}
	b.Ledger, b.Left = m.ledger, []Left{}
	err := collect("SELECT 'unbooked ' || kind, account, id, amount::text, why FROM ballast_move.unbooked ORDER BY entry")
	if b.Unbooked = len(b.Left); err == nil && terms {
		var query string
		if query, err = m.leftQuery(ctx); err == nil {
			err = collect(query, m.ledger)
		}
	}
	if err != nil {
		return fmt.Errorf("the step itself has succeeded, but what the table has not taken cannot be listed: %w", err)
	}
	return nil
}
