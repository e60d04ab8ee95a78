package ledger

import (
	"fmt"
	"strings"
	"testing"
	"time"

	. "github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger/internal/ids"
)

// idStory is a state with an account "a" that has 10, at second 0.
type idStory struct {
	*testing.T
	s     *State
	index uint64
	now   int64
	out   Output
}

func newIDs(t *testing.T, recalls bool) *idStory {
	st := &idStory{T: t, s: New(), now: storyStart}
	if recalls {
		st.enableHistoryLookup()
	}
	st.must(CodeApplied, st.do(Operation{ID: []byte("l"), Kind: KindCreateLedger, Ledger: []byte("usd"), Asset: []byte("USD")}))
	st.must(CodeApplied, st.do(Operation{ID: []byte("c"), Kind: KindCreateAccount, Ledger: []byte("usd"), Credit: []byte("a")}))
	st.must(CodeApplied, st.do(Operation{ID: []byte("p"), Kind: KindCredit, Credit: []byte("a"), Amount: 10}))
	return st
}

func (st *idStory) enableHistoryLookup() {
	st.index++
	st.s.EnableHistoryLookup(st.index, st.now)
	st.now++
}

// do applies one operation, issued now unless it says when, as a leader proposes it that found
// nothing in history.
func (st *idStory) do(op Operation) Result {
	st.Helper()
	if op.Attempt == 0 {
		op.Attempt = 1
	}
	if op.IssuedAt == 0 {
		op.IssuedAt = st.now
	}
	if st.s.HistoryLookupEnabled() && op.Searched == 0 {
		op.Searched = st.now
	}
	st.index++
	st.s.Apply(st.index, st.now, []Operation{op}, &st.out)
	return st.out.Results[0]
}

func (st *idStory) must(want Code, got Result) Result {
	st.Helper()
	if got.Code != want {
		st.Fatalf("code %d, want %d: %+v", got.Code, want, got)
	}
	return got
}

func debitOf(id string, amount int64) Operation {
	return Operation{ID: []byte(id), Kind: KindDebit, Debit: []byte("a"), Amount: amount}
}

func TestSameCommandAgain(t *testing.T) {
	st := newIDs(t, true)
	first := st.must(CodeApplied, st.do(debitOf("invoice-90", 5)))
	st.now += second
	again := st.must(CodeApplied, st.do(debitOf("invoice-90", 5)))
	if !again.Replayed || again.Sequence != first.Sequence || again.Available != first.Available || again.At != st.now-second {
		t.Errorf("first %+v, again %+v", first, again)
	}
	if c := st.must(CodeConflict, st.do(debitOf("invoice-90", 6))); c.Sequence != first.Sequence {
		t.Errorf("a conflict names entry %d, want %d", c.Sequence, first.Sequence)
	}
}

// A refused id is refused again until the next attempt, whichever attempt a call names, and what
// took effect then is the answer to all.
func TestRefusedIsTriedAgain(t *testing.T) {
	st := newIDs(t, true)
	st.must(CodeInsufficientFunds, st.do(debitOf("i", 12)))
	st.must(CodeApplied, st.do(Operation{ID: []byte("p2"), Kind: KindCredit, Credit: []byte("a"), Amount: 10}))
	st.now += second
	if r := st.must(CodeInsufficientFunds, st.do(debitOf("i", 12))); !r.Replayed || r.Attempt != 1 || r.At != st.now-second {
		t.Errorf("%+v", r)
	}
	next := debitOf("i", 12)
	next.Attempt = 2
	first := st.must(CodeApplied, st.do(next))
	st.now += second
	if r := st.must(CodeApplied, st.do(debitOf("i", 12))); !r.Replayed || r.Sequence != first.Sequence {
		t.Errorf("%+v", r)
	}
}

// A call that was answered with an old refusal stays refused when that one is forgotten.
func TestLateCopyOfARepeatedRefusal(t *testing.T) {
	st := newIDs(t, true)
	window := int64(st.s.Settings().IDWindow)
	st.must(CodeInsufficientFunds, st.do(debitOf("i", 12)))
	st.now += window - second
	late := debitOf("i", 12)
	late.IssuedAt = st.now
	st.must(CodeInsufficientFunds, st.do(late))
	st.must(CodeApplied, st.do(Operation{ID: []byte("p2"), Kind: KindCredit, Credit: []byte("a"), Amount: 10}))
	st.now += 2 * second
	st.must(CodeInsufficientFunds, st.do(late))
	st.must(CodeApplied, st.do(debitOf("i", 12))) // another call, after the window
}

// What was recorded before cluster version 2 is known after it: under another issued_at, and of a
// UUID in other letters.
func TestIDsRecordedBeforeRecall(t *testing.T) {
	st := newIDs(t, false)
	upper := strings.ToUpper("0198c1f2-7e4a-4bcd-8123-456789abcdef")
	applied := st.must(CodeApplied, st.do(debitOf("invoice-90", 5)))
	st.must(CodeInsufficientFunds, st.do(debitOf(upper, 7)))
	refused := debitOf(upper, 7)
	refused.IssuedAt = st.now
	inFlight := debitOf("late", 1)
	inFlight.Searched = st.now
	st.now += second
	st.enableHistoryLookup()
	st.now += second
	st.must(CodeNotSearched, st.do(inFlight)) // searched before cluster version 2
	st.must(CodeNotSearched, st.do(debitOf("invoice-90", 5)))
	for amount, want := range map[int64]Code{5: CodeApplied, 6: CodeConflict} {
		op := debitOf("invoice-90", amount)
		op.Found = &Found{Sequence: applied.Sequence, Same: amount == 5}
		if r := st.must(want, st.do(op)); r.Sequence != applied.Sequence {
			t.Errorf("%+v", r)
		}
	}
	st.must(CodeApplied, st.do(Operation{ID: []byte("p2"), Kind: KindCredit, Credit: []byte("a"), Amount: 10}))
	st.must(CodeInsufficientFunds, st.do(refused))
	st.must(CodeInsufficientFunds, st.do(debitOf(upper, 7)))
	st.now += second
	st.must(CodeApplied, st.do(debitOf(strings.ToLower(upper), 7))) // another id when it was refused: nothing took effect under it
	st.must(CodeApplied, st.do(debitOf(upper, 7)))
}

// A group that history has a part of is refused: those took effect by themselves.
func TestGroupFoundInPart(t *testing.T) {
	st := newIDs(t, true)
	ops := []Operation{debitOf("x", 1), debitOf("y", 1)}
	for i := range ops {
		ops[i].Attempt, ops[i].IssuedAt, ops[i].Searched = 1, st.now, st.now
	}
	ops[0].Linked, ops[0].Found = true, &Found{Sequence: 3, Same: true}
	st.index++
	st.s.Apply(st.index, st.now, ops, &st.out)
	if r := st.out.Results; r[0].Code != CodeConflict || r[0].Sequence != 3 || r[1].Code != CodeGroupRefused {
		t.Errorf("%+v", r)
	}
}

// Holds have long ids, in records that are used again, and are found in any letter case.
func TestHoldsOfLongIDs(t *testing.T) {
	st := newIDs(t, true)
	hold := func(id string) Operation {
		return Operation{ID: []byte(id), Kind: KindHold, Debit: []byte("a"), Amount: 1, Timeout: int64(time.Hour)}
	}
	long := strings.Repeat("h", MaxIDLen)
	for _, id := range []string{long, "short", long[:65], "0198c1f2-7e4a-4bcd-8123-456789ABCDEF"} {
		st.must(CodeApplied, st.do(hold(id)))
	}
	st.s = reload(t, st.s)
	for i, id := range []string{long, "short", long[:65], "0198C1F2-7E4A-4BCD-8123-456789ABCDEF"} {
		if h, ok := st.s.Hold([]byte(id)); !ok || !strings.EqualFold(h.ID, id) {
			t.Errorf("hold %q: %q, %t", id, h.ID, ok)
		}
		st.must(CodeApplied, st.do(Operation{ID: []byte{'v', byte('0' + i)}, Kind: KindVoid, Hold: []byte(id)}))
	}
	rests := st.s.holds.rests.table.Len()
	st.now += 2 * int64(st.s.Settings().IDWindow)
	st.must(CodeApplied, st.do(hold(long)))
	st.must(CodeApplied, st.do(hold(long[:200])))
	if n := st.s.holds.rests.table.Len(); n != rests {
		t.Errorf("%d records for the rests of ids, want those %d used again", n, rests)
	}
	reload(t, st.s)
}

// An entry does not tell what was left then, and 0 would say that the customer has nothing.
func TestAnswerFromHistoryTellsWhatIsAvailable(t *testing.T) {
	st := newIDs(t, true)
	op := debitOf("invoice-90", 5)
	first := st.must(CodeApplied, st.do(op))
	st.must(CodeApplied, st.do(Operation{ID: []byte("p2"), Kind: KindCredit, Credit: []byte("a"), Amount: 10}))
	slot, _ := st.s.find([]byte("a"))
	if f := foundIn(st.s, &op, &Entry{Sequence: first.Sequence, Kind: EntryDebit, HasDebit: true, DebitSlot: slot, Amount: 5}); !f.Same ||
		f.Available != 15 {
		t.Errorf("%+v", f)
	}
}

// A bounded change leaves a plain entry, perhaps of a part. A late repeat learns how much moved.
func TestBoundedChangeFoundInHistory(t *testing.T) {
	st := newIDs(t, true)
	op := Operation{ID: []byte("refill"), Kind: KindBoundedCredit, Credit: []byte("a"), Amount: 50, HasCeiling: true, Ceiling: 30, Parts: true}
	st.must(CodeApplied, st.do(op))
	e, _, err := DecodeEntry(st.out.Entries)
	if err != nil {
		t.Fatal(err)
	}
	if f := foundIn(st.s, &op, &e); e.Kind != EntryCredit || !f.Same || f.Amount != 20 {
		t.Errorf("%+v, of an entry of kind %d", f, e.Kind)
	}
	whole, smaller, debit := op, op, op
	whole.Parts, smaller.Amount = false, 19
	debit.Kind, debit.Debit, debit.Credit = KindBoundedDebit, op.Credit, nil
	for _, other := range []Operation{whole, smaller, debit} {
		if foundIn(st.s, &other, &e).Same {
			t.Errorf("%+v is taken for a credit of 20", other)
		}
	}
}

// An entry tells all terms of a policy: the same id with another one is a conflict, and no second
// copy of the call.
func TestPolicyFoundInHistory(t *testing.T) {
	st := newIDs(t, true)
	source := Operation{ID: []byte("c2"), Kind: KindCreateAccount, Ledger: []byte("usd"), Credit: []byte("bank")}
	st.must(CodeApplied, st.do(source))
	policy := func(change func(op *Operation, f *TopUpFields)) Operation {
		f := &TopUpFields{Threshold: 1, Target: 50, BackOff: MinBackOff, KeyLifetime: MinKeyLifetime, RoundTo: 5, Payment: []byte("card")}
		op := Operation{
			ID: []byte("policy"), Kind: KindSetTopUp, Credit: []byte("a"), TopUp: f,
			Caps: [MaxCaps]Cap{{Window: MinCapWindow, Limit: 3}, {Window: MinCapWindow, Limit: 70}},
		}
		change(&op, f)
		return op
	}
	for _, set := range []Operation{
		policy(func(*Operation, *TopUpFields) {}),
		policy(func(op *Operation, _ *TopUpFields) { op.Debit = []byte("bank") }),
		{Kind: KindSetTopUp, Credit: []byte("a"), TopUp: &TopUpFields{Off: true}},
	} {
		set.ID = fmt.Appendf(nil, "policy-%d", st.index)
		st.must(CodeApplied, st.do(set))
		e, _, err := DecodeEntry(st.out.Entries)
		if err != nil {
			t.Fatal(err)
		}
		if !foundIn(st.s, &set, &e).Same {
			t.Errorf("%+v is not what set %+v", set, e.Policy)
		}
		for name, change := range map[string]func(op *Operation, f *TopUpFields){
			"threshold": func(_ *Operation, f *TopUpFields) { f.Threshold = 2 },
			"amount":    func(op *Operation, f *TopUpFields) { op.Amount, f.Target = 50, 0 },
			"back-off":  func(_ *Operation, f *TopUpFields) { f.BackOff++ },
			"lifetime":  func(_ *Operation, f *TopUpFields) { f.KeyLifetime++ },
			"unit":      func(_ *Operation, f *TopUpFields) { f.RoundTo = 0 },
			"payment":   func(_ *Operation, f *TopUpFields) { f.Payment = nil },
			"count":     func(op *Operation, _ *TopUpFields) { op.Caps[CapCount].Limit = 4 },
			"sum":       func(op *Operation, _ *TopUpFields) { op.Caps[CapSum] = Cap{} },
			"source":    func(op *Operation, _ *TopUpFields) { op.Debit = []byte("nobody") },
		} {
			if other := policy(change); foundIn(st.s, &other, &e).Same {
				t.Errorf("with another %s it is taken for %+v", name, e.Policy)
			}
		}
	}
}

// The same id with another outcome is a conflict, too.
func TestSettlementFoundInHistory(t *testing.T) {
	st := newIDs(t, true)
	st.must(CodeApplied, st.do(Operation{ID: []byte("policy"), Kind: KindSetTopUp, Credit: []byte("a"), Amount: 5, TopUp: &TopUpFields{
		Threshold: 11, BackOff: MinBackOff, KeyLifetime: MinKeyLifetime,
	}}))
	p, _, _ := st.s.TopUpPolicy([]byte("a"))
	for _, outcome := range []TopUpOutcome{OutcomeUnknown, OutcomeSucceeded} {
		settle := func(outcome TopUpOutcome) *Operation {
			return &Operation{ID: fmt.Append(nil, outcome), Kind: KindSettleTopUp, TopUp: &TopUpFields{ID: []byte(p.Open), Outcome: outcome}}
		}
		st.must(CodeApplied, st.do(*settle(outcome)))
		e, _, err := DecodeEntry(st.out.Entries)
		if err != nil {
			t.Fatal(err)
		}
		for other := OutcomeSucceeded; other <= OutcomeUnknown; other++ {
			if same := foundIn(st.s, settle(other), &e).Same; same != (other == outcome) {
				t.Errorf("outcome %d is taken for the entry of outcome %d: %t", other, outcome, same)
			}
		}
	}
}

// A small budget forgets what took effect sooner than what was refused. A member that restarts then
// must not take the refusal of an earlier attempt for the newest answer.
func TestOverruledRefusalStaysOverruled(t *testing.T) {
	for _, upgraded := range []bool{false, true} {
		st := newIDs(t, !upgraded)
		settings := st.s.Settings()
		settings.IDBudgetBytes = MinIDBudgetBytes
		st.index++
		if err := st.s.SetSettings(st.index, st.now, settings); err != nil {
			t.Fatal(err)
		}
		credit := func(i int) {
			st.now++
			st.must(CodeApplied, st.do(Operation{ID: fmt.Append(nil, i), Kind: KindCredit, Credit: []byte("a"), Amount: 50}))
		}
		st.must(CodeInsufficientFunds, st.do(debitOf("keeps the others in the queue", 99)))
		op := debitOf("invoice", 50)
		op.IssuedAt = st.now
		st.must(CodeInsufficientFunds, st.do(op))
		credit(0)
		op.Attempt = 2
		first := st.must(CodeApplied, st.do(op))
		st.enableHistoryLookup()
		for i := range int(MinIDBudgetBytes / ids.RecordBytes) {
			credit(1 + i)
		}
		st.s = reload(t, st.s)
		op.Found = &Found{Sequence: first.Sequence, Same: true}
		if again := st.do(op); !again.Replayed || again.Sequence != first.Sequence {
			t.Errorf("upgraded %t: entry %d took effect, and its retry got %+v", upgraded, first.Sequence, again)
		}
		if n := len(st.s.Refusals([]byte("a"), 0, 20)); n != 2 {
			t.Errorf("upgraded %t: support finds %d refusals, want both", upgraded, n)
		}
	}
}

// Callers' clocks differ. A refusal stays final although its next attempt seems to be older.
func TestRefusalOutlivesAnAttemptThatSeemsOlder(t *testing.T) {
	st := newIDs(t, true)
	first, next := debitOf("invoice", 50), debitOf("invoice", 50)
	first.IssuedAt, next.Attempt = st.now+30*second, 2
	st.must(CodeInsufficientFunds, st.do(first))
	st.must(CodeInsufficientFunds, st.do(next))
	st.now += int64(st.s.Settings().IDWindow) + second
	st.must(CodeApplied, st.do(Operation{ID: []byte("more"), Kind: KindCredit, Credit: []byte("a"), Amount: 50}))
	st.must(CodeInsufficientFunds, st.do(first))
}

// Before the upgrade a forgotten id could be used again, and be refused. History knows better.
func TestHistoryComesBeforeARefusal(t *testing.T) {
	st := newIDs(t, false)
	op := debitOf("invoice", 6)
	first := st.must(CodeApplied, st.do(op))
	st.now += int64(st.s.Settings().IDWindow) + second
	st.must(CodeInsufficientFunds, st.do(op))
	st.enableHistoryLookup()
	op.Attempt, op.Searched = 2, storyStart
	st.must(CodeNotSearched, st.do(op))
	op.Searched, op.Found = 0, &Found{Sequence: first.Sequence, Same: true}
	if again := st.must(CodeApplied, st.do(op)); !again.Replayed {
		t.Errorf("it took effect again: %+v", again)
	}
}

// A copy of a refused second attempt arrives after the window, and after the caller has started
// over with a first attempt.
func TestLateCopyOfAHigherAttempt(t *testing.T) {
	st := newIDs(t, true)
	late := debitOf("invoice", 50)
	late.Attempt, late.IssuedAt = 2, st.now
	st.must(CodeInsufficientFunds, st.do(late))
	st.now += int64(st.s.Settings().IDWindow) + second
	st.must(CodeInsufficientFunds, st.do(debitOf("invoice", 50)))
	st.must(CodeApplied, st.do(Operation{ID: []byte("more"), Kind: KindCredit, Credit: []byte("a"), Amount: 50}))
	st.must(CodeTooOld, st.do(late))
	late.IssuedAt = st.now
	st.must(CodeApplied, st.do(late))
}

// A program that keeps the issued_at of its first attempt may go on for longer than the window.
func TestAttemptsWithOneIssuedAt(t *testing.T) {
	for want, version := range map[Code]uint64{CodeInsufficientFunds: 0, CodeVersionMismatch: 99} {
		st := newIDs(t, false)
		op := debitOf("invoice", 50)
		op.IssuedAt, op.IfVersion = st.now, version
		for op.Attempt = 1; op.Attempt <= 5; op.Attempt++ {
			if op.Attempt == 3 {
				st.enableHistoryLookup()
			}
			first, again := st.must(want, st.do(op)), st.do(op)
			if again.Replayed, again.At = false, first.At; again != first {
				t.Errorf("the first answer is %+v, its repeat %+v", first, again)
			}
			st.now += int64(st.s.Settings().IDWindow) - second
		}
	}
}

// An id of version 1 carries tomorrow's time, and is sent again tomorrow.
func TestEarlyIDFromBeforeRecall(t *testing.T) {
	st := newIDs(t, false)
	tomorrow := st.now + int64(24*time.Hour)
	id := func(at int64) string {
		return fmt.Sprintf("%08X-%04X-7ABC-8123-456789ABCDEF", at/1e6>>16, at/1e6&0xffff)
	}
	early, usual := debitOf(id(tomorrow), 5), debitOf(id(tomorrow+second), 5)
	st.must(CodeApplied, st.do(early))
	entry, _, err := DecodeEntry(st.out.Entries)
	if err != nil {
		t.Fatal(err)
	}
	var found EarlyIDs
	found.Add(&entry)
	st.enableHistoryLookup()
	st.now = tomorrow
	st.must(CodeApplied, st.do(debitOf("time passes", 1)))
	if !mayBeOld(st.s, &early) {
		t.Error("before the survey, the id is taken for a new one")
	}
	st.index++
	st.s.Surveyed(st.index, st.now, found.Times())
	if s := reload(t, st.s); !mayBeOld(s, &early) || mayBeOld(s, &usual) {
		t.Errorf("after the survey it is searched for: %t; a new id: %t", mayBeOld(s, &early), mayBeOld(s, &usual))
	}
}

// A record of version 1 is compared with its entry. If that has expired, no search can help.
func TestRecordOutlivesItsEntry(t *testing.T) {
	st := newIDs(t, false)
	op := debitOf("invoice", 5)
	op.IssuedAt = st.now + 30*second
	first := st.must(CodeApplied, st.do(op))
	st.must(CodeApplied, st.do(debitOf("stays", 1)))
	st.enableHistoryLookup()
	st.index, st.now = st.index+1, st.now+int64(st.s.Settings().IDWindow)
	if err := st.s.Expire(st.index, st.now, Beginning{Sequence: first.Sequence, Bytes: 1, Time: storyStart}); err != nil {
		t.Fatal(err)
	}
	st.must(CodeConflict, st.do(debitOf("invoice", 5)))
}
