package keys

import (
	"strings"
	"testing"
)

func TestRules(t *testing.T) {
	rules, err := Parse("balance:{account}, user:{account} quota,balances {account}, c:{{account}}:v1, cash:{account} as decimals")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ key, field, want string }{
		{"balance:alice", "", "alice"},
		{"balance:", "", ""},
		{"alice", "", ""},
		{"c:{alice}:v1", "", "alice"},
		{"c:{alice}", "", ""},
		{"user:7", "quota", "7"},
		{"user:7", "name", ""},
		{"user:7", "", ""},
		{"balances", "alice", "alice"},
		{"balances", "", ""},
		{"cash:7", "", "7"},
	} {
		got, _ := rules.Account(c.key)
		if c.field != "" {
			got, _ = rules.Field(c.key, c.field)
		}
		if got.Account != c.want || got.Decimals != (c.key == "cash:7") {
			t.Errorf("%s %s names %+v, want %q", c.key, c.field, got, c.want)
		}
	}
	for key, want := range map[string]Name{"user:7": {Account: "7"}, "balances": {}, "cash:7": {"7", true}} {
		if got, hash, ok := rules.Key(key); got != want || !ok || hash != (key != "cash:7") {
			t.Errorf("%s is %+v, hash %v, %v; want %+v", key, got, hash, ok, want)
		}
	}
	for text, says := range map[string]string{
		"": "expected a key", "balance:": "exactly once", "{account}:{account}": "once", "a b {account}": "a key and a field",
		"{account},": "expected a key", "as decimals": "exactly once",
	} {
		if _, err := Parse(text); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("%q: %v, want %q", text, err, says)
		}
	}
}
