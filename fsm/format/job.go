package format

import (
	"slices"
	"strings"

	"github.com/ballastdb/ballast/internal/opid"
)

// A job is charged by one KindCharge, or by a step: a capture or a debit under one of the job's
// ids, as histories have them. This file says which ids belong to a job. fsm/ledger/charge.md
// has the terms and the rules.

// Rival is an id under which another operation may have charged an operation's job.
type Rival struct {
	ID []byte
	// Charge and Step say which operations count under the id.
	Charge, Step bool
}

// Counts reports whether an operation of a kind may have charged the job under the rival's id.
func (r *Rival) Counts(kind Kind) bool {
	return r.Charge && kind == KindCharge || r.Step && kind.MayBeStep()
}

// MayBeStep reports whether steps have this kind.
func (k Kind) MayBeStep() bool { return k == KindDebit || k == KindCapture }

// IsStep reports whether the operation has the form of a step, and so may charge a job.
func (op *Operation) IsStep() bool {
	if op.Kind != KindCapture {
		return op.Kind == KindDebit && op.GetTerms().Overrun
	}
	_, suffix := opid.CutStep(string(op.ID))
	return len(op.Credit) == 0 && suffix != "" && string(op.ID) == opid.OfCharge(string(op.Hold), suffix)
}

// Job returns the id of the operation's hold, or else its own.
func (op *Operation) Job() []byte {
	if len(op.Hold) > 0 {
		return op.Hold
	}
	return op.Text()
}

// HasRivals reports whether the operation must not take effect if its job is charged.
func (op *Operation) HasRivals() bool {
	return op.Kind == KindHold || op.Kind == KindCharge && op.Amount > 0 || op.IsStep()
}

// Rivals returns the operation's rivals. Its own id is not among them. If the job is a UUID, steps
// may have spelled it as holdID does. If that is nil, they may have used upper case. Without late,
// it leaves out the ids of opid.LateCharges.
func (op *Operation) Rivals(holdID []byte, late bool) []Rival {
	if !op.HasRivals() {
		return nil
	}
	job, own := string(op.Job()), op.Text()
	var rivals []Rival
	add := func(id string, charge, step bool) {
		if id != string(own) {
			rivals = append(rivals, Rival{[]byte(id), charge, step})
		}
	}
	isCharge := op.Kind == KindCharge
	chargesHold := isCharge && len(op.Hold) > 0
	add(job, true, isCharge)
	add(opid.ChargeOf(job), true, chargesHold)
	switch stem, _ := opid.CutStep(job); {
	case len(op.Hold) > 0, !opid.IsLate(own):
	case op.Kind == KindDebit:
		add(stem, true, false)
		add(opid.ChargeOf(stem), true, false)
	case isCharge: // a program may make its own steps with a library's charge
		add(opid.ChargeOf(stem), true, false)
	}
	if !isCharge {
		return rivals
	}
	for i, spelling := range spellings(job, holdID) {
		if i > 0 && chargesHold {
			add(opid.OfCharge(spelling, "/charge"), false, true)
		}
		if !late {
			continue
		}
		for _, id := range opid.LateCharges(spelling) {
			add(id, chargesHold, true)
		}
	}
	return rivals
}

// spellings returns the ways in which steps may have written a job, the canonical one first.
func spellings(job string, holdID []byte) []string {
	all := []string{opid.Canonical(job)}
	if _, isUUID := ParseAnyUUID([]byte(job)); !isUUID {
		return all
	}
	other := string(holdID)
	if holdID == nil {
		other = strings.ToUpper(job)
	}
	for _, spelling := range [...]string{job, other} {
		if !slices.Contains(all, spelling) {
			all = append(all, spelling)
		}
	}
	return all
}
