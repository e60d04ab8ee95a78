package importer

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/ballastdb/ballast/migrate/cells"
	"github.com/ballastdb/ballast/migrate/table"
)

// A file without ids gets ids that are made from its content:
//
//	PREFIX row:   LAYOUT . HASH [DATE] [-N]       one row; N numbers equal rows, from 2
//	PREFIX total: LAYOUT . SAMPLE / HASH [DATE]   the sum of an account's rows (see total.go)
//
// HASH covers the account and the values of the cells as they are read, each with the name of its
// column. So a file that a spreadsheet has saved again has the same ids. Columns that the mapping
// does not use count too: a receipt number may be all that tells two coffees on one day apart.
// Flags such as --signed or --timezone do not count. If they change, the store refuses the rows as
// conflicts instead of applying them again.
//
// LAYOUT is a hash of the names of the columns that count. It shows that an entry came from a file
// with other columns, whose rows have other hashes. duplicates.go recognises those rows.
//
// A column that is read only as a label does not count, because a hash of a value can be guessed.
//
// DATE is only there if the mapping reads no time. untimed.go explains it.
//
// Ballast 0.2.0 and older hashed the cells as they were written, and had no LAYOUT. Such an id is
// called the legacy id of a row.

// contentIDPattern matches the ids of both forms. Its groups are the prefix and the layout.
var contentIDPattern = regexp.MustCompile(`^(.*)(?:row|total):(?:([0-9a-f]{6})\.)?(?:[0-9a-f]{16}/)?[0-9a-f]{24,32}(?:@\d{12})?(?:-\d+)?$`)

// splitContentID returns the parts of an id that was made from content. A legacy id has no layout.
func splitContentID(id string) (prefix, layout string, ok bool) {
	if !strings.Contains(id, "row:") && !strings.Contains(id, "total:") {
		return "", "", false
	}
	parts := contentIDPattern.FindStringSubmatch(id)
	if parts == nil {
		return "", "", false
	}
	return parts[1], parts[2], true
}

// layout describes the columns that count for the ids of a file.
type layout struct {
	columns []idColumn // sorted by name, so that their order in the file does not matter
	timed   bool       // the mapping has a column for the time
	// tagWithLabels is the tag of the same file if it is imported without the flags for labels.
	tagWithLabels string
}

type idColumn struct {
	name     string // as table.Fold returns it
	position int
	inUse    bool // the mapping reads it
}

// tag returns the LAYOUT part of ids.
func (l layout) tag() string {
	var text strings.Builder
	text.WriteString(strconv.FormatBool(l.timed))
	for _, column := range l.columns {
		if column.name != "" { // spreadsheets add and remove empty columns at the end
			text.WriteString("\x1F" + column.name)
		}
	}
	sum := sha256.Sum256([]byte(text.String()))
	return hex.EncodeToString(sum[:3])
}

func (l layout) without(positions []int) layout {
	l.columns = slices.DeleteFunc(slices.Clone(l.columns), func(c idColumn) bool { return slices.Contains(positions, c.position) })
	return l
}

// withoutLabels leaves out the columns of labels, unless the mapping has another use for them.
func (l layout) withoutLabels(labels []int) layout {
	l.tagWithLabels = l.tag()
	l.columns = slices.DeleteFunc(slices.Clone(l.columns), func(c idColumn) bool { return !c.inUse && slices.Contains(labels, c.position) })
	return l
}

// addedSince returns the positions of the columns that a file with another layout did not have. It
// finds up to two columns anywhere, or any number at the end. It returns nil if the layouts differ
// in another way, or if the other file had no unused column that could tell equal movements apart.
func (l layout) addedSince(tag string) []int {
	var unused []int
	for _, column := range l.columns {
		if !column.inUse && column.name != "" {
			unused = append(unused, column.position)
		}
	}
	slices.Sort(unused)
	var candidates [][]int
	for i, first := range unused {
		candidates = append(candidates, []int{first}, unused[i:])
		for _, second := range unused[i+1:] {
			candidates = append(candidates, []int{first, second})
		}
	}
	for _, added := range candidates {
		if len(added) < len(unused) && l.without(added).tag() == tag {
			return added
		}
	}
	return nil
}

// findLayout chooses the columns that count for ids.
func (r *reading) findLayout() layout {
	inUse := []int{
		r.account, r.debitAccount, r.kind, r.amount, r.credit, r.debit, r.time, r.timeOfDay, r.reference, r.currency,
		r.expires, r.free, r.priority, r.price, r.priceCurrency, r.only, r.starts,
	}
	inUse = append(inUse, r.plans.all()...)
	found := layout{timed: r.time >= 0}
	for position, name := range r.table.Header() {
		column := idColumn{name: r.unicodeVersion().Fold(name), position: position, inUse: slices.Contains(inUse, position)}
		if column.inUse || len(r.idWith) == 0 || slices.Contains(r.idWith, position) {
			found.columns = append(found.columns, column)
		}
	}
	slices.SortStableFunc(found.columns, func(a, b idColumn) int { return cmp.Compare(a.name, b.name) })
	return found.without(r.idWithout)
}

// content returns what makes two rows equal, with or without their amounts.
func (r *reading) content(row []string, withAmounts bool) string {
	var text strings.Builder
	text.WriteString(cmp.Or(r.ToAccount, r.unicodeVersion().Name(cell(row, r.account))))
	for _, column := range r.layout.columns {
		if !withAmounts && r.isAmount(column.position) {
			continue
		}
		if value := r.canonical(row, column.position); value != "" {
			text.WriteString("\x1E" + column.name + "\x1F" + value)
		}
	}
	return text.String()
}

// canonical returns the value of a cell. For amounts and times, the whole column has decided how a
// cell with two readings is read.
func (r *reading) canonical(row []string, column int) string {
	text := cell(row, column)
	switch {
	case text == "":
		return ""
	case r.isAmount(column):
		number, err := r.optional(text)
		if err == nil && isZero(number.Decimal) {
			return "" // spreadsheets write 0, a dash or nothing in the other of two columns
		}
		if err == nil && number.Mark == cells.Credit {
			return cells.CanonicalNumber(number.Decimal) + " CR"
		}
		if err == nil {
			return cells.CanonicalNumber(number.Decimal)
		}
	case column == r.price:
		if number, err := r.table.Number(text, r.notation); err == nil {
			return cells.CanonicalNumber(number.Decimal)
		}
	case column == r.time:
		if at, err := r.dates.Read(text, r.order, time.UTC); err == nil {
			return cells.CanonicalTime(at)
		}
	}
	return r.unicodeVersion().Canonical(text)
}

// contentID returns the id of a row. The second of two equal rows gets another id than the first,
// because two equal movements can both be real.
func (r *reading) contentID(line table.Row) string {
	sum := sha256.Sum256([]byte(r.content(line.Cells, true)))
	id := r.prefix + "row:" + r.layoutTag + "." + hex.EncodeToString(sum[:12]) + idDate(r.impliedDate(line.Cells))
	return numbered(id, r.copies.at(line.Line))
}

// legacyContent returns what made two rows equal for Ballast 0.2.0: all cells as they are written,
// except the balance after the row and those of IDWithout.
func (r *reading) legacyContent(line table.Row) string {
	r.cells = append(r.cells[:0], line.LegacyCells()...)
	for _, column := range r.idWithout {
		r.cells[column] = ""
	}
	return strings.Join(r.cells, "\x1F")
}

// legacyContentID returns the id that Ballast 0.2.0 made for a row.
func (r *reading) legacyContentID(line table.Row) string {
	sum := sha256.Sum256([]byte(r.legacyContent(line)))
	return numbered(r.prefix+"row:"+hex.EncodeToString(sum[:16]), r.legacyCopies.at(line.Line))
}

func numbered(id string, nth int) string {
	if nth > 1 {
		return id + "-" + strconv.Itoa(nth)
	}
	return id
}
