package ledger

import (
	"bytes"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger/internal/ids"
	"github.com/ballastdb/ballast/internal/opid"
)

// This file keeps a job from being booked twice. The rule for a charge is in charge.go.
//
// Histories have jobs that were booked in steps: a capture or a debit, under ids such as JOB/late
// and JOB/part1. A retry or a pending charge's file can send such a job again as a charge, under
// another id. A job can also be charged once with its hold and once without. Only the first of
// these operations may move money, so each looks at the job's other ids, its rivals:
//
//  1. The leader looks up the entries of the rivals (RivalsToSearch).
//  2. If a rival has charged the job, the operation becomes a repeat or a conflict (SetRival).
//  3. The state checks that no rival has taken effect since that search (hasUnseenRival).
//  4. An operation that takes effect leaves a note for rivals that would not find it (noteJobs).
//
// For example, a step has booked 3.00 under sms-1/part1. A charge of 5.00 for sms-1 then moves
// nothing, and answers that 2.00 is uncharged. fsm/ledger/charge.md has all such meetings.
//
// Points 3 and 4 decide the state's bytes, so old logs need them to replay.

// rivalsOf returns the rivals of an operation. With inMemory, it may leave out those that the state
// does not remember.
func (s *State) rivalsOf(op *format.Operation, inMemory bool) []format.Rival {
	if !s.follows(jobsAreChargedOnce) {
		return nil
	}
	late := !inMemory || s.ids.MayRememberLate()
	if op.Kind == format.KindCharge && len(op.Hold) > 0 {
		if slot, found := s.findHold(op.Hold); found {
			return op.Rivals(s.holds.idOf(s.holds.table.Get(uint64(slot))), late)
		}
	}
	return op.Rivals(nil, late)
}

// RivalsToSearch returns the rivals that the leader must look up in history, and notes in the
// operation how far that search goes. isRecent says that the time in the job's id is recent.
func (s *State) RivalsToSearch(op *format.Operation, isRecent bool) []format.Rival {
	remembered := isRecent && s.remembersJob(op)
	rivals := s.rivalsOf(op, remembered)
	search := rivals[:0]
	for _, rival := range rivals {
		switch kind, _ := s.ids.Applied(rival.ID); {
		case rival.Counts(kind): // only its entry says whether it is the same job
			op.OwnFacts().RivalsThrough = s.Sequence()
			search = append(search, rival)
		case kind == 0 && !remembered: // the state may have forgotten it
			search = append(search, rival)
		}
	}
	return search
}

// remembersJob reports whether the state remembers every operation of a job whose id looks recent.
func (s *State) remembersJob(op *format.Operation) bool {
	if !s.ids.RemembersID(bytes.TrimPrefix(op.Job(), []byte(opid.Meter))) {
		return false // a fast clock can make an old job's id look recent
	}
	if op.Kind == format.KindCharge && len(op.Hold) > 0 {
		_, found := s.findHold(op.Hold)
		return found
	}
	return !s.followsRefusal(op)
}

// followsRefusal reports whether a charge's id has a refusal, after which a part may be booked.
func (s *State) followsRefusal(op *format.Operation) bool {
	return op.Kind == format.KindCharge && s.ids.IsBound(op.Text())
}

// hasUnseenRival reports whether a rival has taken effect that the leader has not compared with the
// operation. The state remembers every such rival, or the operation's own id would have needed
// another search.
func (s *State) hasUnseenRival(op *format.Operation) bool {
	if op.Searched == 0 && s.followsRefusal(op) {
		return true
	}
	return slices.ContainsFunc(s.rivalsOf(op, true), func(rival format.Rival) bool {
		kind, sequence := s.ids.Applied(rival.ID)
		return rival.Counts(kind) && sequence > op.GetFacts().RivalsThrough
	})
}

// SetRival makes an operation a repeat or a conflict if a rival has charged its job. entries has
// the entry of each rival, or nil.
func (s *State) SetRival(op *format.Operation, rivals []format.Rival, entries []*format.Entry) {
	// A library books only one step. So several steps without a hold have ids that the caller
	// chose.
	ignoreSteps := len(op.Hold) == 0 && countSteps(rivals, entries) > 1
	for i, e := range entries {
		if e == nil || ignoreSteps && !rivals[i].Charge {
			continue
		}
		charged := rivals[i].Charge && isOfCharge(e) || rivals[i].Step && isOfStep(e)
		if charged && s.isSameJob(op, e) {
			op.Found = s.foundFor(op, e)
			op.Found.Same = repeats(op, e)
			return
		}
	}
}

// countSteps returns the number of entries under ids that only steps use.
func countSteps(rivals []format.Rival, entries []*format.Entry) (steps int) {
	for i, e := range entries {
		if e != nil && !rivals[i].Charge {
			steps++
		}
	}
	return steps
}

// isOfCharge reports whether a charge with a cost has made the entry. If a charge without a hold
// has an id that ends in /charge, its caller chose that id for other work.
func isOfCharge(e *format.Entry) bool {
	isOtherWork := !e.ChargesHold() && bytes.HasSuffix(e.OperationID, []byte("/charge"))
	return e.BeginsCharge() && costOf(e) > 0 && !isOtherWork
}

// isOfStep reports whether a step may have made the entry.
func isOfStep(e *format.Entry) bool {
	return !e.BeginsCharge() && (e.Kind == format.EntryHoldCaptured || e.Kind == format.EntryDebit && e.More().Overrun)
}

// isSameJob reports whether a charge's or a step's entry fits the account and the hold that an
// operation names.
func (s *State) isSameJob(op *format.Operation, e *format.Entry) bool {
	if op.Kind == format.KindHold { // its charge's id is used, for whichever account
		return true
	}
	if op.Kind == format.KindCapture && !e.ChargesHold() { // a capture names no account to compare
		return false
	}
	if s.follows(capturesBelongToTheirHold) && len(op.Hold) == 0 && isOtherCapture(e) {
		return false
	}
	otherHold := len(op.Hold) > 0 && e.Hold != nil && !format.SameOperationID(op.Hold, e.Hold)
	hasPayee := s.storedAccount(e.CreditSlot).flags&flagSystem == 0
	return s.matchesAccounts(op, e) && !otherHold && !hasPayee && !e.InParts
}

// isOtherCapture reports whether an entry is a capture whose id is not derived from its hold's.
// Its caller has chosen that id, so it is no step of the job that the id seems to name.
func isOtherCapture(e *format.Entry) bool {
	_, suffix := opid.CutStep(string(e.OperationID))
	return e.Kind == format.EntryHoldCaptured && !e.BeginsCharge() && string(e.OperationID) != opid.OfCharge(string(e.Hold), suffix)
}

// repeats reports whether an operation gets the answer of the entry that has charged its job.
// Otherwise the operation is a conflict.
func repeats(op *format.Operation, e *format.Entry) bool {
	switch {
	case op.Kind == format.KindHold: // the work must not run again unpaid
		return false
	case op.Kind != format.KindCharge:
		return stepRepeatsCharge(op, e)
	case e.BeginsCharge():
		return op.Amount == costOf(e) && !opid.IsPart(op.ID) && !opid.IsPart(e.OperationID)
	}
	return chargeRepeatsStep(op, e)
}

func stepRepeatsCharge(step *format.Operation, charge *format.Entry) bool {
	sameID := format.SameOperationID(step.Text(), charge.OperationID)
	sameWork := charge.ChargesHold() || sameID && bytes.Equal(step.Reference, charge.Reference)
	switch {
	case !sameWork:
		return false
	case charge.More().Uncharged != 0: // the sender of a step takes every success for the whole amount
		return false
	case !sameID && opid.IsPart(step.ID): // a part asks for less than the cost
		return step.Amount < booked(charge)
	}
	return step.Amount == booked(charge)
}

func chargeRepeatsStep(charge *format.Operation, step *format.Entry) bool {
	if len(charge.Hold) == 0 { // a step with another reference may then be other work
		sameReference := bytes.Equal(charge.Reference, step.Reference)
		if format.SameOperationID(charge.Text(), step.OperationID) {
			return sameReference && charge.Amount == booked(step)
		}
		// A late step has its job as the default reference.
		defaultReference := len(charge.Reference) == 0 && format.SameOperationID(step.Reference, charge.Text())
		if !sameReference && !defaultReference {
			return false
		}
	}
	if opid.IsPart(step.OperationID) { // a part books less than the cost
		return charge.Amount > booked(step)
	}
	return charge.Amount >= booked(step)
}

// booked returns what a capture or a debit has moved, with its excess.
func booked(e *format.Entry) int64 { return e.Amount + e.More().Excess }

func costOf(e *format.Entry) int64 { return booked(e) + e.More().Uncharged }

// noteJobs follows operations that took effect. It covers the rivals that would not find them.
func (s *State) noteJobs(ops []format.Operation) {
	for i := range ops {
		switch op := &ops[i]; {
		case !s.follows(jobsAreChargedOnce) || !op.Overruns():
		case len(op.Hold) > 0:
			if _, made := s.findHold(op.Hold); !made {
				s.ids.NoteJob(bytes.TrimPrefix(op.Hold, []byte(opid.Meter)))
			}
		case op.Kind == format.KindCharge && len(op.ID)+len("/part1") > format.MaxIDLen:
			s.blockHashedParts(op)
		case !op.UUID && opid.IsLate(op.ID):
			job, _ := opid.CutStep(strings.TrimPrefix(string(op.ID), opid.Meter))
			s.ids.NoteJob([]byte(job))
		}
	}
}

// blockHashedParts records refusals for the parts of a charge whose own id is so long that their
// ids are hashed. Such a part cannot find the charge.
func (s *State) blockHashedParts(op *format.Operation) {
	for _, id := range opid.LateCharges(string(op.ID)) {
		part := []format.Operation{*op}
		part[0].ID = []byte(id)
		part[0].Linked = false
		states, results := make([]ids.OpState, 1), make([]format.Result, 1)
		s.ids.LookAhead(part, states)
		if answer := s.ids.Begin(part, states, results); answer != nil {
			results[0] = format.Result{Code: format.CodeSuperseded, Attempt: op.Attempt}
			answer.Refuse(0)
		}
	}
}
