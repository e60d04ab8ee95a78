package money

import (
	"cmp"

	"github.com/ballastdb/ballast/fsm/format"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// OperationProto converts an operation of the log to what its caller sent. It is the reverse of
// operationReader.read.
func OperationProto(o *format.Operation) *ballastv1.Operation {
	p := &ballastv1.Operation{
		Id: string(o.Text()), Attempt: o.Attempt, IssuedAt: o.IssuedAt, EventTime: o.EventTime, Code: o.Code, Reference: string(o.Reference),
		Linked: o.Linked, IfVersion: o.IfVersion, Optimistic: o.Optimistic, IfLabels: o.IfLabels.Map(),
	}
	terms := cmp.Or(o.Terms, &format.Terms{})
	fillMovement(p, o, terms)
	fillAccountChange(p, o, terms)
	fillCredit(p, o, terms)
	return p
}

func fillMovement(p *ballastv1.Operation, o *format.Operation, t *format.Terms) {
	debit, credit, hold := string(o.Debit), string(o.Credit), string(o.Hold)
	switch o.Kind {
	case format.KindCredit:
		p.Kind = &ballastv1.Operation_Credit{Credit: &ballastv1.Credit{
			Account: credit, Amount: o.Amount, OpeningBalance: t.OpeningBalance, AlreadyBooked: t.AlreadyBooked,
		}}
	case format.KindDebit:
		p.Kind = &ballastv1.Operation_Debit{Debit: &ballastv1.Debit{
			Account: debit, Amount: o.Amount, Overrun: t.Overrun, OpeningBalance: t.OpeningBalance,
		}}
	case format.KindTransfer:
		p.Kind = &ballastv1.Operation_Transfer{Transfer: &ballastv1.Transfer{
			DebitAccount: debit, CreditAccount: credit, Amount: o.Amount, SpendGrants: t.SpendGrants,
		}}
	case format.KindUpTo:
		p.Kind = &ballastv1.Operation_TransferUpTo{TransferUpTo: &ballastv1.TransferUpTo{
			DebitAccount: debit, CreditAccount: credit, Amount: o.Amount, SpendGrants: t.SpendGrants,
		}}
	case format.KindBoundedCredit:
		p.Kind = &ballastv1.Operation_BoundedChange{BoundedChange: &ballastv1.BoundedChange{
			Account: credit, Amount: o.Amount, Bound: o.Ceiling, Partial: o.Parts,
		}}
	case format.KindBoundedDebit:
		p.Kind = &ballastv1.Operation_BoundedChange{BoundedChange: &ballastv1.BoundedChange{
			Account: debit, Amount: -o.Amount, Bound: o.Ceiling, Partial: o.Parts,
		}}
	case format.KindReverse:
		p.Kind = &ballastv1.Operation_Reverse{Reverse: &ballastv1.Reverse{Sequence: o.Entry, Amount: unlessZero(o.Amount), InParts: t.InParts}}
	case format.KindHold:
		p.Kind = &ballastv1.Operation_Hold{Hold: &ballastv1.Hold{
			Account: debit, Amount: o.Amount, Timeout: o.Timeout, InParts: o.Parts, NoGrants: t.NoGrants,
		}}
	case format.KindCapture:
		p.Kind = &ballastv1.Operation_CaptureHold{CaptureHold: &ballastv1.CaptureHold{
			Hold: hold, Amount: unlessZero(o.Amount), CreditAccount: credit, Last: o.Last, Overrun: t.Overrun, SpendGrants: t.SpendGrants,
		}}
	case format.KindCharge:
		charge := &ballastv1.Charge{Account: debit, Amount: o.Amount, Hold: hold}
		if facts := o.GetFacts(); facts.HasUncharged {
			charge.LeaveUncharged = new(facts.Uncharged)
		}
		p.Kind = &ballastv1.Operation_Charge{Charge: charge}
	case format.KindVoid:
		p.Kind = &ballastv1.Operation_VoidHold{VoidHold: &ballastv1.VoidHold{Hold: hold}}
	case format.KindExtend:
		p.Kind = &ballastv1.Operation_ExtendHold{ExtendHold: &ballastv1.ExtendHold{Hold: hold, Timeout: o.Timeout}}
	case format.KindRefund:
		p.Kind = &ballastv1.Operation_Refund{Refund: &ballastv1.Refund{Charge: string(t.Payment), Amount: unlessZero(o.Amount)}}
	case format.KindWriteOff:
		p.Kind = &ballastv1.Operation_WriteOff{WriteOff: &ballastv1.WriteOff{Account: credit, Amount: o.Amount, All: o.Amount == 0}}
	case format.KindPayout:
		p.Kind = &ballastv1.Operation_Payout{Payout: &ballastv1.Payout{Account: debit, Amount: o.Amount, All: o.Amount == 0}}
	case format.KindChargeback:
		b := &ballastv1.Chargeback{Of: &ballastv1.Chargeback_Sequence{Sequence: o.Entry}, Amount: unlessZero(o.Amount), Currency: t.Currency}
		if o.Entry == 0 {
			b.Of = &ballastv1.Chargeback_Payment{Payment: string(t.Payment)}
		}
		p.Kind = &ballastv1.Operation_Chargeback{Chargeback: b}
	}
}

func fillAccountChange(p *ballastv1.Operation, o *format.Operation, t *format.Terms) {
	account := string(o.Credit)
	switch o.Kind {
	case format.KindCreateLedger:
		p.Kind = &ballastv1.Operation_CreateLedger{CreateLedger: &ballastv1.CreateLedger{
			Name: string(o.Ledger), Asset: string(o.Asset), Scale: uint32(o.Scale), DebtLimit: limitIf(t.HasDebtLimit, t.DebtLimit),
		}}
	case format.KindSetLedgerLimits:
		p.Kind = &ballastv1.Operation_SetLedgerLimits{SetLedgerLimits: &ballastv1.SetLedgerLimits{
			Ledger: string(o.Ledger), DebtLimit: limitIf(t.HasDebtLimit, t.DebtLimit), NoDebtLimit: t.NoDebtLimit,
		}}
	case format.KindCreateAccount:
		p.Kind = &ballastv1.Operation_CreateAccount{CreateAccount: &ballastv1.CreateAccount{
			Account: account, Ledger: string(o.Ledger), Floor: o.Floor, Ceiling: limitIf(o.HasCeiling, o.Ceiling),
			DebtLimit: limitIf(t.HasDebtLimit || t.ZeroDebtLimit, t.DebtLimit), Parent: string(t.Parent), Labels: t.Labels.Map(),
		}}
	case format.KindSetLabels:
		p.Kind = &ballastv1.Operation_SetLabels{SetLabels: &ballastv1.SetLabels{
			Account: account, Labels: t.Labels.Map(), Remove: t.RemovedLabels.KeyList(),
		}}
	case format.KindSetLimits:
		p.Kind = &ballastv1.Operation_SetLimits{SetLimits: &ballastv1.SetLimits{
			Account: account, Floor: limitIf(o.HasFloor, o.Floor), Ceiling: limitIf(o.HasCeiling, o.Ceiling), NoCeiling: o.NoCeiling,
			DebtLimit: limitIf(t.HasDebtLimit, t.DebtLimit), NoDebtLimit: t.NoDebtLimit,
		}}
	case format.KindSetFrozen:
		p.Kind = &ballastv1.Operation_SetFrozen{SetFrozen: &ballastv1.SetFrozen{
			Account: account, Frozen: o.Frozen, CreditsToo: o.FrozenCredits, Suspended: t.Suspended,
		}}
	case format.KindCloseAccount:
		p.Kind = &ballastv1.Operation_CloseAccount{CloseAccount: &ballastv1.CloseAccount{Account: account}}
	case format.KindSetVelocity:
		p.Kind = &ballastv1.Operation_SetVelocity{SetVelocity: setVelocityProto(o, t)}
	case format.KindAddExtra:
		p.Kind = &ballastv1.Operation_AddExtra{AddExtra: &ballastv1.AddExtra{
			Account: account, Period: format.PeriodNames[t.Period], Amount: o.Amount, Only: codeTexts(&t.Only),
		}}
	case format.KindSetLowBalance:
		p.Kind = &ballastv1.Operation_SetLowBalance{SetLowBalance: &ballastv1.SetLowBalance{
			Account: account, Threshold: o.Amount, IgnoreHolds: t.IgnoreHolds,
		}}
	}
}

// fillCredit handles grants, allowances and top-ups.
func fillCredit(p *ballastv1.Operation, o *format.Operation, t *format.Terms) {
	account := string(o.Credit)
	switch f := o.GetTopUp(); o.Kind {
	case format.KindGrant:
		p.Kind = &ballastv1.Operation_CreateGrant{CreateGrant: &ballastv1.CreateGrant{
			Account: account, Amount: o.Amount, ExpiresIn: t.Lifetime, ExpiresAt: t.Expires, Priority: new(uint32(t.Priority)), Free: t.Free,
			Price: limitIf(t.HasPrice, t.Price), Currency: t.Currency, Only: codeTexts(&t.Only), StartsAt: t.Starts, Warn: t.Warn,
			OpeningBalance: t.OpeningBalance,
		}}
	case format.KindExtendGrant:
		p.Kind = &ballastv1.Operation_ExtendGrant{ExtendGrant: &ballastv1.ExtendGrant{
			Grant: string(t.Grant), ExpiresIn: t.Lifetime, ExpiresAt: t.Expires,
		}}
	case format.KindRevokeGrant:
		p.Kind = &ballastv1.Operation_RevokeGrant{RevokeGrant: &ballastv1.RevokeGrant{
			Grant: string(t.Grant), Amount: unlessZero(o.Amount), Refund: limitIf(t.HasRefund, t.Refund), Currency: unlessZero(t.Currency),
		}}
	case format.KindSetAllowance:
		allowance := allowanceProto(account, t)
		allowance.From = fromAsSent(&t.Allowance.Schedule)
		allowance.Price = limitIf(t.HasPrice, t.Price)
		allowance.AllCodes = unlessZero(t.HasOnly && t.Only.IsAll())
		if t.Allowance.HasAlerts && len(allowance.Alerts) == 0 {
			allowance.Alerts = []uint32{0}
		}
		if t.Keep != 0 {
			allowance.Priority = new(uint32(t.Priority))
		}
		allowance.Merge, allowance.Remove = mergeProto(allowance, t.Keep)
		allowance.KeepOff = unlessZero(t.KeepOff)
		p.Kind = &ballastv1.Operation_SetAllowance{SetAllowance: allowance}
	case format.KindSetTopUp:
		policy := policyProto(&format.TopUpTerms{
			On: !f.Off, Threshold: f.Threshold, Amount: o.Amount, Target: f.Target, BackOff: f.BackOff, KeyLifetime: f.KeyLifetime,
			RoundTo: f.RoundTo, CountCap: o.Caps[0], SumCap: o.Caps[1], Payment: string(f.Payment),
		}, account, string(o.Debit))
		policy.IgnoreHolds = t.IgnoreHolds
		policy.ExpiresIn = t.Lifetime
		policy.Resume, policy.RetryCard, policy.CollectDebt = t.Resume, unlessZero(t.RetryCard), unlessZero(t.CollectDebt)
		policy.Merge, policy.Remove = mergeProto(policy, t.Keep)
		fillPolicyPrice(policy, t)
		p.Kind = &ballastv1.Operation_SetTopUpPolicy{SetTopUpPolicy: policy}
	case format.KindLeaseTopUp:
		p.Kind = &ballastv1.Operation_LeaseTopUp{LeaseTopUp: &ballastv1.LeaseTopUp{TopUp: string(f.ID), Timeout: o.Timeout, Priced: t.HasPrice}}
	case format.KindSettleTopUp:
		p.Kind = &ballastv1.Operation_SettleTopUp{SettleTopUp: &ballastv1.SettleTopUp{
			TopUp: string(f.ID), Outcome: ballastv1.TopUpOutcome(f.Outcome), Lease: f.Lease,
			Final: unlessZero(t.Final), Reason: unlessZero(t.Reason),
		}}
	}
}

func limitIf(has bool, limit int64) *int64 {
	if !has {
		return nil
	}
	return &limit
}

// fromAsSent is the reverse of parseFrom.
func fromAsSent(v *format.Schedule) string {
	asSent := format.Schedule{Period: format.PeriodDay, From: v.From}
	if isInstant := v.Unconverted != (v.Period == format.PeriodFixed); isInstant && v.From != 0 {
		asSent.Period = format.PeriodFixed
	}
	_, from := scheduleTexts(&asSent)
	return from
}
