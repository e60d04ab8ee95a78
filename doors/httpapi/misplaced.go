package httpapi

import (
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// headers are the headers that have what callers of other APIs write into the body.
var headers = map[string]string{
	"id": keyHeader, "operation": keyHeader, "operation_id": keyHeader, "idempotency_key": keyHeader, "attempt": attemptHeader,
}

// otherRoutes have what is a flag of credit and debit on the command line.
var otherRoutes = map[string]string{"partial": "/v1/partial-debits", "bound": "/v1/bounded-changes"}

// misplaced says where a field of a change belongs that is unknown where it stands. It is empty if
// the field belongs nowhere.
func misplaced(name string, named []protoreflect.FieldDescriptor) string {
	if slices.ContainsFunc(named, func(fd protoreflect.FieldDescriptor) bool { return string(fd.Name()) == name }) {
		return "leave it out: it is already in the path of the request"
	}
	if header := headers[name]; header != "" {
		return "send it as the header " + header
	}
	if elsewhere := otherRoutes[name]; elsewhere != "" {
		return "this request has no such field: use POST " + elsewhere
	}
	return ""
}

// beside explains an operation of a group that is not one kind with its fields inside.
func beside(path string, given []rawProperty) error {
	kinds := slices.DeleteFunc(slices.Clone(given), func(m rawProperty) bool { return !slices.Contains(groupKinds(), m.name) })
	switch {
	case len(kinds) == 0:
		return invalid(path, "expected one of %s with its fields, such as {\"credit\": {\"account\": \"alice\", \"amount\": \"5.00\"}}",
			strings.Join(groupKinds(), ", "))
	case len(kinds) > 1:
		return invalid(path, "found %s and %s: write one operation in each element of the list", kinds[0].name, kinds[1].name)
	}
	i := slices.IndexFunc(given, func(m rawProperty) bool { return m.name != kinds[0].name })
	return outside(given[i], path, kinds[0].name, fmt.Sprintf("move it into %q: %%s", kinds[0].name))
}

// outside explains a property that stands outside the operation of this kind. advice is a format
// that shows the operation with the property inside.
func outside(m rawProperty, path, kind, advice string) error {
	fields := append(fieldsOf(kindNamed(kind).Message()), details...)
	if fd := fieldNamed(m.name, []target{{fields: fields}}); fd != nil {
		if fd.IsMap() { // no error repeats a label's value
			m.value = []byte("{...}")
		}
		inside := fmt.Sprintf("{%q: {..., %q: %.40s}}", kind, m.name, m.value)
		return invalid(join(path, m.name), advice, inside)
	}
	if where := misplaced(m.name, nil); where != "" {
		return invalid(join(path, m.name), "%s", where)
	}
	return invalid(join(path, m.name), "there is no such field")
}
