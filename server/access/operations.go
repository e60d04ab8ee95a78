package access

import (
	"context"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/tlsauth"
)

// Scope is the set of operations that a caller may submit.
type Scope uint8

// Scopes.
const (
	// Everything is for writers and operators, and for every caller of a cluster without TLS.
	Everything Scope = iota
	// Charges is for the role charger.
	Charges
	// Actions is for the token of a console session.
	Actions
	// TopUps is for the role worker.
	TopUps
)

// Books tells what the rules need to know beside the operation.
type Books interface {
	// IsCustomer reports whether the account at a slot is no system account.
	IsCustomer(slot uint32) bool
}

type condition func(*format.Operation, Books) bool

// operations decides for every door. A kind that has no condition for a scope is denied to it.
var operations = [256][TopUps + 1]condition{
	format.KindDebit:        {Charges: always},
	format.KindBoundedDebit: {Charges: always},
	format.KindUpTo:         {Charges: paysNoCustomer},
	format.KindHold:         {Charges: always},
	format.KindExtend:       {Charges: always},
	format.KindCapture:      {Charges: paysNoCustomer},
	format.KindCharge:       {Charges: isNoReplay},
	format.KindVoid:         {Charges: always, Actions: always},
	format.KindRefund:       {Charges: refundsCharge},
	format.KindReverse:      {Charges: refundsCharge, Actions: refundsCustomer},
	format.KindGrant:        {Actions: isGoodwill},
	format.KindWriteOff:     {Actions: always},
	format.KindSetFrozen:    {Actions: freezesCharges},
	format.KindLeaseTopUp:   {TopUps: always},
	format.KindSettleTopUp:  {TopUps: namesLease},
}

func always(*format.Operation, Books) bool { return true }

func paysNoCustomer(op *format.Operation, _ Books) bool { return len(op.Credit) == 0 }

// isNoReplay excludes a charge that says itself what stays uncharged.
func isNoReplay(op *format.Operation, _ Books) bool { return !op.GetFacts().HasUncharged }

// refundsCharge excludes what another customer has received.
func refundsCharge(op *format.Operation, books Books) bool {
	return foundNoMovement(op) || op.Original.Kind.IsCharge() && !books.IsCustomer(op.Original.Credit)
}

// refundsCustomer holds for all that a customer has paid, also to another one.
func refundsCustomer(op *format.Operation, books Books) bool {
	paid := op.Original.Kind.IsCharge() || op.Original.Kind == format.EntryTopUpSucceeded
	return foundNoMovement(op) || paid && books.IsCustomer(op.Original.Debit)
}

// foundNoMovement holds if the state can only refuse a refund, or repeat its first answer. That
// tells the caller more than a denial.
func foundNoMovement(op *format.Operation) bool {
	return op.Original.Kind == 0 || op.Original.Kind == format.EntryHoldCreated
}

func isGoodwill(op *format.Operation, _ Books) bool {
	others := *op.GetTerms()
	others.Free = false
	others.Lifetime = 0
	others.Priority = 0
	return op.GetTerms().Free && others.Empty()
}

func freezesCharges(op *format.Operation, _ Books) bool {
	return !op.FrozenCredits && !op.NamesStandby() && !op.IsAppliedElsewhere()
}

// namesLease excludes a settlement without a lease, which is a person's decision.
func namesLease(op *format.Operation, _ Books) bool { return op.GetTopUp().Lease != 0 }

// ScopeOf returns the scope of a caller whom Rules allow to submit.
func ScopeOf(ctx context.Context) Scope {
	caller, err := tlsauth.FromContext(ctx)
	switch {
	case err != nil:
		return Everything
	case caller.Role == tlsauth.Charger:
		return Charges
	case caller.Role == tlsauth.Worker:
		return TopUps
	case caller.Session:
		return Actions
	}
	return Everything
}

// Allows reports whether an operation is in the scope. The entry that it reverses must have been
// looked up. A copy would pass a ledger's standby, and an opening balance all caps, so only
// writers may send these.
func (s Scope) Allows(op *format.Operation, books Books) bool {
	if s == Everything {
		return true
	}
	holds := operations[op.Kind][s]
	return holds != nil && holds(op, books) && !op.IsCopy() && !op.BooksOpeningBalance()
}

// ReadsLabels reports whether a caller may read labels, select by them or test them. Labels may
// have personal data, which a program that only charges does not need.
func (s Scope) ReadsLabels() bool { return s != Charges }

// LabelsDenial tells a caller why ReadsLabels does not hold, and what to do.
const LabelsDenial = "a charger may not read labels, select by them or test them: use another token or certificate"

// Denial tells a caller why an operation is not allowed, and what to do.
func (s Scope) Denial() string {
	if s == TopUps {
		return "this needs the role writer. A worker may only lease top-ups, and settle them under a lease: use another certificate"
	}
	if s == Actions {
		return "a console session may only reverse a charge by its sequence number, give goodwill credit, write off debt, " +
			"release a hold, and suspend, freeze or unfreeze an account: use a token with the role writer (ballast token create)"
	}
	return "this needs the role writer. A charger may only debit, hold, charge, capture, void and refund charges, " +
		"and may not move money between customers or book opening balances: use another token or certificate"
}
