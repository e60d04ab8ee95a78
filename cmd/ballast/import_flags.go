package main

import (
	"cmp"
	"errors"
	"strings"

	"github.com/spf13/pflag"

	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/cmd/ballast/internal/rediscmd"
	"github.com/ballastdb/ballast/migrate/importer"
	"github.com/ballastdb/ballast/migrate/table"
	"github.com/ballastdb/ballast/migrate/totals"
)

// addTableFlags adds the flags for the form of a file. Every command that reads tables has them.
func addTableFlags(flags *pflag.FlagSet, o *table.Options) {
	flags.StringVar(&o.Encoding, "encoding", o.Encoding, "`name` of the encoding of a file that is not UTF-8, such as windows-1252")
	flags.StringVar(&o.Delimiter, "delimiter", o.Delimiter, "`character` between columns, or tab (default: found)")
	flags.StringVar(&o.Sheet, "sheet", o.Sheet, "`name` of a workbook's sheet (default: the first)")
	flags.StringSliceVar(&o.Columns, "columns", o.Columns, "`names` of the columns in order, if the file has no header")
	flags.IntVar(&o.SkipLines, "skip-lines", o.SkipLines, "`lines` above the header (default: found)")
}

// addMappingFlags adds the flags that say how rows become credits and debits.
func addMappingFlags(flags *pflag.FlagSet, m *importer.Mapping) {
	flags.StringVar(&m.ID, "id", m.ID, "`column` of the row's unique id")
	flags.BoolVar(&m.IDFromRow, "id-from-row", false, "make ids of the rows' content; equal rows are numbered")
	flags.StringSliceVar(&m.IDWithout, "id-without", nil, "`columns` that --id-from-row ignores, such as a row number")
	flags.StringVar(&m.Account, "account", m.Account, "`column` of the account")
	flags.StringVar(&m.ToAccount, "to-account", "", "one `account` for the whole file")
	flags.StringVar(&m.DebitAccount, "debit-account", "", "`column` of the account for debits, if it is another one")
	flags.StringVar(&m.Amount, "amount", m.Amount, "`column` of the amount")
	flags.StringVar(&m.Kind, "kind", m.Kind, "`column` that says credit or debit")
	flags.StringSliceVar(&m.CreditIs, "credit-is", nil, "further `words` for a credit, in any letter case")
	flags.StringSliceVar(&m.DebitIs, "debit-is", nil, "further `words` for a debit")
	flags.StringVar(&m.KindIs, "kind-is", "", "`kind` of all rows, credit or debit")
	flags.BoolVar(&m.Signed, "signed", false, "the amount's sign tells the kind: a minus is a debit (with --kind-is debit: a credit)")
	flags.BoolVar(&m.Marks, "marks", false, "CR or DR beside an amount tells its kind; the other flags decide for amounts without one")
	flags.StringVar(&m.Credit, "credit", "", "`column` of credits, if they have one of their own")
	flags.StringVar(&m.Debit, "debit", "", "`column` of debits, if they have one of their own")
	flags.BoolVar(&m.Total, "total", false, "add up each account's rows and move one amount, rounded once; "+
		"for usage rated finer than the ledger")
	flags.StringVar(&m.Time, "time", "", "`column` of the entry's event time (default: none)")
	flags.StringVar(&m.TimeOfDay, "time-of-day", "", "`column` of the time, if the date has one of its own")
	flags.StringVar(&m.Timezone, "timezone", "", "where times without a zone are, such as Europe/Berlin; a `name` (default UTC)")
	flags.StringVar(&m.Expect, "expect", "", "`column` of the balance after the row, compared with the ledger's (default: none)")
	flags.StringVar(&m.Reference, "reference", "", "`column` of the entry's reference (default: none)")
	flags.StringVar(&m.Code, "code", "", "`column` of the entry's code, a number or its name (default: none)")
	flags.StringVar(&m.CodeIs, "code-is", "", "`code` of the rows that have none, a number or its name")
	flags.StringVar(&m.Expires, "expires", "", "`column` of the end that makes a credit a grant; a date means its first moment")
	flags.StringVar(&m.Free, "free", "", "`column` that says yes for grants that the customer did not pay for")
	flags.StringVar(&m.Priority, "priority", "", "`column` of a grant's priority, 0 to 100; lower numbers are spent first")
	flags.StringVar(&m.Only, "only", "", "`column` of the codes that a grant pays for, such as image,video")
	flags.StringVar(&m.Starts, "starts", "", "`column` of a grant's start; a date means its first moment")
	flags.StringVar(&m.Price, "price", "", "`column` of what the customer paid for a grant; it makes a credit a grant")
	flags.StringVar(&m.PriceCurrency, "price-currency", "", "`column` of the price's currency, such as USD (default: the ledger's asset)")
	flags.StringVar(&m.PriceCurrencyIs, "price-currency-is", "", "`currency` of the prices that have none")
	flags.Var(&m.PriceUnit, "price-unit", "what 1 is in the column of prices, an `amount` such as 0.01 for cents")
	flags.StringVar(&m.Currency, "currency", "", "`column` that must name the ledger's asset (default: none)")
	flags.StringArrayVar(&m.Label, "label", nil, "give accounts a label from a column: `key=column`; can be repeated")
	flags.StringVar(&m.Labels, "labels", "", "`column` with a JSON object of labels, as in an export of accounts")
	flags.BoolVar(&m.LabelsOnly, "labels-only", false, "read only accounts and labels, and move no money")
	addPlanFlags(flags, &m.PlanColumns)
	addLimitFlags(flags, m)
	flags.BoolVar(&m.DayFirst, "day-first", false, "dates such as 03/04/2026 are in April (default: found)")
	flags.BoolVar(&m.MonthFirst, "month-first", false, "dates such as 03/04/2026 are in March (default: found)")
	flags.StringSliceVar(&m.Accept, "accept", nil, "go on despite a doubt in these `topics`: "+strings.Join(importer.Topics, ", "))
	flags.StringVar(&m.Duplicates, "duplicates", "", "`action` for rows that may have been imported under another id: skip or import")
	rediscmd.AddUnitFlags(flags, &m.Units)
	addNotationFlags(flags, &m.Decimal)
	addTableFlags(flags, &m.Options)
}

// addPlanFlags adds the flags that make each row a running plan.
func addPlanFlags(flags *pflag.FlagSet, c *importer.PlanColumns) {
	flags.StringVar(&c.Left, "left", "", "`column` of what is left of a plan's present period; it makes each row a plan")
	flags.StringVar(&c.PeriodEnds, "period-ends", "", "`column` of the end of a plan's present period; a date means its first moment")
	flags.StringVar(&c.From, "from", "", "`column` of the date on which a plan's first period began")
	flags.StringVar(&c.PeriodStarts, "period-starts", "", "`column` of the start of a plan's present period, if renewals may have moved")
	flags.StringVar(&c.Every, "every", "", "`column` of the length of a plan's periods, such as month, 3months or 30d")
	flags.StringVar(&c.EveryIs, "every-is", "", "`period` of the plans that have none, such as month")
	flags.StringVar(&c.EveryCount, "every-count", "", "`column` of the number of days, weeks or months in a plan's period")
	flags.StringVar(&c.Rollover, "rollover", "", "`column` of the most that a plan carries into its next period")
	flags.StringVar(&c.PlanName, "plan-name", "", "`column` of the allowance's name, if an account has several plans")
}

// addLimitFlags adds the flags for the limits of the accounts that an import opens.
func addLimitFlags(flags *pflag.FlagSet, m *importer.Mapping) {
	flags.StringVar(&m.Floor, "floor", "", "an overdraft for every account that is opened, a `balance` such as -100.00")
	flags.StringVar(&m.DebtLimit, "debt-limit", "", "a debt limit for every account that is opened, an `amount` such as 5.00")
}

func addOpeningBalancesFlag(flags *pflag.FlagSet, o *importer.Options) {
	flags.BoolVar(&o.OpeningBalances, "opening-balances", false, "book as opening balances, not as sales or usage")
}

// addTotalsFlags adds the flags that settle a doubt about a line. They are about one file, so a
// mapping does not store them.
func addTotalsFlags(flags *pflag.FlagSet, d *totals.Declared) {
	flags.IntSliceVar(&d.TotalLines, "total-line", nil, "`lines` that are totals: they are checked, and then skipped")
	flags.IntSliceVar(&d.MovementLines, "movement-line", nil, "`lines` that are not totals, although they look like totals")
}

// addNotationFlags adds two flags for one setting.
func addNotationFlags(flags *pflag.FlagSet, decimal *string) {
	flags.Var(notationFlag{decimal, "point"}, "decimal-point", "numbers are written 1,234.56 (default: found)")
	flags.Var(notationFlag{decimal, "comma"}, "decimal-comma", "numbers are written 1.234,56 (default: found)")
	flags.Lookup("decimal-point").NoOptDefVal, flags.Lookup("decimal-comma").NoOptDefVal = "true", "true"
}

type notationFlag struct {
	decimal *string
	value   string
}

func (f notationFlag) String() string {
	if f.decimal != nil && *f.decimal == f.value {
		return "true"
	}
	return "false"
}

func (f notationFlag) Type() string { return "bool" }

func (f notationFlag) Set(text string) error {
	switch {
	case text != "true":
		return errors.New("it takes no value")
	case *f.decimal != "" && *f.decimal != f.value:
		return errors.New("give --decimal-point or --decimal-comma, not both")
	}
	*f.decimal = f.value
	return nil
}

// importFiles are the other files of an import.
type importFiles struct {
	report, mapFrom, mapTo string
	leaveOut, lastPeriod   []string
}

func (f *importFiles) addFlags(flags *pflag.FlagSet) {
	flags.StringVar(&f.report, "report", "", "write a report to this `file`, JSON")
	flags.StringVar(&f.mapFrom, "map", "", "`file` that says which column is which; flags win")
	flags.StringVar(&f.mapTo, "save-map", "", "write what --map and flags say to this `file`")
	flags.StringArrayVar(&f.leaveOut, "leave-out", nil, "leave out the rows with these `column=values`, such as Type=Fee,Payout")
	flags.StringArrayVar(&f.lastPeriod, "last-period", nil, "`column=values` of plans that end with their period, such as auto_renew=no")
}

// mapping loads --map for settings without a flag, and writes --save-map.
func (f *importFiles) mapping(flags *pflag.FlagSet, raw bool, m *importer.Mapping) error {
	if f.mapFrom != "" {
		loaded, err := importer.LoadMapping(f.mapFrom)
		if err != nil {
			return cli.Usagef("%v", err)
		}
		if err := overlay(flags, m, loaded); err != nil {
			return err
		}
	}
	if flags.Changed("raw") {
		m.Raw = raw
	}
	if err := preferColumns(flags, m); err != nil {
		return err
	}
	if err := cmp.Or(addRules(&m.LeaveOut, "--leave-out", f.leaveOut), addRules(&m.LastPeriod, "--last-period", f.lastPeriod)); err != nil {
		return err
	}
	if f.mapTo != "" {
		return m.Save(f.mapTo)
	}
	return nil
}

// addRules adds the values that a flag names to those of their columns.
func addRules(byColumn *map[string][]string, flag string, rules []string) error {
	for _, rule := range rules {
		column, values, found := strings.Cut(rule, "=")
		if !found {
			return cli.Usagef("%s %s: it must be COLUMN=VALUE, such as Type=Fee,Payout", flag, rule)
		}
		if *byColumn == nil {
			*byColumn = map[string][]string{}
		}
		all := append((*byColumn)[column], strings.Split(values, ",")...)
		if strings.Contains(values, ", ") { // one value, such as "Balance on March 31, 2026"
			all = append(all, values)
		}
		(*byColumn)[column] = all
	}
	return nil
}

// warnOfIdleFlags warns of the flags that other settings of an import leave without an effect.
func warnOfIdleFlags(a *cli.App, o *importer.Options) {
	a.WarnIgnored(o.Total, "with --total", "id", "reference")
	a.WarnIgnored(o.LabelsOnly, "with --labels-only", "id", "amount", "kind", "kind-is", "signed", "credit", "debit", "minor-units",
		"major-units", "unit", "round", "expect", "reference", "code", "code-is", "expires", "price", "total", "opening-balances")
	a.WarnIgnored(o.Signed || o.KindIs+o.Credit+o.Debit != "", "with --signed, --kind-is, --credit or --debit",
		"kind", "credit-is", "debit-is")
	a.WarnIgnored(o.ToAccount != "", "with --to-account", "debit-account")
	a.WarnIgnored(!o.IDFromRow && !o.Total, "without --id-from-row or --total", "id-without")
	a.WarnIgnored(!o.CreateAccounts, "without --create-accounts", "floor", "debt-limit")
	a.WarnIgnored(o.Expect == "", "without --expect", "tolerance")
	a.WarnIgnored(o.Time+o.Expires+o.Starts+o.PeriodEnds == "", "without --time, --expires, --starts or --period-ends",
		"timezone", "day-first", "month-first")
}

// preferColumns ensures that a column or a unit named by a flag is used. It clears the settings of
// --map that take its place, and refuses flags that do.
func preferColumns(flags *pflag.FlagSet, m *importer.Mapping) error {
	for _, c := range []struct {
		column, instead string
		set             bool
		unset           func()
	}{
		{"id", "id-from-row", m.IDFromRow, func() { m.IDFromRow = false }},
		{"account", "to-account", m.ToAccount != "", func() { m.ToAccount = "" }},
		{"account", "debit-account", m.DebitAccount != "" && !flags.Changed("debit-account"), func() { m.DebitAccount = "" }},
		{"kind", "kind-is", m.KindIs != "", func() { m.KindIs = "" }},
		{"kind", "signed", m.Signed, func() { m.Signed = false }},
		{"amount", "credit", m.Credit != "", func() { m.Credit = "" }},
		{"amount", "debit", m.Debit != "", func() { m.Debit = "" }},
		{"minor-units", "major-units", m.MinorUnits && m.MajorUnits, func() { m.MajorUnits = false }},
		{"major-units", "minor-units", m.MinorUnits && m.MajorUnits, func() { m.MinorUnits = false }},
		{"unit", "minor-units", m.MinorUnits, func() { m.MinorUnits = false }},
		{"unit", "major-units", m.MajorUnits, func() { m.MajorUnits = false }},
		{"minor-units", "unit", m.MinorUnits && m.Unit != "", func() { m.Unit = "" }},
		{"major-units", "unit", m.MajorUnits && m.Unit != "", func() { m.Unit = "" }},
	} {
		if !c.set || !flags.Changed(c.column) {
			continue
		}
		if flags.Changed(c.instead) {
			return cli.Usagef("give --%s or --%s, not both", c.column, c.instead)
		}
		c.unset()
	}
	return nil
}

// overlay replaces m with loaded, then restores the values of the flags that the user gave. The
// flags are bound to m.
func overlay(flags *pflag.FlagSet, m *importer.Mapping, loaded importer.Mapping) error {
	given := map[*pflag.Flag]any{}
	flags.Visit(func(flag *pflag.Flag) {
		if list, ok := flag.Value.(pflag.SliceValue); ok {
			given[flag] = list.GetSlice()
		} else {
			given[flag] = flag.Value.String()
		}
	})
	*m = loaded
	var errs error
	for flag, value := range given {
		switch value := value.(type) {
		case []string:
			errs = errors.Join(errs, flag.Value.(pflag.SliceValue).Replace(value))
		case string:
			if _, notation := flag.Value.(notationFlag); notation {
				m.Decimal = ""
			}
			errs = errors.Join(errs, flag.Value.Set(value))
		}
	}
	return errs
}
