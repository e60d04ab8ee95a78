package archiver

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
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
	origin := sync.OnceValue(func() string { return s.members.origin(ctx) })
	found, err := s.archive.Neighbours(ctx, all, func(h archive.History) bool {
		restoredFrom := func() bool {
			return h.Cluster != s.archive.History.Cluster && strings.HasPrefix(origin(), h.Cluster.String())
		}
		return slices.Contains(s.cfg.ShareWith, h) || restoredFrom()
	})
	if err != nil {
		return err
	}
	if p := found.Predecessor; p != nil {
		s.setPredecessor(conditions.PredecessorProblem(fmt.Sprintf("the history %s ends at %v", p.History, p.Newest())))
	} else {
		s.setPredecessor("")
	}
	// A record also says that this cluster still runs, so it needs a leader.
	if len(found.Unrecorded) == 0 || s.rediscover(ctx) != nil || s.members.leaderEnd() == 0 {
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
// the same id has written this history's folder.
func (s *session) checkOwnFolder(failures noMemberError) {
	at, leaderEnd := s.progress(), s.members.leaderEnd()
	if !failures.has(codes.Aborted) && (leaderEnd == 0 || leaderEnd >= at.index) {
		return
	}
	s.advance(func(at *progress) { at.matched = false })
	s.setPredecessor(conditions.PredecessorProblem(
		fmt.Sprintf("the history %s ends at %v. It has this cluster's id, so nothing is archived", s.archive.History, at.point.Moment())))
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
