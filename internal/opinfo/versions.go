package opinfo

import (
	"google.golang.org/protobuf/reflect/protoreflect"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// since has the cluster version that a field of a request needs. A kind of operation is a field of
// Operation. An older leader would ignore such a field and report success, so the client library
// does not send it there. A test in server/money compares this table with the state machine's.
//
// The table has only what is newer than feature.OldestServed, by the names of the message and the
// field. It leaves out fields that only pass a guard which an older leader lacks.
var since = map[protoreflect.Name]map[protoreflect.Name]uint32{
	"Operation":      {"write_off": 14},
	"SetTopUpPolicy": {"retry_card": 14, "collect_debt": 14},
	"Credit":         {"already_booked": 14},
	"CalendarCap":    {"already_used": 14},
	"VelocityCap":    {"already_used": 14},
}

// Need is the cluster version that a request needs, and the path of the field that needs it. The
// zero value means that every leader either understands the request or refuses it.
type Need struct {
	Version uint32
	Field   string
}

// raise takes over a higher need. Its field is in the message that parent holds.
func (n *Need) raise(parent protoreflect.FieldDescriptor, inner Need) {
	if inner.Version > n.Version {
		*n = Need{inner.Version, string(parent.Name()) + "." + inner.Field}
	}
}

// NeedOfOperation returns what an operation needs, with its kind.
func NeedOfOperation(op *ballastv1.Operation) Need {
	need := NeedOf(op.ProtoReflect())
	m, row := kindOf(op)
	if row.field == nil {
		return need
	}
	if row.since > need.Version {
		need = Need{row.since, string(row.field.Name())}
	}
	need.raise(row.field, NeedOf(m))
	return need
}

// NeedOf returns what the fields of a request need, apart from the kind of an operation.
func NeedOf(m protoreflect.Message) (need Need) {
	for _, f := range compile(m.Descriptor()).versioned {
		fd := f.descriptor
		if !m.Has(fd) {
			continue
		}
		if f.since > need.Version {
			need = Need{f.since, string(fd.Name())}
		}
		switch {
		case fd.Message() == nil, fd.IsMap():
		case fd.IsList():
			list := m.Get(fd).List()
			for i := range list.Len() {
				need.raise(fd, NeedOf(list.Get(i).Message()))
			}
		default:
			need.raise(fd, NeedOf(m.Get(fd).Message()))
		}
	}
	return need
}

// versionedField is a field that needs a cluster version, or holds a message with such fields.
type versionedField struct {
	descriptor protoreflect.FieldDescriptor
	since      uint32
}

func (c *compiled) addVersions(d protoreflect.MessageDescriptor) {
	for i := range d.Fields().Len() {
		fd := d.Fields().Get(i)
		version := since[d.Name()][fd.Name()]
		holdsMessage := fd.Message() != nil && !fd.IsMap()
		if (version != 0 || holdsMessage) && fd.ContainingOneof() != kindOneof {
			c.versioned = append(c.versioned, versionedField{fd, version})
		}
	}
	for i := range Kinds().Len() {
		if fd := Kinds().Get(i); fd.Message() == d {
			c.field, c.since = fd, since[operation.Name()][fd.Name()]
		}
	}
}
