package doctor

import (
	"fmt"

	"github.com/ballastdb/ballast/internal/copies"
	"github.com/ballastdb/ballast/internal/render"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Copies counts the copies of the history on the members that answered. It returns a finding if one
// of them has a hole, or else nil. The status shows the same finding.
func Copies(statuses []*ballastv1.StatusResponse) (copies.Tally, *Finding) {
	var held []copies.Holding
	var lacking []string
	for _, s := range statuses {
		if Starts(s) {
			continue
		}
		h := copies.Of(s)
		held = append(held, h)
		if h.Lacks() > 0 {
			lacking = append(lacking, s.GetName()+" "+copies.Progress(s.GetJournal()))
		}
	}
	tally := copies.Count(held)
	if len(lacking) == 0 {
		return tally, nil
	}
	if tally.Least == 0 {
		return tally, &Finding{
			Check: "history-lost", Severity: Critical, Page: copies.Runbook,
			What: "no member that answers has " + tally.LostText() + ": statements and writes with callers' own ids can fail; balances are right",
			Do: "start the members that are down; otherwise run ballast history fill with an archive or a backup; " +
				"if no copy is left, see ballast history accept-loss",
			DoNot: "do not delete any disk, archive or backup: it may have the only copy",
		}
	}
	f := &Finding{
		Check: "history-copies", Severity: Warning, Page: copies.Runbook,
		What: fmt.Sprintf("a part of the history has only %s: %s", render.Count(uint64(tally.Least), "copy", "copies"), sorted(lacking)),
		Do:   "wait: ballast status --watch shows the progress", DoNot: "do not replace another disk or member until the copy is complete",
	}
	if tally.Least == 1 {
		f.Severity = Critical
	}
	return tally, f
}

func checkCopies(c *diagnosis) {
	if _, f := Copies(c.statuses()); f != nil {
		c.add(*f)
	}
}
