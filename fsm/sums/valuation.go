package sums

import (
	"bytes"
	"math/bits"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/opid"
)

// This file says what an entry is worth for one customer's account, from that entry alone. It names
// every line but LineEarned, which is what they leave unexplained: see addToPeriod.

// side is what an entry means for one of its accounts.
type side struct {
	// toPlain, disputed and unpaid are what it added to the plain balance, to the debt from
	// chargebacks, and to the debt beyond the overdraft.
	toPlain, disputed, unpaid int64
	// values has one element for each currency, the ledger's asset first.
	values []value
	checked
}

// value is what an entry means in one currency.
type value struct {
	currency string
	change   Position
	lines    [lines]int64
}

func (s *side) in(currency string) *value {
	for i := range s.values {
		if s.values[i].currency == currency {
			return &s.values[i]
		}
	}
	s.values = append(s.values, value{currency: currency})
	return &s.values[len(s.values)-1]
}

// setChanges sets what an entry changes for the account at slot, without any lines.
func (s *side) setChanges(e *format.Entry, slot uint32) {
	*s = side{toPlain: e.ChangeOf(slot), values: append(s.values[:0], value{})}
	if x := e.Extension; x != nil {
		ours := sideOfAccount(e, slot)
		if (ours == debitSide) == x.DebitsDebtor(e.Kind) {
			s.disputed, s.unpaid = x.Disputed, x.Unpaid
		}
		if ours == sideOfParts(e) {
			s.valueParts(e)
		}
		if x.Grant != nil && ours == sideOfGrant(e) {
			s.valueGrant(e)
		}
	}
}

// entrySide names one of the two accounts of an entry.
type entrySide uint8

const (
	debitSide entrySide = iota
	creditSide
)

// sideOfAccount returns the side of the account at slot.
func sideOfAccount(e *format.Entry, slot uint32) entrySide {
	if e.HasDebit && e.DebitSlot == slot {
		return debitSide
	}
	return creditSide
}

// sideOfParts returns the side of the account that owns an entry's parts.
func sideOfParts(e *format.Entry) entrySide {
	if e.HasDebit && e.Kind != format.EntryReversal {
		return debitSide
	}
	return creditSide
}

// sideOfGrant returns the side of the account that owns the grant that an entry is about.
func sideOfGrant(e *format.Entry) entrySide {
	if fills(e) {
		return creditSide
	}
	return debitSide
}

// explain sets what an entry means for the account at slot. The changes in position are only those
// of its grants.
func (s *side) explain(e *format.Entry, slot uint32, roles roles) {
	pays := e.HasDebit && e.DebitSlot == slot
	s.setChanges(e, slot)
	if x := e.More(); !pays && x.OtherDebt > 0 && x.Grant != nil && fills(e) && !e.AddsToGrant() {
		s.nameOtherDebt(e)
	}
	other := e.DebitSlot
	if pays {
		other = e.CreditSlot
	}
	switch {
	case e.Kind == format.EntryGrantCarried: // before cluster version 4, paid credit could turn free
		s.explainGrants(LineBreakage, -1)
	case e.Kind == format.EntryGrantScheduled:
		s.explainGrants(lineOfPrice(e), 1)
	case e.More().OtherDebt < 0: // this undoes what nameOtherDebt has added
		s.explainGrants(LineAdded, 1)
		s.in("").lines[LineAdded] += e.Extension.OtherDebt
	case !e.HasDebit, e.Kind == format.EntryGrantStarted:
	case e.More().WriteOff:
		s.in("").lines[LineBadDebt] = signed(e.Extension.BadDebt, !pays)
	case e.More().OpeningBalance && e.More().Grant == nil: // all that it changes, so nothing is earned
		s.explainGrants(LineOpeningBalances, 1)
		s.in("").lines[LineOpeningBalances] += s.toPlain
	case e.More().Chargeback != nil:
		s.nameChargeback(e, pays, roles[other])
	case roles[other] == customer:
		s.nameTransfer(e, pays)
	case roles[other] == expired:
		s.explainGrants(LineBreakage, -1)
	case roles[other] == credits:
		s.namePayment(e, pays)
	}
}

// valueParts counts the grants that paid in an entry, or got money back.
func (s *side) valueParts(e *format.Entry) {
	for i := range e.Extension.Parts {
		switch p := &e.Extension.Parts[i]; {
		case p.Released:
			s.changeGrant(0, p.Free, &p.Value)
		case e.Kind == format.EntryReversal:
			s.changeGrant(p.Amount, p.Free, &p.Value)
		default:
			s.changeGrant(-p.Amount, p.Free, &p.Value)
		}
	}
}

// fills reports whether an entry makes, starts or adds to the grant that it is about.
func fills(e *format.Entry) bool {
	return e.Extension.Grant.First == e.Sequence || e.Kind == format.EntryGrantStarted || e.AddsToGrant()
}

// valueGrant counts the grant that an entry filled, or that it took credit from.
func (s *side) valueGrant(e *format.Entry) {
	g := e.Extension.Grant
	if e.AddsToGrant() || !fills(e) {
		s.changeGrant(signed(e.Amount, fills(e)), g.Free, &g.Value)
		return
	}
	s.changeGrant(g.Left, g.Free, &g.Value)
}

// nameOtherDebt names what a new grant has paid of debt that no charge made. That is not earned.
// An opening balance gets the lines that it would have if that debt had been brought after it.
func (s *side) nameOtherDebt(e *format.Entry) {
	g, other := e.Extension.Grant, e.Extension.OtherDebt
	spentValue := -worth(g.Left, g.Free, &g.Value)
	if e.Kind != format.EntryGrantStarted { // which had its value before
		spentValue += priceOf(e)
	}
	line := LineAdded
	if e.Extension.WhollyOpening {
		line = LineOpeningBalances
	}
	s.in("").lines[line] += other
	s.in(g.Value.Currency).lines[line] -= share(spentValue, other, e.Amount-g.Left)
}

// changeGrant counts credit that a grant of the account gained.
func (s *side) changeGrant(credit int64, free bool, v *format.Value) {
	s.toPlain -= credit
	s.add(&s.in(v.Currency).change.Deferred, worth(credit, free, v))
}

// worth returns the value that a grant gained with some credit.
func worth(credit int64, free bool, v *format.Value) int64 {
	switch {
	case v.Priced:
		return v.Change
	case free:
		return 0
	}
	return credit
}

// priceOf returns what the customer paid for the credit of an entry that fills a grant.
func priceOf(e *format.Entry) int64 {
	g := e.Extension.Grant
	switch {
	case g.Value.Priced:
		return g.Price
	case g.Free:
		return 0
	case e.AddsToGrant():
		return e.Amount
	}
	return g.Amount
}

// lineOfPrice returns the line that has the price of an entry's new grant.
func lineOfPrice(e *format.Entry) Line {
	if e.More().OpeningBalance {
		return LineOpeningBalances
	}
	return LineSold
}

// share returns whole × part / of, rounded down. None is below 0, and part is at most of.
func share(whole, part, of int64) int64 {
	hi, lo := bits.Mul64(uint64(whole), uint64(part))
	n, _ := bits.Div64(hi, lo, uint64(of))
	return int64(n)
}

// explainGrants puts the value that the grants gained under a line, with a sign.
func (s *side) explainGrants(line Line, sign int64) {
	for i := range s.values {
		s.values[i].lines[line] += sign * s.values[i].change.Deferred
	}
}

// namePayment names the lines of an entry between a customer and the ledger's account of credits.
func (s *side) namePayment(e *format.Entry, pays bool) {
	switch x := e.More(); {
	case e.Kind == format.EntryPayout:
		s.in("").lines[LinePaidOut] = e.Amount
	case x.OfPayout:
		s.in("").lines[LinePaidOut] = -e.Amount
	case x.Grant != nil && isAboutExpiry(e) && pays:
		s.explainGrants(LineBreakage, -1)
	case x.Grant != nil && isAboutExpiry(e):
		s.in(x.Grant.Value.Currency).lines[LineBreakage] = -priceOf(e)
	case pays && x.Grant != nil && x.Grant.HasReturned:
		s.in(x.Grant.Value.Currency).lines[LineRevoked] = x.Grant.Returned
		s.in(x.Grant.Value.Currency).lines[LineBreakage] = x.Grant.Forfeited
	case pays && x.Grant != nil:
		s.explainGrants(LineRevoked, -1)
	case pays:
		s.in("").lines[LineRevoked] = e.Amount
	case x.Grant != nil:
		s.in(x.Grant.Value.Currency).lines[lineOfPrice(e)] += priceOf(e)
	default:
		s.in("").lines[LineSold] = e.Amount
	}
}

// isAboutExpiry reports whether an entry about a grant brings expired credit back after a restore,
// or takes the place of an expiry. No money comes in or goes back for that.
func isAboutExpiry(e *format.Entry) bool {
	return bytes.HasPrefix(e.Extension.Grant.ID, []byte(opid.StandIn)) || bytes.HasPrefix(e.OperationID, []byte(opid.Expiry))
}

// nameTransfer names the lines of an entry between two customers. It moves face value. So what a
// grant pays of it gains the difference to that first, and loses it again in a reversal.
func (s *side) nameTransfer(e *format.Entry, pays bool) {
	ours := creditSide
	if pays {
		ours = debitSide
		s.in("").lines[LineTransferredOut] = e.Amount
	} else {
		s.in("").lines[LineTransferredIn] = e.Amount
	}
	if len(e.More().Parts) > 0 && ours == sideOfParts(e) {
		s.explainGrants(LineAdded, 1)
		s.in("").lines[LineAdded] += s.toPlain - signed(e.Amount, !pays)
	}
}

// nameChargeback names the lines of a chargeback or of its reversal. If the credit goes back to the
// account that paid for a top-up, that much is a transfer.
func (s *side) nameChargeback(e *format.Entry, pays bool, other role) {
	if other == customer && pays {
		s.in("").lines[LineTransferredOut] = e.Amount
	} else if other == customer {
		s.in("").lines[LineTransferredIn] = e.Amount
	}
	if pays != (e.Kind == format.EntryChargeback) { // this is that other account
		return
	}
	b := e.Extension.Chargeback
	s.in(b.Currency).lines[LineChargedBack] = signed(b.Amount, pays)
	s.in(b.Currency).lines[LineBreakage] = signed(b.Breakage, !pays)
	if other == customer {
		s.in("").lines[LineChargedBack] -= signed(e.Amount, pays)
	}
}

// signed returns an amount, or its negative.
func signed(amount int64, positive bool) int64 {
	if positive {
		return amount
	}
	return -amount
}
