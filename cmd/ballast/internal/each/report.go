package each

import (
	"bytes"
	"errors"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/csvtext"
)

// eachReport is the file of --report. Without that flag it is nil, and its methods do nothing.
type eachReport struct {
	file    *cli.WholeFile
	out     *csvtext.Writer
	preview bool
	// last is the account of the newest row.
	last string
	// earlier has the terms that earlier calls have changed, by operation. No entry has old terms.
	// A row leaves it once this report has its terms.
	earlier map[string]earlierRow
}

// earlierRow is a row with terms. isPending means that the file beside the report has it.
type earlierRow struct {
	cells     []string
	isPending bool
}

func newEachReport(a *cli.App, path string) (*eachReport, error) {
	if path == "" {
		return nil, nil
	}
	file, err := a.WholeTarget(path, true)
	if err != nil {
		return nil, err
	}
	r := &eachReport{file: file, out: csvtext.NewWriter(file.Out, a.Raw), preview: a.DryRun, earlier: map[string]earlierRow{}}
	if err := errors.Join(r.recall(path, false), r.recall(path+pendingSuffix, true)); err != nil {
		return nil, errors.Join(err, file.Drop())
	}
	return r, r.out.Write(reportColumns)
}

var reportColumns = slices.Concat([]string{"account", "ledger", "outcome", "reason", "operation", "sequence"}, sumNames,
	[]string{"detail", "terms_before", "terms_after"})

// pendingSuffix names the file beside a report that gets each row before its operation is sent. It
// stays for as long as it has old terms that the report lacks.
const pendingSuffix = ".pending"

// recall reads the terms in an earlier call's file, if there is one. It skips any other line.
func (r *eachReport) recall(path string, isPending bool) error {
	text, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	for line := range bytes.Lines(text) {
		if cells := csvtext.Cells(line); hasOldTerms(cells) {
			for i, cell := range cells {
				cells[i] = csvtext.Unescape(cell)
			}
			r.earlier[cells[slices.Index(reportColumns, "operation")]] = earlierRow{cells, isPending}
		}
	}
	return err
}

// hasOldTerms reports whether a line has terms that an operation may have replaced.
func hasOldTerms(cells []string) bool {
	n := len(cells)
	return n == len(reportColumns) && cells[n-1] != "" && cells[2] != outcomeName(eachChanged, true) && !slices.Equal(cells, reportColumns)
}

// remember writes rows to the disk before their terms are replaced.
func (r *eachReport) remember(rows []*eachRow) error {
	if r == nil || !slices.ContainsFunc(rows, func(row *eachRow) bool { return len(row.Terms) > 0 }) {
		return nil
	}
	var lines [][]string
	for _, row := range rows {
		unsent := *row
		unsent.end(eachUnknown, noAnswer)
		lines = append(lines, r.cells(&unsent))
	}
	return r.addPending(lines)
}

func (r *eachReport) addPending(lines [][]string) error {
	if len(lines) == 0 {
		return nil
	}
	file, err := os.OpenFile(r.file.Path+pendingSuffix, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	out := csvtext.NewWriter(file, false)
	err = out.Write(nil) // ends a line that a killed call has cut off
	for _, cells := range lines {
		err = errors.Join(err, out.Write(cells))
	}
	return errors.Join(err, out.Flush(), file.Sync(), file.Close())
}

// addRest adds the accounts that earlier calls have changed, and that this call has not reached.
func (r *eachReport) addRest(plan *eachPlan) error {
	if r == nil {
		return nil
	}
	return plan.each(func(row *eachRow) error {
		if row.Account <= r.last || row.Sequence == 0 {
			return nil
		}
		return r.add(row)
	})
}

func (r *eachReport) add(row *eachRow) error {
	if r == nil {
		return nil
	}
	r.last = row.Account
	cells := r.cells(row)
	if hasOldTerms(cells) {
		delete(r.earlier, row.Operation)
	}
	return r.out.Write(cells)
}

func (r *eachReport) cells(row *eachRow) []string {
	sequence := strings.TrimPrefix(strconv.FormatUint(row.Sequence, 10), "0")
	cells := []string{row.Account, row.Ledger, outcomeName(row.Outcome, r.preview), row.Reason, row.Operation, sequence}
	for _, what := range sumNames {
		var amounts []string
		for _, one := range row.Amounts {
			if one.Sum.What == what {
				amounts = append(amounts, strings.TrimSpace(amount.Format(one.Units, one.Sum.Scale)+" "+one.Sum.Currency))
			}
		}
		cells = append(cells, strings.Join(amounts, ", "))
	}
	if earlier, known := r.earlier[row.Operation]; known && row.Reason == doneBefore {
		terms := earlier.cells[len(reportColumns)-2:]
		return append(cells, row.Detail, terms[0], terms[1])
	}
	var before, after []string
	for _, c := range row.Terms {
		before = append(before, c.Term+" "+c.Before)
		after = append(after, c.Term+" "+c.After)
	}
	return append(cells, row.Detail, strings.Join(before, "; "), strings.Join(after, "; "))
}

// keep gives the file its name. First it saves the old terms that only the replaced file has.
func (r *eachReport) keep() error {
	if r == nil {
		return nil
	}
	var unsaved [][]string
	for _, row := range r.earlier {
		if !row.isPending {
			unsaved = append(unsaved, row.cells)
		}
	}
	if err := errors.Join(r.addPending(unsaved), r.out.Flush()); err != nil {
		return err
	}
	if err := r.file.Keep(true); err != nil {
		return err
	}
	if len(r.earlier) == 0 {
		_ = os.Remove(r.file.Path + pendingSuffix) // there may be none, and the report has its terms
	}
	return nil
}

// discard removes the file, unless it was kept.
func (r *eachReport) discard() {
	if r != nil {
		_ = r.file.Drop() // after keep, there is nothing to close or remove
	}
}
