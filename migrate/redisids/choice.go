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

// Choice is a marker with the value and the lifetime that fit an operation.
type Choice struct {
	Marker
	// MayBeClaim means that the marker's real lifetime is not known, so a new key must not expire.
	// Lifetime then only renews a key that expires already, as a script would.
	MayBeClaim bool
}

// MarkersOf returns the markers of an operation.
func (r *Rules) MarkersOf(op Operation) (choices []Choice) {
	for _, m := range r.Markers(op.ID) {
		makers := r.where(func(rule *rule) bool {
			return rule.mayStandFor(op.Action) && slices.ContainsFunc(r.markersBy(rule, op.ID), m.isAt)
		})
		if len(makers) > 0 {
			needsValue := func(rule *rule) bool { return rule.Compares || !rule.getsKey() }
			m.Value = cmp.Or(makers[max(0, slices.IndexFunc(makers, needsValue))].Value, "0")
		}
		mayBeClaim := len(makers) == 0 || makers[0].getsKey() && !op.Scripted
		if !mayBeClaim && m.Type == String && op.Action == scripts.Debit {
			// Debits are many, and would fill Redis if they stayed as long as payments.
			m.Lifetime = makers[0].Lifetime
		}
		choices = append(choices, Choice{m, mayBeClaim})
	}
	return choices
}

// mayStandFor reports whether a repeat of an operation could be a call of the rule's script. Any
// script may stand for an operation that none could have made, such as a grant.
func (r *rule) mayStandFor(action scripts.Action) bool {
	return slices.Contains(r.actions, action) || action == "" && r.script != "" && !r.isHold
}

// needsOtherValue reports whether two scripts could have the same marker for the same action, and
// neither recognises the other's value.
func (r *rule) needsOtherValue(other *rule) bool {
	alike := r.getsKey() && other.getsKey() && r.Type == other.Type && constantsOf(r.id) == constantsOf(other.id)
	sameAction := slices.ContainsFunc(r.actions, func(a scripts.Action) bool { return slices.Contains(other.actions, a) })
	return alike && sameAction && !r.isHold && r.Compares && other.Compares && r.Value != other.Value
}
