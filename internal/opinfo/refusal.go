package opinfo

import (
	"cmp"
	"strings"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Refusal describes a result code. The rows are in refusals.go.
//
// Its texts are patterns, which views/refusal fills in. {asked} is a value of the result or a field
// of the operation. [spend_grants] is a field or a call, which each door spells in its own way.
type Refusal struct {
	Fault Fault
	// OfID means that the id or the form was refused, and the books were not looked at. The answer
	// then says nothing about earlier calls with that id.
	OfID bool
	// Available says what the result's `available` is. It is empty if no amounts were compared.
	Available string
	// Room means that `available` is the distance to a ceiling or a bound, and no balance.
	Room bool
	// Cause says what happened, and Remedy what to do differently.
	Cause, Remedy string
	// Once says what must hold before another attempt can succeed. It is empty if none can.
	Once string
	// StaffName and StaffCause are the console's words, if support staff need other ones.
	StaffName, StaffCause string

	// variants are for operations for which the code means something else. The first match counts.
	variants []variant
}

// variant replaces the advice of a Refusal, and its cause if it has one.
type variant struct {
	when                condition
	cause, remedy, once string
}

// Fault is a family of refusals. It decides the status over HTTP.
type Fault uint8

// Families of refusals.
const (
	// BreaksRule means that the books do not allow the operation.
	BreaksRule Fault = iota
	// Malformed means that no books would allow it.
	Malformed
	// Missing means that something it names does not exist.
	Missing
	// Exists means that what it would create is there already.
	Exists
	// Clashes means that another call came first.
	Clashes
)

// Transient reports whether another attempt of the same operation can succeed.
func (r Refusal) Transient() bool { return r.Once != "" }

// ComparesAmounts reports whether the result has `asked` and `available`.
func (r Refusal) ComparesAmounts() bool { return r.Available != "" }

// OfCode describes a result code. A code of a later version has only its name as its cause.
func OfCode(code ballastv1.ResultCode) Refusal {
	row, found := refusals[code]
	if !found {
		row.Cause = CodeInWords(code)
	}
	return row
}

// OfRefusal is like OfCode, with the words that fit this operation and its result.
func OfRefusal(op *ballastv1.Operation, r *ballastv1.Result) Refusal {
	row := OfCode(r.GetCode())
	for _, v := range row.variants {
		if v.when(op, r) {
			row.Cause = cmp.Or(v.cause, row.Cause)
			row.Remedy, row.Once = v.remedy, v.once
			break
		}
	}
	return row
}

// Applied reports whether a result says that its operation took effect.
func Applied(r *ballastv1.Result) bool {
	return r.GetCode() == ballastv1.ResultCode_RESULT_CODE_APPLIED
}

// RefusedWithGroup reports whether an operation was refused only because another one of its group
// was.
func RefusedWithGroup(r *ballastv1.Result) bool {
	return r.GetCode() == ballastv1.ResultCode_RESULT_CODE_GROUP_REFUSED
}

// CodeName returns the name of a result code in outputs, such as "insufficient_funds".
func CodeName(code ballastv1.ResultCode) string {
	return strings.ToLower(strings.TrimPrefix(code.String(), "RESULT_CODE_"))
}

// CodeInWords returns that name for people, such as "insufficient funds".
func CodeInWords(code ballastv1.ResultCode) string {
	return strings.ReplaceAll(CodeName(code), "_", " ")
}

// RefusalPage returns the place in the manual that explains a refusal. name is its CodeName.
func RefusalPage(name string) string { return "docs/reference/results.md#" + name }

type condition func(*ballastv1.Operation, *ballastv1.Result) bool

// isKind holds for operations whose kind is the message M.
func isKind[M any](op *ballastv1.Operation, _ *ballastv1.Result) bool {
	m, _ := kindOf(op)
	if m == nil {
		return false
	}
	_, is := any(m.Interface()).(*M)
	return is
}

// sets holds for operations that set a field of their kind.
func sets(field string) condition {
	return func(op *ballastv1.Operation, _ *ballastv1.Result) bool {
		m, fd := FieldOf(op, field)
		return fd != nil && m.Has(fd)
	}
}

func namesMost(_ *ballastv1.Operation, r *ballastv1.Result) bool { return r.GetAvailable() != 0 }

func namesNoAccount(_ *ballastv1.Operation, r *ballastv1.Result) bool { return r.GetAccount() == "" }

func isAboveCap(_ *ballastv1.Operation, r *ballastv1.Result) bool {
	return r.GetCap() != nil && r.GetCap().GetRoomAt() == 0
}
