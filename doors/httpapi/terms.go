package httpapi

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// A request for an allowance, caps or a top-up policy may be what a read has returned, and it may
// merge. This file has what the reader does for these requests only.

// givenField is a field that a request has, with the JSON that was sent for it.
type givenField struct {
	in    protoreflect.Message
	field protoreflect.FieldDescriptor
	path  string
	value json.RawMessage
}

// termsReader notes what the wire cannot show: the fields that were given as zero, and the minor
// units that a read has beside each amount.
type termsReader struct {
	terms        protoreflect.Message
	given, units []givenField
}

// newTermsReader returns nil for a kind of operation that has no such terms.
func newTermsReader(kind protoreflect.Message) *termsReader {
	if kind.Descriptor().Fields().ByName("merge") == nil {
		return nil
	}
	return &termsReader{terms: kind}
}

func merges(m protoreflect.Message) bool {
	fd := m.Descriptor().Fields().ByName("merge")
	return fd != nil && m.Get(fd).Bool()
}

// note records a field that the reader sets.
func (t *termsReader) note(f givenField) {
	if t != nil && string(f.value) != "null" {
		t.given = append(t.given, f)
	}
}

// accepts reports whether a property that is no field of a request belongs to what a read returns.
func (t *termsReader) accepts(name string, value json.RawMessage, path string, in protoreflect.Message) bool {
	base, isUnits := strings.CutSuffix(name, "_units")
	fd := in.Descriptor().Fields().ByName(protoreflect.Name(base))
	if fd != nil && isUnits && opinfo.OfField(fd).Class() == opinfo.Money {
		t.units = append(t.units, givenField{in, fd, path, value})
		return true
	}
	account, _ := unquote(value)
	return fd != nil && name == "account" && account == in.Get(fd).String()
}

// capUses has the messages in which an account lists a cap together with its use.
var capUses = map[protoreflect.Name]protoreflect.MessageDescriptor{
	"VelocityCap": (&ballastv1.CapUse{}).ProtoReflect().Descriptor(),
	"CalendarCap": (&ballastv1.CalendarCapUse{}).ProtoReflect().Descriptor(),
}

// withoutUse returns the field cap and its path, if an element of a list is a cap as an account
// lists it. It returns any other element as it is.
func withoutUse(list protoreflect.FieldDescriptor, element json.RawMessage, path string) (json.RawMessage, string, error) {
	use := capUses[list.Message().Name()]
	if use == nil {
		return element, path, nil
	}
	given, err := properties(element, path)
	at := slices.IndexFunc(given, func(p rawProperty) bool { return p.name == "cap" })
	if err != nil || at < 0 {
		return element, path, err
	}
	for _, p := range given {
		if use.Fields().ByName(protoreflect.Name(strings.TrimSuffix(p.name, "_units"))) == nil {
			return nil, "", invalid(join(path, p.name), "there is no such field beside cap: write the cap's terms inside cap")
		}
	}
	return given[at].value, join(path, "cap"), nil
}

// finish must be called once the amounts are set. It checks the minor units, and lets a merge
// remove the terms that were given as zero.
func (t *termsReader) finish() error {
	if t == nil {
		return nil
	}
	for _, f := range t.units {
		if text, _ := unquote(f.value); text != strconv.FormatInt(f.in.Get(f.field).Int(), 10) {
			return invalid(f.path, "found %.40s, which differs from %s: leave it out, and send only the decimal in %[2]s", f.value, f.field.Name())
		}
	}
	if !merges(t.terms) {
		return nil
	}
	for _, f := range t.given {
		switch name := f.field.Name(); {
		case f.in.Has(f.field):
		case opinfo.OfField(f.field).Has(opinfo.Removable):
			t.terms.Mutable(t.terms.Descriptor().Fields().ByName("remove")).List().Append(protoreflect.ValueOfString(string(name)))
		case name == "threshold", name == "target" && opinfo.Keeps(t.terms.Interface().(opinfo.Terms), "amount"):
			return invalid(f.path, "found %.40s: expected more than 0", f.value)
		case name == "alert_percent":
			if c := f.in.Interface().(*ballastv1.CalendarCap); len(c.GetAlerts()) == 0 {
				c.Alerts = []uint32{0}
			}
		}
	}
	return nil
}

// hasTarget reports whether the request is a policy with a target. A read shows its amount as 0.
func (t *termsReader) hasTarget() bool {
	return t != nil && slices.ContainsFunc(t.given, func(f givenField) bool { return f.field.Name() == "target" })
}
