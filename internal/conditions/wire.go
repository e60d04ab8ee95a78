package conditions

import (
	"cmp"
	"slices"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Report sets the conditions of a status, and its state. It detects those that follow from the
// other fields, which must be set. found has the conditions that only the member's parts can see.
func Report(s *ballastv1.StatusResponse, found []Condition) {
	found = append(measured(s, found), found...)
	s.State = s.GetActivity()
	for _, c := range found {
		s.State += "; " + c.String()
	}
	// The activity of a member that cannot repair itself would advise waiting.
	if !slices.ContainsFunc(found, SnapshotIncomplete.Is) && !slices.ContainsFunc(found, LogIncomplete.Is) {
		found = append(ofActivity(s), found...)
	}
	if slices.ContainsFunc(found, SnapshotRefused.Is) {
		found = slices.DeleteFunc(found, CatchingUp.Is)
	}
	if s.GetPhase() == ballastv1.Phase_PHASE_NO_LEADER && slices.ContainsFunc(found, Starting.Is) { // it is too early to tell
		found = slices.DeleteFunc(found, FollowsNobody.Is)
	}
	for _, c := range found {
		s.Conditions = append(s.Conditions, &ballastv1.Condition{
			Name: c.Check, Severity: ballastv1.Severity(c.Severity), Member: c.Member, What: c.What, Do: c.Do, DoNot: c.DoNot, Runbook: c.Page,
		})
	}
}

// Of returns the conditions in a member's status, each with the affected member.
func Of(s *ballastv1.StatusResponse) (list []Condition) {
	for _, c := range s.GetConditions() {
		list = append(list, Condition{
			Check: c.GetName(), Severity: Severity(c.GetSeverity()), Member: c.GetMember(),
			What: c.GetWhat(), Do: c.GetDo(), DoNot: c.GetDoNot(), Page: c.GetRunbook(),
		})
	}
	for i := range list {
		list[i].Member = cmp.Or(list[i].Member, s.GetName())
	}
	return list
}
