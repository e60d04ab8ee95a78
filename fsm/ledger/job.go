package ledger

import (
	"bytes"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger/internal/ids"
	"github.com/ballastdb/ballast/internal/opid"
)

// This file lets only one operation charge a job, although a charge and the steps of older
// libraries have different ids. docs/internals/charge.md has the terms, and the table of their
// meetings.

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
// operation how far that search goes. isRecent says that the state remembers all of the job.
func (s *State) RivalsToSearch(op *format.Operation, isRecent bool) []format.Rival {
	// A fast clock can make an old job's id look recent.
	isRecent = isRecent && s.ids.RemembersID(bytes.TrimPrefix(op.Job(), []byte(opid.Meter)))
	if isRecent && op.Kind == format.KindCharge && len(op.Hold) > 0 {
		_, isRecent = s.findHold(op.Hold)
	} else if isRecent {
		isRecent = !s.followsRefusal(op)
	}
	return slices.DeleteFunc(s.rivalsOf(op, isRecent), func(rival format.Rival) bool {
		kind, _ := s.ids.Applied(rival.ID)
		if rival.Counts(kind) {
			op.OwnFacts().RivalsThrough = s.Sequence()
			return false
		}
		return kind != 0 || isRecent
	})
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
	steps := 0
	for i, e := range entries {
		if e != nil && !rivals[i].Charge {
			steps++
		}
	}
	areCallersOwn := steps > 1 && len(op.Hold) == 0 // a library books only one step
	for i, e := range entries {
		if e == nil || areCallersOwn && !rivals[i].Charge {
			continue
		}
		isOwnID := !e.ChargesHold() && bytes.HasSuffix(e.OperationID, []byte("/charge"))
		charged := rivals[i].Charge && e.BeginsCharge() && costOf(e) > 0 && !isOwnID || rivals[i].Step && isOfStep(e)
		if charged && s.isSameJob(op, e) {
			op.Found = s.foundFor(op, e)
			op.Found.Same = repeats(op, e)
			return
		}
	}
}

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
	otherHold := len(op.Hold) > 0 && e.Hold != nil && !format.SameOperationID(op.Hold, e.Hold)
	hasPayee := s.storedAccount(e.CreditSlot).flags&flagSystem == 0
	return s.matchesAccounts(op, e) && !otherHold && !hasPayee && !e.InParts
}

// repeats reports whether an operation gets the answer of the entry that has charged its job.
func repeats(op *format.Operation, e *format.Entry) bool {
	sameID := format.SameOperationID(op.Text(), e.OperationID)
	sameReference := bytes.Equal(op.Reference, e.Reference)
	switch {
	case op.Kind == format.KindHold:
		return false
	case op.Kind != format.KindCharge: // a step follows a charge
		fits := op.Amount == booked(e)
		if !sameID && isPart(op.ID) {
			fits = op.Amount < booked(e)
		}
		return fits && e.More().Uncharged == 0 && (e.ChargesHold() || sameID && sameReference)
	case e.BeginsCharge():
		return op.Amount == costOf(e) && !isPart(op.ID) && !isPart(e.OperationID)
	case sameID && len(op.Hold) == 0:
		return op.Amount == booked(e) && sameReference
	}
	// A charge follows a step. Without a hold, a step with another reference may be other work. A
	// late step has its job as the default.
	sameWork := len(op.Hold) > 0 || sameReference || len(op.Reference) == 0 && format.SameOperationID(e.Reference, op.Text())
	return sameWork && (op.Amount > booked(e) || op.Amount == booked(e) && !isPart(e.OperationID))
}

func isPart(id []byte) bool {
	_, suffix := opid.CutStep(string(id))
	return strings.HasPrefix(suffix, "/part")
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
