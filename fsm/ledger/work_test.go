package ledger

import (
	"fmt"
	"math"
	"slices"
	"testing"

	. "github.com/ballastdb/ballast/fsm/format"
)

// mostPerCall is the budget with the instant that may overrun it.
const mostPerCall = workPerCall + entriesPerCatchUp

// oneRequest marks operations as one request.
func oneRequest(ops ...Operation) []Operation {
	for i := range ops {
		ops[i].SetContinuesRequest(i > 0)
	}
	return ops
}

// propose applies requests in one call. It fails if the call exceeds its budget.
func (c *cluster) propose(requests ...[]Operation) []Result {
	c.Helper()
	c.index++
	ops := slices.Concat(requests...)
	for i := range ops {
		if len(ops[i].ID) == 0 {
			c.made++
			ops[i].ID = fmt.Appendf(nil, "made-%d", c.made)
		}
		ops[i].Attempt, ops[i].IssuedAt, ops[i].Searched = 1, c.now, c.now
	}
	var out Output
	c.s.Apply(c.index, c.now, ops, &out)
	if c.s.follows(workHasABudget) && max(c.s.work, len(out.Hashes)-2*len(ops)) > mostPerCall {
		c.Fatalf("a call with %d operations wrote %d entries, and counted %d", len(ops), len(out.Hashes), c.s.work)
	}
	return out.Results
}

// settle proposes a request as a leader does, and returns its results and the number of calls.
func (c *cluster) settle(ops ...Operation) (results []Result, calls int) {
	c.Helper()
	for ; len(results) < len(ops); calls++ {
		bystander := oneRequest(debit("", "b", 1))
		got := c.propose(oneRequest(ops[len(results):]...), bystander)
		if last := got[len(got)-1]; last.Code != CodeApplied {
			c.Fatalf("another request got %+v", last)
		}
		got = got[:len(got)-1]
		decided := slices.DeleteFunc(slices.Clone(got), isPostponed)
		if slices.ContainsFunc(got[:len(decided)], isPostponed) {
			c.Fatalf("an operation has overtaken an earlier one of its request: %+v", got)
		}
		results = append(results, decided...)
	}
	return results, calls
}

func isPostponed(r Result) bool { return r.Code == CodeNotSearched }

func (c *cluster) openHourly(accounts ...string) {
	for _, id := range accounts {
		c.open(id, 0)
		c.want(CodeApplied, allowanceOf(id, AllowanceTerms{Amount: 20, Schedule: hourly}))
	}
}

func (c *cluster) hold(account string, n int, timeout int64) {
	one := Operation{Kind: KindHold, Debit: []byte(account), Amount: 1, Timeout: timeout}
	for ops := range slices.Chunk(slices.Repeat([]Operation{one}, n), MaxBatch) {
		if results := c.propose(ops); results[len(ops)-1].Code != CodeApplied {
			c.Fatalf("%+v", results[len(ops)-1])
		}
	}
}

func TestRequestWaitsInOrderForItsAccount(t *testing.T) {
	c := newCluster(t, Version11)
	c.openHourly("x")
	c.advance(365 * day)
	// The last debit passes only after the transfer, which needs the present period's grant.
	move := Operation{ID: []byte("move"), Kind: KindTransfer, Debit: []byte("x"), Credit: []byte("a"), Amount: 20}
	move.Terms = &Terms{SpendGrants: true}
	results, calls := c.settle(debit("first", "a", 1000), move, debit("last", "a", 20))
	if calls < 4 || slices.ContainsFunc(results, func(r Result) bool { return r.Code != CodeApplied || r.Replayed }) {
		t.Errorf("after %d calls: %+v", calls, results)
	}
	c.wantBalance("a", 0)
	c.wantBalance("x", 0)
}

func TestGroupWaitsAsAWhole(t *testing.T) {
	c := newCluster(t, Version11)
	c.openHourly("x", "y", "z")
	c.advance(90 * day)
	group := []Operation{debit("1", "a", 1), debit("2", "x", 20), debit("3", "y", 20), debit("4", "z", 20)}
	for i := range 3 {
		group[i].Linked = true
	}
	if results := c.propose(oneRequest(group...)); slices.ContainsFunc(results, func(r Result) bool { return !isPostponed(r) }) {
		t.Errorf("%+v", results)
	}
	c.wantBalance("a", 1000)
	c.s = reload(t, c.s)
	if results, _ := c.settle(group...); results[0].Code != CodeApplied || results[3].Sequence != results[0].Sequence+3 {
		t.Errorf("%+v", results)
	}
	c.wantBalance("a", 999)
}

func TestDebitIsNotRefusedForExpiredHolds(t *testing.T) {
	const holds = 3 * workPerCall
	for name, fund := range map[string]Operation{"plain": credit("", "x", holds), "in a grant that ends": grantOf("g", "x", holds, 2*hour)} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, Version11)
			c.open("x", holds)
			c.want(CodeApplied, fund)
			c.hold("x", 2*holds, hour)
			c.advance(day)
			if results, _ := c.settle(debit("", "x", holds)); results[0].Code != CodeApplied {
				t.Errorf("%+v", results[0])
			}
			if a, _ := c.s.Account([]byte("x")); a.Held != 0 {
				t.Errorf("%d is still held", a.Held)
			}
		})
	}
}

// The older holds free cash, and the younger ones a grant. The grant pays the debt, however many
// steps the holds take.
func TestHoldsOfADebtorExpireInSteps(t *testing.T) {
	const holds = 2 * workPerCall
	for name, lifetime := range map[string]int64{"the grant lasts": 2 * day, "the grant ends later in the outage": 2 * hour} {
		t.Run(name, func(t *testing.T) {
			entries := map[uint32]uint64{}
			for _, version := range []uint32{Version10, Version11} {
				c := newCluster(t, version)
				c.open("x", holds)
				c.want(CodeApplied, Operation{Kind: KindSetLimits, Credit: []byte("x"), Terms: &Terms{HasDebtLimit: true, DebtLimit: 100}})
				timesOut := c.now + hour
				c.hold("x", holds, hour)
				grant := grantOf("g", "x", holds, 0)
				grant.Terms.Expires, grant.Terms.Warn = timesOut+lifetime, lifetime/2
				c.want(CodeApplied, grant)
				c.hold("x", holds, timesOut-c.now)
				c.want(CodeApplied, Operation{Kind: KindDebit, Debit: []byte("x"), Amount: 100, Terms: &Terms{Overrun: true}})
				c.now = timesOut + day // when the lasting grant warns of its end
				for c.propose(); c.s.HasDue() || c.s.hasExpiredHolds(); c.propose() {
					if c.s = reload(t, c.s); c.s.CheckBooks() != nil {
						t.Fatal(c.s.CheckBooks())
					}
				}
				c.advance(2 * day)
				c.propose()
				c.wantBalance("x", holds)
				entries[version] = c.s.Sequence()
			}
			if entries[Version10] != entries[Version11] {
				t.Errorf("entries by version: %v", entries)
			}
		})
	}
}

func TestTimersShareTheBudget(t *testing.T) {
	c := newCluster(t, Version11)
	for i := range 8 {
		id := fmt.Sprint(i)
		c.openHourly(id)
		c.hold(id, 1, hour/2)
		c.want(CodeApplied, Operation{
			Kind: KindSetTopUp, Credit: []byte(id), Amount: 5, TopUp: &TopUpFields{Threshold: 10, BackOff: hour, KeyLifetime: day},
		})
	}
	c.advance(90 * day)
	for c.s.HasDue() {
		c.propose(oneRequest(debit("", "b", 1)))
	}
	if n := c.s.OpenTopUps(); n != 0 {
		t.Errorf("%d top-ups have opened", n)
	}
	if err := c.s.CheckBooks(); err != nil {
		t.Error(err)
	}
}

// A full account's periods need no entry. No other entry may pass the late entry behind them.
func TestInstantsWithoutEntriesCount(t *testing.T) {
	c := newCluster(t, Version11)
	c.want(CodeApplied, Operation{Kind: KindCreateAccount, Ledger: []byte("usd"), Credit: []byte("x"), HasCeiling: true, Ceiling: 5})
	c.want(CodeApplied, credit("", "x", 5))
	c.want(CodeApplied, allowanceOf("x", AllowanceTerms{Amount: 20, Schedule: hourly}))
	c.want(CodeApplied, grantOf("late", "a", 5, 300*day))
	c.advance(365 * day)
	before := c.s.Sequence()
	if results := c.propose(oneRequest(debit("", "b", 1))); !isPostponed(results[0]) || c.s.Sequence() != before {
		t.Errorf("%+v, with %d entries", results[0], c.s.Sequence()-before)
	}
	if results := c.propose(oneRequest(debit("", "b", 1))); results[0].Sequence != before+2 {
		t.Errorf("%+v, want the entry after the late entry %d", results[0], before+1)
	}
}

func TestLargeStepKeepsNoMemory(t *testing.T) {
	c := newCluster(t, Version10)
	c.want(CodeApplied, grantOf("g", "a", 2*keptDrafts, 2*hour))
	c.hold("a", 2*keptDrafts, hour)
	c.advance(day)
	if c.propose(); c.s.HasDue() || cap(c.s.unit.entries)+cap(c.s.unit.holds) > keptDrafts {
		t.Errorf("the unit keeps %d entries and %d holds", cap(c.s.unit.entries), cap(c.s.unit.holds))
	}
}

func TestReadsHaveABudget(t *testing.T) {
	c := newCluster(t, Version10)
	ids := []string{"0", "1", "2", "3", "4", "5", "6", "7"}
	c.openHourly(ids...)
	c.advance(90 * day)
	read := func(ids []string) bool {
		return c.s.TryRead(func(s *State) {
			for _, id := range ids {
				s.Account([]byte(id))
			}
		})
	}
	if one, all := read(ids[:1]), read(ids); !one || all {
		t.Errorf("one account is within the budget: %t; all accounts are: %t", one, all)
	}
	search, steps := NewSearch(AccountQuery{Limit: 1, Count: true}), 0
	for before := search.Total; !c.s.Step(search); before = search.Total {
		if steps++; search.Total > before+2 {
			t.Errorf("step %d has read %d accounts", steps, search.Total-before)
		}
	}
	if _, posted, _ := c.s.TotalBalance(search); search.Total != 10 || posted != 2000+8*20 {
		t.Errorf("%d accounts have %d", search.Total, posted)
	}
}

func TestSearchWaitsForAnAccountThatIsFarBehind(t *testing.T) {
	c := newCluster(t, Version11)
	c.openHourly("x")
	c.advance(400 * day)
	search, waits := NewSearch(AccountQuery{Limit: 1, Count: true}), 0
	for !c.s.Step(search) {
		for search.IsBehind && c.s.HasDue() {
			waits++
			c.propose()
		}
	}
	if _, posted, _ := c.s.TotalBalance(search); waits == 0 || search.Total != 3 || posted != 2020 {
		t.Errorf("after %d calls, %d accounts have %d", waits, search.Total, posted)
	}
}

func TestScheduledGrantTakesNothingFromVersion11(t *testing.T) {
	for version, want := range map[uint32]int64{Version10: -1, Version11: 0} {
		c := newCluster(t, version)
		c.open("x", 0)
		scheduled := grantOf("g", "x", 10, day)
		scheduled.Terms.Starts = c.now + hour
		c.want(CodeApplied, scheduled)
		c.open("rich", math.MaxInt64-2000)
		c.want(CodeApplied, credit("", "a", 1))
		c.advance(2 * hour)
		c.do()
		c.wantBalance("x", want)
		if strict, restored := c.s.CheckBooks(), c.s.CheckRestoredBooks(); restored != nil || (strict == nil) != (want == 0) {
			t.Errorf("version %d: the checks return %v and %v", version, strict, restored)
		}
	}
}

func TestShortCatchUpDoesNotWaitForLongOnes(t *testing.T) {
	c := newCluster(t, Version11)
	c.openHourly("x", "y")
	c.open("large", 4*workPerCall)
	c.hold("large", 4*workPerCall, hour)
	c.want(CodeApplied, allowanceOf("a", AllowanceTerms{Amount: 20, Period: PeriodMonth}))
	c.hold("b", 1, day)
	c.advance(365 * day)
	var requests [][]Operation
	for _, id := range []string{"x", "y", "large"} {
		requests = append(requests, oneRequest(debit("", id, 1)))
	}
	results := c.propose(append(requests, oneRequest(debit("", "a", 1020)), oneRequest(debit("", "b", 1000)))...)
	for i, r := range results {
		if isSmall := i >= len(requests); isSmall != (r.Code == CodeApplied) || isSmall == isPostponed(r) {
			t.Errorf("request %d: %+v", i, r)
		}
	}
}

// Each customer's hold returns money to a revoked top-up, whose source is far behind.
func TestCallCatchesUpOneSourceOfRepayments(t *testing.T) {
	const sources, entriesOfSource = 4, 2 * 24 * 90
	c := newCluster(t, Version11)
	for i := range uint32(sources) {
		source, customer := fmt.Sprint("source-", i), fmt.Sprint("customer-", i)
		c.openHourly(source)
		c.want(CodeApplied, credit("", source, 50))
		c.open(customer, 0)
		c.want(CodeApplied, Operation{
			Kind: KindSetTopUp, Credit: []byte(customer), Debit: []byte(source), Amount: 50, Terms: &Terms{Lifetime: 400 * day},
			TopUp: &TopUpFields{Threshold: 10, BackOff: hour, KeyLifetime: day},
		})
		id := []byte(c.s.topUpAt(i).ID)
		c.want(CodeApplied, Operation{Kind: KindSettleTopUp, TopUp: &TopUpFields{ID: id, Outcome: OutcomeSucceeded}})
		c.hold(customer, 1, second)
		c.want(CodeApplied, Operation{Kind: KindRevokeGrant, Terms: &Terms{Grant: id}})
	}
	c.advance(90 * day)
	for c.s.HasDue() {
		var out Output
		c.index++
		if c.s.Apply(c.index, c.now, nil, &out); len(out.Hashes) > mostPerCall+entriesOfSource {
			t.Errorf("a call wrote %d entries", len(out.Hashes))
		}
	}
	for i := range sources {
		c.wantBalance(fmt.Sprint("source-", i), 50+20)
	}
}
