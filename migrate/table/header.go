package table

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/ballastdb/ballast/migrate/cells"
)

const (
	// headerWithin is how many rows are searched for the header.
	headerWithin = 50
	// shownNames is how many columns an error lists.
	shownNames = 40
)

var delimiters = []rune{',', ';', '\t', '|'}

var delimiterNames = map[rune]string{',': "commas", ';': "semicolons", '\t': "tabs", '|': "bars"}

// findDelimiter returns the character that splits most of the first lines into the same number of
// cells.
func (t *Table) findDelimiter() (rune, error) {
	if t.workbook != nil {
		return ',', nil
	}
	if named := t.options.Delimiter; named != "" {
		if named == "tab" || named == `\t` {
			named = "\t"
		}
		character := []rune(named)
		if len(character) != 1 || character[0] == '"' || unicode.IsControl(character[0]) && named != "\t" {
			return 0, fmt.Errorf(`--delimiter %q: it must be one character, such as ";", or tab`, t.options.Delimiter)
		}
		return character[0], nil
	}
	best, most := ',', 0
	for _, candidate := range delimiters {
		if score := t.delimiterScore(candidate); score > most {
			best, most = candidate, score
		}
	}
	return best, nil
}

// delimiterScore scores a delimiter. It groups the rows by their number of cells, and returns the
// cells beyond the first that the best group has in total.
func (t *Table) delimiterScore(delimiter rune) int {
	reader := t.newCSV(strings.NewReader(t.content.sample), delimiter)
	rows := map[int]int{}
	for range headerWithin {
		cells, err := reader.Read()
		if errors.Is(err, io.EOF) {
			break
		}
		if err == nil {
			rows[len(cells)]++
		}
	}
	best := 0
	for cells, count := range rows {
		best = max(best, count*(cells-1))
	}
	return best
}

// Same reports whether two column names mean the same. It ignores letter case, blanks, the width of
// letters and how accents are encoded.
func Same(a, b string) bool { return a == b || Fold(a) == Fold(b) }

// Fold returns the same text for column names that mean the same.
func Fold(name string) string { return cells.Unicode17.Fold(name) }

// MissingColumnError means that no line has all the wanted column names.
type MissingColumnError struct {
	// Names are the missing ones. Has are the names in the most likely header.
	Names []string
	Has   []string
	// Line is the line of that header. Data means that it looks like a row of data.
	Line int
	Data bool
	// Sheets are the other sheets of the workbook.
	Sheets []string
}

func (e *MissingColumnError) Error() string {
	names := e.Has[:min(len(e.Has), shownNames)]
	if e.Data {
		return fmt.Sprintf("there is no line that names the columns; line %d looks like data (%s). "+
			"Name them in order with --columns id,account,...",
			e.Line, printable(strings.Join(names, ", ")))
	}
	missing := make([]string, len(e.Names))
	for i, name := range e.Names {
		missing[i] = strconv.Quote(name)
	}
	text := fmt.Sprintf("there is no column %s; line %d has: %s", strings.Join(missing, ", no "), e.Line, printable(strings.Join(names, ", ")))
	if len(e.Sheets) > 0 {
		text += "; other sheets (--sheet): " + printable(strings.Join(e.Sheets, ", "))
	}
	return text
}

// printable removes characters that a terminal may interpret, and shortens long text.
func printable(text string) string {
	text = strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return '?'
		}
		return r
	}, text)
	if runes := []rune(text); len(runes) > 600 {
		return string(runes[:600]) + "..."
	}
	return text
}

// FindHeader finds the line with all wanted column names, below any titles. It refuses a wanted
// name that two columns have, unless the name is in mayRepeat.
func (t *Table) FindHeader(ctx context.Context, wanted []string, mayRepeat ...string) error {
	if len(t.options.Columns) > 0 {
		return t.withoutHeader(ctx, wanted)
	}
	err := t.searchHeader(ctx, wanted, mayRepeat)
	var missing *MissingColumnError
	if !errors.As(err, &missing) || t.workbook != nil || t.options.Delimiter != "" || len(wanted) < 2 {
		return err
	}
	// Commas in names and numbers can outnumber the real delimiter.
	likely := t.delimiter
	for _, t.delimiter = range delimiters {
		if t.delimiter != likely && t.searchHeader(ctx, wanted, mayRepeat) == nil {
			return nil
		}
	}
	t.delimiter = likely
	return err
}

func (t *Table) searchHeader(ctx context.Context, wanted, mayRepeat []string) error {
	var above, malformed Row
	t.titles = nil
	best := &MissingColumnError{}
	most, seen := -1, 0
	for row, err := range t.records(ctx) {
		if err != nil {
			return err
		}
		if row.Problem != "" && most < 0 && malformed.Line == 0 && row.Line > t.options.SkipLines {
			malformed = row // it may be the header
		}
		if row.Problem != "" || isBlank(row.Cells) || row.Line <= t.options.SkipLines {
			continue
		}
		missing := t.options.Missing(row.Cells, wanted)
		if len(missing) == 0 {
			t.header, t.headerLine = slices.Clone(row.Cells), row.Line
			return errors.Join(t.refuseRepeated(wanted, mayRepeat), t.refuseData(above, wanted))
		}
		above = Row{Line: row.Line, Cells: slices.Clone(row.Cells)}
		t.titles = append(t.titles, above)
		// If several lines have equally many of the names, the one with the most texts is more
		// likely to be the header. The others may be titles above it.
		texts := 0
		for _, cell := range row.Cells {
			if strings.TrimSpace(cell) != "" {
				texts++
			}
		}
		if score := (len(wanted)-len(missing))*10_000 + min(texts, 9_999); score > most {
			most = score
			best = &MissingColumnError{
				Names: missing, Has: slices.Clone(row.Cells), Line: row.Line, Data: len(missing) == len(wanted) && looksLikeData(row.Cells),
			}
		}
		if seen++; seen == headerWithin || t.options.SkipLines > 0 {
			break
		}
	}
	if malformed.Line > 0 && (most < 0 || len(best.Names) == len(wanted)) {
		return fmt.Errorf("line %d %s", malformed.Line, malformed.Problem)
	}
	if most < 0 {
		return errors.New("no row could be read: is this a table?")
	}
	if t.workbook != nil {
		best.Sheets = t.workbook.others
	}
	return best
}

// refuseData refuses a row of data directly above the header, as in a file that was sorted with its
// header. Unlike a title, it has a number and fills most of the wanted columns.
func (t *Table) refuseData(above Row, wanted []string) error {
	if t.fit(&above); above.Problem != "" || above.Line != t.headerLine-1 {
		return nil
	}
	filled, number := 0, false
	for _, name := range wanted {
		if text := strings.TrimSpace(above.Cells[t.Column(name)]); text != "" {
			_, point := cells.ReadNumber(text, cells.Point)
			_, comma := cells.ReadNumber(text, cells.Comma)
			filled, number = filled+1, number || point == nil || comma == nil
		}
	}
	if !number || 2*filled <= len(wanted) {
		return nil
	}
	return fmt.Errorf("line %d looks like data, but is above the header on line %d; move the header to the top, "+
		"or ignore the lines above the header with --skip-lines %d",
		above.Line, t.headerLine, above.Line)
}

// withoutHeader takes the column names from the options. If the first line has the same names, it
// still counts as a header.
func (t *Table) withoutHeader(ctx context.Context, wanted []string) error {
	t.header, t.headerLine = t.options.Columns, t.options.SkipLines
	if missing := t.options.Missing(t.header, wanted); len(missing) > 0 {
		return fmt.Errorf("--columns does not name the column %q", missing[0])
	}
	for row, err := range t.records(ctx) {
		if err != nil {
			return err
		}
		if row.Line <= t.headerLine || isBlank(row.Cells) {
			continue
		}
		if slices.EqualFunc(row.Cells, t.header, Same) {
			t.headerLine = row.Line
		}
		break
	}
	return nil
}

// looksLikeData reports whether a cell is a number or a date. Column names are neither.
func looksLikeData(cells []string) bool {
	return slices.ContainsFunc(cells, func(cell string) bool {
		cell = strings.TrimSpace(cell)
		return cell != "" && strings.Trim(cell, "0123456789.,:-+/ ") == ""
	})
}

// refuseRepeated refuses a wanted name that fits two columns.
func (t *Table) refuseRepeated(wanted, mayRepeat []string) error {
	for _, name := range wanted {
		i := t.Column(name)
		if slices.Contains(t.header[i+1:], t.header[i]) && !slices.Contains(mayRepeat, name) {
			return fmt.Errorf("more than one column is named %q; rename one, or name all columns in order with --columns and give --skip-lines %d",
				t.header[i], t.headerLine)
		}
	}
	return nil
}

// find returns the position of a column: the one with exactly that name, or else one whose name
// means the same; -1 if there is none.
func find(header []string, name string) int {
	if i := slices.Index(header, name); i >= 0 {
		return i
	}
	folded := Fold(name)
	return slices.IndexFunc(header, func(h string) bool { return Fold(h) == folded })
}

// Column returns the position of a column in a row's cells, -1 if there is none.
func (t *Table) Column(name string) int { return t.options.position(t.header, name) }

// position is like find, but also tries the other names of a column.
func (o Options) position(header []string, name string) int {
	i := find(header, name)
	for _, other := range o.OtherNames[name] {
		if i < 0 {
			i = find(header, other)
		}
	}
	return i
}

// Titles returns the rows above the header.
func (t *Table) Titles() []Row { return t.titles }

// Header returns the column names.
func (t *Table) Header() []string { return t.header }

// Missing returns the wanted columns that a header does not name.
func (o Options) Missing(header, wanted []string) []string {
	return slices.DeleteFunc(slices.Clone(wanted), func(name string) bool { return o.position(header, name) >= 0 })
}
