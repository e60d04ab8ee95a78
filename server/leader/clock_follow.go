package leader

import "time"

// A leader sends its times with every append, heartbeats included. So every member knows them
// without trusting its own clock, and without a message or a write of its own.

// medianLifetime is how long a member uses the median without news of it. A member whose machine
// has slept must return to its own clock, or it might never accept the others' certificates again.
const medianLifetime = time.Minute

// Times returns the time for stamps and the median of the voters' clocks, in Unix nanoseconds, for
// the other members. Both are 0 until they are known.
func (c *Clock) Times() (stamp, median int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.known {
		return 0, 0
	}
	now := c.cfg.Elapsed()
	return int64(c.offset + now), int64(c.median + now)
}

// Follow takes over the Times of this member's leader, if the leader knows them.
func (c *Clock) Follow(stamp, median int64) {
	if stamp == 0 {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.known, c.adjusted = true, c.cfg.Elapsed()
	c.offset, c.median = time.Duration(stamp)-c.adjusted, time.Duration(median)-c.adjusted
}

// Known reports whether Now rests on more than this member's own clock.
func (c *Clock) Known() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.known || c.term != 0
}

// Median returns the time of day by the voters' clocks. It decides what is not about money, such as
// the expiry of tokens and certificates. Unlike Now, it follows every step at once and ignores a
// test clock. Without recent news from a leader, it returns this member's own time.
func (c *Clock) Median() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := c.cfg.Elapsed()
	if !c.known || now-c.adjusted > medianLifetime {
		return c.cfg.Own()
	}
	return time.Unix(0, int64(c.median+now))
}
