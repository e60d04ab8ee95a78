package dropped

import (
	"slices"

	"github.com/ballastdb/ballast/internal/opid"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// linkRebuilt joins rebuilt operations into their atomic groups, as their entries' places say. An
// operation may have made no entry, so a group also ends where another operation's entry follows.
func (l *Loss) linkRebuilt() {
	var group []*Item
	end := func(isWhole bool) {
		link(group, isWhole)
		group = nil
	}
	for _, item := range l.Items {
		place := item.Entry.GetGroupPlace()
		isMember := place != ballastv1.GroupPlace_GROUP_PLACE_UNSPECIFIED
		isOwnOperation := item.Status != Automatic && !item.endsRefund
		if len(group) > 0 && (place == ballastv1.GroupPlace_GROUP_PLACE_FIRST || !isMember && isOwnOperation ||
			item.Entry.GetLogTime() != group[0].Entry.GetLogTime()) {
			end(true) // holdBackParts minds the gaps
		}
		if (isMember || len(group) > 0) && item.Status != Automatic && !isPayment(item.Entry) {
			group = append(group, item)
		}
		if place == ballastv1.GroupPlace_GROUP_PLACE_LAST {
			end(true)
		}
	}
	end(!l.endsInTables) // a sink's transaction may end within a group
}

// link makes one group of items, or keeps all of them from being sent.
func link(group []*Item, isWhole bool) {
	isWhole = isWhole && !slices.ContainsFunc(group, func(item *Item) bool { return item.Status == NotRebuilt })
	for i, item := range group {
		switch {
		case !item.rebuilt:
		case isWhole:
			item.Operation.Linked = i+1 < len(group)
		default:
			item.holdBack("a part of its atomic group cannot be rebuilt, so no part was sent: " + byHand)
		}
	}
}

// MayConflict reports whether the item's operation was rebuilt from an entry that may not show all
// that its caller sent. That caller's retry is then a conflict, and moves no money.
func (i *Item) MayConflict() bool {
	op := i.Operation
	isPlain := op.GetCredit() != nil || op.GetDebit() != nil || op.GetTransfer() != nil || op.GetCharge() != nil
	isAlone := i.Entry.GetGroupPlace() == ballastv1.GroupPlace_GROUP_PLACE_UNSPECIFIED
	isSent := i.Status == Missing || i.Status == Applied || i.Status == Present
	return i.rebuilt && isSent && (!isPlain || !isAlone) && !hasPrefix(i.Entry, opid.Restored)
}

// spentSparedGrant reports whether a rebuilt operation has drawn from a grant that its original
// had left alone. An entry does not show no_grants.
func (l *Loss) spentSparedGrant(item *Item, now *ballastv1.Entry) bool {
	existed := func(part *ballastv1.GrantPart) bool { return part.GetFirstSequence() <= l.Shared }
	return item.rebuilt && len(item.Entry.GetParts()) == 0 && len(l.drawn(now)) > 0 && slices.ContainsFunc(now.GetParts(), existed) &&
		!slices.ContainsFunc(l.Items, func(other *Item) bool { return other.Status == LeftOut })
}
