package sim

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/ballastdb/ballast/fsm"
)

// leastFaults is the least number of faults in a story.
const leastFaults = 10

// story is all that a seed decides.
type story struct {
	seed     uint64
	shape    shape
	chapters []chapter
	// mixed is how many chapters come before those that a light story may leave out.
	mixed int
}

// shape is how the cluster begins.
type shape struct {
	Members int
	// Peers means that members form the cluster and join it by themselves.
	Peers    bool
	LogStore string
	// Distance is the time that a packet takes from one member to another.
	Distance time.Duration
	// Remote is how much longer a packet takes between the third member and the others.
	Remote time.Duration
	// Small means the least log, the fewest ids and the slowest transfers that can be set.
	Small bool
	// Cards means that a worker charges a card. Otherwise the load leases and settles top-ups.
	Cards bool
	// FirstVersion is the first cluster version. 0: the newest.
	FirstVersion uint32
	// OneState means that no member has memory for two states.
	OneState bool
	// Preferred counts the members from 1 to the preferred leader. 0: there is none.
	Preferred int
	// Light means that the callers make a quarter of their usual calls.
	Light bool
}

// chapter begins and ends with a whole cluster. It is either steps under load, or a disaster.
type chapter struct {
	steps []step
	// fates has one for each member, and outages says for how long it has no power.
	fates   []fate
	outages []time.Duration
	seed    uint64
}

// step is a fault that begins some time after the one before has begun.
type step struct {
	fault
	after, lasts time.Duration
	// target counts the members from the one that leads at that moment.
	target int
	seed   uint64
}

func (c chapter) has(f fault) bool {
	return slices.ContainsFunc(c.steps, func(s step) bool { return s.name == f.name })
}

// newStory draws a story.
func newStory(seed uint64) story {
	r := rand.New(rand.NewPCG(seed, 2))
	s := story{seed: seed, shape: shape{
		Members: pick(r, 1, 3, 3, 3, 3, 3, 3, 3, 4, 5), Peers: r.IntN(2) == 0, LogStore: pick(r, "wal", "wal", "wal", "boltdb"),
		Distance: pick(r, 0, 0, 0, between(r, time.Millisecond, 40*time.Millisecond).Round(time.Millisecond)),
		Small:    r.IntN(3) > 0, Cards: r.IntN(2) == 0, FirstVersion: pick[uint32](r, 0, 0, 0, 0, 0, fsm.SupportedVersion-1),
	}}
	if r := rand.New(rand.NewPCG(seed, 40)); s.shape.Members >= 3 && r.IntN(4) == 0 {
		s.shape.Remote = between(r, 10*time.Millisecond, 150*time.Millisecond-s.shape.Distance).Round(time.Millisecond)
	}
	// Where an operator would replace one disk, automation replaces all. That matters only in a
	// small shape, whose history outgrows the log.
	automated := s.shape.Small && rand.New(rand.NewPCG(seed, 6)).IntN(2) == 0
	members := s.shape.Members
	for count := 0; count < leastFaults; {
		events := []*fault{nil, nil}
		if members <= s.shape.Members {
			events = append(events, &addMember, &replaceMember)
		}
		if members >= 3 {
			events = append(events, &removeMember, &wipeVolume, &rollBack)
		}
		event := pick(r, events...)
		if (event == &wipeVolume || event == &replaceMember) && members >= 3 && automated {
			event = &replaceDisks
		}
		if count == 0 && s.shape.FirstVersion != 0 {
			event = &raiseVersion
		}
		c := drawChapter(r, event, members)
		s.chapters = append(s.chapters, c)
		count += len(c.steps)
		switch event {
		case &addMember:
			members++
		case &removeMember:
			members--
		}
		if r.IntN(4) == 0 {
			c = drawDisaster(r, members)
			s.chapters = append(s.chapters, c)
			count += (members+1)/2 + 2 // those that it hits at least, the recovery, and a kill
		}
	}
	s.drawLeadership(members)
	s.mixed = len(s.chapters)
	if r := rand.New(rand.NewPCG(seed, 7)); r.IntN(2) == 0 {
		s.chapters = append(s.chapters, drawIntermittent(r, members))
	}
	s.chapters = append(s.chapters, drawTogether(seed)...)
	if members >= 3 {
		s.chapters = append(s.chapters, drawRot(seed, members)...)
		s.chapters = append(s.chapters, drawSpares(seed), drawEndless(r, members))
		s.drawReloads(members)
	}
	return s
}

// lightened returns the story with less load. The chapters with a theme take the most processor
// time, so each stays in only one of eight stories, and a lasting fault is as short as it can be.
func (s story) lightened() story {
	r := rand.New(rand.NewPCG(s.seed, 41))
	s.shape.Light = true
	themes := slices.DeleteFunc(slices.Clone(s.chapters[s.mixed:]), func(chapter) bool { return r.IntN(8) > 0 })
	s.chapters = slices.Concat(s.chapters[:s.mixed], themes)
	if last := &s.chapters[s.mixed-1]; last.has(oneLastingFault) {
		last.steps = slices.Clone(last.steps)
		last.steps[0].lasts = shortestLasting
	}
	return s
}

func drawChapter(r *rand.Rand, event *fault, members int) chapter {
	choices := weighted(faults)
	if event != nil || members < 3 {
		choices = slices.DeleteFunc(choices, func(f fault) bool { return f.name == wrongClock })
	}
	c := chapter{seed: r.Uint64(), steps: make([]step, 4+r.IntN(4))}
	for i := range c.steps {
		c.steps[i] = drawStep(r, choices, members)
	}
	if event != nil {
		c.steps[r.IntN(len(c.steps))].fault = *event
	}
	return c
}

// weighted repeats each fault by its weight.
func weighted(faults []fault) (choices []fault) {
	for _, f := range faults {
		choices = append(choices, slices.Repeat([]fault{f}, f.weight)...)
	}
	return choices
}

func drawStep(r *rand.Rand, choices []fault, members int) step {
	return step{
		fault: pick(r, choices...), target: pick(r, 0, r.IntN(members)), seed: r.Uint64(),
		after: between(r, 0, pick(r, time.Second, 5*time.Second, 5*time.Second)),
		lasts: between(r, 200*time.Millisecond, pick(r, 2*time.Second, 5*time.Second, 5*time.Second, 15*time.Second)),
	}
}

// drawDisaster lets members with the same fate come back at about the same time.
func drawDisaster(r *rand.Rand, members int) chapter {
	c := chapter{seed: r.Uint64(), fates: drawFates(r, members)}
	shared := map[fate]time.Duration{}
	for _, f := range c.fates {
		if shared[f] == 0 {
			shared[f] = between(r, time.Second, 15*time.Second)
		}
		c.outages = append(c.outages, shared[f]+between(r, 0, pick(r, 100*time.Millisecond, 3*time.Second)))
	}
	return c
}

// drawFates draws until no majority is intact, and the operator has something to go on from.
func drawFates(r *rand.Rand, members int) []fate {
	for {
		// One cause tends to hit several members in the same way.
		common := pick(r, wiped, older, away)
		fates := make([]fate, members)
		count := map[fate]int{}
		for i := range fates {
			fates[i] = pick(r, spared, rebooted, rebooted, wiped, older, away, common, common, common)
			count[fates[i]]++
		}
		intact := count[spared] + count[rebooted]
		// Without a witness, a rollback stays hidden.
		restorable := count[wiped] > 0 && count[older] == 0
		if intact <= members/2 && (intact > 0 || restorable) {
			return fates
		}
	}
}

// String tells the story.
func (s story) String() string {
	var text strings.Builder
	fmt.Fprintf(&text, "seed %d: %+v\n", s.seed, s.shape)
	for i, c := range s.chapters {
		fmt.Fprintf(&text, "chapter %d\n", i+1)
		for member, f := range c.fates {
			fmt.Fprintf(&text, "  a disaster: member %d is %s", member+1, f)
			if f.returns() {
				fmt.Fprintf(&text, ", and starts after %.1f s", c.outages[member].Seconds())
			}
			text.WriteString("\n")
		}
		var at time.Duration
		for _, step := range c.steps {
			at += step.after
			target := "the leader"
			if step.target > 0 {
				target = fmt.Sprint("follower ", step.target)
			}
			fmt.Fprintf(&text, "  at %4.1f s, for %4.1f s: %s (%s)\n", at.Seconds(), step.lasts.Seconds(), step.name, target)
		}
	}
	return text.String()
}
