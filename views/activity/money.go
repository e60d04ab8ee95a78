package activity

import (
	"strings"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/internal/callername"
	"github.com/ballastdb/ballast/internal/opid"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// This file has the amounts and the JSON of prices and chargebacks.

// ScaleOf returns the scale of money in a currency. If that is empty, it is the ledger's.
func ScaleOf(currency string, ledgerScale uint32) uint32 {
	if scale, ok := client.CurrencyScale(currency); ok {
		return scale
	}
	return ledgerScale
}

// SoldFor returns the price of the grant that an entry has sold, or 0 if there is none. A rollover,
// and a grant that brings expired credit back after a restore, only carry on an earlier price.
func SoldFor(e *ballastv1.Entry) (price int64, currency string) {
	g := e.GetGrant()
	sells := makesGrant(e) || e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_ALLOWANCE_GRANTED
	if !sells || e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_GRANT_CARRIED || strings.HasPrefix(g.GetId(), opid.StandIn) {
		return 0, ""
	}
	return g.GetValue().GetPrice(), g.GetValue().GetCurrency()
}

// ReturnedBy returns the money that has gone back with a revocation, or 0 if there is no price.
// It is negative if a change of plan has raised the grant's price.
func ReturnedBy(e *ballastv1.Entry) (money int64, currency string) {
	switch value := e.GetGrant().GetValue(); {
	case e.GetKind() != ballastv1.EntryKind_ENTRY_KIND_GRANT_REVOKED || value == nil:
	case value.Returned != nil:
		return value.GetReturned(), value.GetCurrency()
	case value.GetPrice() != 0: // the credit returns the value that it had
		return -value.GetChange(), value.GetCurrency()
	}
	return 0, ""
}

// IsEarlierUse reports whether an entry takes what another system has spent of the period that an
// allowance has brought as an opening balance.
func IsEarlierUse(e *ballastv1.Entry) bool {
	return e.GetOpeningBalance() && e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_DEBIT && e.GetCaller() == callername.System
}

// DebtPaid returns how much debt an entry of the kind debt_paid has paid or cancelled, in minor
// units. It is negative if the entry only gives money back to grants.
func DebtPaid(e *ballastv1.Entry) int64 {
	if parts := e.GetParts(); len(parts) > 0 && parts[0].GetChargedBack() {
		return parts[0].GetAmount()
	}
	if unearned := min(0, e.GetDisputed()) + min(0, e.GetUnpaid()); unearned < 0 {
		return max(InParts(e), -unearned)
	}
	return InParts(e)
}

// IsRevokedInPart reports whether an entry took back a part of a grant that goes on.
func IsRevokedInPart(e *ballastv1.Entry) bool {
	end := e.GetGrant().GetExpiresAt()
	return e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_GRANT_REVOKED && (end == 0 || end > EffectiveTime(e))
}

// isRevaluation reports whether an entry of the kind grant_revoked only changes a grant's value. It
// takes no credit, and returns no money.
func isRevaluation(e *ballastv1.Entry) bool {
	value := e.GetGrant().GetValue()
	return e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_GRANT_REVOKED && e.GetCaller() == callername.System &&
		e.GetAmount() == 0 && value != nil && value.Returned != nil && value.GetReturned() == 0
}

// Value is a grant's deferred value after an entry, in JSON.
type Value struct {
	// Currency is empty for the ledger's asset.
	Currency      string `json:"currency,omitempty"`
	Price         string `json:"price,omitempty"`
	PriceUnits    string `json:"price_units,omitempty"`
	Deferred      string `json:"deferred"`
	DeferredUnits string `json:"deferred_units"`
	Change        string `json:"change"`
	ChangeUnits   string `json:"change_units"`
	// Returned is the money that a revocation gave back, and Forfeited what it added to breakage.
	Returned       string `json:"returned,omitempty"`
	ReturnedUnits  string `json:"returned_units,omitempty"`
	Forfeited      string `json:"forfeited,omitempty"`
	ForfeitedUnits string `json:"forfeited_units,omitempty"`
}

// ValueOf returns a value for JSON, and nil for nil.
func ValueOf(v *ballastv1.GrantValue, ledgerScale uint32) *Value {
	if v == nil {
		return nil
	}
	scale := ScaleOf(v.GetCurrency(), ledgerScale)
	view := &Value{
		Currency: v.GetCurrency(), Deferred: amount.Format(v.GetDeferred(), scale), DeferredUnits: digits(v.GetDeferred()),
		Change: amount.Format(v.GetChange(), scale), ChangeUnits: digits(v.GetChange()),
	}
	if v.Price != nil {
		view.Price, view.PriceUnits = amount.Format(v.GetPrice(), scale), digits(v.GetPrice())
	}
	if v.Returned != nil {
		view.Returned, view.ReturnedUnits = amount.Format(v.GetReturned(), scale), digits(v.GetReturned())
	}
	if v.Forfeited != nil {
		view.Forfeited, view.ForfeitedUnits = amount.Format(v.GetForfeited(), scale), digits(v.GetForfeited())
	}
	return view
}

// Chargeback is what a chargeback took, in JSON.
type Chargeback struct {
	Payment uint64 `json:"payment_sequence"`
	// Currency is that of Amount and Breakage. It is empty for the ledger's asset.
	Currency      string `json:"currency,omitempty"`
	Amount        string `json:"amount"`
	AmountUnits   string `json:"amount_units"`
	Expired       string `json:"expired"`
	ExpiredUnits  string `json:"expired_units"`
	Breakage      string `json:"breakage"`
	BreakageUnits string `json:"breakage_units"`
}

// ChargebackOf returns what a chargeback took, for it and for its reversal. Otherwise it returns
// nil.
func ChargebackOf(e *ballastv1.Entry) *Chargeback {
	b := e.GetChargeback()
	if b == nil {
		return nil
	}
	scale := ScaleOf(b.GetCurrency(), e.GetScale())
	return &Chargeback{
		Payment: b.GetPaymentSequence(), Currency: b.GetCurrency(),
		Amount: amount.Format(b.GetAmount(), scale), AmountUnits: digits(b.GetAmount()),
		Expired: amount.Format(b.GetExpired(), e.GetScale()), ExpiredUnits: digits(b.GetExpired()),
		Breakage: amount.Format(b.GetBreakage(), scale), BreakageUnits: digits(b.GetBreakage()),
	}
}
