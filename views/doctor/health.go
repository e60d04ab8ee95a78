package doctor

import (
	"fmt"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/unwell"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// checkHealth checks what each member reports about itself.
func checkHealth(c *diagnosis) {
	for _, m := range c.answering() {
		c.phase(m)
		c.index(m)
		for _, s := range m.Status.GetScrubs() {
			if s.GetDamaged() == 0 {
				continue
			}
			c.add(Finding{
				Check: "damaged", Severity: Critical, Member: m.Name, Page: pageDisk,
				What: fmt.Sprintf("%s in its %s", render.Count(s.GetDamaged(), "damaged place", "damaged places"), s.GetPart()),
				Do: "check the disk and the memory of its host (smartctl, dmesg, a memory test); the member repairs what it can, " +
					"and its log has the details",
				DoNot: "do not copy files from another member",
			})
		}
		if m.Examination == nil && m.Listed && !Starts(m.Status) {
			c.add(Finding{
				Check: "not-examined", Severity: Note, Member: m.Name, What: "it reports its status, but did not examine itself: " + m.ExamineErr,
				Do: "try again; a member that is older than this command cannot do it", DoNot: "do not conclude that it is healthy",
			})
		}
	}
}

// phase reports a member that is not serving.
func (c *diagnosis) phase(m *Member) {
	s := m.Status
	switch {
	case s.GetPhase() == ballastv1.Phase_PHASE_DIVERGED, s.GetDigestVerdict() == ballastv1.DigestVerdict_DIGEST_VERDICT_OUTVOTED:
		c.add(Finding{
			Check: "diverged", Severity: Critical, Member: m.Name, Page: pageDiverged, What: "its state differs from the majority's: " +
				s.GetState(),
			Do:    "let it stop and restart by itself: it fetches a correct state from the others; then check the memory and disk of its host",
			DoNot: "do not start it with an older copy of its data",
		})
	case s.GetDigestVerdict() == ballastv1.DigestVerdict_DIGEST_VERDICT_NO_MAJORITY:
		c.add(Finding{
			Check: "no-truth", Severity: Critical, Member: m.Name, Page: pageDiverged, What: "no state has a majority, and writes have stopped: " +
				s.GetDigestVerdictText(),
			Do:    "keep every member's log and data, stop all members, and check each disk: ballastd snapshot verify",
			DoNot: "do not remove members until one state has the majority: that could make a wrong state win",
		})
	case s.GetPhase() == ballastv1.Phase_PHASE_NO_LEADER && c.Leader != "" && !Halted(s) &&
		causeOf(m.Name, c.statuses()) != unwell.Disk:
		c.add(Finding{
			Check: "follows-nobody", Severity: Warning, Member: m.Name, Page: pageLeader,
			What: fmt.Sprintf("it does not hear from the leader, %s: it %s", c.Leader, s.GetState()),
			Do:   "check the network between the two, in both directions", DoNot: "do not restart " + c.Leader,
		})
	case slices.Contains([]ballastv1.Phase{
		ballastv1.Phase_PHASE_CATCHING_UP_FROM_LOG, ballastv1.Phase_PHASE_CATCHING_UP_FROM_PAGES, ballastv1.Phase_PHASE_WAITING_FOR_TURN,
	}, s.GetPhase()):
		c.add(Finding{
			Check: "catching-up", Severity: Note, Member: m.Name, Page: pageSlow, What: "it " + s.GetState(),
			Do: "wait: ballast status --watch shows the progress", DoNot: "do not restart it, and do not stop another voter until it has finished",
		})
	case Blank(s):
		severity := Warning
		if c.Leader == "" {
			severity = Critical
		}
		c.add(Finding{
			Check: "blank", Severity: severity, Member: m.Name, Page: pageBlank, What: "it " + s.GetState(),
			Do:    "if it had data, look for its volume first; otherwise do what it says, and it goes on by itself",
			DoNot: "do not give a new permit to a cluster that has existed: it would start empty",
		})
	case Starts(s):
		c.add(Finding{
			Check: "starting", Severity: Note, Member: m.Name, Page: pageSlow, What: "it is still starting: it " + s.GetState(),
			Do: "wait: ballast status --watch shows the progress", DoNot: "do not restart it, and do not stop another voter until it has finished",
		})
	case s.GetPhase() == ballastv1.Phase_PHASE_STOPPING:
		c.add(Finding{
			Check: "stopping", Severity: Note, Member: m.Name, What: "it " + s.GetState(),
			Do:    "wait until it has stopped, then start it again unless something else does",
			DoNot: "do not kill it: it is still finishing its work",
		})
	}
}

// sorted joins texts in sorted order.
func sorted(texts []string) string {
	slices.Sort(texts)
	return strings.Join(texts, "; ")
}
