package clustercmd

import (
	"cmp"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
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
	// Leader is the leader's name; empty if there is none that a majority can follow.
	Leader string `json:"leader"`
	Term   uint64 `json:"term"`
	// Voters is the number of voters in the newest configuration. ReachableVoters is how many of
	// them answered and have started.
	Voters          int `json:"voters"`
	ReachableVoters int `json:"reachable_voters"`
	// DigestIndex is the newest checkpoint that all answering members have; 0 if there is none.
	DigestIndex uint64 `json:"digest_index"`
	// DigestsEqual is null if there is nothing to compare.
	DigestsEqual *bool `json:"digests_equal"`
	// EffectiveIDWindowSeconds is how long operation ids are remembered at present. Older ones are
	// refused.
	EffectiveIDWindowSeconds float64 `json:"effective_id_window_seconds"`
	Horizon                  string  `json:"horizon"`
	JournalLength            uint64  `json:"journal_length"`
	copiesView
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

	// needsTLS means that a member requires certificates, and the caller had none.
	needsTLS bool
}

// viewStatus combines the members' answers.
func viewStatus(answers []client.MemberStatus) *statusView {
	v := &statusView{Members: []*memberView{}, Problems: []string{}}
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
	v.findProblems(newest != nil)
	v.countCopies()
	for _, a := range answers {
		if a.Err == nil {
			continue
		}
		if misled := grpctext.Misled(a.Endpoint, a.Err.Error()); misled != "" {
			v.Problems = append(v.Problems, misled+".")
		}
	}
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
				cmp.Compare(s.GetAppliedIndex(), newest.GetAppliedIndex())) > 0
		}
		if older {
			newest = s
		}
	}
	return newest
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
	slices.SortFunc(v.Members, func(a, b *memberView) int { return strings.Compare(a.Name, b.Name) })
	for _, m := range v.Members {
		if m.voter && m.Reachable && !doctor.Starts(m.status) {
			v.ReachableVoters++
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

// findLeader finds the voter that leads in the newest term. Without a majority that follows it,
// there is no leader.
func (v *statusView) findLeader() {
	var leader *memberView
	for _, m := range v.Members {
		leads := m.voter && m.status.GetRaftState() == ballastv1.RaftState_RAFT_STATE_LEADER
		if leads && (leader == nil || m.Term > leader.Term) {
			leader = m
		}
	}
	if leader != nil && v.hasMajority() {
		leader.Role, v.Leader, v.Term = "leader", leader.Name, leader.Term
		v.WriteProblem = leader.status.GetWriteProblem()
	}
}

func (v *statusView) hasMajority() bool { return v.ReachableVoters > v.Voters/2 }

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

func (v *statusView) findProblems(answered bool) {
	add := func(format string, args ...any) { v.Problems = append(v.Problems, fmt.Sprintf(format, args...)) }
	for _, m := range v.Members {
		if f := m.rejection(); f != nil {
			add("%s: %s. What to do: %s", m.Name, f.What, f.Do)
		}
	}
	if conflict := v.twoHistories(); conflict != "" { // all other advice assumes one history
		add("%s", conflict)
		return
	}
	v.Problems = append(v.Problems, v.rolledBack()...)
	blank := v.names(func(m *memberView) bool { return doctor.Blank(m.status) })
	if blank != "" {
		add("Without data: %s. Each says above what it waits for. See docs/runbooks/blank-member.md.", blank)
	}
	switch {
	case !answered && len(v.Problems) > 0:
		add("%s", doctor.MayBeFine)
		return
	case !answered && v.needsTLS:
		add("%s", doctor.CertificatesMissing)
		return
	case !answered:
		add("No member answers. Is the cluster running, and are these its client addresses?")
		return
	case v.Voters == 0 && v.starting() != "":
		add("Still starting: %s. Let it continue, do not restart it.", v.starting())
		return
	case v.Voters == 0 && blank != "":
		return
	case v.Voters == 0:
		add("There is no cluster yet. First run: ballast cluster bootstrap --node %s", v.firstOperatorAddress())
		return
	}
	if silent := v.silent(); silent != "" {
		add("No answer from %s. Starting a member again is always safe. Never empty its data directory.", silent)
	}
	for _, m := range v.Members {
		if !m.Reachable && doctor.Unreachable(m.Name, v.statuses()) {
			add("%s does not answer the other members either: it is down, it hangs, or a firewall closes %s.", m.Name, m.ClientAddress)
		}
	}
	if starting := v.starting(); starting != "" {
		add("Still starting: %s. Let it continue, do not restart it.", starting)
	}
	switch {
	case !v.hasMajority():
		add("No majority: %d of %d voters answer, %d are needed. Changes wait until more are back. Reads need --stale.",
			v.ReachableVoters, v.Voters, v.Voters/2+1)
		add("If their disks are lost for good, follow docs/runbooks/quorum-lost.md.")
	case v.Leader == "" && slices.ContainsFunc(v.Members, func(m *memberView) bool { return doctor.OldAddress(m.status) != "" }):
		add("No leader: members have new addresses, and look for each other at their peers. See docs/runbooks/addresses.md.")
	case v.Leader == "" && doctor.SilentLeader(v.statuses()) == "":
		add("No leader: the members are choosing one. That takes about a second; ask again.")
	default:
		for _, f := range doctor.Fitness(v.Leader, v.statuses()) {
			add("%s: %s. What to do: %s", f.Member, f.What, f.Do)
		}
	}
	if v.DigestsEqual != nil && !*v.DigestsEqual {
		add("The members' states differ at log index %d. Find out which one is wrong before you restart or remove anything.", v.DigestIndex)
	}
	for _, m := range v.Members {
		for _, problem := range m.problems() {
			add("%s: %s", m.Name, problem)
		}
		if m.Reachable && m.Role == "unknown" && !doctor.Starts(m.status) {
			add("%s", doctor.Stranger(m.status))
		}
	}
}

// statuses returns the answers of the listed members.
func (v *statusView) statuses() (list []*ballastv1.StatusResponse) {
	for _, m := range v.Members {
		if m.status != nil && m.Role != "unknown" {
			list = append(list, m.status)
		}
	}
	return list
}

// firstOperatorAddress returns an address at which a cluster could be bootstrapped.
func (v *statusView) firstOperatorAddress() string {
	for _, m := range v.Members {
		if address := m.status.GetOperatorAddress(); address != "" {
			return address
		}
	}
	return "HOST:PORT"
}

func (v *statusView) silent() string {
	return v.names(func(m *memberView) bool { return !m.Reachable && m.Role != "unknown" && m.rejection() == nil })
}

func (m *memberView) rejection() *doctor.Finding { return doctor.Rejection(m.Error, m.refused) }

// starting names the members that only report the progress of their start.
func (v *statusView) starting() string {
	return v.names(func(m *memberView) bool { return doctor.Starts(m.status) && !doctor.Blank(m.status) })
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
