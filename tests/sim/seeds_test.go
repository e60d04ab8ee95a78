package sim

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/slow"
)

// quickSeeds are played by `make test`, and ciSeeds by .ci/run after them. Repeat a new one often
// first: it must not fail by chance.
var (
	quickSeeds = []uint64{185}
	ciSeeds    = []uint64{3, 90, 68, 6, 79}
)

// These stories once failed: 62802 kept a leader with a lossy link beside a distant voter, 131050
// charged cards in an abandoned history, 1 and 58 let the lead swing around the preferred leader,
// and the others asked for a grant that had already ended.
func TestSeedsThatOnceFailed(t *testing.T) {
	slow.Test(t)
	stories := []story{newStory(62802)}
	for _, seed := range []uint64{1, 58, 80012, 80013, 131050} {
		stories = append(stories, newStory(seed).lightened())
	}
	for _, s := range stories {
		t.Run(fmt.Sprint(s.seed), func(t *testing.T) {
			t.Parallel()
			judge(t, s.String(), spawn(t, "TestStories", nil, fmt.Sprint("-seed=", s.seed), fmt.Sprint("-light=", s.shape.Light)))
		})
	}
}

// Kinds of stories, beside their faults.
const (
	disasterWithCards = "a disaster with cards"
	preferredLeader   = "a preferred leader"
	twoHistories      = "an old majority beside a new history"
)

// faultsOf returns the faults of a story, by the names under which they are counted.
func faultsOf(s story) (names []string) {
	for _, c := range s.chapters {
		for _, step := range c.steps {
			names = append(names, step.name)
		}
		for _, f := range c.fates {
			if f != spared {
				names = append(names, "disaster: "+string(f))
			}
		}
		if slices.ContainsFunc(c.fates, fate.intact) {
			names = append(names, "recover")
		} else if c.fates != nil {
			names = append(names, "restore")
		}
	}
	return names
}

// kindsOf returns the faults and other kinds that these seeds have.
func kindsOf(seeds ...uint64) map[string]bool {
	kinds := map[string]bool{}
	for _, seed := range seeds {
		s := newStory(seed)
		kinds["the log store "+s.shape.LogStore] = true
		if s.shape.Preferred > 0 {
			kinds[preferredLeader] = true
		}
		for _, name := range faultsOf(s) {
			kinds[name] = true
		}
		for _, c := range s.chapters {
			if len(c.fates) > 1 && s.shape.Cards {
				kinds[disasterWithCards] = true
			}
			if gone := slices.DeleteFunc(slices.Clone(c.fates), func(f fate) bool { return f != away }); len(gone) > len(c.fates)/2 {
				kinds[twoHistories] = true
			}
		}
	}
	return kinds
}

// A new fault changes all stories. This test then names seeds to take.
func TestChosenSeedsHaveEveryKindOfFault(t *testing.T) {
	candidates := make([]uint64, 500)
	for i := range candidates {
		candidates[i] = uint64(i + 1)
	}
	if !kindsOf(quickSeeds...)[disasterWithCards] {
		i := slices.IndexFunc(candidates, func(seed uint64) bool { return kindsOf(seed)[disasterWithCards] })
		t.Errorf("quickSeeds lack %s. Seed %d has one.", disasterWithCards, candidates[i])
	}
	all := kindsOf(candidates...)
	missing := maps.Clone(all)
	for kind := range kindsOf(slices.Concat(quickSeeds, ciSeeds)...) {
		delete(missing, kind)
	}
	if len(missing) == 0 {
		return
	}
	chosen := slices.Clone(quickSeeds)
	gain := func(seed uint64) int { return len(kindsOf(append(chosen, seed)...)) }
	for len(kindsOf(chosen...)) < len(all) {
		chosen = append(chosen, slices.MaxFunc(candidates, func(a, b uint64) int { return gain(a) - gain(b) }))
	}
	t.Errorf("The seeds of CI lack %q. These ciSeeds have everything: %v", slices.Sorted(maps.Keys(missing)), chosen[len(quickSeeds):])
}
