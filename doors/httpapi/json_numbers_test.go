package httpapi

import (
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// Every signed 64-bit number that can come or go has a meaning: one that was forgotten would be
// shown as it is on the wire.
func TestEveryNumberHasAMeaning(t *testing.T) {
	seen := map[protoreflect.FullName]bool{}
	var look func(protoreflect.MessageDescriptor)
	look = func(d protoreflect.MessageDescriptor) {
		if d == nil || seen[d.FullName()] {
			return
		}
		seen[d.FullName()] = true
		for _, fd := range fieldsOf(d) {
			if fd.Kind() == protoreflect.Int64Kind && meaningOf(fd) == count && !counts[fd.FullName()] {
				t.Errorf("%s: is it an amount, a time or a count?", fd.FullName())
			}
			look(fd.Message())
		}
	}
	look(operation)
	for _, r := range routes {
		look(r.answer)
		for _, fd := range append(r.named, r.input...) {
			look(fd.ContainingMessage())
		}
	}
	if len(seen) < 30 {
		t.Errorf("only %d messages were looked at", len(seen))
	}
}
