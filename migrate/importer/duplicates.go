package importer

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/migrate/cells"
	"github.com/ballastdb/ballast/migrate/table"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Values of Mapping.Duplicates.
const (
	skipDuplicates   = "skip"
	importDuplicates = "import"
)

// duplicateSearch finds the rows that took effect before under another id. The store cannot
// recognise those, so the search reads the whole statements of the file's accounts.
//
// It pairs rows with entries in the steps below. A row or an entry is paired at most once. If a
// file has two coffees on one day and the statement has one, the second is new.
//
//  1. The entry has the row's id. The row is sent, and the store answers as it did before.
//  2. The entry has the row's legacy id. The row is sent under that id, with the same result.
//  3. The entry has the id that the row would have in Unicode 15 (see unicode15.go), without the
//     columns that were added since, or if its labels were ordinary columns. The row is not sent.
//  4. The entry came from a file with other columns, and has the row's account, amount, time and
//     reference. The row is not sent.
//  5. The entry has the row's account, amount and time. Or it came from a file with other columns,
//     has the row's account and amount, and one of them has no time. The row may be the same
//     movement or a new one, so the import stops unless Mapping.Duplicates decides.
//  6. The entry or the row has no time, and their dates do not tell them apart (see untimed.go).
//     This too stops the import.
//  7. The entry would match if the file were read in the other unit. The import stops.
type duplicateSearch struct {
	*run
	table *table.Table
	tag   string // of the file's layout

	// These keys describe the entries. Their lines are numbers that count the entries.
	ids       *keys
	values    *keys // for step 4
	movements *keys // for step 5, with a time
	samples   *keys // of totals; see sampleKey
	// amounts are for step 5 without a time, by the layout of the file that an entry came from.
	amounts map[string]*keys
	untimed untimedEntries // for step 6
	entries int

	pairedRows, pairedEntries lines
	grown                     lines // totals with a row that an earlier total included

	toOtherUnit func(units int64) int64 // nil before step 7
}

// findDuplicates runs the search, if the file's rows may have had other ids.
func (r *run) findDuplicates(ctx context.Context, t *table.Table) error {
	if t == nil {
		return nil
	}
	older, err := r.readInUnicode15(ctx, t)
	if older != nil {
		defer older.close()
	}
	if err != nil || r.newest == 0 || !r.plan.hasLegacyIDs && older == nil {
		return err
	}
	s := &duplicateSearch{run: r, table: t, tag: r.plan.layout.tag(), amounts: map[string]*keys{}}
	u := &s.untimed
	for _, k := range []**keys{&s.ids, &s.values, &s.movements, &s.samples, &u.all, &u.dated, &u.undated, &u.legacyTotals} {
		*k = newKeys(r.seed)
		defer (*k).close()
	}
	defer func() {
		for _, k := range s.amounts {
			k.close()
		}
	}()
	if err := r.readStatements(ctx, r.plan.accounts, r.newest, 0, s.collector); err != nil {
		return err
	}
	if older != nil {
		if err := r.readStatements(ctx, older.accounts, r.newest, 0, s.collector); err != nil {
			return err
		}
	}
	if err := s.pairByID(); err != nil {
		return err
	}
	if err := s.pairInUnicode15(older); err != nil || !r.idsFromContent() {
		return err
	}
	if err := s.pairWithoutAddedColumns(ctx); err != nil {
		return err
	}
	if err := s.pair(r.plan, s.values, valuesKey, s.skip); err != nil {
		return err
	}
	if err := s.refuseGrownTotals(); err != nil {
		return err
	}
	if err := s.pairDoubtful(); err != nil {
		return err
	}
	return s.refuseOtherUnit()
}

// collector returns the function that records the entries of one account, newest first.
func (s *duplicateSearch) collector(account string) func(*ballastv1.Entry) error {
	// Once an account has an entry of the file's layout, the change of layout has been settled for
	// it. Without this, a monthly fee would stop every later import.
	settled := false
	return func(entry *ballastv1.Entry) error {
		s.entries++
		e := rowOf(account, entry)
		prefix, tag, fromContent := splitContentID(e.id)
		ours := fromContent && prefix == s.IDPrefix
		otherLayout := ours && tag != "" && tag != s.tag
		settled = settled || ours && tag == s.tag
		var failed error
		add := func(wanted bool, to *keys, key string) {
			if wanted && key != "" {
				failed = errors.Join(failed, to.add(key, s.entries))
			}
		}
		add(ours || !s.idsFromContent(), s.ids, idKey(e))
		add(ours && s.Total, s.samples, sampleKey(account, e.id))
		add(ours || !s.Total, s.movements, movementKey(e)) // another prefix says that a total is new
		if seconds := e.eventTime % int64(time.Minute); seconds > 0 && !s.plan.hasSeconds {
			// A spreadsheet drops the seconds when it saves a file.
			rounded := *e
			rounded.eventTime -= seconds
			add(ours, s.movements, movementKey(&rounded))
		}
		if midnight := s.plan.startOfDay(e.eventTime); e.eventTime != 0 && midnight != e.eventTime && !s.plan.hasTimeOfDay {
			rounded := *e // or it keeps only the date
			rounded.eventTime = midnight
			add(ours, s.movements, movementKey(&rounded))
		}
		noTime := e.eventTime == 0 || !s.plan.layout.timed
		if ours && noTime {
			isLegacyTotal := s.Total && tag == "" && strings.HasPrefix(e.id, prefix+"total:")
			failed = errors.Join(failed, s.untimed.add(e, s.entries, time.Unix(0, entry.GetLogTime()), isLegacyTotal))
		}
		if otherLayout {
			if s.amounts[tag] == nil {
				s.amounts[tag] = newKeys(s.seed)
			}
			add(true, s.values, valuesKey(e))
			add(!settled && noTime, s.amounts[tag], amountKey(e))
		}
		return failed
	}
}

// rowOf returns the row that an entry would have been made from.
func rowOf(account string, entry *ballastv1.Entry) *row {
	return &row{
		id: entry.GetOperationId(), account: account, credit: entry.GetCreditAccount() == account,
		units: entry.GetAmount() + entry.GetAllowance().GetLeft(), eventTime: entry.GetEventTime(), reference: entry.GetReference(),
	}
}

// The following keys are what a row and an entry must have in common in each step. An empty key
// matches nothing.

func idKey(r *row) string { return r.account + "\x00" + r.id }

// legacyIDKey has the account, because one legacy id could stand for the rows of several accounts.
func legacyIDKey(r *row) string {
	if r.legacyID == "" {
		return ""
	}
	return r.account + "\x00" + r.legacyID
}

// bookingKey is what a row has in common with the entry that it has made under an id.
func bookingKey(r *row, id string) string { return amountKey(r) + "\x00" + id }

func amountKey(r *row) string {
	return r.account + "\x00" + strconv.FormatBool(r.credit) + strconv.FormatInt(r.units, 36)
}

func movementKey(r *row) string {
	if r.eventTime == 0 {
		return ""
	}
	return amountKey(r) + "@" + strconv.FormatInt(r.eventTime, 36)
}

func valuesKey(r *row) string {
	if r.eventTime == 0 {
		return ""
	}
	return movementKey(r) + "\x00" + r.reference
}

// pair calls found for each row of p that it can pair with one of the entries.
func (s *duplicateSearch) pair(p *plan, entries *keys, keyOf func(*row) string, found func(line int)) error {
	if entries.empty() {
		return nil
	}
	rows := newKeys(s.seed)
	defer rows.close()
	err := p.spool.each(false, func(next *row) error {
		if s.toOtherUnit != nil {
			next.units = s.toOtherUnit(next.units)
		}
		if key := keyOf(next); key != "" && !s.pairedRows.has(next.line) && !s.plan.badLines.has(next.line) {
			return rows.add(key, next.line)
		}
		return nil
	})
	if err != nil {
		return err
	}
	return rows.pairWith(entries, &s.pairedEntries, func(line int) {
		s.pairedRows.add(line)
		found(line)
	})
}

// skip records a row that took effect and must not be sent.
func (r *run) skip(line int) {
	r.plan.appliedBefore.add(line)
	r.plan.duplicates.add(line)
}

// pairByID does steps 1 and 2.
func (s *duplicateSearch) pairByID() error {
	p := s.plan
	if err := s.pair(p, s.ids, idKey, p.appliedBefore.add); err != nil {
		return err
	}
	err := s.pair(p, s.ids, legacyIDKey, func(line int) {
		p.appliedBefore.add(line)
		p.useLegacyID.add(line)
	})
	if err != nil || len(p.useLegacyID) == 0 {
		return err
	}
	return p.spool.each(false, func(next *row) error {
		if !p.useLegacyID.has(next.line) {
			return nil
		}
		return p.ids.add(next.legacyID, next.line)
	})
}

// pairWithoutAddedColumns does step 3. It reads the file again for each layout that it extends.
func (s *duplicateSearch) pairWithoutAddedColumns(ctx context.Context) error {
	if s.plan.layout.timed && !s.Total {
		return nil // step 4 finds the same rows
	}
	for _, tag := range slices.Sorted(maps.Keys(s.amounts)) {
		mapping, added := s.Mapping, s.plan.layout.addedSince(tag)
		if tag == s.plan.layout.tagWithLabels {
			mapping.Label, mapping.Labels = nil, ""
		} else if added == nil {
			continue
		}
		before, err := s.check(ctx, s.table, mapping, added)
		if err != nil {
			return err
		}
		err = errors.Join(s.pair(before, s.ids, idKey, s.skip), before.samples.intersect(s.samples, s.grown.add))
		before.close()
		if err != nil {
			return err
		}
		s.amounts[tag].close() // the new columns raise no doubt about these entries
		delete(s.amounts, tag)
	}
	return nil
}

// refuseGrownTotals stops the import if a new total includes a row of an earlier one.
func (s *duplicateSearch) refuseGrownTotals() error {
	if err := s.plan.samples.intersect(s.samples, s.grown.add); err != nil {
		return err
	}
	for line := range s.grown.all() {
		if !s.pairedRows.has(line) {
			s.plan.stop(fmt.Sprintf("the account on line %d has rows that an earlier --total included, and they would count again. "+
				"Import only the new rows; if identical rows are new usage, give each file its own --id-prefix", line))
			break
		}
	}
	return nil
}

// pairDoubtful does steps 5 and 6.
func (s *duplicateSearch) pairDoubtful() error {
	var timed, untimed lines
	if err := s.pair(s.plan, s.movements, movementKey, timed.add); err != nil {
		return err
	}
	for _, tag := range slices.Sorted(maps.Keys(s.amounts)) {
		if err := s.pair(s.plan, s.amounts[tag], amountKey, untimed.add); err != nil {
			return err
		}
	}
	undated, totals, err := s.pairUntimed()
	s.decide(timed, sameMovement)
	s.decide(untimed, sameAmount)
	s.decide(undated, sameDate)
	s.decide(totals, samePeriod)
	return err
}

// refuseOtherUnit does step 7. The store has never seen the id of a row that was skipped as a
// duplicate, so the store would report no conflict.
func (s *duplicateSearch) refuseOtherUnit() error {
	skips := s.Duplicates == skipDuplicates
	hasNothingToCompare := !skips && len(s.amounts) == 0
	if s.Duplicates == importDuplicates || hasNothingToCompare {
		return nil
	}
	others := []uint32{0}
	if s.Decimals(s.scale) == 0 {
		others = slices.Compact([]uint32{s.scale, cells.LikelyUnit(s.scale, s.asset).Decimals()})
	}
	for _, decimals := range others {
		if err := s.refuseUnit(decimals); err != nil {
			return err
		}
	}
	return nil
}

// refuseUnit looks for the rows as they would be in a unit with so many decimal places.
func (s *duplicateSearch) refuseUnit(decimals uint32) error {
	shift := int(s.Decimals(s.scale)) - int(decimals)
	if shift == 0 {
		return nil
	}
	skips := s.Duplicates == skipDuplicates
	factor, allWhole := int64(math.Pow10(max(shift, -shift))), true
	s.toOtherUnit = func(units int64) int64 {
		if shift > 0 {
			return units * factor
		}
		allWhole = allWhole && units%factor == 0
		return units / factor
	}
	var found, undated, byAmount lines
	err := s.pair(s.plan, s.values, valuesKey, found.add)
	for _, tag := range slices.Sorted(maps.Keys(s.amounts)) {
		err = errors.Join(err, s.pair(s.plan, s.amounts[tag], amountKey, byAmount.add))
	}
	if skips || 2*int64(byAmount.count()) > s.plan.summary.Rows { // a few amounts may match by chance
		for line := range byAmount.all() {
			found.add(line)
		}
	}
	if skips && err == nil {
		undated, _, err = s.pairUntimed()
		err = errors.Join(err, s.pair(s.plan, s.movements, movementKey, found.add))
	}
	for line := range undated.all() {
		found.add(line)
	}
	if allWhole && found.count() > s.plan.duplicates.count() { // otherwise the given unit fits better
		s.plan.stop(possibleDuplicates(found, "the account of an entry, and its amount in another unit") +
			". Check whether the file needs --unit. If they are new movements, --duplicates import sends them")
	}
	return err
}

// These texts say what a doubtful row has in common with an entry.
const (
	sameMovement = "the account, amount and time of an entry that has another id"
	sameAmount   = "the account and amount of an entry from a file with other columns, and no time to compare"
	sameDate     = "the account and amount of an entry that has another id, and no time or date that tells them apart"
	samePeriod   = "the account of a total from version 0.2.0 or older, which may include the same usage"
)

func possibleDuplicates(doubtful lines, inCommon string) string {
	first := 0
	for first = range doubtful.all() {
		break
	}
	return fmt.Sprintf("possible duplicates: %s, the first on line %d, with %s",
		render.Count(doubtful.count(), "row", "rows"), first, inCommon)
}

// decide does with doubtful rows what the mapping says.
func (r *run) decide(doubtful lines, inCommon string) {
	switch {
	case len(doubtful) == 0:
	case r.Duplicates == skipDuplicates:
		for line := range doubtful.all() {
			r.skip(line)
		}
	case r.Duplicates == importDuplicates:
		r.plan.summary.remind("%s", possibleDuplicates(doubtful, inCommon))
	default:
		r.plan.stop(possibleDuplicates(doubtful, inCommon) + ". Compare them with the account's statement. " +
			"If they were imported before, --duplicates skip leaves them out. If they are new movements, --duplicates import sends them")
	}
}
