package e2e

import (
	"context"
	"flag"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

var labelled = flag.Int("labelled", 0, "measure selections among this many accounts with labels")

// TestMeasureSelections times the first page of each selection. It then compares the rate of 64
// callers with and without a reader that asks for those pages without pause.
func TestMeasureSelections(t *testing.T) {
	if *labelled == 0 {
		t.Skip("it takes minutes: add -labelled 1000000")
	}
	b := newBank(t, testcluster.Options{Tuned: true, Config: map[string]string{"log_level": "info"}})
	b.openCustomers(*labelled)
	status := func(s ballastv1.AccountStatus) *ballastv1.AccountFilter { return &ballastv1.AccountFilter{Status: s} }
	selections := map[string]*ballastv1.AccountFilter{
		"a label of most accounts": onPlan("free"),
		"a label of one account":   {Labels: map[string]string{"email": "user77@example.com"}},
		"a part of a value":        {Search: "USER77@"},
		"frozen":                   status(ballastv1.AccountStatus_ACCOUNT_STATUS_FROZEN),
		"in debt":                  status(ballastv1.AccountStatus_ACCOUNT_STATUS_IN_DEBT),
		"closed":                   status(ballastv1.AccountStatus_ACCOUNT_STATUS_CLOSED),
		"expiring credit":          {ExpiresBefore: time.Now().Add(time.Hour).UnixNano()},
		"below an amount":          {Below: new(int64(0))},
	}
	firstPage := func(ctx context.Context, filter *ballastv1.AccountFilter, count bool) error {
		request := &ballastv1.ListAccountsRequest{Ledger: "usd", Filter: filter, Count: &count}
		return b.client.Read(ctx, ballastv1.MoneyService_ListAccounts_FullMethodName, request, &ballastv1.ListAccountsResponse{})
	}
	began := time.Now()
	must(t, firstPage(b.ctx(), nil, false))
	t.Logf("the first list, which sorts the ids: %v", time.Since(began).Round(time.Millisecond))
	b.takeSnapshot()
	for _, name := range slices.Sorted(maps.Keys(selections)) {
		t.Logf("%s: %v, and %v with a count", name,
			medianOf(5, func() { must(t, firstPage(b.ctx(), selections[name], false)) }),
			medianOf(3, func() { must(t, firstPage(b.ctx(), selections[name], true)) }))
	}
	rates := map[bool][]float64{}
	for _, reading := range []bool{false, true, true, false, false, true, true, false} {
		ctx, cancel := context.WithTimeout(t.Context(), 4*time.Second)
		var all sync.WaitGroup
		var credits atomic.Int64
		for range 64 {
			all.Go(func() {
				for ctx.Err() == nil {
					if _, err := b.client.Credit(ctx, "account-0", 1); err == nil {
						credits.Add(1)
					}
				}
			})
		}
		for reading && ctx.Err() == nil {
			for _, filter := range selections {
				_ = firstPage(ctx, filter, false) // the last one is cut off
			}
		}
		all.Wait()
		cancel()
		rates[reading] = append(rates[reading], float64(credits.Load())/4)
	}
	middle := func(v []float64) float64 {
		return (slices.Sorted(slices.Values(v))[1] + slices.Sorted(slices.Values(v))[2]) / 2
	}
	t.Logf("credits a second: %.0f alone, %.0f beside lists: %.2f", rates[false], rates[true], middle(rates[true])/middle(rates[false]))
}

// openCustomers opens accounts with three labels each. Every tenth has a grant.
func (b *bank) openCustomers(count int) {
	var ops []*operation
	for i := range count {
		id := fmt.Sprintf("cus_%08x", uint32(i)*2654435761) // in no order
		ops = append(ops, client.NewCreateAccount(id, "usd", client.Limits{}, client.WithLabels(map[string]string{
			"plan": []string{"free", "free", "free", "pro"}[i%4], "name": fmt.Sprint("Customer ", i), "email": fmt.Sprintf("user%d@example.com", i),
		})))
		if i%10 == 0 {
			ops = append(ops, &operation{Kind: &ballastv1.Operation_CreateGrant{CreateGrant: &ballastv1.CreateGrant{
				Account: id, Amount: 5, ExpiresIn: int64(48 * time.Hour),
			}}})
		}
		if len(ops) >= 4000 || i == count-1 {
			b.submitAll(ops)
			ops = nil
		}
	}
}

func medianOf(rounds int, do func()) time.Duration {
	var times []time.Duration
	for range rounds {
		began := time.Now()
		do()
		times = append(times, time.Since(began))
	}
	slices.Sort(times)
	return times[rounds/2].Round(100 * time.Microsecond)
}
