package laws

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/sums"
)

// This file has law 6 for the revenue report. The report goes backward from the state, and takes
// the values of grants from the entries. The replay here goes forward from nothing, and computes
// them from their prices.

// revenue has a report's rows by currency.
type revenue map[string]sums.Revenue

func revenueOf(store *sums.Store, p sums.Period, accounts ...string) revenue {
	report, err := store.OpenRevenue(sums.Query{Ledger: "usd", Period: p, Accounts: accounts, Preserve: 1 << 20})
	must(err)
	list, err := report.Run(func() error { return nil })
	must(errors.Join(err, report.Close()))
	rows := revenue{}
	for _, row := range list {
		rows.change(row.Currency, func(r *sums.Revenue) { *r = row })
	}
	return rows
}

// change changes a row. Rows of zeros are left out, so that reports can be compared.
func (r revenue) change(currency string, do func(*sums.Revenue)) {
	row := r[currency]
	row.Currency = currency
	do(&row)
	r[currency] = row
	if row == (sums.Revenue{Currency: currency}) {
		delete(r, currency)
	}
}

func (r revenue) add(currency string, line sums.Line, amount int64) {
	r.change(currency, func(row *sums.Revenue) { row.Lines[line] += amount })
}

// lot is a grant in the replay.
type lot struct {
	account               uint32
	currency              string
	price, amount, credit int64
	origin                format.GrantOrigin
	allowance             string
	// disputed is set once a chargeback or a refund has named it. The entries then say its value.
	disputed bool
	// withdrawn is set once a caller has revoked from it, and refunded if that named the money.
	withdrawn, refunded bool
	// ended is set once a caller has revoked all of it.
	ended bool
	value int64
	// kept and keptCredit are the price and the amount, less what was revoked up to its last
	// downgrade. returned and revoked are the money and the credit of all revocations.
	kept, keptCredit, returned, revoked int64
	// returnsAtOldValue is set during an entry in which credit comes back at the value that it left
	// with. If that differs from its share of the price, it awaitsCorrection by the same operation.
	returnsAtOldValue, awaitsCorrection bool
	// gained is the value that payments have added to a rollover since it was made.
	gained int64
	// roundings counts the revocations. Each but the first may be rounded up.
	roundings int64
	// lines is the sum of all that was reported of it, besides its sale.
	lines int64
}

// books replays the entries of some accounts.
type books struct {
	judge    *Judge
	accounts []string
	lots     map[uint64]*lot
	posted   map[uint32]int64
	disputed map[uint32]int64
	unpaid   map[uint32]int64
	rows     revenue
	problems []string
}

// replayRevenue returns the report of a period, and the entries that break a rule about values.
func (r *run) replayRevenue(p sums.Period, accounts ...string) (revenue, []string) {
	b := books{
		judge: &r.judge, accounts: accounts, lots: map[uint64]*lot{}, posted: map[uint32]int64{}, rows: revenue{},
		disputed: map[uint32]int64{}, unpaid: map[uint32]int64{},
	}
	follow := func(from, until int64) {
		for i := range r.entries {
			if e := &r.entries[i]; from <= e.EffectiveTime() && e.EffectiveTime() < until {
				b.follow(e)
			}
		}
	}
	follow(0, p.From)
	b.rows = revenue{}
	b.notePosition(func(row *sums.Revenue) *sums.Position { return &row.Opening })
	follow(p.From, p.Until)
	b.notePosition(func(row *sums.Revenue) *sums.Position { return &row.Closing })
	for _, l := range b.lots {
		if l.awaitsCorrection {
			b.problems = append(b.problems, fmt.Sprintf("credit that came back has kept its old value in %+v", *l))
		}
	}
	rows := b.rows
	for i := range r.entries {
		if e := &r.entries[i]; e.EffectiveTime() == p.Until {
			b.rows = revenue{}
			b.follow(e)
			for currency, later := range b.rows {
				if e.Kind == format.EntryGrantExpired && e.More().Due != 0 {
					rows.change(currency, func(row *sums.Revenue) { row.Ending += later.Lines[sums.LineBreakage] })
				}
			}
		}
	}
	return rows, b.problems
}

func (b *books) covers(slot uint32) bool {
	a := b.judge.accounts[slot]
	return a.role == customer && (len(b.accounts) == 0 || slices.Contains(b.accounts, a.id))
}

func (b *books) notePosition(of func(*sums.Revenue) *sums.Position) {
	plain := maps.Clone(b.posted)
	for _, l := range b.lots {
		plain[l.account] -= l.credit
		b.rows.change(l.currency, func(row *sums.Revenue) { of(row).Deferred += l.value })
	}
	for slot, balance := range plain {
		b.rows.change("", func(row *sums.Revenue) {
			of(row).Disputed += b.disputed[slot]
			of(row).Unpaid += b.unpaid[slot]
			of(row).Deferred += max(0, balance+b.disputed[slot]+b.unpaid[slot])
			of(row).Receivable += max(0, -balance-b.disputed[slot]-b.unpaid[slot])
		})
	}
}

// set gives a grant its credit after an entry, and returns the credit and the value that it lost.
func (b *books) set(e *format.Entry, l *lot, credit, waiting int64, said format.Value) (lostCredit, lostValue int64) {
	value := l.price * (credit + waiting) / max(1, l.amount)
	if l.keptCredit > 0 {
		value = l.kept * (credit + waiting) / l.keptCredit
	}
	followsDispute := l.disputed && (said.After <= value || l.kept > 0 && said.After <= l.price)
	isExplained := followsDispute || said.Priced && said.After != value && b.isRevalued(l, said.After < value)
	l.awaitsCorrection = !isExplained && said.Priced && said.After != value && l.returnsAtOldValue
	if isExplained || l.awaitsCorrection {
		value = said.After
	}
	if said.Priced && (said.After != value || said.Currency != l.currency) {
		b.problems = append(b.problems, fmt.Sprintf("entry %d has %+v for a grant with %d of %+v", e.Sequence, said, credit, *l))
	}
	lostCredit, lostValue = l.credit-credit, l.value-value
	l.credit = credit
	l.value = value
	if l.lines += lostValue; l.lines+l.value != l.price {
		b.problems = append(b.problems, fmt.Sprintf("after entry %d, the lines of %+v do not add up to its price", e.Sequence, *l))
	}
	return lostCredit, lostValue
}

// isRevalued reports whether a payment of a grant's allowance has gone back. A rollover then has
// another rate, and a grant that buys the period again a lower one. returned_test.go checks these.
func (b *books) isRevalued(l *lot, isLower bool) bool {
	for _, other := range b.lots {
		ofPlan := other.origin == format.OriginAllowance || other.origin == format.OriginRollover
		switch {
		case !ofPlan || other.account != l.account || other.allowance != l.allowance:
		case l.origin == format.OriginRollover && other.disputed,
			l.origin == format.OriginAllowance && isLower && other != l && (other.disputed || other.withdrawn):
			return true
		}
	}
	return false
}

func (b *books) follow(e *format.Entry) {
	if e.HasDebit && b.covers(e.DebitSlot) {
		b.followSide(e, e.DebitSlot, b.judge.accounts[e.CreditSlot].role)
	}
	if e.HasDebit && b.covers(e.CreditSlot) {
		b.followSide(e, e.CreditSlot, b.judge.accounts[e.DebitSlot].role)
	} else if b.covers(e.CreditSlot) {
		b.followSide(e, e.CreditSlot, debits) // grants pay for charges, or nothing changes
	}
}

// followSide follows an entry for one of its accounts.
func (b *books) followSide(e *format.Entry, slot uint32, other role) {
	x, change := e.More(), e.ChangeOf(slot)
	b.posted[slot] += change
	isCustomer := (e.HasDebit && e.DebitSlot == slot) == x.DebitsDebtor(e.Kind)
	if isCustomer { // such debt is earned when it is paid
		b.disputed[slot] += x.Disputed
		b.unpaid[slot] += x.Unpaid
		b.rows.add("", sums.LineEarned, -x.Disputed-x.Unpaid)
	}
	isChargeback := x.Chargeback != nil && isCustomer
	fromGrants := b.followParts(e, slot, other, isChargeback)
	if g := x.Grant; g != nil && g.First == e.Sequence && slot == e.CreditSlot {
		b.followNewGrant(e, other)
		return
	} else if e.AddsToGrant() {
		b.followAddition(e, b.lots[g.First])
		return
	} else if e.Kind == format.EntryGrantStarted {
		b.lots[g.First].credit = e.Amount
		b.payFromNewGrant(e, b.lots[g.First])
		return
	} else if g != nil && g.First != e.Sequence && b.lots[g.First] != nil && b.lots[g.First].account == slot {
		l := b.lots[g.First]
		value := b.followLoss(e, l)
		b.rows.add(l.currency, [...]sums.Line{sums.LineTransferredOut, sums.LineRevoked, sums.LineEarned, sums.LineBreakage}[other], value)
		return
	}
	switch {
	case x.WriteOff:
		badDebt := x.BadDebt * (change / e.Amount)
		b.rows.add("", sums.LineBadDebt, badDebt)
		b.rows.add("", sums.LineEarned, badDebt-change)
		b.rows.change("", func(row *sums.Revenue) { row.WrittenOff += change })
	case x.OpeningBalance:
		b.rows.add("", sums.LineOpeningBalances, change+fromGrants)
	case other == customer:
		b.rows.add("", sums.LineTransferredIn, max(0, change))
		b.rows.add("", sums.LineTransferredOut, max(0, -change))
		if !isChargeback {
			b.rows.add("", sums.LineAdded, fromGrants)
		}
	case x.OtherDebt < 0:
		b.rows.add("", sums.LineAdded, fromGrants)
	case other == debits:
		b.rows.add("", sums.LineEarned, -change-fromGrants)
	case isChargeback:
	case e.Kind == format.EntryPayout || x.OfPayout:
		b.rows.add("", sums.LinePaidOut, -change)
	default:
		b.rows.add("", sums.LineSold, max(0, change))
		b.rows.add("", sums.LineRevoked, max(0, -change))
	}
	if isChargeback {
		b.followChargeback(e, change, fromGrants, other)
	}
}

// followAddition follows a change of plan that adds credit or money to a grant.
func (b *books) followAddition(e *format.Entry, l *lot) {
	g := e.More().Grant
	price := g.Price
	if !g.Value.Priced && !g.Free {
		price = e.Amount
	}
	l.price += price
	l.value += price
	l.amount += e.Amount
	if string(e.Caller) != "system" {
		l.kept = max(0, l.price-l.returned)
		l.keptCredit = l.amount - l.revoked
	} else if l.kept > 0 { // it regains credit that it has covered, and keeps its rate
		l.keptCredit += e.Amount
	}
	_, earned := b.set(e, l, g.Left+g.Held, 0, g.Value)
	b.rows.add(l.currency, sums.LineSold, price)
	b.rows.add(l.currency, sums.LineEarned, earned)
}

// followLoss follows an entry about a grant, and returns the money that has expired or gone back.
func (b *books) followLoss(e *format.Entry, l *lot) int64 {
	g, revokes := e.More().Grant, e.Kind == format.EntryGrantRevoked
	if revokes {
		l.revoked += e.Amount
	}
	if g.Returned < 0 { // a part of another grant's price has moved here
		l.price -= g.Returned
		l.returned -= g.Returned
		l.lines -= g.Returned
	}
	l.disputed = l.disputed || g.Refunded
	l.refunded = l.refunded || g.Refunded && string(e.Caller) != "system"
	l.withdrawn = l.withdrawn || revokes && string(e.Caller) != "system"
	isLate := l.ended && e.Amount > 0 // credit has come back, and returns its value in whole coins
	l.ended = l.ended || revokes && !e.IsAutomatic() && g.Expires == e.Time
	b.rows.add(l.currency, sums.LineBreakage, g.Forfeited)
	b.rows.add(l.currency, sums.LineEarned, -g.Forfeited)
	// A revocation that is limited to what is left of the payment keeps the rate.
	if g.HasReturned && !l.refunded && !isLate && string(e.Caller) == "system" && g.Origin == format.OriginAllowance {
		l.kept = max(0, l.price-l.returned-g.Returned)
		l.keptCredit = l.amount - l.revoked
	}
	_, value := b.set(e, l, g.Left+g.Held, g.Waiting, g.Value)
	if l.origin == format.OriginRollover && g.Refunded {
		l.gained += max(0, -value)
	}
	if g.HasReturned { // what was spent before is worth more or less by that
		b.rows.add(l.currency, sums.LineEarned, value-g.Returned)
		value = g.Returned
	}
	if revokes {
		l.returned += value
		l.roundings++
	}
	if l.returned > l.price+l.gained+l.roundings-1 && revokes {
		b.problems = append(b.problems, fmt.Sprintf("after entry %d, more has gone back than was paid for %+v", e.Sequence, *l))
	}
	return value
}

// followParts follows the account's grants in an entry's parts, and returns the credit they lost.
func (b *books) followParts(e *format.Entry, slot uint32, other role, isChargeback bool) (credit int64) {
	for _, p := range e.More().Parts {
		l := b.lots[p.First]
		if l == nil || l.account != slot {
			continue
		}
		l.disputed = l.disputed || p.ChargedBack
		undoesTransfer := e.Kind == format.EntryReversal && !isChargeback && other != debits
		undoesPayoff := e.Kind == format.EntryDebtPaid && p.Amount < 0
		l.returnsAtOldValue = (undoesTransfer || undoesPayoff) && (l.disputed || l.withdrawn) || undoesTransfer && l.keptCredit > 0
		lost, value := b.set(e, l, p.Left+p.Held, p.Waiting, p.Value)
		l.returnsAtOldValue = false
		credit += lost
		switch {
		case e.Kind == format.EntryGrantCarried:
			b.rows.add(l.currency, sums.LineBreakage, value) // followNewGrant takes it off again
		case e.More().OpeningBalance:
			b.rows.add(l.currency, sums.LineOpeningBalances, -value)
		case other == customer && !isChargeback, e.More().OtherDebt < 0:
			b.rows.add(l.currency, sums.LineAdded, -value)
		default:
			b.rows.add(l.currency, sums.LineEarned, value)
		}
	}
	return credit
}

func (b *books) followNewGrant(e *format.Entry, other role) {
	g := e.More().Grant
	l := &lot{account: e.CreditSlot, currency: g.Value.Currency, price: g.Price, amount: g.Amount, credit: g.Amount - g.Waiting}
	if (!g.Value.Priced || g.Waiting > 0 && g.Price == 0) && !g.Free {
		l.price = g.Amount
	}
	l.value = l.price
	l.origin = g.Origin
	l.allowance = g.Allowance
	b.lots[g.First] = l
	switch {
	case e.Kind == format.EntryGrantCarried:
		b.rows.add(l.currency, sums.LineBreakage, -l.price)
	case other == customer:
		b.rows.add("", sums.LineTransferredIn, l.price)
	case e.More().OpeningBalance:
		b.rows.add(l.currency, sums.LineOpeningBalances, l.price)
	default:
		b.rows.add(l.currency, sums.LineSold, l.price)
	}
	b.payFromNewGrant(e, l)
}

// payFromNewGrant follows a grant that has just got its credit, and may have paid debt. That was
// earned at face value if charges made it.
func (b *books) payFromNewGrant(e *format.Entry, l *lot) {
	g, forOtherDebt := e.More().Grant, e.More().OtherDebt
	if paid, value := b.set(e, l, g.Left, g.Waiting, g.Value); paid > 0 || value > 0 {
		ofOther := value * forOtherDebt / max(1, paid)
		b.rows.add(l.currency, sums.LineEarned, value-ofOther)
		b.rows.add("", sums.LineEarned, forOtherDebt-paid)
		line := sums.LineAdded
		if e.More().WhollyOpening {
			line = sums.LineOpeningBalances
		}
		b.rows.add(l.currency, line, -ofOther)
		b.rows.add("", line, forOtherDebt)
	}
}

// followChargeback takes the money off what was earned, except for what had expired. The credit
// that it takes back is worth what a charge of it would have earned.
func (b *books) followChargeback(e *format.Entry, change, fromGrants int64, other role) {
	c, sign := e.More().Chargeback, int64(1)
	if e.Kind == format.EntryReversal {
		sign = -1
	}
	b.rows.add(c.Currency, sums.LineChargedBack, sign*c.Amount)
	b.rows.add(c.Currency, sums.LineBreakage, -sign*c.Breakage)
	b.rows.add(c.Currency, sums.LineEarned, sign*(c.Breakage-c.Amount))
	b.rows.add("", sums.LineEarned, -change-fromGrants)
	if other == customer {
		b.rows.add("", sums.LineChargedBack, change)
	}
}

func (r *run) checkRevenue(store *sums.Store) (found []Violation) {
	if r.judge.byID["b"] == nil { // a shrunk history may lack it
		return nil
	}
	check := func(ok bool, rule, format string, args ...any) {
		if !ok {
			found = append(found, Violation{6, rule, fmt.Sprintf(format, args...)})
		}
	}
	before := revenue{}
	for month := time.Date(2027, time.January, 1, 0, 0, 0, 0, time.UTC); month.UnixNano() <= r.now; month = month.AddDate(0, 1, 0) {
		p := sums.Period{From: month.UnixNano(), Until: month.AddDate(0, 1, 0).UnixNano()}
		got := revenueOf(store, p)
		want, problems := r.replayRevenue(p)
		check(len(problems) == 0, "a grant's value is not its share of the price", "%q", problems)
		check(maps.Equal(got, want), "the revenue report differs from a replay", "%s has %+v, want %+v", MonthOf(p.From), got, want)
		for _, currency := range []string{"", "EUR", "JPY"} {
			closing, opening := before[currency].Closing, got[currency].Opening
			check(closing == opening, "a month's close is not the next one's opening", "%+v, then %+v", closing, opening)
		}
		before = got
	}
	all := sums.Period{Until: r.now + 1}
	want, _ := r.replayRevenue(all, "b")
	got := revenueOf(store, all, "b")
	check(maps.Equal(got, want), "an account's revenue differs from a replay", "b has %+v, want %+v", got, want)
	for _, id := range []string{"a", "b"} {
		if r.judge.byID[id] != nil {
			found = append(found, r.checkCustomer(store, id)...)
		}
	}
	if r.isAllUndone() {
		for _, row := range revenueOf(store, all) {
			earned := row.Lines[sums.LineEarned]
			check(max(earned, -earned) <= r.roundings(), "something is earned after all was refunded", "%+v", row)
		}
	}
	return found
}

// isAllUndone reports whether all charges and chargebacks were reversed, and no grant has paid for
// anything else. The share of that would be rounded.
func (r *run) isAllUndone() bool {
	open := map[uint64]bool{}
	for i := range r.entries {
		switch e := &r.entries[i]; {
		case e.More().OtherDebt > 0, e.More().BadDebt > 0, r.raisedAt != 0, e.AddsToGrant(), e.More().Grant != nil && e.More().Grant.Amount == 0,
			e.More().Grant != nil && e.More().Grant.HasReturned:
			return false
		case e.HasDebit && len(e.More().Parts) > 0 && r.judge.accounts[e.CreditSlot].role == customer && e.Kind != format.EntryReversal:
			return false
		case e.Kind == format.EntryChargeback:
			open[e.Sequence] = true
		case e.Kind == format.EntryReversal:
			delete(open, e.Original)
		}
	}
	return len(open) == 0 && !slices.ContainsFunc(r.judge.accounts, func(a *account) bool { return a.unrefunded != 0 })
}

// roundings returns how often a grant with a price has lost credit without earning it. Each time,
// the value of what is refunded later may be rounded the other way.
func (r *run) roundings() (n int64) {
	for i := range r.entries {
		switch e := &r.entries[i]; {
		case e.Kind == format.EntryGrantCarried && e.More().Grant.Value.Priced:
			n += int64(len(e.More().Parts))
		case e.Kind == format.EntryGrantExpired, e.Kind == format.EntryGrantRevoked:
			if e.More().Grant.Price != 0 {
				n++
			}
		case e.Kind == format.EntryDebit && e.More().OpeningBalance:
			n += int64(len(e.More().Parts))
		}
	}
	return n
}
