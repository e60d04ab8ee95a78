package redisbook

import (
	"bytes"
	"io"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/redistest"
)

// realDumps were written by these servers, after those commands of every-type.txt that they know.
var realDumps = []string{"testdata/redis-8.6.rdb", "testdata/redis-8.8.rdb", "testdata/valkey-9.1.rdb"}

func TestOtherKeysDoNotMatter(t *testing.T) {
	long := strings.Repeat("a", 50)
	redis := redistest.Start(t)
	redis.Do(t, "MSET balance:a 12.50 balance:"+long+" 7", "HSET user:b quota 3.25", "XADD s 1-1 a b", "XGROUP CREATE s g 0",
		"XREADGROUP GROUP g c STREAMS s >", "SAVE")
	jobs := redistest.Start(t, "--enable-debug-command", "local")
	jobs.Do(t, "DEBUG QUICKLIST-PACKED-THRESHOLD 8kb", "RPUSH jobs "+strings.Repeat("x", 9000)+" small",
		"MSET balance:a 12.50 balance:"+long+" 7", "HSET user:b quota 3.25", "SAVE")
	for _, dump := range append([]string{filepath.Join(redis.Dir, "dump.rdb"), filepath.Join(jobs.Dir, "dump.rdb")}, realDumps...) {
		b := bookOf(t, "balance:{account}, user:{account} quota")
		b.Dump = dump
		got, err := rows(t, b)
		if err != nil || !maps.Equal(got, map[string]string{"a": "12.50", long: "7", "b": "3.25"}) || b.expiring > 0 {
			t.Errorf("%s: %v, %v, %q", dump, got, err, b.Warnings())
		}
	}
}

// What has passed the filter passes it again unchanged.
func FuzzDumpFilter(f *testing.F) {
	for _, path := range realDumps {
		dump, err := os.ReadFile(path)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(dump)
	}
	filter := func(dump []byte) ([]byte, error) {
		return io.ReadAll(newDumpFilter(bytes.NewReader(dump), func(key string) bool { return len(key)%2 == 0 }))
	}
	f.Fuzz(func(t *testing.T, dump []byte) {
		once, err := filter(dump)
		if err != nil {
			return
		}
		twice, err := filter(once)
		if err != nil || !bytes.Equal(once, twice) {
			t.Errorf("%q, then %q, %v", once, twice, err)
		}
	})
}

func TestOldAndPartialDumps(t *testing.T) {
	const key, end = "\x00\x01a\x031.5", "\xff\x00\x00\x00\x00\x00\x00\x00\x00"
	for content, want := range map[string]string{
		"\xfa\x08aof-base\xc0\x01" + key + end:    "only the start of an append-only file",
		"\xfa\x05ctime\x0a1000000000" + key + end: "written on 9 September 2001",
		key + "\xfa\x01x\x3f" + end[1:]:           "cut off",
		end:                                       "no key has a balance",
	} {
		b := bookOf(t, "{account}")
		b.Dump = filepath.Join(t.TempDir(), "dump.rdb")
		if err := os.WriteFile(b.Dump, []byte("REDIS0011"+content), 0o600); err != nil {
			t.Fatal(err)
		}
		checkSays(t, b, want)
	}
}

// checkSays reads a book, and looks for a text in the error, or else in the warnings.
func checkSays(t *testing.T, b *Book, want string) {
	t.Helper()
	_, err := rows(t, b)
	said := strings.Join(b.Warnings(), "\n")
	if err != nil {
		said = "error: " + err.Error()
	}
	if !strings.Contains(said, want) {
		t.Errorf("%s: %q, want %q", b.Name(), said, want)
	}
}

func TestExpiryIsReported(t *testing.T) {
	redis := redistest.Start(t)
	redis.Do(t, "SET balance:a 1.5", "SETEX balance:b 9000 2.5", "SETEX session 9000 x", "SAVE")
	live, dump := bookOf(t, "balance:{account}"), bookOf(t, "balance:{account}")
	live.Server, dump.Dump = server(t, "valkey://"+redis.Address), filepath.Join(redis.Dir, "dump.rdb")
	checkSays(t, live, `1 key expires in Redis, such as "balance:b"`)
	checkSays(t, dump, `1 key expires in Redis, such as "balance:b"`)
}

func TestReplicaWithoutItsPrimary(t *testing.T) {
	primary := redistest.Start(t, "--requirepass", "new")
	replica := redistest.Start(t)
	replica.Do(t, "SET a 100.00")
	b := bookOf(t, "{account}")
	b.Server = server(t, "redis://"+replica.Address+"?max_retries=-1")
	var last error
	for _, last = range b.Rows(t.Context()) {
		replica.Do(t, "REPLICAOF "+strings.Replace(primary.Address, ":", " ", 1))
	}
	if last == nil {
		t.Error("a replica that was cut off while it was read counts as current")
	}
	checkSays(t, b, "/0: this replica has lost its primary "+primary.Address)
}

func TestSentinelNamesThePrimary(t *testing.T) {
	info := Info{"redis_mode": "sentinel", "master0": "name=mymaster,status=ok,address=db-1:6379,slaves=2,sentinels=3"}
	if err := info.CheckSource(); err == nil || !strings.Contains(err.Error(), "primary of mymaster is db-1:6379") {
		t.Error(err)
	}
}
