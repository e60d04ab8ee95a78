package ids

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/page"
)

// The models of package ledger test the rule for ids as a whole. These tests are for what only this
// package can see.

const start = int64(1_800_000_000 * time.Second)

// oneAccount is books with the account "a" at slot 0.
type oneAccount struct{}

func (oneAccount) SubjectOf(*format.Operation) Subject  { return Subject{Exists: true} }
func (oneAccount) AccountID(uint32) []byte              { return []byte("a") }
func (oneAccount) FindAccount(id []byte) (uint32, bool) { return 0, string(id) == "a" }

type testStore struct{ *Store }

func newStore() testStore {
	space := page.NewSpace()
	t := Tables{
		Queues: space.Table(0, QueueBytes), Cells: space.Table(1, CellBytes), Lookup: space.Table(2, LookupBytes),
		Early: space.Table(3, CellBytes), Horizons: space.Table(4, HorizonBytes), Done: space.Queue(5, RecordBytes),
	}
	for b := range t.Refused {
		t.Refused[b] = space.Queue(uint8(6+b), RecordBytes)
	}
	for table, n := range map[*page.Table]int{t.Queues: Queues, t.Cells: Cells} {
		for range n {
			slot, _ := table.Append(1)
			table.End(slot, 1)
		}
	}
	s := New(&t, oneAccount{})
	s.SetLog(Log{Index: 1, Time: start, ScopedHorizons: true})
	s.EnableHistoryLookup(0)
	s.SetLimits(Limits{Done: 100, Bucket: minBucketRecords})
	return testStore{s}
}

func (s testStore) begin(ops ...format.Operation) (*Unit, []format.Result) {
	states, results := make([]OpState, len(ops)), make([]format.Result, len(ops))
	s.LookAhead(ops, states)
	return s.Begin(ops, states, results), results
}

func (s testStore) pass(by int64) {
	log := s.log
	log.Index++
	log.Time += by
	s.SetLog(log)
}

// debit answers a debit of an account that has no money.
func (s testStore) debit(id string, amount, issuedAt int64) format.Result {
	u, results := s.begin(debitOf(id, amount, issuedAt))
	if u != nil {
		results[0] = format.Result{Code: format.CodeInsufficientFunds, Side: format.SideDebit, Attempt: 1, Account: 1}
		u.Review(0, Accounts{format.SideDebit: 1})
		u.Refuse(0)
	}
	return results[0]
}

func debitOf(id string, amount, issuedAt int64) format.Operation {
	return format.Operation{
		ID: []byte(id), Attempt: 1, IssuedAt: issuedAt, Searched: start, Kind: format.KindDebit, Debit: []byte("a"), Amount: amount,
	}
}

func TestUnitEndsExactlyOnce(t *testing.T) {
	for name, misuse := range map[string]func(testStore, *Unit){
		"not ended":   func(s testStore, _ *Unit) { s.begin(debitOf("next", 1, start)) },
		"ended twice": func(_ testStore, u *Unit) { u.Refuse(0); u.Accept() },
	} {
		t.Run(name, func(t *testing.T) {
			s := newStore()
			u, _ := s.begin(debitOf("first", 1, start))
			defer func() {
				if text, _ := recover().(string); !strings.HasPrefix(text, "ids: a unit") {
					t.Errorf("the panic is %q", text)
				}
			}()
			misuse(s, u)
		})
	}
}

// A caller that repeats one refused id in a loop must not make its look-ups slow, and each of its
// calls stays refused.
func TestRepeatsOfOneIDAreFoundAtOnce(t *testing.T) {
	s := newStore()
	s.debit("again", 5000, start)
	const calls = 200
	for i := range int64(calls) {
		if res := s.debit("again", 1, start+i); res.Code != format.CodeConflict || res.Replayed {
			t.Fatalf("call %d: %+v", i, res)
		}
	}
	for range 2 {
		k, visited := keyOf([]byte("again")), 0
		s.byRefusedKey.Find(k.hash(s.byRefusedKey), func(uint64) bool { visited++; return false })
		if visited > 2*maxIndexedPerID {
			t.Errorf("a look-up of the id visits %d records", visited)
		}
		for i := range int64(calls) {
			if res := s.debit("again", 1, start+i); res.Code != format.CodeConflict || !res.Replayed {
				t.Fatalf("the refusal of call %d was not found: %+v", i, res)
			}
		}
		if err := s.Rebuild(s.log, format.DefaultSettings(), s.Flush(), nil); err != nil {
			t.Fatal(err)
		}
		s.SetLimits(Limits{Done: 100, Bucket: minBucketRecords})
	}

	// The budget evicts the records in their order. The last ones must still refuse their copies.
	s.pass(2 * aheadGrace)
	const last = start + calls - 1
	for i := range maxBorrowing*minBucketRecords - 100 {
		s.debit(fmt.Sprint(i), 5000, s.log.Time)
	}
	if _, known := s.Answer([]byte("again")); !known || !s.debit("again", 1, last).Replayed {
		t.Error("the id is forgotten before its last record")
	}
	for i := range 2 * maxBorrowing * minBucketRecords {
		s.pass(1)
		s.debit(fmt.Sprint("flood-", i), 5000, s.log.Time)
	}
	if res := s.debit("again", 1, last); res.Code != format.CodeTooOld {
		t.Errorf("a copy of an evicted call: %+v", res)
	}
	if len(s.byCall) != 0 {
		t.Error("the index still has evicted records")
	}
}

func TestLargestBudgetFitsTheLocatorsAndSurvivesARebuild(t *testing.T) {
	largest := format.Settings{
		IDWindow: format.MaxIDWindow, IDBudgetBytes: format.MaxIDBudgetBytes, RefusedSharePercent: format.MaxRefusedShare,
	}
	want := LimitsOf(largest)
	if want.Done >= 1<<donePosBits || want.Bucket >= 1<<bucketPosBits {
		t.Errorf("the limits are %+v", want)
	}
	s := newStore()
	err := s.Rebuild(s.log, largest, s.Flush(), nil)
	if got := (Limits{s.done.max, s.refused[0].max}); err != nil || got != want {
		t.Errorf("after a rebuild: %+v, %v", got, err)
	}
}
