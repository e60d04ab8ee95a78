package health

import (
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/unwell"
)

// lossy delays two answers in every five, and all of a leader's work.
func lossy(round int, leads bool) (c condition) {
	if round%5 < 2 {
		c.roundTrip = 200 * ms
	}
	if leads {
		c.work = 400 * ms
	}
	return c
}

func TestWhichLeaderIsDeposedBesideADistantVoter(t *testing.T) {
	far := condition{roundTrip: 300 * ms}
	beside := func(a condition) pattern {
		return func(int, raft.ServerID) conditions { return conditions{"a": a, "c": far} }
	}
	jitter := func(round int) time.Duration { return time.Duration(min(round%8, 1)) * 200 * ms }
	for name, test := range map[string]struct {
		pattern pattern
		want    []unwell.Cause
	}{
		"slow disk":            {beside(condition{disk: 500 * ms, work: 900 * ms}), []unwell.Cause{unwell.Disk}},
		"slow disk under load": {beside(condition{disk: 500 * ms, busy: true}), []unwell.Cause{unwell.Disk}},
		"slow disk and long work under load": {
			beside(condition{disk: 800 * ms, work: 1600 * ms, busy: true}), []unwell.Cause{unwell.Disk},
		},
		"lossy link": {func(r int, leader raft.ServerID) conditions {
			return conditions{"a": lossy(r, leader == "a"), "c": far}
		}, []unwell.Cause{unwell.Answers}},
		"a disk that is faster than the distant voter": {pattern: beside(condition{disk: 250 * ms, work: 500 * ms})},
		"the leader needs the distant voter":           {pattern: beside(condition{work: 900 * ms})},
		"overload": {pattern: func(r int, _ raft.ServerID) conditions {
			return conditions{"a": {roundTrip: jitter(r), work: time.Second, busy: true}, "c": far}
		}},
		"all disks are slow": {pattern: func(int, raft.ServerID) conditions {
			return conditions{"a": {disk: 900 * ms}, "b": {disk: 500 * ms}, "c": {disk: 500 * ms, roundTrip: 300 * ms}}
		}},
		"the distant voter jitters": {pattern: func(r int, _ raft.ServerID) conditions {
			return conditions{"c": {roundTrip: 300*ms + jitter(r)}}
		}},
		"the distant leader jitters": {pattern: func(r int, _ raft.ServerID) conditions {
			return conditions{"a": {roundTrip: 300*ms + jitter(r), work: 700 * ms}}
		}},
		"the distant leader's writes jitter": {pattern: func(r int, _ raft.ServerID) conditions {
			roundTrip := 200*ms + jitter(r)/2
			return conditions{"a": {roundTrip: roundTrip, work: 3 * roundTrip}}
		}},
		"three sites jitter": {pattern: func(r int, _ raft.ServerID) conditions {
			site := func(share int) time.Duration { return 150*ms + jitter(r)*time.Duration(share)/4 }
			return conditions{"a": {roundTrip: site(2), work: 900 * ms}, "b": {roundTrip: site(1)}, "c": {roundTrip: site(1)}}
		}},
		"three sites, and some late answers": {pattern: func(r int, leader raft.ServerID) conditions {
			site := condition{roundTrip: 75 * ms}
			now := conditions{"a": site, "b": site, "c": site}
			site.work = 300 * ms
			if r%6 == 5 {
				site.roundTrip += 120 * ms
			}
			now[leader] = site
			return now
		}},
		"three sites, and rare stalls": {pattern: func(r int, _ raft.ServerID) conditions {
			site, a := condition{roundTrip: 150 * ms}, condition{roundTrip: 150 * ms, work: 600 * ms}
			if r%40 >= 36 {
				a.roundTrip += 300 * ms
			}
			return conditions{"a": a, "b": site, "c": site}
		}},
	} {
		usual := test.pattern(0, "a")
		if test.want != nil {
			usual = conditions{"c": far}
		}
		if causes := newCourt(usual).rule(12, test.pattern); !slices.Equal(causes, test.want) {
			t.Errorf("%s: leaders were replaced for %q, want %q", name, causes, test.want)
		}
	}
}

func TestASuccessorsWaitForADistantVoterExcusesNoFault(t *testing.T) {
	far := condition{roundTrip: 100 * ms}
	for _, sick := range []condition{{disk: 220 * ms}, {roundTrip: 200 * ms}} {
		c := newCourt(conditions{"c": far})
		if !c.play(patience+1, conditions{"a": sick, "c": far}).Deposes("a", 1) {
			t.Fatalf("%+v: the leader stays", sick)
		}
		c.reign = reign{"b", 2}
		if v := c.play(routeRounds, conditions{"a": sick, "b": {work: 300 * ms}, "c": far}); !v.Bars("a") || v.Bars("b") {
			t.Errorf("%+v: the verdict is %+v", sick, v)
		}
	}
}

// A lossy leader may lose its majority for a moment, and win the next election.
func TestAReelectedLeadersSlowWorkDoesNotBecomeUsual(t *testing.T) {
	far := condition{roundTrip: 300 * ms}
	c := newCourt(conditions{"c": far})
	c.play(patience, conditions{"c": far})
	c.term++
	for round := range 3 * patience {
		c.play(1, conditions{"a": lossy(round, true), "c": far})
	}
	if !c.judges[2].verdict().Deposes("a", 2) {
		t.Error("the leader stays")
	}
}

func TestARouteThatHasGrownSoonCountsAsNormal(t *testing.T) {
	for _, longer := range []time.Duration{70 * ms, 150 * ms} {
		c := newCourt(nil)
		now := func(_ int, leader raft.ServerID) conditions {
			if leader == "a" {
				return conditions{"a": {roundTrip: longer, work: 2 * longer}}
			}
			return conditions{"a": {roundTrip: longer}}
		}
		if causes := c.rule(1, now); len(causes) != 1 {
			t.Fatalf("%v longer: leaders were replaced for %q", longer, causes)
		}
		c.reign = reign{"a", c.term + 1}
		if causes := c.rule(5, now); len(causes) > 0 {
			t.Errorf("%v longer: a minute later, leaders were replaced for %q", longer, causes)
		}
	}
}

func TestAStarvedFollowersLateAnswersAreNoRoute(t *testing.T) {
	if !newCourt(nil).play(3*routeRounds, conditions{"b": {roundTrip: 200 * ms, work: 270 * ms}}).Bars("b") {
		t.Error("it may lead")
	}
}

// A process that runs in bursts answers each check in a burst. The next check then finds it
// stopped, so that no round trip is ever short.
func TestAMemberThatIsStarvedFromTheStartDoesNotPassForDistant(t *testing.T) {
	far, starved := condition{roundTrip: 300 * ms}, condition{roundTrip: 45 * ms, processorWait: 250 * ms}
	for name, test := range map[string]struct {
		suspect, other condition
		want           unwell.Cause
	}{
		"it runs for 30 of 300 ms":           {suspect: starved, want: unwell.Work},
		"it runs for 20 of 200 ms":           {suspect: condition{roundTrip: 150 * ms, processorWait: 160 * ms}, want: unwell.Work},
		"it is distant":                      {suspect: condition{roundTrip: 45 * ms, work: 250 * ms}},
		"it is under a quota of 100 ms":      {suspect: condition{roundTrip: 45 * ms, processorWait: 90 * ms}},
		"it is overloaded":                   {suspect: condition{roundTrip: 45 * ms, processorWait: 250 * ms, busy: true}},
		"another voter is starved too":       {suspect: starved, other: condition{processorWait: 90 * ms}},
		"a successor would wait as long":     {suspect: starved, other: far},
		"a successor would not wait as long": {suspect: condition{processorWait: 450 * ms}, other: far, want: unwell.Work},
	} {
		for _, id := range []raft.ServerID{"a", "b"} { // the leader, and a follower
			now := conditions{id: test.suspect, "c": test.other}
			if got := newCourt(now).play(patience, now).Unwell[id]; got != test.want {
				t.Errorf("%s: the verdict about %s is %q, want %q", name, id, got, test.want)
			}
		}
	}
}

func TestADistantFollowerOnALossyLinkIsDoubtful(t *testing.T) {
	for late, want := range map[time.Duration]bool{150 * ms: false, 600 * ms: true} {
		c := newCourt(conditions{"b": {roundTrip: 260 * ms}})
		for round := range 3 * latenessRounds {
			c.play(1, conditions{"b": {roundTrip: 260*ms + time.Duration(min(round%3, 1))*late}})
		}
		if got := c.judges[0].verdict().Doubts("b"); got != want {
			t.Errorf("two answers in three are %v late, and it is doubtful: %v", late, got)
		}
	}
}

func TestAStarvedLeadersWaitIsNotExplainedByDistance(t *testing.T) {
	starved := condition{roundTrip: 35 * ms, processorWait: 250 * ms}
	now := conditions{"a": starved, "b": starved, "c": {roundTrip: 35 * ms}}
	if v := newCourt(now).play(patience, now); len(v.Unwell) > 0 {
		t.Errorf("two of three voters are starved alike, and unwell are %v", v.Unwell)
	}
}
