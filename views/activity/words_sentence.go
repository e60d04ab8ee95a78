package activity

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/callername"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Sentence describes an entry in the feed, where entries of all ledgers and accounts are mixed.
// Names are quoted for a shell.
func (s Style) Sentence(e *ballastv1.Entry) string {
	text := e.GetLedger() + ": " + s.Change(e) + s.sources(e) + prefixed(", ", pauseBy(e))
	if code, name := EffectiveCode(e); code != 0 {
		text += ", code " + client.CodeLabel(code, name)
	}
	if e.GetReference() != "" {
		text += fmt.Sprintf(", reference %q", e.GetReference())
	}
	return text + prefixed(", by ", callername.Shown(e.GetCaller())) + ", operation " + ShellWord(e.GetOperationId())
}

// Change says what an entry has changed, and for which accounts.
func (s Style) Change(e *ballastv1.Entry) string {
	if text := cmp.Or(s.changeOfAccount(e), s.changeOfCaps(e), s.changeOfCredit(e)); text != "" {
		return text
	}
	switch {
	case e.GetHold() != nil:
		return s.changeOfHold(e)
	case e.GetTopUpPolicy() != nil:
		return s.changeOfPolicy(e)
	case e.GetHeldBack() != nil:
		return "the top-up for " + ShellWord(e.GetCreditAccount()) + " " + s.heldBack(e.GetHeldBack())
	case e.GetTopUp() != nil:
		return s.changeOfTopUp(e)
	}
	return s.movement(e)
}

// sources says which account spent an entry's amount, which grants paid, and since when a late
// entry counts. Each part begins with a comma.
func (s Style) sources(e *ballastv1.Entry) string {
	var text strings.Builder
	text.WriteString(prefixed(", ", s.excess(e)) + UnchargedInWords(e))
	if spender := Spender(e); spender != "" {
		text.WriteString(", for " + ShellWord(spender))
	}
	for _, part := range PartsOf(e) {
		text.WriteString(", " + part.String())
	}
	if due := e.GetDueTime(); due != 0 && due != e.GetLogTime() {
		text.WriteString(", counts from " + s.Time(due))
	}
	return text.String()
}

// withBalance returns an account with its balance after an entry, such as "alice (now 5.00)".
func (s Style) withBalance(account string, posted int64, scale uint32) string {
	return ShellWord(account) + " (now " + s.Amount(posted, scale) + ")"
}

// moved returns the amount of an entry, and both of its sides.
func (s Style) moved(e *ballastv1.Entry) string {
	scale := e.GetScale()
	return spaced(s.Amount(e.GetAmount(), scale), "from", s.withBalance(e.GetDebitAccount(), e.GetDebitPosted(), scale),
		"to", s.withBalance(e.GetCreditAccount(), e.GetCreditPosted(), scale))
}

func (s Style) movement(e *ballastv1.Entry) string {
	text := opinfo.KindName(e.GetKind())
	switch {
	case e.GetReversedSequence() != 0 && e.GetWriteOff():
		text += fmt.Sprintf(" of write-off #%d", e.GetReversedSequence())
	case e.GetReversedSequence() != 0:
		text += fmt.Sprintf(" of #%d", e.GetReversedSequence())
	case e.GetAsked() != 0:
		text = "at most " + s.Amount(e.GetAsked(), e.GetScale()) + ":"
	case e.GetOpeningBalance(), e.GetWriteOff(), BeginsCharge(e):
		text = KindInWords(e)
	case e.GetOverrun():
		text = "overrun " + text
	}
	if e.GetDebitAccount() == "" {
		return text + " " + ShellWord(e.GetCreditAccount())
	}
	return text + " " + s.moved(e)
}

// changeOfAccount describes an entry about a ledger, an account or a low balance. It is empty for
// other kinds.
func (s Style) changeOfAccount(e *ballastv1.Entry) string {
	account, scale := "account "+ShellWord(e.GetCreditAccount()), e.GetScale()
	labels := prefixed(", labels: ", LabelKeysInWords(e.GetLabelKeys()))
	low := e.GetLowBalance()
	switch e.GetKind() {
	case ballastv1.EntryKind_ENTRY_KIND_LEDGER_CREATED:
		return fmt.Sprintf("ledger created: %s in steps of %s", e.GetAsset(), s.Amount(1, scale)) +
			prefixed(", ", s.debtLimit(e.GetLimits(), scale))
	case ballastv1.EntryKind_ENTRY_KIND_ACCOUNT_CREATED:
		switch {
		case e.GetParent() != "":
			return account + " opened below " + ShellWord(e.GetParent()) + labels
		case IsSystem(e.GetCreditAccount()):
			return account + " opened"
		}
		return account + " opened, " + s.limits(e.GetLimits(), scale) + labels
	case ballastv1.EntryKind_ENTRY_KIND_LABELS_SET:
		return account + cmp.Or(labels, " keeps its labels")
	case ballastv1.EntryKind_ENTRY_KIND_LIMITS_SET:
		if SetsLedgerLimit(e) {
			return "ledger " + e.GetLedger() + " has new limits, " + cmp.Or(s.debtLimit(e.GetLimits(), scale), "no debt limit")
		}
		return account + " has new limits, " + s.limits(e.GetLimits(), scale)
	case ballastv1.EntryKind_ENTRY_KIND_FROZEN_SET:
		if opinfo.AppliedElsewhere(e) {
			return "an id that was " + KindInWords(e)
		}
		return account + " is " + freezeInWords(e.GetFreeze())
	case ballastv1.EntryKind_ENTRY_KIND_PAST_PAYMENT:
		return "past payment of " + s.Amount(e.GetAsked(), scale) + " to " + account + ", booked in another system"
	case ballastv1.EntryKind_ENTRY_KIND_ACCOUNT_CLOSED:
		return account + " is closed"
	case ballastv1.EntryKind_ENTRY_KIND_LOW_BALANCE_SET:
		if low.GetThreshold() == 0 {
			return account + " has no low-balance threshold"
		}
		return account + " has a low-balance threshold of " + s.Amount(low.GetThreshold(), scale)
	case ballastv1.EntryKind_ENTRY_KIND_LOW_BALANCE:
		return fmt.Sprintf("LOW BALANCE: %s has %s available, below %s", account,
			s.Amount(low.GetAvailable(), scale), s.Amount(low.GetThreshold(), scale))
	case ballastv1.EntryKind_ENTRY_KIND_BALANCE_RECOVERED:
		return fmt.Sprintf("%s has %s available, and is no longer low", account, s.Amount(low.GetAvailable(), scale))
	}
	return ""
}

func freezeInWords(f *ballastv1.FreezeAfter) string {
	switch {
	case f.GetSuspended():
		return "suspended"
	case f.GetFrozenCredits():
		return "frozen, for credits too"
	case f.GetFrozen():
		return "frozen"
	}
	return "unfrozen"
}

func (s Style) limits(l *ballastv1.LimitsAfter, scale uint32) string {
	text := "floor " + s.Amount(l.GetFloor(), scale)
	if l != nil && l.Ceiling != nil {
		text += ", ceiling " + s.Amount(l.GetCeiling(), scale)
	}
	return text + prefixed(", ", s.debtLimit(l, scale))
}

// changeOfCaps describes an entry about caps. It is empty for other kinds.
func (s Style) changeOfCaps(e *ballastv1.Entry) string {
	account, scale := "account "+ShellWord(AccountOf(e)), e.GetScale()
	switch e.GetKind() {
	case ballastv1.EntryKind_ENTRY_KIND_VELOCITY_SET, ballastv1.EntryKind_ENTRY_KIND_CODE_CAPS_SET:
		return account + " has " + cmp.Or(prefixed("caps of ", s.capsSet(e)), "no caps") + ForCodes(e.GetOnly())
	case ballastv1.EntryKind_ENTRY_KIND_CAP_ALERT:
		text := fmt.Sprintf("CAP ALERT: %s has used %s of %s", account, s.Amount(e.GetAlert().GetUsed(), scale), s.capOfEntry(e))
		if at := ResetsAt(e.GetAlert()); at != 0 {
			text += ", which resets at " + s.Time(at)
		}
		return text
	case ballastv1.EntryKind_ENTRY_KIND_CAP_EXTRA_ADDED:
		return account + " may spend " + s.capUntilReset(e)
	case ballastv1.EntryKind_ENTRY_KIND_CAP_REFUSED:
		return fmt.Sprintf("CAP REFUSED: %s has no room for %s in %s", account, s.Amount(e.GetAsked(), scale), s.capOfEntry(e))
	}
	return ""
}

// changeOfCredit describes an entry about a grant, an allowance or debt. It is empty for other
// kinds.
func (s Style) changeOfCredit(e *ballastv1.Entry) string {
	id, g, scale := AccountOf(e), e.GetGrant(), e.GetScale()
	account, grant, until := ShellWord(id), ShellWord(g.GetId()), s.until(g.GetExpiresAt())
	switch e.GetKind() {
	case ballastv1.EntryKind_ENTRY_KIND_GRANT_CREATED, ballastv1.EntryKind_ENTRY_KIND_ALLOWANCE_GRANTED,
		ballastv1.EntryKind_ENTRY_KIND_GRANT_STARTED:
		text := spaced(KindInWords(e), "of", s.Amount(e.GetAmount(), scale), "to", s.withBalance(id, e.GetCreditPosted(), scale),
			s.grantTerms(g, scale))
		if paidOff := e.GetAmount() - g.GetLeft(); paidOff != 0 {
			text += ", " + s.Amount(paidOff, scale) + " of it pays off debt"
		}
		return text
	case ballastv1.EntryKind_ENTRY_KIND_GRANT_SCHEDULED:
		return spaced(KindInWords(e), "for", account+":", s.Amount(g.GetAmount(), scale), s.grantTerms(g, scale))
	case ballastv1.EntryKind_ENTRY_KIND_GRANT_ENDING:
		return spaced("GRANT ENDS SOON:", grant, "of", account, "has", s.Amount(g.GetLeft(), scale), "left", until)
	case ballastv1.EntryKind_ENTRY_KIND_GRANT_EXTENDED:
		return spaced("grant", grant, "of", account, "extended", until)
	case ballastv1.EntryKind_ENTRY_KIND_GRANT_REVOKED, ballastv1.EntryKind_ENTRY_KIND_GRANT_EXPIRED:
		if isRevaluation(e) {
			return spaced("grant", grant, "of", account, "revalued")
		}
		return fmt.Sprintf("%s: %s of %s, from %s", KindInWords(e), s.Amount(e.GetAmount(), scale), grant,
			s.withBalance(id, e.GetDebitPosted(), scale)) + prefixed(", ", s.returned(e))
	case ballastv1.EntryKind_ENTRY_KIND_GRANT_CARRIED:
		return spaced("rollover of", s.Amount(g.GetAmount(), scale), "for", account, until)
	case ballastv1.EntryKind_ENTRY_KIND_ALLOWANCE_SET:
		if e.GetAllowance().GetOff() {
			return "account " + account + " gets no further allowance" + Named(e.GetAllowance().GetName())
		}
		return "account " + account + " has an allowance of " + s.Allowance(e.GetAllowance(), scale)
	case ballastv1.EntryKind_ENTRY_KIND_ALLOWANCE_ALERT:
		return fmt.Sprintf("ALLOWANCE ALERT: account %s has %s", account, s.allowanceAlert(e.GetAllowanceAlert(), scale))
	case ballastv1.EntryKind_ENTRY_KIND_DEBT_PAID:
		return s.debtPayment(e)
	case ballastv1.EntryKind_ENTRY_KIND_CHARGEBACK:
		return fmt.Sprintf("CHARGEBACK: %s from %s, for %s", s.Amount(e.GetAmount(), scale),
			s.withBalance(id, e.GetDebitPosted(), scale), s.Chargeback(e))
	}
	return ""
}

func (s Style) debtPayment(e *ballastv1.Entry) string {
	account, scale := ShellWord(AccountOf(e)), e.GetScale()
	chargedBack := len(e.GetParts()) > 0 && e.GetParts()[0].GetChargedBack()
	switch paid := DebtPaid(e); {
	case paid < 0:
		return fmt.Sprintf("grants get back %s that they had paid for %s", s.Amount(-paid, scale), account)
	case len(e.GetParts()) == 0 && e.GetDisputed() == 0:
		return fmt.Sprintf("%s of the debt of %s is paid", s.Amount(paid, scale), account)
	case e.GetDisputed() != 0, chargedBack:
		return fmt.Sprintf("%s of the debt of %s is paid, after a chargeback", s.Amount(paid, scale), account)
	}
	return fmt.Sprintf("grants pay %s of the debt of %s", s.Amount(InParts(e), scale), account)
}

func (s Style) changeOfHold(e *ballastv1.Entry) string {
	h, account, scale := e.GetHold(), ShellWord(e.GetCreditAccount()), e.GetScale()
	hold, remaining := "hold "+ShellWord(h.GetId()), s.Amount(h.GetRemaining(), scale)
	released := ""
	if h.GetReleased() != 0 {
		released = ", " + s.Amount(h.GetReleased(), scale) + " released"
	}
	switch e.GetKind() {
	case ballastv1.EntryKind_ENTRY_KIND_HOLD_CREATED:
		return fmt.Sprintf("%s: %s of %s %s", hold, remaining, account, s.until(h.GetExpires()))
	case ballastv1.EntryKind_ENTRY_KIND_HOLD_EXTENDED:
		return fmt.Sprintf("%s of %s extended %s", hold, account, s.until(h.GetExpires()))
	case ballastv1.EntryKind_ENTRY_KIND_HOLD_CAPTURED:
		text := hold + ": captured " + s.moved(e)
		if !h.GetEnded() {
			text += ", " + remaining + " still held"
		}
		return text + released
	case ballastv1.EntryKind_ENTRY_KIND_HOLD_VOIDED:
		return hold + " of " + account + " voided" + released
	case ballastv1.EntryKind_ENTRY_KIND_HOLD_EXPIRED:
		return hold + " of " + account + " expired" + released
	}
	return opinfo.KindName(e.GetKind()) + ": " + hold + " of " + account
}

func (s Style) changeOfPolicy(e *ballastv1.Entry) string {
	p, account, scale := e.GetTopUpPolicy(), ShellWord(e.GetCreditAccount()), e.GetScale()
	var ended string
	if p.GetRetryCard() {
		ended = ", final decline ended"
	}
	if p.GetOff() && p.GetResume() {
		return "the top-ups of account " + account + " are resumed, and stay off" + ended
	}
	if p.GetOff() {
		return "account " + account + " is not topped up" + ended
	}
	much := "by " + s.TopUp(p, scale)
	if p.GetTarget() != 0 {
		much = "up to " + s.Amount(p.GetTarget(), scale)
	}
	text := fmt.Sprintf("account %s is topped up %s below %s", account, much, s.Amount(p.GetThreshold(), scale))
	if p.GetResume() {
		text += ", top-ups resumed"
	}
	if p.GetCollectDebt() {
		text += ", top-ups may pay the debt"
	}
	return text + ended
}

func (s Style) changeOfTopUp(e *ballastv1.Entry) string {
	u, scale := e.GetTopUp(), e.GetScale()
	topUp := "top-up " + u.GetId() + " of " + s.TopUp(u, scale) + " for " + ShellWord(e.GetCreditAccount())
	switch e.GetKind() {
	case ballastv1.EntryKind_ENTRY_KIND_TOP_UP_OPENED:
		return topUp + " is due"
	case ballastv1.EntryKind_ENTRY_KIND_TOP_UP_LEASED:
		leased := "leased"
		if u.GetLookupOnly() {
			leased += " to be looked up"
		}
		return fmt.Sprintf("%s %s %s, lease %d", topUp, leased, s.until(u.GetUntil()), u.GetLease())
	case ballastv1.EntryKind_ENTRY_KIND_TOP_UP_SUCCEEDED:
		text := fmt.Sprintf("%s succeeded: from %s, now %s", topUp, s.withBalance(e.GetDebitAccount(), e.GetDebitPosted(), scale),
			s.Amount(e.GetCreditPosted(), scale))
		if e.GetGrant() != nil {
			text += spaced(", as a grant", s.until(e.GetGrant().GetExpiresAt()))
		}
		return text
	case ballastv1.EntryKind_ENTRY_KIND_TOP_UP_DECLINED:
		if endedUncharged(e) {
			return topUp + " ended without a charge"
		}
		return join(", ", topUp+" declined", s.decline(u))
	case ballastv1.EntryKind_ENTRY_KIND_TOP_UP_UNKNOWN:
		return topUp + ": it is not known whether the charge succeeded; it stays open"
	case ballastv1.EntryKind_ENTRY_KIND_TOP_UP_CANCELLED:
		if u.GetLease() > 0 {
			return topUp + " ended without a charge"
		}
		return topUp + " taken back before it was leased"
	}
	return opinfo.KindName(e.GetKind()) + ": " + topUp
}
