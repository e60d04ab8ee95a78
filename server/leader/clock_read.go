package leader

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// ClockReader reads another member's clock, and its time for stamps as Times returns it.
type ClockReader interface {
	ReadClock(ctx context.Context, id raft.ServerID, address raft.ServerAddress) (own time.Time, stamp int64, _ error)
}

// clocks has the voters' clocks as offsets to Elapsed.
type clocks struct {
	// offsets has an entry for every voter, which is nil if the voter did not answer.
	offsets map[raft.ServerID]*time.Duration
	// stamps has the time for stamps of each other voter that knows it.
	stamps []time.Duration
}

// bounds returns the range in which the median lies: a majority of the voters shows low or later,
// and a majority shows high or earlier. The two are equal if an odd number of voters has all
// answered. ok is false if no majority has answered.
func (v clocks) bounds() (low, high time.Duration, ok bool) {
	var sorted []time.Duration
	for _, offset := range v.offsets {
		if offset != nil {
			sorted = append(sorted, *offset)
		}
	}
	majority := len(v.offsets)/2 + 1
	if len(sorted) < majority {
		return 0, 0, false
	}
	slices.Sort(sorted)
	return sorted[len(sorted)-majority], sorted[majority-1], true
}

// settled reports whether the answers so far fix the median, within a tolerance.
func (v clocks) settled(tolerance time.Duration) bool {
	low, high, ok := v.bounds()
	return ok && high-low <= tolerance
}

var errNoClocks = errors.New("no majority of the voters reported its time")

// readVoters reads the voters' clocks. It fails unless a majority answers.
func (c *Clock) readVoters(ctx context.Context) (clocks, error) {
	future := c.cfg.Raft.GetConfiguration()
	if err := future.Error(); err != nil {
		return clocks{}, err
	}
	view := clocks{offsets: map[raft.ServerID]*time.Duration{}}
	var others []raft.Server
	for _, s := range future.Configuration().Servers {
		switch {
		case s.Suffrage != raft.Voter:
		case s.ID == c.cfg.LocalID:
			view.offsets[s.ID] = new(c.ownOffset())
		default:
			view.offsets[s.ID] = nil
			others = append(others, s)
		}
	}
	c.ask(ctx, others, &view)
	if _, _, ok := view.bounds(); !ok {
		return clocks{}, errNoClocks
	}
	return view, nil
}

// ownOffset returns this member's clock as an offset to Elapsed.
func (c *Clock) ownOffset() time.Duration {
	return time.Duration(c.cfg.Own().UnixNano()) - c.cfg.Elapsed()
}

// clockReading is the reading of one member's clock.
type clockReading struct {
	id     raft.ServerID
	offset time.Duration
	stamp  *time.Duration // nil: the member does not know the time for stamps
}

// ask adds the other voters' clocks to view. Once the median is settled, it waits only for Grace.
func (c *Clock) ask(ctx context.Context, others []raft.Server, view *clocks) {
	ctx, cancel := context.WithTimeout(ctx, c.cfg.Timeout)
	var reading sync.WaitGroup
	defer reading.Wait()
	defer cancel()
	answers := make(chan *clockReading, len(others))
	for _, s := range others {
		reading.Go(func() { answers <- c.read(ctx, s) })
	}
	var grace <-chan time.Time
	for range others {
		if grace == nil && view.settled(c.cfg.Tolerance) {
			grace = time.After(c.cfg.Grace)
		}
		select {
		case answer := <-answers:
			if answer == nil {
				continue
			}
			view.offsets[answer.id] = &answer.offset
			if answer.stamp != nil {
				view.stamps = append(view.stamps, *answer.stamp)
			}
		case <-grace:
			return
		}
	}
}

// read returns the offset of one member's clock, or nil if it does not answer. It assumes that the
// clock was read half-way between question and answer.
func (c *Clock) read(ctx context.Context, s raft.Server) *clockReading {
	asked := c.cfg.Elapsed()
	told, stamp, err := c.cfg.Members.ReadClock(ctx, s.ID, s.Address)
	if err != nil {
		c.cfg.Logger.Debug("a member did not report its time", "member", s.ID, "error", err)
		return nil
	}
	at := (asked + c.cfg.Elapsed()) / 2
	reading := &clockReading{id: s.ID, offset: time.Duration(told.UnixNano()) - at}
	if stamp != 0 {
		reading.stamp = new(time.Duration(stamp) - at)
	}
	return reading
}
