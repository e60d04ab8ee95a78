package clusterapply

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/admin/hostinstall"
	"github.com/ballastdb/ballast/admin/upgrade"
	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/feature"
	"github.com/ballastdb/ballast/internal/version"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

const wholeCluster = "cluster"

// Consent has what an operator must allow one by one.
type Consent struct {
	// NewOn is as in clusterplan.Former.
	NewOn string
	// RaiseVersion allows raising the cluster version.
	RaiseVersion bool
}

// The order in which serving members are changed. An unwell member comes first, even if it leads,
// because an earlier run may have harmed it, and because the others would wait for it.
const (
	turnOfHarmed = iota
	turnOfFollower
	turnOfLeader
)

// PlanChanges sets the steps that make the hosts match the plan. Urgent changes come first, then
// members that are down, then the membership, and only then the members that serve. If only consent
// is missing, the steps are set in spite of the error.
func (r *Run) PlanChanges(ctx context.Context, c Consent) (err error) {
	if r.Plan.InPlace {
		return fmt.Errorf("a plan with --in-place has no hosts to install: start or restart %s, and run ballast cluster form %s. "+
			"To renew its certificates, run ballast cluster plan --out %[2]s", r.inPlaceAdvice(), r.Dir)
	}
	r.Steps, r.former.NewOn = nil, c.NewOn
	answers := r.cluster.StatusOfAll(ctx)
	if err := r.checkServed(answers); err != nil {
		return err
	}
	status := newest(answers)
	isNew := !slices.ContainsFunc(r.members(), func(h *host) bool { return h.HasData }) && r.Obstacle == nil
	isListed := func(name string) bool {
		return slices.ContainsFunc(status.GetMembers(), func(m *ballastv1.Member) bool { return m.GetName() == name })
	}
	// mayBeMember reports whether the cluster may still count on a host that has left the plan.
	mayBeMember := func(name string) bool { return status == nil && !isNew || isListed(name) }
	if err := r.planUrgent(answers); err != nil {
		return err
	}
	if r.Obstacle != nil {
		r.planFence(func(name string) bool { // a host that answers keeps its workers until its successor can start
			alive := runs(answers, name) || slices.ContainsFunc(r.left, func(h *host) bool { return h.name == name && h.isOurs() })
			return mayBeMember(name) && (alive || !slices.Contains(r.Remove, name))
		})
		r.planRetirements(mayBeMember)
		if len(r.Steps) == 0 {
			return withAdvice(r.Obstacle)
		}
		r.Say("warning: only the urgent steps can be done: " + r.Obstacle.Error())
		return nil
	}
	r.planFence(func(name string) bool { return status == nil && mayBeMember(name) && !slices.Contains(r.Remove, name) })
	for _, h := range r.hosts { // the way back stays open longest if the old units go last
		h.memberOnly = h.hasOldUnits()
	}
	var serving []*host
	for _, h := range r.members() {
		if h.Restored != "" {
			return fmt.Errorf("a restore was interrupted: repeat ballast cluster restore. If you have finished the restore by hand, "+
				"delete %s on %s", hostinstall.RestoredFile, h.address())
		}
		if h.serves() {
			serving = append(serving, h)
		} else {
			r.addUpdate(h)
		}
	}
	switch {
	case status != nil:
		err = r.planMembership(status.GetMembers())
	case isNew:
		err = cmp.Or(r.checkFormerHosts(ctx), r.former.CheckNew(ctx))
		r.add(wholeCluster, "form a new, empty cluster", func(ctx context.Context) error { return r.form(ctx, false) })
	}
	r.planRetirements(func(name string) bool { return status == nil && mayBeMember(name) })
	voters := upgrade.Voters(answers)
	_, anyUnwell := upgrade.CheckHealth(answers, "")
	for _, h := range serving {
		_, othersUnwell := upgrade.CheckHealth(answers, h.name)
		h.harmed = othersUnwell == nil && (anyUnwell != nil || h.problem() != "" || voters.Well(h.name) != nil)
	}
	turn := func(h *host) int {
		switch {
		case h.harmed:
			return turnOfHarmed
		case h.name == status.GetLeader():
			return turnOfLeader
		}
		return turnOfFollower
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
	if status != nil {
		r.planWithdrawals(isListed)
	}
	r.planRenewal()
	raises := c.RaiseVersion && behind
	if raises {
		r.add(wholeCluster, "raise the cluster version, which cannot be undone", r.raise)
	}
	if raises || status.GetClusterVersion() >= feature.WorkerRole {
		r.planHostCertificates()
	}
	return err
}

// checkServed refuses to give any member a program that would not serve this cluster's version. A
// package that a host has installed already counts as this release.
func (r *Run) checkServed(answers []client.MemberStatus) error {
	for _, h := range r.members() {
		if h.NewPackage == "" && !slices.Contains(h.OldPrograms, hostinstall.MemberUnit) {
			continue
		}
		if err := upgrade.CheckServed(answers, cmp.Or(h.NewPackage, version.Release())); err != nil {
			return err
		}
	}
	return nil
}

func (r *Run) raise(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, r.Timeout)
	defer cancel()
	if err := r.awaitMembers(ctx); err != nil {
		return err
	}
	release, _, _ := strings.Cut(r.newest(ctx).GetVersion(), "+")
	return r.cluster.Raise(ctx, release)
}
