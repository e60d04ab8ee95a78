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
		return invalidf(kind+".price", "%d, expected %d or more minor units: credit that costs nothing is free", *price, least)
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
	}
	return first(checkThreshold("revoke_grant.refund", k.GetRefund()), checkCurrency("revoke_grant.currency", k.GetCurrency()))
}

func validatePayout(k *ballastv1.Payout) error {
	switch err := checkAccount("payout.account", k.GetAccount()); {
	case err != nil:
		return err
	case k.GetAll() && k.GetAmount() != 0:
		return invalidf("payout.all", "together with an amount, expected one of them")
	case !k.GetAll() && k.GetAmount() <= 0:
		return invalidf("payout.amount", "%d, expected 1 or more minor units, or all", k.GetAmount())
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
	return first(checkPart("chargeback.amount", k.GetAmount()), checkCurrency("chargeback.currency", k.GetCurrency()))
}
