package dropped

import (
	"github.com/ballastdb/ballast/internal/opid"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// A charge captures its hold if that is open, and debits otherwise. So it can come back as another
// kind of entry: its hold may have expired since, or its caller may be faster than Apply.

// rebuildCharge handles a charge's first entry, and the void that a cost of 0 has made.
func rebuildCharge(op *ballastv1.Operation, e *ballastv1.Entry) bool {
	hold := activity.HoldOf(e)
	voids := e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_HOLD_VOIDED && e.GetOperationId() == opid.OfHoldsCharge(hold, 0)
	if !activity.BeginsCharge(e) && !voids {
		return false
	}
	if e.GetHold() == nil && e.GetChargedHold() == "" && e.GetReference() == "" { // a debit for a hold has one of these
		hold = ""
	}
	op.Kind = &ballastv1.Operation_Charge{Charge: &ballastv1.Charge{Account: activity.AccountOf(e), Amount: activity.CostOf(e), Hold: hold}}
	return true
}

// sameKind reports whether the same kind of operation has made two entries.
func sameKind(old, now *ballastv1.Entry) bool {
	return kindOf(old) == kindOf(now) || activity.BeginsCharge(old) && activity.BeginsCharge(now)
}

// isDebitedCharge reports whether an entry is that of a charge which had no open hold.
func isDebitedCharge(e *ballastv1.Entry) bool { return activity.BeginsCharge(e) && e.GetHold() == nil }

// isNeedlessHold reports whether a dropped entry makes, extends or voids a hold whose job the
// cluster has charged without it.
func (l *Loss) isNeedlessHold(e *ballastv1.Entry) bool {
	return e.GetHold() != nil && e.GetAmount() == 0 && isDebitedCharge(l.live.operations[opid.ChargeOf(e.GetHold().GetId())])
}

// unheldParts returns what grants had paid of a dropped capture that the cluster has as a debit.
// No hold has kept that credit from expiring.
func (l *Loss) unheldParts(e *ballastv1.Entry) (parts []*ballastv1.GrantPart) {
	if !activity.BeginsCharge(e) || !isDebitedCharge(l.live.operations[e.GetOperationId()]) {
		return nil
	}
	for _, part := range e.GetParts() {
		if !part.GetReleased() {
			parts = append(parts, part)
		}
	}
	return parts
}

// fitToCharge keeps the amount of a reversal whose old entry is of a charge. One debit may stand
// for a capture and its excess, in either history.
func (l *Loss) fitToCharge(item *Item, reverse *ballastv1.Reverse, old *ballastv1.Entry) {
	switch now := l.live.operations[old.GetOperationId()]; {
	case isDebitedCharge(now):
		reverse.Amount = partOrAll(item.Entry.GetAmount())
		reverse.InParts = true
	case isDebitedCharge(old) && now.GetExcess() > 0:
		item.set(Refused, "its charge has two entries now: refund %s of %q by hand, and leave this row out",
			money(item.Entry.GetAmount(), old), old.GetOperationId())
	}
}

// checkUnwritten gives a status to a charge that the cluster has accepted without an entry.
func checkUnwritten(item *Item) {
	switch charge := item.Operation.GetCharge(); {
	case charge == nil || item.Status != Missing:
	case charge.GetAmount() == 0: // it had no hold to void
		item.set(Automatic, "")
	default:
		item.set(Check, "its job has been charged under another id since the restore: compare the amounts, and then leave it out")
	}
}
