package operator

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/copies"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/outcome"
)

// keepsHistory refuses to remove a member with entries of the history that a majority of the
// remaining voters has not copied yet. It refuses to remove a silent member while no other has
// some entries, because its disk may have them.
func (o *Service) keepsHistory(c change, id raft.ServerID) *outcome.Failure {
	own := o.facts()
	held := map[raft.ServerID]copies.Holding{o.localID(): own.Holding()}
	for _, a := range cluster.AskOthers(c.ctx, o.cfg.Peers, o.cfg.Store, c.configuration, o.localID()) {
		if a.Err == nil {
			held[a.Server.ID] = a.Progress.History
		}
	}
	leaving, answers := held[id]
	if !answers {
		tally := copies.Count(slices.Collect(maps.Values(held)))
		if tally.Least > 0 {
			return nil
		}
		return outcome.Precondition("no member that answers has %s, and %s may have the only copy: start it if you can (%s); "+
			"--force removes %[2]s anyway", tally.LostText(), cluster.Name(id), copies.Runbook)
	}
	var voters, whole int
	var lacking []string
	for _, s := range c.configuration.Servers {
		if s.Suffrage != raft.Voter || s.ID == id {
			continue
		}
		voters++
		if h, known := held[s.ID]; leaving.CanFill(h) {
			lacking = append(lacking, fmt.Sprintf("%s lacks %d", cluster.Name(s.ID), h.Lacks()))
		} else if known {
			whole++
		}
	}
	if len(lacking) == 0 || whole > voters/2 {
		return nil
	}
	return outcome.Precondition("%s has older entries of the history that others are still fetching: %s; "+
		"repeat the command when ballast status shows that they are done; "+
		"--force removes %[1]s anyway, and may lose those entries", cluster.Name(id), strings.Join(lacking, ", "))
}
