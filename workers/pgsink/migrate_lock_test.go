package pgsink

import (
	"context"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/pgtest"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
)

// oldTables makes tables that need a migration.
func oldTables(t *testing.T) Config {
	c := configOf(pgtest.Start(t).Database(t, "books"), "ballast")
	testcheck.Must(t, Create(t.Context(), &c))
	pgtest.Do(t, c.Connect, "SET search_path = ballast", dropVersion8, "UPDATE position SET schema_version = 7")
	return c
}

// readTables fails if the tables stay locked.
func readTables(t *testing.T, connect string) {
	t.Helper()
	pgtest.Do(t, connect, "SET lock_timeout = '5s'", "SELECT FROM ballast.position, ballast.accounts, ballast.top_ups")
}

func TestAMigrationBehindAReportBlocksNoReader(t *testing.T) {
	c := oldTables(t)
	report := pgtest.Session(t, c.Connect, "BEGIN", "SELECT FROM ballast.accounts")
	r := start(t, c)
	pgtest.Await(t, c.Connect, pgtest.Blocked)
	readTables(t, c.Connect)
	r.says("another transaction holds a lock")

	testcheck.Must(t, report.Close(t.Context()))
	r.catchesUp(c.Connect)
}

func TestAMigrationThatWaitsForTheClusterBlocksNoReader(t *testing.T) {
	c := oldTables(t)
	c.ClusterVersion = func(context.Context) (uint32, error) {
		readTables(t, c.Connect)
		return 11, nil
	}
	testcheck.Must(t, Run(t.Context(), newBook(1).grow(20), c))
}

// PostgreSQL cancels an autovacuum only for a session that has waited for deadlock_timeout.
func TestAMigrationWaitsForAVacuumWithoutBlockingReaders(t *testing.T) {
	c := oldTables(t)
	vacuum := pgtest.Session(t, c.Connect, "BEGIN", "LOCK ballast.accounts IN SHARE UPDATE EXCLUSIVE MODE")
	r := start(t, c)
	pgtest.Await(t, c.Connect, "EXISTS (SELECT FROM pg_locks WHERE NOT granted AND waitstart < now() - interval '1s')")
	readTables(t, c.Connect)

	testcheck.Must(t, vacuum.Close(t.Context()))
	r.catchesUp(c.Connect)
}
