package operator

import (
	"context"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm/roster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/outcome"
)

// maxLostRanges keeps an operator's ranges from taking the roster's room for members.
const maxLostRanges = roster.MaxMembers / 2

// RestoreService shows and ends the precautions of a restore or a recovery.
type RestoreService struct {
	ballastv1.UnimplementedRestoreServiceServer
	operator *Service
}

// RestoreService returns the restore service of the cluster.
func (o *Service) RestoreService() *RestoreService { return &RestoreService{operator: o} }

// GetPrecautions implements ballastv1.RestoreServiceServer.
func (s *RestoreService) GetPrecautions(
	ctx context.Context, _ *ballastv1.GetPrecautionsRequest,
) (*ballastv1.GetPrecautionsResponse, error) {
	if err := s.operator.readHere(ctx); err != nil {
		return nil, err
	}
	p := s.operator.cfg.Store.Precautions()
	answer := &ballastv1.GetPrecautionsResponse{Origin: p.Origin, WorkersWait: p.WorkersWait()}
	if p.Unfinished && !p.MayBeCopy {
		answer.KeepsId = new(true)
	}
	if p.ExpirySuspended {
		answer.ExpirySuspended = new(true)
	}
	for _, n := range p.Lost {
		lost := &ballastv1.LostNumbers{After: n.After, Highest: n.Highest, GuardedSince: n.GuardedSince}
		if n.StoppedEarly {
			lost.StoppedEarly = new(true)
		}
		answer.LostNumbers = append(answer.LostNumbers, lost)
	}
	return answer, nil
}

// AllowWorkers implements ballastv1.RestoreServiceServer.
func (s *RestoreService) AllowWorkers(ctx context.Context, _ *ballastv1.AllowWorkersRequest) (*ballastv1.AllowWorkersResponse, error) {
	o := s.operator
	c, failure := o.change(ctx)
	if failure != nil {
		return nil, failure
	}
	defer c.end()
	for _, id := range o.cfg.Store.Precautions().WaitRecords() {
		if err := o.cfg.Commands.Forget(c.ctx, raft.ServerID(id)); err != nil {
			return nil, outcome.WithLeader(err, o.leader)
		}
	}
	return &ballastv1.AllowWorkersResponse{}, nil
}

// SetLostNumbers implements ballastv1.RestoreServiceServer.
func (s *RestoreService) SetLostNumbers(
	ctx context.Context, r *ballastv1.SetLostNumbersRequest,
) (*ballastv1.SetLostNumbersResponse, error) {
	o := s.operator
	c, failure := o.change(ctx)
	if failure != nil {
		return nil, failure
	}
	defer c.end()
	ranges, failure := s.rangesOf(r)
	if failure != nil {
		return nil, failure
	}
	if shared := ranges[len(ranges)-1].After; r.GetHighest() < shared {
		return nil, outcome.Invalid("highest: want at least %d (the last entry that both histories have), found %d", shared, r.GetHighest())
	}
	for _, n := range ranges {
		if r.GetHighest() > n.Highest { // the added numbers were not guarded so far
			n.GuardedSince = o.cfg.Store.Head().Sequence
		}
		n.Highest = r.GetHighest()
		if err := o.cfg.Commands.Announce(c.ctx, n.Record()); err != nil {
			return nil, outcome.WithLeader(err, o.leader)
		}
	}
	return &ballastv1.SetLostNumbersResponse{}, nil
}

// rangesOf returns the ranges that a request sets, at least one, in order.
func (s *RestoreService) rangesOf(r *ballastv1.SetLostNumbersRequest) ([]roster.LostNumbers, *outcome.Failure) {
	store := s.operator.cfg.Store
	lost := store.Precautions().Lost
	if r.After == nil {
		if len(lost) == 0 {
			return nil, outcome.Precondition("this cluster knows of no restore or recovery: " +
				"give the last entry that both histories have with --after")
		}
		newest := lost[len(lost)-1]
		if newest.Highest != roster.NoEnd && r.GetHighest() < newest.Highest {
			return nil, outcome.Precondition("the highest lost number was given as %d, and a lower number would leave the numbers "+
				"between them unprotected. If the earlier number was a mistake, add --after %d", newest.Highest, newest.After)
		}
		return slices.DeleteFunc(lost, func(n roster.LostNumbers) bool { return n != newest && n.Highest != roster.NoEnd }), nil
	}
	head := store.Head().Sequence
	switch i := slices.IndexFunc(lost, func(n roster.LostNumbers) bool { return n.After == r.GetAfter() }); {
	case i >= 0:
		return lost[i : i+1], nil
	case r.GetAfter() > head:
		return nil, outcome.Invalid("after: want at most %d (the newest entry), found %d", head, r.GetAfter())
	case len(lost) >= maxLostRanges:
		return nil, outcome.Precondition("the cluster has %d ranges of lost numbers, which is its limit: widen one of them", len(lost))
	}
	return []roster.LostNumbers{{After: r.GetAfter()}}, nil
}
