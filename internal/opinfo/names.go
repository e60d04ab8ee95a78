package opinfo

import (
	"iter"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ballastdb/ballast/internal/opid"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Name is a ledger, an account, a hold, an entry or a top-up that a request names.
type Name struct {
	Field
	// ID is empty for an entry, which has a Sequence.
	ID       string
	Sequence uint64
}

// NameOf returns what one value of a field names.
func NameOf(f Field, v protoreflect.Value) Name {
	if f.Class() == Entry {
		return Name{Field: f, Sequence: v.Uint()}
	}
	return Name{Field: f, ID: v.String()}
}

// Key returns the name without its flags. Two names of the same thing have equal keys.
func (n Name) Key() Name {
	n.Field = n.Class()
	return n
}

// NamesIn yields what the single fields of a message name, in the order of the fields. It includes
// fields that are empty, unless another field may take their place. It does not look into lists or
// nested messages.
func NamesIn(m protoreflect.Message) iter.Seq[Name] {
	return func(yield func(Name) bool) {
		if m == nil {
			return
		}
		for _, f := range compile(m.Descriptor()).byIndex {
			if !f.IsName() || f.descriptor.IsList() || f.Has(Either) && !m.Has(f.descriptor) {
				continue
			}
			if !yield(NameOf(f.Field, m.Get(f.descriptor))) {
				return
			}
		}
	}
}

// Names is NamesIn for the kind of an operation.
func Names(op *ballastv1.Operation) iter.Seq[Name] {
	m, _ := kindOf(op)
	return NamesIn(m)
}

// Subject returns what an operation is about. For a transfer, that is the debited account.
func Subject(op *ballastv1.Operation) Name {
	for name := range Names(op) {
		return name
	}
	return Name{}
}

// Creates returns what an operation creates if it takes effect.
func Creates(op *ballastv1.Operation) (Name, bool) {
	m, row := kindOf(op)
	if row.IDNames != Unclassified {
		return Name{Field: row.IDNames, ID: op.GetId()}, true
	}
	for name := range NamesIn(m) {
		if name.Has(Created) {
			return name.Key(), true
		}
	}
	return Name{}, false
}

// IDOf returns the id of the account, hold or top-up that an operation is about or creates. It is
// empty if there is none of that class. The account is the one whose version `if_version` checks.
func IDOf(op *ballastv1.Operation, class Field) string {
	if subject := Subject(op); subject.Class() == class {
		return subject.ID
	}
	if created, _ := Creates(op); created.Class() == class {
		return created.ID
	}
	if class == Hold {
		return op.GetCharge().GetHold()
	}
	return ""
}

// AccountOn returns the account that an operation names on a side, Debited or Credited, or "".
func AccountOn(op *ballastv1.Operation, side Field) string {
	otherSide := (Debited | Credited) &^ side
	for name := range Names(op) {
		if name.Class() == Account && !name.Has(otherSide) {
			return name.ID
		}
	}
	return ""
}

// DeriveID gives the charge of a hold its id, in place of any other. It reports whether the
// operation is such a charge.
func DeriveID(op *ballastv1.Operation) bool {
	charge := op.GetCharge()
	if charge.GetHold() == "" {
		return false
	}
	op.Id = opid.OfHoldsCharge(charge.GetHold(), charge.GetAmount())
	return true
}
