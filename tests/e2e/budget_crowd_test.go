package e2e

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// The limits are such that the busy keys fill up on both days, the team on the first, and the
// organisation on the second.
const (
	crowdCallers, crowdKeys = 256, 100
	keyPerDay, teamPerDay   = 400, 30_000
	orgPerMonth             = 55_000
)

// crowdMidnight begins 16 January in Tokyo.
var crowdMidnight = time.Date(2027, time.January, 15, 15, 0, 0, 0, time.UTC)

// 256 callers spend through 100 keys of one team, while the leader is killed and midnight passes.
// No level is exceeded by one unit in any window, and no call is refused while there is room.
func TestBudgetsHoldUnderACrowd(t *testing.T) {
	slow.Test(t)
	b := openBank(t, testcluster.Options{Clock: crowdMidnight.Add(-time.Minute), Config: map[string]string{"log_level": "info"}})
	openBudgets(b)
	c := &budgetCrowd{bank: b, leaderKilled: make(chan struct{})}
	ctx, stop := context.WithCancel(b.ctx())
	var callers sync.WaitGroup
	defer callers.Wait()
	defer stop()
	for number := range crowdCallers {
		callers.Go(func() { c.spend(ctx, number) })
	}

	c.waitUntilSpent(teamPerDay / 4)
	must(t, b.leader().Kill())
	close(c.leaderKilled)
	c.waitUntilSpent(teamPerDay) // exactly the limit may be spent
	must(t, testcluster.Until(b.ctx(), "it is midnight", func(ctx context.Context) error {
		_, err := b.client.AdvanceClockTo(ctx, crowdMidnight)
		return err
	}))
	c.waitUntilSpent(orgPerMonth)
	stop()
	callers.Wait()

	c.checkRefusals(c.checkFeed())
}

func crowdKey(number int) string { return fmt.Sprint("key-", number) }

func openBudgets(b *bank) {
	capped := func(account, parent, period string, limit int64, alert uint32) []*operation {
		create := &ballastv1.CreateAccount{Account: account, Ledger: "usd", Parent: parent}
		caps := &ballastv1.SetVelocity{
			Account: account, CalendarCaps: []*ballastv1.CalendarCap{{Period: period, Limit: limit, Timezone: "Asia/Tokyo", AlertPercent: alert}},
		}
		return []*operation{
			{Kind: &ballastv1.Operation_CreateAccount{CreateAccount: create}}, {Kind: &ballastv1.Operation_SetVelocity{SetVelocity: caps}},
		}
	}
	ops := slices.Concat(capped("org", "", "month", orgPerMonth, 0), capped("team", "org", "day", teamPerDay, 50))
	for i := range crowdKeys {
		ops = append(ops, capped(crowdKey(i), "team", "day", keyPerDay, 0)...)
	}
	ops = append(ops, client.NewCredit("org", 10*orgPerMonth))
	results, err := b.client.Submit(b.ctx(), ops...)
	must(b.t, err)
	for i, r := range results {
		must(b.t, client.AsRefusal(ops[i], r))
	}
}

// budgetCrowd is the callers, and what they were told.
type budgetCrowd struct {
	*bank
	leaderKilled chan struct{}
	spent        atomic.Int64
	// ticks orders the beginnings and ends of calls.
	ticks atomic.Int64

	mu    sync.Mutex
	calls []crowdCall
}

type crowdCall struct {
	id         string
	key        int
	amount     int64
	start, end int64
	result     *ballastv1.Result
}

// spend makes one debit after the other until ctx ends.
func (c *budgetCrowd) spend(ctx context.Context, number int) {
	r := rand.New(rand.NewPCG(1, uint64(number)))
	for ctx.Err() == nil {
		if c.spent.Load() > teamPerDay*3/4 { // the rest of the day is for the next leader
			select {
			case <-c.leaderKilled:
			case <-ctx.Done():
				return
			}
		}
		if _, answered := c.debit(min(r.IntN(crowdKeys), r.IntN(crowdKeys)), 1+r.Int64N(10)); !answered {
			return
		}
	}
}

// debit repeats one debit until it has an answer, and records the call.
func (c *budgetCrowd) debit(key int, amount int64) (call crowdCall, answered bool) {
	call = crowdCall{key: key, amount: amount, start: c.ticks.Add(1)}
	op := client.NewDebit(crowdKey(call.key), call.amount)
	results, err := c.client.Submit(c.t.Context(), op)
	for end := time.Now().Add(patience); unavailable(err) && time.Now().Before(end); {
		results, err = c.client.Submit(c.t.Context(), op)
	}
	if err != nil {
		c.t.Error(err)
		return call, false
	}
	call.id, call.result, call.end = op.GetId(), results[0], c.ticks.Add(1)
	if call.result.GetSequence() != 0 {
		c.spent.Add(call.amount)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.calls = append(c.calls, call)
	return call, true
}

func (c *budgetCrowd) waitUntilSpent(amount int64) {
	c.t.Helper()
	must(c.t, testcluster.Until(c.ctx(), fmt.Sprint(amount, " is spent"), func(context.Context) error {
		if spent := c.spent.Load(); spent < amount {
			return fmt.Errorf("only %d is", spent)
		}
		return nil
	}))
}

// budgetRooms is what each level could still spend after an entry.
type budgetRooms struct {
	sequence  uint64
	keys      [crowdKeys]int64
	team, org int64
}

func (r *budgetRooms) newDay() {
	for i := range r.keys {
		r.keys[i] = keyPerDay
	}
	r.team = teamPerDay
}

// checkFeed checks that the feed has exactly the acknowledged debits, and that these exceed no cap.
// It returns the rooms before the first debit and after each.
func (c *budgetCrowd) checkFeed() []budgetRooms {
	acknowledged := map[uint64]crowdCall{}
	for _, call := range c.calls {
		if call.result.GetSequence() != 0 {
			acknowledged[call.result.GetSequence()] = call
		}
	}
	now, secondDay := budgetRooms{org: orgPerMonth}, false
	now.newDay()
	all, alerts := []budgetRooms{now}, map[bool]int{}
	for _, e := range c.feed() {
		if !secondDay && e.GetLogTime() >= crowdMidnight.UnixNano() {
			if now.team != 0 {
				c.t.Errorf("the team has %d left at midnight, expected 0", now.team)
			}
			secondDay = true
			now.newDay()
		}
		if e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_CAP_ALERT {
			alerts[secondDay]++
		}
		if e.GetKind() != ballastv1.EntryKind_ENTRY_KIND_DEBIT {
			continue
		}
		call := acknowledged[e.GetSequence()]
		sameAccounts := e.GetDebitAccount() == "org" && slices.Equal(e.GetSpenders(), []string{crowdKey(call.key), "team"})
		if e.GetOperationId() != call.id || e.GetAmount() != call.amount || !sameAccounts {
			c.t.Fatalf("the feed has %v, and the answer with its sequence is that of %+v", e, call)
		}
		now.sequence, now.team, now.org = e.GetSequence(), now.team-call.amount, now.org-call.amount
		now.keys[call.key] -= call.amount
		if room := min(now.keys[call.key], now.team, now.org); room < 0 || call.result.GetAvailable() != room {
			c.t.Fatalf("after %v the key has %d left, the team %d and the organisation %d; the answer says %d",
				e, now.keys[call.key], now.team, now.org, call.result.GetAvailable())
		}
		all = append(all, now)
	}
	if len(all)-1 != len(acknowledged) || now.org != 0 || alerts[false] != 1 || alerts[true] != 1 {
		c.t.Errorf("the feed has %d of %d debits, which leave %d for the month, and %d and %d alerts; expected all, 0, and one each day",
			len(all)-1, len(acknowledged), now.org, alerts[false], alerts[true])
	}
	return all
}

// feed returns all entries up to the organisation's newest.
func (c *budgetCrowd) feed() (entries []*ballastv1.Entry) {
	org, err := c.client.Account(c.ctx(), "org")
	must(c.t, err)
	for part, err := range c.client.Watch(c.ctx()) {
		must(c.t, err)
		if entries = append(entries, part.GetEntries()...); part.GetSequence() >= org.GetLastSequence() {
			break
		}
	}
	return entries
}

// checkRefusals looks for the state in which each refusal was decided. It follows every debit that
// was acknowledged before the call began, and precedes every one that began after the call ended.
// In it, the level that the refusal names must have less room than was asked for, and the tightest
// level exactly the room that the refusal tells.
func (c *budgetCrowd) checkRefusals(rooms []budgetRooms) {
	placeOf := func(call crowdCall) int {
		i, _ := slices.BinarySearchFunc(rooms, call.result.GetSequence(), func(r budgetRooms, s uint64) int { return cmp.Compare(r.sequence, s) })
		return i
	}
	ticks := c.ticks.Load()
	first, last := make([]int, ticks+1), slices.Repeat([]int{len(rooms) - 1}, int(ticks+1))
	for _, call := range c.calls {
		if call.result.GetSequence() != 0 {
			first[call.end], last[call.start] = placeOf(call), placeOf(call)-1
		}
	}
	for i := range ticks {
		first[i+1], last[ticks-i-1] = max(first[i+1], first[i]), min(last[ticks-i-1], last[ticks-i])
	}
	byLevel := map[string]int{}
	for _, call := range c.calls {
		r, key := call.result, crowdKey(call.key)
		if r.GetSequence() != 0 {
			continue
		}
		level := map[string]string{key: "key", "team": "team", "org": "org"}[r.GetAccount()]
		explains := func(now budgetRooms) bool {
			if min(now.keys[call.key], now.team, now.org) != r.GetAvailable() {
				return false
			}
			room, isLevel := map[string]int64{"key": now.keys[call.key], "team": now.team, "org": now.org}[level]
			return isLevel && room < call.amount
		}
		during := rooms[first[call.start] : last[call.end]+1]
		if r.GetCode() != ballastv1.ResultCode_RESULT_CODE_VELOCITY_EXCEEDED || !slices.ContainsFunc(during, explains) {
			c.t.Fatalf("%s was refused %d with %v, but nothing from entry %d to %d explains that",
				key, call.amount, r, during[0].sequence, during[len(during)-1].sequence)
		}
		byLevel[level]++
	}
	c.t.Logf("%d debits took effect; refusals by level: %v", len(rooms)-1, byLevel)
	if len(byLevel) != 3 {
		c.t.Error("not every level has refused a call")
	}
}
