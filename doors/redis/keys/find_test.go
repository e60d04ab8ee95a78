package keys

import (
	"slices"
	"testing"
)

func TestFind(t *testing.T) {
	rules, err := Parse("balance:{account}, user:{account} quota, balances {account}")
	if err != nil {
		t.Fatal(err)
	}
	for key, want := range map[string]struct {
		place Place
		field string
	}{
		"balance:alice": {String, ""}, "user:7": {Field, "quota"}, "balances": {Fields, ""}, "balance:": {}, "other": {},
	} {
		if place, field := rules.Find(key); place != want.place || field != want.field {
			t.Errorf("%s: %v %q", key, place, field)
		}
	}
	if glob := rules.Glob(); glob != "*" {
		t.Errorf("several rules: %s", glob)
	}
}

func TestGlobs(t *testing.T) {
	for rule, want := range map[string]string{
		"balance:{account}": "balance:*", "c:{{account}}:v1 money": "c:{*}:v1", "all {account}": "all", "w[h]y?{account}": `w\[h\]y\?*`,
	} {
		rules, err := Parse(rule)
		if err != nil {
			t.Fatal(err)
		}
		if got := rules.Glob(); got != want {
			t.Errorf("%s: %s, want %s", rule, got, want)
		}
	}
	for _, c := range []struct {
		glob, field, key, account string
	}{
		{"balance:*", "", "balance:alice", "alice"},
		{"*", "", "alice", "alice"},
		{"user:*:v1", "quota", "user:7:v1", "7"},
		{"balance", "", "", ""},
		{"a*b*", "", "", ""},
		{"a?*", "", "", ""},
		{`a\*`, "", "", ""},
		{"a b*", "c d", "a bz", "z"},
	} {
		rules, ok := OfGlob(c.glob, c.field)
		if ok != (c.key != "") {
			t.Errorf("%s %s: %v", c.glob, c.field, ok)
		}
		got, _ := rules.Account(c.key)
		if c.field != "" {
			got, _ = rules.Field(c.key, c.field)
		}
		if got.Account != c.account {
			t.Errorf("%s %s: %s names %q", c.glob, c.field, c.key, got.Account)
		}
	}
}

func TestLocationsAndPrefixes(t *testing.T) {
	rules, err := Parse("b:vip:{account} as decimals, b:{account}, u:{account} quota, u:{account} unread, all {account}")
	if err != nil {
		t.Fatal(err)
	}
	// b:vip:7 is the balance of 7, not of vip:7.
	want := []Location{{"b:vip:vip:7", "", true}, {"u:vip:7", "quota", false}, {"all", "vip:7", false}}
	if got := rules.Locations("vip:7"); !slices.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
	if got := rules.Prefixes(); !slices.Equal(got, []string{"all", "b:", "u:"}) {
		t.Errorf("%q", got)
	}
}
