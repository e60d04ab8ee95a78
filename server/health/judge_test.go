package health

import (
	"cmp"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/unwell"
	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
)

const ms = time.Millisecond

// condition is how a member looks to the others.
type condition struct {
	work, disk, roundTrip time.Duration
	processorWait         time.Duration
	busy, silent, older   bool
	cannotRead, hinders   bool
	unreached             []string
}

type conditions map[raft.ServerID]condition

// court has the judges of three voters, which hear each other's complaints.
type court struct {
	judges []*judge
	reign
}

// newCourt returns a court in which a leads, after some rounds under these conditions.
func newCourt(usual conditions) *court {
	c := &court{reign: reign{"a", 1}}
	for _, id := range []raft.ServerID{"a", "b", "c"} {
		c.judges = append(c.judges, &judge{self: id, period: shortestPeriod})
	}
	c.play(patience, usual)
	return c
}

// play returns the verdict of c after some rounds.
func (c *court) play(rounds int, now conditions) *Verdict {
	for range rounds {
		for _, j := range c.judges {
			o := observation{reign: c.reign, votes: true, standing: Standing{Hinders: now[j.self].hinders}, others: map[raft.ServerID]sample{}}
			for _, other := range c.judges {
				is := now[other.self]
				report := other.opinion()
				report.Work, report.Disk = int64(max(is.work, is.processorWait)), int64(is.disk)
				report.ProcessorWait = int64(is.processorWait)
				report.Busy, report.CannotRead, report.Unreached = is.busy, is.cannotRead, is.unreached
				switch {
				case other == j:
					o.own.report = report
				case is.silent, is.older:
					o.others[other.self] = sample{failed: is.silent}
				default:
					o.others[other.self] = sample{report: report, roundTrip: ms + is.roundTrip + now[j.self].roundTrip}
				}
			}
			j.observe(o)
		}
	}
	return c.judges[2].verdict()
}

func TestWhichMembersAreSilent(t *testing.T) {
	far := conditions{"a": {roundTrip: 300 * ms}}
	for name, test := range map[string]struct {
		usual, now conditions
		want       int
	}{
		"unreachable": {now: conditions{"a": {silent: true}}, want: 1},
		"overdue":     {now: far, want: 1},
		"distant":     {usual: far, now: far},
		"slow":        {now: conditions{"a": {work: time.Minute}, "b": {disk: time.Minute}}},
		"older":       {now: conditions{"a": {older: true}}},
		"back":        {usual: conditions{"a": {silent: true}}},
	} {
		if got := newCourt(test.usual).play(1, test.now).Silent; got != test.want {
			t.Errorf("%s: %d members are silent, want %d", name, got, test.want)
		}
	}
}

func TestWhichLeaderIsDeposed(t *testing.T) {
	slowDisk := condition{disk: 3000 * ms}
	far := conditions{"a": {roundTrip: 150 * ms, work: 300 * ms}}
	for name, test := range map[string]struct {
		usual, now conditions
		want       unwell.Cause
	}{
		"slow disk":                    {now: conditions{"a": slowDisk}, want: unwell.Disk},
		"slow disk under load":         {now: conditions{"a": {disk: 300 * ms, busy: true}}, want: unwell.Disk},
		"silent":                       {now: conditions{"a": {silent: true}}, want: unwell.Unreachable},
		"starved":                      {now: conditions{"a": {work: 280 * ms}}, want: unwell.Work},
		"spins":                        {now: conditions{"a": {work: time.Minute, busy: true}}, want: unwell.Work},
		"bad link":                     {now: conditions{"a": {roundTrip: 200 * ms}}, want: unwell.Answers},
		"a little slower":              {now: conditions{"a": {disk: 80 * ms}}},
		"overloaded":                   {now: conditions{"a": {work: 2000 * ms, roundTrip: 500 * ms, busy: true}}},
		"all slow":                     {now: conditions{"a": {disk: 3000 * ms, work: 9000 * ms}, "b": slowDisk, "c": slowDisk}},
		"a follower is slow too":       {now: conditions{"a": slowDisk, "b": slowDisk}},
		"a follower is down":           {now: conditions{"a": slowDisk, "b": {silent: true}}},
		"a follower's bad link":        {now: conditions{"c": {roundTrip: 500 * ms}}},
		"a follower takes no entries":  {now: conditions{"a": {work: time.Second}, "b": {hinders: true}, "c": {hinders: true}}},
		"the followers are cut apart":  {now: conditions{"a": slowDisk, "b": {unreached: []string{"c"}}}},
		"a follower misses the leader": {now: conditions{"a": slowDisk, "b": {unreached: []string{"a"}}}, want: unwell.Disk},
		"older release":                {now: conditions{"a": {older: true}}},
		"far away":                     {usual: far, now: far},
	} {
		c := newCourt(test.usual)
		if c.play(patience-1, test.now).Bars("a") {
			t.Errorf("%s: deposed without patience", name)
		}
		if v := c.play(100, test.now); v.Unwell["a"] != test.want || v.Deposes("a", 1) != (test.want != "") || v.Deposes("a", 2) {
			t.Errorf("%s: the verdict is %+v, want %q", name, v, test.want)
		}
	}
}

// A lossy link can answer again before the others have elected a successor.
func TestADeposedLeaderIsNotElectedAgainAtOnce(t *testing.T) {
	c := newCourt(nil)
	if !c.play(patience+1, conditions{"a": {silent: true}}).Deposes("a", 1) {
		t.Fatal("the leader stays")
	}
	c.reign = reign{}
	if v := c.play(patience, nil); len(v.Unwell) > 0 || !v.Bars("a") || v.Bars("b") {
		t.Errorf("once it answers again: %+v", v)
	}
	if c.play(banTime, nil).Bars("a") {
		t.Error("the bar does not end")
	}
}

// The others have refused its last appends, so a deposed leader votes for neither of them.
func TestADeposedLeaderMayBeElectedIfTheMajorityNeedsIt(t *testing.T) {
	c := newCourt(nil)
	if !c.play(patience+1, conditions{"a": {silent: true}}).Deposes("a", 1) {
		t.Fatal("the leader stays")
	}
	c.reign = reign{}
	if c.play(2, conditions{"b": {silent: true}}).Bars("a") {
		t.Error("the only other voter refuses it")
	}
	if c.judges[0].verdict().Bars("a") {
		t.Error("it does not stand")
	}
}

func TestRareStallsDoNotAddUp(t *testing.T) {
	c := newCourt(nil)
	for range 100 {
		if c.play(patience-2, conditions{"a": {disk: time.Second}}).Bars("a") {
			t.Fatal("deposed")
		}
		c.play(stallWindow/3, nil)
	}
}

func TestSlownessThatFollowsTheLeadCostsOneChange(t *testing.T) {
	c, loaded := newCourt(nil), condition{work: time.Second}
	if !c.play(patience+1, conditions{"a": loaded}).Deposes("a", 1) {
		t.Fatal("the first leader stays")
	}
	c.reign = reign{"b", 2}
	if v := c.play(probationLimit-1, conditions{"b": loaded}); v.Bars("b") || v.Bars("a") {
		t.Fatalf("under the same load: %+v", v)
	}
	c.play(settling, nil)
	if !c.play(patience+1, conditions{"b": loaded}).Deposes("b", 2) {
		t.Error("a fault after a good time is excused")
	}
}

func TestAnUnwellMemberMayLeadIfNoOtherDoes(t *testing.T) {
	c, sick := newCourt(nil), conditions{"a": {disk: time.Second}}
	c.play(patience+1, sick)
	c.reign = reign{}
	if !c.play(leaderless-1, sick).Bars("a") || c.play(1, sick).Bars("a") {
		t.Fatal("the bar does not end with the time for an election")
	}
	c.reign = reign{"a", 2}
	if c.play(amnesty-1, sick).Deposes("a", 2) || !c.play(1, sick).Deposes("a", 2) {
		t.Error("the others do not try again at the end of the amnesty")
	}
}

func TestASuccessorThatWasSlowBeforeIsNotExcused(t *testing.T) {
	c, badLink := newCourt(nil), condition{roundTrip: 200 * ms}
	if !c.play(2*patience, conditions{"a": {work: 4 * time.Second}, "b": badLink}).Deposes("a", 1) {
		t.Fatal("the first leader stays")
	}
	c.reign = reign{"b", 2}
	if !c.play(3*patience, conditions{"b": badLink}).Deposes("b", 2) {
		t.Error("its own fault is taken for load")
	}
}

func TestAGoodLeaderEndsTheAmnesty(t *testing.T) {
	c := newCourt(nil)
	c.reign = reign{}
	c.play(2*leaderless, conditions{"a": {silent: true}})
	c.reign = reign{"b", 2}
	c.play(settling, nil)
	if !c.play(patience+1, conditions{"b": {disk: time.Second}}).Deposes("b", 2) {
		t.Error("the next fault is excused")
	}
}

func TestBeingCutOffEndsWithTheLeader(t *testing.T) {
	v := newCourt(nil).play(patience, conditions{"a": {silent: true}})
	if !v.Under("a").CutOff || v.Under("b").CutOff || v.Under("").CutOff {
		t.Errorf("the verdict is %+v", v)
	}
}

// If each refused the leader after its own amnesty, two members could take turns for ever.
func TestNoMemberRefusesALeaderAlone(t *testing.T) {
	c, sick := newCourt(nil), conditions{"a": {disk: time.Second}}
	c.judges[1].amnestyEnds = amnesty
	if v := c.play(2*patience, sick); v.Deposes("a", 1) || v.Unwell["a"] != unwell.Disk {
		t.Errorf("during the amnesty of the other follower: %+v", v)
	}
	if !c.play(amnesty, sick).Deposes("a", 1) {
		t.Error("the leader stays after the amnesty")
	}
}

func TestAnyFaultThatFollowsTheLeadCostsOneChangeAMinute(t *testing.T) {
	for _, fault := range []condition{{disk: 300 * ms}, {silent: true}, {work: 6 * time.Second, busy: true}} {
		c := newCourt(nil)
		for range 10 * amnesty {
			if c.play(1, conditions{c.leader: fault}).Deposes(c.leader, c.term) {
				c.reign = reign{c.judges[c.term%2].self, c.term + 1}
			}
		}
		if c.term < 10 || c.term > 14 {
			t.Errorf("%+v: %d terms in ten minutes", fault, c.term)
		}
	}
}

func TestAMemberThatComesBackIsJudgedWithPatience(t *testing.T) {
	c, cold := newCourt(nil), conditions{"b": {work: 200 * ms}}
	c.play(2*patience, conditions{"b": {silent: true}})
	if v := c.play(patience-1, cold); v.Bars("b") {
		t.Errorf("after its first answers: %+v", v)
	}
	if !c.play(1, cold).Bars("b") {
		t.Error("it may lead although it stays slow")
	}
}

func TestAnUnwellFollowerIsBarredOnlyIfAnotherVoterCanBeElected(t *testing.T) {
	c, sick := newCourt(nil), condition{disk: time.Second}
	if !c.play(2*patience, conditions{"b": sick}).Bars("b") {
		t.Fatal("it may be elected")
	}
	if v := c.play(1, conditions{"b": sick, "c": {unreached: []string{"a"}}}); v.Bars("b") || v.Unwell["b"] == "" {
		t.Errorf("while it alone reaches both others: %+v", v)
	}
}

func TestADeposedLeaderStaysDoubtful(t *testing.T) {
	c := newCourt(nil)
	c.play(patience+1, conditions{"a": {disk: 200 * ms}})
	c.reign = reign{"b", 2}
	if !c.play(doubtTime-5, nil).Doubts("a") || c.play(10, nil).Doubts("a") {
		t.Error("the doubt does not last for a minute")
	}
}

func TestASlowLeaderThatStaysIsExplained(t *testing.T) {
	slowDisk, down := condition{disk: time.Second}, condition{silent: true}
	for want, now := range map[string]conditions{
		"":             {"a": {work: 50 * ms, busy: true}},
		excuseBusy:     {"a": {work: time.Second, busy: true}},
		excuseHindered: {"a": {work: time.Second}, "b": {hinders: true}, "c": {hinders: true}},
		excuseSlowVote: {"a": slowDisk, "b": down},
	} {
		c := newCourt(nil)
		c.play(2*patience, now)
		why := func() string { return cmp.Or(c.judges[0].verdict().excuse, c.judges[2].verdict().excuse) }
		if why() != want {
			t.Errorf("the excuse is %q, want %q", why(), want)
		}
		if c.play(2*patience, nil); why() != "" {
			t.Errorf("%q outlasts its cause", why())
		}
	}
}

// The followers see only that it gives no answer.
func TestALeaderWithASlowDiskGivesWayToAMajorityThatCannotDeposeIt(t *testing.T) {
	c := newCourt(nil)
	c.play(2*patience, conditions{"a": {disk: time.Second, silent: true}, "b": {unreached: []string{"c"}}})
	if cause := c.judges[0].verdict().GivesWay("a", 1); cause != unwell.Disk {
		t.Errorf("it gives way for %q", cause)
	}
}

// A member of 0.12.0 knows nothing of the member addresses, and complains where this one offers.
func TestAnOlderFollowersComplaintDeposesNobodyAlone(t *testing.T) {
	c := newCourt(nil)
	c.play(2*patience, conditions{"a": {work: time.Second}, "c": {unreached: []string{"b"}}})
	older := &raftv1.CheckFitnessResponse{Id: "b", Leader: "a", Term: 1, Complaints: map[string]string{"a": "work"}}
	c.judges[0].others["b"].report, c.judges[2].others["b"].report = older, older
	if c.judges[2].verdict().Deposes("a", 1) || c.judges[0].verdict().GivesWay("a", 1) != unwell.Work {
		t.Error("the leader is deposed, or does not give way")
	}
}
