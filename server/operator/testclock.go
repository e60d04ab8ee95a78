package operator

import (
	"context"
	"crypto/sha256"
	"errors"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/outcome"
)

// ClockCommands are the replicated changes of the test clock. *commit.Proposer implements them.
type ClockCommands interface {
	AdvanceClock(ctx context.Context, a format.ClockAdvance) error
	Tick(ctx context.Context) error
}

// ClockService reads the cluster's time and advances its test clock.
type ClockService struct {
	ballastv1.UnimplementedClockServiceServer
	operator *Service
	commands ClockCommands
}

// ClockService returns the clock service of the cluster. It needs Config.Clock.
func (o *Service) ClockService(commands ClockCommands) *ClockService {
	return &ClockService{operator: o, commands: commands}
}

// GetClock implements ballastv1.ClockServiceServer.
func (s *ClockService) GetClock(ctx context.Context, r *ballastv1.GetClockRequest) (*ballastv1.GetClockResponse, error) {
	o := s.operator
	if failure := o.cfg.Gate.Pass(); failure != nil {
		return nil, outcome.WithLeader(failure, o.leader)
	}
	if r.GetConsistency() != ballastv1.Consistency_CONSISTENCY_STALE {
		ctx, cancel := context.WithTimeout(ctx, o.cfg.Timeout)
		defer cancel()
		if _, err := o.cfg.Reads.Wait(ctx); err != nil {
			return nil, outcome.WithLeader(err, o.leader)
		}
	}
	clock := o.cfg.Clock
	return &ballastv1.GetClockResponse{Time: clock.Now().UnixNano(), TestClock: clock.TestTime() != 0}, nil
}

// AdvanceClock implements ballastv1.ClockServiceServer.
func (s *ClockService) AdvanceClock(ctx context.Context, r *ballastv1.AdvanceClockRequest) (*ballastv1.AdvanceClockResponse, error) {
	advance, failure := advanceOf(r)
	if failure != nil {
		return nil, failure
	}
	c, failure := s.operator.change(ctx)
	if failure != nil {
		return nil, failure
	}
	defer c.end()
	// This keeps the proposal out of the log of other clusters, whose members may be too old to
	// read it.
	if s.operator.cfg.Clock.TestTime() == 0 {
		return nil, outcome.Precondition("this cluster follows real time, and cannot get a test clock: " +
			"create another one with ballast dev --clock TIME")
	}
	_, replayed := s.reached(advance.ID)
	err := s.commands.AdvanceClock(c.ctx, advance)
	if refused, is := errors.AsType[*format.FieldError](err); is {
		return nil, outcome.Invalid("%s: %s", refused.Field, refused.Problem)
	}
	for err == nil && s.somethingIsDue() {
		err = s.commands.Tick(c.ctx)
	}
	if err != nil {
		// A tick that was not done says nothing about the advance before it.
		return nil, outcome.WithLeader(advanceUnfinished(err), s.operator.leader)
	}
	reached, _ := s.reached(advance.ID)
	return &ballastv1.AdvanceClockResponse{Time: reached, Replayed: replayed}, nil
}

func advanceOf(r *ballastv1.AdvanceClockRequest) (a format.ClockAdvance, failure *outcome.Failure) {
	switch {
	case r.GetId() == "" || len(r.GetId()) > format.MaxIDLen:
		return a, outcome.Invalid("id: want 1 to %d bytes, found %d", format.MaxIDLen, len(r.GetId()))
	case r.GetBy() != 0 && r.GetTo() != 0:
		return a, outcome.Invalid("to: set either by or to, not both")
	case r.GetBy() == 0 && r.GetTo() == 0:
		return a, outcome.Invalid("by: want a duration above 0. To move to a certain time, set the field \"to\" instead")
	}
	hash := sha256.Sum256([]byte(r.GetId()))
	return format.ClockAdvance{ID: [16]byte(hash[:]), By: r.GetBy(), To: r.GetTo()}, nil
}

func advanceUnfinished(cause error) *outcome.Failure {
	failure := outcome.OfProposed(cause)
	failure.Message = "the clock may have moved, and expiries that fell due may not be processed yet: repeat the request with the same id"
	return failure
}

func (s *ClockService) reached(id [16]byte) (at int64, ok bool) {
	s.operator.cfg.Store.ReadIndexed(func(state *ledger.State, _ uint64) { at, ok = state.AdvancedTo(id) })
	return at, ok
}

func (s *ClockService) somethingIsDue() (due bool) {
	s.operator.cfg.Store.ReadIndexed(func(state *ledger.State, _ uint64) {
		at, ok := state.NextDue()
		due = ok && at <= state.LogTime()
	})
	return due
}

// planTestClock prepares the test clock that a bootstrap asks for, if any. Call cancel if the
// bootstrap fails.
func (o *Service) planTestClock(at int64) (cancel func(), failure *outcome.Failure) {
	if at == 0 {
		return func() {}, nil
	}
	if err := format.CheckTestTime("test_clock", at); err != nil {
		return nil, outcome.Invalid("%v", err)
	}
	if o.cfg.Clock == nil || o.cfg.Raft.LastIndex() != 0 {
		return nil, outcome.Precondition("this member is or was in a cluster, and only a new cluster can get a test clock")
	}
	o.cfg.Clock.StartAt(at)
	return func() { o.cfg.Clock.StartAt(0) }, nil
}
