package reconcile

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/testing/pgtest"
)

// Enough rows that some have arrived when the last one waits for a lock.
const (
	outageRows  = 2000
	outageQuery = `SELECT chr(252) || n, sequence || CASE n WHEN 2000 THEN pg_advisory_xact_lock(1)::text ELSE '' END
		FROM position, generate_series(1, 2000) n`
)

// beginReading reads a book in the background. The function that it returns waits for the end. It
// checks that each row came once, as of that sequence number, and that a note had that text.
func beginReading(t *testing.T, connect string) (check func(sequence uint64, note string)) {
	t.Helper()
	var notes string
	var rows []Row
	var failed error
	book := &Postgres{
		Connect: connect, Query: outageQuery, AsOf: "SELECT sequence FROM position", Timeout: 2 * time.Minute,
		Note: func(text string) { notes += text + "\n" },
	}
	var reading sync.WaitGroup
	t.Cleanup(reading.Wait)
	reading.Go(func() {
		for row, err := range book.Rows(t.Context()) {
			rows, failed = append(rows, row), err
		}
	})
	return func(sequence uint64, note string) {
		t.Helper()
		reading.Wait()
		if failed != nil || len(rows) != outageRows || book.Sequence() != sequence || !strings.Contains(notes, note) {
			t.Fatalf("%d rows as of %d: %v\n%s", len(rows), book.Sequence(), failed, notes)
		}
		for i, row := range rows {
			if row.Account != fmt.Sprint("ü", i+1) || row.Balance != fmt.Sprint(sequence) {
				t.Fatalf("row %d is %+v", i+1, row)
			}
		}
	}
}

// If reading is interrupted, it starts over, so that all rows are of one moment.
func TestPostgresOutages(t *testing.T) {
	server := pgtest.Start(t)
	connect := server.Connect("postgres")
	pgtest.Do(t, connect, "CREATE TABLE position AS SELECT 17 AS sequence", "ALTER DATABASE postgres SET client_encoding = 'LATIN1'")
	blocked := func(through string) func(uint64, string) {
		pgtest.Session(t, connect, "SELECT pg_advisory_lock(1)")
		check := beginReading(t, through)
		pgtest.Await(t, connect, pgtest.Blocked)
		return check
	}

	// A server that keeps ending sessions is not waited for for ever.
	hopeless := &Postgres{
		Connect: connect, Query: "SELECT 'a', pg_terminate_backend(pg_backend_pid())", Timeout: time.Minute, outageTimeout: time.Millisecond,
	}
	for row, err := range hopeless.Rows(t.Context()) {
		if err == nil || !strings.Contains(err.Error(), "gave up") {
			t.Errorf("%+v, %v", row, err)
		}
	}

	// The query is lost on the way, and the server ends the idle transaction.
	lossy := server.Relay(t, "postgres", pgtest.Requests, "generate_series")
	beginReading(t, lossy+" idle_in_transaction_session_timeout=300")(17, "SQLSTATE 25P03")

	// The server restarts. The lock's holder may end first, so only a crash surely interrupts.
	check := blocked(connect)
	server.Crash(t)
	server.Up(t)
	check(17, "waiting for the database")

	// The server dies, and its standby lacks the last transaction.
	standby := server.Standby(t)
	standby.Detach(t)
	pgtest.Do(t, connect, "UPDATE position SET sequence = 18")
	check = blocked(connect + " host=" + server.Host() + "," + standby.Host())
	server.Crash(t)
	check(17, "waiting for the database")
}
