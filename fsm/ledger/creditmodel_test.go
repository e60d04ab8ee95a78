package ledger

import (
	"cmp"
	"maps"
	"math"
	"slices"

	. "github.com/ballastdb/ballast/fsm/format"
)

// creditModel has the rules for grants, allowances, overruns, refunds and budgets, written to be
// obvious. It does everything at the instant at which it is due, and forgets nothing. It has one
// ledger, and its amounts are small.
type creditModel struct {
	now      int64
	tick     int // counts what happens, to tell the order within an instant
	accounts map[string]*customer
	holds    map[string]reservation
	charges  map[string]charge // by operation id
}

// customer is an account. Its posted balance is plain plus what its grants have left or held.
type customer struct {
	parent                        string
	plain, plainHeld              int64
	floor, ceiling, debtLimit     int64
	frozen, frozenCredits, closed bool
	grants                        []Grant  // oldest first
	paidOff                       []payoff // one for each grant
	plan                          modelPlan
	rolling                       modelAccount
	calendar                      []modelBudget
	alerts                        int
	tick                          int // the model's

	threshold   int64
	ignoreHolds bool
	low         bool
	lowEdges    int // how often it became low
	policy      Operation
}

// payoff is what a grant paid of a negative plain balance, for the debits before a tick.
type payoff struct {
	amount int64
	before int
}

// portion is an amount of a grant, by its position, or of the plain balance or the overdraft.
type portion struct {
	of     int
	amount int64
}

const (
	ofPlain     = -1
	ofOverdraft = -2
)

// counted says when an amount began to count against caps.
type counted struct {
	at   int64
	tick int
}

// reservation is a hold.
type reservation struct {
	counted
	spender       string
	portions      []portion
	expires       int64
	open, inParts bool
}

// charge is a movement that can be refunded. An empty name is a system account.
type charge struct {
	counted
	spender, to string
	portions    []portion // what is not refunded yet
	paid        int       // the tick at which the money moved
	refunded    bool
}

// ruling is what the model knows of a result.
type ruling struct {
	code              Code
	available, amount int64
	roomAt            int64 // -1: not known
}

func (m *creditModel) clone() *creditModel {
	c := &creditModel{m.now, m.tick, map[string]*customer{}, maps.Clone(m.holds), maps.Clone(m.charges)}
	for id, a := range m.accounts {
		b := *a
		b.grants, b.paidOff, b.calendar = slices.Clone(a.grants), slices.Clone(a.paidOff), slices.Clone(a.calendar)
		b.plan.had = maps.Clone(a.plan.had)
		c.accounts[id] = &b
	}
	return c
}

func (m *creditModel) levels(id string) (levels []*customer) {
	for a := m.accounts[id]; a != nil; a = m.accounts[a.parent] {
		levels = append(levels, a)
	}
	return levels
}

func (m *creditModel) root(id string) *customer {
	levels := m.levels(id)
	if len(levels) == 0 {
		return nil
	}
	return levels[len(levels)-1]
}

func (a *customer) inGrants() (left, held int64) {
	for i := range a.grants {
		left, held = left+a.grants[i].Left, held+a.grants[i].Held
	}
	return left, held
}

func (a *customer) posted() int64 {
	left, held := a.inGrants()
	return a.plain + left + held
}

func (a *customer) held() int64 {
	_, held := a.inGrants()
	return a.plainHeld + held
}

func (a *customer) available() int64 { return a.posted() - a.held() - a.floor }

func (a *customer) withoutGrants() int64 { return a.plain - a.plainHeld - a.floor }

func (a *customer) below(threshold int64, ignoreHolds bool) bool {
	return threshold > 0 && a.available()+int64(bit(ignoreHolds))*a.held() < threshold
}

func (a *customer) checkThreshold() {
	low := a.below(a.threshold, a.ignoreHolds)
	a.lowEdges += int(bit(low && !a.low))
	a.low = low
}

// available is what a read of the account shows.
func (m *creditModel) available(id string) int64 {
	available := m.root(id).available()
	if m.accounts[id].parent == "" {
		return available
	}
	for _, a := range m.levels(id) {
		available = min(available, max(a.capRoom(m.now), 0))
		if a.frozen || a.closed {
			available = min(available, 0)
		}
	}
	return available
}

func (m *creditModel) expired() (sum int64) {
	for _, a := range m.accounts {
		for i := range a.grants {
			sum += a.grants[i].Expired
		}
	}
	return sum
}

// spendingOrder returns the positions of the grants that have money left or held.
func (a *customer) spendingOrder() (order []int) {
	for i := range a.grants {
		if a.grants[i].Left+a.grants[i].Held > 0 {
			order = append(order, i)
		}
	}
	slices.SortStableFunc(order, func(i, j int) int {
		g, h := &a.grants[i], &a.grants[j]
		return cmp.Or(cmp.Compare(g.Priority, h.Priority), cmp.Compare(cmp.Or(g.Expires, math.MaxInt64), cmp.Or(h.Expires, math.MaxInt64)),
			cmp.Compare(bit(h.Free), bit(g.Free)))
	})
	return order
}

// pin sets an amount aside. A debit is a pin that is spent at once.
func (a *customer) pin(amount int64, useGrants bool) (portions []portion) {
	for _, i := range a.spendingOrder() {
		g := &a.grants[i]
		if n := min(amount, g.Left); n > 0 && useGrants {
			g.Left, g.Held, amount = g.Left-n, g.Held+n, amount-n
			portions = append(portions, portion{i, n})
		}
	}
	a.plainHeld += amount
	return append(portions, portion{ofPlain, amount})
}

// spend pays an amount from the first of the pinned portions.
func (a *customer) spend(pinned []portion, amount int64) (paid, rest []portion) {
	for _, p := range pinned {
		n := min(amount, p.amount)
		amount, rest = amount-n, append(rest, portion{p.of, p.amount - n})
		if p.of >= 0 {
			a.grants[p.of].Held -= n
			a.grants[p.of].Spent += n
			paid = append(paid, portion{p.of, n})
			continue
		}
		own := min(n, max(a.plain, 0))
		a.plain, a.plainHeld = a.plain-n, a.plainHeld-n
		paid = append(paid, portion{ofPlain, own}, portion{ofOverdraft, n - own})
	}
	return paid, rest
}

func (g *Grant) receive(amount int64) {
	if g.Ended {
		g.Expired += amount
	} else {
		g.Left += amount
	}
}

func sumOf(portions []portion) (sum int64) {
	for _, p := range portions {
		sum += p.amount
	}
	return sum
}

// release ends a hold.
func (m *creditModel) release(id string) {
	h := m.holds[id]
	a := m.root(h.spender)
	for _, p := range h.portions {
		if p.of < 0 {
			a.plainHeld -= p.amount
			continue
		}
		a.grants[p.of].Held -= p.amount
		a.grants[p.of].receive(p.amount)
	}
	for _, level := range m.levels(h.spender) {
		level.rolling.giveBack(modelHold{created: h.at, first: h.tick}, sumOf(h.portions))
		level.uncount(h.counted, sumOf(h.portions))
	}
	m.holds[id] = reservation{}
}

// refund gives an amount back to the last of the portions, and returns what is left of them.
func (a *customer) refund(c *charge, amount int64) []portion {
	portions := slices.Clone(c.portions)
	toGrant := func(i int, n int64) {
		a.grants[i].Spent -= n
		a.grants[i].receive(n)
	}
	for i, p := range slices.Backward(portions) {
		n := min(amount, p.amount)
		amount, portions[i].amount = amount-n, p.amount-n
		if p.of >= 0 {
			toGrant(p.of, n)
			continue
		}
		if p.of == ofOverdraft {
			owed := min(n, max(-a.plain, 0))
			a.plain, n = a.plain+owed, n-owed
			for j, paid := range slices.Backward(a.paidOff) {
				if paid.before <= c.paid {
					continue
				}
				back := min(n, paid.amount)
				toGrant(j, back)
				if a.paidOff[j].amount, n = paid.amount-back, n-back; owed > 0 {
					a.paidOff[j].before = a.tick // it stands in for the debits that were owed
				}
			}
		}
		a.plain += n
	}
	return portions
}

// grant adds a grant, which first pays off a negative plain balance.
func (a *customer) grant(g Grant) {
	if g.Amount <= 0 {
		return
	}
	if g.Origin != OriginRollover {
		g.Spent = min(g.Amount, max(-a.plain, 0))
	}
	g.Left, a.plain = g.Amount-g.Spent, a.plain+g.Spent
	a.grants, a.paidOff = append(a.grants, g), append(a.paidOff, payoff{g.Spent, a.tick + 1})
}

// passTime goes from each instant at which something is due to the next. It returns the accounts
// of which a hold expired.
func (m *creditModel) passTime(now int64) (released []*customer) {
	for m.now < now {
		next := now
		consider := func(at int64) {
			if at > m.now {
				next = min(next, at)
			}
		}
		for _, h := range m.holds {
			consider(h.expires)
		}
		for _, a := range m.accounts {
			consider(a.plan.next)
			for i := range a.grants {
				consider(a.grants[i].Expires)
			}
		}
		m.now = next
		for _, a := range m.accounts {
			a.endAndRenew(next)
			a.checkThreshold()
		}
		for id, h := range m.holds {
			if h.open && h.expires == next {
				released = append(released, m.root(h.spender))
				m.release(id)
			}
		}
		for _, a := range m.accounts {
			a.checkThreshold()
		}
	}
	return released
}
