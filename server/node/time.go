package node

import "time"

// The functions of this file may be called at any time: the doors and the transport start before
// the cluster's clock exists.

// timeOfDay returns the median of the voters' clocks. Use it instead of the host's clock for
// everything that is compared with a time from elsewhere.
func (p *process) timeOfDay() time.Time {
	if clock := p.clusterClock.Load(); clock != nil {
		return clock.Median()
	}
	return p.Host.Clock()
}

// times implements transport.Config.Times.
func (p *process) times() (stamp, median int64) {
	if clock := p.clusterClock.Load(); clock != nil {
		return clock.Times()
	}
	return 0, 0
}

// followTimes implements transport.Config.LeaderTimes.
func (p *process) followTimes(stamp, median int64) {
	if clock := p.clusterClock.Load(); clock != nil {
		clock.Follow(stamp, median)
	}
}
