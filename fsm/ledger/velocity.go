package ledger

import (
	"fmt"

	. "github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/page"
)

// evaluateSetVelocity replaces one list of an account's caps, or merges caps into it.
func (u *unit) evaluateSetVelocity(r *request) {
	switch t, only := u.openToChange(r), r.op.GetTerms().Only; {
	case t == nil:
	case !u.follows(answersNameRemovedTerms):
		u.setCaps(r, t)
	default:
		if was := u.capTermsOf(t, only); u.mergeCaps(r, t, &was) {
			u.setCaps(r, t)
			u.startUsedCaps(r, t)
			u.tellRemoved(r, was.removedIn(new(u.capTermsOf(t, only))))
		}
	}
}

// setCaps replaces one list of an account's caps, rolling and calendar caps alike.
func (u *unit) setCaps(r *request, t *accountDraft) {
	terms := r.op.GetTerms()
	switch {
	case !u.checkCapCount(r, t):
	case terms.HasOnly:
		u.setCodeCaps(r, t)
	case u.setCalendarCaps(r, t, terms.Caps):
		if len(terms.Caps) == 0 || r.op.Caps[0].Window != 0 || t.flags&flagVelocity != 0 {
			v := u.openVelocity(t)
			v.caps = u.replaceRolling(v.caps[:], &r.op.Caps)
			t.setFlag(flagVelocity, v.caps[0].Window != 0)
		}
		e := u.acceptChange(r, EntryVelocitySet, t)
		if len(terms.Caps) > 0 {
			e.extend().Terms = t.budget.terms(r.op, &u.state.zones)
		}
	}
}

// A cap adds up debits in buckets, each a 16th of its window (rounded up) and aligned to log time.
// The current bucket and the 16 before it count. They cover at least the window, and at most one
// bucket more. So debits never exceed the limit within any period of the window's length. A refused
// debit may have to wait up to a 16th of the window longer than with an exact sum.
const (
	bucketsPerWindow = 16
	capBuckets       = bucketsPerWindow + 1
)

// capState is a cap with the amounts that count against it.
type capState struct {
	Cap
	newest int64  // number of the newest bucket
	since  uint64 // entry that set the cap; earlier holds do not count
	sums   [capBuckets]int64
	// quiet is how many buckets must pass before a refusal is reported again.
	quiet uint8
}

// Layout of a velocity record, which is velocityBytes long:
//
//	index 8 | slot of the account 4 | 0, 4 |
//	two caps: window 7, quiet 1, limit 8, newest 8, since 8, 17 sums of 8
const capBytes = 32 + 8*capBuckets

type velocity struct {
	account uint32
	caps    [MaxCaps]capState
}

func decodeVelocity(rec []byte) (v velocity) {
	v.account = le.Uint32(rec[8:])
	decodeCaps(rec[16:], &v.caps)
	return v
}

func decodeCaps(rec []byte, caps *[MaxCaps]capState) {
	for i := range caps {
		caps[i].decode(rec[i*capBytes:])
	}
}

func (c *capState) decode(b []byte) {
	c.Window, c.quiet = i64(b)&(1<<56-1), b[7]
	c.Limit, c.newest, c.since = i64(b[8:]), i64(b[16:]), le.Uint64(b[24:])
	for j := range c.sums {
		c.sums[j] = i64(b[32+8*j:])
	}
}

func encodeCaps(rec []byte, caps *[MaxCaps]capState) {
	for i := range caps {
		caps[i].encode(rec[i*capBytes:])
	}
}

func (c *capState) encode(b []byte) {
	putI64(b, c.Window)
	b[7] = c.quiet
	putI64(b[8:], c.Limit)
	putI64(b[16:], c.newest)
	le.PutUint64(b[24:], c.since)
	for j := range c.sums {
		putI64(b[32+8*j:], c.sums[j])
	}
}

func (v *velocity) encode(rec []byte) {
	le.PutUint32(rec[8:], v.account)
	encodeCaps(rec[16:], &v.caps)
}

func (c *capState) width() int64 { return (c.Window-1)/bucketsPerWindow + 1 }

// number returns the number of the bucket for a time.
func (c *capState) number(at int64) int64 { return at / c.width() }

// pass moves on to the bucket of now. Older amounts stop counting.
func (c *capState) pass(now int64) {
	n := c.number(now)
	for i := max(c.newest+1, n-bucketsPerWindow); i <= n; i++ {
		c.sums[i%capBuckets] = 0
		c.quiet -= min(c.quiet, 1)
	}
	c.newest = max(c.newest, n)
}

// sum returns the total that counts. Only an overrun, or a lower limit, takes it above the limit.
func (c *capState) sum() (sum int64) {
	for _, s := range c.sums {
		sum = saturatingAdd(sum, s)
	}
	return sum
}

func (c *capState) add(amount int64) { c.addTo(c.newest, amount) }

func (c *capState) addTo(bucket, amount int64) {
	s := &c.sums[bucket%capBuckets]
	*s = saturatingAdd(*s, amount)
}

// counts reports whether an amount still counts that began to count at a log time, by an entry.
func (c *capState) counts(at int64, by uint64) bool {
	return by > c.since && c.number(at) >= c.newest-bucketsPerWindow
}

// roomAt returns from when enough has stopped counting for an amount to fit: 0 if it fits already,
// and never if it is above the limit.
func (c *capState) roomAt(amount int64) int64 {
	room, at := c.room(), int64(0)
	for n := max(0, c.newest-bucketsPerWindow); n <= c.newest && amount > room; n++ {
		room, at = saturatingAdd(room, c.sums[n%capBuckets]), (n+capBuckets)*c.width()
	}
	return roomAtEnd(amount, c.Limit, at)
}

func (c *capState) room() int64 { return saturatingSub(c.Limit, c.sum()) }

// giveBack subtracts an amount that was held at a time and has been released, if it still counts.
func (c *capState) giveBack(created, amount int64) {
	if n := c.number(created); n >= c.newest-bucketsPerWindow {
		s := &c.sums[n%capBuckets]
		*s -= min(*s, amount)
	}
}

// velocityTable is the table of caps. An account gets a record with its first cap and keeps it
// forever.
type velocityTable struct {
	table  *page.Table
	byUser map[uint32]uint32 // account's slot -> record's slot
}

func (b *velocityTable) forgetDerived() { b.byUser = map[uint32]uint32{} }

// velocityDraft is the unit's working copy of a velocity record.
type velocityDraft struct {
	velocity
	slot    uint32
	created bool
}

// openVelocity returns an account's record of rolling caps, and makes one if it has none.
func (u *unit) openVelocity(t *accountDraft) *velocityDraft {
	if t.velocity != nil {
		return t.velocity
	}
	slot, exists := u.state.velocity.byUser[t.slot]
	d := reuse(&u.velocities)
	if exists {
		*d = velocityDraft{slot: slot, velocity: decodeVelocity(u.state.velocity.table.Get(uint64(slot)))}
	} else {
		*d = velocityDraft{created: true, account: t.slot}
	}
	t.velocity = d
	return d
}

// rollingCaps returns an account's rolling caps, moved on to log time.
func (u *unit) rollingCaps(t *accountDraft) []capState {
	if t.flags&flagVelocity == 0 {
		return nil
	}
	v := u.openVelocity(t)
	caps := v.caps[:1+bit(v.caps[1].Window != 0)]
	for n := range caps {
		caps[n].pass(u.now())
	}
	return caps
}

// uncountRolling subtracts a hold's released amount from an account's rolling caps.
func (u *unit) uncountRolling(t *accountDraft, h *hold, amount int64) {
	v := u.openVelocity(t)
	for n := range v.caps {
		if c := &v.caps[n]; c.Window != 0 && h.first > c.since {
			c.pass(u.now())
			c.giveBack(h.created, amount)
		}
	}
}

// newCap returns a cap that counts from the next entry.
func (u *unit) newCap(c Cap) capState {
	now := capState{Cap: c, since: u.newestSequence() + 1}
	now.newest = now.number(u.now())
	return now
}

// replaceRolling returns the states of new caps. If one has the same window as an old one, its
// counting continues. Others start from zero.
func (u *unit) replaceRolling(before []capState, caps *[MaxCaps]Cap) (after [MaxCaps]capState) {
	for i, c := range caps {
		if c.Window == 0 {
			continue
		}
		after[i] = u.newCap(c)
		for _, was := range before {
			if was.Window != c.Window {
				continue
			}
			after[i] = was
			after[i].Limit = c.Limit
			if c.Limit > was.Limit {
				after[i].quiet = 0
			}
		}
	}
	return after
}

func (s *State) commitVelocities(u *unit) {
	b := &s.velocity
	for _, d := range u.velocities {
		if d.created {
			slot, rec := b.table.Append(s.index)
			d.encode(rec)
			b.table.End(slot, s.index)
			b.byUser[d.account] = uint32(slot)
			continue
		}
		if d.velocity != decodeVelocity(b.table.Get(uint64(d.slot))) {
			d.encode(b.table.Begin(uint64(d.slot)))
			b.table.End(uint64(d.slot), s.index)
		}
	}
}

func (s *State) rebuildVelocity(pause *yielder) error {
	for slot := range s.velocity.table.Len() {
		if err := pause.next(); err != nil {
			return err
		}
		v := decodeVelocity(s.velocity.table.Get(slot))
		if _, twice := s.velocity.byUser[v.account]; twice || uint64(v.account) >= s.accounts.Len() {
			return stateError("velocity record %d belongs to account %d, which is not among the %d accounts or already has such a record",
				slot, v.account, s.accounts.Len())
		}
		if err := checkCaps(&v.caps); err != nil {
			return stateError("velocity record %d: %v", slot, err)
		}
		s.velocity.byUser[v.account] = uint32(slot)
	}
	return nil
}

func checkCaps(caps *[MaxCaps]capState) error {
	for i := range caps {
		if c := &caps[i]; c.quiet > capBuckets || c.newest < 0 {
			return fmt.Errorf("the cap with a window of %d ns has invalid bucket counters (newest bucket: %d)", c.Window, c.newest)
		}
	}
	return nil
}

// CapUse is a cap as returned to readers. Counted is the amount that counts against it at the
// current log time.
type CapUse struct {
	Cap
	Counted int64
}

// capsOf returns an account's caps.
func (s *State) capsOf(account uint32) (use [MaxCaps]CapUse) {
	slot, ok := s.velocity.byUser[account]
	if !ok {
		return use
	}
	v := decodeVelocity(s.velocity.table.Get(uint64(slot)))
	return useAt(&v.caps, s.meta.logTime)
}

// useAt returns the caps with the amounts that count at now.
func useAt(caps *[MaxCaps]capState, now int64) (use [MaxCaps]CapUse) {
	for i := range caps {
		if c := &caps[i]; c.Window != 0 {
			c.pass(now)
			use[i] = CapUse{c.Cap, c.sum()}
		}
	}
	return use
}
