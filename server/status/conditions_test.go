package status

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/copies"
	"github.com/ballastdb/ballast/internal/resources"
	"github.com/ballastdb/ballast/internal/unwell"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

func TestALeaderReportsUnwellMembers(t *testing.T) {
	f := &Facts{Raft: RaftFacts{State: raft.Leader}, Progress: ProgressFacts{Phase: PhaseServing}}
	f.Fitness.Unwell = map[raft.ServerID]unwell.Cause{"b/1": unwell.Disk, "c/1": unwell.Unreachable}
	if got := Conditions(f); len(got) != 1 || !conditions.Unwell.Is(got[0]) || got[0].Member != "b" {
		t.Errorf("got %v, want only that b is unwell", got)
	}
}

func TestWhatIsNotKnownYetIsNoFault(t *testing.T) {
	leaderless := ProgressFacts{Phase: PhaseNoLeader}
	for name, test := range map[string]struct {
		facts Facts
		want  *conditions.Kind
	}{
		"first trial write": {Facts{Progress: ProgressFacts{Phase: PhaseServing}, Disk: &DiskFacts{Untried: true}}, conditions.Starting},
		"no leader yet":     {Facts{Progress: leaderless, Up: time.Now()}, conditions.Starting},
		"still no leader":   {Facts{Progress: leaderless, Up: time.Now().Add(-firstContact)}, conditions.FollowsNobody},
		"lost its leader":   {Facts{Progress: ProgressFacts{Phase: PhaseNoLeader, Told: true}, Up: time.Now()}, conditions.FollowsNobody},
	} {
		if got := Conditions(&test.facts); len(got) != 1 || !test.want.Is(got[0]) {
			t.Errorf("%s: got %v, want %s", name, got, test.want.Name)
		}
		if reasons := strings.Join(NotReady(&test.facts), "; "); reasons == "" || strings.Contains(reasons, "cannot write") {
			t.Errorf("%s: it is not ready because of %q", name, reasons)
		}
	}
}

func TestANewLeaderGivesTheVotersTimeToAnswer(t *testing.T) {
	b := newBehind()
	b.raft.Role, b.raft.Leader = raft.Leader, fakes.Voter(fakes.IDA)
	b.raft.Configuration.Servers = []raft.Server{fakes.Voter(fakes.IDA), fakes.Voter(fakes.IDB)}
	b.own.Raft = RaftFacts{State: raft.Leader, Term: b.raft.CurrentTerm()}
	b.cfg.Follows = func(raft.ServerID, uint64, uint64) bool { return false }
	b.poll(fakes.Context(t))
	if got := b.Conditions(); len(got) > 0 {
		t.Errorf("at once: %v", got)
	}
	b.now = b.now.Add(firstAnswer)
	b.poll(fakes.Context(t))
	if got := b.Conditions(); len(got) != 1 || !conditions.NotReplicating.Is(got[0]) {
		t.Errorf("later: %v", got)
	}
}

func TestMissedRenewalsAreReported(t *testing.T) {
	f := &Facts{Raft: RaftFacts{State: raft.Leader}, RenewalsOverdue: 20 * time.Second}
	if found := detect(f); slices.ContainsFunc(found, conditions.RenewalsBehind.Is) {
		t.Errorf("just after midnight: %v", found)
	}
	f.RenewalsOverdue = 60*24*time.Hour + time.Second
	if found := detect(f); len(found) != 1 || !strings.Contains(found[0].What, "60d old") {
		t.Errorf("after an outage: %v", found)
	}
}

func TestTroubleWithSnapshotsIsNamedWithItsReason(t *testing.T) {
	why := errors.New("the reason")
	serving, behind := ProgressFacts{Phase: PhaseServing}, ProgressFacts{Phase: PhaseLog}
	if got := Conditions(&Facts{Progress: serving, Snapshots: &SnapshotFacts{FailedInARow: 1, Cause: why}}); len(got) > 0 {
		t.Errorf("a single failure gives %v", got)
	}
	for want, f := range map[*conditions.Kind]*Facts{
		conditions.SnapshotsFail:   {Progress: serving, Snapshots: &SnapshotFacts{FailedInARow: 2, Cause: why}},
		conditions.SnapshotRefused: {Progress: behind, Refusal: why},
	} {
		if got := Conditions(f); len(got) != 1 || !want.Is(got[0]) || !strings.HasSuffix(got[0].What, why.Error()) {
			t.Errorf("got %v, want only %s with its reason", got, want.Name)
		}
		if said := Sentence(f); strings.Contains(said, "let it continue") {
			t.Errorf("with %s, the member advises waiting: %s", want.Name, said)
		}
	}
}

func TestWritesThatLackDiskSpacePointToItsRunbook(t *testing.T) {
	f := &Facts{Progress: ProgressFacts{Phase: PhaseServing}, WriteProblem: "writes are refused", Disk: &DiskFacts{Room: resources.Low}}
	got := Conditions(f)
	if i := slices.IndexFunc(got, conditions.WritesBlocked.Is); i < 0 || got[i].Page != "docs/runbooks/disk-full.md" {
		t.Errorf("got %v", got)
	}
}

func TestAHoleThatIsFetchedLacksNothing(t *testing.T) {
	f := &Facts{Progress: ProgressFacts{Phase: PhaseJournal}, Journal: &JournalFacts{Holes: 1, Source: "b"}}
	for _, said := range []string{Sentence(f), copies.Progress(journalProto(f))} {
		if strings.Contains(said, " 0 ") {
			t.Errorf("the member %s", said)
		}
	}
}
