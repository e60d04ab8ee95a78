package shadowtests

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgtype"

	"github.com/ballastdb/ballast/internal/testing/pgtest"
	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	"github.com/ballastdb/ballast/tests/internal/shadowtest"
)

// These tests show that the guide's SQL and the shadow leave the user's database as it was.

func TestQueueKeepsTheLastInsertID(t *testing.T) {
	t.Parallel()
	w := newWallets(t, 1, "3")
	pgtest.Do(t, w.owner, "CREATE TABLE orders (id bigint GENERATED ALWAYS AS IDENTITY (START 5000))",
		"GRANT ALL ON orders, orders_id_seq TO shop")
	order := 5000
	for _, role := range []string{"shop", "postgres", "shop", "postgres"} { // the last one finds the queue full
		conn := pgtest.Session(t, w.as(role), "BEGIN", "INSERT INTO orders DEFAULT VALUES")
		testcheck.Must(t, w.send(conn, call{0, -1, fmt.Sprint(order)}))
		var last int
		testcheck.Must(t, conn.QueryRow(t.Context(), "SELECT lastval()").Scan(&last))
		if last != order {
			t.Errorf("%s gets the id %d for order %d", role, last, order)
		}
		_, err := conn.Exec(t.Context(), "COMMIT")
		testcheck.Must(t, err)
		order++
	}
	if rows := w.number(queueLength); rows != 3 {
		t.Errorf("the queue has %d rows, want 3", rows)
	}
}

// A slow call may write an old count after others have found the queue full. Changes after those
// that were dropped would look like differences.
func TestLateCountDoesNotReopenAFullQueue(t *testing.T) {
	t.Parallel()
	w := newWallets(t, 1, "10")
	const add = "SELECT ballast_shadow.add('debit', '0', 1, NULL, 0, 0) FROM generate_series(1, 20)"
	pgtest.Do(t, w.owner, add, "SELECT setval('ballast_shadow.added', 2)", add)
	if rows := w.number(queueLength); rows != 10 {
		t.Errorf("the queue has %d rows, want 10", rows)
	}
}

// Prisma throws at a column of type void, after the debit is committed.
func TestGuidesStatementsReturnOrdinaryTypes(t *testing.T) {
	t.Parallel()
	w := newWallets(t, 1, "1000000")
	for _, statement := range []string{w.debit, w.refusal} {
		described, err := pgtest.Session(t, w.as("shop")).Prepare(t.Context(), "", statement)
		testcheck.Must(t, err)
		for _, column := range described.Fields {
			if column.DataTypeOID != pgtype.Int8OID && column.DataTypeOID != pgtype.BoolOID {
				t.Errorf("the column %s has the type %d: %s", column.Name, column.DataTypeOID, statement)
			}
		}
	}
}

// Some drivers state the type of a parameter, and others leave it to the server.
func TestGuidesStatementsTakeEveryKindOfNumber(t *testing.T) {
	t.Parallel()
	w := newWallets(t, 1, "1000000")
	for _, column := range []string{"int", "bigint", "numeric", "real", "float8"} {
		for _, parameter := range []string{"unknown", "int", "bigint", "numeric", "float8"} {
			pgtest.Do(t, w.owner, "TRUNCATE ballast_shadow.queue", "ALTER TABLE wallets ALTER cents TYPE "+column,
				"UPDATE wallets SET cents = 300")
			types := fmt.Sprintf("(int, %s, int) AS ", parameter)
			pgtest.Do(t, w.as("shop"), "PREPARE debit "+types+w.debit, "PREPARE refusal "+types+w.refusal,
				"EXECUTE debit (0, 25, 1)", "EXECUTE refusal (0, 999, 2)")
			const queued = `SELECT count(*) FROM ballast_shadow.queue
				WHERE (amount, id, before, after) IN (('25', '1', '300', '275'), ('999', '2', '275', '275'))`
			if n := w.number(queued); n != 2 {
				t.Errorf("a column of %s and a parameter of %s: %d of 2 changes are right", column, parameter, n)
			}
		}
	}
}

// Without the guide's cast the server would ask for text, which pgx and asyncpg do not make of a
// number.
func TestCallWithOnlyParameters(t *testing.T) {
	t.Parallel()
	w := newWallets(t, 1, "1000000")
	const call = "SELECT ballast_shadow.add('debit', $1, $2::numeric, $3, $4, $5)"
	_, err := pgtest.Session(t, w.as("shop")).Exec(t.Context(), call, "0", 25, "a", 300, 275)
	testcheck.Must(t, err)
	if n := w.number("SELECT count(*) FROM ballast_shadow.queue WHERE (amount, before, after) = ('25', '300', '275')"); n != 1 {
		t.Errorf("%d changes were queued, want 1", n)
	}
}

func TestFloatsInPostgreSQL(t *testing.T) {
	t.Parallel()
	for _, column := range []string{"real", "float8"} {
		t.Run(column, func(t *testing.T) {
			w := newWallets(t, 1, "1000000")
			pgtest.Do(t, w.owner, "ALTER TABLE wallets ALTER cents TYPE "+column, "UPDATE wallets SET cents = 12345.67",
				"ALTER DATABASE shop SET extra_float_digits = 0") // which prints a real with 6 digits
			s := shadowtest.Start(t, programs(t), append(w.flags(), "--scale", "2", "--round")...)
			pgtest.Do(t, w.as("shop"), "PREPARE debit AS "+w.debit, "PREPARE refusal AS "+w.refusal,
				"EXECUTE debit (0, 0.1, 'a')", "EXECUTE debit (0, 0.25, 'b')", "EXECUTE refusal (0, 20000.01, 'c')")
			says(t, s, report, 0, "3 changes", "0 differences", "include 1 refusal.")
		})
	}
}

func TestQueueBreaksNoDump(t *testing.T) {
	t.Parallel()
	server := pgtest.Start(t)
	pgtest.Do(t, server.Connect("postgres"), "CREATE ROLE shadow", "CREATE ROLE app LOGIN", "CREATE ROLE backup LOGIN BYPASSRLS",
		"CREATE ROLE customer LOGIN", "CREATE ROLE staff ROLE backup, customer")
	for database, test := range map[string]struct {
		setUp              string
		customerReadsQueue bool
	}{
		"closed":  {"REVOKE ALL ON wallets FROM customer", false},
		"public":  {"REVOKE ALL ON wallets FROM backup, customer; GRANT SELECT ON wallets TO PUBLIC", true},
		"secured": {"ALTER TABLE wallets ENABLE ROW LEVEL SECURITY", false},
		"grouped": {"ALTER TABLE wallets ENABLE ROW LEVEL SECURITY; REVOKE ALL ON wallets FROM backup; " +
			"GRANT ALL ON wallets TO staff", false},
	} {
		admin := server.Database(t, database)
		as := func(role string) string { return strings.Replace(admin, "user=postgres", "user="+role, 1) }
		pgtest.Do(t, admin, "CREATE TABLE wallets (id int PRIMARY KEY, cents int)", "ALTER TABLE wallets OWNER TO app",
			"GRANT SELECT ON wallets TO backup, customer", test.setUp, shadowtest.Blocks(t, shadowtest.Guide, "sql")[0])
		for _, role := range []string{"app", "backup"} {
			dump := exec.CommandContext(t.Context(), "pg_dump", "--file", os.DevNull, "--no-sync", as(role))
			if out, err := dump.CombinedOutput(); err != nil {
				t.Errorf("pg_dump of the database %s as %s: %v\n%s", database, role, err, out)
			}
		}
		_, err := pgtest.Session(t, as("customer")).Exec(t.Context(), "TABLE ballast_shadow.queue")
		if (err == nil) != test.customerReadsQueue {
			t.Errorf("a customer reads the queue of the database %s: %v", database, err)
		}
	}
}

func TestIdleShadowLetsTheDatabaseSleep(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	w := newWallets(t, 1, "1000000")
	s := shadowtest.Start(t, programs(t), w.flags()...)
	pgtest.Await(t, w.owner, "NOT EXISTS (SELECT FROM pg_stat_activity WHERE usename = 'shadow')")
	testcheck.Must(t, w.send(pgtest.Session(t, w.as("shop")), call{0, -1, "wakes"}))
	says(t, s, report, 0, "1 change and")
}

// The calls are those of that release's guide too.
func TestQueueOfThePreviousRelease(t *testing.T) {
	t.Parallel()
	old, err := os.ReadFile("testdata/queue-0.14.0.sql")
	testcheck.Must(t, err)
	w := newWallets(t, 1, "1000000")
	const drop = "DROP SCHEMA ballast_shadow CASCADE;"
	pgtest.Do(t, w.owner, drop+string(old))
	s := shadowtest.Start(t, programs(t), w.flags()...)
	const debits = `DO $$ BEGIN FOR n IN 1..12 LOOP
		UPDATE wallets SET cents = cents - 5;
		PERFORM ballast_shadow.add('debit', id::text, 5::numeric, NULL, cents + 5, cents) FROM wallets;
	END LOOP; END $$`
	pgtest.Do(t, w.as("shop"), debits)
	if r := finds(t, s); r.Compared != 12 || w.number(queueLength) != 0 {
		t.Fatalf("with the old queue: %+v", r)
	}
	s.Stop()
	pgtest.Do(t, w.owner, drop+shadowtest.Blocks(t, shadowtest.Guide, "sql")[0])
	s.Restart()
	finds(t, s)
	pgtest.Do(t, w.as("shop"), debits)
	says(t, s, report, 0, "24 changes")
}
