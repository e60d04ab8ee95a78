package format

import (
	"cmp"
	"math"
	"slices"
)

func validateReverse(op *Operation) *FieldError {
	if op.Entry == 0 {
		return errEntry
	}
	return validateAllOrPart(op)
}

// Original is what the entry to be reversed moved. The state keeps no entries, so the proposer
// reads the entry from the journal, where it never changes, and sends this along in the log. It is
// not part of the payload, because the entry's number identifies it. The zero value means that
// there is no such entry.
type Original struct {
	Kind          EntryKind
	Debit, Credit uint32 // slots
	Amount        int64
}

// OriginalOf returns what a reversal needs to know about an entry. A top-up that bought a grant
// counts as that grant's entry, and a past payment as a credit.
func OriginalOf(e *Entry) Original {
	if e.Kind == EntryPastPayment {
		return Original{EntryCredit, e.Source, e.CreditSlot, e.Asked}
	}
	o := Original{e.Kind, e.DebitSlot, e.CreditSlot, e.Amount}
	if e.More().Grant != nil {
		o.Kind = EntryGrantCreated
	}
	return o
}

// Reversible reports whether entries of this kind can be reversed.
func (k EntryKind) Reversible() bool {
	switch k {
	case EntryCredit, EntryDebit, EntryTransfer, EntryHoldCaptured, EntryUpTo, EntryTopUpSucceeded, EntryPayout, EntryChargeback,
		EntryPastPayment:
		return true
	}
	return false
}

// SourceOf returns what a reversal needs to know about who paid for an entry. For a chargeback it
// has the grant that the entry made, which the state may have forgotten.
func SourceOf(e *Entry) *Extension {
	x := e.More()
	source := &Extension{
		Overdraft: x.Overdraft, DebtEnd: x.DebtEnd, Levels: x.Levels, Payer: x.Payer, CountedAt: e.Time, CountedBy: e.Sequence,
		CountedCode: cmp.Or(x.CountedCode, e.Code), Chargeback: x.Chargeback, OpeningBalance: x.OpeningBalance,
		Unpaid: max(0, x.Unpaid), WriteOff: x.WriteOff,
	}
	if x.CountedBy != 0 {
		source.CountedAt, source.CountedBy = x.CountedAt, x.CountedBy
	}
	if g := x.Grant; g != nil && (g.First == e.Sequence || e.AddsToGrant()) {
		source.Grant = new(*g)
		source.Grant.ID = slices.Clone(g.ID)
	}
	for _, p := range x.Parts {
		if !p.Released {
			source.Parts = append(source.Parts, Part{
				Grant: slices.Clone(p.Grant), First: p.First, Free: p.Free, Restricted: p.Restricted, Amount: p.Amount, Value: p.Value,
			})
		}
	}
	if len(x.Parts) == 0 && x.Overdraft == 0 && x.DebtEnd == 0 && e.DebitPosted < 0 { // without grants, all of the balance is plain
		source.Overdraft = min(e.Amount, -max(e.DebitPosted, -math.MaxInt64))
	}
	return source
}

// GetSource returns SourceOf the entry that the operation names. It never returns nil.
func (op *Operation) GetSource() *Extension {
	if op.Facts == nil || op.Facts.Source == nil {
		return &noExtension
	}
	return op.Facts.Source
}
