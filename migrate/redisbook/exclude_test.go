package redisbook

import (
	"fmt"
	"maps"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/redistest"
)

func TestSuspects(t *testing.T) {
	for accounts, want := range map[string]string{
		"ann bob a_b totally@example.com":                "",
		"org:1 org:2":                                    "",
		"ann bob total":                                  `1 key matches but is probably not a balance, such as "total".`,
		"ann bob ann_lock last_updated":                  `2 keys match but are probably not balances, such as "ann_lock", "last_updated".`,
		"ann ann:spent ann:plan":                         `2 keys match but are probably not balances, such as "ann:spent", "ann:plan".`,
		each(0, 30, "org:%d ") + "everything org:1:plan": `2 keys match but are probably not balances, such as "everything", "org:1:plan".`,
	} {
		var s suspects
		for account := range strings.FieldsSeq(accounts) {
			s.see(account, account)
		}
		if got := s.warning(); !strings.HasPrefix(got, want) || (got == "") != (want == "") {
			t.Errorf("%s: %q, want %q", accounts, got, want)
		}
	}
}

// Excluded keys and fields are no balances for any reader: of a server, of a dump, or of single
// accounts.
func TestExclude(t *testing.T) {
	redis := redistest.Start(t)
	redis.Do(t, "MSET balance:ann 1.50 balance:ann:lock 1 balance:total 4.00", "HSET all bob 2.50 sum 2.50", "SAVE")
	const rules = "balance:{account}, all {account}"
	live, dump := bookOf(t, rules), bookOf(t, rules)
	live.Server, dump.Dump = server(t, "redis://"+redis.Address), filepath.Join(redis.Dir, "dump.rdb")
	for _, b := range []*Book{live, dump} {
		for _, key := range []string{`"balance:ann:lock"`, `"balance:total"`, `"all sum"`} {
			checkSays(t, b, key)
		}
		b.Exclude, _ = ParseExclusions([]string{"*:lock", "balance:total", "all sum", "balance:a.n"})
		if got, err := rows(t, b); err != nil || !maps.Equal(got, map[string]string{"ann": "1.50", "bob": "2.50"}) || len(b.Warnings()) > 0 {
			t.Errorf("%s: %v, %v, %q", b.Name(), got, err, b.Warnings())
		}
	}
	conn, err := live.Server.Dial(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	found, err := live.Lookup(t.Context(), conn, []string{"total", "sum", "ann"})
	if err != nil || found[0].Exists || found[1].Exists || found[2].Units != 150 {
		t.Errorf("%+v, %v", found, err)
	}
	if accounts, err := live.AccountsOf(t.Context(), conn, "all"); err != nil || fmt.Sprint(accounts) != "[bob]" {
		t.Errorf("%q, %v", accounts, err)
	}
}
