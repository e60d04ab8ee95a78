package e2e

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/topup"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// failingProcessor has stored an error for every charge. It reports what a test has decided since.
type failingProcessor struct {
	// asked has the accounts whose cards it was asked to charge. outcomes is by account too.
	asked, outcomes sync.Map
}

func (p *failingProcessor) Charge(_ context.Context, c topup.Charge) (topup.Outcome, error) {
	p.asked.Store(c.Account, true)
	return topup.Outcome{}, topup.ErrStored
}

func (p *failingProcessor) Lookup(_ context.Context, c topup.Charge) (topup.Outcome, error) {
	if outcome, ok := p.outcomes.Load(c.Account); ok {
		return outcome.(topup.Outcome), nil
	}
	return topup.Outcome{Status: topup.Declined}, nil
}

// Four customers are stopped while their first leases get no answer. Hours later, the processor
// completes one charge and fails another.
func TestAWorkerChargesNoStoppedCard(t *testing.T) {
	const off, suspended, late, failed = "account-0", "account-1", "account-2", "account-3"
	const amount = 50 * 10_000 // 50 cents: the ledger has six decimals
	b := openBank(t, testcluster.Options{Members: 1, Clock: time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)})
	do := func(_ any, err error) { t.Helper(); must(t, err) }
	ids := map[string]string{}
	for _, account := range []string{off, suspended, late, failed} {
		do(b.client.SetTopUpPolicy(b.ctx(), account, client.TopUpPolicy{Threshold: 10, Amount: amount, Payment: "card"}))
	}
	leased, err := b.client.LeaseTopUps(b.ctx(), "killed", 10, time.Minute)
	must(t, err)
	for _, record := range leased {
		ids[record.GetAccount()] = record.GetId()
	}
	do(b.client.Submit(b.ctx(), client.NewRemoveTopUpPolicy(off), client.NewSetFrozen(suspended, client.Suspended),
		client.NewSetFrozen(late, client.DebitsFrozen), client.NewRemoveTopUpPolicy(failed)))

	processor := &failingProcessor{}
	worker, err := topup.New(topup.Config{Store: b.client, Processor: processor, Lease: 2 * time.Second, Poll: 20 * time.Millisecond})
	must(t, err)
	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { worker.Run(ctx) })
	defer running.Wait()
	defer stop()
	// after advances the clock, and waits until the accounts' top-ups have these states.
	after := func(by time.Duration, want map[string]ballastv1.TopUpState) {
		t.Helper()
		do(b.client.AdvanceClock(b.ctx(), by))
		testcheck.Within(time.Minute).Eventually(t, "the worker has settled its leases", func() bool {
			for account, state := range want {
				record, err := b.client.GetTopUp(b.ctx(), ids[account])
				must(t, err)
				last, err := b.client.Entry(b.ctx(), record.GetLastSequence())
				must(t, err)
				if record.GetState() != state || last.GetKind() == ballastv1.EntryKind_ENTRY_KIND_TOP_UP_LEASED {
					return false
				}
			}
			return true
		})
	}
	const open, declined = ballastv1.TopUpState_TOP_UP_STATE_OPEN, ballastv1.TopUpState_TOP_UP_STATE_DECLINED
	after(6*time.Hour, map[string]ballastv1.TopUpState{off: open, suspended: open, late: open, failed: open})
	processor.outcomes.Store(late, topup.Outcome{Status: topup.Succeeded, Reference: "charge-1"})
	processor.outcomes.Store(failed, topup.Outcome{Status: topup.Declined, Reference: "charge-2"})
	after(6*time.Hour, map[string]ballastv1.TopUpState{late: ballastv1.TopUpState_TOP_UP_STATE_SUCCEEDED, failed: declined})
	const neverTried = ballastv1.TopUpState_TOP_UP_STATE_CANCELLED
	after(12*time.Hour, map[string]ballastv1.TopUpState{off: neverTried, suspended: neverTried})

	for account := range processor.asked.Range {
		t.Errorf("the card of %s was charged during its stop", account)
	}
	for account, want := range map[string]uint32{off: 0, suspended: 0, failed: 1} {
		if policy, err := b.client.GetTopUpPolicy(b.ctx(), account); err != nil || policy.GetDeclines() != want {
			t.Errorf("want %d declines: %v, %v", want, policy, err)
		}
	}
	b.expected[late] = amount
	b.check()
}

// disputing is a processor that is down at its first charge. Meanwhile the customer disputes a
// payment.
type disputing struct {
	dispute          func()
	charges, lookups atomic.Int64
}

func (p *disputing) Charge(context.Context, topup.Charge) (topup.Outcome, error) {
	if p.charges.Add(1) > 1 {
		return topup.Outcome{Status: topup.Succeeded}, nil
	}
	p.dispute()
	return topup.Outcome{}, topup.ErrTimeout
}

func (p *disputing) Lookup(context.Context, topup.Charge) (topup.Outcome, error) {
	p.lookups.Add(1)
	return topup.Outcome{Status: topup.Declined}, nil
}

func TestADisputeStopsTheRetriesOfALease(t *testing.T) {
	const account = "account-0"
	b := openBank(t, testcluster.Options{Members: 1})
	paid, err := b.client.Credit(b.ctx(), account, 5)
	must(t, err)
	_, err = b.client.SetTopUpPolicy(b.ctx(), account, client.TopUpPolicy{Threshold: 10, Amount: 50 * 10_000, Payment: "card"})
	must(t, err)
	processor := &disputing{dispute: func() {
		if _, err := b.client.Chargeback(b.ctx(), client.Dispute{Sequence: paid.GetSequence()}); err != nil {
			t.Error(err)
		}
	}}
	worker, err := topup.New(topup.Config{Store: b.client, Processor: processor, Lease: time.Hour})
	must(t, err)
	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { worker.Run(ctx) })
	defer running.Wait()
	defer stop()
	testcheck.Within(time.Minute).Eventually(t, "the worker has retried twice", func() bool {
		return processor.lookups.Load() > 1 || processor.charges.Load() > 1
	})
	if processor.charges.Load() > 1 {
		t.Error("the card was charged after the dispute")
	}
}
