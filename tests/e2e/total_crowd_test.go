package e2e

import (
	"context"
	"math/rand/v2"
	"sync"
	"testing"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

const keyInTotal = 40_000

// 256 callers spend the total budget of one key, while the leader is killed. They spend exactly the
// budget, and no call is refused while there is room.
func TestATotalCapHoldsUnderACrowd(t *testing.T) {
	slow.Test(t)
	b := openBank(t, testcluster.Options{})
	_, err := b.client.Atomic(b.ctx(), client.NewCreateAccount("org", "usd", client.Limits{}), client.NewCredit("org", 2*keyInTotal),
		client.NewCreateChildAccount(crowdKey(0), "org"),
		client.NewSetCaps(crowdKey(0), client.Caps{Calendar: []client.CalendarCap{{Period: client.Total, Limit: keyInTotal}}}))
	must(t, err)
	c := &budgetCrowd{bank: b, leaderKilled: make(chan struct{})}
	ctx, stop := context.WithCancel(t.Context())
	var callers sync.WaitGroup
	defer callers.Wait()
	defer stop()
	for number := range crowdCallers {
		callers.Go(func() { c.spendAll(ctx, number) })
	}
	c.waitUntilSpent(keyInTotal / 4)
	must(t, b.leader().Kill())
	close(c.leaderKilled)
	callers.Wait()

	org, err := b.client.Account(b.ctx(), "org")
	must(t, err)
	if c.spent.Load() != keyInTotal || org.GetPosted() != keyInTotal {
		t.Errorf("%d was acknowledged and %d is left, expected %d each", c.spent.Load(), org.GetPosted(), keyInTotal)
	}
	c.checkTotalRefusals()
}

// spendAll debits the first key until even one unit is refused.
func (c *budgetCrowd) spendAll(ctx context.Context, number int) {
	r := rand.New(rand.NewPCG(2, uint64(number)))
	for most := int64(20); most > 0 && ctx.Err() == nil; {
		if c.spent.Load() > keyInTotal*3/4 { // the rest is for the next leader
			select {
			case <-c.leaderKilled:
			case <-ctx.Done():
				return
			}
		}
		call, answered := c.debit(0, 1+r.Int64N(most))
		if !answered {
			return
		}
		if call.result.GetSequence() == 0 {
			most = call.amount - 1
		}
	}
}

// checkTotalRefusals checks the room that each refusal tells. It is less than was asked for, and
// covers all debits that began after the refusal.
func (c *budgetCrowd) checkTotalRefusals() {
	spentFrom := make([]int64, c.ticks.Load()+2)
	for _, call := range c.calls {
		if call.result.GetSequence() != 0 {
			spentFrom[call.start] = call.amount
		}
	}
	for tick := c.ticks.Load(); tick >= 0; tick-- {
		spentFrom[tick] += spentFrom[tick+1]
	}
	refusals := 0
	for _, call := range c.calls {
		r := call.result
		if r.GetSequence() != 0 {
			continue
		}
		refusals++
		byTheCap := r.GetCode() == ballastv1.ResultCode_RESULT_CODE_VELOCITY_EXCEEDED && r.GetCap().GetRoomAt() == 0
		if !byTheCap || r.GetAvailable() >= call.amount || r.GetAvailable() < spentFrom[call.end] {
			c.t.Fatalf("%d was refused with %v, and %d was spent after that", call.amount, r, spentFrom[call.end])
		}
	}
	c.t.Logf("%d debits have spent %d, and %d were refused", len(c.calls)-refusals, c.spent.Load(), refusals)
}
