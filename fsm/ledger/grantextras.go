package ledger

import (
	"bytes"

	. "github.com/ballastdb/ballast/fsm/format"
)

// grantExtras are the terms of a grant that its own record has no room for. They never change. Only
// a grant that has any has a record of them: fsm/ledger/README.md has the table.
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
	le.PutUint32(rec[offSideGrant:], g.slot+1)
	g.grantExtras.encode(rec)
	s.extras.table.End(uint64(slot), s.index)
	s.extras.link(g.slot, slot)
}
