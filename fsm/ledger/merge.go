package ledger

import (
	"cmp"
	"slices"

	"github.com/ballastdb/ballast/fsm/format"
)

// A merge keeps some terms of an allowance, a list of caps or a top-up policy. This file turns it
// into the operation that gives all terms. The rules then decide that operation like any other.

// beginMerge replaces the request's operation by a copy that can be filled in.
func (r *request) beginMerge() (op *format.Operation, keep format.TermSet) {
	op = new(*r.op)
	op.Terms = new(*op.Terms)
	keep, op.Terms.Keep = op.Terms.Keep, 0
	r.op = op
	return op, keep
}

// endMerge refuses terms that are not valid together. hadTerms means that there were terms to keep.
func (r *request) endMerge(hadTerms bool) bool {
	switch {
	case r.op.HasValidTerms():
		return true
	case hadTerms:
		r.refuse(format.CodeConflictingTerms, format.SideCredit)
	default:
		r.refuse(format.CodeIncompleteTerms, format.SideCredit)
	}
	return false
}

func keepTerm[T any](keep, term format.TermSet, to *T, present T) {
	if keep&term != 0 {
		*to = present
	}
}

// mergeAllowance fills in the terms that the operation keeps. An allowance that is off keeps only
// its schedule, and only while its last period runs out, so that this period is not granted again.
func (u *unit) mergeAllowance(r *request, was *allowanceState) bool {
	if r.op.Terms.Keep == 0 {
		return true
	}
	op, keep := r.beginMerge()
	a := new(*op.Terms.Allowance)
	op.Terms.Allowance = a
	if keep&format.TermEvery != 0 && (was.on || was.running(u.now())) {
		a.Period, a.Length = was.calendar.period, was.calendar.length
		if a.Period == format.PeriodFixed && a.From != 0 { // it was read as for a period of the calendar
			a.Unconverted = !a.Unconverted
		}
	}
	if was.on {
		keepTerm(keep, format.TermAmount, &a.Amount, was.amount)
		keepTerm(keep, format.TermRollover, &a.Rollover, was.rollover)
		keepTerm(keep, format.TermTimes, &a.Times, was.times)
		keepTerm(keep, format.TermPriority, &op.Terms.Priority, was.priority)
		keepTerm(keep, format.TermFree, &op.Terms.Free, was.free)
	}
	return r.endMerge(was.on)
}

// mergePolicy fills in the terms that the operation keeps. was is the zero value if the account has
// no policy.
func (u *unit) mergePolicy(r *request, was *policyTerms) bool {
	if r.op.GetTerms().Keep == 0 {
		return true
	}
	op, keep := r.beginMerge()
	if !was.On {
		return r.endMerge(false)
	}
	f := new(*op.TopUp)
	op.TopUp = f
	keepTerm(keep, format.TermThreshold, &f.Threshold, was.Threshold)
	keepTerm(keep, format.TermAmount, &op.Amount, was.Amount)
	keepTerm(keep, format.TermAmount, &f.Target, was.Target)
	keepTerm(keep, format.TermCountCap, &op.Caps[format.CapCount], was.CountCap)
	keepTerm(keep, format.TermSumCap, &op.Caps[format.CapSum], was.SumCap)
	keepTerm(keep, format.TermBackOff, &f.BackOff, was.BackOff)
	keepTerm(keep, format.TermKeyLifetime, &f.KeyLifetime, was.KeyLifetime)
	keepTerm(keep, format.TermPayment, &f.Payment, []byte(was.Payment))
	keepTerm(keep, format.TermRoundTo, &f.RoundTo, was.RoundTo)
	keepTerm(keep, format.TermIgnoreHolds, &op.Terms.IgnoreHolds, was.ignoresHolds)
	keepTerm(keep, format.TermExpiresIn, &op.Terms.Lifetime, was.grantLifetime)
	if keep&format.TermSource != 0 && was.hasSource {
		op.Debit = u.open(was.Source).id
		r.named = &namedAccounts{debit: lookup{hash: u.state.byID.Hash(op.Debit)}, credit: r.named.credit}
	}
	return r.endMerge(true)
}

// mergeCaps adds the caps that the operation does not name. The present caps keep their order.
func (u *unit) mergeCaps(r *request, t *accountDraft, was *capTerms) bool {
	if r.op.GetTerms().Keep == 0 {
		return true
	}
	op, _ := r.beginMerge()
	rolling := slices.Clone(was.rolling)
	for _, c := range op.Caps {
		if i := slices.IndexFunc(rolling, func(v format.Cap) bool { return v.Window == c.Window }); i >= 0 {
			rolling[i] = c
		} else if c.Window != 0 {
			rolling = append(rolling, c)
		}
	}
	calendar := slices.Clone(was.calendar)
	for _, c := range op.Terms.Caps {
		i := was.indexOf(c.Period)
		if i < 0 {
			if c.Period != format.PeriodTotal {
				c.Zone = cmp.Or(c.Zone, u.zoneOfCaps(t, was))
			}
			calendar = append(calendar, c)
			continue
		}
		if !c.HasAlerts {
			c.AlertPercent = cmp.Or(c.AlertPercent, calendar[i].AlertPercent)
		}
		calendar[i] = c
	}
	if len(rolling) > format.MaxCaps || len(rolling)+len(calendar) > format.MaxAllCaps {
		r.refuse(format.CodeConflictingTerms, format.SideCredit)
		return false
	}
	op.Caps, op.Terms.Caps = [format.MaxCaps]format.Cap{}, calendar
	copy(op.Caps[:], rolling)
	return true
}

// zoneOfCaps returns the zone for a new period in a list: that of its other calendar caps, or else
// of those for all charges.
func (u *unit) zoneOfCaps(t *accountDraft, list *capTerms) string {
	zone, found := lastZone(list.calendar)
	if !found {
		zone, _ = lastZone(u.capTermsOf(t, format.CodeSet{}).calendar)
	}
	return zone
}

// lastZone returns the zone of the last cap that has one. A total cap has none.
func lastZone(caps []format.CalendarCap) (zone string, found bool) {
	for i := range slices.Backward(caps) {
		if caps[i].Period != format.PeriodTotal {
			return caps[i].Zone, true
		}
	}
	return "", false
}
