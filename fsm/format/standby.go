package format

import "github.com/ballastdb/ballast/internal/limits"

// NamesStandby reports whether the operation is about a ledger's standby account.
func (op *Operation) NamesStandby() bool {
	return len(op.Credit) > 0 && op.Credit[0] == SystemPrefix && isStandby(op.Credit)
}

func isStandby(id []byte) bool { return isLedger([]byte(limits.StandbyLedger(string(id)))) }

// IsCopy reports whether the operation copies from another system into a ledger on standby.
func (op *Operation) IsCopy() bool { return string(op.Reference) == limits.StandbyReference }

// opensStandby reports whether an operation may open the standby account that it names. It needs
// the reference, so that a program does not open one for a customer who has chosen that name.
func (op *Operation) opensStandby() bool {
	hasTerms := op.Floor != 0 || op.fields()&^(fieldCredit|fieldLedger|fieldFloor) != 0
	return op.IsCopy() && !hasTerms && string(op.Credit) == limits.StandbyAccount(string(op.Ledger))
}

// IsAppliedElsewhere reports whether the operation only records that another system has applied its
// id: see limits.AppliedReference.
func (op *Operation) IsAppliedElsewhere() bool {
	return op.Kind == KindSetFrozen && !op.Frozen && string(op.Reference) == limits.AppliedReference &&
		isLedger([]byte(limits.CreditsLedger(string(op.Credit))))
}
