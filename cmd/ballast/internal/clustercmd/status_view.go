package clustercmd

import (
	"cmp"
	"encoding/hex"
	"slices"
	"strings"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/copies"
	"github.com/ballastdb/ballast/internal/grpctext"
	"github.com/ballastdb/ballast/internal/quantity"
	"github.com/ballastdb/ballast/internal/timetext"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/doctor"
)

// memberView is a member in JSON. If it did not answer, the fields that only the member itself
// knows are null or empty.
type memberView struct {
	Name string `json:"name"`
	// Role is "leader" for at most one member, otherwise "voter" or "non-voter". It is "unknown" if
	// no configuration names the member.
	Role         string  `json:"role"`
	Reachable    bool    `json:"reachable"`
	State        string  `json:"state"`
	PID          *int64  `json:"pid"`
	AppliedIndex *uint64 `json:"applied_index"`
	// LagEntries is how many log entries its state is behind the newest committed entry that any
	// member knows.
	LagEntries *uint64 `json:"lag_entries"`
	// Digest is the digest of its state at the status' digest_index.
	Digest      string `json:"digest"`
	DigestIndex uint64 `json:"digest_index"`
	Term        uint64 `json:"term"`
	Version     string `json:"version"`
	// OldestClusterVersion and NewestClusterVersion are the range that its program supports. If the
	// member does not answer, the newest is what it last reported to the cluster. 0 means unknown.
	OldestClusterVersion uint32 `json:"oldest_cluster_version"`
	NewestClusterVersion uint32 `json:"newest_cluster_version"`
	ClientAddress        string `json:"client_address"`
	memberDetail
	// Error says why it did not answer.
	Error string `json:"error,omitempty"`

	voter  bool
	status *ballastv1.StatusResponse
	// namesake is as in doctor.Member.
	namesake *ballastv1.StatusResponse
	// refused means that Error is its refusal of the caller's certificate or token.
	refused bool
	// asked says at which address and when it was asked, and how long the answer took.
	asked client.MemberStatus
}

// statusView is the cluster, as all members together describe it.
type statusView struct {
	ClusterID string `json:"cluster_id"`
	// RecoveryEpoch counts the cluster's recoveries from a lost majority, in its upper half; 0 if
	// there was none.
	RecoveryEpoch uint64 `json:"recovery_epoch"`
	// Leader is the leader's name; empty if no leader answers.
	Leader string `json:"leader"`
	Term   uint64 `json:"term"`
	// Voters is the number of voters in the newest configuration. ReachableVoters is how many of
	// them answered and have started.
	Voters          int `json:"voters"`
	ReachableVoters int `json:"reachable_voters"`
	// ReplicatingVoters is how many voters keep up with the log, as the leader sees them, including
	// the leader. It is null without a leader of 0.6.0 or newer.
	ReplicatingVoters *int `json:"replicating_voters"`
	// DigestIndex is the newest checkpoint that all answering members have; 0 if there is none.
	DigestIndex uint64 `json:"digest_index"`
	// DigestsEqual is null if there is nothing to compare.
	DigestsEqual *bool `json:"digests_equal"`
	// EffectiveIDWindowSeconds is how long operation ids are remembered at present. Older ones are
	// refused.
	EffectiveIDWindowSeconds float64 `json:"effective_id_window_seconds"`
	Horizon                  string  `json:"horizon"`
	JournalLength            uint64  `json:"journal_length"`
	// HistoryCopies is the least number of copies of any entry; null if no member has started.
	HistoryCopies *int `json:"history_copies"`
	// HistoryMissing has the entries without a copy.
	HistoryMissing copies.Ranges `json:"history_missing,omitempty"`
	// OldestEntry is the first entry that has not expired. OldestEntryTime is set only if others
	// have expired.
	OldestEntry     uint64        `json:"oldest_entry"`
	OldestEntryTime string        `json:"oldest_entry_time,omitempty"`
	ClusterVersion  uint32        `json:"cluster_version"`
	Members         []*memberView `json:"members"`
	// Workers is absent if there are none, or if the leader did not list them.
	Workers []workerView `json:"workers,omitempty"`
	// TestClock is the time of the cluster's test clock; absent if it follows real time.
	TestClock string `json:"test_clock,omitempty"`
	// WriteProblem is why the leader would not let a write pass; absent if it would.
	WriteProblem string `json:"write_problem,omitempty"`
	// Problems are in words; empty if there are none.
	Problems []string `json:"problems"`
	// Conditions has the problems and the notes as values, like the doctor's findings.
	Conditions []conditions.Condition `json:"conditions"`

	// hints name endpoints that resolve to this machine by mistake.
	hints []string
	// needsTLS means that a member requires certificates, and the caller had none.
	needsTLS bool
	// noAddresses means that the default addresses were asked.
	noAddresses bool
}

// viewStatus combines the members' answers.
func viewStatus(answers []client.MemberStatus) *statusView {
	v := &statusView{Members: []*memberView{}}
	newest := newestStatus(answers)
	v.ClusterID, v.RecoveryEpoch, v.Term = newest.GetClusterId(), newest.GetRecoveryEpoch(), newest.GetTerm()
	v.OldestEntry, v.OldestEntryTime = newest.GetOldestSequence(), timetext.Format(newest.GetOldestTime())
	v.Horizon, v.JournalLength = timetext.Format(newest.GetHorizon()), newest.GetJournalLength()
	v.EffectiveIDWindowSeconds, v.ClusterVersion = newest.GetEffectiveWindow().AsDuration().Seconds(), newest.GetClusterVersion()
	v.TestClock = timetext.Format(newest.GetClock().GetTestTime())
	v.listMembers(newest, answers)
	v.findLeader()
	v.measureLag()
	v.compareDigests()
	v.needsTLS = slices.ContainsFunc(answers, func(a client.MemberStatus) bool { return cli.NeedsTLS(a.Err) })
	for _, a := range answers {
		if a.Err == nil {
			continue
		}
		if misled := grpctext.Misled(a.Endpoint, a.Err.Error()); misled != "" {
			v.hints = append(v.hints, misled+".")
		}
	}
	v.diagnose(doctor.Callers{})
	v.countCopies()
	return v
}

// newestStatus returns the answer of the member that has seen the most, in the latest recovery
// epoch. Its configuration counts.
func newestStatus(answers []client.MemberStatus) *ballastv1.StatusResponse {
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

func (v *statusView) listMembers(newest *ballastv1.StatusResponse, answers []client.MemberStatus) {
	byID := make(map[string]*memberView)
	byAddress := make(map[string]*memberView)
	for _, m := range newest.GetMembers() {
		member := &memberView{
			Name: m.GetName(), Role: "voter", ClientAddress: m.GetClientAddress(), Error: "did not answer",
			NewestClusterVersion: m.GetNewestClusterVersion(),
		}
		if member.voter = m.GetRole() == ballastv1.Role_ROLE_VOTER; !member.voter {
			member.Role = "non-voter"
		} else {
			v.Voters++
		}
		byID[m.GetId()], byAddress[m.GetClientAddress()] = member, member
		v.Members = append(v.Members, member)
	}
	for _, a := range answers {
		if a.Status == nil {
			v.addSilent(byAddress[a.Endpoint], a)
			continue
		}
		member := byID[a.Status.GetId()]
		if member == nil {
			member = &memberView{Name: a.Status.GetName(), Role: "unknown", ClientAddress: a.Status.GetClientAddress()}
			byID[a.Status.GetId()] = member
			v.Members = append(v.Members, member)
		}
		member.answered(a.Status)
		member.asked = a
	}
	v.findNamesakes()
	slices.SortFunc(v.Members, func(a, b *memberView) int { return strings.Compare(a.Name, b.Name) })
	for _, m := range v.Members {
		if m.voter && m.Reachable && !doctor.Starts(m.status) {
			v.ReachableVoters++
		}
	}
}

// findNamesakes notes the silent members whose name a process with another data directory uses. If
// that directory was replaced, the member is listed only once.
func (v *statusView) findNamesakes() {
	for _, other := range slices.Clone(v.Members) {
		s := other.status
		i := slices.IndexFunc(v.Members, func(m *memberView) bool { return m.Role != "unknown" && m.Name == other.Name && !m.Reachable })
		sameHistory := s.GetClusterId() == v.ClusterID && s.GetRecoveryEpoch() == v.RecoveryEpoch && !conditions.Halted(s)
		if i < 0 || s == nil || s.GetLeader() != "" || !sameHistory {
			continue
		}
		v.Members[i].namesake = s
		if doctor.Replaced(s) {
			v.Members[i].Error = "runs on a data directory that a newer one has replaced"
			v.Members = slices.DeleteFunc(v.Members, func(m *memberView) bool { return m == other })
		}
	}
}

// addSilent records why an endpoint did not answer. An endpoint that is not in the configuration
// may be another name for a listed member. So it is shown only if there is no configuration.
func (v *statusView) addSilent(member *memberView, a client.MemberStatus) {
	if member == nil && v.Voters > 0 {
		return
	}
	if member == nil {
		member = &memberView{Name: a.Endpoint, Role: "unknown", ClientAddress: a.Endpoint}
		v.Members = append(v.Members, member)
	}
	if !member.Reachable {
		member.Error, member.refused = cli.InWords(a.Err), cli.RoleRefused(a.Err)
	}
}

func (m *memberView) answered(s *ballastv1.StatusResponse) {
	pid := s.GetPid()
	m.status, m.Reachable, m.Error, m.refused = s, true, "", false
	m.State, m.PID, m.Term, m.Version = s.GetState(), &pid, s.GetTerm(), s.GetVersion()
	if applied := s.GetAppliedIndex(); !doctor.Starts(s) {
		m.AppliedIndex = &applied
	}
	m.OldestClusterVersion, m.NewestClusterVersion = s.GetOldestClusterVersion(), s.GetNewestClusterVersion()
	m.memberDetail = viewDetail(s)
	if m.ClientAddress == "" {
		m.ClientAddress = s.GetClientAddress()
	}
}

// findLeader finds the leader, and counts the voters that replicate from it.
func (v *statusView) findLeader() {
	v.Leader = doctor.Leader(v.evidence(doctor.Callers{}).Members)
	for _, m := range v.Members {
		if !m.voter || m.Name != v.Leader {
			continue
		}
		m.Role = "leader"
		v.Term, v.WriteProblem = m.Term, m.status.GetWriteProblem()
		if m.status.GetActivity() != "" { // an older leader does not report them
			stuck := slices.DeleteFunc(conditions.Of(m.status), func(c conditions.Condition) bool { return !conditions.NotReplicating.Is(c) })
			v.ReplicatingVoters = new(v.Voters - len(stuck))
		}
	}
}

// countCopies counts the copies of the history, if the members share one history.
func (v *statusView) countCopies() {
	tally, lacking := v.evidence(doctor.Callers{}).Copies()
	if (tally.Least > 0 || len(lacking) > 0) && !v.twoHistories() {
		v.HistoryCopies, v.HistoryMissing = &tally.Least, tally.Lost
	}
}

func (v *statusView) measureLag() {
	newest := uint64(0)
	for _, m := range v.Members {
		if !v.leftBehind(m) {
			newest = max(newest, m.status.GetCommitIndex(), m.status.GetAppliedIndex())
		}
	}
	for _, m := range v.Members {
		if m.status != nil && !doctor.Starts(m.status) && !v.leftBehind(m) {
			lag := newest - m.status.GetAppliedIndex()
			m.LagEntries = &lag
		}
	}
}

// compareDigests finds the newest checkpoint that every answering member has. It ignores members
// without any checkpoint: a new member has no state yet.
func (v *statusView) compareDigests() {
	digests := make(map[uint64]map[*memberView]string)
	answered := 0
	for _, m := range v.Members {
		if m.Role == "unknown" || len(m.status.GetCheckpoints()) == 0 {
			continue
		}
		answered++
		for _, c := range m.status.GetCheckpoints() {
			if digests[c.GetIndex()] == nil {
				digests[c.GetIndex()] = make(map[*memberView]string)
			}
			digests[c.GetIndex()][m] = hex.EncodeToString(c.GetDigest())
		}
	}
	for index, of := range digests {
		if len(of) == answered && index > v.DigestIndex {
			v.DigestIndex = index
		}
	}
	if v.DigestIndex == 0 {
		return
	}
	equal, first := true, ""
	for m, digest := range digests[v.DigestIndex] {
		m.Digest, m.DigestIndex = digest, v.DigestIndex
		if first == "" {
			first = digest
		}
		equal = equal && digest == first
	}
	if answered > 1 {
		v.DigestsEqual = &equal
	}
}

func (v *statusView) names(of func(*memberView) bool) string {
	var names []string
	for _, m := range v.Members {
		if of(m) {
			names = append(names, m.Name)
		}
	}
	return strings.Join(names, ", ")
}

func (v *statusView) window() string {
	window := time.Duration(v.EffectiveIDWindowSeconds * float64(time.Second))
	return quantity.Duration(window.Round(time.Second))
}
