package totals

import (
	"math/bits"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/migrate/cells"
)

// A key is an id or a date, in any column. A sum without a label shows itself by lacking a key.

// keySet has a bit for each of keyColumns.columns.
type keySet uint64

const maxKeyColumns = 64

// keyColumns finds the keys of rows.
type keyColumns struct {
	columns  []int
	imported int // how many of the first columns are the imported id and time
	gaps     [maxKeyColumns]gaps
}

// gaps follows the rows that lack one column's key, and tells sums from an optional column.
type gaps struct {
	hasKey, hasGap bool // in any row
	count          int  // of the gaps that nothing explains
	// all and group are the sums of the rows with the key: of all, and of those since the latest
	// gap. latest is that gap's amount.
	all, group, latest decimal
	// These mean that a gap is not the sum of the group above it, or of the group below it.
	differsFromAbove, differsFromBelow bool
}

func newKeyColumns(s Search, width int) *keyColumns {
	k := &keyColumns{}
	add := func(column int) {
		isOther := slices.Contains(s.Accounts[:], column) || slices.Contains(s.Amounts[:], column)
		if column >= 0 && !isOther && len(k.columns) < maxKeyColumns && !slices.Contains(k.columns, column) {
			k.columns = append(k.columns, column)
		}
	}
	add(s.ID)
	add(s.Time)
	k.imported = len(k.columns)
	for column := range width {
		add(column)
	}
	return k
}

// of returns the keys of a row. labelColumn has a total's label, which is no key.
func (k *keyColumns) of(row []string, labelColumn int) (keys keySet) {
	for i, column := range k.columns {
		isImported := i < k.imported && textOf(row, column) != ""
		if column != labelColumn && (isImported || looksLikeKey(row[column])) {
			keys |= 1 << i
		}
	}
	return keys
}

// see notes which keys a row lacks. A label or an empty account explains the lack.
func (k *keyColumns) see(c *candidate) {
	net := c.amount.net()
	isExplained := c.hasLabel() || c.hasAccountField && c.account == ""
	for i := range k.columns {
		switch g := &k.gaps[i]; {
		case c.keys&(1<<i) != 0:
			g.hasKey, g.all, g.group = true, g.all.plus(net), g.group.plus(net)
		case isExplained && c.declaration != Total:
			g.hasGap = true
		default:
			g.differsFromAbove = g.differsFromAbove || net.isZero() || net != g.group && net != g.all
			g.differsFromBelow = g.differsFromBelow || net.isZero() || g.count > 0 && g.latest != g.group
			g.hasGap, g.count, g.latest, g.group = true, g.count+1, net, decimal{}
		}
	}
}

// telling returns the keys whose lack may show a sum: they have at most one unexplained gap, or
// each gap equals its group.
func (k *keyColumns) telling() (keys keySet) {
	for i, g := range k.gaps {
		isLastASum := g.latest == g.group || g.latest == g.all
		areSums := !g.differsFromAbove || !g.differsFromBelow && isLastASum
		if g.hasKey && g.hasGap && (g.count <= 1 || areSums) {
			keys |= 1 << i
		}
	}
	return keys
}

// first returns the column of the first key in a set that is not empty.
func (k *keyColumns) first(keys keySet) int { return k.columns[bits.TrailingZeros64(uint64(keys))] }

// looksLikeKey reports whether a cell may be an id or a date. An amount such as 12.50, an email
// address and a text such as "Invoice 17" are neither.
func looksLikeKey(text string) bool {
	text = strings.TrimSpace(text)
	var digits, points, signs, blanks int
	for i := range len(text) {
		switch c := text[i]; {
		case c >= '0' && c <= '9':
			digits++
		case c == '.', c == ',':
			points++
		case c == '-' && i == 0:
			signs++
		case c == ' ':
			blanks++
		}
	}
	switch {
	case digits == 0, strings.Contains(text, "@"), points == 1 && digits+points+signs == len(text):
		return false
	case blanks == 0, text[0] >= '0' && text[0] <= '9':
		return true
	}
	const fewestInDate = 5 // as in "May 1, 2026"
	return blanks > 1 && digits >= fewestInDate && cells.IsDate(text)
}
