package archive_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Account 0 has a charge that the processor may still complete. Account 1 had the decline of an old
// card, and account 2 a chargeback while its policy was off.
func TestDroppedStopsStayAsTheyWere(t *testing.T) {
	b, target := withTestClock(t), t.TempDir()
	policy := client.TopUpPolicy{Threshold: 10_00, Amount: 50_00, Payment: "old"}
	read := func(i int) *ballastv1.GetTopUpPolicyResponse {
		p, err := b.client.GetTopUpPolicy(b.ctx, account(i))
		must(t, err)
		return p
	}
	var shared uint64
	for i := range 3 {
		credit := client.NewCredit(account(i), 20_00, client.ID(fmt.Sprint("pay-", i)))
		shared = b.submit(credit, client.NewSetTopUpPolicy(account(i), policy))[1].GetSequence()
	}
	b.submit(client.NewDebit(account(0), 15_00), client.NewDebit(account(1), 15_00))
	late, declined := read(0).GetOpenTopUp(), read(1).GetOpenTopUp()
	b.submit(client.NewLeaseTopUp(late, time.Minute), client.NewLeaseTopUp(declined, time.Minute))
	policy.Payment = "new"
	b.submit(client.NewRemoveTopUpPolicy(account(0)), client.NewSetTopUpPolicy(account(1), policy))
	b.submit(client.NewSettleTopUp(declined, client.Settlement{Outcome: ballastv1.TopUpOutcome_TOP_UP_OUTCOME_DECLINED, Lease: 1}))
	b.submit(client.NewRemoveTopUpPolicy(account(2)))
	b.submit(client.NewChargeback(client.Dispute{Payment: "pay-2"}))
	b.submit(client.NewSetTopUpPolicy(account(2), policy))
	b.run(0, archiveLine("run", target))
	b.restoreAgain(target, "--until-sequence", fmt.Sprint(shared))

	for run := range 2 {
		b.dropped(0, "apply", target, "--all")
		if p := read(0); p.GetOpenTopUp() != late || !p.GetPolicy().GetOff() {
			t.Errorf("after run %d, the top-up %s is not open: %v", run+1, late, p)
		}
		if p := read(1); p.GetDeclines() != 0 || p.GetOpenTopUp() == "" {
			t.Errorf("after run %d, the new card waits: %v", run+1, p)
		}
		if p := read(2); !p.GetPaused() || p.GetOpenTopUp() != "" {
			t.Errorf("after run %d, the disputed card is charged: %v", run+1, p)
		}
	}
	b.advance(time.Minute)
	b.allowWorkers()
	b.submit(client.NewLeaseTopUp(late, time.Minute))
	if leased, err := b.client.GetTopUp(b.ctx, late); err != nil || !leased.GetLookupOnly() {
		t.Errorf("the stopped top-up may be charged: %v, %v", leased, err)
	}
}

// The backup has the top-up's lease, but neither the stop nor the leases that followed it.
func TestADroppedEndOfAStoppedTopUpStartsNoWait(t *testing.T) {
	b, target := withTestClock(t), t.TempDir()
	policy := client.TopUpPolicy{Threshold: 10_00, Amount: 50_00, KeyLifetime: time.Hour}
	read := func() *ballastv1.GetTopUpPolicyResponse {
		p, err := b.client.GetTopUpPolicy(b.ctx, account(0))
		must(t, err)
		return p
	}
	b.submit(client.NewSetTopUpPolicy(account(0), policy))
	stopped := read().GetOpenTopUp()
	shared := b.submit(client.NewLeaseTopUp(stopped, time.Minute))[0].GetSequence()
	b.submit(client.NewRemoveTopUpPolicy(account(0)))
	b.advance(2 * time.Hour)
	b.submit(client.NewLeaseTopUp(stopped, time.Minute))
	b.submit(client.NewSettleTopUp(stopped, client.Settlement{Outcome: ballastv1.TopUpOutcome_TOP_UP_OUTCOME_DECLINED, Lease: 2}))
	b.run(0, archiveLine("run", target))
	b.restoreAgain(target, "--until-sequence", fmt.Sprint(shared))
	b.advance(2 * time.Hour)

	for run := range 2 {
		b.dropped(0, "apply", target, "--all")
		if p := read(); p.GetDeclines() != 0 || p.GetOpenTopUp() != "" {
			t.Errorf("after run %d, the top-up has not ended without a decline: %v", run+1, p)
		}
	}
	b.submit(client.NewSetTopUpPolicy(account(0), policy))
	if p := read(); p.GetOpenTopUp() == "" {
		t.Errorf("the card waits: %v", p)
	}
}

// Both accounts have a chargeback before their first policy. Only account 1 is resumed.
func TestADroppedPauseWithoutAPolicyStaysAsItWas(t *testing.T) {
	b, target := withTestClock(t), t.TempDir()
	var shared uint64
	for i := range 2 {
		shared = b.submit(client.NewCredit(account(i), 20_00, client.ID(fmt.Sprint("pay-", i))))[0].GetSequence()
	}
	b.submit(client.NewChargeback(client.Dispute{Payment: "pay-0"}), client.NewChargeback(client.Dispute{Payment: "pay-1"}))
	b.submit(client.NewResumeTopUpPolicy(account(1)))
	b.run(0, archiveLine("run", target))
	b.restoreAgain(target, "--until-sequence", fmt.Sprint(shared))

	for range 2 {
		b.dropped(0, "apply", target, "--all")
	}
	for i, want := range []bool{true, false} {
		set := b.submit(client.NewSetTopUpPolicy(account(i), client.TopUpPolicy{Threshold: 10_00, Amount: 50_00}))[0]
		if got := set.GetEffect().GetPaused(); got != want {
			t.Errorf("the first policy of account %d is paused: %t, want %t", i, got, want)
		}
	}
}
