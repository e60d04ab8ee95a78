package doctor

import (
	"slices"
	"time"

	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/spare"
)

// A leader is distant if connecting to a majority takes it distantFactor times as long as another
// voter, and at least distantMargin longer. Connecting takes about three round trips, so the
// margin is a round trip of 15 to 20 ms. That is well above the distance between zones of a region.
const (
	distantFactor = 4
	distantMargin = 50 * time.Millisecond
)

// checkDistance reports a distant leader beside a near majority. An operator who has set a
// preferred leader has already decided where the leader belongs.
func checkDistance(c *diagnosis) {
	leader := c.named(c.Leader)
	if leader == nil || c.PreferredLeader != "" || c.overloaded(c.Leader) {
		return
	}
	far, known := c.timeToMajority(leader)
	if !known {
		return
	}
	var best *Member
	near := min(far/distantFactor, far-distantMargin)
	for _, m := range c.wellVoters() {
		if took, known := c.timeToMajority(m); known && took < near {
			best = m
			near = took
		}
	}
	if best == nil {
		return
	}
	c.add(conditions.DistantLeader.New("it leads, and is far from the other voters, so every write waits for that distance: "+
		"it takes %s to connect to a majority, and %s takes %s", far.Round(time.Millisecond), best.Name, near.Round(100*time.Microsecond)).
		About(c.Leader).Advise("run ballast settings set preferred_leader=%s", best.Name))
}

// wellVoters returns the voters that would lead well.
func (c *diagnosis) wellVoters() (list []*Member) {
	voters := c.spareVoters()
	for _, m := range c.examined() {
		if m.Voter && !voters.CanLead(m.Name).Has(spare.Unelectable|spare.Poor) {
			list = append(list, m)
		}
	}
	return list
}

// timeToMajority returns how long a voter takes to connect to enough others for a majority.
func (c *diagnosis) timeToMajority(from *Member) (took time.Duration, known bool) {
	var times []time.Duration
	for _, to := range c.wellVoters() {
		// A busy host or a lost packet only adds time, so the fastest time shows the distance.
		if all := append(connectTimes(from, to), connectTimes(to, from)...); len(all) > 0 {
			times = append(times, slices.Min(all))
		}
	}
	all, _ := c.voters()
	others := all / 2
	if others == 0 || len(times) < others {
		return 0, false
	}
	slices.Sort(times)
	return times[others-1], true
}

// connectTimes returns how long one member took to reach each address of another.
func connectTimes(from, to *Member) (times []time.Duration) {
	for _, r := range from.Examination.GetReaches() {
		if r.GetName() == to.Name && r.GetTook() != nil {
			times = append(times, r.GetTook().AsDuration())
		}
	}
	return times
}
