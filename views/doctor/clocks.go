package doctor

import (
	"slices"
	"time"

	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/timetext"
)

const (
	// clockTolerance is how far a clock may be from the median. It is the same for a leader's
	// clock.
	clockTolerance = 2 * time.Second
	// callerTolerance is how far the caller's clock may be off. An operation stamped a minute ahead
	// of log time is refused.
	callerTolerance = 10 * time.Second
)

// reading is how far a member's clock is ahead of the caller's, with an error of at most err.
type reading struct {
	member     *Member
	ahead, err time.Duration
}

func (c *diagnosis) readings() (list []reading) {
	for _, m := range c.answering() {
		if own := m.Status.GetClock().GetOwn(); own != 0 {
			list = append(list, reading{m, time.Unix(0, own).Sub(m.Asked.Add(m.Took / 2)), m.Took / 2})
		}
	}
	return list
}

// checkClocks compares the members' clocks with each other, with the caller's clock and with log
// time.
func checkClocks(c *diagnosis) {
	readings := c.readings()
	if len(readings) > 0 {
		var all []time.Duration
		for _, r := range readings {
			all = append(all, r.ahead)
		}
		slices.Sort(all)
		c.clocks(readings, all[(len(all)-1)/2])
	}
	if leader := c.named(c.Leader); leader != nil && leader.Status.GetClock().GetCluster() != 0 {
		clock := leader.Status.GetClock()
		c.logTime(time.Duration(clock.GetMedian() - clock.GetCluster()))
	}
	c.testClock()
}

// testClock reports a cluster whose time stands still.
func (c *diagnosis) testClock() {
	var at int64
	for _, m := range c.Members {
		at = max(at, m.Status.GetClock().GetTestTime())
	}
	if at != 0 {
		c.add(conditions.TestClock.New("this cluster has a test clock, which stands at %s", timetext.Words(at)))
	}
}

func (c *diagnosis) clocks(readings []reading, median time.Duration) {
	near := 0
	var off []Finding
	for _, r := range readings {
		by := r.ahead - median
		if by.Abs() <= clockTolerance+r.err {
			near++
			continue
		}
		off = append(off, conditions.ClockOff.New("its clock is %s the others'", aheadOf(by)).About(r.member.Name))
	}
	switch {
	case near <= len(readings)/2:
		c.add(conditions.ClocksDisagree.New("only %d of %d clocks are within %s of their median: "+
			"log time may follow a wrong clock", near, len(readings), clockTolerance))
	case median.Abs() > callerTolerance+readings[0].err:
		c.add(conditions.CallerClock.New("the clock of this machine is %s the members'", aheadOf(-median)))
	}
	for _, f := range off {
		c.add(f)
	}
}

// logTime reports log time that does not match the clocks.
func (c *diagnosis) logTime(behind time.Duration) {
	switch {
	case behind > clockTolerance:
		c.add(conditions.LogTimeBehind.New("log time is %s behind the median of the voters' clocks", round(behind)).About(c.Leader).
			Advise("%s %s", conditions.LogTimeBehind.Do, round(behind)))
	case behind < -clockTolerance:
		c.add(conditions.LogTimeAhead.New("log time is %s ahead of the median of the voters' clocks", round(-behind)).About(c.Leader))
	}
}

func aheadOf(by time.Duration) string {
	if by < 0 {
		return round(-by).String() + " behind"
	}
	return round(by).String() + " ahead of"
}

func round(d time.Duration) time.Duration { return d.Round(100 * time.Millisecond) }
