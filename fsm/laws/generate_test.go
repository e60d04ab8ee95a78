package laws

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/ballastdb/ballast/fsm/format"
)

// generator makes a history while it plays it, so that most steps fit the state. Each history uses
// only some kinds of operations and options, which lets these few meet often.
type generator struct {
	*rand.Rand
	history
	pair *pair
	// kinds has each kind that the history uses as often as its weight says.
	kinds []format.Kind
	// odds has the chance of each option in this history.
	odds map[string]float64
	ids  int
	// movements are the reversals that can be tried, and grants the ids of callers' grants.
	movements []action
	grants    [][]byte
	// extreme is nil unless the history searches for panics.
	extreme *extreme
}

// focus has the kinds that each law is about. Its histories always use them.
var focus = map[int][]format.Kind{
	1:  {format.KindGrant, format.KindHold, format.KindCapture, format.KindVoid, format.KindDebit, format.KindCharge},
	2:  {format.KindGrant, format.KindHold, format.KindDebit, format.KindReverse},
	3:  {format.KindGrant, format.KindCredit, format.KindDebit, format.KindReverse},
	4:  {format.KindGrant, format.KindSetVelocity, format.KindDebit},
	5:  {format.KindGrant, format.KindHold, format.KindDebit},
	6:  {format.KindGrant, format.KindSetAllowance, format.KindDebit, format.KindChargeback},
	7:  {format.KindSetAllowance, format.KindSetVelocity, format.KindDebit},
	8:  {format.KindSetAllowance, format.KindSetVelocity, format.KindAddExtra, format.KindHold, format.KindCapture, format.KindDebit},
	9:  {format.KindSetTopUp, format.KindSettleTopUp, format.KindDebit},
	10: {format.KindSetAllowance, format.KindSetTopUp, format.KindSettleTopUp, format.KindCredit},
	14: {
		format.KindSetTopUp, format.KindSettleTopUp, format.KindDebit, format.KindHold, format.KindTransfer, format.KindSetVelocity,
		format.KindSetFrozen,
	},
	15: {
		format.KindSetFrozen, format.KindCredit, format.KindDebit, format.KindHold, format.KindCapture, format.KindCharge,
		format.KindSetTopUp,
	},
	16: {
		format.KindSetTopUp, format.KindLeaseTopUp, format.KindSettleTopUp, format.KindDebit, format.KindSetLimits, format.KindSetFrozen,
		format.KindChargeback,
	},
	17: {
		format.KindSetTopUp, format.KindLeaseTopUp, format.KindSettleTopUp, format.KindDebit, format.KindSetFrozen,
		format.KindCredit, format.KindChargeback,
	},
}

// disputing has the kinds of histories in which chargebacks take the cash that paid for others.
var disputing = []format.Kind{
	format.KindCredit, format.KindCredit, format.KindGrant, format.KindDebit, format.KindDebit, format.KindChargeback,
	format.KindChargeback, format.KindReverse,
}

// generate returns a history, and the pair that has played it.
func generate(h history, seed, n uint64) (history, *pair) {
	random := rand.New(rand.NewPCG(seed, n<<8|uint64(h.law)))
	g := &generator{Rand: random, history: h, pair: newPair(h.law, h.version), odds: map[string]float64{}}
	g.chooseKinds(focus[h.law])
	if (g.law == 2 || g.law == 3) && g.version == newest && g.oneIn(4) {
		g.kinds = disputing
	}
	if h.only != nil {
		g.kinds = h.only
	}
	g.open()
	if g.law != 10 && g.oneIn(60) || g.law == 3 && g.oneIn(15) {
		g.crowd()
	}
	if g.law == 14 {
		g.leaveTopUpUnused()
	}
	length := 10 + g.IntN(50)
	raiseAt := g.IntN(length)
	for i := range length {
		if h.raises && i == raiseAt {
			g.add(step{raise: true})
		}
		g.next()
	}
	if h.law == 2 || h.law == 3 || h.law == 6 {
		g.refundAll()
	}
	return g.history, g.pair
}

// chooseKinds chooses the kinds that the history uses, beside those that it must have.
func (g *generator) chooseKinds(always []format.Kind) {
	share := pick(g, 0.15, 0.4, 1)
	for _, c := range choices {
		if slices.Contains(always, c.kind) || g.Float64() < share {
			g.kinds = append(g.kinds, slices.Repeat([]format.Kind{c.kind}, c.weight)...)
		}
	}
}

func pick[T any](g *generator, from ...T) T { return from[g.IntN(len(from))] }

// uses decides on an option. Each history uses it never, sometimes or mostly.
func (g *generator) uses(option string) bool {
	odds, ok := g.odds[option]
	if !ok {
		odds = pick(g, 0, 0.25, 0.7)
		g.odds[option] = odds
	}
	return g.Float64() < odds
}

func (g *generator) oneIn(n int) bool { return g.IntN(n) == 0 }

// open makes two accounts with money, and two levels below the first.
func (g *generator) open() {
	ops := []format.Operation{
		g.newLedger(),
		g.rootAccount("a"),
		g.rootAccount("b"),
		{Kind: format.KindCreateAccount, Credit: []byte("team"), Terms: &format.Terms{Parent: []byte("a")}},
		{Kind: format.KindCreateAccount, Credit: []byte("key"), Terms: &format.Terms{Parent: []byte("team")}},
	}
	for _, op := range ops {
		op.ID = g.id()
		g.add(step{actions: []action{{Operation: op}}})
	}
}

// crowd gives the first account more grants than it can have open, or than an entry can name.
func (g *generator) crowd() {
	do := func(op format.Operation) {
		op.ID = g.id()
		g.add(step{actions: []action{{Operation: op, account: "a"}}})
	}
	a := []byte("a")
	daily := func(amount int64) format.Operation {
		terms := &format.AllowanceTerms{Amount: amount, Period: format.PeriodDay, Now: true}
		return format.Operation{Kind: format.KindSetAllowance, Credit: a, Terms: &format.Terms{Allowance: terms}}
	}
	if g.isNewest() && g.oneIn(2) {
		for _, op := range g.manyAllowances(a) {
			do(op)
		}
	}
	switch g.IntN(3) {
	case 0: // they pay off one charge
		do(format.Operation{Kind: format.KindSetLimits, Credit: a, HasFloor: true, Floor: -300})
		do(format.Operation{Kind: format.KindDebit, Debit: a, Amount: 90})
		do(daily(1))
		g.add(step{jump: 80 * day})
	case 1:
		for amount := range int64(75) {
			do(daily(1 + amount))
		}
	default:
		for range format.MaxOpenGrants + 1 {
			do(format.Operation{Kind: format.KindGrant, Credit: a, Amount: 1, Terms: &format.Terms{Lifetime: g.duration()}})
		}
	}
}

func (g *generator) id() []byte {
	g.ids++
	return fmt.Appendf(nil, "op%d", g.ids)
}

// lawsCount is false before a raise. What older rules have accepted by then stays as it is.
func (g *generator) lawsCount() bool { return !g.raises || g.pair.first.raisedAt != 0 }

func (g *generator) next() {
	twins := g.lawsCount()
	var s step
	switch charges := g.earlier(format.KindCharge); {
	case g.oneIn(6):
		s = step{jump: g.jump(), outage: g.oneIn(4)}
	case twins && g.law == 4 && g.oneIn(4):
		s = g.undoing()
	case twins && g.law == 7 && g.oneIn(5):
		s = g.repeating()
	case len(charges) > 0 && g.oneIn(12):
		s.actions = []action{pick(g, charges...)}
	default:
		s.actions = []action{g.action(pick(g, g.kinds...))}
		for g.uses("groups") && g.oneIn(3) {
			s.actions = append(s.actions, g.action(pick(g, g.kinds...)))
		}
	}
	if twins && g.law == 5 {
		g.resize(&s)
	}
	g.add(s)
}

func (g *generator) jump() time.Duration {
	switch {
	case g.law == 10:
		return pick(g, 31*day, 31*day, 400*day, 400*day, 3000*day)
	case g.oneIn(30):
		return pick(g, 62*day, 100*day)
	case g.uses("long jumps"):
		return pick(g, 2*day, 7*day, 10*day, 31*day)
	}
	return pick(g, time.Hour, 2*time.Hour, 15*time.Hour, day, 2*day)
}

// add plays a step, and notes what later steps can refer to.
func (g *generator) add(s step) {
	if g.extreme != nil {
		s = g.exaggerate(s)
	}
	g.steps = append(g.steps, s)
	results := g.pair.play(&s)
	inTwoEntries := s.twin == split || s.twin == heldLess || s.twin == charged // which cannot be refunded as one
	if !applied(results) || results[0].Sequence == 0 || inTwoEntries {
		return
	}
	for i, a := range s.actions {
		switch e := &g.pair.first.entries[results[i].Sequence-1]; {
		case a.Kind == format.KindGrant:
			g.grants = append(g.grants, a.ID)
		case e.Amount > 0 && e.More().Grant == nil && e.Kind != format.EntryReversal, a.Kind == format.KindChargeback,
			e.Kind == format.EntryPastPayment:
			g.movements = append(g.movements, action{of: string(a.ID), account: a.account})
			if e.More().Excess > 0 {
				g.movements = append(g.movements, action{of: string(a.ID), account: a.account, excess: true})
			}
		}
	}
}

// undoing returns a hold, a charge, a payout or a chargeback that the second run makes and undoes.
func (g *generator) undoing() step {
	a := g.action(pick(g, format.KindHold, format.KindHold, format.KindDebit, format.KindDebit, format.KindUpTo, format.KindBoundedDebit))
	if g.isNewest() && g.oneIn(3) {
		back := action{ID: a.ID, Kind: pick(g, format.KindPayout, format.KindChargeback, format.KindChargeback), Terms: &format.Terms{}}
		back.account = "a"
		if choiceOf(back.Kind).fill(g, &back) {
			return step{actions: []action{back}, twin: undone}
		}
	}
	a.Credit = nil
	s := step{actions: []action{a}, twin: undone, part: 1 + g.Int64N(max(1, a.Amount-1))}
	switch {
	case g.oneIn(2):
	case a.Kind == format.KindHold && g.follows(format.Version10) && !a.Parts && !a.Terms.NoGrants && g.oneIn(2):
		s.twin, s.part = chargedAndUndone, 2*g.amount()
	case a.Kind == format.KindHold:
		s.twin = capturedAndUndone
	case a.Kind == format.KindDebit && a.Amount > 1:
		s.twin = undoneInParts
	}
	return s
}

// repeating returns a step in which the second run repeats an edit.
func (g *generator) repeating() step {
	op := format.Operation{ID: g.id(), Kind: format.KindSetLimits, Credit: []byte("a")}
	for _, i := range g.Perm(len(g.steps)) {
		if a := g.steps[i].actions; len(a) > 0 && named(&a[0].Operation) != nil {
			op.Kind = a[0].Kind
			op.Credit = a[0].Credit
			if t := a[0].GetTerms().Allowance; t != nil {
				op.Terms = &format.Terms{Allowance: &format.AllowanceTerms{Name: t.Name}}
			}
			break
		}
	}
	return step{actions: []action{{Operation: op}}, twin: repeated}
}

// resize lets the second run play a jump or a debit in smaller steps.
func (g *generator) resize(s *step) {
	switch {
	case s.jump != 0:
		s.twin = smallSteps
	case len(s.actions) == 1 && s.actions[0].Kind == format.KindDebit && s.actions[0].Amount > 1 && g.oneIn(2):
		s.twin = pick(g, split, heldFirst, heldMore, heldLess)
		if g.follows(format.Version10) && g.oneIn(4) {
			s.twin = charged
		}
		s.part = 1 + g.Int64N(s.actions[0].Amount-1)
		if s.actions[0].GetTerms().OpeningBalance { // it is no charge, so no capture can replace it
			s.twin = split
		}
	}
}

// refundAll removes what could refuse a refund, and then refunds all charges in any order. For law
// 6 it also reverses all chargebacks.
func (g *generator) refundAll() {
	for _, id := range []string{"a", "b"} {
		g.add(step{actions: []action{
			{ID: g.id(), Kind: format.KindSetFrozen, Credit: []byte(id)},
			{ID: g.id(), Kind: format.KindSetLimits, Credit: []byte(id), NoCeiling: true},
		}})
	}
	r := g.pair.first
	for _, i := range g.Perm(len(g.movements)) {
		a := g.movements[i]
		if e := r.entryOf(&a); r.judge.accounts[e.CreditSlot].role == debits || g.law == 6 && e.Kind == format.EntryChargeback {
			a.Operation = format.Operation{ID: g.id(), Kind: format.KindReverse, Terms: &format.Terms{InParts: true}}
			g.add(step{actions: []action{a}})
		}
	}
}
