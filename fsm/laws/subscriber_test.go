package laws

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
)

// This file plays the life of one subscriber, for laws 11 to 13.

// offer is a plan of a price list. Its price is in cents or yen, and 0 if it is free.
type offer struct {
	credit, price int64
	currency      string
}

// priceList has free plans, volume discounts and other currencies. No two plans have one amount.
var priceList = []offer{
	{10, 0, ""},
	{500, 0, ""},
	{100, 2000, "USD"},
	{300, 4500, "USD"},
	{400, 5000, "USD"},
	{900, 9000, "USD"},
	{1000, 8000, "USD"},
	{77, 999, "USD"},
	{200, 3000, "EUR"},
	{700, 2500, "EUR"},
	{600, 7001, "JPY"},
}

const periodLength = 30 * day

type deed string

const (
	changes      deed = "change to"
	tours        deed = "change and come back from"
	cancels      deed = "off, prorated"
	postpones    deed = "a later schedule, and before it starts cancel or change:"
	resubscribes deed = "off, and on again"
	repeats      deed = "the same terms again"
	forgets      deed = "a new price without a currency"
	waits        deed = "wait for hours:"
	renews       deed = "wait for the next period"
	spends       deed = "spend"
	holds        deed = "hold"
	voids        deed = "void the holds"
	disputesAll  deed = "charge back payment"
	disputesPart deed = "charge back 3.00 of payment"
	failsToPay   deed = "revoke, refunding all, payment"
	forfeits     deed = "revoke, refunding 1.00, payment"
	revokes      deed = "revoke from the first grant"
	wins         deed = "win dispute"
	isRefunded   deed = "reverse debit"
)

// event is a deed with a number that chooses its plan, amount or payment.
type event struct {
	deed deed
	n    int64
}

// life is a subscriber's history.
type life struct {
	law      int
	version  uint32
	scale    uint8
	rollover int64
	events   []event
}

func (e event) offer() offer { return priceList[e.n%int64(len(priceList))] }

func (l life) String() string {
	text := fmt.Sprintf("  scale %d, rollover %d", l.scale, l.rollover)
	for _, e := range l.events {
		switch e.deed {
		case changes, tours:
			text += fmt.Sprintf("\n  %s %v", e.deed, e.offer())
		default:
			text += fmt.Sprintf("\n  %s %d", e.deed, e.n)
		}
	}
	return text
}

func generateLife(law int, version uint32, seed, n uint64) life {
	g := &generator{Rand: rand.New(rand.NewPCG(seed, n<<8|uint64(law)))}
	l := life{law: law, version: version, scale: pick[uint8](g, 2, 6), events: []event{{changes, g.Int64N(330)}}}
	deeds := []deed{changes, changes, tours, cancels, waits, waits, repeats}
	if version >= format.Version5 {
		deeds = append(deeds, postpones)
	}
	if law != 11 {
		l.rollover = pick[int64](g, 0, 150, 5000)
		deeds = append(deeds, renews, renews, resubscribes, forgets, disputesAll, disputesPart, failsToPay, forfeits, revokes)
	}
	if g.oneIn(2) {
		deeds = append(deeds, spends, spends, holds, voids)
	}
	for range 3 + g.IntN(40) {
		l.events = append(l.events, event{pick(g, deeds...), 1 + g.Int64N(330)})
	}
	return l
}

// shrink removes the events that a violation does not need.
func (l life) shrink(rule string, play func(life) []Violation) life {
	for i := range slices.Backward(l.events) {
		shorter := l
		shorter.events = slices.Delete(slices.Clone(l.events), i, i+1)
		if slices.ContainsFunc(play(shorter), func(v Violation) bool { return v.Rule == rule }) {
			return shorter.shrink(rule, play)
		}
	}
	return l
}

var customerID = []byte("b")

type subscriber struct {
	*run
	life
	// unit is 1.00 of credit, and plan the zero value while the allowance is off.
	unit  int64
	plan  offer
	holds [][]byte
	used  bool
	accountant
}

// play returns the violations of all laws.
func (l life) play() []Violation {
	s := l.live()
	s.checkReport()
	must(s.state.CheckBooks())
	return s.found
}

func (l life) live() *subscriber {
	s := &subscriber{run: newRun(l.version), life: l, unit: map[uint8]int64{2: 100, 6: 1_000_000}[l.scale]}
	s.send(format.Operation{Kind: format.KindCreateLedger, Ledger: []byte("usd"), Asset: []byte("USD"), Scale: l.scale})
	s.send(format.Operation{Kind: format.KindCreateAccount, Ledger: []byte("usd"), Credit: customerID})
	for _, e := range l.events {
		from := len(s.entries)
		s.happen(e)
		s.checkEvent(e, s.entries[from:])
	}
	return s
}

func (s *subscriber) nextID() []byte { return fmt.Append(nil, "o", len(s.log)) }

func (s *subscriber) send(op format.Operation) bool {
	op.ID = s.nextID()
	return applied(s.do(action{Operation: op}))
}

// do applies an action, and checks its answer.
func (s *subscriber) do(a action) []format.Result {
	from := len(s.entries)
	results := s.run.do(a)
	if applied(results) {
		s.checkAnswer(&s.entries[results[0].Sequence-1], s.entries[from:])
	}
	return results
}

func (s *subscriber) setAllowance(t *format.Terms) bool {
	return s.send(format.Operation{Kind: format.KindSetAllowance, Credit: customerID, Terms: t})
}

func (s *subscriber) termsOf(o offer, prorate bool) *format.Terms {
	if o.credit == 0 {
		return &format.Terms{Allowance: &format.AllowanceTerms{Off: true, Prorate: prorate}}
	}
	return &format.Terms{
		Free: o.price == 0, HasPrice: o.price != 0, Price: o.price, Currency: o.currency,
		Allowance: &format.AllowanceTerms{
			Amount: o.credit * s.unit, Rollover: s.rollover * s.unit, Prorate: prorate, HasAlerts: true, Alerts: format.NewAlerts(50, 100),
			Period: format.PeriodFixed, Length: int64(periodLength), From: start,
		},
	}
}

func (s *subscriber) change(to offer) {
	if to != s.plan {
		s.notePurchases()
	}
	from, lackedPayment := len(s.entries), s.lacksPayment()
	if s.setAllowance(s.termsOf(to, true)) {
		if lackedPayment {
			s.checkDowngrade(to, booked(s.entries[from:]))
		}
		isDowngrade := to.price == 0 || to.currency == s.plan.currency && to.price <= s.plan.price
		if moved := booked(s.entries[from:]); isDowngrade && s.law == 11 && len(s.stays) > 0 && s.stays[len(s.stays)-1].offer == s.plan {
			s.check(slices.Max(moved.money[:]) <= 0, 11, "a downgrade raises the price", "from %v to %v: %v", s.plan, to, moved)
		}
		s.plan = to
		s.stayFrom(s.now, to)
	} else {
		s.check(s.version < format.Version5, 11, "a change of plan is refused", "to %v", to)
	}
}

// stayFrom notes a plan from an instant on, in place of what was to come later.
func (s *subscriber) stayFrom(at int64, o offer) {
	plans, price := s.byPlans(), s.withExcess()
	s.stays = slices.DeleteFunc(s.stays, func(v stay) bool { return v.from > at })
	s.stays = append(s.stays, stay{o, at})
	s.limitExcess(plans, price)
}

// postpone orders other schedules that start later, in this period or after it. Before they do, the
// subscriber cancels or returns to the old schedule.
func (s *subscriber) postpone(e event) {
	g := &generator{Rand: rand.New(rand.NewPCG(uint64(e.n), 0))}
	rest := s.restOfPeriod()
	for _, quarters := range g.Perm(5)[:1+g.IntN(2)] {
		later := s.termsOf(e.offer(), !g.oneIn(4))
		later.Allowance.From = s.now + int64(rest)*int64(1+quarters)/4
		later.Allowance.Length *= 12
		s.notePurchases()
		s.check(s.setAllowance(later), 11, "a change of plan is refused", "%+v", later.Allowance)
		if later.Allowance.Prorate && quarters < 3 {
			s.stayFrom(later.Allowance.From, offer{})
		}
	}
	s.wait(rest / 8)
	if s.used {
		s.use(event{spends, e.n / 4})
	}
	if g.oneIn(4) {
		s.setAllowance(s.termsOf(offer{}, false))
	}
	s.notePurchases()
	s.change(pick(g, offer{}, e.offer()))
}

func (s *subscriber) happen(e event) {
	switch plan := s.plan; e.deed {
	case changes:
		s.change(e.offer())
	case tours:
		if plan.credit != 0 {
			s.change(e.offer())
			s.change(plan)
		}
	case cancels:
		s.change(offer{})
		from := len(s.entries)
		s.change(offer{})
		s.check(booked(s.entries[from:]) == totals{}, 11, "a second cancellation moves something", "%v", booked(s.entries[from:]))
	case postpones:
		s.postpone(e)
	case repeats:
		s.setAllowance(s.termsOf(plan, false))
	case resubscribes:
		s.setAllowance(s.termsOf(offer{}, false))
		s.setAllowance(s.termsOf(plan, false))
	case forgets:
		if plan.currency == "EUR" || plan.currency == "JPY" {
			s.setAllowance(s.termsOf(offer{plan.credit, plan.price, ""}, false))
		}
	case waits:
		s.wait(min(time.Duration(e.n)*time.Hour+1, s.restOfPeriod()/2))
	case renews:
		s.wait(s.restOfPeriod())
	case spends, holds, voids:
		s.use(e)
	case wins:
		s.undo(format.EntryChargeback, e.n)
	case isRefunded:
		s.undo(format.EntryDebit, e.n)
	case overdraws, transfers, paysIn, losesCredit, buysPack, refundsPack:
		s.owing(e)
	case overruns, writesOff, paysAfterAll:
		s.fallBehind(e)
	case refundsShare, disputesShare, givesAway, getsBack:
		s.mixUp(e)
	default:
		s.takeBack(e)
	}
}

func (s *subscriber) restOfPeriod() time.Duration {
	return periodLength - time.Duration(s.now-start)%periodLength
}

func (s *subscriber) wait(d time.Duration) {
	s.run.play(&step{jump: d, outage: true})
	s.tick()
}

func (s *subscriber) use(e event) {
	s.used = true
	op := format.Operation{Kind: format.KindDebit, Debit: customerID, Amount: e.n * s.unit}
	switch e.deed {
	case voids:
		for _, id := range s.holds {
			s.send(format.Operation{Kind: format.KindVoid, Hold: id})
			s.notePurchases()
		}
		s.holds = nil
		return
	case holds:
		op.Kind = format.KindHold
		op.Timeout = int64(2 * periodLength)
		s.holds = append(s.holds, s.nextID())
	}
	s.send(op)
}

func (s *subscriber) grants() []ledger.Grant {
	list, _, _ := s.state.AllGrants(customerID, 0, 1000)
	return list
}

func (s *subscriber) takeBack(e event) {
	active, _ := s.state.ActiveGrants(customerID)
	if e.deed == revokes && len(active) > 0 {
		terms := &format.Terms{Grant: []byte(active[0].ID)}
		s.send(format.Operation{Kind: format.KindRevokeGrant, Amount: min(e.n*s.unit, active[0].Left), Terms: terms})
	}
	payments := slices.DeleteFunc(s.grants(), func(g ledger.Grant) bool { return g.Origin != format.OriginAllowance || g.Price == 0 })
	if len(payments) == 0 {
		return
	}
	g := payments[e.n%int64(len(payments))]
	dispute := format.Operation{Kind: format.KindChargeback, Terms: &format.Terms{Payment: []byte(g.ID), Currency: g.Currency}}
	refund := &format.Terms{Grant: []byte(g.ID), HasRefund: true, Refund: 100 * s.coin(g.Currency), Currency: g.Currency}
	switch e.deed {
	case disputesPart:
		dispute.Amount = 300 * s.coin(g.Currency)
		s.send(dispute)
	case disputesAll:
		s.send(dispute)
	case failsToPay:
		refund.Refund = moneyByGrant(s.entries)[g.FirstSequence]
		s.send(format.Operation{Kind: format.KindRevokeGrant, Terms: refund})
	case forfeits:
		s.send(format.Operation{Kind: format.KindRevokeGrant, Terms: refund})
	}
}

// coin returns a cent or a yen, in the form in which entries have that currency.
func (s *subscriber) coin(currency string) int64 {
	if currency == "" {
		return s.unit / 100
	}
	return 1
}
