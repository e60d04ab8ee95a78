// Package survey combines the members' answers into one description of the cluster. The command
// line and the console both use it, so that they give the doctor the same evidence.
package survey

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/conditions"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/doctor"
)

// The roles of members. Unlisted means that no configuration names the member.
const (
	Leader   = "leader"
	Voter    = "voter"
	NonVoter = "non-voter"
	Unlisted = "unknown"
)

// Member is one member, whether it has answered or not.
type Member struct {
	doctor.Member
	// Role is Leader for at most one member. Address is the client address.
	Role, Address string
	// Listing is its entry in the configuration, or nil.
	Listing *ballastv1.Member
	// Answer is zero if it did not answer.
	Answer client.MemberStatus
	// Lag is how many log entries its state is behind the newest committed entry; nil if unknown.
	Lag *uint64
	// Digest is the digest of its state at the cluster's DigestIndex; empty if unknown.
	Digest string
}

// Cluster is the cluster, as all members together describe it.
type Cluster struct {
	// Newest is the answer whose configuration counts; nil if no member answered.
	Newest *ballastv1.StatusResponse
	// Members are in order of their names.
	Members []*Member
	// Leader is the leader's name; empty if no leader answers.
	Leader string
	// Voters is 0 if no configuration is known. ReachableVoters have answered and started.
	Voters, ReachableVoters int
	// DigestIndex is the newest checkpoint that all answering members have; 0 if there is none.
	DigestIndex uint64
	// DigestsEqual is nil if there is nothing to compare.
	DigestsEqual *bool
}

// Of combines the members' answers. explain words the error of a member that gave no answer.
func Of(answers []client.MemberStatus, explain func(error) string) *Cluster {
	return Among(Newest(answers).GetMembers(), answers, explain)
}

// Among is like Of, for a caller that knows the members from elsewhere.
func Among(members []*ballastv1.Member, answers []client.MemberStatus, explain func(error) string) *Cluster {
	c := &Cluster{Newest: Newest(answers)}
	for _, listing := range members {
		c.addListed(listing)
	}
	for _, a := range answers {
		if a.Status == nil {
			c.addSilent(a, explain)
		} else {
			c.addAnswer(a)
		}
	}
	c.findNamesakes()
	slices.SortFunc(c.Members, func(a, b *Member) int { return strings.Compare(a.Name, b.Name) })
	c.Leader = doctor.Leader(c.Evidence(time.Time{}, doctor.Callers{}).Members)
	for _, m := range c.Members {
		if m.Voter && m.Started() {
			c.ReachableVoters++
		}
		if m.Voter && m.Name == c.Leader {
			m.Role = Leader
		}
	}
	c.measureLag()
	c.compareDigests()
	return c
}

// Evidence returns what the doctor can learn from the answers. Its members are in the order of
// Members.
func (c *Cluster) Evidence(at time.Time, callers doctor.Callers) *doctor.Evidence {
	e := &doctor.Evidence{
		At: at, Leader: c.Leader, Callers: callers, DigestsDiffer: c.DigestsEqual != nil && !*c.DigestsEqual, DigestIndex: c.DigestIndex,
	}
	for _, m := range c.Members {
		e.Members = append(e.Members, new(m.Member))
		if m.Role == Leader && m.Status != nil {
			e.Callers.LeaderVersion = m.Status.GetVersion()
		}
	}
	return e
}

// Started reports whether the member has answered, and has loaded its state.
func (m *Member) Started() bool { return m.Status != nil && !doctor.Starts(m.Status) }

// Newest returns the answer of the member that has seen the most, in the latest recovery
// epoch. Its configuration counts.
func Newest(answers []client.MemberStatus) *ballastv1.StatusResponse {
	var newest *ballastv1.StatusResponse
	for _, a := range answers {
		s := a.Status
		if s == nil {
			continue
		}
		older := newest == nil || len(newest.GetMembers()) == 0 && len(s.GetMembers()) > 0
		if !older && len(s.GetMembers()) > 0 {
			older = cmp.Or(cmp.Compare(s.GetRecoveryEpoch(), newest.GetRecoveryEpoch()), cmp.Compare(s.GetTerm(), newest.GetTerm()),
				cmp.Compare(seen(s), seen(newest))) > 0
		}
		if older {
			newest = s
		}
	}
	return newest
}

// seen returns the log index up to which a member knows the changes of the configuration. After a
// start, it applies its log only once there is a leader.
func seen(s *ballastv1.StatusResponse) uint64 {
	if s.GetLeader() == "" {
		return max(s.GetAppliedIndex(), s.GetLastLogIndex())
	}
	return s.GetAppliedIndex()
}

func (c *Cluster) addListed(listing *ballastv1.Member) {
	m := c.add(listing.GetName(), listing.GetClientAddress())
	m.Listing, m.Listed = listing, true
	m.Role = NonVoter
	if listing.GetRole() == ballastv1.Role_ROLE_VOTER {
		m.Role, m.Voter = Voter, true
		c.Voters++
	}
}

func (c *Cluster) add(name, address string) *Member {
	m := &Member{Name: name, Err: "did not answer", Role: Unlisted, Address: address}
	c.Members = append(c.Members, m)
	return m
}

// find returns the first member that matches, or nil.
func (c *Cluster) find(matches func(*Member) bool) *Member {
	if i := slices.IndexFunc(c.Members, matches); i >= 0 {
		return c.Members[i]
	}
	return nil
}

func (c *Cluster) addAnswer(a client.MemberStatus) {
	id := a.Status.GetId()
	m := c.find(func(m *Member) bool {
		return m.Listed && m.Listing.GetId() == id || m.Status != nil && m.Status.GetId() == id
	})
	if m == nil {
		m = c.add(a.Status.GetName(), "")
	}
	m.Answer, m.Status = a, a.Status
	m.Asked, m.Took = a.Asked, a.Took
	m.Err, m.Refused = "", false
	m.Address = cmp.Or(m.Address, a.Status.GetClientAddress())
}

// addSilent records why an endpoint did not answer. An endpoint that is not in the configuration
// may be another name for a listed member. So it is shown only if there is no configuration.
func (c *Cluster) addSilent(a client.MemberStatus, explain func(error) string) {
	m := c.find(func(m *Member) bool { return m.Listed && m.Address == a.Endpoint })
	if m == nil && c.Voters == 0 {
		m = c.add(a.Endpoint, a.Endpoint)
	}
	if m != nil && m.Status == nil {
		var said *client.StatusError
		m.Err = explain(a.Err)
		m.Refused = errors.As(a.Err, &said) && (said.Code == codes.PermissionDenied || said.Code == codes.Unauthenticated)
	}
}

// findNamesakes notes the silent members whose name a process with another data directory uses. If
// that directory was replaced, the member is listed only once.
func (c *Cluster) findNamesakes() {
	for _, other := range slices.Clone(c.Members) {
		s := other.Status
		silent := c.find(func(m *Member) bool { return m.Listed && m.Name == other.Name && m.Status == nil })
		sameHistory := s.GetClusterId() == c.Newest.GetClusterId() && s.GetRecoveryEpoch() == c.Newest.GetRecoveryEpoch()
		if silent == nil || s == nil || s.GetLeader() != "" || !sameHistory || conditions.Halted(s) {
			continue
		}
		silent.Namesake = s
		if doctor.Replaced(s) {
			silent.Err = "runs on a data directory that a newer one has replaced"
			c.Members = slices.DeleteFunc(c.Members, func(m *Member) bool { return m == other })
		}
	}
}
