package ledger

import (
	"slices"
	"testing"
)

func TestRestoredBooksTolerateOnlyLostUnits(t *testing.T) {
	scheduled := []string{
		"create-ledger usd USD 2 id=o1", "create-account ann usd id=o2", "create-account bob usd id=o3",
		"grant ann 10 starts=2027-02-01T00:00:00Z id=G",
	}
	// These give ann two more versions, and the ledger's account of credits too.
	changed := slices.Concat(scheduled, []string{"credit ann 1 id=o4", "debit ann 1 id=o5", "credit bob 1 id=o6"})
	for name, c := range map[string]struct {
		version string
		script  []string
		changes map[string]int64
		passes  bool
	}{
		"a unit that a grant may have taken":   {"version-4", changed, map[string]int64{"ann": -1, "bob": 1}, true},
		"more units than grants have started":  {"version-4", changed, map[string]int64{"ann": -2, "bob": 2}, false},
		"a grant that cannot have started":     {"version-4", scheduled, map[string]int64{"ann": -1, "bob": 1}, false},
		"a grant from version 11 on":           {"version-11", changed, map[string]int64{"ann": -1, "bob": 1}, false},
		"an account without a scheduled grant": {"version-4", changed, map[string]int64{"bob": -2, "ann": 2}, false},
		"a unit that no account has":           {"version-4", changed, map[string]int64{"ann": -1}, false},
	} {
		st := newStory(t)
		st.run(slices.Concat([]string{c.version}, c.script))
		for id, change := range c.changes {
			slot, _ := st.s.find([]byte(id))
			a := st.s.storedAccount(slot)
			a.posted += change
			a.encode(st.s.accounts.Begin(uint64(slot)))
			st.s.accounts.End(uint64(slot), st.index)
		}
		if err := st.s.CheckRestoredBooks(); (err == nil) != c.passes {
			t.Errorf("%s: the check returns %v, want it to pass: %t", name, err, c.passes)
		}
		if st.s.CheckBooks() == nil {
			t.Errorf("%s: the strict check passes", name)
		}
	}
}
