// Package protofields walks through the fields that a message's descriptor lists. A test of a
// hand-written encoder that uses it covers a new field as soon as the field exists.
package protofields

import (
	"iter"
	"reflect"
	"slices"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// Each yields a copy of a message for each of its fields, and for each field of the messages in it.
// In the copy, that field is set. The field's path, such as "debit.amount", comes with the copy. In
// a list of messages, the field is set in the first element.
func Each[M proto.Message](m M) iter.Seq2[string, M] {
	return func(yield func(string, M) bool) {
		for _, path := range paths(m.ProtoReflect().Descriptor(), nil) {
			with := proto.CloneOf(m)
			if !yield(set(with.ProtoReflect(), path), with) {
				return
			}
		}
	}
}

// paths lists the fields below a message. It does not follow a field that contains itself.
func paths(d protoreflect.MessageDescriptor, above []protoreflect.FieldDescriptor) (all [][]protoreflect.FieldDescriptor) {
	for i := range d.Fields().Len() {
		field := d.Fields().Get(i)
		path := append(slices.Clone(above), field)
		all = append(all, path)
		if field.Message() != nil && !field.IsMap() && !slices.Contains(above, field) {
			all = append(all, paths(field.Message(), path)...)
		}
	}
	return all
}

// set gives the last field of a path a value, and returns the path's name.
func set(m protoreflect.Message, path []protoreflect.FieldDescriptor) string {
	field := path[0]
	var inner protoreflect.Message
	switch {
	case field.IsMap():
		entries := m.Mutable(field).Map()
		entries.Set(sample(field.MapKey().Default()).MapKey(), sample(entries.NewValue()))
	case field.IsList():
		list := m.Mutable(field).List()
		if list.Len() == 0 {
			list.Append(sample(list.NewElement()))
		}
		if field.Message() != nil {
			inner = list.Get(0).Message()
		}
	case field.Message() != nil:
		inner = m.Mutable(field).Message()
	default:
		m.Set(field, sample(field.Default()))
	}
	if len(path) == 1 {
		return string(field.Name())
	}
	return string(field.Name()) + "." + set(inner, path[1:])
}

// sample returns a value of the same type as zero that is not the default. A message stays empty.
func sample(zero protoreflect.Value) protoreflect.Value {
	for _, s := range []any{true, "x", []byte("x"), int32(7), int64(7), uint32(7), uint64(7), 7.0, protoreflect.EnumNumber(1)} {
		if reflect.TypeOf(s) == reflect.TypeOf(zero.Interface()) {
			return protoreflect.ValueOf(s)
		}
	}
	_ = zero.Message() // it panics for a type that has no sample
	return zero
}
