package pgmove

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/ballastdb/ballast/internal/postgres"
)

// A fence is a trigger that raises an error. It is disabled while PostgreSQL serves, so it costs
// nothing then. Unlike a flag in a table, it also stops a transaction whose snapshot is older.

// fence has the quoted names of such a trigger.
type fence struct{ Table, Trigger string }

// lockWait is how long writers may queue behind an attempt to lock their table. It is below the
// default deadlock_timeout, so a deadlock ends the attempt, and not the writer.
const lockWait = 250 * time.Millisecond

const lockNotAvailable = "55P03"

func (m *Move) findFences(ctx context.Context) (err error) {
	rows, _ := m.conn.Query(ctx, `SELECT tgrelid::regclass::text, quote_ident(tgname) FROM pg_trigger
		WHERE tgfoid = to_regproc('ballast_move.fence') AND tgparentid = 0 ORDER BY oid`) // rows has the error
	if m.fences, err = pgx.CollectRows(rows, pgx.RowToStructByPos[fence]); err == nil && len(m.fences) == 0 {
		return fmt.Errorf("no table has a trigger that runs ballast_move.fence, so nothing could stop its writers. See %s", guide)
	}
	return err
}

// checkFences refuses a fence that lets new rows pass, because the ledger would lack them.
func (m *Move) checkFences(ctx context.Context) error {
	const onInsert = 4 // a bit of tgtype
	var tables []string
	err := m.conn.QueryRow(ctx, `SELECT array_agg(name) FROM (SELECT tgrelid::regclass::text AS name FROM pg_trigger
		WHERE tgfoid = to_regproc('ballast_move.fence') GROUP BY 1 HAVING bit_or(tgtype::int) & $1 = 0) open`, onInsert).Scan(&tables)
	if err == nil && len(tables) > 0 {
		return fmt.Errorf("nothing was changed, because the fence lets new rows into %s, and Ballast would lack a customer who signs up "+
			"during the switch. Begin the trigger with BEFORE INSERT OR UPDATE, and see in_both in %s", strings.Join(tables, " and "), guide)
	}
	return err
}

// stopWriters waits for the transactions that have written to the fenced tables, and makes later
// ones wait until ours ends. It returns since when they wait, and takes no snapshot.
func (m *Move) stopWriters(ctx context.Context) (since time.Time, err error) {
	var tables []string
	for _, f := range m.fences {
		tables = append(tables, f.Table)
	}
	lock := func(mode string, wait time.Duration) error {
		return m.exec(ctx, fmt.Sprintf("SAVEPOINT locking; SET LOCAL lock_timeout = %d; LOCK %s IN %s MODE; SET LOCAL lock_timeout = %d",
			wait.Milliseconds(), strings.Join(tables, ", "), mode, m.timeout.Milliseconds()))
	}
	// This lock stops no writer, so it can wait until an autovacuum has given way.
	if err := lock("SHARE UPDATE EXCLUSIVE", m.timeout); err != nil {
		return since, fmt.Errorf("cannot lock %s. Connect as the owner, and let a running VACUUM or CREATE INDEX end: %w", tables[0], err)
	}
	for deadline := time.Now().Add(m.timeout); time.Now().Before(deadline); {
		since = time.Now()
		if err := lock("SHARE ROW EXCLUSIVE", lockWait); postgres.Code(err) != lockNotAvailable {
			return since, err
		}
		if err := m.exec(ctx, fmt.Sprintf("ROLLBACK TO locking; SELECT pg_sleep(%f)", lockWait.Seconds())); err != nil {
			return since, err
		}
		tables = append(tables[1:], tables[0]) // the writers may lock in another order
	}
	return since, errStaysOpen(strings.Join(tables, " or "))
}

func errStaysOpen(tables string) error {
	return fmt.Errorf("a transaction that has written to %s stays open, so nothing was changed. Find it in pg_stat_activity, "+
		"and run the command again when it has ended", tables)
}

// setFences raises or lifts the fences. ALWAYS also stops sessions that replicate.
func (m *Move) setFences(ctx context.Context, up bool) error {
	action := "DISABLE"
	if up {
		action = "ENABLE ALWAYS"
	}
	statements := []string{"SET CONSTRAINTS ALL IMMEDIATE"} // a table with pending checks cannot be altered
	for _, f := range m.fences {
		statements = append(statements, fmt.Sprintf("ALTER TABLE %s %s TRIGGER %s", f.Table, action, f.Trigger))
	}
	return m.exec(ctx, strings.Join(statements, "; "))
}
