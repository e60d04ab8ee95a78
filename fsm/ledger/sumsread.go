package ledger

import (
	"cmp"
	"slices"
	"sync"

	. "github.com/ballastdb/ballast/fsm/format"
)

// This file has what reports need from the state besides accounts: see package fsm/sums.

// ExpiredSlot returns the slot of the account that receives a ledger's expired grants. It returns
// false if the ledger has not had a grant yet.
func (s *State) ExpiredSlot(ledger string) (uint32, bool) {
	return s.find(systemID([]byte(ledger), expiredSuffix))
}

// A ledger is small if it has at most smallLedger accounts, and at most one in smallPart of all.
const (
	smallLedger = 1000
	smallPart   = 4
)

// SmallLedger returns all accounts of a ledger in order of opening, if it is small. Reading these
// costs less than a pin, which reads those of all ledgers. Call PrepareListing first.
func (s *State) SmallLedger(name string) (accounts []Account, small bool) {
	most := int(min(smallLedger, s.accounts.Len()/smallPart))
	if most == 0 {
		return nil, false
	}
	accounts, next := s.Accounts(AccountQuery{Ledger: name, Limit: most, IncludeSystem: true})
	if next != "" {
		return nil, false
	}
	slices.SortFunc(accounts, func(a, b Account) int { return cmp.Compare(a.Slot, b.Slot) })
	return accounts, true
}

// FreeCredit returns how much of an account's posted balance is in free grants, at log time.
func (s *State) FreeCredit(account []byte) (free int64) {
	grants, _ := s.ActiveGrants(account)
	for i := range grants {
		if grants[i].Free {
			free += grants[i].Left + grants[i].Held
		}
	}
	return free
}

// Unwritten returns the entries that are still to be written for the account at slot, oldest first.
// They have only their kind, accounts, amount and extension, and the sequence numbers that they
// would get if they were written next.
func (s *State) Unwritten(slot uint32) (entries []Entry) {
	if !s.isDue(slot) {
		return nil
	}
	u, _ := s.projected(slot, s.meta.logTime)
	for _, e := range u.entries {
		entries = append(entries, Entry{
			Kind: e.Kind, Time: s.meta.logTime, HasDebit: e.HasDebit, HasCredit: e.HasCredit, DebitSlot: e.DebitSlot, CreditSlot: e.CreditSlot,
			Amount: e.Amount, Extension: e.Extension, Sequence: e.sequence,
		})
	}
	return entries
}

// PinFreeCredit adds the grants to accounts that were pinned under the same exclusive access. From
// the first account that Each yields, the map has the free credit of all accounts by their slots.
func (s *State) PinFreeCredit(p *Pinned, lock sync.Locker) map[uint32]int64 {
	free := map[uint32]int64{}
	p.moreBytes = func() uint64 { return mapBytes(free) }
	p.sides = append(p.sides, sideView{s.space.ViewOf(lock, tableGrants), grantBytes, func(rec []byte) {
		var g grant
		if g.decode(rec); g.origin != 0 && g.free && g.active() {
			free[g.account] += g.left + g.held
		}
	}})
	return free
}

// Holdings is what the revenue report needs to know of all accounts, besides their balances.
type Holdings struct {
	// Granted has, by the account's slot, how much of the posted balance is in grants. AtFace has
	// what its paid grants are worth in the ledger's asset.
	Granted, AtFace []int64
	// Foreign has the values of the grants whose price is in another currency.
	Foreign []ForeignValue
	// Disputed has the debts from chargebacks, and Unpaid those beyond the overdraft.
	Disputed, Unpaid map[uint32]int64
}

// ForeignValue is the deferred value of one grant, in minor units of its currency.
type ForeignValue struct {
	Value    int64
	Account  uint32
	Currency [currencyBytes]byte
}

// PinHoldings does the same as PinFreeCredit for the holdings.
func (s *State) PinHoldings(p *Pinned, lock sync.Locker) *Holdings {
	h := &Holdings{Disputed: map[uint32]int64{}, Unpaid: map[uint32]int64{}}
	p.moreBytes = func() uint64 {
		return sliceBytes(h.Granted) + sliceBytes(h.AtFace) + sliceBytes(h.Foreign) + mapBytes(h.Disputed) + mapBytes(h.Unpaid)
	}
	p.begin = func() { // without the lock, because these may be large
		h.Granted = make([]int64, p.count)
		h.AtFace = make([]int64, p.count)
	}
	p.sides = append(
		p.sides,
		sideView{s.space.ViewOf(lock, tableGrants), grantBytes, h.noteGrant},
		sideView{s.space.ViewOf(lock, tablePrices), priceBytes, h.notePrice},
		sideView{s.space.ViewOf(lock, tableDebts), debtBytes, h.noteDebt},
		sideView{s.space.ViewOf(lock, tableUnpaidDebts), unpaidDebtBytes, h.noteUnpaid},
	)
	return h
}

func (h *Holdings) noteGrant(rec []byte) {
	var g grant
	if g.decode(rec); g.origin == 0 {
		return
	}
	h.Granted[g.account] += g.left + g.held
	if !g.free && !g.priced {
		h.AtFace[g.account] = saturatingAdd(h.AtFace[g.account], g.left+g.held)
	}
}

func (h *Holdings) notePrice(rec []byte) {
	var p price
	switch p.decode(rec); {
	case p.value == 0:
	case p.currency == "":
		h.AtFace[p.account] = saturatingAdd(h.AtFace[p.account], p.value)
	default:
		h.Foreign = append(h.Foreign, ForeignValue{p.value, p.account, [currencyBytes]byte(rec[offPriceCurrency:])})
	}
}

func (h *Holdings) noteDebt(rec []byte) {
	var v debt
	if v.decode(rec); v.disputed != 0 {
		h.Disputed[v.account] = v.disputed
	}
}

func (h *Holdings) noteUnpaid(rec []byte) {
	if amount := i64(rec[offUnpaidAmount:]); amount != 0 {
		h.Unpaid[le.Uint32(rec[offUnpaidAccount:])] = amount
	}
}
