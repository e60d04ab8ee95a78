package pgsink

import (
	"errors"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/pgtest"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
)

// Another run of a rewind may leave the tables with as many entries as they had.
func TestALockNoticesAnotherEntryWithTheSameNumber(t *testing.T) {
	c := configOf(pgtest.Start(t).Database(t, "books"), "ballast")
	testcheck.Must(t, Create(t.Context(), &c))
	testcheck.Must(t, Run(t.Context(), newBook(1).grow(20), c))
	tables, err := OpenTables(t.Context(), c.withDefaults(), "history")
	testcheck.Must(t, err)
	defer tables.Close()
	testcheck.Must(t, tables.Lock(t.Context(), func() {}))
	pgtest.Do(t, c.Connect, "UPDATE ballast.position SET log_time_ns = log_time_ns + 1")
	if err := tables.Lock(t.Context(), func() {}); !errors.Is(err, ErrOtherSink) {
		t.Errorf("got %v, want %v", err, ErrOtherSink)
	}
}

// Without a link, a sink that had stopped there would not notice a restore.
func TestEveryStoredPositionHasALink(t *testing.T) {
	c := configOf(pgtest.Start(t).Database(t, "books"), "ballast")
	testcheck.Must(t, Create(t.Context(), &c))
	pgtest.Do(t, c.Connect, "ALTER TABLE ballast.position ADD CHECK (sequence = 0 OR link <> 0)")
	testcheck.Must(t, Run(t.Context(), newBook(1).grow(2000), c))
	checkWhole(t, c.Connect)
}
