package client

import (
	"errors"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// This file checks grants, allowances and budgets. Only the leader checks time zones and dates,
// because its zone files count.

var capPeriods = []Period{Day, Week, Month, Year, Total}

func validateCreateGrant(id string, k *ballastv1.CreateGrant) error {
	if limits.IsReservedGrantID(id) {
		return invalidf("id", "%q, expected no UUID of version 8: such ids are reserved for the grants of allowances and top-ups", id)
	}
	if err := checkAccount("create_grant.account", k.GetAccount()); err != nil {
		return err
	}
	return first(checkAmount("create_grant.amount", k.GetAmount()), checkPrice("create_grant", k.Price, 1, k.GetCurrency(), k.GetFree()),
		checkExpiry("create_grant", k.GetExpiresIn(), k.GetExpiresAt()), checkPriority("create_grant.priority", k.GetPriority()),
		inField("create_grant.only", limits.CheckOnly(k.GetOnly())), checkStartAndWarning(k))
}

// inField turns what is wrong with a field into an ErrInvalid. It returns nil for nil.
func inField(field string, problem error) error {
	if problem == nil {
		return nil
	}
	return invalidf(field, "%v", problem)
}

func checkStartAndWarning(k *ballastv1.CreateGrant) error {
	switch starts, warn := k.GetStartsAt(), k.GetWarn(); {
	case starts < 0, k.GetExpiresAt() > 0 && starts >= k.GetExpiresAt():
		return invalidf("create_grant.starts_at", "expected a time after 1970, and before the grant's end")
	case warn < 0 || warn > limits.MaxGrantLifetime:
		return invalidf("create_grant.warn", "%s, expected more than 0 and at most 100 years", time.Duration(warn))
	case warn > 0 && k.GetExpiresIn() == 0 && k.GetExpiresAt() == 0:
		return invalidf("create_grant.warn", "set for a grant that never ends: give the grant an end too")
	}
	return nil
}

func validateExtendGrant(k *ballastv1.ExtendGrant) error {
	if k.GetExpiresIn() == 0 && k.GetExpiresAt() == 0 {
		return invalidf("extend_grant.expires_in", "not set, expected it or expires_at")
	}
	return first(checkText("extend_grant.grant", k.GetGrant(), limits.ID), checkExpiry("extend_grant", k.GetExpiresIn(), k.GetExpiresAt()))
}

func checkExpiry(kind string, in, at int64) error {
	switch {
	case in != 0 && at != 0:
		return invalidf(kind+".expires_at", "together with expires_in, expected one of them")
	case at < 0:
		return invalidf(kind+".expires_at", "expected a time after 1970")
	case in < 0 || in > limits.MaxGrantLifetime:
		return invalidf(kind+".expires_in", "%s, expected more than 0 and at most 100 years", time.Duration(in))
	}
	return nil
}

func checkPriority(field string, priority uint32) error {
	if priority > limits.MaxPriority {
		return invalidf(field, "%d, expected 0 to %d", priority, limits.MaxPriority)
	}
	return nil
}

// orMerge ends the error for a missing term, whose caller may have meant to change only the others.
const orMerge = "To keep the terms that you leave out, set merge"

// requiredTerm returns what is wrong with a term that only a merge may leave out.
func requiredTerm(k opinfo.Terms, field protoreflect.Name, problem error) error {
	if opinfo.Keeps(k, field) {
		return nil
	}
	m := k.ProtoReflect()
	if invalid, is := errors.AsType[*InvalidError](problem); is && !m.Has(m.Descriptor().Fields().ByName(field)) {
		return invalidf(invalid.Field, invalid.wording.format+". "+orMerge, invalid.wording.args...)
	}
	return problem
}

func validateAllowance(k *ballastv1.SetAllowance) error {
	k = opinfo.AllowanceAsSent(k)
	err := first(checkAccount("set_allowance.account", k.GetAccount()), inField("set_allowance.remove", opinfo.CheckRemove(k)))
	if err != nil {
		return err
	}
	if field, err := opinfo.CheckOpeningPlan(k); err != nil {
		return inField("set_allowance."+field, err)
	}
	switch {
	case k.GetName() != "" && !limits.IsAllowanceName(k.GetName()):
		return invalidf("set_allowance.name", "%.40q, expected up to %d of a-z, 0-9, '-', '_', '.'", k.GetName(), limits.AllowanceName)
	case k.GetOff() && setsTerms(k):
		return invalidf("set_allowance.off", "together with other fields, expected only the account, the name and prorate")
	case k.GetOff():
		return nil
	case k.GetProrate() && k.GetNow():
		return invalidf("set_allowance.prorate", "together with now, expected one of them")
	case k.GetAllCodes() && len(k.GetOnly()) > 0:
		return invalidf("set_allowance.all_codes", "together with only, expected one of them")
	}
	return first(requiredTerm(k, "amount", checkAmount("set_allowance.amount", k.GetAmount())),
		requiredTerm(k, "every", inField("set_allowance.every", opinfo.CheckEvery(k.GetEvery()))),
		checkThreshold("set_allowance.rollover", k.GetRollover()), checkPriority("set_allowance.priority", k.GetPriority()),
		checkPrice("set_allowance", k.Price, 0, k.GetCurrency(), k.GetFree()), inField("set_allowance.replace", opinfo.CheckReplace(k)),
		inField("set_allowance.only", limits.CheckOnly(k.GetOnly())), inField("set_allowance.alerts", limits.CheckAlerts(k.GetAlerts())))
}

// setsTerms reports whether k has more than the fields that may go with off. An empty currency and
// a false option count as absent.
func setsTerms(k *ballastv1.SetAllowance) bool {
	bare := &ballastv1.SetAllowance{
		Account: k.GetAccount(), Name: k.Name, Off: k.GetOff(), Prorate: k.Prorate, Currency: k.Currency, AllCodes: k.AllCodes,
		Merge: k.Merge, KeepOff: k.KeepOff, Replace: k.Replace, OpeningBalance: k.OpeningBalance, PeriodEndsAt: k.PeriodEndsAt,
	}
	return k.GetCurrency() != "" || k.GetAllCodes() || k.GetMerge() || k.GetKeepOff() || !proto.Equal(k, bare)
}

// isStandbyAccount reports whether k describes a ledger's standby account, which has no limits and
// no parent.
func isStandbyAccount(k *ballastv1.CreateAccount) bool {
	plain := &ballastv1.CreateAccount{Account: limits.StandbyAccount(k.GetLedger()), Ledger: k.GetLedger(), DebtLimit: k.DebtLimit}
	return k.GetDebtLimit() == 0 && proto.Equal(k, plain)
}

func validateCreateAccount(k *ballastv1.CreateAccount) error {
	if err := checkAccount("create_account.account", k.GetAccount()); err != nil {
		return err
	}
	if k.GetParent() == "" || k.GetLedger() != "" {
		if err := checkLedger("create_account.ledger", k.GetLedger()); err != nil {
			return err
		}
	}
	switch {
	case k.GetParent() == "":
		return first(checkFloor("create_account.floor", k.GetFloor()), checkCeiling("create_account.ceiling", k.GetCeiling()),
			checkCeiling("create_account.debt_limit", k.GetDebtLimit()))
	case k.GetFloor() != 0 || k.Ceiling != nil || k.GetDebtLimit() != 0:
		return invalidf("create_account.parent", "together with a floor, a ceiling or a debt limit: set those on the root, which has the money")
	}
	return checkAccount("create_account.parent", k.GetParent())
}

func checkCalendarCaps(k *ballastv1.SetVelocity) error {
	const field = "set_velocity.calendar_caps"
	if n := len(k.GetCaps()) + len(k.GetCalendarCaps()); n > limits.AllCaps {
		return invalidf(field, "%d caps in all, expected at most %d", n, limits.AllCaps)
	}
	var seen []string
	for _, c := range k.GetCalendarCaps() {
		switch {
		case !slices.Contains(capPeriods, Period(c.GetPeriod())):
			return invalidf(field, "the period %.40q, expected day, week, month, year or total", c.GetPeriod())
		case c.GetPeriod() == limits.Total && limits.NamesCalendar(c.GetTimezone(), c.GetFrom()):
			return invalidf(field, "a total cap with a timezone or from, expected neither: it counts from when it is set")
		case slices.Contains(seen, c.GetPeriod()):
			return invalidf(field, "two caps for a %s, expected one for each period", c.GetPeriod())
		case c.GetLimit() < 0:
			return invalidf(field, "a limit of %v, expected at least 0", minorUnits(c.GetLimit()))
		case c.GetAlreadyUsed() < 0:
			return invalidf("set_velocity.already_used", "%v, expected at least 0", minorUnits(c.GetAlreadyUsed()))
		case c.GetAlertPercent() > 100:
			return invalidf(field, "an alert at %d percent, expected 1 to 100, or 0 for none", c.GetAlertPercent())
		case len(c.GetAlerts()) > 0 && c.GetAlertPercent() != 0 && !slices.Contains(c.GetAlerts(), c.GetAlertPercent()):
			return invalidf(field, "alert_percent %d beside the alerts %v, expected one of them", c.GetAlertPercent(), c.GetAlerts())
		}
		if err := limits.CheckAlerts(c.GetAlerts()); err != nil {
			return invalidf(field, "alerts: %v", err)
		}
		seen = append(seen, c.GetPeriod())
	}
	return inField("set_velocity.only", limits.CheckOnly(k.GetOnly()))
}

func validateAddExtra(k *ballastv1.AddExtra) error {
	switch {
	case !slices.Contains(capPeriods, Period(k.GetPeriod())):
		return invalidf("add_extra.period", "%.40q, expected day, week, month, year or total: a rolling cap has no extra room", k.GetPeriod())
	case k.GetAmount() == 0:
		return invalidf("add_extra.amount", "0, expected the room to add, or a negative amount to take it back")
	}
	return first(checkAccount("add_extra.account", k.GetAccount()), inField("add_extra.only", limits.CheckOnly(k.GetOnly())))
}

// checkGrantLifetime checks how long the grants of a top-up policy last.
func checkGrantLifetime(field string, d int64) error {
	if d < 0 || d > limits.MaxGrantLifetime || d%int64(time.Second) != 0 {
		return invalidf(field, "%s, expected whole seconds, up to 100 years", time.Duration(d))
	}
	return nil
}
