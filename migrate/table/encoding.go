package table

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/japanese"
	"golang.org/x/text/encoding/simplifiedchinese"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// charset is an encoding, with its name for --encoding.
type charset struct {
	name string
	encoding.Encoding
}

// plainUTF8 converts nothing.
var plainUTF8 = charset{"UTF-8", encoding.Nop}

// likelyCharsets are those in which spreadsheets and banks save text that is not UTF-8.
var likelyCharsets = []charset{
	{"windows-1252", charmap.Windows1252},
	{"windows-1250", charmap.Windows1250},
	{"iso-8859-2", charmap.ISO8859_2},
	{"windows-1251", charmap.Windows1251},
	{"windows-1254", charmap.Windows1254},
	{"windows-1257", charmap.Windows1257},
	{"macintosh", charmap.Macintosh},
	{"shift_jis", japanese.ShiftJIS},
	{"gbk", simplifiedchinese.GBK},
}

// namedCharset returns the charset that --encoding names, or plainUTF8 for "".
func namedCharset(name string) (charset, error) {
	if name == "" {
		return plainUTF8, nil
	}
	found, err := htmlindex.Get(name)
	if err != nil {
		return charset{}, fmt.Errorf("--encoding %s is not known; examples are windows-1252, iso-8859-2, macintosh, shift_jis, utf-16le", name)
	}
	return charset{strings.ToLower(name), found}, nil
}

// decode converts a text to UTF-8. A byte order mark overrides the charset, and is removed.
func (c charset) decode(text io.Reader) io.Reader {
	return transform.NewReader(text, transform.Chain(unicode.BOMOverride(c.NewDecoder()), encoding.UTF8Validator))
}

// errNullBytes means that an input has null bytes, as UTF-16 without a byte order mark does.
var errNullBytes = errors.New("is not text: it contains null bytes. If its encoding is UTF-16, give --encoding utf-16le or utf-16be")

// shownWords is how many words of a text are shown in each likely encoding.
const shownWords = 3

// encodingError means that an input is not UTF-8.
type encodingError struct {
	line  int // of the first word; 0: the line is too long to search
	words [][]byte
}

// Error shows the words in each likely encoding, with the flag that names it.
func (e *encodingError) Error() string {
	if e.line == 0 {
		return "is not UTF-8. Save the file as UTF-8, or name its encoding with --encoding"
	}
	var text strings.Builder
	text.WriteString(fmt.Sprintf("line %d is not UTF-8. Save the file as UTF-8, or give the encoding that shows this text correctly:", e.line))
	for _, c := range likelyCharsets {
		if words, err := c.NewDecoder().Bytes(bytes.Join(e.words, []byte(", "))); err == nil && !bytes.ContainsRune(words, utf8.RuneError) {
			text.WriteString(fmt.Sprintf("\n  --encoding %-12s  %s", c.name, printable(string(words))))
		}
	}
	return text.String()
}

// findInvalidWords reads a text up to its first words that are not UTF-8.
func findInvalidWords(text io.Reader) *encodingError {
	const longestWord = 40
	found := &encodingError{}
	lines := bufio.NewScanner(text)
	lines.Buffer(nil, maxRow)
	for line := 1; len(found.words) < shownWords && lines.Scan(); line++ {
		for word := range bytes.FieldsFuncSeq(lines.Bytes(), func(r rune) bool { return strings.ContainsRune(",;\t\r\" ", r) }) {
			isNew := !slices.ContainsFunc(found.words, func(known []byte) bool { return bytes.HasPrefix(word, known) })
			if !utf8.Valid(word) && isNew && len(found.words) < shownWords {
				found.line = cmp.Or(found.line, line)
				found.words = append(found.words, bytes.Clone(word[:min(len(word), longestWord)]))
			}
		}
	}
	return found
}

// OtherReadings returns functions that turn a text into what an earlier import may have read, as
// Dvořák into Dvoøák. That import read Windows-1252 in an encoding that the input may once have
// had, or it read the input's own bytes in another encoding.
func (t *Table) OtherReadings() (readings []func(string) string) {
	for _, c := range append([]charset{plainUTF8, t.content.charset}, likelyCharsets...) {
		readings = append(readings, rereading(c, charmap.Windows1252))
	}
	if t.IsConverted() {
		for _, c := range likelyCharsets {
			readings = append(readings, rereading(t.content.charset, c))
		}
	}
	return readings
}

// rereading returns a function that writes a text in one encoding, and reads it in another. It
// leaves a text as it is if the first encoding lacks one of its letters.
func rereading(written, read encoding.Encoding) func(string) string {
	reread := transform.Chain(written.NewEncoder(), read.NewDecoder())
	return func(text string) string {
		if other, _, err := transform.String(reread, text); err == nil {
			return other
		}
		return text
	}
}

// CheckLetters returns an error if one of these cells has bytes that the named encoding lacks, or
// broken Unicode. Such characters are replaced or dropped, so two names could become one. A
// negative column is ignored.
func (t *Table) CheckLetters(row Row, columns ...int) error {
	for _, column := range columns {
		if column < 0 || column >= len(row.Cells) {
			continue
		}
		text := row.Cells[column]
		isDropped := slices.ContainsFunc(row.typed, func(c typedCell) bool { return c.column == column && c.kind == brokenTextCell })
		switch {
		case t.IsConverted() && strings.ContainsRune(text, utf8.RuneError):
			return fmt.Errorf("%.80q has a letter that %s lacks: give another --encoding", text, t.content.charset.name)
		case isDropped, t.content.isUTF16 && strings.ContainsRune(text, utf8.RuneError):
			return fmt.Errorf("%.80q has a character that cannot be read, such as half of an emoji: correct it, "+
				"or save the file as CSV UTF-8", text)
		}
	}
	return nil
}
