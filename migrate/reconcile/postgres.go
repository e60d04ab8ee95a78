package reconcile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"iter"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/ballastdb/ballast/internal/postgres"
	"github.com/ballastdb/ballast/internal/wait"
)

// Postgres is another book in a PostgreSQL database: the rows of a query. Both queries run in one
// read-only transaction, so they see the database at the same moment.
type Postgres struct {
	// Connect is a connection string or URL. The server's usual environment variables (PGHOST,
	// PGPASSWORD, ...) supply what it omits.
	Connect string
	// Query returns two columns, accounts and balances. Their types may be any whose text is an id
	// and a decimal.
	Query string
	// AsOf is an optional query that returns one number: the sequence number of our newest entry
	// that the rows include.
	AsOf string
	// Timeout limits connecting.
	Timeout time.Duration
	// Note, if set, gets a message about what Rows is waiting for.
	Note func(text string)

	outageTimeout time.Duration // replaces the wait for an outage in tests
	asOfSequence  uint64        // the result of the query AsOf
}

// outage is how long Rows retries after it was first interrupted, unless Timeout is longer.
const outage = time.Minute

// Sequence implements Theirs.
func (p *Postgres) Sequence() uint64 { return p.asOfSequence }

// Rows implements Theirs. It yields nothing before it has all rows, because after an interruption
// it has to start over with another snapshot.
func (p *Postgres) Rows(ctx context.Context) iter.Seq2[Row, error] {
	return func(yield func(Row, error) bool) {
		rows, err := p.read(ctx)
		if err != nil {
			yield(Row{}, err)
			return
		}
		for n := 1; rows != ""; n++ {
			row := Row{Place: fmt.Sprintf("row %d", n)}
			row.Account, rows, _ = strings.Cut(rows, endOfCell)
			row.Balance, rows, _ = strings.Cut(rows, endOfCell)
			row.Empty = row.Balance == ""
			if !yield(row, nil) {
				return
			}
		}
	}
}

const (
	// endOfCell cannot be part of a text in PostgreSQL.
	endOfCell = "\x00"
	// maxRepeats is how many rows may name an account again. A few are listed as bad rows. More
	// mean that the query reads payments instead of balances, which may not fit into memory.
	maxRepeats = 10_000
	// watchedAccounts limits the memory for finding repeats. Only the first accounts are watched.
	watchedAccounts = 1_000_000
)

// rowBuffer keeps the cells of all rows in one text, which takes a fraction of a slice's memory.
type rowBuffer struct {
	cells    strings.Builder
	accounts map[uint64]bool // their hashes
	repeats  int
}

var accountSeed = maphash.MakeSeed()

func (b *rowBuffer) add(_ int, cells [][]byte) error {
	if account := maphash.Bytes(accountSeed, cells[0]); b.accounts[account] {
		b.repeats++
	} else if len(b.accounts) < watchedAccounts {
		b.accounts[account] = true
	}
	if b.repeats > maxRepeats {
		return fmt.Errorf("the query repeats its accounts, such as %.80q, in more than %d rows. "+
			"Return one row for each account. For a table of changes, use sum() and GROUP BY", cells[0], maxRepeats)
	}
	for _, cell := range cells {
		b.cells.Write(cell)
		b.cells.WriteString(endOfCell)
	}
	return nil
}

// read returns the cells of all rows, and waits out an outage. If no server answers the first
// attempt, it fails at once, because the address is probably wrong.
func (p *Postgres) read(ctx context.Context) (string, error) {
	timeout := cmp.Or(p.outageTimeout, max(outage, p.Timeout))
	var since time.Time
	var told string
	for pause := 100 * time.Millisecond; ; pause = min(2*pause, 2*time.Second) {
		rows := rowBuffer{accounts: map[uint64]bool{}}
		err := p.each(ctx, rows.add)
		switch {
		case err == nil:
			return rows.cells.String(), nil
		case ctx.Err() != nil, !postgres.Interrupted(err), since.IsZero() && postgres.NotConnected(err):
			return "", err
		case since.IsZero():
			since = time.Now()
		case time.Since(since) >= timeout:
			return "", fmt.Errorf("gave up after %s: %s: %w", timeout, postgres.Reason(err), err)
		}
		if reason := postgres.Reason(err); p.Note != nil && reason != told {
			p.Note(fmt.Sprintf("waiting for the database, %s at most: %s: %v", timeout, reason, err))
			told = reason
		}
		if err := wait.For(ctx, pause); err != nil {
			return "", err
		}
	}
}

func (p *Postgres) each(ctx context.Context, yield func(n int, cells [][]byte) error) error {
	connecting, cancel := context.WithTimeout(ctx, p.Timeout)
	connection, err := postgres.Connect(connecting, p.Connect)
	cancel()
	if err != nil {
		return err
	}
	conn := connection.PgConn()
	defer func() {
		timed, cancel := context.WithTimeout(context.WithoutCancel(ctx), p.Timeout)
		defer cancel()
		_ = conn.Close(timed) // nothing was changed
	}()
	if err := conn.Exec(ctx, BeginSnapshot).Close(); err != nil {
		return err
	}
	if p.AsOf != "" {
		if err := p.asOf(ctx, conn); err != nil {
			return ExplainRowSecurity(err, conn, p.AsOf)
		}
	}
	return ExplainRowSecurity(eachRow(ctx, conn, p.Query, 2, yield), conn, p.Query)
}

func (p *Postgres) asOf(ctx context.Context, conn *pgconn.PgConn) error {
	rows := 0
	err := eachRow(ctx, conn, p.AsOf, 1, func(n int, cells [][]byte) (err error) {
		rows = n
		if p.asOfSequence, err = strconv.ParseUint(string(cells[0]), 10, 64); err != nil || p.asOfSequence == 0 {
			return fmt.Errorf("the query for the position returns %q, expected a sequence number of at least 1", cells[0])
		}
		return nil
	})
	if err == nil && rows != 1 {
		err = fmt.Errorf("the query for the position returns %d rows, expected 1", rows)
	}
	return err
}

// eachRow runs one query and yields its rows, numbered from 1. The cells are the server's own text,
// so numbers of any type have all their digits. After an error, the caller must close the
// connection, which spares reading the remaining rows.
func eachRow(ctx context.Context, conn *pgconn.PgConn, query string, columns int, yield func(n int, cells [][]byte) error) error {
	results := conn.Exec(ctx, query)
	if err := nextResult(results, columns, yield); err != nil {
		return err
	}
	return results.Close()
}

func nextResult(results *pgconn.MultiResultReader, columns int, yield func(n int, cells [][]byte) error) error {
	if !results.NextResult() {
		return nil // Close returns the reason, or there is no query
	}
	r := results.ResultReader()
	if n := len(r.FieldDescriptions()); n != columns {
		return fmt.Errorf("the query returns %d columns, expected %d", n, columns)
	}
	for n := 1; r.NextRow(); n++ {
		if r.Values()[0] == nil {
			return fmt.Errorf("row %d: column 1 is null", n)
		}
		if err := yield(n, r.Values()); err != nil {
			return err
		}
	}
	if _, err := r.Close(); err != nil {
		return err
	}
	if results.NextResult() {
		return errors.New("the SQL text has more than one query, expected one")
	}
	return nil
}
