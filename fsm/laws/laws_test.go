package laws

import (
	"flag"
	"fmt"
	"runtime/debug"
	"testing"

	"go.uber.org/goleak"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/testing/long"
)

var (
	times = flag.Uint64("laws.times", 1, "play this many times as many histories")
	seed  = flag.Uint64("laws.seed", 1, "the seed of all histories")
)

const newest = fsm.SupportedVersion

// histories is how many histories each law gets in a quick run.
const histories = 180

func TestMain(m *testing.M) {
	debug.SetGCPercent(1000) // every history leaves a ledger's pages behind, and little else lives
	goleak.VerifyTestMain(m)
}

func eachLaw(t *testing.T, test func(t *testing.T, law int)) {
	for law := 1; law <= 10; law++ {
		t.Run(fmt.Sprint("law", law), func(t *testing.T) { test(t, law) })
	}
}

// search plays histories, and fails with a smallest one for each broken rule that was not told yet.
func search(t *testing.T, like history, count uint64, told map[string]bool) {
	compared := 0
	for n := range count * *times {
		h, p := generate(like, *seed, n)
		// Later violations may follow from the first.
		if found := p.finish(); len(found) > 0 {
			t.Fail()
			if rule := found[0].Rule; !told[rule] {
				told[rule] = true
				t.Logf("history %d of seed %d breaks %s", n, *seed, tell(h, rule))
			}
		}
		compared += p.compared
	}
	if newPair(like.law, like.version).second != nil && uint64(compared) < 5*count {
		t.Errorf("the two runs were compared only %d times in %d histories", compared, count)
	}
}

// tell shrinks a history, and returns it with its violation of a rule.
func tell(h history, rule string) string {
	h = h.shrink(rule)
	v, _ := h.breaks(rule)
	return fmt.Sprintf("%s\n%s", v, h)
}

func TestLawsInBulk(t *testing.T) {
	long.Sweep(t)
	told := map[string]bool{}
	eachLaw(t, func(t *testing.T, law int) { search(t, history{law: law, version: newest}, histories, told) })
}

func TestLawsAfterARaiseInBulk(t *testing.T) {
	long.Sweep(t)
	told := map[string]bool{}
	eachLaw(t, func(t *testing.T, law int) {
		search(t, history{law: law, version: format.Version3, raises: true}, histories/3, told)
	})
}
