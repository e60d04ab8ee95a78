package transport

import (
	"context"
	"errors"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// trickle is a slow link: it takes each write in pieces, with a pause after each.
type trickle struct{ net.Conn }

func (c trickle) Write(b []byte) (written int, err error) {
	for len(b) > written && err == nil {
		var n int
		n, err = c.Conn.Write(b[written:min(len(b), written+8<<10)])
		written += n
		time.Sleep(10 * time.Millisecond)
	}
	return written, err
}

// One entry takes more than twice as long as an append may stand still.
func TestAnAppendGoesOnWhileItsBytesMove(t *testing.T) {
	t.Parallel()
	b := startMember(t, "b", nil)
	b.answerAll(t, success)
	a := startMember(t, "a", func(c *Config) {
		c.Timeouts.Append, c.Timeouts.AppendRate = 2*time.Second, 1<<40
		c.Dial = func(ctx context.Context, address string) (net.Conn, error) {
			conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
			return trickle{conn}, err
		}
	})
	const size = 3500 << 10
	if err := a.AppendEntries(b.id, b.address, appendOf(a, 1, 1, size), &raft.AppendEntriesResponse{}); err != nil {
		t.Error(err)
	}
}

func TestOnlyAMemberThatCatchesUpGetsShortAppends(t *testing.T) {
	b, c := startMember(t, "b", nil), startMember(t, "c", nil)
	b.answerAll(t, success)
	c.answerAll(t, success)
	a := startMember(t, "a", func(config *Config) {
		config.Voters = func() []raft.ServerID { return []raft.ServerID{config.LocalID, b.id, c.id} }
	})
	const entries = 50
	send := func(to *member, previous, committed uint64) int {
		t.Helper()
		r := appendOf(a, previous, entries, 10<<10)
		r.LeaderCommitIndex = committed
		if err := a.AppendEntries(to.id, to.address, r, &raft.AppendEntriesResponse{}); err != nil {
			t.Fatal(err)
		}
		return len(r.Entries)
	}
	if n := send(b, 1, 1000); n != 1 {
		t.Errorf("a member that the majority needs got %d entries at first", n)
	}
	if n := send(c, 1000, 1000); n != entries {
		t.Errorf("%d of the entries that are not committed were sent", n)
	}
	if n := send(b, 2, 1000); n > 3 {
		t.Errorf("beside a majority, a member that catches up got %d entries in its second append", n)
	}
	if _, err := a.AppendEntriesPipeline(b.id, b.address); !errors.Is(err, raft.ErrPipelineReplicationNotSupported) {
		t.Errorf("it got a pipeline, which has no window: %v", err)
	}
	pipeline, err := a.AppendEntriesPipeline(b.id, b.address)
	if err != nil {
		t.Fatalf("after a round that fitted: %v", err)
	}
	if err := pipeline.Close(); err != nil {
		t.Error(err)
	}
}

func TestTheWindowFollowsTheLink(t *testing.T) {
	const kib = 1 << 10
	for name, c := range map[string]struct {
		rate, writes int // bytes a second
		fixed        time.Duration
		least, most  int
	}{
		"a fast link": {rate: 100_000 * kib, least: defaultMaxAppendBytes, most: defaultMaxAppendBytes},
		"a fast link, far away": {
			rate: 100_000 * kib, fixed: 300 * time.Millisecond, least: defaultMaxAppendBytes, most: defaultMaxAppendBytes,
		},
		"4 Mbit/s":                  {rate: 500 * kib, least: 50 * kib, most: 100 * kib},
		"a link that is just ahead": {rate: 500 * kib, writes: 450 * kib, least: defaultMaxAppendBytes, most: defaultMaxAppendBytes},
	} {
		var w window
		bytes := 0
		for range 30 {
			bytes = min(max(w.size, minWindow), defaultMaxAppendBytes)
			took := c.fixed + time.Duration(bytes)*time.Second/time.Duration(c.rate)
			w.adapt(bytes/kib, bytes, took, int(took.Seconds()*float64(c.writes)))
		}
		if bytes < c.least || bytes > c.most {
			t.Errorf("%s: appends of %d bytes, want %d to %d", name, bytes, c.least, c.most)
		}
	}
}

func TestTheWindowGrowsOnASlowDiskWithLargeEntries(t *testing.T) {
	const entry = 100 << 10
	var w window
	for range 4 {
		entries := max(w.size/entry, 1)
		w.adapt(entries, entries*entry, 700*time.Millisecond, 0)
	}
	if w.size < defaultMaxAppendBytes {
		t.Errorf("the window has %d bytes", w.size)
	}
}

func TestTheRoundTripFollowsALongerRoute(t *testing.T) {
	var w window
	w.noteHeartbeat(time.Millisecond)
	for range timedHeartbeats {
		if got := w.roundTrip(); got != time.Millisecond {
			t.Fatalf("a few slow heartbeats made the round trip %v", got)
		}
		w.noteHeartbeat(time.Second)
	}
	if got := w.roundTrip(); got != time.Second {
		t.Errorf("the round trip is still %v", got)
	}
}

// The log may have grown by any amount while the append waited for the member.
func TestAMemberThatReturnsGetsNoPipelineAtOnce(t *testing.T) {
	a, b := startMember(t, "a", nil), startMember(t, "b", nil)
	b.answerAll(t, success)
	if err := a.AppendEntries(b.id, b.address, appendOf(a, 1, 0, 0), &raft.AppendEntriesResponse{}); err != nil {
		t.Fatal(err)
	}
	if _, err := a.AppendEntriesPipeline(b.id, b.address); !errors.Is(err, raft.ErrPipelineReplicationNotSupported) {
		t.Errorf("the pipeline was not refused: %v", err)
	}
}

func TestTheWindowOfADistantWideLinkOpensInTwoSteps(t *testing.T) {
	const roundTrip = 300 * time.Millisecond
	var w window
	w.noteHeartbeat(roundTrip)
	for range 2 {
		w.adapt(RaftAppendEntries, w.bytes(), roundTrip+5*time.Millisecond, 0)
	}
	if w.bytes() < defaultMaxAppendBytes {
		t.Errorf("the window has %d bytes", w.bytes())
	}
}

// A traffic shaper passes a small burst at full speed, however narrow the link is.
func TestBurstsGrowSlowlyAfterALateOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const roundTrip = 300 * time.Millisecond
		var b bursts
		defer b.begin(func() (time.Duration, bool) { return roundTrip, true }, new(logGrowth))()
		send := func(takes time.Duration) int {
			bytes, _ := b.take(defaultMaxAppendBytes, 0)
			time.Sleep(takes)
			b.arrived()
			return bytes
		}
		send(roundTrip)
		if bytes := send(time.Second); bytes != distantGain*minBurst {
			t.Errorf("the second burst had %d bytes", bytes)
		}
		b.reset()
		send(roundTrip)
		if bytes := send(roundTrip); bytes > 2*minBurst {
			t.Errorf("after a late burst and a reset, the second burst had %d bytes", bytes)
		}
	})
}

func TestOnlyALastingLimitMakesALinkNarrow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var b bursts
		defer b.begin(func() (time.Duration, bool) { return time.Millisecond, false }, new(logGrowth))()
		send := func(count int, rate time.Duration) (limited bool) {
			for range count {
				bytes, _ := b.take(defaultMaxAppendBytes, 0)
				time.Sleep(time.Duration(bytes) * time.Second / rate)
				b.arrived()
				limited = limited || b.wasLimited()
			}
			return limited
		}
		if send(1, 1000) || send(2*narrowBursts, 100<<20) {
			t.Error("one stall made a wide link narrow")
		}
		if !send(2*narrowBursts, 32_000) {
			t.Error("256 kbit/s are not narrow")
		}
		time.Sleep(narrowFor)
		if b.wasLimited() {
			t.Error("an idle link stays narrow")
		}
	})
}

// The appends are too small for the bursts to reach wideBurst.
func TestRestartedBurstsDoNotMakeAWideLinkNarrow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var b bursts
		defer b.begin(func() (time.Duration, bool) { return time.Millisecond, false }, new(logGrowth))()
		send := func(took time.Duration) {
			b.take(defaultMaxAppendBytes, 0)
			time.Sleep(took)
			b.arrived()
		}
		send(time.Second)
		for range narrowBursts {
			b.reset()
			send(time.Millisecond)
			send(time.Millisecond)
		}
		if b.wasLimited() {
			t.Error("one stall made a wide link narrow")
		}
	})
}
