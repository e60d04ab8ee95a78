package httpapi

import (
	"bytes"
	"encoding/json"
	"io"
	"slices"
	"strconv"

	"github.com/ballastdb/ballast/client/amount"
)

// Reading and writing JSON is most of what a change costs here. encoding/json checks the syntax and
// handles every escape. This file only finds where values end, and copies plain text.

// rawProperty is a property of a request, with its value as it was sent.
type rawProperty struct {
	name  string
	value json.RawMessage
}

// properties splits a JSON object into its properties. A repeated name is an error, because
// programs disagree on which one counts.
func properties(data []byte, path string) ([]rawProperty, error) {
	data = bytes.Trim(data, jsonSpace)
	if !bytes.HasPrefix(data, []byte("{")) {
		return nil, invalid(path, "expected a JSON object such as {\"account\": \"alice\", \"amount\": \"5.00\"}")
	}
	if !json.Valid(data) {
		if err := json.NewDecoder(bytes.NewReader(data)).Decode(new(json.RawMessage)); err != nil {
			return nil, invalid(path, "not JSON: %v", err)
		}
		return nil, invalid(path, "there is extra text after the JSON object")
	}
	return validProperties(data, path)
}

// validProperties is properties for an object that is known to be valid JSON.
func validProperties(data []byte, path string) ([]rawProperty, error) {
	const most = 100 // more than any request has, and few enough to compare each with each
	all := make([]rawProperty, 0, 4)
	for quoted, rest := nextValue(data[1:]); quoted != nil; quoted, rest = nextValue(rest) {
		name, _ := unquote(quoted)
		if slices.ContainsFunc(all, func(p rawProperty) bool { return p.name == name }) {
			return nil, invalid(join(path, name), "it is given twice")
		}
		if len(all) == most {
			return nil, invalid(path, "it has more than %d fields", most)
		}
		var value json.RawMessage
		value, rest = nextValue(rest)
		all = append(all, rawProperty{name, value})
	}
	return all, nil
}

const jsonSpace = " \t\r\n"

// nextValue returns the next name or value inside a valid JSON object or list, and what follows it.
// At the end of the object or list it returns nil.
func nextValue(data []byte) (value, rest []byte) {
	data = bytes.TrimLeft(data, ",:"+jsonSpace)
	switch data[0] {
	case '}', ']':
		return nil, nil
	case '"', '{', '[':
	default:
		end := bytes.IndexAny(data, ",}]"+jsonSpace)
		return data[:end], data[end:]
	}
	for i, depth := 0, 0; ; i++ {
		switch data[i] {
		case '"':
			for i++; data[i] != '"'; i++ {
				if data[i] == '\\' {
					i++
				}
			}
		case '{', '[':
			depth++
		case '}', ']':
			depth--
		}
		if depth == 0 {
			return data[:i+1], data[i+1:]
		}
	}
}

// unquote returns the text that a valid JSON value stands for, if it is a text.
func unquote(value []byte) (text string, isText bool) {
	switch {
	case value[0] != '"':
		return "", false
	case !slices.Contains(value, '\\'):
		return string(value[1 : len(value)-1]), true
	}
	var unescaped string
	err := json.Unmarshal(value, &unescaped)
	return unescaped, err == nil
}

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
