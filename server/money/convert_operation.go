package money

import (
	"cmp"
	"fmt"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// originalFunc returns what an entry moved, or the zero value if there is no such entry. It also
// returns who paid. An error ends the request.
type originalFunc func(sequence uint64, madeBy string) (moved format.Original, source *format.Extension, err error)

// operationReader converts operations from the wire to the ledger's form. The returned operation is
// valid until the next call, so that a batch needs no allocation for each.
type operationReader struct {
	op      format.Operation
	terms   format.Terms
	scratch []byte
	// original, payment, charge and hasZone are those of the admission. zones are those that the
	// request has named so far.
	original originalFunc
	payment  paymentFunc
	charge   paymentFunc
	hasZone  func(*format.Zone) bool
	zones    []*format.Zone
	// now is the issue time of operations that have none, unless their id contains it. 0: it is
	// required.
	now int64
}

// read converts p and checks its fields.
func (r *operationReader) read(p *ballastv1.Operation) (*format.Operation, error) {
	r.scratch, r.terms = r.scratch[:0], format.Terms{}
	r.op = format.Operation{
		ID:         r.bytes(p.GetId()),
		Attempt:    max(p.GetAttempt(), 1),
		Linked:     p.GetLinked(),
		IssuedAt:   p.GetIssuedAt(),
		EventTime:  p.GetEventTime(),
		Code:       p.GetCode(),
		Reference:  r.bytes(p.GetReference()),
		IfVersion:  p.GetIfVersion(),
		Optimistic: p.GetOptimistic(),
	}
	if r.op.IssuedAt == 0 {
		r.op.IssuedAt = r.now
	}
	err := r.kind(p)
	if err == nil {
		r.op.IfLabels, err = readLabels("if_labels", p.GetIfLabels())
	}
	if err != nil {
		return nil, err
	}
	if !r.terms.Empty() {
		r.op.Terms = &r.terms
	}
	if err := format.Validate(&r.op); err != nil {
		return nil, err
	}
	if err := r.lookUp(p); err != nil {
		return nil, err
	}
	return &r.op, nil
}

// lookUp adds what the journal has about the entry that the operation names, if it names one.
func (r *operationReader) lookUp(p *ballastv1.Operation) (err error) {
	var facts format.Facts
	switch op := &r.op; {
	case op.Entry != 0:
		op.Original, facts.Source, err = r.original(op.Entry, madeBy(p))
	case op.Kind == format.KindRefund:
		op.Original, facts, err = r.charge(r.terms.Payment)
	case p.GetChargeback().GetMadeBy() != "":
		return &format.FieldError{Field: "made_by", Problem: "can be sent only together with a sequence number"}
	case len(r.terms.Payment) > 0:
		op.Original, facts, err = r.payment(r.terms.Payment)
	}
	if facts.Source != nil || facts.Payment != 0 {
		r.op.Facts = new(facts)
	}
	return err
}

func (r *operationReader) kind(p *ballastv1.Operation) (err error) {
	op, t := &r.op, &r.terms
	switch k := p.GetKind().(type) {
	case *ballastv1.Operation_Credit:
		op.Kind, op.Credit, op.Amount = format.KindCredit, r.bytes(k.Credit.GetAccount()), k.Credit.GetAmount()
		t.OpeningBalance, t.AlreadyBooked = k.Credit.GetOpeningBalance(), k.Credit.GetAlreadyBooked()
	case *ballastv1.Operation_Debit:
		op.Kind, op.Debit, op.Amount = format.KindDebit, r.bytes(k.Debit.GetAccount()), k.Debit.GetAmount()
		t.Overrun, t.OpeningBalance = k.Debit.GetOverrun(), k.Debit.GetOpeningBalance()
	case *ballastv1.Operation_Transfer:
		op.Kind, op.Amount = format.KindTransfer, k.Transfer.GetAmount()
		op.Debit, op.Credit = r.bytes(k.Transfer.GetDebitAccount()), r.bytes(k.Transfer.GetCreditAccount())
		t.SpendGrants = k.Transfer.GetSpendGrants()
	case *ballastv1.Operation_CreateLedger:
		return r.createLedger(k.CreateLedger)
	case *ballastv1.Operation_CreateAccount:
		c := k.CreateAccount
		op.Kind, op.Credit, op.Ledger = format.KindCreateAccount, r.bytes(c.GetAccount()), r.bytes(c.GetLedger())
		op.HasFloor, op.Floor = c.GetFloor() != 0, c.GetFloor()
		op.HasCeiling, op.Ceiling = c.Ceiling != nil, c.GetCeiling()
		t.HasDebtLimit, t.DebtLimit, t.Parent = c.GetDebtLimit() != 0, c.GetDebtLimit(), r.bytes(c.GetParent())
		t.ZeroDebtLimit = c.DebtLimit != nil && !t.HasDebtLimit && c.GetParent() == "" && !op.NamesStandby()
		t.Labels, err = readLabels("labels", c.GetLabels())
		return err
	case *ballastv1.Operation_SetLabels:
		return r.setLabels(k.SetLabels)
	case *ballastv1.Operation_SetLimits:
		l := k.SetLimits
		op.Kind, op.Credit, op.NoCeiling = format.KindSetLimits, r.bytes(l.GetAccount()), l.GetNoCeiling()
		op.HasFloor, op.Floor = l.Floor != nil, l.GetFloor()
		op.HasCeiling, op.Ceiling = l.Ceiling != nil, l.GetCeiling()
		t.HasDebtLimit, t.DebtLimit, t.NoDebtLimit = l.DebtLimit != nil, l.GetDebtLimit(), l.GetNoDebtLimit()
	case *ballastv1.Operation_SetLedgerLimits:
		l := k.SetLedgerLimits
		op.Kind, op.Ledger = format.KindSetLedgerLimits, r.bytes(l.GetLedger())
		t.HasDebtLimit, t.DebtLimit, t.NoDebtLimit = l.DebtLimit != nil, l.GetDebtLimit(), l.GetNoDebtLimit()
	case *ballastv1.Operation_SetFrozen:
		f := k.SetFrozen
		op.Kind, op.Credit = format.KindSetFrozen, r.bytes(f.GetAccount())
		op.Frozen, op.FrozenCredits = f.GetFrozen(), f.GetCreditsToo()
		t.Suspended = f.GetSuspended()
	case *ballastv1.Operation_CloseAccount:
		op.Kind, op.Credit = format.KindCloseAccount, r.bytes(k.CloseAccount.GetAccount())
	case *ballastv1.Operation_SetVelocity:
		return r.setVelocity(k.SetVelocity)
	case *ballastv1.Operation_AddExtra:
		return r.addExtra(k.AddExtra)
	case *ballastv1.Operation_SetLowBalance:
		op.Kind, op.Credit, op.Amount = format.KindSetLowBalance, r.bytes(k.SetLowBalance.GetAccount()), k.SetLowBalance.GetThreshold()
		t.IgnoreHolds = k.SetLowBalance.GetIgnoreHolds()
	case *ballastv1.Operation_TransferUpTo:
		op.Kind, op.Amount = format.KindUpTo, k.TransferUpTo.GetAmount()
		op.Debit, op.Credit = r.bytes(k.TransferUpTo.GetDebitAccount()), r.bytes(k.TransferUpTo.GetCreditAccount())
		t.SpendGrants = k.TransferUpTo.GetSpendGrants()
	case *ballastv1.Operation_BoundedChange:
		r.boundedChange(k.BoundedChange)
	case *ballastv1.Operation_Reverse:
		op.Kind, op.Entry, t.InParts = format.KindReverse, k.Reverse.GetSequence(), k.Reverse.GetInParts()
		return r.partOrAll(cmp.Or(k.Reverse, &ballastv1.Reverse{}).Amount)
	case *ballastv1.Operation_Hold:
		op.Kind, op.Debit, op.Amount = format.KindHold, r.bytes(k.Hold.GetAccount()), k.Hold.GetAmount()
		op.Timeout, op.Parts = k.Hold.GetTimeout(), k.Hold.GetInParts()
		t.NoGrants = k.Hold.GetNoGrants()
	case *ballastv1.Operation_CaptureHold:
		c := cmp.Or(k.CaptureHold, &ballastv1.CaptureHold{})
		op.Kind, op.Hold = format.KindCapture, r.bytes(c.GetHold())
		op.Credit, op.Last = r.bytes(c.GetCreditAccount()), c.GetLast()
		t.Overrun, t.SpendGrants = c.GetOverrun(), c.GetSpendGrants()
		return r.partOrAll(c.Amount)
	case *ballastv1.Operation_Charge:
		return r.readCharge(k.Charge)
	case *ballastv1.Operation_VoidHold:
		op.Kind, op.Hold = format.KindVoid, r.bytes(k.VoidHold.GetHold())
	case *ballastv1.Operation_ExtendHold:
		op.Kind, op.Hold, op.Timeout = format.KindExtend, r.bytes(k.ExtendHold.GetHold()), k.ExtendHold.GetTimeout()
	case *ballastv1.Operation_SetTopUpPolicy:
		return r.setTopUpPolicy(opinfo.PolicyAsSent(k.SetTopUpPolicy))
	case *ballastv1.Operation_LeaseTopUp:
		op.Kind, op.Timeout = format.KindLeaseTopUp, k.LeaseTopUp.GetTimeout()
		op.TopUp = &format.TopUpFields{ID: r.bytes(k.LeaseTopUp.GetTopUp())}
		t.HasPrice = k.LeaseTopUp.GetPriced()
	case *ballastv1.Operation_SettleTopUp:
		return r.settleTopUp(k.SettleTopUp)
	case *ballastv1.Operation_CreateGrant:
		return r.createGrant(k.CreateGrant)
	case *ballastv1.Operation_ExtendGrant:
		g := k.ExtendGrant
		op.Kind, t.Grant, t.Expires, t.Lifetime = format.KindExtendGrant, r.bytes(g.GetGrant()), g.GetExpiresAt(), g.GetExpiresIn()
	case *ballastv1.Operation_RevokeGrant:
		return r.revokeGrant(k.RevokeGrant)
	case *ballastv1.Operation_Refund:
		return r.refund(k.Refund)
	case *ballastv1.Operation_WriteOff:
		return r.writeOff(k.WriteOff)
	case *ballastv1.Operation_Payout:
		return r.payout(k.Payout)
	case *ballastv1.Operation_Chargeback:
		b := cmp.Or(k.Chargeback, &ballastv1.Chargeback{})
		op.Kind, op.Entry = format.KindChargeback, b.GetSequence()
		t.Payment = r.bytes(b.GetPayment())
		r.currency(b.GetCurrency())
		return r.partOrAll(b.Amount)
	case *ballastv1.Operation_SetAllowance:
		return r.setAllowance(opinfo.AllowanceAsSent(k.SetAllowance))
	default:
		return &format.FieldError{Field: "kind", Problem: "want one of the kinds that this version knows, found none"}
	}
	return nil
}

// partOrAll reads an amount that is left out to take everything. The log writes everything as 0,
// so a 0 that was sent must not get there.
func (r *operationReader) partOrAll(amount *int64) error {
	if amount == nil {
		return nil
	}
	if *amount <= 0 {
		return &format.FieldError{Field: "amount", Problem: "want 1 to 2^63-1 minor units, or no amount for all that is left"}
	}
	r.op.Amount = *amount
	return nil
}

func (r *operationReader) boundedChange(c *ballastv1.BoundedChange) {
	op := &r.op
	op.HasCeiling, op.Ceiling, op.Parts = true, c.GetBound(), c.GetPartial()
	if c.GetAmount() < 0 {
		op.Kind, op.Debit, op.Amount = format.KindBoundedDebit, r.bytes(c.GetAccount()), -c.GetAmount()
	} else {
		op.Kind, op.Credit, op.Amount = format.KindBoundedCredit, r.bytes(c.GetAccount()), c.GetAmount()
	}
}

func (r *operationReader) createLedger(c *ballastv1.CreateLedger) error {
	if c.GetScale() > format.MaxScale { // before the conversion to fewer bits
		return &format.FieldError{Field: "scale", Problem: fmt.Sprintf("want 0 to %d decimal places", format.MaxScale)}
	}
	op := &r.op
	op.Kind, op.Ledger, op.Asset = format.KindCreateLedger, r.bytes(c.GetName()), r.bytes(c.GetAsset())
	op.Scale = uint8(c.GetScale())
	r.terms.HasDebtLimit, r.terms.DebtLimit = c.DebtLimit != nil, c.GetDebtLimit()
	return nil
}

func (r *operationReader) setTopUpPolicy(p *ballastv1.SetTopUpPolicy) error {
	op := &r.op
	op.Kind, op.Credit, op.Debit, op.Amount = format.KindSetTopUp, r.bytes(p.GetAccount()), r.bytes(p.GetSourceAccount()), p.GetAmount()
	op.TopUp = &format.TopUpFields{
		Off: p.GetOff(), Threshold: p.GetThreshold(), Target: p.GetTarget(), BackOff: p.GetBackOff(), KeyLifetime: p.GetKeyLifetime(),
		RoundTo: p.GetRoundTo(), Payment: r.bytes(p.GetPaymentReference()),
	}
	r.terms.IgnoreHolds, r.terms.Lifetime = p.GetIgnoreHolds(), p.GetExpiresIn()
	r.terms.Resume, r.terms.RetryCard, r.terms.CollectDebt = p.GetResume(), p.GetRetryCard(), p.GetCollectDebt()
	hasPrice := p != nil && p.Price != nil
	if hasPrice && p.GetPrice() <= 0 { // a price that came out as 0 must not charge the card the amount
		return &format.FieldError{Field: "price", Problem: "want more than 0. To remove the price, name it in remove"}
	}
	if err := opinfo.CheckOffer(p); err != nil {
		return &format.FieldError{Field: "price", Problem: err.Error()}
	}
	r.terms.HasPrice, r.terms.Price = hasPrice || opinfo.RemovesPrice(p), p.GetPrice()
	r.currency(p.GetCurrency())
	if c := p.GetCountCap(); c != nil {
		if c.GetWindow() == 0 { // it would mean "no cap"
			return &format.FieldError{Field: "count_cap", Problem: "want a window of 1 second to 400 days"}
		}
		op.Caps[0] = format.Cap{Window: c.GetWindow(), Limit: c.GetLimit()}
	}
	if c := p.GetSumCap(); c != nil {
		if c.AlreadyUsed != nil {
			return &format.FieldError{Field: "already_used", Problem: "want none in sum_cap, because only an account's caps can start part-used"}
		}
		if c.GetWindow() == 0 {
			return &format.FieldError{Field: "sum_cap", Problem: "want a window of 1 second to 400 days"}
		}
		op.Caps[1] = format.Cap{Window: c.GetWindow(), Limit: c.GetLimit()}
	}
	return r.mergePolicy(p)
}

func (r *operationReader) settleTopUp(s *ballastv1.SettleTopUp) error {
	outcome := s.GetOutcome()
	if outcome < 0 || outcome > ballastv1.TopUpOutcome_TOP_UP_OUTCOME_UNKNOWN { // before the conversion to fewer bits
		return &format.FieldError{Field: "outcome", Problem: "want succeeded, declined or unknown"}
	}
	r.op.Kind = format.KindSettleTopUp
	r.op.TopUp = &format.TopUpFields{ID: r.bytes(s.GetTopUp()), Outcome: format.TopUpOutcome(outcome), Lease: s.GetLease()}
	r.terms.Final, r.terms.Reason = s.GetFinal(), s.GetReason()
	return nil
}

// bytes copies s to the scratch buffer. If the buffer has to grow, earlier slices keep the old one.
func (r *operationReader) bytes(s string) []byte {
	start := len(r.scratch)
	r.scratch = append(r.scratch, s...)
	return r.scratch[start:len(r.scratch):len(r.scratch)]
}

// accountOn returns the account that p names on a side, or "".
func accountOn(p *ballastv1.Operation, side format.Side) string {
	switch side {
	case format.SideDebit:
		return opinfo.AccountOn(p, opinfo.Debited)
	case format.SideCredit:
		return opinfo.AccountOn(p, opinfo.Credited)
	}
	return ""
}

func (r *operationReader) readCharge(p *ballastv1.Charge) error {
	r.op.Kind = format.KindCharge
	r.op.Debit = r.bytes(p.GetAccount())
	r.op.Hold = r.bytes(p.GetHold())
	r.op.Amount = p.GetAmount()
	if p != nil && p.LeaveUncharged != nil {
		r.op.Facts = &format.Facts{HasUncharged: true, Uncharged: p.GetLeaveUncharged()}
	}
	if !format.ValidReference(r.op.Hold) { // otherwise the error would name the id that is derived from it
		return &format.FieldError{Field: "hold", Problem: "want at most 255 bytes of UTF-8 without control characters"}
	}
	return nil
}
