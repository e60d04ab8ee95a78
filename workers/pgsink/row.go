package pgsink

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5"
	"google.golang.org/protobuf/encoding/protojson"

	"github.com/ballastdb/ballast/archive/oldhistory"
	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// This file turns rows of entries back into entries. A row is read as JSON, so that one query
// serves every version of the tables, and the rows that were moved aside.

// rowObject has the columns of the row e, and what other tables add to them. A hold's expiry is its
// last one. The difference of two times that are both cut to microseconds is exact.
const rowObject = `jsonb_strip_nulls(to_jsonb(e) || jsonb_build_object(
	'schema_version', VERSION,
	'scale', (SELECT scale FROM %s.ledgers WHERE name = e.ledger),
	'hold', (
		SELECT jsonb_build_object('in_parts', h.in_parts, 'ended', h.state <> 'open' AND h.last_sequence = e.sequence,
			'expires_ns', e.log_time_ns + ((extract(epoch FROM h.expires) - extract(epoch FROM e.log_time)) * 1000000000)::bigint)
		FROM %s.holds h
		WHERE e.hold_id IS NOT NULL AND h.account = coalesce(e.debit_account, e.credit_account) AND h.id = e.hold_id
			AND h.created_sequence <= e.sequence
		ORDER BY h.created_sequence DESC LIMIT 1)))`

func (t *Tables) rowObject() string {
	return strings.Replace(rowObject, "VERSION", strconv.Itoa(t.version), 1)
}

// selectEntries returns the query for the entries that meet a condition, in order.
func (t *Tables) selectEntries(condition string) string {
	return "SELECT " + t.rowObject() + " FROM %s.entries e WHERE " + condition + " ORDER BY sequence"
}

// read runs a query for row objects. If the session is in a transaction, the query is a part of it.
func (t *Tables) read(ctx context.Context, query string, args ...any) ([]oldhistory.Step, error) {
	rows, _ := t.d.conn.Query(ctx, t.d.in(query), append([]any{pgx.QueryExecModeExec}, args...)...) // rows has the error
	return pgx.CollectRows(rows, func(found pgx.CollectableRow) (oldhistory.Step, error) {
		var r storedRow
		if err := found.Scan(&r); err != nil {
			return oldhistory.Step{}, err
		}
		e, err := r.entry()
		if err != nil {
			return oldhistory.Step{}, fmt.Errorf("the row of entry %d cannot be read: %w", r.Sequence, err)
		}
		return oldhistory.Step{Entry: e, Partial: r.isPartial(e)}, nil
	})
}

// storedRow is a rowObject.
type storedRow struct {
	SchemaVersion    int             `json:"schema_version"`
	Scale            uint32          `json:"scale"`
	Sequence         uint64          `json:"sequence"`
	LogTime          int64           `json:"log_time_ns"`
	EventTime        int64           `json:"event_time_ns"`
	DueTime          int64           `json:"due_time_ns"`
	Kind             string          `json:"kind"`
	Ledger           string          `json:"ledger"`
	DebitAccount     string          `json:"debit_account"`
	CreditAccount    string          `json:"credit_account"`
	Amount           json.Number     `json:"amount"`
	DebitPosted      json.Number     `json:"debit_posted"`
	CreditPosted     json.Number     `json:"credit_posted"`
	OperationID      string          `json:"operation_id"`
	Code             uint32          `json:"code"`
	Reference        string          `json:"reference"`
	HoldID           string          `json:"hold_id"`
	HoldRemaining    json.Number     `json:"hold_remaining"`
	HoldReleased     json.Number     `json:"hold_released"`
	Asked            json.Number     `json:"asked"`
	ReversedSequence uint64          `json:"reversed_sequence"`
	Details          json.RawMessage `json:"details"`
	Caller           string          `json:"caller"`
	GroupPlace       string          `json:"group_place"`
	Uncharged        json.Number     `json:"uncharged"`
	Hold             struct {
		InParts bool  `json:"in_parts"`
		Ended   bool  `json:"ended"`
		Expires int64 `json:"expires_ns"`
	} `json:"hold"`
}

// entry is the reverse of newRows.entry, except for what only reports need.
func (r *storedRow) entry() (e *ballastv1.Entry, err error) {
	e = &ballastv1.Entry{}
	if len(r.Details) > 0 {
		if err := protojson.Unmarshal(r.Details, e); err != nil {
			return nil, fmt.Errorf("%w: %w", opinfo.ErrNewerKind, err)
		}
	}
	units := func(decimal json.Number) int64 {
		n, invalid := amount.Parse(cmp.Or(decimal.String(), "0"), r.Scale)
		err = errors.Join(err, invalid)
		return n
	}
	kind, known := ballastv1.EntryKind_value["ENTRY_KIND_"+strings.ToUpper(r.Kind)]
	if !known { // an old sink wrote the number of a kind that it did not know
		number, invalid := strconv.ParseInt(r.Kind, 10, 32)
		if invalid != nil {
			return nil, opinfo.ErrNewerKind
		}
		kind = int32(number)
	}
	e.Sequence, e.Kind, e.OperationId = r.Sequence, ballastv1.EntryKind(kind), r.OperationID
	e.LogTime, e.EventTime, e.DueTime = r.LogTime, r.EventTime, r.DueTime
	e.Ledger, e.Scale, e.DebitAccount, e.CreditAccount = r.Ledger, r.Scale, r.DebitAccount, r.CreditAccount
	e.Amount, e.DebitPosted, e.CreditPosted, e.Asked = units(r.Amount), units(r.DebitPosted), units(r.CreditPosted), units(r.Asked)
	e.Code, e.Reference, e.Caller, e.ReversedSequence = r.Code, r.Reference, r.Caller, r.ReversedSequence
	if r.HoldID != "" {
		e.Hold = &ballastv1.HoldChange{
			Id: r.HoldID, Remaining: units(r.HoldRemaining), Released: units(r.HoldReleased),
			Expires: r.Hold.Expires, InParts: r.Hold.InParts, Ended: r.Hold.Ended,
		}
	}
	if r.GroupPlace != "" {
		e.GroupPlace = new(ballastv1.GroupPlace(ballastv1.GroupPlace_value["GROUP_PLACE_"+strings.ToUpper(r.GroupPlace)]))
	}
	if r.Uncharged != "" {
		e.Uncharged = new(units(r.Uncharged))
	}
	return e, err
}

// isPartial reports whether an older sink may have left something out that matters. Tables before
// version 6 show no groups. Versions 6 and 7 have all of a plain credit, debit or transfer.
// Version 8 has all of cluster version 13, and the raise to 14 waits until its sinks are upgraded.
func (r *storedRow) isPartial(e *ballastv1.Entry) bool {
	switch e.GetKind() {
	case ballastv1.EntryKind_ENTRY_KIND_CREDIT, ballastv1.EntryKind_ENTRY_KIND_DEBIT, ballastv1.EntryKind_ENTRY_KIND_TRANSFER:
		if !e.GetOverrun() {
			return r.SchemaVersion < codePass.version
		}
	}
	return r.SchemaVersion < suspensionPass.version
}
