package importer

import (
	"errors"
	"fmt"
	"slices"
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
	// hasGrants means that a row has had an amount in inGrants.
	hasGrants bool
}

// findExportColumns recognises an export of accounts, even if the user has deleted columns. Other
// systems use the same words, so a file without "ledger" must have its amounts in a column of ours.
func (r *reading) findExportColumns() exportColumns {
	columns := exportColumns{parent: -1, mayBeInGrants: -1}
	has := func(names ...string) bool { return len(r.positions(names)) == len(names) }
	inGrants := r.positions([]string{"granted", "restricted", "free"})
	isTrimmed := len(inGrants) > 0 && r.importsColumn("posted", "available", "paid")
	if !has("posted") || !has("ledger") && !isTrimmed {
		return columns
	}
	columns.parent = r.table.Column("parent")
	if r.LabelsOnly {
		return columns
	}
	columns.inGrants = inGrants
	switch {
	case has("paid", "free"): // past balances
		columns.mayBeInGrants = r.table.Column("paid")
	case !r.importsColumn("available"):
		columns.mayBeInGrants = r.table.Column("held")
	}
	return columns
}

// importsColumn reports whether one of these columns has the amounts.
func (r *reading) importsColumn(names ...string) bool {
	return slices.ContainsFunc(r.positions(names), r.isAmount)
}

// checkExportedGrants rejects a row that would turn credit in grants into cash.
func (r *reading) checkExportedGrants(row []string, parsed *row) error {
	showsRootsMoney := optionalCell(row, r.export.parent) != ""
	if parsed.isGrant || showsRootsMoney {
		return nil
	}
	for _, column := range r.export.inGrants {
		text := optionalCell(row, column)
		if !hasAmount(text) {
			continue
		}
		r.export.hasGrants = true
		if column == r.table.Column("free") && r.importsColumn("paid") {
			continue
		}
		return fmt.Errorf("account %.80q has %.40q in grants (column %q), and the import would turn that credit into cash. "+
			"Subtract the grants from the row's amount, and write 0 in that column. Then import the grants from a file of "+
			"their own, with --expires and --free (ballast grant list shows them)", parsed.account, text, r.table.Header()[column])
	}
	return nil
}

// entryColumns are positions in a file that may be an export of entries, or -1.
type entryColumns struct{ kind, grant, details int }

func (r *reading) findEntryColumns() entryColumns {
	if r.table.Column("credit_account") < 0 {
		return entryColumns{-1, -1, -1}
	}
	return entryColumns{r.table.Column("kind"), r.table.Column("grant"), r.table.Column("details")}
}

// fillsGrant reports whether an entry made a grant, or went back into one.
func (c entryColumns) fillsGrant(row []string) bool {
	switch optionalCell(row, c.kind) {
	case "grant_created", "grant_started", "grant_carried", "allowance_granted":
		return true
	case "top_up_succeeded":
		return optionalCell(row, c.grant) != ""
	case "reversal":
		return strings.Contains(optionalCell(row, c.details), `"parts"`)
	}
	return false
}

// checkExportedEntry rejects an entry that would turn a write-off into a sale, or a grant's credit
// into cash.
func (r *reading) checkExportedEntry(row []string, parsed *row) error {
	if !r.isList && strings.Contains(optionalCell(row, r.entry.details), `"write_off":true`) {
		return errors.New("the entry is a write-off or its reversal, and the import would book it as a payment or a charge. " +
			"Leave such rows out with --skip-bad, and then give up the remaining debt with ballast write-off")
	}
	if !parsed.credit || parsed.isGrant || !r.entry.fillsGrant(row) {
		return nil
	}
	return fmt.Errorf("the entry is of kind %.40q, and the import would turn its grant's credit into cash. "+
		"Import what is left of each grant from a file of its own, with --expires and --free", optionalCell(row, r.entry.kind))
}

// hiddenGrantsDetector finds the rows of which an export does not show whether they have grants.
// They stop the import only if the file shows that its ledger has grants.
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
		advice:    "The import books that money as cash. If these accounts have grants, export the present balances while no hold is open",
		unless:    "none of that money is in grants",
		onlyWarns: !d.export.hasGrants && !d.table.MayHaveGrants(),
	}}
}

// hasAmount reports whether a cell has a number other than 0, in any notation.
func hasAmount(text string) bool { return strings.ContainsAny(text, "123456789") }
