package console

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// This file finds what belongs to a run, but is not undone by the refund of its reference.

const (
	// stepsChecked is how many ended holds, and how many groups, are looked up for one form.
	stepsChecked = 200
	// warningsShown is how many warnings of one kind a form has.
	warningsShown = 5
)

// run has the entries that count under a reference, oldest first.
type run []*ballastv1.Entry

// refunds reports whether the refund of the run gives back a charge. It gives back no transfer.
func (r run) refunds(charge *ballastv1.Entry) bool {
	_, found := slices.BinarySearchFunc(r, charge.GetSequence(), func(e *ballastv1.Entry, sequence uint64) int {
		return cmp.Compare(e.GetSequence(), sequence)
	})
	return found && activity.IsSystem(charge.GetCreditAccount())
}

// remainder is what stays after the refund of a run.
type remainder struct {
	// kept has a sentence for each group that gave credit.
	kept []string
	// related are the charges of the run's entries, groups and ended holds.
	related []*ballastv1.Entry
	// unchecked means that the run has more than stepsChecked groups or ended holds.
	unchecked bool
}

// warnOfWhatStays adds the credit and the charges that the refund leaves alone to its form.
func (v *pageRequest) warnOfWhatStays(f *form, reference string) error {
	entries, err := v.readRun(f.Account.GetId(), reference)
	if err != nil {
		return err
	}
	rest := &remainder{related: slices.Clone(entries)}
	if err := v.checkGroups(rest, entries); err != nil {
		return err
	}
	if err := v.checkEndedHolds(rest, entries); err != nil {
		return err
	}
	for _, text := range rest.kept[:min(len(rest.kept), warningsShown)] {
		f.Warnings = append(f.Warnings, warning{Text: text})
	}
	if more := len(rest.kept) - warningsShown; more > 0 {
		f.Warnings = append(f.Warnings, warning{Text: plural(more, "more group") + " gave credit that the refund does not take back."})
	}
	if rest.unchecked {
		f.Warnings = append(f.Warnings, warning{Text: fmt.Sprintf("Only the first %[1]d groups and the first %[1]d ended holds were checked "+
			"for credit that stays, and for charges that are left out.", stepsChecked)})
	}
	leftOut := slices.DeleteFunc(rest.related, func(e *ballastv1.Entry) bool {
		return !isCharge(e, e.GetDebitAccount()) || entries.refunds(e)
	})
	return v.warnOfCharges(f, inOrder(leftOut))
}

func (v *pageRequest) readRun(account, reference string) (entries run, _ error) {
	first, err := v.client.FindPage(v.ctx, reference, "", v.read(client.WithPageSize(1))...)
	if err != nil || len(first.Entries) == 0 {
		return nil, err
	}
	stretch := client.Stretch{
		After: first.Entries[0].GetSequence() - 1, Forward: true, Reference: reference, InheritedReference: true,
		Kinds: chargesAndEndsOfHolds.Kinds,
	}
	for e, err := range v.client.History(v.ctx, account, stretch, v.read(client.WithPageSize(largestPage))...) {
		if err != nil {
			return nil, err
		}
		entries = append(entries, e)
	}
	return entries, nil
}

var chargesAndEndsOfHolds = kindsWhere(func(kind ballastv1.EntryKind) bool { return opinfo.OfEntry(kind).Charge || releasesHold(kind) })

func releasesHold(kind ballastv1.EntryKind) bool {
	return kind == ballastv1.EntryKind_ENTRY_KIND_HOLD_EXPIRED || kind == ballastv1.EntryKind_ENTRY_KIND_HOLD_VOIDED
}

// checkGroups reads the atomic groups of a run's charges.
func (v *pageRequest) checkGroups(rest *remainder, entries run) error {
	var checked int
	var through uint64 // the last entry of the group that was read last
	for _, e := range entries {
		if e.GroupPlace == nil || e.GetSequence() <= through || releasesHold(e.GetKind()) {
			continue
		}
		if checked++; checked > stepsChecked {
			rest.unchecked = true
			break
		}
		group, err := v.readGroup(e)
		if err != nil {
			return err
		}
		if group == nil {
			rest.kept = append(rest.kept, fmt.Sprintf("Entry #%d took effect together with others that cannot be shown here.", e.GetSequence()))
			through = e.GetSequence() + groupReach
			continue
		}
		if staying := v.whatStays(group); staying != "" {
			rest.kept = append(rest.kept, fmt.Sprintf("Entry #%d took effect in a group. %s", e.GetSequence(), staying))
		}
		rest.related, through = append(rest.related, group...), group[len(group)-1].GetSequence()
	}
	return nil
}

// checkEndedHolds finds the steps that were charged after their holds had ended. Such a charge does
// not inherit the reference.
func (v *pageRequest) checkEndedHolds(rest *remainder, entries run) error {
	ends := slices.DeleteFunc(slices.Clone(entries), func(e *ballastv1.Entry) bool { return !releasesHold(e.GetKind()) })
	rest.unchecked = rest.unchecked || len(ends) > stepsChecked
	for _, end := range ends[:min(len(ends), stepsChecked)] {
		job, _, err := v.readJob(end)
		if err != nil {
			return err
		}
		rest.related = append(rest.related, job...)
	}
	return nil
}

// warnOfCharges names the charges of which something is left to refund, each with its own form.
func (v *pageRequest) warnOfCharges(f *form, charges []*ballastv1.Entry) error {
	shown := 0
	for i, e := range charges {
		if shown == warningsShown {
			f.Warnings = append(f.Warnings, warning{Text: "The refund leaves out up to " + plural(len(charges)-i, "more charge") + "."})
			break
		}
		_, refunded, err := v.client.LastReversal(v.ctx, e.GetSequence(), v.read()...)
		if err != nil {
			return err
		}
		if refunded >= e.GetAmount() {
			continue
		}
		number := strconv.FormatUint(e.GetSequence(), 10)
		f.Warnings = append(f.Warnings, warning{
			Text: fmt.Sprintf("The refund leaves out %s from %s (entry #%s), because %s.",
				v.moneyOf(e)(e.GetAmount()-refunded), activity.AccountOf(e), number, whyLeftOut(e)),
			Other: otherForm{"Refund entry #" + number, address(Path+"refund", "account", activity.AccountOf(e), "entry", number, "alone", "yes")},
		})
		shown++
	}
	return nil
}

func whyLeftOut(e *ballastv1.Entry) string {
	switch {
	case !activity.IsSystem(e.GetCreditAccount()):
		return "it is a transfer"
	case e.GroupPlace != nil:
		return "it has another reference or account than the charges with which it took effect"
	}
	return "that step was charged after its hold had ended, and lacks the reference"
}
