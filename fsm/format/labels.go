package format

import (
	"bytes"
	"iter"
	"maps"
	"slices"

	"github.com/ballastdb/ballast/internal/limits"
)

// MaxLabels is how many labels an account may have.
const MaxLabels = limits.Labels

// maxLabelBytes is the longest encoding of Labels.
const maxLabelBytes = MaxLabels * (2 + limits.LabelKey + limits.LabelValue)

// Labels is a set of labels in the form in which proposals and records have it. The labels are
// sorted by key, and each is: length of the key 1 | length of the value 1 | key | value. A set of
// keys has the same form, with empty values.
//
// A value can be erased, so neither an entry nor a payload may have one: see Keys.
type Labels []byte

// NewLabels encodes labels that have passed limits.CheckLabels.
func NewLabels(labels map[string]string) (l Labels) {
	for _, key := range slices.Sorted(maps.Keys(labels)) {
		l = l.with([]byte(key), []byte(labels[key]))
	}
	return l
}

// NewLabelKeys encodes keys that have passed limits.CheckLabelKey.
func NewLabelKeys(keys []string) (l Labels) {
	for _, key := range slices.Compact(slices.Sorted(slices.Values(keys))) {
		l = l.with([]byte(key), nil)
	}
	return l
}

// with appends a label whose key sorts after all others.
func (l Labels) with(key, value []byte) Labels {
	return append(append(append(l, byte(len(key)), byte(len(value))), key...), value...)
}

// cut returns the first label and the others. ok is false if no whole label is left.
func (l Labels) cut() (key, value []byte, rest Labels, ok bool) {
	if len(l) < 2 || len(l) < 2+int(l[0])+int(l[1]) {
		return nil, nil, l, false
	}
	middle := 2 + int(l[0])
	end := middle + int(l[1])
	return l[2:middle], l[middle:end], l[end:], true
}

// All yields the keys and their values.
func (l Labels) All() iter.Seq2[[]byte, []byte] {
	return func(yield func(key, value []byte) bool) {
		for key, value, rest, ok := l.cut(); ok && yield(key, value); {
			key, value, rest, ok = rest.cut()
		}
	}
}

// Get returns the value of a key, or false if the key is missing.
func (l Labels) Get(key []byte) ([]byte, bool) {
	for k, value := range l.All() {
		if bytes.Equal(k, key) {
			return value, true
		}
	}
	return nil, false
}

// Len returns the number of labels.
func (l Labels) Len() (n int) {
	for range l.All() {
		n++
	}
	return n
}

// Includes reports whether l has each of the other labels, with the same value.
func (l Labels) Includes(other Labels) bool {
	for key, want := range other.All() {
		if value, _ := l.Get(key); !bytes.Equal(value, want) {
			return false
		}
	}
	return true
}

// Keys returns the labels without their values.
func (l Labels) Keys() (keys Labels) {
	for key := range l.All() {
		keys = keys.with(key, nil)
	}
	return keys
}

// Merge returns a copy in which some labels are set, and some keys are removed.
func (l Labels) Merge(set, remove Labels) Labels {
	merged := l.Map()
	if merged == nil {
		return slices.Clone(set)
	}
	maps.Copy(merged, set.Map())
	for key := range remove.All() {
		delete(merged, string(key))
	}
	return NewLabels(merged)
}

// Map returns the labels as a map, or nil if there are none.
func (l Labels) Map() (labels map[string]string) {
	if len(l) > 0 {
		labels = map[string]string{}
	}
	for key, value := range l.All() {
		labels[string(key)] = string(value)
	}
	return labels
}

// KeyList returns the keys in order.
func (l Labels) KeyList() (keys []string) {
	for key := range l.All() {
		keys = append(keys, string(key))
	}
	return keys
}

// Valid reports whether the bytes are labels within their limits.
func (l Labels) Valid() bool {
	return l.consistsOf(func(value []byte) bool { return len(value) > 0 && len(value) <= limits.LabelValue && isText(value) })
}

// validKeys does the same as Valid for a set of keys.
func (l Labels) validKeys() bool {
	return l.consistsOf(func(value []byte) bool { return len(value) == 0 })
}

func (l Labels) consistsOf(isValue func([]byte) bool) bool {
	var previous []byte
	for n := 0; len(l) > 0; n++ {
		key, value, rest, ok := l.cut()
		if !ok || n == MaxLabels || bytes.Compare(previous, key) >= 0 || !limits.IsLabelKey(string(key)) || !isValue(value) {
			return false
		}
		previous, l = key, rest
	}
	return true
}

// code codes labels that are there only if they are not empty.
func (l *Labels) code(c *coder, has bool) {
	if has {
		c.bytesUpTo((*[]byte)(l), maxLabelBytes)
		c.require(len(*l) > 0)
	}
}

// HasLabelValues reports whether the operation carries the value of a label.
func (op *Operation) HasLabelValues() bool {
	return op.HasLabelCondition() || len(op.GetTerms().Labels) > 0
}

// HasLabelCondition reports whether the operation has IfLabels.
func (op *Operation) HasLabelCondition() bool { return !op.simple && len(op.IfLabels) > 0 }

var (
	errLabels = &FieldError{"labels", "want at most 16 labels, each with a key of 1 to 32 of a-z, 0-9, '-', '_', '.' that begins with a " +
		"letter, and a value of 1 to 200 bytes of UTF-8 without control characters"}
	errIfLabels      = &FieldError{"if_labels", errLabels.Problem}
	errNoLabelsYet   = &FieldError{"if_labels", "not allowed for this kind of operation, which has no existing account to check"}
	errRemovedLabels = &FieldError{"remove", "want at most 16 keys of labels, none of which is also set"}
	errNoLabelChange = &FieldError{"labels", "nothing to change: want labels to set, or keys to remove"}
)

func validateSetLabels(op *Operation) *FieldError {
	t := op.GetTerms()
	switch {
	case !isAccount(op.Credit):
		return errAccount
	case !t.Labels.Valid():
		return errLabels
	case !t.RemovedLabels.validKeys():
		return errRemovedLabels
	case len(t.Labels) == 0 && len(t.RemovedLabels) == 0 && !op.HasLabelCondition():
		return errNoLabelChange
	}
	for key := range t.RemovedLabels.All() {
		if _, both := t.Labels.Get(key); both {
			return errRemovedLabels
		}
	}
	return nil
}

// validateLabelCondition checks IfLabels, which the kinds with IfVersion may have.
func validateLabelCondition(op *Operation) *FieldError {
	switch {
	case kinds[op.Kind].fields&fieldIfVersion == 0:
		return errNoLabelsYet
	case !op.IfLabels.Valid():
		return errIfLabels
	}
	return nil
}
