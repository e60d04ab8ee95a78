package pgsink

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/testing/pgtest"
	"github.com/ballastdb/ballast/workers"
)

// blockWriting returns when the sink is in the middle of a transaction that it cannot finish.
func (r *running) blockWriting(connect string) {
	r.t.Helper()
	pgtest.Session(r.t, connect, "BEGIN", "LOCK "+r.Status().Schema+".entries")
	r.book.grow(50)
	pgtest.Await(r.t, connect, pgtest.Blocked)
}

// The primary dies, and its standby lacks the last transactions. One sink is writing, one has
// nothing new to write, and one starts before the standby is promoted.
func TestFailover(t *testing.T) {
	t.Parallel()
	primary := pgtest.Start(t)
	before := primary.Connect("postgres")
	pgtest.Do(t, before, DDL("busy"), DDL("idle"), DDL("late"))
	standby := primary.Standby(t)
	after := standby.Connect("postgres")
	both := before + " host=" + primary.Host() + "," + standby.Host()

	busy, idle := start(t, configOf(both, "busy")), start(t, configOf(both, "idle"))
	sinks := []*running{busy, idle}
	for _, r := range sinks {
		pgtest.Await(t, after, fmt.Sprintf("count(*) = %d FROM %s.entries", len(r.book.entries), r.Status().Schema))
	}
	standby.Detach(t)
	for _, r := range sinks {
		r.book.grow(50)
		r.catchesUp(before)
	}
	busy.blockWriting(before)
	primary.Crash(t)

	late := start(t, configOf(after+" target_session_attrs=read-write", "late"))
	late.says("it is a standby")
	for _, r := range sinks {
		r.says("it is a standby")
		r.says("SQLSTATE 25006")
		if !r.Status().Waiting || strings.Contains(r.logged(), "takes entries again") {
			t.Errorf("progress, although nothing can be written: %+v\n%s", r.Status(), r.logged())
		}
	}
	standby.Promote(t)
	for _, r := range append(sinks, late) {
		r.catchesUp(after)
	}
}

// A server that is down is waited for, also at the start and behind a proxy. Meanwhile the sink
// reports how far its tables fall behind.
func TestRestartedServer(t *testing.T) {
	t.Parallel()
	server := pgtest.Start(t)
	connect := server.Connect("postgres")
	pgtest.Do(t, connect, DDL("direct"), DDL("proxied"))
	server.Down(t)
	c := configOf(connect, "direct")
	if err := Run(t.Context(), newBook(1), c); err == nil || strings.Contains(err.Error(), "\n") ||
		strings.Count(err.Error(), "no such file") != 1 {
		t.Errorf("once, without a server: %v", err)
	}
	r, proxied := start(t, c), start(t, configOf(server.Relay(t, "postgres", 0, ""), "proxied"))
	r.says("no server answers")
	proxied.says("the connection broke")
	server.Up(t)
	r.catchesUp(connect)
	proxied.catchesUp(connect)

	for _, end := range []func(*testing.T){server.Down, server.Crash} {
		r.blockWriting(connect)
		end(t)
		r.book.grow(10)
		r.await("its lag", func(s workers.SinkStatus) bool {
			return s.Waiting && s.Behind() > 0 && s.Newest == uint64(len(r.book.entries))
		})
		server.Up(t)
		r.catchesUp(connect)
	}
}

// The server runs, but a connection silently stops passing bytes, or is refused.
func TestLostConnection(t *testing.T) {
	t.Parallel()
	server := pgtest.Start(t)
	connect := server.Connect("postgres")
	// begin starts a sink with a role and a schema of this name.
	begin := func(t *testing.T, name, through string, timeout time.Duration) *running {
		t.Helper()
		pgtest.Do(t, connect, DDL(name), "CREATE USER "+name+" IN ROLE pg_read_all_data, pg_write_all_data")
		c := configOf(through+" user="+name, name)
		c.Timeout = timeout
		return start(t, c)
	}
	const all, short = pgtest.Requests | pgtest.Answers, 700 * time.Millisecond

	t.Run("the sink ends its stale session", func(t *testing.T) {
		var sinks []*running
		for name, trigger := range map[string]string{"opening": "server_encoding", "copying": "\toperation-", "finishing": "SET sequence"} {
			sinks = append(sinks, begin(t, name, server.Relay(t, "postgres", all, trigger), short))
		}
		for _, r := range sinks {
			r.says("did not answer in time")
			r.catchesUp(connect)
		}
	})
	t.Run("the sink may not end it", func(t *testing.T) {
		pgtest.Do(t, connect, "REVOKE EXECUTE ON FUNCTION pg_terminate_backend FROM PUBLIC")
		r := begin(t, "patient", server.Relay(t, "postgres", all, "SET sequence"), short)
		r.says(`reason="an earlier session of this sink still holds the lock"`)
		// The operator does what the last error says, as often as it says so.
		r.await("to go on", func(s workers.SinkStatus) bool {
			if _, advice, found := strings.Cut(s.LastError, "end that session with "); found {
				pgtest.Do(t, connect, advice)
			}
			return s.Position == uint64(len(r.book.entries))
		})
		r.catchesUp(connect)
	})
	t.Run("the server ends the idle transaction", func(t *testing.T) {
		through := server.Relay(t, "postgres", pgtest.Requests, "FOR UPDATE")
		r := begin(t, "limited", through+" idle_in_transaction_session_timeout=300", time.Minute)
		r.says("took too long")
		r.says("SQLSTATE 25P03")
		r.catchesUp(connect)
	})
	t.Run("the database refuses connections", func(t *testing.T) {
		closed := server.Database(t, "closed")
		pgtest.Do(t, closed, DDL("ballast"))
		pgtest.Do(t, connect, "ALTER DATABASE closed ALLOW_CONNECTIONS false")
		r := start(t, configOf(closed, "ballast"))
		r.says("the server refuses")
		pgtest.Do(t, connect, "ALTER DATABASE closed ALLOW_CONNECTIONS true")
		r.catchesUp(closed)
	})
}
