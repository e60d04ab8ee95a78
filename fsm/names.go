package fsm

import (
	"github.com/ballastdb/ballast/fsm/codenames"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
)

// namesAtOnce is how many entries are named under one lock, which blocks changes of the state.
const namesAtOnce = 64

// name fills in the names behind the slots and codes in entries. The names of slots never change,
// and codes are shown by their newest names, so entries may be from a newer or older state.
func (f *FSM) name(entries []StatementEntry) {
	for len(entries) > 0 {
		part := entries[:min(namesAtOnce, len(entries))]
		f.Read(func(s *ledger.State) {
			for i := range part {
				part[i].nameWith(s.AccountNames)
				part[i].nameCodes(f.state.codeNames)
			}
		})
		entries = entries[len(part):]
	}
}

func (e *StatementEntry) nameWith(names func(slot uint32) (id, ledger string, scale uint8, ok bool)) {
	if e.HasDebit {
		e.DebitAccount, e.LedgerName, e.LedgerScale, _ = names(e.DebitSlot)
	}
	if e.HasCredit {
		e.CreditAccount, e.LedgerName, e.LedgerScale, _ = names(e.CreditSlot)
	}
	for _, level := range e.More().Levels {
		id, _, _, _ := names(level.Slot)
		e.Spenders = append(e.Spenders, id)
	}
	if len(e.Spenders) > 0 {
		e.PayerAccount, _, _, _ = names(e.Extension.Payer)
	}
	if e.Policy != nil && e.Policy.On {
		e.SourceAccount, _, _, _ = names(e.Policy.Source)
	}
}

func (e *StatementEntry) nameCodes(names *codenames.Table) {
	if e.Code != 0 {
		e.CodeName = names.Name(e.LedgerName, e.Code)
	}
	nameSet := func(set *format.CodeSet) {
		for _, code := range set.List() {
			if e.OnlyNames == nil {
				e.OnlyNames = map[uint32]string{}
			}
			e.OnlyNames[code] = names.Name(e.LedgerName, code)
		}
	}
	if g := e.More().Grant; g != nil {
		nameSet(&g.Only)
	}
	if t := e.More().Terms; t != nil {
		nameSet(&t.Only)
	}
}
