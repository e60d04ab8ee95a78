package status

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/ballastdb/ballast/fsm/roster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/gate"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

// leaderSays is an Asker with a scripted answer from leader b.
type leaderSays struct {
	answer *ballastv1.StatusResponse
	asked  int
	// operator is the last address that was asked.
	operator string
}

func (l *leaderSays) Status(_ context.Context, member roster.Member) (*ballastv1.StatusResponse, error) {
	l.asked, l.operator = l.asked+1, member.OperatorAddress
	if l.answer == nil || member.ID != fakes.IDB {
		return nil, errors.New("unreachable")
	}
	return l.answer, nil
}

// behind is a, a follower of leader b, with a clock that the test controls.
type behind struct {
	raft   *fakes.Raft
	leader *leaderSays
	own    Facts
	time   int64 // log time
	now    time.Time
	gate   *gate.Gate
	*Progress
}

func newBehind() *behind {
	b := &behind{raft: fakes.NewRaft(), leader: &leaderSays{}, now: time.Unix(1_800_000_000, 0), gate: &gate.Gate{}}
	b.raft.Role, b.raft.Leader = raft.Follower, fakes.Voter(fakes.IDB)
	b.own.Raft = RaftFacts{State: raft.Follower, LeaderKnown: true, Member: true}
	b.Progress = NewProgress(ProgressConfig{
		Raft: b.raft, LocalID: fakes.IDA, Roster: fakes.Roster{}, Asker: b.leader, Gate: b.gate,
		Facts: func() Facts { return b.own }, LogTime: func() int64 { return b.time }, Now: func() time.Time { return b.now },
	})
	return b
}

// after lets time pass, sets the leader's commit index and this member's applied index, and returns
// the comparison.
func (b *behind) after(t *testing.T, pause time.Duration, commit, applied uint64) ProgressFacts {
	t.Helper()
	b.now = b.now.Add(pause)
	b.own.Raft.Applied, b.own.Raft.Commit = applied, applied // its own raft does not know more
	b.leader.answer = &ballastv1.StatusResponse{
		Id: fakes.IDB, RaftState: ballastv1.RaftState_RAFT_STATE_LEADER, CommitIndex: commit, LogTime: int64(commit) * 1e6,
		Log: &ballastv1.LogStatus{FirstIndex: 1, LastIndex: commit, Bytes: commit * 200}, Transfers: b.leader.answer.GetTransfers(),
	}
	b.time = int64(applied) * 1e6
	b.poll(fakes.Context(t))
	return b.Facts(b.own).Progress
}

// A follower's own raft believes that the member has everything. Only the leader can say how far
// behind it is.
func TestFollowerLearnsFromItsLeaderHowFarBehindItIs(t *testing.T) {
	b := newBehind()
	if s := b.Facts(b.own).Progress; s.Known || s.Phase != PhaseLog {
		t.Errorf("before the leader told anything: %+v", s)
	}
	b.after(t, 0, 10_000, 4_000)
	s := b.after(t, time.Second, 10_100, 5_100)
	if s.Phase != PhaseLog || s.LagEntries != 5000 || s.LagBytes != 1_000_000 || s.Lag != 5*time.Second {
		t.Errorf("behind: %+v", s)
	}
	if s.EntriesRate != 1100 || s.Left != 5*time.Second {
		t.Errorf("it gains 1,000 of 5,000 a second: %+v", s)
	}
	if s := b.after(t, time.Second, 10_200, 10_190); s.Phase != PhaseServing || s.LagEntries != 10 || s.Left != 0 {
		t.Errorf("caught up: %+v", s)
	}
	b.leader.answer = nil
	b.now = b.now.Add(progressStale)
	b.poll(fakes.Context(t))
	if s := b.Facts(b.own).Progress; s.Known || s.LagEntries != 0 {
		t.Errorf("the leader tells nothing any more: %+v", s)
	}
}

// A restarted member replays its log. What it misses at its end may matter, such as a new token.
func TestCurrentAfterAStartOnlyWithEverything(t *testing.T) {
	b := newBehind()
	if b.Current(100) {
		t.Error("before the leader told anything")
	}
	b.after(t, 0, 0, 90)
	if b.Current(90) {
		t.Error("the leader has just started, and has committed nothing yet")
	}
	b.after(t, 0, 100, 90)
	if b.Current(99) {
		t.Error("one entry is missing")
	}
	if !b.Current(100) {
		t.Error("it has everything")
	}
	b.after(t, time.Second, 200, 190)
	if !b.Current(190) {
		t.Error("the last entries are on their way")
	}
	b.after(t, time.Second, 9000, 190)
	if b.Current(190) {
		t.Error("it is far behind")
	}
}

// A token may have been revoked while the member was cut off or paused.
func TestCurrentAfterAnAbsenceOnlyWithEverything(t *testing.T) {
	b := newBehind()
	b.after(t, 0, 100, 100)
	if !b.Current(100) {
		t.Error("it has everything")
	}
	b.now = b.now.Add(time.Minute)
	if b.Current(100) {
		t.Error("the leader's report is a minute old")
	}
	b.after(t, 0, 101, 100)
	if b.Current(100) {
		t.Error("one entry is missing")
	}
	if !b.Current(101) {
		t.Error("it has everything again")
	}
}

func TestPhases(t *testing.T) {
	b := newBehind()
	b.leader.answer = &ballastv1.StatusResponse{Transfers: []*ballastv1.SnapshotTransfer{{To: "c", Waiting: true}, {To: "a", Waiting: true}}}
	if s := b.after(t, 0, 9000, 10); s.Phase != PhaseTurn {
		t.Errorf("the leader makes it wait: %+v", s)
	}
	b.own.Install = &InstallFacts{PagesTotal: 400, Since: b.now}
	b.after(t, time.Second, 9000, 10)
	b.own.Install = &InstallFacts{
		PagesTotal: 600, PagesDone: 300, PagesReused: 200, BytesOthers: 1 << 20, Since: b.own.Install.Since, Sources: []string{"c"},
	}
	if s := b.after(t, time.Second, 9000, 10); s.Phase != PhasePages || s.BytesRate != 1<<20 || s.Left != 6*time.Second {
		t.Errorf("pages arrive: %+v", s)
	}
	b.own.Install = nil
	b.own.Journal = &JournalFacts{Holes: 1, MissingEntries: 5}
	b.leader.answer = nil
	if s := b.after(t, time.Second, 9000, 9000); s.Phase != PhaseJournal {
		t.Errorf("a hole in the journal: %+v", s)
	}
	b.own.Journal, b.own.Raft.Member = nil, false
	if s := b.Facts(b.own).Progress; s.Phase != PhaseTurn {
		t.Errorf("a leader speaks to it, and it does not know yet that it belongs to that cluster: %+v", s)
	}
	b.own.Raft.Last = 5540
	if s := b.Facts(b.own).Progress; s.Phase != PhaseLog {
		t.Errorf("its log comes, and nobody is sent a snapshot: %+v", s)
	}
	b.own.Raft.Last = 0
	b.own.Install = &InstallFacts{PagesTotal: 400, Since: b.now}
	if s := b.Facts(b.own).Progress; s.Phase != PhasePages {
		t.Errorf("its first snapshot arrives: %+v", s)
	}
	b.own.Install, b.own.Raft.Member = nil, true
	b.own.Raft.LeaderKnown = false
	if s := b.Facts(b.own).Progress; s.Phase != PhaseNoLeader || s.Known {
		t.Errorf("no leader: %+v", s)
	}
	b.own.Raft.Member = false
	if s := b.Facts(b.own).Progress; s.Phase != PhaseAlone {
		t.Errorf("no cluster: %+v", s)
	}
	b.gate.Close()
	if s := b.Facts(b.own).Progress; s.Phase != PhaseStopping {
		t.Errorf("stopping: %+v", s)
	}
	b.gate.MarkCorrupt("wrong")
	if s := b.Facts(b.own).Progress; s.Phase != PhaseDiverged {
		t.Errorf("condemned: %+v", s)
	}
}

// A member that the cluster refuses has no wrong state, and a restart would not repair it.
func TestARefusedMemberHasNotDiverged(t *testing.T) {
	b := newBehind()
	b.gate.Dismiss("the cluster refuses it")
	if s := b.Facts(b.own).Progress; s.Phase != PhaseStopping || b.gate.Err() == nil {
		t.Errorf("%+v, and reads get %v", s, b.gate.Err())
	}
}

// A new member knows only its leader's member address. It asks there once for the operator address.
// It lacks everything that the leader has.
func TestLagOfANewMember(t *testing.T) {
	b := newBehind()
	b.own.Raft.Member = false
	var asked []raft.ServerAddress
	b.cfg.OperatorAddress = func(_ context.Context, member raft.ServerAddress) (string, error) {
		if asked = append(asked, member); len(asked) == 1 {
			return "", errors.New("not yet")
		}
		return "10.0.0.2:7421", nil
	}
	for range 3 {
		b.after(t, time.Second, 9000, 0)
	}
	b.leader.answer.Log.Age = durationpb.New(time.Hour)
	b.poll(fakes.Context(t))
	s := b.Facts(b.own).Progress
	if !s.Known || s.LagEntries != 9000 || s.LagBytes != 1_800_000 || s.Lag != time.Hour {
		t.Errorf("got %+v", s)
	}
	if len(asked) != 2 || asked[1] != b.raft.Leader.Address || b.leader.operator != "10.0.0.2:7421" {
		t.Errorf("asked %v, then the leader at %q", asked, b.leader.operator)
	}
}

// The remaining time for the journal follows from the rate at which it arrives.
func TestBackfillTellsItsRate(t *testing.T) {
	b := newBehind()
	for missing := uint64(5000); missing >= 3000; missing -= 1000 {
		b.own.Journal = &JournalFacts{Holes: 1, MissingEntries: 1, MissingBytes: missing}
		b.after(t, time.Second, 10, 10)
	}
	if s := b.Facts(b.own).Progress; s.Phase != PhaseJournal || s.JournalRate != 1000 || s.Left != 3*time.Second {
		t.Errorf("got %+v", s)
	}
}

// A leader compares with itself and asks no other member.
func TestLeaderStandsByItself(t *testing.T) {
	b := newBehind()
	b.raft.Role, b.raft.Leader = raft.Leader, fakes.Voter(fakes.IDA)
	b.own.Raft = RaftFacts{State: raft.Leader, LeaderKnown: true, Member: true, Commit: 50, Applied: 48}
	b.poll(fakes.Context(t))
	if s := b.Facts(b.own).Progress; !s.Known || s.LagEntries != 2 || s.Phase != PhaseServing || b.leader.asked != 0 {
		t.Errorf("got %+v, asked %d times", s, b.leader.asked)
	}
}

// Readiness is honest: every cause that prevents serving is a reason, but a small lag is not.
func TestNotReady(t *testing.T) {
	good := func() Facts {
		return Facts{
			Raft:     RaftFacts{State: raft.Follower, LeaderKnown: true, Member: true, SinceContact: 20 * time.Millisecond},
			Progress: ProgressFacts{Phase: PhaseServing, Known: true},
			Disk:     &DiskFacts{Writable: true},
		}
	}
	for name, test := range map[string]struct {
		change func(f *Facts)
		says   string // empty: it is ready
	}{
		"all well":          {func(*Facts) {}, ""},
		"leads":             {func(f *Facts) { f.Raft.State, f.Raft.SinceContact = raft.Leader, 0 }, ""},
		"a little behind":   {func(f *Facts) { f.Progress.LagEntries, f.Progress.Lag = 5000, time.Second }, ""},
		"fills its journal": {func(f *Facts) { f.Progress.Phase = PhaseJournal }, ""},
		"far behind": {func(f *Facts) {
			f.Progress.LagEntries, f.Progress.Lag = 5000, time.Minute
		}, "5000 entries and 1m0s of log time behind"},
		"no cluster":             {func(f *Facts) { f.Progress.Phase = PhaseAlone }, "waiting for a cluster"},
		"takes in a snapshot":    {func(f *Facts) { f.Progress.Phase = PhasePages }, "catching up from pages"},
		"waits for a turn":       {func(f *Facts) { f.Progress.Phase = PhaseTurn }, "waiting for a turn"},
		"condemned":              {func(f *Facts) { f.Progress.Phase = PhaseDiverged }, "diverged"},
		"stopping":               {func(f *Facts) { f.Progress.Phase = PhaseStopping }, "shutting down"},
		"no leader":              {func(f *Facts) { f.Raft.LeaderKnown = false }, "no leader"},
		"cut off":                {func(f *Facts) { f.Raft.SinceContact = time.Minute }, "not heard from its leader for 1m0s"},
		"never heard of one":     {func(f *Facts) { f.Raft.SinceContact = -1 }, "not heard from its leader since"},
		"leader does not answer": {func(f *Facts) { f.Progress.Known = false }, "not reported"},
		"disk full":              {func(f *Facts) { f.Disk = &DiskFacts{Problem: "no space left"} }, "no space left"},
	} {
		f := good()
		test.change(&f)
		reasons := strings.Join(NotReady(&f), "; ")
		if (reasons == "") != (test.says == "") || !strings.Contains(reasons, test.says) {
			t.Errorf("%s: %q, want %q", name, reasons, test.says)
		}
	}
}

// The status of a member that is catching up says what it does, whether this affects others, and
// what to do.
func TestSentencesOfMembersThatComeBack(t *testing.T) {
	for _, test := range []struct {
		facts Facts
		want  string
	}{
		{Facts{Progress: ProgressFacts{Phase: PhaseServing}}, ""},
		{
			Facts{
				Progress: ProgressFacts{
					Phase: PhaseLog, Known: true, LagEntries: 5000, LagBytes: 3 << 20, Lag: 2500 * time.Millisecond, Left: 4 * time.Second,
				},
			},
			"is catching up from the log: 5000 entries behind, about 3.0 MiB and 2.5s of log time, about 4s left; let it continue",
		},
		{
			Facts{Progress: ProgressFacts{Phase: PhasePages}, Install: &InstallFacts{PagesTotal: 100}},
			"is catching up from pages: 0 of 100 pages, 0 B received; it does not slow down others, let it continue",
		},
		{
			Facts{
				Raft: RaftFacts{Voter: true}, Progress: ProgressFacts{Phase: PhasePages, Left: time.Minute},
				Install: &InstallFacts{PagesTotal: 100, PagesDone: 20, BytesOthers: 512, Sources: []string{"c", "b"}},
			},
			"is catching up from pages from c, b: 20 of 100 pages, 512 B received, about 1m0s left; it votes meanwhile and does not slow down " +
				"others, let it continue",
		},
		{
			Facts{
				Progress: ProgressFacts{Phase: PhaseLog},
			}, "is catching up from the log: its leader has not reported yet how much is left; let it continue",
		},
		{Facts{Progress: ProgressFacts{Phase: PhaseTurn}}, "waits for its leader to send the first data; nothing is wrong, do not restart it"},
		{
			Facts{
				Progress: ProgressFacts{Phase: PhaseTurn, Waiting: true},
			}, "waits for its turn to get a snapshot, others get theirs first; nothing is wrong, do not restart it",
		},
		{
			Facts{
				Progress: ProgressFacts{
					Phase: PhaseJournal, Left: 9 * time.Second,
				}, Journal: &JournalFacts{Holes: 1, MissingEntries: 70, MissingBytes: 7 << 10, Source: "c"},
			},
			"is backfilling its journal from c: 70 older entries, 7.0 KiB, are missing, about 9s left, and statements that need them are refused; " +
				"balances are complete",
		},
	} {
		if got := Sentence(&test.facts); got != test.want {
			t.Errorf("got  %q\nwant %q", got, test.want)
		}
	}
}
