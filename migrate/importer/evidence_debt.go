package importer

import (
	"fmt"
	"slices"

	"github.com/ballastdb/ballast/migrate/cells"
)

var (
	debtWords = cells.SetOf(`debt, debts, owe, owes, owed, owing, due, overdue, amountdue, balancedue, amountowed, arrears, outstanding,
		unpaid, receivable, receivables, schuld, schulden, forderung, forderungen, rückstand, dette, deuda, debito`)
	// Beside one of these words, a name says what the customer is owed: "outstanding credit".
	owedToCustomerWords = cells.SetOf("credit, credits, refund, refunds, prepaid")
)

// debtDetector finds positive numbers that are read as credits, in a column of amounts whose name
// says that they are debts.
type debtDetector struct {
	*reading
	namesDebt bool
	credits   tally
}

func newDebtDetector(r *reading) *debtDetector {
	words := cells.Words(r.Amount)
	followsFlags := r.kind < 0 && !r.twoColumns() && !r.readsPlans()
	namesDebt := slices.ContainsFunc(words, debtWords.Has) && !slices.ContainsFunc(words, owedToCustomerWords.Has)
	return &debtDetector{reading: r, namesDebt: namesDebt && followsFlags && r.KindIs != "debit"}
}

func (d *debtDetector) see(row []string, parsed *row) {
	if d.namesDebt && parsed.credit && parsed.mark != cells.Credit {
		d.credits.add(parsed, cell(row, d.amount))
	}
}

func (d *debtDetector) evidence() []evidence {
	if d.credits.rows == 0 {
		return nil
	}
	return []evidence{{
		topic: aboutKind,
		finding: fmt.Sprintf("column %s is named like a debt, but %.40q is read as a credit (%s)",
			d.columnLabel(d.amount), d.credits.text, d.credits.where()),
		advice: "If the customers owe these amounts, give --kind-is debit",
		unless: "they get these amounts",
	}}
}
