package ledger

import (
	. "github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger/internal/ids"
	"github.com/ballastdb/ballast/fsm/page"
)

// subjects tells the memory of ids which account an operation is about: see ids.Books.
type subjects struct{ *State }

func (s subjects) AccountID(slot uint32) []byte { return s.idAt(slot) }

func (s subjects) FindAccount(id []byte) (uint32, bool) { return s.find(id) }

// SubjectOf returns the subject of a unit that begins with this operation.
func (s subjects) SubjectOf(op *Operation) ids.Subject {
	switch {
	case len(op.Hold) > 0 && op.Kind != KindCharge:
		slot, exists := s.findHold(op.Hold)
		if end := s.endInWindow(op); !exists && end != nil {
			return ids.Subject{Exists: true, Account: s.families.rootOf(end.Maker), ByEntry: true, Order: end.Previous}
		}
		return s.subjectIn(s.holds.table, slot, exists)
	case len(op.GetTerms().Grant) > 0:
		slot, exists := s.grants.find(op.Terms.Grant, 0)
		return s.subjectIn(s.grants.table, slot, exists)
	case len(op.GetTerms().Payment) > 0:
		if slot, exists := s.grants.find(op.Terms.Payment, 0); exists || op.PaymentEntry() == 0 {
			return s.subjectIn(s.grants.table, slot, exists)
		}
		return s.subjectOfEntry(op, op.PaymentEntry())
	case op.Entry != 0:
		return s.subjectOfEntry(op, op.Entry)
	case len(op.GetTerms().Parent) > 0:
		return s.subjectAt(s.find(op.Terms.Parent))
	case len(op.Ledger) > 0:
		ledger, exists := s.ledgerSlots[string(op.Ledger)]
		if !exists {
			return s.subjectAt(0, false)
		}
		credits, _ := s.systemAccounts(ledger)
		return s.subjectAt(credits, true)
	case len(op.Debit) > 0:
		return s.subjectAt(s.find(op.Debit))
	case len(op.Credit) > 0:
		return s.subjectAt(s.find(op.Credit))
	default:
		id, isUUID := ParseUUID(op.GetTopUp().ID)
		slot, exists := s.topUps.find(id[:], s.topUpHorizon)
		return s.subjectIn(s.topUps.table, slot, isUUID && exists)
	}
}

func (s subjects) subjectAt(account uint32, exists bool) ids.Subject {
	if !exists {
		return ids.Subject{Order: s.accounts.Len()}
	}
	return ids.Subject{Exists: true, Account: account, Order: uint64(account)}
}

// subjectIn returns the subject of an operation on a hold, a grant or a top-up.
func (s subjects) subjectIn(t *page.Table, slot uint32, exists bool) ids.Subject {
	if !exists {
		return ids.Subject{ByEntry: true, Order: s.meta.sequence + 1}
	}
	rec := t.Get(uint64(slot))
	return ids.Subject{Exists: true, Account: le.Uint32(rec[offAccount:]), ByEntry: true, Order: le.Uint64(rec[offFirst:])}
}

// subjectOfEntry returns the account that the operation's Original credited or, if that is a system
// account, the one that it debited.
func (s subjects) subjectOfEntry(op *Operation, sequence uint64) ids.Subject {
	of := ids.Subject{Account: op.Original.Credit, ByEntry: true, Order: sequence}
	if of.Exists = op.Original.Kind != 0 && uint64(of.Account) < s.accounts.Len(); !of.Exists {
		if sequence <= s.meta.beginning.Sequence { // it has expired, and never comes back
			of.Order = s.meta.sequence + 1
		}
	} else if s.storedAccount(of.Account).flags&flagSystem != 0 {
		of.Account = op.Original.Debit
	}
	return of
}
