package ledger

import "testing"

func TestRestoredBooksTolerateOnlyLostUnits(t *testing.T) {
	for name, c := range map[string]struct {
		changes map[string]int64
		passes  bool
	}{
		"a unit that a grant may have taken":    {map[string]int64{"ann": -1, "bob": 1}, true},
		"more units than the account's version": {map[string]int64{"ann": -3, "bob": 3}, false},
		"an account without a scheduled grant":  {map[string]int64{"bob": -1, "ann": 1}, false},
		"a unit that no account has":            {map[string]int64{"ann": -1}, false},
	} {
		st := newStory(t)
		st.run([]string{
			"version-4", "create-ledger usd USD 2 id=o1", "create-account ann usd id=o2", "create-account bob usd id=o3",
			"grant ann 10 starts=2027-02-01T00:00:00Z id=G",
		})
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
