package shadowtests

import (
	"context"
	"fmt"
	"strings"
	"syscall"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/ballastdb/ballast/internal/testing/pgtest"
	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	"github.com/ballastdb/ballast/tests/internal/shadowtest"
)

// wallets is a program with its balances in a table. It has the guide's roles and statements.
type wallets struct {
	t              *testing.T
	server         *pgtest.Server
	owner          string
	debit, refusal string
}

const creditStatement = `UPDATE wallets SET cents = cents + $2 WHERE id = $1
	RETURNING ballast_shadow.add('credit', id::text, $2::numeric, $3, cents - $2, cents)`

// newWallets makes accounts from 0 on, with 300 each. limit replaces the size of the queue.
func newWallets(t *testing.T, accounts int, limit string) *wallets {
	sql := shadowtest.Blocks(t, shadowtest.Guide, "sql")
	w := &wallets{t: t, server: pgtest.Start(t), debit: sql[1], refusal: sql[2]}
	w.owner = w.server.Database(t, "shop")
	pgtest.Do(t, w.owner, "CREATE ROLE shop LOGIN", "CREATE ROLE shadow LOGIN",
		"CREATE TABLE wallets (id int PRIMARY KEY, cents bigint NOT NULL)", "GRANT SELECT, UPDATE ON wallets TO shop",
		fmt.Sprintf("INSERT INTO wallets SELECT n, 300 FROM generate_series(0, %d) n", accounts-1), strings.Replace(sql[0], "1000000", limit, 1))
	return w
}

func (w *wallets) as(role string) string {
	return strings.Replace(w.owner, "user=postgres", "user="+role, 1)
}

func (w *wallets) flags() []string {
	return []string{"--postgres", w.as("shadow"), "--query", "select id, cents from wallets"}
}

func (w *wallets) send(conn *pgx.Conn, c call) error {
	ctx := context.Background()
	if c.amount > 0 {
		_, err := conn.Exec(ctx, creditStatement, c.account, c.amount, c.id)
		return err
	}
	tag, err := conn.Exec(ctx, w.debit, c.account, -c.amount, c.id)
	if err == nil && tag.RowsAffected() == 0 {
		_, err = conn.Exec(ctx, w.refusal, c.account, -c.amount, c.id)
	}
	return err
}

func (w *wallets) number(query string) (n uint64) {
	w.t.Helper()
	conn := pgtest.Session(w.t, w.owner)
	defer conn.Close(w.t.Context())
	testcheck.Must(w.t, conn.QueryRow(w.t.Context(), query).Scan(&n))
	return n
}

const queueLength = "SELECT count(*) FROM ballast_shadow.queue WHERE n > 0"

func TestBesidePostgreSQL(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	w := newWallets(t, 2002, "1000000")
	l := startLoad(t, 4, 2000, func() func(call) error {
		conn := pgtest.Session(t, w.as("shop"))
		return func(c call) error { return w.send(conn, c) }
	})
	l.more(700)
	s := shadowtest.Start(t, programs(t), w.flags()...)
	l.more(500)
	if r := finds(t, s); r.Compared < 400 || r.Balances != 2002 {
		t.Fatalf("%+v", r)
	}
	troubleCluster(t, s, l, func() {
		pgtest.Do(t, w.as("shop"), // a rule that allows debt, and a write without the function
			"UPDATE wallets SET cents = cents - 500 WHERE id = 2000 RETURNING ballast_shadow.add('debit', '2000', 500, 'order-17', 300, cents)",
			"UPDATE wallets SET cents = cents + 2000 WHERE id = 2001")
	})
	planted := []string{"decided otherwise: 2000", "not mirrored: 2001"}
	finds(t, s, planted...)
	l.stop()
	if r := finds(t, s, planted...); r.GapCount != 0 || w.number(queueLength) != 0 {
		t.Fatalf("%d rows are left: %+v", w.number(queueLength), r)
	}
	t.Log("\n" + says(t, s, report, 5, "PostgreSQL moved -500; Ballast refuses it: insufficient_funds"))
}

func TestARefusalThatIsLeftOutHidesNoLaterOne(t *testing.T) {
	t.Parallel()
	w := newWallets(t, 1, "4500")
	s := shadowtest.Start(t, programs(t), w.flags()...)
	const refuse = "SELECT ballast_shadow.add('debit', '0', 20, 'blocked', cents + %[1]d, cents + %[1]d) FROM wallets"
	pgtest.Do(t, w.as("shop"), fmt.Sprintf(refuse, 1), fmt.Sprintf(refuse, 0))
	if r := finds(t, s, "decided otherwise: 0"); r.Unordered != 1 {
		t.Errorf("%d refusals were left out, want 1", r.Unordered)
	}
}

func TestLateCommitsFullQueueAndCrashOfPostgreSQL(t *testing.T) {
	t.Parallel()
	w := newWallets(t, 3, "4500")
	s := shadowtest.Start(t, programs(t), w.flags()...)
	conn, late := pgtest.Session(t, w.as("shop")), pgtest.Session(t, w.as("shop"), "BEGIN")
	testcheck.Must(t, w.send(late, call{0, -10, "late"}))
	testcheck.Must(t, w.send(conn, call{1, -10, "early"}))
	if r := finds(t, s); r.Compared != 1 {
		t.Fatalf("with a change in flight: %+v", r)
	}
	testcheck.Must(t, w.send(conn, call{0, -999, "refused at the old balance"}))
	_, err := late.Exec(t.Context(), "COMMIT")
	testcheck.Must(t, err)
	if r := finds(t, s); r.Compared+r.Unordered != 3 {
		t.Fatalf("after the late commit: %+v", r)
	}

	s.Kill()
	pgtest.Do(t, w.as("shop"), "BEGIN", "UPDATE wallets SET cents = 5300 WHERE id = 2",
		"SELECT ballast_shadow.add('credit', '2', 1, 'payment-' || n, 299 + n, 300 + n) FROM generate_series(1, 5000) n", "COMMIT")
	if rows := w.number(queueLength); rows > 4500 || rows < 4490 {
		t.Fatalf("the full queue has %d rows", rows)
	}
	l := startLoad(t, 1, 3, func() func(call) error { return func(c call) error { return w.send(conn, c) } })
	s.Restart()
	finds(t, s)
	l.more(50)
	l.stop()
	if r := finds(t, s); r.GapCount != 1 || r.Gaps[0].Reason != "the queue was full" || r.Compared < 4500 {
		t.Fatalf("after the full queue: %+v", r)
	}

	s.Stop()
	testcheck.Must(t, w.send(conn, call{1, 5, "lost with the queue"}))
	w.server.Crash(t)
	w.server.Up(t)
	s.Restart()
	finds(t, s)
	says(t, s, report, 6, "0 differences", "Because of gaps", "A gap may hide a difference")
	pgtest.Do(t, w.owner, "DELETE FROM wallets WHERE id = 1")
	if r := finds(t, s, "not mirrored: 1"); r.GapCount != 2 || r.Gaps[1].Copied != 1 {
		t.Fatalf("after the crash: %+v", r)
	}

	pgtest.Do(t, w.owner, "DROP SCHEMA ballast_shadow CASCADE")
	says(t, s, report, 3, "Create the queue")
}

func TestGuidesSQLFailsNoCall(t *testing.T) {
	t.Parallel()
	w := newWallets(t, 1, "1000000")
	pgtest.Do(t, w.owner, "ALTER TABLE wallets ALTER cents TYPE numeric", "CREATE ROLE worker LOGIN", "GRANT ALL ON wallets TO worker")
	prepared := []string{"PREPARE debit AS " + w.debit, "PREPARE refusal AS " + w.refusal}
	pgtest.Do(t, w.as("worker"), append(prepared, "EXECUTE debit (0, '12.50', 'a')", "EXECUTE refusal (0, '999.25', 'b')",
		"BEGIN READ ONLY", "EXECUTE refusal (0, '999', 'c')", "COMMIT")...)
	if cents := w.number("SELECT (100 * sum(amount::numeric))::bigint FROM ballast_shadow.queue"); cents != 1250+99925 {
		t.Errorf("the queued amounts add up to %d cents", cents)
	}
}

// When one session dies, PostgreSQL empties its unlogged tables, but keeps its start time.
func TestOnlyAnEmptiedQueueIsAGap(t *testing.T) {
	t.Parallel()
	w := newWallets(t, 1, "1000000")
	pgtest.Do(t, w.owner, "ALTER DATABASE shop SET default_transaction_isolation = serializable")
	s := shadowtest.Start(t, programs(t), w.flags()...)

	// While a serializable transaction is open, the predicate locks of others outlive their commit.
	open := pgtest.Session(t, w.owner, "BEGIN", "SELECT 1")
	testcheck.Must(t, w.send(pgtest.Session(t, w.as("shop")), call{0, -1, "serializable"}))
	finds(t, s)
	if n := w.number("SELECT count(*) FROM pg_locks WHERE mode = 'SIReadLock' AND relation::regclass::text LIKE '%queue%'"); n > 0 {
		t.Errorf("the shadow has %d locks with which real calls can conflict", n)
	}
	testcheck.Must(t, open.Close(t.Context()))

	s.Stop()
	testcheck.Must(t, w.send(pgtest.Session(t, w.as("shop")), call{0, -1, "kept"}))
	w.server.Down(t)
	w.server.Up(t)
	s.Restart()
	if r := finds(t, s); r.GapCount != 0 || r.Compared != 2 {
		t.Errorf("after a clean restart: %+v", r)
	}

	s.Stop()
	conn := pgtest.Session(t, w.as("shop"))
	testcheck.Must(t, w.send(conn, call{0, -1, "lost"}))
	testcheck.Must(t, syscall.Kill(int(conn.PgConn().PID()), syscall.SIGKILL))
	testcheck.Within(patience).Eventually(t, "an empty queue", func() bool {
		conn, err := pgx.Connect(t.Context(), w.owner)
		if err != nil {
			return false
		}
		defer conn.Close(t.Context())
		var rows int
		return conn.QueryRow(t.Context(), queueLength).Scan(&rows) == nil && rows == 0
	})
	s.Restart()
	if r := finds(t, s); r.GapCount != 1 || r.Unchecked != 1 {
		t.Errorf("after the crash of a session: %+v", r)
	}
}

func TestPromotedStandby(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	w := newWallets(t, 1, "1000000")
	standby := w.server.Standby(t)
	both := fmt.Sprintf("host=%s,%s user=shadow dbname=shop target_session_attrs=read-write", w.server.Host(), standby.Host())
	s := shadowtest.Start(t, programs(t), "--postgres", both, "--query", "select id, cents from wallets")
	testcheck.Must(t, w.send(pgtest.Session(t, w.as("shop")), call{0, -1, "before"}))
	finds(t, s)
	w.server.Down(t)
	standby.Promote(t)
	w.server, w.owner = standby, standby.Connect("shop")
	finds(t, s)
	testcheck.Must(t, w.send(pgtest.Session(t, w.as("shop")), call{0, -1, "after"}))
	if r := finds(t, s); r.GapCount != 1 || r.Compared != 2 {
		t.Fatalf("%+v", r)
	}
}
