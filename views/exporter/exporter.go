// Package exporter writes whole books, accounts or entries, as CSV or NDJSON. It writes one row at
// a time, with amounts as exact decimals of their ledger. The last line says which state the rows
// show and that they are complete.
package exporter

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/ballastdb/ballast/internal/csvtext"
	"github.com/ballastdb/ballast/internal/timetext"
	"github.com/ballastdb/ballast/internal/workbook"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/report"
)

// Format is how rows are written.
type Format string

// Formats.
const (
	CSV    Format = "csv"
	NDJSON Format = "ndjson"
	XLSX   Format = "xlsx"
	// RawCSV is CSV that keeps cells that a spreadsheet would run as formulas.
	RawCSV Format = "raw csv"
)

// ParseFormat reads the name of a format.
func ParseFormat(name string) (Format, error) {
	switch f := Format(name); f {
	case CSV, NDJSON, XLSX:
		return f, nil
	}
	return "", fmt.Errorf("unknown format %q: it must be csv, ndjson or xlsx", name)
}

// cell is one value of a row.
type cell struct {
	text string
	// number means that JSON has it without quotes. Amounts are strings, because JSON numbers lose
	// digits.
	number bool
	// object means that the text is JSON itself. If it is empty, JSON has an empty object.
	object bool
	// amount and time are numbers and dates in workbooks.
	amount, time bool
}

// forWorkbook converts the cell for a workbook.
func (c cell) forWorkbook() any {
	switch {
	case c.number, c.amount:
		return workbook.Number(c.text)
	case c.time:
		return workbook.Time(c.text)
	}
	return c.text
}

func text(s string) cell { return cell{text: s} }

func number(n uint64) cell { return cell{text: strconv.FormatUint(n, 10), number: true} }

// column is a named value of each row.
type column[T any] struct {
	name string
	of   func(T) cell
}

// Writer writes rows. Call End, because rows may stay buffered until then.
type Writer[T any] struct {
	// Period, if set, is what the rows are about. The last line names it, and a workbook has a
	// sheet for it.
	Period *report.PeriodView
	// MayHaveGrants makes the last line of a CSV file say that held or paid money may be in grants.
	MayHaveGrants bool
	// Standby has the ledgers that the last line of a CSV file names as being on standby.
	Standby []string

	columns []column[T]
	format  Format
	out     *bufio.Writer
	csv     *csvtext.Writer
	book    *workbook.Writer
	table   *workbook.Table
	cells   []string
	keys    []string // the names of the columns in JSON, each with its colon
	line    []byte
	rows    uint64
}

// Extras are the columns that follow the usual ones.
type Extras struct {
	// Labels has the keys of the labels that get a column each.
	Labels []string
	// Expiring adds what a selection by expiring credit has found. Past balances do not have it.
	Expiring bool
}

// Accounts returns a writer for accounts, and writes what precedes the rows.
func (x Extras) Accounts(w io.Writer, format Format) (*Writer[*ballastv1.Account], error) {
	columns := accountColumns
	if x.Expiring {
		columns = slices.Concat(columns, expiringColumns)
	}
	return begin(w, format, withLabels(columns, x.Labels))
}

func withLabels[T interface{ GetLabels() map[string]string }](columns []column[T], keys []string) []column[T] {
	for _, key := range keys {
		columns = append(slices.Clip(columns), column[T]{report.LabelColumn(key), func(row T) cell { return text(row.GetLabels()[key]) }})
	}
	return columns
}

// Entries returns a writer for entries, and writes what precedes the rows.
func Entries(w io.Writer, format Format) (*Writer[*ballastv1.Entry], error) {
	return begin(w, format, entryColumns)
}

// Balances returns a writer for past balances, and writes what precedes the rows.
func (x Extras) Balances(w io.Writer, format Format) (*Writer[*ballastv1.AccountBalance], error) {
	return begin(w, format, withLabels(balanceColumns, x.Labels))
}

func begin[T any](w io.Writer, format Format, columns []column[T]) (*Writer[T], error) {
	e := &Writer[T]{columns: columns, format: format, out: bufio.NewWriterSize(w, 1<<16), cells: make([]string, len(columns))}
	for i, c := range columns {
		e.cells[i] = c.name
		e.keys = append(e.keys, string(appendJSON(nil, c.name))+":")
	}
	switch format {
	case CSV, RawCSV:
		e.csv = csvtext.NewWriter(e.out, format == RawCSV)
		return e, e.csv.Write(e.cells)
	case XLSX:
		var err error
		if e.book, err = workbook.New(e.out); err != nil {
			return nil, err
		}
		e.table, err = e.book.Table("ballast", e.cells...)
		return e, err
	}
	return e, nil
}

// Write writes a row.
func (e *Writer[T]) Write(row T) error {
	e.rows++
	if e.csv != nil {
		for i, c := range e.columns {
			e.cells[i] = c.of(row).text
		}
		return e.csv.Write(e.cells)
	}
	if e.book != nil {
		cells := make([]any, len(e.columns))
		for i, c := range e.columns {
			cells[i] = c.of(row).forWorkbook()
		}
		return e.table.Add(cells...)
	}
	e.line = append(e.line[:0], '{')
	for i, c := range e.columns {
		if i > 0 {
			e.line = append(e.line, ',')
		}
		e.line = append(e.line, e.keys[i]...)
		if v := c.of(row); v.number || v.object {
			e.line = append(e.line, cmp.Or(v.text, "{}")...)
		} else {
			e.line = appendJSON(e.line, v.text)
		}
	}
	e.line = append(e.line, "}\n"...)
	_, err := e.out.Write(e.line)
	return err
}

// Rows returns the number of written rows.
func (e *Writer[T]) Rows() uint64 { return e.rows }

// End writes the last line, unless bare is set, and flushes everything. what is "accounts" or
// "entries".
func (e *Writer[T]) End(what string, head *ballastv1.BooksHead, bare bool) error {
	if e.csv != nil {
		if err := e.csv.Flush(); err != nil {
			return err
		}
	}
	if e.book != nil { // a truncated workbook cannot be opened, so it needs no last line
		return errors.Join(e.describePeriod(head), e.book.Close(), e.out.Flush())
	}
	if !bare {
		if err := e.last(what, head); err != nil {
			return err
		}
	}
	return e.out.Flush()
}

// Discard releases what a workbook holds, after an export has failed.
func (e *Writer[T]) Discard() error {
	if e.book == nil {
		return nil
	}
	return e.book.Discard()
}

func (e *Writer[T]) describePeriod(head *ballastv1.BooksHead) error {
	p := e.Period
	if p == nil {
		return nil
	}
	sheet, err := e.book.Table("period", "from", "until", "timezone", "by", "as_of_entry")
	if err != nil {
		return err
	}
	return sheet.Add(p.From, p.Until, p.Timezone, p.By, number(head.GetSequence()).forWorkbook())
}

func (e *Writer[T]) last(what string, head *ballastv1.BooksHead) error {
	format := `{"whole":true,"export":%s,"rows":%d,"index":%d,"sequence":%d,"log_time":%s,"cluster":%s%s}` + "\n"
	quote := func(s string) string { return string(appendJSON(nil, s)) }
	if e.csv != nil {
		format = csvtext.LastLine + "%s, %d rows, index %d, sequence %d, log time %s, cluster %s%s\n"
		quote = func(s string) string { return s }
	}
	ending := ""
	switch p := e.Period; {
	case p == nil:
	case e.csv == nil:
		ending = fmt.Sprintf(`,"period":{"from":%s,"until":%s,"timezone":%s,"by":%s}`,
			quote(p.From), quote(p.Until), quote(p.Timezone), quote(p.By))
	default:
		ending = fmt.Sprintf(", from %s until %s by %s", cmp.Or(p.From, "the first entry"), p.Until, p.By)
	}
	if e.csv != nil && len(e.Standby) > 0 {
		ending += "; on standby: " + strings.Join(e.Standby, " ")
	}
	if e.csv != nil && e.MayHaveGrants {
		ending += csvtext.MayHaveGrants
	}
	line := fmt.Sprintf(format, quote(what), e.rows, head.GetIndex(), head.GetSequence(),
		quote(timetext.Format(head.GetLogTime())), quote(head.GetClusterId()), ending)
	if e.csv != nil && strings.Count(line, ",") == len(e.columns)-1 { // readers would take it for a row
		line = strings.ReplaceAll(line, ", log time", "; log time")
	}
	_, err := e.out.WriteString(line)
	return err
}
