package doctor

import (
	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/unwell"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// checkFitness finds the members that are unwell. Other checks report a member that is catching up
// or cannot be reached.
func checkFitness(c *diagnosis) {
	for _, s := range c.statuses() {
		if cause := causeOf(s.GetName(), c.statuses()); cause != "" && cause != unwell.Unreachable && !excused(s, cause) {
			c.add(c.unwell(s.GetName(), cause))
		}
	}
}

// unwell returns the finding for a member that is unwell. If the member has no time for its
// callers, that explains its delays, and a new leader would only get the same load.
func (c *diagnosis) unwell(name string, cause unwell.Cause) Finding {
	f := conditions.OfUnwell(name, cause)
	isDelay := cause == unwell.Work || cause == unwell.Answers
	if isDelay && c.overloaded(name) {
		f.What = "a majority finds it too slow to lead, because it has more load than processor time"
		f.Do, f.Page = conditions.Overloaded.Do, conditions.Overloaded.Runbook
	}
	return f
}

func excused(s *ballastv1.StatusResponse, cause unwell.Cause) bool {
	return cause != unwell.Disk && s.GetCatchUp() != nil
}

// causeOf returns why any member reports the named one as unwell, or "".
func causeOf(name string, statuses []*ballastv1.StatusResponse) unwell.Cause {
	for _, s := range statuses {
		for _, m := range s.GetUnwell() {
			if m.GetName() == name {
				return unwell.Cause(m.GetCause())
			}
		}
	}
	return ""
}

// statuses returns the answers of the listed members.
func (e *Evidence) statuses() (list []*ballastv1.StatusResponse) {
	for _, m := range e.Members {
		if m.Listed && m.Status != nil {
			list = append(list, m.Status)
		}
	}
	return list
}
