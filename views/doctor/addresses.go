package doctor

import (
	"fmt"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

const pageAddresses = "docs/runbooks/addresses.md"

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
		f := Finding{
			Check: "moved", Severity: Warning, Member: m.Name, Page: pageAddresses,
			What:  fmt.Sprintf("it runs at %s, but the cluster lists it at %s", m.Status.GetMemberAddress(), old),
			Do:    "check again in a few seconds; if it stays so, ballast status says why the leader does not record the address",
			DoNot: "do not remove it or run ballast cluster recover: its data is whole",
		}
		if c.Leader == "" {
			f.Severity = Critical
			f.Do = "give each member all new member addresses in peers, and restart it"
		}
		c.add(f)
	}
}
