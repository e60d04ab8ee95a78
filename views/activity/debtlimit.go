package activity

import ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"

// DebtLimitOf returns the debt limit that binds an account, or nil if it has none.
func DebtLimitOf(a *ballastv1.Account) *int64 {
	if a == nil || a.GetNoDebtLimit() || a.GetSystem() {
		return nil
	}
	return new(a.GetDebtLimit())
}

// StatedDebtLimit returns the debt limit that an account or a ledger states after an entry, or nil.
func StatedDebtLimit(l *ballastv1.LimitsAfter) *int64 {
	if l.GetDebtLimit() == 0 && !l.GetZeroDebtLimit() {
		return nil
	}
	return new(l.GetDebtLimit())
}

// SetsLedgerLimit reports whether an entry states or removes the debt limit of a ledger.
func SetsLedgerLimit(e *ballastv1.Entry) bool {
	return e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_LIMITS_SET && IsSystem(e.GetCreditAccount())
}

// debtLimit names a stated debt limit. It is empty if there is none.
func (s Style) debtLimit(l *ballastv1.LimitsAfter, scale uint32) string {
	if StatedDebtLimit(l) == nil {
		return ""
	}
	return "debt limit " + s.Amount(l.GetDebtLimit(), scale)
}
