package importer

import (
	"fmt"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/migrate/table"
)

// adviceFor returns, for each missing column, the flag that names another one.
func (m Mapping) adviceFor(missing *table.MissingColumnError) string {
	text := missing.Error()
	if missing.Data {
		return text
	}
	if name := builtInFor(missing.Has); name != "" && len(missing.Names) == len(m.columns()) {
		return fmt.Sprintf("--map %s reads files with these columns: run the same command with it", name)
	}
	for _, name := range missing.Names {
		text += fmt.Sprintf("\n  %s: %s", name, strings.Join(m.flagsFor(name), "\n  "+name+": "))
	}
	if m.readsLabels() && slices.Contains(missing.Names, m.Amount) {
		text += "\nIf the file has only labels, give --labels-only."
	}
	if m.Hint != "" {
		text += "\n" + m.Hint
	}
	return text
}

// flagsFor returns the advice for each flag that names a column.
func (m Mapping) flagsFor(column string) (flags []string) {
	for _, c := range []struct{ column, flag string }{
		{m.ID, "name the column of the rows' ids with --id, or make ids from their content with --id-from-row"},
		{m.Account, "name the column of the account with --account, or one account for the whole file with --to-account"},
		{m.Kind, "name the column that says credit or debit with --kind. If a minus means a debit, as in a bank statement, give --signed. " +
			"If it means a credit, as in many card statements, give --kind-is debit --signed. If all rows are the same, give --kind-is. " +
			"If credits and debits have columns of their own, give --credit and --debit"},
		{m.Amount, "name the column of the amount with --amount"},
		{m.Credit, "name the column of credits with --credit"},
		{m.Debit, "name the column of debits with --debit"},
		{m.Time, "name the column of the event time with --time"},
		{m.TimeOfDay, "name the column of the time of day with --time-of-day"},
		{m.Expect, "name the column of the balance with --expect"},
		{m.Reference, "name the column of the reference with --reference"},
		{m.Code, "name the column of the code with --code, or one code for the whole file with --code-is"},
		{m.Currency, "name the column of the currency with --currency"},
		{m.Expires, "name the column of the grants' expiry dates with --expires"},
		{m.Free, "name the column that says which grants are free with --free"},
		{m.Priority, "name the column of the grants' priorities with --priority"},
		{m.Only, "name the column of the codes that grants pay for with --only"},
		{m.Starts, "name the column of the grants' starts with --starts"},
		{m.Price, "name the column of the grants' prices with --price"},
		{m.PriceCurrency, "name the column of the prices' currency with --price-currency, or one for the whole file with --price-currency-is"},
	} {
		if c.column == column {
			flags = append(flags, c.flag)
		}
	}
	if len(flags) > 0 {
		return flags
	}
	if slices.Contains(m.labelColumns(), column) {
		return []string{"name the column of a label with --label KEY=COLUMN, or a column of JSON objects with --labels"}
	}
	if slices.Contains(m.IDWithout, column) {
		return []string{"--id-without or id_without of the mapping names it; correct the name there"}
	}
	return []string{"--leave-out or [leave_out] of the mapping names it; correct the name there"}
}

// builtInFor returns the built-in mapping that fits these columns; empty if there is none.
func builtInFor(header []string) string {
	for _, name := range BuiltIn() {
		if m, err := LoadMapping(name); err == nil && len(m.Missing(header, m.columns())) == 0 {
			return name
		}
	}
	return ""
}
