package doctor

import (
	"slices"

	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/unwell"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// checkReported adds the conditions that the members report. It runs last, and leaves out what
// another check has found, because the other checks know more details.
func checkReported(c *diagnosis) {
	for _, m := range c.answering() {
		known := c.found
		for _, f := range conditions.Of(m.Status) {
			switch f.Check {
			case conditions.NoSpare.Name, conditions.TwoHistories.Name, conditions.WorkersWait.Name, conditions.LostNumbers.Name,
				conditions.ArchivePredecessor.Name, conditions.ExpirySuspended.Name, conditions.PricedTopUpsWait.Name,
				conditions.RenewalsBehind.Name, conditions.RestoreUnfinished.Name, conditions.SinkNameTaken.Name:
				f.Member = "" // these are about the whole cluster
			case conditions.CallerCertificateEnding.Name: // several members see each caller
				f.Member = ""
				if !slices.Contains(c.found, f) {
					c.add(f)
				}
				continue
			case conditions.Blank.Name:
				f = f.CriticalIf(c.Leader == "")
			case conditions.MemoryLow.Name:
				f.What += largestLedgers(m)
			}
			if !c.explained(m, f) && !slices.ContainsFunc(known, func(k Finding) bool { return k.Check == f.Check && k.Member == f.Member }) {
				c.add(f)
			}
		}
	}
}

// explained reports whether a member's condition is only the effect of another finding.
func (c *diagnosis) explained(reporter *Member, f Finding) bool {
	switch f.Check {
	case conditions.FollowsNobody.Name:
		return c.Leader == "" || causeOf(f.Member, c.statuses()) == unwell.Disk
	case conditions.NotReplicating.Name:
		m := c.named(f.Member)
		return m != nil && (m.Status == nil || Starts(m.Status) || conditions.IsStarting(m.Status) || m.Status.GetCatchUp() != nil)
	case conditions.Unreachable.Name: // checkWays knows more
		m := c.named(f.Member)
		return reporter.Examination != nil || m == nil || m.Status == nil || !takesPart(m.Status) || !takesPart(reporter.Status) ||
			c.Leader != "" && (m.Status.GetLeader() == "" || reporter.Status.GetLeader() == "")
	case conditions.NoSpare.Name: // if all voters answer, checkQuorum has newer answers than the leader
		all, answer := c.voters()
		return answer == all || c.leaderReports(conditions.WritesBlocked)
	}
	return conditions.Disputed.Is(f) || conditions.Unwell.Is(f) // checkDisputes and checkFitness decide, because they see all members
}

// takesPart reports whether a member is expected to answer the others at its listed address.
func takesPart(s *ballastv1.StatusResponse) bool {
	return !Starts(s) && !conditions.IsStarting(s) && !conditions.Halted(s) && OldAddress(s) == ""
}

// leaderReports reports whether the leader has a condition of this kind.
func (c *diagnosis) leaderReports(kind *conditions.Kind) bool {
	leader := c.named(c.Leader)
	return leader != nil && slices.ContainsFunc(conditions.Of(leader.Status), kind.Is)
}

// overloaded reports whether the named member is overloaded, or has just begun to be. An empty name
// stands for any member.
func (c *diagnosis) overloaded(name string) bool {
	return slices.ContainsFunc(c.answering(), func(m *Member) bool {
		isMeant := name == "" || name == m.Name
		return isMeant && slices.ContainsFunc(conditions.Of(m.Status), func(f Finding) bool {
			return conditions.Overloaded.Is(f) || conditions.Busy.Is(f)
		})
	})
}

// checkExaminations finds members that failed to examine themselves.
func checkExaminations(c *diagnosis) {
	for _, m := range c.Members {
		if m.Listed && m.ExamineErr != "" {
			c.add(conditions.NotExamined.New("it reports its status, but did not examine itself: %s", m.ExamineErr).About(m.Name))
		}
	}
}
