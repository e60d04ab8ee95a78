package doctor

import (
	"slices"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

const pageRestore = "docs/runbooks/restore-from-backup.md"

// checkRestore finds what waits for an operator after a restore or a recovery. These are notes,
// because a copy is meant to stay so.
func checkRestore(c *diagnosis) {
	if c.Callers.Precautions.GetWorkersWait() {
		c.found = append(c.found, Finding{
			Check: "workers-wait", Severity: Note, Page: pageRestore,
			What:  "top-ups and webhooks wait, because the cluster was restored under another id",
			Do:    "if it replaces production, run ballast token confirm --allow-workers",
			DoNot: "do not allow them in a copy whose workers reach real cards or receivers",
		})
	}
	var newest uint64
	for _, m := range c.Members {
		newest = max(newest, m.Status.GetJournalLength())
	}
	if slices.ContainsFunc(c.Callers.Precautions.GetLostNumbers(), func(n *ballastv1.LostNumbers) bool { return n.GetHighest() > newest }) {
		c.found = append(c.found, Finding{
			Check: "lost-numbers", Severity: Note, Page: pageRestore,
			What:  "new entries cannot be reversed by their number alone, because a lost history may have had the same numbers",
			Do:    "run ballast dropped numbers with the highest number that a caller may have",
			DoNot: "do not give too low a number: a refund could then go to another customer",
		})
	}
}
