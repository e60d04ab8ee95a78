// Package report turns the sums that a member sends into tables: CSV, JSON and workbooks. The
// command line and the console share it, so that both give the same files. Rows of accounts are
// written as they arrive.
package report

import (
	"fmt"
	"iter"
	"slices"
	"strconv"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/internal/render"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Report is a ledger's sums over a period. Read its accounts first, because the totals follow them.
type Report struct {
	Head *ballastv1.ReportHead
	// Stream yields the accounts. It can be read once.
	Stream iter.Seq2[*ballastv1.AccountSums, error]
	// Totals is complete when Stream has ended.
	Totals *ballastv1.ReportTotals
	// Revenue gives the workbook its sheet of that name. It may be nil.
	Revenue *Revenue
	// Notes say how the accounts were selected. They come first among the warnings.
	Notes []string
	// Standby has the StandbyWarnings. A workbook has them above its totals.
	Standby []string
	// Labels are the keys in the request's label_column.
	Labels []string

	read bool // Stream has been read
}

// New returns the report that a stream brings.
func New(stream *client.Report[*ballastv1.AccountSums]) *Report {
	return &Report{Head: stream.Head, Stream: stream.Rows(), Totals: stream.Totals}
}

// LabelColumn returns the name of a label's column, which no other column can have.
func LabelColumn(key string) string { return "label_" + key }

// WithLabels returns a table as this report has it: the rows of accounts also have their Labels.
func (r *Report) WithLabels(table Layout) Layout {
	if table.Name == Accounts.Name {
		for _, key := range r.Labels {
			table.Keys = append(slices.Clip(table.Keys), LabelColumn(key))
		}
	}
	return table
}

// Each passes the rows of Accounts, Codes or Days to do. Accounts can be read only once, and not
// after another table. If Each fails, the report is incomplete and must be discarded.
func (r *Report) Each(table Layout, do func(Row) error) error {
	if table.Name == Accounts.Name {
		return r.eachAccount(do)
	}
	if !r.read {
		if err := r.eachAccount(func(Row) error { return nil }); err != nil {
			return err
		}
	}
	rows := r.codes
	if table.Name == Days.Name {
		rows = r.days
	}
	for _, row := range rows() {
		if err := do(row); err != nil {
			return err
		}
	}
	return nil
}

func (r *Report) eachAccount(do func(Row) error) error {
	r.read = true
	rows := 0
	for a, err := range r.Stream {
		if err != nil {
			return fmt.Errorf("the report stopped after %d accounts and is incomplete: run it again: %w", rows, err)
		}
		keys := []string{a.GetAccount()}
		for _, key := range r.Labels {
			keys = append(keys, a.GetLabels()[key])
		}
		if err := do(Row{Keys: keys, All: a.GetSums(), Free: a.GetFree()}); err != nil {
			return err
		}
		rows++
	}
	return nil
}

func (r *Report) codes() (rows []Row) {
	for _, c := range r.Totals.GetCodes() {
		keys := []string{strconv.FormatUint(uint64(c.GetCode()), 10), c.GetCodeName()}
		rows = append(rows, Row{Keys: keys, All: c.GetSums(), Free: c.GetFree()})
	}
	return rows
}

func (r *Report) days() (rows []Row) {
	for _, d := range r.Totals.GetDays() {
		rows = append(rows, Row{Keys: []string{d.GetDate()}, All: d.GetSums(), Free: d.GetFree()})
	}
	return rows
}

// Total returns the sums of all accounts. Call it after Each.
func (r *Report) Total() Row { return Row{All: r.Totals.GetSums(), Free: r.Totals.GetFree()} }

// Lines returns the totals for people, and below them what the keys outside the totals spent.
func (r *Report) Lines() []Line {
	lines := Lines(r.Total())
	if r.Totals.GetChildrenLeftOut() > 0 {
		lines = append(lines, Line{"left out: spent by keys", []int64{r.Totals.GetSpentLeftOut()}})
	}
	return lines
}

func (r *Report) spentLeftOut() string {
	return amount.Format(r.Totals.GetSpentLeftOut(), r.Head.GetScale())
}

// Warnings returns the sentences that a reader must see beside the report.
func (r *Report) Warnings() []string {
	spent := fmt.Sprintf("That spending was %s %s. For a single key, use: ballast usage KEY", r.spentLeftOut(), r.Head.GetAsset())
	warnings := slices.Insert(Warnings(r.Head, r.Totals.GetUnknownCodes()), 0, r.Notes...)
	return append(warnings, leftOut(r.Totals.GetChildrenLeftOut(), spent)...)
}

// leftOut returns the warning about keys that are selected without their customers, if any are.
func leftOut(children uint64, spent string) []string {
	if children == 0 {
		return nil
	}
	return []string{"This report leaves out " + render.Count(children, "selected account", "selected accounts") +
		" with a parent, because a key's spending counts for its customer. " + spent}
}

// hasEnded reports whether only another selection of accounts can change a report's figures.
func hasEnded(head *ballastv1.ReportHead) bool {
	until := head.GetPeriod().GetUntil()
	return head.GetFinal() || until != 0 && until <= head.GetLogTime() && !IsByEventTime(head.GetPeriod())
}

// ReferenceWarnings returns why the totals of references may change later, or may lack something.
func ReferenceWarnings(head *ballastv1.ReportHead) []string {
	warnings := []string{}
	if head.GetPeriod().GetUntil() != 0 { // otherwise the reader expects no final figures
		warnings = Warnings(head, 0)
	}
	return append(warnings, ExpiredReferences(head)...)
}

// ExpiredReferences returns the warning for totals of references, if history has expired.
func ExpiredReferences(head *ballastv1.ReportHead) []string {
	if head.GetOldestSequence() <= 1 {
		return nil
	}
	return []string{fmt.Sprintf("Entries up to %d have expired, and are not counted. Their later captures and refunds lack their reference.",
		head.GetOldestSequence()-1)}
}

// Warnings returns why sums may change later, or may lack something.
func Warnings(head *ballastv1.ReportHead, unknownCodes uint64) []string {
	warnings := []string{}
	switch byEventTime := IsByEventTime(head.GetPeriod()); {
	case byEventTime && head.GetOldestSequence() > 1:
		warnings = append(warnings, fmt.Sprintf(
			"Entries up to %d have expired. They count as before the period, whatever their event time.", head.GetOldestSequence()-1))
		fallthrough
	case byEventTime:
		warnings = append(warnings, "A later entry with an earlier event time can still change these figures.")
	case !hasEnded(head):
		warnings = append(warnings, "These are the figures so far. They change at least until the cluster writes something after the period.")
	case !head.GetFinal():
		warnings = append(warnings, "These figures are not final, because they change when an account joins or leaves the selection.")
	}
	if unknownCodes > 0 {
		warnings = append(warnings, render.Count(unknownCodes, "capture or refund counts", "captures or refunds count")+
			" under code 0, because the hold or charge with the code has expired from history.")
	}
	return warnings
}
