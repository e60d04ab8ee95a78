// Package model says what each kind of operation must answer and book. It is a second, plain
// implementation of the rules in proto/ballast/v1, and shares no code with the store.
//
// It covers what the load asks for: one ledger, amounts far from the limits of int64, one rolling
// cap whose window outlasts a run, caps by the day in UTC (caps.go), allowances of a fixed length,
// top-ups of a fixed amount, chargebacks of the grants that payments.go describes, and write-offs
// of their debt. It does not decide when a top-up is opened or cancelled, or when a low balance or
// a cap's alert or refusal is reported. It learns these from their entries: see Books.Follow.
package model

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Books is the state of some accounts at one log time.
type Books struct {
	now int64
	// serial orders caps, grants and spending by when they happened.
	serial   int
	ledgers  map[string]*int64 // with their debt limits; nil: none
	accounts map[string]*account
	grants   []grant   // oldest first
	debts    []debt    // oldest first
	disputes []dispute // oldest first
	claims   []claim   // oldest first
	bills    []bill
	holds    map[string]hold
	topUps   map[string]topUp
	// movements has the entries that can be reversed, by sequence. They never change, so clones
	// share the map.
	movements map[uint64]movement
	refunded  map[uint64]int64
	// charges has the entries of each operation, newest first. Clones share it too.
	charges map[string][]uint64
	// chargedAhead has the holds that were charged without having been made.
	chargedAhead []string
	// Postings is what was booked since the books were made or cloned.
	Postings Postings
}

// New returns books with one ledger and no accounts.
func New(ledger string) *Books {
	return &Books{
		ledgers: map[string]*int64{ledger: nil}, accounts: map[string]*account{}, holds: map[string]hold{}, topUps: map[string]topUp{},
		movements: map[uint64]movement{}, refunded: map[uint64]int64{}, charges: map[string][]uint64{}, Postings: Postings{},
	}
}

// At returns a copy of the books at a later log time. All that fell due by then is done.
func (b *Books) At(now int64) *Books {
	c := b.clone()
	c.passTime(now, anyHold)
	for _, a := range c.accounts {
		c.expireHolds(a, c.now)
		c.expireGrants(a.id, c.now)
	}
	return c
}

// AsRead returns the ways in which a read at a later log time may show the books, if no entry has
// been written since. Grants have ended and allowances renewed, but a hold counts until its entry.
// One that expired by such an instant is no longer held, but still counts against caps.
//
// A grant that has ended or has too much credit waits for its own holds. The store may also notice
// the account's other holds on that occasion, so both views are right.
func (b *Books) AsRead(now int64) []*Books { return b.AsReadLater(now, now) }

// AsReadLater is AsRead for a read that was made some time after log time. Caps need no entry to
// start a new window, so the read shows them as they are at that time.
func (b *Books) AsReadLater(now, readAt int64) (views []*Books) {
	capped := b.clone()
	capped.startWindows(max(b.now, now, readAt))
	for _, awaits := range []holdFilter{anyHold, hold.pinsGrant} {
		c := b.clone()
		c.passTime(now, awaits)
		for id, a := range c.accounts {
			a.caps = capped.accounts[id].caps
		}
		views = append(views, c)
	}
	return views
}

func (b *Books) clone() *Books {
	c := *b
	c.ledgers, c.holds, c.topUps, c.refunded = maps.Clone(b.ledgers), maps.Clone(b.holds), maps.Clone(b.topUps), maps.Clone(b.refunded)
	c.grants, c.accounts, c.Postings = slices.Clone(b.grants), map[string]*account{}, Postings{}
	c.debts, c.disputes = slices.Clone(b.debts), slices.Clone(b.disputes)
	c.bills, c.claims = slices.Clone(b.bills), slices.Clone(b.claims)
	for id, a := range b.accounts {
		c.accounts[id] = new(*a)
	}
	return &c
}

// Now returns the log time of the books.
func (b *Books) Now() int64 { return b.now }

// Answer is the outcome of one operation.
type Answer struct {
	Code ballastv1.ResultCode
	// Account is the one that Available belongs to, if the operation took effect.
	Account string
	// Amount is what moved, or was held or released. Posted is the balance of the account that
	// pays, or else of the only one. PayeePosted is that of a transfer's other account.
	Amount, Posted, PayeePosted int64
	// Available is what the account can spend afterwards. In a refusal it is what there was room
	// for.
	Available int64
	// Uncharged is the part of a charge's cost that is not in Amount.
	Uncharged int64
	// Idle marks a charge of 0 without an open hold. It has an entry only in a group.
	Idle bool
}

const applied = ballastv1.ResultCode_RESULT_CODE_APPLIED

func refuse(code ballastv1.ResultCode) Answer { return Answer{Code: code} }

// Apply decides an operation. sequence is that of its entry, or 0 if it has none. After a refusal
// the books are half changed, and must be dropped.
func (b *Books) Apply(op *ballastv1.Operation, sequence uint64) Answer {
	answer := b.decide(op, sequence)
	if answer.Code == applied {
		b.settle()
		b.noteCharge(op, answer.Amount, sequence)
		if op.GetCaptureHold() != nil || op.GetCharge() != nil || op.GetVoidHold() != nil || op.GetSetAllowance() != nil {
			answer.Posted = b.root(answer.Account).posted
		}
		answer.Available = b.Available(answer.Account)
	}
	return answer
}

func (b *Books) settle() {
	for _, a := range b.accounts {
		b.payDebts(a)
		b.takeExcess(a)
	}
	b.expireGrants("", b.now) // what a hold or a refund gave back to a grant that has ended
}

// decide answers a kind that it does not know with RESULT_CODE_UNSPECIFIED, which no answer of the
// store has.
func (b *Books) decide(op *ballastv1.Operation, sequence uint64) Answer {
	switch k := op.GetKind().(type) {
	case *ballastv1.Operation_Credit, *ballastv1.Operation_Debit, *ballastv1.Operation_Transfer,
		*ballastv1.Operation_TransferUpTo, *ballastv1.Operation_BoundedChange:
		return b.pay(op, sequence)
	case *ballastv1.Operation_Refund:
		return b.refundByID(k.Refund)
	case *ballastv1.Operation_Reverse:
		return b.reverse(k.Reverse)
	case *ballastv1.Operation_Hold:
		if b.FollowsItsCharge(op) {
			return refuse(ballastv1.ResultCode_RESULT_CODE_CONFLICT)
		}
		return b.createHold(op.GetId(), op.GetIfVersion(), op.GetCode(), k.Hold)
	case *ballastv1.Operation_CaptureHold:
		return b.captureHold(k.CaptureHold, op, sequence)
	case *ballastv1.Operation_Charge:
		return b.charge(op, sequence)
	case *ballastv1.Operation_VoidHold:
		return b.voidHold(k.VoidHold)
	case *ballastv1.Operation_ExtendHold:
		return b.extendHold(k.ExtendHold)
	case *ballastv1.Operation_CreateGrant:
		return b.createGrant(op.GetId(), k.CreateGrant, sequence)
	case *ballastv1.Operation_ExtendGrant:
		return b.extendGrant(k.ExtendGrant)
	case *ballastv1.Operation_RevokeGrant:
		return b.revokeGrant(k.RevokeGrant)
	case *ballastv1.Operation_SetAllowance:
		return b.setAllowance(k.SetAllowance)
	case *ballastv1.Operation_Payout:
		return b.payout(k.Payout, sequence)
	case *ballastv1.Operation_WriteOff:
		return b.writeOff(k.WriteOff)
	case *ballastv1.Operation_Chargeback:
		return b.chargeBack(k.Chargeback, sequence)
	case *ballastv1.Operation_SetTopUpPolicy:
		return b.setTopUpPolicy(k.SetTopUpPolicy)
	case *ballastv1.Operation_LeaseTopUp:
		return b.leaseTopUp(k.LeaseTopUp)
	case *ballastv1.Operation_SettleTopUp:
		return b.settleTopUp(k.SettleTopUp, op.GetReference(), sequence)
	case *ballastv1.Operation_CreateLedger:
		return b.createLedger(k.CreateLedger)
	case *ballastv1.Operation_SetLedgerLimits:
		return b.setLedgerLimits(k.SetLedgerLimits)
	case *ballastv1.Operation_CreateAccount:
		return b.createAccount(k.CreateAccount)
	case *ballastv1.Operation_SetLimits:
		return b.setLimits(k.SetLimits)
	case *ballastv1.Operation_SetFrozen:
		return b.setFrozen(k.SetFrozen)
	case *ballastv1.Operation_SetVelocity:
		return b.setCaps(k.SetVelocity)
	case *ballastv1.Operation_AddExtra:
		return b.addExtra(k.AddExtra)
	case *ballastv1.Operation_SetLowBalance:
		return b.setLowBalance(k.SetLowBalance)
	case *ballastv1.Operation_SetLabels:
		return b.setLabels(k.SetLabels, op.GetIfLabels())
	case *ballastv1.Operation_CloseAccount:
		return b.closeAccount(k.CloseAccount)
	}
	return Answer{}
}

// Postings sums entries by their kind and accounts. A system account has the empty name.
type Postings map[postingKey]posting

type postingKey struct {
	kind          ballastv1.EntryKind
	debit, credit string
}

type posting struct {
	// inGrants is how much of the entry came from grants, or went back to them. released is what a
	// hold gave back.
	amount, inGrants, released, uncharged int64
	// opening is how much of the amount is an opening balance.
	opening int64
}

func (p Postings) add(kind ballastv1.EntryKind, debit, credit string, more posting) {
	key := postingKey{kind, debit, credit}
	sum := p[key]
	p[key] = posting{
		sum.amount + more.amount, sum.inGrants + more.inGrants, sum.released + more.released, sum.uncharged + more.uncharged,
		sum.opening + more.opening,
	}
}

// String lists the postings in a fixed order.
func (p Postings) String() string {
	var lines []string
	for key, sum := range p {
		lines = append(lines, fmt.Sprintf("%s from %q to %q %+v", key.kind, key.debit, key.credit, sum))
	}
	slices.Sort(lines)
	return "[" + strings.Join(lines, "; ") + "]"
}

// IsSystem reports whether an account is one of a ledger's own.
func IsSystem(account string) bool { return strings.HasPrefix(account, "@") }

func unlessSystem(account string) string {
	if IsSystem(account) {
		return ""
	}
	return account
}

// Follow takes the entries that the store wrote for what the books have done since At. It returns
// an error unless they book the same.
func (b *Books) Follow(entries []*ballastv1.Entry) error {
	written := Postings{}
	for _, e := range entries {
		debit, credit := unlessSystem(e.GetDebitAccount()), unlessSystem(e.GetCreditAccount())
		notice := e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_LOW_BALANCE || e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_CAP_ALERT ||
			e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_CAP_REFUSED || e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_BALANCE_RECOVERED
		notice = notice || e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_ALLOWANCE_ALERT || e.GetHeldBack() != nil
		for _, id := range append([]string{debit, credit}, e.GetSpenders()...) {
			if a := b.accounts[id]; a != nil {
				if a.last = e.GetSequence(); !notice {
					a.version++
				}
			}
		}
		if err := b.checkLease(e); err != nil {
			return err
		}
		switch {
		case e.GetHeldBack() != nil:
			if err := b.followHeldBack(e); err != nil {
				return err
			}
		case notice, onlyAboutChargebacks(e):
		case e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_TOP_UP_OPENED, e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_TOP_UP_CANCELLED:
			if err := b.followTopUp(e); err != nil {
				return err
			}
		default:
			sum := posting{amount: e.GetAmount(), released: e.GetHold().GetReleased(), uncharged: e.GetUncharged()}
			if e.GetOpeningBalance() {
				sum.opening = e.GetAmount()
			}
			for _, part := range e.GetParts() {
				if !part.GetReleased() {
					sum.inGrants += part.GetAmount()
				}
			}
			written.add(e.GetKind(), debit, credit, sum)
		}
	}
	if !maps.Equal(written, b.Postings) {
		return fmt.Errorf("the entries book %v, expected %v", written, b.Postings)
	}
	return nil
}
