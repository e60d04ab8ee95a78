package ledger

import (
	"math/rand/v2"
	"strings"
	"testing"
)

// A grant starts in an early step of a catch-up, and the last step only lets credit expire.
func TestAPaymentEndsAWaitInAnyStepOfACatchUp(t *testing.T) {
	st := newStory(t)
	answers := st.run([]string{
		"version-11",
		"create-ledger usd USD 2 id=o1",
		"create-account ann usd id=o2",
		"policy ann below=10 amount=50 count=1/32h back-off=1h key=1h id=o3",
		"settle ann/1 succeeded id=o4",
		"debit ann 45 id=o5",
		"grant ann 100 starts=2023-11-15T00:00:00Z id=o6",
		"grant ann 1 expires=5h id=o7",
		"grant ann 1 expires=6h id=o8",
		"grant ann 1 expires=7h id=o9",
		"entries 1",
	})
	if !strings.Contains(answers, "held back") || strings.Count(answers, "APPLIED") != 9 {
		t.Fatal(answers)
	}
	r := &creditRun{t: t, rnd: rand.New(rand.NewPCG(1, 1)), s: st.s, index: st.index, now: st.now}
	r.compareSteps(st.now+8*hour, map[string]int{})
}

// A restored backup may excuse a lost unit only in an account that can have lost one.
func TestAPriceAboveTheCeilingExcusesNoLostUnit(t *testing.T) {
	st := newStory(t)
	answers := st.run([]string{
		"version-11",
		"create-ledger usd USD 2 id=o1",
		"create-account ann usd id=o2",
		"policy ann below=10 amount=55 back-off=1h key=1h price=50 id=o3",
		"set-limits ann ceiling=20 id=o4",
		"settle ann/1 succeeded id=o5",
		"debit ann 1 id=o6",
		"credit ann 1 id=o7",
		"debit ann 40 id=o8",
		"credit ann 1 id=o9",
	})
	ann, _ := st.s.find([]byte("ann"))
	if lost := st.s.mostLostToStarts(ann); !st.s.hasScheduled(ann) || lost != 0 {
		t.Errorf("the account may have lost %d units after\n%s", lost, answers)
	}
}
