package ledger

import (
	"bytes"

	. "github.com/ballastdb/ballast/fsm/format"
)

// unit is one change of the books that happens wholly or not at all: an operation, an atomic group,
// or what has fallen due for an account.
//
// The rules about money are its methods. They read the state, and change only *drafts*: working
// copies of accounts, wallets, holds and so on, and the entries that will tell of them. A draft
// stays at its address, and nil always means none. Grants, holds and caps are in one package
// because one operation changes the drafts of all of them.
//
//	newUnit ── evaluate each operation, or passTime ── State.commit
//
// A unit that is not committed leaves no trace. That is how a refusal takes back a group, and how a
// read looks at an account that is due: see projected.
type unit struct {
	state *State
	// due is the instant from which the next entries count, or 0 for log time: see due.go.
	due int64
	// committed is set once the drafts are written.
	committed bool
	// unchecked has the grants that writeDown must check.
	unchecked []*grantDraft
	// skipsTopUps means that the unit only reports something, and decides about no top-up.
	skipsTopUps bool
	// instants is how many instants passTime has done. If it leaves a wallet due, that is paused,
	// and continues at resumesAt.
	instants  int
	paused    *walletDraft
	resumesAt int64

	// What settle still has to do: debtors may be able to pay debt, and grants of returnedTo have
	// got money back, or may have an excess.
	debtors    []*accountDraft
	returnedTo *walletDraft

	// The drafts, in the order in which they were opened. That order decides their slots and the
	// order of notices. Their memory is reused, so that the usual operation does not allocate.
	accounts    []*accountDraft
	bySlot      map[uint32]*accountDraft // has all accounts if there are more than fewAccounts
	newAccounts []*accountDraft
	newLedgers  []newLedger
	entries     []*entryDraft
	holds       []*holdDraft
	wallets     []*walletDraft
	grants      []*grantDraft
	allowances  []*allowanceDraft
	pins        []pin
	debts       []*debtDraft
	prices      []*priceDraft
	disputes    []*disputeDraft
	disputeAt   map[uint32]*disputeDraft // the stored ones, by slot
	velocities  []*velocityDraft
	budgets     []*budgetDraft
	lows        []*lowDraft
	labels      []*labelDraft
	reversals   []reversal
	dailySums   []*dailySum
	topUps      []*topUpDraft
	policies    []*policyDraft
	automatics  []*automatic
	texts       []byte  // see textOf
	request     request // see evaluate

	// The memory of what capsFor and budgetsFor return.
	boundCaps    []boundCap
	boundBudgets []*budgetDraft
}

// accountDraft is the unit's working copy of an account.
type accountDraft struct {
	account
	id      []byte // aliases the record, or the operation that creates the account
	slot    uint32
	created bool
	standby bool // it is created as its ledger's standby account
	// ledgerLimit is set on a ledger's account of credits if the unit sets the ledger's debt limit.
	ledgerLimit *debtLimit
	// used and expired say that the unit may have made a top-up due: see topupdue.go.
	used, expired bool

	// These are set once the unit has opened them.
	parent   *accountDraft
	levels   levels
	wallet   *walletDraft
	debt     *debtDraft
	disputes []*disputeDraft // only those that the unit creates
	velocity *velocityDraft
	budget   *budgetDraft
	capLists []capList
	policy   *policyDraft
	low      *lowDraft   // only if the unit sets the threshold
	labels   *labelDraft // only if the unit changes them
}

// newLedger is a ledger that the unit creates.
type newLedger struct {
	ledger
	slot uint32
}

// fewAccounts is up to how many accounts are searched one by one.
const fewAccounts = 8

// newUnit returns an empty unit. It reuses the previous one, and so discards its drafts.
func (s *State) newUnit() *unit {
	u := &s.unit
	if len(u.accounts) > fewAccounts {
		clear(u.bySlot)
	}
	u.state = s
	u.committed, u.skipsTopUps = false, false
	u.instants, u.paused = 0, nil
	u.debtors = u.debtors[:0]
	u.unchecked = u.unchecked[:0]
	u.returnedTo = nil
	u.accounts = u.accounts[:0]
	u.newAccounts = u.newAccounts[:0]
	u.newLedgers = u.newLedgers[:0]
	u.entries = u.entries[:0]
	u.holds = u.holds[:0]
	u.wallets = u.wallets[:0]
	u.grants = u.grants[:0]
	u.allowances = u.allowances[:0]
	u.pins = u.pins[:0]
	u.debts = u.debts[:0]
	u.prices = u.prices[:0]
	u.disputes, u.disputeAt = u.disputes[:0], nil
	u.velocities = u.velocities[:0]
	u.budgets = u.budgets[:0]
	u.lows = u.lows[:0]
	u.labels = u.labels[:0]
	u.reversals = u.reversals[:0]
	u.dailySums = u.dailySums[:0]
	u.topUps = u.topUps[:0]
	u.policies = u.policies[:0]
	u.automatics = u.automatics[:0]
	u.texts = u.texts[:0]
	return u
}

// keptDrafts is how many drafts the unit may keep between calls. The largest group of usual
// operations needs fewer.
const keptDrafts = 8 * MaxGroup

// shrink gives back the memory that an unusually large unit has needed.
func (u *unit) shrink() {
	if max(cap(u.entries), cap(u.holds), cap(u.grants), cap(u.disputes)) > keptDrafts {
		*u = unit{}
	}
}

// reuse adds an element to a list of drafts and returns it. The element may still have the contents
// of an earlier unit.
func reuse[T any](list *[]*T) *T {
	n := len(*list)
	if n < cap(*list) && (*list)[:n+1][n] != nil {
		*list = (*list)[:n+1]
	} else {
		*list = append(*list, new(T))
	}
	return (*list)[n]
}

// now returns log time.
func (u *unit) now() int64 { return u.state.meta.logTime }

func (u *unit) follows(r rule) bool { return u.state.follows(r) }

// textOf returns the operation's id as callers write it. The result is valid until the unit ends.
func (u *unit) textOf(op *Operation) []byte {
	if !op.UUID {
		return op.ID
	}
	at := len(u.texts)
	u.texts = AppendUUID(u.texts, op.ID)
	return u.texts[at:]
}

// open returns the draft of the account at slot.
func (u *unit) open(slot uint32) *accountDraft {
	if t := u.opened(slot); t != nil {
		return t
	}
	rec := u.state.accounts.Get(uint64(slot))
	t := u.addAccount(slot, accountID(rec))
	if t.decode(rec); t.flags&flagRestricted != 0 { // its available balance depends on its grants
		u.openWallet(t)
	}
	return t
}

// opened returns the unit's draft of an account, or nil if it has none.
func (u *unit) opened(slot uint32) *accountDraft {
	if len(u.accounts) > fewAccounts {
		return u.bySlot[slot]
	}
	for _, t := range u.accounts {
		if t.slot == slot {
			return t
		}
	}
	return nil
}

// flagsAt returns an account's flags without opening it, which would write its record again.
func (u *unit) flagsAt(slot uint32) uint32 {
	if t := u.opened(slot); t != nil {
		return t.flags
	}
	return u.state.storedAccount(slot).flags
}

// create adds a new account to the unit.
func (u *unit) create(a account, id []byte) *accountDraft {
	t := u.addAccount(uint32(u.nextAccount()), id)
	t.account = a
	t.created = true
	u.newAccounts = append(u.newAccounts, t)
	return t
}

// nextAccount returns the slot for the next new account.
func (u *unit) nextAccount() uint64 { return u.state.accounts.Len() + uint64(len(u.newAccounts)) }

func (u *unit) addAccount(slot uint32, id []byte) *accountDraft {
	t := reuse(&u.accounts)
	*t = accountDraft{slot: slot, id: id, levels: t.levels[:0], capLists: t.capLists[:0]}
	switch n := len(u.accounts); {
	case n == fewAccounts+1:
		if u.bySlot == nil {
			u.bySlot = map[uint32]*accountDraft{}
		}
		for _, t := range u.accounts {
			u.bySlot[t.slot] = t
		}
	case n > fewAccounts:
		u.bySlot[slot] = t
	}
	return t
}

// find opens the account with this id, which may be one that the unit creates, or returns nil.
func (u *unit) find(id []byte) *accountDraft {
	return u.resolve(id, &lookup{hash: u.state.byID.Hash(id)})
}

// resolve does the same as find for an id that lookAhead has looked up.
func (u *unit) resolve(id []byte, l *lookup) *accountDraft {
	if slot, ok := u.state.findAt(id, l); ok {
		return u.open(slot)
	}
	for _, t := range u.newAccounts {
		if bytes.Equal(t.id, id) {
			return t
		}
	}
	return nil
}

// ledgerNamed returns the slot of the ledger with this name, which may be one that the unit
// creates.
func (u *unit) ledgerNamed(name []byte) (slot uint32, ok bool) {
	if slot, ok := u.state.ledgerSlots[string(name)]; ok {
		return slot, true
	}
	for i := range u.newLedgers {
		if n := &u.newLedgers[i]; bytes.Equal(n.name, name) {
			return n.slot, true
		}
	}
	return 0, false
}

// ledgerAt returns the ledger at a slot, which may be one that the unit creates.
func (u *unit) ledgerAt(slot uint32) *ledger {
	if n, stored := uint64(slot), u.state.ledgers.Len(); n >= stored {
		return &u.newLedgers[n-stored].ledger
	}
	return new(decodeLedger(u.state.ledgers.Get(uint64(slot))))
}

// systemAccounts returns the slots of a ledger's two system accounts.
func (u *unit) systemAccounts(ledger uint32) (credits, debits uint32) {
	if n, stored := uint64(ledger), u.state.ledgers.Len(); n >= stored {
		l := &u.newLedgers[n-stored]
		return l.credits, l.debits
	}
	return u.state.systemAccounts(ledger)
}

// creditsAccount opens the system account that credits come from.
func (u *unit) creditsAccount(ledger uint32) *accountDraft {
	credits, _ := u.systemAccounts(ledger)
	return u.open(credits)
}

// debitsAccount opens the system account that debits go to.
func (u *unit) debitsAccount(ledger uint32) *accountDraft {
	_, debits := u.systemAccounts(ledger)
	return u.open(debits)
}
