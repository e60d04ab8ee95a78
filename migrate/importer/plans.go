package importer

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/migrate/cells"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// This file reads rows that are running plans. Each becomes an allowance that is an opening
// balance. Such a row's units are what is left of its period, and its grantTerms are those of that
// period.

// PlanColumns are the columns of a file whose rows are running plans.
type PlanColumns struct {
	// Left is what remains of the present period, and PeriodEnds when that period ends.
	Left       string `toml:"left,omitempty"`
	PeriodEnds string `toml:"period_ends,omitempty"`
	// From is when the plan's first period began, and PeriodStarts when the present one did.
	From         string `toml:"from,omitempty"`
	PeriodStarts string `toml:"period_starts,omitempty"`
	// Every is the length of a period. EveryIs is the length for the rows that have none there.
	Every   string `toml:"every,omitempty"`
	EveryIs string `toml:"every_is,omitempty"`
	// EveryCount is how many of those lengths make one period.
	EveryCount string `toml:"every_count,omitempty"`
	// Rollover is the most that is carried into the next period.
	Rollover string `toml:"rollover,omitempty"`
	// PlanName tells an account's allowances apart.
	PlanName string `toml:"plan_name,omitempty"`
	// LastPeriod lists, by column, the values of the plans that end with their present period.
	LastPeriod map[string][]string `toml:"last_period,omitempty"`
}

// readsPlans reports whether the rows are plans.
func (c PlanColumns) readsPlans() bool {
	return cmp.Or(c.names()...) != "" || c.EveryIs != "" || len(c.LastPeriod) > 0
}

func (c PlanColumns) names() []string {
	return []string{c.Left, c.PeriodEnds, c.From, c.PeriodStarts, c.Every, c.EveryCount, c.Rollover, c.PlanName}
}

// checkPlanFlags refuses settings that do not describe a whole plan.
func (o Options) checkPlanFlags() error {
	switch {
	case !o.readsPlans():
	case o.Left == "" || o.PeriodEnds == "" || o.From+o.PeriodStarts == "" || o.Every+o.EveryIs == "":
		return &UsageError{Problem: "a file of plans needs --left, --period-ends, --from or --period-starts, and either --every or --every-is"}
	case !o.OpeningBalances:
		return &UsageError{Problem: "a running plan was sold in another system, so it can only be an opening balance: add --opening-balances"}
	case o.Expires+o.Starts != "" || o.Total || o.LabelsOnly || o.Signed || o.twoColumns() || o.KindIs == "debit":
		return &UsageError{Problem: "with --left, each row is one plan: leave out --expires, --starts, --total, --labels-only and the " +
			"flags for debits, and import other credit from a file of its own"}
	}
	return nil
}

// planPositions are the positions of PlanColumns; -1 means that a column is not read.
type planPositions struct{ left, periodEnds, from, periodStarts, every, everyCount, rollover, name int }

func (p planPositions) all() []int {
	return []int{p.left, p.periodEnds, p.from, p.periodStarts, p.every, p.everyCount, p.rollover, p.name}
}

// planTerms make a row a plan.
type planTerms struct {
	// perPeriod is the credit of a whole period. It is 0 if the row is no plan.
	perPeriod, rollover int64
	// from is a time by the clocks of the file's zone.
	every, from, name string
	// isTrial means that the plan starts when the present period ends, and isLastPeriod that it
	// does not renew then.
	isTrial, isLastPeriod bool
}

func (p planTerms) isPlan() bool { return p.perPeriod != 0 }

// periodsByAdjective has the words with which billing systems name the length of a period.
var periodsByAdjective = map[string]string{
	"daily": "day", "weekly": "week", "monthly": "month", "quarterly": "3months", "yearly": "year", "annual": "year", "annually": "year",
}

// periodIn returns the period that a cell names, as the cluster writes it.
func periodIn(text string) string {
	every := strings.ToLower(strings.ReplaceAll(text, " ", ""))
	return cmp.Or(periodsByAdjective[every], every)
}

// multiplied returns the period that has count times the length of every.
func multiplied(every, count string) (string, error) {
	n, err := strconv.ParseInt(cmp.Or(cells.Whole(count), "1"), 10, 16)
	switch {
	case err != nil || n < 1:
		return "", fmt.Errorf("the number of intervals, %.40q: it must be a whole number from 1", count)
	case n == 1:
		return every, nil
	case every == "month":
		return limits.FormatMonths(n), nil
	case every == "week":
		return fmt.Sprintf("%dd", 7*n), nil
	case every == "day":
		return fmt.Sprintf("%dd", n), nil
	}
	return "", fmt.Errorf("a period of %d times %.40q: only days, weeks and months can be multiplied, up to a year", n, every)
}

// checkNoPlan rejects a row without an amount if it describes a period. Its plan would be lost.
func (r *reading) checkNoPlan(row []string) error {
	if optionalCell(row, r.plans.periodEnds) != "" || hasAmount(optionalCell(row, r.plans.left)) {
		return errors.New("the plan has no amount for each period")
	}
	return nil
}

// parsePlan follows parseGrant, which has read the terms that plans share with grants.
func (r *reading) parsePlan(row []string, out *row) (err error) {
	if !out.isGrant {
		out.grantTerms = grantTerms{isGrant: true, priority: limits.DefaultPriority}
	}
	out.perPeriod = out.units
	out.every, err = multiplied(periodIn(cmp.Or(optionalCell(row, r.plans.every), r.EveryIs)), optionalCell(row, r.plans.everyCount))
	if err != nil {
		return err
	}
	if err := opinfo.CheckEvery(out.every); err != nil {
		return fmt.Errorf("period %w", err)
	}
	out.name = strings.Clone(optionalCell(row, r.plans.name))

	left := optionalCell(row, r.plans.left)
	if left == "" {
		return errors.New("the row does not say what is left of its period (write 0 if nothing is left)")
	}
	if out.units, err = r.units(left); err != nil {
		return fmt.Errorf("left: %w", err)
	}
	if text := optionalCell(row, r.plans.rollover); text != "" {
		if out.rollover, err = r.units(text); err != nil {
			return fmt.Errorf("rollover: %w", err)
		}
	}
	if err := r.parseSchedule(row, out); err != nil {
		return err
	}
	return out.checkPlan()
}

// wallClockLayout is how a plan's start is sent.
const wallClockLayout = "2006-01-02T15:04:05"

// parseSchedule sets when a plan starts, renews and ends.
func (r *reading) parseSchedule(row []string, out *row) error {
	d, err := r.parsePlanDates(row)
	if err != nil {
		return err
	}
	s := newSchedule(out.every, d.end)
	if out.isTrial, err = r.isTrial(row, s, d); err == nil && !out.isTrial {
		s, err = d.fit(out.every)
	}
	out.from, out.expires = s.anchor.Format(wallClockLayout), d.end.UnixNano()
	out.isLastPeriod = r.isLastPeriod(row, s, d.end)
	return err
}

func (r *reading) parsePlanDates(row []string) (d planDates, err error) {
	if d.end, err = r.parsePlanTime("the end of the period", optionalCell(row, r.plans.periodEnds)); err != nil {
		return d, err
	}
	if text := optionalCell(row, r.plans.periodStarts); text == "" {
		d.start = r.firstDate(row, r.marks.periodStarts...)
	} else if d.start, err = r.parsePlanTime("the start of the period", text); err != nil {
		return d, err
	} else {
		d.mayHaveMoved = true
	}
	if text := optionalCell(row, r.plans.from); text != "" || !d.mayHaveMoved {
		d.from, err = r.parsePlanTime("the start of the plan", text)
	}
	for _, at := range []time.Time{d.from, d.start, d.end} {
		if err == nil && !at.IsZero() && (at.Year() < 2000 || at.Year() > 2099) {
			err = fmt.Errorf("the plan has a date in %d: it must be in the years 2000 to 2099", at.Year())
		}
	}
	return d, err
}

// checkPlan rejects the terms that the cluster would not take.
func (r *row) checkPlan() error {
	if field, err := opinfo.CheckOpeningPlan(r.setAllowance("").SetAllowance); err != nil {
		return fmt.Errorf("%s: %w", field, err)
	}
	switch {
	case r.rollover < 0:
		return errors.New("the rollover must be at least 0")
	case r.isLastPeriod && len(r.id+endSuffix) > maxIDLen:
		return fmt.Errorf("id %.80q: the id of a plan that ends can have at most %d bytes", r.id, maxIDLen-len(endSuffix))
	case r.name != "" && !limits.IsAllowanceName(r.name):
		return fmt.Errorf("plan name %.40q: it must have up to %d of a-z, 0-9, '-', '_', '.'", r.name, limits.AllowanceName)
	}
	return nil
}

// parsePlanTime reads a required time. It drops fractions of a second, which no schedule has.
func (r *reading) parsePlanTime(what, text string) (time.Time, error) {
	if text == "" {
		return time.Time{}, fmt.Errorf("the row lacks %s", what)
	}
	at, err := r.parseInstant(text)
	if err != nil {
		return time.Time{}, fmt.Errorf("%s, %.80q: %w", what, text, err)
	}
	return time.Unix(0, at).In(r.zone).Truncate(time.Second), nil
}

// setAllowance returns the kind of a plan's operation. The calendar of timezone counts.
func (r *row) setAllowance(timezone string) *ballastv1.Operation_SetAllowance {
	g := r.createGrant()
	a := &ballastv1.SetAllowance{
		Account: r.account, Amount: r.perPeriod, Every: r.every, From: r.from, Timezone: timezone, Rollover: r.rollover,
		Priority: g.Priority, Free: g.GetFree(), Price: g.Price, Only: g.GetOnly(),
		OpeningBalance: new(true), Left: new(r.units), PeriodEndsAt: new(r.expires),
	}
	if r.currency != "" {
		a.Currency = new(r.currency)
	}
	if r.name != "" {
		a.Name = new(r.name)
	}
	return &ballastv1.Operation_SetAllowance{SetAllowance: a}
}

// planInWords describes a plan as it was understood.
func (r *row) planInWords(zone *time.Location, scale uint32) string {
	terms := r.setAllowance("").SetAllowance
	terms.OpeningBalance = nil // the summary says that once
	what := "the rest of a plan"
	switch {
	case r.isTrial && r.isLastPeriod:
		what = "the rest of a trial for a cancelled plan"
	case r.isTrial:
		what = "the rest of a trial for a plan"
	case r.isLastPeriod:
		what = "the last period of a plan"
	}
	return fmt.Sprintf(" until %s, %s of %s", inWords(time.Unix(0, r.expires).In(zone)), what, activity.Plain.Allowance(terms, scale))
}

// explainDates says why the cluster has refused the end of a plan's period.
func (r *row) explainDates(now time.Time) string {
	if r.isTrial {
		return "a trial needs cluster version 14: finish the upgrade with ballast cluster raise-version"
	}
	anchor, _ := time.ParseInLocation(wallClockLayout, r.from, now.Location()) // parseSchedule has written it
	s := newSchedule(r.every, anchor)
	return fmt.Sprintf("the row's period ends on %s, but the present period of its plan ends on %s. Check the dates, the length of a "+
		"period and --timezone", inWords(time.Unix(0, r.expires).In(now.Location())), inWords(s.start(max(0, s.numberAt(now)+1))))
}

// opensPlan reports whether an entry books the period of an imported plan.
func opensPlan(e *ballastv1.Entry) bool {
	return e.GetOpeningBalance() && e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_ALLOWANCE_GRANTED || activity.IsEarlierUse(e)
}

// planAdvice explains the refusal of a plan, or returns "".
func planAdvice(code ballastv1.ResultCode) string {
	switch code {
	case ballastv1.ResultCode_RESULT_CODE_GRANT_ENDED:
		return "; its period has ended. Export the plan again"
	case ballastv1.ResultCode_RESULT_CODE_ALLOWANCE_EXISTS:
		return "; the account has or had this plan, and an import never changes one. A second plan needs --plan-name"
	}
	return ""
}
