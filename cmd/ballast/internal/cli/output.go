package cli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"golang.org/x/term"

	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/workbook"
	"github.com/ballastdb/ballast/views/activity"
)

// Paint colours a text by its severity, if it goes to a terminal and NO_COLOR is not set.
func Paint(to io.Writer, severity conditions.Severity, text string) string {
	if os.Getenv("NO_COLOR") != "" || screenWidth(to) == 0 {
		return text
	}
	colour := map[conditions.Severity]string{conditions.Note: "36", conditions.Warning: "33", conditions.Critical: "1;31"}[severity]
	return "\x1b[" + colour + "m" + text + "\x1b[0m"
}

// screenWidth returns the columns of a terminal, at least render.Width; 0 for a file or pipe.
func screenWidth(to io.Writer) int {
	screen, ok := to.(*terminal)
	if !ok {
		return 0
	}
	width, _, err := term.GetSize(int(screen.file.Fd()))
	if err != nil {
		return 0
	}
	return max(width, render.Width)
}

// Sayf writes a line of prose. On a terminal it is wrapped, and continues after indent spaces.
// Files and pipes get one line, so that grep finds a whole message.
func Sayf(to io.Writer, indent int, format string, args ...any) {
	text := Inert(fmt.Sprintf(format, args...))
	if screenWidth(to) > 0 {
		text = render.Wrap(text, indent)
	}
	fmt.Fprintln(to, text)
}

// FormatWorkbook is the output format for spreadsheets.
const FormatWorkbook render.Format = "xlsx"

// CheckWorkbookTarget refuses to write a workbook to a terminal.
func (a *App) CheckWorkbookTarget() error {
	if a.Format == FormatWorkbook && screenWidth(a.Out) > 0 {
		return Usagef("-o xlsx cannot be written to a terminal: add > FILE.xlsx")
	}
	return nil
}

// writeWorkbook writes a grid as an Excel workbook.
func (a *App) writeWorkbook(grid *render.Grid) error {
	if err := a.CheckWorkbookTarget(); err != nil {
		return err
	}
	names := make([]string, len(grid.Columns))
	for i, c := range grid.Columns {
		names[i] = c.Name
	}
	book, err := workbook.New(a.Out)
	if err != nil {
		return err
	}
	table, err := book.Table("ballast", names...)
	if err != nil {
		return errors.Join(err, book.Discard())
	}
	row := make([]any, len(grid.Columns))
	for _, cells := range grid.Rows {
		for i, cell := range cells {
			switch {
			case grid.Columns[i].Right:
				row[i] = workbook.Number(cell)
			case holdsTime(grid.Columns[i].Name):
				row[i] = workbook.Time(cell)
			default:
				row[i] = cell
			}
		}
		if err := table.Add(row...); err != nil {
			return errors.Join(err, book.Discard())
		}
	}
	return book.Close()
}

// holdsTime reports whether a column of this name contains times. No column with text from callers
// has such a name.
func holdsTime(column string) bool {
	return strings.HasSuffix(column, "_time") || strings.HasSuffix(column, "_at") || strings.HasSuffix(column, "expires")
}

// InBrackets returns " (text)", or nothing for an empty text.
func InBrackets(text string) string {
	if text == "" {
		return ""
	}
	return " (" + text + ")"
}

// ShellWord quotes a text, if necessary, for a command that the user can paste into a shell.
func ShellWord(text string) string { return activity.ShellWord(text) }

// Number formats a number that may be missing.
func Number[N int64 | uint64 | float64](n *N) string {
	if n == nil {
		return ""
	}
	return fmt.Sprint(*n)
}
