package dropped

import (
	"cmp"

	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// rebuild returns an operation with the effect that an entry records, or nil. It is for entries
// whose log is gone, or that only tables have. An entry does not show its conditions.
func rebuild(e *ballastv1.Entry) *ballastv1.Operation {
	op := &ballastv1.Operation{Id: e.GetOperationId(), EventTime: e.GetEventTime(), Code: e.GetCode(), Reference: e.GetReference()}
	if rebuildCharge(op, e) || rebuildMovement(op, e) || rebuildCredit(op, e) || rebuildChange(op, e) {
		return op
	}
	return nil
}

func rebuildMovement(op *ballastv1.Operation, e *ballastv1.Entry) bool {
	from, to, units := activity.AccountOf(e), e.GetCreditAccount(), e.GetAmount()
	if activity.IsSystem(to) {
		to = ""
	}
	spendsGrants := to != "" && len(e.GetParts()) > 0
	switch hold := e.GetHold(); e.GetKind() {
	case ballastv1.EntryKind_ENTRY_KIND_CREDIT:
		if e.GetWriteOff() {
			op.Kind = &ballastv1.Operation_WriteOff{WriteOff: &ballastv1.WriteOff{Account: to, Amount: units}}
			break
		}
		op.Kind = &ballastv1.Operation_Credit{Credit: &ballastv1.Credit{Account: to, Amount: units, OpeningBalance: e.GetOpeningBalance()}}
	case ballastv1.EntryKind_ENTRY_KIND_PAST_PAYMENT:
		op.Kind = &ballastv1.Operation_Credit{Credit: &ballastv1.Credit{Account: to, Amount: e.GetAsked(), AlreadyBooked: true}}
	case ballastv1.EntryKind_ENTRY_KIND_DEBIT:
		op.Kind = &ballastv1.Operation_Debit{Debit: &ballastv1.Debit{
			Account: from, Amount: units, Overrun: e.GetOverrun(), OpeningBalance: e.GetOpeningBalance(),
		}}
	case ballastv1.EntryKind_ENTRY_KIND_TRANSFER:
		op.Kind = &ballastv1.Operation_Transfer{Transfer: &ballastv1.Transfer{
			DebitAccount: from, CreditAccount: to, Amount: units, SpendGrants: spendsGrants,
		}}
	case ballastv1.EntryKind_ENTRY_KIND_UP_TO:
		op.Kind = &ballastv1.Operation_TransferUpTo{TransferUpTo: &ballastv1.TransferUpTo{
			DebitAccount: from, CreditAccount: to, Amount: units, SpendGrants: spendsGrants,
		}}
	case ballastv1.EntryKind_ENTRY_KIND_REVERSAL:
		op.Kind = &ballastv1.Operation_Reverse{Reverse: &ballastv1.Reverse{Sequence: e.GetReversedSequence(), Amount: partOrAll(units)}}
	case ballastv1.EntryKind_ENTRY_KIND_HOLD_CREATED:
		op.Kind = &ballastv1.Operation_Hold{Hold: &ballastv1.Hold{
			Account: from, Amount: hold.GetRemaining(), Timeout: hold.GetExpires() - e.GetLogTime(), InParts: hold.GetInParts(),
		}}
	case ballastv1.EntryKind_ENTRY_KIND_HOLD_CAPTURED:
		op.Kind = &ballastv1.Operation_CaptureHold{CaptureHold: &ballastv1.CaptureHold{
			Hold: hold.GetId(), Amount: new(units + e.GetExcess()), CreditAccount: to, Last: hold.GetInParts() && hold.GetEnded(),
			Overrun: e.GetExcess() > 0, SpendGrants: spendsGrants,
		}}
	case ballastv1.EntryKind_ENTRY_KIND_HOLD_VOIDED:
		op.Kind = &ballastv1.Operation_VoidHold{VoidHold: &ballastv1.VoidHold{Hold: hold.GetId()}}
	}
	return op.Kind != nil
}

// partOrAll returns the amount to send for an entry. An entry that moved nothing, such as a won
// dispute about expired credit, came from an operation without an amount.
func partOrAll(units int64) *int64 {
	if units == 0 {
		return nil
	}
	return &units
}

// rebuildCredit handles grants, and money that went back to a customer.
func rebuildCredit(op *ballastv1.Operation, e *ballastv1.Entry) bool {
	switch grant := e.GetGrant(); kindOf(e) {
	case ballastv1.EntryKind_ENTRY_KIND_GRANT_CREATED:
		value := cmp.Or(grant.GetValue(), &ballastv1.GrantValue{})
		op.Kind = &ballastv1.Operation_CreateGrant{CreateGrant: &ballastv1.CreateGrant{
			Account: e.GetCreditAccount(), Amount: amountOf(e), ExpiresAt: grant.GetExpiresAt(), Priority: new(grant.GetPriority()),
			Free: grant.GetFree(), Price: value.Price, Currency: value.GetCurrency(),
			Only: grant.GetOnly(), StartsAt: grant.GetStartsAt(), Warn: grant.GetWarn(), OpeningBalance: e.GetOpeningBalance(),
		}}
	case ballastv1.EntryKind_ENTRY_KIND_GRANT_REVOKED:
		revoke := &ballastv1.RevokeGrant{Grant: grant.GetId()}
		if value := grant.GetValue(); value != nil && value.Forfeited != nil {
			revoke.Refund = value.Returned
			if value.GetCurrency() != "" {
				revoke.Currency = new(value.GetCurrency())
			}
		}
		if activity.IsRevokedInPart(e) {
			if e.GetAmount() == 0 { // the grant had not started, and the entry has only what remains of it
				return false
			}
			revoke.Amount = new(e.GetAmount())
		}
		op.Kind = &ballastv1.Operation_RevokeGrant{RevokeGrant: revoke}
	case ballastv1.EntryKind_ENTRY_KIND_PAYOUT:
		op.Kind = &ballastv1.Operation_Payout{Payout: &ballastv1.Payout{Account: e.GetDebitAccount(), Amount: e.GetAmount()}}
	case ballastv1.EntryKind_ENTRY_KIND_CHARGEBACK:
		b := e.GetChargeback()
		op.Kind = &ballastv1.Operation_Chargeback{Chargeback: &ballastv1.Chargeback{
			Of: &ballastv1.Chargeback_Sequence{Sequence: b.GetPaymentSequence()}, Amount: partOrAll(b.GetAmount()), Currency: b.GetCurrency(),
		}}
	}
	return op.Kind != nil
}

func rebuildChange(op *ballastv1.Operation, e *ballastv1.Entry) bool {
	account, limits := e.GetCreditAccount(), cmp.Or(e.GetLimits(), &ballastv1.LimitsAfter{})
	switch e.GetKind() {
	case ballastv1.EntryKind_ENTRY_KIND_LEDGER_CREATED:
		op.Kind = &ballastv1.Operation_CreateLedger{CreateLedger: &ballastv1.CreateLedger{
			Name: e.GetLedger(), Asset: e.GetAsset(), Scale: e.GetScale(), DebtLimit: activity.StatedDebtLimit(limits),
		}}
	case ballastv1.EntryKind_ENTRY_KIND_ACCOUNT_CREATED:
		op.Kind = &ballastv1.Operation_CreateAccount{CreateAccount: &ballastv1.CreateAccount{
			Account: account, Ledger: e.GetLedger(), Floor: limits.GetFloor(), Ceiling: limits.Ceiling,
			DebtLimit: activity.StatedDebtLimit(limits), Parent: e.GetParent(),
		}}
	case ballastv1.EntryKind_ENTRY_KIND_LIMITS_SET: // an account's entry does not say which limits were named
		if limit := activity.StatedDebtLimit(limits); activity.SetsLedgerLimit(e) {
			op.Kind = &ballastv1.Operation_SetLedgerLimits{SetLedgerLimits: &ballastv1.SetLedgerLimits{
				Ledger: e.GetLedger(), DebtLimit: limit, NoDebtLimit: limit == nil,
			}}
		}
	case ballastv1.EntryKind_ENTRY_KIND_LABELS_SET: // relabel adds the labels to set, also to a new account
		op.Kind = &ballastv1.Operation_SetLabels{SetLabels: &ballastv1.SetLabels{Account: account, Remove: e.GetLabelKeys().GetRemoved()}}
	case ballastv1.EntryKind_ENTRY_KIND_FROZEN_SET:
		op.Kind = &ballastv1.Operation_SetFrozen{SetFrozen: &ballastv1.SetFrozen{
			Account: account, Frozen: e.GetFreeze().GetFrozen(), CreditsToo: e.GetFreeze().GetFrozenCredits(),
			Suspended: e.GetFreeze().GetSuspended(),
		}}
	case ballastv1.EntryKind_ENTRY_KIND_ACCOUNT_CLOSED:
		op.Kind = &ballastv1.Operation_CloseAccount{CloseAccount: &ballastv1.CloseAccount{Account: account}}
	case ballastv1.EntryKind_ENTRY_KIND_CAP_EXTRA_ADDED:
		op.Kind = &ballastv1.Operation_AddExtra{AddExtra: &ballastv1.AddExtra{
			Account: account, Period: e.GetCap().GetCap().GetPeriod(), Amount: e.GetAsked(), Only: e.GetOnly(),
		}}
	case ballastv1.EntryKind_ENTRY_KIND_LOW_BALANCE_SET:
		op.Kind = &ballastv1.Operation_SetLowBalance{SetLowBalance: &ballastv1.SetLowBalance{
			Account: account, Threshold: e.GetLowBalance().GetThreshold(), IgnoreHolds: e.GetLowBalance().GetIgnoreHolds(),
		}}
	case ballastv1.EntryKind_ENTRY_KIND_TOP_UP_POLICY_SET:
		policy := asSent(e.GetTopUpPolicy())
		if policy.GetOff() && opinfo.EndsObstacle(policy) { // the policy was off already
			policy = &ballastv1.SetTopUpPolicy{
				Account: account, Resume: policy.GetResume(), RetryCard: policy.RetryCard, CollectDebt: policy.CollectDebt,
			}
		}
		op.Kind = &ballastv1.Operation_SetTopUpPolicy{SetTopUpPolicy: policy}
	}
	return op.Kind != nil
}
