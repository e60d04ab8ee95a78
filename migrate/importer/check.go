package importer

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash/maphash"
	"maps"
	"slices"
	"time"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"

	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/migrate/cells"
	"github.com/ballastdb/ballast/migrate/table"
	"github.com/ballastdb/ballast/views/refusal"
)

// maxListed limits how many rows a report or an error lists.
const maxListed = 1000

// BadRow is a row that was not sent.
type BadRow struct {
	// Line is the line in the file, where the header is line 1. It is 0 without a file, and the
	// reason then says where the row is.
	Line int `json:"line"`
	// Reason says why it cannot be imported.
	Reason string `json:"reason"`
}

// plan is the result of the check.
type plan struct {
	rows     int64 // to send
	spool    *spool
	sum      [sha256.Size]byte
	accounts *accounts
	empty    *accounts // of the rows of 0, one for each row
	labels   *spool    // nil: the file has none
	summary  *Summary
	// newestFirst means that rows are sent from the last to the first.
	newestFirst bool
	opening     *openingBalance // nil: the file has none

	ids            *keys
	samples        *keys // of the rows of totals; see sampleKey
	layout         layout
	idsFromContent bool
	hasLegacyIDs   bool
	hasNewLetters  bool // a row has a character that Unicode 15 lacks
	hasSeconds     bool // a time is not a whole minute
	hasTimeOfDay   bool // a time is not midnight in the file's zone
	zone           *time.Location
	unusedDates    cells.Dates // of a file without a time

	appliedBefore lines // rows that are known to have taken effect
	duplicates    lines // the rows that took effect under another id, and are not sent
	useLegacyID   lines // the rows that took effect under their legacy id, and are sent with it

	refused lines // the rows that a dry run expects to be refused

	children   lines // the rows of 0 whose account has a parent
	zeroGrants lines // the rows of 0 that have the terms of a grant
	copies     lines // the rows without ids that equal an earlier row
	// apostropheColumns are the columns of accounts, if an apostrophe was removed there.
	apostropheColumns []int

	bad      []BadRow // the first maxListed
	badCount int
	// reasons counts the different problems. Each bad row is one, but all rows of an unusable
	// account together are one.
	reasons  int
	missing  int // accounts that do not exist and must not be opened
	badLines lines

	// differing lists up to maxListed accounts whose balance differs from the other system's, and
	// which the import leaves as they are.
	differing  []DifferingRow
	debtLimits []*ballastv1.Operation // to send before the rows
	indebted   map[string]bool        // whose limit an import may have raised for a debt
	overruns   lines                  // the debits of a file that leave a debt
	stops      []string               // why nothing may be sent until the user has decided
}

// newPlan returns a plan without rows. Call close at the end.
func newPlan(seed maphash.Seed, summary *Summary) (*plan, error) {
	rows, err := newSpool()
	if err != nil {
		return nil, err
	}
	named, err := newAccounts(seed)
	if err != nil {
		rows.close()
		return nil, err
	}
	empty, err := newAccounts(seed)
	if err != nil {
		rows.close()
		named.close()
		return nil, err
	}
	return &plan{
		spool: rows, accounts: named, empty: empty, ids: newKeys(seed), samples: newKeys(seed), summary: summary,
	}, nil
}

// stop records a reason to send nothing.
func (p *plan) stop(reason string) { p.stops = append(p.stops, reason) }

// addProblem adds a problem with a row to the list.
func (p *plan) addProblem(line int, reason string) {
	p.reasons++
	if len(p.bad) < maxListed {
		p.bad = append(p.bad, BadRow{Line: line, Reason: reason})
	}
}

// drop omits a row that was accepted before.
func (p *plan) drop(line int) {
	if !p.badLines.has(line) {
		p.badLines.add(line)
		p.badCount++
		p.rows--
	}
}

func (p *plan) close() {
	p.spool.close()
	p.accounts.close()
	p.empty.close()
	if p.labels != nil {
		p.labels.close()
	}
	p.ids.close()
	p.samples.close()
}

// check reads the whole file and stores its good rows. The columns at the positions in ignored do
// not count for ids.
func (r *run) check(ctx context.Context, t *table.Table, m Mapping, ignored []int) (*plan, error) {
	reader, err := newReading(ctx, r, t, m, ignored)
	if err != nil {
		return nil, err
	}
	p, err := newPlan(r.seed, newSummary(r, t.Form(), reader.zone))
	if err != nil {
		return nil, errors.Join(err, reader.close())
	}
	p.sum, p.layout, p.zone = t.Sum(), reader.layout, reader.zone
	p.idsFromContent = m.idsFromContent()
	if err := errors.Join(p.read(ctx, t, reader), reader.close()); err != nil {
		p.close()
		return nil, err
	}
	return p, nil
}

func (p *plan) read(ctx context.Context, t *table.Table, reader *reading) error {
	sums := &accountTotals{accounts: map[string]*total{}, samples: p.samples}
	detectors := newDetectors(reader, p.summary)
	uncharged := t.Column("uncharged") // in our own exports
	if reader.isAmount(uncharged) {
		uncharged = -1
	}
	var unitCheck cells.UnitCheck
	lastLine := newLastLineCheck(reader)
	for line, err := range t.Rows(ctx) {
		if err != nil {
			return err
		}
		p.summary.Rows++
		p.hasNewLetters = p.hasNewLetters || hasNewLetters(line.Cells)
		if line.Problem == "" && !isZero(optionalCell(line.Cells, uncharged)) {
			p.summary.warn(`the amounts in column "uncharged" are not imported`)
		}
		var next row
		var labels map[string]string
		decimal, err := reader.parse(line, &next)
		if err == nil || errors.Is(err, errZero) {
			var problem error
			labels, problem = reader.labelsFor(next.account, line)
			err = cmp.Or(problem, err)
		}
		if err == nil && reader.Total {
			err = sums.add(reader, line, &next, decimal)
		}
		if err == nil || errors.Is(err, errZero) {
			lastLine.see(line)
			if t.IsConverted() {
				p.summary.seeNames(append(slices.Sorted(maps.Values(labels)), next.account, next.reference))
			}
			if err := p.addLabels(&next, labels); err != nil {
				return err
			}
		}
		if errors.Is(err, errZero) {
			p.seeZero(reader, line, &next)
		}
		if err == nil {
			unitCheck.See(decimal)
			if reader.IDFromRow && reader.copies.at(line.Line) > 1 {
				p.copies.add(line.Line)
			}
			for _, d := range detectors {
				d.see(line.Cells, &next)
			}
			p.seeUnusedDates(line.Cells, line.Line)
			if line.Hidden {
				p.summary.Hidden++
			}
			if reader.Total {
				units, _ := exact(decimal) // sums.add has checked it
				p.summary.addStatuses(&next, units)
				continue
			}
		}
		if err := p.addRow(&next, line.Line, err); err != nil {
			return err
		}
	}
	if reader.removedApostrophe {
		p.apostropheColumns = []int{reader.account, reader.debitAccount}
		p.summary.Apostrophes = true
	}
	p.summary.Blank = t.Blank()
	for _, doubt := range []string{t.Incomplete(), t.IgnoredOption()} {
		if doubt != "" {
			p.summary.warn("%s", doubt)
		}
	}
	p.reportTotals(reader)
	p.reportEvidence(detectors, reader.Accept)
	ofAmounts := unitEvidence(&unitCheck, reader.Units, reader.scale, reader.asset)
	for _, e := range slices.Concat(ofAmounts, reader.priceEvidence(), lastLine.found) {
		p.report(e, reader.Accept)
	}
	if err := sums.rows(reader, func(next *row, err error) error { return p.addRow(next, next.line, err) }); err != nil {
		return err
	}
	p.newestFirst = p.summary.newestFirst()
	err := p.ids.repeated(func(first, line, _ int) error {
		p.drop(line)
		p.addProblem(line, fmt.Sprintf("it has the same id as line %d", first))
		return nil
	})
	slices.SortFunc(p.bad, func(a, b BadRow) int { return a.Line - b.Line })
	return errors.Join(err, p.accounts.buildList(p.spool))
}

// addRow stores a row, or counts why it is not sent.
func (p *plan) addRow(next *row, line int, problem error) error {
	switch {
	case errors.Is(problem, errZero):
		return p.addZero(next.account, line)
	case errors.Is(problem, errLeftOut):
		p.summary.LeftOut++
		return nil
	case errors.Is(problem, errTotal):
		p.summary.Sums++
		p.summary.TotalLines = append(p.summary.TotalLines, line)
		return nil
	case errors.Is(problem, errInDoubt): // reportTotals stops the import
		return nil
	case problem != nil:
		p.badCount++
		p.addProblem(line, problem.Error())
		return nil
	}
	p.rows++
	p.summary.seeOrder(next.eventTime)
	p.hasSeconds = p.hasSeconds || next.eventTime%int64(time.Minute) != 0
	p.hasTimeOfDay = p.hasTimeOfDay || next.eventTime != 0 && next.eventTime != p.startOfDay(next.eventTime)
	p.hasLegacyIDs = p.hasLegacyIDs || next.legacyID != ""
	return errors.Join(p.ids.add(next.id, next.line), p.accounts.rows.add(next.account, next.line), p.spool.add(next))
}

// startOfDay returns the midnight before a time, in the file's zone.
func (p *plan) startOfDay(at int64) int64 {
	year, month, day := time.Unix(0, at).In(p.zone).Date()
	return time.Date(year, month, day, 0, 0, 0, 0, p.zone).UnixNano()
}

// findLedger reads the ledger's scale and the values that depend on it.
func (r *run) findLedger(ctx context.Context) error {
	var ledgers []*ballastv1.Ledger
	err := r.retry(ctx, func(ctx context.Context) (err error) {
		ledgers, err = r.store.Ledgers(ctx)
		return err
	})
	if err != nil {
		return err
	}
	i := slices.IndexFunc(ledgers, func(l *ballastv1.Ledger) bool { return l.GetName() == r.Ledger })
	if i < 0 {
		return refusal.NoLedger(r.Ledger)
	}
	r.scale, r.asset = ledgers[i].GetScale(), ledgers[i].GetAsset()
	if r.floor, err = optionalAmount(r.Floor, r.scale); err != nil || r.floor > 0 {
		return &UsageError{Problem: fmt.Sprintf("--floor %s: it must be a decimal of at most %d places, 0 or below", r.Floor, r.scale)}
	}
	if r.debtLimit, err = optionalAmount(r.DebtLimit, r.scale); err != nil || r.debtLimit < 0 {
		return &UsageError{Problem: fmt.Sprintf("--debt-limit %s: it must be a decimal of at most %d places, 0 or above", r.DebtLimit, r.scale)}
	}
	if r.tolerance, err = optionalAmount(r.Tolerance, r.scale); err != nil || r.tolerance < 0 {
		return &UsageError{Problem: fmt.Sprintf("--tolerance %s: it must be a decimal of at most %d places, 0 or above", r.Tolerance, r.scale)}
	}
	return nil
}

func optionalAmount(text string, scale uint32) (int64, error) {
	if text == "" {
		return 0, nil
	}
	if scale < 3 && cells.Thousands(text) {
		return 0, amount.ErrTooManyDecimals
	}
	return amount.Parse(text, scale)
}
