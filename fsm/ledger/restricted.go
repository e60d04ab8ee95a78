package ledger

import . "github.com/ballastdb/ballast/fsm/format"

// A grant with codes is *restricted credit*. It pays only for charges with one of these codes. It
// pays no debt, and can be spent while the account owes.
//
// The posted balance includes it, and the available balance does not. So floors, thresholds and
// top-ups see the account as if it had none: see general.

// restricted is how much of an account's posted balance is restricted credit.
type restricted struct{ left, held int64 }

func (r *restricted) add(g *grant) {
	if g.restricted {
		r.left += g.left
		r.held += g.held
	}
}

// takeFrom takes the credit out of a copy of its account.
func (r restricted) takeFrom(a *account) {
	a.posted -= r.left + r.held
	a.held -= r.held
}

// restricted returns the account's restricted credit. An account with flagRestricted always has its
// wallet open.
func (t *accountDraft) restricted() (r restricted) {
	if t.flags&flagRestricted != 0 {
		for _, g := range t.wallet.grants {
			r.add(&g.grant)
		}
	}
	return r
}

// storedRestricted returns the restricted credit of the account at slot, as its records have it.
func (s *State) storedRestricted(slot uint32, a *account) (r restricted) {
	if a.flags&flagRestricted != 0 {
		for _, at := range s.wallets.listsOf(slot).active {
			r.add(new(s.grants.at(at)))
		}
	}
	return r
}

// general returns the account without its restricted credit.
func (t *accountDraft) general() *account {
	if t.flags&flagRestricted == 0 {
		return &t.account
	}
	a := &t.wallet.general
	*a = t.account
	t.restricted().takeFrom(a)
	return a
}

// storedGeneral does the same as general for the account as it was before the unit.
func (s *State) storedGeneral(slot uint32) account {
	a := s.storedAccount(slot)
	s.storedRestricted(slot, &a).takeFrom(&a)
	return a
}

// available and watched hide the account's methods, which know no grants.
func (t *accountDraft) available() int64 { return t.general().available() }

func (t *accountDraft) watched(ignoresHolds uint32) int64 { return t.general().watched(ignoresHolds) }

// paysFor reports whether the grant may pay for a charge with this code. Anything but a charge has
// the code 0.
func (g *grantDraft) paysFor(code uint32) bool { return g.only.Covers(code) }

// withRestricted adds to an account's funds its restricted credit for a code.
func (t *accountDraft) withRestricted(funds int64, code uint32) int64 {
	if t.flags&flagRestricted == 0 {
		return funds
	}
	credit := int64(0)
	for _, g := range t.wallet.grants {
		if g.restricted && g.paysFor(code) {
			credit += g.left
		}
	}
	return addRestricted(funds, credit)
}

// addRestricted adds restricted credit to funds, which are negative if the account owes.
func addRestricted(funds, credit int64) int64 {
	if credit == 0 {
		return funds
	}
	return saturatingAdd(max(0, funds), credit)
}

// noteRestricted records in an entry what one of its accounts has left in restricted credit. Every
// change of a grant is in an entry, so the change since the last call is this entry's.
func (e *entryDraft) noteRestricted(t *accountDraft) {
	if t.flags&flagRestricted == 0 {
		return
	}
	d, left := t.wallet, t.restricted().left
	if left == 0 && d.toldRestricted == 0 {
		return
	}
	side := &e.extend().CreditRestricted
	if t.slot != e.CreditSlot {
		side = &e.Extension.DebitRestricted
	}
	*side = Restricted{After: left, Change: side.Change + left - d.toldRestricted}
	d.toldRestricted = left
}
