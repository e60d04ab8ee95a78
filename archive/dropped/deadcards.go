package dropped

import (
	"slices"

	"github.com/ballastdb/ballast/internal/feature"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// This file decides which card a dropped final decline is about. The decline must reach that card,
// and never one that the customer has given since the restore.

// isDecline reports whether a settlement has ended a top-up without a payment.
func isDecline(e *ballastv1.Entry) bool {
	return e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_TOP_UP_DECLINED || foundNoCharge(e)
}

// foundNoCharge reports whether a top-up was cancelled after its last look-up.
func foundNoCharge(e *ballastv1.Entry) bool {
	return e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_TOP_UP_CANCELLED && e.GetTopUp().GetLease() > 0
}

// revivesCard reports whether an entry ends a final decline under the rules of a cluster version.
func revivesCard(e *ballastv1.Entry, version uint32) bool {
	return e.GetTopUpPolicy().GetRetryCard() || e.GetTopUpPolicy().GetResume() && version < feature.FinalDeclinesStay
}

// refuseIfRevivesCard refuses an item that would end a final decline which it has not ended in the
// old history.
func (a *applier) refuseIfRevivesCard(item *Item) {
	if !revivesCard(item.Entry, a.version) {
		return
	}
	a.refuseIfOlderThan(item, a.live.finalDeclines[item.Entry.GetCreditAccount()])
	if !revivesCard(item.Entry, a.Old.ClusterVersion) {
		item.set(Refused, "at this cluster version it would also end a final decline: first run ballast cluster raise-version")
	}
}

// lastingDeclines returns the ids of the top-ups with a final decline that nothing has ended.
func lastingDeclines(items []*Item, version uint32) map[string]bool {
	ids, revived := map[string]bool{}, map[string]bool{}
	for _, item := range slices.Backward(items) {
		switch e := item.Entry; {
		case revivesCard(e, version) && item.Status != LeftOut:
			revived[e.GetCreditAccount()] = true
		case e.GetTopUp().GetFinal() && !revived[e.GetCreditAccount()]:
			ids[e.GetTopUp().GetId()] = true
		}
	}
	return ids
}

// killsCard reports whether an item is a final decline that still held at the old history's end.
// One that only the processor knows has no sequence number, and came after that end.
func (a *applier) killsCard(item *Item) bool {
	topUp := item.Entry.GetTopUp()
	return topUp.GetFinal() && (a.deadCards[topUp.GetId()] || item.Entry.GetSequence() == 0)
}

// isCardOf reports whether a payment reference names the card of an item's top-up. If the old
// history has forgotten that card, any terms since the restore may have replaced it.
func (a *applier) isCardOf(item *Item, payment string) bool {
	return payment == item.Payment || item.Payment == "" && !a.hasNewTerms(item.Entry.GetCreditAccount())
}

// lacksFinalDecline reports whether a policy would try the card whose final decline is an item.
func (a *applier) lacksFinalDecline(item *Item, policy *ballastv1.GetTopUpPolicyResponse) bool {
	return a.killsCard(item) && !policy.GetFinalDecline() && a.isCardOf(item, policy.GetPolicy().GetPaymentReference())
}

// noteLostFinalDecline asks the operator for a decision if an item is a final decline that no
// top-up could be given.
func (a *applier) noteLostFinalDecline(item *Item, policy *ballastv1.GetTopUpPolicyResponse) {
	if a.lacksFinalDecline(item, policy) {
		item.set(Check, "this final decline could not be brought back: if ballast topup policy %s shows the same card, ask the customer "+
			"for another one", activity.ShellWord(item.Entry.GetCreditAccount()))
	}
}
