package ledger

import (
	"slices"

	. "github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/page"
)

// An account's record has one number for its money. If the account gets a grant, an allowance or a
// debt limit above 0, it also gets a *wallet*, which it keeps for ever. The account has flagWallet
// while the wallet has any of the three. Without that flag, nothing here is read.
//
// The posted balance includes the grants. What is in no grant is the *plain balance*:
//
//	posted = plain + left and held of all grants
//
// Floor and debt limit bind the plain balance less its holds, so the end of a grant never takes an
// account beyond them.

// wallet is a decoded wallet record. fsm/ledger/README.md has the table.
type wallet struct {
	account   uint32
	debtLimit int64
	// left is the sum of what is left of the account's grants. due is an instant before which the
	// passing of time does not change the account's money: see nextDue.
	left, due int64
	allowance allowance // the one without a name
	// hasRecords means that some allowance has a record: see allowancetable.go. hasScheduled means
	// that it has had a grant which no ceiling stops: one that starts later, or a top-up with a
	// price.
	hasRecords, hasScheduled bool
	// startsAreSafe means that all such grants were made under startsTakeNothing.
	startsAreSafe bool
	backlog       backlog
}

// Flags of a wallet's record.
const (
	flagAllowanceOn        = 1 << 0
	flagAllowanceFree      = 1 << 1
	flagAllowanceCut       = 1 << 2
	flagWalletHasRecords   = 1 << 3
	flagWalletHasScheduled = 1 << 4
	flagWalletSafeStarts   = 1 << 5
	flagAllowanceUnchecked = 1 << 6 // only in an allowance's own record
)

const offWalletFlags = 110

func (v *wallet) decode(rec []byte) {
	v.allowance.decode(rec)
	v.account = le.Uint32(rec[8:])
	v.due = i64(rec[16:])
	v.left = i64(rec[24:])
	v.debtLimit = i64(rec[32:])
	v.hasRecords = rec[offWalletFlags]&flagWalletHasRecords != 0
	v.hasScheduled = rec[offWalletFlags]&flagWalletHasScheduled != 0
	v.startsAreSafe = rec[offWalletFlags]&flagWalletSafeStarts != 0
	v.backlog = decodeBacklog(rec[offWalletBacklog])
}

func (v *wallet) encode(rec []byte) {
	v.allowance.encode(rec)
	le.PutUint32(rec[8:], v.account)
	putI64(rec[16:], v.due)
	putI64(rec[24:], v.left)
	putI64(rec[32:], v.debtLimit)
	rec[offWalletFlags] |= flagWalletHasRecords*bit(v.hasRecords) | flagWalletHasScheduled*bit(v.hasScheduled) |
		flagWalletSafeStarts*bit(v.startsAreSafe)
	rec[offWalletBacklog] = v.backlog.encode()
}

func (a *allowance) numbers() [16]*int64 {
	return [16]*int64{
		5: &a.amount, 6: &a.rollover, 7: &a.granted,
		8: &a.calendar.length, 9: &a.calendar.anchor, 10: &a.window.n, 11: &a.window.start, 12: &a.window.end,
	}
}

func (a *allowance) decode(rec []byte) {
	getNumbers(rec, a.numbers())
	a.calendar.zone, a.times = le.Uint32(rec[12:]), le.Uint32(rec[104:])
	a.calendar.period, a.priority = Period(rec[108]), rec[109]
	a.on = rec[offWalletFlags]&flagAllowanceOn != 0
	a.free = rec[offWalletFlags]&flagAllowanceFree != 0
	a.cut = rec[offWalletFlags]&flagAllowanceCut != 0
}

func (a *allowance) encode(rec []byte) {
	putNumbers(rec, a.numbers())
	le.PutUint32(rec[12:], a.calendar.zone)
	le.PutUint32(rec[104:], a.times)
	rec[108], rec[109] = byte(a.calendar.period), a.priority
	rec[offWalletFlags] = flagAllowanceOn*bit(a.on) | flagAllowanceFree*bit(a.free) | flagAllowanceCut*bit(a.cut)
}

// walletTable is the table of wallets with its derived indexes.
type walletTable struct {
	table     *page.Table
	byAccount accountMap[uint32] // the wallet's slot
	lists     []grantLists       // by the wallet's slot
	due       timers
}

// grantLists has the slots of one account's grants.
type grantLists struct {
	active []uint32 // in the order of spending
	all    []uint32 // oldest first
	// byEnd has those that allowances have made, in the order of their ends: see placeByEnd.
	byEnd []uint32
}

func (t *walletTable) forgetDerived() {
	t.byAccount, t.lists = accountMap[uint32]{}, nil
	t.due.reset()
}

// of returns the wallet of an account and its slot, or false if it has none.
func (t *walletTable) of(account uint32) (v wallet, slot uint32, ok bool) {
	if slot, ok = t.byAccount.get(account); ok {
		v.decode(t.table.Get(uint64(slot)))
	}
	return v, slot, ok
}

// listsOf returns the grants of an account that has a wallet.
func (t *walletTable) listsOf(account uint32) *grantLists {
	slot, _ := t.byAccount.get(account)
	return &t.lists[slot]
}

// walletDraft is the unit's working copy of a wallet.
type walletDraft struct {
	wallet
	before  wallet
	slot    uint32 // set unless the wallet is created in this unit
	created bool
	owner   *accountDraft
	// grants has all active grants, and the others that the unit uses, in the order of spending.
	grants []*grantDraft
	// passed is the instant up to which the account is caught up. None of its holds that has pinned
	// an ended grant times out before holdDue.
	passed, holdDue int64
	// allowances has those with a record, and the one in the wallet once allowancesOf has added it.
	allowances []*allowanceDraft
	// toldRestricted is the restricted credit that is left according to the entries so far, and
	// general the memory of accountDraft.general.
	toldRestricted int64
	general        account
}

// grantDraft is the unit's working copy of a grant.
type grantDraft struct {
	grant
	grantExtras
	before  grant
	id      []byte
	wallet  *walletDraft
	slot    uint32 // set unless the grant is created in this unit
	created bool
	// revokedLate is what came back to the grant in this unit, after it was revoked.
	revokedLate int64
	// isWon means that this unit has reversed a chargeback of its payment.
	isWon bool
	// price is set if priced is.
	price   *priceDraft
	returns returns
	payoffs payoffs
	// unpaidDays is set only while its payment has gone back.
	unpaidDays unpaidDays
	// bill is that of its period, if it is the first grant and the unit has opened that.
	bill *bill
}

// walletOf returns an account's wallet, or nil if nothing in it matters for spending.
func (u *unit) walletOf(t *accountDraft) *walletDraft {
	if t.flags&flagWallet == 0 {
		return nil
	}
	return u.openWallet(t)
}

// hasHadWallet reports whether an account has a wallet, even an empty one.
func (u *unit) hasHadWallet(t *accountDraft) bool {
	_, stored := u.state.wallets.byAccount.get(t.slot)
	return stored || t.wallet != nil
}

// openWallet returns the wallet of an account, and makes one if it has none.
func (u *unit) openWallet(t *accountDraft) *walletDraft {
	if t.wallet != nil {
		return t.wallet
	}
	d := reuse(&u.wallets)
	v, slot, exists := u.state.wallets.of(t.slot)
	v.account = t.slot
	*d = walletDraft{wallet: v, before: v, slot: slot, created: !exists, owner: t, grants: d.grants[:0], allowances: d.allowances[:0]}
	d.passed = u.now()
	d.holdDue = v.due
	t.wallet = d
	t.flags |= flagWallet // until updateWallets decides
	if exists {
		for _, g := range u.state.wallets.lists[slot].active {
			u.loadGrant(d, g)
		}
		d.toldRestricted = t.restricted().left
	}
	if d.hasRecords {
		u.loadAllowances(d)
	}
	return d
}

func (u *unit) loadGrant(d *walletDraft, slot uint32) *grantDraft {
	rec, g := u.state.grants.table.Get(uint64(slot)), u.addGrantDraft(d)
	g.grant.decode(rec)
	u.state.readExtras(slot, &g.grantExtras)
	g.returns = u.state.returnsOf(slot)
	if c, ok := u.state.payoffs.reader(slot); ok {
		g.payoffs.code(&c)
	}
	if c, ok := u.state.unpaidDays.reader(slot); ok {
		g.unpaidDays.code(&c)
	}
	if g.restricted {
		d.owner.flags |= flagRestricted // until updateWallets decides
	}
	g.before, g.slot, g.id = g.grant, slot, u.state.grants.idOf(rec)
	if g.priced {
		g.price = u.loadPrice(u.state.prices.ofGrant[slot] - 1)
	}
	return g
}

func (u *unit) addGrantDraft(d *walletDraft) *grantDraft {
	g := reuse(&u.grants)
	*g = grantDraft{wallet: d}
	d.grants = append(d.grants, g)
	return g
}

// opened returns the unit's copy of one of the wallet's stored grants, or nil if it has none yet.
func (d *walletDraft) opened(slot uint32) *grantDraft {
	for _, g := range d.grants {
		if g.slot == slot && !g.created {
			return g
		}
	}
	return nil
}

// openGrantAt returns the unit's copy of one of the wallet's grants.
func (u *unit) openGrantAt(d *walletDraft, slot uint32) *grantDraft {
	if g := d.opened(slot); g != nil {
		return g
	}
	g := u.loadGrant(d, slot)
	d.sort()
	return g
}

// openedBySlot returns the stored grants that the unit has opened, also those that passTime has
// taken off their wallet's list. It is for a refund, which may open any number of grants.
func (u *unit) openedBySlot() map[uint32]*grantDraft {
	opened := map[uint32]*grantDraft{}
	for _, g := range u.grants {
		if !g.created {
			opened[g.slot] = g
		}
	}
	return opened
}

func (d *walletDraft) sort() {
	slices.SortFunc(d.grants, func(a, b *grantDraft) int { return compareGrants(&a.grant, &b.grant) })
}

// totals returns how much of the account's posted balance is left in grants, and held in them.
func (d *walletDraft) totals() (left, held int64) {
	for _, g := range d.grants {
		left, held = left+g.left, held+g.held
	}
	return left, held
}

// plain returns the plain balance of the wallet's account.
func (d *walletDraft) plain() int64 {
	left, held := d.totals()
	return d.owner.posted - left - held
}

// activeGrants returns how many grants are active, and how many of those have not ended. The grant
// that an open top-up with a price will buy counts too.
func (d *walletDraft) activeGrants(now int64) (active, open int) {
	if d.owner.flags&flagAwaitsGrant != 0 {
		active, open = 1, 1
	}
	for _, g := range d.grants {
		if g.active() {
			active++
			open += int(bit(g.expires > now))
		}
	}
	return active, open
}

// nextRenewal returns when the first of the wallet's allowances renews, or never.
func (d *walletDraft) nextRenewal() int64 {
	due := d.allowance.nextRenewal()
	for _, a := range d.allowances {
		due = min(due, a.nextRenewal())
	}
	return due
}

// nextDue returns the next instant at which the passing of time may need an entry for the account.
// Money that is pinned counts too: it expires when both its grant and its hold have ended, and a
// chargeback takes it when its hold has.
func (s *State) nextDue(d *walletDraft) int64 {
	due := d.nextRenewal()
	for _, g := range d.grants {
		if at := g.warnsAt(); at > d.passed && g.active() {
			due = min(due, at)
		}
		switch pinned := g.held > 0 && s.follows(pinnedMoneyExpiresOnTime); {
		case g.waiting > 0:
			due = min(due, g.starts)
		case pinned && g.isClaimed() && g.expires > d.passed:
			due = min(due, g.expires, d.holdDue)
		case g.left > 0, pinned && g.expires > d.passed:
			due = min(due, g.expires)
		case pinned:
			due = min(due, d.holdDue)
		}
	}
	return due
}

// updateWallets brings what follows from the unit's grants up to date, in wallets and accounts.
func (u *unit) updateWallets() {
	for _, d := range u.wallets {
		d.left, _ = d.totals()
		if d == u.paused {
			d.due = u.resumesAt
		} else {
			d.due, d.backlog = u.state.nextDue(d), backlog{}
		}
		d.hasRecords = slices.ContainsFunc(d.allowances, (*allowanceDraft).needsRecord)
		d.owner.flags = d.owner.flags&^(flagWallet|flagRestricted) | d.flags()
	}
}

// flags returns the flags of its account that follow from the wallet.
func (d *walletDraft) flags() (flags uint32) {
	for _, g := range d.grants {
		if g.active() {
			flags |= flagWallet | flagRestricted*uint32(bit(g.restricted))
		}
	}
	if d.debtLimit != 0 || d.allowance.on || slices.ContainsFunc(d.allowances, func(a *allowanceDraft) bool { return a.on }) {
		flags |= flagWallet
	}
	return flags
}

// commitWallets writes back the unit's wallets and grants, and updates the derived indexes.
func (s *State) commitWallets(u *unit) {
	t := &s.wallets
	for _, d := range u.wallets {
		switch {
		case d.created:
			slot, rec := t.table.Append(s.index)
			d.encode(rec)
			t.table.End(slot, s.index)
			d.slot, t.lists = uint32(slot), append(t.lists, grantLists{})
			t.byAccount.add(d.account, d.slot)
		case d.wallet != d.before:
			d.encode(t.table.Begin(uint64(d.slot)))
			t.table.End(uint64(d.slot), s.index)
		}
		if d.due != d.before.due {
			t.due.set(d.slot, d.due)
		}
	}
	s.commitAllowances(u)
	for _, g := range u.grants {
		s.commitGrant(g)
		s.commitReturns(g)
		if g.revokedLate > 0 && g.source != 0 {
			s.addRepayment(g.source-1, g.revokedLate)
		}
	}
	for _, d := range u.wallets {
		list := &t.lists[d.slot]
		list.active = list.active[:0]
		for _, g := range d.grants {
			if g.active() {
				list.active = append(list.active, g.slot)
			}
		}
	}
}

func (s *State) rebuildWallets(pause *yielder) error {
	t := &s.wallets
	t.lists = make([]grantLists, t.table.Len())
	for slot := range uint32(t.table.Len()) {
		if err := pause.next(); err != nil {
			return err
		}
		var v wallet
		v.decode(t.table.Get(uint64(slot)))
		if _, twice := t.byAccount.get(v.account); twice || uint64(v.account) >= s.accounts.Len() {
			return stateError("wallet %d belongs to account %d, which is not among the %d accounts or already has a wallet",
				slot, v.account, s.accounts.Len())
		}
		a := &v.allowance
		lacksZone := a.exists() && !s.zones.holds(&a.calendar)
		if v.debtLimit < 0 || lacksZone || a.on && !a.exists() {
			return stateError("wallet %d has a debt limit of %d and the allowance %+v", slot, v.debtLimit, *a)
		}
		t.byAccount.add(v.account, slot)
		t.due.set(slot, v.due)
	}
	return nil
}
