package redisbook

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/redistest"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
)

// Every reader finds stray keys, under every form of rule.
func TestStrayKeys(t *testing.T) {
	redis := redistest.Start(t)
	redis.Do(t, "MSET b:ann 1 b:who?overruns 1 page?id=1 1 b:ann?id=1 5 b:ann?overrun -5 b:ann?overrun&id=2 -5 u:ann:b?id=3&attempt=2 5",
		"HSET h:ann?id=4 quota 5", "HSET all?id=5 ann 5", "SET s:ann?id=6:b 5", "HSET shared ann 1 ann?id=7 5", "SAVE")
	live := server(t, "redis://"+redis.Address)
	conn, err := live.Dial(t.Context())
	testcheck.Must(t, err)
	defer conn.Close()
	for rules, want := range map[string][]string{
		"b:{account}":       {"b:ann?id=1", "b:ann?overrun", "b:ann?overrun&id=2"},
		"u:{account}:b":     {"u:ann:b?id=3&attempt=2"},
		"h:{account} quota": {"h:ann?id=4"},
		"all {account}":     {"all?id=5"},
		"s:{account}:b":     {"ann?id=6"}, // a script has joined the key or the field
		"shared {account}":  {"ann?id=7"},
	} {
		b := bookOf(t, rules)
		b.Unit, b.Dump = ByRule, filepath.Join(redis.Dir, "dump.rdb")
		for _, b.Server = range []*Server{nil, live} {
			var got []string
			for row, err := range b.Rows(t.Context()) {
				testcheck.Must(t, err)
				if row.Stray {
					got = append(got, row.Account)
				}
			}
			slices.Sort(got)
			if !slices.Equal(got, want) {
				t.Errorf("%s in %s: %q, want %q", rules, b.Name(), got, want)
			}
		}
		accounts := want
		if b.isStray(want[0]) {
			accounts, err = b.AccountsOf(t.Context(), conn, want[0])
			testcheck.Must(t, err)
		}
		found, err := b.Lookup(t.Context(), conn, append(accounts, "ann?id=1"))
		if err != nil || !found[0].Stray || found[1].Exists {
			t.Errorf("%s: %+v, %v", rules, found, err)
		}
	}
}

// An operator who deletes what the warning names must not delete the hash of all balances.
func TestTheWarningNamesAStrayField(t *testing.T) {
	redis := redistest.Start(t)
	redis.Do(t, "HSET shared ann 1 ann?id=7 5", "SAVE")
	b := bookOf(t, "shared {account}")
	b.Unit, b.Dump = ByRule, filepath.Join(redis.Dir, "dump.rdb")
	for _, b.Server = range []*Server{nil, server(t, "redis://"+redis.Address)} {
		for _, err := range b.Rows(t.Context()) {
			testcheck.Must(t, err)
		}
		warnings := strings.Join(b.Warnings(), "\n")
		for _, want := range []string{`1 stray key, such as "shared ann?id=7"`, "only the field"} {
			if !strings.Contains(warnings, want) {
				t.Errorf("%s: want %q in %q", b.Name(), want, warnings)
			}
		}
	}
}
