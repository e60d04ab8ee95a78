package transport

import (
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

// TestAppendsToThoseWhoOnlyFollowAreGathered: raft is delayed after an append to a non-voter that
// has everything. A voter, or a member that lags, gets the next append at once. The delay ends when
// calls are stopped.
func TestAppendsToThoseWhoOnlyFollowAreGathered(t *testing.T) {
	b := startMember(t, "b", nil)
	b.answerAll(t, success)
	voters := []raft.ServerID{b.id}
	a := startMember(t, "a", func(c *Config) {
		c.Gather, c.Voters = time.Hour, func() []raft.ServerID { return voters }
	})
	open := func() raft.AppendPipeline {
		pipeline, err := a.AppendEntriesPipeline(b.id, b.address)
		if err != nil {
			t.Fatal(err)
		}
		return pipeline
	}
	// The delay grows with the time since the append before.
	quiet := func(p raft.AppendPipeline) { p.(*pipeline).gathered = time.Now().Add(-time.Hour) }
	send := func(p raft.AppendPipeline, r *raft.AppendEntriesRequest) {
		quiet(p)
		if _, err := p.AppendEntries(r, &raft.AppendEntriesResponse{}); err != nil {
			t.Error(err)
		}
		<-p.Consumer()
	}
	behind := appendOf(a, 1, 1, 10)
	behind.LeaderCommitIndex = 9

	voter := open()
	within(t, "appends to a voter", func() {
		send(voter, appendOf(a, 1, 1, 10))
		send(voter, appendOf(a, 2, 1, 10))
	})
	if err := voter.Close(); err != nil {
		t.Error(err)
	}

	voters = []raft.ServerID{a.id}
	follower := open()
	within(t, "appends to a member that is behind", func() { send(follower, behind); send(follower, behind) })
	held := make(chan struct{})
	quiet(follower)
	go func() {
		defer close(held)
		_, _ = follower.AppendEntries(appendOf(a, 2, 1, 10), &raft.AppendEntriesResponse{}) // it ends with the pipeline
	}()
	<-follower.Consumer() // it was sent, and answered
	select {
	case <-held:
		t.Error("raft may send again at once to a member that does not vote")
	default:
	}
	a.StopCalls()
	within(t, "the end of calls", func() { <-held })
	if err := follower.Close(); err != nil {
		t.Error(err)
	}
}

// TestGatherFor: the delay fits the intended number of entries, and never exceeds the setting.
func TestGatherFor(t *testing.T) {
	const most = 50 * time.Millisecond
	for _, s := range []struct {
		passed time.Duration
		n      int
		want   time.Duration
	}{
		{time.Hour, 1, most},
		{10 * time.Millisecond, 1, most},
		{10 * time.Millisecond, gatherMost, 10 * time.Millisecond},
		{10 * time.Millisecond, 2 * gatherMost, 5 * time.Millisecond},
		{0, 1, 0},
	} {
		if found := gatherFor(most, s.passed, s.n); found != s.want {
			t.Errorf("%d entries in %v: gathered for %v, want %v", s.n, s.passed, found, s.want)
		}
	}
}
