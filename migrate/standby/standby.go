// Package standby has what the moves from Redis and from PostgreSQL do alike: the operations that
// copy into a ledger on standby, and the tests that tell such copies from the ledger's own entries.
package standby

import (
	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// AsCopy marks an operation as a copy from another system.
var AsCopy = client.WithReference(limits.StandbyReference)

// IsCopy reports whether an entry copies from another system.
func IsCopy(e *ballastv1.Entry) bool { return e.GetReference() == limits.StandbyReference }

// IsAutomatic reports whether Ballast has made an entry by itself, as for an expiry or a renewal.
func IsAutomatic(e *ballastv1.Entry) bool {
	return opinfo.OfEntry(e.GetKind()).Automatic || e.GetCaller() == "system"
}

// UseUpID makes the operation that uses up an id which another system has applied.
func UseUpID(ledger, id string) *ballastv1.Operation {
	return client.NewSetFrozen(limits.CreditsAccount(ledger), client.Thawed, client.ID(id), client.WithReference(limits.AppliedReference),
		client.WithRetryRefused())
}

// Balance is a balance to copy. The other system has allowed the spending already, so neither caps
// nor the floor may refuse it.
type Balance struct {
	Ledger, Account string
	// Ours is the account as it was read, or nil if it does not exist.
	Ours *ballastv1.Account
	// Units is the balance in the other system. Reserved is the part of our balance that the copy
	// may have to take although it is not available.
	Units, Reserved int64
}

func (b Balance) debt() int64 { return b.Ours.GetFloor() + b.Reserved - b.Units }

// RaisesDebtLimit reports whether the copy needs a higher debt limit than the account has.
func (b Balance) RaisesDebtLimit() bool { return b.debt() > b.Ours.GetDebtLimit() }

// Operations returns the group that copies the balance, unless the account has changed since it was
// read. limitAfter sets the debt limit afterwards, unless it is nil. A raised limit must not stay,
// because it would write off later charges.
func (b Balance) Operations(limitAfter client.OpOption) []*ballastv1.Operation {
	var ops []*ballastv1.Operation
	if b.Ours == nil {
		ops = append(ops, client.NewCreateAccount(b.Account, b.Ledger, client.Limits{}, AsCopy))
	}
	if b.RaisesDebtLimit() {
		ops = append(ops, client.NewSetLimits(b.Account, client.Limits{}, client.WithDebtLimit(b.debt()), AsCopy))
	}
	switch missing := b.Units - b.Ours.GetPosted(); {
	case missing > 0:
		credit := client.NewCredit(b.Account, missing, AsCopy)
		credit.GetCredit().OpeningBalance = true
		ops = append(ops, credit)
	case missing < 0:
		debit := client.NewDebit(b.Account, -missing, AsCopy)
		debit.GetDebit().OpeningBalance, debit.GetDebit().Overrun = true, b.debt() > 0
		ops = append(ops, debit)
	}
	if limitAfter != nil {
		ops = append(ops, client.NewSetLimits(b.Account, client.Limits{}, limitAfter, AsCopy))
	}
	if len(ops) == 0 {
		return nil
	}
	ops[0].IfVersion = b.Ours.GetVersion()
	return client.Group(ops...)
}
