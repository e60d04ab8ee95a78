package pgsink

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/internal/testing/pgtest"
	"github.com/ballastdb/ballast/workers"
)

func TestASecondSinkStandsBy(t *testing.T) {
	connect := pgtest.Start(t).Database(t, "books")
	c := configOf(connect, "ballast")
	created := make(chan error, 2)
	for range 2 {
		go func() { created <- Create(t.Context(), &c) }()
	}
	if a, b := <-created, <-created; a != nil && b != nil || !errors.Is(errors.Join(a, b), ErrExists) {
		t.Fatalf("two sinks create the tables at once: %v, %v", a, b)
	}

	newer := newBook(1).grow(20)
	newer.entries[5].Kind = 9999
	if err := Run(t.Context(), newer, c); !errors.Is(err, opinfo.ErrNewerKind) {
		t.Fatalf("an entry of a newer kind: %v", err)
	}

	first := pgtest.Session(t, connect)
	if _, err := first.Exec(t.Context(), "SELECT pg_advisory_lock($1)", lockKey("ballast")); err != nil {
		t.Fatal(err)
	}
	c.Timeout = 2 * time.Second
	second := start(t, c)
	second.await("a wait that outlasts the timeout", func(s workers.SinkStatus) bool {
		return s.Standby && !s.Waiting && strings.Count(second.logged(), "waiting for the lock") > 1
	})
	if err := first.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	second.catchesUp(connect)
	if second.Status().Standby {
		t.Error("it writes, and says that it stands by")
	}
}

func TestASinkThatIsCutOffFromTheClusterGivesWay(t *testing.T) {
	connect := pgtest.Start(t).Database(t, "books")
	c := configOf(connect, "ballast")
	if err := Create(t.Context(), &c); err != nil {
		t.Fatal(err)
	}
	c.Timeout = 2 * time.Second
	c.Once = false
	var healed atomic.Bool
	feed := Current{member{newBook(1).grow(20)}, func(context.Context) bool { return healed.Load() }}
	ended := make(chan error, 1)
	go func() {
		ended <- Run(t.Context(), feed, c)
	}()
	t.Cleanup(func() {
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
	const locked = "EXISTS (SELECT FROM pg_locks WHERE locktype = 'advisory')"
	pgtest.Await(t, connect, "(SELECT sequence >= 20 FROM ballast.position)") // entries need no leader
	pgtest.Await(t, connect, "NOT "+locked)
	healed.Store(true)
	pgtest.Await(t, connect, locked)
}
