package leader

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/server/servertest/fakes"
)

// clockStory has three voters with scripted clocks. The member under test, a, is the first.
type clockStory struct {
	clock   *Clock
	elapsed time.Duration
	ahead   map[raft.ServerID]time.Duration // of the true time
	silent  map[raft.ServerID]bool
}

// epoch is the true time when a story begins.
var epoch = time.Unix(1_800_000_000, 0)

func newClockStory() *clockStory {
	s := &clockStory{ahead: map[raft.ServerID]time.Duration{}, silent: map[raft.ServerID]bool{}}
	r := fakes.NewRaft()
	r.Configuration.Servers = []raft.Server{
		fakes.Voter(fakes.IDA), fakes.Voter(fakes.IDB), fakes.Voter(fakes.IDC), {ID: "d/x", Address: "d", Suffrage: raft.Nonvoter},
	}
	s.clock = NewClock(ClockConfig{
		Own:     func() time.Time { return s.shows(fakes.IDA) },
		Elapsed: func() time.Duration { return s.elapsed },
		Raft:    r, LocalID: fakes.IDA, Members: s, Logger: hclog.NewNullLogger(),
		// These clocks answer at once or report an error, so no timeout is needed.
		Grace: time.Hour, Timeout: time.Hour, StepLimit: stepLimit,
	})
	return s
}

func (s *clockStory) shows(id raft.ServerID) time.Time { return epoch.Add(s.elapsed + s.ahead[id]) }

func (s *clockStory) ReadClock(_ context.Context, id raft.ServerID, _ raft.ServerAddress) (time.Time, int64, error) {
	if s.silent[id] {
		return time.Time{}, 0, errors.New("silent")
	}
	return s.shows(id), 0, nil
}

// set sets the clock for a term. It must then differ from the true time by want.
func (s *clockStory) set(t *testing.T, term uint64, want time.Duration) {
	t.Helper()
	if err := s.clock.Set(context.Background(), term); err != nil {
		t.Fatal(err)
	}
	if !s.clock.Ready(term) || s.clock.Ready(term+1) {
		t.Fatalf("ready for term %d: %v, for the next: %v", term, s.clock.Ready(term), s.clock.Ready(term+1))
	}
	s.off(t, want)
}

func (s *clockStory) off(t *testing.T, want time.Duration) {
	t.Helper()
	if off := s.clock.Now().Sub(epoch.Add(s.elapsed)); off != want {
		t.Fatalf("the cluster's time is off by %v, want %v", off, want)
	}
}

const year, stepLimit = 365 * 24 * time.Hour, 2 * time.Hour

func (s *clockStory) setAll(ahead time.Duration) {
	for _, id := range []raft.ServerID{fakes.IDA, fakes.IDB, fakes.IDC} {
		s.ahead[id] = ahead
	}
}

func TestOneWrongClockMovesNothing(t *testing.T) {
	for _, wrong := range []raft.ServerID{fakes.IDA, fakes.IDB} {
		for _, by := range []time.Duration{year, -year} {
			s := newClockStory()
			s.set(t, 1, 0)
			s.elapsed = time.Minute
			s.ahead[wrong] = by
			s.off(t, 0)
			s.set(t, 1, 0)
			s.set(t, 2, 0)
		}
	}
}

func TestTwoClocksOfThree(t *testing.T) {
	s := newClockStory()
	s.silent[fakes.IDC] = true
	s.ahead[fakes.IDA] = year
	s.set(t, 1, 0) // of two, the one that is not ahead
	s.ahead[fakes.IDA] = -time.Hour
	s.clock.Observe(epoch.UnixNano())
	s.elapsed = time.Second
	s.set(t, 2, 0) // not behind the last leader's stamps
	s.silent[fakes.IDB] = true
	if err := s.clock.Set(context.Background(), 3); err == nil || s.clock.Ready(3) {
		t.Fatalf("set by one clock of three: %v", err)
	}
}

func TestOneWrongClockMovesNothingWhileAVoterIsSilent(t *testing.T) {
	for _, by := range []time.Duration{year, time.Hour, -time.Hour} {
		s := newClockStory()
		s.set(t, 1, 0)
		s.elapsed = time.Minute
		s.ahead[fakes.IDA], s.silent[fakes.IDC] = by, true
		s.set(t, 1, 0)
		s.set(t, 2, 0)
		if got := s.clock.Median(); !got.Equal(s.shows(fakes.IDB)) || s.clock.PassWrite() != nil {
			t.Errorf("with a clock off by %v, the median is %v, and writes get %v", by, got, s.clock.PassWrite())
		}
	}
}

// The first time of a cluster that starts may come from a wrong clock. The limit does not apply to
// its correction.
func TestAStartWithOneWrongClockOfTwo(t *testing.T) {
	s := newClockStory()
	s.ahead[fakes.IDA], s.silent[fakes.IDC] = -year, true
	s.clock.Observe(epoch.Add(-72 * time.Hour).UnixNano())
	s.set(t, 1, -72*time.Hour)
	clear(s.silent)
	s.set(t, 1, 0)
}

func TestAStepForwardIsFollowedAtOnceAndAStepBackSlowly(t *testing.T) {
	s := newClockStory()
	s.set(t, 1, 0)
	s.setAll(stepLimit)
	if !s.clock.Jumped() {
		t.Error("the step of its own clock goes unnoticed")
	}
	s.set(t, 1, stepLimit)
	if s.clock.Jumped() {
		t.Error("a step that was followed is still reported")
	}
	clear(s.ahead)
	s.elapsed += time.Minute
	s.set(t, 1, stepLimit-30*time.Second)
}

func TestTheOthersClocksMayStepAMomentLater(t *testing.T) {
	s := newClockStory()
	s.set(t, 1, 0)
	s.elapsed, s.ahead[fakes.IDA] = time.Minute, time.Hour
	for _, want := range []bool{true, false} {
		s.set(t, 1, 0)
		if s.clock.Jumped() != want {
			t.Errorf("%v after its own clock has stepped, Jumped is not %v", s.elapsed-time.Minute, want)
		}
		s.elapsed += stepSpread
	}
}

func TestAComparisonFailsUntilAMajorityHasResumed(t *testing.T) {
	s := newClockStory()
	s.set(t, 1, 0)
	s.setAll(time.Hour)
	s.silent[fakes.IDB] = true
	s.silent[fakes.IDC] = true
	if err := s.clock.Compare(t.Context(), 1); err == nil || !s.clock.Jumped() {
		t.Errorf("with one clock of three, the error is %v, and Jumped is %v", err, s.clock.Jumped())
	}
	clear(s.silent)
	if err := s.clock.Compare(t.Context(), 1); err != nil {
		t.Fatal(err)
	}
	s.off(t, time.Hour)
}

func TestAStepBeyondTheLimitIsNotFollowed(t *testing.T) {
	s := newClockStory()
	s.set(t, 1, 0)
	s.setAll(stepLimit + time.Second)
	for term := range uint64(2) {
		s.elapsed += time.Hour
		s.set(t, 1+term, 0)
		if s.clock.PassWrite() == nil || !s.clock.Median().Equal(s.shows(fakes.IDB)) {
			t.Errorf("writes get %v, and the median is %v", s.clock.PassWrite(), s.clock.Median())
		}
	}
	clear(s.ahead)
	s.set(t, 2, 0)
	if failure := s.clock.PassWrite(); failure != nil {
		t.Errorf("with the right clocks, writes get %v", failure)
	}
}

func TestAFollowerTakesItsLeadersTimes(t *testing.T) {
	s := newClockStory()
	s.ahead[fakes.IDA] = year
	s.clock.Follow(0, 0) // an older leader
	if s.clock.Known() {
		t.Error("the time is known")
	}
	s.clock.Follow(epoch.Add(time.Minute).UnixNano(), epoch.UnixNano())
	s.elapsed = medianLifetime
	s.off(t, time.Minute)
	if got := s.clock.Median(); !got.Equal(s.shows(fakes.IDB)) {
		t.Errorf("the median is %v", got)
	}
	s.elapsed++
	if got := s.clock.Median(); !got.Equal(s.shows(fakes.IDA)) {
		t.Errorf("without news, the median is %v", got)
	}
}

// TestAfterARestart: old log time from the log does not hold the clock back.
func TestAfterARestart(t *testing.T) {
	s := newClockStory()
	s.off(t, 0) // its own time, until it leads
	s.clock.Observe(epoch.Add(-72 * time.Hour).UnixNano())
	s.elapsed = time.Second
	s.set(t, 1, 0)
}
