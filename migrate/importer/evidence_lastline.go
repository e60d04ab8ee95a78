package importer

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/migrate/cells"
	"github.com/ballastdb/ballast/migrate/table"
)

// lastLineCheck finds a file that was cut off within its last number. Many whole files lack a last
// line end too, so only a number with fewer decimals than all the others is evidence.
type lastLineCheck struct {
	*reading
	// column is the last one, or -1 if it has no money.
	column int
	// fewest is the lowest number of decimals in that column, and hasEmpty means that a cell had no
	// number. Both leave out the last line.
	fewest   int
	hasEmpty bool
	found    []evidence
}

func newLastLineCheck(r *reading) *lastLineCheck {
	c := &lastLineCheck{reading: r, column: len(r.table.Header()) - 1, fewest: math.MaxInt}
	if !slices.Contains([]int{r.amount, r.credit, r.debit, r.price, r.plans.left, r.plans.rollover}, c.column) {
		c.column = -1
	}
	return c
}

// see examines a row that moves money, or has the amount 0.
func (c *lastLineCheck) see(line table.Row) {
	if c.column < 0 {
		return
	}
	text := cell(line.Cells, c.column)
	decimals := c.decimalsOf(text)
	switch {
	case !line.Unended && !strings.ContainsAny(text, "0123456789"):
		c.hasEmpty = true
	case !line.Unended:
		c.fewest = min(c.fewest, decimals)
	case c.fewest == math.MaxInt, decimals >= c.fewest, text == "" && c.hasEmpty:
	case text == "" || strings.ContainsAny(text[len(text)-1:], "0123456789.,"):
		c.found = []evidence{{
			topic: aboutLastLine,
			finding: fmt.Sprintf("the file may be cut off: line %d has no line end, and its last number, %.40q in column %q, has fewer "+
				"decimals than the others", line.Line, text, c.table.Header()[c.column]),
			advice: "Copy or export the file again",
			unless: "the file is complete",
		}}
	}
}

func (c *lastLineCheck) decimalsOf(text string) int {
	if c.fewest == 0 { // no number can have fewer
		return 0
	}
	number, err := c.table.Number(cells.WithoutAsset(text, c.asset), c.notation)
	if err != nil {
		return 0
	}
	_, decimals, _ := strings.Cut(number.Decimal, ".")
	return len(decimals)
}
