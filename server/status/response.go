package status

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/ballastdb/ballast/fsm/page"
	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/copies"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/resources"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/leader"
)

// Show adds the facts and the conditions to a member's status, whose activity must be set.
func Show(s *ballastv1.StatusResponse, f *Facts) {
	s.Phase = phaseProto(f.Progress.Phase)
	s.LaterRecoveryEpoch = f.Dispute.LaterEpoch
	s.RolledBackMembers = f.Dispute.RolledBack
	s.KeepsLog = f.Dispute.KeepsLog
	s.WriteProblem, s.Drift = f.WriteProblem, f.Drift
	for _, id := range slices.Sorted(maps.Keys(f.Fitness.Unwell)) {
		s.Unwell = append(s.Unwell, &ballastv1.UnwellMember{Name: cluster.Name(id), Cause: string(f.Fitness.Unwell[id])})
	}
	if f.Progress.Known {
		s.Lag = &ballastv1.Lag{Entries: f.Progress.LagEntries, Bytes: f.Progress.LagBytes, Time: durationpb.New(f.Progress.Lag)}
	}
	if f.Install != nil || f.Progress.Behind() {
		s.CatchUp = catchUpProto(f)
	}
	if l := f.Log; l != nil {
		s.Log = &ballastv1.LogStatus{
			Kind: l.Kind, FirstIndex: l.First, LastIndex: l.Last, Bytes: l.Bytes, Age: known(l.Age), Pins: uint32(l.Pins),
		}
	}
	if n := f.Snapshots; n != nil && n.Index > 0 {
		s.Snapshot = &ballastv1.SnapshotStatus{
			Index: n.Index, Term: n.Term, Age: ageProto(n.At), Pages: uint64(n.Pages), Bytes: n.Bytes, Packs: uint32(n.Packs),
			PackBytes: n.PackBytes,
		}
	}
	if n := f.Snapshots; n != nil && n.Writing > 0 {
		s.SnapshotWriting = &ballastv1.SnapshotWriting{Index: n.Writing, Pages: n.WritingPages, OfPages: n.WritingOf}
	}
	if f.Journal != nil {
		s.Journal = journalProto(f)
		s.Ready = new(Ready(*f))
	}
	if v := f.Verdict; v != nil {
		s.DigestVerdict, s.DigestVerdictText = verdictProto(v.Judgement), v.String()
	}
	for _, t := range f.Transfers {
		s.Transfers = append(s.Transfers, &ballastv1.SnapshotTransfer{To: t.To, Waiting: t.Waiting, Pages: pagesProto(&t.InstallFacts, 0)})
	}
	for _, c := range f.Scrub {
		s.Scrubs = append(s.Scrubs, &ballastv1.ScrubStatus{
			Part: c.Part, Bytes: c.Bytes, Passes: c.Passes, SinceLast: ageProto(c.Last), Damaged: c.Damaged,
		})
	}
	if d := f.Disk; d != nil {
		s.Disk = &ballastv1.DiskStatus{
			FreeBytes: d.Free, SizeBytes: d.Size, Problem: d.Problem, Room: roomProto(d.Room), LowBytes: d.Low, ReserveBytes: d.Reserved,
			ReserveWantedBytes: d.ReserveWanted, GrowthBytesPerDay: d.Growth.PerDay, Volume: d.Volume, FillingVolume: d.Growth.Volume,
		}
		if d.Growth.Fills {
			s.Disk.TimeLeft = durationpb.New(d.Growth.Left)
		}
	}
	if m := f.Memory; m != nil {
		s.Memory = &ballastv1.MemoryStatus{
			LimitBytes: m.Limit.Bytes, LimitFrom: m.Limit.From, UsedBytes: m.Used, StateBytes: m.State, StartBytes: m.Start, InstallBytes: m.Peak,
			Room: ballastv1.MemoryRoom(roomProto(m.Level)), // both have the same levels
		}
	}
	conditions.Report(s, append(detect(f), f.Conditions...))
}

func catchUpProto(f *Facts) *ballastv1.CatchUp {
	c := &ballastv1.CatchUp{EntriesPerSecond: f.Progress.EntriesRate, Left: known(f.Progress.Left)}
	if f.Install != nil {
		c.Pages = pagesProto(f.Install, f.Progress.BytesRate)
	}
	return c
}

func pagesProto(i *InstallFacts, rate float64) *ballastv1.Pages {
	return &ballastv1.Pages{
		SnapshotIndex: i.Index, Step: i.Step, Total: i.PagesTotal, Done: i.PagesDone, Reused: i.PagesReused,
		BytesFromLeader: i.BytesLeader, BytesFromOthers: i.BytesOthers, BytesOfManifest: i.BytesManifest,
		BytesPerSecond: rate, Sources: i.Sources,
	}
}

// known omits an unknown duration.
func known(d time.Duration) *durationpb.Duration {
	if d <= 0 {
		return nil
	}
	return durationpb.New(d)
}

func ageProto(t time.Time) *durationpb.Duration {
	if t.IsZero() {
		return nil
	}
	return durationpb.New(max(time.Since(t), 0))
}

func phaseProto(p Phase) ballastv1.Phase {
	switch p {
	case PhaseServing:
		return ballastv1.Phase_PHASE_SERVING
	case PhaseLog:
		return ballastv1.Phase_PHASE_CATCHING_UP_FROM_LOG
	case PhasePages:
		return ballastv1.Phase_PHASE_CATCHING_UP_FROM_PAGES
	case PhaseTurn:
		return ballastv1.Phase_PHASE_WAITING_FOR_TURN
	case PhaseJournal:
		return ballastv1.Phase_PHASE_BACKFILLING_JOURNAL
	case PhaseDiverged:
		return ballastv1.Phase_PHASE_DIVERGED
	case PhaseNoLeader:
		return ballastv1.Phase_PHASE_NO_LEADER
	case PhaseAlone:
		return ballastv1.Phase_PHASE_ALONE
	case PhaseStopping:
		return ballastv1.Phase_PHASE_STOPPING
	case PhaseBlank:
		return ballastv1.Phase_PHASE_BLANK
	case PhaseStarting:
		return ballastv1.Phase_PHASE_STARTING
	case PhaseRepairing:
		return ballastv1.Phase_PHASE_REPAIRING
	}
	return ballastv1.Phase_PHASE_UNSPECIFIED
}

func roomProto(l resources.Level) ballastv1.DiskRoom {
	switch l {
	case resources.Ample:
		return ballastv1.DiskRoom_DISK_ROOM_AMPLE
	case resources.Low:
		return ballastv1.DiskRoom_DISK_ROOM_LOW
	case resources.Tight:
		return ballastv1.DiskRoom_DISK_ROOM_TIGHT
	case resources.Full:
		return ballastv1.DiskRoom_DISK_ROOM_FULL
	}
	return ballastv1.DiskRoom_DISK_ROOM_UNSPECIFIED
}

func verdictProto(j leader.Judgement) ballastv1.DigestVerdict {
	switch j {
	case leader.Agreed:
		return ballastv1.DigestVerdict_DIGEST_VERDICT_AGREED
	case leader.Outvoted:
		return ballastv1.DigestVerdict_DIGEST_VERDICT_OUTVOTED
	case leader.NoMajority:
		return ballastv1.DigestVerdict_DIGEST_VERDICT_NO_MAJORITY
	}
	return ballastv1.DigestVerdict_DIGEST_VERDICT_UNSPECIFIED
}

// Sentence says in words how a member is catching up, or returns "".
func Sentence(f *Facts) string {
	st := f.Progress
	left := leftText(st.Left)
	if f.Refusal != nil {
		return "is behind, and waiting will not help"
	}
	switch st.Phase {
	case PhaseBlank:
		return "is blank: " + f.Blank
	case PhaseStarting, PhaseRepairing:
		return beginning(f)
	case PhasePages:
		votes := ""
		if f.Raft.Voter {
			votes = "votes meanwhile and "
		}
		return fmt.Sprintf("is catching up from pages%s%s; it %sdoes not slow down others, let it continue", arrived(f.Install), left, votes)
	case PhaseTurn:
		if !st.Waiting {
			return "waits for its leader to send the first data; nothing is wrong, do not restart it"
		}
		return "waits for its turn to get a snapshot, others get theirs first; nothing is wrong, do not restart it"
	case PhaseLog:
		if !st.Known {
			return "is catching up from the log: its leader has not reported yet how much is left; let it continue"
		}
		return fmt.Sprintf("is catching up from the log: %d entries behind, about %s and %s of log time%s; let it continue",
			st.LagEntries, render.Bytes(st.LagBytes), st.Lag.Round(time.Millisecond), left)
	case PhaseJournal:
		if f.History.Counted && f.History.Copies == 0 && f.Journal.Source == "" {
			return fmt.Sprintf("lacks %s of the history, and no member that answers has them all; balances are complete (%s)",
				f.Journal.Missing, copies.Runbook)
		}
		if f.Journal.MissingEntries == 0 {
			return copies.Fetched
		}
		from := "the other members"
		if f.Journal.Source != "" {
			from = f.Journal.Source
		}
		return fmt.Sprintf("is backfilling its journal from %s: %d older entries, %s, are missing%s, "+
			"and statements that need them are refused; balances are complete",
			from, f.Journal.MissingEntries, render.Bytes(f.Journal.MissingBytes), left)
	}
	return ""
}

// arrived describes how much of a snapshot was received, and from which members.
func arrived(i *InstallFacts) string {
	from := ""
	if len(i.Sources) > 0 {
		from = " from " + strings.Join(i.Sources, ", ")
	}
	return fmt.Sprintf("%s: %d of %d pages, %s received", from, i.PagesDone, i.PagesTotal, render.Bytes(i.Bytes()))
}

func leftText(left time.Duration) string {
	if left <= 0 {
		return ""
	}
	return fmt.Sprintf(", about %s left", left.Round(time.Second))
}

// BlankFacts returns the facts of a member without data, which waits for this reason.
func BlankFacts(reason string) Facts {
	return Facts{Raft: RaftFacts{SinceContact: -1}, Blank: reason, Progress: ProgressFacts{Phase: PhaseBlank}}
}

// StartingFacts returns the facts of a member before raft runs. repairs: it needs a snapshot from
// other members. install is the snapshot that it is loading or receiving, or nil.
func StartingFacts(repairs bool, install *InstallFacts) Facts {
	f := Facts{Raft: RaftFacts{SinceContact: -1}, Install: install, Progress: ProgressFacts{Phase: PhaseStarting}}
	if repairs {
		f.Progress.Phase = PhaseRepairing
	}
	if install == nil {
		return f
	}
	bytes := install.Bytes()
	if !repairs { // it is read from disk, so nothing is received
		bytes = install.PagesDone * page.Size
	}
	now := time.Now()
	if took := now.Sub(install.Since).Seconds(); took > 0 {
		f.Progress.BytesRate = float64(bytes) / took
	}
	f.Progress.Left = install.left(now)
	return f
}

// beginning says in words what a member is doing before raft runs.
func beginning(f *Facts) string {
	const leave = "; let it continue and do not restart it, because it would begin again"
	i, left := f.Install, leftText(f.Progress.Left)
	switch {
	case f.Disk != nil && !f.Disk.Writable && !f.Disk.Untried:
		return "cannot start until its data directory can be written"
	case slices.ContainsFunc(f.Conditions, conditions.SnapshotIncomplete.Is):
		return "cannot repair its snapshot"
	case slices.ContainsFunc(f.Conditions, conditions.LogIncomplete.Is):
		return "cannot repair its raft log"
	case f.Progress.Phase == PhaseRepairing && i == nil:
		return "cannot use its latest snapshot or its raft log, and needs the other members, which must run; do not restart it"
	case f.Progress.Phase == PhaseRepairing:
		return "is repairing its newest snapshot" + arrived(i) + left + leave
	case i != nil:
		return fmt.Sprintf("is loading its newest snapshot: %d of %d pages%s%s", i.PagesDone, i.PagesTotal, left, leave)
	}
	return "is starting: it reads its data from disk" + leave
}
