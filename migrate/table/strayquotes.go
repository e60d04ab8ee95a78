package table

import (
	"bytes"
	"encoding/json"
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

// readStrayQuotes gives cells to a line that is not CSV because of a field such as "Desk" <201>,
// 5" disk or {"a":1,"b":2}, if that makes exactly as many as the header has. CheckCells refuses
// those fields, so they can only be in columns that are not used.
func (t *Table) readStrayQuotes(row *Row) {
	for _, withJSON := range []bool{false, true} {
		if cells, stray := t.splitLoosely(strings.Trim(row.notCSV, "\r\n"), withJSON); len(cells) == len(t.header) {
			row.Cells, row.stray = cells, stray
			row.Problem = ""
			return
		}
	}
}

// splitLoosely returns the cells of a line, and which of them are not CSV. With withJSON, a JSON
// object or array stays in one cell.
func (t *Table) splitLoosely(line string, withJSON bool) (cells []string, stray []int) {
	for rest, more := line, true; more; {
		quoted, isJSON := rest[:quotedLength(rest)], false
		if withJSON {
			if length := jsonLength(rest); length > 0 {
				quoted, isJSON = rest[:length], true
			}
		}
		if quoted == "" && strings.HasPrefix(rest, `"`) {
			return nil, nil // the quote never closes, as in a file that is cut off
		}
		var plain string
		plain, rest, more = strings.Cut(rest[len(quoted):], string(t.delimiter))
		text := quoted + plain
		if quoted != "" && !isJSON && strings.TrimSpace(plain) == "" {
			text = strings.ReplaceAll(quoted[1:len(quoted)-1], `""`, `"`)
		} else if isJSON || strings.Contains(text, `"`) {
			stray = append(stray, len(cells))
		}
		cells = append(cells, text)
	}
	return cells, stray
}

// jsonLength returns the length of the JSON object or array with which a text begins, or 0. It may
// stand in quotes, with its own quotes as they are or after backslashes.
func jsonLength(text string) int {
	inner, inQuotes := strings.CutPrefix(text, `"`)
	if !strings.HasPrefix(inner, "{") && !strings.HasPrefix(inner, "[") {
		return 0
	}
	valueLength := func(text string) int {
		decoder := json.NewDecoder(strings.NewReader(text))
		if decoder.Decode(new(json.RawMessage)) != nil {
			return 0
		}
		return int(decoder.InputOffset())
	}
	switch length := valueLength(inner); {
	case !inQuotes:
		return length
	case length > 0 && strings.HasPrefix(inner[length:], `"`):
		return length + len(`""`)
	}
	if length := valueLength(text); strings.Contains(text[:length], `\"`) {
		return length
	}
	return 0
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
