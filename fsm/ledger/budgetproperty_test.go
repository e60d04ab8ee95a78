package ledger

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	. "github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/testing/long"
)

// TestBudgetsAgainstModel compares the calendar caps of version 4, and their alerts, with a model
// that keeps a list of all that was spent and held. The key "k" spends the money of "a", and both
// have a daily cap.
func TestBudgetsAgainstModel(t *testing.T) {
	long.Sweep(t)
	seen := map[string]int{}
	for seed := range uint64(30) {
		r := &budgetRun{cluster: newCluster(t, Version4), Rand: rand.New(rand.NewPCG(seed, 4)), caps: map[string]*dailyCap{}, seen: seen}
		r.want(CodeApplied, credit("", "a", 1e6))
		r.want(CodeApplied, Operation{Kind: KindCreateAccount, Credit: []byte("k"), Terms: &Terms{Parent: []byte("a")}})
		for step := range 120 {
			from := len(r.history)
			r.step()
			r.compare(fmt.Sprintf("seed %d, step %d", seed, step), r.history[from:])
		}
	}
	for _, name := range []string{"alert", "alert again", "held above the share", "count kept", "refused", "refund"} {
		if seen[name] == 0 {
			t.Errorf("never generated: %s", name)
		}
	}
}

type budgetRun struct {
	*cluster
	*rand.Rand
	caps     map[string]*dailyCap
	spending []*spending
	seen     map[string]int
}

// spending is a debit or a hold, as much as still counts of it.
type spending struct {
	by          string
	at          int64
	spent, held int64
	hold        string
	entry       uint64 // the newest that spent, if it can be refunded
}

type dailyCap struct {
	CalendarCap
	from    int   // place in spending from which it counts
	alerted int64 // start of the window whose alert stands
	alerts  map[int64]int
}

func (r *budgetRun) step() {
	by, amount := []string{"a", "k"}[r.IntN(2)], 1+r.Int64N(30)
	var earlier spending
	of := &earlier
	if n := len(r.spending); n > 0 {
		of = r.spending[max(0, n-1-r.IntN(5))]
	}
	switch choice := r.IntN(16); {
	case choice < 3:
		r.setCap(by)
	case choice < 5:
		r.spend(debit("", by, amount), spending{by: by, spent: amount})
	case choice < 8:
		id := fmt.Sprint("hold-", r.index)
		op := Operation{ID: []byte(id), Kind: KindHold, Debit: []byte(by), Amount: amount, Timeout: MaxHoldTimeout, Parts: true}
		r.spend(op, spending{by: by, held: amount, hold: id})
	case choice < 11 && of.held > 0:
		amount = min(amount, of.held)
		of.entry = r.do(Operation{Kind: KindCapture, Hold: []byte(of.hold), Amount: amount})[0].Sequence
		of.held, of.spent = of.held-amount, of.spent+amount
	case choice < 12 && of.held > 0:
		r.want(CodeApplied, Operation{Kind: KindVoid, Hold: []byte(of.hold)})
		of.held = 0
	case choice < 13 && of.entry != 0:
		e := &r.history[of.entry-1]
		r.want(CodeApplied, Operation{Kind: KindReverse, Entry: of.entry, Original: OriginalOf(e), Facts: &Facts{Source: SourceOf(e)}})
		of.spent, of.entry = of.spent-e.Amount, 0
		r.seen["refund"]++
	case choice == 13:
		r.s = reload(r.T, r.s)
	case choice == 14:
		r.now += r.Int64N(12) * hour
		r.want(CodeApplied, credit("", "b", 1))
	}
}

func (r *budgetRun) spend(op Operation, s spending) {
	fits := true
	for id, c := range r.caps {
		spent, held := r.use(id)
		fits = fits && (!s.countsFor(id) || spent+held+op.Amount <= c.Limit)
	}
	res := r.do(op)[0]
	if fits != (res.Code == CodeApplied) {
		r.Fatalf("%+v got %s", op, formatResult(&res))
	}
	if !fits {
		r.seen["refused"]++
		return
	}
	if s.at = r.now; s.spent > 0 {
		s.entry = res.Sequence
	}
	r.spending = append(r.spending, &s)
}

func (s *spending) countsFor(account string) bool { return account == "a" || s.by == account }

// setCap sets a cap whose days begin at midnight or at noon, counted from one of several dates.
func (r *budgetRun) setCap(id string) {
	from := time.Date(2023, 1, 1+r.IntN(3), 12*(r.IntN(8)/7), 0, 0, 0, time.UTC).UnixNano()
	terms := CalendarCap{Period: PeriodDay, From: from, Limit: 40 * (1 + r.Int64N(4)), AlertPercent: uint8(30 * r.IntN(4))}
	r.want(CodeApplied, Operation{Kind: KindSetVelocity, Credit: []byte(id), Terms: &Terms{Caps: []CalendarCap{terms}}})
	c := r.caps[id]
	if c == nil || (c.From-from)%day != 0 {
		r.caps[id] = &dailyCap{CalendarCap: terms, from: len(r.spending), alerts: map[int64]int{}}
		return
	}
	raised := terms.Limit > c.Limit || terms.AlertPercent > c.AlertPercent
	if spent, _ := r.use(id); spent > 0 && c.From != from {
		r.seen["count kept"]++
	}
	c.CalendarCap = terms
	if spent, _ := r.use(id); raised && !c.isReachedBy(spent) {
		c.alerted = 0
	}
}

func (c *dailyCap) isReachedBy(amount int64) bool {
	return c.AlertPercent != 0 && amount*100 >= c.Limit*int64(c.AlertPercent)
}

// use returns what counts against an account's cap today.
func (r *budgetRun) use(id string) (spent, held int64) {
	c := r.caps[id]
	_, start, _ := periodAt(c.Schedule, r.now)
	for _, s := range r.spending[c.from:] {
		if s.countsFor(id) && s.at >= start {
			spent, held = spent+s.spent, held+s.held
		}
	}
	return spent, held
}

func (r *budgetRun) compare(where string, entries []Entry) {
	for id, c := range r.caps {
		a, _ := r.s.Account([]byte(id))
		spent, held := r.use(id)
		_, start, _ := periodAt(c.Schedule, r.now)
		wantAlert := c.alerted != start && c.isReachedBy(spent)
		hasAlert := slices.ContainsFunc(entries, func(e Entry) bool {
			return e.Kind == EntryCapAlert && e.CreditSlot == a.Slot && e.More().Alert.Used == spent
		})
		if got := a.CalendarCaps[0]; got.Used != spent+held || hasAlert != wantAlert {
			r.Fatalf("%s: %s has %+v and an alert: %t; it has spent %d and holds %d", where, id, got, hasAlert, spent, held)
		}
		switch {
		case wantAlert:
			r.seen[[]string{"alert", "alert again"}[min(1, c.alerts[start])]]++
			c.alerted = start
			c.alerts[start]++
		case c.alerted != start && c.isReachedBy(spent+held):
			r.seen["held above the share"]++
		}
	}
}
