package console

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/internal/opid"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// This file shortens the entries that a search finds for a job. They are sorted oldest first.

func extendsHold(e *ballastv1.Entry) bool {
	return e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_HOLD_EXTENDED
}

// withoutExtensions removes the extensions of holds that have an earlier entry in the list.
func withoutExtensions(entries []*ballastv1.Entry) (kept []*ballastv1.Entry) {
	listed := map[string]bool{}
	for _, e := range entries {
		if !extendsHold(e) || !listed[e.GetHold().GetId()] {
			kept = append(kept, e)
		}
		listed[e.GetHold().GetId()] = true
	}
	return kept
}

// isExcessOf reports whether an entry books what a charge took above its hold.
func isExcessOf(e, charge *ballastv1.Entry) bool {
	return activity.BeginsCharge(charge) && charge.GetExcess() != 0 && e.GetSequence() == charge.GetSequence()+1
}

// joinCharges replaces the two entries of a charge by a copy of the first with the whole amount.
func joinCharges(entries []*ballastv1.Entry) (joined []*ballastv1.Entry) {
	for i, e := range entries {
		if i == 0 || !isExcessOf(e, entries[i-1]) {
			joined = append(joined, e)
			continue
		}
		whole := proto.CloneOf(entries[i-1])
		whole.Amount += e.GetAmount()
		joined[len(joined)-1] = whole
	}
	return joined
}

// hasCharged reports whether a refusal is about a job whose charge was found too.
func (m *matches) hasCharged(r *ballastv1.Refusal) bool {
	job, _ := opid.CutStep(r.GetOperationId())
	return slices.ContainsFunc(m.Entries, func(e *ballastv1.Entry) bool {
		charged, _ := opid.CutStep(e.GetOperationId())
		return activity.BeginsCharge(e) && charged == job
	})
}

// jobOf says what was held, charged and left uncharged. It returns "" unless the entries have
// exactly one charge.
func (v *pageRequest) jobOf(entries []*ballastv1.Entry) string {
	first := slices.IndexFunc(entries, activity.BeginsCharge)
	if first < 0 {
		return ""
	}
	charge := entries[first]
	money, held := v.moneyOf(charge), -activity.HeldBy(charge)
	for _, e := range entries {
		if e.GetOperationId() != charge.GetOperationId() && (activity.BeginsCharge(e) || isCharge(e, e.GetDebitAccount())) {
			return ""
		}
		if e.GetHold().GetId() == activity.HoldOf(charge) { // the hold may have ended before the charge
			held = max(held, activity.HeldBy(e))
		}
	}
	text := money(charge.GetAmount()+charge.GetExcess()) + " charged, " + money(charge.GetUncharged()) + " uncharged"
	if held != 0 {
		text = money(held) + " held, " + text
	}
	return text
}
