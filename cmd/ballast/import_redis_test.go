package main

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/testing/redistest"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// TestRedisMovesOver tells the move without a mover: a look, an import while
// Redis serves, the rest when its writers have stopped, and a comparison. A balance that was used
// here is never put back.
func TestRedisMovesOver(t *testing.T) {
	redis := redistest.Start(t, "--requirepass", "sesame")
	t.Setenv("REDISCLI_AUTH", "sesame")
	redis.Do(t, "AUTH sesame", "MSET balance:alice 12.50 balance:bob 3.00 balance:zero 0 other 7")
	f, s := booksSession(t)
	for id := range f.accounts {
		delete(f.accounts, id)
	}
	f.order, f.sent = nil, nil
	from := []string{"--ledger", "usd", "--match", "balance:*"}
	importing := append([]string{"import", "redis", "--connect", "redis://" + redis.Address}, from...)
	comparing := append([]string{"reconcile", "--redis", "redis://" + redis.Address}, from...)
	check := func(code int, says string, args ...string) {
		t.Helper()
		if r := s.run(args...); r.code != code || !strings.Contains(r.out+r.err, says) || strings.Contains(r.out+r.err, "sesame") {
			t.Errorf("%q: exit %d, want %d and %q\n%s%s", args, r.code, code, says, r.out, r.err)
		}
	}
	check(cli.ExitFailed, `Redis has other keys such as "other"`, importing...)
	from = append(from, "--exclude", "other")
	importing = slices.Clip(append(importing, "--exclude", "other"))
	check(cli.ExitDone, "opens 3 accounts", append(importing, "--dry-run")...)
	if len(f.sent) > 0 {
		t.Errorf("a dry run sent %v", f.sent)
	}
	check(cli.ExitDone, "alice gets 12.50 USD", importing...)
	check(cli.ExitDone, "3 accounts of usd compared", comparing...)

	redis.Do(t, "AUTH sesame", "SET balance:alice 11.00", "SET balance:bob 2.00", "SET balance:carol 1.00")
	f.apply(&ballastv1.Operation{Id: "usage", Kind: &ballastv1.Operation_Debit{Debit: &ballastv1.Debit{Account: "bob", Amount: 50}}})
	check(cli.ExitDiffers, "alice", comparing...)
	check(cli.ExitFailed, "account alice: balance 12.50, expected 11.00", importing...)
	check(cli.ExitFailed, "account bob: balance 2.50, expected 2.00", append(importing, "--update")...)
	for id, want := range map[string]int64{"alice": 1100, "bob": 250, "carol": 100, "zero": 0} {
		if got := f.accounts[id].GetPosted(); got != want {
			t.Errorf("%s has %d, want %d", id, got, want)
		}
	}
	redis.Do(t, "AUTH sesame", "SET balance:bob 2.50", "SAVE")
	dump := append([]string{"--rdb", filepath.Join(redis.Dir, "dump.rdb")}, from...)
	check(cli.ExitDone, "all agree", append([]string{"reconcile"}, dump...)...)
	check(cli.ExitDone, "Redis dump of version", append([]string{"import", "redis"}, dump...)...)

	check(cli.ExitUsage, "need --connect", append([]string{"import", "redis", "--ids", "paid:*"}, dump...)...)

	redis.Do(t, "AUTH sesame", "SET balance:dave 12,50")
	check(cli.ExitFailed, "key balance:dave: not a decimal number", importing...)
	check(cli.ExitNotCompared, "key balance:dave", comparing...)
	check(cli.ExitFailed, "skipped: key balance:dave", append(importing, "--skip-bad")...)
}

// TestRedisFlags: what cannot be meant is said before anything is read.
func TestRedisFlags(t *testing.T) {
	_, s := start(t)
	at := []string{"--ledger", "usd", "--connect", "redis://u:sesame@127.0.0.1:1"}
	for says, args := range map[string][]string{
		"--ledger is missing":          {"--connect", "redis://127.0.0.1:1"},
		"one of --connect and --rdb":   {"--ledger", "usd", "--match", "a*"},
		"say which keys have balances": at,
		"expected one * for":           append(at, "--match", "a?*"),
		"write the field after":        append(at, "--keys", "{account}", "--field", "x"),
		"--keys: ":                     append(at, "--keys", "balance"),
		"as decimals":                  append(at, "--keys", "{account}", "--minor-units"),
		"not both":                     append(at, "--match", "a*", "--minor-units", "--major-units"),
		"expected a URL such as":       {"--ledger", "usd", "--match", "a*", "--connect", "redis://u:sesame/1@127.0.0.1"},
		"unexpected argument":          {"rows.csv"},
	} {
		r := s.run(append([]string{"import", "redis"}, args...)...)
		if r.code != cli.ExitUsage || !strings.Contains(r.err, says) || strings.Contains(r.err, "sesame") {
			t.Errorf("%q: exit %d, %s; want %q", args, r.code, r.err, says)
		}
	}
	if r := s.run(append([]string{"import", "redis", "--match", "a*"}, at...)...); r.code != cli.ExitFailed ||
		!strings.Contains(r.err, "connection refused") {
		t.Errorf("nobody listens: %+v", r)
	}
}

// TestImportIntoOldAccounts: a statement that ends in expired history is no error.
func TestImportIntoOldAccounts(t *testing.T) {
	f, s := start(t)
	f.open("alice", 0, 0).LastSequence = 5
	f.expired = true
	s.in = "id,account,kind,amount,day\n1,alice,credit,1.00,2023-11-14\n"
	if r := s.run("import", "-", "--ledger", "usd", "--time", "day", "--state", filepath.Join(t.TempDir(), "state")); r.code != cli.ExitDone {
		t.Errorf("%+v", r)
	}
}
