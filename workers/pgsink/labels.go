package pgsink

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Entries have no values of labels, so the sink reads the accounts whose labels have changed. The
// read is linearizable, and is made while the transaction holds the lock on the position. So reads
// are written in the order in which they were made, also by two sinks behind a pooler.
//
// A read may be ahead of the position. If a restore drops what lies between them, the feed goes on,
// and no entry says that the labels are wrong. So such a row keeps the account's newest entry in
// labels_sequence, and is read again whenever the sink has caught up. That ends when the position
// has passed that entry, and the labels are still the same.

// accountsPerRead is the most that one call may read.
const accountsPerRead = 1000

// errLabelsUnread means that the cluster did not answer, or answered from another history.
var errLabelsUnread = errors.New("the labels of accounts cannot be read from the cluster")

// noteLabels notes an account whose labels the entry changes.
func (b *batch) noteLabels(e *ballastv1.Entry) {
	if e.GetLabelKeys() != nil {
		b.relabeled[e.GetCreditAccount()] = e.GetSequence()
	}
}

// updateLabels gives the batch's accounts their current labels.
func (d *database) updateLabels(ctx context.Context, tx pgx.Tx, b *batch) error {
	for ids := range slices.Chunk(slices.Collect(maps.Keys(b.relabeled)), accountsPerRead) {
		accounts, err := d.accounts(ctx, ids)
		if err != nil {
			return fmt.Errorf("%w: %w", errLabelsUnread, err)
		}
		accounts = slices.DeleteFunc(accounts, func(a *ballastv1.Account) bool { return a.GetLastSequence() < b.relabeled[a.GetId()] })
		if len(accounts) != len(ids) {
			return fmt.Errorf("%w: it lacks entries that the feed has sent, as after a restore", errLabelsUnread)
		}
		labels, newest := make([]string, len(ids)), make([]int64, len(ids))
		for i, a := range accounts {
			ids[i] = a.GetId()
			labels[i] = "{}"
			newest[i] = bigint(a.GetLastSequence())
			if len(a.GetLabels()) > 0 {
				object, _ := json.Marshal(a.GetLabels()) // texts always encode
				labels[i] = string(object)
			}
			d.labelsAhead = d.labelsAhead || a.GetLastSequence() > b.to.Sequence
		}
		isRecheck := b.entries.isEmpty()
		_, err = tx.Exec(ctx, d.in(`
			UPDATE %s.accounts a SET labels = u.labels::jsonb, labels_sequence = CASE
				WHEN u.newest <= $4 OR $5 AND a.labels_sequence <= $4 AND a.labels = u.labels::jsonb THEN NULL ELSE u.newest END
			FROM unnest($1::text[], $2::text[], $3::bigint[]) AS u (id, labels, newest)
			WHERE a.id = u.id`), ids, labels, newest, bigint(b.to.Sequence), isRecheck)
		if err != nil {
			return err
		}
	}
	return nil
}

// recheckLabels reads the labels again that were ahead of the position.
func (s *sink) recheckLabels(ctx context.Context, d *database) error {
	if !d.labelsAhead || d.accounts == nil {
		return nil
	}
	d.labelsAhead = false
	for after := ""; ; {
		ids, err := d.accountsAhead(ctx, after, s.config.Timeout)
		if err != nil || len(ids) == 0 {
			return err
		}
		b := newBatch(d.at)
		for _, id := range ids {
			b.relabeled[id], after = 0, id
		}
		if err := s.commit(ctx, d, b); err != nil {
			return err
		}
	}
}

// accountsAhead returns the next ids of accounts that have a labels_sequence.
func (d *database) accountsAhead(ctx context.Context, after string, timeout time.Duration) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	rows, _ := d.conn.Query(ctx, d.in("SELECT id FROM %s.accounts WHERE labels_sequence IS NOT NULL AND id > $1 ORDER BY id LIMIT $2"),
		pgx.QueryExecModeExec, after, accountsPerRead) // rows has the error
	return pgx.CollectRows(rows, pgx.RowTo[string])
}
