// Package termchange puts into words how an operation changes an account's terms. A preview has the
// terms before and after, so this package knows no rule of the ledger.
package termchange

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/quantity"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// Change is a term whose value changes, such as the price from "40.00 a month" to "45.00 a month".
type Change struct {
	Term   string `json:"term"`
	Before string `json:"before"`
	After  string `json:"after"`
}

var period = regexp.MustCompile(` (a|every) \w+$`)

// String names a period only once if it stays: "price 40.00 → 45.00 a month".
func (c Change) String() string {
	return c.Term + " " + strings.TrimSuffix(c.Before, period.FindString(c.After)) + " → " + c.After
}

// IsAbout reports whether an operation sets terms. Labels are none: their values can be erased, so
// no output repeats an old value.
func IsAbout(op *ballastv1.Operation) bool { return termsOf(op, nil) != nil }

// Of returns the terms that an operation changes. isNew means that the account had no such
// allowance, policy, caps, threshold or freeze.
func Of(op *ballastv1.Operation, outcome *ballastv1.PreviewedOutcome) (changes []Change, isNew bool) {
	before, after := termsOf(op, outcome.GetBefore()), termsOf(op, outcome.GetAfter())
	for _, t := range slices.Concat(before, after) {
		c := Change{t.name, valueOf(before, t.name), valueOf(after, t.name)}
		if c.Before != c.After && !slices.Contains(changes, c) {
			changes = append(changes, c)
		}
	}
	return changes, slices.Equal(before, termsOf(op, nil))
}

// term has an empty value if it is not set.
type term struct{ name, value string }

func valueOf(terms []term, name string) string {
	if i := slices.IndexFunc(terms, func(t term) bool { return t.name == name && t.value != "" }); i >= 0 {
		return terms[i].value
	}
	return "none"
}

// Allowance returns an account's allowance with a name, or nil.
func Allowance(all []*ballastv1.GetAllowanceResponse, name string) *ballastv1.GetAllowanceResponse {
	for _, r := range all {
		if r.GetAllowance().GetName() == name {
			return r
		}
	}
	return nil
}

// termsOf returns those of an account's terms that an operation can set.
func termsOf(op *ballastv1.Operation, of *ballastv1.PreviewedAccount) []term {
	a := of.GetAccount()
	money := func(units int64) string { return amount.Format(units, a.GetScale()) }
	switch {
	case op.GetSetAllowance() != nil:
		return ofAllowance(Allowance(of.GetAllowances(), op.GetSetAllowance().GetName()).GetAllowance(), op.GetSetAllowance(), a.GetScale())
	case op.GetSetTopUpPolicy() != nil:
		return ofPolicy(of.GetPolicy(), money)
	case op.GetSetVelocity() != nil, op.GetAddExtra() != nil:
		return ofCaps(a, money)
	case op.GetSetLimits() != nil:
		return []term{
			{"floor", when(a != nil, money(a.GetFloor()))},
			{"ceiling", when(a != nil && a.Ceiling != nil, money(a.GetCeiling()))},
			{"debt limit", when(activity.DebtLimitOf(a) != nil, money(a.GetDebtLimit())+when(!a.GetOwnDebtLimit(), " of its ledger"))},
		}
	case op.GetSetLowBalance() != nil:
		return []term{{"low balance", when(a.GetLowBalance(), money(a.GetLowBalance())+when(a.GetLowIgnoresHolds(), " ignoring holds"))}}
	case op.GetSetFrozen() != nil && a.GetSuspended():
		return []term{{"freeze", "suspended"}}
	case op.GetSetFrozen() != nil:
		return []term{{"freeze", when(a.GetFrozen(), "debits") + when(a.GetFrozenCredits(), " and credits")}}
	}
	return nil
}

func ofAllowance(a, given *ballastv1.SetAllowance, scale uint32) []term {
	if a == nil || a.GetOff() {
		a = &ballastv1.SetAllowance{Priority: new(uint32(limits.DefaultPriority))}
	}
	per := " a " + a.GetEvery()
	if strings.ContainsAny(per, "123456789") {
		per = " every " + a.GetEvery()
	}
	price := when(a.GetPrice(), activity.Plain.Money(a.GetPrice(), a.GetCurrency(), scale)+per)
	return []term{
		{"allowance", when(a.GetAmount(), amount.Format(a.GetAmount(), scale)+per)},
		{"price", cmp.Or(when(a.GetFree(), "free"), price)},
		{"first period", when(given.GetFrom(), a.GetFrom())},
		{"time zone", cmp.Or(a.GetTimezone(), "UTC")},
		{"rollover", when(a.GetRollover(), amount.Format(a.GetRollover(), scale))},
		{"periods", cmp.Or(when(a.GetTimes(), fmt.Sprint(a.GetTimes())), "unlimited")},
		{"priority", fmt.Sprint(a.GetPriority())},
		{"codes", cmp.Or(strings.Join(a.GetOnly(), ","), "all")},
		{"alerts", limits.FormatAlerts(a.GetAlerts())},
	}
}

func ofCaps(a *ballastv1.Account, money func(int64) string) (terms []term) {
	for _, list := range activity.CapLists(a) {
		var caps []string
		for _, use := range list.GetCaps() {
			caps = append(caps, money(use.GetCap().GetLimit())+"/"+duration(use.GetCap().GetWindow()))
		}
		for _, use := range list.GetCalendarCaps() {
			c, alerts := use.GetCap(), limits.FormatAlerts(activity.AlertsOf(use.GetCap()))
			caps = append(caps, activity.Plain.Cap(c, a.GetScale())+when(c.GetFrom(), " from "+c.GetFrom())+
				when(use.GetExtra(), " + "+money(use.GetExtra())+" extra")+when(alerts, " with an alert at "+alerts))
		}
		terms = append(terms, term{"caps" + activity.ForCodes(list.GetOnly()), strings.Join(caps, " and ")})
	}
	return terms
}

func ofPolicy(r *ballastv1.GetTopUpPolicyResponse, money func(int64) string) []term {
	if r.GetPolicy().GetOff() {
		r = nil
	}
	p := r.GetPolicy()
	count, sum := p.GetCountCap(), p.GetSumCap()
	return []term{
		{"threshold", when(p, money(p.GetThreshold())+when(p.GetIgnoreHolds(), " ignoring holds"))},
		{"top-up", when(p, when(p.GetTarget(), "up to ")+money(cmp.Or(p.GetTarget(), p.GetAmount()))+when(r.GetPaused(), " (paused)"))},
		{"price", when(p.GetPrice(), activity.Plain.Money(p.GetPrice(), p.GetCurrency(), r.GetScale()))},
		{"rounding", when(p.GetRoundTo(), money(p.GetRoundTo()))},
		{"count", when(count, fmt.Sprint(count.GetLimit(), "/", duration(count.GetWindow())))},
		{"sum", when(sum, money(sum.GetLimit())+"/"+duration(sum.GetWindow()))},
		{"payment", when(p.GetPaymentReference(), strconv.Quote(p.GetPaymentReference())+when(r.GetFinalDecline(), " (final decline)"))},
		{"source", when(!activity.IsSystem(p.GetSourceAccount()), p.GetSourceAccount())},
		{"expiry", duration(p.GetExpiresIn())},
		{"back-off", duration(p.GetBackOff())},
		{"key lifetime", duration(p.GetKeyLifetime())},
	}
}

func duration(nanoseconds int64) string {
	return when(nanoseconds, quantity.Duration(time.Duration(nanoseconds)))
}

// when returns a text if a value is set, and otherwise nothing.
func when[T comparable](value T, text string) string {
	var unset T
	if value == unset {
		return ""
	}
	return text
}
