package laws

import (
	"slices"
	"testing"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/testing/long"
)

func TestSuspensionsStopOnlyNewWorkInBulk(t *testing.T) {
	long.Sweep(t)
	search(t, history{law: 15, version: newest}, histories, map[string]bool{})
}

// The judge gets histories in which the entries tell of other stops than the ledger had.
func TestLaw15FindsPlantedFaults(t *testing.T) {
	long.Sweep(t)
	for rule, fault := range map[string]func(e *format.Entry){
		"a stopped account starts new work":        func(e *format.Entry) { e.Frozen, e.Suspended = true, true },
		"a stopped customer's card is charged":     func(e *format.Entry) { e.Frozen, e.Suspended = true, true },
		"running work cannot pay without a freeze": func(e *format.Entry) { e.Suspended = e.Frozen },
		"a suspension ends a freeze":               func(e *format.Entry) { e.Frozen, e.Suspended = true, !e.Frozen },
	} {
		inStops := func(e *format.Entry) {
			if e.Kind == format.EntryFrozenSet {
				fault(e)
			}
		}
		if !findsPlanted(15, rule, inStops) {
			t.Errorf("no history breaks %q", rule)
		}
	}
}

// findsPlanted reports whether a history for a law breaks a rule once a fault has changed its
// entries.
func findsPlanted(law int, rule string, fault func(e *format.Entry)) bool {
	for n := range uint64(10 * histories) { // few histories show some of the faults
		_, p := generate(history{law: law, version: newest}, 1, n)
		var j Judge
		for _, s := range p.first.steps {
			for i := range s.Entries {
				fault(&s.Entries[i])
			}
			if slices.ContainsFunc(j.Observe(&s), func(v Violation) bool { return v.Rule == rule }) {
				return true
			}
		}
	}
	return false
}
