package pgsink

import (
	"context"
	"errors"
	"iter"
	"math"
	"slices"
	"strings"
	"testing"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/pgtest"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// expiredBook is a feed whose entries before oldest have expired. It notes where watches start.
type expiredBook struct {
	*book
	oldest uint64
	starts []uint64
}

func (b *expiredBook) Watch(ctx context.Context, from client.Position) iter.Seq2[*ballastv1.WatchResponse, error] {
	if b.starts = append(b.starts, from.Sequence); from.Sequence+1 >= b.oldest {
		return b.book.Watch(ctx, from)
	}
	return func(yield func(*ballastv1.WatchResponse, error) bool) {
		yield(nil, &client.StatusError{Code: codes.OutOfRange, Reason: ballastv1.Reason_REASON_HISTORY_EXPIRED, OldestSequence: b.oldest})
	}
}

const dropVersion8 = "ALTER TABLE position DROP details_after, DROP suspensions_after; ALTER TABLE accounts DROP suspended;" +
	"ALTER TABLE top_ups DROP price, DROP currency;"

const dropVersion7 = dropVersion8 + "ALTER TABLE position DROP charges_after; ALTER TABLE entries DROP uncharged;"

const dropVersion6 = dropVersion7 + `
	DROP TABLE codes; ALTER TABLE position DROP codes_after; ALTER TABLE accounts DROP labels, DROP labels_sequence;
	ALTER TABLE entries DROP inherited_code, DROP other_debt, DROP group_place`

// TestMigrationReadsAgain checks which entries a migration reads. tests/compat has what it makes of
// them, in tables that the sink of 0.2.0 wrote.
func TestMigrationReadsAgain(t *testing.T) {
	connect := pgtest.Start(t).Database(t, "books")
	for schema, want := range map[string]struct {
		version uint32
		oldest  uint64
		kind    string   // of entry 5, as the old sink wrote it
		starts  []uint64 // the pass for version 6 comes last
		err     error
	}{
		"not_raised":    {version: 2, oldest: 1, kind: "kind", starts: []uint64{0}},
		"raised":        {version: 3, oldest: 1, kind: "kind", starts: []uint64{0, 0}},
		"expired":       {version: 3, oldest: 20, kind: "kind", starts: []uint64{0, 19, 0, 19}},
		"expired_grant": {version: 3, oldest: 20, kind: "'26'", err: ErrOtherVersion},
	} {
		c, b := configOf(connect, schema), newBook(1).grow(50).withoutCallers(math.MaxInt)
		if err := errors.Join(Create(t.Context(), &c), Run(t.Context(), b, c)); err != nil {
			t.Fatal(err)
		}
		pgtest.Do(t, connect, "SET search_path = "+schema, dropVersion6, "DROP TABLE grants, grant_parts, allowances, calendar_caps, code_caps",
			"ALTER TABLE position DROP reread_after, DROP callers_after, DROP additions_after", "ALTER TABLE entries DROP caller",
			"ALTER TABLE accounts DROP parent, DROP debt_limit, DROP restricted", "ALTER TABLE holds DROP spender",
			"ALTER TABLE entries DROP due_time, DROP due_time_ns, DROP spenders", "UPDATE position SET schema_version = 2",
			"UPDATE entries SET kind = "+want.kind+" WHERE sequence = 5")
		position := uint64(len(b.entries))
		feed := &expiredBook{book: b.grow(20), oldest: want.oldest}
		c.ClusterVersion = func(context.Context) (uint32, error) { return want.version, nil }
		err := Run(t.Context(), feed, c)
		if !errors.Is(err, want.err) || err != nil && !strings.Contains(err.Error(), "entry 5") {
			t.Fatalf("%s: %v", schema, err)
		}
		if err != nil {
			continue
		}
		if !slices.Equal(feed.starts, append(want.starts, position)) {
			t.Errorf("%s: watches start after %v, want %v and %d", schema, feed.starts, want.starts, position)
		}
		b.check(t, connect, schema)
	}
}

// withoutCallers makes the entries up to one older than cluster version 4.
func (b *book) withoutCallers(until int) *book {
	for _, e := range b.entries[:min(until, len(b.entries))] {
		e.Caller = ""
	}
	return b
}

// TestMigrationAddsCallers begins with the tables of a sink that has gone on after the cluster
// version was raised to 4.
func TestMigrationAddsCallers(t *testing.T) {
	connect := pgtest.Start(t).Database(t, "books")
	for schema, c := range map[string]struct {
		raised, oldest int // the last entry without a caller, and the first that is kept
		breaks         int
	}{
		"named_from_the_start": {raised: 0, oldest: 1},
		"raised_later":         {raised: 400, oldest: 1},
		"raised_afterwards":    {raised: math.MaxInt, oldest: 1},
		"older_ones_expired":   {raised: 400, oldest: 300},
		"named_ones_expired":   {raised: 100, oldest: 300},
		"all_expired":          {raised: 100, oldest: math.MaxInt},
		"interrupted":          {raised: 0, oldest: 1, breaks: 25},
	} {
		t.Run(schema, func(t *testing.T) {
			config, b := configOf(connect, schema), newBook(1).grow(600).withoutCallers(c.raised)
			if err := errors.Join(Create(t.Context(), &config), Run(t.Context(), b, config)); err != nil {
				t.Fatal(err)
			}
			pgtest.Do(t, connect, "SET search_path = "+schema, dropVersion6, "ALTER TABLE position DROP callers_after, DROP additions_after",
				"ALTER TABLE entries DROP caller",
				"ALTER TABLE grants DROP price, DROP currency, DROP deferred", "ALTER TABLE grant_parts DROP deferred_change",
				"DROP TABLE code_caps", "ALTER TABLE calendar_caps DROP alerts",
				"ALTER TABLE accounts DROP restricted", "ALTER TABLE grants DROP only_codes, DROP allowance, DROP starts, DROP waiting",
				"ALTER TABLE allowances DROP name, DROP only_codes, DROP alerts", "ALTER TABLE allowances ADD PRIMARY KEY (account)",
				"ALTER TABLE allowances DROP price, DROP currency", "UPDATE position SET schema_version = 3")
			if c.raised == 0 {
				pgtest.Do(t, connect, "UPDATE "+schema+".entries SET kind = '34' WHERE sequence = 5")
			}
			config.Batch = 50
			config.ClusterVersion = func(context.Context) (uint32, error) { return 4, nil }
			oldest := min(c.oldest, len(b.entries)+1)
			feed := &expiredBook{book: b.grow(20), oldest: uint64(oldest)}
			if c.breaks > 0 {
				b.breaks = c.breaks
				err := Run(t.Context(), feed, config)
				if begun := rows(t, connect, "SELECT (callers_after > 0)::text FROM "+schema+".position"); err == nil || begun[0] != "true" {
					t.Fatalf("the run was not interrupted halfway: %v, %v", err, begun)
				}
			}
			if err := Run(t.Context(), feed, config); err != nil {
				t.Fatal(err)
			}
			if whole := slices.Index(feed.starts, 0); c.raised == math.MaxInt && slices.Contains(feed.starts[whole+1:], 0) {
				t.Errorf("watches start after %v, although no entry of the tables has a caller", feed.starts)
			}
			b.withoutCallers(oldest-1).check(t, connect, schema)
			if got := rows(t, connect, "SELECT concat(schema_version, callers_after) FROM "+schema+".position"); got[0] != "8" {
				t.Errorf("the version and the progress are %q, want 8 and none", got)
			}
		})
	}
}

// TestMigrationBeginsAtTheFirstAddition checks which entries are read. tests/compat has what comes
// of them, with the real sink of 0.4.0.
func TestMigrationBeginsAtTheFirstAddition(t *testing.T) {
	connect := pgtest.Start(t).Database(t, "books")
	for schema, want := range map[string]struct {
		oldest uint64
		starts []uint64
	}{
		"kept":        {1, []uint64{9, 0}},
		"expired":     {20, []uint64{9, 19, 0, 19}},
		"all_expired": {math.MaxInt, []uint64{9, 0}},
	} {
		c, b := configOf(connect, schema), newBook(1).grow(50)
		if err := errors.Join(Create(t.Context(), &c), Run(t.Context(), b, c)); err != nil {
			t.Fatal(err)
		}
		pgtest.Do(t, connect, "SET search_path = "+schema, dropVersion6, "ALTER TABLE position DROP additions_after",
			"UPDATE position SET schema_version = 4",
			`UPDATE entries SET kind = 'allowance_granted', details = '{"grant": {"first_sequence": "5"}}' WHERE sequence IN (5, 10)`)
		position := uint64(len(b.entries))
		feed := &expiredBook{book: b.grow(20), oldest: min(want.oldest, position+1)}
		c.ClusterVersion = func(context.Context) (uint32, error) { return 5, nil }
		if err := Run(t.Context(), feed, c); err != nil || !slices.Equal(feed.starts, append(want.starts, position)) {
			t.Errorf("%s: watches start after %v, want %v and %d: %v", schema, feed.starts, want.starts, position, err)
		}
	}
}

func TestMigrationAddsWhatStayedUncharged(t *testing.T) {
	connect := pgtest.Start(t).Database(t, "books")
	for schema, want := range map[string]struct {
		version uint32
		oldest  uint64
		starts  []uint64
		charges []string
	}{
		"not_raised": {9, 1, nil, nil},
		"raised":     {10, 1, []uint64{0}, []string{"10 true", "30 false"}},
		"expired":    {10, 20, []uint64{0, 19}, []string{"30 false"}},
	} {
		c, b := configOf(connect, schema), newBook(1).grow(50)
		if err := errors.Join(Create(t.Context(), &c), Run(t.Context(), b, c)); err != nil {
			t.Fatal(err)
		}
		pgtest.Do(t, connect, "SET search_path = "+schema, dropVersion7, "UPDATE position SET schema_version = 6")
		b.entries[9].Uncharged = new(int64(250))
		b.entries[29].Uncharged = new(int64(0))
		position := uint64(len(b.entries))
		feed := &expiredBook{book: b.grow(20), oldest: want.oldest}
		c.ClusterVersion = func(context.Context) (uint32, error) { return want.version, nil }
		if err := Run(t.Context(), feed, c); err != nil || !slices.Equal(feed.starts, append(want.starts, position)) {
			t.Errorf("%s: watches start after %v, want %v and %d: %v", schema, feed.starts, want.starts, position, err)
		}
		got := rows(t, connect, "SELECT sequence || ' ' || (uncharged > 0) FROM "+schema+".entries WHERE uncharged IS NOT NULL ORDER BY 1")
		if !slices.Equal(got, want.charges) {
			t.Errorf("%s: the charges are %q, want %q", schema, got, want.charges)
		}
	}
}

func TestMigrationTellsSuspensionsFromFreezes(t *testing.T) {
	connect := pgtest.Start(t).Database(t, "books")
	c, b := configOf(connect, "ballast"), newBook(1)
	b.suspends = true
	if err := errors.Join(Create(t.Context(), &c), Run(t.Context(), b.grow(600), c)); err != nil {
		t.Fatal(err)
	}
	b.check(t, connect, "ballast")
	const query = `SELECT id FROM ballast.accounts WHERE suspended
		UNION ALL SELECT sequence || ' ' || details::text FROM ballast.entries WHERE kind = 'frozen_set' ORDER BY 1`
	want := rows(t, connect, query)
	if len(rows(t, connect, "SELECT id FROM ballast.accounts WHERE suspended")) == 0 {
		t.Fatal("no account is suspended")
	}
	pgtest.Do(t, connect, "SET search_path = ballast", dropVersion8, "UPDATE position SET schema_version = 7",
		"UPDATE entries SET details = details #- '{freeze,suspended}' WHERE kind = 'frozen_set'")
	c.ClusterVersion = func(context.Context) (uint32, error) { return 11, nil }
	if err := Run(t.Context(), b, c); err != nil {
		t.Fatal(err)
	}
	if got := rows(t, connect, query); !slices.Equal(got, want) {
		t.Errorf("after the migration: %q, want %q", got, want)
	}
}

func TestMigrationAddsThePricesOfTopUps(t *testing.T) {
	connect := pgtest.Start(t).Database(t, "books")
	c, b := configOf(connect, "ballast"), newBook(1)
	b.suspends = true
	if err := errors.Join(Create(t.Context(), &c), Run(t.Context(), b.grow(600), c)); err != nil {
		t.Fatal(err)
	}
	if len(rows(t, connect, "SELECT account FROM ballast.top_ups WHERE price = amount * 100 + 1 AND currency = 'JPY'")) == 0 {
		t.Fatal("no top-up has its price")
	}
	const query = `SELECT concat_ws(' ', id, price, currency) FROM ballast.top_ups
		UNION ALL SELECT sequence || ' ' || details::text FROM ballast.entries WHERE details ? 'top_up' ORDER BY 1`
	want := rows(t, connect, query)
	pgtest.Do(t, connect, "SET search_path = ballast", dropVersion8, "UPDATE position SET schema_version = 7",
		"UPDATE entries SET details = details #- '{top_up,price}' #- '{top_up,currency}'")
	c.ClusterVersion = func(context.Context) (uint32, error) { return 11, nil }
	if err := Run(t.Context(), b, c); err != nil {
		t.Fatal(err)
	}
	if got := rows(t, connect, query); !slices.Equal(got, want) {
		t.Errorf("after the migration: %q, want %q", got, want)
	}
}
