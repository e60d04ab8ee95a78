package ledger

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"testing"

	"pgregory.net/rapid"

	. "github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/testing/long"
)

// TestTopUpsAgainstModel compares the rules of version 4 for top-ups, caps and thresholds with the
// model of TestAgainstModel. Every operation is new, and most are about top-ups.
func TestTopUpsAgainstModel(t *testing.T) {
	long.Sweep(t)
	rapid.Check(t, func(t *rapid.T) {
		r := newRun(t)
		r.index++
		r.s.RaiseVersion(r.index, r.now, Version4)
		r.reloaded.RaiseVersion(r.index, r.now, Version4)
		r.m.books.version4 = true
		r.now += second
		for range 60 {
			r.now += second * rapid.SampledFrom([]int64{0, 0, 0, 1, 5, 45}).Draw(t, "time passes")
			if rapid.IntRange(0, 19).Draw(t, "reload") == 19 {
				r.reloaded = reload(panicking{}, r.reloaded)
				r.reloaded.noFastPath = true
			}
			unit := []Operation{r.newOperation()}
			if rapid.IntRange(0, 4).Draw(t, "grouped") == 4 {
				unit[0].Linked = true
				unit = append(unit, r.newOperation())
			}
			r.apply(unit)
		}
	})
}

// TestStopsAgainstModel compares the rules of version 12 for stops, sources and declines with the
// same model. Its histories have no ceilings and caps, and forget nothing.
func TestStopsAgainstModel(t *testing.T) {
	long.Sweep(t)
	rapid.Check(t, func(t *rapid.T) {
		r := newRunWithCards(t, Version12)
		for range 80 {
			r.now += second * rapid.SampledFrom([]int64{0, 1, 2, 2, 25}).Draw(t, "time passes")
			unit := []Operation{r.stamped(r.aboutACard())}
			if rapid.IntRange(0, 4).Draw(t, "grouped") == 4 {
				unit[0].Linked = true
				unit = append(unit, r.stamped(r.aboutACard()))
			}
			r.apply(unit)
		}
	})
}

// newRunWithCards begins a history that forgets nothing, with an account d that can pay for
// top-ups.
func newRunWithCards(t *rapid.T, version uint32) *run {
	r := newRun(t)
	settings := DefaultSettings()
	r.m.window = int64(settings.IDWindow)
	r.index += 2
	for _, s := range []*State{r.s, r.reloaded} {
		if err := s.SetSettings(r.index-1, r.now, settings); err != nil {
			t.Fatal(err)
		}
		s.RaiseVersion(r.index, r.now, version)
	}
	r.m.books.version4, r.m.books.version12 = true, true
	r.now += second
	r.apply([]Operation{r.stamped(Operation{Kind: KindCreateAccount, Ledger: []byte("usd"), Credit: []byte("d")})})
	r.apply([]Operation{r.stamped(Operation{Kind: KindCredit, Credit: []byte("d"), Amount: 5000})})
	return r
}

func (r *run) someOpenTopUp() []byte { return []byte(cmp.Or(r.m.books.policies["a"].open, "none")) }

func (r *run) stamped(op Operation) Operation {
	r.nextID++
	op.ID, op.Attempt, op.IssuedAt, op.Searched = fmt.Append(nil, r.nextID), 1, r.now, r.now
	return op
}

// aboutACard draws an operation on the top-ups of account a, for which d may pay.
func (r *run) aboutACard() Operation {
	t, a := r.t, []byte("a")
	open := r.someOpenTopUp()
	switch rapid.IntRange(0, 9).Draw(t, "about") {
	case 0, 1:
		f := &TopUpFields{Threshold: rapid.Int64Range(10, 11).Draw(t, "threshold"), BackOff: 20 * second, KeyLifetime: 60 * second}
		f.Payment = []byte(rapid.SampledFrom([]string{"one", "one", "two"}).Draw(t, "card"))
		source := rapid.SampledFrom([]string{"", "d", "d"}).Draw(t, "source")
		return Operation{Kind: KindSetTopUp, Credit: a, Debit: []byte(source), Amount: 20, TopUp: f}
	case 2:
		return Operation{Kind: KindSetTopUp, Credit: a, TopUp: &TopUpFields{Off: true}}
	case 3:
		account := rapid.SampledFrom([]string{"a", "d"}).Draw(t, "stopped")
		return Operation{Kind: KindSetFrozen, Credit: []byte(account), Frozen: rapid.IntRange(0, 2).Draw(t, "frozen") == 2}
	case 4:
		return Operation{Kind: KindDebit, Debit: a, Amount: 15}
	case 5, 6, 7:
		return Operation{Kind: KindLeaseTopUp, Timeout: second, TopUp: &TopUpFields{ID: open}}
	}
	f := &TopUpFields{ID: open, Outcome: rapid.SampledFrom([]TopUpOutcome{OutcomeDeclined, OutcomeSucceeded}).Draw(t, "outcome")}
	if rapid.Bool().Draw(t, "by a worker") {
		f.Lease = r.m.books.topUps[string(open)].lease
	}
	return Operation{Kind: KindSettleTopUp, TopUp: f, Reference: []byte(rapid.SampledFrom([]string{"", "charge"}).Draw(t, "reference"))}
}

// newOperation draws an operation with a new id and a small amount.
func (r *run) newOperation() Operation {
	op := r.operation()
	bare := Operation{ID: op.ID, Attempt: 1}
	switch rapid.IntRange(0, 9).Draw(r.t, "about") {
	case 0, 1:
		op = r.topUpOperation(bare)
	case 2, 3:
		if open := r.s.DueTopUps(r.now, 1); len(open) > 0 {
			op = bare
			op.Kind, op.TopUp = KindSettleTopUp, &TopUpFields{ID: []byte(open[0]), Outcome: OutcomeSucceeded}
		}
	case 4:
		for _, entry := range slices.Sorted(maps.Keys(r.originals)) {
			if of := r.originals[entry]; of.Kind == EntryTopUpSucceeded || of.Kind == EntryCredit {
				op = bare
				op.Kind, op.Entry, op.Original = KindReverse, entry, of
			}
		}
	case 5:
		for _, unit := range r.sent { // the newest terms again
			op = unit[0]
		}
	}
	op.ID, op.IssuedAt, op.Searched = fmt.Append(nil, r.nextID), r.now, r.now
	op.Amount, op.Ceiling = min(op.Amount, 100), min(op.Ceiling, 100)
	if op.Kind == KindSetTopUp || op.Kind == KindSetLowBalance {
		r.sent = append(r.sent, []Operation{op})
	}
	return op
}
