package operator

import (
	"context"
	"fmt"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/moneywire"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/access"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/status"
)

// Status implements ballastv1.OperatorServiceServer. It asks no other member and waits only for the
// state's lock.
func (o *Service) Status(ctx context.Context, _ *ballastv1.StatusRequest) (*ballastv1.StatusResponse, error) {
	s, r := o.withLeadership(o.cfg.Status()), o.cfg.Raft
	s.CommitIndex = r.CommitIndex()
	if len(metadata.ValueFromIncomingContext(ctx, moneywire.BriefHeader)) > 0 {
		return s, nil
	}
	s.LastLogIndex, s.ClusterVersion = r.LastIndex(), o.cfg.Store.ClusterVersion()
	s.UnsearchableEntries = o.cfg.Store.Unsearchable()
	o.cfg.Store.ReadIndexed(func(state *ledger.State, index uint64) {
		s.AppliedIndex, s.LogTime, s.Horizon, s.JournalLength = index, state.LogTime(), state.Horizon(), state.Sequence()
		if beginning := state.Beginning(); s.JournalLength > 0 {
			s.OldestSequence, s.OldestTime = beginning.Sequence+1, beginning.Time
		}
	})
	for _, c := range o.cfg.Store.Checkpoints() {
		s.Checkpoints = append(s.Checkpoints, &ballastv1.Checkpoint{Index: c.Index, Digest: c.Digest.Bytes()})
	}
	s.EffectiveWindow = durationpb.New(time.Duration(max(s.LogTime-s.Horizon, 0)))
	facts := o.facts()
	if len(access.Ledgers(ctx)) > 0 { // a tenant must not learn the names of other callers
		facts.Callers = status.CallerFacts{}
	}
	s.Activity = o.sentence(s, &facts)
	status.Show(s, &facts)
	if o.cfg.LastBackup != nil {
		s.LastBackup = o.cfg.LastBackup()
	}
	if o.cfg.Clock != nil {
		term, ok := cluster.Leads(r)
		s.Clock = o.cfg.Clock.Status(term, ok)
	}
	return s, nil
}

// withLeadership adds who leads, and who the members are. This part is cheap, because every caller
// whose answer is overdue asks for it.
func (o *Service) withLeadership(s *ballastv1.StatusResponse) *ballastv1.StatusResponse {
	r := o.cfg.Raft
	_, leader := r.LeaderWithID()
	s.RaftState = raftState(r.State())
	s.Term = r.CurrentTerm()
	s.Leader = cluster.Name(leader)
	if contact := r.LastContact(); s.RaftState == ballastv1.RaftState_RAFT_STATE_LEADER {
		s.LastContact = durationpb.New(0)
	} else if !contact.IsZero() {
		s.LastContact = durationpb.New(max(time.Since(contact), 0))
	}
	if configuration, _, err := cluster.Latest(r); err == nil {
		for _, server := range configuration.Servers {
			s.Members = append(s.Members, o.memberProto(server))
		}
	}
	return s
}

// facts collects what the parts of this member report.
func (o *Service) facts() status.Facts {
	if o.cfg.Facts == nil {
		return status.Facts{}
	}
	return o.cfg.Facts()
}

// sentence says what the member is doing, and what an operator should not do about it.
func (o *Service) sentence(s *ballastv1.StatusResponse, f *status.Facts) string {
	behind := status.Sentence(f)
	if behind != "" {
		behind = "; it " + behind
	} else if s.CommitIndex > s.AppliedIndex+cluster.MaxLag {
		behind = fmt.Sprintf(", catching up: applied %d of %d entries", s.AppliedIndex, s.CommitIndex)
	}
	corrupt := o.cfg.Gate.CorruptReason()
	switch {
	case corrupt != "":
		return corrupt
	case o.cfg.Gate.Closed():
		return "is shutting down: calls go to the other members"
	case f.Dispute.Halts(), s.Leader == "" && len(f.Dispute.RolledBack) > 0:
		return status.Dispute(f.Dispute)
	case len(s.Members) == 0 && behind != "":
		return "was added to a cluster" + behind
	case len(s.Members) == 0:
		return "belongs to no cluster yet: add it to yours. Bootstrap a cluster only if you have never had one"
	case s.RaftState == ballastv1.RaftState_RAFT_STATE_LEADER:
		if len(s.Members) == 1 {
			return fmt.Sprintf("leads alone in term %d%s", s.Term, behind)
		}
		return fmt.Sprintf("leads %d members in term %d%s", len(s.Members), s.Term, behind)
	case s.Leader != "":
		return fmt.Sprintf("follows %s in term %d%s", s.Leader, s.Term, behind)
	}
	advice := "needs a majority of the voters running; nothing is lost, do not wipe data"
	if missing := f.Holding().Missing; len(missing) > 0 {
		advice = fmt.Sprintf("needs a majority of the voters running; it lacks %s of the history, do not wipe any member's data", missing)
	}
	if s.LastContact != nil {
		return fmt.Sprintf("has no leader, heard from one %s ago: %s", s.LastContact.AsDuration().Round(time.Millisecond), advice)
	}
	return "has no leader and has heard from none since it started: " + advice
}

func raftState(s raft.RaftState) ballastv1.RaftState {
	switch s {
	case raft.Follower:
		return ballastv1.RaftState_RAFT_STATE_FOLLOWER
	case raft.Candidate:
		return ballastv1.RaftState_RAFT_STATE_CANDIDATE
	case raft.Leader:
		return ballastv1.RaftState_RAFT_STATE_LEADER
	}
	return ballastv1.RaftState_RAFT_STATE_UNSPECIFIED
}
