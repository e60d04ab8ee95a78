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

// MayHaveGrants ends that line if some of the export's money may be in grants that no column shows.
const MayHaveGrants = "; may have grants"

// separators begin a new cell inside a text if a spreadsheet does not split the file at commas. It
// then ignores the quotes around the text too.
const separators = ";\t\r\n"

// padding is what a spreadsheet may trim before it looks for a sign: quotes, spaces of any kind,
// invisible characters, and control characters that are not separators.
const padding = `['"\p{Z}\p{Cf}\x00-\x08\v\f\x0e-\x1f\x7f-\x9f]*`

// firstFormula finds a formula at the start of a text. After a sign or an @ it must have a call, a
// command or another sheet, so numbers, phone numbers and a ledger's own accounts are none.
var firstFormula = regexp.MustCompile(`(?s)^` + padding + `(?:=|[-+@].*[(|!])`)

// A cell that begins after a separator runs on into the next columns, which may complete a formula.
// So every sign counts there.
var (
	innerFormula        = regexp.MustCompile(`([` + separators + `])(` + padding + `[-+=@])`)
	escapedInnerFormula = regexp.MustCompile(`([` + separators + `])'(` + padding + `[-+=@])`)
)

// openCell finds each place where Escape may put an apostrophe once the text is part of a longer
// one.
var openCell = regexp.MustCompile(`[` + separators + `]` + padding + `(?:[-+=@]|$)`)

// Interrupt inserts a filler wherever Escape could change a text that stands inside a cell. It is
// for text such as a command, whose meaning an apostrophe would change. The filler must have a
// character that is no quote, no space and no sign.
func Interrupt(text, filler string) string {
	if !strings.ContainsAny(text, separators) {
		return text
	}
	return openCell.ReplaceAllStringFunc(text, func(found string) string { return found[:1] + filler + found[1:] })
}

// Escape puts an apostrophe before a formula, at the start and after each separator. It does so too
// if the formula already has apostrophes before it, so that Unescape returns every text as it was.
func Escape(text string) string {
	if isHarmless(text) {
		return text
	}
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

// isFormula reports whether a text, after any padding, would run as a formula.
func isFormula(text string) bool {
	return !isHarmless(text) && firstFormula.MatchString(text)
}

// isHarmless reports whether a text has no separator, and none of the characters that firstFormula
// needs. Most cells are such texts, and this loop is much faster than a pattern or ContainsAny.
func isHarmless(text string) bool {
	for i := range len(text) {
		if suspect[text[i]] {
			return false
		}
	}
	return true
}

var suspect = func() (set [256]bool) {
	for _, b := range []byte(separators + "=(|!") {
		set[b] = true
	}
	return set
}()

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
