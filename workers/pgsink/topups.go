package pgsink

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/exporter"
)

// topUpChange is what a batch changes in a top-up. Fields that are nil or empty stay as they are.
type topUpChange struct {
	id             pgtype.UUID
	account, state string
	amount, price  decimal
	currency       string
	lease          uint32
	unknown        bool
	reference      string
	created        uint64 // sequence; 0: before the batch
	made           time.Time
	ended          *time.Time
	last           uint64
}

// topUpStates has the state of a top-up after each kind of entry. After all other kinds, it is
// open.
var topUpStates = map[ballastv1.EntryKind]string{
	ballastv1.EntryKind_ENTRY_KIND_TOP_UP_SUCCEEDED: "succeeded",
	ballastv1.EntryKind_ENTRY_KIND_TOP_UP_DECLINED:  "declined",
	ballastv1.EntryKind_ENTRY_KIND_TOP_UP_CANCELLED: "cancelled",
}

// topUp applies what an entry says about a top-up.
func (b *batch) topUp(e *ballastv1.Entry) error {
	said, at := e.GetTopUp(), time.Unix(0, e.GetLogTime()).UTC()
	t := b.byTopUp[said.GetId()]
	if t == nil {
		t = &topUpChange{account: e.GetCreditAccount(), state: "open", amount: numeric(said.GetAmount(), e.GetScale())}
		t.price, t.currency = topUpPrice(e), said.GetCurrency()
		if err := t.id.Scan(said.GetId()); err != nil {
			return fmt.Errorf("entry %d: the id of the top-up is not valid: %w", e.GetSequence(), err)
		}
		b.byTopUp[said.GetId()] = t
		b.topUps = append(b.topUps, t)
	}
	switch kind := e.GetKind(); kind {
	case ballastv1.EntryKind_ENTRY_KIND_TOP_UP_OPENED:
		t.created, t.made = e.GetSequence(), at
	case ballastv1.EntryKind_ENTRY_KIND_TOP_UP_UNKNOWN:
		t.unknown = true
	default:
		if state, ended := topUpStates[kind]; ended {
			t.state, t.ended = state, &at
			t.reference = cmp.Or(e.GetReference(), t.reference)
		}
	}
	t.lease, t.last = said.GetLease(), e.GetSequence()
	return nil
}

func topUpPrice(e *ballastv1.Entry) decimal {
	t := e.GetTopUp()
	return moneyOrNull(t.GetPrice() != 0, t.GetPrice(), t.GetCurrency(), e.GetScale())
}

// completeTopUp adds the price that an old sink left out of a top-up or a policy.
func (b *batch) completeTopUp(e *ballastv1.Entry) error {
	t, policy := e.GetTopUp(), e.GetTopUpPolicy()
	if t.GetPrice() == 0 && policy.GetPrice() == 0 {
		return nil
	}
	sequence := bigint(e.GetSequence())
	if e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_TOP_UP_OPENED {
		b.queue("UPDATE %s.top_ups SET price = $2, currency = $3 WHERE id = $1::text::uuid", t.GetId(), topUpPrice(e), orNull(t.GetCurrency()))
	}
	details, err := exporter.Details(e)
	b.queue("UPDATE %s.entries SET details = $2 WHERE sequence = $1", sequence, details)
	return err
}

func (d *database) insertTopUps(ctx context.Context, tx pgx.Tx, b *batch) error {
	var rows newRows
	for _, t := range b.topUps {
		if t.created != 0 {
			rows.text(t.id.String()).text(t.account).text(t.state).decimal(t.amount).integer(int64(t.lease)).boolean(t.unknown)
			rows.textOrNull(t.reference).time(t.made).timeOrNull(t.ended).integer(bigint(t.created)).integer(bigint(t.last))
			rows.decimal(t.price).textOrNull(t.currency)
			rows.end()
		}
	}
	return d.copyRows(ctx, tx, "top_ups", &rows,
		"id", "account", "state", "amount", "lease", "unknown",
		"reference", "created", "ended", "created_sequence", "last_sequence",
		"price", "currency")
}

// updateTopUps changes top-ups that existed before the batch.
func (d *database) updateTopUps(ctx context.Context, tx pgx.Tx, b *batch) error {
	var ids []pgtype.UUID
	var states []string
	var leases, last []int64
	var unknown []bool
	var references []string
	var ended []*time.Time
	for _, t := range b.topUps {
		if t.created == 0 {
			ids, states, leases, last = append(ids, t.id), append(states, t.state), append(leases, int64(t.lease)), append(last,
				int64(t.last))
			unknown, references, ended = append(unknown, t.unknown), append(references, t.reference), append(ended, t.ended)
		}
	}
	if len(ids) == 0 {
		return nil
	}
	tag, err := tx.Exec(ctx, d.in(`
		UPDATE %s.top_ups t SET
			state = u.state, lease = u.lease, unknown = t.unknown OR u.unknown, reference = coalesce(nullif(u.reference, ''), t.reference),
			ended = u.ended, last_sequence = u.last
		FROM unnest($1::uuid[], $2::text[], $3::bigint[], $4::bool[], $5::text[], $6::timestamptz[], $7::bigint[])
			AS u (id, state, lease, unknown, reference, ended, last)
		WHERE t.id = u.id AND t.state = 'open'`), ids, states, leases, unknown, references, ended, last)
	if err != nil {
		return err
	}
	return expected(tag.RowsAffected(), len(ids), "open top-ups")
}
