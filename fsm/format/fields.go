package format

// fieldSet is a set of the optional fields of an Operation.
type fieldSet uint64

const (
	fieldDebit fieldSet = 1 << iota
	fieldCredit
	fieldAmount
	fieldLedger
	fieldAsset // with the scale
	fieldFloor
	fieldCeiling
	fieldNoCeiling
	fieldFrozen // with FrozenCredits
	fieldHold
	fieldTimeout
	fieldParts
	fieldLast
	fieldIfVersion
	fieldEntry // with Original
	fieldCaps
	fieldTopUp
	// These are in Terms.
	fieldOverrun
	fieldSpendGrants
	fieldInParts
	fieldIgnoreHolds
	fieldDebtLimit
	fieldGrant
	fieldExpires
	fieldLifetime
	fieldGrantOrder // Priority and Free
	fieldAllowance
	fieldParent
	fieldCalendarCaps
	fieldResume // with RetryCard and CollectDebt
	fieldNoGrants
	fieldPrice // with HasPrice
	fieldCurrency
	fieldPayment
	fieldOnly // with HasOnly
	fieldStarts
	fieldWarn
	fieldPeriod
	fieldRefund // with HasRefund
	fieldOpeningBalance
	fieldKeep
	fieldKeepOff
	fieldLabels
	fieldRemovedLabels
	fieldSuspended
	fieldNoDebtLimit
	fieldZeroDebtLimit
	fieldDecline // Final and Reason
	fieldAlreadyBooked
	fieldUsedCaps
)

// termNames has the names in ballast.v1 of the fields that cluster version 3 added to older kinds.
var termNames = []struct {
	field fieldSet
	name  string
}{
	{fieldOverrun, "overrun"},
	{fieldSpendGrants, "spend_grants"},
	{fieldInParts, "in_parts"},
	{fieldIgnoreHolds, "ignore_holds"},
	{fieldDebtLimit, "debt_limit"},
	{fieldLifetime, "expires_in"},
	{fieldParent, "parent"},
	{fieldCalendarCaps, "calendar_caps"},
}

// only returns the set if the condition holds, and otherwise the empty set.
func (f fieldSet) only(condition bool) fieldSet { return f * fieldSet(bit(condition)) }

// fields returns the optional fields that the operation sets.
func (op *Operation) fields() fieldSet {
	common := fieldDebit.only(len(op.Debit) > 0) | fieldCredit.only(len(op.Credit) > 0) | fieldAmount.only(op.Amount != 0)
	if op.simple {
		return common
	}
	return common |
		fieldLedger.only(len(op.Ledger) > 0) |
		fieldAsset.only(len(op.Asset) > 0 || op.Scale != 0) |
		fieldFloor.only(op.HasFloor || op.Floor != 0) |
		fieldCeiling.only(op.HasCeiling || op.Ceiling != 0) |
		fieldNoCeiling.only(op.NoCeiling) |
		fieldFrozen.only(op.Frozen || op.FrozenCredits) |
		fieldHold.only(len(op.Hold) > 0) |
		fieldTimeout.only(op.Timeout != 0) |
		fieldParts.only(op.Parts) |
		fieldLast.only(op.Last) |
		fieldIfVersion.only(op.IfVersion != 0) |
		fieldEntry.only(op.Entry != 0 || op.Original != Original{}) |
		fieldCaps.only(op.Caps != [MaxCaps]Cap{}) |
		fieldTopUp.only(op.TopUp != nil) |
		op.Terms.fields()
}

// Empty reports whether the terms set nothing.
func (t *Terms) Empty() bool { return t.fields() == 0 }

func (t *Terms) fields() fieldSet {
	if t == nil {
		return 0
	}
	return fieldOverrun.only(t.Overrun) |
		fieldSpendGrants.only(t.SpendGrants) |
		fieldInParts.only(t.InParts) |
		fieldIgnoreHolds.only(t.IgnoreHolds) |
		fieldDebtLimit.only(t.HasDebtLimit || t.DebtLimit != 0) |
		fieldGrant.only(len(t.Grant) > 0) |
		fieldExpires.only(t.Expires != 0) |
		fieldLifetime.only(t.Lifetime != 0) |
		fieldGrantOrder.only(t.Priority != 0 || t.Free) |
		fieldAllowance.only(t.Allowance != nil) |
		fieldParent.only(len(t.Parent) > 0) |
		fieldCalendarCaps.only(len(t.Caps) > 0) |
		fieldResume.only(t.EndsObstacle()) |
		fieldNoGrants.only(t.NoGrants) |
		fieldPrice.only(t.HasPrice || t.Price != 0) |
		fieldCurrency.only(t.Currency != "") |
		fieldPayment.only(len(t.Payment) > 0) |
		fieldOnly.only(t.HasOnly || !t.Only.IsAll()) |
		fieldStarts.only(t.Starts != 0) |
		fieldWarn.only(t.Warn != 0) |
		fieldPeriod.only(t.Period != 0) |
		fieldRefund.only(t.HasRefund || t.Refund != 0) |
		fieldOpeningBalance.only(t.OpeningBalance) |
		fieldKeep.only(t.Keep != 0) |
		fieldKeepOff.only(t.KeepOff) |
		fieldLabels.only(len(t.Labels) > 0) |
		fieldRemovedLabels.only(len(t.RemovedLabels) > 0) |
		fieldNoDebtLimit.only(t.NoDebtLimit) |
		fieldZeroDebtLimit.only(t.ZeroDebtLimit) |
		fieldSuspended.only(t.Suspended) |
		fieldAlreadyBooked.only(t.AlreadyBooked) |
		fieldUsedCaps.only(len(t.UsedCaps) > 0) |
		fieldDecline.only(t.Final || t.Reason != "")
}

// Since returns the lowest cluster version at which the operation may be proposed, and the field,
// as ballast.v1 calls it, that needs this version.
func (op *Operation) Since() (version uint32, field string) {
	switch t := op.GetTerms(); {
	case t.RetryCard:
		return Version14, "retry_card"
	case t.CollectDebt:
		return Version14, "collect_debt"
	case op.Kind == KindWriteOff:
		return Version14, "kind"
	case t.AlreadyBooked:
		return Version14, "already_booked"
	case len(t.UsedCaps) > 0:
		return Version14, "already_used"
	case op.Kind == KindSetLedgerLimits:
		return Version13, "kind"
	case t.NoDebtLimit:
		return Version13, "no_debt_limit"
	case t.ZeroDebtLimit, t.HasDebtLimit && op.Kind == KindCreateLedger:
		return Version13, "debt_limit"
	case t.Final:
		return Version13, "final"
	case t.Reason != "":
		return Version13, "reason"
	case t.OpeningBalance && op.Kind == KindSetAllowance:
		return Version13, "opening_balance"
	case t.OpeningBalance && op.Kind == KindGrant:
		return Version12, "opening_balance"
	case t.Suspended:
		return Version11, "suspended"
	case t.namesTotalCap():
		return Version11, "period"
	case t.HasPrice && op.Kind == KindSetTopUp:
		return Version11, "price"
	case t.HasPrice && op.Kind == KindLeaseTopUp:
		return Version11, "priced"
	case op.Kind == KindCharge:
		return Version10, "kind"
	case op.Kind == KindSetLabels:
		return Version7, "kind"
	case len(t.Labels) > 0:
		return Version7, "labels"
	case op.HasLabelCondition():
		return Version7, "if_labels"
	case t.Keep != 0:
		return Version7, "merge"
	case t.KeepOff:
		return Version7, "keep_off"
	case t.OpeningBalance:
		return Version6, "opening_balance"
	}
	if op.IsAppliedElsewhere() {
		return Version6, "account"
	}
	if op.NamesStandby() {
		return Version5, "account"
	}
	if field := op.GetTerms().needsVersion5(); field != "" {
		return Version5, field
	}
	if field := op.needsVersion4(); field != "" {
		return Version4, field
	}
	if !op.simple && op.Optimistic && op.Kind.Since() <= Version3 {
		return Version3, "optimistic"
	}
	if since := op.Kind.Since(); since > Version1 {
		return since, "kind"
	}
	if !op.simple && op.Terms != nil {
		for _, term := range termNames {
			if op.Terms.fields()&term.field != 0 {
				return Version3, term.name
			}
		}
		return Version3, "kind"
	}
	switch {
	case len(op.ID) > MaxShortText:
		return Version2, "id"
	case len(op.Reference) > MaxShortText:
		return Version2, "reference"
	case op.simple:
	case len(op.Hold) > MaxShortText:
		return Version2, "hold"
	case op.GetTopUp().RoundTo != 0:
		return Version2, "round_to"
	}
	return Version1, "kind"
}

// needsVersion4 returns the field that needs cluster version 4, or "".
func (op *Operation) needsVersion4() string {
	switch t := op.GetTerms(); {
	case op.Kind.Since() == Version4:
		return "kind"
	case t == &noTerms:
	case t.Resume:
		return "resume"
	case t.NoGrants:
		return "no_grants"
	case t.HasPrice:
		return "price"
	case op.Kind == KindRevokeGrant && op.Amount != 0:
		return "amount"
	case t.HasOnly:
		return "only"
	case t.Starts != 0:
		return "starts_at"
	case t.Warn != 0:
		return "warn"
	case haveAlerts(t.Caps):
		return "alerts"
	case t.Allowance != nil:
		return t.Allowance.needsVersion4()
	}
	return ""
}

// needsVersion5 returns the field that needs cluster version 5, or "".
func (t *Terms) needsVersion5() string {
	switch {
	case t.HasRefund:
		return "refund"
	case t.Allowance != nil && t.Allowance.Off && t.Allowance.Prorate:
		return "prorate"
	}
	return ""
}
