package ledger

import (
	"fmt"
	"strings"
	"testing"

	. "github.com/ballastdb/ballast/fsm/format"
)

// This file has cases of grants and allowances that random operations seldom reach.

func grantOf(id, account string, amount, lifetime int64) Operation {
	return Operation{ID: []byte(id), Kind: KindGrant, Credit: []byte(account), Amount: amount, Terms: &Terms{Lifetime: lifetime, Free: true}}
}

func allowanceOf(account string, terms AllowanceTerms) Operation {
	return Operation{Kind: KindSetAllowance, Credit: []byte(account), Terms: &Terms{Allowance: &terms}}
}

func revocationOf(id string) Operation {
	return Operation{Kind: KindRevokeGrant, Terms: &Terms{Grant: []byte(id)}}
}

func (c *cluster) refund(sequence uint64) {
	c.Helper()
	e := &c.history[sequence-1]
	c.want(CodeApplied, Operation{Kind: KindReverse, Entry: sequence, Original: OriginalOf(e), Facts: &Facts{Source: SourceOf(e)}})
}

// advance lets time pass without writing what falls due.
func (c *cluster) advance(d int64) {
	c.index, c.now = c.index+1, c.now+d
	c.s.Advance(c.index, c.now)
}

var (
	hourly         = Schedule{Period: PeriodFixed, Length: hour}
	calendarMonths = Schedule{Period: PeriodMonth, From: EarliestAnchor}
	// dormant has no period that has begun.
	dormant = AllowanceTerms{Amount: 1, Period: PeriodFixed, Length: hour, From: LatestAnchor}
)

// The first refund pays the second debit's debt, so the grant has paid for the second debit.
func TestRefundsOfOverdraftsLeaveNoFreeCredit(t *testing.T) {
	c := newCluster(t, Version3)
	c.want(CodeApplied, Operation{Kind: KindCreateAccount, Ledger: []byte("usd"), Credit: []byte("c"), HasFloor: true, Floor: -40})
	before := c.want(CodeApplied, debit("", "c", 40)).Sequence
	c.want(CodeApplied, grantOf("trial", "c", 40, hour))
	after := c.want(CodeApplied, debit("", "c", 40)).Sequence
	c.refund(before)
	c.s = reload(t, c.s)
	c.refund(after)
	c.wantBalance("c", 40)
	c.advance(hour)
	c.wantBalance("c", 0)
}

func TestPeriodIsGrantedOnceAfterOtherPeriods(t *testing.T) {
	leaveAndReturn := func(c *cluster, amount int64) {
		c.want(CodeApplied, allowanceOf("c", dormant))
		c.forget()
		c.do()
		c.want(CodeApplied, allowanceOf("c", AllowanceTerms{Amount: amount, Schedule: calendarMonths, Now: true}))
	}
	t.Run("its grant was revoked", func(t *testing.T) {
		c := newCluster(t, Version3)
		c.open("c", 0)
		c.want(CodeApplied, allowanceOf("c", AllowanceTerms{Amount: 20, Schedule: calendarMonths}))
		grants, _ := c.s.ActiveGrants([]byte("c"))
		c.want(CodeApplied, revocationOf(grants[0].ID))
		leaveAndReturn(c, 20)
		c.wantBalance("c", 0)
	})
	t.Run("its grant was cut", func(t *testing.T) {
		c := newCluster(t, Version3)
		c.want(CodeApplied, Operation{Kind: KindCreateAccount, Ledger: []byte("usd"), Credit: []byte("c"), HasCeiling: true, Ceiling: 15})
		c.want(CodeApplied, allowanceOf("c", AllowanceTerms{Amount: 20, Schedule: calendarMonths}))
		c.want(CodeApplied, Operation{Kind: KindSetLimits, Credit: []byte("c"), NoCeiling: true})
		c.want(CodeApplied, allowanceOf("c", AllowanceTerms{Amount: 50, Schedule: calendarMonths, Now: true}))
		leaveAndReturn(c, 50)
		c.wantBalance("c", 50)
	})
}

func TestAllowanceBeginsAnewAfterItsLastPeriod(t *testing.T) {
	c := newCluster(t, Version3)
	terms := AllowanceTerms{Amount: 20, Schedule: hourly, Times: 1}
	c.want(CodeApplied, allowanceOf("a", terms))
	c.advance(hour)
	c.want(CodeApplied, allowanceOf("a", terms))
	c.wantBalance("a", 1020)
}

// Grants that have ended stay with the account for as long as holds pin them.
func TestAllowanceRenewsBesideManyHolds(t *testing.T) {
	c := newCluster(t, Version3)
	c.open("c", 0)
	c.want(CodeApplied, allowanceOf("c", AllowanceTerms{Amount: 20, Schedule: hourly}))
	for range 2 * MaxParts {
		c.want(CodeApplied, Operation{Kind: KindHold, Debit: []byte("c"), Amount: 20, Timeout: 30 * day})
		c.advance(hour)
	}
}

// crowded returns a cluster in which account a is due after more accounts than a call catches up.
func crowded(t *testing.T, terms AllowanceTerms) *cluster {
	c := newCluster(t, Version3)
	for i := range catchUpsPerCall + 1 {
		c.open(fmt.Sprint(i), 0)
		c.want(CodeApplied, allowanceOf(fmt.Sprint(i), terms))
	}
	c.want(CodeApplied, allowanceOf("a", terms))
	return c
}

func TestListedGrantCanBeUsedBeforeItsEntry(t *testing.T) {
	c := crowded(t, AllowanceTerms{Amount: 20, Schedule: hourly})
	c.advance(hour)
	listed, _ := c.s.ActiveGrants([]byte("a"))
	if g, ok := c.s.Grant([]byte(listed[0].ID)); !ok || g != listed[0] {
		t.Errorf("the list has %+v, and by its id it is %+v", listed[0], g)
	}
	c.want(CodeApplied, revocationOf(listed[0].ID))
	c.wantBalance("a", 1000)
}

// A key's debit does not name the root, which is the account that is due.
func TestGroupOfDueAccountsStartsAgainOnce(t *testing.T) {
	c := newCluster(t, Version3)
	var group []Operation
	for i := range catchUpsPerCall + 50 {
		root, key := fmt.Sprint(i), fmt.Sprint("key-", i)
		c.open(root, 0)
		c.want(CodeApplied, allowanceOf(root, AllowanceTerms{Amount: 20, Schedule: hourly}))
		c.want(CodeApplied, Operation{Kind: KindCreateAccount, Credit: []byte(key), Terms: &Terms{Parent: []byte(root)}})
		group = append(group, debit("", key, 20))
	}
	c.advance(hour)
	evaluations := 0
	evaluate := kinds[KindDebit]
	defer func() { kinds[KindDebit] = evaluate }()
	kinds[KindDebit] = func(u *unit, r *request) {
		evaluations++
		evaluate(u, r)
	}
	if c.want(CodeApplied, group...); evaluations > 3*len(group) {
		t.Errorf("%d evaluations for %d operations", evaluations, len(group))
	}
}

func TestLongOutageIsWrittenInManyCalls(t *testing.T) {
	c := crowded(t, AllowanceTerms{Amount: 20, Schedule: hourly})
	const periods = 3 * catchUpsPerTick
	c.advance(periods * hour)
	before := c.s.Sequence()
	if c.do(); c.s.Sequence()-before > 2*periods {
		t.Errorf("one call wrote %d entries, and one account needs %d", c.s.Sequence()-before, 2*periods)
	}
}

// The account that is due first has nothing to write for that instant, but has for a later one.
func TestCallBeginsWithTheEarliestLateEntry(t *testing.T) {
	c := newCluster(t, Version3)
	c.want(CodeApplied, allowanceOf("a", AllowanceTerms{Amount: 20, Schedule: hourly, Times: 1}))
	c.want(CodeApplied, debit("", "a", 20))
	c.want(CodeApplied, grantOf("late", "a", 5, 3*hour))
	c.want(CodeApplied, grantOf("early", "b", 5, 2*hour))
	c.advance(4 * hour)
	before := len(c.history)
	if c.do(); string(c.history[before].OperationID) != "early" {
		t.Errorf("the first entry is %+v", c.history[before])
	}
}

// The leader adds a zone only to the first operation of a request that needs it.
func TestZoneIsLearntFromAnInvalidOperation(t *testing.T) {
	c := newCluster(t, Version3)
	op := allowanceOf("a", AllowanceTerms{Amount: 20, Period: PeriodDay, Zone: "Asia/Kolkata"})
	carrier := op
	carrier.Facts = &Facts{Zones: []Zone{{Name: "Asia/Kolkata", Shifts: []Shift{{At: 0, Offset: 19800}}}}}
	c.want(CodeInvalid, carrier, debit("", "a", 0))
	c.want(CodeApplied, op)
}

// Entries name the most grants, with the longest ids, that an account can come to have.
func TestEntriesHaveRoomForAllGrants(t *testing.T) {
	c := newCluster(t, Version3)
	c.open("c", 0)
	var debits []uint64
	for round := range 3 {
		for i := range MaxOpenGrants {
			c.want(CodeApplied, grantOf(fmt.Sprintf("%d%0254d", round, i), "c", 2, day))
		}
		debits = append(debits, c.want(CodeApplied, debit("", "c", 2*MaxOpenGrants)).Sequence)
	}
	c.refund(debits[0])
	c.refund(debits[1])
	e := &c.history[debits[2]-1]
	c.want(CodeTooManyGrants, Operation{Kind: KindReverse, Entry: e.Sequence, Original: OriginalOf(e), Facts: &Facts{Source: SourceOf(e)}})
	for amount := range int64(10) {
		c.want(CodeApplied, allowanceOf("c", AllowanceTerms{Amount: 2 * (amount + 1), Schedule: hourly, Rollover: 100, Now: true}))
	}
	for range 3 {
		c.advance(hour)
		a, _ := c.s.Account([]byte("c"))
		id := fmt.Appendf(nil, "%0255d", c.now)
		c.want(CodeApplied, Operation{ID: id, Kind: KindHold, Debit: []byte("c"), Amount: a.Available, Timeout: hour})
		c.refund(c.want(CodeApplied, Operation{Kind: KindCapture, Hold: id, Amount: 1}).Sequence)
	}
	if err := reload(t, c.s).CheckBooks(); err != nil {
		t.Error(err)
	}
}

// The ids of an allowance's grants can be computed in advance. A caller that took one could revoke
// another tenant's grant, or have a period granted twice.
func TestACallerCannotTakeTheIDOfAnAllowancesGrant(t *testing.T) {
	id := derivedUUID("allowance", []byte("victim"), 0, hour, 0)
	text := string(AppendUUID(nil, id))
	packed := grantOf(string(id), "c", 1, hour)
	packed.UUID = true
	for _, op := range []Operation{packed, grantOf(text, "c", 1, hour), grantOf(strings.ToUpper(text), "c", 1, hour)} {
		op.Attempt, op.IssuedAt = 1, hour
		if e := Validate(&op); e == nil || !strings.Contains(e.Error(), "id: want no UUID of version 8") {
			t.Errorf("a grant with the id %q: %v", op.ID, e)
		}
	}
}
