package sums

import (
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
)

// Column is a kind of movement, as seen from one account. The numbers are in summary files.
type Column uint8

// The columns of a report. Those before TransferredOut raise the balance, and the others lower it.
// Callers see PaidOut and ChargedBack as parts of what was revoked. A reversal lowers these two.
// OpeningBalances is a net amount that raises the balance. Callers see it as a part of
// TransferredIn. Uncharged changes no balance. WrittenOff raises the balance, and a reversal lowers
// that column.
const (
	PaidIn Column = iota
	Granted
	TransferredIn
	Refunded
	TransferredOut
	Used
	Expired
	Revoked
	PaidOut
	ChargedBack
	OpeningBalances
	Uncharged
	noColumn // of a record whose entry has no posting
	WrittenOff
	columns
)

// change returns what an amount in this column adds to the balance.
func (c Column) change(amount int64) int64 {
	switch {
	case c == Uncharged:
		return 0
	case c < TransferredOut || c == OpeningBalances || c == WrittenOff:
		return amount
	}
	return -amount
}

// posting is what an entry means for one account.
type posting struct {
	booked, event int64 // Unix nanoseconds; event is 0 if the caller gave none
	// free is the part of amount that is free credit. It exceeds amount only if paid credit turns
	// into free credit, or the reverse.
	amount, free int64
	code         uint32
	child        uint32 // slot of the account's child that spent it; 0, a system account's slot: none
	spender      uint32 // slot of that child, or of the account below it that was charged
	column       Column
	unknownCode  bool
}

// uncharged returns the posting for what the same charge could not book.
func (p posting) uncharged(amount int64) posting {
	return posting{booked: p.booked, event: p.event, amount: amount, code: p.code, child: p.child, spender: p.spender, column: Uncharged}
}

// role says what an account is for.
type role uint8

const (
	customer role = iota
	credits
	debits
	expired
	standby
)

// roles has the roles of system accounts by their slots.
type roles map[uint32]role

func (r roles) add(s *ledger.State, l *ledger.LedgerInfo) {
	r[l.CreditsSlot], r[l.DebitsSlot] = credits, debits
	if slot, ok := s.ExpiredSlot(l.Name); ok {
		r[slot] = expired
	}
	if slot, ok := s.StandbySlot(l.Name); ok {
		r[slot] = standby
	}
}

// The account on the other side decides a customer's column. So a reversal needs no rule of its
// own: that of a debit is a refund, that of a credit is revoked, and that of a transfer goes back.
var (
	columnFrom = [...]Column{customer: TransferredIn, credits: PaidIn, debits: Refunded, expired: TransferredIn}
	columnTo   = [...]Column{customer: TransferredOut, credits: Revoked, debits: Used, expired: Expired}
)

// counts reports whether an entry matters to any report. The end of a hold can change the unpaid
// debt, although it has no posting.
func counts(e *format.Entry) bool { return mayHavePostings(e) || e.More().Unpaid != 0 }

func mayHavePostings(e *format.Entry) bool {
	x := e.More()
	return e.Amount != 0 || e.Kind == format.EntryGrantCarried || e.Kind == format.EntryDebtPaid || x.Chargeback != nil || x.Uncharged != 0 ||
		x.Grant != nil && (x.Grant.Value.Change != 0 || x.Grant.HasReturned || e.Kind == format.EntryAllowanceGranted)
}

// appendPostings appends what an entry means for the account at slot, which is one of its accounts.
// Together, the postings change the balance and the free credit exactly as the entry did.
func (r roles) appendPostings(list []posting, e *format.Entry, slot uint32, code entryCode) []posting {
	if !mayHavePostings(e) {
		return list
	}
	x := e.More()
	p := posting{booked: e.EffectiveTime(), event: e.EventTime, amount: e.Amount}
	uncoded, owner, depth := p, slot, len(x.Levels)
	p.code, p.unknownCode = code.number, code.unknown
	for i, level := range x.Levels {
		if level.Slot == slot {
			owner, depth = x.Payer, i
		}
	}
	if depth > 0 && owner == x.Payer {
		p.child, p.spender = x.Levels[depth-1].Slot, x.Levels[0].Slot
	}
	pays := e.HasDebit && e.DebitSlot == owner
	switch {
	case r[slot] != customer:
		p.column = transfer(!pays)
		return append(list, p)
	case x.WriteOff:
		p.column, p.amount = WrittenOff, signed(e.Amount, !pays)
	case x.OpeningBalance && pays:
		p.column = OpeningBalances
		p.amount = -e.Amount
		p.free = -freePaid(e)
	case x.OpeningBalance:
		p.column, p.free = OpeningBalances, freeReceived(e)
	case pays && e.Kind == format.EntryPayout:
		p.column = PaidOut
	case pays && e.Kind == format.EntryChargeback && r[e.CreditSlot] == credits:
		p.column = ChargedBack
	case pays:
		p.column, p.free = columnTo[r[e.CreditSlot]], freePaid(e)
	case x.OfPayout:
		p.column, p.amount = PaidOut, -e.Amount
	case x.Chargeback != nil && e.Kind == format.EntryReversal:
		list = appendFree(list, uncoded, Refunded, freeParts(e)) // free grants had paid its debt
		if p.column = TransferredIn; r[e.DebitSlot] == credits {
			p.column, p.amount = ChargedBack, -e.Amount
		}
	case e.Kind == format.EntryDebtPaid && freeParts(e) < 0: // the rest of a refund to many grants
		p.column, p.free = Refunded, -freeParts(e)
	case e.Kind == format.EntryDebtPaid: // usage counts as whatever finally paid it
		p.column, p.free = Used, freeParts(e)
	case isGranting(e.Kind):
		p.column, p.free = Granted, freeReceived(e)
	default:
		p.column, p.free = columnFrom[r[e.DebitSlot]], freeReceived(e)
	}
	if p.amount != 0 || p.free != 0 {
		list = append(list, p)
	}
	if x.Uncharged != 0 {
		list = append(list, p.uncharged(x.Uncharged))
	}
	if owner != slot { // an account with a parent has no balance, so the money passes through it
		p.column, p.child, p.spender, p.unknownCode = transfer(pays), 0, 0, false
		return append(list, p)
	}
	if g := x.Grant; !pays && g != nil && g.Free {
		// A new free grant may have paid for earlier usage, or for money that has left the account.
		list = appendFree(list, uncoded, Used, max(0, e.Amount-g.Left)-x.OtherDebt)
		if x.WhollyOpening {
			return appendFree(list, uncoded, OpeningBalances, -x.OtherDebt)
		}
		list = appendFree(list, uncoded, TransferredOut, x.OtherDebt)
	}
	return list
}

// appendFree appends a posting without an amount, which counts some of a column as free credit.
func appendFree(list []posting, p posting, column Column, free int64) []posting {
	if free == 0 {
		return list
	}
	p.column = column
	p.amount = 0
	p.free = free
	return append(list, p)
}

func transfer(in bool) Column {
	if in {
		return TransferredIn
	}
	return TransferredOut
}

// isGranting reports whether entries of a kind count as granted. A top-up is paid in, even if it
// buys a grant.
func isGranting(k format.EntryKind) bool {
	return k == format.EntryGrantCreated || k == format.EntryGrantStarted || k == format.EntryAllowanceGranted || k == format.EntryGrantCarried
}

// freePaid returns how much free credit the debited account gave.
func freePaid(e *format.Entry) int64 {
	switch e.Kind {
	case format.EntryReversal: // its parts are the credited account's
		return 0
	case format.EntryGrantExpired, format.EntryGrantRevoked:
		return ifFree(e.More().Grant, e.Amount)
	}
	return freeParts(e)
}

// freeReceived returns how much free credit the credited account got.
func freeReceived(e *format.Entry) int64 {
	switch g := e.More().Grant; e.Kind {
	case format.EntryReversal:
		return freeParts(e)
	case format.EntryGrantCarried: // before cluster version 4, a rollover is free if any of its parts was
		return ifFree(g, g.Amount) - freeParts(e)
	default:
		return ifFree(g, e.Amount)
	}
}

func ifFree(g *format.GrantChange, amount int64) int64 {
	if g != nil && g.Free {
		return amount
	}
	return 0
}

func freeParts(e *format.Entry) (free int64) {
	for _, p := range e.More().Parts {
		if p.Free && !p.Released {
			free += p.Amount
		}
	}
	return free
}

// appendSlots appends the slots of all accounts whose statement has the entry.
func appendSlots(slots []uint32, e *format.Entry) []uint32 {
	if e.HasDebit {
		slots = append(slots, e.DebitSlot)
	}
	if e.HasCredit {
		slots = append(slots, e.CreditSlot)
	}
	for _, level := range e.More().Levels {
		slots = append(slots, level.Slot)
	}
	return slots
}
