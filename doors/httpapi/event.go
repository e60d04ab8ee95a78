package httpapi

import (
	"strconv"
	"sync"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// WebhookEvent returns the body of the webhook for an entry. It has the entry as the feed sends it.
// A sink for a broker calls it for every entry, so it converts only the few fields that are set.
func WebhookEvent(e *ballastv1.Entry) []byte {
	b := append(make([]byte, 0, 1024), `{"type":`...)
	b = appendText(b, enumText(e.GetKind().Descriptor(), e.GetKind().Number()))
	b = time.Unix(0, e.GetLogTime()).UTC().AppendFormat(append(b, `,"timestamp":"`...), time.RFC3339Nano)
	b = append(b, `","data":{"`+entryAccount+`":`...)
	b = append(appendText(b, activity.AccountOf(e)), ',')
	m := e.ProtoReflect()
	for _, f := range entryFields(e.GetScale()) {
		switch {
		case !m.Has(f.descriptor):
			b = append(b, f.unset...)
		case f.isText:
			b = append(appendText(append(b, f.key...), m.Get(f.descriptor).String()), ',')
		case f.isAmount:
			units := m.Get(f.descriptor).Int()
			b = append(appendText(append(b, f.key...), amount.Format(units, e.GetScale())), ',')
			b = append(strconv.AppendInt(append(b, f.unitsKey...), units, 10), `",`...)
		default:
			b = appendField(b, m, f.descriptor, &e.Scale)
		}
	}
	return append(b[:len(b)-1], "}}"...) // in place of the last comma
}

// appendField appends a field and a comma, or nothing if the field is omitted.
func appendField(b []byte, m protoreflect.Message, fd protoreflect.FieldDescriptor, scale *uint32) []byte {
	for _, p := range new(writer).addField(make(object, 0, 1), m, fd, scale) {
		b = append(new(encoder).appendProperty(b, p), ',')
	}
	return b
}

// entryField is a field of an entry, with what appendField appends if it is not set.
type entryField struct {
	descriptor protoreflect.FieldDescriptor
	unset      []byte
	// Texts and amounts in the ledger's scale are most of an entry, so they are written directly.
	isText, isAmount bool
	key, unitsKey    string
}

// entryFieldsByScale remembers the results of entryFields.
var entryFieldsByScale sync.Map

func entryFields(scale uint32) []entryField {
	known, found := entryFieldsByScale.Load(scale)
	if !found {
		empty := new(ballastv1.Entry).ProtoReflect()
		fields := make([]entryField, empty.Descriptor().Fields().Len())
		for i := range fields {
			fd := empty.Descriptor().Fields().Get(i)
			info := opinfo.OfField(fd)
			fields[i] = entryField{
				descriptor: fd, unset: appendField(nil, empty, fd, new(scale)),
				isText:   !fd.IsList() && fd.Kind() == protoreflect.StringKind,
				isAmount: !fd.IsList() && info.Class() == opinfo.Money && !info.Has(opinfo.InCurrency),
				key:      `"` + string(fd.Name()) + `":`, unitsKey: `"` + string(fd.Name()) + `_units":"`,
			}
		}
		known, _ = entryFieldsByScale.LoadOrStore(scale, fields)
	}
	return known.([]entryField)
}
