// Package workbook writes tables as Excel workbooks. Numbers and times get their own types, and
// everything else is text. That includes a customer's reference that starts with =, which would be
// a formula in a CSV file.
package workbook

import (
	"errors"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/xuri/excelize/v2"
)

// Number is decimal text. Time is RFC 3339 text. Cells of all other types are text.
type (
	Number string
	Time   string
)

const (
	// maxRows is how many rows fit on a sheet. More rows go on another sheet.
	maxRows = 1 << 20
	// exactDigits is how many digits of a number Excel keeps. Longer numbers are written as text.
	exactDigits = 15
)

// Writer writes one table. Call Close at the end.
type Writer struct {
	out    io.Writer
	book   *excelize.File
	name   string
	header []any
	styles map[string]int

	sheets, rows int
	sheet        *excelize.StreamWriter
}

// New starts a table with these columns.
func New(out io.Writer, name string, columns ...string) (*Writer, error) {
	w := &Writer{out: out, book: excelize.NewFile(), name: name, styles: map[string]int{}}
	bold, err := w.book.NewStyle(&excelize.Style{Font: &excelize.Font{Bold: true}})
	if err != nil {
		return nil, errors.Join(err, w.book.Close())
	}
	for _, c := range columns {
		w.header = append(w.header, excelize.Cell{StyleID: bold, Value: strings.ReplaceAll(c, "_", " ")})
	}
	if err := w.next(); err != nil {
		return nil, errors.Join(err, w.book.Close())
	}
	return w, nil
}

// next starts another sheet.
func (w *Writer) next() (err error) {
	if w.sheet != nil {
		if err := w.sheet.Flush(); err != nil {
			return err
		}
	}
	w.sheets++
	name := w.name
	if w.sheets == 1 {
		err = w.book.SetSheetName("Sheet1", name)
	} else {
		name += " " + strconv.Itoa(w.sheets)
		_, err = w.book.NewSheet(name)
	}
	if err != nil {
		return err
	}
	if w.sheet, err = w.book.NewStreamWriter(name); err != nil {
		return err
	}
	w.rows = 1
	return errors.Join(
		w.sheet.SetColWidth(1, max(1, len(w.header)), 20),
		w.sheet.SetPanes(&excelize.Panes{Freeze: true, YSplit: 1, TopLeftCell: "A2", ActivePane: "bottomLeft"}),
		w.sheet.SetRow("A1", w.header),
	)
}

// Add writes a row.
func (w *Writer) Add(cells ...any) error {
	if w.rows == maxRows {
		if err := w.next(); err != nil {
			return err
		}
	}
	w.rows++
	row := make([]any, len(cells))
	for i, cell := range cells {
		var err error
		if row[i], err = w.cell(cell); err != nil {
			return err
		}
	}
	return w.sheet.SetRow("A"+strconv.Itoa(w.rows), row)
}

func (w *Writer) cell(value any) (any, error) {
	switch value := value.(type) {
	case Number:
		number, err := strconv.ParseFloat(string(value), 64)
		if err != nil || len(strings.Trim(string(value), "-.0")) > exactDigits {
			return string(value), nil
		}
		format := "0"
		if _, decimals, found := strings.Cut(string(value), "."); found {
			format = "0." + strings.Repeat("0", len(decimals))
		}
		return w.styled(number, format)
	case Time:
		at, err := time.Parse(time.RFC3339Nano, string(value))
		if err != nil {
			return string(value), nil
		}
		return w.styled(at.UTC().Truncate(time.Second), "yyyy-mm-dd hh:mm:ss")
	}
	return value, nil
}

func (w *Writer) styled(value any, format string) (any, error) {
	style, known := w.styles[format]
	if !known {
		var err error
		if style, err = w.book.NewStyle(&excelize.Style{CustomNumFmt: &format}); err != nil {
			return nil, err
		}
		w.styles[format] = style
	}
	return excelize.Cell{StyleID: style, Value: value}, nil
}

// Close writes the workbook. Before that, there is no output.
func (w *Writer) Close() error {
	err := w.sheet.Flush()
	if err == nil {
		err = w.book.Write(w.out)
	}
	return errors.Join(err, w.book.Close())
}
