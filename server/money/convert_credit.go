package money

import (
	"cmp"
	"math"
	"strings"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// This file converts grants and allowances, in both directions.

// narrow converts to fewer bits. A value that does not fit stays too large for format.Validate.
func narrow(n uint32) uint8 { return uint8(min(n, math.MaxUint8)) }

func priorityOf(given *uint32) uint8 {
	if given == nil {
		return limits.DefaultPriority
	}
	return narrow(*given)
}

func (r *operationReader) createGrant(g *ballastv1.CreateGrant) error {
	op, t := &r.op, &r.terms
	op.Kind, op.Credit, op.Amount = format.KindGrant, r.bytes(g.GetAccount()), g.GetAmount()
	t.Expires, t.Lifetime, t.Free = g.GetExpiresAt(), g.GetExpiresIn(), g.GetFree()
	if g != nil {
		t.Priority = priorityOf(g.Priority)
		t.HasPrice, t.Price = g.Price != nil, g.GetPrice()
		r.currency(g.GetCurrency())
	}
	t.Starts, t.Warn = g.GetStartsAt(), g.GetWarn()
	t.OpeningBalance = g.GetOpeningBalance()
	return r.only(g.GetOnly(), false)
}

// currency takes a code in any letter case, because processors write theirs in lower case.
func (r *operationReader) currency(code string) { r.terms.Currency = strings.ToUpper(code) }

// only converts the codes of a grant, an allowance or caps. all removes those of an allowance.
func (r *operationReader) only(codes []string, all bool) (err error) {
	r.terms.HasOnly = all || len(codes) > 0
	switch {
	case len(codes) == 0:
	case all:
		err = &format.FieldError{Field: "all_codes", Problem: "send either all_codes or the field only, not both"}
	default:
		r.terms.Only, err = codeSetOf(codes)
	}
	return err
}

func (r *operationReader) revokeGrant(g *ballastv1.RevokeGrant) error {
	r.op.Kind, r.terms.Grant, r.op.Amount = format.KindRevokeGrant, r.bytes(g.GetGrant()), g.GetAmount()
	r.terms.HasRefund, r.terms.Refund = g != nil && g.Refund != nil, g.GetRefund()
	r.currency(g.GetCurrency())
	if g != nil && g.Amount != nil && g.GetAmount() <= 0 { // 0 would end the grant
		return &format.FieldError{Field: "amount", Problem: "want 1 to 2^63-1 minor units, or none to end the grant"}
	}
	return nil
}

func (r *operationReader) setAllowance(p *ballastv1.SetAllowance) (err error) {
	a := &format.AllowanceTerms{Off: p.GetOff(), Amount: p.GetAmount(), Rollover: p.GetRollover(), Times: p.GetTimes(), Now: p.GetNow()}
	r.op.Kind, r.op.Credit = format.KindSetAllowance, r.bytes(p.GetAccount())
	r.terms.Allowance, r.terms.Free = a, p.GetFree()
	r.terms.HasPrice, r.terms.Price = p != nil && p.Price != nil, p.GetPrice()
	r.currency(p.GetCurrency())
	a.Name, a.Prorate, a.HasAlerts = p.GetName(), p.GetProrate(), len(p.GetAlerts()) > 0
	a.Alerts, err = alertsOf(p.GetAlerts())
	r.terms.KeepOff = p.GetKeepOff()
	r.terms.OpeningBalance, a.Left, a.PeriodEnd = p.GetOpeningBalance(), p.GetLeft(), p.GetPeriodEndsAt()
	switch err = cmp.Or(err, r.only(p.GetOnly(), p.GetAllCodes()), r.merge(p), checkOpeningPlan(p)); {
	case p == nil || err != nil:
	case !a.Off && r.terms.Keep&format.TermEvery != 0:
		r.terms.Priority = priorityOf(p.Priority)
		err = r.startAndZone(&a.Schedule, p.GetFrom(), p.GetTimezone())
	case !a.Off:
		r.terms.Priority = priorityOf(p.Priority)
		a.Schedule, err = r.schedule("every", p.GetEvery(), p.GetFrom(), p.GetTimezone())
	case p.GetEvery()+p.GetFrom()+p.GetTimezone() != "" || p.Priority != nil:
		err = &format.FieldError{Field: "off", Problem: "can be combined only with the fields account, name and prorate"}
	}
	return err
}

func checkOpeningPlan(p *ballastv1.SetAllowance) error {
	if field, err := opinfo.CheckOpeningPlan(p); err != nil {
		return &format.FieldError{Field: field, Problem: err.Error()}
	}
	return nil
}

// allowanceProto converts the terms of an allowance. Its codes are numbers.
func allowanceProto(account string, t *format.Terms) *ballastv1.SetAllowance {
	a := t.Allowance
	p := &ballastv1.SetAllowance{
		Account: account, Off: a.Off, Amount: a.Amount, Timezone: a.Zone, Rollover: a.Rollover, Times: a.Times, Free: t.Free, Now: a.Now,
		Price: unlessZero(t.Price), Currency: unlessZero(t.Currency),
		Name: unlessZero(a.Name), Only: codeTexts(&t.Only), Alerts: alertLevels(&a.Alerts), Prorate: unlessZero(a.Prorate),
		OpeningBalance: unlessZero(t.OpeningBalance), Left: limitIf(t.OpeningBalance, a.Left), PeriodEndsAt: unlessZero(a.PeriodEnd),
	}
	if a.Period != 0 {
		p.Every, p.From = scheduleTexts(&a.Schedule)
		p.Priority = new(uint32(t.Priority))
	}
	return p
}

// grantProto converts a grant. Its codes are numbers.
func grantProto(g *ledger.Grant) *ballastv1.GrantRecord {
	state := ballastv1.GrantState_GRANT_STATE_OPEN
	switch {
	case g.WasRevoked:
		state = ballastv1.GrantState_GRANT_STATE_REVOKED
	case g.Ended:
		state = ballastv1.GrantState_GRANT_STATE_EXPIRED
	case g.Waiting > 0:
		state = ballastv1.GrantState_GRANT_STATE_SCHEDULED
	case g.Left == 0 && g.Held == 0:
		state = ballastv1.GrantState_GRANT_STATE_SPENT
	}
	p := &ballastv1.GrantRecord{
		Id: g.ID, Account: g.Account, Ledger: g.Ledger, Scale: uint32(g.Scale), State: state, Origin: ballastv1.GrantOrigin(g.Origin),
		Priority: uint32(g.Priority), Free: g.Free, Amount: g.Amount, Left: g.Left, Held: g.Held, Spent: g.Spent, Expired: g.Expired,
		Revoked: g.Revoked, Carried: g.Carried, Created: g.Created, ExpiresAt: g.Expires,
		FirstSequence: g.FirstSequence, LastSequence: g.LastSequence,
		Only: codeTexts(&g.Only), StartsAt: unlessZero(g.Starts), Waiting: unlessZero(g.Waiting), Warn: unlessZero(g.Warn),
		Allowance: unlessZero(g.Allowance),
	}
	if g.HasPrice {
		p.Price, p.Currency = &g.Price, unlessZero(g.Currency)
		p.Deferred = &g.Deferred
	}
	return p
}

// namedCodes does the same as codeTexts for a set in an entry, with the names of the codes.
func namedCodes(e *fsm.StatementEntry, set *format.CodeSet) []string {
	texts := codeTexts(set)
	nameCodesBy(func(code uint32) string { return e.OnlyNames[code] }, texts)
	return texts
}

func grantChangeProto(e *fsm.StatementEntry, g *format.GrantChange) *ballastv1.GrantChange {
	p := &ballastv1.GrantChange{
		Id: string(g.ID), FirstSequence: g.First, Origin: ballastv1.GrantOrigin(g.Origin), Priority: uint32(g.Priority), Free: g.Free,
		Amount: g.Amount, Left: g.Left, Held: g.Held, ExpiresAt: g.Expires, Value: valueProto(&g.Value, g.Price),
		Only: namedCodes(e, &g.Only), StartsAt: unlessZero(g.Starts), Waiting: unlessZero(g.Waiting), Warn: unlessZero(g.Warn),
		Allowance: unlessZero(g.Allowance),
	}
	if p.Value != nil {
		p.Value.Returned = limitIf(g.HasReturned, g.Returned)
		p.Value.Forfeited = limitIf(g.Refunded, g.Forfeited)
		if e.Kind == format.EntryAllowanceGranted { // an upgrade may cost 0
			p.Value.Price = new(g.Price)
			if e.More().WhollyOpening { // shops charge this price, and another system has charged it
				p.Value.Price = new(int64(0))
			}
		}
	}
	return p
}

// fillExtension adds an entry's extension to the rest of it.
func fillExtension(p *ballastv1.Entry, e *fsm.StatementEntry) {
	x := e.Extension
	p.DueTime, p.Overrun, p.Excess, p.Spenders, p.Payer = x.Due, x.Overrun, x.Excess, e.Spenders, e.PayerAccount
	if e.Kind == format.EntryReversal { // on the wire, only a capture has an excess
		p.Excess = 0
	}
	for _, part := range x.Parts {
		p.Parts = append(p.Parts, &ballastv1.GrantPart{
			Grant: string(part.Grant), FirstSequence: part.First, Amount: part.Amount, Released: part.Released, Free: part.Free,
			Left: part.Left, Held: part.Held, Value: valueProto(&part.Value, 0), ChargedBack: unlessZero(part.ChargedBack),
			Restricted: unlessZero(part.Restricted), Waiting: unlessZero(part.Waiting),
		})
	}
	if x.Grant != nil {
		p.Grant = grantChangeProto(e, x.Grant)
	}
	p.DebitRestricted, p.CreditRestricted = unlessZero(x.DebitRestricted.After), unlessZero(x.CreditRestricted.After)
	if a := x.AllowanceAlert; a != nil {
		p.AllowanceAlert = &ballastv1.AllowanceAlert{
			Name: a.Name, Percent: uint32(a.Percent), Spent: a.Spent, Credit: a.Credit, StartedAt: a.Start, EndsAt: a.End,
		}
	}
	p.Chargeback, p.Disputed, p.ReversesPayout = chargebackProto(x.Chargeback), unlessZero(x.Disputed), unlessZero(x.OfPayout)
	p.OpeningBalance, p.OtherDebt = unlessZero(x.OpeningBalance), unlessZero(x.OtherDebt)
	p.PausesTopUps, p.Renewal = unlessZero(x.PausesTopUps), unlessZero(x.Renewal)
	p.ChargedHold = unlessZero(x.ChargedHold)
	p.Unpaid, p.WriteOff, p.BadDebt = unlessZero(x.Unpaid), unlessZero(x.WriteOff), unlessZero(x.BadDebt)
	fillCaps(p, e)
	t := x.Terms
	if t == nil {
		return
	}
	if t.Allowance != nil {
		p.Allowance = allowanceProto(e.CreditAccount, t)
		p.Allowance.Only = namedCodes(e, &t.Only)
	}
	if e.Kind == format.EntryLabelsSet || len(t.Labels) > 0 {
		p.LabelKeys = &ballastv1.LabelKeys{Set: t.Labels.KeyList(), Removed: t.RemovedLabels.KeyList()}
	}
	if e.Kind == format.EntryLedgerCreated && !t.NoDebtLimit {
		p.Limits = &ballastv1.LimitsAfter{}
	}
	if p.Limits != nil {
		p.Limits.ZeroDebtLimit = unlessZero(t.ZeroDebtLimit)
		p.Limits.DebtLimit, p.Parent = t.DebtLimit, string(t.Parent)
	}
	if p.LowBalance != nil {
		p.LowBalance.IgnoreHolds = t.IgnoreHolds
	}
	if p.TopUpPolicy != nil {
		p.TopUpPolicy.IgnoreHolds, p.TopUpPolicy.ExpiresIn = t.IgnoreHolds, t.Lifetime
		p.TopUpPolicy.Resume = t.Resume
		p.TopUpPolicy.RetryCard, p.TopUpPolicy.CollectDebt = unlessZero(t.RetryCard), unlessZero(t.CollectDebt)
		fillPolicyPrice(p.TopUpPolicy, t)
	}
	if p.TopUp != nil {
		p.TopUp.Price, p.TopUp.Currency = unlessZero(t.Price), unlessZero(t.Currency)
		p.TopUp.Final, p.TopUp.Reason = unlessZero(t.Final), unlessZero(t.Reason)
	}
}
