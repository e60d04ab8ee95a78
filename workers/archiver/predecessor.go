package archiver

import (
	"cmp"
	"context"
	"slices"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/archive"
	"github.com/ballastdb/ballast/internal/conditions"
)

// watchNeighbours returns the step that calls checkNeighbours as soon as the archive shows when
// this history began, and then from time to time.
func (s *session) watchNeighbours() func(context.Context) error {
	var checked time.Time
	var failed error
	return func(ctx context.Context) error {
		if at := s.progress(); at.matched && at.based && s.pollDue(checked) {
			checked, failed = time.Now(), s.checkNeighbours(ctx)
		}
		return failed
	}
}

// checkNeighbours looks for a lost cluster whose place this one has taken, and records the
// histories that are no such predecessors. Archiving goes on in either case, because this cluster
// may have money of its own.
func (s *session) checkNeighbours(ctx context.Context) error {
	all, err := archive.Histories(ctx, s.cfg.Store)
	if err != nil {
		return err
	}
	found, err := s.archive.Neighbours(ctx, all, s.cfg.ShareWith, func() string { return s.members.origin(ctx) })
	if err != nil {
		return err
	}
	if len(found.Predecessors) > 0 {
		s.setPredecessor(conditions.PredecessorProblem(archive.Ends(found.Predecessors)))
	} else {
		s.setPredecessor("")
	}
	if len(found.Unrecorded) == 0 {
		return nil
	}
	// A record also says that this cluster still runs, so it needs a leader.
	if answers, _ := s.rediscover(ctx); !slices.ContainsFunc(answers, leads) {
		return nil
	}
	for _, h := range found.Unrecorded {
		if err := s.archive.RecordNeighbour(ctx, h); err != nil {
			return err
		}
	}
	return nil
}

// checkOwnFolder notes if the reason why no member could be read is that an earlier cluster with
// the same id has written this history's folder. end is the logEnd from after the failures.
func (s *session) checkOwnFolder(ctx context.Context, failures noMemberError, end uint64) {
	if !failures.has(codes.Aborted) && (end == 0 || end >= s.progress().index) {
		return
	}
	s.advance(func(at *progress) { at.matched = false })
	// The folder is not named, because the lost cluster may have left it in an earlier restore.
	if s.lost == "" {
		if latest, err := s.archive.Latest(ctx); err == nil {
			s.lost = cmp.Or(archive.Ends(latest), "it has no entries")
		}
	}
	s.setPredecessor(conditions.PredecessorProblem(
		cmp.Or(s.lost, "see ballast archive list") + ". This cluster has the same id, so nothing is archived"))
}

// setPredecessor sets Status.Predecessor, and logs a change.
func (m *monitor) setPredecessor(problem string) {
	m.change(func(status *Status) {
		if problem != "" && problem != status.Predecessor {
			kind := conditions.ArchivePredecessor
			m.logger.Error("this cluster may have taken the place of a lost one", "found", problem, "do", kind.Do, "runbook", kind.Runbook)
		}
		status.Predecessor = problem
	})
}
