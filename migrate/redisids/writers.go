package redisids

import (
	"slices"
	"time"
)

// A script writes its marker together with the money, so a stop cannot come between the two. Redis
// does not say who has written a key. This file tells that from the key's name, value and lifetime.

// lifetimeSlack is how much of its lifetime a new key may have used up when it is read.
const lifetimeSlack = time.Minute

// leaves reports whether the rule's script could have left a key with this value and this time to
// live, which is 0 for ever. isNew means that the key has just been written.
func (r *rule) leaves(value string, left time.Duration, isNew bool) bool {
	switch {
	case r.script == "":
		return false
	case r.Type != String:
		return true
	case r.Value != "" && r.Value != value:
		return false
	case r.Permanent:
		return left == 0
	case r.Lifetime == 0: // it depends on the call
		return true
	}
	return left != 0 && left <= r.Lifetime+expirySlack && (!isNew || left >= r.Lifetime-lifetimeSlack)
}

// isClaim reports whether none of a key's owners is a script that could have left the key.
func (c *Carrier) isClaim(owners []*rule, value string, state *keyState) bool {
	var left time.Duration
	if state.expires != 0 {
		left = time.Unix(0, state.expires).Sub(c.Now())
	}
	isNew := c.recorded == nil // Follow has read the old keys
	return !slices.ContainsFunc(owners, func(owner *rule) bool { return owner.leaves(value, left, isNew) })
}

// isScripted reports whether a script has written the markers of a key. If the script gets its key
// from the program, claims may look like the script's markers. The carrier can distinguish the two
// only if the claims have other patterns, and a single pattern is left for the script.
func (c *Carrier) isScripted(state *keyState) bool {
	owner := state.owner
	if state.isClaim || !owner.getsKey() {
		return !state.isClaim
	}
	if owner.isHold { // it may have no marker at all
		return false
	}
	isAlternative := func(other *rule) bool {
		return other != owner && other.script == owner.script && other.found > 0 && !c.claimed[other.pattern.text]
	}
	return len(c.claimed) > 0 && !c.claimed[owner.pattern.text] && !slices.ContainsFunc(c.rules, isAlternative)
}
