package activity

import (
	"cmp"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Inherited is the code that a capture or a refund has from its hold or charge, in JSON.
type Inherited struct {
	InheritedCode     uint32 `json:"inherited_code,omitempty"`
	InheritedCodeName string `json:"inherited_code_name,omitempty"`
}

// InheritedBy returns the zero value if the entry inherits no code.
func InheritedBy(e *ballastv1.Entry) Inherited {
	return Inherited{e.GetInheritedCode(), e.GetInheritedCodeName()}
}

// EffectiveCode returns the code under which reports count an entry, and its name if it has one.
func EffectiveCode(e *ballastv1.Entry) (code uint32, name string) {
	return cmp.Or(e.GetCode(), e.GetInheritedCode()), cmp.Or(e.GetCodeName(), e.GetInheritedCodeName())
}
