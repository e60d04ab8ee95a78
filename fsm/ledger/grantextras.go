package ledger

import (
	"bytes"

	. "github.com/ballastdb/ballast/fsm/format"
)

// grantExtras are the terms of a grant that its own record has no room for. They never change. Only
// a grant that has any has a record of them: docs/internals/state.md has the table.
type grantExtras struct {
	only CodeSet
	// starts is the instant for which the grant was scheduled, and warn how long before its end an
	// entry warns of that.
	starts, warn int64
	// allowance is the name of the allowance that made it.
	allowance allowanceName
}

func (x *grantExtras) shown() GrantExtras {
	return GrantExtras{Only: x.only, Starts: x.starts, Warn: x.warn, Allowance: x.allowance.String()}
}

// allowanceName is padded with zeros.
type allowanceName [MaxAllowanceName]byte

func nameOfAllowance(text string) (n allowanceName) {
	copy(n[:], text)
	return n
}

func (n allowanceName) String() string { return string(bytes.TrimRight(n[:], "\x00")) }

// Places in the record of a grant's extras.
const (
	offExtrasGrant     = 8 // slot + 1; 0: the record is free
	offExtrasStarts    = 16
	offExtrasWarn      = 24
	offExtrasAllowance = 32
	offExtrasOnly      = offExtrasAllowance + MaxAllowanceName
)

func (x *grantExtras) decode(rec []byte) {
	x.starts = i64(rec[offExtrasStarts:])
	x.warn = i64(rec[offExtrasWarn:])
	x.allowance = allowanceName(rec[offExtrasAllowance:])
	x.only = CodeSetAt(rec[offExtrasOnly:])
}

func (x *grantExtras) encode(rec []byte) {
	putI64(rec[offExtrasStarts:], x.starts)
	putI64(rec[offExtrasWarn:], x.warn)
	copy(rec[offExtrasAllowance:], x.allowance[:])
	x.only.Put(rec[offExtrasOnly:])
}

// grantSideTable is a table in which some grants have a record, which is freed with its grant.
type grantSideTable struct {
	slotTable
	ofGrant []uint32 // by the grant's slot: the record's slot + 1. It may be shorter
}

func (t *grantSideTable) forgetDerived() {
	t.slotTable.forgetDerived()
	t.ofGrant = nil
}

// slotOfGrant returns the slot of the record of the grant at a slot.
func (t *grantSideTable) slotOfGrant(grant uint32) (slot uint32, ok bool) {
	if int(grant) >= len(t.ofGrant) || t.ofGrant[grant] == 0 {
		return 0, false
	}
	return t.ofGrant[grant] - 1, true
}

func (t *grantSideTable) link(grant, slot uint32) {
	if missing := int(grant) + 1 - len(t.ofGrant); missing > 0 {
		t.ofGrant = append(t.ofGrant, make([]uint32, missing)...)
	}
	t.ofGrant[grant] = slot + 1
}

// forgetGrant frees the record of the grant at a slot, if it has one.
func (t *grantSideTable) forgetGrant(grant uint32, index uint64) {
	if slot, ok := t.slotOfGrant(grant); ok {
		t.release(slot, index)
		t.ofGrant[grant] = 0
	}
}

// readExtras sets x to the extras of the grant at a slot, if it has any.
func (s *State) readExtras(grant uint32, x *grantExtras) {
	if slot, ok := s.extras.slotOfGrant(grant); ok {
		x.decode(s.extras.table.Get(uint64(slot)))
	}
}

// commitExtras stores the extras of a new grant, which must have its slot.
func (s *State) commitExtras(g *grantDraft) {
	if g.grantExtras == (grantExtras{}) {
		return
	}
	slot, rec := s.extras.next(s.index)
	le.PutUint32(rec[offExtrasGrant:], g.slot+1)
	g.grantExtras.encode(rec)
	s.extras.table.End(uint64(slot), s.index)
	s.extras.link(g.slot, slot)
}

func (s *State) rebuildExtras(pause *yielder) error {
	t := &s.extras
	for slot := range uint32(t.table.Len()) {
		if err := pause.next(); err != nil {
			return err
		}
		grant := le.Uint32(t.table.Get(uint64(slot))[offExtrasGrant:])
		switch _, twice := t.slotOfGrant(grant - 1); {
		case grant == 0:
			t.free.push(heapItem{int64(slot), slot})
		case twice || uint64(grant) > s.grants.table.Len():
			return stateError("the extras %d are of grant %d, there are %d, and each has one record at most", slot, grant-1, s.grants.table.Len())
		default:
			t.link(grant-1, slot)
		}
	}
	return nil
}
