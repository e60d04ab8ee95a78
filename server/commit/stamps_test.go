package commit

import (
	"testing"
	"time"
)

func TestReadsDoNotPassAProposalInFlight(t *testing.T) {
	now := int64(10)
	c := &Coalescer{stamps: stamps{now: func() time.Time { return time.Unix(0, now) }}}
	first := c.stamps.take()
	now = 20
	second := c.stamps.take()
	now = 30
	for _, stamp := range []int64{first, second} {
		if got := c.ReadTime(); got != stamp {
			t.Errorf("with a proposal of time %d in flight, reads show the time %d", stamp, got)
		}
		c.stamps.release(stamp)
	}
	if got := c.ReadTime(); got != now {
		t.Errorf("with nothing in flight, reads show the time %d", got)
	}
}
