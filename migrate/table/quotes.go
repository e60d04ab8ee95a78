package table

import "io"

// maxPadding is the longest run of blanks beside a quoted field that is removed.
const maxPadding = 256

// fieldState is the place in a CSV field that a reader has reached.
type fieldState uint8

const (
	beforeField fieldState = iota
	inPlainField
	inQuotedField
	afterQuote  // the field ends here, unless a second quote follows at once
	inBrokenRow // encoding/csv refuses the row and continues with the next line
)

// paddingFilter removes blanks between a quoted field and the delimiters around it, which
// encoding/csv refuses. Banks put a tab after the closing quote so that spreadsheets keep the value
// as text, and people type a space after a comma. Everything else passes unchanged.
type paddingFilter struct {
	source    io.Reader
	delimiter byte

	state   fieldState
	padding []byte // blanks that are held back until the next other byte decides about them
	input   [4096]byte
	output  []byte
	ready   []byte // the part of output that was not returned yet
	err     error
}

func (f *paddingFilter) Read(p []byte) (int, error) {
	for len(f.ready) == 0 && f.err == nil {
		var n int
		n, f.err = f.source.Read(f.input[:])
		f.output = f.output[:0]
		for _, b := range f.input[:n] {
			f.filter(b)
		}
		if f.err != nil && f.state == beforeField {
			f.output = append(f.output, f.padding...)
		}
		f.ready = f.output
	}
	if len(f.ready) == 0 {
		return 0, f.err
	}
	n := copy(p, f.ready)
	f.ready = f.ready[n:]
	return n, nil
}

func (f *paddingFilter) filter(b byte) {
	if f.state == beforeField || f.state == afterQuote {
		blank := b == ' ' || b == '\t' || b == '\r' && f.state == afterQuote // some programs end lines with \r\r\n
		if blank && b != f.delimiter && len(f.padding) < maxPadding {
			f.padding = append(f.padding, b)
			return
		}
		opens := f.state == beforeField && b == '"'
		closes := f.state == afterQuote && (b == f.delimiter || b == '\n')
		if len(f.padding) > 0 && !opens && !closes {
			f.output = append(f.output, f.padding...)
			f.state = f.next(' ')
		}
		f.padding = f.padding[:0]
	}
	f.state = f.next(b)
	f.output = append(f.output, b)
}

// next returns the state after one more byte.
func (f *paddingFilter) next(b byte) fieldState {
	switch {
	case f.state == inQuotedField && b == '"':
		return afterQuote
	case f.state == inQuotedField:
		return inQuotedField
	case b == '\n':
		return beforeField
	case f.state == inBrokenRow, f.state == inPlainField && b == '"':
		return inBrokenRow
	case b == f.delimiter:
		return beforeField
	case b == '"':
		return inQuotedField
	case f.state == afterQuote:
		return inBrokenRow
	}
	return inPlainField
}
