package pgsink

import (
	"context"
	"errors"
	"slices"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/pgtest"
)

func TestThePreviousReleaseCanWriteTheTablesUntilTheRaise(t *testing.T) {
	connect := pgtest.Start(t).Database(t, "books")
	for schema, want := range map[string]struct {
		// before and last are the cluster's answers in the earlier runs and in the last run. The
		// last answer of a run repeats, and 0 is a failure.
		before, last []uint32
		rereads      bool
	}{
		"raised_while_it_runs": {[]uint32{13}, []uint32{13, 14}, false},
		"raised_between_runs":  {[]uint32{13}, []uint32{14}, false},
		"raised_unseen":        {[]uint32{13, 0}, []uint32{14}, true},
	} {
		c, b := configOf(connect, schema), newBook(1).grow(50)
		if err := errors.Join(Create(t.Context(), &c), Run(t.Context(), b, c)); err != nil {
			t.Fatal(err)
		}
		pgtest.Do(t, connect, "SET search_path = "+schema, "ALTER TABLE position DROP details_after", "UPDATE position SET schema_version = 8")
		run := func(wantVersion string, versions ...uint32) (rereads bool) {
			c.ClusterVersion = func(context.Context) (uint32, error) {
				version := versions[0]
				versions = versions[min(1, len(versions)-1):]
				return version, nil
			}
			feed := &expiredBook{book: b.grow(10), oldest: 1}
			err := Run(t.Context(), feed, c)
			if got := rows(t, connect, "SELECT schema_version::text FROM "+schema+".position"); err != nil || got[0] != wantVersion {
				t.Fatalf("%s: the tables have version %s, want %s: %v", schema, got, wantVersion, err)
			}
			return slices.Contains(feed.starts, 0)
		}
		for range 2 {
			run("8", want.before...)
		}
		if rereads := run("9", want.last...); rereads != want.rereads {
			t.Errorf("%s: the history was read again: %v", schema, rereads)
		}
		b.check(t, connect, schema)
	}
}
