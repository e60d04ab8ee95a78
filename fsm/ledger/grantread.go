package ledger

import (
	"cmp"
	"slices"

	. "github.com/ballastdb/ballast/fsm/format"
)

// Grant is a grant as returned to readers. It shows the grant at log time, even if the entry about
// its end is not written yet.
type Grant struct {
	ID, Account, Ledger string
	Scale               uint8 // decimal places of the amounts below
	Origin              GrantOrigin
	Priority            uint8
	Free                bool
	GrantExtras
	// Amount = Left + Held + Spent + Expired + Revoked + Carried + Waiting, in minor units.
	Amount, Left, Held, Spent, Expired, Revoked, Carried, Waiting int64
	// Created and Expires are in Unix nanoseconds. Expires is 0 if the grant never ends.
	Created, Expires int64
	// Ended is set from Expires on. WasRevoked says that a caller ended it.
	Ended, WasRevoked bool
	// Sequence numbers of its first and newest entries. Both are 0 for an allowance's grant whose
	// entry is not written yet.
	FirstSequence, LastSequence uint64
	// Price is what the customer paid for it, and Deferred the part of that which is not earned or
	// lost yet. Both are 0 if it has no price. They are in minor units of Currency, or of the
	// ledger if that is empty.
	Price, Deferred int64
	HasPrice        bool
	Currency        string
}

// grantReader reads the grants of one account.
type grantReader struct {
	s       *State
	account Account
	// changed has the grants that catching up the account changes or makes, oldest new one first.
	changed []*grantDraft
	// projected is the wallet once the account is caught up, or nil if the account is not due.
	projected *walletDraft
}

func (s *State) readGrants(account uint32) grantReader {
	r := grantReader{s: s}
	r.account.ID, r.account.Ledger, r.account.Scale, _ = s.AccountNames(account)
	if s.isDue(account) {
		u, t := s.projected(account, s.meta.logTime)
		r.changed = u.grants
		r.projected = t.wallet
	}
	return r
}

// at returns the stored grant at slot.
func (r *grantReader) at(slot uint32) Grant {
	g := r.s.grants.at(slot)
	var extras grantExtras
	r.s.readExtras(slot, &extras)
	var paid *price
	if at, ok := r.s.prices.slotOfGrant(slot); ok {
		paid = new(r.s.prices.at(at))
	}
	if i := slices.IndexFunc(r.changed, func(d *grantDraft) bool { return !d.created && d.slot == slot }); i >= 0 {
		last := g.last
		g, g.last = r.changed[i].grant, last
		paid = r.changed[i].paid()
	}
	return r.view(&g, &extras, paid, r.s.grants.idOf(r.s.grants.table.Get(uint64(slot))))
}

// unwritten returns the grants that catching up the account makes, newest first.
func (r *grantReader) unwritten() (grants []Grant) {
	for _, d := range slices.Backward(r.changed) {
		if d.created {
			grants = append(grants, r.viewUnwritten(d))
		}
	}
	return grants
}

func (r *grantReader) viewUnwritten(d *grantDraft) Grant {
	g := r.view(&d.grant, &d.grantExtras, d.paid(), d.id)
	g.FirstSequence, g.LastSequence = 0, 0
	return g
}

// paid returns the grant's price, or nil.
func (g *grantDraft) paid() *price {
	if !g.priced {
		return nil
	}
	return &g.price.price
}

func (r *grantReader) view(g *grant, extras *grantExtras, paid *price, id []byte) Grant {
	v := Grant{
		ID: string(id), Account: r.account.ID, Ledger: r.account.Ledger, Scale: r.account.Scale,
		Origin: g.origin, Priority: g.priority, Free: g.free, GrantExtras: extras.shown(), Waiting: g.waiting,
		Amount: g.amount, Left: g.left, Held: g.held, Spent: g.spent, Expired: g.expired, Revoked: g.revoked, Carried: g.carried,
		Created: g.created, Expires: zeroIfNever(g.expires), Ended: g.expires <= r.s.meta.logTime, WasRevoked: g.wasRevoked,
		FirstSequence: g.first, LastSequence: g.last,
	}
	if paid != nil && paid.of != priceAtFace {
		v.HasPrice = true
		v.Price = paid.amount
		v.Deferred = paid.value
		v.Currency = paid.currency
	}
	return v
}

// Grant returns a grant by id. It returns false if there is none, or if it is empty and ended so
// long ago that it is forgotten.
func (s *State) Grant(id []byte) (Grant, bool) {
	slot, ok := s.grants.find(id, 0)
	if ok {
		r := s.readGrants(s.grants.at(slot).account)
		return r.at(slot), true
	}
	if account, ok := s.dueAccountOf(id); ok {
		r := s.readGrants(account)
		for _, g := range r.unwritten() {
			if SameOperationID([]byte(g.ID), id) {
				return g, true
			}
		}
	}
	return Grant{}, false
}

// GrantOrigin returns the ledger of a grant and the entry that made it, or false like Grant. It
// catches up the grant's account only if that entry is not written yet.
func (s *State) GrantOrigin(id []byte) (ledger string, first uint64, ok bool) {
	g, ok := s.AsWritten().Grant(id)
	if !ok {
		g, ok = s.Grant(id)
	}
	return g.Ledger, g.FirstSequence, ok
}

// ActiveGrants returns the grants of an account that have money left, held or waiting, in the order
// of spending. It returns false if the account does not exist.
func (s *State) ActiveGrants(account []byte) (grants []Grant, ok bool) {
	slot, ok := s.find(account)
	wallet, hasWallet := s.wallets.byAccount.get(slot)
	if !ok || !hasWallet {
		return nil, ok
	}
	r := s.readGrants(slot)
	if r.projected == nil {
		for _, at := range s.wallets.lists[wallet].active {
			grants = append(grants, r.at(at))
		}
		return grants, true
	}
	for _, d := range r.projected.grants {
		switch {
		case !d.active():
		case d.created:
			grants = append(grants, r.viewUnwritten(d))
		default:
			grants = append(grants, r.at(d.slot))
		}
	}
	return grants, true
}

// AllGrants lists the remembered grants of an account, newest first. It returns up to limit grants
// that were made before an entry, or the newest if before is 0. The first page has all grants whose
// entries are not written yet, even beyond the limit, because no later page could name them. next
// is the value of before for the next page, or 0 at the end.
func (s *State) AllGrants(account []byte, before uint64, limit int) (grants []Grant, next uint64, ok bool) {
	slot, ok := s.find(account)
	wallet, hasWallet := s.wallets.byAccount.get(slot)
	if !ok || !hasWallet {
		return nil, 0, ok
	}
	r, all := s.readGrants(slot), s.wallets.lists[wallet].all
	if before == 0 {
		grants = r.unwritten()
	} else {
		n, _ := slices.BinarySearchFunc(all, before, func(slot uint32, before uint64) int { return cmp.Compare(s.grants.at(slot).first, before) })
		all = all[:n]
	}
	for _, at := range slices.Backward(all) {
		if len(grants) >= limit {
			return grants, s.grants.at(at).first + 1, true
		}
		grants = append(grants, r.at(at))
	}
	return grants, 0, true
}

// Allowance is an account's allowance as returned to readers.
type Allowance struct {
	AllowanceTerms
	Priority uint8
	Free     bool
	Only     CodeSet
	// Period is the number of the present period, counted from 1, and 0 before the first. Start and
	// End are its instants in Unix nanoseconds; before the first, End is when that begins. Renews
	// says whether a grant follows at End.
	Number     int64
	Start, End int64
	Renews     bool
	// CutByCeiling says that the account's ceiling left no room for all of the present period's
	// grant.
	CutByCeiling bool
	// Credit is what the present period has, with what was carried into it. Spent is how much of
	// that was spent.
	Credit, Spent int64
	// Price is what each period costs, or 0. Currency is as in Grant.
	Price    int64
	Currency string
}

// Allowances returns the allowances of an account in order of name, also those that have ended. It
// returns false if the account does not exist.
func (s *State) Allowances(account []byte) (list []Allowance, known bool) {
	slot, known := s.find(account)
	if _, hasWallet := s.wallets.byAccount.get(slot); !known || !hasWallet {
		return nil, known
	}
	u, t := s.projected(slot, s.meta.logTime)
	for _, a := range u.allowancesOf(t.wallet) {
		list = append(list, u.viewAllowance(a))
	}
	return list, true
}

// Allowance returns one of an account's allowances. known is false if the account does not exist,
// and ok is false if it has no such allowance.
func (s *State) Allowance(account []byte, name string) (v Allowance, known, ok bool) {
	list, known := s.Allowances(account)
	if i := slices.IndexFunc(list, func(a Allowance) bool { return a.Name == name }); i >= 0 {
		return list[i], true, true
	}
	return v, known, false
}

func (u *unit) viewAllowance(a *allowanceDraft) Allowance {
	paid := u.priceOfAllowance(a)
	v := Allowance{
		Name: a.name.String(), Off: !a.on, Amount: a.amount, Schedule: u.state.zones.scheduleOf(&a.calendar), Rollover: a.rollover,
		Times: a.times, Alerts: a.alerts,
		Priority: a.priority, Free: a.free, Only: a.only, Renews: a.on && a.hasPeriod(a.window.n+1), Price: paid.amount, Currency: paid.currency,
	}
	if a.window.n < 0 {
		v.End = a.window.end
	} else if a.running(u.now()) {
		v.Number, v.Start, v.End = a.window.n+1, a.window.start, a.window.end
		v.CutByCeiling = a.cut
		v.Spent, v.Credit = u.useOfPeriod(a)
	}
	return v
}

// UnwrittenBy returns what the entries that are still to be written for an account add to its
// posted balance and to its restricted credit, as far as they count from an instant up to at.
func (s *State) UnwrittenBy(slot uint32, at int64) (posted, restricted int64) {
	if !s.isDue(slot) {
		return 0, 0
	}
	_, t := s.projected(slot, min(at, s.meta.logTime))
	stored := s.storedAccount(slot)
	return t.posted - stored.posted, t.restricted().left - s.storedRestricted(slot, &stored).left
}

// MayBeLate reports whether an account can have entries that count from before their log time.
// For an account with a parent, these are the holds that expired while its root was due.
func (s *State) MayBeLate(a *Account) bool {
	_, hasWallet := s.wallets.byAccount.get(s.families.rootOf(a.Slot))
	return hasWallet || a.System && s.wallets.table.Len() > 0
}

// WrittenThrough reports whether all entries that count from an instant up to at are written, as
// far as log time has come.
func (s *State) WrittenThrough(at int64) bool { return !s.dueBy(min(at, s.meta.logTime)) }
