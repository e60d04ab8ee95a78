package ledger

import (
	"slices"

	"github.com/ballastdb/ballast/fsm/format"
)

// A ledger is on standby while another system has the money, and the ledger only has a copy of the
// balances. The freeze of the system account @LEDGER/standby says so. One operation therefore hands
// over all accounts, from the next unit on.
//
//	@LEDGER/standby       copies    other movements   top-ups and alerts
//	frozen, credits too   pass      refused           none
//	frozen                pass      pass              none
//	thawed                refused   pass              as usual

// offLedgerStandby is the place in a ledger's record of its standby account's slot; 0: none.
const offLedgerStandby = 72

// standbySlot returns the slot of a ledger's standby account, or 0.
func (s *State) standbySlot(ledger uint32) uint32 {
	if uint64(ledger) >= s.ledgers.Len() { // the unit creates it
		return 0
	}
	return le.Uint32(s.ledgers.Get(uint64(ledger))[offLedgerStandby:])
}

// StandbySlot returns the slot of a ledger's standby account, or false if it has none.
func (s *State) StandbySlot(ledger string) (uint32, bool) {
	at, exists := s.ledgerSlots[ledger]
	slot := s.standbySlot(at)
	return slot, exists && slot != 0
}

// commitStandby records a new standby account in its ledger.
func (s *State) commitStandby(t *accountDraft) {
	le.PutUint32(s.ledgers.Begin(uint64(t.ledger))[offLedgerStandby:], t.slot)
	s.ledgers.End(uint64(t.ledger), s.index)
	s.anyStandby = true
}

// onStandby reports whether an account's ledger opens no top-ups and sends no alerts.
func (s *State) onStandby(t *accountDraft) bool {
	slot := s.standbySlot(t.ledger)
	return slot != 0 && s.storedAccount(slot).flags&flagFrozen != 0
}

// standbyRefuses reports whether an operation must not move money in a ledger.
func (s *State) standbyRefuses(op *format.Operation, ledger uint32) bool {
	slot := s.standbySlot(ledger)
	if slot == 0 {
		return false
	}
	flags := s.storedAccount(slot).flags
	if op.IsCopy() {
		return flags&flagFrozen == 0
	}
	return flags&flagFrozenCredits != 0
}

// checkStandby takes back an accepted operation if its entries move or hold money that they must
// not. A hold can still end, and a card that was charged is still credited.
func (u *unit) checkStandby(r *request, entries []*entryDraft) {
	if r.res.Code != format.CodeApplied || r.reported == nil || !u.state.standbyRefuses(r.op, r.reported.ledger) {
		return
	}
	switch r.op.Kind {
	case format.KindVoid, format.KindExtend, format.KindLeaseTopUp, format.KindSettleTopUp:
		return
	}
	hasCost := r.op.Kind == format.KindCharge && r.op.Amount > 0
	if hasCost || r.op.Kind == format.KindHold || slices.ContainsFunc(entries, func(e *entryDraft) bool { return e.Amount != 0 }) {
		r.takeBack(format.CodeAccountFrozen, format.SideNone)
		r.sides[format.SideNone] = u.open(u.state.standbySlot(r.reported.ledger))
	}
}
