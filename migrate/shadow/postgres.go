package shadow

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/ballastdb/ballast/internal/postgres"
	"github.com/ballastdb/ballast/migrate/reconcile"
)

// Postgres is a database whose transactions add their changes to the table ballast_shadow.queue.
//
// Commits overtake each other, so no number says which rows are done. The shadow deletes them
// instead. A row's number is its time, followed by its session's id. The rows of one account are in
// order, because they are numbered under its lock.
//
// The sequences are counters that no rollback resets. They are written with setval, because nextval
// would change the caller's lastval(). Concurrent calls can lose a count, so the limit is rough.
// A call that finds the queue full counts on in dropped, so a late write to added cannot reopen it.
//
// Row 0 is the shadow's own, and has a random id. Whatever empties the queue takes that row too.
type Postgres struct {
	// Connect is a connection string, and Query returns accounts and balances.
	Connect, Query string
	// Timeout limits each step.
	Timeout time.Duration
	Numbers

	conn       *pgx.Conn // nil after a failure, and during a long pause
	lastChange time.Time // when the queue last had a row
	// misfits has the accounts that the type of the query's first column cannot hold, with the
	// server's reason.
	misfits map[string]string
}

// PostgresName is the Source of a report about PostgreSQL.
const PostgresName = "PostgreSQL"

func (*Postgres) name() string { return PostgresName }

func (p *Postgres) book() reconcile.Theirs {
	return &reconcile.Postgres{Connect: p.Connect, Query: p.Query, Timeout: p.Timeout}
}

func (p *Postgres) close() {
	if p.conn != nil {
		ctx, cancel := context.WithTimeout(context.Background(), p.Timeout)
		defer cancel()
		_ = p.conn.Close(ctx) // the server rolls back what is open
		p.conn = nil
	}
}

// A database that scales to zero sleeps after some minutes without a query, or without a
// connection. The pause grows slowly, so that a burst of changes does not fill the queue meanwhile.
const (
	longestPause    = 30 * time.Minute
	disconnectPause = 5 * time.Second
)

func (p *Postgres) rest() time.Duration {
	pause := min(max(idlePause, time.Since(p.lastChange)/4), longestPause)
	if pause >= disconnectPause {
		p.close()
	}
	return pause
}

// connected runs one step, and drops the connection if that fails.
func (p *Postgres) connected(ctx context.Context, step func(context.Context) error) (err error) {
	ctx, cancel := context.WithTimeout(ctx, p.Timeout)
	defer cancel()
	if p.conn == nil {
		if p.conn, err = postgres.Connect(ctx, p.Connect); err != nil {
			return err
		}
	}
	if err = step(ctx); err == nil {
		return nil
	}
	p.close()
	if strings.Contains(err.Error(), "ballast_shadow") {
		return fmt.Errorf("%w. Create the queue and grant access as docs/guides/shadow.md shows", err)
	}
	return err
}

// Every statement runs in a transaction that begins with one of these. A pooler then keeps its
// parts in one session. It is never serializable, because a conflict could fail a real call. It
// ends by itself if the shadow hangs, because its locks would block an ALTER TABLE, and every real
// call behind that.
const (
	endIfIdle  = `set local idle_in_transaction_session_timeout = '10s'`
	beginRead  = reconcile.BeginSnapshot + `; set local extra_float_digits = 1; ` + endIfIdle
	beginWrite = `begin isolation level read committed; ` + endIfIdle
)

const ensureRowZero = beginWrite + `; insert into ballast_shadow.queue (n, id) values (0, random()::text) on conflict do nothing; commit`

func (p *Postgres) read(ctx context.Context, at position, accounts []string) (b batch, err error) {
	err = p.connected(ctx, func(ctx context.Context) error {
		if _, err := p.conn.Exec(ctx, ensureRowZero+"; "+beginRead); err != nil {
			return err
		}
		if err := p.readQueue(ctx, &b); err != nil {
			return err
		}
		if err := p.findGap(ctx, at, &b); err != nil {
			return err
		}
		if len(accounts) > 0 && (b.Drained && b.Gap == "" || at.Mark == "") {
			if err := p.readBalances(ctx, accounts, &b); err != nil {
				return reconcile.ExplainRowSecurity(err, p.conn.PgConn(), p.Query)
			}
		}
		_, err := p.conn.Exec(ctx, "commit")
		return err
	})
	return b, err
}

func (p *Postgres) readQueue(ctx context.Context, b *batch) error {
	rows, _ := p.conn.Query(ctx, `select n::text, coalesce(op, ''), coalesce(account, ''), coalesce(amount::text, '0'), coalesce(id, ''),
		coalesce(before::text, '0'), coalesce(after::text, '0') from ballast_shadow.queue q where n > 0 order by q.n limit $1`, batchSize)
	var n string
	var q queued
	_, err := pgx.ForEachRow(rows, []any{&n, &q.operation, &q.account, &q.amount, &q.id, &q.before, &q.after}, func() error {
		r := p.change(q)
		r.Unlocked = r.Before == r.After // an UPDATE that changes no row locks none
		if problem, is := p.misfits[q.account]; is {
			r = unreadable(q.account, problem)
		}
		b.Records, b.Rows = append(b.Records, r), append(b.Rows, json.Number(n))
		return nil
	})
	if len(b.Rows) > 0 || p.lastChange.IsZero() {
		p.lastChange = time.Now()
	}
	b.Drained = len(b.Rows) < batchSize
	return err
}

const (
	gapFull    = "the queue was full"
	gapEmptied = "the queue was emptied, as by a crash or a failover of PostgreSQL"
)

// findGap sets the next position. Changes are dropped after the rows that fill the queue, so the
// gap waits until those rows are read. The queue stays closed until then. Rows from before the
// shadow's start, or from a queue that was emptied, are only removed.
func (p *Postgres) findGap(ctx context.Context, at position, b *batch) error {
	var queue, dropped string
	var added int64
	err := p.conn.QueryRow(ctx, `select coalesce((select id from ballast_shadow.queue where n = 0), ''),
		(d.last_value + d.is_called::int)::text, greatest(a.last_value, d.last_value)
		from ballast_shadow.dropped d, ballast_shadow.added a`).Scan(&queue, &dropped, &added)
	mark, sameQueue := queue+" "+dropped, strings.HasPrefix(at.Mark, queue+" ")
	if !sameQueue {
		b.Records = nil
	}
	b.Next = at
	if !b.Drained {
		return err
	}
	b.Next.Mark, b.Done = mark, added
	switch {
	case at.Mark == "", at.Mark == mark:
	case sameQueue:
		b.Gap = gapFull
	default:
		b.Gap = gapEmptied
	}
	return err
}

// arrayElement escapes a text between the quotes of an array's element.
var arrayElement = strings.NewReplacer(`\`, `\\`, `"`, `\"`)

// arrayOf returns the text of an array, which takes its type from the statement.
func arrayOf[S ~string](elements []S) string {
	quoted := make([]string, len(elements))
	for i, element := range elements {
		quoted[i] = `"` + arrayElement.Replace(string(element)) + `"`
	}
	return "{" + strings.Join(quoted, ",") + "}"
}

// dataException is the class of SQLSTATEs for a value that does not fit its type.
const dataException = "22"

// readBalances adds a check for each account. One account that does not fit the column's type, such
// as team-7 among integers, fails the whole statement. Halving the list finds that account.
func (p *Postgres) readBalances(ctx context.Context, accounts []string, b *batch) error {
	if _, err := p.conn.Exec(ctx, "savepoint balances"); err != nil {
		return err
	}
	checks, failure := p.queryBalances(ctx, accounts)
	if !strings.HasPrefix(postgres.Code(failure), dataException) {
		b.Records = append(b.Records, checks...)
		return failure
	}
	if _, err := p.conn.Exec(ctx, "rollback to savepoint balances"); err != nil {
		return err
	}
	if len(accounts) == 1 {
		if p.misfits == nil {
			p.misfits = map[string]string{}
		}
		problem := "--query cannot return this account: " + failure.Error()
		p.misfits[accounts[0]], b.Records = problem, append(b.Records, unreadable(accounts[0], problem))
		return nil
	}
	for half := range slices.Chunk(accounts, (len(accounts)+1)/2) {
		if err := p.readBalances(ctx, half, b); err != nil {
			return err
		}
	}
	return nil
}

// queryBalances passes the accounts as text without a type, so that the server gives them the type
// of the column, and can use its index.
func (p *Postgres) queryBalances(ctx context.Context, accounts []string) (checks []record, err error) {
	query := fmt.Sprintf("select account::text, coalesce(balance::text, '0') from (%s\n) as q (account, balance) where account = any($1)",
		strings.TrimRight(p.Query, "; \t\n"))
	result := p.conn.PgConn().ExecParams(ctx, query, [][]byte{[]byte(arrayOf(accounts))}, nil, nil, nil).Read()
	if result.Err != nil {
		return nil, result.Err
	}
	found := map[string]record{}
	for _, row := range result.Rows {
		account := string(row[0])
		r := p.balance(account, string(row[1]))
		if _, again := found[account]; again {
			r = unreadable(account, "--query returns several rows for this account")
		}
		found[account] = r
	}
	for _, account := range accounts {
		r, exists := found[account]
		if !exists {
			r = p.balance(account, "0")
		}
		checks = append(checks, r)
		delete(p.misfits, account)
	}
	return checks, nil
}

func (p *Postgres) remove(ctx context.Context, b batch) error {
	return p.connected(ctx, func(ctx context.Context) error {
		if _, err := p.conn.Exec(ctx, beginWrite); err != nil {
			return err
		}
		if _, err := p.conn.Exec(ctx, `with removed as (delete from ballast_shadow.queue where n = any($1))
			select setval('ballast_shadow.done', $2) where $2::bigint > 0`, arrayOf(b.Rows), b.Done); err != nil {
			return err
		}
		_, err := p.conn.Exec(ctx, "commit")
		return err
	})
}
