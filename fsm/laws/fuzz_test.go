package laws

import (
	"encoding/binary"
	"math/rand/v2"
	"testing"
)

const (
	// stepBytes is how many bytes of the input seed one step. Each step has its own seed, so that
	// the fuzzer can change, insert or remove a step and keep the others.
	stepBytes = 4
	// maxSteps and maxEntries end a history. The fuzzer takes an input that runs for 10 seconds for
	// an endless loop, so a sound one must stay far below that.
	maxSteps   = 150
	maxEntries = 3000
)

// FuzzExtremeHistories searches for panics and endless loops. It plays the generator's histories
// with extreme values on a whole state machine, which restarts from snapshots, builds summaries and
// answers reads. setup chooses the cluster and the kinds of operations.
//
// Many inputs reach new code, and minimising each of them would fill a long run. So use:
//
//	go test -run '^$' -fuzz FuzzExtremeHistories -fuzztime 30m -fuzzminimizetime 1x ./fsm/laws
func FuzzExtremeHistories(f *testing.F) {
	for setup := range uint64(12) {
		steps := make([]byte, 50*stepBytes)
		_, _ = rand.NewChaCha8([32]byte{byte(setup)}).Read(steps) // it never fails
		f.Add(setup, steps)
	}
	f.Fuzz(func(t *testing.T, setup uint64, steps []byte) {
		source := rand.NewPCG(setup, 0)
		g := newExtremeGenerator(t, source)
		m := g.pair.first.member
		hasEnded := false
		defer func() {
			if !hasEnded || t.Failed() {
				t.Logf("the history begins at %s with cluster version %d:", formatTime(g.extreme.start), g.version)
				for i := range g.steps {
					t.Log(&g.steps[i])
				}
			}
		}()
		g.open()
		if g.oneIn(30) {
			g.crowd()
		}
		for n := 0; n < maxSteps && len(steps) >= stepBytes && len(m.entries) < maxEntries; n++ {
			source.Seed(uint64(binary.LittleEndian.Uint32(steps)), 1)
			steps = steps[stepBytes:]
			g.nextExtreme()
		}
		source.Seed(setup, 2)
		m.tick()
		m.restart()
		m.summarize()
		g.readAll()
		m.close()
		hasEnded = true
	})
}
