package client

import (
	"strings"

	"github.com/ballastdb/ballast/internal/limits"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// checkPrice checks a price, which is nil if there is none. least is the lowest that is allowed.
func checkPrice(kind string, price *int64, least int64, currency string, free bool) error {
	switch hasPrice := price != nil && *price > 0; {
	case price != nil && *price < least:
		return invalidf(kind+".price", "%v, expected %v or more minor units: credit that costs nothing is free",
			priceUnits{*price, currency}, priceUnits{least, currency})
	case hasPrice && free:
		return invalidf(kind+".price", "together with free, expected one of them")
	case !hasPrice && currency != "":
		return invalidf(kind+".currency", "without a price, expected both or neither")
	}
	return checkCurrency(kind+".currency", currency)
}

func checkCurrency(field, currency string) error {
	if currency != "" && !limits.IsCurrency(strings.ToUpper(currency)) {
		return invalidf(field, "%.40q, expected a code of ISO 4217, such as USD", currency)
	}
	return nil
}

func validateRevokeGrant(k *ballastv1.RevokeGrant) error {
	switch err := checkText("revoke_grant.grant", k.GetGrant(), limits.ID); {
	case err != nil:
		return err
	case k.Refund == nil && k.GetCurrency() != "":
		return invalidf("revoke_grant.currency", "without a refund, expected both or neither")
	case k.Refund != nil && k.Amount != nil:
		return invalidf("revoke_grant.refund", "together with an amount, expected one of them: a refund ends the grant")
	case k.Amount != nil:
		return checkAmount("revoke_grant.amount", k.GetAmount())
	case k.GetRefund() < 0:
		return invalidf("revoke_grant.refund", "%v, expected %v or more minor units, or 0 for none",
			priceUnits{k.GetRefund(), k.GetCurrency()}, priceUnits{1, k.GetCurrency()})
	}
	return checkCurrency("revoke_grant.currency", k.GetCurrency())
}

// amountOrAll is an operation that takes an amount of an account, or all that it can.
type amountOrAll interface {
	GetAccount() string
	GetAmount() int64
	GetAll() bool
}

func validateAmountOrAll(kind string, k amountOrAll) error {
	switch err := checkAccount(kind+".account", k.GetAccount()); {
	case err != nil:
		return err
	case k.GetAll() && k.GetAmount() != 0:
		return invalidf(kind+".all", "together with an amount, expected one of them")
	case !k.GetAll() && k.GetAmount() <= 0:
		return invalidf(kind+".amount", "%v, expected %v or more minor units, or all", minorUnits(k.GetAmount()), minorUnits(1))
	}
	return nil
}

func validateChargeback(k *ballastv1.Chargeback) error {
	if k.GetPayment() == "" && k.GetSequence() == 0 {
		return invalidf("chargeback.payment", "expected either the id of a credit, a grant or a top-up, or the sequence number of its entry")
	}
	if k.GetSequence() == 0 {
		if k.GetMadeBy() != "" {
			return invalidf("chargeback.made_by", "together with the id of a payment, expected it only with a sequence number")
		}
		if err := checkText("chargeback.payment", k.GetPayment(), limits.ID); err != nil {
			return err
		}
	}
	if k.Amount != nil && k.GetAmount() <= 0 {
		return invalidf("chargeback.amount", "%v, expected %v or more minor units",
			priceUnits{k.GetAmount(), k.GetCurrency()}, priceUnits{1, k.GetCurrency()})
	}
	return checkCurrency("chargeback.currency", k.GetCurrency())
}
