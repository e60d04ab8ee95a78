package doctor

import (
	"crypto/x509"
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/ballastdb/ballast/internal/conditions"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

var at = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

const (
	Note     = conditions.Note
	Warning  = conditions.Warning
	Critical = conditions.Critical
)

// well is a cluster of three in which nothing is wrong; node-1 leads.
func well() *Evidence {
	e := &Evidence{
		At: at, Leader: "node-1", Own: &ballastv1.Certificate{Identity: "ballast://c/operator/me", NotAfter: at.Add(365 * day).UnixNano()},
	}
	for i := range 3 {
		e.Members = append(e.Members, wellMember(fmt.Sprintf("node-%d", i+1)))
	}
	leader := e.Members[0].Status
	leader.RaftState = ballastv1.RaftState_RAFT_STATE_LEADER
	leader.Clock.Cluster, leader.Clock.Median = at.UnixNano(), at.UnixNano()
	for _, m := range e.Members {
		for _, o := range e.Members {
			if o == m {
				continue
			}
			for _, way := range []ballastv1.Way{ballastv1.Way_WAY_MEMBER, ballastv1.Way_WAY_CLIENT, ballastv1.Way_WAY_OPERATOR} {
				m.Examination.Reaches = append(m.Examination.Reaches, &ballastv1.Reach{
					Name: o.Name, Way: way, Address: o.Name + ":1", Took: durationpb.New(2 * time.Millisecond),
				})
			}
		}
	}
	return e
}

func wellMember(name string) *Member {
	m := &Member{Name: name, Listed: true, Voter: true, Asked: at, Took: 2 * time.Millisecond}
	m.Status = &ballastv1.StatusResponse{
		Name: name, ClusterId: "c", Version: "0.1.0", ClusterVersion: 1, NewestClusterVersion: 1, OperatorAddress: name + ":3",
		Phase: ballastv1.Phase_PHASE_SERVING, DigestVerdict: ballastv1.DigestVerdict_DIGEST_VERDICT_AGREED, State: "follows node-1 in term 2",
		Clock: &ballastv1.ClockStatus{Own: at.Add(time.Millisecond).UnixNano()},
		Disk:  &ballastv1.DiskStatus{FreeBytes: 30 << 30, SizeBytes: 40 << 30, Room: ballastv1.DiskRoom_DISK_ROOM_AMPLE},
	}
	m.Examination = &ballastv1.ExamineResponse{
		Name: name, Disk: &ballastv1.DiskTrial{
			Writes: 16, Median: durationpb.New(time.Millisecond), Slowest: durationpb.New(3 * time.Millisecond),
		},
		Certificates: []*ballastv1.Certificate{
			{Identity: "ballast://c/member/" + name, NotBefore: at.Add(-365 * day).UnixNano(), NotAfter: at.Add(365 * day).UnixNano(), Serial: "1"},
			{Identity: "Ballast c", Authority: true, NotBefore: at.Add(-365 * day).UnixNano(), NotAfter: at.Add(3650 * day).UnixNano(), Serial: "2"},
		},
		Configuration: []*ballastv1.ConfigurationValue{
			{Key: "heartbeat_timeout", Value: "500ms", Origin: "default"}, {Key: "log_level", Value: "info", Origin: "file x"},
		},
		Formats: []*ballastv1.Format{{Name: "snapshot", Version: 1}},
	}
	return m
}

// judge is Judge for members that have reported what follows from their status.
func judge(e *Evidence) []Finding {
	for _, m := range e.Members {
		if m.Status != nil && len(m.Status.GetConditions()) == 0 {
			m.Status.Activity = m.Status.GetState()
			conditions.Report(m.Status, nil)
		}
	}
	return Judge(e)
}

// silence has a member answer nobody.
func silence(e *Evidence, name string) {
	for _, m := range e.Members {
		if m.Name == name {
			m.Status, m.Err, m.Examination = nil, "connection refused", nil
			continue
		}
		if m.Examination == nil {
			continue
		}
		for _, r := range m.Examination.GetReaches() {
			if r.GetName() == name {
				r.Took, r.Error = nil, "connection refused"
			}
		}
	}
}

func lose(m *Member, to string, ways ...ballastv1.Way) {
	for _, r := range m.Examination.GetReaches() {
		if r.GetName() == to && slices.Contains(ways, r.GetWay()) {
			r.Took, r.Error = nil, "no answer within 2s"
		}
	}
}

// story is one thing that is wrong, and what must be found.
type story struct {
	check    string
	severity conditions.Severity
	member   string
	what     string // in What
	spoil    func(e *Evidence, m []*Member)
	besides  []string // other checks that find it too
}

func stories() []story {
	noSpare := []string{"no-spare"}
	return []story{
		{"nobody-answers", Critical, "", "connection refused", func(e *Evidence, m []*Member) {
			for i := range m {
				silence(e, m[i].Name)
			}
		}, nil},
		{
			"certificate-rejected", Warning, "a:1", "does not match", only(x509.HostnameError{Certificate: &x509.Certificate{}, Host: "10.0.0.1"},
				false), nil,
		},
		{
			"certificate-rejected", Warning, "a:1", "valid for b, not a",
			only(x509.HostnameError{Certificate: &x509.Certificate{DNSNames: []string{"b"}}, Host: "a"}, false), nil,
		},
		{"certificate-rejected", Warning, "a:1", "an unknown authority", only(x509.UnknownAuthorityError{}, false), nil},
		{"certificate-rejected", Critical, "a:1", "has expired", only(x509.CertificateInvalidError{Reason: x509.Expired}, false), nil},
		{"caller-refused", Warning, "a:1", "refuses your certificate", only(x509.UnknownAuthorityError{}, true), nil},
		{"certificates-missing", Critical, "", "not the HTTP or Redis port. A member may also have run out of connections", func(e *Evidence, m []*Member) {
			for i := range m {
				silence(e, m[i].Name)
			}
			e.NeedsTLS = true
		}, nil},
		{"no-cluster", Warning, "", "have not formed a cluster", func(e *Evidence, m []*Member) {
			for _, m := range m {
				m.Listed, m.Voter = false, false
			}
		}, nil},
		{"leader-silent", Critical, "node-1", "the others follow it", func(e *Evidence, m []*Member) {
			silence(e, "node-1")
			e.Leader = ""
			m[1].Status.Leader, m[1].Status.Term = "node-1", 2
		}, []string{"member-silent", "no-spare"}},
		{"history-copies", Warning, "", "only 2 copies: node-1 lacks 50 entries", lackHistory(1), nil},
		{"history-copies", Critical, "", "only 1 copy", lackHistory(2), noSpare},
		{"history-lost", Critical, "", "entries 1 to 50", lackHistory(3), nil},
		{"writes-blocked", Critical, "node-1", "no room", func(_ *Evidence, m []*Member) { m[0].Status.WriteProblem = "no room" }, nil},
		{"unwell", Warning, "node-2", "its disk is slow", func(_ *Evidence, m []*Member) {
			m[0].Status.Unwell = []*ballastv1.UnwellMember{{Name: "node-2", Cause: "disk"}}
		}, noSpare},
		{"member-silent", Warning, "node-3", "connection refused", func(e *Evidence, _ []*Member) { silence(e, "node-3") }, []string{"no-spare"}},
		{"member-silent", Warning, "node-3", "node-1, node-2 can reach it, so the problem is the connection from this machine", func(_ *Evidence,
			m []*Member,
		) {
			m[2].Status, m[2].Err, m[2].Examination = nil, "no answer", nil
		}, []string{"no-spare"}},
		{"member-silent", Warning, "node-3", "it runs, but the other members get no answer at its client", func(_ *Evidence, m []*Member) {
			m[2].Status, m[2].Examination = nil, nil
			m[0].Status.Unwell = []*ballastv1.UnwellMember{{Name: "node-3", Cause: "unreachable"}}
		}, []string{"no-spare"}},
		{"not-a-member", Note, "node-4", "is not a member", func(e *Evidence, _ []*Member) {
			stranger := wellMember("node-4")
			stranger.Listed, stranger.Voter = false, false
			e.Members = append(e.Members, stranger)
		}, nil},
		{"directory-replaced", Critical, "node-3", "a newer one has replaced", func(e *Evidence, m []*Member) {
			silence(e, "node-3")
			m[2].Namesake = &ballastv1.StatusResponse{Members: []*ballastv1.Member{{Name: "node-3"}}}
		}, noSpare},
		{"no-majority", Critical, "", "1 of 3 voters answer, and 2 are needed", func(e *Evidence, _ []*Member) {
			silence(e, "node-2")
			silence(e, "node-3")
			e.Leader = ""
		}, []string{"member-silent", "member-silent"}},
		{"no-leader", Critical, "", "there is no leader", func(e *Evidence, _ []*Member) { e.Leader = "" }, nil},
		{"no-spare", Warning, "", "without node-1 or node-3, because node-2 does not answer", func(e *Evidence, _ []*Member) {
			silence(e, "node-2")
		}, []string{"member-silent"}},
		{"alone", Warning, "", "cost all data", func(e *Evidence, m []*Member) { e.Members, m[0].Examination.Reaches = m[:1], nil }, nil},
		{"two-voters", Warning, "", "both are needed", func(e *Evidence, m []*Member) { e.Members = m[:2] }, nil},
		{"sink-silent", Warning, "", "connection refused", func(e *Evidence, _ []*Member) {
			e.Sinks = []Sink{{Address: "127.0.0.1:9110", Err: "connection refused"}}
		}, nil},
		{"sink-behind", Warning, "", "is 7 entries behind: it is waiting for its database: no route", func(e *Evidence, _ []*Member) {
			e.Sinks = []Sink{{Address: "127.0.0.1:9110", Heard: e.At, Behind: 7, Waiting: true, LastError: "no route"}}
		}, nil},
		{"sink-behind", Warning, "", "is 7 entries behind; its last error: the receiver answered 500", func(e *Evidence, _ []*Member) {
			e.Sinks = []Sink{{Webhook: "mail", Heard: e.At, Behind: 7, Waiting: true, LastError: "the receiver answered 500"}}
		}, nil},
		{"sink-failed-events", Warning, "", "mail has given up events", func(e *Evidence, _ []*Member) {
			e.Sinks = []Sink{{Webhook: "mail", Heard: e.At, Failed: 2}}
		}, nil},
		{"archive-silent", Warning, "", "connection refused", func(e *Evidence, _ []*Member) {
			e.Archivers = []Archiver{{Err: "connection refused"}}
		}, nil},
		{"archive-behind", Warning, "", "is 2m0s behind: access denied", func(e *Evidence, _ []*Member) {
			e.Archivers = []Archiver{{Lag: 2 * time.Minute, Failing: "access denied", Verified: e.At}}
		}, nil},
		{"archive-predecessor", Critical, "", "an earlier cluster: x", func(e *Evidence, _ []*Member) {
			e.Archivers = []Archiver{{Predecessor: conditions.PredecessorProblem("x"), Verified: e.At}}
		}, nil},
		{"archive-predecessor", Critical, "", "an earlier cluster: y", func(e *Evidence, _ []*Member) { // the leader is too old to report it
			process := &ballastv1.WorkerProcess{Problem: conditions.PredecessorProblem("y"), Version: "0.9.0"}
			e.Callers.LeaderVersion = process.GetVersion()
			e.Callers.Workers = &ballastv1.ListWorkersResponse{
				Workers: []*ballastv1.Worker{{Kind: "archiver", Processes: []*ballastv1.WorkerProcess{process}}},
			}
		}, nil},
		{"archive-gap", Warning, "", "had to leave a gap", func(e *Evidence, _ []*Member) {
			e.Archivers = []Archiver{{Gap: e.At.Add(-time.Hour), Verified: e.At}, {Gap: e.At.Add(-25 * time.Hour), Verified: e.At}}
		}, nil},
		{"archive-unverified", Warning, "", "had its last good trial restore at", func(e *Evidence, _ []*Member) {
			e.Archivers = []Archiver{{Verified: e.At.Add(-72 * time.Hour)}}
		}, nil},
		{"archive-unconditional", Note, "", "ignores conditional writes", func(e *Evidence, _ []*Member) {
			e.Archivers = []Archiver{{Unconditional: true, Verified: e.At}}
		}, nil},
		{"even-voters", Note, "", "4 voters survive no more failures than 3", func(e *Evidence, _ []*Member) {
			e.Members = append(e.Members, wellMember("node-4"))
		}, nil},
		{"replacement-unfinished", Note, "node-3", "added to replace node-2", func(_ *Evidence, m []*Member) {
			m[0].Status.AppliedIndex = 9
			m[0].Status.Members = []*ballastv1.Member{{Id: "node-2/x", Name: "node-2"}, {Id: "node-3/y", Name: "node-3", Replaces: "x"}}
		}, nil},
		{"two-clusters", Critical, "", "c on node-1, node-2; d on node-3", func(_ *Evidence, m []*Member) { m[2].Status.ClusterId = "d" }, nil},
		{"two-histories", Critical, "", "0 on node-1, node-2; 7 on node-3", func(_ *Evidence, m []*Member) {
			m[2].Status.RecoveryEpoch = 7
		}, nil},
		{"disputed", Critical, "node-3", "keeps its log", func(_ *Evidence, m []*Member) {
			m[2].Status.KeepsLog, m[2].Status.State = true, "keeps its log"
		}, noSpare},
		{"disputed", Critical, "node-2", "has stopped writing", func(_ *Evidence, m []*Member) {
			m[1].Status.LaterRecoveryEpoch = 7
			m[1].Status.State = "has stopped writing"
			m[1].Status.Phase = ballastv1.Phase_PHASE_NO_LEADER
			lose(m[1], "node-1", ballastv1.Way_WAY_MEMBER)
		}, noSpare},
		{"digests-differ", Critical, "", "at log index 40", func(e *Evidence, _ []*Member) { e.DigestsDiffer, e.DigestIndex = true, 40 }, nil},
		{"diverged", Critical, "node-2", "differs from the majority's", func(_ *Evidence, m []*Member) {
			m[1].Status.Phase = ballastv1.Phase_PHASE_DIVERGED
		}, noSpare},
		{"diverged", Critical, "node-2", "differs from the majority's", func(_ *Evidence, m []*Member) {
			m[1].Status.DigestVerdict = ballastv1.DigestVerdict_DIGEST_VERDICT_OUTVOTED
		}, noSpare},
		{"no-truth", Critical, "node-2", "writes are stopped", func(_ *Evidence, m []*Member) {
			m[1].Status.DigestVerdict = ballastv1.DigestVerdict_DIGEST_VERDICT_NO_MAJORITY
		}, nil},
		{"follows-nobody", Warning, "node-2", "it hears from no leader", func(_ *Evidence, m []*Member) {
			m[1].Status.Phase = ballastv1.Phase_PHASE_NO_LEADER
		}, noSpare},
		{"catching-up", Note, "node-2", "it follows", func(_ *Evidence, m []*Member) {
			m[1].Status.Phase = ballastv1.Phase_PHASE_CATCHING_UP_FROM_PAGES
		}, noSpare},
		{"starting", Note, "node-2", "it follows", func(_ *Evidence, m []*Member) {
			m[1].Status.Phase, m[1].Examination = ballastv1.Phase_PHASE_REPAIRING, nil
			lose(m[0], "node-2", ballastv1.Way_WAY_MEMBER)
			lose(m[2], "node-2", ballastv1.Way_WAY_MEMBER)
		}, []string{"no-spare"}},
		{"starting", Note, "node-1", "it follows", func(e *Evidence, m []*Member) {
			e.Members, m[0].Listed, m[0].Voter, m[0].Status.Phase = m[:1], false, false, ballastv1.Phase_PHASE_STARTING
		}, nil},
		{"blank", Warning, "node-2", "it has no data", func(_ *Evidence, m []*Member) {
			m[1].Status.Phase, m[1].Status.State, m[1].Examination = ballastv1.Phase_PHASE_BLANK, "has no data, and waits to join", nil
			lose(m[0], "node-2", ballastv1.Way_WAY_MEMBER)
			lose(m[2], "node-2", ballastv1.Way_WAY_MEMBER)
		}, []string{"no-spare"}},
		{"stopping", Note, "node-2", "it follows", func(_ *Evidence, m []*Member) { m[1].Status.Phase = ballastv1.Phase_PHASE_STOPPING }, noSpare},
		{"damaged", Critical, "node-2", "2 damaged places in its journal", func(_ *Evidence, m []*Member) {
			m[1].Status.Scrubs = []*ballastv1.ScrubStatus{{Part: "packs"}, {Part: "journal", Damaged: 2}}
		}, nil},
		{"index-failing", Warning, "node-2", "permission denied", func(_ *Evidence, m []*Member) {
			m[1].Status.Journal = &ballastv1.JournalStatus{UnindexedEntries: 7, IndexProblem: "permission denied"}
		}, nil},
		{"ledger-filling", Warning, "", "ledger tok has used 12 %", func(_ *Evidence, m []*Member) {
			m[1].Examination.FullestLedger, m[1].Examination.FullestLedgerShare = "tok", 0.12
		}, nil},
		{"index-behind", Note, "node-2", "7 entries", func(_ *Evidence, m []*Member) {
			m[1].Status.Journal = &ballastv1.JournalStatus{UnindexedEntries: 7}
		}, nil},
		{"not-examined", Note, "node-2", "there is no call", func(_ *Evidence, m []*Member) {
			m[1].Examination, m[1].ExamineErr = nil, "there is no call Examine"
		}, nil},
		{"clock-off", Warning, "node-2", "1h0m0s ahead of the others'", func(_ *Evidence, m []*Member) {
			m[1].Status.Clock.Own += int64(time.Hour)
		}, nil},
		{"clock-off", Warning, "node-1", "3s behind the others'", func(_ *Evidence, m []*Member) {
			m[0].Status.Clock.Own -= int64(3 * time.Second)
		}, nil},
		{"clocks-disagree", Critical, "", "only 1 of 3 clocks are within 2s", func(_ *Evidence, m []*Member) {
			m[0].Status.Clock.Own += int64(time.Hour)
			m[1].Status.Clock.Own -= int64(time.Hour)
		}, []string{"clock-off", "clock-off"}},
		{"test-clock", Note, "", "stands at 2027-01-01 00:00:00 UTC", func(_ *Evidence, m []*Member) {
			m[1].Status.Clock.TestTime = time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC).UnixNano()
		}, nil},
		{"caller-clock", Warning, "", "the clock of this machine is 1m0s behind the members'", func(_ *Evidence, m []*Member) {
			for _, m := range m {
				m.Asked = m.Asked.Add(-time.Minute)
			}
		}, nil},
		{"log-time-behind", Warning, "node-1", "1h0m0s behind", func(_ *Evidence, m []*Member) {
			m[0].Status.Clock.Cluster -= int64(time.Hour)
		}, nil},
		{"log-time-ahead", Warning, "node-1", "1h0m0s ahead", func(_ *Evidence, m []*Member) {
			m[0].Status.Clock.Cluster += int64(time.Hour)
		}, nil},
		{"disk-not-writable", Critical, "node-2", "input/output error", func(_ *Evidence, m []*Member) {
			m[1].Status.Disk.Problem = "input/output error"
		}, noSpare},
		{"disk-not-writable", Critical, "node-2", "did not come back", func(_ *Evidence, m []*Member) {
			m[1].Examination.Disk = &ballastv1.DiskTrial{Problem: "a trial write did not come back for 3s"}
		}, nil},
		{"disk-read-only", Critical, "node-2", "read-only file system", func(_ *Evidence, m []*Member) {
			m[1].Status.Disk.Problem = "open .probe.tmp: " + syscall.EROFS.Error()
		}, noSpare},
		{"rolled-back", Warning, "node-3", "older copy", func(_ *Evidence, m []*Member) {
			m[0].Status.RolledBackMembers, m[1].Status.RolledBackMembers = []string{"node-3"}, []string{"node-3"}
		}, nil},
		{"disk-slow", Warning, "node-2", "took 40ms or longer, the slowest 90ms", func(_ *Evidence, m []*Member) { writes(m[1], 40, 90) }, nil},
		{"disk-slow", Critical, "node-2", "took 300ms or longer", func(_ *Evidence, m []*Member) { writes(m[1], 300, 900) }, nil},
		{"disk-slow", Note, "node-2", "compared with 1ms on the others", func(_ *Evidence, m []*Member) { writes(m[1], 6, 9) }, nil},
		{"disk-fills-up", Warning, "node-2", "in 20 days", func(_ *Evidence, m []*Member) {
			m[1].Status.Disk.TimeLeft = durationpb.New(20 * 24 * time.Hour)
			m[2].Status.Disk.TimeLeft = durationpb.New(40 * 24 * time.Hour)
		}, nil},
		{"disk-low", Warning, "node-2", "10.0 MiB free", func(_ *Evidence, m []*Member) {
			room(m[1], ballastv1.DiskRoom_DISK_ROOM_LOW)
		}, noSpare},
		{"disk-low", Critical, "node-2", "is tight", func(_ *Evidence, m []*Member) { room(m[1], ballastv1.DiskRoom_DISK_ROOM_TIGHT) }, noSpare},
		{"disk-low", Critical, "node-2", "accepts no log entries", func(_ *Evidence, m []*Member) {
			room(m[1], ballastv1.DiskRoom_DISK_ROOM_FULL)
		}, noSpare},
		{"no-spare", Warning, "", "node-2 is low on disk space", func(_ *Evidence, m []*Member) {
			room(m[1], ballastv1.DiskRoom_DISK_ROOM_LOW)
		}, []string{"disk-low"}},
		{"disk-low", Warning, "node-2", "is low", func(e *Evidence, m []*Member) { // five voters have a spare
			room(m[1], ballastv1.DiskRoom_DISK_ROOM_LOW)
			e.Members = append(e.Members, wellMember("node-4"), wellMember("node-5"))
		}, nil},
		{"certificate-ending", Warning, "node-2", "expires in 12 days", func(_ *Evidence, m []*Member) { ends(m[1], 0, 12*day+time.Hour) }, nil},
		{"certificate-ending", Critical, "node-2", "expires in 26h0m0s", func(_ *Evidence, m []*Member) { ends(m[1], 0, 26*time.Hour) }, nil},
		{"certificate-ending", Critical, "node-2", "not valid yet", func(_ *Evidence, m []*Member) {
			m[1].Examination.Certificates[0].NotBefore = at.Add(time.Hour).UnixNano()
		}, nil},
		{"certificate-ended", Critical, "node-2", "expired 3 days ago", func(_ *Evidence, m []*Member) { ends(m[1], 0, -3*day) }, nil},
		{"authority-ending", Warning, "", "serial 2, expires in 60 days; trusted by node-1, node-2, node-3", func(_ *Evidence, m []*Member) {
			for _, m := range m {
				ends(m, 1, 60*day)
			}
		}, nil},
		{"authority-ending", Critical, "", "trusted by node-2", func(_ *Evidence, m []*Member) {
			ends(m[1], 1, 20*day)
			m[1].Examination.Certificates[1].Serial = "9"
		}, nil},
		{"own-certificate-ending", Warning, "", "your own certificate", func(e *Evidence, _ []*Member) {
			e.Own.NotAfter = at.Add(5 * day).UnixNano()
		}, nil},
		{"certificate-files", Warning, "node-2", "could not restart with its present certificate files", func(_ *Evidence, m []*Member) {
			m[1].Examination.CertificatesProblem = "no such file"
		}, nil},
		{"certificate-files", Warning, "node-3", "could not restart", func(_ *Evidence, m []*Member) { // and no note advises a restart
			v := m[2].Examination.GetConfiguration()[1]
			v.Changed, v.Pending, m[2].Examination.CertificatesProblem = true, "warn", "no such file"
		}, nil},
		{"certificates-not-loaded", Note, "node-2", "newer than the certificates that it uses", func(_ *Evidence, m []*Member) {
			m[1].Examination.CertificatesChanged = true
		}, nil},
		{"not-secured", Note, "", "do not use TLS", func(_ *Evidence, m []*Member) {
			for _, m := range m {
				m.Examination.Certificates = nil
			}
		}, nil},
		{"unreachable", Warning, "node-2", "cannot reach node-3: member address node-3:1 (no answer within 2s)", func(_ *Evidence, m []*Member) {
			lose(m[1], "node-3", ballastv1.Way_WAY_MEMBER)
		}, nil},
		{"unreachable", Critical, "node-2", "cannot reach node-1", func(_ *Evidence, m []*Member) {
			lose(m[1], "node-1", ballastv1.Way_WAY_MEMBER)
		}, nil},
		{"unreachable", Warning, "node-1", "client address node-3:1 (no answer within 2s); operator address", func(_ *Evidence, m []*Member) {
			lose(m[0], "node-3", ballastv1.Way_WAY_CLIENT, ballastv1.Way_WAY_OPERATOR)
		}, nil},
		{"slow-way", Note, "node-1", "800ms to reach node-2", func(_ *Evidence, m []*Member) {
			m[0].Examination.Reaches[0].Took = durationpb.New(800 * time.Millisecond)
		}, nil},
		{"drift", Warning, "node-2", `log_level was "debug", is "info" (file x)`, func(_ *Evidence, m []*Member) {
			v := m[1].Examination.GetConfiguration()[1]
			v.Drifted, v.LastGood = true, "debug"
		}, nil},
		{"moved", Warning, "node-2", "lists it at old:7411", func(_ *Evidence, m []*Member) {
			s := m[1].Status
			s.MemberAddress = "new:7411"
			s.Members = []*ballastv1.Member{{Id: s.GetId(), MemberAddress: "old:7411"}}
		}, nil},
		{"moved", Critical, "node-2", "lists it at old:7411", func(e *Evidence, m []*Member) {
			e.Leader = ""
			s := m[1].Status
			s.MemberAddress = "new:7411"
			s.Members = []*ballastv1.Member{{Id: s.GetId(), MemberAddress: "old:7411"}}
			lose(m[0], "node-2", ballastv1.Way_WAY_MEMBER)
			for _, each := range m {
				each.Status.ClusterVersion, each.Status.NewestClusterVersion = 1, 5
			}
		}, []string{"no-leader"}},
		{"unwell", Warning, "node-3", "its disk is slow", func(_ *Evidence, m []*Member) {
			m[0].Status.Unwell = []*ballastv1.UnwellMember{{Name: "node-3", Cause: "disk"}}
			m[2].Status.Phase = ballastv1.Phase_PHASE_NO_LEADER
		}, noSpare},
		{"configuration-refused", Warning, "node-2", "unknown key", func(_ *Evidence, m []*Member) {
			m[1].Examination.ConfigurationProblem = "unknown key"
		}, nil},
		{"configuration-pending", Note, "node-2", `log_level is "info", will be "warn"`, func(_ *Evidence, m []*Member) {
			v := m[1].Examination.GetConfiguration()[1]
			v.Changed, v.Pending = true, "warn"
		}, nil},
		{"memory-low", Warning, "node-2", "its memory is low: its limit is 400.0 MiB", func(_ *Evidence, m []*Member) {
			m[1].Status.Memory = &ballastv1.MemoryStatus{LimitBytes: 400 << 20, InstallBytes: 410 << 20, Room: ballastv1.MemoryRoom_MEMORY_ROOM_LOW}
		}, nil},
		{"memory-low", Critical, "node-3", "its memory is tight", func(_ *Evidence, m []*Member) {
			m[2].Status.Memory = &ballastv1.MemoryStatus{Room: ballastv1.MemoryRoom_MEMORY_ROOM_TIGHT}
		}, nil},
		{
			"configured-unlike", Warning, "", "heartbeat_timeout is not the same everywhere: 1s on node-2; 500ms on node-1, node-3",
			func(_ *Evidence, m []*Member) {
				m[1].Examination.GetConfiguration()[0].Value = "1s"
			}, nil,
		},
		{"configured-unlike", Warning, "", "oidc_writer_groups is not the same everywhere", func(_ *Evidence, m []*Member) {
			for i, groups := range []string{"billing", "billing", "staff"} {
				examined := m[i].Examination
				examined.Configuration = append(examined.Configuration, &ballastv1.ConfigurationValue{Key: "oidc_writer_groups", Value: groups})
			}
		}, nil},
		{"no-backup", Note, "", "no member has a record of a backup", func(e *Evidence, _ []*Member) { e.NeverBackedUp = true }, nil},
		{"programs-differ", Note, "", "0.1.0 on node-1, node-3; 0.2.0 on node-2", func(_ *Evidence, m []*Member) {
			m[1].Status.Version = "0.2.0"
		}, nil},
		{"version-behind", Note, "", "the cluster version is 1, and all members support 2", func(_ *Evidence, m []*Member) {
			for _, m := range m {
				m.Status.NewestClusterVersion = 2
			}
		}, nil},
		{"formats-differ", Note, "", "snapshot 1 on node-1, node-3; snapshot 2 on node-2", func(_ *Evidence, m []*Member) {
			m[1].Examination.Formats[0].Version = 2
		}, nil},
	}
}

func writes(m *Member, median, slowest time.Duration) {
	m.Examination.Disk = &ballastv1.DiskTrial{
		Writes: 16, Median: durationpb.New(median * time.Millisecond), Slowest: durationpb.New(slowest * time.Millisecond),
	}
}

func room(m *Member, r ballastv1.DiskRoom) {
	m.Status.Disk.Room, m.Status.Disk.FreeBytes = r, 10<<20
}

func ends(m *Member, certificate int, left time.Duration) {
	m.Examination.Certificates[certificate].NotAfter = at.Add(left).UnixNano()
}

// Where nothing is wrong nothing is found.
func TestNothingIsWrong(t *testing.T) {
	if found := Judge(well()); len(found) > 0 || Worst(found) != 0 {
		t.Errorf("found %+v", found)
	}
}

// lackHistory gives so many members the same hole.
func lackHistory(n int) func(*Evidence, []*Member) {
	return func(_ *Evidence, members []*Member) {
		for _, m := range members[:n] {
			m.Status.Phase = ballastv1.Phase_PHASE_BACKFILLING_JOURNAL
			m.Status.Journal = &ballastv1.JournalStatus{Holes: 1, MissingEntries: 50, Missing: []*ballastv1.EntryRange{{First: 1, Last: 50}}}
		}
	}
}

// only leaves one endpoint, which fails with err.
func only(err error, refused bool) func(*Evidence, []*Member) {
	return func(e *Evidence, _ []*Member) {
		e.Members = []*Member{{Name: "a:1", Err: err.Error(), Refused: refused}}
	}
}

// Each thing that can be wrong is found as itself, with nothing besides but what the row names, and
// with what to do and what not to.
func TestFindings(t *testing.T) {
	for _, s := range append(stories(), callerStories()...) {
		t.Run(fmt.Sprint(s.check, " ", s.severity, " ", s.member), func(t *testing.T) {
			e := well()
			s.spoil(e, e.Members)
			var besides []string
			hit := false
			found := judge(e)
			for _, f := range found {
				if f.What == "" || f.Do == "" || !strings.HasPrefix(f.DoNot, "do not ") {
					t.Errorf("it does not say what, what to do and what not: %+v", f)
				}
				if f.Page != "" {
					if _, err := os.Stat("../../" + f.Page); err != nil {
						t.Errorf("%s: %v", f.Check, err)
					}
				}
				if !hit && f.Check == s.check && f.Severity == s.severity && f.Member == s.member && strings.Contains(f.What, s.what) {
					hit = true
					continue
				}
				besides = append(besides, f.Check)
			}
			if !hit {
				t.Errorf("not found, but %+v", found)
			}
			slices.Sort(besides)
			if !slices.Equal(besides, s.besides) && !(len(besides) == 0 && len(s.besides) == 0) {
				t.Errorf("besides it found %q, want %q", besides, s.besides)
			}
			if !slices.IsSortedFunc(found, func(a, b Finding) int { return int(b.Severity - a.Severity) }) {
				t.Errorf("not the worst first: %+v", found)
			}
		})
	}
}

func TestACutBetweenFollowersIsReportedOncePerDirection(t *testing.T) {
	e := well()
	for i, m := range e.Members[1:] {
		other := e.Members[2-i].Name
		lose(m, other, ballastv1.Way_WAY_MEMBER)
		m.Status.Activity, m.Status.Leader = "follows", "node-1"
		conditions.Report(m.Status, []Finding{conditions.Unreachable.New("cut").About(other)})
	}
	check := func(found []Finding) {
		t.Helper()
		if len(found) != 3 || !strings.Contains(fmt.Sprint(found), "without node-1, because node-2 and node-3 cannot reach each other") {
			t.Errorf("found %+v", found)
		}
	}
	check(judge(e))
	e.Members[1].Examination, e.Members[2].Examination = nil, nil
	check(Glance(e))
}

func TestAMemberThatCatchesUpIsNotCalledUnwell(t *testing.T) {
	e := well()
	leader := e.Members[0].Status
	leader.Activity, leader.Unwell = "leads", []*ballastv1.UnwellMember{{Name: "node-2", Cause: "work"}}
	conditions.Report(leader, []Finding{conditions.OfUnwell("node-2", "work")})
	if found := judge(e); !slices.ContainsFunc(found, conditions.Unwell.Is) {
		t.Errorf("while it serves, found %+v", found)
	}
	e.Members[1].Status.CatchUp = &ballastv1.CatchUp{}
	if found := judge(e); slices.ContainsFunc(found, conditions.Unwell.Is) {
		t.Errorf("while it catches up, found %+v", found)
	}
}

// A removed member runs on for some seconds, with the last configuration that it has received.
func TestARemovedMemberIsNotCalledAnotherCluster(t *testing.T) {
	for _, row := range []struct {
		knows  []*ballastv1.Member
		advice string
	}{
		{[]*ballastv1.Member{{Id: "id-1"}, {Id: "id-4"}}, "was probably removed"},
		{[]*ballastv1.Member{{Id: "id-4"}}, "a cluster of its own"},
	} {
		e := well()
		e.Members[0].Status.Id = "id-1"
		stranger := wellMember("node-4")
		stranger.Listed = false
		stranger.Voter = false
		stranger.Status.Id = "id-4"
		stranger.Status.Members = row.knows
		e.Members = append(e.Members, stranger)
		if found := judge(e); len(found) != 1 || !strings.Contains(fmt.Sprintf("%+v", found[0]), row.advice) {
			t.Errorf("found %+v, want the advice %q", found, row.advice)
		}
	}
}
