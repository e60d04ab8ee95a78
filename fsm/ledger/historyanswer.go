package ledger

import (
	"math"
	"slices"

	. "github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger/internal/ids"
)

// This file makes the answer to an operation from its entry, when the state has forgotten the id.
// That answer equals the first one, except that Available and Restricted are the account's current
// values.

// LegacyThrough returns the sequence number up to which entries are from before cluster version 3.
// They have no fingerprint, and do not show whether their operation was in a group.
func (s *State) LegacyThrough() uint64 {
	if !s.follows(entriesHaveFingerprints) {
		return math.MaxUint64
	}
	return s.meta.legacyThrough
}

// SetFound notes in operations what history knows about them. entries has, for each operation, the
// entry that took effect under its id, or nil.
func (s *State) SetFound(ops []Operation, entries []*Entry) {
	for from, unit := range Units(ops) {
		if found := entries[from : from+len(unit)]; slices.ContainsFunc(found, func(e *Entry) bool { return e != nil }) {
			s.setFoundInUnit(unit, found)
		}
	}
}

func (s *State) setFoundInUnit(unit []Operation, entries []*Entry) {
	var contents []uint64
	for i, e := range entries {
		if e == nil {
			continue
		}
		op := &unit[i]
		op.Found = s.foundFor(op, e)
		switch {
		case op.Kind == KindCharge && isOfStep(e), e.BeginsCharge() && op.IsStep():
			op.Found.Same = s.isSameJob(op, e) && repeats(op, e)
		case e.Kind == EntryPastPayment:
			op.Found.Same = len(unit) == 1 && ids.Redelivers(op, e.Fingerprint.Content)
		case e.Fingerprint != Fingerprint{}:
			if contents == nil {
				contents = ids.Contents(unit)
			}
			op.Found.Same = contents[i] == e.Fingerprint.Content
		case e.Sequence > s.LegacyThrough():
			op.Found.Same = len(unit) == 1 && op.IsPlain() && s.MatchesEntry(op, e)
		default:
			// The entries of a group are written in one step, so they have one time.
			together := entries[0] != nil && entries[0].Time == e.Time
			op.Found.Same = together && s.MatchesEntry(op, e)
		}
	}
}

// foundFor returns an entry's answer in the form that an operation expects.
func (s *State) foundFor(op *Operation, e *Entry) *Found {
	answer := s.answerOf(e, op.Kind.ResultHasAmount() || e.BeginsCharge())
	if e.BeginsCharge() && !op.Kind.ResultHasAmount() {
		answer.Amount = 0
		answer.CreditPosted = e.CreditPosted + e.More().Excess
	}
	return &Found{
		Sequence: e.Sequence, Time: e.Time, Attempt: answer.Attempt,
		DebitPosted: answer.DebitPosted, CreditPosted: answer.CreditPosted, Available: answer.Available, Amount: answer.Amount,
		Restricted: answer.Restricted,
	}
}

// HaveFingerprintsOf reports whether entries have the fingerprints of a group's operations, or of a
// single one. Unlike SetFound, it needs no state.
func HaveFingerprintsOf(unit []Operation, entries []*Entry) bool {
	return slices.EqualFunc(ids.Contents(unit), entries, func(content uint64, e *Entry) bool {
		return e.Fingerprint != Fingerprint{} && e.Fingerprint.Content == content
	})
}

// AnswerOf returns the answer that the operation behind an entry got, as a replay.
func (s *State) AnswerOf(e *Entry) Result {
	hasAmount := e.Hold != nil || e.TopUp != nil || e.Kind == EntryUpTo || e.Kind == EntryReversal
	if e.Fingerprint.Kind != 0 {
		hasAmount = e.Fingerprint.Kind.ResultHasAmount()
	}
	answer := s.answerOf(e, hasAmount)
	answer.Attempt = max(answer.Attempt, 1)
	return answer
}

// answerOf does the same as AnswerOf, but its Attempt is 0 if the entry does not tell it.
func (s *State) answerOf(e *Entry, hasAmount bool) Result {
	res := Result{
		Code: CodeApplied, Replayed: true, Attempt: e.Fingerprint.Attempt, Sequence: e.Sequence, At: e.Time,
		DebitPosted: e.DebitPosted, CreditPosted: e.CreditPosted,
	}
	if res.Attempt == 0 && e.Sequence > s.LegacyThrough() {
		res.Attempt = 1
	}
	if e.Kind != EntryLedgerCreated && e.Fingerprint.Kind != KindSetLedgerLimits {
		a, _ := s.AccountBySlot(s.accountInAnswer(e))
		res.Available = a.Available
		if a.Parent != "" {
			a, _ = s.AccountBySlot(s.families.rootOf(a.Slot))
		}
		res.Restricted = a.Restricted
	}
	later := e.More().Later
	if !hasAmount {
		res.CreditPosted += later
		return res
	}
	excess := e.More().Excess // of an overrun, which the next entry has booked
	res.DebitPosted, res.CreditPosted, res.Amount = e.DebitPosted-excess, 0, e.Amount+excess
	if !e.HasDebit { // nothing moved, and the entry has only the account's own balance
		res.DebitPosted, res.Amount = e.CreditPosted, e.Remaining+e.Released
	}
	res.DebitPosted += later
	if e.Fingerprint.Kind == KindCharge {
		res.Amount = booked(e)
		res.Uncharged = e.More().Uncharged
	}
	if e.Kind == EntryTopUpLeased {
		res.Amount = e.TopUp.Amount
	}
	return res
}

// accountInAnswer returns the slot of the account whose available balance the answer behind an
// entry tells. It is the debited one, unless that is a system account or only pays for a top-up. If
// an account with a parent has spent the money, it is that account.
func (s *State) accountInAnswer(e *Entry) uint32 {
	if levels := e.More().Levels; len(levels) > 0 && e.Kind != EntryReversal {
		return levels[0].Slot
	}
	if e.HasDebit && e.Kind != EntryTopUpSucceeded && s.storedAccount(e.DebitSlot).flags&flagSystem == 0 {
		return e.DebitSlot
	}
	return e.CreditSlot
}
