package table

import (
	"archive/zip"
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/xuri/excelize/v2"
)

// maxUnpacked is the largest size of a decompressed workbook, in bytes.
const maxUnpacked = 8 << 30

// isWorkbook reports whether a file is an .xlsx, even if incomplete.
func isWorkbook(file *os.File) bool {
	info, err := file.Stat()
	if err != nil {
		return false
	}
	archive, err := zip.NewReader(file, info.Size())
	return err == nil && slices.ContainsFunc(archive.File, func(f *zip.File) bool { return strings.HasPrefix(f.Name, "xl/") })
}

// workbook is what is known of an opened one.
type workbook struct {
	// dayZero is the day from which dates count. Workbooks from old Macs have another one.
	dayZero time.Time
	// sheet is the sheet that is read, others are the rest.
	sheet  string
	others []string
}

// convert writes a sheet's cells to a temporary CSV file. Each row becomes one line, so that line
// numbers equal the sheet's row numbers.
func (w *workbook) convert(ctx context.Context, file *os.File, sheet string) (_ *os.File, err error) {
	book, err := excelize.OpenReader(file, excelize.Options{RawCellValue: true, UnzipSizeLimit: maxUnpacked})
	if err != nil {
		return nil, fmt.Errorf("is an Excel workbook that cannot be read (%w); save its sheet as CSV UTF-8", err)
	}
	defer func() { err = errors.Join(err, book.Close()) }()
	sheets := book.GetSheetList()
	switch i := slices.IndexFunc(sheets, func(name string) bool { return Same(name, sheet) }); {
	case len(sheets) == 0:
		return nil, errors.New("the workbook has no sheet")
	case sheet == "":
		sheet = sheets[max(0, slices.IndexFunc(sheets, func(name string) bool {
			visible, err := book.GetSheetVisible(name)
			return visible && err == nil
		}))]
	case i < 0:
		return nil, fmt.Errorf("the workbook has no sheet %q; it has: %s", sheet, strings.Join(sheets, ", "))
	default:
		sheet = sheets[i]
	}
	w.sheet = sheet
	w.others = slices.DeleteFunc(slices.Clone(sheets), func(name string) bool { return name == sheet })
	w.dayZero = time.Date(1899, 12, 30, 0, 0, 0, 0, time.UTC)
	if props, err := book.GetWorkbookProps(); err != nil {
		return nil, fmt.Errorf("is an Excel workbook that cannot be read (%w); save its sheet as CSV UTF-8", err)
	} else if props.Date1904 != nil && *props.Date1904 {
		w.dayZero = time.Date(1904, 1, 1, 0, 0, 0, 0, time.UTC)
	}
	rows, err := book.Rows(sheet)
	if err != nil {
		return nil, fmt.Errorf("sheet %q cannot be read: %w", sheet, err)
	}
	defer rows.Close()
	out, err := os.CreateTemp("", "ballast-input-*")
	if err != nil {
		return nil, fmt.Errorf("keep the sheet on disk while it is read: %w (TMPDIR names another folder)", err)
	}
	if err := errors.Join(os.Remove(out.Name()), writeSheet(ctx, rows, csv.NewWriter(out))); err != nil {
		return nil, errors.Join(err, out.Close())
	}
	return out, nil
}

func writeSheet(ctx context.Context, rows *excelize.Rows, out *csv.Writer) error {
	for rows.Next() {
		cells, err := rows.Columns()
		if err != nil {
			return err
		}
		for i, cell := range cells {
			cells[i] = strings.Join(strings.FieldsFunc(asShown(cell), func(r rune) bool { return r == '\n' || r == '\r' }), " ")
		}
		if len(cells) == 0 {
			cells = []string{""}
		}
		if err := errors.Join(ctx.Err(), out.Write(cells)); err != nil {
			return err
		}
	}
	out.Flush()
	return errors.Join(rows.Error(), out.Error())
}

// asShown rounds a number like Excel does. Excel stores 17 digits and shows 15: 19.99 is stored as
// 19.989999999999998. Other programs store 12.50 as 1.25E+01. From twelve digits on, that may be
// what a spreadsheet left of a longer text.
func asShown(cell string) string {
	shifted := strings.Contains(cell, "E+")
	if !strings.Contains(cell, ".") || len(cell) < 17 && !shifted || strings.Trim(cell, "0123456789.-+Ee") != "" {
		return cell
	}
	value, err := strconv.ParseFloat(cell, 64)
	if err != nil || math.Abs(value) >= 1e15 || shifted && math.Abs(value) >= 1e11 {
		return cell
	}
	rounded, err := strconv.ParseFloat(strconv.FormatFloat(value, 'g', 15, 64), 64)
	if err != nil {
		return cell
	}
	return strconv.FormatFloat(rounded, 'f', -1, 64)
}
