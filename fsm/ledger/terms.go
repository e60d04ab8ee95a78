package ledger

import (
	"slices"
	"strconv"
	"time"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/limits"
)

// This file reads the terms of allowances, caps and top-up policies, and compares them before and
// after an operation. A term is *removed* if it had a value of its own, and has its default
// afterwards. A caller that left it out may not have meant that, so the answer names it: see
// also guardTerms.

// removedTerms has the names of terms in ballast.v1.
type removedTerms []string

func (v *removedTerms) note(name string, had, has bool) {
	if had && !has {
		*v = append(*v, name)
	}
}

// tellRemoved records the removed terms in the entry of an accepted operation, unless guardTerms
// refuses it.
func (u *unit) tellRemoved(r *request, removed removedTerms) {
	u.guardTerms(r, removed)
	if len(removed) > 0 && r.res.Code == format.CodeApplied && u.follows(answersNameRemovedTerms) {
		u.effectOf(r.res).Removed = removed
	}
}

func (was *allowanceState) removedIn(is *allowanceState) (removed removedTerms) {
	if !was.exists() {
		return nil
	}
	removed.note("rollover", was.rollover != 0, is.rollover != 0)
	removed.note("times", was.times != 0, is.times != 0)
	removed.note("priority", was.priority != limits.DefaultPriority, is.priority != limits.DefaultPriority)
	removed.note("free", was.free, is.free)
	removed.note("price", was.price.set, is.price.set)
	removed.note("only", !was.only.IsAll(), !is.only.IsAll())
	removed.note("alerts", was.alerts != format.Alerts{}, is.alerts != format.Alerts{})
	return removed
}

// policyTerms is all terms of a top-up policy.
type policyTerms struct {
	format.TopUpTerms
	grantLifetime int64
	ignoresHolds  bool
	hasPrice      bool
	// hasSource means that the source is not the ledger's own account.
	hasSource bool
}

// policyTermsOf returns the zero value if the account has no policy.
func (u *unit) policyTermsOf(t *accountDraft) policyTerms {
	if t.flags&flagTopUp == 0 {
		return policyTerms{}
	}
	p := u.openPolicy(t)
	credits, _ := u.systemAccounts(t.ledger)
	return policyTerms{
		On: true, Source: p.source, Threshold: p.threshold, Amount: p.amount, Target: p.target, BackOff: p.backOff,
		KeyLifetime: p.keyLifetime, RoundTo: p.unit, CountCap: p.caps[format.CapCount].Cap, SumCap: p.caps[format.CapSum].Cap,
		Payment:       string(p.payment[:p.paymentLen]),
		grantLifetime: p.grantLifetime, ignoresHolds: t.flags&flagTopUpIgnoresHolds != 0, hasSource: p.source != credits,
		hasPrice: p.price.isPrice(),
	}
}

func (was *policyTerms) removedIn(is *policyTerms) (removed removedTerms) {
	if !was.On {
		return nil
	}
	removed.note("source_account", was.hasSource, is.hasSource)
	removed.note("count_cap", was.CountCap.Window != 0, is.CountCap.Window != 0)
	removed.note("sum_cap", was.SumCap.Window != 0, is.SumCap.Window != 0)
	removed.note("back_off", was.BackOff != int64(limits.DefaultBackOff), is.BackOff != int64(limits.DefaultBackOff))
	removed.note("key_lifetime", was.KeyLifetime != int64(limits.DefaultKeyLifetime), is.KeyLifetime != int64(limits.DefaultKeyLifetime))
	removed.note("payment_reference", was.Payment != "", is.Payment != "")
	removed.note("round_to", was.RoundTo != 0, is.RoundTo != 0)
	removed.note("ignore_holds", was.ignoresHolds, is.ignoresHolds)
	removed.note("expires_in", was.grantLifetime != 0, is.grantLifetime != 0)
	removed.note("price", was.hasPrice, is.hasPrice)
	return removed
}

// capTerms is a list of caps, in the form of an operation that leaves it as it is.
type capTerms struct {
	rolling  []format.Cap
	calendar []format.CalendarCap
	// alerts has the levels of each calendar cap.
	alerts [][]uint8
}

// capTermsOf returns an account's list for a set of codes. It opens drafts, which may change the
// stored bytes, so it needs cluster version 7.
func (u *unit) capTermsOf(t *accountDraft, only format.CodeSet) (v capTerms) {
	var rolling []capState
	var calendar []calendarCap
	if only.IsAll() {
		rolling = u.rollingCaps(t)
		if t.flags&flagCalendarCaps != 0 {
			calendar = u.openBudget(t).set()
		}
	} else {
		d := u.budgetOf(t, only)
		rolling, calendar = d.rolling, d.set()
	}
	for i := range rolling {
		v.rolling = append(v.rolling, rolling[i].Cap)
	}
	for i := range calendar {
		c := &calendar[i]
		schedule := format.Schedule{Period: c.calendar.period, Zone: u.state.zones.scheduleOf(&c.calendar).Zone}
		v.calendar = append(v.calendar, format.CalendarCap{Schedule: schedule, Limit: c.limit, AlertPercent: c.alerts.levels[0]})
		levels := format.NewAlerts(c.alerts.levels[:]...)
		v.alerts = append(v.alerts, levels.List())
	}
	return v
}

// indexOf returns the place of the calendar cap for a period, or -1.
func (v *capTerms) indexOf(period format.Period) int {
	return slices.IndexFunc(v.calendar, func(c format.CalendarCap) bool { return c.Period == period })
}

func (v *capTerms) removedIn(is *capTerms) (removed removedTerms) {
	for _, c := range v.rolling {
		stays := slices.ContainsFunc(is.rolling, func(other format.Cap) bool { return other.Window == c.Window })
		removed.note(time.Duration(c.Window).String(), true, stays)
	}
	for n := range v.calendar {
		period := v.calendar[n].Period
		if i := is.indexOf(period); i < 0 {
			removed = append(removed, format.PeriodNames[period])
		} else if len(is.alerts[i]) < len(v.alerts[n]) {
			removed.noteAlerts(format.PeriodNames[period]+".alerts", v.alerts[n], is.alerts[i])
		}
	}
	return removed
}

// noteAlerts names a cap's alerts as a whole if none is left, and otherwise each one that is gone.
func (v *removedTerms) noteAlerts(name string, had, has []uint8) {
	if len(has) == 0 {
		*v = append(*v, name)
		return
	}
	for _, level := range had {
		v.note(name+"."+strconv.Itoa(int(level)), true, slices.Contains(has, level))
	}
}
