package ledger

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/ballastdb/ballast/fsm/format"
)

// customers returns a state with several runs of accounts of every sort, some of which are due.
func customers(t *testing.T) *cluster {
	c, random := newCluster(t, format.Version7), rand.New(rand.NewPCG(3, 4))
	c.want(format.CodeApplied, format.Operation{Kind: format.KindCreateLedger, Ledger: []byte("eur"), Asset: []byte("EUR")})
	var ops []format.Operation
	add := func(op format.Operation) {
		op.ID = fmt.Append(nil, "op", len(ops))
		op.Attempt = 1
		op.IssuedAt = c.now
		op.Searched = c.now
		ops = append(ops, op)
	}
	for i := range 2*runMax + 500 {
		id := fmt.Appendf(nil, "%c%d-%d", 'A'+random.IntN(3), random.IntN(1000), i)
		labels := labelsIn(fmt.Sprintf("plan=%s name=Émile-%d", []string{"free", "free", "pro"}[i%3], i%5000))
		add(format.Operation{
			Kind: format.KindCreateAccount, Credit: id, Ledger: []byte([]string{"usd", "eur"}[random.IntN(2)]), HasFloor: true, Floor: -10,
			Terms: &format.Terms{Labels: labels[:len(labels)*min(1, i%7)]},
		})
		switch random.IntN(40) {
		case 0:
			add(format.Operation{Kind: format.KindSetFrozen, Credit: id, Frozen: true})
		case 1:
			add(format.Operation{Kind: format.KindDebit, Debit: id, Amount: 3})
		case 2:
			add(format.Operation{Kind: format.KindCloseAccount, Credit: id})
		case 3:
			add(format.Operation{Kind: format.KindCreateAccount, Credit: append([]byte("key-"), id...), Terms: &format.Terms{Parent: id}})
		case 4, 5:
			add(format.Operation{Kind: format.KindGrant, Credit: id, Amount: 5, Terms: &format.Terms{
				Lifetime: (1 + random.Int64N(100)) * second, HasOnly: i%2 == 0, Only: format.CodeSet{uint32(1 - i%2)},
			}})
			add(format.Operation{Kind: format.KindDebit, Debit: id, Amount: int64(4 + i%2)})
		}
	}
	var out Output
	c.index++
	c.s.Apply(c.index, c.now, ops, &out)
	if i := slices.IndexFunc(out.Results, func(r format.Result) bool { return r.Code != format.CodeApplied }); i >= 0 {
		t.Fatalf("%+v: %+v", ops[i], out.Results[i])
	}
	return c
}

// Lists, and the pinned accounts of exports and reports, must select what the manual says.
func TestSelections(t *testing.T) {
	c := customers(t)
	start := c.now
	isCustomer := func(holds func(a *Account) bool) func(*Account) bool {
		return func(a *Account) bool { return !a.System && holds(a) }
	}
	expiring := func(a *Account) bool {
		grants, _ := c.s.ActiveGrants([]byte(a.ID))
		return slices.ContainsFunc(grants, func(g Grant) bool { return g.Left > 0 && g.Expires < start+50*second })
	}
	selections := map[string]struct {
		Filter
		want func(*Account) bool
	}{
		"all":          {Filter{}, func(*Account) bool { return true }},
		"a prefix":     {Filter{Prefix: "B1"}, func(a *Account) bool { return strings.HasPrefix(a.ID, "B1") }},
		"a plan":       {Filter{Labels: labelsIn("plan=pro")}, func(a *Account) bool { return a.Labels.Map()["plan"] == "pro" }},
		"a rare label": {Filter{Labels: labelsIn("name=Émile-7")}, func(a *Account) bool { return a.Labels.Map()["name"] == "Émile-7" }},
		"two labels": {Filter{Labels: labelsIn("name=Émile-8 plan=free")}, func(a *Account) bool {
			return a.Labels.Map()["name"] == "Émile-8" && a.Labels.Map()["plan"] == "free"
		}},
		"a search": {Filter{Search: FoldCase(nil, []byte("éMILE-49"))}, func(a *Account) bool {
			return strings.Contains(a.Labels.Map()["name"], "Émile-49")
		}},
		"frozen":         {Filter{Status: StatusFrozen}, func(a *Account) bool { return a.Frozen }},
		"closed":         {Filter{Status: StatusClosed}, func(a *Account) bool { return a.Closed }},
		"open customers": {Filter{Status: StatusOpen, NoParent: true}, isCustomer(func(a *Account) bool { return !a.Closed && a.Parent == "" })},
		"without a plan": {Filter{Without: []string{"plan"}}, func(a *Account) bool { return a.Labels.Map()["plan"] == "" }},
		"not on a plan":  {Filter{Without: []string{"plan=pro"}}, func(a *Account) bool { return a.Labels.Map()["plan"] != "pro" }},
		"in debt":        {Filter{Status: StatusInDebt}, isCustomer(func(a *Account) bool { return a.Debt() > 0 })},
		"expiring":       {Filter{ExpiresBefore: start + 50*second}, expiring},
		"below": {Filter{HasBelow: true, Below: 8}, isCustomer(func(a *Account) bool {
			return a.Available < 8 && !a.Closed && a.Parent == ""
		})},
		"frozen on a plan": {Filter{Prefix: "A", Labels: labelsIn("plan=free"), Status: StatusFrozen}, func(a *Account) bool {
			return a.ID[0] == 'A' && a.Frozen && a.Labels.Map()["plan"] == "free"
		}},
	}
	var lock sync.Mutex
	pinned := c.s.PinAccounts(&lock)
	c.s.PinLabels(pinned, &lock)
	pinned.Prepare(new(selections["expiring"].Filter))
	err := pinned.Each(func() error { return nil }, func(a *Account) error {
		for name, selection := range selections {
			if selection.Selects(a) != selection.want(a) {
				return fmt.Errorf("%s: the pinned account %+v is selected: %v", name, a, selection.Selects(a))
			}
		}
		return nil
	})
	pinned.Close(nil)
	if err != nil {
		t.Error(err)
	}

	c.index++
	c.s.Advance(c.index, start+20*second) // some grants have ended, and no entry says so yet
	var all []Account
	for slot := range uint32(c.s.AccountCount()) {
		a, _ := c.s.AccountBySlot(slot)
		all = append(all, a)
	}
	slices.SortFunc(all, func(a, b Account) int { return strings.Compare(a.ID, b.ID) })
	for name, selection := range selections {
		for _, q := range []AccountQuery{{IncludeSystem: true}, {Ledger: "eur", Count: true}} {
			var want []string
			for i := range all {
				if a := &all[i]; selection.want(a) && (q.Ledger == "" || a.Ledger == q.Ledger && !a.System) {
					want = append(want, a.ID)
				}
			}
			q.Filter, q.Limit = selection.Filter, len(want)/5+1
			if got := listAll(t, c.s, q, len(want)); !slices.Equal(got, want) || len(want) == 0 {
				t.Errorf("%s in %q: %d accounts are listed, want %d", name, q.Ledger, len(got), len(want))
			}
		}
	}
}

func listAll(t *testing.T, s *State, q AccountQuery, total int) (ids []string) {
	for {
		search := NewSearch(q)
		accounts, next := s.Page(search)
		for i := range accounts {
			ids = append(ids, accounts[i].ID)
		}
		if q.Count && search.Total != uint64(total) || next != "" && len(accounts) != q.Limit {
			t.Errorf("%+v: a page of %d accounts has the total %d, want %d", q, len(accounts), search.Total, total)
		}
		q.After = next
		if next == "" {
			return ids
		}
	}
}

func TestTheStateChangesDuringASearch(t *testing.T) {
	c := newCluster(t, format.Version7)
	c.want(format.CodeApplied, relabel("", "a", "name=Ann"), relabel("", "b", "name=Ann"))
	search := NewSearch(AccountQuery{Labels: labelsIn("name=Ann"), Limit: 10})
	for !c.s.Step(search) {
	}
	c.want(format.CodeApplied, relabel("", "a", "", "name"))
	for _, s := range []*State{c.s, reload(t, c.s)} {
		if accounts, _ := s.Page(search); len(accounts) != 1 || accounts[0].ID != "b" {
			t.Errorf("an erased value finds %+v", accounts)
		}
	}
}
