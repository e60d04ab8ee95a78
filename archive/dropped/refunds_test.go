package dropped

import (
	"testing"

	"github.com/ballastdb/ballast/archive/oldhistory"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// fromTables returns an applier for entries without operations, which follow the cluster's entries.
func fromTables(t *testing.T, cluster lettered, rows ...*ballastv1.Entry) *applier {
	t.Helper()
	l := &Loss{Shared: uint64(len(cluster)), Old: &oldhistory.Rest{}}
	for i, e := range rows {
		e.Sequence = l.Shared + uint64(i) + 1
		l.Old.Steps = append(l.Old.Steps, oldhistory.Step{Entry: e})
	}
	l.classify()
	if err := l.joinRefunds(t.Context(), cluster); err != nil {
		t.Fatal(err)
	}
	l.live = newLive(nil, l.Shared, l.Items)
	return &applier{Loss: l, lostPlans: map[string]string{}}
}

func reversalOf(sequence uint64, id string, amount int64) *ballastv1.Entry {
	return &ballastv1.Entry{Kind: ballastv1.EntryKind_ENTRY_KIND_REVERSAL, OperationId: id, ReversedSequence: sequence, Amount: amount}
}

func TestARefundWithTwoEntriesComesBackWholeOrNotAtAll(t *testing.T) {
	items := fromTables(t, "cc", reversalOf(2, "refund", 5), reversalOf(1, "refund", 7)).Items
	if refund := items[0].Operation.GetRefund(); refund.GetCharge() != "c" || refund.GetAmount() != 12 || items[1].Status != Automatic {
		t.Errorf("it sends %v, and the second entry is %s", items[0].Operation, items[1].Status)
	}
	items = fromTables(t, "--", reversalOf(2, "refund", 5), reversalOf(1, "refund", 7)).Items
	if items[0].Status != NotRebuilt || items[1].Status != NotRebuilt {
		t.Errorf("without the charge's entry, the entries are %s and %s", items[0].Status, items[1].Status)
	}
}

func TestAWriteOffComesBackAndItsCancellationFollowsTheRefund(t *testing.T) {
	writeOff := &ballastv1.Entry{
		Kind: ballastv1.EntryKind_ENTRY_KIND_CREDIT, OperationId: "lost", DebitAccount: "@usd/credits", CreditAccount: "ann", Amount: 5,
		WriteOff: new(true),
	}
	cancelled := reversalOf(3, "derived", 5)
	cancelled.Caller, cancelled.WriteOff = "system", new(true)
	items := fromTables(t, "cc", writeOff, reversalOf(2, "refund", 5), cancelled, reversalOf(1, "refund", 7)).Items
	if op := items[0].Operation.GetWriteOff(); op.GetAccount() != "ann" || op.GetAmount() != 5 {
		t.Errorf("the write-off comes back as %v", items[0].Operation)
	}
	if items[1].Operation.GetRefund().GetAmount() != 12 || items[2].Status != Automatic || items[3].Status != Automatic {
		t.Errorf("it sends %v, and the later entries are %s and %s", items[1].Operation, items[2].Status, items[3].Status)
	}
}

// Only a reversal under a new id may be the dropped one again.
func TestARebuiltReversalMayFollowOthers(t *testing.T) {
	for since, want := range map[string]bool{"first": true, "by-hand": false} {
		a := fromTables(t, "c", reversalOf(1, "first", 5), reversalOf(1, "second", 6))
		a.live.see(reversalOf(1, since, 5))
		op := sameEffect(a.Items[1])
		a.allowParts(a.Items[1], op)
		if op.GetReverse().GetInParts() != want {
			t.Errorf("after the reversal %q, it sends %v", since, op)
		}
	}
}

func TestCashDoesNotPayForAPlanThatIsNotRebuilt(t *testing.T) {
	a := fromTables(t, "c",
		&ballastv1.Entry{
			Kind: ballastv1.EntryKind_ENTRY_KIND_ALLOWANCE_SET, OperationId: "plan", CreditAccount: "ann",
			Allowance: &ballastv1.SetAllowance{Amount: 20},
		},
		&ballastv1.Entry{
			Kind: ballastv1.EntryKind_ENTRY_KIND_DEBIT, OperationId: "use", DebitAccount: "ann", CreditAccount: "@usd/debits", Amount: 15,
			Parts: []*ballastv1.GrantPart{{Amount: 15, FirstSequence: 1}},
		})
	for _, unit := range units(a.Items) {
		if err := a.applyUnit(t.Context(), unit); err != nil {
			t.Fatal(err)
		}
	}
	if use := a.Items[1]; use.Status != Refused || len(a.queue) > 0 {
		t.Errorf("the debit is %s, and it sends %v", use.Status, a.queue)
	}
}

func TestARefundWaitsIfTheSourceMayLackItsSecondEntry(t *testing.T) {
	for excess, want := range map[int64]Status{0: Missing, 5: NotRebuilt} {
		a := fromTables(t, "c",
			&ballastv1.Entry{Kind: ballastv1.EntryKind_ENTRY_KIND_HOLD_CAPTURED, OperationId: "job", Amount: 7, Excess: excess},
			&ballastv1.Entry{Kind: ballastv1.EntryKind_ENTRY_KIND_DEBIT, OperationId: "job", Amount: 5},
			reversalOf(3, "refund", 5))
		a.endsInTables = true
		if err := a.joinRefunds(t.Context(), lettered("c")); err != nil || a.Items[2].Status != want {
			t.Errorf("after a capture with the excess %d, the refund is %s: %v", excess, a.Items[2].Status, err)
		}
	}
}

func TestCashDoesNotPayForAChargeWhoseCreditIsNotRebuilt(t *testing.T) {
	for _, credit := range []*ballastv1.Entry{
		{Kind: ballastv1.EntryKind_ENTRY_KIND_ALLOWANCE_SET, OperationId: "plan", CreditAccount: "ann", Allowance: &ballastv1.SetAllowance{}},
		{Kind: ballastv1.EntryKind_ENTRY_KIND_GRANT_CREATED, OperationId: "pack", CreditAccount: "ann", Amount: 20},
	} {
		a := fromTables(t, "c", credit, &ballastv1.Entry{
			Kind: ballastv1.EntryKind_ENTRY_KIND_HOLD_CAPTURED, OperationId: "job/charge", DebitAccount: "ann", CreditAccount: "@usd/debits",
			Amount: 15, Uncharged: new(int64(0)), Parts: []*ballastv1.GrantPart{{Amount: 15, FirstSequence: 2}},
		})
		a.Items[0].holdBack("a part of its group is missing")
		if err := a.applyUnit(t.Context(), a.Items[:1]); err != nil {
			t.Fatal(err)
		}
		if a.refuseIfCreditIsLost(a.Items[1]); a.Items[1].Status != Refused {
			t.Errorf("without the %s, the charge is %s", credit.GetOperationId(), a.Items[1].Status)
		}
	}
}
