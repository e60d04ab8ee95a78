package ledger

import (
	"errors"
	"math"
	"strings"
	"testing"
	"time"

	. "github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/limits"
)

// newTestClockCluster is newCluster with a test clock. The stamps and the callers' clocks stay at
// storyStart.
func newTestClockCluster(t *testing.T, start int64) *cluster {
	c := &cluster{T: t, s: New(), now: storyStart, index: 2}
	c.s.Advance(1, start) // the marker
	c.s.StartTestClock(c.index, start, Version3)
	c.want(CodeApplied, Operation{Kind: KindCreateLedger, Ledger: []byte("usd"), Asset: []byte("USD")})
	c.open("a", 1000)
	return c
}

func (c *cluster) advanceClock(id byte, by, to int64) error {
	c.index++
	return c.s.AdvanceClock(c.index, ClockAdvance{ID: [16]byte{id}, By: by, To: to})
}

func TestAnswersStayFinalWithATestClock(t *testing.T) {
	for _, year := range []int{2000, 2080} {
		start := time.Date(year, 1, 1, 0, 0, 0, 0, time.UTC).UnixNano()
		c := newTestClockCluster(t, start)
		paid, refused := issuedAt(debit("paid", "a", 1), c.now), issuedAt(debit("refused", "a", 2000), c.now)
		c.want(CodeApplied, paid)
		c.want(CodeInsufficientFunds, refused)
		if got := c.s.Refusals([]byte("a"), 0, 1)[0].Time; got != start || c.s.LogTime() != start {
			t.Errorf("refused at %d, log time %d, want %d", got, c.s.LogTime(), start)
		}

		if err := c.advanceClock(1, limits.MaxAdvance, 0); err != nil {
			t.Fatal(err)
		}
		c.s = reload(t, c.s)
		c.crowd()
		c.flood(CodeInsufficientFunds, 0, debit("", "a", 5000))
		c.want(CodeApplied, issuedAt(credit("", "a", 5000), 1))
		c.want(CodeApplied, issuedAt(credit("", "a", 5000), math.MaxInt64))

		if !c.want(CodeApplied, paid).Replayed || !c.want(CodeInsufficientFunds, refused).Replayed {
			t.Error("a copy of a call did not get the first answer")
		}
		c.want(CodeConflict, debit("refused", "a", 1))
		c.want(CodeApplied, asAttempt(refused, 2))
		c.wantBalance("a", 8999)
	}
}

func TestAdvanceClock(t *testing.T) {
	const day = int64(24 * time.Hour)
	start := time.Date(2085, 1, 1, 0, 0, 0, 0, time.UTC).UnixNano()
	c := newTestClockCluster(t, start)
	for i, step := range []struct {
		id      byte
		by, to  int64
		refusal string
		days    int64 // since the start, afterwards
	}{
		{id: 1, by: day, days: 1},
		{id: 2, to: start + 3*day, days: 3},
		{id: 1, by: day, days: 3},
		{id: 3, by: day, days: 4},
		{id: 2, to: start + 3*day, days: 4},
		{id: 4, to: start + 4*day, days: 4},
		{id: 1, by: 2 * day, refusal: "id: it was used before", days: 4},
		{id: 5, to: start, refusal: "to: the test clock stands at 2085-01-05T00:00:00Z and cannot go back", days: 4},
		{id: 5, to: math.MinInt64, refusal: "cannot go back", days: 4},
		{id: 5, by: -1, refusal: "cannot go back", days: 4},
		{id: 5, by: limits.MaxAdvance + 1, refusal: "at most 10 years", days: 4},
		{id: 5, by: math.MaxInt64, refusal: "at most 10 years", days: 4},
		{id: 5, by: limits.MaxAdvance, days: 3657},
		{id: 6, by: limits.MaxAdvance, refusal: "2000 to 2099", days: 3657},
	} {
		err := c.advanceClock(step.id, step.by, step.to)
		if (err == nil) != (step.refusal == "") || err != nil && !strings.Contains(err.Error(), step.refusal) {
			t.Errorf("step %d: %v, want the refusal %q", i, err, step.refusal)
		}
		if c.s = reload(t, c.s); c.s.LogTime() != start+step.days*day {
			t.Fatalf("step %d: the clock stands at %s, want day %d", i, formatTime(c.s.LogTime()), step.days)
		}
	}
	if reached, _ := c.s.AdvancedTo([16]byte{1}); reached != start+day {
		t.Errorf("the first advance reached %s", formatTime(reached))
	}
	if err := newCluster(t, Version3).advanceClock(1, day, 0); !errors.Is(err, ErrNoTestClock) {
		t.Errorf("a state without a test clock: %v", err)
	}
}
