package ledger

import (
	"cmp"
	"math/bits"
	"slices"

	"github.com/ballastdb/ballast/fsm/format"
)

// A bill says what one period of an allowance should grant and cost in all: each plan's amount and
// price, times that plan's share of the period. This file has only the arithmetic. A period gets a
// bill with its first change of plan, and keeps it beside its first grant.

// plan is what a whole period grants and costs. The zero value is the plan of nothing.
type plan struct {
	amount int64
	price  money
	// unpriced means that it is paid, but that no caller has said how much.
	unpriced bool
}

type bill struct {
	// plan is in force from since until the period's end.
	plan     plan
	since    int64
	prorated bool
	// awaitsSchedule means that its allowance has left it for a schedule that starts later. If that
	// has put since in the future, ending is the plan until then.
	awaitsSchedule bool
	ending         plan
	// hasOldExcess means that a downgrade before cluster version 5 has billed withdrawn credit as
	// used. That stays so, because a period is charged nothing for its past.
	hasOldExcess bool
	// skipsFreeExcess means that the rate of the excess leaves out credit that was spent under a
	// plan without a price. A period begins to do so only while it has no excess, so that its price
	// stays.
	skipsFreeExcess bool

	credit total
	costs  [format.MaxPeriodCurrencies]cost
	// uses says under which totals the credit was spent, oldest first.
	uses []use
	// undisputed is set only during a dispute, and has a record of its own: see disputeduse.go.
	undisputed *bill
}

// total is a sum that is never rounded: whole + part / the period's length.
type total struct{ whole, part int64 }

// cost is the total in one currency. If that is 0, the place is free.
type cost struct {
	total
	currency string
}

// use is the credit up to upTo that was spent while the period's totals were credit and cost.
type use struct {
	upTo, credit int64
	cost         money
}

// maxUses is how many uses a bill tells apart. Older ones count as the oldest of these.
const maxUses = 8

func (b *bill) code(c *fieldCoder) {
	c.flags(&b.plan.unpriced, &b.prorated, &b.awaitsSchedule, &b.ending.unpriced, &b.hasOldExcess, &b.skipsFreeExcess)
	c.ints(&b.plan.amount, &b.since, &b.credit.whole, &b.credit.part)
	c.money(&b.plan.price)
	for i := range b.costs {
		v := &b.costs[i]
		c.ints(&v.whole, &v.part)
		c.currency(&v.currency)
	}
	uses := make([]use, maxUses)
	copy(uses, b.uses)
	for i := range uses {
		c.ints(&uses[i].upTo, &uses[i].credit)
		c.money(&uses[i].cost)
	}
	b.uses = slices.DeleteFunc(uses, func(v use) bool { return v.upTo == 0 })
	c.ints(&b.ending.amount)
	c.money(&b.ending.price)
}

// add adds amount × rest / length. The amount may be negative, and 0 <= rest <= length.
func (t *total) add(amount, rest, length int64) {
	hi, lo := bits.Mul64(uint64(max(amount, -amount)), uint64(rest))
	quotient, remainder := bits.Div64(hi, lo, uint64(length))
	whole, part := int64(quotient), int64(remainder)
	if amount < 0 {
		whole, part = -whole-1, length-part
	}
	if part >= length-t.part {
		whole, part = whole+1, part-length
	}
	t.whole = saturatingAdd(t.whole, whole)
	t.part += part
}

// costIn returns the total in a currency, or nil if the bill has no place for another one.
func (b *bill) costIn(currency string) *total {
	i := slices.IndexFunc(b.costs[:], func(c cost) bool { return c.currency == currency })
	if i < 0 {
		i = slices.IndexFunc(b.costs[:], func(c cost) bool { return c.total == total{} })
	}
	if i < 0 {
		return nil
	}
	b.costs[i].currency = currency
	return &b.costs[i].total
}

// wholeCost returns the total in a currency, rounded down.
func (b *bill) wholeCost(currency string) int64 {
	for _, c := range b.costs {
		if c.currency == currency {
			return max(0, c.whole)
		}
	}
	return 0
}

// switchTo puts a plan in force for the rest of the period. It returns false if the bill has no
// place for its currency.
func (b *bill) switchTo(next plan, rest, length int64) bool {
	old := b.plan
	if old.unpriced { // that much credit was paid in another way
		old.price = money{shareOf(next.price.amount, min(old.amount, next.amount), next.amount), next.price.currency}
	}
	b.plan = next
	b.prorated = true
	b.credit.add(next.amount-old.amount, rest, length)
	if sum := b.costIn(old.price.currency); sum != nil {
		sum.add(-old.price.amount, rest, length)
	}
	sum := b.costIn(next.price.currency)
	if sum != nil {
		sum.add(next.price.amount, rest, length)
	}
	return sum != nil || next.price.amount == 0
}

// setUse records how much of the period's credit is spent or held. What is new of that was spent
// under the present totals.
func (b *bill) setUse(used int64) {
	i := slices.IndexFunc(b.uses, func(v use) bool { return v.upTo >= used })
	switch currency := cmp.Or(b.plan, b.ending).price.currency; {
	case used == 0:
		b.uses = nil
	case i >= 0:
		b.uses = b.uses[:i+1]
		b.uses[i].upTo = used
	default:
		b.addUse(use{used, max(used, b.credit.whole), money{b.wholeCost(currency), currency}})
	}
}

// addUse records credit that was spent after all earlier uses.
func (b *bill) addUse(next use) {
	if n := len(b.uses) - 1; n >= 0 && b.uses[n].credit == next.credit && b.uses[n].cost == next.cost {
		b.uses = b.uses[:n]
	}
	b.uses = append(b.uses, next)
	b.uses = b.uses[max(0, len(b.uses)-maxUses):]
}

// lastUse returns how much credit the uses cover.
func (b *bill) lastUse() int64 {
	if len(b.uses) == 0 {
		return 0
	}
	return b.uses[len(b.uses)-1].upTo
}

// owed returns what the period costs in a currency. That includes the *excess*: credit that was
// spent beyond its total. Its rate is that of the difference between the totals under which it was
// spent and the present ones.
func (b *bill) owed(currency string) int64 {
	credit, base := b.credit.whole, b.wholeCost(currency)
	sum, from := base, credit
	for _, v := range b.uses {
		if v.upTo > from && v.cost.currency == currency {
			sum = saturatingAdd(sum, shareOf(max(0, v.cost.amount-base), v.upTo-from, v.credit-credit))
		}
		if b.skipsFreeExcess && v.upTo > from && v.cost.amount == 0 {
			credit += v.upTo - from
		}
		from = max(from, v.upTo)
	}
	return sum
}

// limitExcess follows a change of plan. If that has not raised the total in a currency, the excess
// must not raise the price either. All that was spent then counts as bought for the earlier price.
func (b *bill) limitExcess(before *bill) {
	for _, currency := range b.currencies() {
		if b.wholeCost(currency) <= before.wholeCost(currency) {
			b.limitOwed(currency, before.owed(currency))
		}
	}
}

// limitOwed lets all that was spent count as bought for a price, if the excess would make the
// period cost more. That price is at least the total in its currency.
func (b *bill) limitOwed(currency string, most int64) {
	if b.owed(currency) > most {
		used := b.lastUse()
		b.uses = []use{{used, used, money{most, currency}}}
	}
}
