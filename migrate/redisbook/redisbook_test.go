package redisbook

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	redigo "github.com/gomodule/redigo/redis"
	"go.uber.org/goleak"

	"github.com/ballastdb/ballast/doors/redis/keys"
	"github.com/ballastdb/ballast/internal/testing/redistest"
	"github.com/ballastdb/ballast/migrate/cells"
	"github.com/ballastdb/ballast/migrate/importer"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func bookOf(t *testing.T, rules string) *Book {
	t.Helper()
	parsed, err := keys.Parse(rules)
	if err != nil {
		t.Fatal(err)
	}
	return &Book{Rules: parsed, Scale: 2}
}

func server(t *testing.T, url string) *Server {
	t.Helper()
	s, err := ParseServer(url, "", "", 20*time.Second)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// rows are a book's, by account: the balance, or what is wrong with it.
func rows(t *testing.T, b *Book) (map[string]string, error) {
	t.Helper()
	found := map[string]string{}
	for row, err := range b.Rows(t.Context()) {
		if err != nil {
			return found, err
		}
		text := row.Balance
		if row.Problem != "" {
			text = row.Place + ": " + row.Problem
		}
		if _, twice := found[row.Account]; twice && row.Problem == "" {
			t.Errorf("account %q comes twice", row.Account)
		}
		found[row.Account] = text
	}
	return found, nil
}

// TestBalances: the same ones come from a server and from its dump, whatever shape they have.
func TestBalances(t *testing.T) {
	redis := redistest.Start(t)
	redis.Do(t, "MSET balance:a 12.50 balance:b -3 balance:text abc other:c 9 balance:long "+strings.Repeat("7", 1000),
		"RPUSH balance:list 1 2", "HSET user:7 quota 40.25 name x", "HSET user:8 name x", "HSET all d 1.5 e 2.5", "SET user:9 1",
		"SETEX balance:ending 1000 4.00", "SAVE")
	for rules, want := range map[string]map[string]string{
		"balance:{account}": {
			"a": "12.50", "b": "-3", "text": "abc", "ending": "4.00", "long": strings.Repeat("7", 65),
			"list": "key balance:list: it is not a string",
		},
		"user:{account} quota": {"7": "40.25", "9": "key user:9, field quota: it is not a hash"},
		"all {account}":        {"d": "1.5", "e": "2.5"},
		"balance:{account}, other:{account}, all {account}": {
			"a": "12.50", "b": "-3", "text": "abc", "ending": "4.00", "long": strings.Repeat("7", 65),
			"list": "key balance:list: it is not a string",
			"c":    "9", "d": "1.5", "e": "2.5",
		},
	} {
		live, dump := bookOf(t, rules), bookOf(t, rules)
		live.Server, dump.Dump = server(t, "redis://"+redis.Address), filepath.Join(redis.Dir, "dump.rdb")
		for _, b := range []*Book{live, dump} {
			got, err := rows(t, b)
			if err != nil {
				t.Fatalf("%s: %v", rules, err)
			}
			for account, text := range want {
				if !strings.HasPrefix(got[account], text) {
					t.Errorf("%s, %s: account %s has %q, want %q", b.Name(), rules, account, got[account], text)
				}
			}
			if len(got) != len(want) {
				t.Errorf("%s, %s: %v", b.Name(), rules, got)
			}
			if strings.Contains(b.Form(), `1 key without a balance, such as "user:8"`) != strings.HasPrefix(rules, "user:") {
				t.Errorf("%s, %s: %s", b.Name(), rules, b.Form())
			}
		}
	}
}

// each has a text for each number.
func each(from, until int, format string) string {
	var b strings.Builder
	for i := from; i < until; i++ {
		fmt.Fprintf(&b, format, i)
	}
	return b.String()
}

// TestEachOnce: a table that shrinks while it is read has SCAN give keys again; each comes once,
// and all that were there do.
func TestEachOnce(t *testing.T) {
	redis := redistest.Start(t)
	redis.Do(t, "MSET"+each(0, 20_000, " balance:%d 1.5"), "MSET"+each(0, 40_000, " passing:%d 1"))
	b := bookOf(t, "balance:{account}")
	b.Server = server(t, "redis://"+redis.Address)
	found := 0
	for row, err := range b.Rows(t.Context()) {
		if err != nil || row.Problem != "" || row.Balance != "1.5" {
			t.Fatalf("%+v, %v", row, err)
		}
		if found++; found%2000 == 0 {
			redis.Do(t, "DEL"+each((found-2000)*2, found*2, " passing:%d"))
		}
	}
	if found != 20_000 {
		t.Errorf("%d balances of 20000", found)
	}
}

// The way back from a move writes balances in the unit in which they were read.
func TestNamedUnitIsReadAndWrittenBack(t *testing.T) {
	redis := redistest.Start(t)
	redis.Do(t, "SET a 1250")
	b := bookOf(t, "{account}")
	b.Server, b.Unit, b.Size = server(t, "redis://"+redis.Address), Named, "0.01"
	b.SetLedger(6, "USD")
	conn, err := redigo.DialContext(t.Context(), "tcp", redis.Address)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	found, err := b.Lookup(t.Context(), conn, []string{"a"})
	if err != nil || found[0].Units != 12_500_000 || found[0].Format(990_000) != "99" || found[0].Format(-5_000) != "-0.5000" {
		t.Errorf("%+v, %v", found, err)
	}
}

// TestUnits: whole numbers are never guessed at.
func TestUnits(t *testing.T) {
	redis := redistest.Start(t)
	redis.Do(t, "MSET a 1250 b 0", "SELECT 1", "MSET a 12.5 b 7.864415950000000008 c 1e5")
	read := func(database int, change func(*Book)) (map[string]string, error) {
		b := bookOf(t, "{account}")
		b.Server = server(t, fmt.Sprintf("redis://%s/%d", redis.Address, database))
		change(b)
		return rows(t, b)
	}
	_, err := read(0, func(*Book) {})
	var usage *importer.UsageError
	if !errors.As(err, &usage) || !strings.Contains(err.Error(),
		"key a has 1250, and no balance has a decimal point: give --unit 0.01 if that is 12.50, or --major-units if it is 1250.00") {
		t.Errorf("undecided: %v", err)
	}
	if got, err := read(0, func(b *Book) { b.Unit = Minor }); err != nil || got["a"] != "12.50" || got["b"] != "0.00" {
		t.Errorf("minor: %v, %v", got, err)
	}
	if got, err := read(0, func(b *Book) { b.Unit = Major }); err != nil || got["a"] != "1250" {
		t.Errorf("major: %v, %v", got, err)
	}
	if got, err := read(0, func(b *Book) { b.Scale = 0 }); err != nil || got["a"] != "1250" {
		t.Errorf("a ledger without decimals: %v, %v", got, err)
	}
	if got, err := read(1, func(b *Book) { b.Unit = Minor }); err != nil || !strings.Contains(got["a"], "key a: ") {
		t.Errorf("decimals of minor units: %v, %v", got, err)
	}
	if got, err := read(1, func(*Book) {}); err != nil || !strings.HasSuffix(got["b"], "--round rounds it") {
		t.Errorf("remains of floating point: %v, %v", got, err)
	}
	if got, err := read(1, func(b *Book) {
		b.Round = true
	}); err != nil || got["a"] != "12.5" || got["b"] != "7.86" || got["c"] != "100000.00" {
		t.Errorf("rounded: %v, %v", got, err)
	}
}

// A few values with a decimal point do not make major units of all others.
func TestOddValuesDoNotSettleTheUnit(t *testing.T) {
	redis := redistest.Start(t)
	b := bookOf(t, "{account}")
	b.Server = server(t, "redis://"+redis.Address)
	for odd, want := range map[string]string{
		" odd 1249.5":                 "only 1 balance has significant decimals (key odd has 1249.5): give --unit 0.01",
		each(0, 20, " odd%d 1249.5"):  "only 20 balances have significant decimals",
		each(0, 300, " odd%d v1.2"):   "no balance has a decimal point",
		each(0, 300, " odd%d 0.0"):    "all decimals are zeros",
		each(0, 300, " odd%d 1250.0"): "all decimals are zeros",
		each(0, 50, " odd%d 12.5"):    "most balances are whole numbers, and are read as major units",
	} {
		redis.Do(t, "FLUSHALL", "MSET"+each(0, 199, " %d 1250")+odd)
		checkSays(t, b, want)
	}
	redis.Do(t, "FLUSHALL", "MSET a 1250.00 b 700.00")
	if got, err := rows(t, b); err != nil || got["a"] != "1250.00" {
		t.Errorf("as many zeros as the currency has decimals: %v, %v", got, err)
	}
	redis.Do(t, "FLUSHALL", "MSET a 1250 b 1250.0 odd 1249.5")
	b.Unit = Minor
	if got, err := rows(t, b); err != nil || got["b"] != "12.50" || !strings.HasSuffix(got["odd"], "--round rounds it") {
		t.Errorf("%v, %v", got, err)
	}
	b.Round = true
	if got, err := rows(t, b); err != nil || got["odd"] != "12.50" || len(b.Warnings()) > 0 {
		t.Errorf("rounded: %v, %v, %q", got, err, b.Warnings())
	}
	redis.Do(t, "MSET a 12.50 b 3.25")
	checkSays(t, b, "give --major-units instead")
}

func TestADoubtAboutTheUnitStopsAnImport(t *testing.T) {
	redis := redistest.Start(t)
	for name, c := range map[string]struct {
		balances      string
		unit          Unit
		scale         uint32
		flag, settles string
	}{
		"mostly whole":             {each(0, 100, " %d 1250") + each(0, 50, " odd%d 12.5"), Undecided, 2, "--major-units", "1"},
		"fractions of minor units": {" a 12.50 b 3.25", Minor, 2, "--unit 0.01", "0.01"},
		"a finer ledger":           {" a 1250", Minor, 4, "--unit 0.0001", "0.0001"},
	} {
		redis.Do(t, "FLUSHALL", "MSET"+c.balances)
		b := bookOf(t, "{account}")
		b.Server, b.Unit, b.Round, b.StopAtDoubt = server(t, "redis://"+redis.Address), c.unit, true, true
		b.SetLedger(c.scale, "USD")
		if _, err := rows(t, b); err == nil || !strings.Contains(err.Error(), c.flag) {
			t.Errorf("%s: %v", name, err)
		}
		b.Unit, b.Size = Named, cells.Unit(c.settles)
		b.SetLedger(c.scale, "USD")
		if _, err := rows(t, b); err != nil {
			t.Errorf("%s, with the flag: %v", name, err)
		}
	}
}

// TestUnitOfRules: the rules of redis_keys say it.
func TestUnitOfRules(t *testing.T) {
	redis := redistest.Start(t)
	redis.Do(t, "MSET minor:a 1250 major:b 1250")
	b := bookOf(t, "minor:{account}, major:{account} as decimals")
	b.Server, b.Unit = server(t, "redis://"+redis.Address), ByRule
	if got, err := rows(t, b); err != nil || got["a"] != "12.50" || got["b"] != "1250" {
		t.Errorf("%v, %v", got, err)
	}
}

// TestTwoKeys of one account are no sum and no choice.
func TestTwoKeys(t *testing.T) {
	redis := redistest.Start(t)
	redis.Do(t, "MSET balance:a 1.5 credit:a 2.5")
	b := bookOf(t, "balance:{account}, credit:{account}")
	b.Server = server(t, "redis://"+redis.Address)
	if got, err := rows(t, b); err != nil || !strings.Contains(got["a"], `another key names account "a", too`) {
		t.Errorf("%v, %v", got, err)
	}
}

// TestSecretsStaySecret: neither addresses nor errors have a password.
func TestSecretsStaySecret(t *testing.T) {
	redis := redistest.Start(t, "--requirepass", "sesame/1")
	for url, want := range map[string]string{
		"redis://:sesame%2F1@" + redis.Address: "", "redis://u:sesame/1@" + redis.Address: "expected a URL", "sesame/1@host": "expected a URL",
		"redis://:sesame2@" + redis.Address: "WRONGPASS", "redis://" + redis.Address: "REDISCLI_AUTH",
	} {
		b := bookOf(t, "{account}")
		var err error
		if b.Server, err = ParseServer(url, "", "", 20*time.Second); err == nil {
			_, err = rows(t, b)
		}
		switch {
		case want == "" && err != nil, want != "" && (err == nil || !strings.Contains(err.Error(), want)):
			t.Errorf("%s: %v, want %q", url, err, want)
		case err != nil && strings.Contains(err.Error(), "sesame"):
			t.Errorf("%s: the error has the password: %v", url, err)
		}
	}
	for _, c := range [][2]string{{"sesame/1", ""}, {"", "sesame/1"}} {
		b := bookOf(t, "{account}")
		var err error
		if b.Server, err = ParseServer("redis://"+redis.Address, c[0], c[1], 20*time.Second); err != nil {
			t.Fatal(err)
		}
		if _, err := rows(t, b); err != nil || strings.Contains(b.Name()+b.Form(), "sesame") {
			t.Errorf("%q: %v", c, err)
		}
	}
}

// TestRestartEndsReading: SCAN does not go on where it was, so keys would be missing without a
// word.
func TestRestartEndsReading(t *testing.T) {
	redis := redistest.Start(t)
	redis.Do(t, "MSET"+each(0, 5000, " %d 1.5"), "SAVE")
	b := bookOf(t, "{account}")
	b.Server = server(t, "redis://"+redis.Address)
	found := 0
	for _, err := range b.Rows(t.Context()) {
		if err != nil {
			if !strings.Contains(err.Error(), "run the same command again") {
				t.Error(err)
			}
			return
		}
		if found++; found == 1 {
			redis.Restart(t)
		}
	}
	t.Errorf("%d balances from two runs of a server", found)
}

// TestDumps: what is damaged, cut off or too new is refused before a balance is taken.
func TestDumps(t *testing.T) {
	redis := redistest.Start(t)
	redis.Do(t, "MSET a 1.5 b 2.5", "SELECT 3", "SET c 3.5", "SAVE")
	good, err := os.ReadFile(filepath.Join(redis.Dir, "dump.rdb"))
	if err != nil {
		t.Fatal(err)
	}
	with := func(change func([]byte) []byte) string {
		path := filepath.Join(t.TempDir(), "dump.rdb")
		if err := os.WriteFile(path, change(append([]byte{}, good...)), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	unsummed := func(data []byte) []byte { clear(data[len(data)-8:]); return data } // as with rdbchecksum no
	for name, c := range map[string]struct {
		change func([]byte) []byte
		want   string
	}{
		"a flipped bit": {func(d []byte) []byte { d[len(d)/2] ^= 4; return d }, "checksum is wrong"},
		"cut off":       {func(d []byte) []byte { return d[:len(d)-20] }, "checksum is wrong"},
		"a few bytes":   {func(d []byte) []byte { return d[:12] }, "cut off"},
		"empty":         {func([]byte) []byte { return nil }, "not a Redis dump (RDB)"},
		"a text":        {func([]byte) []byte { return []byte("id,balance\na,1.50\n") }, "not a Redis dump (RDB)"},
		"too new":       {func(d []byte) []byte { return unsummed(append([]byte("REDIS0015"), d[9:]...)) }, "version 15 cannot be read"},
		"Valkey 81":     {func(d []byte) []byte { copy(d, "VALKEY081"); return unsummed(d) }, "dump of version 81 of Valkey cannot be read"},
		"no sum":        {unsummed, ""},
	} {
		b := bookOf(t, "{account}")
		b.Dump = with(c.change)
		got, err := rows(t, b)
		if c.want == "" && (err != nil || len(got) != 2) || c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want) ||
			len(got) > 0) {
			t.Errorf("%s: %v, %v", name, got, err)
		}
		if c.want == "" && !strings.Contains(b.Form(), "database 3 has 1 more key") {
			t.Errorf("%s: %s", name, b.Form())
		}
	}
}
