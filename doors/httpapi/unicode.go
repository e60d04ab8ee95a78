package httpapi

import (
	"bytes"
	"encoding/json/jsontext"
	"slices"
	"unicode/utf8"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// Broken Unicode is read as U+FFFD, so two different ids or names would become one. They are
// refused instead. Free text keeps the replacement, because no charge may be lost for its note.

// freeText has the fields that are no ids or names. The values of labels are free text too.
var freeText = []protoreflect.Name{
	"reference", "refund_reference", "reason", "made_by", "worker", "text", "search", "words", "without_label",
}

func isFreeText(fd protoreflect.FieldDescriptor) bool { return slices.Contains(freeText, fd.Name()) }

// hasHalfCharacter reports whether a JSON text has the escape of an unpaired surrogate. Only an
// escape can be broken, because call.body has checked the bytes.
func hasHalfCharacter(quoted []byte) bool {
	return bytes.IndexByte(quoted, '\\') >= 0 && !jsontext.Value(quoted).IsValid()
}

func halfCharacter(path string) error {
	return invalid(path, "it has half of a character (an unpaired surrogate), which happens if a text is cut inside an emoji: "+
		"cut it between whole characters")
}

// checkUTF8 refuses an id or a name in a URL or a header that is not UTF-8.
func checkUTF8(name string, texts ...string) error {
	if slices.ContainsFunc(texts, func(text string) bool { return !utf8.ValidString(text) }) {
		return invalid(name, "it is not UTF-8")
	}
	return nil
}
