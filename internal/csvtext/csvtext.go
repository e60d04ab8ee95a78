// Package csvtext keeps users' text from running as a formula when a spreadsheet opens a CSV file.
// Such a text gets an apostrophe wherever a cell may begin. Everything that Ballast writes as CSV
// goes through Writer, and its readers call Unescape.
package csvtext

import (
	"encoding/csv"
	"io"
	"regexp"
	"strings"
)

// LastLine is the start of the line that ends an export and proves it complete.
const LastLine = "# whole: "

// separators begin a new cell inside a text if a spreadsheet does not split the file at commas. It
// then ignores the quotes around the text too.
const separators = ";\t\r\n"

// A cell that begins after a separator runs on into the next columns, which may complete a formula.
// So every sign counts there. A spreadsheet may drop quotes before the sign.
var (
	innerFormula        = regexp.MustCompile(`([` + separators + `])(['"]*[-+=@])`)
	escapedInnerFormula = regexp.MustCompile(`([` + separators + `])'(['"]*[-+=@])`)
)

// Escape puts an apostrophe before a formula, at the start and after each separator. It does so too
// if the formula already has apostrophes before it, so that Unescape returns every text as it was.
func Escape(text string) string {
	if strings.ContainsAny(text, separators) {
		text = innerFormula.ReplaceAllString(text, "$1'$2")
	}
	if isFormula(text) {
		return "'" + text
	}
	return text
}

// Unescape undoes Escape. Any other apostrophe stays.
func Unescape(cell string) string {
	if strings.ContainsAny(cell, separators) {
		cell = escapedInnerFormula.ReplaceAllString(cell, "$1$2")
	}
	if isFormula(cell) {
		return strings.TrimPrefix(cell, "'")
	}
	return cell
}

// isFormula reports whether a text, after any apostrophes, would run as a formula. After a sign or
// an @ it must have a call, a command or another sheet, so numbers, phone numbers and a ledger's
// own accounts are none.
func isFormula(text string) bool {
	text = strings.TrimLeft(text, "'")
	if text == "" {
		return false
	}
	switch text[0] {
	case '=':
		return true
	case '+', '-', '@':
		return strings.ContainsAny(text, "(|!")
	}
	return false
}

// Writer writes rows as CSV. Call Flush at the end.
type Writer struct {
	out     *csv.Writer
	raw     bool
	escaped []string
}

// NewWriter returns a writer that escapes formulas, unless raw is set.
func NewWriter(w io.Writer, raw bool) *Writer { return &Writer{out: csv.NewWriter(w), raw: raw} }

// Write writes a row. It does not change cells.
func (w *Writer) Write(cells []string) error {
	if w.raw {
		return w.out.Write(cells)
	}
	w.escaped = w.escaped[:0]
	for _, text := range cells {
		w.escaped = append(w.escaped, Escape(text))
	}
	return w.out.Write(w.escaped)
}

// Flush writes the buffered rows, and returns the first error of any write.
func (w *Writer) Flush() error {
	w.out.Flush()
	return w.out.Error()
}
