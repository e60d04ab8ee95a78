package shadow

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/ballastdb/ballast/internal/postgres"
	"github.com/ballastdb/ballast/migrate/reconcile"
)

// Postgres is a database whose transactions add their changes to the table ballast_shadow.queue.
//
// Commits overtake each other, so no number says which rows are done. The shadow deletes them
// instead. The rows of one account are in order, because they are numbered under its lock.
//
// Row 0 is the shadow's own, and has a random id. Whatever empties the queue takes that row too.
type Postgres struct {
	// Connect is a connection string, and Query returns accounts and balances.
	Connect, Query string
	// Timeout limits each step.
	Timeout time.Duration
	Numbers

	conn *pgx.Conn // nil after a failure
}

func (*Postgres) name() string { return "PostgreSQL" }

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
	beginRead  = `begin isolation level repeatable read read only; ` + endIfIdle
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
				return err
			}
		}
		_, err := p.conn.Exec(ctx, "commit")
		return err
	})
	return b, err
}

func (p *Postgres) readQueue(ctx context.Context, b *batch) error {
	rows, _ := p.conn.Query(ctx, `select n, coalesce(op, ''), coalesce(account, ''), coalesce(amount, 0)::text, coalesce(id, ''),
		coalesce(before, 0)::text, coalesce(after, 0)::text from ballast_shadow.queue where n > 0 order by n limit $1`, batchSize)
	var n int64
	var q queued
	_, err := pgx.ForEachRow(rows, []any{&n, &q.operation, &q.account, &q.amount, &q.id, &q.before, &q.after}, func() error {
		r := p.change(q)
		r.Unlocked = r.Before == r.After // an UPDATE that changes no row locks none
		b.Records, b.Rows = append(b.Records, r), append(b.Rows, n)
		return nil
	})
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
		(d.last_value + d.is_called::int)::text, a.last_value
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

// readBalances passes the accounts as text without a type, so that the server gives them the type
// of the column, and can use its index.
func (p *Postgres) readBalances(ctx context.Context, accounts []string, b *batch) error {
	quoted := make([]string, len(accounts))
	for i, account := range accounts {
		quoted[i] = `"` + arrayElement.Replace(account) + `"`
	}
	query := fmt.Sprintf("select account::text, coalesce(balance::text, '0') from (%s\n) as q (account, balance) where account = any($1)",
		strings.TrimRight(p.Query, "; \t\n"))
	result := p.conn.PgConn().ExecParams(ctx, query, [][]byte{[]byte("{" + strings.Join(quoted, ",") + "}")}, nil, nil, nil).Read()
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
		b.Records = append(b.Records, r)
	}
	return result.Err
}

func (p *Postgres) remove(ctx context.Context, b batch) error {
	return p.connected(ctx, func(ctx context.Context) error {
		if _, err := p.conn.Exec(ctx, beginWrite); err != nil {
			return err
		}
		if _, err := p.conn.Exec(ctx, `with removed as (delete from ballast_shadow.queue where n = any($1))
			select setval('ballast_shadow.done', $2) where $2::bigint > 0`, b.Rows, b.Done); err != nil {
			return err
		}
		_, err := p.conn.Exec(ctx, "commit")
		return err
	})
}
