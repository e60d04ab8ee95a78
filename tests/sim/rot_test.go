package sim

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/long"
	"github.com/ballastdb/ballast/internal/vfs"
)

func TestDisksOfAllMembersHeal(t *testing.T) {
	long.Test(t)
	for seed := range vfs.Seeds(4) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			cluster := three
			cluster.LogStore = []string{"boltdb", "wal"}[seed%2]
			scene(t, cluster, func(w *world) { rotDisks.do(&blow{world: w, rand: rand.New(rand.NewPCG(seed, 0))}) })
		})
	}
}
