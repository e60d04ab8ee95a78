package importer

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/migrate/cells"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// This file has the columns that a file of plans is read by without a flag: those that mark a trial
// or a cancellation, and the start of the present period.

// planMarks are the positions of such columns.
type planMarks struct {
	statuses, trialFlags, trialEnds, lastPeriodFlags, cancellationDates, periodStarts []int
	// lastPeriod has the rules of PlanColumns.LastPeriod.
	lastPeriod []leaveOut
}

func (r *reading) findPlanMarks() planMarks {
	named := func(is func(name string) bool) (found []int) {
		for position, name := range r.table.Header() {
			if r.readsPlans() && is(name) && position != r.plans.periodEnds {
				found = append(found, position)
			}
		}
		return found
	}
	return planMarks{
		statuses: named(cells.HasPlanStatuses), trialEnds: named(cells.HasTrialEnds), periodStarts: named(cells.HasPeriodStarts),
		lastPeriodFlags: named(cells.SaysLastPeriod), cancellationDates: named(cells.HasCancellationDates),
		trialFlags: named(cells.SaysTrial), lastPeriod: r.rules(r.LastPeriod),
	}
}

// firstDate returns the first date in some columns, or the zero time. No flag has named them, so
// they may have other text.
func (r *reading) firstDate(row []string, columns ...int) time.Time {
	for _, column := range columns {
		if at, err := r.parsePlanTime("", optionalCell(row, column)); err == nil && at.Year() > 1970 {
			return at
		}
	}
	return time.Time{}
}

// isTrial reports whether a row's present period is a trial. A plan that begins when the period
// ends has not been paid for yet. But if it is active, it may be in a short first period.
func (r *reading) isTrial(row []string, s schedule, d planDates) (bool, error) {
	trialEnd := r.firstDate(row, r.marks.trialEnds...)
	saysTrial := anyCell(row, r.marks.statuses, cells.IsTrial) || anyCell(row, r.marks.trialFlags, cells.IsYes)
	switch {
	case s.isNear(trialEnd, d.end):
		return true, nil
	case trialEnd.After(d.end), saysTrial && !trialEnd.IsZero():
		return false, fmt.Errorf("its trial ends on %s, but its period on %s. Give the trial's end as the end of the period",
			inWords(trialEnd), inWords(d.end))
	case saysTrial, !s.isNear(d.from, d.end), d.from.Equal(d.start):
		return saysTrial, nil
	case !anyCell(row, r.marks.statuses, cells.IsActive):
		return true, nil
	case !d.mayHaveMoved:
		return false, errors.New("the plan is active, but it begins when its period ends, as after a trial. If the period was paid for, " +
			"give --period-starts with the column of the period's start. Otherwise write trialing as the status")
	}
	return false, nil
}

func anyCell(row []string, columns []int, is func(cell string) bool) bool {
	return slices.ContainsFunc(columns, func(column int) bool { return is(cell(row, column)) })
}

// isLastPeriod reports whether a row says that its plan ends with the present period.
func (r *reading) isLastPeriod(row []string, s schedule, end time.Time) bool {
	return matches(r.marks.lastPeriod, row) || anyCell(row, r.marks.lastPeriodFlags, cells.IsYes) ||
		slices.ContainsFunc(r.marks.cancellationDates, func(column int) bool { return s.isNear(r.firstDate(row, column), end) })
}

// endSuffix and a row's id make the id of the operation that ends its plan.
const endSuffix = "/end"

// endPlans switches off the plans of a batch that end with their period. That must follow the row's
// answer, because a refused row may have met another plan of that name. If a plan cannot be ended,
// its row gets that refusal.
func (r *run) endPlans(ctx context.Context, batch []row, results []*ballastv1.Result) error {
	var places []int
	var ops []*ballastv1.Operation
	for i, result := range results {
		next := &batch[i]
		mayBeBoughtAgain := result.GetReplayed() && next.expires <= r.issuedAt
		if !next.isLastPeriod || !opinfo.Applied(result) || mayBeBoughtAgain {
			continue
		}
		op := client.NewEndAllowance(next.account, client.ID(next.id+endSuffix))
		op.Attempt, op.IssuedAt = r.Attempt, r.issuedAt
		op.GetSetAllowance().Name = next.setAllowance("").SetAllowance.Name
		places, ops = append(places, i), append(ops, op)
	}
	if len(ops) == 0 {
		return nil
	}
	ended, _, err := r.submit(ctx, ops)
	for i, result := range ended {
		if err == nil && !opinfo.Applied(result) {
			results[places[i]] = result
		}
	}
	return err
}
