package redisids

import (
	"cmp"
	"slices"
	"time"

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
	// MayBeClaim means that the right lifetime is not known, so the key should not expire.
	MayBeClaim bool
	// BalanceField is where the marker's hash may have a balance. Such a hash keeps expiring, and
	// Lifetime only renews it.
	BalanceField string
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
		if len(makers) > 0 && m.Type == String && op.Action == scripts.Debit {
			// Debits are many, and would fill Redis if they stayed as long as payments.
			m.Lifetime = makers[0].Lifetime
		}
		m.Lifetime = longest(m.Lifetime, makers)
		_, field := r.balances.Find(m.Key)
		choices = append(choices, Choice{m, len(makers) == 0 || makers[0].getsKey() && !op.Scripted, field})
	}
	return choices
}

// longest returns the longest of a lifetime and those of some rules.
func longest(lifetime time.Duration, rules []*rule) time.Duration {
	for _, rule := range rules {
		if compareLifetimes(rule.Lifetime, lifetime) > 0 {
			lifetime = rule.Lifetime
		}
	}
	return lifetime
}

// compareLifetimes is cmp.Compare, except that 0 is the longest lifetime.
func compareLifetimes(a, b time.Duration) int { return cmp.Compare(uint64(a-1), uint64(b-1)) }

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
