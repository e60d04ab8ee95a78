package e2e

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"strconv"
	"sync/atomic"
	"testing"

	"golang.org/x/sync/errgroup"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

var weekMillions = flag.Int64("week.millions", 2, "millions of holds and captures in TestSmallMembersCarryABusyWeek; a week has 13")

const weekCustomers, weekBatch = 10_000, 250

// Three members with 1 GiB each serve 10,000 customers. Halfway through, a member dies and is
// replaced.
func TestSmallMembersCarryABusyWeek(t *testing.T) {
	slow.Test(t)
	var groups []*memoryGroup
	for i := range 3 {
		groups = append(groups, newMemoryGroup(t, "week-"+strconv.Itoa(i), 1<<30))
	}
	disk, err := os.MkdirTemp("/var/tmp", "ballast-test-") //nolint:usetesting // t.TempDir may be in memory, which would count
	must(t, err)
	t.Cleanup(func() { must(t, os.RemoveAll(disk)) })
	b := newBank(t, testcluster.Options{ByHand: true, Dir: disk, Config: map[string]string{"log_level": "info"}})
	program := ballastProgram(t)
	// The week passes in minutes. An hour of log would reach back to the cluster's first entry.
	wantBallast(b, program, 0, []string{"settings", "set", "log_retention_time=10s"})
	for i, m := range b.cluster.Members {
		groups[i].take(m)
	}
	for from := 0; from < weekCustomers; from += weekBatch {
		var ops []*operation
		for i := from; i < from+weekBatch; i++ {
			customer := fmt.Sprint("customer-", i)
			ops = append(ops, client.NewCreateAccount(customer, "usd", client.Limits{}),
				client.NewCreateChildAccount(fmt.Sprint("key-", i), customer),
				client.NewSetAllowance(customer, client.Allowance{Amount: 1e9, Every: client.Month}))
		}
		must(t, b.applyAll(ops))
	}
	half := *weekMillions * 500_000
	must(t, b.holdAndCapture(t.Context(), 8, half).Wait())

	// A member hardly catches up while the others apply at full speed, so only one caller goes on.
	replacing, replaced := context.WithCancel(t.Context())
	defer replaced()
	caller := b.holdAndCapture(replacing, 1, math.MaxInt64)
	lost := b.cluster.Member(3)
	must(t, lost.Kill())
	wantBallast(b, program, 0, []string{"members", "remove", lost.Name})
	must(t, lost.Wipe(b.ctx()))
	must(t, lost.Start())
	groups[2].take(lost)
	must(t, lost.WaitAnswers(b.ctx()))
	wantBallast(b, program, 0, []string{"members", "add", lost.OperatorAddress}, "votes")
	replaced()
	must(t, caller.Wait())

	must(t, b.holdAndCapture(t.Context(), 8, half).Wait())
	b.checkEqual()
	b.show("at the end")
	settings, err := b.client.Operator().Settings(b.ctx())
	if settings.GetIdBudgetBytes() != 1<<30 {
		t.Errorf("the leader has lowered the budget for ids: %v, %v", settings, err)
	}
}

// holdAndCapture starts callers that send so many operations under random ids, or fewer if the
// context ends.
func (b *bank) holdAndCapture(ctx context.Context, count int, operations int64) *errgroup.Group {
	var callers errgroup.Group
	var sent atomic.Int64
	for range count {
		callers.Go(func() (err error) {
			for err == nil && ctx.Err() == nil && sent.Add(2*weekBatch) <= operations {
				var holds, captures []*operation
				for range weekBatch {
					id := fmt.Sprintf("req_%016x%08x", rand.Uint64(), rand.Uint32())
					holds = append(holds, client.NewHold(fmt.Sprint("key-", rand.IntN(weekCustomers)), 100, client.HoldTerms{}, client.ID(id)))
					captures = append(captures, client.NewCapture(id, 1+rand.Int64N(99), client.ID(id+"-end")))
				}
				err = cmp.Or(b.applyAll(holds), b.applyAll(captures))
			}
			return err
		})
	}
	return &callers
}

// applyAll makes one call, and fails unless all of its operations take effect.
func (b *bank) applyAll(ops []*operation) error {
	ctx, cancel := context.WithTimeout(b.t.Context(), patience)
	defer cancel()
	results, err := b.client.Submit(ctx, ops...)
	for _, r := range results {
		if err == nil && !opinfo.Applied(r) {
			err = fmt.Errorf("an operation was refused: %v", r)
		}
	}
	return err
}
