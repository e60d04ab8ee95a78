package opinfo

import (
	"sync"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// compiled is what the tables say about one message, by the index of each field. The doors ask
// some twenty times for each operation, and looking up names would take most of their time.
type compiled struct {
	Message
	isRequest bool
	byIndex   []compiledField
	versioned []versionedField
}

type compiledField struct {
	Field
	descriptor protoreflect.FieldDescriptor
	// preset is the default. It is invalid if there is none.
	preset protoreflect.Value
}

var allCompiled sync.Map // of *compiled, by protoreflect.MessageDescriptor

func compile(d protoreflect.MessageDescriptor) *compiled {
	if known, found := allCompiled.Load(d); found {
		return known.(*compiled)
	}
	c := &compiled{}
	c.Message, c.isRequest = rowOf(d)
	listed := c.fields
	if !c.isRequest {
		listed = answers[d.Name()]
	}
	for i := range d.Fields().Len() {
		fd := d.Fields().Get(i)
		f, found := listed[fd.Name()]
		if !found {
			f = unlisted(fd.Kind(), c.isRequest)
		}
		c.byIndex = append(c.byIndex, compiledField{f, fd, protoreflect.ValueOf(c.defaults[fd.Name()])})
	}
	c.addVersions(d)
	allCompiled.Store(d, c)
	return c
}

// compileField does not take extensions. The wire has none.
func compileField(fd protoreflect.FieldDescriptor) *compiledField {
	return &compile(fd.ContainingMessage()).byIndex[fd.Index()]
}

// rowOf returns the row of a message that callers send.
func rowOf(d protoreflect.MessageDescriptor) (Message, bool) {
	if d.ParentFile().Package() != operation.ParentFile().Package() {
		return Message{}, false
	}
	if m, found := kinds[d.Name()]; found {
		return m, true
	}
	m, found := requests[d.Name()]
	return m, found
}

// unlisted returns the class of a field that no table has: see OfField.
func unlisted(kind protoreflect.Kind, inRequest bool) Field {
	switch kind {
	case protoreflect.Int64Kind:
		return Unclassified
	case protoreflect.StringKind, protoreflect.BytesKind, protoreflect.Uint64Kind:
		if inRequest {
			return Unclassified
		}
	}
	return Plain
}
