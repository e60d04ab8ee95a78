package doctor

import (
	"strings"

	"github.com/ballastdb/ballast/internal/conditions"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// checkReplacements finds members that were added to replace others which are still there.
func checkReplacements(c *diagnosis) {
	var newest *ballastv1.StatusResponse
	for _, m := range c.answering() {
		if newest == nil || m.Status.GetAppliedIndex() > newest.GetAppliedIndex() {
			newest = m.Status
		}
	}
	byIncarnation := map[string]string{}
	for _, m := range newest.GetMembers() {
		_, incarnation, _ := strings.Cut(m.GetId(), "/")
		byIncarnation[incarnation] = m.GetName()
	}
	for _, m := range newest.GetMembers() {
		old, there := byIncarnation[m.GetReplaces()]
		if !there {
			continue
		}
		c.add(conditions.ReplacementUnfinished.New("it was added to replace %s, which is still a member", old).About(m.GetName()).
			Advise("%s %s %s", conditions.ReplacementUnfinished.Do, old, m.GetOperatorAddress()))
	}
}
