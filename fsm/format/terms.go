package format

// Terms has the fields of an operation that need cluster version 3 or later. They are part of its
// content. An operation that sets none of them has no Terms.
type Terms struct {
	// Overrun books work that was already delivered (KindDebit, KindCapture).
	Overrun bool
	// SpendGrants lets grants pay for money that goes to another account (KindTransfer, KindUpTo,
	// KindCapture).
	SpendGrants bool
	// InParts allows a refund of an entry that was partly refunded before (KindReverse).
	InParts bool
	// IgnoreHolds compares the threshold with the available balance plus what is held
	// (KindSetLowBalance, KindSetTopUp).
	IgnoreHolds bool
	// DebtLimit is how far a charge or an overrun may take the available balance below 0. It counts
	// only if HasDebtLimit is set (KindCreateAccount, KindSetLimits, and from cluster version 13 on
	// KindCreateLedger, KindSetLedgerLimits).
	HasDebtLimit bool
	DebtLimit    int64

	// Grant is the id of an existing grant (KindRevokeGrant, KindExtendGrant).
	Grant []byte
	// A grant ends at Expires, in Unix nanoseconds, or Lifetime nanoseconds after the operation
	// takes effect. At most one of them is set (KindGrant, KindExtendGrant). For KindSetTopUp, a
	// Lifetime makes each top-up buy a grant.
	Expires, Lifetime int64
	// Priority and Free place a grant in the order of spending (KindGrant, KindSetAllowance).
	Priority uint8
	Free     bool

	// Allowance is set for KindSetAllowance.
	Allowance *AllowanceTerms
	// Parent is the account whose money the new account spends (KindCreateAccount).
	Parent []byte
	// Caps are the account's new calendar caps (KindSetVelocity).
	Caps []CalendarCap
	// Resume ends the pause and the back-off of a policy. Its other terms may then be left out. It
	// needs cluster version 4 (KindSetTopUp).
	Resume bool

	// The fields below need cluster version 4 too.

	// NoGrants makes a hold leave the account's grants alone (KindHold).
	NoGrants bool
	// Price is what the customer paid for a grant (KindGrant), for each period (KindSetAllowance)
	// or for each top-up (KindSetTopUp, from cluster version 11 on). It counts only if HasPrice is
	// set. Without that an allowance or a policy keeps its price, and 0 removes it. For
	// KindLeaseTopUp, HasPrice alone says that the worker charges prices.
	HasPrice bool
	Price    int64
	// Currency is that of Price, or of the operation's Amount (KindChargeback), which is then in
	// that currency's minor units. Empty: the ledger's asset, in the ledger's minor units.
	Currency string
	// Payment is the id of the credit, grant or top-up to charge back, unless the operation's Entry
	// names it (KindChargeback). For KindRefund it is the id of the charge.
	Payment []byte
	// Only is the codes that credit pays for (KindGrant, KindSetAllowance), or that a list of caps
	// counts (KindSetVelocity, KindAddExtra). It counts only if HasOnly is set. Without that an
	// allowance keeps its codes.
	HasOnly bool
	Only    CodeSet
	// Starts is when a grant begins, in Unix nanoseconds, and its Lifetime counts from then. Warn
	// is how many nanoseconds before its end an entry warns of that (KindGrant).
	Starts, Warn int64
	// Period names a calendar cap in the list for Only (KindAddExtra).
	Period Period

	// Refund is the money that goes back, in Currency. It counts only if HasRefund is set, and
	// needs cluster version 5 (KindRevokeGrant).
	HasRefund bool
	Refund    int64

	// OpeningBalance books a balance from another system, or corrects one. It needs cluster version
	// 6 (KindCredit, KindDebit), 12 (KindGrant), or 13 (KindSetAllowance).
	OpeningBalance bool

	// The fields below need cluster version 7.

	// Keep has the terms that stay as they are: see merge.go (KindSetAllowance, KindSetVelocity,
	// KindSetTopUp).
	Keep TermSet
	// KeepOff refuses to start an allowance again that is off (KindSetAllowance).
	KeepOff bool
	// Labels are the labels to set (KindCreateAccount, KindSetLabels), and RemovedLabels the keys
	// to remove (KindSetLabels). In an entry and in the content, Labels has only the keys.
	Labels, RemovedLabels Labels

	// Suspended makes a freeze refuse only new work. It needs cluster version 11 (KindSetFrozen).
	Suspended bool

	// The fields below need cluster version 13.

	// NoDebtLimit removes a stated debt limit (KindSetLimits, KindSetLedgerLimits). In an entry
	// about a ledger, it says that the ledger states none.
	NoDebtLimit bool
	// ZeroDebtLimit states a debt limit of 0 (KindCreateAccount, and entries). It is not content,
	// because a request with a limit of 0 had the content of one without a limit before version 13.
	ZeroDebtLimit bool
	// Final says that a declined card must not be tried again, and Reason why it was declined
	// (KindSettleTopUp).
	Final  bool
	Reason string

	// The fields below need cluster version 14.

	// RetryCard ends the final decline of a policy's card, and CollectDebt lets top-ups pay the
	// account's present debt. As with Resume, the terms may be left out (KindSetTopUp).
	RetryCard, CollectDebt bool
	// AlreadyBooked makes a credit a past payment (KindCredit).
	AlreadyBooked bool
	// UsedCaps are the caps that start part-used (KindSetVelocity).
	UsedCaps []UsedCap
}

// EndsObstacle reports whether the terms ask to end something that holds top-ups back.
func (t *Terms) EndsObstacle() bool { return t.Resume || t.RetryCard || t.CollectDebt }

var noTerms Terms

// GetTerms returns the operation's terms. It never returns nil.
func (op *Operation) GetTerms() *Terms {
	if op.simple || op.Terms == nil {
		return &noTerms
	}
	return op.Terms
}

func (t *Terms) code(c *coder) {
	hasGrant := len(t.Grant) > 0 || t.Expires != 0 || t.Lifetime != 0 || t.Priority != 0
	hasAllowance, hasParent, hasCaps := t.Allowance != nil, len(t.Parent) > 0, len(t.Caps) > 0
	hasCurrency, hasPayment := t.Currency != "", len(t.Payment) > 0
	hasStart, hasWarning := t.Starts != 0, t.Warn != 0
	hasAlerts, hasPeriod := haveAlerts(t.Caps), t.Period != 0
	hasKeep := t.Keep != 0
	hasLabels := len(t.Labels) > 0
	hasRemovedLabels := len(t.RemovedLabels) > 0
	hasReason := t.Reason != ""
	hasUsedCaps := len(t.UsedCaps) > 0
	c.flags(&t.Overrun, &t.SpendGrants, &t.InParts, &t.IgnoreHolds, &t.Free, &t.HasDebtLimit, &hasGrant, &hasAllowance, &hasParent, &hasCaps,
		&t.Resume, &t.NoGrants, &t.HasPrice, &hasCurrency, &hasPayment, &t.HasOnly, &hasStart, &hasWarning, &hasAlerts, &hasPeriod,
		&t.HasRefund, &t.OpeningBalance, &hasKeep, &t.KeepOff, &hasLabels, &hasRemovedLabels, &t.Suspended,
		&t.NoDebtLimit, &t.ZeroDebtLimit, &t.Final, &hasReason, &t.RetryCard, &t.CollectDebt, &t.AlreadyBooked, &hasUsedCaps)
	if t.HasDebtLimit {
		c.ints(&t.DebtLimit)
	}
	if hasGrant {
		c.bytes(&t.Grant)
		c.ints(&t.Expires, &t.Lifetime)
		codeUint(c, &t.Priority)
		c.require(len(t.Grant) > 0 || t.Expires != 0 || t.Lifetime != 0 || t.Priority != 0)
	}
	if present(c, hasAllowance, &t.Allowance) {
		t.Allowance.code(c)
	}
	if hasParent {
		c.bytes(&t.Parent)
		c.require(len(t.Parent) > 0)
	}
	if hasCaps {
		length(c, &t.Caps, MaxAllCaps)
		c.require(len(t.Caps) > 0)
		for i := range t.Caps {
			t.Caps[i].code(c)
		}
	}
	if t.HasPrice {
		c.ints(&t.Price)
	}
	if hasCurrency {
		c.text(&t.Currency)
		c.require(t.Currency != "")
	}
	if hasPayment {
		c.bytes(&t.Payment)
		c.require(len(t.Payment) > 0)
	}
	if t.HasOnly {
		t.Only.code(c)
	}
	c.optionalInt(hasStart, &t.Starts)
	c.optionalInt(hasWarning, &t.Warn)
	if hasAlerts {
		codeAlerts(c, t.Caps)
	}
	if hasPeriod {
		codeUint(c, &t.Period)
		c.require(t.Period != 0)
	}
	if t.HasRefund {
		c.ints(&t.Refund)
	}
	if hasKeep {
		codeUint(c, &t.Keep)
		c.require(t.Keep != 0)
	}
	t.Labels.code(c, hasLabels)
	t.RemovedLabels.code(c, hasRemovedLabels)
	if hasReason {
		c.text(&t.Reason)
		c.require(t.Reason != "")
	}
	if hasUsedCaps {
		codeUsedCaps(c, &t.UsedCaps)
	}
}

// appendPayload encodes the terms for the operation's appendPayload. Terms that set nothing ask for
// the same as none.
func (t *Terms) appendPayload(dst []byte) []byte {
	if t.fields() == 0 {
		return dst
	}
	if len(t.Labels) > 0 {
		t = new(*t)
		t.Labels = t.Labels.Keys()
	}
	c := coder{b: dst}
	t.code(&c)
	return c.b
}

// Facts is what the leader has looked up for an operation, because the state machine reads neither
// the journal nor zone files. It is not part of the operation's content.
type Facts struct {
	// Zones are time zones that the operation names and that the state lacks, or has in another
	// form.
	Zones []Zone
	// Source describes the entry that the operation reverses or charges back: see SourceOf.
	Source *Extension
	// Payment is the entry that the operation's Terms.Payment names, or 0 if the journal has none.
	// The operation's Original says what it moved.
	Payment uint64
	// Overrun is set if a refund names a capture above its hold. It needs cluster version 5.
	Overrun *Overrun
	// ByCharger says that the caller may only charge. It matters only for reserved holds, and needs
	// cluster version 5.
	ByCharger bool

	// The fields below need cluster version 10.

	// RivalsThrough is the newest entry that the search for the operation's rivals has covered. It
	// is 0 if the state remembered no rival then.
	RivalsThrough uint64
	// HoldInParts and HoldCode describe the hold of a charge's HoldEnd.
	HoldInParts bool
	HoldCode    uint32
	// Uncharged is what a charge that is replayed after a restore must leave uncharged. It counts
	// only if HasUncharged is set.
	HasUncharged bool
	Uncharged    int64

	// RefundTooLate says that the entry to be reversed is older than the caller's token may refund.
	// It needs cluster version 11.
	RefundTooLate bool

	// The fields below need cluster version 13.

	// Guarded makes the state refuse the operation if it looks like a mistake. The leader sets it
	// on all that sets terms, prices or refunds, except on what a restore brings back. An operation
	// admitted before the raise lacks it, because its proposal could not carry the fields below.
	Guarded bool
	// Confirmed says that the caller has accepted a loss, with `replace` or `forfeit`.
	Confirmed bool
	// Merges says that the caller has asked for a merge, even if that keeps no term.
	Merges bool
	// LeavesCharges says that a refund names a group's id, and that the group's other charges stay.
	LeavesCharges bool
}

var noFacts Facts

// GetFacts returns the operation's facts. It never returns nil.
func (op *Operation) GetFacts() *Facts {
	if op.simple || op.Facts == nil {
		return &noFacts
	}
	return op.Facts
}

// OwnFacts returns the operation's facts for a change. Other operations may share the present ones.
func (op *Operation) OwnFacts() *Facts {
	op.Facts = new(*op.GetFacts())
	op.simple = false
	return op.Facts
}

// ByCharger returns Facts.ByCharger.
func (op *Operation) ByCharger() bool { return op.Facts != nil && op.Facts.ByCharger }

// AppendTerms appends the operation's Terms, Facts and IfLabels in the form that proposals carry.
func AppendTerms(dst []byte, op *Operation) []byte {
	c := coder{b: dst}
	op.codeTerms(&c)
	return c.b
}

// DecodeTerms reads what AppendTerms wrote at the start of b, and returns the rest of b. It returns
// false if the bytes do not decode.
func DecodeTerms(b []byte, op *Operation) (rest []byte, ok bool) {
	c := coder{b: b, reading: true}
	op.codeTerms(&c)
	return c.b, !c.failed
}

func (op *Operation) codeTerms(c *coder) {
	hasTerms := op.Terms != nil
	hasFacts := op.Facts != nil
	hasIfLabels := len(op.IfLabels) > 0
	c.flags(&hasTerms, &hasFacts, &hasIfLabels)
	c.require(hasTerms || hasFacts || hasIfLabels)
	op.IfLabels.code(c, hasIfLabels)
	if present(c, hasTerms, &op.Terms) {
		op.Terms.code(c)
	}
	if !present(c, hasFacts, &op.Facts) {
		return
	}
	f := op.Facts
	length(c, &f.Zones, MaxAllCaps)
	for i := range f.Zones {
		f.Zones[i].code(c)
	}
	hasSource, hasPayment := f.Source != nil, f.Payment != 0
	hasOverrun := f.Overrun != nil
	hasRivals := f.RivalsThrough != 0
	hasHoldCode := f.HoldCode != 0
	c.flags(&hasSource, &hasPayment, &hasOverrun, &f.ByCharger, &hasRivals, &f.HoldInParts, &f.HasUncharged, &hasHoldCode,
		&f.RefundTooLate, &f.Guarded, &f.Confirmed, &f.Merges, &f.LeavesCharges)
	if present(c, hasSource, &f.Source) {
		f.Source.code(c)
	}
	if hasPayment {
		codeUint(c, &f.Payment)
		c.require(f.Payment != 0)
	}
	if present(c, hasOverrun, &f.Overrun) {
		f.Overrun.code(c)
	}
	if hasRivals {
		codeUint(c, &f.RivalsThrough)
		c.require(f.RivalsThrough != 0)
	}
	if f.HasUncharged {
		c.ints(&f.Uncharged)
	}
	if hasHoldCode {
		codeUint(c, &f.HoldCode)
		c.require(f.HoldCode != 0)
	}
}
