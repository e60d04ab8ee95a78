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
	ci        = flag.Bool("ci", false, "play the seeds that CI adds to those of make test")
	repeat    = flag.Int("repeat", 1, "how often to play each seed, unless it fails")
	timelines = flag.String("timelines", "", "`folder` for the timelines of failures (default: print them)")
	list      = flag.Bool("list", false, "only print the stories")
	tell      = flag.Bool("tell", false, "keep the timelines of stories that pass too")
)

func TestStories(t *testing.T) {
	if isChild() {
		s := newStory(*firstSeed)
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
			fmt.Print(newStory(seed))
		}
		return
	}
	sum := &summary{counts: map[string]int{}, stories: map[string]int{}}
	t.Cleanup(func() { t.Log(sum) })
	for _, seed := range chosen {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			for try := 0; try < *repeat && !t.Failed(); try++ {
				o := playSeed(t, seed)
				for _, name := range faultsOf(newStory(seed)) {
					if len(o.Broken) == 0 && o.Counts["fault: "+name] == 0 {
						o.Broken = []string{"a fault of the story was not played: " + name}
					}
				}
				sum.add(o)
				judge(t, newStory(seed).String(), o)
			}
			if t.Failed() {
				t.Logf("to see it again: make simulate SEED=%d SEEDS=1 REPEAT=100", seed)
			}
		})
	}
}

func playSeed(t *testing.T, seed uint64, environment ...string) outcome {
	t.Helper()
	return spawn(t, "TestStories", environment, fmt.Sprint("-seed=", seed))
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
	for _, f := range slices.Concat(events, faults) {
		if !told[f.name] {
			t.Errorf("no story has the fault %q", f.name)
		}
	}
}
