package ledger

import (
	"fmt"
	"testing"
	"time"

	. "github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger/internal/ids"
)

// What docs/reference/operations.md says about the budget for refusals, and about fast clocks.
const (
	minBucketRecords = 32
	maxBorrowing     = 16
	maxAhead         = 60 * second
)

// crowd gives the buckets of refusals the smallest share that they can have.
func (c *cluster) crowd() {
	c.s.ids.SetLimits(ids.Limits{Done: ids.LimitsOf(c.s.settings).Done, Bucket: minBucketRecords})
}

// flood has more copies of an operation refused than one bucket can borrow room for. Their
// issued_at is ahead of log time by this much.
func (c *cluster) flood(code Code, ahead time.Duration, op Operation) {
	c.Helper()
	for range 2 * maxBorrowing * minBucketRecords {
		c.want(code, issuedAt(op, c.now+int64(ahead)))
	}
	if c.s.SureHorizon() > c.s.LogTime() {
		c.Errorf("a horizon is %s ahead of log time", time.Duration(c.s.SureHorizon()-c.s.LogTime()))
	}
}

func TestFastClockHarmsNobodyElse(t *testing.T) {
	c := newCluster(t, Version3)
	c.crowd()
	c.flood(CodeTooEarly, 30*time.Minute, debit("", "a", 5))
	if n := c.s.ids.Size().Refused; n > minBucketRecords {
		t.Errorf("%d refusals of a fast clock are remembered", n)
	}
	c.flood(CodeInsufficientFunds, 59*time.Second, debit("", "a", 5000))
	c.want(CodeApplied, credit("", "a", 1))
	c.want(CodeApplied, debit("", "a", 1))

	// Nor does it when its time has come.
	c.now += int64(30 * time.Minute)
	c.flood(CodeInsufficientFunds, 0, debit("", "a", 5000))
	c.want(CodeApplied, debit("", "a", 1))
}

func TestRefusalsAgeOnlyTheirOwnScope(t *testing.T) {
	c := newCluster(t, Version3)
	c.crowd()
	neighbour := inCellOf("a")
	c.open(neighbour, 10)
	c.want(CodeApplied, Operation{ID: []byte("h"), Kind: KindHold, Debit: []byte("a"), Amount: 1, Timeout: 60 * second})
	before := c.now
	refused := issuedAt(debit("refused", "a", 2000), before)
	c.want(CodeInsufficientFunds, refused)
	c.flood(CodeInsufficientFunds, 0, debit("", "a", 5000))
	c.flood(CodeConflict, 0, debit("h", "a", 1))
	c.s = reload(t, c.s)

	c.want(CodeApplied, issuedAt(credit("payment", "a", 5000), before))
	c.want(CodeApplied, issuedAt(debit("", neighbour, 1), before))
	c.want(CodeApplied, Operation{Kind: KindCapture, Hold: []byte("h"), IssuedAt: before})
	c.want(CodeTooOld, refused)
}

// The capture's copy stops at its hold, which has ended since, but it must not get a second answer.
func TestEvictedRefusalOfAPayeeIsTooOld(t *testing.T) {
	c := newCluster(t, Version3)
	c.crowd()
	c.want(CodeApplied, Operation{ID: []byte("h"), Kind: KindHold, Debit: []byte("a"), Amount: 1, Timeout: 60 * second})
	toItself := Operation{Kind: KindCapture, Hold: []byte("h"), Credit: []byte("a")}
	refused := issuedAt(toItself, c.now)
	refused.ID = []byte("refused")
	c.want(CodeSameAccount, refused)
	c.flood(CodeSameAccount, 0, toItself)
	c.now += 61 * second
	c.want(CodeTooOld, refused)
}

// A late copy of a group does not take effect, whichever of its records the budget has evicted.
func TestEvictedGroupStaysRefused(t *testing.T) {
	for _, flooded := range []string{"a", "b"} {
		c := newCluster(t, Version3)
		c.crowd()
		group := []Operation{issuedAt(debit("g", "a", 1), c.now), issuedAt(debit("g/2", "b", 2000), c.now)}
		c.want(CodeInsufficientFunds, group...)
		c.flood(CodeInsufficientFunds, 0, debit("", flooded, 5000))
		c.want(CodeApplied, credit("", "b", 5000))
		c.want(map[string]Code{"a": CodeInsufficientFunds, "b": CodeTooOld}[flooded], group...)
		c.wantBalance("a", 1000)
	}
}

// A copy records the group's evicted part again. That part must not outlive the reason, or a later
// copy would be refused without one.
func TestGroupEvictedInTwoStepsIsTooOld(t *testing.T) {
	c := newCluster(t, Version3)
	c.crowd()
	group := []Operation{issuedAt(debit("g", "a", 1), c.now), issuedAt(debit("g/2", "b", 2000), c.now)}
	c.want(CodeInsufficientFunds, group...)
	c.flood(CodeVersionMismatch, 0, Operation{Kind: KindCredit, Credit: []byte("a"), Amount: 1, IfVersion: 999})
	c.want(CodeInsufficientFunds, group...)
	c.flood(CodeInsufficientFunds, 0, debit("", "b", 5000))
	c.want(CodeApplied, credit("", "b", 5000))
	c.want(CodeTooOld, group...)
}

// A later attempt replaces the first one's records. Once its own cause is evicted, a copy of the
// first is decided again up to that cause. So it can get a second reason, but never takes effect.
func TestEvictedLaterAttemptKeepsTheFirstRefused(t *testing.T) {
	c := newCluster(t, Version3)
	c.crowd()
	issued := c.now
	group := func(n uint32) []Operation {
		return []Operation{asAttempt(issuedAt(debit("g", "a", 2000), issued), n), asAttempt(issuedAt(debit("g/2", "b", 2000), issued), n)}
	}
	c.want(CodeInsufficientFunds, group(1)...)
	c.want(CodeApplied, credit("", "a", 1000))
	c.want(CodeInsufficientFunds, group(2)...)
	c.flood(CodeInsufficientFunds, 0, debit("", "b", 5000))
	c.want(CodeApplied, credit("", "b", 5000))
	c.want(CodeTooOld, group(1)...)

	c.want(CodeApplied, debit("", "a", 7))
	if second := c.want(CodeInsufficientFunds, group(1)...); second.Available != 1993 || second.Attempt != 1 {
		t.Errorf("the copy got %+v", second)
	}
	c.want(CodeApplied, credit("", "a", 7))
	c.want(CodeInsufficientFunds, group(1)...)
	c.want(CodeTooOld, group(2)...)
	c.wantBalance("a", 2000)
}

func TestBorrowingStaysWithinTheBudget(t *testing.T) {
	c := newCluster(t, Version3)
	c.crowd()
	c.want(CodeInsufficientFunds, debit("first", "b", 5000))
	for i, floods := 0, 0; floods < 6; i++ {
		if name := fmt.Sprint("n", i); ids.BucketOf(ids.CellOf([]byte(name))) != ids.BucketOf(ids.CellOf([]byte("b"))) {
			c.flood(CodeUnknownAccount, 0, debit("", name, 1))
			floods++
		}
	}
	if n := c.s.ids.Size().Refused; n != ids.Buckets*minBucketRecords {
		t.Errorf("%d refusals are remembered, and the budget has room for %d", n, ids.Buckets*minBucketRecords)
	}
	if _, known := c.s.Operation([]byte("first")); !known {
		t.Error("the floods have evicted a refusal of a bucket that kept to its share")
	}
}

// The account that refused shows the refusal, wherever the operation names it, and the key of a
// group leads to it.
func TestRefusalIsFoundAtItsAccount(t *testing.T) {
	c := newCluster(t, Version3)
	c.want(CodeInsufficientFunds, debit("order", "a", 1), debit("order/2", "b", 2000))
	c.want(CodeApplied, Operation{Kind: KindSetFrozen, Credit: []byte("b"), Frozen: true, FrozenCredits: true})
	c.want(CodeAccountFrozen, Operation{ID: []byte("t"), Kind: KindTransfer, Debit: []byte("a"), Credit: []byte("b"), Amount: 1})
	if list := c.s.Refusals([]byte("b"), 0, 20); len(list) != 2 || list[0].ID != "t" || list[1].ID != "order/2" {
		t.Errorf("refusals of b: %+v", list)
	}
	var found []Refusal
	for bucket := range RefusalBuckets {
		found = append(found, c.s.RefusedFor([]byte("order"), nil, bucket, 0, 20)...)
	}
	if len(found) != 1 || found[0].ID != "order/2" || found[0].Code != CodeInsufficientFunds {
		t.Errorf("the group's key finds %+v", found)
	}
	for id, want := range map[string]bool{"order": true, "order/2": true, "t": false} {
		if inGroup, _ := c.s.RefusalOf([]byte(id)); inGroup != want {
			t.Errorf("%s is in a group: %t", id, inGroup)
		}
	}
}

// inCellOf returns another name that has the same cell.
func inCellOf(name string) string {
	for i := 0; ; i++ {
		if other := fmt.Sprint("n", i); ids.CellOf([]byte(other)) == ids.CellOf([]byte(name)) {
			return other
		}
	}
}

// Refusals that name no existing account must not age the calls on accounts and holds that share
// their cell.
func TestRefusalsWithoutAnAccountAgeNothingThatExists(t *testing.T) {
	ghost, ghostHold, likeNew := inCellOf("a"), inCellOf("h"), inCellOf("new")
	create := func(ledger, id string) Operation {
		return Operation{Kind: KindCreateAccount, Ledger: []byte(ledger), Credit: []byte(id)}
	}
	for name, refuse := range map[string]func(c *cluster, i int){
		"unknown account": func(c *cluster, _ int) { c.want(CodeUnknownAccount, debit("", ghost, 1)) },
		"unknown hold": func(c *cluster, _ int) {
			c.want(CodeUnknownHold, Operation{Kind: KindCapture, Hold: []byte(ghostHold)})
		},
		"account of the group": func(c *cluster, _ int) {
			c.want(CodeInsufficientFunds, create("other", ghost), debit("", ghost, 1))
		},
		"conflict of a new account": func(c *cluster, i int) {
			op := create("other", likeNew)
			op.ID = []byte("refused")
			c.want(CodeConflict, issuedAt(op, c.now-int64(i)))
		},
		"mixed attempts": func(c *cluster, i int) {
			if i == 0 {
				c.want(CodeApplied, create("other", ghost))
			}
			first, last := issuedAt(debit(fmt.Sprint(i), ghost, 1), c.now), issuedAt(debit(fmt.Sprint(i, "/2"), ghost, 1), c.now)
			c.want(CodeInsufficientFunds, first, last)
			c.want(CodeInsufficientFunds, first, asAttempt(last, 2))
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, Version3)
			c.crowd()
			c.want(CodeApplied, Operation{Kind: KindCreateLedger, Ledger: []byte("other"), Asset: []byte("X")})
			c.want(CodeApplied, Operation{ID: []byte("h"), Kind: KindHold, Debit: []byte("a"), Amount: 1, Timeout: 3600 * second})
			c.want(CodeInsufficientFunds, debit("refused", "b", 5000))
			before := c.now
			for i := range 2 * maxBorrowing * minBucketRecords {
				refuse(c, i)
			}
			if c.s = reload(t, c.s); c.s.SureHorizon() <= before {
				t.Fatal("nothing was evicted")
			}
			a, _ := c.s.Account([]byte("a"))
			c.want(CodeApplied, issuedAt(debit("", "a", 1), before))
			c.want(CodeApplied, Operation{Kind: KindCapture, Hold: []byte("h"), IssuedAt: before})
			c.want(CodeApplied, issuedAt(create(a.Ledger, "new"), before))
		})
	}
}

// A call that named something unknown stays refused when that exists and the refusal is evicted. An
// account that is opened during one flood is not affected by the next.
func TestEvictedUnknownNameStaysRefused(t *testing.T) {
	c := newCluster(t, Version3)
	c.crowd()
	payment := issuedAt(credit("payment", "late", 5), c.now)
	capture := Operation{ID: []byte("capture"), Kind: KindCapture, Hold: []byte("h"), IssuedAt: c.now}
	c.want(CodeUnknownAccount, payment)
	c.want(CodeUnknownHold, capture)
	c.open("late", 10)
	earlier := issuedAt(payment, c.now-int64(time.Hour))
	c.want(CodeUnknownAccount, earlier)
	c.want(CodeApplied, Operation{ID: []byte("h"), Kind: KindHold, Debit: []byte("a"), Amount: 1, Timeout: 3600 * second})
	c.flood(CodeUnknownAccount, 0, credit("", inCellOf("late"), 1))
	c.flood(CodeUnknownHold, 0, Operation{Kind: KindCapture, Hold: []byte(inCellOf("h"))})
	c.want(CodeTooOld, payment)
	c.want(CodeTooOld, earlier)
	c.want(CodeTooOld, capture)

	c.now += int64(3 * time.Minute)
	before := c.now
	c.flood(CodeUnknownAccount, 0, credit("", inCellOf("late"), 1))
	c.want(CodeApplied, issuedAt(credit("", "late", 1), before))
}

// A call from a fast clock is either refused for good, or told that its refusal is not remembered.
func TestTooEarlyIsFinalOrSaysThatItIsNot(t *testing.T) {
	c := newCluster(t, Version3)
	c.crowd()
	ahead := c.now + int64(30*time.Minute)
	var final []Operation
	for i := range 2 * minBucketRecords {
		op := issuedAt(debit(fmt.Sprint("early-", i), "a", 1), ahead)
		if res := c.do(op)[0]; res.Code != CodeTooEarly {
			t.Fatalf("got %+v", res)
		} else if res.Attempt != 0 {
			final = append(final, op)
		}
	}
	if len(final) == 0 || len(final) > minBucketRecords {
		t.Errorf("%d refusals are final", len(final))
	}
	c.now = ahead + int64(time.Minute)
	c.flood(CodeUnknownAccount, 0, credit("", inCellOf("a"), 1))
	for _, op := range final {
		c.want(CodeTooOld, op)
	}
	c.want(CodeApplied, issuedAt(credit("", "a", 1), ahead))
}

// The refusals of a clock that is a little fast are evicted late enough for other callers' calls
// that are under way.
func TestSlightlyFastClockSparesCallsUnderWay(t *testing.T) {
	c := newCluster(t, Version3)
	c.crowd()
	c.flood(CodeInsufficientFunds, 30*time.Second, debit("", "a", 5000))
	c.now += 30 * second
	underWay := issuedAt(debit("", "a", 1), c.now-2*second)
	c.flood(CodeInsufficientFunds, 30*time.Second, debit("", "a", 5000))
	c.want(CodeApplied, underWay)
}

// Every kind has a subject, so none of its refusals needs the horizon of a cell.
func TestEveryKindHasASubject(t *testing.T) {
	for kind, prepares := range operationsOfKind() {
		for _, prepare := range prepares {
			c := newCluster(t, Version3)
			op := prepare(c)
			op.Kind = kind
			if got := (subjects{c.s}).SubjectOf(&op).Exists; got != (kind != KindCreateLedger) {
				t.Errorf("%+v has a subject: %t", op, got)
			}
		}
	}
}
