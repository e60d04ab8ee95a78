package sim

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

var (
	firstSeed = flag.Uint64("seed", 1, "the first seed")
	seeds     = flag.Uint64("seeds", 0, "how many seeds to play; 0: a few chosen ones")
	ci        = flag.Bool("ci", false, "play the seeds that CI adds to those of make test, the first one twice")
	light     = flag.Bool("light", false, "play shorter stories under less load")
	repeat    = flag.Int("repeat", 1, "how often to play each seed; repeatable runs are compared")
	timelines = flag.String("timelines", "", "`folder` for the timelines of failures (default: print them)")
	list      = flag.Bool("list", false, "only print the stories")
	tell      = flag.Bool("tell", false, "keep the timelines of stories that pass too")
)

func TestStories(t *testing.T) {
	if isChild() {
		s := chosenStory(*firstSeed)
		inhabit(t, s.seed, s.shape, func(w *world) { w.play(s.chapters) })
	}
	if *repeat < 1 {
		t.Fatalf("-repeat %d would play nothing: expected at least 1", *repeat)
	}
	chosen := quickSeeds
	if *ci {
		chosen = ciSeeds
	} else if *seeds > 0 {
		chosen = nil
		for i := range *seeds {
			chosen = append(chosen, *firstSeed+i)
		}
	}
	if *list {
		for _, seed := range chosen {
			fmt.Print(chosenStory(seed))
		}
		return
	}
	if !repeatable() {
		t.Log("these runs do not repeat exactly: that needs Linux, and the overlay of make simulate")
	}
	sum := &summary{counts: map[string]int{}, stories: map[string]int{}}
	t.Cleanup(func() { t.Log(sum) })
	for _, seed := range chosen {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			times := *repeat
			if *ci && seed == ciSeeds[0] {
				times = max(times, 2)
			}
			s := chosenStory(seed)
			o := playRepeatedly(t, times, func() outcome { return playSeed(t, seed) })
			for _, name := range faultsOf(s) {
				if len(o.Broken) == 0 && o.Counts["fault: "+name] == 0 {
					o.Broken = []string{"a fault of the story was not played: " + name}
				}
			}
			sum.add(o)
			judge(t, s.String(), o)
			sayHowToRepeat(t, seed, map[bool]string{true: "ARGS=-light"}[*light])
		})
	}
}

// chosenStory returns a seed's story in the mode that the flags choose.
func chosenStory(seed uint64) story {
	if *light {
		return newStory(seed).lightened()
	}
	return newStory(seed)
}

func playSeed(t *testing.T, seed uint64, environment ...string) outcome {
	t.Helper()
	return spawn(t, "TestStories", environment, fmt.Sprint("-seed=", seed), fmt.Sprint("-light=", *light))
}

// judge fails the test if a promise was broken, and shows the story and its timeline.
func judge(t *testing.T, story string, o outcome) {
	t.Helper()
	if len(o.Broken) > 0 {
		t.Errorf("%s%s", story, strings.Join(o.Broken[:min(len(o.Broken), 5)], "\n"))
	} else if !*tell {
		return
	}
	if *timelines == "" {
		t.Logf("the timeline:\n%s", o.timeline)
		return
	}
	path := filepath.Join(*timelines, strings.ReplaceAll(t.Name(), "/", "-")+".log")
	if err := os.WriteFile(path, append([]byte(story), o.timeline...), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Logf("the timeline is in %s", path)
}

// summary adds up the outcomes of stories.
type summary struct {
	mu               sync.Mutex
	played, faults   int
	clusterTime, cpu time.Duration
	// counts has how often each path was reached, and stories in how many of them.
	counts, stories map[string]int
	// broken has the first broken promise of each story that failed.
	broken []string
}

func (s *summary) add(o outcome) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.played++
	if len(o.Broken) > 0 {
		s.broken = append(s.broken, o.Broken[0])
	}
	s.faults += o.Faults
	s.clusterTime += o.ClusterTime
	s.cpu += o.cpu
	for path, n := range o.Counts {
		s.counts[path] += n
		s.stories[path] += min(n, 1)
	}
}

func (s *summary) String() string {
	var text strings.Builder
	fmt.Fprintf(&text, "%d stories, %d failed, with %d faults in %v of cluster time; %v of processor time, or %.0f stories a processor-hour\n",
		s.played, len(s.broken), s.faults, s.clusterTime.Round(time.Second), s.cpu.Round(time.Second), float64(s.played)/s.cpu.Hours())
	fmt.Fprintf(&text, "%9s %7s\n", "times", "stories")
	for _, path := range slices.Sorted(maps.Keys(s.counts)) {
		fmt.Fprintf(&text, "%9d %7d  %s\n", s.counts[path], s.stories[path], path)
	}
	for _, promise := range s.broken { // again at the end, because long logs are cut
		fmt.Fprintf(&text, "broken: %s\n", promise)
	}
	return text.String()
}

func TestASeedAlwaysGivesTheSameStory(t *testing.T) {
	told := map[string]bool{}
	for seed := range uint64(500) {
		s := newStory(seed)
		if again := newStory(seed); again.String() != s.String() {
			t.Fatalf("first:\n%v\nthen:\n%v", s, again)
		}
		for _, c := range s.chapters {
			for _, step := range c.steps {
				told[step.name] = true
			}
		}
	}
	events := []fault{addMember, removeMember, replaceMember, wipeVolume, replaceDisks, rollBack, raiseVersion, intermittent}
	for _, f := range slices.Concat(events, faults, []fault{blockedPort, changedRoute, oneLastingFault}) {
		if !told[f.name] {
			t.Errorf("no story has the fault %q", f.name)
		}
	}
}
