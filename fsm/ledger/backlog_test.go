package ledger

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"testing"

	. "github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/testing/long"
)

// TestCatchUpInStepsInBulk plays random histories. At many points it lets time pass for two copies
// of the state. One catches up each account in one step, and the other in the smallest steps, with
// restarts between them. Both must end with the same entries and the same records.
func TestCatchUpInStepsInBulk(t *testing.T) {
	long.Sweep(t)
	seen := map[string]int{}
	for seed := range uint64(*creditSeeds) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			r := &creditRun{t: t, rnd: rand.New(rand.NewPCG(seed, 11)), s: New(), twin: New()}
			r.begin(false, false)
			r.index++
			r.s.RaiseVersion(r.index, r.now, Version11)
			r.twin.RaiseVersion(r.index, r.now, Version11)
			for _, id := range modelRoots {
				r.apply(r.named([]Operation{{Kind: KindSetLowBalance, Credit: []byte(id), Amount: 1 + r.rnd.Int64N(60)}}))
			}
			for range 12 {
				for range 12 {
					op, subject := r.operation()
					r.addTerms(&op)
					r.call([][]Operation{{op}}, []string{subject})
				}
				r.compareSteps(r.now+oneOf(r, 6*hour, 2*day, 3*day, 10*day), seen)
				r.passTime()
			}
		})
	}
	for _, what := range []string{"within an instant", "low", "recovered", "alert", "top-up"} {
		if seen[what] == 0 {
			t.Errorf("no catch-up in steps had %q: %v", what, seen)
		}
	}
	t.Log(seen)
}

// addTerms gives some operations terms that make more happen as time passes.
func (r *creditRun) addTerms(op *Operation) {
	if op.Terms == nil || r.chance(3) {
		return
	}
	before := *op.Terms
	switch t := op.Terms; {
	case op.Kind == KindGrant && t.Lifetime != 0:
		t.Starts, t.Warn = oneOf(r, 0, r.now+r.lifetime()), oneOf(r, 0, hour)
	case op.Kind == KindSetAllowance && !t.Allowance.Off:
		t.Allowance = new(*t.Allowance)
		t.Allowance.Name, t.Allowance.Prorate = oneOf(r, "", "", "extra"), !t.Allowance.Now && r.chance(2)
		t.Allowance.HasAlerts, t.Allowance.Alerts = true, NewAlerts(10, 100)
	}
	if Validate(op) != nil {
		*op.Terms = before
	}
}

func (r *creditRun) compareSteps(now int64, seen map[string]int) {
	whole, want := r.catchUpAll(now, math.MaxInt, map[string]int{})
	stepped, got := r.catchUpAll(now, 1+r.rnd.IntN(2), seen)
	for i := range max(len(got), len(want)) {
		if i >= min(len(got), len(want)) || !reflect.DeepEqual(got[i], want[i]) {
			r.fail("until %s, entry %d differs:\nin steps %s\nin one   %s", instant(now), i, formatAll(stepped, got), formatAll(whole, want))
		}
	}
	for i := range whole.tables { // a record begins with the index of its last change
		a, b := whole.tables[i].pages(), stepped.tables[i].pages()
		for slot := range a.Len() {
			if id := whole.tables[i].id; id != tableMeta && !bytes.Equal(a.Get(slot)[8:], b.Get(slot)[8:]) {
				r.fail("until %s, record %d of table %d differs:\nin steps %x\nin one   %x", instant(now), slot, id, b.Get(slot), a.Get(slot))
			}
		}
	}
}

func formatAll(s *State, entries []Entry) (text string) {
	for i := range entries {
		text += "\n" + (&story{s: s}).formatEntry(&entries[i])
	}
	return text
}

// catchUpAll catches up all accounts of a copy of the state, in steps of some work.
func (r *creditRun) catchUpAll(now int64, room int, seen map[string]int) (s *State, entries []Entry) {
	s = reload(r.t, r.s)
	s.begin(r.index+1, now)
	for slot := range uint32(s.accounts.Len()) {
		for steps := 0; s.isDue(slot); steps++ {
			var out Output
			before, _, _ := s.wallets.of(slot)
			s.catchUp(slot, room, &out)
			s.flush()
			if after, _, _ := s.wallets.of(slot); after.due == before.due {
				seen["within an instant"]++
			}
			for b := out.Entries; len(b) > 0; {
				e, n, _ := DecodeEntry(b)
				if what, isNotice := noticeNames[e.Kind]; isNotice {
					if s.isDue(slot) {
						r.fail("a step before the last one has decided %q", what)
					}
					seen[what] += min(steps, 1)
					e.OperationID = nil // it may be that of the last change in the step
				}
				e.Link = 0
				entries, b = append(entries, e), b[n:]
			}
			if err := s.CheckBooks(); err != nil {
				r.fail("between two steps: %v", err)
			}
			if r.chance(40) {
				s = reload(r.t, s)
				s.begin(r.index+1, now)
			}
		}
	}
	return s, entries
}

var noticeNames = map[EntryKind]string{
	EntryLowBalance: "low", EntryBalanceRecovered: "recovered", EntryAllowanceAlert: "alert", EntryTopUpOpened: "top-up",
}

// A grant starts in the first step, and ends the wait for a top-up. The last step only takes
// credit.
func TestCreditInAnEarlierStepEndsTheWaitForATopUp(t *testing.T) {
	for _, room := range []int{math.MaxInt, 1} {
		c := newCluster(t, Version11)
		c.want(CodeApplied, Operation{Kind: KindCreateAccount, Ledger: []byte("usd"), Credit: []byte("x"), HasCeiling: true, Ceiling: 55})
		c.want(CodeApplied, credit("", "x", 7))
		c.want(CodeApplied, grantOf("ends", "x", 1, 2*hour))
		scheduled := grantOf("starts", "x", 20, day)
		scheduled.Terms.Starts = c.now + hour
		c.want(CodeApplied, scheduled)
		c.want(CodeApplied, Operation{
			Kind: KindSetTopUp, Credit: []byte("x"), Amount: 50, TopUp: &TopUpFields{Threshold: 10, BackOff: hour, KeyLifetime: day},
		})
		c.index, c.now = c.index+1, c.now+3*hour
		c.s.begin(c.index, c.now)
		for slot, _ := c.s.find([]byte("x")); c.s.isDue(slot); c.s.flush() {
			c.s.catchUp(slot, room, &Output{})
		}
		c.want(CodeApplied, debit("", "x", 20))
		if last := c.history[len(c.history)-1]; last.Kind != EntryTopUpHeldBack {
			t.Errorf("in steps of %d, the next wait has no entry", room)
		}
	}
}
