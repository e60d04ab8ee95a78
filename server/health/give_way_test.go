package health

import (
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

func TestLeaderWithoutHistoryGivesWayToAWholeVoter(t *testing.T) {
	for name, test := range map[string]struct {
		holders []raft.ServerID
		now     conditions
		want    raft.ServerID
	}{
		"it is whole":        {},
		"two are whole":      {holders: []raft.ServerID{"b", "c"}, want: "b"},
		"one of them silent": {holders: []raft.ServerID{"b", "c"}, now: conditions{"b": {silent: true}}, want: "c"},
		"a slow disk":        {holders: []raft.ServerID{"b"}, now: conditions{"b": {disk: 3 * time.Second}}},
		"only a non-voter":   {holders: []raft.ServerID{"d"}},
	} {
		c := newCourt(test.now)
		leader, follower := c.judges[0], c.judges[2]
		leader.standing.Holders, follower.standing.Holders = test.holders, test.holders
		if got := leader.wholeSuccessor(); got != test.want || follower.wholeSuccessor() != "" {
			t.Errorf("%s: the successor is %q, want %q", name, got, test.want)
		}
	}
}
