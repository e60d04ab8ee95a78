package laws

import (
	"math"
	"slices"
	"testing"
	"time"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
)

// owingOnCards has the kinds of histories in which charges run up debts, and cards pay them.
var owingOnCards = []format.Kind{
	format.KindCharge, format.KindCharge, format.KindCharge, format.KindCharge, format.KindHold, format.KindHold, format.KindDebit,
	format.KindSetTopUp, format.KindSetTopUp, format.KindSettleTopUp, format.KindSettleTopUp, format.KindSettleTopUp,
	format.KindSettleTopUp, format.KindRefund, format.KindReverse, format.KindCredit, format.KindSetAllowance, format.KindSetFrozen,
}

func TestDefaultTermsBookEveryCostAndSpareTheCard(t *testing.T) {
	h := history{law: 18, version: newest, only: owingOnCards}
	var charges, debts, duringFreeze, openedInDebt, heldBack int
	for n := range uint64(histories) {
		_, p := generate(h, 1, n)
		for _, v := range p.first.found {
			t.Fatalf("history %d: %v", n, v)
		}
		frozen := map[uint32]bool{}
		for _, s := range p.first.steps {
			for i, res := range s.Results {
				if op := &s.Operations[i]; op.Kind == format.KindCharge && res.Code == format.CodeApplied {
					if charges++; res.Amount != op.Amount {
						t.Fatalf("history %d: %s books %d of %d", n, op.ID, res.Amount, op.Amount)
					}
					debts += count(res.Available < 0)
				}
			}
			for i := range s.Entries {
				switch e := &s.Entries[i]; {
				case e.Kind == format.EntryFrozenSet:
					frozen[e.CreditSlot] = e.Frozen && !e.Suspended
				case e.BeginsCharge():
					duringFreeze += count(frozen[e.DebitSlot] && e.Amount > 0)
				case e.Kind == format.EntryTopUpOpened:
					openedInDebt += count(e.CreditPosted < 0)
				case e.Kind == format.EntryTopUpHeldBack:
					heldBack += count(ledger.Obstacle(e.HeldBack.Obstacle) == ledger.ObstacleDebt)
				}
			}
		}
	}
	t.Logf("%d histories: %d charges in full, %d into debt, %d during a freeze; %d top-ups opened in debt, %d held back",
		histories, charges, debts, duringFreeze, openedInDebt, heldBack)
	if min(debts, duringFreeze, openedInDebt, heldBack) == 0 {
		t.Error("the histories lack one of these cases")
	}
}

func count(condition bool) int {
	if condition {
		return 1
	}
	return 0
}

// newDebtor returns a cardholder who has 25.00, and whose card pays 20.00 below 10.00.
func newDebtor(version uint32) *cardholder {
	c := newCardholder(version, time.Hour)
	c.send(settlement(format.OutcomeSucceeded))
	return c
}

func chargeOf(cost int64) format.Operation {
	return format.Operation{Kind: format.KindCharge, Debit: customerID, Amount: cost}
}

func overrunOf(cost int64) format.Operation {
	return format.Operation{Kind: format.KindDebit, Debit: customerID, Amount: cost, Terms: &format.Terms{Overrun: true}}
}

func ownDebtLimit(limit int64) format.Operation {
	return format.Operation{Kind: format.KindSetLimits, Credit: customerID, Terms: &format.Terms{HasDebtLimit: true, DebtLimit: limit}}
}

// wantCode sends an operation, and checks its answer. It keeps an id that the operation has.
func (c *cardholder) wantCode(t *testing.T, what string, op format.Operation, want format.Code) {
	t.Helper()
	if op.ID == nil {
		op.ID = c.ids.id()
	}
	if got := c.do(action{Operation: op})[0].Code; got != want || len(c.found) > 0 {
		t.Fatalf("%s gets the code %d, want %d: %v", what, got, want, c.found)
	}
}

func TestOnlyAChargeWithAHoldPassesAFreeze(t *testing.T) {
	c := newDebtor(newest)
	hold := format.Operation{Kind: format.KindHold, ID: []byte("job"), Debit: customerID, Amount: 100, Timeout: int64(time.Minute)}
	c.wantCode(t, "the hold", hold, format.CodeApplied)
	c.send(format.Operation{Kind: format.KindSetFrozen, Credit: customerID, Frozen: true})
	c.play(&step{jump: time.Hour})
	chargeFor := func(hold string) format.Operation {
		op := chargeOf(300)
		op.ID, op.Hold = []byte(hold+"/charge"), []byte(hold)
		return op
	}
	c.wantCode(t, "a charge without a hold", chargeOf(300), format.CodeAccountFrozen)
	c.wantCode(t, "the charge of a hold that was never made", chargeFor("other"), format.CodeAccountFrozen)
	c.wantCode(t, "the charge of the expired hold", chargeFor("job"), format.CodeApplied)
}

func TestAnOverrunNeedsAStatedLimit(t *testing.T) {
	c := newDebtor(newest)
	c.wantCode(t, "an overrun without a limit", overrunOf(2501), format.CodeInsufficientFunds)
	c.send(ownDebtLimit(1))
	c.wantCode(t, "an overrun within the limit", overrunOf(2501), format.CodeApplied)
}

func TestADebtTakesAtMostASixteenthOfTheLedger(t *testing.T) {
	const most = 2500 + math.MaxInt64/16
	c := newDebtor(newest)
	c.wantCode(t, "a charge above the share", chargeOf(most+1), format.CodeOverflow)
	c.send(ownDebtLimit(math.MaxInt64 / 8))
	c.wantCode(t, "an overrun above the share", overrunOf(most+1), format.CodeOverflow)
	c.wantCode(t, "a charge of the share", chargeOf(most), format.CodeApplied)

	old := newDebtor(format.Version12)
	old.send(ownDebtLimit(math.MaxInt64 / 8))
	old.wantCode(t, "a charge above the share at version 12", chargeOf(most+1), format.CodeApplied)
}

func TestAnOwnLimitLetsTopUpsPayALargeDebt(t *testing.T) {
	c := newDebtor(newest)
	c.send(ownDebtLimit(10_000))
	c.send(chargeOf(12_500))
	c.wantObstacle(t, "a debt within the account's limit", ledger.ObstacleNone)
}

func TestStaffLetTopUpsPayOneLargeDebt(t *testing.T) {
	pay := settlement(format.OutcomeSucceeded)
	for name, payments := range map[string][]format.Operation{
		"top-ups":  slices.Repeat([]format.Operation{pay}, 6),
		"a credit": {{Kind: format.KindCredit, Credit: customerID, Amount: 12_000}},
	} {
		c := newDebtor(newest)
		c.send(chargeOf(12_500))
		c.wantObstacle(t, "a large charge", ledger.ObstacleDebt)
		c.send(debtCollection)
		c.wantObstacle(t, "the approval", ledger.ObstacleNone)
		for _, op := range payments {
			c.send(op)
		}
		c.send(chargeOf(12_000))
		if r := c.readings[0]; r.Posted != -10_000 || !slices.Contains(r.Policy.Obstacles.List(), ledger.ObstacleDebt) || len(c.found) > 0 {
			t.Errorf("after %s and the next large charge, %d is posted, and the policy is %+v: %v", name, r.Posted, r.Policy, c.found)
		}
	}
}

func TestAnExpiryOpensNoTopUpAfterALargeDebt(t *testing.T) {
	c := newDebtor(newest)
	c.send(chargeOf(12_500))
	c.wantObstacle(t, "a debt of five top-ups", ledger.ObstacleDebt)
	c.send(format.Operation{Kind: format.KindGrant, Credit: customerID, Amount: 10_100, Terms: &format.Terms{Lifetime: int64(day)}})
	c.play(&step{jump: 2 * day})
	c.wantObstacle(t, "the expiry of the grant that has paid the debt", ledger.ObstacleUnused)
	c.send(smallCharge)
	c.wantObstacle(t, "an attempt to spend", ledger.ObstacleNone)
}
