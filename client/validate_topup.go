package client

import (
	"cmp"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func validateTopUpPolicy(k *ballastv1.SetTopUpPolicy) error {
	k = opinfo.PolicyAsSent(k)
	err := first(checkAccount("set_top_up_policy.account", k.GetAccount()), inField("set_top_up_policy.remove", opinfo.CheckRemove(k)),
		inField("set_top_up_policy.replace", opinfo.CheckReplace(k)))
	if err != nil {
		return err
	}
	withoutTerms := &ballastv1.SetTopUpPolicy{Account: k.GetAccount(), Off: k.GetOff(), Resume: k.GetResume(), Merge: k.Merge}
	withoutTerms.RetryCard, withoutTerms.CollectDebt = k.RetryCard, k.CollectDebt
	withoutTerms.AsRead, withoutTerms.Replace = k.GetAsRead(), k.Replace // they are no terms
	if k.GetCurrency() == "" {
		withoutTerms.Currency = k.Currency
	}
	if k.GetOff() {
		if k.GetMerge() || opinfo.EndsObstacle(k) || !proto.Equal(k, withoutTerms) {
			return invalidf("set_top_up_policy.off", "together with other fields, expected the account alone")
		}
		return nil
	}
	if opinfo.EndsObstacle(k) && proto.Equal(k, withoutTerms) {
		return nil
	}
	if source := k.GetSourceAccount(); source != "" {
		if source == k.GetAccount() {
			return invalidf("set_top_up_policy.source_account", "%q is the account to top up, expected a different account", source)
		}
		if err := checkAccount("set_top_up_policy.source_account", source); err != nil {
			return err
		}
	}
	if payment := k.GetPaymentReference(); payment != "" {
		if err := checkText("set_top_up_policy.payment_reference", payment, limits.Payment); err != nil {
			return err
		}
	}
	backOff, keyLifetime := k.GetBackOff(), k.GetKeyLifetime()
	if k.GetMerge() {
		backOff, keyLifetime = cmp.Or(backOff, int64(opinfo.DefaultBackOff)), cmp.Or(keyLifetime, int64(opinfo.DefaultKeyLifetime))
	}
	return first(requiredTerm(k, "threshold", checkAmount("set_top_up_policy.threshold", k.GetThreshold())),
		checkTopUpAmount(k), checkTopUpCaps(k), checkRoundTo(k), checkTopUpPrice(k),
		inField("set_top_up_policy.price", opinfo.CheckOffer(k)),
		checkGrantLifetime("set_top_up_policy.expires_in", k.GetExpiresIn()),
		checkSpan("set_top_up_policy.back_off", backOff, limits.MinBackOff, limits.MaxBackOff),
		checkSpan("set_top_up_policy.key_lifetime", keyLifetime, limits.MinKeyLifetime, limits.MaxKeyLifetime))
}

func checkTopUpAmount(k *ballastv1.SetTopUpPolicy) error {
	switch {
	case opinfo.Keeps(k, "amount") && opinfo.Keeps(k, "target"):
	case k.GetAmount() == 0 && k.GetTarget() == 0:
		return invalidf("set_top_up_policy.amount", "none, expected an amount or a target. %s", orMerge)
	case k.GetAmount() != 0 && k.GetTarget() != 0:
		return invalidf("set_top_up_policy.amount", "%v with a target of %v, expected one of them",
			minorUnits(k.GetAmount()), minorUnits(k.GetTarget()))
	case k.GetAmount() < 0:
		return checkAmount("set_top_up_policy.amount", k.GetAmount())
	case k.GetTarget() != 0 && k.GetTarget() < max(1, k.GetThreshold()):
		return invalidf("set_top_up_policy.target", "%v, expected at least the threshold, %v",
			minorUnits(k.GetTarget()), minorUnits(k.GetThreshold()))
	}
	return nil
}

func checkTopUpPrice(k *ballastv1.SetTopUpPolicy) error {
	const field = "set_top_up_policy.price"
	switch {
	case k.Price == nil:
	case k.GetPrice() < 1:
		return invalidf(field, "%v, expected %v or more minor units: to remove the price, name it in remove",
			priceUnits{k.GetPrice(), k.GetCurrency()}, priceUnits{1, k.GetCurrency()})
	case k.GetTarget() != 0, k.GetSourceAccount() != "":
		return invalidf(field, "together with a target or a source account, expected a fixed amount that the ledger sells")
	}
	return checkPrice("set_top_up_policy", k.Price, 1, k.GetCurrency(), false)
}

func checkTopUpCaps(k *ballastv1.SetTopUpPolicy) error {
	if c := k.GetCountCap(); c != nil {
		if err := checkSpan("set_top_up_policy.count_cap", c.GetWindow(), limits.MinCapWindow, limits.MaxCapWindow); err != nil {
			return err
		}
		if c.GetLimit() < 1 {
			return invalidf("set_top_up_policy.count_cap", "a limit of %d, expected at least 1", c.GetLimit())
		}
	}
	if c := k.GetSumCap(); c != nil {
		if c.AlreadyUsed != nil {
			return invalidf("set_top_up_policy.already_used", "set in sum_cap, expected only in an account's caps")
		}
		if err := checkSpan("set_top_up_policy.sum_cap", c.GetWindow(), limits.MinCapWindow, limits.MaxCapWindow); err != nil {
			return err
		}
		if least := max(1, k.GetAmount()); c.GetLimit() < least {
			return invalidf("set_top_up_policy.sum_cap", "a limit of %v, expected at least %v", minorUnits(c.GetLimit()), minorUnits(least))
		}
	}
	return nil
}

// checkRoundTo checks that charges can be multiples of the unit.
func checkRoundTo(k *ballastv1.SetTopUpPolicy) error {
	const field = "set_top_up_policy.round_to"
	switch unit := k.GetRoundTo(); {
	case unit == 0:
	case unit < 0:
		return invalidf(field, "%v, expected at least %v, or 0 for the currency's usual unit", minorUnits(unit), minorUnits(1))
	case k.GetAmount()%unit != 0:
		return invalidf(field, "%v, expected a divisor of the amount, %v", minorUnits(unit), minorUnits(k.GetAmount()))
	case k.GetTarget() != 0 && unit > k.GetTarget():
		return invalidf(field, "%v, expected at most the target, %v", minorUnits(unit), minorUnits(k.GetTarget()))
	case k.GetSumCap() != nil && unit > k.GetSumCap().GetLimit():
		return invalidf(field, "%v, expected at most the limit of sum_cap, %v", minorUnits(unit), minorUnits(k.GetSumCap().GetLimit()))
	}
	return nil
}

func validateSettlement(k *ballastv1.SettleTopUp) error {
	switch k.GetOutcome() {
	case ballastv1.TopUpOutcome_TOP_UP_OUTCOME_SUCCEEDED, ballastv1.TopUpOutcome_TOP_UP_OUTCOME_DECLINED,
		ballastv1.TopUpOutcome_TOP_UP_OUTCOME_UNKNOWN:
	default:
		return invalidf("settle_top_up.outcome", "%d, expected succeeded, declined or unknown", k.GetOutcome())
	}
	switch isDeclined := k.GetOutcome() == ballastv1.TopUpOutcome_TOP_UP_OUTCOME_DECLINED; {
	case k.GetFinal() && !isDeclined:
		return invalidf("settle_top_up.final", "with another outcome, expected it only with declined")
	case k.GetReason() == "":
	case !isDeclined:
		return invalidf("settle_top_up.reason", "with another outcome, expected it only with declined")
	default:
		if err := checkText("settle_top_up.reason", k.GetReason(), limits.DeclineReason); err != nil {
			return err
		}
	}
	return checkText("settle_top_up.top_up", k.GetTopUp(), limits.Holder)
}

// checkSpan checks a time in nanoseconds.
func checkSpan(field string, d, least, most int64) error {
	if d < least || d > most {
		return invalidf(field, "%s, expected %s to %s", time.Duration(d), time.Duration(least), time.Duration(most))
	}
	return nil
}
