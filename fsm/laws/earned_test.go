package laws

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/fsm/sums"
	"github.com/ballastdb/ballast/internal/testing/long"
)

// This file has what holds for one customer's money over all time, however her payments go back.

const (
	earnsLessThanNothing = "a customer has earned less than 0"
	earnsWithoutUse      = "something stays earned after all use was undone"
)

// checkCustomer checks what an account has earned, and the prices in its history.
func (r *run) checkCustomer(store *sums.Store, id string) (found []Violation) {
	rows := revenueOf(store, sums.Period{}, id)
	if r.raisedAt == 0 && r.state.Version() >= format.Version13 && !r.hasPassedCreditOn(id) {
		found = checkNothingIsLost(rows)
	}
	paid := map[string]int64{}
	for currency, row := range rows {
		paid[currency] = row.Lines[sums.LineSold] - row.Lines[sums.LineRevoked] - row.Lines[sums.LinePaidOut] - row.Lines[sums.LineChargedBack]
	}
	maps.DeleteFunc(paid, func(_ string, sum int64) bool { return sum == 0 })
	if shown := pricesInHistory(store, id); !maps.Equal(shown, paid) {
		found = append(found, Violation{12, "the prices in a history differ from the report", fmt.Sprintf("%s has %v, want %v", id, shown, paid)})
	}
	return found
}

func checkNothingIsLost(rows revenue) (found []Violation) {
	for _, row := range rows {
		if row.Lines[sums.LineEarned] < 0 {
			found = append(found, Violation{13, earnsLessThanNothing, fmt.Sprintf("%+v", row)})
		}
	}
	return found
}

// hasPassedCreditOn reports whether an account's credit has ever gone to another account, to a bank
// or to another system. If its payment goes back, that credit is earned elsewhere.
func (r *run) hasPassedCreditOn(id string) bool {
	account, _ := r.state.Account([]byte(id))
	return slices.ContainsFunc(r.entries, func(e format.Entry) bool {
		if !e.HasDebit || e.DebitSlot != account.Slot {
			return false
		}
		return r.judge.accounts[e.CreditSlot].role == customer || e.Kind == format.EntryPayout || e.More().OpeningBalance
	})
}

// pricesInHistory adds up the prices of an account's history by currency, and leaves out sums of 0.
func pricesInHistory(store *sums.Store, id string) map[string]int64 {
	prices := map[string]int64{}
	q := sums.HistoryQuery{Account: id, Zone: time.UTC, Limit: 50}
	for {
		page, err := store.History(context.Background(), q)
		must(err)
		for _, row := range page.Rows {
			prices[row.Currency] += row.Price
		}
		if q.Place = page.Next; q.Place == (sums.HistoryPlace{}) {
			maps.DeleteFunc(prices, func(_ string, sum int64) bool { return sum == 0 })
			return prices
		}
	}
}

// Deeds that concern any payment, whether of a plan or a pack. The last two digits of their number
// are a percentage, and the other digits choose the payment.
const (
	refundsShare  deed = "refund a share of payment"
	disputesShare deed = "charge back a share of payment"
)

// Deeds with credit that goes to another account.
const (
	givesAway deed = "transfer from grants"
	getsBack  deed = "reverse transfer"
)

// share returns the number of a deed that takes a percentage of a payment back. Payments count from
// the newest, which is 0.
func share(payment, percent int64) int64 { return 100*payment + percent - 1 }

func (s *subscriber) mixUp(e event) {
	switch e.deed {
	case givesAway:
		s.used = true
		terms := &format.Terms{SpendGrants: true}
		s.send(format.Operation{Kind: format.KindTransfer, Debit: customerID, Credit: []byte("shop"), Amount: e.n * s.unit, Terms: terms})
		return
	case getsBack:
		s.undo(format.EntryTransfer, e.n)
		return
	}
	payments := slices.DeleteFunc(s.grants(), func(g ledger.Grant) bool { return g.Origin == format.OriginRollover || g.Price == 0 })
	if len(payments) == 0 {
		return
	}
	g := payments[e.n/100%int64(len(payments))]
	rest, coin := moneyByGrant(s.entries)[g.FirstSequence], s.coin(g.Currency)
	if g.Origin == format.OriginCaller { // moneyOf knows only the sales of plans
		rest += g.Price
	}
	amount := rest / coin * (1 + e.n%100) / 100 * coin
	terms := &format.Terms{Currency: g.Currency}
	if e.deed == disputesShare {
		terms.Payment = []byte(g.ID)
		s.send(format.Operation{Kind: format.KindChargeback, Amount: amount, Terms: terms})
		return
	}
	terms.Grant, terms.HasRefund, terms.Refund = []byte(g.ID), true, amount
	s.send(format.Operation{Kind: format.KindRevokeGrant, Terms: terms})
}

// mixedLife returns a life with plans or packs, in which payments go back in parts and in any
// order.
func mixedLife(n uint64) life {
	g := &generator{Rand: rand.New(rand.NewPCG(*seed, n))}
	l := life{law: 13, version: newest, scale: pick[uint8](g, 2, 2, 6), rollover: pick[int64](g, 0, 150, 5000)}
	l.events = []event{{overdraws, pick[int64](g, 0, 400)}}
	deeds := []deed{spends, spends, isRefunded, refundsShare, refundsShare}
	groups := [][]deed{
		{changes, changes, cancels, waits, renews, renews},
		{buysPack},
		{disputesShare, disputesShare, wins},
		{holds, voids},
		{revokes, resubscribes},
		{transfers, givesAway, getsBack},
	}
	for i, group := range groups {
		if i == 0 && !g.oneIn(4) || g.oneIn(2) {
			deeds = append(deeds, group...)
		}
	}
	first := buysPack
	if slices.Contains(deeds, changes) {
		first = changes
	}
	l.events = append(l.events, event{first, 1 + g.Int64N(330)})
	for range 3 + g.IntN(14) {
		e := event{pick(g, deeds...), 1 + g.Int64N(330)}
		if (e.deed == refundsShare || e.deed == disputesShare) && g.oneIn(3) {
			e.n = share(g.Int64N(4), 100)
		}
		l.events = append(l.events, e)
	}
	return l
}

// playAndUndo checks what the customer has earned after each event. Then it undoes all use.
func (l life) playAndUndo() []Violation {
	events := l.events
	l.events = nil
	s := l.live()
	id := string(customerID)
	add := func(e event) {
		s.add(e)
		rows, problems := s.replayRevenue(sums.Period{Until: s.now + 1}, id)
		s.check(len(problems) == 0, 6, "a grant's value is not its share of the price", "%q", problems)
		if !s.hasPassedCreditOn(id) {
			s.found = append(s.found, checkNothingIsLost(rows)...)
		}
	}
	for _, e := range events {
		add(e)
	}
	add(event{voids, 0})
	for _, undoing := range []struct {
		kind format.EntryKind
		deed deed
	}{{format.EntryDebit, isRefunded}, {format.EntryTransfer, getsBack}, {format.EntryChargeback, wins}} {
		count := len(slices.DeleteFunc(slices.Clone(s.entries), func(e format.Entry) bool { return e.Kind != undoing.kind }))
		for n := range int64(count) {
			add(event{undoing.deed, n})
		}
	}
	s.read(func(store *sums.Store) {
		s.found = append(s.found, s.checkCustomer(store, id)...)
		if !s.hasGrantsPayingOtherDebt() {
			s.checkNothingIsEarned(revenueOf(store, sums.Period{}, id))
		}
	})
	must(s.state.CheckBooks())
	must(s.state.Rebuild(nil))
	return s.found
}

// checkNothingIsEarned allows only rounding, and the prices for which a period has no credit. Such
// a price pays for days whose credit came from a free plan, or from a plan in another currency.
func (s *subscriber) checkNothingIsEarned(rows revenue) {
	paid, bare := moneyByGrant(s.entries), map[string]int64{}
	for _, g := range s.grants() {
		isOtherwisePaid := func(other ledger.Grant) bool { return other.Free || other.Currency != g.Currency }
		if g.Origin == format.OriginAllowance && g.Revoked == g.Amount && (g.Amount == 0 || slices.ContainsFunc(s.grants(), isOtherwisePaid)) {
			bare[g.Currency] += paid[g.FirstSequence]
		}
	}
	for currency, row := range rows {
		earned, coin := row.Lines[sums.LineEarned], s.coin(currency)
		s.check(s.isRounding(min(0, earned)/coin), 13, earnsLessThanNothing, "%+v", row)
		s.check(s.isRounding(row.Lines[sums.LineAdded]/coin), 13, "something stays added after all transfers were reversed", "%+v", row)
		s.check(s.isRounding(max(0, earned-bare[currency])/coin), 13, earnsWithoutUse, "%+v", row)
	}
}

// hasGrantsPayingOtherDebt reports whether a grant has paid for an overdraft's transfer. The
// reversal of that transfer brings cash, and leaves the grant spent.
func (s *subscriber) hasGrantsPayingOtherDebt() bool {
	var paid int64
	for i := range s.entries {
		paid += s.entries[i].More().OtherDebt
	}
	return paid != 0
}

func TestCustomersEarnOnlyByUseInBulk(t *testing.T) {
	long.Sweep(t)
	told := map[string]bool{}
	for n := range histories * *times {
		l := mixedLife(n)
		if found := l.playAndUndo(); len(found) > 0 && !told[found[0].Rule] {
			told[found[0].Rule] = true
			l = l.shrink(found[0].Rule, life.playAndUndo)
			t.Errorf("life %d breaks %v\n%s", n, l.playAndUndo(), l)
		}
	}
}
