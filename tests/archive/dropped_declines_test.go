package archive_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Apply renews the ids of a policy, which must not give a declined card its first tries again.
func TestDroppedDeclinesStillCount(t *testing.T) {
	b, target := alone(t), t.TempDir()
	policy := client.TopUpPolicy{Threshold: 10_00, Amount: 50_00, BackOff: time.Second, KeyLifetime: time.Hour}
	settle := func(i int, outcome ballastv1.TopUpOutcome) uint64 {
		var open string
		b.until("a top-up is open", func(ctx context.Context) error {
			p, err := b.client.GetTopUpPolicy(ctx, account(i))
			open = p.GetOpenTopUp()
			if open == "" {
				return errors.Join(err, errors.New("the card rests"))
			}
			return nil
		})
		return b.submit(client.NewSettleTopUp(open, client.Settlement{Outcome: outcome}))[0].GetSequence()
	}
	const declined = ballastv1.TopUpOutcome_TOP_UP_OUTCOME_DECLINED
	b.submit(client.NewSetTopUpPolicy(account(0), policy), client.NewSetTopUpPolicy(account(1), policy))
	settle(0, declined)
	shared := settle(1, declined)
	settle(0, declined)
	settle(1, declined)
	settle(0, declined)
	b.submit(client.NewSetFrozen(account(0), client.DebitsFrozen)) // so that the old history ends without an open top-up
	settle(1, ballastv1.TopUpOutcome_TOP_UP_OUTCOME_SUCCEEDED)
	b.run(0, archiveLine("run", target))
	b.restoreAgain(target, "--until-sequence", fmt.Sprint(shared))

	for run := range 2 {
		b.dropped(0, "apply", target, "--all")
		for i, want := range []uint32{3, 0} {
			p, err := b.client.GetTopUpPolicy(b.ctx, account(i))
			if err != nil || p.GetDeclines() != want {
				t.Errorf("after run %d, the policy is %v, want %d declines: %v", run+1, p, want, err)
			}
		}
	}
	b.wantBalances(map[string]int64{account(1): 50_00}, &processor{})
}

// Apply repeats the declines of days within a moment, which a cap on the count must not stop.
func TestDroppedDeclinesKeepTheirWaitDespiteACap(t *testing.T) {
	b, target := withTestClock(t), t.TempDir()
	policy := client.TopUpPolicy{Threshold: 10_00, Amount: 50_00, BackOff: time.Hour, MaxCount: 3, CountWindow: 24 * time.Hour}
	read := func() *ballastv1.GetTopUpPolicyResponse {
		p, err := b.client.GetTopUpPolicy(b.ctx, account(0))
		must(t, err)
		return p
	}
	b.submit(client.NewCredit(account(0), 20_00))
	shared := b.submit(client.NewSetTopUpPolicy(account(0), policy))[0].GetSequence()
	b.submit(client.NewDebit(account(0), 15_00))
	for _, hours := range []time.Duration{1, 2, 24, 24, 24, 32, 1} {
		b.submit(client.NewSettleTopUp(read().GetOpenTopUp(), client.Settlement{Outcome: ballastv1.TopUpOutcome_TOP_UP_OUTCOME_DECLINED}))
		b.advance(hours * time.Hour)
	}
	b.run(0, archiveLine("run", target))
	b.restoreAgain(target, "--until-sequence", fmt.Sprint(shared))

	for run := range 2 {
		b.dropped(0, "apply", target, "--all")
		now, p := b.advance(time.Second), read()
		wait := time.Unix(0, p.GetRestsUntil()).Sub(now)
		if p.GetDeclines() != 7 || p.GetCounted() != 3 || p.GetPolicy().GetCountCap().GetLimit() != 3 || wait < 63*time.Hour {
			t.Errorf("after run %d, the card waits %v, and the policy is %v", run+1, wait, p)
		}
	}
}

// Account 0 has a dropped final decline, and account 1 one that follows a dropped ordinary decline.
// Account 2 has a dropped payment, and a final decline since the restore.
func TestAFinalDeclineOutlastsApply(t *testing.T) {
	b, target := withTestClock(t), t.TempDir()
	read := func(i int) *ballastv1.GetTopUpPolicyResponse {
		p, err := b.client.GetTopUpPolicy(b.ctx, account(i))
		must(t, err)
		return p
	}
	settle := func(i int, s client.Settlement) { b.submit(client.NewSettleTopUp(read(i).GetOpenTopUp(), s)) }
	declined := client.Settlement{Outcome: ballastv1.TopUpOutcome_TOP_UP_OUTCOME_DECLINED}
	final := client.Settlement{Outcome: declined.Outcome, Final: true, Reason: "stolen_card"}
	var shared uint64
	for i := range 3 {
		policy := client.NewSetTopUpPolicy(account(i), client.TopUpPolicy{Threshold: 10_00, Amount: 50_00, Payment: "card"})
		shared = b.submit(client.NewCredit(account(i), 20_00), policy)[1].GetSequence()
	}
	b.submit(client.NewDebit(account(0), 15_00), client.NewDebit(account(1), 15_00), client.NewDebit(account(2), 15_00))
	settle(0, final)
	settle(1, declined)
	settle(2, client.Settlement{Outcome: ballastv1.TopUpOutcome_TOP_UP_OUTCOME_SUCCEEDED})
	b.advance(time.Hour)
	settle(1, final)
	b.run(0, archiveLine("run", target))
	b.restoreAgain(target, "--until-sequence", fmt.Sprint(shared))
	b.submit(client.NewSetTopUpPolicy(account(2), client.TopUpPolicy{Threshold: 90_00, Amount: 60_00, Payment: "card"}))
	b.submit(client.NewRemoveTopUpPolicy(account(2)))
	b.submit(client.NewSetTopUpPolicy(account(2), client.TopUpPolicy{Threshold: 90_00, Amount: 60_00, Payment: "card"}))
	settle(2, final)

	for run := range 2 {
		b.dropped(0, "apply", target, "--all")
		b.advance(24 * time.Hour)
		for i := range 3 {
			if p := read(i); !p.GetFinalDecline() || p.GetDeclineReason() != "stolen_card" || p.GetOpenTopUp() != "" {
				t.Errorf("after run %d, the policy is %v", run+1, p)
			}
		}
	}
}

// Account 0 has a policy as cluster version 12 accepted it, and account 1 one with the default
// count.
func TestDroppedPoliciesComeBackWithALimit(t *testing.T) {
	b, target := withTestClock(t), t.TempDir()
	shared := b.submit(client.NewCredit(account(0), 200_00), client.NewCredit(account(1), 200_00))[1].GetSequence()
	unguarded := client.NewSetTopUpPolicy(account(0), client.TopUpPolicy{Threshold: 100_00, Amount: 5_00})
	unguarded.Restored = true
	b.submit(unguarded, client.NewSetTopUpPolicy(account(1), client.TopUpPolicy{Threshold: 100_00, Amount: 50_00}))
	b.run(0, archiveLine("run", target))
	b.restoreAgain(target, "--until-sequence", fmt.Sprint(shared))

	b.dropped(0, "apply", target, "--all")
	for i := range 2 {
		if p, err := b.client.GetTopUpPolicy(b.ctx, account(i)); err != nil || p.GetPolicy().GetCountCap().GetLimit() != 10 {
			t.Errorf("the policy is %v, want the default count: %v", p, err)
		}
	}
}

// Both accounts have a final decline and a pause, and are resumed. Staff retry only the card of
// account 1.
func TestOnlyADroppedRetryEndsAFinalDecline(t *testing.T) {
	b, target := withTestClock(t), t.TempDir()
	var shared uint64
	for i := range 2 {
		policy := client.NewSetTopUpPolicy(account(i), client.TopUpPolicy{Threshold: 10_00, Amount: 50_00, Payment: "card"})
		shared = b.submit(client.NewCredit(account(i), 20_00, client.ID(fmt.Sprint("pay-", i))), policy)[1].GetSequence()
	}
	for i := range 2 {
		b.submit(client.NewDebit(account(i), 15_00))
		p, err := b.client.GetTopUpPolicy(b.ctx, account(i))
		must(t, err)
		final := client.Settlement{Outcome: ballastv1.TopUpOutcome_TOP_UP_OUTCOME_DECLINED, Final: true}
		b.submit(client.NewSettleTopUp(p.GetOpenTopUp(), final))
		b.submit(client.NewChargeback(client.Dispute{Payment: fmt.Sprint("pay-", i)}), client.NewResumeTopUpPolicy(account(i)))
	}
	b.submit(client.NewRetryTopUpCard(account(1)))
	b.run(0, archiveLine("run", target))
	b.restoreAgain(target, "--until-sequence", fmt.Sprint(shared))

	b.dropped(0, "apply", target, "--all")
	for i, want := range []bool{true, false} {
		if p, err := b.client.GetTopUpPolicy(b.ctx, account(i)); err != nil || p.GetFinalDecline() != want || p.GetPaused() {
			t.Errorf("the policy is %v, want a final decline: %t: %v", p, want, err)
		}
	}
}

// A merge that an earlier release accepted has kept a count which looks like the default.
func TestADroppedMergeKeepsItsSmallAmounts(t *testing.T) {
	b, target := withTestClock(t), t.TempDir()
	terms := client.TopUpPolicy{Threshold: 100_00, Amount: 50_00, MaxCount: 10, CountWindow: 24 * time.Hour}
	shared := b.submit(client.NewCredit(account(0), 200_00), client.NewSetTopUpPolicy(account(0), terms))[1].GetSequence()
	merge := &ballastv1.SetTopUpPolicy{Account: account(0), Amount: 5_00, Merge: new(true)}
	b.submit(&ballastv1.Operation{Id: "smaller", Restored: true, Kind: &ballastv1.Operation_SetTopUpPolicy{SetTopUpPolicy: merge}})
	b.run(0, archiveLine("run", target))
	b.restoreAgain(target, "--until-sequence", fmt.Sprint(shared))

	b.dropped(0, "apply", target, "--all")
	if p, err := b.client.GetTopUpPolicy(b.ctx, account(0)); err != nil || p.GetPolicy().GetAmount() != 5_00 {
		t.Errorf("the policy is %v: %v", p, err)
	}
}

func TestADroppedFinalDeclineReachesOnlyItsCard(t *testing.T) {
	b, target := withTestClock(t), t.TempDir()
	const newCard, newThreshold, offDuringLease, changedDuringLease, accounts = 0, 1, 2, 3, 4
	read := func(i int) *ballastv1.GetTopUpPolicyResponse {
		p, err := b.client.GetTopUpPolicy(b.ctx, account(i))
		must(t, err)
		return p
	}
	set := func(i int, threshold int64, card string) {
		b.submit(client.NewSetTopUpPolicy(account(i), client.TopUpPolicy{Threshold: threshold, Amount: 50_00, Payment: card}))
	}
	for i := range accounts {
		b.submit(client.NewCredit(account(i), 20_00))
		set(i, 10_00, "stolen")
	}
	b.submit(client.NewDebit(account(newThreshold), 15_00))
	shared := b.submit(client.NewCredit(account(newCard), 1))[0].GetSequence()
	for _, i := range []int{newCard, offDuringLease, changedDuringLease} {
		b.submit(client.NewDebit(account(i), 15_00))
	}
	leased, err := b.client.LeaseTopUps(b.ctx, "worker", accounts, time.Minute)
	must(t, err)
	b.submit(client.NewRemoveTopUpPolicy(account(offDuringLease)))
	set(changedDuringLease, 10_00, "good")
	for _, topUp := range leased {
		final := client.Settlement{Outcome: ballastv1.TopUpOutcome_TOP_UP_OUTCOME_DECLINED, Lease: 1, Final: true}
		b.submit(client.NewSettleTopUp(topUp.GetId(), final))
	}
	set(offDuringLease, 10_00, "stolen")
	set(changedDuringLease, 10_00, "stolen")
	b.run(0, archiveLine("run", target))
	b.restoreAgain(target, "--until-sequence", fmt.Sprint(shared))
	set(newCard, 10_00, "good")
	set(newThreshold, 11_00, "stolen")

	for run := range 2 {
		b.dropped(0, "apply", target, "--all")
		for i := range accounts {
			if p := read(i); p.GetFinalDecline() != (i != newCard) || (p.GetOpenTopUp() != "") != (i == newCard) {
				t.Errorf("after run %d, the policy is %v", run+1, p)
			}
		}
	}
}
