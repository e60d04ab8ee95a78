package activity

import (
	"cmp"
	"fmt"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Detail returns what follows the kind and the amount of an entry in one line, such as when a grant
// ends. Unless it is empty, it begins with a space or with punctuation.
func (s Style) Detail(e *ballastv1.Entry) string {
	return prefixed(s.detail(e)) + prefixed(", ", pauseBy(e))
}

// Note returns the detail of an entry for a table, which shows the kind and the amount in other
// cells. withExcess says that the amount includes what the charge took above its hold.
func (s Style) Note(e *ballastv1.Entry, withExcess bool) string {
	return join(", ", s.note(e, withExcess), pauseBy(e))
}

func (s Style) note(e *ballastv1.Entry, withExcess bool) string {
	scale, hold := e.GetScale(), e.GetHold()
	captured := e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_HOLD_CAPTURED
	switch {
	case e.GetReversedSequence() != 0:
		return ""
	case e.GetExcess() != 0 && !withExcess:
		return s.Amount(e.GetExcess(), scale) + " above the hold is in the next entry"
	case captured && hold.GetRemaining() != 0:
		return s.Amount(hold.GetRemaining(), scale) + " stayed on hold"
	case captured:
		return s.Amount(e.GetAmount()+hold.GetReleased(), scale) + " was held"
	case e.GetCap() != nil:
		return s.capUntilReset(e)
	}
	_, text := s.detail(e)
	return text
}

// detail returns the detail of an entry, and what joins it to the entry's amount.
func (s Style) detail(e *ballastv1.Entry) (joint, text string) {
	scale, grant := e.GetScale(), e.GetGrant()
	switch kind := e.GetKind(); {
	case e.GetReversedSequence() != 0:
		return " ", fmt.Sprintf("of entry %d", e.GetReversedSequence())
	case e.GetChargeback() != nil:
		return ": ", s.Chargeback(e)
	case kind == ballastv1.EntryKind_ENTRY_KIND_TOP_UP_DECLINED:
		return " ", join(", ", "for "+s.TopUp(e.GetTopUp(), scale), s.decline(e.GetTopUp()))
	case e.GetTopUp().GetAmount() != 0 && e.GetAmount() == 0:
		return " ", "for " + s.TopUp(e.GetTopUp(), scale)
	case kind == ballastv1.EntryKind_ENTRY_KIND_PAST_PAYMENT:
		return " ", "of " + s.Amount(e.GetAsked(), scale)
	case e.GetHeldBack() != nil:
		return ": ", s.heldBack(e.GetHeldBack())
	case e.GetExcess() != 0:
		return ", ", s.excess(e)
	case kind == ballastv1.EntryKind_ENTRY_KIND_DEBT_PAID:
		return ": ", s.Amount(max(DebtPaid(e), -DebtPaid(e)), scale)
	case kind == ballastv1.EntryKind_ENTRY_KIND_GRANT_REVOKED:
		return ", ", s.returned(e)
	case kind == ballastv1.EntryKind_ENTRY_KIND_GRANT_CARRIED:
		return " ", spaced("of", s.Amount(grant.GetAmount(), scale), s.until(grant.GetExpiresAt()))
	case kind == ballastv1.EntryKind_ENTRY_KIND_GRANT_SCHEDULED:
		return ": ", spaced(s.Amount(grant.GetAmount(), scale), s.grantTerms(grant, scale))
	case kind == ballastv1.EntryKind_ENTRY_KIND_GRANT_ENDING:
		return ": ", spaced(s.Amount(grant.GetLeft(), scale), "is left", s.until(grant.GetExpiresAt()))
	case makesGrant(e), kind == ballastv1.EntryKind_ENTRY_KIND_GRANT_STARTED:
		return " ", s.grantTerms(grant, scale)
	case e.GetAllowanceAlert() != nil:
		return ": ", s.allowanceAlert(e.GetAllowanceAlert(), scale)
	case e.GetAllowance().GetOff():
		return " ", bracketed(e.GetAllowance().GetName())
	case kind == ballastv1.EntryKind_ENTRY_KIND_GRANT_EXTENDED:
		return " ", s.until(grant.GetExpiresAt())
	case e.GetAllowance() != nil:
		return ": ", s.Allowance(e.GetAllowance(), scale)
	case e.GetAlert() != nil:
		used, percent := s.Amount(e.GetAlert().GetUsed(), scale), e.GetAlert().GetCap().GetAlertPercent()
		return ": ", fmt.Sprintf("%s used of %s, alert at %d%%", used, s.capOfEntry(e), percent)
	case e.GetCap() != nil:
		return " ", "of " + s.Amount(e.GetAsked(), scale) + ": " + s.capUntilReset(e)
	case e.GetRefusingCap() != nil:
		return ": ", s.capOfEntry(e)
	case kind == ballastv1.EntryKind_ENTRY_KIND_CODE_CAPS_SET:
		return ": ", cmp.Or(s.capsSet(e), "none") + ForCodes(e.GetOnly())
	case kind == ballastv1.EntryKind_ENTRY_KIND_LABELS_SET:
		return ": ", cmp.Or(LabelKeysInWords(e.GetLabelKeys()), "none")
	case e.GetParent() != "":
		return " ", "below " + e.GetParent()
	case StatedDebtLimit(e.GetLimits()) != nil:
		return ", ", s.debtLimit(e.GetLimits(), scale)
	case SetsLedgerLimit(e):
		return ", ", "no debt limit"
	}
	return "", ""
}
