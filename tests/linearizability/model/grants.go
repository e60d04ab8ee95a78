package model

import (
	"cmp"
	"math"
	"slices"
	"strconv"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

const (
	never           = math.MaxInt64
	defaultPriority = 50
	maxOpenGrants   = 32
)

type grant struct {
	// id is empty unless a caller made the grant.
	id, account            string
	left, held, expires    int64
	priority               uint32
	free, carried, revoked bool
	only                   []string
	// allowance is the place + 1 of the allowance that made it, and bill that of its period's bill.
	allowance, bill int
	// starts is also set if the grant has started at once.
	starts, waiting, warn int64
	// These are for chargebacks. sequence is that of the entry that made it.
	sequence               uint64
	amount, price, expired int64
}

// part is an amount of the grant at a place in Books.grants.
type part struct {
	grant  int
	amount int64
}

func sum(parts []part) (amount int64) {
	for _, p := range parts {
		amount += p.amount
	}
	return amount
}

// split divides parts into the first ones, up to an amount, and the rest.
func split(parts []part, amount int64) (first, rest []part) {
	for _, p := range parts {
		n := min(amount, p.amount)
		if amount -= n; n > 0 {
			first = append(first, part{p.grant, n})
		}
		if n < p.amount {
			rest = append(rest, part{p.grant, p.amount - n})
		}
	}
	return first, rest
}

// inGrants returns how much of an account's balance is left in grants, and held in them.
func (b *Books) inGrants(id string) (left, held int64) {
	for i := range b.grants {
		if g := &b.grants[i]; g.account == id {
			left, held = left+g.left, held+g.held
		}
	}
	return left, held
}

// plain returns the part of an account's balance that is in no grant.
func (b *Books) plain(a *account) int64 {
	left, held := b.inGrants(a.id)
	return a.posted - left - held
}

// restricted returns what is left of an account's credit for certain codes.
func (b *Books) restricted(id string) int64 {
	left, _ := b.inGrants(id)
	return left - sum(b.spendable(id, 0))
}

// withRestricted adds the restricted credit that may pay for a movement to other funds.
func (b *Books) withRestricted(funds int64, m *movement) int64 {
	id := b.root(m.from).id
	if credit := sum(b.spendable(id, m.chargeCode())) - sum(b.spendable(id, 0)); credit > 0 {
		return max(0, funds) + credit
	}
	return funds
}

// spendable returns what is left of an account's grants that pay for a code.
func (b *Books) spendable(id string, code uint32) []part {
	return b.inOrder(id, func(g *grant) bool {
		return g.left > 0 && (g.only == nil || slices.Contains(g.only, strconv.Itoa(int(code))))
	})
}

// inOrder returns what is left of some of an account's grants, in the order of spending.
func (b *Books) inOrder(id string, chosen func(*grant) bool) (parts []part) {
	for i := range b.grants {
		if g := &b.grants[i]; g.account == id && chosen(g) {
			parts = append(parts, part{i, g.left})
		}
	}
	later := map[bool]int{true: 0, false: 1}
	slices.SortStableFunc(parts, func(p, q part) int {
		x, y := b.grants[p.grant], b.grants[q.grant]
		return cmp.Or(
			cmp.Compare(x.priority, y.priority), later[x.only != nil]-later[y.only != nil], cmp.Compare(x.expires, y.expires),
			later[x.carried]-later[y.carried], later[x.free]-later[y.free],
		)
	})
	return parts
}

// draw takes an amount from an account's grants, as far as they reach.
func (b *Books) draw(id string, amount int64, code uint32) []part {
	parts, _ := split(b.spendable(id, code), amount)
	for _, p := range parts {
		b.grants[p.grant].left -= p.amount
	}
	return parts
}

// addGrant turns an amount that was just credited into a grant.
func (b *Books) addGrant(a *account, amount int64, g grant) {
	g.account = a.id
	b.grants = append(b.grants, g)
	b.fill(a, len(b.grants)-1, amount)
}

// fill puts an amount that was just credited into a grant. General credit first pays the debt from
// charges, and then what is still below zero.
func (b *Books) fill(a *account, grant int, amount int64) {
	if b.grants[grant].only == nil {
		amount -= b.payOldest(a, amount, grant)
		amount = max(0, min(amount, b.plain(a)))
	}
	b.grants[grant].left = amount
}

// warnsAt returns when an entry warns of the grant's end, or 0.
func (g *grant) warnsAt() int64 {
	if g.warn == 0 {
		return 0
	}
	return max(g.expires-g.warn, g.starts)
}

// startAndWarn starts the grants that are scheduled for an instant, and writes its warnings.
func (b *Books) startAndWarn(a *account, at int64) {
	for _, p := range b.inOrder(a.id, func(g *grant) bool { return g.waiting > 0 && g.starts == at }) {
		g := &b.grants[p.grant]
		b.post(movement{kind: ballastv1.EntryKind_ENTRY_KIND_GRANT_STARTED, to: a.id, amount: g.waiting}, 0)
		b.fill(a, p.grant, g.waiting)
		g.waiting = 0
	}
	for range b.inOrder(a.id, func(g *grant) bool { return g.left > 0 && g.warnsAt() == at }) {
		b.changed(a, ballastv1.EntryKind_ENTRY_KIND_GRANT_ENDING)
	}
}

func endOf(in, at, from int64) int64 {
	if in != 0 {
		return from + in
	}
	return cmp.Or(at, never)
}

func priorityOf(given *uint32) uint32 { return *cmp.Or(given, new(uint32(defaultPriority))) }

func (b *Books) createGrant(id string, op *ballastv1.CreateGrant, sequence uint64) Answer {
	a, code := b.toChange(op.GetAccount(), true)
	g := grant{
		id: id, account: op.GetAccount(), priority: priorityOf(op.Priority), free: op.GetFree(), only: op.GetOnly(), warn: op.GetWarn(),
		starts: max(b.now, op.GetStartsAt()), expires: endOf(op.GetExpiresIn(), op.GetExpiresAt(), cmp.Or(op.GetStartsAt(), b.now)),
	}
	g.sequence, g.amount, g.price = sequence, op.GetAmount(), op.GetPrice()
	open, room := 0, b.ceilingRoom(g.account)
	if a != nil && b.topUps[a.openTopUp].price != 0 { // it keeps room for its grant
		open++
	}
	billed := map[int]bool{} // the grants of a period count as one
	for _, other := range b.grants {
		if other.account == op.GetAccount() && other.left+other.held+other.waiting > 0 && other.expires > b.now && !billed[other.bill] {
			billed[other.bill] = other.bill != 0
			open, room = open+1, room-other.waiting
		}
	}
	switch {
	case a == nil:
		return refuse(code)
	case a.frozenCredits:
		return refuse(ballastv1.ResultCode_RESULT_CODE_ACCOUNT_FROZEN)
	case g.expires <= b.now:
		return refuse(ballastv1.ResultCode_RESULT_CODE_GRANT_ENDED)
	case open >= maxOpenGrants:
		return refuse(ballastv1.ResultCode_RESULT_CODE_TOO_MANY_GRANTS)
	case g.starts > b.now && g.amount > room:
		return Answer{Code: ballastv1.ResultCode_RESULT_CODE_CEILING_EXCEEDED, Available: room}
	case g.starts > b.now:
		g.waiting = g.amount
		b.grants = append(b.grants, g)
		answer := b.changed(a, ballastv1.EntryKind_ENTRY_KIND_GRANT_SCHEDULED)
		answer.Amount = g.amount
		return answer
	}
	answer := b.move(movement{kind: ballastv1.EntryKind_ENTRY_KIND_GRANT_CREATED, to: a.id, amount: op.GetAmount()}, 0)
	if op.GetOpeningBalance() {
		b.Postings.add(ballastv1.EntryKind_ENTRY_KIND_GRANT_CREATED, "", a.id, posting{opening: op.GetAmount()})
	}
	b.addGrant(a, op.GetAmount(), g)
	if g.warnsAt() == b.now && b.grants[len(b.grants)-1].left > 0 {
		b.changed(a, ballastv1.EntryKind_ENTRY_KIND_GRANT_ENDING)
	}
	return answer
}

// runningGrant returns a grant that has not ended, or why there is none.
func (b *Books) runningGrant(id string) (*grant, ballastv1.ResultCode) {
	switch i := slices.IndexFunc(b.grants, func(g grant) bool { return g.id == id }); {
	case i < 0:
		return nil, ballastv1.ResultCode_RESULT_CODE_UNKNOWN_GRANT
	case b.grants[i].expires <= b.now:
		return nil, ballastv1.ResultCode_RESULT_CODE_GRANT_ENDED
	case b.accounts[b.grants[i].account].closed:
		return nil, ballastv1.ResultCode_RESULT_CODE_ACCOUNT_CLOSED
	default:
		return &b.grants[i], applied
	}
}

func (b *Books) extendGrant(op *ballastv1.ExtendGrant) Answer {
	g, code := b.runningGrant(op.GetGrant())
	if g == nil {
		return refuse(code)
	}
	g.expires = max(g.expires, endOf(op.GetExpiresIn(), op.GetExpiresAt(), max(b.now, g.starts)))
	return b.changed(b.accounts[g.account], ballastv1.EntryKind_ENTRY_KIND_GRANT_EXTENDED)
}

func (b *Books) revokeGrant(op *ballastv1.RevokeGrant) Answer {
	g, code := b.runningGrant(op.GetGrant())
	if g == nil {
		return refuse(code)
	}
	credit := cmp.Or(op.GetAmount(), g.left+g.waiting)
	if credit > g.left+g.waiting {
		return Answer{Code: ballastv1.ResultCode_RESULT_CODE_EXCEEDS_GRANT, Available: g.left + g.waiting}
	}
	m := movement{kind: ballastv1.EntryKind_ENTRY_KIND_GRANT_REVOKED, from: g.account, amount: min(credit, g.left)}
	g.waiting -= credit - m.amount
	if g.left -= m.amount; op.Amount == nil {
		g.expires, g.revoked = b.now, true
	}
	return b.post(m, 0)
}

// expireGrants takes away what is left of the grants that have ended by a time. An empty id stands
// for all accounts.
func (b *Books) expireGrants(id string, at int64) {
	for i := range b.grants {
		if g := &b.grants[i]; g.left > 0 && g.expires <= at && (id == "" || g.account == id) {
			m := movement{kind: ballastv1.EntryKind_ENTRY_KIND_GRANT_EXPIRED, from: g.account, amount: g.left}
			if g.revoked {
				m.kind = ballastv1.EntryKind_ENTRY_KIND_GRANT_REVOKED
			}
			b.post(m, 0)
			g.left, g.expired = 0, g.expired+m.amount
		}
	}
}
