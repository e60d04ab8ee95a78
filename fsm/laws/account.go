package laws

import (
	"strings"

	"github.com/ballastdb/ballast/fsm/format"
)

// This file follows accounts, grants and holds through their entries.

// role says what an account is for.
type role uint8

const (
	customer role = iota
	credits
	debits
	expired
)

type account struct {
	id     string
	role   role
	root   *account // the account that pays for it: itself, unless it has a parent
	parent *account // nil: it has none
	stop   stop

	posted, held int64
	// left and pinned are the money of its grants that is free, and that holds have set aside.
	left, pinned int64
	grants       []*grant
	holds        []*hold // open ones
	floor        int64
	debtLimit    debtLimit // its own; for an account of credits, the ledger's
	ledger       *account  // its ledger's account of credits
	hasCeiling   bool
	hadCeiling   bool

	debts
	disputes
	writeOffs
	restrictions
	allowances map[string]*allowance
	caps
	spendings  map[uint64]*spending // of itself and the accounts below it, by their entries
	excessCode uint32               // of the capture whose excess is the next entry
	card       card
	toldLow    bool // its last entry about crossing its threshold is low_balance
	months     map[string]*Flows
	reading    *Reading // after the step before; nil: there is none
}

// plain returns the plain balance.
func (a *account) plain() int64 { return a.posted - a.left - a.pinned }

// shortfall returns how far the plain balance that is not held is below 0.
func (a *account) shortfall() int64 { return max(0, a.held-a.pinned-a.plain()) }

func (a *account) openGrants(now int64) (n int) {
	for _, g := range a.grants {
		if !g.revoked && (g.expires == 0 || g.expires > now) {
			n++
		}
	}
	return n
}

type grant struct {
	account          *account
	origin           format.GrantOrigin
	free, revoked    bool
	forgotten        bool // revoked, and missing from the state when the version was raised
	amount           int64
	left, held       int64
	created, expires int64
	returned         int64 // when money last came back to it
	format.GrantExtras
	waiting   int64
	period    *period // of an allowance's own grant
	withdrawn int64   // what callers revoked of that, while no money went back
	refilled  bool    // money came back to it, so it may have been empty when its warning was due
	warnedOf  int64   // the end that its last warning was about
}

func (g *grant) set(left, held, waiting, at int64) {
	if left > g.left {
		g.returned = at
	}
	g.account.left += left - g.left
	g.account.pinned += held - g.held
	if g.isRestricted() {
		g.account.restricted += left - g.left
		g.account.restrictedHeld += held - g.held
	}
	g.waiting = waiting
	g.left = left
	g.held = held
}

type hold struct {
	id        string
	first     uint64
	remaining int64
	code      uint32
	// overdraft is the most of it that the plain balance may not cover.
	overdraft int64
}

// change is what an entry did to one customer's account.
type change struct {
	*account
	entry *format.Entry
	other *account // the other side; nil: the entry has only one
	pays  bool     // it is the debited one
	// amount is the change of the posted balance, and toPlain that of the plain balance.
	amount, toPlain int64
	shortfallBefore int64
	hold            *hold
}

func (j *Judge) follow(e *format.Entry) {
	j.openAccounts(e)
	changes := j.changesOf(e)
	j.followGrants(e)
	for i := range changes {
		c := &changes[i]
		c.posted += c.amount
		c.toPlain += c.plain()
		if i == 0 {
			j.followHold(c)
		}
		j.judgeShare(c)
		j.judgeCodes(c)
		j.followPastPayment(c)
		j.judgeMoney(c)
		j.followWriteOffs(c)
		j.followFlows(c)
		j.followAllowance(c)
		j.followCaps(c)
		j.followStop(c)
		j.followAttempt(c)
		j.followCard(c)
		j.followTopUpPrice(c)
		j.followHeldBack(c)
		j.followLow(c)
	}
}

// changesOf begins the changes of an entry's accounts, that of the debited one first.
func (j *Judge) changesOf(e *format.Entry) (changes []change) {
	var debit, credit *account
	if e.HasDebit {
		debit = j.accounts[e.DebitSlot]
	}
	if e.HasCredit {
		credit = j.accounts[e.CreditSlot]
	}
	add := func(a, other *account, amount int64) {
		if a != nil && a.role == customer {
			changes = append(changes, change{
				account: a, entry: e, other: other, pays: a == debit, amount: amount, toPlain: -a.plain(), shortfallBefore: a.shortfall(),
			})
		}
	}
	if debit == nil {
		add(credit, nil, 0)
		return changes
	}
	add(debit, credit, -e.Amount)
	add(credit, debit, e.Amount)
	return changes
}

func (j *Judge) openAccounts(e *format.Entry) {
	switch name := string(e.Name); e.Kind {
	case format.EntryLedgerCreated:
		j.ledgers = append(j.ledgers, j.open("@"+name+"/credits", credits))
		j.followLedgerLimit(j.ledgers[len(j.ledgers)-1], e)
		j.open("@"+name+"/debits", debits)
	case format.EntryAccountCreated:
		if strings.HasPrefix(name, "@") {
			j.open(name, expired)
			return
		}
		a := j.open(name, customer)
		a.ledger = j.ledgers[e.Ledger]
		a.setLimits(e)
		if t := e.More().Terms; t != nil && len(t.Parent) > 0 {
			a.parent = j.byID[string(t.Parent)]
			a.root = a.parent.root
		}
	case format.EntryLimitsSet:
		if a := j.accounts[e.CreditSlot]; a.role == credits {
			j.followLedgerLimit(a, e)
		} else {
			a.setLimits(e)
		}
	}
}

func (a *account) setLimits(e *format.Entry) {
	a.floor = e.Floor
	a.hasCeiling = e.HasCeiling
	a.debtLimit = debtLimitAfter(e)
}

func (j *Judge) open(id string, r role) *account {
	if j.byID == nil {
		j.byID = map[string]*account{}
		j.grants = map[uint64]*grant{}
		j.jobs = map[string]*job{}
		j.outflows = map[uint64]*outflow{}
	}
	a := &account{id: id, role: r, months: map[string]*Flows{}}
	a.root = a
	a.spendings = map[uint64]*spending{}
	a.written = map[capKey]written{}
	j.accounts = append(j.accounts, a)
	j.byID[id] = a
	return a
}

func (j *Judge) followGrants(e *format.Entry) {
	x := e.More()
	at := e.EffectiveTime()
	if e.Kind == format.EntryHoldExpired {
		at = e.Expires
	}
	for _, p := range x.Parts {
		g := j.grants[p.First]
		j.judgeColor(g, p.Free)
		g.refilled = g.refilled || p.Left > g.left
		g.followUse(e, &p)
		g.set(p.Left, p.Held, p.Waiting, at)
	}
	c := x.Grant
	if c == nil {
		return
	}
	g := j.grants[c.First]
	if g == nil {
		g = &grant{account: j.accounts[e.CreditSlot], origin: c.Origin, free: c.Free, amount: c.Amount, created: at, expires: c.Expires}
		g.GrantExtras = c.GrantExtras
		j.grants[c.First] = g
		g.account.grants = append(g.account.grants, g)
	}
	j.judgeColor(g, c.Free)
	j.judgeTimes(e, g)
	g.set(c.Left, c.Held, c.Waiting, at)
	switch e.Kind {
	case format.EntryGrantExtended:
		g.expires = c.Expires
	case format.EntryGrantRevoked:
		if c.Expires == 0 || c.Expires > at || string(e.Caller) == "system" { // only a part
			break
		}
		if !g.revoked {
			g.expires = at
		}
		g.revoked = true
	}
}

// newGrant returns the grant that the entry gave the account, started or added to, or nil.
func (j *Judge) newGrant(c *change) *grant {
	if c.entry.Kind == format.EntryGrantStarted || c.entry.AddsToGrant() {
		return j.grants[c.entry.More().Grant.First]
	}
	if g := j.grants[c.entry.Sequence]; g != nil && g.account == c.account {
		return g
	}
	return nil
}

func (j *Judge) followHold(c *change) {
	e := c.entry
	switch e.Kind {
	case format.EntryHoldCreated:
		h := &hold{id: string(e.Hold), first: e.Sequence}
		c.holds = append(c.holds, h)
		h.code = e.Code
	case format.EntryHoldCaptured, format.EntryHoldVoided, format.EntryHoldExpired:
	default:
		return
	}
	open := c.holds[:0]
	for _, h := range c.holds {
		if h.id == string(e.Hold) {
			c.hold = h
			c.held += e.Remaining - h.remaining
			h.remaining = e.Remaining
		}
		if h.remaining > 0 {
			open = append(open, h)
		}
	}
	c.holds = open
}
