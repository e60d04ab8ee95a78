package importer

import (
	"fmt"
	"strings"
)

// Ballast's own exports show what an import cannot carry over: an account's parent, and which of
// its money is in grants. Booked as a plain credit, a grant would never end, and could be paid out.

// exportColumns are positions in one of our own exports. They are -1 in any other file.
type exportColumns struct {
	parent int
	// inGrants have amounts that are in grants. mayBeInGrants has an amount that may include some.
	inGrants      []int
	mayBeInGrants int
	// These are in an export of entries.
	entryKind, entryGrant, entryDetails int
}

func (r *reading) findExportColumns() exportColumns {
	columns := exportColumns{parent: -1, mayBeInGrants: -1, entryKind: -1, entryGrant: -1, entryDetails: -1}
	has := func(names ...string) bool { return len(r.positions(names)) == len(names) }
	if has("ledger", "debit_account", "credit_account", "debit_posted") {
		columns.entryKind = r.table.Column("kind")
		columns.entryGrant, columns.entryDetails = r.table.Column("grant"), r.table.Column("details")
	}
	if !has("ledger", "posted") {
		return columns
	}
	columns.parent = r.table.Column("parent")
	if r.LabelsOnly {
		return columns
	}
	columns.inGrants = r.positions([]string{"granted", "restricted"})
	if !has("available") || !r.isAmount(r.table.Column("available")) {
		columns.mayBeInGrants = r.table.Column("held")
	}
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
	return nil
}

// checkExportedEntry rejects a credit that made a grant, or that went back into one.
func (r *reading) checkExportedEntry(row []string, parsed *row) error {
	kind := optionalCell(row, r.export.entryKind)
	refillsGrant := kind == "reversal" && strings.Contains(optionalCell(row, r.export.entryDetails), `"parts"`)
	isOfGrant := refillsGrant || optionalCell(row, r.export.entryGrant) != ""
	if !isOfGrant || !parsed.credit || parsed.isGrant {
		return nil
	}
	return fmt.Errorf("the entry is of kind %.40q, and the import would turn its grant's credit into cash. "+
		"Import what is left of each grant from a file of its own, with --expires and --free", kind)
}

// hiddenGrantsDetector finds the rows of which an export does not show whether they have grants.
type hiddenGrantsDetector struct {
	*reading
	rows tally
}

func (d *hiddenGrantsDetector) see(cells []string, parsed *row) {
	if text := optionalCell(cells, d.export.mayBeInGrants); hasAmount(text) && !parsed.isGrant {
		d.rows.add(parsed, text)
	}
}

func (d *hiddenGrantsDetector) evidence() []evidence {
	if d.rows.rows == 0 {
		return nil
	}
	return []evidence{{
		topic: aboutTerms,
		finding: fmt.Sprintf("the export does not show whether the money in column %q is in grants, on %s",
			d.table.Header()[d.export.mayBeInGrants], d.rows.where()),
		advice: "The import would book that money as cash, so export the present balances while no hold is open",
		unless: "these accounts have no grants",
	}}
}

// hasAmount reports whether a cell has a number other than 0, in any notation.
func hasAmount(text string) bool { return strings.ContainsAny(text, "123456789") }
