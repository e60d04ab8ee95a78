package protofields

import (
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// Filled returns a copy of a message in which every field is set.
func Filled[M proto.Message](m M) M {
	m = proto.CloneOf(m)
	for _, path := range paths(m.ProtoReflect().Descriptor(), nil) {
		set(m.ProtoReflect(), path)
	}
	return m
}

// CheckConverter fails a test if convert leaves a field of the message unset, or if an exported
// field of the source has no effect on the message. So every field of the source needs a value.
//
// An exception is the end of a field's path on either side, such as "free.used" or "Free.Opening".
// If an exception ends in ".*", the field is checked as a whole, but not the fields in it.
func CheckConverter[S any, M proto.Message](t *testing.T, source S, convert func(S) M, except ...string) {
	t.Helper()
	whole := convert(source)
	for _, path := range exceptions(except).unset(whole.ProtoReflect(), "") {
		t.Errorf("%T: %s is left empty", whole, path[1:])
	}
	exceptions(except).eachLeaf(reflect.ValueOf(&source).Elem(), "", func(path string, field reflect.Value) {
		saved := reflect.ValueOf(field.Interface())
		field.SetZero()
		if proto.Equal(convert(source), whole) {
			t.Errorf("%T: %s does not reach %T, or has no value in this test", source, path[1:], whole)
		}
		field.Set(saved)
	})
}

// exceptions are ends of paths. Each name in a path follows a dot, even the first.
type exceptions []string

func (e exceptions) has(path string) bool {
	return slices.ContainsFunc(e, func(end string) bool { return strings.HasSuffix(path, "."+end) })
}

// unset lists the fields below a message that are not set. Of a list, it visits the first element.
func (e exceptions) unset(m protoreflect.Message, above string) (all []string) {
	fields := m.Descriptor().Fields()
	for i := range fields.Len() {
		field := fields.Get(i)
		switch path := above + "." + string(field.Name()); {
		case e.has(path):
		case !m.Has(field):
			all = append(all, path)
		case field.Message() == nil || field.IsMap() || e.has(path+".*"):
		case field.IsList():
			all = append(all, e.unset(m.Get(field).List().Get(0).Message(), path)...)
		default:
			all = append(all, e.unset(m.Get(field).Message(), path)...)
		}
	}
	return all
}

// eachLeaf visits the values below v that have no fields. Of a slice, it visits the first element.
func (e exceptions) eachLeaf(v reflect.Value, path string, visit func(path string, field reflect.Value)) {
	switch {
	case e.has(path):
	case e.has(path+".*") || v.Type() == reflect.TypeFor[time.Time]():
		visit(path, v)
	case v.Kind() == reflect.Struct:
		for i := range v.NumField() {
			if field := v.Type().Field(i); field.IsExported() {
				e.eachLeaf(v.Field(i), path+"."+field.Name, visit)
			}
		}
	case v.Kind() == reflect.Array:
		for i := range v.Len() {
			e.eachLeaf(v.Index(i), path+"."+strconv.Itoa(i), visit)
		}
	case v.Kind() == reflect.Pointer && !v.IsNil():
		e.eachLeaf(v.Elem(), path, visit)
	case v.Kind() == reflect.Slice && v.Len() > 0 && v.Index(0).Kind() == reflect.Struct:
		e.eachLeaf(v.Index(0), path, visit)
	default:
		visit(path, v)
	}
}
