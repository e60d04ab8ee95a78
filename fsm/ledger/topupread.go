package ledger

import (
	"cmp"
	"slices"

	. "github.com/ballastdb/ballast/fsm/format"
)

// TopUp is a top-up as returned to readers.
type TopUp struct {
	ID, Account string
	Ledger      string
	Scale       uint8 // decimal places of Amount
	State       TopUpState
	// Amount in minor units.
	Amount int64
	// Price is what the card is charged for Amount, or 0 if it is charged Amount itself. It is in
	// minor units of Currency, or of the ledger if that is empty.
	Price    int64
	Currency string
	// Payment is the payment processor's reference for the customer's card.
	Payment string
	// Log times in Unix nanoseconds. LeasedAt is the start of the newest lease, or 0 if there was
	// none. Leased is when the top-up may be leased again. ChargeBy is until when it may be
	// charged. Ended is 0 while it is open.
	Created, LeasedAt, Leased, ChargeBy, Ended int64
	// Lease is the number of the newest lease, or 0 if there was none. Holder names its holder.
	Lease  uint32
	Holder string
	// LookupOnly means that the newest lease's holder may look up the charge but must not charge.
	LookupOnly bool
	// Stopped means that a stop is in force, which may have begun during the newest lease.
	Stopped bool
	// Unknown is set if a lease's holder reported that the outcome of the charge is unknown.
	Unknown bool
	// Sequence numbers of the top-up's first and newest entries.
	FirstSequence, LastSequence uint64
}

// TopUp returns a top-up by id. It returns false if there is none, or if it is forgotten.
func (s *State) TopUp(id []byte) (TopUp, bool) {
	key, ok := ParseUUID(id)
	if !ok {
		return TopUp{}, false
	}
	slot, ok := s.topUps.find(key[:], s.topUpHorizon)
	if !ok {
		return TopUp{}, false
	}
	v := s.topUpAt(slot)
	if v.State == TopUpOpen {
		u := &unit{state: s}
		d := u.openTopUpAt(slot)
		v.Stopped = u.isTopUpStopped(u.open(d.account), d)
	}
	return v, true
}

func (s *State) topUpAt(slot uint32) TopUp {
	rec := s.topUps.table.Get(uint64(slot))
	d := decodeTopUp(rec)
	account, ledger, scale, _ := s.AccountNames(d.account)
	price := s.prices.topUpPrice(priceOfTopUp, slot)
	return TopUp{
		ID: string(AppendUUID(nil, d.id[:])), Account: account, Ledger: ledger, Scale: scale, State: d.state, Amount: d.amount,
		Payment: string(topUpPayment(rec)), Created: d.created, LeasedAt: d.leasedAt, Leased: d.leased, ChargeBy: d.chargeBy(),
		Ended: d.ended, Lease: d.lease, Holder: string(topUpHolder(rec)),
		LookupOnly: d.lease > 0 && !d.mayCharge(), Unknown: d.unknown, FirstSequence: d.first, LastSequence: d.last,
		Price: price.amount, Currency: price.currency,
	}
}

// OpenTopUps returns the number of open top-ups.
func (s *State) OpenTopUps() int { return len(s.topUps.due.items) + len(s.topUps.duePriced.items) }

// DueTopUps returns the ids of top-ups that may be leased at a time in Unix nanoseconds. It returns
// at most limit, those that have waited longest first.
func (s *State) DueTopUps(now int64, limit int) []string {
	due := append(firstDue(&s.topUps.due, now, limit), firstDue(&s.topUps.duePriced, now, limit)...)
	slices.SortStableFunc(due, func(a, b heapItem) int { return cmp.Compare(a.key, b.key) })
	return s.topUpIDs(due[:min(limit, len(due))])
}

// DueTopUpsWithoutPrice does the same as DueTopUps, but skips the top-ups that have a price.
func (s *State) DueTopUpsWithoutPrice(now int64, limit int) []string {
	return s.topUpIDs(firstDue(&s.topUps.due, now, limit))
}

// HasDuePricedTopUp reports whether a top-up with a price may be leased at a time.
func (s *State) HasDuePricedTopUp(now int64) bool {
	k, ok := s.topUps.duePriced.first()
	return ok && k.key <= now
}

func (s *State) topUpIDs(items []heapItem) (ids []string) {
	for _, item := range items {
		ids = append(ids, string(AppendUUID(nil, topUpIDOf(s.topUps.table.Get(uint64(item.slot))))))
	}
	return ids
}

// firstDue returns the first items of a heap in order, at most limit, and none after a time.
func firstDue(due *slotHeap, now int64, limit int) (first []heapItem) {
	items := due.items
	// Places in due, ordered by their keys. In a heap, the next item is always a child of one that
	// was taken already.
	var next slotHeap
	push := func(place int) {
		if place < len(items) && items[place].key <= now {
			next.push(heapItem{key: items[place].key, slot: uint32(place)})
		}
	}
	push(0)
	for len(first) < limit {
		k, ok := next.first()
		if !ok {
			break
		}
		next.remove(0)
		place := int(k.slot)
		first = append(first, items[place])
		push(2*place + 1)
		push(2*place + 2)
	}
	return first
}

// TopUps lists top-ups in the order of their slots, starting at from, up to limit, which is at
// least 1. It lists open ones, and with ended also those that have ended since EndedSince.
// next is where the list continues; more is false at the end. A call may return fewer than the
// limit before the end, because it looks at a limited number while it has the lock.
func (s *State) TopUps(from uint64, ended bool, limit int) (topUps []TopUp, next uint64, more bool) {
	b, since := &s.topUps, s.EndedSince()
	for slot := from; slot < b.table.Len(); slot++ {
		if len(topUps) == limit || slot-from == scanMax {
			return topUps, slot, true
		}
		rec := b.table.Get(slot)
		if end := i64(rec[offEnded:]); rec[offLifeState] != 0 && (end == 0 || ended && end >= since) {
			topUps = append(topUps, s.topUpAt(uint32(slot)))
		}
	}
	return topUps, 0, false
}

// TopUpPolicy is an account's policy as returned to readers.
type TopUpPolicy struct {
	Account, Source string
	Ledger          string
	Scale           uint8 // decimal places of the amounts below
	On              bool  // false: it was removed
	// Amounts in minor units. Either Amount or Target is 0.
	Threshold, Amount, Target int64
	// Price and Currency are as in a TopUp.
	Price    int64
	Currency string
	// Durations in nanoseconds.
	BackOff, KeyLifetime int64
	// RoundTo is the unit of which every charge is a multiple, in minor units. 0: the currency's
	// usual unit.
	RoundTo int64
	// Caps on the number and the sum of top-ups. A cap with a Window of 0 is not set.
	CountCap, SumCap CapUse
	Payment          string
	// IgnoreHolds and GrantLifetime are those of the Terms that set the policy.
	IgnoreHolds   bool
	GrantLifetime int64
	// Paused is set from when a payment is taken back until the policy is resumed. After a refund,
	// removing the policy ends the pause too.
	Paused bool
	// PausedAt is the log time at which the pause began, and PausedBy its cause in the words of
	// ballast.v1. Either may be unknown.
	PausedAt int64
	PausedBy string
	// FinalDecline is set if the card has had one. DeclineReason is that of the last decline, if it
	// was this card's, until a success or until the card may be tried afresh.
	FinalDecline  bool
	DeclineReason string
	// HeldBack is set if the account is below its threshold and has no open top-up.
	HeldBack Obstacle
	// Obstacles has all that waiting does not end, even if the account is not below its threshold.
	Obstacles ObstacleSet
	// Open is the id of the open top-up, or empty if there is none.
	Open string
	// Made counts the account's top-ups, and Declines its consecutive declines. RestsUntil is the
	// log time until which no top-up is created after a decline. LooksAt is when the policy is
	// checked again because of a decline or a cap. Both are Unix nanoseconds, or 0 if they do not
	// apply.
	Made                uint64
	Declines            uint32
	RestsUntil, LooksAt int64
	// CappedUntil is the log time before which the caps allow no try after a decline, or 0.
	CappedUntil int64
}

// TopUpPolicy returns an account's policy. known is false if the account does not exist, and ok is
// false if it never had a policy and is not paused.
func (s *State) TopUpPolicy(account []byte) (v TopUpPolicy, known, ok bool) {
	slot, known := s.find(account)
	if !known {
		return v, false, false
	}
	if _, ok := s.policies.byUser[slot]; !ok {
		return v, true, false
	}
	u := &unit{state: s}
	t := u.open(slot)
	p := u.openPolicy(t)
	if !u.showsPolicy(p) {
		return v, true, false
	}
	v = u.readPolicy(t, p)
	if v.On && v.Open == "" {
		v.HeldBack = s.obstacleOf(slot)
	}
	if s.isDue(slot) { // a renewal may have paid the debt
		u, t = s.projected(slot, s.meta.logTime)
		v.Obstacles = u.lastingObstacles(u.openPolicy(t))
	}
	return v, true, true
}

// showsPolicy reports whether a policy's record has something for readers.
func (u *unit) showsPolicy(p *policyDraft) bool {
	return p.hasTerms() || p.isPaused() && u.follows(pausesAreShown)
}

// readPolicy returns a policy without HeldBack.
func (u *unit) readPolicy(t *accountDraft, p *policyDraft) TopUpPolicy {
	l, use := u.ledgerAt(t.ledger), useAt(&p.caps, u.now())
	v := TopUpPolicy{
		Account: string(t.id), Source: string(u.open(p.source).id), Ledger: string(l.name), Scale: l.scale, On: p.on, Paused: p.isPaused(),
		Threshold: p.threshold, Amount: p.amount, Target: p.target, BackOff: p.backOff, KeyLifetime: p.keyLifetime, RoundTo: p.unit,
		CountCap: use[CapCount], SumCap: use[CapSum], Payment: string(p.payment[:p.paymentLen]), Made: p.made,
		Declines: p.declines, LooksAt: p.look, IgnoreHolds: t.flags&flagTopUpIgnoresHolds != 0, GrantLifetime: p.grantLifetime,
		Price: p.price.amount, Currency: p.price.currency, Obstacles: u.lastingObstacles(p),
	}
	if !p.hasTerms() {
		v.Source = ""
	}
	m := u.memoryOf(p)
	if v.FinalDecline = u.hasDeadCard(p); m.reason != "" && m.reasonCard == hashOfCard(p.card()) {
		v.DeclineReason = m.reason
	}
	if u.follows(pausesAreShown) {
		v.PausedAt, v.PausedBy = m.pausedAt, pauseCauses[p.pause]
	}
	if p.rest > u.now() {
		v.RestsUntil = p.rest
	}
	if p.open != 0 {
		v.Open = u.state.topUpAt(p.open - 1).ID
	} else if p.on && p.declines > 0 {
		v.CappedUntil = p.planWithinCaps(p.amount, u.now()).retry
	}
	return v
}

// obstacleOf returns why an account with a policy gets no top-up at log time.
func (s *State) obstacleOf(account uint32) Obstacle {
	u, t := s.projected(account, s.meta.logTime)
	p := u.openPolicy(t)
	if !p.isBelow(t.general()) {
		return ObstacleNone
	}
	u.updateNeed(t, p)
	obstacle := u.planTopUp(t, p).obstacle
	if obstacle == ObstacleNone && p.look == 0 && !s.isDue(account) {
		return ObstacleUnused // it did not fit before cluster version 4, and nothing has happened since
	}
	return obstacle
}
