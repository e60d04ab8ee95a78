package laws

import (
	"reflect"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
)

// This file has law 7 for a single edit: it compares the readings before and after.

// Aspects returns the parts of a reading by their names, without what counts changes or entries.
func (r *Reading) Aspects() map[string]any {
	grants := make([]ledger.Grant, len(r.Grants))
	for i, g := range r.Grants {
		g.FirstSequence = 0
		g.LastSequence = 0
		grants[i] = g
	}
	rolling, calendar := map[format.CodeSet]any{}, map[format.CodeSet]any{}
	for list := range listsOf(&r.Account) {
		rolling[list.Only] = list.Caps
		calendar[list.Only] = list.CalendarCaps
	}
	topUp := r.TopUp
	topUp.FirstSequence = 0
	topUp.LastSequence = 0
	policy := r.Policy
	policy.LooksAt, policy.CappedUntil = 0, 0
	return map[string]any{
		"posted": r.Posted, "held": r.Held, "grants": grants,
		"floor": r.Floor, "ceiling": [2]any{r.HasCeiling, r.Ceiling}, "debt limit": [3]any{r.DebtLimit, r.OwnDebtLimit, r.NoDebtLimit},
		"freeze": [3]bool{r.Frozen, r.FrozenCredits, r.Suspended}, "threshold": [2]any{r.LowBalance, r.LowIgnoresHolds},
		"rolling caps": rolling, "calendar caps": calendar, "allowance": r.Allowances, "policy": policy, "top-up": topUp,
		"labels": string(r.Labels),
	}
}

// named returns the aspects of its account that an operation may change, or nil if it is no edit.
func named(op *format.Operation) map[string]bool {
	switch op.Kind {
	case format.KindSetLimits:
		return map[string]bool{
			"floor": op.HasFloor, "ceiling": op.HasCeiling || op.NoCeiling,
			"debt limit": op.GetTerms().HasDebtLimit || op.GetTerms().NoDebtLimit,
		}
	case format.KindSetFrozen:
		return map[string]bool{"freeze": true}
	case format.KindSetLowBalance:
		return map[string]bool{"threshold": true}
	case format.KindSetVelocity, format.KindAddExtra:
		return map[string]bool{"rolling caps": true, "calendar caps": true}
	case format.KindSetAllowance:
		return map[string]bool{"allowance": true, "posted": true, "grants": true}
	case format.KindSetLabels:
		return map[string]bool{"labels": true}
	case format.KindSetTopUp:
		return map[string]bool{}
	}
	return nil
}

func (j *Judge) judgeEdit(a *account, op *format.Operation, before, after *Reading) {
	may := named(op)
	if may == nil || string(op.Credit) != a.id {
		return
	}
	// Any edit may open or cancel a top-up, which law 9 judges.
	may["policy"] = true
	may["top-up"] = true
	was := before.Aspects()
	for name, is := range after.Aspects() {
		if !may[name] && !reflect.DeepEqual(was[name], is) {
			j.report(7, a, "an edit changes what it does not name", "had %s %+v and has %+v", name, was[name], is)
		}
	}
	j.judgeGuards(a, op, before, after)
	j.judgeCapsEdit(a, op, before, after)
	j.judgeRoomOfTopUps(a, before, after)
	j.judgePriceEdit(a, op, &before.Policy, &after.Policy)
	if op.Kind == format.KindSetAllowance {
		j.judgeAllowanceEdit(a, op.Terms.Allowance, before, after)
		j.judgeOtherTerms(a, op.Terms, before, after)
	}
	if op.Kind == format.KindSetAllowance && op.Terms.OpeningBalance {
		j.judgeOpeningPlan(a, op.Terms.Allowance, before, after)
	}
}

// judgeOpeningPlan checks that a plan from another system is new here, and brings just what was
// left of the period that it names.
func (j *Judge) judgeOpeningPlan(a *account, t *format.AllowanceTerms, before, after *Reading) {
	was, is := before.Allowance(t.Name), after.Allowance(t.Name)
	gained := after.Posted - before.Posted
	switch {
	case was == is && gained == 0: // it was refused or repeated
	case was.Amount != 0:
		j.report(7, a, "an opening balance changes a plan", "had %+v and has %+v", was, is)
	case gained != t.Left || is.End != t.PeriodEnd:
		j.report(7, a, "an opening balance has other credit or dates", "gets %d until %d for %+v", gained, is.End, *t)
	case is.Number == 0 && gained > 0 && !a.grants[len(a.grants)-1].free:
		j.report(7, a, "a trial brings paid credit", "gets %d for %+v", gained, *t)
	}
}

// judgeRoom checks that a cap whose window stays keeps its count.
func (j *Judge) judgeRoom(a *account, kind string, was, is int64) {
	if is < was {
		j.report(7, a, "an edit gives fresh room to "+kind, "had used %d and has used %d", was, is)
	}
}

func (j *Judge) judgeRoomOfTopUps(a *account, before, after *Reading) {
	count := before.Policy.CountCap
	sum := before.Policy.SumCap
	if before.Policy.Open != "" && before.TopUp.Lease == 0 { // the edit may cancel it
		count.Counted--
		sum.Counted -= before.TopUp.Amount
	}
	if count.Window == after.Policy.CountCap.Window && before.Policy.Payment == after.Policy.Payment { // a new card has no declines
		j.judgeRoom(a, "top-ups", count.Counted, after.Policy.CountCap.Counted)
	}
	if sum.Window == after.Policy.SumCap.Window {
		j.judgeRoom(a, "top-ups", sum.Counted, after.Policy.SumCap.Counted)
	}
}

// judgeAllowanceEdit checks that an edit takes no credit, and keeps periods that it does not name.
func (j *Judge) judgeAllowanceEdit(a *account, t *format.AllowanceTerms, before, after *Reading) {
	if !t.Prorate && (after.Posted < before.Posted || after.Granted < before.Granted) {
		j.report(7, a, "an edit of an allowance takes credit", "had %d in grants and has %d", before.Granted, after.Granted)
	}
	was := before.Allowance(t.Name)
	is := after.Allowance(t.Name)
	isNew := was.Off || is.Period != was.Period || is.Length != was.Length || is.From != was.From
	// With Now, a period can get more, but never more than the amount in all.
	most := int64(0)
	switch taken := a.allowanceNamed(t.Name).takenUntil(is.End); {
	case t.Prorate && was.CutByCeiling: // law 11 owes it what was cut, and judgePeriod limits that
		most = after.Posted - before.Posted
	case t.Prorate: // it may buy the share of an earlier plan again
		most = t.Amount + taken
	case t.Now, isNew && (taken > 0 || a.allowanceNamed(t.Name).isRefunded(is.End)):
		most = t.Amount
	case isNew && a.allowanceNamed(t.Name).ended >= is.Start: // it buys the rest of a cancelled period
		most = t.Amount
	}
	if was.Number > 0 && is.Start == was.Start && is.End == was.End && after.Posted-before.Posted > most {
		j.report(7, a, "a period is granted twice", "gets %d within a period, without asking for it now", after.Posted-before.Posted)
	}
	keeps := t.Period == was.Period && t.Length == was.Length && t.From == 0 && t.Zone == ""
	if keeps && was.Number > 0 && is.Number > 0 && (is.Start != was.Start || is.End != was.End || is.Zone != was.Zone) {
		j.report(7, a, "an edit moves periods that it does not name", "had the schedule %+v and has %+v", was.Schedule, is.Schedule)
	}
}

// judgeOtherTerms checks that an edit keeps the other allowances, and the terms that a program for
// cluster version 3 does not know.
func (j *Judge) judgeOtherTerms(a *account, t *format.Terms, before, after *Reading) {
	for _, was := range before.Allowances {
		is := after.Allowance(was.Name)
		switch {
		case was.Name != t.Allowance.Name:
			if is != was && (!was.Off || was.Number > 0) {
				j.report(7, a, "an edit changes another allowance", "had %+v and has %+v", was, is)
			}
		case !t.HasOnly && is.Only != was.Only, !t.Allowance.HasAlerts && is.Alerts != was.Alerts:
			j.report(7, a, "an edit changes codes or alerts that it does not name", "had %+v and has %+v", was, is)
		}
	}
}
