package exporter

import (
	"bytes"
	"encoding/json"
	"fmt"
	"reflect"
	"strings"

	"google.golang.org/protobuf/encoding/protojson"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// inColumns has the fields of an entry that the columns of exports and of the sink's tables show.
var inColumns = map[string]bool{
	"sequence": true, "log_time": true, "due_time": true, "event_time": true, "kind": true, "operation_id": true, "ledger": true,
	"scale": true, "debit_account": true, "credit_account": true, "amount": true, "debit_posted": true, "credit_posted": true,
	"code": true, "code_name": true, "inherited_code": true, "inherited_code_name": true, "reference": true, "hold": true, "asked": true,
	"reversed_sequence": true, "caller": true, "group_place": true, "other_debt": true, "uncharged": true,
}

// detailFields are the positions of the other fields in the struct Entry. Most entries have none of
// them set, and protobuf's own reflection takes several times as long to find that out.
var detailFields = func() (positions []int) {
	for field := range reflect.TypeFor[ballastv1.Entry]().Fields() {
		if name, _, _ := strings.Cut(field.Tag.Get("json"), ","); field.IsExported() && !inColumns[name] {
			positions = append(positions, field.Index[0])
		}
	}
	return positions
}()

// Details returns all fields of an entry that have no column of their own, so that a new field is
// never lost. They form a JSON object with the wire's names; empty if there are none.
func Details(e *ballastv1.Entry) (string, error) {
	rest := onlyDetails(e)
	if rest == nil {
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

// onlyDetails returns an entry that shares the detailFields of e, or nil if none of them is set.
func onlyDetails(e *ballastv1.Entry) (rest *ballastv1.Entry) {
	fields := reflect.ValueOf(e).Elem()
	for _, i := range detailFields {
		field := fields.Field(i)
		if field.IsZero() || field.Kind() == reflect.Slice && field.Len() == 0 {
			continue
		}
		if rest == nil {
			rest = new(ballastv1.Entry)
		}
		reflect.ValueOf(rest).Elem().Field(i).Set(field)
	}
	return rest
}
