package opinfo

import (
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
)

// The tables name only fields that exist, and give each a class and a default that fit its type.
func TestTablesFitTheWire(t *testing.T) {
	types := map[Field]protoreflect.Kind{
		Money: protoreflect.Int64Kind, Duration: protoreflect.Int64Kind, Instant: protoreflect.Int64Kind, Entry: protoreflect.Uint64Kind,
	}
	check := func(name protoreflect.Name, row Message) {
		message, err := protoregistry.GlobalTypes.FindMessageByName(protoreflect.FullName("ballast.v1").Append(name))
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		all := message.Descriptor().Fields()
		for field, f := range row.fields {
			want, numeric := types[f.Class()]
			if !numeric {
				want = protoreflect.StringKind
			}
			if fd := all.ByName(field); fd == nil || f.Class() != Plain && fd.Kind() != want {
				t.Errorf("%s has no field %s of type %s", name, field, want)
			}
		}
		for field, value := range row.defaults {
			message.New().Set(all.ByName(field), protoreflect.ValueOf(value)) // it panics if they do not fit
		}
	}
	for _, rows := range []table{kinds, requests} {
		for name, row := range rows {
			check(name, row)
		}
	}
	for name, all := range answers {
		check(name, Message{fields: all})
	}
}
