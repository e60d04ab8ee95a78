package activity

import (
	"slices"
	"strings"

	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/internal/callername"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/internal/timetext"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// An entry is put into words only in the files words*.go. This file names its kind. words_detail.go
// has the rest of its line in one account's activity, and words_sentence.go its sentence in the
// feed. Both use the phrases of words_phrases.go.

// Style says how a door writes the amounts and times in a text.
type Style struct {
	// Amount writes minor units.
	Amount func(units int64, scale uint32) string
	// Time writes Unix nanoseconds.
	Time func(at int64) string
}

// Plain writes amounts with all decimal places of their ledger, and times in UTC.
var Plain = Style{Amount: amount.Format, Time: timetext.Words}

// KindInWords returns the kind of an entry for people.
func KindInWords(e *ballastv1.Entry) string {
	words := opinfo.OfEntry(e.GetKind()).Words
	switch kind := e.GetKind(); {
	case kind == ballastv1.EntryKind_ENTRY_KIND_UP_TO && !IsSystem(e.GetCreditAccount()):
		return "partial transfer"
	case e.GetWriteOff() && e.GetReversedSequence() == 0:
		return "write-off"
	case e.GetWriteOff() && e.GetCaller() == callername.System:
		return "write-off cancelled"
	case e.GetWriteOff():
		return "write-off reversed"
	case opinfo.AppliedElsewhere(e):
		return "applied in another system"
	case e.GetFreeze().GetSuspended():
		return "account suspended"
	case kind == ballastv1.EntryKind_ENTRY_KIND_FROZEN_SET && e.GetFreeze().GetFrozen():
		return "account frozen"
	case SetsLedgerLimit(e):
		return "ledger's limits set"
	case isRevaluation(e):
		return "grant revalued"
	case IsRevokedInPart(e):
		return "part of a grant revoked"
	case e.GetAllowance().GetOff():
		return "allowance ended"
	case e.GetTopUpPolicy().GetResume():
		return "top-ups resumed"
	case e.GetTopUpPolicy().GetRetryCard():
		return "final decline ended"
	case e.GetTopUpPolicy().GetCollectDebt():
		return "top-ups may pay the debt"
	case e.GetTopUpPolicy().GetOff():
		return "top-up policy removed"
	case endedUncharged(e):
		return "top-up ended without a charge"
	case e.GetOpeningBalance() && kind == ballastv1.EntryKind_ENTRY_KIND_ALLOWANCE_GRANTED:
		return "opening balance as an allowance"
	case IsEarlierUse(e):
		return "opening balance, used earlier"
	case e.GetOpeningBalance() && e.GetGrant().GetFree():
		return "opening balance as a free grant"
	case e.GetOpeningBalance() && e.GetGrant() != nil:
		return "opening balance as a grant"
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

// KindForStaff returns the word that support staff use for an entry, or "" if KindInWords serves.
func KindForStaff(e *ballastv1.Entry) string {
	betweenCustomers := e.GetAmount() != 0 && !IsSystem(e.GetDebitAccount()) && !IsSystem(e.GetCreditAccount())
	switch {
	case betweenCustomers, e.GetOpeningBalance(), e.GetWriteOff():
		return ""
	case e.GetOverrun() && e.GetHold() == nil && !BeginsCharge(e):
		return "Overrun charge"
	case IsRefund(e):
		return "Refund"
	}
	return opinfo.OfEntry(e.GetKind()).Staff
}

// IsRefund reports whether an entry gives back what a customer has used.
func IsRefund(e *ballastv1.Entry) bool {
	return e.GetReversedSequence() != 0 && strings.HasSuffix(e.GetDebitAccount(), "/debits")
}

// join puts a separator between the phrases that are not empty.
func join(separator string, phrases ...string) string {
	return strings.Join(slices.DeleteFunc(phrases, func(phrase string) bool { return phrase == "" }), separator)
}

// spaced puts spaces between the phrases that are not empty.
func spaced(phrases ...string) string { return join(" ", phrases...) }

// prefixed returns the prefix and the text, or nothing if the text is empty.
func prefixed(prefix, text string) string {
	if text == "" {
		return ""
	}
	return prefix + text
}
