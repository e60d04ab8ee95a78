package importer

import (
	"fmt"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/migrate/cells"
)

// takenBack are the statuses that some files give to a row whose money did move. Another row then
// takes it back.
var takenBack = cells.SetOf("reversed, returned, refunded, erstattet")

// maxMovements limits the memory of a statusDetector.
const maxMovements = 1 << 13

// statusDetector adds up the rows of each status. A status that is unpaid stops the import. So
// does one that is unknown, if it is likely to be about the money. Other remarks cause a warning.
type statusDetector struct {
	columns []*statusColumn
	// settled counts the rows without an unpaid status by their amountKey, as far as there is room.
	settled map[string]int
	// isList means that the rows are balances, whose statuses are those of customers.
	isList bool
}

type statusColumn struct {
	*StatusSums
	position int
	meaning  func(cell string) cells.Meaning
	// ofPlans means that the rows are plans, and cancels that the column says whether they renew.
	ofPlans, cancels bool
	// lastPeriod has the rules that give some of the column's values their meaning.
	lastPeriod []leaveOut
	// hasKnown means that a cell has a known value. A column without one may be about something
	// else, as "State" in an address is.
	hasKnown bool
	// rows and values have the rows of each meaning, and their first values as they are written.
	rows   [cells.Unpaid + 1]tally
	values [cells.Unpaid + 1][]string
	// reversals counts the rows that would take the unpaid ones back, by their amountKey.
	reversals map[string]int

	// Most rows repeat the value of the row above, which need not be examined again.
	last        string
	lastMeaning cells.Meaning
}

func newStatusDetector(r *reading, summary *Summary) *statusDetector {
	d := &statusDetector{settled: map[string]int{}, isList: r.isList || r.readsBalances()}
	notStatuses := append([]int{r.id, r.account, r.kind, r.time, r.expires}, r.plans.all()...)
	for position, name := range r.table.Header() {
		meaning, mixed := cells.StatusColumn(name)
		cancellation := cells.CancellationColumn(name)
		cancels := r.readsPlans() && cancellation != nil
		switch {
		case cancels:
			meaning, mixed = cancellation, true
		case slices.Contains(r.marks.statuses, position) && !mixed:
			meaning = cells.PlanStatusColumn(name)
		case r.readsPlans() && cells.HasOtherStatuses(name) && !mixed:
			continue
		}
		if meaning != nil && !slices.Contains(notStatuses, position) && !r.isAmount(position) {
			sums := &StatusSums{Column: name, mixed: mixed}
			summary.Statuses = append(summary.Statuses, sums)
			d.columns = append(d.columns, &statusColumn{
				StatusSums: sums, position: position, meaning: meaning, ofPlans: r.readsPlans(), cancels: cancels, reversals: map[string]int{},
				lastPeriod: slices.DeleteFunc(slices.Clone(r.marks.lastPeriod), func(rule leaveOut) bool { return rule.column != position }),
			})
		}
	}
	return d
}

func (d *statusDetector) see(row []string, parsed *row) {
	settled := len(d.columns) > 0
	statuses := make([]byte, len(d.columns))
	for i, column := range d.columns {
		text := cell(row, column.position)
		meaning := cells.Paid
		if isExplained := parsed.isLastPeriod && column.cancels || matches(column.lastPeriod, row); !isExplained {
			meaning = column.see(text, parsed)
		}
		settled = settled && meaning != cells.Unpaid
		if column.mixed && meaning != cells.Paid && cells.IsDate(text) {
			text = anyDate
		}
		statuses[i] = column.place(text, meaning == cells.Paid)
	}
	parsed.statuses = string(statuses)
	if settled {
		countMovement(d.settled, parsed)
	}
}

func (c *statusColumn) see(text string, parsed *row) cells.Meaning {
	if text != c.last {
		c.last = strings.Clone(text)
		c.lastMeaning = c.meaning(text)
	}
	meaning := c.lastMeaning
	c.hasKnown = c.hasKnown || text != "" && !cells.Null(text) && (meaning == cells.Paid || meaning == cells.Unpaid)
	if meaning == cells.Paid {
		return meaning
	}
	c.rows[meaning].add(parsed, text)
	if cells.IsDate(text) {
		text = anyDate
	}
	known := slices.ContainsFunc(c.values[meaning], func(value string) bool { return strings.EqualFold(value, text) })
	if !known && len(c.values[meaning]) < shownWarnings {
		c.values[meaning] = append(c.values[meaning], strings.Clone(text))
	}
	if takenBack.Has(phrase(text)) {
		reversal := *parsed
		reversal.credit = !parsed.credit
		countMovement(c.reversals, &reversal)
	}
	return meaning
}

func countMovement(counts map[string]int, r *row) {
	if len(counts) < maxMovements && r.units > 0 { // the rows of a total have no units
		counts[amountKey(r)]++
	}
}

// allTakenBack reports whether the file has a reversal for each unpaid row of a column.
func (d *statusDetector) allTakenBack(column *statusColumn) bool {
	found := 0
	for key, wanted := range column.reversals {
		found += min(wanted, d.settled[key])
	}
	return found >= column.rows[cells.Unpaid].rows
}

func (d *statusDetector) evidence() (found []evidence) {
	for _, column := range d.columns {
		if !d.allTakenBack(column) {
			found = append(found, column.evidence(cells.Unpaid, ""))
		}
		for _, meaning := range []cells.Meaning{cells.Unknown, cells.Unclear} {
			if column.rows[meaning].rows == 0 {
				continue
			}
			e := column.evidence(meaning, ", which is not known to mean paid")
			isAboutMoney := meaning == cells.Unknown && !d.isList && (column.hasKnown || column.mixed)
			e.onlyWarns = !column.ofPlans && !isAboutMoney
			found = append(found, e)
		}
	}
	return found
}

// rule returns a flag that names the column's values of one meaning.
func (c *statusColumn) rule(flag string, meaning cells.Meaning) string {
	values := c.values[meaning]
	if !strings.Contains(strings.Join(values, ""), ",") { // such a value needs a flag of its own
		values = []string{strings.Join(values, ",")}
	}
	var flags []string
	for _, value := range values {
		flags = append(flags, flag+" "+shellQuoted(c.Column+"="+value))
	}
	return strings.Join(flags, " ")
}

func (c *statusColumn) evidence(meaning cells.Meaning, remark string) evidence {
	says := strings.Join(c.values[meaning], ", ")
	if slices.Contains(c.values[meaning], anyDate) {
		says = c.rows[meaning].text
	}
	finding := fmt.Sprintf("column %q says %.40q on %s", c.Column, says, c.rows[meaning].where())
	if c.ofPlans {
		return evidence{
			topic: aboutStatus, finding: finding + ", but such a plan would renew",
			advice: fmt.Sprintf("If such plans have ended or are unpaid, leave them out with %s. If they end with their present period, give %s",
				c.rule("--leave-out", meaning), c.rule("--last-period", meaning)),
			unless: "they do renew",
		}
	}
	return evidence{
		topic: aboutStatus, finding: finding + remark,
		advice: "If such rows moved no money, leave them out with " + c.rule("--leave-out", meaning),
		unless: "they did move money, or if another row takes the money back",
	}
}
