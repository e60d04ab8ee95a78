package sim

import (
	"fmt"
	"math/rand/v2"
	"testing"
)

func TestDisksOfAllMembersHeal(t *testing.T) {
	for seed := range uint64(3) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			scene(t, three, func(w *world) { rotDisks.do(&blow{world: w, rand: rand.New(rand.NewPCG(seed, 0))}) })
		})
	}
}
