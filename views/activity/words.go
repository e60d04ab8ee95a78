package activity

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/internal/timetext"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// KindInWords returns the kind of an entry for people.
func KindInWords(e *ballastv1.Entry) string {
	words := opinfo.OfEntry(e.GetKind()).Words
	switch kind := e.GetKind(); {
	case kind == ballastv1.EntryKind_ENTRY_KIND_UP_TO && !IsSystem(e.GetCreditAccount()):
		return "partial transfer"
	case opinfo.AppliedElsewhere(e):
		return "applied in another system"
	case e.GetFreeze().GetSuspended():
		return "account suspended"
	case kind == ballastv1.EntryKind_ENTRY_KIND_FROZEN_SET && e.GetFreeze().GetFrozen():
		return "account frozen"
	case kind == ballastv1.EntryKind_ENTRY_KIND_LIMITS_SET && e.GetLimits().GetDebtLimit() != 0:
		return "limits set"
	case IsRevokedInPart(e):
		return "part of a grant revoked"
	case e.GetAllowance().GetOff():
		return "allowance ended"
	case e.GetOpeningBalance() && e.GetReversedSequence() == 0:
		return "opening balance"
	case BeginsCharge(e) && e.GetHold() == nil:
		return "charge"
	case e.GetOverrun() && e.GetHold() == nil:
		return "overrun " + words
	case makesGrant(e) && e.GetGrant().GetFree():
		return "free " + words
	case e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_DEBT_PAID && DebtPaid(e) < 0:
		return "debt payment undone"
	}
	return words
}

// makesGrant reports whether the entry is the first of a grant.
func makesGrant(e *ballastv1.Entry) bool {
	return e.GetGrant() != nil && e.GetGrant().GetFirstSequence() == e.GetSequence()
}

// detailOf returns what follows the kind and the amount of an entry.
func detailOf(e *ballastv1.Entry, scale uint32) string {
	money := func(units int64) string { return amount.Format(units, scale) }
	switch kind := e.GetKind(); {
	case e.GetReversedSequence() != 0:
		return fmt.Sprintf(" of entry %d", e.GetReversedSequence())
	case e.GetChargeback() != nil:
		return ": " + ChargebackInWords(e)
	case kind == ballastv1.EntryKind_ENTRY_KIND_TOP_UP_DECLINED:
		return " for " + TopUpInWords(e.GetTopUp(), scale) + NextTryInWords(e.GetTopUp())
	case e.GetTopUp().GetAmount() != 0 && e.GetAmount() == 0:
		return " for " + TopUpInWords(e.GetTopUp(), scale)
	case e.GetHeldBack() != nil:
		return ": " + HeldBackInWords(e.GetHeldBack())
	case e.GetExcess() != 0:
		return ", and " + money(e.GetExcess()) + " above the hold in the next entry"
	case kind == ballastv1.EntryKind_ENTRY_KIND_DEBT_PAID:
		return ": " + money(max(DebtPaid(e), -DebtPaid(e)))
	case kind == ballastv1.EntryKind_ENTRY_KIND_GRANT_CARRIED:
		return " of " + money(e.GetGrant().GetAmount()) + EndInWords(e.GetGrant())
	case kind == ballastv1.EntryKind_ENTRY_KIND_GRANT_SCHEDULED:
		return ": " + money(e.GetGrant().GetAmount()) + TermsInWords(e.GetGrant(), scale)
	case kind == ballastv1.EntryKind_ENTRY_KIND_GRANT_ENDING:
		return ": " + money(e.GetGrant().GetLeft()) + " is left" + EndInWords(e.GetGrant())
	case makesGrant(e), kind == ballastv1.EntryKind_ENTRY_KIND_GRANT_STARTED:
		return TermsInWords(e.GetGrant(), scale)
	case e.GetAllowanceAlert() != nil:
		return ": " + AllowanceAlertInWords(e.GetAllowanceAlert(), scale)
	case e.GetAllowance().GetOff():
		return Named(e.GetAllowance().GetName())
	case kind == ballastv1.EntryKind_ENTRY_KIND_GRANT_EXTENDED:
		return EndInWords(e.GetGrant())
	case e.GetAllowance() != nil:
		return ": " + AllowanceInWords(e.GetAllowance(), scale)
	case e.GetAlert() != nil:
		a := e.GetAlert()
		return fmt.Sprintf(": %s used of %s, alert at %d%%", money(a.GetUsed()), CapOfEntry(e, scale), a.GetCap().GetAlertPercent())
	case e.GetCap() != nil:
		return " of " + money(e.GetAsked()) + ": " + CapOfEntry(e, scale) + UntilReset(e.GetCap(), timetext.Words)
	case e.GetRefusingCap() != nil:
		return ": " + CapOfEntry(e, scale)
	case kind == ballastv1.EntryKind_ENTRY_KIND_CODE_CAPS_SET:
		return ": " + cmp.Or(CapsInWords(e, scale), "none") + ForCodes(e.GetOnly())
	case kind == ballastv1.EntryKind_ENTRY_KIND_LABELS_SET:
		return ": " + cmp.Or(LabelKeysInWords(e.GetLabelKeys()), "none")
	case e.GetParent() != "":
		return " below " + e.GetParent()
	case e.GetLimits().GetDebtLimit() != 0:
		return ", debt limit " + money(e.GetLimits().GetDebtLimit())
	}
	return ""
}

// NextTryInWords returns a comma and what the top-up after a declined one waits for. It returns
// nothing if the policy was removed.
func NextTryInWords(declined *ballastv1.TopUpChange) string {
	if declined.GetUntil() == 0 {
		return ""
	}
	text := ", waits at least until " + timetext.Words(declined.GetUntil())
	if declined.GetNeedsCharge() {
		text += " and until the customer spends again"
	}
	return text
}

// LabelKeysInWords names the labels that an entry has changed, such as "set name, plan; removed
// trial". It is empty if there are none.
func LabelKeysInWords(keys *ballastv1.LabelKeys) string {
	var parts []string
	if set := keys.GetSet(); len(set) > 0 {
		parts = append(parts, "set "+strings.Join(set, ", "))
	}
	if removed := keys.GetRemoved(); len(removed) > 0 {
		parts = append(parts, "removed "+strings.Join(removed, ", "))
	}
	return strings.Join(parts, "; ")
}

// InParts returns the sum of an entry's parts, in minor units.
func InParts(e *ballastv1.Entry) (units int64) {
	for _, p := range e.GetParts() {
		units += p.GetAmount()
	}
	return units
}

// EndInWords returns " until" and the end of a grant, or nothing if it has none.
func EndInWords(g *ballastv1.GrantChange) string {
	if g.GetExpiresAt() == 0 {
		return ""
	}
	return " until " + timetext.Words(g.GetExpiresAt())
}

// TermsInWords returns what follows the amount of a new grant: its price, codes, start and end.
func TermsInWords(g *ballastv1.GrantChange, scale uint32) string {
	text := PriceInWords(g, scale) + onlyInWords(g.GetOnly())
	if g.GetWaiting() != 0 {
		text += " from " + timetext.Words(g.GetStartsAt())
	}
	return text + EndInWords(g)
}

func onlyInWords(codes []string) string {
	if len(codes) == 0 {
		return ""
	}
	return " only for " + strings.Join(codes, ",")
}

// Named returns the name of an allowance in brackets after a space, or nothing if it has none.
func Named(name string) string { return inBrackets(name) }

// AllowanceAlertInWords describes an alert, such as "16.00 spent of 20.00 (images), 80%".
func AllowanceAlertInWords(a *ballastv1.AllowanceAlert, scale uint32) string {
	return fmt.Sprintf("%s spent of %s%s, %d%%", amount.Format(a.GetSpent(), scale), amount.Format(a.GetCredit(), scale),
		Named(a.GetName()), a.GetPercent())
}

// AllowanceInWords describes the terms of an allowance, such as "20.00 every month (Europe/Berlin),
// rollover up to 40.00".
func AllowanceInWords(a *ballastv1.SetAllowance, scale uint32) string {
	text := amount.Format(a.GetAmount(), scale) + " every " + a.GetEvery() + inBrackets(a.GetTimezone())
	if a.GetPrice() != 0 {
		text += " for " + MoneyInWords(a.GetPrice(), a.GetCurrency(), scale)
	}
	text += onlyInWords(a.GetOnly())
	if a.GetName() != "" {
		text += ", named " + a.GetName()
	}
	if a.GetProrate() {
		text += ", prorated"
	}
	if len(a.GetAlerts()) > 0 {
		text += ", alert at " + limits.FormatAlerts(a.GetAlerts())
	}
	if a.GetRollover() != 0 {
		text += ", rollover up to " + amount.Format(a.GetRollover(), scale)
	}
	switch times := a.GetTimes(); {
	case times == 1:
		text += ", once"
	case times > 1:
		text += fmt.Sprintf(", %d times", times)
	}
	if a.GetFree() {
		text += ", free"
	}
	return text
}

func inBrackets(name string) string {
	if name == "" {
		return ""
	}
	return " (" + name + ")"
}
