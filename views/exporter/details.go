package exporter

import (
	"bytes"
	"encoding/json"
	"fmt"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/reflect/protoreflect"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// inColumns has the fields of an entry that the columns of exports and of the sink's tables show.
var inColumns = map[protoreflect.Name]bool{
	"sequence": true, "log_time": true, "due_time": true, "event_time": true, "kind": true, "operation_id": true, "ledger": true,
	"scale": true, "debit_account": true, "credit_account": true, "amount": true, "debit_posted": true, "credit_posted": true,
	"code": true, "code_name": true, "inherited_code": true, "inherited_code_name": true, "reference": true, "hold": true, "asked": true,
	"reversed_sequence": true, "caller": true, "group_place": true, "other_debt": true, "uncharged": true,
}

// Details returns all fields of an entry that have no column of their own, so that a new field is
// never lost. They form a JSON object with the wire's names; empty if there are none.
func Details(e *ballastv1.Entry) (string, error) {
	rest, isEmpty := new(ballastv1.Entry), true
	e.ProtoReflect().Range(func(fd protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		if !inColumns[fd.Name()] {
			rest.ProtoReflect().Set(fd, v)
			isEmpty = false
		}
		return true
	})
	if isEmpty {
		return "", nil
	}
	b, err := protojson.MarshalOptions{UseProtoNames: true}.Marshal(rest)
	var out bytes.Buffer
	if err == nil {
		err = json.Compact(&out, b) // protojson varies its spaces on purpose
	}
	if err != nil {
		return "", fmt.Errorf("details of entry %d: %w", e.GetSequence(), err)
	}
	return out.String(), nil
}
