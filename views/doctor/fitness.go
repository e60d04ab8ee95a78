package doctor

import (
	"slices"

	"github.com/ballastdb/ballast/internal/unwell"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Fitness returns why a write would not pass, as a critical finding, and a warning for each member
// that is unwell. leader is empty if none has answered. The status shows the same findings.
func Fitness(leader string, statuses []*ballastv1.StatusResponse) (found []Finding) {
	if name := SilentLeader(statuses); leader == "" && name != "" {
		found = append(found, Finding{
			Check: "leader-silent", Severity: Critical, Member: name, Page: pageLeader,
			What: "the others follow it, but it does not answer at its client address",
			Do: "check again in a few seconds: they replace a leader that they cannot reach either; " +
				"if it stays, check the network and the firewall between this machine and " + name,
			DoNot: "do not restart the other members",
		})
	}
	for _, s := range statuses {
		if s.GetName() == leader && s.GetWriteProblem() != "" {
			found = append(found, Finding{
				Check: "writes-blocked", Severity: Critical, Member: leader, Page: pageSlow, What: "it leads, but " + s.GetWriteProblem(),
				Do: "remove that cause; writes then pass again by themselves", DoNot: "do not restart all members: nothing is lost",
			})
		}
		// Other checks report a member that is catching up or cannot be reached.
		if cause := causeOf(s.GetName(), statuses); cause != "" && cause != unwell.Unreachable && !excused(s, cause) {
			found = append(found, Finding{
				Check: "unwell", Severity: Warning, Member: s.GetName(), Page: pageSlow,
				What: "it is unwell, and leads only if no other member can: " + cause.Text(),
				Do:   "look after its host; it may lead again as soon as it is well", DoNot: "do not stop another voter before that",
			})
		}
	}
	return found
}

func excused(s *ballastv1.StatusResponse, cause unwell.Cause) bool {
	return cause != unwell.Disk && s.GetCatchUp() != nil
}

// SilentLeader returns the leader that the members in the newest term follow, if it has not
// answered itself. Otherwise it returns "".
func SilentLeader(statuses []*ballastv1.StatusResponse) string {
	var newest *ballastv1.StatusResponse
	for _, s := range statuses {
		if s.GetTerm() > newest.GetTerm() || s.GetTerm() == newest.GetTerm() && s.GetLeader() == "" {
			newest = s
		}
	}
	if slices.ContainsFunc(statuses, func(s *ballastv1.StatusResponse) bool { return s.GetName() == newest.GetLeader() }) {
		return ""
	}
	return newest.GetLeader()
}

// Unreachable reports whether a majority gets no answer at the named member's client address.
func Unreachable(name string, statuses []*ballastv1.StatusResponse) bool {
	return causeOf(name, statuses) == unwell.Unreachable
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

func checkFitness(c *diagnosis) {
	if all, answer := c.voters(); answer > all/2 {
		c.found = append(c.found, Fitness(c.Leader, c.statuses())...)
	}
}

// statuses returns the answers of the listed members.
func (c *diagnosis) statuses() (list []*ballastv1.StatusResponse) {
	for _, m := range c.answering() {
		if m.Listed {
			list = append(list, m.Status)
		}
	}
	return list
}
