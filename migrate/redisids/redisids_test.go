package redisids

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gomodule/redigo/redis"

	"github.com/ballastdb/ballast/doors/redis/keys"
	"github.com/ballastdb/ballast/doors/redis/scripts"
	"github.com/ballastdb/ballast/internal/testing/redistest"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	"github.com/ballastdb/ballast/migrate/redisbook"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

var must = testcheck.Must

// rulesFor returns the rules for a script that credits KEYS[1] if a command succeeds.
// Several scripts have " | " between their commands, and may give another id after " => ".
func rulesFor(t *testing.T, commands, id, patterns string) (rules *Rules, source string) {
	t.Helper()
	text, sources := "", map[string]string{}
	for command := range strings.SplitSeq(commands, " | ") {
		command, ownID, _ := strings.Cut(command, " => ")
		source = "local new = redis.call(" + command + ")\nif not new or new == 0 then return -1 end\n" +
			"return redis.call('INCRBY', KEYS[1], ARGV[1])"
		sources[scripts.Hash(source)] = source
		text += fmt.Sprintf("[[script]]\nsha1 = %q\ndo = 'credit'\nkey = 'KEYS[1]'\namount = 'ARGV[1]'\nid = %q\n"+
			"applied = 'balance'\nunknown = 'nil'\n", scripts.Hash(source), cmp.Or(ownID, id))
	}
	declared, err := scripts.Parse(text)
	must(t, err)
	balances, err := keys.Parse("b:{account}")
	must(t, err)
	rules, err = NewRules(t.Context(), declared, sources, strings.Fields(patterns), &redisbook.Book{Rules: balances})
	must(t, err)
	return rules, source
}

// A real Redis runs each script with KEYS[2] = paid:a and ARGV[2] = pi:7.
func TestMarkersAndIDs(t *testing.T) {
	server := redistest.Start(t)
	conn, err := redis.DialContext(t.Context(), "tcp", server.Address)
	must(t, err)
	defer conn.Close()
	for _, c := range []struct{ command, declared, patterns, id, markers string }{
		{"'SET', KEYS[2], 1, 'NX', 'EX', 60", "KEYS[2]", "", "paid:a", "[{string paid:a  1 1m0s}]"},
		{"'SET', KEYS[2], ARGV[1], 'NX', 'EX', ARGV[1]", "KEYS[2]", "paid:*", "paid:a", "[{string paid:a  0 0s}]"},
		{"'SETNX', 'done:' .. ARGV[2], 'y'", "'done:' .. ARGV[2]", "", "done:pi:7", "[{string done:pi:7  y 0s}]"},
		{"'SETNX', 'done:' .. ARGV[2], 'y'", "ARGV[2]", "", "pi:7", "[{string done:pi:7  y 0s}]"},
		{"'SETNX', 'done:' .. ARGV[2], 1 | 'SET', 'done:' .. ARGV[2], 1, 'NX'", "ARGV[2]", "", "pi:7", "[{string done:pi:7  1 0s}]"},
		{"'SADD', 'seen', ARGV[2]", "'seen:' .. ARGV[2]", "", "seen:pi:7", "[{set seen pi:7 present 0s}]"},
		{"'SADD', KEYS[2], ARGV[2]", "KEYS[2] .. ':' .. ARGV[2]", "paid:a", "paid:a:pi:7", "[{set paid:a pi:7 present 0s}]"},
		{
			"'HSETNX', KEYS[2], ARGV[2], 1", "KEYS[2] .. ':' .. ARGV[2]", "paid:*", "paid:a:pi:7",
			"[{hash paid:a:pi 7 1 0s} {hash paid:a pi:7 1 0s}]",
		},
	} {
		rules, source := rulesFor(t, c.command, c.declared, c.patterns)
		server.Do(t, "FLUSHALL", "MSET b:one 1 session:1 secret ballast-move:usd 1", "SADD tags x", "LPUSH paid:list x")
		_, err := conn.Do("EVAL", source, 2, "b:alice", "paid:a", 500, "pi:7")
		must(t, err)
		var sent []string
		carrier := &Carrier{Rules: rules, Ledger: "usd", Now: time.Now}
		carrier.Submit = func(_ context.Context, ops ...*ballastv1.Operation) (results []*ballastv1.Result, _ error) {
			for _, op := range ops {
				sent, results = append(sent, op.GetId()), append(results, &ballastv1.Result{Code: ballastv1.ResultCode_RESULT_CODE_APPLIED})
			}
			return results, nil
		}
		for range 2 {
			must(t, carrier.BringAll(t.Context(), conn, nil))
		}
		if markers := fmt.Sprint(rules.Markers(c.id)); !slices.Equal(sent, []string{c.id}) || markers != c.markers || rules.Unknown != nil {
			t.Errorf("%s: brought %q, want %q; writes %s, want %s; %q", c.command, sent, c.id, markers, c.markers, rules.Unknown)
		}
		if forms := rules.Forms(); len(forms) != 1 || strings.Contains(forms[0], "*") ||
			(forms[0] == "ID (for the key done:ID)") != (c.declared == "ARGV[2]") {
			t.Errorf("%s with the id %s: the forms are %q", c.command, c.declared, forms)
		}
		if markers := rules.Markers("b:alice"); slices.ContainsFunc(markers, func(m Marker) bool { return m.Key == "b:alice" }) {
			t.Errorf("%s: a marker would be written to a balance", c.command)
		}
	}
}

func TestIDsThatCannotBeFound(t *testing.T) {
	for _, c := range []struct{ command, declared, patterns, says string }{
		{"'SET', KEYS[2], ARGV[1], 'NX'", "KEYS[2]", "", "Name them with --ids"},
		{"'SADD', KEYS[2], ARGV[2]", "KEYS[2] .. ':' .. ARGV[2]", "", "Name them with --ids"},
		{"'SADD', KEYS[2], ARGV[2]", "ARGV[2]", "paid:*", "Use the id"},
		{"'ZADD', 'seen', 1, ARGV[2]", "ARGV[2]", "seen", "no single key"},
		{"'SETNX', 'done:' .. ARGV[2], 1", "ARGV[2]", "paid:*", "--ids leaves out"},
		{"'SETNX', 'paid:' .. ARGV[2], 1 | 'SETNX', 'refunded:' .. ARGV[2], 1", "ARGV[2]", "", "mistaken for a retry of the other"},
	} {
		if rules, _ := rulesFor(t, c.command, c.declared, c.patterns); len(rules.Unknown) != 1 || !strings.Contains(rules.Unknown[0], c.says) {
			t.Errorf("%s with the id %s: %q, want %q", c.command, c.declared, rules.Unknown, c.says)
		}
	}
}

// A script that gets its whole key could have any marker. One that builds this key says more.
func TestMarkerOfTheScriptThatBuildsItsKey(t *testing.T) {
	rules, _ := rulesFor(t, "'SET', KEYS[2], 1, 'NX' => KEYS[2] | 'SET', 'paid:' .. ARGV[2], 'y', 'NX', 'EX', 60", "'paid:' .. ARGV[2]",
		"paid:* charged:*")
	got := fmt.Sprint(rules.Markers("paid:a"), rules.Markers("charged:b"))
	if want := "[{string paid:a  y 1m0s}] [{string charged:b  1 0s}]"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

// Two scripts get their whole keys, and each has markers in only one of the patterns.
func TestMarkersGoWhereTheirScriptHasOthers(t *testing.T) {
	server := redistest.Start(t)
	conn, err := redis.DialContext(t.Context(), "tcp", server.Address)
	must(t, err)
	defer conn.Close()
	rules, _ := rulesFor(t, "'SET', KEYS[2], 1, 'NX' => KEYS[2] | 'SADD', KEYS[2], ARGV[2]", "KEYS[2] .. ':' .. ARGV[2]", "paid:* seen:*")
	server.Do(t, "SET paid:1 1", "SADD seen:alice 1")
	carrier := &Carrier{Rules: rules, Ledger: "usd", Now: time.Now, OnlyReads: true}
	must(t, carrier.BringAll(t.Context(), conn, nil))
	got := fmt.Sprint(rules.Markers("paid:bob:2"), rules.Markers("seen:bob:2"))
	if want := "[{string paid:bob:2  1 0s}] [{set seen:bob 2 present 0s}]"; got != want || rules.HasPlainIDs() {
		t.Errorf("%s, want %s; plain ids: %v", got, want, rules.HasPlainIDs())
	}
}

// A script that gets the keys of its holds could have any key in the patterns, also a claim. One
// that builds them has only its own.
func TestLossesBesideHolds(t *testing.T) {
	server := redistest.Start(t)
	conn, err := redis.DialContext(t.Context(), "tcp", server.Address)
	must(t, err)
	defer conn.Close()
	balances, err := keys.Parse("b:{account}")
	must(t, err)
	for key, want := range map[string]map[string]Loss{
		"KEYS[2]":            {"hold:1": MayBeRoutine, "paid:1": MayBeRoutine},
		"'hold:' .. ARGV[2]": {"paid:1": Unexpected},
	} {
		source := "if not redis.call('SET', " + key + ", ARGV[1], 'NX') then return -1 end\nredis.call('DECRBY', KEYS[1], ARGV[1])\nreturn 1"
		declared, err := scripts.Parse(fmt.Sprintf("[[script]]\nsha1 = %q\ndo = 'hold'\nkey = 'KEYS[1]'\namount = 'ARGV[1]'\nid = %q\n"+
			"applied = '1'\ninsufficient = '0'\nunknown = '0'\n", scripts.Hash(source), key))
		must(t, err)
		rules, err := NewRules(t.Context(), declared, map[string]string{scripts.Hash(source): source}, []string{"hold:*", "paid:*"},
			&redisbook.Book{Rules: balances})
		must(t, err)
		carrier := &Carrier{Rules: rules, Ledger: "usd", Now: time.Now}
		follow := func() {
			recorded := map[string]Record{"hold:1": {}, "paid:1": {}, "paid:2": {}}
			must(t, carrier.Follow(recorded, func() error { return carrier.BringAll(t.Context(), conn, nil) }))
		}
		server.Do(t, "MSET hold:1 500 paid:1 1 paid:2 1")
		follow()
		server.Do(t, "DEL hold:1 paid:1")
		must(t, carrier.Bring(t.Context(), conn, []string{"hold:1", "paid:1"}))
		seen := maps.Collect(carrier.Released())
		follow()
		if unseen := maps.Collect(carrier.Released()); !maps.Equal(seen, want) || !maps.Equal(unseen, want) {
			t.Errorf("holds in %s: lost %v, and after a restart %v, want %v", key, seen, unseen, want)
		}
	}
}

func TestACarrierForgetsIDsThatHaveExpired(t *testing.T) {
	server := redistest.Start(t)
	conn, err := redis.DialContext(t.Context(), "tcp", server.Address)
	must(t, err)
	defer conn.Close()
	rules, _ := rulesFor(t, "'SET', KEYS[2], 1, 'NX'", "KEYS[2]", "paid:*")
	server.Do(t, "SET paid:reported 1 EX 3600", "SET paid:unreported 1 EX 3600", "SET paid:kept 1")
	now := time.Now()
	carrier := &Carrier{Rules: rules, Ledger: "usd", Now: func() time.Time { return now }}
	recorded := map[string]Record{"paid:reported": {}, "paid:unreported": {}, "paid:kept": {}, "paid:gone": {Expires: 1}}
	must(t, carrier.Follow(recorded, func() error { return carrier.BringAll(t.Context(), conn, nil) }))
	counts := []int{carrier.Count()}
	now = now.Add(2 * time.Hour)
	server.Do(t, "DEL paid:reported")
	must(t, carrier.Bring(t.Context(), conn, []string{"paid:reported"}))
	counts = append(counts, carrier.Count())
	carrier.ForgetExpired()
	counts = append(counts, carrier.Count(), len(carrier.keys), len(carrier.released))
	if want := []int{3, 2, 1, 1, 0}; !slices.Equal(counts, want) {
		t.Errorf("got %v, want %v", counts, want)
	}
}
