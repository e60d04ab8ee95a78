package conditions

import (
	"cmp"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/resources"
	"github.com/ballastdb/ballast/internal/unwell"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Halted reports whether a member has proof of a second history, and waits for an operator's
// decision.
func Halted(s *ballastv1.StatusResponse) bool {
	return s.GetLaterRecoveryEpoch() > 0 || s.GetKeepsLog()
}

// ofActivity returns the conditions that a member's activity already describes.
func ofActivity(s *ballastv1.StatusResponse) (found []Condition) {
	kind := map[ballastv1.Phase]*Kind{
		ballastv1.Phase_PHASE_NO_LEADER: FollowsNobody, ballastv1.Phase_PHASE_CATCHING_UP_FROM_LOG: CatchingUp,
		ballastv1.Phase_PHASE_CATCHING_UP_FROM_PAGES: CatchingUp, ballastv1.Phase_PHASE_WAITING_FOR_TURN: CatchingUp,
		ballastv1.Phase_PHASE_STARTING: Starting, ballastv1.Phase_PHASE_REPAIRING: Starting,
		ballastv1.Phase_PHASE_BLANK: Blank, ballastv1.Phase_PHASE_STOPPING: Stopping,
	}[s.GetPhase()]
	switch {
	case s.GetPhase() == ballastv1.Phase_PHASE_DIVERGED, s.GetDigestVerdict() == ballastv1.DigestVerdict_DIGEST_VERDICT_OUTVOTED:
		return []Condition{Diverged.New("its state differs from the majority's: %s", s.GetActivity())}
	case Halted(s), kind == FollowsNobody && len(s.GetRolledBackMembers()) > 0:
		kind = Disputed
	case kind == FollowsNobody:
		return []Condition{kind.New("it hears from no leader")}
	case kind == nil, kind == Starting && s.GetDisk().GetProblem() != "": // waiting would not help
		return nil
	}
	return []Condition{kind.New("it %s", s.GetActivity())}
}

// measured returns the conditions that follow from the measurements in a status. known has the
// conditions that the member has found by other means.
func measured(s *ballastv1.StatusResponse, known []Condition) (found []Condition) {
	if s.GetDigestVerdict() == ballastv1.DigestVerdict_DIGEST_VERDICT_NO_MAJORITY {
		found = append(found, NoTruth.New("writes are stopped, because no state has a majority: %s", s.GetDigestVerdictText()))
	}
	if problem := s.GetWriteProblem(); problem != "" {
		blocked := WritesBlocked.New("it leads, but %s", problem)
		if s.GetDisk().GetRoom() >= ballastv1.DiskRoom_DISK_ROOM_LOW {
			blocked.Page = DiskLow.Runbook
		}
		found = append(found, blocked)
	}
	if problem := s.GetDisk().GetProblem(); problem != "" && !slices.ContainsFunc(known, IsDiskFault) {
		found = append(found, OfDiskProblem(problem))
	}
	for _, scrub := range s.GetScrubs() {
		if n := scrub.GetDamaged(); n > 0 {
			found = append(found, ofDamage(scrub.GetPart(), render.Count(n, "damaged place", "damaged places")))
		}
	}
	if problem, left := s.GetJournal().GetIndexProblem(), s.GetJournal().GetUnindexedEntries(); problem != "" {
		failing := IndexFailing.New("it cannot update its index of the history: %s", problem)
		if strings.HasPrefix(problem, "panic") { // the disk is not at fault
			failing.Do, failing.Page = Panicked.Do, Panicked.Runbook
		}
		found = append(found, failing)
	} else if left > 0 {
		found = append(found, IndexBehind.New("it is rebuilding its index of the history, with %s to go",
			render.Count(left, "entry", "entries")))
	}
	if keys := strings.Join(s.GetDrift(), ", "); keys != "" {
		found = append(found, Drift.New("its configuration has changed since its last good run (%s; ballast cluster doctor shows the values)",
			keys))
	}
	return slices.Concat(found, diskSpace(s.GetDisk()), memorySpace(s.GetMemory()))
}

// OfUnwell returns the condition of a member that a majority complains about.
func OfUnwell(member string, cause unwell.Cause) Condition {
	return Unwell.New("it is unwell, and leads only if no other member can: %s", cause.Text()).About(member)
}

// diskNotice is how long before history fills a disk that is announced.
const diskNotice = 30 * day

func diskSpace(d *ballastv1.DiskStatus) []Condition {
	level := map[ballastv1.DiskRoom]string{
		ballastv1.DiskRoom_DISK_ROOM_LOW:   "low, so it gives up leadership and receives no snapshots",
		ballastv1.DiskRoom_DISK_ROOM_TIGHT: "tight, so it gives up leadership, and neither receives nor takes snapshots",
		ballastv1.DiskRoom_DISK_ROOM_FULL:  "full, so it accepts no log entries",
	}[d.GetRoom()]
	if level != "" {
		low := DiskLow.New("its disk is %s (%s free of %s%s)",
			level, render.Bytes(d.GetFreeBytes()), render.Bytes(d.GetSizeBytes()), render.OnVolume(d.GetVolume()))
		return []Condition{low.CriticalIf(d.GetRoom() != ballastv1.DiskRoom_DISK_ROOM_LOW)}
	}
	left, when := d.GetTimeLeft().AsDuration(), "within a day"
	if d.GetTimeLeft() == nil || left > diskNotice {
		return nil
	}
	if left >= day {
		when = "in " + render.Count(int(left/day), "day", "days")
	}
	if volume := d.GetFillingVolume(); volume != "" {
		when = "(the volume of " + volume + ") " + when
	}
	return []Condition{DiskFillsUp.New("history will fill its disk %s, and grows by %s a day",
		when, render.Bytes(d.GetGrowthBytesPerDay()))}
}

func memorySpace(m *ballastv1.MemoryStatus) []Condition {
	level := map[ballastv1.MemoryRoom]string{
		ballastv1.MemoryRoom_MEMORY_ROOM_LOW: "low", ballastv1.MemoryRoom_MEMORY_ROOM_TIGHT: "tight",
		ballastv1.MemoryRoom_MEMORY_ROOM_FULL: "full",
	}[m.GetRoom()]
	if level == "" && (resources.MemoryNeed{Peak: m.GetInstallBytes()}).AccountsFit(m.GetLimitBytes()) {
		return nil
	}
	c := MemoryLow.New("its memory is %s: its limit is %s (%s), a restart needs %s, and a snapshot %s",
		cmp.Or(level, "too short for new accounts and labels"),
		render.Bytes(m.GetLimitBytes()), cmp.Or(m.GetLimitFrom(), "its control group"), render.Bytes(m.GetStartBytes()),
		render.Bytes(m.GetInstallBytes()))
	switch m.GetLimitFrom() { // as resources.MemoryLimit names it
	case "GOMEMLIMIT":
		c.Do = "raise or remove GOMEMLIMIT in its environment, then restart this member"
	case "the machine":
		c.Do = "add memory to the machine, or replace the member with one on a larger machine"
	}
	return []Condition{c.CriticalIf(level == "tight" || level == "full")}
}

// ofDamage returns the condition for places that the scrub has found in a part of a member's data.
func ofDamage(part, places string) Condition {
	if part != "log" {
		return Damaged.New("%s in its %s", places, part)
	}
	c := Damaged.New("%s in its raft log", places)
	c.Page = LogIncomplete.Runbook
	return c
}
