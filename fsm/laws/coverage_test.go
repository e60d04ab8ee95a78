package laws

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"testing"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/testing/long"
)

// The lists of kinds, options and entries come from package ledger, so this test fails when that
// gets a new one which the generator lacks.
func TestGeneratorCrossesEverythingInBulk(t *testing.T) {
	long.Sweep(t)
	c := coverage{used: map[format.Kind]map[string]bool{}, samples: map[format.Kind][]format.Operation{}}
	// These are histories that TestLawsInBulk plays.
	for n := range uint64(histories) {
		for _, law := range []int{1, 2, 3, 8, 9} {
			_, p := generate(history{law: law, version: newest}, 1, n)
			c.add(p.first)
		}
		if n%20 == 19 && len(c.gaps()) == 0 {
			return
		}
	}
	for _, gap := range c.gaps() {
		t.Errorf("no history has %s: add it in choices_test.go", gap)
	}
}

// coverage has what took effect in histories.
type coverage struct {
	// used has the options of each kind, and samples an operation for each of them.
	used    map[format.Kind]map[string]bool
	samples map[format.Kind][]format.Operation
	written [256]bool // by kind of entry
}

func (c *coverage) add(r *run) {
	for i := range r.entries {
		c.written[r.entries[i].Kind] = true
	}
	for _, call := range r.log {
		for _, op := range call.ops {
			if r.firsts[string(op.ID)] == 0 {
				continue
			}
			if c.used[op.Kind] == nil {
				c.used[op.Kind] = map[string]bool{}
			}
			known := len(c.used[op.Kind])
			if maps.Copy(c.used[op.Kind], optionsSet(&op)); len(c.used[op.Kind]) > known {
				c.samples[op.Kind] = append(c.samples[op.Kind], op)
			}
		}
	}
}

func (c *coverage) gaps() (gaps []string) {
	for kind := format.EntryKind(1); kind <= format.EntryNewest; kind++ {
		if !c.written[kind] {
			gaps = append(gaps, fmt.Sprint("an entry of kind ", kind))
		}
	}
	anywhere := map[string]bool{"Terms.Caps.Length": true} // a cap has no fixed period
	for _, kind := range format.Kinds() {
		maps.Copy(anywhere, c.used[kind])
		if c.used[kind] == nil {
			gaps = append(gaps, fmt.Sprint("an operation of kind ", kind))
		}
		for _, option := range slices.Sorted(maps.Keys(accepted(c.samples[kind]))) {
			if !c.used[kind][option] && !slices.Contains(ofEveryKind, option) {
				gaps = append(gaps, choiceOf(kind).name+" with "+option)
			}
		}
	}
	eachOption(new(withAllParts(format.Operation{})), func(name string, _ reflect.Value) {
		if !anywhere[name] {
			gaps = append(gaps, "an operation with "+name)
		}
	})
	return gaps
}

// ofEveryKind has the options that work alike for all kinds, so that one use is enough.
var ofEveryKind = []string{"Linked", "EventTime", "Code", "Reference", "Optimistic", "IfLabels"}

// optionsSet returns the names of the options that an operation sets. An option with named values
// is also listed with its value.
func optionsSet(op *format.Operation) map[string]bool {
	set := map[string]bool{}
	eachOption(op, func(name string, v reflect.Value) {
		if v.IsZero() {
			return
		}
		set[name] = true
		if hasNamedValues(v) {
			set[fmt.Sprint(name, "=", v.Uint())] = true
		}
	})
	return set
}

// hasNamedValues is false for a TermSet, whose names are those of its bits.
func hasNamedValues(v reflect.Value) bool {
	return v.CanUint() && v.Type().PkgPath() != "" && v.Type() != reflect.TypeFor[format.TermSet]()
}

// accepted returns the options that Validate accepts, if one of them is added to a sample.
func accepted(samples []format.Operation) map[string]bool {
	all := map[string]bool{}
	for _, sample := range samples {
		for i, v := range optionsOf(new(withAllParts(sample))) {
			for _, value := range candidates(v) {
				op := withAllParts(sample)
				optionsOf(&op)[i].Set(reflect.ValueOf(value).Convert(v.Type()))
				if dropEmptyParts(reflect.ValueOf(&op).Elem()); format.Validate(&op) == nil {
					maps.Copy(all, optionsSet(&op))
				}
			}
		}
	}
	return all
}

func candidates(v reflect.Value) []any {
	switch {
	case v.Kind() == reflect.Bool:
		return []any{true}
	case hasNamedValues(v):
		return []any{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12}
	case v.CanUint():
		return []any{1}
	case v.CanInt():
		return []any{1, -1, day, start}
	}
	return []any{"name"}
}

// withAllParts returns a copy of an operation in which no optional part is missing.
func withAllParts(op format.Operation) format.Operation {
	op = cloneOperation(op)
	addParts(reflect.ValueOf(&op).Elem())
	return op
}

// eachPart visits the pointers to structs and the lists of structs in a struct.
func eachPart(v reflect.Value, visit func(part reflect.Value)) {
	for f, part := range v.Fields() {
		optional := f.Type.Kind() == reflect.Pointer || f.Type.Kind() == reflect.Slice
		if optional && f.Type.Elem().Kind() == reflect.Struct && f.IsExported() && !slices.Contains(plumbing, f.Name) {
			visit(part)
		}
	}
}

func addParts(v reflect.Value) {
	eachPart(v, func(part reflect.Value) {
		switch {
		case part.Kind() == reflect.Pointer:
			if part.IsNil() {
				part.Set(reflect.New(part.Type().Elem()))
			}
			addParts(part.Elem())
		case part.Len() == 0:
			part.Set(reflect.MakeSlice(part.Type(), 1, 1))
		}
	})
}

func dropEmptyParts(v reflect.Value) {
	eachPart(v, func(part reflect.Value) {
		if part.Kind() == reflect.Pointer {
			dropEmptyParts(part.Elem())
		}
		if part.Kind() == reflect.Pointer && part.Elem().IsZero() || part.Kind() == reflect.Slice && part.Index(0).IsZero() {
			part.SetZero()
		}
	})
}
