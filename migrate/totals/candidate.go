package totals

import (
	"context"
	"slices"

	"github.com/ballastdb/ballast/migrate/cells"
)

// candidate is a row that may be a total. The first and the last row are always candidates.
type candidate struct {
	line     int
	amount   sums // has no rows if the row has no amount
	isDebit  bool
	decimals int // of the amount, as it is written
	// above has the rows between the previous candidate and this one. runAbove is the run of rows
	// directly above whose sum is nearest to the amount.
	above    group
	runAbove match

	// word is the clearest total's word among the cells, and text its cell.
	word      cells.TotalLabel
	text      string
	inAccount bool // the text stands in place of the account
	repeats   int  // how many rows directly above have the same text
	// account is empty if the row has none. isCustomer means that the account exists.
	account    string
	isCustomer bool
	// hasID and hasTime mean that the row has its own, and not a label in their place.
	hasID, hasTime bool
	// keys are the columns in which the row has an id or a date. It lacks those of lacksAbove and
	// lacksBelow, which all rows of the group above or below have.
	keys, lacksAbove, lacksBelow keySet

	isComplete      bool // it has an id and a time, and no word
	isIncomplete    bool // it has a word, and lacks the imported id, time or kind of the row above
	isBare          bool // the row has only amounts, unlike the row above
	isApart         bool // more empty lines are above the row than above the previous row
	changesAccount  bool // the row above has another account
	hasAccountField bool // the table has a column of accounts

	isDeclared  bool
	declaration Verdict
}

// maxLabelWords tells "North America Total" from a sentence that ends in "total".
const maxLabelWords = 4

// endsInTotal reports whether the text has the form of a spreadsheet's subtotal: "Europe Total".
func (c *candidate) endsInTotal() bool {
	if c.word != cells.TotalInName {
		return false
	}
	words := cells.Words(c.text)
	return len(words) <= maxLabelWords && words[len(words)-1] == "total"
}

// hasLabel reports whether the text is only a label, and not a name or a sentence.
func (c *candidate) hasLabel() bool { return c.word >= cells.TotalOrName }

// wholeTableWords tell "Grand total" from the plan "Total Monthly" and the region "Somme".
var wholeTableWords = cells.SetOf("grand, subtotal, balance, balances, gesamtsumme, endsumme, zwischensumme")

func (c *candidate) namesWholeTable() bool {
	return slices.ContainsFunc(cells.Words(c.text), wholeTableWords.Has)
}

// hasLabelAsAccount reports whether the account is a label such as "Total" or "Subtotal Europe".
func (c *candidate) hasLabelAsAccount() bool {
	if !c.inAccount || c.isCustomer {
		return false
	}
	return c.word == cells.ClearlyTotal || cells.SumLabel(c.text)
}

// hasGroupAsAccount reports whether the account is a subtotal or a new customer, as "Europe Total"
// is.
func (c *candidate) hasGroupAsAccount() bool {
	return c.inAccount && !c.isCustomer && !c.hasID && c.endsInTotal()
}

// isAnonymous reports whether the row cannot be a movement, because it belongs to no account. If
// the whole table has one account, the row's id and time decide.
func (c *candidate) isAnonymous() bool {
	switch {
	case c.account != "":
		return c.hasLabelAsAccount()
	case c.hasAccountField:
		return c.hasWord() || !c.hasIDOrTime()
	case c.isIncomplete:
		return true
	case c.hasIDOrTime():
		return false
	}
	return c.hasLabel() || c.isBare
}

func (c *candidate) hasIDOrTime() bool { return c.hasID || c.hasTime }

// cannotBeMovement is like isAnonymous, but the user's declaration wins.
func (c *candidate) cannotBeMovement() bool {
	if c.isDeclared {
		return c.declaration == Total
	}
	return c.isAnonymous()
}

// resemblesNeighbours reports whether a row of a table with one account has all the ids and dates
// of the rows around it. Such a row may be a payment to a shop named Total, even if those columns
// are not imported.
func (c *candidate) resemblesNeighbours() bool {
	hasAllKeys := c.keys != 0 && c.lacksAbove|c.lacksBelow == 0
	return hasAllKeys && !c.hasAccountField && !c.isIncomplete && !c.isDeclared
}

func (c *candidate) hasWord() bool { return c.word != cells.NoTotal }

// standsOut reports whether the row is so unlike a customer's that even a weak match counts: the
// amount of one other row, or the sum of a run that is no whole group.
func (c *candidate) standsOut() bool {
	switch {
	case c.isDeclared, c.isAnonymous():
		return true
	case c.hasWord() && c.hasID && c.hasTime:
		return false
	case c.hasWord():
		hasAccountBesideWord := !c.inAccount && c.changesAccount
		isFirm := c.isCustomer || hasAccountBesideWord || c.repeats > 0
		return c.hasLabel() || !isFirm
	}
	return c.account == "" && c.lacksAbove|c.lacksBelow != 0
}

// isMarked reports whether anything but its amount suggests that the row is a total.
func (c *candidate) isMarked() bool {
	hasRareWord := c.hasWord() && c.repeats < maxNesting
	return hasRareWord || c.isAnonymous() || c.lacksAbove|c.lacksBelow != 0
}

// findAccounts finds out which of the accounts with a total's word are customers.
func (s *scanner) findAccounts(ctx context.Context) error {
	if s.IsAccount == nil {
		return nil
	}
	exists := map[string]bool{}
	for _, c := range slices.Concat(s.candidates, s.amountless) {
		if !c.inAccount {
			continue
		}
		if _, isKnown := exists[c.account]; !isKnown {
			var err error
			if exists[c.account], err = s.IsAccount(ctx, c.account); err != nil {
				return err
			}
		}
		c.isCustomer = exists[c.account]
	}
	return nil
}
