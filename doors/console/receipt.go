package console

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/opid"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// receipt confirms an action.
type receipt struct {
	signature
	Text string
	// Sequence is the action's first entry. Several means that it has others.
	Sequence uint64
	Several  bool
	// Before means that the form had taken effect already.
	Before bool
}

// readReceipt describes the action that led to this page. Its words come from the entry, so that an
// address cannot make the page claim anything.
func (v *pageRequest) readReceipt(page *customer) error {
	before := v.r.FormValue("done-before")
	sequence, _ := strconv.ParseUint(cmp.Or(v.r.FormValue("done"), before), 10, 64)
	if sequence == 0 {
		return nil
	}
	e, err := v.entryIfShown(sequence) // if the address is old, the page needs no receipt
	if e == nil {
		return err
	}
	signed, err := v.signatureOfAction(e)
	if signed == nil {
		return err
	}
	account := activity.AccountOf(e)
	moved := amountText(cmp.Or(e.GetAmount(), e.GetHold().GetReleased()), e.GetScale()) + " " + page.Asset
	page.Done = &receipt{signature: *signed, Sequence: sequence, Before: before != ""}
	switch {
	case e.GetReversedSequence() != 0:
		err = v.describeRefunds(page, e)
	case e.GetHold() != nil:
		page.Done.Text = "The hold of " + moved + " on " + account + " was released."
	case e.GetWriteOff():
		page.Done.Text = moved + " of the debt of " + account + " was written off."
	case e.GetGrant() != nil:
		page.Done.Text = moved + " of goodwill credit was given to " + account + "."
	case e.GetFreeze().GetSuspended():
		page.Done.Text = account + " was suspended."
	case e.GetFreeze().GetFrozen():
		page.Done.Text = account + " was frozen."
	default:
		page.Done.Text = v.describeThaw(e)
	}
	return err
}

// signatureOfAction is signatureOf, also for an entry of a refund that a colleague has begun.
func (v *pageRequest) signatureOfAction(e *ballastv1.Entry) (*signature, error) {
	id, _, isLater := strings.Cut(e.GetOperationId(), "/")
	if signed := signatureOf(e); signed != nil || !isLater || e.GetReversedSequence() == 0 {
		return signed, nil
	}
	first, err := v.client.Operation(v.ctx, id)
	return signatureOf(first.GetEntry()), err
}

// describeRefunds says what a refund, and the others of its action, gave back to each account.
func (v *pageRequest) describeRefunds(page *customer, e *ballastv1.Entry) (err error) {
	done := page.Done
	var group []*ballastv1.Entry
	if _, ofReference := opid.EntryInRefundID(e.GetOperationId()); ofReference {
		group, err = v.readReferenceRefund(page.Account.GetId(), e)
	} else {
		group, err = v.readGroup(e)
	}
	if group == nil || err != nil {
		done.Text, done.Several = "Several charges were refunded.", true
		return err
	}
	refunds := slices.DeleteFunc(group, func(e *ballastv1.Entry) bool { return e.GetReversedSequence() == 0 || e.GetWriteOff() })
	var totals totals
	for _, refund := range refunds {
		totals.add(refund.GetCreditAccount(), refund.GetAmount(), v.moneyOf(refund))
	}
	done.Text = totals.join("A refund of %s was made to %s.", " ")
	done.Several = len(refunds) > 1
	results, err := v.resultsOf(refunds)
	v.omit("What became of the refunded credit", err)
	done.Text = strings.Join(append([]string{done.Text}, describeReturn(v.moneyOf(e), e.GetScale(), results...)...), " ")
	return nil
}

// resultsOf returns the answers to the refunds that gave credit back to grants. Only an answer
// tells of credit that was lost at once, and of money to return.
func (v *pageRequest) resultsOf(refunds []*ballastv1.Entry) (results []*ballastv1.Result, _ error) {
	for _, refund := range refunds {
		if len(refund.GetParts()) == 0 {
			continue
		}
		answer, err := v.client.Operation(v.ctx, refund.GetOperationId())
		if err != nil {
			return nil, err
		}
		results = append(results, answer.GetResult())
	}
	return results, nil
}

// readReferenceRefund returns the reversals that the refund of a reference has made, up to its
// entry last. It reads the reversals of the account on whose page it is.
func (v *pageRequest) readReferenceRefund(account string, last *ballastv1.Entry) (refunds []*ballastv1.Entry, _ error) {
	id, _, _ := strings.Cut(last.GetOperationId(), "/")
	reversals := client.Stretch{Before: last.GetSequence() + 1, Kinds: &client.Kinds{ballastv1.EntryKind_ENTRY_KIND_REVERSAL}}
	var newestCharge uint64 // the refund began after it
	for e, err := range v.client.History(v.ctx, account, reversals, v.read(client.WithPageSize(largestPage))...) {
		if err != nil || e.GetSequence() < newestCharge {
			return refunds, err
		}
		if e.GetOperationId() == id { // its first entry, unless that was refused once
			return append(refunds, e), nil
		}
		if strings.HasPrefix(e.GetOperationId(), id+"/") {
			refunds, newestCharge = append(refunds, e), max(newestCharge, e.GetReversedSequence())
		}
	}
	return refunds, nil
}

// describeThaw says whether an entry has ended a freeze or a suspension. Only the account's
// previous entry of that kind tells.
func (v *pageRequest) describeThaw(e *ballastv1.Entry) string {
	account := activity.AccountOf(e)
	earlier := client.Stretch{Before: e.GetSequence(), Kinds: &client.Kinds{e.GetKind()}}
	page, err := v.client.StatementPage(v.ctx, account, earlier, v.read(client.WithPageSize(1))...)
	v.omit("What the account's state was before", err)
	for _, previous := range page.GetEntries() {
		if activity.AccountOf(previous) == account && previous.GetFreeze().GetSuspended() {
			return "The suspension of " + account + " has ended."
		}
	}
	return account + " was unfrozen."
}
