package doctor

import (
	"slices"

	"github.com/ballastdb/ballast/internal/conditions"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// OldAddress returns the member address at which a member is still listed after a move, or "".
func OldAddress(s *ballastv1.StatusResponse) string {
	for _, m := range s.GetMembers() {
		if m.GetId() == s.GetId() && s.GetMemberAddress() != "" && m.GetMemberAddress() != s.GetMemberAddress() {
			return m.GetMemberAddress()
		}
	}
	return ""
}

// checkAddresses finds members whose new address the cluster has not recorded.
func checkAddresses(c *diagnosis) {
	for _, m := range c.Members {
		old := OldAddress(m.Status)
		if old == "" {
			continue
		}
		f := conditions.Moved.New("it runs at %s, but the cluster lists it at %s", m.Status.GetMemberAddress(), old).About(m.Name)
		if reported := conditions.Of(m.Status); slices.ContainsFunc(reported, conditions.Moved.Is) { // it knows the obstacle
			f.What += "; " + reported[slices.IndexFunc(reported, conditions.Moved.Is)].What
		}
		if c.Leader == "" {
			f = f.CriticalIf(true).Advise("give each member all new member addresses in peers, and restart it")
		}
		c.add(f)
	}
}
