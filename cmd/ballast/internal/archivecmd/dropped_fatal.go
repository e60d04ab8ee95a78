package archivecmd

import (
	"fmt"
	"slices"

	"github.com/ballastdb/ballast/archive/dropped"
	"github.com/ballastdb/ballast/client"
)

// refuseDoubtful returns an error if applying a loss would send an operation that may crash one of
// these members. The loss must have a Doubt.
func refuseDoubtful(loss *dropped.Loss, members []client.MemberStatus) error {
	doubt := loss.Old.Damage.Doubt
	isSent := func(item *dropped.Item) bool {
		return item.Status == dropped.Missing && item.Entry.GetSequence() > doubt.After
	}
	if !slices.ContainsFunc(loss.Items, isSent) {
		return nil
	}
	const insist = "If the members have no such bug, or if you have left the fatal operation out, add --send-fatal"
	if doubt.SafeFor == "" {
		return fmt.Errorf("nothing was sent, because an operation after the old entry %d is fatal for members that have the bug. %s %s",
			doubt.After, loss.Old.Damage.Stopped, insist)
	}
	for _, m := range members {
		if program := m.Status.GetVersion(); m.Status != nil && program != doubt.SafeFor {
			return fmt.Errorf("nothing was sent, because an operation after the old entry %d may be fatal. The old member has never applied "+
				"those operations, and ballastd %s cannot try them for %s, which runs %s. Run this command with the members' release. %s",
				doubt.After, doubt.SafeFor, m.Status.GetName(), program, insist)
		}
	}
	return nil
}
