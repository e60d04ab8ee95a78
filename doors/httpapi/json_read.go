package httpapi

import (
	"bytes"
	"encoding/json"
	"encoding/json/jsontext"
	"slices"
	"sync"
)

// rawProperty is a property of a request, with its value as it was sent.
type rawProperty struct {
	name  string
	value json.RawMessage
}

// maxProperties is more than any request has, and few enough to compare each name with each.
const maxProperties = 100

const jsonSpace = " \t\r\n"

// properties splits a JSON object into its properties.
func properties(data []byte, path string) (all []rawProperty, err error) {
	if err := decodeObject(data, path, func(d *decoder) { all = d.properties() }); err != nil {
		return nil, err
	}
	return all, checkNames(all, path)
}

// checkNames refuses a repeated name, because programs disagree on which one counts.
func checkNames(all []rawProperty, path string) error {
	if len(all) > maxProperties {
		return invalid(path, "it has more than %d fields", maxProperties)
	}
	for i, p := range all {
		if slices.ContainsFunc(all[:i], func(earlier rawProperty) bool { return earlier.name == p.name }) {
			return invalid(join(path, p.name), "it is given twice")
		}
	}
	return nil
}

// decoder reads JSON that is in memory. After its first error it reads nothing more.
type decoder struct {
	tokens jsontext.Decoder
	input  bytes.Buffer
	data   []byte
	err    error
}

var decoders = sync.Pool{New: func() any { return new(decoder) }}

// syntaxOnly leaves repeated names to checkNames, and broken Unicode to unicode.go. One such
// request must not fail a whole batch, and free text may have broken Unicode.
var syntaxOnly = []jsontext.Options{jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true)}

// decodeObject calls read, which must consume one value. It fails unless data is one JSON object.
func decodeObject(data []byte, path string, read func(*decoder)) error {
	data = bytes.Trim(data, jsonSpace)
	if !bytes.HasPrefix(data, []byte("{")) {
		return invalid(path, "expected a JSON object such as {\"account\": \"alice\", \"amount\": \"5.00\"}")
	}
	d := decoders.Get().(*decoder)
	defer decoders.Put(d)
	d.input, d.data, d.err = *bytes.NewBuffer(data), data, nil
	d.tokens.Reset(&d.input, syntaxOnly...)
	read(d)
	switch {
	case d.err != nil:
		return invalid(path, "not JSON: %v", d.err)
	case d.tokens.InputOffset() < int64(len(data)):
		return invalid(path, "there is extra text after the JSON object")
	}
	return nil
}

// each reads an object or a list. It calls read for each member, which read must consume.
func (d *decoder) each(read func()) {
	d.skipDelimiter()
	for d.err == nil {
		if kind := d.tokens.PeekKind(); kind == '}' || kind == ']' {
			d.skipDelimiter()
			return
		}
		read()
	}
}

func (d *decoder) skipDelimiter() {
	if d.err == nil {
		_, d.err = d.tokens.ReadToken()
	}
}

// value reads the next value or name. The result is a part of data, and so outlives the decoder.
func (d *decoder) value() []byte {
	if d.err != nil {
		return nil
	}
	var value jsontext.Value
	value, d.err = d.tokens.ReadValue()
	end := int(d.tokens.InputOffset())
	return d.data[end-len(value) : end]
}

// properties reads an object. It keeps only as many properties as checkNames needs.
func (d *decoder) properties() []rawProperty {
	all := make([]rawProperty, 0, 4)
	d.each(func() {
		quoted, value := d.value(), d.value()
		if name, _ := unquote(quoted); len(all) <= maxProperties {
			all = append(all, rawProperty{name, value})
		}
	})
	return all
}

// unquote returns the text that a valid JSON value stands for, if it is a text. Half of a
// surrogate pair becomes U+FFFD.
func unquote(value []byte) (text string, isText bool) {
	switch {
	case len(value) == 0 || value[0] != '"':
		return "", false
	case bytes.IndexByte(value, '\\') < 0:
		return string(value[1 : len(value)-1]), true
	}
	unescaped, _ := jsontext.AppendUnquote(nil, value) // the error only reports such a replacement
	return string(unescaped), true
}
