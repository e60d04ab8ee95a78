package ledger

import (
	"bytes"
	"flag"
	"fmt"
	"math/rand/v2"
	"reflect"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"time"

	. "github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/testing/long"
)

var creditSeeds = flag.Int("credit.seeds", 40, "how many runs TestCreditAgainstModel and TestCreditWithHugeAmountsInBulk make")

// TestCreditAgainstModel applies random operations to a state, to a twin that restarts, and to
// creditModel. Time jumps, and a crowd of other accounts keeps the model's accounts due for a
// while.
func TestCreditAgainstModel(t *testing.T) {
	long.Sweep(t)
	runCredit(t, true, false, Version3)
}

// TestCreditWithHugeAmountsInBulk does the same with amounts near 2^63, for which there is no
// model. The books, the entries and the twin must still agree.
func TestCreditWithHugeAmountsInBulk(t *testing.T) {
	long.Sweep(t)
	runCredit(t, false, true, Version5)
}

// TestCreditAcrossTheRaiseInBulk does the same with small amounts, so that there are many debts.
// The laws of version 4 are judged in package laws.
func TestCreditAcrossTheRaiseInBulk(t *testing.T) {
	long.Sweep(t)
	runCredit(t, false, false, Version5)
}

// runCredit begins at version 3, and raises it to the newest at a step that the seed chooses.
func runCredit(t *testing.T, withModel, huge bool, newest uint32) {
	for seed := range uint64(*creditSeeds) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			r := &creditRun{t: t, rnd: rand.New(rand.NewPCG(seed, uint64(bit(withModel)))), s: New(), twin: New(), replica: newReplica()}
			defer func() {
				if p := recover(); p != nil {
					r.fail("panic: %v\n%s", p, debug.Stack())
				}
			}()
			r.huge = huge
			r.begin(withModel, seed%5 == 4)
			for i := range uint64(120) {
				if i == seed%3*40 && newest > Version3 {
					r.index++
					r.s.RaiseVersion(r.index, r.now, newest)
					r.twin.RaiseVersion(r.index, r.now, newest)
				}
				r.step()
			}
			r.settle()
			r.export()
		})
	}
}

type creditRun struct {
	t       *testing.T
	rnd     *rand.Rand
	s, twin *State
	m       *creditModel // nil: there is none
	huge    bool
	replica *replica
	index   uint64
	now     int64
	zone    string // the one that most schedules use
	log     []func() string

	made          int
	entries       []Entry
	byID          map[string]uint64 // the first entry of each operation
	holds, grants [][]byte
	schedules     []Schedule // of allowances
	refundable    []uint64
	payments      []uint64
	topUp         string // the open one
	sent          []sentUnit
	// export reads the accounts that were pinned when all entries were last written.
	export func()
	// stale has the accounts of which a hold has expired in the model, while the state has not had
	// the call that expires it.
	stale map[string]bool
	// low and lows are each account's state and number of alerts when all entries were last
	// written.
	low  map[string]bool
	lows map[string]int
}

type sentUnit struct {
	ops     []Operation
	results []Result
}

func (r *creditRun) fail(format string, args ...any) {
	r.t.Helper()
	var log strings.Builder
	for _, line := range r.log[max(0, len(r.log)-400):] {
		log.WriteString(line() + "\n")
	}
	r.t.Fatalf("%sat %s: %s", &log, instant(r.now), fmt.Sprintf(format, args...))
}

func (r *creditRun) begin(withModel, crowded bool) {
	// Each of these days is shortly before a change of clocks in one of the zones.
	start := oneOf(r, [2]int{3, 11}, [2]int{3, 25}, [2]int{4, 1}, [2]int{9, 30}, [2]int{10, 28}, [2]int{11, 4})
	r.now, r.zone = time.Date(2027, time.Month(start[0]), start[1], 9, 0, 0, 0, time.UTC).UnixNano(), oneOf(r, modelZones...)
	r.byID, r.stale, r.low, r.lows = map[string]uint64{}, map[string]bool{}, map[string]bool{}, map[string]int{}
	settings := DefaultSettings()
	settings.IDWindow = oneOf(r, time.Hour, settings.IDWindow)
	for _, s := range []*State{r.s, r.twin} {
		s.RaiseVersion(1, r.now, Version3)
		if err := s.SetSettings(2, r.now, settings); err != nil {
			r.t.Fatal(err)
		}
	}
	r.index, r.export = 2, func() {}
	usd, other := []byte("usd"), []byte("other")
	ops := []Operation{{Kind: KindCreateLedger, Ledger: usd, Asset: []byte("X")}, {Kind: KindCreateLedger, Ledger: other, Asset: []byte("X")}}
	for i := range int(bit(crowded)) * 2 * catchUpsPerCall {
		id := fmt.Appendf(nil, "crowd-%d", i)
		ops = append(ops, Operation{Kind: KindCreateAccount, Ledger: other, Credit: id, HasCeiling: true, Ceiling: int64(i % 5)},
			Operation{Kind: KindSetAllowance, Credit: id, Terms: &Terms{Allowance: &AllowanceTerms{Amount: 3, Schedule: hourly, Times: 60}}})
	}
	r.apply(r.named(ops))
	if withModel {
		r.m = &creditModel{now: r.now, accounts: map[string]*customer{}, holds: map[string]reservation{}, charges: map[string]charge{}}
	}
	ops = nil
	for i, id := range modelNames[:6] {
		op := Operation{Kind: KindCreateAccount, Credit: []byte(id), Terms: &Terms{Parent: []byte(oneOf(r, "a", modelNames[max(i-1, 0)]))}}
		if i < len(modelRoots) {
			op.Ledger, op.HasFloor, op.Floor = usd, true, -oneOf(r, 0, r.amount())
			op.Terms = &Terms{HasDebtLimit: true, DebtLimit: oneOf(r, 0, r.amount())}
		}
		ops = append(ops, op)
	}
	ops = append(ops, Operation{
		Kind: KindSetTopUp, Credit: []byte(buyer), Amount: topUpAmount, TopUp: &TopUpFields{Threshold: 20, BackOff: hour, KeyLifetime: day},
		Terms: &Terms{IgnoreHolds: r.chance(2), Lifetime: oneOf(r, 0, day, 9*day)},
	})
	for i := range r.named(ops) {
		r.call([][]Operation{ops[i : i+1]}, make([]string, 1))
	}
}

func (r *creditRun) named(ops []Operation) []Operation {
	for i := range ops {
		r.made++
		ops[i].ID, ops[i].Attempt, ops[i].IssuedAt = fmt.Appendf(nil, "%d", r.made), 1, r.now
	}
	return ops
}

func (r *creditRun) step() {
	r.passTime()
	if r.chance(10) {
		r.twin = reload(r.t, r.twin)
		r.twin.noFastPath = true
	}
	switch r.rnd.IntN(12) {
	case 0, 1, 2:
		r.index++
		r.s.Advance(r.index, r.now)
		r.twin.Advance(r.index, r.now)
	case 3:
		r.settle()
	case 4:
		r.retry(recent(r, r.sent, 30))
	default:
		var units [][]Operation
		var subjects []string
		for range 1 + r.rnd.IntN(3) {
			unit := make([]Operation, oneOf(r, 1, 1, 1, 1, 2, 3))
			for i := range unit {
				var subject string
				unit[i], subject = r.operation()
				unit[i].Linked, subjects = i < len(unit)-1, append(subjects, subject)
			}
			units = append(units, unit)
		}
		r.call(units, subjects)
	}
	r.compare()
}

func (r *creditRun) passTime() {
	switch n := r.rnd.IntN(40); {
	case n < 20:
	case n < 30:
		r.now += oneOf(r, 1, second, hour, 5*hour)
	case n < 37: // to a midnight, or the instant before it
		_, _, end := periodAt(Schedule{Period: PeriodDay, Zone: oneOf(r, r.zone, ""), From: EarliestAnchor}, r.now)
		r.now = end - r.rnd.Int64N(2)
	case n < 39:
		r.now += oneOf(r, day, 3*day)
	default:
		r.now += oneOf(r, 8*day, 8*day, 35*day)
	}
	if r.m == nil {
		return
	}
	released := r.m.passTime(r.now)
	for id := range r.m.accounts {
		r.stale[id] = r.stale[id] || slices.Contains(released, r.m.root(id))
	}
}

// apply makes one call on the state and its twin, as a leader that searches history does.
func (r *creditRun) apply(ops []Operation) []Result {
	found := make([]*Entry, len(ops))
	for i := range ops {
		if ops[i].Searched = r.now; r.byID[string(ops[i].ID)] != 0 {
			found[i] = &r.entries[r.byID[string(ops[i].ID)]-1]
		}
	}
	r.s.SetFound(ops, found)
	r.index++
	var out, other Output
	r.s.Apply(r.index, r.now, ops, &out)
	r.twin.Apply(r.index, r.now, ops, &other)
	sameOutput := slices.Equal(out.Results, other.Results) && bytes.Equal(out.Entries, other.Entries)
	if !sameOutput || r.s.Space().Digest() != r.twin.Space().Digest() {
		r.fail("the twin that restarts differs: %+v, %+v", out.Results, other.Results)
	}
	clear(r.stale)
	for b := out.Entries; len(b) > 0; {
		e, n, err := DecodeEntry(b)
		if err != nil {
			r.fail("%v", err)
		}
		r.note(e)
		b = b[n:]
	}
	for i, res := range out.Results {
		if res.Code != CodeApplied {
			r.log = append(r.log, func() string { return fmt.Sprintf("  %.5s kind %d: %s", ops[i].ID, ops[i].Kind, formatResult(&res)) })
		}
	}
	return out.Results
}

func (r *creditRun) note(e Entry) {
	r.entries = append(r.entries, e)
	if a, _, _, _ := r.s.AccountNames(e.CreditSlot); !strings.HasPrefix(a, "crowd") && !strings.HasPrefix(a, "@other") {
		r.log = append(r.log, func() string {
			line := instant(e.Time) + " " + (&story{s: r.s}).formatEntry(&e)
			if t := e.More().Terms; t != nil && t.Allowance != nil {
				line += fmt.Sprintf(" %+v", *t.Allowance)
			}
			return strings.ReplaceAll(line, strings.Repeat("x", 70), "")
		})
	}
	if r.replica != nil {
		if err := r.replica.follow(&e); err != nil {
			r.fail("entry %d: %v", e.Sequence, err)
		}
	}
	if Asked(e.Kind) && r.byID[string(e.OperationID)] == 0 {
		r.byID[string(e.OperationID)] = e.Sequence
	}
	if e.Kind.Reversible() {
		r.refundable = append(r.refundable, e.Sequence)
	}
	if e.Kind == EntryCredit || e.Kind == EntryTopUpSucceeded || e.Kind == EntryGrantCreated || e.Kind == EntryAllowanceGranted {
		r.payments = append(r.payments, e.Sequence)
	}
	if e.Kind == EntryTopUpOpened {
		r.topUp = e.TopUp.ID
	}
}

// call applies units in one call, and compares their results with the model's.
func (r *creditRun) call(units [][]Operation, subjects []string) {
	results := r.apply(slices.Concat(units...))
	for u, unit := range units {
		r.sent = append(r.sent, sentUnit{unit, results[:len(unit)]})
		if r.m != nil {
			var rulings []ruling
			r.m, rulings = r.m.group(unit, subjects)
			for i := range unit {
				r.compareResult(&unit[i], &results[i], rulings[i], u == len(units)-1 && len(unit) == 1)
			}
		}
		results, subjects = results[len(unit):], subjects[len(unit):]
	}
	if p, _, _ := r.s.TopUpPolicy([]byte(buyer)); p.Open != "" {
		r.topUp = p.Open
	}
}

// compareResult compares a result with the model's. If it is the newest, the state can explain it.
func (r *creditRun) compareResult(op *Operation, res *Result, want ruling, newest bool) {
	got := ruling{code: res.Code, available: res.Available, amount: res.Amount}
	switch res.Code { // the model does not know when the state forgets
	case CodeHoldCaptured, CodeHoldVoided, CodeHoldExpired:
		got.code = CodeUnknownHold
	case CodeGrantEnded:
		if op.Kind != KindGrant {
			got.code = CodeUnknownGrant
		}
	case CodeVelocityExceeded:
		by := r.s.RefuserOf(res, r.now)
		if got.roomAt = want.roomAt; newest && want.roomAt >= 0 {
			got.roomAt = by.Cap.RoomAt
		}
		if newest && r.m.accounts[by.Account].capRoom(r.now) >= res.Asked {
			r.fail("%.5s is refused by %s, which has room", op.ID, by.Account)
		}
	case CodeAccountFrozen:
		if by := r.s.RefuserOf(res, r.now); newest && !r.m.accounts[by.Account].frozen {
			r.fail("%.5s is refused by %s, which is not frozen", op.ID, by.Account)
		}
	}
	if !op.Kind.ResultHasAmount() {
		want.amount = 0
	}
	if got != want {
		r.fail("%.5s, kind %d, %d from %q to %q, entry %d, %+v: %+v, the model has %+v",
			op.ID, op.Kind, op.Amount, op.Debit, op.Credit, op.Entry, *op.GetTerms(), got, want)
	}
}

// retry sends a late copy of a unit. It gets its first answer, unless that was a refusal that is
// forgotten.
func (r *creditRun) retry(u sentUnit) {
	for i, res := range r.apply(slices.Clone(u.ops)) {
		want := u.results[i]
		if want.Code != CodeApplied && res.Code == CodeTooOld {
			continue
		}
		if want.Replayed, want.At = true, res.At; want.Code == CodeApplied {
			want.Available = res.Available // from history it is the present one
		}
		if res != want {
			r.fail("retry of %.5s, kind %d: %+v, first %+v", u.ops[i].ID, u.ops[i].Kind, res, want)
		}
	}
}

// settle has all entries written, and checks what needs that.
func (r *creditRun) settle() {
	for r.apply(nil); r.s.HasDue(); {
		r.apply(nil)
	}
	if err := r.s.CheckBooks(); err != nil {
		r.fail("%v", err)
	}
	r.export()
	pinned, accounts := r.s.PinAccounts(noLock{}), make([]Account, r.s.AccountCount())
	r.export = func() {
		defer pinned.Close(nil)
		_ = pinned.Each(func() error { return nil }, func(a *Account) error {
			if !reflect.DeepEqual(*a, accounts[a.Slot]) {
				r.fail("an export has %+v\na read had %+v", *a, accounts[a.Slot])
			}
			return nil
		})
	}
	for slot := range accounts {
		a := &accounts[slot]
		*a, _ = r.s.AccountBySlot(uint32(slot))
		if p := r.replica.accounts[a.Slot]; p.posted.Int64() != a.Posted || p.held != a.Held {
			r.fail("the entries add up to %s with %d held, and the account is %+v", &p.posted, p.held, *a)
		}
		if r.m != nil && r.m.accounts[a.ID] != nil {
			r.compareNotices(a, r.m.accounts[a.ID])
		}
		if r.m != nil && a.ID == "@usd/expired" && a.Posted != r.m.expired() {
			r.fail("%d has expired, and in the model %d", a.Posted, r.m.expired())
		}
	}
}

// compareNotices checks alerts and top-ups. If the cluster does nothing while an account falls
// below its threshold and recovers, there is no alert.
func (r *creditRun) compareNotices(a *Account, want *customer) {
	p := r.replica.accounts[a.Slot]
	missed := want.low && !r.low[a.ID] && p.lows == r.lows[a.ID]
	if missed || p.lows > want.lowEdges || p.alerts != want.alerts {
		r.fail("%s has %d low balances and %d alerts; the model has %d and %d", a.ID, p.lows, p.alerts, want.lowEdges, want.alerts)
	}
	r.low[a.ID], r.lows[a.ID] = want.low, p.lows
	policy, _, _ := r.s.TopUpPolicy([]byte(a.ID))
	needed := want.below(want.policy.GetTopUp().Threshold, want.policy.GetTerms().IgnoreHolds) && r.m.headroom(a.ID) >= topUpAmount
	if needed && policy.Open == "" {
		r.fail("%s has no top-up", a.ID)
	}
}
