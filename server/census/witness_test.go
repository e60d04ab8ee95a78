package census

import (
	"slices"
	"testing"
)

// witness is c, which has heard that a had applied index 90 in term 5.
func witness() *Census {
	return New(Report{ID: idC, Boots: 3, Token: 33, Term: 5, Last: 100}, "c:1",
		map[string]Progress{idA: {Boots: 1, Token: 11, Term: 5, Applied: 90}})
}

// opened is the report of a at its second opening, with a log that ends at last.
func opened(token, last uint64) Report {
	return Report{ID: idA, Boots: 2, Token: token, Term: 5, Last: last}
}

// Guard "keep-log". Without it, a majority on older disks overwrites the only log that has what
// they lost.
func TestALeaderThatLostEntriesIsRefused(t *testing.T) {
	b := Report{ID: idB} // of a release that does not describe its disk
	for name, steps := range map[string][]struct {
		offer Offer
		taken bool
	}{
		"a leader on its latest disk": {{Offer{Leader: opened(12, 90), Term: 6}, true}, {Offer{Leader: b, Term: 7, Snapshot: true}, true}},
		"a leader on an older disk, and then on the latest": {
			{Offer{Leader: opened(12, 89), Term: 6, Committed: 80}, false},
			{Offer{Leader: opened(12, 89), Term: 6, Index: 85, Match: Same, Committed: 80}, false},
			{Offer{Leader: opened(13, 100), Term: 6, Index: 100, Match: Same, Committed: 80}, true},
			{Offer{Leader: opened(13, 100), Term: 6, Snapshot: true}, true},
		},
		"a leader with another committed entry": {
			{Offer{Leader: b, Term: 6}, true},
			{Offer{Leader: b, Term: 6, Index: 95, Match: Differs, Committed: 95}, false},
			{Offer{Leader: b, Term: 6}, false},
			{Offer{Leader: b, Term: 7, Index: 94, Match: Same, Committed: 95}, true},
			{Offer{Leader: b, Term: 7, Index: 500, Snapshot: true, Committed: 95}, false},
		},
	} {
		c := witness()
		for i, step := range steps {
			if err := c.Admit(step.offer); (err == nil) != step.taken {
				t.Errorf("%s, offer %d: %v", name, i+1, err)
			}
			restarted := witness()
			restarted.Recall(c.Findings())
			c = restarted
		}
	}
}

func TestALateMessageFromBeforeARestartProvesNothing(t *testing.T) {
	c, view := witness(), View{Latest: voters(idA, idB, idC)}
	before := New(Report{ID: idA, Boots: 1, Token: 11}, "a:1", nil)
	c.Answer(New(opened(12, 95), "a:1", nil).Report(5, 95, 95), view)
	c.Answer(before.Report(5, 92, 95), view)
	if err := c.Admit(Offer{Leader: before.Opening(), Term: 5}); err != nil || len(c.Findings().Losers()) > 0 {
		t.Errorf("%v, with proof against %v", err, c.Findings().Losers())
	}
}

func TestCatchingUpDoesNotHideARollback(t *testing.T) {
	c, view := witness(), View{Latest: voters(idA, idB, idC)}
	caughtUp := New(opened(12, 50), "a:1", nil).Report(6, 200, 200)
	for range 2 {
		if remembered := c.Answer(caughtUp, view).Remembered; remembered == nil || remembered.Applied != 90 {
			t.Fatalf("c remembers %+v", remembered)
		}
	}
	c.Answer(Report{ID: idA, QuestionOnly: true}, view) // a command on that host
	if got := c.Findings().Losers(); !slices.Equal(got, []string{idA}) {
		t.Fatalf("c has proof against %v", got)
	}
	c.Answer(opened(13, 90), view)
	if got := c.Findings().Losers(); len(got) > 0 {
		t.Errorf("with the latest disk back, c has proof against %v", got)
	}
	c = witness()
	c.Answer(caughtUp, view)
	c.Review(voters("a/2", idB, idC), false)
	if got := c.Findings().Losers(); len(got) > 0 {
		t.Errorf("after the replacement, c has proof against %v", got)
	}
}

// Guard "superseded". Without it, an old majority takes money beside the restored cluster.
func TestOnlyALaterHistoryAtAKnownAddressSupersedes(t *testing.T) {
	at := func(address string, epoch uint64, members Members) Answer {
		return Answer{ID: "a/2", Address: address, Epoch: epoch, Members: members}
	}
	for name, row := range map[string]struct {
		answer Answer
		want   bool
	}{
		"a restored member":                  {at("a:1", 8, voters("a/2")), true},
		"a trial restore on another machine": {at("x:1", 8, voters("a/2")), false},
		"an empty directory of that epoch":   {at("a:1", 8, nil), false},
		"its own epoch":                      {at("a:1", 7, voters("a/2")), false},
		"an earlier epoch":                   {at("a:1", 6, voters("a/2")), false},
	} {
		c := New(Report{ID: idC, Epoch: 7}, "c:1", nil)
		c.Supersede([]string{"a:1", "b:1"}, []Answer{row.answer})
		c.Supersede([]string{"a:1", "b:1"}, nil) // silence changes nothing
		if got := c.Findings(); got.Superseded() != row.want {
			t.Errorf("%s: %+v", name, got)
		}
	}
}
