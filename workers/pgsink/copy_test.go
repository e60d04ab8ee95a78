package pgsink

import (
	"math"
	"slices"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/ballastdb/ballast/internal/testing/pgtest"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
)

func TestCopiedValuesArriveUnchanged(t *testing.T) {
	connect := pgtest.Start(t).Connect("postgres")
	conn := pgtest.Session(t, connect, "SET DateStyle = 'German'", "SET TimeZone = 'Asia/Tokyo'",
		"CREATE TABLE copied (n bigint, text text, texts text[], amount numeric, time timestamptz)")
	texts := []string{"", `\N`, `\.`, "NULL", "a\tb\r\nc", `{"ü", '\'} `}
	const count = 2 * chunkBytes / 50 // rows, which fill several chunks
	var added newRows
	for n := range int64(count) {
		added.integer(n).text(texts[n%6]).textsOrNull(texts).decimal(numeric(math.MinInt64, 18)).time(time.Unix(0, -1)).end()
	}
	d := &database{conn: conn, schema: "public"}
	testcheck.Must(t, pgx.BeginFunc(t.Context(), conn, func(tx pgx.Tx) error {
		return d.copyRows(t.Context(), tx, "copied", &added, "n", "text", "texts", "amount", "time")
	}))

	for query, want := range map[string][]string{
		"SELECT text FROM copied ORDER BY n":                       slices.Repeat(texts, count)[:count],
		"SELECT unnest(texts) FROM copied WHERE n = 0":             texts,
		"SELECT DISTINCT concat_ws(' ', amount, time) FROM copied": {"-9.223372036854775808 1969-12-31 23:59:59.999999+00"},
	} {
		if got := rows(t, connect, query); !slices.Equal(got, want) {
			t.Errorf("%s: %d rows, want %d; they begin with %q", query, len(got), len(want), got[:min(len(got), len(texts))])
		}
	}
}
