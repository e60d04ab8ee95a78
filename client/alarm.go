package client

import "time"

// alarm is the one timer for all calls of a lane. A timer for each call would cost too much
// processor time. The lane's mutex guards it.
type alarm struct {
	ring  func()
	at    time.Time // zero if it is not set
	timer *time.Timer
}

// alarmPause is the shortest time between two rings. A call may end this much late. In return,
// thousands of calls that end one after the other do not each cause a scan of all of them.
const alarmPause = time.Millisecond

// by makes the alarm ring at t or earlier.
func (a *alarm) by(t time.Time) {
	if !a.at.IsZero() && !t.Before(a.at) {
		return
	}
	a.at = t
	if d := max(time.Until(t), alarmPause); a.timer == nil {
		a.timer = time.AfterFunc(d, a.ring)
	} else {
		a.timer.Reset(d)
	}
}

// stop ends the timer after the last call.
func (a *alarm) stop() {
	if a.timer != nil {
		a.timer.Stop()
	}
}

// endOf returns when a try ends, unless the member makes further progress. The caller holds the
// lane's mutex.
func (l *lane) endOf(c *call) time.Time {
	if c.stalls.IsZero() {
		return c.expires
	}
	end := c.stalls
	if l.progress.After(c.began) {
		end = later(end, l.progress.Add(longestTry))
	}
	return earlier(end, c.expires)
}

// expire gives up the calls whose time is over, and sets the alarm for the others.
func (l *lane) expire() {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	var next time.Time
	for c := range l.openCalls {
		if l.isStalled(c, now) {
			l.reportStall(c)
		}
		switch ends := l.endOf(c); {
		case !ends.After(now):
			c.done <- answer{failure: l.giveUp(c, now, nil)}
		case next.IsZero() || ends.Before(next):
			next = ends
		}
	}
	if l.due() {
		l.wake.Broadcast()
	}
	l.alarm.at = time.Time{}
	if !next.IsZero() {
		l.alarm.by(next)
	}
}
