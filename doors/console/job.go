package console

import (
	"cmp"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/opid"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// This file completes and shortens the entries that a search finds for jobs. They are sorted oldest
// first.

// readJob returns all entries of an entry's hold, with those of its charge. whole means that the
// hold has no more entries than a page.
func (v *pageRequest) readJob(of *ballastv1.Entry) (entries []*ballastv1.Entry, whole bool, _ error) {
	hold := of.GetHold().GetId()
	found, err := v.client.FindPage(v.ctx, hold, "", v.read(client.WithPageSize(largestPage))...)
	if err != nil {
		return nil, false, err
	}
	var previous *ballastv1.Entry
	for _, e := range found.Entries { // others may have the hold's id as their reference
		job, _ := opid.CutStep(e.GetOperationId())
		isOwn := activity.HoldOf(e) == hold || strings.EqualFold(job, hold) || followsCapture(e, previous)
		if isOwn && activity.AccountOf(e) == activity.AccountOf(of) {
			entries, previous = append(entries, e), e
		}
	}
	return entries, found.Next == "", nil
}

// followsCapture reports whether an entry books what a capture took above its hold.
func followsCapture(e, capture *ballastv1.Entry) bool {
	return capture.GetExcess() != 0 && e.GetSequence() == capture.GetSequence()+1
}

// addChargesOfHolds adds the charges of the holds that were found by their reference. The index
// lacks the charges that only inherit it. It returns the ended holds that the charges stand for.
func (v *pageRequest) addChargesOfHolds(found *matches) (charged map[string]bool, _ error) {
	charged, found.outside = map[string]bool{}, map[uint64]bool{}
	var added []*ballastv1.Entry
	for _, hold := range found.Entries {
		if !makesHold(hold) || hold.GetReference() != found.Query || len(added) >= largestPage {
			continue
		}
		job, whole, err := v.readJob(hold)
		if err != nil {
			return nil, err
		}
		charges := slices.DeleteFunc(slices.Clone(job), func(e *ballastv1.Entry) bool {
			return !activity.BeginsCharge(e) && !isCharge(e, e.GetDebitAccount())
		})
		if !whole || len(charges) == 0 {
			continue
		}
		charged[hold.GetHold().GetId()] = slices.ContainsFunc(job, func(e *ballastv1.Entry) bool { return e.GetHold().GetEnded() })
		for i, e := range charges {
			if e.GetReference() == found.Query { // the search finds it, perhaps on another page
				continue
			}
			inherits := e.GetHold() != nil && e.GetReference() == "" || i > 0 && followsCapture(e, charges[i-1])
			added, found.outside[e.GetSequence()] = append(added, e), !inherits
		}
	}
	found.Entries = inOrder(append(found.Entries, added...))
	return charged, nil
}

// inOrder sorts entries, and removes repeats.
func inOrder(entries []*ballastv1.Entry) []*ballastv1.Entry {
	slices.SortFunc(entries, func(a, b *ballastv1.Entry) int { return cmp.Compare(a.GetSequence(), b.GetSequence()) })
	return slices.CompactFunc(entries, func(a, b *ballastv1.Entry) bool { return a.GetSequence() == b.GetSequence() })
}

func makesHold(e *ballastv1.Entry) bool {
	return e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_HOLD_CREATED
}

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
	return activity.BeginsCharge(charge) && followsCapture(e, charge)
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
