package laws

import (
	"flag"
	"slices"
	"testing"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/testing/slow"
)

var tellFaults = flag.Bool("laws.tell", false, "with -v, print a smallest history for each fault of cluster version 3")

// brokenByVersion3 has, for each law, rules that cluster version 3 breaks.
var brokenByVersion3 = map[int][]string{
	1: {"free credit lies beside debt from charges", "credit expires while charges are owed"},
	2: {"the plain balance exceeds the cash"},
	3: {
		"a refund gives grants what cash paid", "a refund gives more plain balance than cash paid",
		"cash is missing after all charges were refunded", "ended grants block a refund",
	},
	5: {"the second run differs in monthly sums"},
	6: {
		"a rollover swaps paid and free credit", "revoked credit expires", "a refund swaps paid and free credit",
		"paid or free usage is below 0",
	},
	7: {
		"a period is granted twice", "credit expires that the rollover had room for", "an edit gives fresh room to a calendar cap",
		"an edit moves periods that it does not name", "the second run differs in policy",
	},
	8: {
		"an allowance that was accepted is off", "a top-up can never open", "an alert comes before the money is spent",
		"an alert is missing", "an upgrade is not granted", "a period gets no grant",
	},
	9:  {"a top-up opens without use", "a top-up opens after one was taken back", "an unleased top-up keeps old terms"},
	10: {"an ordinary amount overflows", "terms take a quarter of the ledger's range"},
}

// Cluster version 3 keeps deciding as it was released, so it shows that the checks can fail. It
// obeys law 4: see TestLaw4FindsAPlantedFault.
func TestChecksFindTheFaultsOfVersion3InBulk(t *testing.T) {
	slow.Test(t)
	eachLaw(t, func(t *testing.T, law int) {
		missing := slices.Clone(brokenByVersion3[law])
		for n := uint64(0); len(missing) > 0; n++ {
			if n == 2000 {
				t.Fatalf("no history breaks %q", missing)
			}
			h, p := generate(history{law: law, version: format.Version3}, 1, n)
			for _, v := range p.finish() {
				if i := slices.Index(missing, v.Rule); i >= 0 {
					missing = slices.Delete(missing, i, i+1)
					if *tellFaults {
						t.Logf("history %d breaks %s", n, tell(h, v.Rule))
					}
				}
			}
		}
	})
}

// The fault is a leader that does not tell the state machine who paid for a refunded charge.
func TestLaw4FindsAPlantedFault(t *testing.T) {
	source := sourceOf
	defer func() { sourceOf = source }()
	sourceOf = func(*format.Entry) *format.Extension { return nil }
	for n := range uint64(histories) {
		h, p := generate(history{law: 4, version: newest}, 1, n)
		found := p.finish()
		if i := slices.IndexFunc(found, func(v Violation) bool { return v.Law == 4 }); i >= 0 {
			if *tellFaults {
				t.Logf("history %d breaks %s", n, tell(h, found[i].Rule))
			}
			return
		}
	}
	t.Fatal("no history breaks law 4")
}

func TestJudgeWorksWithoutReadings(t *testing.T) {
	broken := func(version uint32) (laws []int) {
		for n := range uint64(60) {
			_, p := generate(history{law: []int{1, 3, 6, 9}[n%4], version: version}, 1, n)
			var j Judge
			for i := range p.first.steps {
				for _, v := range j.Observe(&p.first.steps[i]) {
					laws = append(laws, v.Law)
				}
			}
		}
		slices.Sort(laws)
		return slices.Compact(laws)
	}
	if laws := broken(newest); len(laws) > 0 {
		t.Errorf("the newest version breaks the laws %v", laws)
	}
	if laws := broken(format.Version3); len(laws) < 3 {
		t.Errorf("version 3 breaks only the laws %v", laws)
	}
}

func TestFailureShrinksToAFewSteps(t *testing.T) {
	const rule = "free credit lies beside debt from charges"
	for n := range uint64(histories) {
		h, p := generate(history{law: 1, version: format.Version3}, 1, n)
		if len(h.steps) > 30 && slices.ContainsFunc(p.finish(), func(v Violation) bool { return v.Rule == rule }) {
			small := h.shrink(rule)
			if _, fails := small.breaks(rule); !fails || len(small.steps) > 10 {
				t.Fatalf("%d steps became:\n%s", len(h.steps), small)
			}
			return
		}
	}
	t.Fatal("no long history fails")
}
