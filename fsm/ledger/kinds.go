package ledger

import . "github.com/ballastdb/ballast/fsm/format"

// kinds has the rule that decides each kind of operation. docs/reference/results.md documents the
// order of its checks. Package format has the kind's number and fields.
var kinds = [256]func(u *unit, r *request){
	KindCredit:        (*unit).evaluateCredit,
	KindDebit:         (*unit).evaluateMovement,
	KindTransfer:      (*unit).evaluateMovement,
	KindUpTo:          (*unit).evaluateUpTo,
	KindBoundedCredit: (*unit).evaluateBounded,
	KindBoundedDebit:  (*unit).evaluateBounded,
	KindReverse:       (*unit).evaluateReverse,
	KindRefund:        (*unit).evaluateRefund,
	KindCreateLedger:  (*unit).evaluateCreateLedger,
	KindCreateAccount: (*unit).evaluateCreateAccount,
	KindSetLimits:     (*unit).evaluateSetLimits,
	KindSetFrozen:     (*unit).evaluateSetFrozen,
	KindCloseAccount:  (*unit).evaluateCloseAccount,
	KindSetVelocity:   (*unit).evaluateSetVelocity,
	KindSetLowBalance: (*unit).evaluateSetLowBalance,
	KindHold:          (*unit).evaluateHold,
	KindCapture:       (*unit).evaluateCapture,
	KindCharge:        (*unit).evaluateCharge,
	KindWriteOff:      (*unit).evaluateWriteOff,
	KindVoid:          (*unit).evaluateVoid,
	KindExtend:        (*unit).evaluateExtend,
	KindSetTopUp:      (*unit).evaluateSetTopUp,
	KindLeaseTopUp:    (*unit).evaluateTopUp,
	KindSettleTopUp:   (*unit).evaluateTopUp,
	KindGrant:         (*unit).evaluateGrant,
	KindExtendGrant:   (*unit).evaluateExtendGrant,
	KindRevokeGrant:   (*unit).evaluateRevokeGrant,
	KindSetAllowance:  (*unit).evaluateSetAllowance,
	KindPayout:        (*unit).evaluatePayout,
	KindChargeback:    (*unit).evaluateChargeback,
	KindAddExtra:      (*unit).evaluateAddExtra,
	KindSetLabels:     (*unit).evaluateSetLabels,

	KindSetLedgerLimits: (*unit).evaluateSetLedgerLimits,
}
