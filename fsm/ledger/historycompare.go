package ledger

import . "github.com/ballastdb/ballast/fsm/format"

// This file compares an operation with an entry that has no fingerprint (fingerprint.go). If that
// entry is from before cluster version 3, it does not record everything that was asked for: whether
// an amount was "all of it", a condition on the version, a bound, or the group. The comparison
// ignores these.

// MatchesEntry reports whether the operation asks for what the entry records.
func (s *State) MatchesEntry(op *Operation, e *Entry) bool {
	sameKind := e.Kind == op.Kind.Entry() || op.Kind == KindSettleTopUp // a settlement has an entry for each outcome
	sameLabels := op.EventTime == e.EventTime && op.Code == e.Code && string(op.Reference) == string(e.Reference)
	return sameKind && sameLabels && s.matchesFields(op, e)
}

// matchesFields compares the fields of the operation's kind. Kinds from cluster version 3 on need
// no case, because their entries always have a fingerprint.
func (s *State) matchesFields(op *Operation, e *Entry) bool {
	allOrSame := op.Amount == 0 || op.Amount == e.Amount
	switch op.Kind {
	case KindCredit, KindDebit, KindTransfer:
		return s.matchesAccounts(op, e) && op.Amount == e.Amount
	case KindUpTo:
		return s.matchesAccounts(op, e) && op.Amount == e.Asked
	case KindBoundedCredit, KindBoundedDebit:
		return matchesBounded(s, op, e)
	case KindReverse:
		return op.Entry == e.Original && allOrSame
	case KindCreateLedger:
		return string(op.Ledger) == string(e.Name) && string(op.Asset) == string(e.Asset) && op.Scale == e.Scale
	case KindCreateAccount:
		return matchesCreateAccount(s, op, e)
	case KindSetLimits:
		return matchesSetLimits(s, op, e)
	case KindSetFrozen:
		sameFreeze := op.Frozen == e.Frozen && op.FrozenCredits == e.FrozenCredits && op.GetTerms().Suspended == e.Suspended
		return s.matchesAccounts(op, e) && sameFreeze
	case KindCloseAccount:
		return s.matchesAccounts(op, e)
	case KindSetVelocity:
		return s.matchesAccounts(op, e) && op.Caps == e.Caps
	case KindSetLowBalance:
		return s.matchesAccounts(op, e) && op.Amount == e.Threshold
	case KindHold:
		return matchesHold(s, op, e)
	case KindCapture:
		return SameOperationID(op.Hold, e.Hold) && s.matchesAccounts(op, e) && allOrSame
	case KindVoid, KindExtend:
		return SameOperationID(op.Hold, e.Hold)
	case KindSetTopUp:
		return s.isAccountOf(op.Credit, e.HasCredit, e.CreditSlot) && e.Policy != nil && s.sameTerms(op, e)
	case KindLeaseTopUp:
		return matchesTopUpID(op, e)
	case KindSettleTopUp:
		return e.Kind == outcomeEntries[op.GetTopUp().Outcome] && matchesTopUpID(op, e)
	}
	return false
}

// matchesAccounts reports whether the accounts that the operation names are those of the entry.
func (s *State) matchesAccounts(op *Operation, e *Entry) bool {
	spender := e.DebitSlot
	if levels := e.More().Levels; len(levels) > 0 {
		spender = levels[0].Slot
	}
	return s.isAccountOf(op.Debit, e.HasDebit, spender) && s.isAccountOf(op.Credit, e.HasCredit, e.CreditSlot)
}

// isAccountOf reports whether an id names the account on one side of an entry. An empty id matches
// any account.
func (s *State) isAccountOf(id []byte, has bool, slot uint32) bool {
	at, ok := s.find(id)
	return len(id) == 0 || has && ok && at == slot
}

func matchesCreateAccount(s *State, op *Operation, e *Entry) bool {
	ledger, ok := s.ledgerSlots[string(op.Ledger)]
	sameLimits := op.Floor == e.Floor && op.HasCeiling == e.HasCeiling && op.Ceiling == e.Ceiling
	return s.matchesAccounts(op, e) && ok && ledger == e.Ledger && sameLimits
}

func matchesSetLimits(s *State, op *Operation, e *Entry) bool {
	otherFloor := op.HasFloor && op.Floor != e.Floor
	sameCeiling := e.HasCeiling && op.Ceiling == e.Ceiling
	otherCeiling := op.HasCeiling && !sameCeiling || op.NoCeiling && e.HasCeiling
	return s.matchesAccounts(op, e) && !otherFloor && !otherCeiling
}

func matchesBounded(s *State, op *Operation, e *Entry) bool {
	movedPart := op.Parts && op.Amount > e.Amount
	return s.matchesAccounts(op, e) && (op.Amount == e.Amount || movedPart)
}

func matchesHold(s *State, op *Operation, e *Entry) bool {
	sameTerms := op.Amount == e.Remaining && op.Parts == e.InParts && op.Timeout == e.Expires-e.Time
	return s.isAccountOf(op.Debit, e.HasCredit, e.CreditSlot) && sameTerms
}

// sameTerms reports whether the operation sets the policy that the entry records.
func (s *State) sameTerms(op *Operation, e *Entry) bool {
	f := op.GetTopUp()
	if f.Off {
		return !e.Policy.On
	}
	source, ok := s.find(op.Debit)
	if len(op.Debit) == 0 {
		source, _ = s.systemAccounts(s.storedAccount(e.CreditSlot).ledger)
		ok = true
	}
	return ok && *e.Policy == TopUpTerms{
		On: true, Source: source, Threshold: f.Threshold, Amount: op.Amount, Target: f.Target, BackOff: f.BackOff, KeyLifetime: f.KeyLifetime,
		RoundTo: f.RoundTo, CountCap: op.Caps[CapCount], SumCap: op.Caps[CapSum], Payment: string(f.Payment),
	}
}

var outcomeEntries = [...]EntryKind{
	OutcomeSucceeded: EntryTopUpSucceeded, OutcomeDeclined: EntryTopUpDeclined, OutcomeUnknown: EntryTopUpUnknown,
}

func matchesTopUpID(op *Operation, e *Entry) bool {
	return e.TopUp != nil && string(op.GetTopUp().ID) == e.TopUp.ID
}
