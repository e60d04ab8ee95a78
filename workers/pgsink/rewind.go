package pgsink

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// A restore may leave the tables ahead of the cluster. One transaction then moves the entries after
// the last shared one aside, and computes the rows that they touched again from the entries that
// stay. It needs no old entry of the cluster, so a retention does not matter.
//
// A sink never does this. If it were aimed at a drill by mistake, it would rewind production's
// books.

// createAbandoned is no part of a schema version, because sinks do not use this table.
const createAbandoned = `
	CREATE TABLE IF NOT EXISTS %s.abandoned_entries (
		history  text        NOT NULL, -- the history that has replaced them
		moved    timestamptz NOT NULL,
		sequence bigint      NOT NULL,
		entry    jsonb       NOT NULL, -- the columns of entries
		PRIMARY KEY (history, moved, sequence)
	)`

// isSetting selects the entries that change an account's terms.
const isSetting = `(details ?| ARRAY['limits', 'freeze', 'allowance'] OR
	kind IN ('account_created', 'account_closed', 'low_balance_set', 'velocity_set', 'code_caps_set'))`

// Rewind takes the tables back to an entry that the cluster has too, and gives them to that
// cluster. The caller must have called Lock, and must have applied the later entries.
func (t *Tables) Rewind(ctx context.Context, cluster *client.Client, clusterID string, to uint64) error {
	s := t.sinkOf(cluster)
	at, err := s.positionAt(ctx, to)
	if err != nil {
		return err
	}
	if err := t.migrate(ctx, s, to); err != nil {
		return err
	}
	err = pgx.BeginFunc(ctx, t.d.conn, func(tx pgx.Tx) error {
		if err := t.unchanged(ctx); err != nil {
			return err
		}
		r := &rewind{Tables: t, tx: tx, to: bigint(to), batch: newBatch(at)}
		return r.run(ctx, cluster, clusterID)
	})
	if err != nil {
		return explainChange(err)
	}
	t.d.at, t.Cluster = at, clusterID
	return nil
}

// CatchUp writes what the cluster has after Rewind, so that the tables need not wait for a sink.
func (t *Tables) CatchUp(ctx context.Context, cluster *client.Client) (err error) {
	s := t.sinkOf(cluster)
	s.config.Once = true
	if s.config.Since, err = cluster.CommittedIndex(ctx); err != nil {
		return err
	}
	t.d.accounts, t.d.labelsAhead = s.config.Accounts, true
	if err := s.follow(ctx, t.d); !errors.Is(err, errMoved) { // behind a pooler, a sink may have taken over
		return err
	}
	return nil
}

func (t *Tables) sinkOf(cluster *client.Client) *sink {
	const heartbeat = 200 * time.Millisecond
	s := &sink{config: t.config, feed: clientFeed{cluster, heartbeat}}
	s.config.readFrom(cluster)
	return s
}

// positionAt returns the position after an entry, with its link. A feed begins by sending it.
func (s *sink) positionAt(ctx context.Context, sequence uint64) (client.Position, error) {
	for part, err := range s.feed.Watch(ctx, client.Position{Sequence: sequence}) {
		if err == nil && part.GetSequence() != sequence {
			err = fmt.Errorf("the feed has begun after entry %d instead of %d", part.GetSequence(), sequence)
		}
		return client.PositionOf(part), err
	}
	return client.Position{}, ctx.Err()
}

// migrate brings older tables to the present version. Only the rows up to an entry are completed,
// because the cluster has other entries under the later numbers.
func (t *Tables) migrate(ctx context.Context, s *sink, until uint64) error {
	d, c := *t.d, t.config
	c.ClusterID = t.Cluster
	if err := pgx.BeginFunc(ctx, d.conn, func(tx pgx.Tx) error { return d.checkAndReadPosition(ctx, tx, &c) }); err != nil {
		return err
	}
	d.at = client.Position{Sequence: until}
	return s.completePasses(ctx, &d)
}

// rewind is the transaction of Rewind. Its batch collects the rows that are computed again.
type rewind struct {
	*Tables
	tx    pgx.Tx
	to    int64
	batch *batch
}

func (r *rewind) run(ctx context.Context, cluster *client.Client, clusterID string) error {
	abandoned, err := r.entries(ctx, "sequence > $1", r.to)
	if err != nil {
		return err
	}
	resettled, err := r.moveAside(ctx)
	if err != nil {
		return err
	}
	if err := r.holds(ctx, cluster, abandoned); err != nil {
		return err
	}
	if err := r.topUps(ctx); err != nil {
		return err
	}
	if err := r.grants(ctx); err != nil {
		return err
	}
	if err := r.accounts(ctx, abandoned, resettled); err != nil {
		return err
	}
	d := r.d
	err = runSteps(ctx, r.tx, r.batch, d.updateBalances, d.updateSettings, d.insertTopUps, d.insertGrants, d.updateGrants, d.sendStatements)
	if err != nil {
		return err
	}
	var update strings.Builder
	update.WriteString("UPDATE %s.position SET cluster_id = $1::text::uuid, sequence = $2, link = $3, " +
		"log_time_ns = (SELECT log_time_ns FROM %s.entries WHERE sequence = $2)")
	for _, p := range passes {
		update.WriteString(", " + p.column + " = NULL")
	}
	_, err = r.tx.Exec(ctx, d.in(update.String()), clusterID, r.to, int64(r.batch.to.Link)) // bit for bit
	return err
}

// exec runs statements that have the same arguments.
func (r *rewind) exec(ctx context.Context, args []any, statements ...string) error {
	for _, statement := range statements {
		if _, err := r.tx.Exec(ctx, r.d.in(statement), args...); err != nil {
			return err
		}
	}
	return nil
}

func (r *rewind) entries(ctx context.Context, condition string, args ...any) ([]*ballastv1.Entry, error) {
	steps, err := r.read(ctx, r.selectEntries(condition), args...)
	entries := make([]*ballastv1.Entry, len(steps))
	for i, step := range steps {
		entries[i] = step.Entry
	}
	return entries, err
}

// moveAside moves the later entries, and returns the accounts whose terms they have changed. Their
// labels are emptied, and read from the cluster again.
func (r *rewind) moveAside(ctx context.Context) (resettled []string, _ error) {
	const query = "SELECT ARRAY(SELECT DISTINCT credit_account FROM %s.entries WHERE sequence > $1 AND " + isSetting + ")"
	if err := r.tx.QueryRow(ctx, r.d.in(query), r.to).Scan(&resettled); err != nil {
		return nil, err
	}
	if err := r.exec(ctx, nil, createAbandoned, "DELETE FROM %s.codes"); err != nil { // a sink asks for the names again
		return nil, err
	}
	err := r.exec(ctx, []any{r.to, r.history},
		"INSERT INTO %s.abandoned_entries SELECT $2, now(), sequence, "+r.rowObject()+" FROM %s.entries e WHERE sequence > $1")
	if err != nil {
		return nil, err
	}
	return resettled, r.exec(ctx, []any{r.to},
		`UPDATE %s.accounts SET labels = '{}', labels_sequence = 0
			WHERE id IN (SELECT credit_account FROM %s.entries WHERE sequence > $1 AND details ? 'label_keys') OR labels_sequence > $1`,
		"DELETE FROM %s.grant_parts WHERE sequence > $1",
		"DELETE FROM %s.entries WHERE sequence > $1")
}

// holds deletes the later holds, and opens those again that later entries have changed.
func (r *rewind) holds(ctx context.Context, cluster *client.Client, abandoned []*ballastv1.Entry) error {
	err := r.exec(ctx, []any{r.to}, "DELETE FROM %s.holds WHERE created_sequence > $1", `
		UPDATE %s.holds h SET state = 'open', (captured, remaining, last_sequence) = (
			SELECT sum(e.amount), (array_agg(e.hold_remaining ORDER BY e.sequence DESC))[1], max(e.sequence) FROM %s.entries e
			WHERE h.account IN (e.debit_account, e.credit_account) AND e.sequence >= h.created_sequence AND e.hold_id = h.id)
		WHERE last_sequence > $1`)
	if err != nil {
		return err
	}
	var extended []string
	for _, e := range abandoned {
		if e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_HOLD_EXTENDED {
			extended = append(extended, e.GetHold().GetId())
		}
	}
	var newest []int64
	const query = "SELECT ARRAY(SELECT last_sequence FROM %s.holds WHERE state = 'open' AND id = ANY ($1))"
	if err := r.tx.QueryRow(ctx, r.d.in(query), extended).Scan(&newest); err != nil {
		return err
	}
	for _, sequence := range newest { // only the cluster has the earlier expiry
		e, err := cluster.Entry(ctx, uint64(sequence))
		if errors.Is(err, client.ErrExpired) { // the hold's next entry corrects it
			continue
		} else if err != nil {
			return err
		}
		r.batch.queue("UPDATE %s.holds SET expires = $2 WHERE id = $1 AND state = 'open'", e.GetHold().GetId(), instant(e.GetHold().GetExpires()))
	}
	return nil
}

// deleteChanged deletes the rows of top_ups or grants that later entries have made or changed. It
// returns the first entries and the accounts of those that existed before.
func (r *rewind) deleteChanged(ctx context.Context, table string) (first []int64, accounts []string, _ error) {
	err := r.tx.QueryRow(ctx, r.d.in(`
		WITH gone AS (DELETE FROM %s.`+table+` WHERE last_sequence > $1 RETURNING created_sequence, account)
		SELECT array_agg(created_sequence), array_agg(account) FROM gone WHERE created_sequence <= $1`), r.to).Scan(&first, &accounts)
	return first, accounts, err
}

// topUps computes top-ups again. An account has one open top-up at a time, so all later entries
// about a top-up of that account are about this one.
func (r *rewind) topUps(ctx context.Context) error {
	first, accounts, err := r.deleteChanged(ctx, "top_ups")
	if err != nil {
		return err
	}
	entries, err := r.entries(ctx, `sequence IN (
		SELECT o.sequence FROM unnest($1::bigint[], $2::text[]) AS t (first, account)
		JOIN %s.entries o ON o.credit_account = t.account AND o.sequence >= t.first AND o.details ? 'top_up')`, first, accounts)
	for _, e := range entries {
		err = errors.Join(err, r.batch.topUp(e))
	}
	return err
}

// entriesOfGrants selects the entries that decide the rows of the grants $1, whose accounts are $2.
// Of the entries that only spend, hold or refund, the newest says all.
const entriesOfGrants = `sequence IN (
	SELECT o.sequence FROM (SELECT account, min(first) FROM unnest($1::bigint[], $2::text[]) AS g (first, account) GROUP BY 1) a
	JOIN %s.entries o ON a.account IN (o.debit_account, o.credit_account) AND o.sequence >= a.min
	WHERE (o.details #>> '{grant,first_sequence}')::bigint IN (SELECT unnest($1::bigint[]))
	UNION SELECT sequence FROM %s.grant_parts WHERE grant_sequence = ANY ($1) AND effect IN ('carried', 'charged_back', 'restored')
	UNION SELECT max(sequence) FROM %s.grant_parts WHERE grant_sequence = ANY ($1) GROUP BY grant_sequence)`

// grants computes grants again.
func (r *rewind) grants(ctx context.Context) error {
	first, accounts, err := r.deleteChanged(ctx, "grants")
	if err != nil {
		return err
	}
	entries, err := r.entries(ctx, entriesOfGrants, first, accounts)
	deleted := map[uint64]bool{}
	for _, sequence := range first {
		deleted[uint64(sequence)] = true
	}
	for _, e := range entries {
		e.Parts = slices.DeleteFunc(e.Parts, func(part *ballastv1.GrantPart) bool { return !deleted[part.GetFirstSequence()] })
		if !deleted[e.GetGrant().GetFirstSequence()] {
			e.Grant = nil
		}
		r.batch.applyToGrants(e)
	}
	return err
}

// entriesOfAccounts selects the newest entries of the accounts $1, those of the spenders $2 whose
// roots are $3, and all settings of the accounts $4.
const entriesOfAccounts = `sequence IN (
	SELECT greatest(
		(SELECT max(sequence) FROM %s.entries WHERE debit_account = a.id), (SELECT max(sequence) FROM %s.entries WHERE credit_account = a.id))
	FROM unnest($1::text[]) AS a (id)
	UNION SELECT greatest(
		(SELECT max(sequence) FROM %s.entries WHERE debit_account = s.root AND sequence > a.opened_sequence AND s.id = ANY (spenders)),
		(SELECT max(sequence) FROM %s.entries WHERE credit_account = s.root AND sequence > a.opened_sequence AND s.id = ANY (spenders)))
	FROM unnest($2::text[], $3::text[]) AS s (id, root) JOIN %s.accounts a ON a.id = s.id
	UNION SELECT sequence FROM %s.entries WHERE credit_account = ANY ($4::text[]) AND ` + isSetting + `)`

// accounts deletes the later accounts and ledgers, and computes the changed accounts again. It
// comes last, because the other tables refer to accounts.
func (r *rewind) accounts(ctx context.Context, abandoned []*ballastv1.Entry, resettled []string) error {
	changed, err := r.resetAccounts(ctx, resettled)
	if err != nil {
		return err
	}
	var spenders, roots []string
	seen := map[string]bool{}
	for _, e := range abandoned {
		for _, spender := range e.GetSpenders() {
			if !seen[spender] {
				seen[spender] = true
				spenders, roots = append(spenders, spender), append(roots, e.GetPayer())
			}
		}
	}
	entries, err := r.entries(ctx, entriesOfAccounts, changed, spenders, roots, resettled)
	for _, e := range entries {
		r.batch.post(e)
		r.batch.setTerms(e)
	}
	r.batch.accounts = nil // the other sides of those entries may have newer ones
	for _, id := range changed {
		if c := r.batch.byID[id]; c != nil {
			r.batch.accounts = append(r.batch.accounts, c)
		}
	}
	return err
}

// resetAccounts takes the changed accounts back to their opening, except for what they hold, and
// returns them. Only the accounts in resettled lose their terms. x - x is a zero with x's scale.
func (r *rewind) resetAccounts(ctx context.Context, resettled []string) (changed []string, _ error) {
	err := r.exec(ctx, []any{resettled},
		"DELETE FROM %s.allowances WHERE account = ANY ($1)",
		"DELETE FROM %s.calendar_caps WHERE account = ANY ($1)",
		"DELETE FROM %s.code_caps WHERE account = ANY ($1)",
		`UPDATE %s.accounts SET floor = floor - floor, ceiling = NULL, debt_limit = NULL, low_balance = NULL,
			frozen = false, frozen_credits = false, suspended = false, closed = false WHERE id = ANY ($1)`)
	if err != nil {
		return nil, err
	}
	err = r.exec(ctx, []any{r.to},
		"DELETE FROM %s.accounts WHERE opened_sequence > $1",
		"DELETE FROM %s.ledgers WHERE created_sequence > $1",
		"UPDATE %s.accounts SET held = held - held WHERE last_sequence > $1",
		`UPDATE %s.accounts a SET held = h.sum FROM (SELECT account, sum(remaining) FROM %s.holds WHERE state = 'open' GROUP BY 1) h
			WHERE a.id = h.account AND a.last_sequence > $1`)
	if err != nil {
		return nil, err
	}
	err = r.tx.QueryRow(ctx, r.d.in(`
		WITH reset AS (
			UPDATE %s.accounts SET posted = posted - posted, restricted = NULL, last_sequence = opened_sequence WHERE last_sequence > $1
			RETURNING id)
		SELECT array_agg(id) FROM reset`), r.to).Scan(&changed)
	return changed, err
}
