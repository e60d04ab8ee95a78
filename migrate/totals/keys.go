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

const (
	maxKeyColumns = 64
	// maxLacking is how many rows may lack a key before its column counts as optional.
	maxLacking = 1000
)

// keyColumns finds the keys of rows.
type keyColumns struct {
	columns  []int
	imported int // how many of the first columns are the imported id and time
	lacking  [maxKeyColumns]int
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

// of returns the keys of a row, and its columns with a numbered text. labelColumn has a total's
// label, which is neither.
func (k *keyColumns) of(row []string, labelColumn int) (keys, numbered keySet) {
	for i, column := range k.columns {
		if column == labelColumn {
			continue
		}
		isImported := i < k.imported && textOf(row, column) != ""
		if isImported || looksLikeKey(row[column]) {
			keys |= 1 << i
		} else if isNumberedText(row[column]) {
			numbered |= 1 << i
		}
	}
	return keys, numbered
}

func isNumberedText(text string) bool {
	return strings.Contains(strings.TrimSpace(text), " ") && strings.ContainsAny(text, "0123456789")
}

// withoutOptional counts the keys that a row lacks, and drops those of optional columns.
func (k *keyColumns) withoutOptional(missing keySet) (lacks keySet) {
	for rest := missing; rest != 0; rest &= rest - 1 {
		i := bits.TrailingZeros64(uint64(rest))
		if k.lacking[i]++; k.lacking[i] <= maxLacking {
			lacks |= 1 << i
		}
	}
	return lacks
}

// first returns the column of the first key in a set that is not empty.
func (k *keyColumns) first(keys keySet) int { return k.columns[bits.TrailingZeros64(uint64(keys))] }

// looksLikeKey reports whether a cell may be an id or a date. An amount such as 12.50 and a text
// such as "Invoice 17" are neither.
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
	case digits == 0, points == 1 && digits+points+signs == len(text):
		return false
	case blanks == 0, text[0] >= '0' && text[0] <= '9':
		return true
	}
	const fewestInDate = 5 // as in "May 1, 2026"
	return blanks > 1 && digits >= fewestInDate && cells.IsDate(text)
}
