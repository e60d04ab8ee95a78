package importer

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/ballastdb/ballast/migrate/cells"
	"github.com/ballastdb/ballast/migrate/table"
	"github.com/ballastdb/ballast/migrate/totals"
)

// Limits of the store, in bytes.
const (
	maxIDLen      = 255
	maxAccountLen = 64
)

// row is what a line of the file asks for, in the store's units.
type row struct {
	line      int
	id        string
	legacyID  string // the id that Ballast 0.2.0 gave the row; empty if it is the same
	account   string
	reference string
	code      int64 // 0 to 2^32-1
	credit    bool
	overrun   bool // a debit that leaves a debt
	units     int64
	eventTime int64 // Unix nanoseconds; 0: not given
	expect    int64
	hasExpect bool
	mark      cells.Mark // only for the search for evidence; the spool does not store it
	writtenIn string     // the currency beside the amount; also only for that search
	statuses  string     // a byte for each of Summary.Statuses: the position of the row's value
	grantTerms
	planTerms
}

// signedUnits returns by how much the row changes the balance.
func (r *row) signedUnits() int64 {
	if r.credit {
		return r.units
	}
	return -r.units
}

// These rows are not sent, but they are not bad either.
var (
	errZero    = errors.New("moves nothing")
	errLeftOut = errors.New("is left out by --leave-out")
	errTotal   = errors.New("is a total")
	errInDoubt = errors.New("may be a total")
)

// parse interprets one row. It returns one of the errors above, or what is wrong with the row.
// The amount is returned as a decimal without a sign. With Total it is not converted to units,
// because it may be finer than the ledger.
func (r *reading) parse(line table.Row, out *row) (decimal string, err error) {
	if err := r.checkRow(line); err != nil {
		return "", err
	}
	*out = row{line: line.Line}
	decimal, amountErr := r.parseAmount(line.Cells, out) // the direction may decide about the account
	if errors.Is(amountErr, errZero) {
		out.account = r.accountOfZero(line.Cells)
		if err := r.parseTime(line.Cells, out); err != nil && r.LabelsOnly { // the newest label counts
			return "", err
		}
		return "", cmp.Or(r.checkExportedGrants(line.Cells, out), r.checkNoPlan(line.Cells), errZero)
	}
	if err := r.parseAccount(line.Cells, amountErr == nil && !out.credit, out); err != nil {
		return "", err
	}
	if err := cmp.Or(r.parseID(line, out), amountErr); err != nil {
		return "", err
	}
	if !r.Total {
		if out.units, err = r.Units.Parse(decimal, r.scale); err != nil {
			return "", fmt.Errorf("amount: %w", err)
		}
		if out.units == 0 { // after rounding
			return "", cmp.Or(r.checkNoPlan(line.Cells), errZero)
		}
	}
	if err := r.parseRest(line.Cells, out); err != nil {
		return "", err
	}
	return decimal, cmp.Or(r.checkExportedGrants(line.Cells, out), r.checkExportedEntry(line.Cells, out))
}

// checkRow returns why to skip or reject a row, or nil.
func (r *reading) checkRow(line table.Row) error {
	switch verdict := r.verdicts[line.Line]; {
	case verdict == totals.Total:
		return errTotal
	case verdict != totals.Movement:
		return errInDoubt
	case line.Problem != "" && r.isLeftOutTotal(line):
		return errLeftOut
	case line.Problem != "":
		return errors.New(line.Problem)
	case r.leftOut(line.Cells):
		return errLeftOut
	}
	if err := cmp.Or(r.table.CheckCells(line, r.inUse...), r.table.CheckLetters(line, r.id, r.account, r.debitAccount)); err != nil {
		return err
	}
	return errors.Join(r.table.CheckSplit(line, r.amount), r.table.CheckSplit(line, r.credit), r.table.CheckSplit(line, r.debit),
		r.table.CheckSplit(line, r.price), r.table.CheckSplit(line, r.plans.left))
}

func (r *reading) leftOut(row []string) bool { return matches(r.leaveOut, row) }

// anyDate is the value of a rule that matches all dates.
const anyDate = "any-date"

// matches reports whether one of the rules names a value of the row.
func matches(rules []leaveOut, row []string) bool {
	return slices.ContainsFunc(rules, func(l leaveOut) bool {
		text := cell(row, l.column)
		return slices.ContainsFunc(l.values, func(value string) bool {
			return strings.EqualFold(value, text) || value == anyDate && cells.IsDate(text)
		})
	})
}

func (r *reading) parseAccount(row []string, isDebit bool, out *row) error {
	column := r.account
	if isDebit && r.DebitAccount != "" && r.ToAccount == "" {
		if column = r.debitAccount; column < 0 {
			return fmt.Errorf("the account of a debit is in column %q, which the file does not have", r.DebitAccount)
		}
	}
	out.account = r.accountIn(row, column)
	switch problem := accountProblem(out.account); {
	case out.account == "" && matches(r.leaveOutWithoutAccount, row):
		return errLeftOut
	case out.account == "":
		return errors.New("it has no account (--leave-out COLUMN=VALUE leaves out rows such as fees)")
	case problem != "":
		return fmt.Errorf("account %.80q: %s", out.account, problem)
	}
	return nil
}

// accountIn returns the account in a column or, without a column, the account of the whole file.
func (r *reading) accountIn(row []string, column int) string {
	if column < 0 {
		return r.ToAccount
	}
	return strings.Clone(r.accountName(row[column]))
}

func (r *reading) parseID(line table.Row, out *row) error {
	switch {
	case r.id >= 0:
		id := r.unicodeVersion().Name(r.table.Text(line.Cells[r.id]))
		if id == "" {
			return errors.New("the row has no id (if no row of this export has been imported yet, --id-from-row makes ids from the " +
				"rows' content)")
		}
		if cells.ErrorValue(id) {
			return fmt.Errorf("id %q: %s", id, errorValueProblem)
		}
		out.id = r.prefix + id
		if legacy := r.unicodeVersion().Name(line.LegacyCells()[r.id]); legacy != id {
			out.legacyID = r.prefix + legacy
		}
	case r.IDFromRow:
		out.id, out.legacyID = r.contentID(line), r.legacyContentID(line)
	default:
		return nil
	}
	if problem := textProblem(out.id, maxIDLen); problem != "" {
		return fmt.Errorf("id %.80q: %s", out.id, problem)
	}
	return nil
}

// parseAmount sets the direction of a row, and returns its amount without a sign.
func (r *reading) parseAmount(row []string, out *row) (decimal string, err error) {
	number, credit, err := r.written(row)
	if err != nil {
		return "", err
	}
	decimal, negative := strings.CutPrefix(number.Decimal, "-")
	number.Mark = r.markOf(row, number)
	credit = r.direction(number, credit)
	switch {
	case r.Marks && number.Mark == cells.Credit && negative && !r.Signed:
		err = fmt.Errorf("amount %.40q has both a minus sign and \"CR\" (credit): use only one", number.Decimal)
	case r.Marks && number.Mark != cells.Unmarked, !negative, r.Signed:
	case credit || r.KindIs != "":
		err = fmt.Errorf("amount %.40q: it must be positive. %s", number.Decimal, r.minusAdvice(number))
	case r.unsignedDebit > 0: // a debit of -5.00 means 5.00 only if all debits are written so
		err = fmt.Errorf("the debit on line %d has a minus sign, but the debit on line %d does not; if one of them gives money back, "+
			"write it as a credit",
			out.line, r.unsignedDebit)
	}
	out.credit, out.mark = credit, number.Mark
	out.writtenIn = number.Currency
	return decimal, err
}

// markOf returns the CR or DR of an amount. Some statements give the mark a column.
func (r *reading) markOf(row []string, number cells.Number) cells.Mark {
	if r.Marks && number.Mark == cells.Unmarked && r.amount >= 0 && r.amount+1 < len(row) {
		return cells.ReadMark(row[r.amount+1])
	}
	return number.Mark
}

// direction reports whether an amount is a credit. credit is what its kind or column says.
func (r *reading) direction(number cells.Number, credit bool) bool {
	switch {
	case r.Marks && number.Mark != cells.Unmarked:
		return number.Mark == cells.Credit
	case r.Signed && strings.HasPrefix(number.Decimal, "-"):
		return !credit
	}
	return credit
}

// minusAdvice says what to do about a minus that the mapping does not expect. The importer cannot
// know what the minus means, so the advice names the flags for each meaning.
func (r *reading) minusAdvice(number cells.Number) string {
	switch {
	case number.Mark == cells.Debit:
		return "If DR marks a debit, give --marks"
	case r.KindIs != "":
		return "If a minus means a debit, give --signed without --kind-is. If it means a credit, give --kind-is debit --signed"
	case r.kind >= 0 && r.unsignedDebit > 0:
		return "If every credit has a minus, as in a card statement, give --kind-is debit --signed. " +
			"If this row takes a credit back, write it as a debit"
	}
	return "If this row takes a credit back, write it as a debit. If it is a credit, remove the minus"
}

// written returns a row's amount with its sign, and the direction that its kind or column says.
func (r *reading) written(row []string) (number cells.Number, credit bool, err error) {
	if r.LabelsOnly {
		return number, false, errZero
	}
	if r.twoColumns() {
		return r.either(cell(row, r.credit), cell(row, r.debit))
	}
	if r.isList && cells.EmptyAmount(cell(row, r.amount)) {
		return number, false, r.checkEmptyBalance(row)
	}
	credit = r.KindIs != "debit"
	if r.kind >= 0 {
		if credit, err = r.isCredit(cells.Name(row[r.kind])); err != nil {
			return number, false, err
		}
	}
	text := cell(row, r.amount)
	if text == "" {
		return number, false, errors.New("it has no amount (in a list of balances, --opening-balances reads that as 0)")
	}
	if number, err = r.number(text); err != nil {
		return number, false, fmt.Errorf("amount: %w", err)
	}
	if isZero(number.Decimal) {
		return number, false, errZero
	}
	return number, credit, nil
}

func isZero(decimal string) bool { return strings.Trim(decimal, "-0.") == "" }

// either returns the amount from the one of two columns that has one.
func (r *reading) either(credit, debit string) (number cells.Number, isCredit bool, err error) {
	in, inErr := r.optional(credit)
	out, outErr := r.optional(debit)
	switch err := errors.Join(inErr, outErr); {
	case err != nil:
		return number, false, fmt.Errorf("amount: %w", err)
	case isZero(in.Decimal) && isZero(out.Decimal):
		return number, false, errZero
	case isZero(in.Decimal):
		return out, false, nil
	case isZero(out.Decimal):
		return in, true, nil
	}
	return number, false, fmt.Errorf("the row has both a credit (%.40q) and a debit (%.40q)", credit, debit)
}

func (r *reading) isCredit(word string) (bool, error) {
	if credit, known := r.kinds[word]; known {
		return credit, nil
	}
	same := func(other string) bool { return table.Same(word, other) }
	if credit := slices.ContainsFunc(r.creditWords, same); credit || slices.ContainsFunc(r.debitWords, same) {
		r.kinds[strings.Clone(word)] = credit
		return credit, nil
	}
	return false, fmt.Errorf("kind %.80q: it must be credit or debit (to accept other words, use --credit-is and --debit-is)", word)
}

func cell(row []string, column int) string {
	if column < 0 {
		return ""
	}
	return strings.TrimSpace(row[column])
}

// optionalCell is like cell, but returns "" for a database's NULL.
func optionalCell(row []string, column int) string {
	if text := cell(row, column); !cells.Null(text) {
		return text
	}
	return ""
}

// optional parses a number that may be missing.
func (r *reading) optional(text string) (cells.Number, error) {
	if cells.EmptyAmount(text) {
		return cells.Number{Decimal: "0"}, nil
	}
	return r.number(text)
}

// units parses an amount of the ledger's asset.
func (r *reading) units(text string) (int64, error) {
	number, err := r.number(text)
	if err != nil {
		return 0, err
	}
	return r.Units.Parse(number.Decimal, r.scale)
}

// number parses a number, and refuses one in another currency.
func (r *reading) number(text string) (cells.Number, error) {
	number, err := r.table.Number(cells.WithoutAsset(text, r.asset), r.notation)
	if err == nil && !number.Fits(r.asset) {
		err = fmt.Errorf("%.40q is in %s, but the ledger counts %s", text, number.Currency, r.asset)
	}
	return number, err
}

func (r *reading) checkCurrency(row []string) error {
	currency := optionalCell(row, r.currency)
	if currency == "" || strings.EqualFold(currency, r.asset) {
		return nil
	}
	isOneOfMany := cells.IsShared(r.asset) && !cells.IsShared(currency) // the next row may name another one
	if cells.SameAsset(currency, r.asset) && !isOneOfMany {
		return nil
	}
	advice := ""
	if cells.Currency(currency) == "" || cells.Currency(r.asset) == "" || isOneOfMany {
		advice = " (if all rows are in the ledger's asset, give --currency '' --accept currency)"
	}
	return fmt.Errorf("the row's currency is %.20q, but the ledger counts %s%s", currency, r.asset, advice)
}

func (r *reading) parseTime(row []string, out *row) error {
	text := optionalCell(row, r.time)
	if text == "" {
		return nil
	}
	text = r.dates.Join(text, optionalCell(row, r.timeOfDay))
	at, err := r.dates.ReadNamed(text, r.order, r.zone)
	if err != nil {
		return fmt.Errorf("time %.80q: %w", text, err)
	}
	out.eventTime = at.UnixNano()
	return nil
}

func (r *reading) parseRest(row []string, out *row) error {
	if err := r.checkCurrency(row); err != nil {
		return err
	}
	if err := r.parseTime(row, out); err != nil {
		return err
	}
	if text := optionalCell(row, r.expect); text != "" {
		var err error
		if out.expect, err = r.units(text); err != nil {
			return fmt.Errorf("expected balance: %w", err)
		}
		out.hasExpect = true
	}
	if text := r.table.Text(cell(row, r.reference)); text != "" {
		if out.reference = strings.Clone(cells.Name(oneLine.Replace(text))); textProblem(out.reference, maxIDLen) != "" {
			return fmt.Errorf("reference %.80q: %s", out.reference, textProblem(out.reference, maxIDLen))
		}
	}
	if err := r.codes.read(cells.Whole(optionalCell(row, r.code)), out); err != nil {
		return err
	}
	if err := r.parseGrant(row, out); err != nil || !r.readsPlans() {
		return err
	}
	return r.parsePlan(row, out)
}

// oneLine puts the lines of a cell on one line, because the store takes no control characters.
var oneLine = strings.NewReplacer("\r\n", " ", "\n", " ", "\r", " ", "\t", " ")

func textProblem(text string, limit int) string {
	switch {
	case text == "":
		return "it is empty"
	case cells.Shortened(text):
		return "a spreadsheet has shortened it, so its last digits are lost; export the data again with this column as text"
	case len(text) > limit:
		if limit == maxIDLen {
			return fmt.Sprintf("it has %d bytes, at most %d are allowed; use a hash of it instead", len(text), limit)
		}
		return fmt.Sprintf("it has %d bytes, at most %d are allowed", len(text), limit)
	case !utf8.ValidString(text):
		return "it is not UTF-8"
	case strings.ContainsFunc(text, unicode.IsControl):
		return "it has control characters"
	}
	return ""
}

const errorValueProblem = "it is an error value from a spreadsheet formula; correct the formula"

func accountProblem(id string) string {
	if problem := textProblem(id, maxAccountLen); problem != "" {
		return problem
	}
	if cells.ErrorValue(id) {
		return errorValueProblem
	}
	if strings.HasPrefix(id, "@") {
		return "ids that begin with @ are reserved for system accounts"
	}
	return ""
}
