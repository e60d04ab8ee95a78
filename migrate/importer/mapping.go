package importer

import (
	"bytes"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/BurntSushi/toml"

	"github.com/ballastdb/ballast/internal/durable"
	"github.com/ballastdb/ballast/migrate/cells"
	"github.com/ballastdb/ballast/migrate/table"
)

// Mapping says how the rows of a file become credits and debits. Column names may be in any letter
// case. --map reads and --save-map writes its TOML form.
type Mapping struct {
	// ID is the column of the row's id. IDFromRow derives ids from the rows' content instead, and
	// numbers equal rows.
	ID        string `toml:"id,omitempty"`
	IDFromRow bool   `toml:"id_from_row,omitempty"`
	// IDWithout are columns that do not count for such ids, such as a row number that each export
	// starts anew.
	IDWithout []string `toml:"id_without,omitempty"`
	// IDWith, if set, are the only columns that count for such ids, beside those that the mapping
	// reads. A file need not have all of them. If it lacks the first, all columns count.
	IDWith []string `toml:"id_with,omitempty"`
	// Account is the column of the account. ToAccount is a single account for the whole file
	// instead. DebitAccount, if set, replaces Account for debits.
	Account      string `toml:"account,omitempty"`
	ToAccount    string `toml:"to_account,omitempty"`
	DebitAccount string `toml:"debit_account,omitempty"`

	// Amount is the column of the amount. Kind is the column of the word that says credit or debit.
	Amount string `toml:"amount,omitempty"`
	Kind   string `toml:"kind,omitempty"`
	// CreditIs and DebitIs are more words for credit and debit, in any letter case.
	CreditIs []string `toml:"credit_is,omitempty"`
	DebitIs  []string `toml:"debit_is,omitempty"`
	// KindIs, credit or debit, is the kind of all rows. Signed means that the sign decides: a minus
	// is a debit, or with KindIs debit a credit.
	KindIs string `toml:"kind_is,omitempty"`
	Signed bool   `toml:"signed,omitempty"`
	// Marks means that a CR or DR beside an amount decides, whatever the other settings say.
	Marks bool `toml:"marks,omitempty"`
	// Credit and Debit are two columns of amounts, instead of Amount and Kind.
	Credit string `toml:"credit,omitempty"`
	Debit  string `toml:"debit,omitempty"`
	// Total moves one amount for each account: the sum of its rows, rounded once to
	// the ledger's decimal places.
	Total bool `toml:"total,omitempty"`

	// Time and TimeOfDay are the columns of the event time. Expect is the column of the balance
	// after the row, and Reference that of the entry's reference.
	Time      string `toml:"time,omitempty"`
	TimeOfDay string `toml:"time_of_day,omitempty"`
	Expect    string `toml:"expect,omitempty"`
	Reference string `toml:"reference,omitempty"`
	// Code is the column of the entry's code, a number or its name. CodeIs is the code of the rows
	// that have none there.
	Code   string `toml:"code,omitempty"`
	CodeIs string `toml:"code_is,omitempty"`
	// Expires, Free and Priority are the columns that make a credit a grant: its end, whether the
	// customer did not pay for it, and its place in the order of spending.
	Expires  string `toml:"expires,omitempty"`
	Free     string `toml:"free,omitempty"`
	Priority string `toml:"priority,omitempty"`
	// Only is the column of the codes that a grant pays for, and Starts that of its start.
	Only   string `toml:"only,omitempty"`
	Starts string `toml:"starts,omitempty"`
	// Price is the column of what the customer paid for a grant. PriceCurrency is the column of its
	// currency, and PriceCurrencyIs the currency of the rows that have none there.
	Price           string `toml:"price,omitempty"`
	PriceCurrency   string `toml:"price_currency,omitempty"`
	PriceCurrencyIs string `toml:"price_currency_is,omitempty"`
	// PriceUnit, if set, is what 1 is in the column of prices.
	PriceUnit cells.Unit `toml:"price_unit,omitempty"`
	// Currency is a column that must contain the ledger's asset in each row.
	Currency string `toml:"currency,omitempty"`
	// Label has the labels of the row's account, each as KEY=COLUMN, or as KEY if the column has
	// that name. Labels is a column with a JSON object of labels. LabelsOnly means that no money is
	// moved.
	Label      []string `toml:"label,omitempty"`
	Labels     string   `toml:"labels,omitempty"`
	LabelsOnly bool     `toml:"labels_only,omitempty"`
	// LeaveOut lists, by column, the values of rows that are not imported.
	LeaveOut map[string][]string `toml:"leave_out,omitempty"`
	// LeaveOutWithoutAccount is like LeaveOut, but only for rows that name no account, such as a
	// bank's own fees. A file need not have these columns.
	LeaveOutWithoutAccount map[string][]string `toml:"leave_out_without_account,omitempty"`
	// Optional are columns of the time or the reference that a file need not have.
	Optional []string `toml:"optional,omitempty"`
	// Hint is shown if a file lacks a column. It says how to export the file.
	Hint string `toml:"hint,omitempty"`

	// Accept are the Topics of evidence that does not stop the import.
	Accept []string `toml:"accept,omitempty"`
	// Duplicates says what to do with rows that may have been imported under another id: skip or
	// import. If it is empty, they stop the import.
	Duplicates string `toml:"duplicates,omitempty"`

	// Floor is the lowest balance of accounts that are opened, a decimal of at most 0; empty means
	// 0.
	Floor string `toml:"floor,omitempty"`
	// DebtLimit is the debt limit of accounts that are opened, a decimal; empty means none.
	DebtLimit string `toml:"debt_limit,omitempty"`

	// Decimal is point or comma. DayFirst and MonthFirst are the order in dates. If they are not
	// set, the importer finds out. Timezone applies to times without a zone.
	Decimal    string `toml:"decimal,omitempty"`
	DayFirst   bool   `toml:"day_first,omitempty"`
	MonthFirst bool   `toml:"month_first,omitempty"`
	Timezone   string `toml:"timezone,omitempty"`

	// PlanColumns, if set, make each row a running plan, whose Amount is the credit of a period.
	PlanColumns

	// Units say what the amounts and the expected balances count.
	cells.Units

	// Options describe the file's form. The importer finds out what they do not say.
	table.Options

	inUnicode15 bool // see unicode15.go
}

// DefaultMapping returns the mapping for files that use Ballast's own column names.
func DefaultMapping() Mapping {
	return Mapping{ID: "id", Account: "account", Kind: "kind", Amount: "amount"}
}

//go:embed maps/*.toml
var builtIn embed.FS

// BuiltIn returns the names of the mappings that are part of the program.
func BuiltIn() []string {
	var names []string
	files, _ := fs.Glob(builtIn, "maps/*.toml") // the pattern is well-formed
	for _, file := range files {
		names = append(names, strings.TrimSuffix(path.Base(file), ".toml"))
	}
	return names
}

// LoadMapping reads a mapping from a file, or a built-in one by its name.
func LoadMapping(name string) (Mapping, error) {
	data, err := os.ReadFile(name)
	if errors.Is(err, fs.ErrNotExist) && slices.Contains(BuiltIn(), name) {
		data, err = builtIn.ReadFile("maps/" + name + ".toml")
	}
	if errors.Is(err, fs.ErrNotExist) {
		return Mapping{}, fmt.Errorf("--map %s: there is no such file; mappings that come with ballast are: %s",
			name, strings.Join(BuiltIn(), ", "))
	}
	if err != nil {
		return Mapping{}, fmt.Errorf("--map %s: %w", name, err)
	}
	var m Mapping
	known, err := toml.Decode(strings.TrimPrefix(string(data), "\uFEFF"), &m)
	if err != nil {
		return Mapping{}, fmt.Errorf("--map %s: %w", name, err)
	}
	if unknown := known.Undecoded(); len(unknown) > 0 {
		return Mapping{}, fmt.Errorf("--map %s: there is no setting %q", name, unknown[0])
	}
	return m, nil
}

// Save writes the mapping for --map, without the columns that it does not use.
func (m Mapping) Save(name string) error {
	for _, column := range []*string{&m.ID, &m.Account, &m.Amount, &m.Kind} {
		if !slices.Contains(m.columns(), *column) {
			*column = ""
		}
	}
	var text bytes.Buffer
	text.WriteString("# How `ballast import --map` reads files of this shape.\n")
	if err := toml.NewEncoder(&text).Encode(m); err != nil {
		return err
	}
	if err := durable.ReplaceFile(name, text.Bytes(), 0o644); err != nil {
		return fmt.Errorf("--save-map: %w", err)
	}
	return nil
}

// twoColumns reports whether credits and debits have a column each.
func (m Mapping) twoColumns() bool { return m.Credit != "" || m.Debit != "" }

// columns returns the names that the header must have.
func (m Mapping) columns() (names []string) {
	add := func(wanted bool, name string) {
		if wanted && name != "" && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	add(!m.IDFromRow && !m.Total && !m.LabelsOnly, m.ID)
	add(m.ToAccount == "", m.Account)
	add(m.kindColumn(), m.Kind)
	add(!m.twoColumns() && !m.LabelsOnly, m.Amount)
	for _, name := range []string{m.Credit, m.Debit, m.Time, m.TimeOfDay, m.Expect, m.Reference, m.Currency, m.Expires, m.Free, m.Priority} {
		add(name != m.Time && name != m.Reference || !slices.Contains(m.Optional, name), name)
	}
	add(true, m.Code)
	add(true, m.Only)
	add(true, m.Starts)
	add(true, m.Price)
	add(true, m.PriceCurrency)
	for _, name := range slices.Concat(m.PlanColumns.names(), m.labelColumns()) {
		add(true, name)
	}
	for _, name := range m.IDWithout {
		add(m.IDFromRow, name)
	}
	for name := range m.LeaveOut {
		add(true, name)
	}
	for name := range m.LastPeriod {
		add(true, name)
	}
	return names
}

// idsFromContent reports whether the importer makes the ids.
func (m Mapping) idsFromContent() bool { return m.IDFromRow || m.Total }

// kindColumn reports whether the words in a column decide the kind of a row.
func (m Mapping) kindColumn() bool {
	return !m.twoColumns() && !m.Signed && m.KindIs == "" && !m.LabelsOnly && !m.readsPlans()
}

// check refuses settings that contradict each other.
func (m Mapping) check() error {
	for _, c := range []struct {
		missing    bool
		flag, what string
	}{
		{m.ID == "" && !m.IDFromRow && !m.Total && !m.LabelsOnly, "id", "row's id (or --id-from-row)"},
		{m.Account == "" && m.ToAccount == "", "account", "account (or --to-account)"},
		{m.Kind == "" && m.kindColumn(), "kind", "kind (or --signed, --kind-is)"},
		{m.Amount == "" && !m.twoColumns() && !m.LabelsOnly, "amount", "amount"},
	} {
		if c.missing {
			return &UsageError{Problem: "the column for --" + c.flag + " is not given: name the column that holds the " + c.what}
		}
	}
	switch {
	case m.KindIs != "" && m.KindIs != "credit" && m.KindIs != "debit":
		return &UsageError{Problem: fmt.Sprintf("--kind-is %s: it must be credit or debit", m.KindIs)}
	case m.twoColumns() && (m.Signed || m.KindIs != ""):
		return &UsageError{Problem: "--credit and --debit name two columns of amounts; they cannot be used with --signed or --kind-is"}
	case m.Units.Check() != nil:
		return &UsageError{Problem: m.Units.Check().Error()}
	case m.DayFirst && m.MonthFirst:
		return &UsageError{Problem: "give --day-first or --month-first, not both"}
	case m.Total && m.Expect != "":
		return &UsageError{Problem: "--total moves one amount for each account, so there is no balance after each row: leave out --expect"}
	case m.Total && m.readsGrants():
		return &UsageError{Problem: "--total adds rows up, so they cannot be grants: leave out --expires, --free and the other flags for grants"}
	case m.Price == "" && (m.PriceCurrency != "" || m.PriceCurrencyIs != "" || m.PriceUnit != ""):
		return &UsageError{Problem: "--price-currency, --price-currency-is and --price-unit need --price, which names the column of the price"}
	case m.Total && m.Code != "":
		return &UsageError{Problem: "--total adds rows up, so they cannot keep their codes: give --code-is instead of --code"}
	case m.TimeOfDay != "" && m.Time == "":
		return &UsageError{Problem: "--time-of-day needs --time, which names the column of the date"}
	case m.Duplicates != "" && m.Duplicates != skipDuplicates && m.Duplicates != importDuplicates:
		return &UsageError{Problem: fmt.Sprintf("--duplicates %s: it must be skip or import", m.Duplicates)}
	case m.Duplicates == skipDuplicates && !m.idsFromContent():
		return &UsageError{Problem: "--duplicates skip needs --id-from-row or --total; a row with an id of its own is " +
			"recognised by that id"}
	}
	for _, topic := range m.Accept {
		if !slices.Contains(Topics, topic) {
			return &UsageError{Problem: fmt.Sprintf("--accept %s: it must be one of %s", topic, strings.Join(Topics, ", "))}
		}
	}
	if _, err := m.zone(); err != nil {
		return err
	}
	_, err := m.notation()
	return err
}

func (m Mapping) zone() (*time.Location, error) {
	zone, err := time.LoadLocation(m.Timezone) // empty is UTC
	if err != nil {
		return nil, &UsageError{Problem: fmt.Sprintf("--timezone %s: it must be a name such as Europe/Berlin", m.Timezone)}
	}
	return zone, nil
}

func (m Mapping) notation() (cells.Notation, error) {
	switch m.Decimal {
	case "":
		return cells.Undecided, nil
	case "point":
		return cells.Point, nil
	case "comma":
		return cells.Comma, nil
	}
	return cells.Undecided, &UsageError{Problem: fmt.Sprintf("decimal = %q: it must be point or comma", m.Decimal)}
}
