package table

import (
	"bytes"
	"io"
	"strings"
)

// recorder keeps the text that the CSV reader has not made a row of yet.
type recorder struct {
	source io.Reader
	text   bytes.Buffer
	offset int64 // of the first byte of text
}

func (r *recorder) Read(p []byte) (int, error) {
	n, err := r.source.Read(p)
	r.text.Write(p[:n])
	return n, err
}

// upTo returns the text from the last call to an offset. It is valid until the next Read.
func (r *recorder) upTo(offset int64) []byte {
	length := int(offset - r.offset)
	r.offset = offset
	return r.text.Next(length)
}

// readStrayQuotes gives cells to a line that is not CSV because of a field such as "Desk" <201> or
// 5" disk, if that makes exactly as many as the header has. CheckCells refuses those fields, so
// they can only be in columns that are not used.
func (t *Table) readStrayQuotes(row *Row) {
	var cells []string
	var stray []int
	for rest, more := strings.Trim(row.notCSV, "\r\n"), true; more; {
		quoted := rest[:quotedLength(rest)]
		if quoted == "" && strings.HasPrefix(rest, `"`) {
			return // the quote never closes, as in a file that is cut off
		}
		var plain string
		plain, rest, more = strings.Cut(rest[len(quoted):], string(t.delimiter))
		text := quoted + plain
		if quoted != "" && strings.TrimSpace(plain) == "" {
			text = strings.ReplaceAll(quoted[1:len(quoted)-1], `""`, `"`)
		} else if strings.Contains(text, `"`) {
			stray = append(stray, len(cells))
		}
		cells = append(cells, text)
	}
	if len(cells) == len(t.header) {
		row.Cells, row.stray = cells, stray
		row.Problem = ""
	}
}

// quotedLength returns the length of the quoted part with which a text begins, or 0.
func quotedLength(text string) (length int) {
	for strings.HasPrefix(text[length:], `"`) {
		end := strings.IndexByte(text[length+1:], '"')
		if end < 0 {
			break
		}
		length += end + len(`""`)
	}
	return length
}
