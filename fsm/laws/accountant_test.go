package laws

import (
	"fmt"
	"math/big"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/fsm/sums"
	"github.com/ballastdb/ballast/internal/testing/long"
)

// This file has laws 11 to 13. It works from the price list and the calendar, with fractions.

func TestLawsOfPlansInBulk(t *testing.T) {
	long.Sweep(t)
	told := map[string]bool{}
	for law := 11; law <= 13; law++ {
		for n := range histories / 2 * *times {
			l := generateLife(law, newest, *seed, n)
			if found := l.play(); len(found) > 0 && !told[found[0].Rule] {
				told[found[0].Rule] = true
				l = l.shrink(found[0].Rule, life.play)
				t.Errorf("life %d of law %d breaks %s\n%s", n, law, l.play()[0], l)
			}
		}
	}
}

// Cluster version 4 keeps deciding as it was released, so it shows that the checks can fail.
func TestChecksFindTheFaultsOfVersion4InBulk(t *testing.T) {
	long.Sweep(t)
	for law, rules := range map[int][]string{
		11: {"a period costs something else than its plans", "a period grants something else than its plans", "a tour changes something"},
		12: {"money has parts of a coin", "a currency changes unnamed"},
		13: {"taking back fires an alert", "an unpaid period cannot be bought again"},
	} {
		for n := uint64(0); len(rules) > 0; n++ {
			if n == 3000 {
				t.Fatalf("no life breaks %q", rules)
			}
			l := generateLife(law, format.Version4, 1, n)
			for _, v := range l.play() {
				if i := slices.Index(rules, v.Rule); i >= 0 {
					rules = slices.Delete(rules, i, i+1)
					if *tellFaults {
						t.Logf("law %d: %s:\n%s", law, v.Rule, l.shrink(v.Rule, life.play))
					}
				}
			}
		}
	}
}

// Version 4 may have charged too little. Neither the raise nor a later change makes up for that.
func TestAPeriodIsChargedNothingForItsPastInBulk(t *testing.T) {
	long.Sweep(t)
	for n := range histories / 3 * *times {
		l := generateLife(11, format.Version4, *seed, n)
		s := l.live()
		from := len(s.entries)
		s.call(call{version: newest})
		s.change(s.plan)
		if moved := booked(s.entries[from:]); moved != (totals{}) {
			t.Fatalf("the same plan moves %v after:\n%s", moved, l)
		}
		s.happen(event{tours, int64(n)})
		if moved := booked(s.entries[from:]); slices.Max(moved.money[:]) > 0 {
			t.Fatalf("tour %d moves %v after:\n%s", n, moved, l)
		}
		must(s.state.CheckBooks())
	}
}

// A customer spends a free plan's 10.00, buys 100.00 for 20.00, and returns to the free plan.
func TestACancellationRefundsNoSpentCredit(t *testing.T) {
	free, paid := event{changes, 0}, event{changes, 2}
	cancel := event{cancels, 0}
	for spent, want := range map[int64]struct{ released, corrected int64 }{90: {1800, 2000}, 45: {900, 1000}} {
		begun := []event{free, {spends, 10}, paid, {spends, spent}}
		for name, c := range map[string]struct {
			beforeRaise, afterRaise []event
			price                   int64
		}{
			"a direct downgrade":                 {nil, slices.Concat(begun, []event{free}), want.corrected},
			"a cancellation":                     {nil, slices.Concat(begun, []event{cancel}), want.corrected},
			"the free plan after a cancellation": {nil, slices.Concat(begun, []event{cancel, free, cancel, free}), want.corrected},
			"an upgrade before the raise":        {begun, []event{cancel, free}, want.corrected},
			"a refund before the raise":          {slices.Concat(begun, []event{cancel}), []event{free, cancel}, want.released},
		} {
			s := life{law: 11, version: format.Version9, scale: 2, events: c.beforeRaise}.live()
			s.call(call{version: newest})
			for _, e := range c.afterRaise {
				s.happen(e)
			}
			if price := booked(s.entries).money[0]; price != c.price || len(s.found) > 0 {
				t.Errorf("%s, with %d spent: the period costs %d, want %d; violations: %v", name, spent, price, c.price, s.found)
			}
		}
	}
}

// The period had cost 15.27 when the free plan's credit was spent, so that credit stays in the rate
// of later excess. The held credit then costs what the plan in yen asks for it.
func TestExcessOfAFreePlanAfterAPaidOneStaysInTheRate(t *testing.T) {
	l := life{law: 11, version: newest, scale: 2, events: []event{
		{changes, 9}, {spends, 115}, {changes, 4}, {waits, 220}, {changes, 0}, {postpones, 54}, {holds, 252}, {cancels, 0},
	}}
	s := l.live()
	if yen := booked(s.entries).money[2]; yen != 252*7001/600 || len(s.found) > 0 {
		t.Errorf("the period costs %d JPY; violations: %v", yen, s.found)
	}
}

// The first payment lies more rollovers back than an entry can name.
func TestUnusedCreditIsFoundAfterManyPeriods(t *testing.T) {
	for version, wantDebt := range map[uint32]bool{format.Version4: true, newest: false} {
		s := life{law: 13, version: version, scale: 2, rollover: 1e6}.live()
		daily := s.termsOf(offer{100, 2000, "USD"}, false)
		daily.Allowance.Length = int64(day)
		s.setAllowance(daily)
		first := s.grants()[0]
		s.wait(120 * day)
		from := len(s.entries)
		s.send(format.Operation{Kind: format.KindChargeback, Terms: &format.Terms{Payment: []byte(first.ID)}})
		if e := &s.entries[from]; e.Amount != first.Amount || (e.More().Overdraft > 0) != wantDebt {
			t.Errorf("version %d takes %d, of which %d is debt", version, e.Amount, e.More().Overdraft)
		}
	}
}

var currencies = [...]string{"", "EUR", "JPY"}

// totals are credit, and money in each of the currencies.
type totals struct {
	credit int64
	money  [len(currencies)]int64
}

// stay is a plan from an instant until the next stay.
type stay struct {
	offer
	from int64
}

// purchase is the credit up to upTo that was spent or held under a plan, and the period's totals
// at that time.
type purchase struct {
	upTo  int64
	plan  offer
	under totals
}

// accountant follows the first period, for law 11.
type accountant struct {
	stays     []stay
	purchases []purchase
}

func (o offer) column() int {
	return slices.Index(currencies[:], strings.TrimPrefix(o.currency, "USD"))
}

func (s *subscriber) check(ok bool, law int, rule, text string, args ...any) {
	if !ok {
		s.found = append(s.found, Violation{law, rule, fmt.Sprintf(text, args...)})
	}
}

// moneyOf returns what an entry has sold, or less than 0 what went back, and for which grant.
func moneyOf(e *format.Entry) (amount int64, currency string, grant uint64) {
	switch g, back := e.More().Grant, e.More().Chargeback; {
	case e.Kind == format.EntryChargeback:
		return -back.Amount, back.Currency, back.Payment
	case back != nil: // its reversal
		return back.Amount, back.Currency, back.Payment
	case e.Kind == format.EntryAllowanceGranted:
		return g.Price, g.Value.Currency, g.First
	case e.Kind != format.EntryGrantRevoked:
		return 0, "", 0
	case g.HasReturned:
		return -g.Returned, g.Value.Currency, g.First
	default:
		return g.Value.Change, g.Value.Currency, g.First
	}
}

func moneyByGrant(entries []format.Entry) map[uint64]int64 {
	paid := map[uint64]int64{}
	for i := range entries {
		amount, _, grant := moneyOf(&entries[i])
		paid[grant] += amount
	}
	return paid
}

// booked returns what entries have granted and sold, less what they have revoked and returned.
func booked(entries []format.Entry) (t totals) {
	for i := range entries {
		e := &entries[i]
		amount, currency, _ := moneyOf(e)
		t.money[slices.Index(currencies[:], currency)] += amount
		t.credit += e.Amount * map[format.EntryKind]int64{format.EntryAllowanceGranted: 1, format.EntryGrantRevoked: -1}[e.Kind]
	}
	return t
}

// byPlans returns each plan's amount and price times its share of the period, rounded down.
func (s *subscriber) byPlans() (t totals) {
	sum := func(of func(offer) int64) int64 {
		total, until := new(big.Int), start+int64(periodLength)
		for _, v := range slices.Backward(s.stays) {
			total.Add(total, new(big.Int).Mul(big.NewInt(of(v.offer)), big.NewInt(until-v.from)))
			until = v.from
		}
		return total.Div(total, big.NewInt(int64(periodLength))).Int64()
	}
	t.credit = sum(func(o offer) int64 { return o.credit * s.unit })
	for i, currency := range currencies {
		t.money[i] = sum(func(o offer) int64 {
			if o.column() != i {
				return 0
			}
			return o.price * s.coin(currency)
		})
	}
	return t
}

func (s *subscriber) spentOrHeld() (used int64) {
	for _, g := range s.grants() {
		used += g.Spent + g.Held
	}
	return used
}

// notePurchases is called before the plan changes, and after a release.
func (s *subscriber) notePurchases() {
	used := s.spentOrHeld()
	next := purchase{used, s.plan, s.byPlans()}
	for i, p := range s.purchases {
		if p.upTo >= used || i == len(s.purchases)-1 && p.plan == next.plan && p.under == next.under {
			s.purchases = s.purchases[:i+1]
			s.purchases[i].upTo = used
			return
		}
	}
	s.purchases = append(s.purchases, next)
}

// withExcess returns what the period's plans cost, and the credit that was spent beyond them.
func (s *subscriber) withExcess() [len(currencies)]int64 {
	plans, used := s.byPlans(), s.spentOrHeld()
	price, from := plans.money, plans.credit
	var free int64
	for _, p := range s.purchases {
		if upTo, i := min(p.upTo, used), p.plan.column(); upTo > from {
			price[i] += max(0, p.under.money[i]-plans.money[i]) * (upTo - from) / max(1, p.under.credit-plans.credit-free)
			if s.version >= format.Version10 && p.under.money[i] == 0 {
				free += upTo - from
			}
			from = upTo
		}
	}
	return price
}

// limitExcess follows a change. If a downgrade would raise the price, that price has bought all
// use.
func (s *subscriber) limitExcess(plans totals, price [len(currencies)]int64) {
	for i, currency := range currencies {
		if s.version >= format.Version6 && s.byPlans().money[i] <= plans.money[i] && s.withExcess()[i] > price[i] {
			used := s.spentOrHeld()
			s.purchases = []purchase{{used, offer{currency: currency}, totals{used, price}}}
		}
	}
}

func (s *subscriber) checkPeriod() {
	plans, got := s.byPlans(), booked(s.entries)
	used, want := s.spentOrHeld(), s.withExcess()
	s.check(got.credit == max(plans.credit, used), 11, "a period grants something else than its plans", "%v, want %v", got, plans)
	for i, currency := range currencies {
		want[i] -= want[i] % s.coin(currency)
		var rounding int64 // what the use has earned stays, if the plan costs nothing
		if s.version >= format.Version13 && s.used && s.plan.price == 0 {
			rounding = 2 * s.coin(currency)
		}
		s.check(want[i] <= got.money[i] && got.money[i] <= want[i]+rounding, 11,
			"a period costs something else than its plans", "%v, want %v", got.money, want)
	}
}

// checkAnswer compares an operation's entries with what its answer tells. The answer is made from
// the operation's own entry.
func (s *subscriber) checkAnswer(own *format.Entry, entries []format.Entry) {
	told, effect := booked([]format.Entry{*own}), own.More().Effect
	s.check(effect != nil || own.Kind != format.EntryAllowanceSet, 12, "an answer lacks the money", "entry %d", own.Sequence)
	if effect != nil {
		if own.More().Chargeback == nil { // an answer tells disputed money apart
			told = totals{}
		}
		told.credit = effect.Credit
		for _, m := range effect.Charges {
			told.money[slices.Index(currencies[:], m.Currency)] += m.Amount
		}
	}
	s.check(told == booked(entries), 12, "an answer differs from its entries", "%v, want %v", told, booked(entries))
}

func (s *subscriber) checkEvent(e event, entries []format.Entry) {
	moved := booked(entries)
	allowance, _, _ := s.state.Allowance(customerID, "")
	switch e.deed {
	case tours:
		// The way back may be a downgrade, which does not charge again for an excess.
		isLimited := s.spentOrHeld() > s.byPlans().credit && moved.credit == 0 && slices.Max(moved.money[:]) <= 0
		s.check(s.law != 11 || moved == totals{} || isLimited, 11, "a tour changes something", "%v", moved)
	case cancels:
		s.check(moved.credit <= 0 && slices.Max(moved.money[:]) <= 0, 11, "ending a plan grants or charges", "%v", moved)
	case repeats:
		s.check(moved == totals{}, 13, "the same terms buy something", "%v", moved)
	case forgets:
		s.check(s.plan.price == 0 || allowance.Currency == currencies[s.plan.column()], 12, "a currency changes unnamed", "%+v", allowance)
	case resubscribes:
		s.checkBoughtAgain(&allowance)
	case disputesAll, disputesPart, failsToPay, forfeits, revokes:
		has := func(kind format.EntryKind) bool {
			return slices.ContainsFunc(entries, func(e format.Entry) bool { return e.Kind == kind })
		}
		s.check(!has(format.EntryAllowanceAlert) || has(format.EntryDebtPaid), 13, "taking back fires an alert", "")
	}
	if s.law == 11 {
		s.checkPeriod()
	}
	for i := range entries {
		amount, currency, _ := moneyOf(&entries[i])
		s.check(amount%s.coin(currency) == 0, 12, "money has parts of a coin", "%d in entry %d", amount, entries[i].Sequence)
		debt, isTakenBack := entries[i].More().Overdraft, entries[i].Kind == format.EntryChargeback || bringsDebtBack(&entries[i])
		s.check(debt == 0 || s.used && isTakenBack, 13, "a customer owes without use", "%d", debt)
	}
	all, paid := booked(s.entries), moneyByGrant(s.entries)
	s.check(slices.Min(all.money[:]) >= 0, 13, "more goes back than was paid", "%v", all)
	for _, g := range s.grants() {
		s.check(paid[g.FirstSequence] >= 0 || g.Origin == format.OriginRollover, 13, "a payment returns more than its price", "%+v", g)
	}
}

// checkBoughtAgain checks that a customer who has subscribed anew has paid for the period, or has
// credit of it.
func (s *subscriber) checkBoughtAgain(a *ledger.Allowance) {
	paid := moneyByGrant(s.entries)
	stands := func(g ledger.Grant) bool {
		return g.Origin == format.OriginAllowance && g.Created >= a.Start && (paid[g.FirstSequence] > 0 || g.Price == 0 || g.Revoked < g.Amount)
	}
	isDisputed := slices.ContainsFunc(s.events, func(e event) bool { return e.deed == disputesAll || e.deed == failsToPay })
	isRevoked := slices.ContainsFunc(s.events, func(e event) bool { return e.deed == revokes }) // that does not come back
	if s.plan.price > 0 && isDisputed && !isRevoked {
		s.check(slices.ContainsFunc(s.grants(), stands), 13, "an unpaid period cannot be bought again", "%+v", s.grants())
	}
}

// checkReport compares the revenue report with the entries' money, and computes what was earned:
// the share of each payment whose credit was spent.
func (s *subscriber) checkReport() {
	report, paid := s.report(), moneyByGrant(s.entries)
	earned := map[string]int64{}
	for _, g := range s.grants() {
		price := paid[g.FirstSequence]
		earned[g.Currency] += price - price*(g.Left+g.Held)/max(1, g.Spent+g.Left+g.Held)
	}
	for i, currency := range currencies {
		lines := report[currency].Lines
		kept := lines[sums.LineSold] - lines[sums.LineRevoked] - lines[sums.LineChargedBack]
		s.check(kept == booked(s.entries).money[i], 12, "the report differs from the entries", "%+v", report)
		s.check(lines[sums.LineBreakage] >= 0, 13, "breakage is below 0", "%+v", report)
		if s.law == 11 {
			s.check(lines[sums.LineEarned] == earned[currency], 12, "earned is not the spent share", "%+v, want %v", report, earned)
		}
	}
}

// report returns the revenue of all time.
func (s *subscriber) report(accounts ...string) (rows revenue) {
	s.read(func(store *sums.Store) { rows = revenueOf(store, sums.Period{}, accounts...) })
	return rows
}

// read lets do read the reports of a whole state machine.
func (s *subscriber) read(do func(*sums.Store)) {
	machine := s.replay()
	defer func() { must(machine.Close()) }()
	do(sums.New(sums.Config{Machine: machine, Dir: "/nowhere", Logger: hclog.NewNullLogger()}))
}
