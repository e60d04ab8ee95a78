package clusterapply

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/admin/hostinstall"
	"github.com/ballastdb/ballast/admin/upgrade"
)

const wholeCluster = "cluster"

// Consent has what an operator must allow one by one.
type Consent struct {
	// NewOn is as in clusterplan.Former.
	NewOn string
	// Remove has the names of the members that may be removed.
	Remove []string
	// RaiseVersion allows raising the cluster version.
	RaiseVersion bool
}

// PlanChanges sets the steps that make the hosts match the plan. Urgent changes come first, then
// members that are down, then the membership, and only then the members that serve. If only consent
// is missing, the steps are set in spite of the error.
func (r *Run) PlanChanges(ctx context.Context, c Consent) (err error) {
	r.Steps, r.former.NewOn = nil, c.NewOn
	answers := r.client.Operator().StatusOfAll(ctx)
	var answering []string
	for _, a := range answers {
		answering = append(answering, a.Status.GetName())
	}
	if err := r.planUrgent(answering); err != nil || r.Obstacle != nil && len(r.Steps) == 0 {
		return cmp.Or(err, r.Obstacle)
	}
	if r.Obstacle != nil {
		r.Say(fmt.Sprintf("warning: only the urgent step can be done: %v", r.Obstacle))
		return nil
	}
	var serving []*host
	for _, h := range r.members() {
		if h.Restored != "" {
			return fmt.Errorf("a restore was interrupted: repeat ballast cluster restore. If you have finished the restore by hand, "+
				"delete %s on %s", hostinstall.RestoredFile, h.host)
		}
		if h.serves() {
			serving = append(serving, h)
		} else {
			r.addUpdate(h)
		}
	}
	status := r.newest(ctx)
	switch {
	case status != nil:
		err = r.planMembership(status.GetMembers(), c.Remove)
	case !slices.ContainsFunc(r.members(), func(h *host) bool { return h.HasData }):
		err = cmp.Or(r.checkFormerHosts(ctx), r.former.CheckNew(ctx))
		r.add(wholeCluster, "form a new, empty cluster", func(ctx context.Context) error { return r.form(ctx, false) })
	}
	// A member that an earlier run has harmed comes first, so that a mistake reaches no other.
	voters := upgrade.Voters(answers)
	turn := func(h *host) int {
		switch _, othersUnwell := upgrade.CheckHealth(answers, h.name); {
		case othersUnwell != nil:
			return 3
		case h.problem() != "", voters.Well(h.name) != nil:
			return 0
		case h.name == status.GetLeader():
			return 2
		}
		return 1
	}
	slices.SortStableFunc(serving, func(a, b *host) int { return cmp.Compare(turn(a), turn(b)) })
	for _, h := range slices.Concat(serving, r.hosts[len(r.members()):]) {
		r.addUpdate(h)
	}
	behind := status.GetClusterVersion() < status.GetNewestClusterVersion()
	for _, h := range r.hosts {
		behind = behind || h.HasData && (h.NewPackage != "" || len(h.OldPrograms) > 0)
		r.addWorkerRestarts(h)
	}
	if c.RaiseVersion && behind {
		r.add(wholeCluster, "raise the cluster version, which cannot be undone", r.raise)
	}
	return err
}

// addWorkerRestarts gives a host's workers the new program, after all members have it.
func (r *Run) addWorkerRestarts(h *host) {
	units := slices.DeleteFunc(slices.Clone(h.OldPrograms), func(unit string) bool {
		return unit == hostinstall.MemberUnit || slices.Contains(h.Steps, hostinstall.Step{Unit: unit, Action: hostinstall.Restarted})
	})
	if len(units) > 0 {
		r.add(h.name, "restart "+strings.Join(units, ", ")+" (new program)", func(ctx context.Context) error {
			return h.call(ctx, "Install", hostinstall.Update{Source: h.source, Restart: units}, nil)
		})
	}
}

// raise also waits for workers that the plan does not know, as ballast cluster upgrade does.
func (r *Run) raise(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, r.Timeout)
	defer cancel()
	if err := r.awaitMembers(ctx); err != nil {
		return err
	}
	release, _, _ := strings.Cut(r.newest(ctx).GetVersion(), "+")
	result, err := upgrade.Run(ctx, r.client.Operator(), upgrade.Options{To: release, Command: "systemctl restart ballastd", Say: r.Waiting})
	if err == nil {
		r.Say(fmt.Sprintf("the cluster version is %d", result.After))
	}
	return err
}
