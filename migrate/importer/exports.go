package importer

import (
	"fmt"
	"strings"

	"github.com/ballastdb/ballast/migrate/table"
)

// Ballast's own exports show what an import cannot carry over: an account's parent, and which of
// its money is in grants. Booked as a plain credit, a grant would never end, and could be paid out.

// exportColumns are positions in one of our own exports. They are -1 in any other file.
type exportColumns struct {
	parent int
	// inGrants have amounts that are in grants. mayBeInGrants has an amount that may include some.
	inGrants      []int
	mayBeInGrants int
	entryKind     int
}

func (r *reading) findExportColumns() exportColumns {
	columns := exportColumns{parent: -1, mayBeInGrants: -1, entryKind: -1}
	has := func(names ...string) bool { return len(r.positions(names)) == len(names) }
	if has("ledger", "debit_account", "credit_account", "debit_posted") {
		columns.entryKind = r.table.Column("kind")
	}
	if !has("ledger", "posted") {
		return columns
	}
	columns.parent = r.table.Column("parent")
	if r.LabelsOnly {
		return columns
	}
	columns.inGrants = r.positions([]string{"granted", "restricted"})
	columns.mayBeInGrants = r.table.Column("held")
	if has("paid", "free") { // past balances
		columns.mayBeInGrants = r.table.Column("paid")
		if !r.isAmount(columns.mayBeInGrants) {
			columns.inGrants = append(columns.inGrants, r.table.Column("free"))
		}
	}
	return columns
}

// checkExportedGrants rejects a row that would turn credit in grants into cash.
func (r *reading) checkExportedGrants(row []string, parsed *row) error {
	showsRootsMoney := optionalCell(row, r.export.parent) != ""
	if parsed.isGrant || showsRootsMoney {
		return nil
	}
	for _, column := range r.export.inGrants {
		if text := optionalCell(row, column); hasAmount(text) {
			return fmt.Errorf("account %.80q has %.40q in grants (column %q), and the import would turn that credit into cash. "+
				"Subtract the grants from the row's amount, and write 0 in that column. Then import the grants from a file of "+
				"their own, with --expires and --free (ballast grant list shows them)", parsed.account, text, r.table.Header()[column])
		}
	}
	kind := optionalCell(row, r.export.entryKind)
	isOfGrant := strings.HasPrefix(kind, "grant_") || strings.HasPrefix(kind, "allowance_")
	if isOfGrant && parsed.credit {
		return fmt.Errorf("the entry is of kind %.40q, and the import would turn its credit into cash. "+
			"Import what is left of each grant from a file of its own, with --expires and --free", kind)
	}
	return nil
}

// warnOfHiddenGrants warns if an export does not show whether a row's money is in grants.
func (p *plan) warnOfHiddenGrants(r *reading, line table.Row, parsed *row) {
	column := r.export.mayBeInGrants
	if !parsed.isGrant && hasAmount(optionalCell(line.Cells, column)) {
		p.summary.warn("the export does not show whether the money in column %q is in grants, and the import books that money as cash. "+
			"If these accounts have grants, import a present export that was made while no hold was open", r.table.Header()[column])
	}
}

// hasAmount reports whether a cell has a number other than 0, in any notation.
func hasAmount(text string) bool { return strings.ContainsAny(text, "123456789") }
