package httpapi

import (
	"encoding/json"
	"maps"
	"slices"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ballastdb/ballast/internal/limits"
)

// Every map of the wire has labels. No error repeats a value, because callers log errors, and a
// value must be erasable.

var labelsSchema = object{{"type", "object"}, {"additionalProperties", text}}

// readLabels reads a JSON object of labels. In other APIs, null or "" removes a key. Here it is an
// error, because a program may send it for a value that it failed to compute.
func readLabels(into protoreflect.Map, value json.RawMessage, path string) error {
	if value[0] != '{' {
		return invalid(path, `expected an object such as {"plan": "pro"}`)
	}
	given, err := properties(value, path)
	if err != nil {
		return err
	}
	for _, label := range given {
		if err := limits.CheckLabelKey(label.name); err != nil {
			return invalid(path, "%v", err)
		}
		switch text, _ := unquote(label.value); {
		case string(label.value) == "null", string(label.value) == `""`:
			return invalid(join(path, label.name), "it has no value: send a text. "+
				`To remove a label, send its key in the list "remove" when you set labels`)
		case text == "":
			return invalid(join(path, label.name), `expected a text, such as "pro" or "42"`)
		default:
			into.Set(protoreflect.ValueOfString(label.name).MapKey(), protoreflect.ValueOfString(text))
		}
	}
	return nil
}

// writeLabels returns labels in the order of their keys.
func writeLabels(labels protoreflect.Map) (o object) {
	values := map[string]string{}
	for key, value := range labels.Range {
		values[key.String()] = value.String()
	}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		o = append(o, property{key, values[key]})
	}
	return o
}
