package status

import (
	"maps"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/feature"
	"github.com/ballastdb/ballast/internal/quantity"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/spare"
	"github.com/ballastdb/ballast/internal/stopwatch"
	"github.com/ballastdb/ballast/internal/unwell"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/cluster"
)

// Conditions returns all conditions that a member with these facts reports.
func Conditions(f *Facts) []conditions.Condition { return conditions.Of(shown(f)) }

// shown returns the part of a member's status that follows from its facts.
func shown(f *Facts) *ballastv1.StatusResponse {
	s := &ballastv1.StatusResponse{Activity: string(f.Progress.Phase)}
	Show(s, f)
	return s
}

// panicNotice is for how long a panic is reported.
const panicNotice = 15 * time.Minute

// longestRush is how long it may take to write the renewals of one midnight.
const longestRush = time.Minute

// detect returns the conditions that follow from facts which the status has no fields for.
func detect(f *Facts) (found []conditions.Condition) {
	if !f.CertificateEnds.IsZero() {
		found = conditions.OfCertificate(f.CertificateEnds.Add(-f.CertificateLife), f.CertificateEnds, f.Now())
	}
	if len(found) > 0 && f.EndingAuthority != "" {
		found[0] = conditions.CausedByAuthority(found[0], f.EndingAuthority)
	}
	if f.Disk != nil && f.Disk.Err != nil {
		found = append(found, conditions.OfDiskError(f.Disk.Err))
	}
	found = slices.Concat(found, ofFirstSeconds(f), ofSnapshots(f), atLimits(f), ofIndex(f.Journal), ofCallers(f.Callers, f.Now()))
	if waiting := f.Calls.Waiting; suffers(waiting) {
		found = append(found, conditions.CallsWait.New("its callers have waited for %.0f s of the last minute", waiting.Recent.Seconds()))
	}
	if failing := f.Calls.Failing; suffers(failing) {
		found = append(found, conditions.CallsFail.New("calls to it have failed for %.0f s of the last minute", failing.Recent.Seconds()))
	}
	if p := f.Panics; p.Count > 0 && time.Since(p.At) < panicNotice {
		found = append(found, conditions.Panicked.New("it has survived %s, and the last one interrupted %s: %v",
			render.Count(p.Count, "panic", "panics"), p.Work, p.Last))
	}
	if f.Fitness.CutOff {
		found = append(found, conditions.CannotForward.New(cannotForward))
	}
	if leader, why := f.Fitness.Excuse(); why != "" {
		found = append(found, conditions.LeaderStays.New("it is slow, and keeps the lead because %s", why).About(cluster.Name(leader)))
	}
	if f.Raft.State != raft.Leader { // the rest is the same on all members
		return found
	}
	for _, id := range slices.Sorted(maps.Keys(f.Fitness.Unwell)) {
		if cause := f.Fitness.Unwell[id]; cause != unwell.Unreachable { // that member is silent, not slow
			found = append(found, conditions.OfUnwell(cluster.Name(id), cause))
		}
	}
	if f.UnservedVersion != 0 {
		found = append(found, conditions.VersionNotServed.New("%s", feature.NotServed(f.UnservedVersion)))
	}
	if f.Workers != nil {
		found = append(found, conditions.OfPredecessor(f.Workers())...)
	}
	if f.Rivals != nil {
		found = append(found, f.Rivals()...)
	}
	if f.Precautions.WorkersWait() {
		found = append(found, conditions.OfRestore(f.Precautions.MayBeCopy))
	} else if f.PricedTopUpsWait {
		found = append(found, conditions.PricedTopUpsWait.New("%s", conditions.PricedTopUpsWait.Cause))
	}
	if f.RenewalsOverdue > longestRush {
		found = append(found, conditions.RenewalsBehind.New(
			"missed renewals and ends of grants are still being written, and the oldest is %s old",
			quantity.Duration(f.RenewalsOverdue.Truncate(time.Minute))))
	}
	if f.Precautions.ExpirySuspended {
		found = append(found, conditions.ExpirySuspended.New("%s", conditions.ExpirySuspended.Cause))
	}
	if f.RefusedLostNumber {
		found = append(found, conditions.LostNumbers.New("%s", conditions.LostNumbers.Cause))
	}
	return found
}

// firstContact is how long a member that has just started may wait for a leader before that is a
// fault. The leader retries a member that was down only after a pause, and an election takes time.
const firstContact = 10 * time.Second

// ofFirstSeconds returns the condition of a member that does not know yet whether all is well.
func ofFirstSeconds(f *Facts) []conditions.Condition {
	switch {
	case f.Dispute.Halts(): // waiting would not help
	case f.Progress.Phase == PhaseNoLeader && !f.Progress.Told && time.Since(f.Up) < firstContact:
		return []conditions.Condition{conditions.Starting.New("it is starting, and has not heard from a leader yet")}
	case f.Disk != nil && f.Disk.Untried:
		return []conditions.Condition{conditions.Starting.New(conditions.AwaitsTrialWrite)}
	}
	return nil
}

// ofSnapshots returns the conditions of a member that cannot take snapshots, or receive them. The
// next snapshot makes up for a single failure.
func ofSnapshots(f *Facts) (found []conditions.Condition) {
	if s := f.Snapshots; s != nil && s.FailedInARow > 1 {
		found = append(found, conditions.SnapshotsFail.New("its last %d snapshots have failed, so its log grows: %v", s.FailedInARow, s.Cause))
	}
	if f.Refusal != nil {
		found = append(found, conditions.SnapshotRefused.New("it cannot catch up, because it refuses the leader's snapshot: %v", f.Refusal))
	}
	return found
}

// suffers reports whether callers have suffered for longer than a failover takes, and still do.
func suffers(t stopwatch.Tally) bool {
	return t.Recent >= 10*time.Second && time.Since(t.Ended) <= 15*time.Second
}

// Conditions names, on a leader, the voters that do not replicate. A voter must answer, and have
// the entries that the leader had applied rateWindow ago. A new leader first gives the voters time
// to answer.
func (s *Progress) Conditions() (found []conditions.Condition) {
	term, leads := cluster.Leads(s.cfg.Raft)
	if !leads {
		return nil
	}
	var due uint64
	s.mu.Lock()
	if len(s.applied.samples) > 0 {
		due = s.applied.samples[0].value
	}
	isNew := s.ledTerm != term || s.cfg.Now().Sub(s.ledSince) < firstAnswer
	s.mu.Unlock()
	if isNew {
		return nil
	}
	for _, server := range s.others() {
		if server.Suffrage == raft.Voter && !s.cfg.Follows(server.ID, term, due) {
			found = append(found, conditions.NotReplicating.New("it does not keep up with the leader's log").About(cluster.Name(server.ID)))
		}
	}
	return found
}

// NoSpare returns, on a leader, the condition that a voter must not stop. f has all other
// conditions of this member.
func (s *Progress) NoSpare(f *Facts) []conditions.Condition {
	term, leads := cluster.Leads(s.cfg.Raft)
	s.mu.Lock()
	reports, asked := s.holders.by, s.holders.term == term
	s.mu.Unlock()
	if !leads || !asked {
		return nil
	}
	voters := spare.Voters{spare.VoterOf(cluster.Name(s.cfg.LocalID), shown(f))}
	for _, server := range s.others() {
		if server.Suffrage == raft.Voter {
			voters = append(voters, spare.VoterOf(cluster.Name(server.ID), reports[server.ID].status))
		}
	}
	if err := voters.Spare(); err != nil && !voters.TooFew() {
		return []conditions.Condition{conditions.NoSpare.New("%v", err)}
	}
	return nil
}
