package ledger

import (
	"cmp"
	"slices"

	. "github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/page"
)

// reversalTable is the table of reversals. It keeps one record for each reversed entry forever, so
// that an entry is never refunded beyond its amount. Layout of a record: index 8 | reversed entry 8
// | its newest reversal 8 | sum of its reversals 8.
type reversalTable struct {
	table *page.Table
	byOf  *page.Index // by the reversed entry
}

func (b *reversalTable) forgetDerived() { b.byOf = page.NewIndex() }

type reversal struct {
	of, by uint64 // sequence numbers
	amount int64
}

func keyOfEntry(sequence uint64) (b [8]byte) {
	le.PutUint64(b[:], sequence)
	return b
}

// find returns the slot of an entry's record, and its content.
func (b *reversalTable) find(sequence uint64) (r reversal, slot uint64, ok bool) {
	key := keyOfEntry(sequence)
	slot, ok = b.byOf.Find(b.byOf.Hash(key[:]), func(locator uint64) bool {
		return le.Uint64(b.table.Get(locator)[8:]) == sequence
	})
	if !ok {
		return reversal{}, 0, false
	}
	rec := b.table.Get(slot)
	return reversal{le.Uint64(rec[8:]), le.Uint64(rec[16:]), i64(rec[24:])}, slot, true
}

// reversed returns how much of an entry was reversed so far, this unit included.
func (u *unit) reversed(sequence uint64) int64 {
	for _, r := range slices.Backward(u.reversals) {
		if r.of == sequence {
			return r.amount
		}
	}
	r, _, _ := u.state.reversals.find(sequence)
	return r.amount
}

// Reversal returns the newest entry that reversed an entry, and the sum of its reversals. Both are
// 0 if it was not reversed.
func (s *State) Reversal(sequence uint64) (by uint64, amount int64) {
	r, _, _ := s.reversals.find(sequence)
	return r.by, r.amount
}

func (u *unit) evaluateReverse(r *request) {
	op, before := r.op, u.reversed(r.op.Entry)
	if code := u.checkOriginal(op, before); code != CodeNone {
		r.refuse(code, SideNone)
		return
	}
	payer := u.open(op.Original.Credit)
	mv := movement{from: u.levelsOf(payer), to: u.open(op.Original.Debit), side: SideDebit}
	if payer.flags&flagSystem != 0 {
		mv.side = SideCredit
	}
	r.sides = [3]*accountDraft{SideNone: mv.subject(), SideDebit: payer, SideCredit: mv.to}
	switch {
	case op.GetSource().WriteOff:
		u.undoWriteOff(r, payer, before)
		return
	case !u.checkMovement(r, mv):
		return
	}
	writeOffs := u.writeOffsAfter(mv.to, op.Entry)
	credit := u.creditAgainst(writeOffs, mv.to)
	if op.Original.Kind == EntryChargeback {
		u.undoChargeback(r, mv)
	} else {
		u.undoEntry(r, mv, before)
	}
	if len(writeOffs) > 0 && r.res.Code == CodeApplied {
		u.collectCredit(mv.to, writeOffs, u.creditAgainst(writeOffs, mv.to)-credit, op.EventTime)
	}
}

// undoEntry reverses a movement, or a part of it. before is the sum of its earlier reversals.
func (u *unit) undoEntry(r *request, mv movement, before int64) {
	op, payer := r.op, mv.from.spender()
	rest := op.Original.Amount - before - u.chargedBack(payer, op.Entry).money
	if rest == 0 {
		r.refuse(CodeAlreadyReversed, SideNone)
		return
	}
	amount := cmp.Or(op.Amount, rest)
	if amount > rest {
		r.refuseAmount(CodeExceedsEntry, SideNone, amount, rest)
		return
	}
	cash, _ := u.cashBefore(mv.to, 0)
	e := u.move(r, EntryReversal, mv, amount)
	if e == nil {
		return
	}
	f := newRefund(e, before)
	if op.Original.Kind == EntryPayout { // no grant paid it, and no cap counted it
		e.extend().OfPayout = true
	} else if code := u.sendBack(&f, mv); code != CodeApplied {
		r.takeBack(code, SideCredit)
		return
	}
	u.noteUnpaid(mv.to)
	u.collectReversed(e, mv, cash, f.unpaid)
	u.acceptReversal(r, e, before)
}

// acceptReversal counts a reversal's entry. before is the sum of the earlier ones.
func (u *unit) acceptReversal(r *request, e *entryDraft, before int64) {
	u.reversals = append(u.reversals, reversal{of: r.op.Entry, by: e.sequence, amount: before + e.Amount})
	r.tellAmount(e.Amount)
}

// checkOriginal returns why the operation's entry cannot be reversed, or CodeNone. before is the
// sum of its reversals so far.
func (u *unit) checkOriginal(op *Operation, before int64) Code {
	s, of := u.state, &op.Original
	switch code := s.checkEntry(op.Entry, of); {
	case code != CodeNone:
		return code
	case !of.Kind.Reversible() || of.Debit == of.Credit || of.Amount <= 0 && of.Kind != EntryChargeback:
		return CodeNotReversible
	case before >= max(1, of.Amount), before > 0 && !op.GetTerms().InParts:
		return CodeAlreadyReversed
	case op.GetFacts().RefundTooLate:
		return CodeRefundTooLate
	case s.reversals.table.Len()+uint64(len(u.reversals)) >= maxReversals:
		return CodeLimitReached
	}
	return CodeNone
}

// checkEntry returns why an operation cannot use the entry that the leader has looked up, or
// CodeNone.
func (s *State) checkEntry(sequence uint64, of *Original) Code {
	switch {
	case sequence == 0:
		return CodeUnknownEntry
	case sequence <= s.meta.beginning.Sequence:
		return CodeEntryExpired
	case of.Kind == 0 || sequence > s.meta.sequence || uint64(max(of.Debit, of.Credit)) >= s.accounts.Len():
		return CodeUnknownEntry
	}
	return CodeNone
}

func (s *State) commitReversals(u *unit) {
	b := &s.reversals
	for _, r := range u.reversals {
		var rec []byte
		_, slot, exists := b.find(r.of)
		if exists {
			rec = b.table.Begin(slot)
		} else {
			slot, rec = b.table.Append(s.index)
			key := keyOfEntry(r.of)
			b.byOf.Insert(b.byOf.Hash(key[:]), slot)
		}
		le.PutUint64(rec[8:], r.of)
		le.PutUint64(rec[16:], r.by)
		putI64(rec[24:], r.amount)
		b.table.End(slot, s.index)
	}
}

func (s *State) rebuildReversals(pause *yielder) error {
	b := &s.reversals
	for slot := range b.table.Len() {
		if err := pause.next(); err != nil {
			return err
		}
		of := b.table.Get(slot)[8:16]
		if n := le.Uint64(of); n == 0 || n > s.meta.sequence {
			return stateError("reversal %d has an invalid reference to entry %d (the newest entry is %d)", slot, n, s.meta.sequence)
		}
		b.byOf.Insert(b.byOf.Hash(of), slot)
	}
	return nil
}
