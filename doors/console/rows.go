package console

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"uuid"

	"github.com/ballastdb/ballast/internal/callername"
	"github.com/ballastdb/ballast/internal/opid"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// row is a line of a customer's activity: an event, with the earlier entries that belong to it.
type row struct {
	*activity.Event
	account string
	// position is the event's index in the list that the row was made from.
	position int
	// Hold is the entry that made the hold which this event captures or ends.
	Hold *ballastv1.Entry
	// excess is what the event's charge took above its hold, or nil.
	excess *activity.Event
	// coded is the entry under whose code the event counts in reports.
	coded *ballastv1.Entry
}

// rowsOf makes rows of events, newest first. A hold that was captured or has ended has no row of
// its own: it is a part of the row that says what became of it. An open hold shows only its
// latest extension, and a charge above its hold has one row.
func rowsOf(events []*activity.Event, account string) []*row {
	var all []*row
	holds, continued := map[string]*ballastv1.Entry{}, map[string]bool{}
	extended := map[string]*row{}
	var capture *row // the latest one above its hold
	for i, event := range slices.Backward(events) {
		r, e := &row{Event: event, account: account, position: i, coded: event.Entry}, event.Entry
		switch id := e.GetHold().GetId(); {
		case e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_HOLD_CREATED:
			holds[id] = e
		case id != "":
			r.setHold(holds[id])
			continued[id] = continued[id] || !r.onlyHolds()
		}
		if capture != nil && e.GetSequence() == capture.Sequence+1 { // the amount above the hold
			r.Hold, r.coded = capture.Hold, capture.coded
		} else if e.GetExcess() != 0 {
			capture = r
		}
		if extendsHold(e) {
			extended[e.GetHold().GetId()] = r
		}
		if capture != nil && isExcessOf(e, capture.Entry) {
			capture.Event = capture.WithExcess(event)
			capture.excess = event
			continue
		}
		all = append(all, r)
	}
	slices.Reverse(all)
	return slices.DeleteFunc(all, func(r *row) bool {
		id := r.Entry.GetHold().GetId()
		return r.onlyHolds() && continued[id] || extendsHold(r.Entry) && extended[id] != r
	})
}

// setHold gives a row its hold, which may be nil. The entry that releases or extends a hold
// inherits no code, so its row takes the hold's code.
func (r *row) setHold(hold *ballastv1.Entry) {
	r.Hold = hold
	if hold != nil && r.Code() == "" {
		r.coded = hold
	}
}

// events returns the events whose amounts the row shows.
func (r *row) events() []*activity.Event {
	if r.excess == nil {
		return []*activity.Event{r.Event}
	}
	return []*activity.Event{r.Event, r.excess}
}

// onlyHolds reports whether the event makes or extends a hold.
func (r *row) onlyHolds() bool {
	kind := r.Entry.GetKind()
	return kind == ballastv1.EntryKind_ENTRY_KIND_HOLD_CREATED || kind == ballastv1.EntryKind_ENTRY_KIND_HOLD_EXTENDED
}

// has reports whether the row stands for an entry.
func (r *row) has(sequence uint64) bool {
	return sequence != 0 && (r.Sequence == sequence || r.Hold.GetSequence() == sequence || r.excess != nil && r.excess.Sequence == sequence)
}

// Anchor returns the name of the row in its page.
func (r *row) Anchor() string {
	if r.Refused() {
		return "refused-" + strconv.FormatInt(r.At, 10) + "-" + strconv.Itoa(r.position)
	}
	return "entry-" + strconv.FormatUint(r.Sequence, 10)
}

// kindOf names an entry. words are those of the command line, which serve if staff have no other.
func kindOf(e *ballastv1.Entry, words string) string {
	if e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_GRANT_CREATED && opid.ConsoleAction.MatchString(e.GetOperationId()) {
		return "Goodwill credit"
	}
	if e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_FROZEN_SET && !e.GetFreeze().GetFrozen() && !opinfo.AppliedElsewhere(e) {
		return "Freeze or suspension ended" // the entry does not say which
	}
	return cmp.Or(activity.KindForStaff(e), capitalized(words))
}

// Title says what happened.
func (r *row) Title() string {
	if !r.Refused() {
		return kindOf(r.Entry, r.Words())
	}
	kind, code := opinfo.OfEntry(r.Refusal.GetKind()), r.Refusal.GetResult().GetCode()
	asked := capitalized(kind.Asked)
	if kind.Charge && r.Refusal.GetKind() != ballastv1.EntryKind_ENTRY_KIND_HOLD_CAPTURED { // a charge might have passed
		asked = cmp.Or(kind.Staff, asked)
	}
	return asked + ": " + cmp.Or(opinfo.OfCode(code).StaffName, opinfo.CodeInWords(code))
}

// Note returns what else there is to say about an entry.
func (c *customer) Note(r *row) string { return c.style().Note(r.Entry, r.excess != nil) }

// GrantName names the grant that the entry is about, as far as the title does not.
func (r *row) GrantName() string {
	grant := r.Entry.GetGrant()
	if r.Signature() != nil || grant.GetFirstSequence() == r.Sequence && originNames[grant.GetOrigin()] != "" {
		return grant.GetAllowance()
	}
	return cmp.Or(originNames[grant.GetOrigin()], grantName(readable(r.Grant))) + activity.Named(grant.GetAllowance())
}

// ShownParts returns the grants that paid or got money back. What a hold gives back to them is left
// out, because the row does not show the hold taking it. So are the sources of a rollover.
func (r *row) ShownParts() (parts []activity.Part) {
	for _, e := range r.events() {
		for i, part := range e.Entry.GetParts() {
			if !part.GetReleased() && part.GetAmount() != 0 && e.Parts[i].Effect != activity.PartCarried {
				parts = append(parts, e.Parts[i])
			}
		}
	}
	return parts
}

// Signature returns who did the event in the console, or nil.
func (r *row) Signature() *signature { return signatureOf(r.Entry) }

// Callers says who made the entry, unless its signature does, and who made its hold, if that was
// another caller.
func (r *row) Callers() (words []string) {
	if caller := callername.Shown(r.Caller); caller != "" && r.Signature() == nil {
		words = append(words, "by "+caller)
	}
	if holder := callername.Shown(r.Hold.GetCaller()); holder != "" && holder != r.Caller {
		words = append(words, "held by "+holder)
	}
	return words
}

// ShownReference returns the caller's name for the event: its reference or that of its hold, or
// else an id that a person can read.
func (r *row) ShownReference() string {
	ofHold := cmp.Or(r.Hold.GetReference(), readable(r.Entry.GetHold().GetId()))
	switch {
	case r.Signature() != nil:
		return ofHold
	case r.Grant != "", r.Entry.GetHeldBack() != nil, r.Entry.GetKind() == ballastv1.EntryKind_ENTRY_KIND_CAP_REFUSED:
		return r.Reference // a grant has its name, and no caller chose the other ids
	}
	return cmp.Or(r.Reference, ofHold, readable(r.Operation))
}

// readable returns an id unless it is a UUID, which tells a reader nothing.
func readable(id string) string {
	if _, err := uuid.Parse(id); err == nil {
		return ""
	}
	return id
}

// Code returns the name or number of the code, or "".
func (r *row) Code() string { return codeOf(r.coded) }

func codeOf(e *ballastv1.Entry) string {
	code, name := activity.EffectiveCode(e)
	if code == 0 {
		return ""
	}
	return cmp.Or(name, fmt.Sprint("code ", code))
}

// Duplicate reports whether the event is a likely duplicate that was not refunded.
func (r *row) Duplicate() bool { return r.TwiceOf != 0 && r.UndoneBy == 0 && r.Entry.GetAmount() != 0 }

// Refundable reports whether the event is a charge of which something can be refunded.
func (r *row) Refundable() bool { return r.UndoneBy == 0 && isCharge(r.Entry, r.account) }

// Undone returns the word for an event that was reversed.
func (r *row) Undone() string {
	if kind := opinfo.OfEntry(r.Entry.GetKind()); !kind.Charge && !kind.Payment || r.Entry.GetOpeningBalance() || r.Entry.GetWriteOff() {
		return "reversed"
	}
	return "refunded"
}

// LastRefund returns the newest entry that refunds this one.
func (r *row) LastRefund() uint64 { return slices.Max(r.RefundedBy) }

// shownAmount is the amount of a row.
type shownAmount struct {
	Text string
	// Class is in or out if money moved. Otherwise it is held or refused.
	Class string
}

// amountOf returns what an entry moved from the view of an account, or else what it is about.
func amountOf(e *ballastv1.Entry, account string) shownAmount {
	moved, held := activity.SideOf(e, account).Units, cmp.Or(e.GetHold().GetRemaining(), e.GetHold().GetReleased())
	switch {
	case moved > 0:
		return shownAmount{"+" + amountText(moved, e.GetScale()), "in"}
	case moved < 0, activity.BeginsCharge(e):
		return shownAmount{amountText(moved, e.GetScale()), "out"}
	case held != 0:
		return shownAmount{amountText(held, e.GetScale()), "held"}
	}
	return shownAmount{}
}

// Shown returns the row's amount.
func (r *row) Shown() shownAmount {
	if r.Refused() && r.HasAmount() {
		return shownAmount{trimZeros(r.Amount), "refused"}
	}
	if r.excess != nil {
		return amountOf(joinCharges([]*ballastv1.Entry{r.Entry, r.excess.Entry})[0], r.account)
	}
	return amountOf(r.Entry, r.account)
}
