package operator

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm/proposal"
	"github.com/ballastdb/ballast/fsm/roster"
	"github.com/ballastdb/ballast/internal/feature"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/outcome"
)

// RaiseClusterVersion implements ballastv1.OperatorServiceServer. Changes of the membership wait
// meanwhile, so that no member joins whose program was not checked.
func (o *Service) RaiseClusterVersion(
	ctx context.Context, r *ballastv1.RaiseClusterVersionRequest,
) (*ballastv1.RaiseClusterVersionResponse, error) {
	c, failure := o.change(ctx)
	if failure != nil {
		return nil, failure
	}
	defer c.end()
	before := o.cfg.Store.ClusterVersion()
	apply := o.rollCall(c)
	wanted := r.GetVersion()
	if wanted == 0 {
		wanted = max(lowest(apply), before)
	}
	if wanted < before {
		return nil, outcome.Precondition("version: the cluster has version %d, and cannot go back to %d, because its data needs the "+
			"newer version",
			before, wanted)
	}
	if failure := everyMemberApplies(apply, wanted); failure != nil {
		return nil, failure
	}
	if failure := everyVoterSearches(apply, before, wanted); failure != nil {
		return nil, failure
	}
	if r.GetVersion() == 0 {
		if failure := o.checkSinks(c.ctx, before, wanted); failure != nil {
			return nil, failure
		}
	}
	answer := &ballastv1.RaiseClusterVersionResponse{Before: before, Version: wanted}
	if before < proposal.Version14 && wanted >= proposal.Version14 {
		if failure := o.checkDebtLimits(before, r.GetKeepDebtLimits()); failure != nil {
			return nil, failure
		}
		answer.OwnDebtLimits, answer.LimitedTopUps = o.reviewAccounts()
	}
	if wanted > before {
		if err := o.cfg.Commands.RaiseVersion(c.ctx, wanted); err != nil {
			return nil, outcome.WithLeader(err, o.leader)
		}
		o.cfg.Logger.Info("the cluster version is raised", "from", before, "to", wanted)
	}
	return answer, nil
}

// memberVersion is what is known about a member's program.
type memberVersion struct {
	id      raft.ServerID
	newest  uint32 // newest cluster version that it supports; 0: not known
	version string // the program's version; empty: it did not answer
	err     error  // why it did not answer
	lacks   uint64 // entries of a voter's history that cannot be searched for operation ids
}

// rollCall asks every member which cluster versions its program supports. For members that do not
// answer, it uses the roster.
func (o *Service) rollCall(c change) []memberVersion {
	all := []memberVersion{{id: o.localID(), newest: o.cfg.Self.NewestVersion, version: o.cfg.Version, lacks: o.cfg.Store.Unsearchable()}}
	for _, a := range cluster.AskOthers(c.ctx, o.cfg.Peers, o.cfg.Store, c.configuration, o.localID()) {
		if a.Err == nil {
			told := memberVersion{id: a.Server.ID, newest: a.Progress.NewestVersion, version: a.Progress.Version}
			if a.Server.Suffrage == raft.Voter {
				told.lacks = a.Progress.Unsearchable
			}
			all = append(all, told)
			continue
		}
		known, _ := o.cfg.Store.Member(string(a.Server.ID))
		all = append(all, memberVersion{id: a.Server.ID, newest: known.NewestVersion, err: a.Err})
	}
	return all
}

// lowest returns the newest version that all members that answer support. A silent member does not
// lower it: the caller must report that the member may lag behind, not ignore it.
func lowest(all []memberVersion) uint32 {
	low := all[0].newest
	for _, a := range all {
		if a.err == nil {
			low = min(low, a.newest)
		}
	}
	return low
}

// everyMemberApplies refuses a version at which a member's program would stop.
func everyMemberApplies(all []memberVersion, wanted uint32) *outcome.Failure {
	var who []string
	for _, a := range all {
		if a.newest >= wanted {
			continue
		}
		text := fmt.Sprintf("%s applies versions up to %d", cluster.Name(a.id), a.newest)
		switch {
		case a.newest == 0 && a.err != nil:
			text = fmt.Sprintf("%s does not answer, and has never reported which versions it supports (%v)", cluster.Name(a.id), a.err)
		case a.err != nil:
			text += fmt.Sprintf(" according to its last report, and does not answer (%v)", a.err)
		default:
			text += fmt.Sprintf(" (program %s)", a.version)
		}
		who = append(who, text)
	}
	if len(who) == 0 {
		return nil
	}
	return outcome.Precondition("not every member supports cluster version %d: %s; such a member would stop: upgrade it first, "+
		"or remove it if it is lost for good",
		wanted, strings.Join(who, "; "))
}

// everyVoterSearches refuses the version from which on leaders look up operation ids in their
// history, while a voter's history cannot be searched yet. A voter that does not answer is
// accepted: if it becomes leader later, it asks the others.
func everyVoterSearches(all []memberVersion, before, wanted uint32) *outcome.Failure {
	if before >= proposal.HistoryLookupVersion || wanted < proposal.HistoryLookupVersion {
		return nil
	}
	for _, a := range all {
		if a.lacks > 0 {
			return outcome.Precondition("%s cannot search all of its history for operation ids yet, %d entries are left: try again in a while",
				cluster.Name(a.id), a.lacks)
		}
	}
	return nil
}

// requireVersion refuses what the state machine cannot store at the cluster's version. Operators'
// calls work below feature.OldestServed too, so least may be lower than that.
func (o *Service) requireVersion(what string, least uint32) error {
	if v := o.cfg.Store.ClusterVersion(); v < least {
		return outcome.Precondition("%s needs cluster version %d, and the cluster has %d: run ballast cluster raise-version %d",
			what, least, v, max(least, feature.OldestServed))
	}
	return nil
}

// tooOld refuses a member whose program does not support this cluster's version.
func (o *Service) tooOld(p cluster.Progress) *outcome.Failure {
	if now := o.cfg.Store.ClusterVersion(); p.NewestVersion < now {
		return outcome.Precondition("the cluster has version %d, but the program of %s (%s) supports versions up to %d: install the "+
			"same release there as on the other members",
			now, cluster.Name(p.ID), p.Version, p.NewestVersion)
	}
	return nil
}

// noteVersion records in the roster which cluster version a member's program supports.
func (o *Service) noteVersion(ctx context.Context, id raft.ServerID, newest uint32) error {
	c, failure := o.change(ctx)
	if failure != nil {
		return failure
	}
	defer c.end()
	known, ok := o.cfg.Store.Member(string(id))
	if !ok || known.NewestVersion == newest { // removed or recorded meanwhile
		return nil
	}
	known.NewestVersion = newest
	return o.cfg.Commands.Announce(c.ctx, known)
}

// unnoted returns the other members whose programs support something else than the roster says.
func (o *Service) unnoted(ctx context.Context) map[raft.ServerID]uint32 {
	configuration, _, err := cluster.Latest(o.cfg.Raft)
	if err != nil {
		return nil // raft is shut down
	}
	found := map[raft.ServerID]uint32{}
	for _, a := range cluster.AskOthers(ctx, o.cfg.Peers, o.cfg.Store, configuration, o.localID()) {
		var known roster.Member
		var listed bool
		if a.Err == nil {
			known, listed = o.cfg.Store.Member(string(a.Server.ID))
		}
		if listed && known.NewestVersion != a.Progress.NewestVersion {
			found[a.Server.ID] = a.Progress.NewestVersion
		}
	}
	return found
}

// rollCallEvery is how often a leader asks which cluster versions the members' programs support.
// When the cluster version is raised, the last answer counts for a member that does not respond. If
// that member was upgraded after its last answer, the raise is refused until it responds.
const rollCallEvery = 5 * time.Second

// KeepRoster keeps the roster up to date on the leader, until ctx ends: who is a member, and which
// cluster versions the members' programs support. It runs in one goroutine, besides those that it
// waits for.
func (o *Service) KeepRoster(ctx context.Context) {
	ticker := time.NewTicker(rollCallEvery)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			o.forgetGone(ctx)
			o.noteVersions(ctx)
		case <-ctx.Done():
			return
		}
	}
}

func (o *Service) noteVersions(ctx context.Context) {
	if _, ok := cluster.Leads(o.cfg.Raft); !ok {
		return
	}
	for id, newest := range o.unnoted(ctx) {
		if err := o.noteVersion(ctx, id, newest); err != nil {
			o.cfg.Logger.Warn("the cluster versions that a member supports could not be recorded", "member", id, "newest", newest, "error", err)
			return
		}
		o.cfg.Logger.Info("a member's program now supports other cluster versions", "member", id, "newest", newest)
	}
}
