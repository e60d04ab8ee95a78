package pgsink

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"

	"github.com/hashicorp/go-hclog"
	"github.com/jackc/pgx/v5"

	"github.com/ballastdb/ballast/archive/oldhistory"
	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/postgres"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Tables are a sink's tables as an operator's command sees them after a restore. They may have
// entries that the restored cluster lacks. Only Rewind and CatchUp write.
type Tables struct {
	// Cluster is the id of the cluster that they belong to, or empty if nothing was written yet.
	Cluster string
	// LogTime is that of their newest entry, in Unix nanoseconds.
	LogTime int64

	d      *database
	config Config
	// history is the name of the restored cluster's history.
	history string
	// version is the newest schema version whose columns all rows have.
	version int
	// place tells their server and database from others, whatever the connection string is.
	place string
}

// OpenTables reads the position of tables of any version. It uses Connect, Schema and Timeout of c.
// history names the history that the restored cluster writes. Call Close at the end.
func OpenTables(ctx context.Context, c Config, history string) (*Tables, error) {
	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	conn, err := c.Env.ConnectWriter(ctx, c.Connect)
	if err != nil {
		return nil, err
	}
	c.Logger = hclog.NewNullLogger()
	t := &Tables{d: &database{conn: conn, schema: c.Schema}, config: c.withDefaults(), history: history}
	if err := t.readPosition(ctx); err != nil {
		return nil, errors.Join(err, t.Close())
	}
	return t, nil
}

func (t *Tables) readPosition(ctx context.Context) error {
	var sequence int64
	var pending []string
	const query = `SELECT schema_version, cluster_id::text, sequence, log_time_ns,
		extract(epoch FROM pg_postmaster_start_time()) || ' ' || current_database(),
		ARRAY(SELECT key FROM jsonb_each(jsonb_strip_nulls(to_jsonb(p)))) FROM %s.position p`
	err := t.d.conn.QueryRow(ctx, t.d.in(query), pgx.QueryExecModeExec).Scan(&t.version, &t.Cluster, &sequence, &t.LogTime, &t.place, &pending)
	switch {
	case errors.Is(err, pgx.ErrNoRows):
		return nil
	case isCode(err, undefinedTable, undefinedSchema):
		return fmt.Errorf("%w in schema %s", ErrNoSchema, t.d.schema)
	case err != nil:
		return err
	case t.version < oldestSchemaVersion || t.version > SchemaVersion:
		return fmt.Errorf("%w: schema %s has version %d, and this program reads %d to %d",
			ErrOtherVersion, t.d.schema, t.version, oldestSchemaVersion, SchemaVersion)
	}
	t.d.at = client.Position{Sequence: uint64(sequence)}
	t.version = min(t.version, versionBefore(pending))
	return nil
}

// Same reports whether other is a second session with the same tables, unless they are empty.
func (t *Tables) Same(other *Tables) bool {
	return t.place != "" && t.place == other.place && t.d.schema == other.d.schema
}

// Close ends the session, and with it the lock.
func (t *Tables) Close() error { return t.d.close(t.config.Timeout) }

// String returns the name under which a sink of these tables reports.
func (t *Tables) String() string {
	server := t.d.conn.Config()
	return "the tables " + cmp.Or(server.Database, server.User) + "." + t.d.schema
}

// Last returns the number of the newest entry that the tables had when they were opened.
func (t *Tables) Last() uint64 { return t.d.at.Sequence }

// Entry returns an entry up to Last.
func (t *Tables) Entry(ctx context.Context, sequence uint64) (*ballastv1.Entry, error) {
	steps, err := t.between(ctx, sequence-1, sequence)
	if err != nil {
		return nil, err
	}
	return steps[0].Entry, nil
}

// Rest returns the entries after one and up to Last, and the labels of the accounts that they
// relabel.
func (t *Tables) Rest(ctx context.Context, after uint64) (*oldhistory.Rest, error) {
	steps, err := t.between(ctx, after, t.Last())
	if err != nil {
		return nil, err
	}
	rest := &oldhistory.Rest{Steps: steps, Labels: map[string]map[string]string{}}
	var relabeled []string
	for _, step := range steps {
		if step.Entry.GetLabelKeys() != nil {
			relabeled = append(relabeled, step.Entry.GetCreditAccount())
		}
	}
	rows, _ := t.d.conn.Query(ctx, t.d.in("SELECT id, to_jsonb(a) -> 'labels' FROM %s.accounts a WHERE id = ANY ($1::text[])"),
		pgx.QueryExecModeExec, relabeled) // rows has the error
	defer rows.Close()
	for rows.Next() {
		var id string
		var labels map[string]string
		if err := rows.Scan(&id, &labels); err != nil {
			return nil, err
		}
		rest.Labels[id] = labels
	}
	return rest, rows.Err()
}

// between returns the entries after one and up to another.
func (t *Tables) between(ctx context.Context, after, until uint64) ([]oldhistory.Step, error) {
	steps, err := t.read(ctx, t.selectEntries("sequence > $1 AND sequence <= $2"), bigint(after), bigint(until))
	if err == nil && uint64(len(steps)) != until-after {
		err = fmt.Errorf("%w: they lack some of the entries from %d to %d", ErrRows, after+1, until)
	}
	return steps, err
}

// Abandoned returns the entries that the last Rewind for this history has moved aside.
func (t *Tables) Abandoned(ctx context.Context) (*oldhistory.Rest, error) {
	steps, err := t.read(ctx, `SELECT entry FROM %s.abandoned_entries
		WHERE history = $1 AND moved = (SELECT max(moved) FROM %s.abandoned_entries WHERE history = $1) ORDER BY sequence`, t.history)
	if isCode(err, undefinedTable) {
		err = nil
	}
	return &oldhistory.Rest{Steps: steps}, err
}

// Unsettled returns the entries that any Rewind has moved aside, except those given to Settle.
func (t *Tables) Unsettled(ctx context.Context) ([]oldhistory.Step, error) {
	steps, err := t.read(ctx, "SELECT entry FROM %s.abandoned_entries WHERE entry -> 'settled' IS NULL ORDER BY moved, sequence")
	if isCode(err, undefinedTable) {
		err = nil
	}
	return steps, err
}

// Settle marks the entries that the last Rewind has moved aside as needing no person, except the
// open ones. So a later restore does not name a mistake that was left out on purpose.
func (t *Tables) Settle(ctx context.Context, open []uint64) error {
	numbers := []int64{}
	for _, sequence := range open {
		numbers = append(numbers, bigint(sequence))
	}
	_, err := t.d.conn.Exec(ctx, t.d.in(`UPDATE %s.abandoned_entries SET entry = entry || '{"settled": true}'
		WHERE history = $1 AND moved = (SELECT max(moved) FROM %s.abandoned_entries WHERE history = $1) AND sequence <> ALL ($2::bigint[])`),
		pgx.QueryExecModeExec, t.history, numbers)
	return err
}

// Lock keeps sinks from writing until Close. It returns ErrOtherSink if a sink has the tables, or
// has written since they were opened. Behind a pooler, Rewind notices a sink's writes instead.
// waits is called if it must wait for the lock.
func (t *Tables) Lock(ctx context.Context, waits func()) (err error) {
	t.config.Standby = func(bool) { waits() }
	ctx, cancel := context.WithTimeout(ctx, t.config.Timeout)
	defer cancel()
	if t.d.pooled, err = postgres.Pooled(ctx, t.d.conn); err == nil && !t.d.pooled {
		err = t.d.lock(ctx, &t.config, rand.Int64()) // the id is no secret
	}
	if err == nil {
		err = t.unchanged(ctx)
	}
	return explainChange(err)
}

// explainChange says why the tables could not be locked or rewound.
func explainChange(err error) error {
	switch {
	case errors.Is(err, ErrOtherSink), errors.Is(err, errMoved):
		return ErrOtherSink
	case isCode(err, notPermitted):
		return fmt.Errorf("%w: connect as the owner of the tables", err)
	}
	return err
}

// unchanged returns errMoved unless the tables end with the entry that they ended with when they
// were opened. Its number does not show that, because another run may have rewound them and written
// as many entries again. In a transaction, the position then stays locked.
func (t *Tables) unchanged(ctx context.Context) error {
	const query = "SELECT sequence FROM %s.position WHERE log_time_ns = $1 FOR UPDATE"
	err := t.d.unmoved(t.d.conn.QueryRow(ctx, t.d.in(query), pgx.QueryExecModeExec, t.LogTime))
	if errors.Is(err, pgx.ErrNoRows) {
		return errMoved
	}
	return err
}
