package redisids

import (
	"cmp"
	"slices"

	"github.com/ballastdb/ballast/doors/redis/scripts"
)

// Scripts that get their whole keys could each have any marker, and an entry does not name its
// script. This file chooses among them by what the entry has done. The markers that Redis happens
// to have prove too little for that, because they expire.

// Operation is what is known about an operation that Ballast has applied.
type Operation struct {
	ID string
	// Action is empty if no script could have made the operation.
	Action scripts.Action
	// Scripted means that the id was no claim of a program without a script.
	Scripted bool
}

// MarkersOf is Markers with the values and lifetimes that fit an operation.
func (r *Rules) MarkersOf(op Operation) []Marker {
	markers := r.Markers(op.ID)
	for i, m := range markers {
		makers := r.where(func(rule *rule) bool {
			return slices.Contains(rule.actions, op.Action) && slices.ContainsFunc(r.markersBy(rule, op.ID), m.isAt)
		})
		if len(makers) > 0 {
			needsValue := func(rule *rule) bool { return rule.Compares || !rule.getsKey() }
			markers[i].Value = cmp.Or(makers[max(0, slices.IndexFunc(makers, needsValue))].Value, "0")
		}
		switch {
		case m.Type != String, op.Action == "":
		case len(makers) == 0, makers[0].getsKey() && !op.Scripted:
			markers[i].Lifetime = 0 // it may be a claim, whose lifetime is not known
		case op.Action == scripts.Debit:
			// Debits are many, and would fill Redis if they stayed as long as payments.
			markers[i].Lifetime = makers[0].Lifetime
		}
	}
	return markers
}

// needsOtherValue reports whether two scripts could have the same marker for the same action, and
// neither recognises the other's value.
func (r *rule) needsOtherValue(other *rule) bool {
	alike := r.getsKey() && other.getsKey() && r.Type == other.Type && constantsOf(r.id) == constantsOf(other.id)
	sameAction := slices.ContainsFunc(r.actions, func(a scripts.Action) bool { return slices.Contains(other.actions, a) })
	return alike && sameAction && !r.isHold && r.Compares && other.Compares && r.Value != other.Value
}
