package httpapi

import (
	"encoding/json"
	"io"
	"strconv"

	"github.com/ballastdb/ballast/client/amount"
)

// Writing JSON is much of what a change costs here. So this file copies plain text, and leaves only
// escapes to encoding/json.

// writeJSON writes an answer as one line.
func writeJSON(w io.Writer, value any) { (&encoder{out: w}).line(value) }

// encoder appends what json.Marshal would return. With out, it writes long lists there in pieces.
type encoder struct {
	out io.Writer
	// beforePiece may stop the encoder before it writes a piece of a large answer. It may be nil.
	beforePiece func() error
	stopped     bool
}

// line writes a value as one line.
func (e *encoder) line(value any) {
	size := 512
	if answers, is := value.(batchAnswer); is {
		size = min(256*(len(answers)+1), 2*pieceBytes)
	}
	if b := e.append(make([]byte, 0, size), value); !e.stopped {
		_, _ = e.out.Write(append(b, '\n')) // the caller may have left
	}
}

// flush writes b if it is long enough, and returns the buffer to go on with.
func (e *encoder) flush(b []byte) []byte {
	if e.out == nil || e.stopped || len(b) < pieceBytes {
		return b
	}
	if e.stopped = e.beforePiece != nil && e.beforePiece() != nil; !e.stopped {
		_, err := e.out.Write(b)
		e.stopped = err != nil
	}
	return b[:0]
}

func (e *encoder) append(b []byte, value any) []byte {
	switch v := value.(type) {
	case batchAnswer:
		return append(e.append(append(b, `{"answers":`...), []any(v)), '}')
	case object:
		b = append(b, '{')
		for i, p := range v {
			if i > 0 {
				b = append(b, ',')
			}
			b = e.appendProperty(b, p)
		}
		return append(b, '}')
	case []any:
		return e.appendList(b, lazyList{len(v), func(i int) any { return v[i] }})
	case lazyList:
		return e.appendList(b, v)
	case string:
		return appendText(b, v)
	case bool:
		return strconv.AppendBool(b, v)
	case int:
		return strconv.AppendInt(b, int64(v), 10)
	case uint32:
		return strconv.AppendUint(b, uint64(v), 10)
	case uint64:
		return strconv.AppendUint(b, v, 10)
	}
	return appendMarshalled(b, value)
}

func (e *encoder) appendProperty(b []byte, p property) []byte {
	m, isMoney := p.value.(money)
	if !isMoney {
		return e.append(append(appendText(b, p.name), ':'), p.value)
	}
	if m.scale != nil {
		b = append(appendText(append(appendText(b, p.name), ':'), amount.Format(m.units, *m.scale)), ',')
	}
	return append(strconv.AppendInt(append(appendText(b, p.name+"_units"), ':', '"'), m.units, 10), '"')
}

func (e *encoder) appendList(b []byte, list lazyList) []byte {
	b = append(b, '[')
	for i := 0; i < list.length && !e.stopped; i++ {
		if i > 0 {
			b = append(b, ',')
		}
		b = e.flush(e.append(b, list.element(i)))
	}
	return append(b, ']')
}

func appendText(b []byte, text string) []byte {
	for i := range len(text) {
		if c := text[i]; c < ' ' || c > '~' || c == '"' || c == '\\' || c == '<' || c == '>' || c == '&' {
			return appendMarshalled(b, text)
		}
	}
	return append(append(append(b, '"'), text...), '"')
}

func appendMarshalled(b []byte, value any) []byte {
	text, err := json.Marshal(value)
	if err != nil {
		panic(err) // answers have only texts, whole numbers, booleans, lists and objects
	}
	return append(b, text...)
}
