package fsm

import (
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
)

// Books returns the books of a verified copy. Only read them.
func (c *Copy) Books() *ledger.State { return c.state.books }

// Named returns an entry of the copy's history with the names behind its slots. ok is false if the
// entry follows the state, and is about an account that neither the state nor NoteLater has seen.
func (c *Copy) Named(e *format.Entry) (_ *StatementEntry, ok bool) {
	named := &StatementEntry{Entry: *e}
	ok = true
	named.nameWith(func(slot uint32) (string, string, uint8, bool) {
		id, ledgerName, scale, known := c.state.books.AccountNames(slot)
		if later, noted := c.later.accounts[slot]; noted {
			return later.id, later.ledger.Name, later.ledger.Scale, true
		}
		ok = ok && known
		return id, ledgerName, scale, known
	})
	return named, ok
}

// laterNames has the accounts and ledgers that were created after a copy's state.
type laterNames struct {
	accounts map[uint32]laterAccount
	// ledgers has the ledgers by slot, with those of the state. An entry does not say which slot
	// its new ledger gets, so the list ends with the first entry that is missed.
	ledgers []ledger.LedgerInfo
	// unbroken is the last entry up to which none was missed.
	unbroken uint64
}

type laterAccount struct {
	id     string
	ledger ledger.LedgerInfo
}

// NoteLater takes the names from an entry that follows the state, for a copy whose log cannot be
// applied any further. Pass the entries in order, and call Apply no more. Some may be missing.
func (c *Copy) NoteLater(e *format.Entry) {
	later := &c.later
	if later.accounts == nil {
		*later = laterNames{accounts: map[uint32]laterAccount{}, ledgers: c.state.books.Ledgers(), unbroken: c.Journal().Sequence}
	}
	if e.Sequence == later.unbroken+1 {
		later.unbroken++
	}
	switch {
	case e.Kind == format.EntryLedgerCreated:
		created := ledger.LedgerInfo{Name: string(e.Name), Scale: e.Scale}
		later.accounts[e.CreditSlot] = laterAccount{"@" + created.Name + "/credits", created}
		later.accounts[e.CreditSlot+1] = laterAccount{"@" + created.Name + "/debits", created}
		if e.Sequence == later.unbroken {
			later.ledgers = append(later.ledgers, created)
		}
	case e.Kind == format.EntryAccountCreated && int(e.Ledger) < len(later.ledgers):
		later.accounts[e.CreditSlot] = laterAccount{string(e.Name), later.ledgers[e.Ledger]}
	}
}
