package config

import "strings"

// RevisionKey is the key with which a deployment tool says that it has changed the configuration.
const RevisionKey = "config_revision"

// setRevision accepts any text, because only Drift reads it.
func setRevision(*Config, string) error { return nil }

// Difference is a value that has changed.
type Difference struct {
	// Value is the present value.
	Value
	// Was is the earlier value; empty if the key is new.
	Was string
}

// Drift lists the values that differ from those of an earlier run, in the order of Keys. It omits
// keys that only the earlier run knew, because this version does not use them. It also omits new
// keys with their default, and a list of peers that has replaced another, which is a step of every
// change of members. Further withdrawn certificates are omitted too: they need no restart. After a
// change of RevisionKey, nothing is listed. If the file is planned, only flags and variables are.
func Drift(values []Value, earlier map[string]string, planned bool) []Difference {
	if revision := ByKey(values)[RevisionKey]; revision != "" && revision != earlier[RevisionKey] {
		return nil
	}
	var list []Difference
	for _, v := range values {
		if planned && (v.Origin == "default" || strings.HasPrefix(v.Origin, "file ")) {
			continue
		}
		was, known := earlier[v.Key]
		if !known && v.Origin == "default" { // the earlier program did not have this key
			continue
		}
		if v.Key == "peers" && was != "" && v.Text != "" {
			continue
		}
		if v.Key == WithdrawnKey && staysWithdrawn(was, v.Text) {
			continue
		}
		if was != v.Text {
			list = append(list, Difference{Value: v, Was: was})
		}
	}
	return list
}

// ByKey converts values to the form that Drift takes.
func ByKey(values []Value) map[string]string {
	m := make(map[string]string, len(values))
	for _, v := range values {
		m[v.Key] = v.Text
	}
	return m
}
