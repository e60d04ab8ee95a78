package activity

import (
	"cmp"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// This file has the rules by which every view of the books reads an entry.

// EffectiveTime returns the instant from which an entry counts, in Unix nanoseconds. An expiry or a
// renewal may have been written later than that.
func EffectiveTime(e *ballastv1.Entry) int64 { return cmp.Or(e.GetDueTime(), e.GetLogTime()) }

// Side is an entry from the view of one account. Amounts are minor units.
type Side struct {
	// Units is what the entry added to the account. For an account with a parent, it is what that
	// account, or one below it, added to the root.
	Units int64
	// Posted is the account's balance afterwards. It is always 0 for an account with a parent.
	Posted int64
	// Restricted is what was left of its credit for certain codes.
	Restricted int64
	// Other is the account at the other end; empty if the entry has none.
	Other string
}

// SideOf returns what an entry means for an account in whose statement it is.
func SideOf(e *ballastv1.Entry, account string) Side {
	if slices.Contains(e.GetSpenders(), account) {
		side := sideOfPayer(e, e.GetPayer())
		side.Posted, side.Restricted = 0, 0
		return side
	}
	return sideOfPayer(e, account)
}

func sideOfPayer(e *ballastv1.Entry, account string) Side {
	if e.GetDebitAccount() == account {
		return Side{Units: -e.GetAmount(), Posted: e.GetDebitPosted(), Restricted: e.GetDebitRestricted(), Other: e.GetCreditAccount()}
	}
	return Side{Units: e.GetAmount(), Posted: e.GetCreditPosted(), Restricted: e.GetCreditRestricted(), Other: e.GetDebitAccount()}
}

// Spender returns the account with a parent that spent the money of an entry, or "".
func Spender(e *ballastv1.Entry) string {
	if spenders := e.GetSpenders(); len(spenders) > 0 {
		return spenders[0]
	}
	return ""
}

// AccountOf returns the account that an entry is about: the one that spent, or for a transfer the
// debited one. A top-up and a won dispute are about the account that they fill, whichever account
// is the source.
func AccountOf(e *ballastv1.Entry) string {
	isWonDispute := e.GetChargeback() != nil && e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_REVERSAL
	if e.GetTopUp() != nil || isWonDispute {
		return e.GetCreditAccount()
	}
	if account := cmp.Or(Spender(e), e.GetDebitAccount()); account != "" && !IsSystem(account) {
		return account
	}
	return e.GetCreditAccount() // money came from outside the ledger, or none moved
}

// IsSystem reports whether an id is that of a ledger's own account.
func IsSystem(account string) bool { return strings.HasPrefix(account, "@") }

// ShownUnits returns the amount that a list shows for an entry of an account: what the entry added
// to the account, or else what its hold still holds.
func ShownUnits(e *ballastv1.Entry, account string) int64 {
	return cmp.Or(SideOf(e, account).Units, e.GetHold().GetRemaining())
}

// HeldBy returns by how much an entry changed what its account holds.
func HeldBy(e *ballastv1.Entry) int64 {
	switch {
	case e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_HOLD_CREATED:
		return e.GetHold().GetRemaining()
	case e.GetHold() != nil:
		return -e.GetAmount() - e.GetHold().GetReleased()
	}
	return 0
}

// reversible reports whether a reversal accepts the entry.
func reversible(e *ballastv1.Entry) bool {
	return (e.GetAmount() != 0 || e.GetChargeback() != nil) && opinfo.OfEntry(e.GetKind()).Reversible && e.GetGrant() == nil
}

// These say what an entry did with its part of a grant.
const (
	partSpent    = "spent"
	partHeld     = "held"
	partReleased = "released"
	partRefunded = "refunded"
	// PartCarried is a part that a rollover took into the next period.
	PartCarried = "carried"
	// PartChargedBack is a part that a chargeback took, and PartRestored one that its reversal gave
	// back.
	PartChargedBack = "charged_back"
	PartRestored    = "restored"
)

// PartEffect returns what an entry did with its part of a grant: spent, held, released, refunded,
// carried, charged_back or restored.
func PartEffect(e *ballastv1.Entry, part *ballastv1.GrantPart) string {
	switch kind := e.GetKind(); {
	case part.GetReleased():
		return partReleased
	case part.GetChargedBack() && kind == ballastv1.EntryKind_ENTRY_KIND_REVERSAL:
		return PartRestored
	case part.GetChargedBack():
		return PartChargedBack
	case kind == ballastv1.EntryKind_ENTRY_KIND_HOLD_CREATED:
		return partHeld
	case kind == ballastv1.EntryKind_ENTRY_KIND_REVERSAL:
		return partRefunded
	case kind == ballastv1.EntryKind_ENTRY_KIND_GRANT_CARRIED:
		return PartCarried
	}
	return partSpent
}

// OriginName returns what made a grant: caller, allowance, rollover or top_up. It is empty if that
// is not known.
func OriginName(origin ballastv1.GrantOrigin) string {
	if origin == ballastv1.GrantOrigin_GRANT_ORIGIN_UNSPECIFIED {
		return ""
	}
	return strings.ToLower(strings.TrimPrefix(origin.String(), "GRANT_ORIGIN_"))
}

// Part is a grant's share in an entry, in JSON.
type Part struct {
	Grant string `json:"grant"`
	// Effect is what PartEffect returns.
	Effect      string `json:"effect"`
	Amount      string `json:"amount"`
	AmountUnits string `json:"amount_units"`
	Free        bool   `json:"free"`
	// Left is what can still be spent of the grant afterwards.
	Left      string `json:"left"`
	LeftUnits string `json:"left_units"`
	// Value is set if the grant has a price.
	Value *Value `json:"value,omitempty"`
	// Source is set by AddSources.
	Source Source `json:"-"`
}

// PartsOf returns the shares of grants in an entry; nil if it has none.
func PartsOf(e *ballastv1.Entry) (parts []Part) {
	for _, p := range e.GetParts() {
		parts = append(parts, Part{
			Grant: p.GetGrant(), Effect: PartEffect(e, p), Free: p.GetFree(),
			Amount: amount.Format(p.GetAmount(), e.GetScale()), AmountUnits: digits(p.GetAmount()),
			Left: amount.Format(p.GetLeft(), e.GetScale()), LeftUnits: digits(p.GetLeft()), Value: ValueOf(p.GetValue(), e.GetScale()),
		})
	}
	return parts
}

// String describes the part for people, such as "3.00 from grant trial".
func (p Part) String() string {
	if p.Source.Allowance != "" {
		return p.Naming("the " + OriginName(p.Source.Origin) + Named(p.Source.Allowance))
	}
	return p.Naming("grant " + ShellWord(p.Grant))
}

// Naming is like String, with another name for the grant.
func (p Part) Naming(grant string) string {
	if p.Effect == partReleased || p.Effect == partRefunded || p.Effect == PartRestored {
		return p.Amount + " back to " + grant
	}
	return p.Amount + " from " + grant
}

// makesGrant reports whether the entry is the first of a grant.
func makesGrant(e *ballastv1.Entry) bool {
	return e.GetGrant() != nil && e.GetGrant().GetFirstSequence() == e.GetSequence()
}

// InParts returns the sum of an entry's parts, in minor units.
func InParts(e *ballastv1.Entry) (units int64) {
	for _, p := range e.GetParts() {
		units += p.GetAmount()
	}
	return units
}
