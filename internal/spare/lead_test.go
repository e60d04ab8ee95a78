package spare

import (
	"testing"

	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/copies"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func TestCanLead(t *testing.T) {
	holes := func(last uint64) copies.Holding {
		return copies.Holding{Current: true, End: 9, Missing: copies.Ranges{{First: 1, Last: last}}}
	}
	whole, down := Voter{history: copies.Holding{Current: true, End: 9}}, VoterOf("", nil)
	for name, test := range map[string]struct {
		a, b, c Voter
		flaws   Flaws
		why     string
	}{
		"well":                       {},
		"down":                       {a: down, flaws: Broken, why: "does not answer"},
		"gets no entries":            {b: Voter{lagging: []string{"a"}}, flaws: Broken, why: "does not keep up with the leader's log"},
		"reaches no voter":           {a: Voter{Unreached: []string{"b", "c"}}, flaws: Isolated | CutOff, why: "cannot reach the member address of b or c"},
		"misses a voter":             {a: Voter{Unreached: []string{"c"}}, flaws: CutOff, why: "cannot reach the member address of c"},
		"misses a voter that's down": {a: Voter{Unreached: []string{"c"}}, c: down},
		"is missed by a voter":       {c: Voter{Unreached: []string{"a"}}},
		"unwell":                     {b: Voter{unwell: []string{"a"}}, flaws: Unwell, why: "is unwell"},
		"closed client port":         {b: Voter{unanswered: []string{"a"}}, flaws: Unanswered, why: "does not answer at its client address"},
		"low disk":                   {a: Voter{lowDisk: true, Narrow: true}, flaws: LowDisk | NarrowLink, why: "is low on disk space"},
		"catching up":                {a: Voter{Problem: catchingUp}, flaws: CatchingUp, why: catchingUp},
		"bad snapshot":               {a: Voter{badSnapshot: true}, flaws: BadSnapshot, why: "cannot read its latest snapshot"},
		"lacks history":              {a: Voter{history: holes(3)}, b: whole, flaws: LacksHistory, why: "lacks a part of the history"},
		"lacks what all lack":        {a: Voter{history: holes(3)}, b: Voter{history: holes(3)}, c: Voter{history: holes(5)}},
		"doubtful":                   {a: Voter{Doubtful: true}, flaws: Doubtful, why: "has recently been slow"},
	} {
		test.a.Name, test.b.Name, test.c.Name = "a", "b", "c"
		got := Voters{test.a, test.b, test.c}.CanLead("a")
		if got.Flaws != test.flaws || got.Why(got.Flaws) != test.why {
			t.Errorf("%s: the flaws are %b, %q, want %b, %q", name, got.Flaws, got.Why(got.Flaws), test.flaws, test.why)
		}
	}
}

func TestAVoterThatRefusesASnapshotIsNotSaidToCatchUp(t *testing.T) {
	s := &ballastv1.StatusResponse{Phase: ballastv1.Phase_PHASE_CATCHING_UP_FROM_LOG}
	conditions.Report(s, []conditions.Condition{conditions.SnapshotRefused.New("it has too little memory")})
	if got := VoterOf("a", s).Problem; got != "refuses the leader's snapshot" {
		t.Errorf("the voter %s", got)
	}
}
