package ledger

import (
	"cmp"
	"slices"

	. "github.com/ballastdb/ballast/fsm/format"
)

// grant is a decoded grant record, without its id. At all times
//
//	amount = left + held + spent + expired + revoked + carried + waiting
type grant struct {
	amount  int64
	left    int64 // can be spent, unless the grant has ended
	held    int64 // pinned by open holds
	spent   int64 // includes paidOff
	expired int64
	revoked int64
	carried int64 // moved into the next period's rollover
	waiting int64 // comes when the grant starts; the record has only a flag for it
	// paidOff is what a grant from before cluster version 4 paid of a negative plain balance, less
	// what refunds have returned of it.
	paidOff int64
	// paidBefore is the entry before which the debits lie that paidOff pays for: see olddebt.go.
	paidBefore uint64

	created, expires int64  // log times; expires may be never
	first, last      uint64 // sequence numbers of its first and newest entry
	account          uint32
	origin           GrantOrigin // 0: the record is free
	priority         uint8
	free, wasRevoked bool
	// kept means that a refund may need the record at any time, so it is never freed.
	kept bool
	// spentFirst marks a rollover from cluster version 4 on: see compareGrants.
	spentFirst bool
	// standIn marks money that a refund gave back to a grant whose record was freed. It is stored
	// only if it has paid a debt, and then only refunds find it.
	standIn bool
	// priced means that the grant has a record in the table of prices: see price.go.
	priced bool
	// restricted means that it pays only for some codes: see restricted.go.
	restricted bool
	// source is the slot + 1 of the account that a top-up's grant was bought from; 0: the ledger's
	// account of credits.
	source uint32
}

// Flags of a grant's record.
const (
	flagGrantFree       = 1 << 0
	flagGrantRevoked    = 1 << 1
	flagGrantKept       = 1 << 2
	flagGrantSpentFirst = 1 << 3
	flagGrantStandIn    = 1 << 4
	flagGrantPriced     = 1 << 5
	flagGrantRestricted = 1 << 6
	flagGrantWaiting    = 1 << 7
)

const (
	offGrantAmount  = 8
	offGrantLeft    = 16
	offGrantHeld    = 24
	offGrantCreated = 32
	offGrantExpires = 40
	offGrantSpent   = 48
	offGrantFlags   = 77
	offGrantSource  = 84
	offGrantExpired = 88
	offGrantRevoked = 96
	offGrantCarried = 104
	offGrantPaidOff = 112
	offPaidBefore   = 120
)

// decode reads each number by itself, because getNumbers would take a tenth of a restart.
// fsm/ledger/README.md has the table.
func (g *grant) decode(rec []byte) {
	rec = rec[:grantBytes]
	g.amount, g.left, g.held = i64(rec[offGrantAmount:]), i64(rec[offGrantLeft:]), i64(rec[offGrantHeld:])
	g.created, g.expires = i64(rec[offGrantCreated:]), i64(rec[offGrantExpires:])
	g.spent, g.expired, g.revoked = i64(rec[offGrantSpent:]), i64(rec[offGrantExpired:]), i64(rec[offGrantRevoked:])
	g.carried, g.paidOff = i64(rec[offGrantCarried:]), i64(rec[offGrantPaidOff:])
	g.first, g.last, g.account = le.Uint64(rec[offFirst:]), le.Uint64(rec[offLast:]), le.Uint32(rec[offAccount:])
	g.paidBefore = le.Uint64(rec[offPaidBefore:])
	g.origin, g.priority = GrantOrigin(rec[offLifeState]), rec[79]
	g.source = le.Uint32(rec[offGrantSource:])
	flags := rec[offGrantFlags]
	g.free = flags&flagGrantFree != 0
	g.wasRevoked = flags&flagGrantRevoked != 0
	g.kept = flags&flagGrantKept != 0
	g.spentFirst = flags&flagGrantSpentFirst != 0
	g.standIn = flags&flagGrantStandIn != 0
	g.priced = flags&flagGrantPriced != 0
	g.restricted = flags&flagGrantRestricted != 0
	g.waiting = (g.amount - g.revoked) * int64(bit(flags&flagGrantWaiting != 0))
}

func (g *grant) encode(rec []byte) {
	putI64(rec[offGrantAmount:], g.amount)
	putI64(rec[offGrantLeft:], g.left)
	putI64(rec[offGrantHeld:], g.held)
	putI64(rec[offGrantCreated:], g.created)
	putI64(rec[offGrantExpires:], g.expires)
	putI64(rec[offGrantSpent:], g.spent)
	putI64(rec[offGrantExpired:], g.expired)
	putI64(rec[offGrantRevoked:], g.revoked)
	putI64(rec[offGrantCarried:], g.carried)
	putI64(rec[offGrantPaidOff:], g.paidOff)
	le.PutUint64(rec[offFirst:], g.first)
	le.PutUint64(rec[offLast:], g.last)
	le.PutUint64(rec[offPaidBefore:], g.paidBefore)
	le.PutUint32(rec[offAccount:], g.account)
	rec[offLifeState], rec[79] = byte(g.origin), g.priority
	le.PutUint32(rec[offGrantSource:], g.source)
	rec[offGrantFlags] = flagGrantFree*bit(g.free) | flagGrantRevoked*bit(g.wasRevoked) | flagGrantKept*bit(g.kept) |
		flagGrantSpentFirst*bit(g.spentFirst) | flagGrantStandIn*bit(g.standIn) | flagGrantPriced*bit(g.priced) |
		flagGrantRestricted*bit(g.restricted) | flagGrantWaiting*bit(g.waiting > 0)
}

func getNumbers(rec []byte, numbers [16]*int64) {
	for i, n := range &numbers {
		if n != nil {
			*n = i64(rec[8*i:])
		}
	}
}

func putNumbers(rec []byte, numbers [16]*int64) {
	for i, n := range &numbers {
		if n != nil {
			putI64(rec[8*i:], *n)
		}
	}
}

// active reports whether some of the account's posted balance is in the grant, or will be.
func (g *grant) active() bool { return g.left > 0 || g.held > 0 || g.waiting > 0 }

// isOfAllowance reports whether an allowance has made the grant.
func (g *grant) isOfAllowance() bool {
	return g.origin == OriginAllowance || g.origin == OriginRollover
}

// compareGrants gives the order of spending: the lowest priority number, restricted credit, the
// earliest end, what was carried over, free before paid, the oldest.
func compareGrants(a, b *grant) int {
	return cmp.Or(
		cmp.Compare(a.priority, b.priority), cmp.Compare(bit(b.restricted), bit(a.restricted)), cmp.Compare(a.expires, b.expires),
		cmp.Compare(bit(b.spentFirst), bit(a.spentFirst)), cmp.Compare(bit(b.free), bit(a.free)), cmp.Compare(a.first, b.first),
	)
}

// withoutNegativeStart returns a grant that has started with -1 as if it had started with 0: see
// startGrants. The -1 is left, or spent if the account owed for charges, and may expire later. The
// rules write such a record, so a member must be able to load it.
func (g *grant) withoutNegativeStart() *grant {
	if min(g.left, g.spent, g.expired) != -1 || g.origin != OriginCaller {
		return g
	}
	sound := *g
	for _, part := range [...]*int64{&sound.left, &sound.spent, &sound.expired} {
		if *part == -1 {
			*part = 0
			sound.revoked--
			break
		}
	}
	return &sound
}

// problem returns the rule that the record breaks, or "".
func (g *grant) problem() string {
	rest := g.amount
	g = g.withoutNegativeStart()
	for _, n := range [...]int64{g.left, g.held, g.spent, g.expired, g.revoked, g.carried, g.waiting} {
		if n < 0 || n > rest {
			return "its parts are more than its amount"
		}
		rest -= n
	}
	switch {
	case rest != 0 || g.amount == 0 && !g.priced:
		return "its parts do not add up to its amount"
	case g.paidOff < 0 || g.paidOff > g.spent:
		return "it has paid off more than it has spent"
	case g.origin > OriginTopUp || g.priority > MaxPriority:
		return "its origin or its priority is not known"
	}
	return ""
}

// grantTable is the table of grants. The wallets list the grants of each account.
type grantTable struct {
	namedTable
	forgettable timers // by forgettableAt
}

func (t *grantTable) forgetDerived() {
	t.namedTable.forgetDerived()
	t.forgettable.reset()
}

func (t *grantTable) at(slot uint32) (g grant) {
	g.decode(t.table.Get(uint64(slot)))
	return g
}

func (t *grantTable) endOf(slot uint32) int64 {
	return i64(t.table.Get(uint64(slot))[offGrantExpires:])
}

// find returns the slot of the newest grant with this id. If first is not 0, it must be the grant
// that this entry made, or its stand-in.
func (t *grantTable) find(id []byte, first uint64) (slot uint32, ok bool) {
	newest := uint64(0)
	t.byID.Find(t.hash(id), func(locator uint64) bool {
		rec := t.table.Get(locator)
		made := le.Uint64(rec[offFirst:])
		wanted := made == first || first == 0 && rec[offGrantFlags]&flagGrantStandIn == 0
		if made > newest && wanted && SameOperationID(t.idOf(rec), id) {
			slot, ok, newest = uint32(locator), true, made
		}
		return false
	})
	return slot, ok
}

// placeByEnd returns the place of a grant in a list that is sorted by end, and then by slot.
func (t *grantTable) placeByEnd(list []uint32, expires int64, slot uint32) int {
	at, _ := slices.BinarySearchFunc(list, slot, func(other, slot uint32) int {
		return cmp.Or(cmp.Compare(t.endOf(other), expires), cmp.Compare(other, slot))
	})
	return at
}

// isListedByEnd reports whether the grant belongs into grantLists.byEnd.
func (g *grant) isListedByEnd() bool { return g.isOfAllowance() && !g.standIn }

// listByEnd and unlistByEnd keep grantLists.byEnd up to date. The record at slot must have g.
func (t *grantTable) listByEnd(list *grantLists, g *grant, slot uint32) {
	if g.isListedByEnd() {
		list.byEnd = slices.Insert(list.byEnd, t.placeByEnd(list.byEnd, g.expires, slot), slot)
	}
}

func (t *grantTable) unlistByEnd(list *grantLists, g *grant, slot uint32) {
	if g.isListedByEnd() {
		list.byEnd = deleteAt(list.byEnd, t.placeByEnd(list.byEnd, g.expires, slot))
	}
}

// grantsOfAllowances returns the slots of the grants that an account's allowances have made, oldest
// first.
func (s *State) grantsOfAllowances(account uint32) []uint32 {
	wallet, ok := s.wallets.byAccount.get(account)
	if !ok {
		return nil
	}
	return slices.SortedFunc(slices.Values(s.wallets.lists[wallet].byEnd), s.grants.compareAges)
}

func (t *grantTable) compareAges(a, b uint32) int {
	return cmp.Compare(le.Uint64(t.table.Get(uint64(a))[offFirst:]), le.Uint64(t.table.Get(uint64(b))[offFirst:]))
}

// deleteAt removes an element. It moves the shorter side of the list, because old grants go first.
func deleteAt(list []uint32, at int) []uint32 {
	if at >= len(list)/2 {
		return slices.Delete(list, at, at+1)
	}
	copy(list[1:], list[:at])
	return list[1:]
}

// commitGrant writes back a grant that the unit has made or changed.
func (s *State) commitGrant(g *grantDraft) {
	t, list := &s.grants, &s.wallets.lists[g.wallet.slot]
	switch {
	case g.standIn && !g.kept, !g.created && g.grant == g.before:
		return
	case g.created:
		var rec []byte
		g.slot, rec = t.next(s.index)
		g.grant.encode(rec)
		t.putID(rec, g.id, s.index)
		t.made(g.slot, rec, s.index)
		s.commitExtras(g)
		if !g.standIn {
			list.all = append(list.all, g.slot)
		}
		t.listByEnd(list, &g.grant, g.slot)
	default:
		hasNewEnd := t.endOf(g.slot) != g.expires
		if hasNewEnd {
			t.unlistByEnd(list, new(t.at(g.slot)), g.slot)
		}
		g.grant.encode(t.table.Begin(uint64(g.slot)))
		t.table.End(uint64(g.slot), s.index)
		if hasNewEnd {
			t.listByEnd(list, &g.grant, g.slot)
		}
	}
	t.forgettable.set(g.slot, s.forgettableAt(&g.grant))
}

// forgetGrants frees at most so many records of empty grants whose time is over.
func (s *State) forgetGrants(most int) {
	t := &s.grants
	for range most {
		k, ok := t.forgettable.first()
		if !ok || k.key >= s.EndedSince() {
			return
		}
		t.forgettable.set(k.slot, never)
		g := t.at(k.slot)
		if s.staysRevoked(&g) {
			g.kept = true
			g.encode(t.table.Begin(uint64(k.slot)))
			t.table.End(uint64(k.slot), s.index)
			continue
		}
		list := s.wallets.listsOf(g.account)
		from, _ := slices.BinarySearchFunc(list.all, k.slot, t.compareAges)
		list.all = deleteAt(list.all, from+slices.Index(list.all[from:], k.slot))
		t.unlistByEnd(list, &g, k.slot)
		s.prices.forgetGrant(k.slot, s.index)
		s.extras.forgetGrant(k.slot, s.index)
		s.bills.forgetGrant(k.slot, s.index)
		s.returns.forgetGrant(k.slot, s.index)
		s.payoffs.forgetGrant(k.slot, s.index)
		s.unpaidDays.forgetGrant(k.slot, s.index)
		s.undisputed.forgetGrant(k.slot, s.index)
		t.remove(k.slot, s.index)
	}
}

// staysRevoked reports whether a grant must stay, so that a refund learns that it was revoked.
func (s *State) staysRevoked(g *grant) bool {
	return g.wasRevoked && g.spent > 0 && s.follows(revokedStaysRevoked)
}

// rebuildGrants derives the indexes of grants. The wallets must be rebuilt first.
func (s *State) rebuildGrants(pause *yielder) error {
	t, used := &s.grants, map[uint32]bool{}
	err := t.scan(pause, func(slot uint32, rec []byte) error {
		if err := t.checkID(slot, rec, used); err != nil {
			return err
		}
		g := t.at(slot)
		wallet, ok := s.wallets.byAccount.get(g.account)
		if problem := g.problem(); problem != "" || !ok {
			return stateError("grant %q of account %d: %s", t.idOf(rec), g.account, cmp.Or(problem, "the account has no wallet"))
		}
		if g.standIn {
			return nil
		}
		list := &s.wallets.lists[wallet]
		if list.all = append(list.all, slot); g.active() {
			list.active = append(list.active, slot)
		}
		if g.isListedByEnd() {
			list.byEnd = append(list.byEnd, slot)
		}
		t.forgettable.set(slot, s.forgettableAt(&g))
		return nil
	})
	if err != nil {
		return err
	}
	sorter := grantSorter{grants: t}
	for i := range s.wallets.lists {
		if err := pause.next(); err != nil {
			return err
		}
		sorter.sort(&s.wallets.lists[i])
	}
	return t.rebuildRests(used)
}
