package redisids

import (
	"iter"
	"maps"
	"slices"
	"time"
)

// A program without a script claims an id, and moves the money afterwards. If that fails, it may
// release the id. Ballast uses up every id that it is brought, so no payment counts twice. But a
// claim proves no payment if it was released, or if it is so recent that its program may not have
// moved the money yet. writers.go tells claims from the markers of scripts.

// Loss says what it means that Redis has lost an id before its expiry.
type Loss int

const (
	// Unexpected is a release, or a payment that a failover has lost.
	Unexpected Loss = iota
	// MayBeRoutine is harmless if only scripts write ids. Scripts delete the markers of holds, and
	// a key that only its value has given away may be no marker at all.
	MayBeRoutine
)

// expirySlack is by how much the clocks of Redis and Ballast may drift apart in a key's lifetime.
const expirySlack = time.Second

// keyState is a key with ids, as it was last read. Times are Unix nanoseconds.
type keyState struct {
	kind    string
	owner   *rule
	expires int64 // 0: never
	isClaim bool  // no script can have left it
	// seen is when a string was last written, at the latest. members has the same for each member.
	seen    int64
	members map[string]int64
}

// Record is what the entry of an id in Ballast tells, in Unix nanoseconds.
type Record struct {
	// Brought is the entry's time. Expires, its event time, is when the marker expires; 0: never.
	Brought, Expires int64
	// Released means that the marker was seen to go before its expiry. The times then tell nothing.
	Released bool
}

// Follow runs bringAll, which must read all keys. After that, the Carrier must be given each key
// that changes, and can tell which claims are in doubt. recorded has the ids that were brought to
// Ballast before, so that no release is missed while no Carrier runs.
func (c *Carrier) Follow(recorded map[string]Record, bringAll func() error) error {
	c.ForgetExpired()
	c.keys, c.released = map[string]*keyState{}, map[string]Loss{}
	c.claimed = map[string]bool{}
	c.Large, c.unread, c.unfit = "", "", ""
	c.recorded = recorded
	defer func() { c.recorded = nil }()
	for _, rule := range c.rules {
		rule.found = 0
	}
	for id := range recorded {
		c.Remember(id)
	}
	for id, expires := range c.pending { // a call has failed, and will be repeated
		recorded[id] = Record{Brought: c.Now().UnixNano(), Expires: expires}
	}
	for id := range recorded {
		c.released[id] = Unexpected // until its marker is found
	}
	if err := bringAll(); err != nil {
		return err
	}
	gone := c.released
	c.released = map[string]Loss{}
	for id := range gone {
		if record := recorded[id]; record.Released || !c.hasExpired(record.Expires) {
			c.noteGone(id, record)
		} else {
			delete(c.known, digest(id))
		}
	}
	return nil
}

// noteGone notes an id for which Redis has no marker, although that marker has not expired.
func (c *Carrier) noteGone(id string, record Record) {
	if record.Released {
		c.released[id] = Unexpected
	}
	for _, of := range c.rules {
		for _, marker := range c.markersBy(of, id) {
			owners := slices.DeleteFunc(c.rulesOf(marker.Key), func(other *rule) bool { return other != of && !other.isHold })
			c.noteLoss(id, owners...)
		}
	}
}

// noteLoss notes an id whose marker is gone, and has belonged to one of some rules.
func (c *Carrier) noteLoss(id string, owners ...*rule) {
	switch {
	case slices.ContainsFunc(owners, (*rule).buildsHold):
	case slices.ContainsFunc(owners, func(owner *rule) bool { return owner.isHold || owner.byValue() }):
		c.released[id] = MayBeRoutine
	default:
		c.released[id] = Unexpected
	}
}

// arrival notes that Redis has an id, and returns since when, at the latest.
func (c *Carrier) arrival(id string) int64 {
	delete(c.released, id)
	if record, has := c.recorded[id]; has && !record.Released {
		return record.Brought
	}
	return c.Now().UnixNano()
}

func (c *Carrier) hasExpired(expires int64) bool {
	return expires != 0 && expires <= c.Now().Add(expirySlack).UnixNano()
}

// forget notes that a key is gone.
func (c *Carrier) forget(key string, was *keyState) {
	delete(c.keys, key)
	if was.kind == String {
		c.release(key, "", was)
	}
	for member := range was.members {
		c.release(key, member, was)
	}
}

// release notes that a marker is gone. A claim that has expired counts as paid, as it does for the
// program.
func (c *Carrier) release(key, member string, in *keyState) {
	if c.hasExpired(in.expires) {
		for _, id := range c.idsOf(key, member, in) {
			delete(c.known, digest(id))
		}
		return
	}
	for _, id := range in.owner.ids(key, member) {
		if _, pending := c.pending[id]; pending || c.knows(id) {
			c.noteLoss(id, in.owner)
		}
	}
}

// idsOf returns the ids that a marker may stand for, by any rule.
func (c *Carrier) idsOf(key, member string, in *keyState) []string {
	ids := in.owner.ids(key, member)
	for _, rule := range c.rulesOf(key) {
		if rule != in.owner && rule.Type == in.kind {
			ids = append(ids, rule.ids(key, member)...)
		}
	}
	return slices.Compact(ids)
}

// ForgetExpired forgets the keys that have expired, for a Carrier that is not given their changes.
func (c *Carrier) ForgetExpired() {
	for key, state := range c.keys {
		if c.hasExpired(state.expires) {
			c.forget(key, state)
		}
	}
}

// Unconfirmed returns the ids of each marker, unless Ballast is known to have one of them.
func (c *Carrier) Unconfirmed() (markers [][]string) {
	take := func(key, member string, in *keyState) {
		ids := slices.DeleteFunc(c.idsOf(key, member, in), func(id string) bool { return !isValid(id) })
		if len(ids) > 0 && !slices.ContainsFunc(ids, c.knows) {
			markers = append(markers, ids)
		}
	}
	for key, state := range c.keys {
		if state.kind == String {
			take(key, "", state)
		}
		for member := range state.members {
			take(key, member, state)
		}
	}
	return markers
}

// Released returns the ids that Ballast has and that Redis has lost before their expiry.
func (c *Carrier) Released() iter.Seq2[string, Loss] { return maps.All(c.released) }

// ClaimedSince returns the ids in Redis that a program may have claimed at a time or later.
func (c *Carrier) ClaimedSince(since time.Time) (ids []string) {
	for key, state := range c.keys {
		if c.isScripted(state) {
			continue
		}
		if state.seen >= since.UnixNano() {
			ids = append(ids, state.owner.ids(key, "")...)
		}
		for member, seen := range state.members {
			if seen >= since.UnixNano() {
				ids = append(ids, state.owner.ids(key, member)...)
			}
		}
	}
	return ids
}
