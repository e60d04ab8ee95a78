package health

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/stopwatch"
	"github.com/ballastdb/ballast/internal/unwell"
)

// pattern returns the conditions of a round under a leader.
type pattern func(round int, leader raft.ServerID) conditions

var (
	stalledDisk = condition{disk: time.Second}
	unreadable  = condition{cannotRead: true}
)

// stutter returns a condition for 1.5 s in every 5 s.
func stutter(round int, c condition) condition {
	if round%20 < 6 {
		return c
	}
	return condition{}
}

// successor returns the voter to which a leader would give way, and why.
func (j *judge) successor() (raft.ServerID, unwell.Cause) {
	v := j.verdict()
	for id := range j.others {
		if cause := v.GivesWay(j.self, j.reign.term); cause != "" && !v.Doubts(id) {
			return id, cause
		}
	}
	return "", ""
}

// rule plays some minutes, and replaces each leader that is deposed or gives way. It returns the
// causes.
func (c *court) rule(minutes int, p pattern) (causes []unwell.Cause) {
	for round := range minutes * stallWindow {
		now := p(round, c.leader)
		c.play(1, now)
		leader, follower := c.judges[c.leader[0]-'a'], c.judges[(c.leader[0]-'a'+1)%3]
		next, cause := leader.successor()
		if v := follower.verdict(); !now[follower.self].silent && v.Deposes(c.leader, c.term) {
			next, cause = follower.self, v.Unwell[c.leader]
		}
		if next != "" {
			c.reign, causes = reign{next, c.term + 1}, append(causes, cause)
		}
	}
	return causes
}

func TestFaultsThatComeAndGoOrMeetAnother(t *testing.T) {
	down := condition{silent: true}
	steady := func(now conditions) pattern { return func(int, raft.ServerID) conditions { return now } }
	for name, test := range map[string]struct {
		pattern pattern
		want    unwell.Cause // of the only change in more than the time of probation
	}{
		"a disk stutters": {func(r int, _ raft.ServerID) conditions { return conditions{"a": stutter(r, stalledDisk)} }, unwell.Disk},
		"work waits for a disk that stutters": {func(r int, _ raft.ServerID) conditions {
			return conditions{"a": {disk: stutter(r+1, stalledDisk).disk, work: stutter(r, stalledDisk).disk}}
		}, unwell.Disk},
		"a process stutters": {func(r int, _ raft.ServerID) conditions {
			return conditions{"a": stutter(r, condition{work: time.Second})}
		}, unwell.Work},
		"a follower stutters": {pattern: func(r int, _ raft.ServerID) conditions { return conditions{"b": stutter(r, stalledDisk)} }},
		"all stutter in turn": {pattern: func(r int, _ raft.ServerID) conditions {
			return conditions{"a": stutter(r, stalledDisk), "b": stutter(r+7, stalledDisk), "c": stutter(r+14, stalledDisk)}
		}},
		"bursts of load, reported late": {pattern: func(r int, leader raft.ServerID) conditions {
			now := stutter(r, condition{work: time.Second})
			now.busy = r%20 == 6
			return conditions{leader: now}
		}},
		"every leader stutters": {func(r int, leader raft.ServerID) conditions {
			return conditions{leader: stutter(r, stalledDisk)}
		}, unwell.Disk},
		"cannot read":            {steady(conditions{"a": unreadable}), unwell.Reads},
		"cannot read under load": {steady(conditions{"a": {cannotRead: true, busy: true}}), unwell.Reads},
		"no member can read":     {pattern: steady(conditions{"a": unreadable, "b": unreadable, "c": unreadable})},
		"no leader can read":     {func(_ int, leader raft.ServerID) conditions { return conditions{leader: unreadable} }, unwell.Reads},

		"one is down":                     {pattern: steady(conditions{"c": down})},
		"one is down, the leader silent":  {steady(conditions{"a": down, "c": down}), unwell.Unreachable},
		"one is down, the leader starved": {steady(conditions{"a": {work: time.Second}, "c": down}), unwell.Work},
		"one is down, one cannot read":    {steady(conditions{"a": unreadable, "c": down}), unwell.Reads},
		"one is down, one stutters": {func(r int, _ raft.ServerID) conditions {
			return conditions{"a": stutter(r, stalledDisk), "c": down}
		}, unwell.Disk},
		"one is down, no leader can read": {func(_ int, leader raft.ServerID) conditions {
			return conditions{leader: unreadable, "c": down}
		}, unwell.Reads},
		"one is down, the link is slow":         {pattern: steady(conditions{"a": {roundTrip: 500 * ms}, "c": down})},
		"one is down, the leader cannot vote":   {pattern: steady(conditions{"a": stalledDisk, "c": down})},
		"one is down, the leader is overloaded": {pattern: steady(conditions{"a": {work: time.Second, busy: true}, "c": down})},
	} {
		causes := newCourt(nil).rule(12, test.pattern)
		if test.want == "" && len(causes) > 0 || test.want != "" && (len(causes) != 1 || causes[0] != test.want) {
			t.Errorf("%s: leaders were replaced for %q, want %q", name, causes, test.want)
		}
	}
}

func TestSlownessThatFollowsTheLeadCostsOneHandOver(t *testing.T) {
	c, down := newCourt(nil), condition{silent: true}
	loaded := func(_ int, leader raft.ServerID) conditions {
		return conditions{leader: {work: time.Second}, "c": down}
	}
	if causes := c.rule(5, loaded); len(causes) != 1 {
		t.Fatalf("leaders were replaced for %q", causes)
	}
	hangs := func(int, raft.ServerID) conditions { return conditions{"b": {work: time.Minute}, "c": down} }
	c.rule(1, hangs)
	if c.leader != "a" {
		t.Error("load excuses a leader that hangs")
	}
}

func TestAStutterIsForgottenAndExcusesNoLaterOne(t *testing.T) {
	c := newCourt(nil)
	c.rule(2, func(r int, _ raft.ServerID) conditions { return conditions{"a": stutter(r, stalledDisk)} })
	if v := c.play(patience, nil); c.leader != "b" || !v.Bars("a") || !v.Doubts("a") {
		t.Fatalf("between two stalls, %s leads: %+v", c.leader, v)
	}
	if v := c.play(stallWindow, nil); v.Bars("a") || v.Doubts("a") {
		t.Fatalf("a minute after the last stall: %+v", v)
	}
	if causes := c.rule(1, func(int, raft.ServerID) conditions { return conditions{"b": unreadable} }); len(causes) != 1 {
		t.Errorf("the successor's own fault: %q", causes)
	}
}

func TestAMemberThatStutteredMayReplaceAWorseLeader(t *testing.T) {
	c := newCourt(nil)
	c.rule(1, func(r int, _ raft.ServerID) conditions { return conditions{"b": stutter(r, stalledDisk)} })
	if v := c.play(patience+2, conditions{"a": stalledDisk}); !v.Deposes("a", 1) || v.Bars("b") {
		t.Errorf("the verdict is %+v", v)
	}
}

func TestALongQueueOfReadsIsNoFault(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var reads stopwatch.Meter
		var queue []*stopwatch.Call
		for range 1000 {
			queue = append(queue, reads.Start())
		}
		for _, read := range queue[1:] {
			time.Sleep(10 * ms)
			read.Stop(false)
			if cannotRead(reads.Read()) {
				t.Fatal("a disk that answers 100 reads a second counts as faulty")
			}
		}
		time.Sleep(stopwatch.Slow)
		reads.Start().Stop(false) // from the page cache
		if !cannotRead(reads.Read()) {
			t.Error("a read that hangs is not noticed")
		}
		queue[0].Stop(true)
		if !cannotRead(reads.Read()) {
			t.Error("a read that fails is not noticed")
		}
	})
}

func TestAStutterThatStaysWithTheFormerLeaderExcusesNoSuccessor(t *testing.T) {
	causes := newCourt(nil).rule(3, func(r int, leader raft.ServerID) conditions {
		now := conditions{"a": stutter(min(r%40, 19), stalledDisk)}
		if leader == "b" {
			now["b"] = unreadable
		}
		return now
	})
	if len(causes) != 2 {
		t.Errorf("leaders were replaced for %q", causes)
	}
}
