// Package pgmove moves balances from a table in PostgreSQL to a ledger, and back. Each step is one
// command that can be repeated. docs/guides/postgres-move.md has the schema ballast_move, through
// which this package reads and writes the user's tables.
//
// Programs ask PostgreSQL which side serves. The answer, the fence and the bookings change in one
// transaction, so no process has to watch over a step. One side stops before the other begins, so
// a step that fails never leaves both serving.
package pgmove

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/postgres"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

const guide = "docs/guides/postgres-move.md"

// Side says who serves the balances. Programs read these texts.
type Side string

// The sides. Neither serves between the stop of one and the start of the other.
const (
	Postgres Side = "postgres"
	Ballast  Side = "ballast"
	Neither  Side = "neither"
)

// state is the row of ballast_move.state.
type state struct {
	ledger, sink string
	serving      Side
	// position is how far PostgreSQL has the ledger's entries, or nil before the first copy.
	position *client.Position
	// switchedAt is the time of the newest switch that PostgreSQL knows of.
	switchedAt time.Time
	// leftAt is the time up to which a way back overrules every switch, or nil once it is settled.
	leftAt *time.Time
}

// Move is an open connection to the database of a move. Only one exists at a time.
type Move struct {
	state
	conn, guard *pgx.Conn
	fences      []fence
	// timeout limits connecting, and each wait for progress.
	timeout time.Duration
}

// Open connects, and reads how far the move is.
func Open(ctx context.Context, connect string, timeout time.Duration) (_ *Move, err error) {
	m := &Move{timeout: timeout}
	defer func() {
		if err != nil {
			m.Close(ctx)
		}
	}()
	opening, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if m.guard, err = postgres.Connect(opening, connect); err != nil {
		return nil, err
	}
	if m.conn, err = postgres.ConnectWriter(opening, connect); err != nil {
		return nil, err
	}
	if err := m.excludeOthers(opening); err != nil {
		return nil, err
	}
	if err := m.readState(opening); err != nil {
		return nil, fmt.Errorf("cannot read ballast_move.state, which needs exactly one row. Run the SQL of %s first. "+
			"If you have finished the move, there is no way back: %w", guide, err)
	}
	return m, m.findFences(opening)
}

// Close ends the connections, and with them a transaction that a failed step has left open.
func (m *Move) Close(ctx context.Context) {
	closing, cancel := context.WithTimeout(context.WithoutCancel(ctx), m.timeout)
	defer cancel()
	for _, conn := range []*pgx.Conn{m.conn, m.guard} {
		if conn != nil {
			_ = conn.Close(closing) // the server rolls back either way
		}
	}
}

// Ledger returns the ledger of the move.
func (m *Move) Ledger() string { return m.ledger }

// excludeOthers keeps a second command from copying older balances over ours. The lock belongs to a
// transaction, so it also works through a pooler.
func (m *Move) excludeOthers(ctx context.Context) error {
	if _, err := m.guard.Exec(ctx, "BEGIN ISOLATION LEVEL READ COMMITTED; SET LOCAL idle_in_transaction_session_timeout = 0"); err != nil {
		return err
	}
	var alone bool
	err := m.guard.QueryRow(ctx, "SELECT pg_try_advisory_xact_lock(hashtext('ballast_move'))").Scan(&alone)
	if err == nil && !alone {
		return errors.New("another ballast postgres move is running on this database. Wait for that command, or end it")
	}
	return err
}

func (m *Move) readState(ctx context.Context) error {
	var entry, link *int64
	const query = "SELECT ledger, sink, serving, entry, link, switched_at, left_at FROM ballast_move.state"
	rows, _ := m.conn.Query(ctx, query) // rows has the error
	_, err := pgx.CollectExactlyOneRow(rows, func(row pgx.CollectableRow) (any, error) {
		return nil, row.Scan(&m.ledger, &m.sink, &m.serving, &entry, &link, &m.switchedAt, &m.leftAt)
	})
	if entry != nil && link != nil {
		m.position = &client.Position{Sequence: uint64(*entry), Link: uint64(*link)}
	}
	return err
}

func (m *Move) saveState(ctx context.Context) error {
	return m.exec(ctx, "UPDATE ballast_move.state SET serving = $1, entry = $2, link = $3, switched_at = $4, left_at = $5",
		string(m.serving), int64(m.position.Sequence), int64(m.position.Link), m.switchedAt, m.leftAt)
}

func (m *Move) exec(ctx context.Context, sql string, args ...any) error {
	_, err := m.conn.Exec(ctx, sql, args...)
	return err
}

// hasView reports whether the user has made an optional view.
func (m *Move) hasView(ctx context.Context, name string) (exists bool, _ error) {
	err := m.conn.QueryRow(ctx, "SELECT to_regclass($1) IS NOT NULL", "ballast_move."+name).Scan(&exists)
	return exists, err
}

// begin begins a transaction in which row-level security is an error, because a hidden wallet would
// count as empty. Its commit survives a crash, whatever the role's settings. It takes no snapshot
// yet.
func (m *Move) begin(ctx context.Context, isolation string) error {
	return m.exec(ctx, "BEGIN ISOLATION LEVEL "+isolation+"; SET LOCAL row_security = off; SET LOCAL statement_timeout = 0; "+
		"SET LOCAL idle_in_transaction_session_timeout = 0; SET LOCAL synchronous_commit = on")
}

// commit saves the state, and ends the transaction.
func (m *Move) commit(ctx context.Context) error {
	if err := m.saveState(ctx); err != nil {
		return err
	}
	return m.exec(ctx, "COMMIT")
}

// readStandby returns the ledger's standby account, or nil.
func (m *Move) readStandby(ctx context.Context, c *client.Client) (*ballastv1.Account, error) {
	account, err := c.Account(ctx, limits.StandbyAccount(m.ledger))
	if errors.Is(err, client.ErrUnknownAccount) {
		return nil, nil
	}
	return account, err
}

const recordPrefix = "postgres move: "

// record freezes or thaws the ledger's standby account, unless that has changed since it was read.
// So no late copy of an earlier record can undo this one.
func (m *Move) record(
	ctx context.Context, c *client.Client, standby *ballastv1.Account, freeze client.Freeze, reference string, options ...client.OpOption,
) (*ballastv1.Result, error) {
	options = append(options, client.WithIfVersion(standby.GetVersion()), client.WithReference(reference))
	return c.SetFrozen(ctx, limits.StandbyAccount(m.ledger), freeze, options...)
}

// readFeed passes on the ledger's entries after a position, up to all that were acknowledged before
// the call. It returns how far it has read.
func (m *Move) readFeed(
	ctx context.Context, c *client.Client, from client.WatchOption, take func(*ballastv1.Entry) error,
) (reached client.Position, _ error) {
	index, err := c.CommittedIndex(ctx)
	if err != nil {
		return reached, err
	}
	watching, cancel := context.WithCancel(ctx)
	defer cancel()
	silence := time.AfterFunc(m.timeout, cancel)
	defer silence.Stop()
	var newest *uint64
	filter := client.WithFilter(&ballastv1.WatchFilter{Ledger: m.ledger})
	for part, err := range c.Watch(watching, from, filter, client.WithHeartbeat(100*time.Millisecond)) {
		silence.Stop()
		if err != nil {
			return reached, m.explainFeed(watching, err)
		}
		for _, e := range part.GetEntries() {
			if err := take(e); err != nil {
				return reached, err
			}
		}
		if newest == nil && part.GetIndex() >= index {
			newest = new(part.GetNewestSequence())
		}
		if newest != nil && part.GetSequence() >= *newest {
			return client.PositionOf(part), nil
		}
		silence.Reset(m.timeout)
	}
	return reached, m.explainFeed(watching, watching.Err())
}

// readHistory passes on all of the ledger's entries that have not expired.
func (m *Move) readHistory(ctx context.Context, c *client.Client, take func(*ballastv1.Entry) error) error {
	_, err := m.readFeed(ctx, c, client.From(client.Position{}), take)
	if expired, ok := errors.AsType[*client.StatusError](err); ok && expired.OldestSequence > 0 {
		_, err = m.readFeed(ctx, c, client.From(client.Position{Sequence: expired.OldestSequence - 1}), take)
	}
	return err
}

func (m *Move) explainFeed(watching context.Context, err error) error {
	if watching.Err() != nil {
		return fmt.Errorf("%w: the feed has not come to its end in time", client.ErrUnavailable)
	}
	return fmt.Errorf("cannot read the ledger's entries after those that PostgreSQL has: %w. If they have expired while Ballast served, "+
		"go back with --without-ballast, and then settle. If the cluster was restored or replaced, see %s#if-the-cluster-is-lost", err, guide)
}
