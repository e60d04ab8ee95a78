// Package table reads rows from users' files: CSV with any common delimiter, compressed or not,
// and Excel workbooks. It recognises the form by itself, and reports it. It never guesses an
// encoding.
//
// An input can be read repeatedly. It returns the same rows each time, or a *ChangedError.
package table

import (
	"bufio"
	"context"
	"crypto/sha256"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/ballastdb/ballast/internal/csvtext"
)

// maxRow is the longest row in bytes. Without it, an unclosed quote would make the reader buffer
// the rest of the file.
const maxRow = 1 << 20

// Options describe an input, as far as known. The package finds out the rest.
type Options struct {
	// Encoding is a name such as windows-1252, for an input that is not UTF-8. Delimiter is one
	// character or "tab".
	Encoding  string `toml:"encoding,omitempty"`
	Delimiter string `toml:"delimiter,omitempty"`
	// Sheet is the name of a workbook's sheet; empty means the first that is not hidden.
	Sheet string `toml:"sheet,omitempty"`
	// Columns are the column names, in order, of an input without a header.
	Columns []string `toml:"columns,omitempty"`
	// SkipLines is how many lines are above the header; 0 means that the package finds it.
	SkipLines int `toml:"skip_lines,omitzero"`
	// Raw means that an apostrophe before a formula belongs to the text.
	Raw bool `toml:"raw,omitempty"`
	// OtherNames lists, by column, the names that it has in other versions of an export.
	OtherNames map[string][]string `toml:"other_names,omitempty"`
}

// Row is one row of a table.
type Row struct {
	// Line is the line of the input on which it starts, from 1.
	Line int
	// Cells are valid until the next row is read. There are as many as in the header, unless
	// Problem is set.
	Cells []string
	// Problem says why the row cannot be read. The following rows still can.
	Problem string
	// Hidden means that a workbook hides the row, by hand or by a filter.
	Hidden bool
	// Unended means that the input ends within the row's last cell, without a line end.
	Unended bool

	long       bool // it had more cells than the header, but those were empty
	inWorkbook bool
	typed      []typedCell
}

// Table is an open input. Call Close at the end.
type Table struct {
	options   Options
	file      *os.File
	content   *content
	workbook  *workbook // nil: the input is text
	delimiter rune
	header    []string
	// headerLine is the line of the header; 0 if there is none.
	headerLine int
	titles     []Row // above the header
	blank      int
	// These describe the last pass too: its last row, and how many rows an export has lost.
	last Row
	lost int
	// mayHaveGrants means that the last line of an export says so.
	mayHaveGrants bool
	// endsInBox means that no edge of a box follows the last row.
	endsInBox bool
}

// Open opens a file, or standard input if the name is "-", and recognises its form. To do so, it
// reads the whole input.
func Open(ctx context.Context, name string, stdin io.Reader, o Options) (*Table, error) {
	file, err := openInput(ctx, name, stdin)
	if err != nil {
		return nil, err
	}
	t := &Table{options: o, file: file}
	if err := t.detectForm(ctx); err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w", displayName(name), err), file.Close())
	}
	return t, nil
}

func displayName(name string) string {
	if name == "-" {
		return "standard input"
	}
	return name
}

func (t *Table) detectForm(ctx context.Context) (err error) {
	if archive := workbookArchive(t.file); archive != nil {
		t.workbook = &workbook{}
		converted, err := t.workbook.convert(ctx, t.fromStart(), archive, t.options.Sheet)
		if err != nil {
			return err
		}
		_ = t.file.Close() // only read from
		t.file = converted
	}
	if err = t.readContent(ctx); err != nil {
		return err
	}
	if strings.TrimSpace(t.content.sample) == "" {
		return errors.New("is empty")
	}
	if t.delimiter, err = t.findDelimiter(); err != nil {
		return err
	}
	return nil
}

// OpenText opens a text for reading once. The text is UTF-8, or has a byte order mark. Call
// Close at the end.
func OpenText(ctx context.Context, name string, stdin io.Reader) (io.ReadCloser, error) {
	file, err := openInput(ctx, name, stdin)
	if err != nil {
		return nil, err
	}
	t := &Table{file: file}
	if err = t.readContent(ctx); err != nil {
		if invalid, is := errors.AsType[*encodingError](err); is { // the callers have no --encoding
			err = fmt.Errorf("line %d is not UTF-8. Save the file as UTF-8", invalid.line)
		}
		return nil, errors.Join(fmt.Errorf("%s: %w", displayName(name), err), file.Close())
	}
	text, err := t.content.read(interruptible{ctx, t.fromStart()})
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return struct {
		io.Reader
		io.Closer
	}{text, file}, nil
}

func (t *Table) readContent(ctx context.Context) (err error) {
	t.content, err = readContent(func() io.Reader { return interruptible{ctx, t.fromStart()} }, t.options.Encoding)
	return err
}

// fromStart reads the file from its start, independently of other readers.
func (t *Table) fromStart() io.Reader { return io.NewSectionReader(t.file, 0, 1<<62) }

// interruptible stops reading when ctx ends.
type interruptible struct {
	ctx context.Context
	io.Reader
}

func (r interruptible) Read(p []byte) (int, error) {
	if err := r.ctx.Err(); err != nil {
		return 0, err
	}
	return r.Reader.Read(p)
}

// Close closes the input.
func (t *Table) Close() error { return t.file.Close() }

// Sum returns the SHA-256 of the raw input, or of a workbook's cells.
func (t *Table) Sum() [sha256.Size]byte { return t.content.sum }

// DayZero returns the day from which a workbook's dates count. It is zero for text.
func (t *Table) DayZero() time.Time {
	if t.workbook == nil {
		return time.Time{}
	}
	return t.workbook.dayZero
}

// Text returns the text that a cell stands for. In CSV, a text that looks like a formula has an
// apostrophe before it, unless the file is raw.
func (t *Table) Text(cell string) string {
	if t.workbook != nil || t.options.Raw {
		return cell
	}
	return csvtext.Unescape(cell)
}

// Blank returns how many rows without text the last complete pass skipped.
func (t *Table) Blank() int { return t.blank }

// IsConverted reports whether the input is read in the encoding that the options name. Only a
// person can confirm that it is the right one.
func (t *Table) IsConverted() bool { return t.content.charset != plainUTF8 }

// Form describes the recognised form in a few words.
func (t *Table) Form() string {
	if w := t.workbook; w != nil && len(w.others) > 0 {
		return printable(fmt.Sprintf("Excel workbook, sheet %s; not read (--sheet): %s", w.sheet, strings.Join(w.others, ", ")))
	}
	if t.workbook != nil {
		return "Excel workbook"
	}
	separated := delimiterNames[t.delimiter]
	if separated == "" {
		separated = strconv.Quote(string(t.delimiter))
	}
	text := "columns separated by " + separated
	if t.IsConverted() {
		text = t.content.charset.name + ", " + text
	}
	if t.content.compressed {
		text = "gzip, " + text
	}
	return text
}

// SQL clients draw a rule below the header, and count the rows in a footer. MySQL's client draws a
// box, whose edge is below the rows too.
var (
	sqlBox    = regexp.MustCompile(`^\+(-+\+)+\s*$`)
	sqlPrompt = regexp.MustCompile(`^(?:Bye|(?:mysql|MariaDB \[.*\])> ?(?:exit|quit)?;?)\s*$`)
	sqlRule   = regexp.MustCompile(`^[-+ ]*---[-+ ]*$`)
	sqlFooter = regexp.MustCompile(`^\s*\(?(\d{1,9}) (?:rows?|row\(s\)|Zeilen?)(?:\)| affected\)| selected\.| in set.*)\s*$`)
)

// IgnoredOption returns a warning if an option does not apply to this kind of input, or "".
func (t *Table) IgnoredOption() string {
	switch {
	case t.workbook == nil && t.options.Sheet != "":
		return "--sheet is ignored, because the file is not a workbook"
	case t.workbook != nil && t.options.Delimiter != "":
		return "--delimiter is ignored, because the file is a workbook"
	}
	return ""
}

// Rows reads all rows after the header, without the lines that Ballast or an SQL client adds to an
// export. Call FindHeader first, or set Columns. It ends after an error.
func (t *Table) Rows(ctx context.Context) iter.Seq2[Row, error] {
	return func(yield func(Row, error) bool) {
		t.blank = 0
		rows, hasBox := 0, false
		for row, err := range t.records(ctx) {
			switch {
			case err == nil && row.Line <= t.headerLine:
				continue
			case err == nil && row.Problem == "" && isBlank(row.Cells) && len(row.typed) == 0:
				t.blank++
				continue
			case err == nil && len(row.Cells) == 1 && sqlBox.MatchString(row.Cells[0]):
				hasBox, t.endsInBox = true, false
				continue
			case err == nil && len(row.Cells) == 1 && hasBox && sqlPrompt.MatchString(row.Cells[0]):
				continue
			case err == nil && row.Problem == "" && rows == 0 && sqlRule.MatchString(strings.Join(row.Cells, "")):
				continue
			case err == nil && row.Problem == "" && isBlank(row.Cells[1:]) && sqlFooter.MatchString(row.Cells[0]):
				counted, _ := strconv.Atoi(sqlFooter.FindStringSubmatch(row.Cells[0])[1]) // digits
				t.lost = counted - rows
				continue
			case err == nil && row.Problem == "":
				t.fit(&row)
				if row.Problem != "" && len(row.Cells) > 0 && strings.HasPrefix(row.Cells[0], csvtext.LastLine) {
					t.lost = exportedRows(row) - rows
					t.mayHaveGrants = strings.Contains(strings.Join(row.Cells, ""), csvtext.MayHaveGrants)
					continue
				}
			}
			rows++
			t.last, t.endsInBox = row, hasBox && len(row.Cells) > 1
			if !yield(row, err) || err != nil {
				return
			}
		}
	}
}

// exportedRows returns the number of rows that the last line of an export names, or 0.
func exportedRows(last Row) (rows int) {
	for _, cell := range last.Cells {
		if _, err := fmt.Sscanf(cell, " %d rows", &rows); err == nil {
			return rows
		}
	}
	return 0
}

// MayHaveGrants reports whether the last line of an export says that some of its money may be in
// grants. Call it after Rows.
func (t *Table) MayHaveGrants() bool { return t.mayHaveGrants }

// Incomplete returns why the input may lack rows, or "". Call it after Rows.
func (t *Table) Incomplete() string {
	switch {
	case t.lost > 0:
		return fmt.Sprintf("this export lacks %d of the rows that its last line counts", t.lost)
	case t.endsInBox:
		return fmt.Sprintf("the table's box has no lower edge after line %d. Check that the file is not cut off", t.last.Line)
	}
	return ""
}

// fit gives a row as many cells as the header has. Extra cells at the end are dropped if they are
// empty.
func (t *Table) fit(row *Row) {
	columns := len(t.header)
	for len(row.Cells) > columns && row.Cells[len(row.Cells)-1] == "" {
		row.Cells, row.long = row.Cells[:len(row.Cells)-1], true
	}
	if len(row.Cells) != columns && t.workbook != nil {
		// A sheet stores no cells after the last one with content.
		row.Cells = append(row.Cells, make([]string, max(0, columns-len(row.Cells)))...)
	}
	if len(row.Cells) != columns {
		row.Problem = fmt.Sprintf("has %d fields, the header has %d", len(row.Cells), columns)
	}
}

func isBlank(cells []string) bool {
	return !slices.ContainsFunc(cells, func(c string) bool { return strings.TrimSpace(c) != "" })
}

// records reads every row of the input, from its first line.
func (t *Table) records(ctx context.Context) iter.Seq2[Row, error] {
	return func(yield func(Row, error) bool) {
		text, err := t.content.read(interruptible{ctx, t.fromStart()})
		if err != nil {
			yield(Row{}, err)
			return
		}
		limit := &rowLimiter{source: bufio.NewReaderSize(text, 64<<10)}
		reader := t.newCSV(limit, t.delimiter)
		endsInCell := t.content.lastByte >= ' ' && t.content.lastByte != '"'
		line := 0
		for {
			limit.next()
			cells, err := reader.Read()
			var syntax *csv.ParseError
			row := Row{Cells: cells, Unended: endsInCell && reader.InputOffset() == t.content.length}
			switch {
			case errors.Is(err, io.EOF):
				return
			case errors.Is(err, errRowTooLong):
				yield(Row{}, fmt.Errorf("the row after line %d %w", line, err))
				return
			case errors.As(err, &syntax):
				row.Line, row.Problem = syntax.StartLine, fmt.Sprintf("is not CSV: %v; %s", syntax.Err, quotingAdvice)
			case err != nil:
				yield(Row{}, err)
				return
			default:
				row.Line, _ = reader.FieldPos(0)
				if t.workbook != nil {
					t.workbook.decodeCells(&row)
				}
			}
			line = row.Line
			if !yield(row, nil) {
				return
			}
		}
	}
}

const quotingAdvice = "put a field that has quotes in quotes, write each quote inside it twice, and leave no blank after it"

// newCSV returns a strict reader: with LazyQuotes, a stray quote could move an amount to another
// column. It skips the blanks before fields only if quotes need that, because LegacyCells has them.
func (t *Table) newCSV(in io.Reader, delimiter rune) *csv.Reader {
	r := csv.NewReader(in)
	r.Comma, r.FieldsPerRecord, r.ReuseRecord = delimiter, -1, true
	r.TrimLeadingSpace = !unicode.IsSpace(delimiter) && strings.Contains(t.content.sample, ` "`)
	return r
}

var errRowTooLong = fmt.Errorf("is longer than %d bytes; is a quote missing?", maxRow)

// rowLimiter limits how much the CSV reader reads for one row.
type rowLimiter struct {
	source io.Reader
	left   int
}

func (l *rowLimiter) next() { l.left = maxRow }

func (l *rowLimiter) Read(p []byte) (int, error) {
	if l.left <= 0 {
		return 0, errRowTooLong
	}
	n, err := l.source.Read(p[:min(len(p), l.left)])
	l.left -= n
	return n, err
}
