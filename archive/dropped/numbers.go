package dropped

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// Callers keep sequence numbers, to refund or charge back by them later. So a restored cluster
// refuses a number that the lost history may have had, unless the call names its operation too.
// Misdirected covers the time in which the cluster did not know of them, as when a history is given
// up.

// numbersPrefix begins the id of an account on which releases up to 0.13.0 used the lost numbers
// up. An old history may have its entries.
const numbersPrefix = ownPrefix + "numbers-"

// end returns the number of the old history's last entry that is known.
func (l *Loss) end() uint64 { return l.Shared + uint64(len(l.Old.Steps)) }

// guardNumbers makes the cluster guard all numbers after the shared entries, unless it guards those
// of the dropped entries already.
func (l *Loss) guardNumbers(ctx context.Context) error {
	guards := func(n *ballastv1.LostNumbers) bool { return n.GetAfter() <= l.Shared && l.end() <= n.GetHighest() }
	if len(l.Old.Steps) == 0 || slices.ContainsFunc(l.Precautions.GetLostNumbers(), guards) {
		return nil
	}
	return l.client.Operator().SetLostNumbers(ctx, &ballastv1.SetLostNumbersRequest{After: &l.Shared, Highest: math.MaxUint64})
}

// StoppedEarly reports whether the restore was told to stop before the dropped entries.
func (l *Loss) StoppedEarly() bool {
	return slices.ContainsFunc(l.Precautions.GetLostNumbers(), func(n *ballastv1.LostNumbers) bool {
		return n.GetAfter() == l.Shared && n.GetStoppedEarly()
	})
}

// CanBeWhole reports whether an undamaged history has the last dropped entry. Tables always lag.
func (l *Loss) CanBeWhole() bool { return l.State != nil && l.stateEnd == l.end() && !l.Incomplete() }

// EndGuard lets numbers above the old history's end work without made_by. Call it only if the old
// cluster is known to have written nothing later. What that history had left in doubt stays so.
func (l *Loss) EndGuard(ctx context.Context) error {
	highest := max(l.end(), l.Old.HighestLost)
	return l.client.Operator().SetLostNumbers(ctx, &ballastv1.SetLostNumbersRequest{After: &l.Shared, Highest: highest})
}

// addMadeBy tells the cluster that the number in a reversal or a chargeback is one of its own.
func (a *applier) addMadeBy(ctx context.Context, op *ballastv1.Operation) error {
	sequence := cmp.Or(op.GetReverse().GetSequence(), op.GetChargeback().GetSequence())
	if sequence == 0 {
		return nil
	}
	e, err := a.client.Entry(ctx, sequence)
	if errors.Is(err, client.ErrExpired) { // the refusal says so
		return nil
	}
	client.WithMadeBy(e.GetOperationId())(op)
	return err
}

// wasGuarded reports whether the cluster made sure that an entry took back what its caller meant.
func (l *Loss) wasGuarded(e *ballastv1.Entry) bool {
	return slices.ContainsFunc(l.Precautions.GetLostNumbers(), func(n *ballastv1.LostNumbers) bool {
		return n.GetAfter() < targetOf(e) && targetOf(e) <= n.GetHighest() && n.GetGuardedSince() < e.GetSequence()
	})
}

// canBeTakenBack reports whether a reversal or a chargeback can name an entry.
func canBeTakenBack(e *ballastv1.Entry) bool {
	kind := opinfo.OfEntry(e.GetKind())
	return kind.Reversible || kind.Payment
}

// Misdirected returns the cluster's reversals and chargebacks that may have hit another entry than
// their callers meant, because both histories have its number. It leaves out those up to the entry
// checked, and those that were undone. The items have the cluster's entries, and the status Check.
func (l *Loss) Misdirected(checked uint64) (items []*Item) {
	for _, e := range l.live.takenBack {
		target := targetOf(e)
		if e.GetSequence() <= checked || target > l.end() || l.isUndone(e) || l.wasGuarded(e) {
			continue
		}
		meant := l.oldEntry(target)
		if !canBeTakenBack(meant) || meant.GetLogTime() > e.GetLogTime() || l.newSequence(target) == target {
			continue
		}
		item := &Item{Entry: e, NewSequence: e.GetSequence()}
		item.set(Check, "entry %d names the number %d, which was the %s %q of %q in the old history. If its caller meant that: %s",
			e.GetSequence(), target, activity.KindInWords(meant), meant.GetOperationId(), activity.AccountOf(meant), l.repair(e, target, "AMOUNT"))
		items = append(items, item)
	}
	return items
}

func undoID(e *ballastv1.Entry) string { return fmt.Sprint(ownPrefix, "undo-", e.GetSequence()) }
func redoID(e *ballastv1.Entry) string { return fmt.Sprint(ownPrefix, "redo-", e.GetSequence()) }

func (l *Loss) isUndone(e *ballastv1.Entry) bool { return l.live.operations[undoID(e)] != nil }

// repair returns the commands that undo a misdirected entry, and send it for the dropped entry that
// was meant.
func (l *Loss) repair(e *ballastv1.Entry, meant uint64, amount string) string {
	from, to, moved := activity.ShellWord(e.GetCreditAccount()), activity.ShellWord(e.GetDebitAccount()), money(e.GetAmount(), e)
	verb, undo := "reverse", fmt.Sprintf("transfer %s %s %s", from, to, moved)
	switch {
	case e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_CHARGEBACK:
		verb = "chargeback"
		undo = fmt.Sprintf("reverse %d %s", e.GetSequence(), flagsFor(e))
	case activity.IsSystem(e.GetDebitAccount()):
		undo = fmt.Sprintf("debit %s %s", from, moved)
	case activity.IsSystem(e.GetCreditAccount()):
		undo = fmt.Sprintf("credit %s %s", to, moved)
	}
	undo = fmt.Sprintf("ballast %s --id %s", undo, undoID(e))
	now := l.newSequence(meant)
	if now == 0 {
		return undo + "; the cluster lacks the entry that was meant"
	}
	again := l.live.operations[l.oldEntry(meant).GetOperationId()]
	if again == nil { // a card payment
		again = cmp.Or(l.live.credit(l.oldEntry(meant).GetTopUp().GetId()), l.live.topUps[replacedTopUp(l.oldEntry(meant))])
	}
	return fmt.Sprintf("%s; ballast %s %d %s %s --id %s", undo, verb, now, amount, flagsFor(again), redoID(e))
}

// flagsFor returns the flags that go with the number of one of the cluster's entries.
func flagsFor(e *ballastv1.Entry) string {
	return fmt.Sprintf("--ledger %s --made-by %s", activity.ShellWord(e.GetLedger()), activity.ShellWord(e.GetOperationId()))
}

// checkMisdirected gives a status to a dropped reversal or chargeback that its caller has sent
// again with the old number.
func (l *Loss) checkMisdirected(item *Item, now *ballastv1.Entry) {
	if again := l.live.operations[redoID(now)]; again != nil && l.isUndone(now) {
		item.set(Present, "")
		item.NewSequence = again.GetSequence()
		return
	}
	amount := money(item.Entry.GetAmount(), item.Entry)
	if item.Entry.GetChargeback() != nil {
		amount = "AMOUNT" // it is money, perhaps of another currency
	}
	item.set(Check, "entry %d has its id, but is about another entry. To repair that: %s",
		now.GetSequence(), l.repair(now, targetOf(item.Entry), amount))
}
