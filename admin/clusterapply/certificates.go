package clusterapply

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/admin/clusterplan"
	"github.com/ballastdb/ballast/internal/feature"
)

// These steps change the plan only when they are done, so a dry run leaves its certificates alone.

// rollOut changes the plan, and gives each host in turn what has changed for it.
func (r *Run) rollOut(ctx context.Context, change clusterplan.Options) error {
	if err := r.load(change); err != nil {
		return err
	}
	if err := r.stamp(ctx); err != nil {
		return err
	}
	for _, h := range r.hosts {
		if err := r.survey(ctx, h); err != nil {
			return err
		}
	}
	for _, h := range r.hosts {
		if h.actions() == "" {
			continue
		}
		if err := r.update(ctx, h); err != nil {
			return err
		}
	}
	return nil
}

// planRenewal adds a step that renews the certificates, unless that would gain at most a day.
func (r *Run) planRenewal() {
	if warning := r.written.NotRenewed(); warning != "" {
		r.Say(warning)
	} else if !r.written.Renewable.IsZero() {
		r.add(wholeCluster, "renew the certificates, which restarts nothing", func(ctx context.Context) error {
			return r.rollOut(ctx, clusterplan.Options{Renew: true})
		})
	}
}

// planWithdrawals withdraws the certificates of the members that this or an earlier run removes. It
// must follow their removal, because a member needs its certificate until then.
func (r *Run) planWithdrawals(isListed func(name string) bool) {
	var ids []string
	for _, name := range r.Remove {
		if isListed(name) && !r.isFormer(name) && r.Plan.HostCertificates { // the plan has no record of this host
			ids = append(ids, "worker/"+name)
		}
		if isListed(name) || r.isFormer(name) {
			ids = append(ids, "member/"+name)
		}
	}
	for _, former := range r.Plan.Former {
		if name := r.Plan.MemberName(former.Number); former.Removed && !isListed(name) {
			ids = append(ids, "member/"+name)
		}
	}
	withdrawn := r.withdrawnIn(r.hosts[0].source.Config())
	ids = slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(ids))), func(id string) bool {
		_, name, _ := strings.Cut(id, "/")
		return slices.Contains(withdrawn, id) || slices.ContainsFunc(r.hosts, func(h *host) bool { return h.name == name })
	})
	if len(ids) > 0 {
		r.add(wholeCluster, "withdraw "+strings.Join(ids, ", "), func(ctx context.Context) error {
			return r.rollOut(ctx, clusterplan.Options{Retire: ids})
		})
	}
}

func (r *Run) isFormer(name string) bool {
	return slices.ContainsFunc(r.Plan.Former, func(f clusterplan.FormerHost) bool { return r.Plan.MemberName(f.Number) == name })
}

// planHostCertificates moves a plan of 0.14.0 from its sections' certificates to its hosts'. The
// cluster must know the role worker by then. The old certificates stay valid until all workers run
// without them, so the steps can be interrupted anywhere.
func (r *Run) planHostCertificates() {
	switch {
	case r.Plan.HostCertificates:
	case !r.written.HasAuthority:
		r.Say(clusterplan.NoAuthorityForHosts)
		return
	default:
		r.add(wholeCluster, "give each host one certificate for its workers, and hand the sinks over", r.moveToHostCertificates)
	}
	if ids := r.written.OfSections; len(ids) > 0 {
		r.add(wholeCluster, "withdraw the sections' certificates: "+strings.Join(ids, ", "), func(ctx context.Context) error {
			return r.rollOut(ctx, clusterplan.Options{Retire: r.written.OfSections}) // an earlier step may have added successors
		})
	}
}

func (r *Run) moveToHostCertificates(ctx context.Context) error {
	err := r.await(ctx, func() error {
		if version := r.newest(ctx).GetClusterVersion(); version < feature.WorkerRole {
			return fmt.Errorf("the role worker needs cluster version %d, but the cluster has %d", feature.WorkerRole, version)
		}
		return nil
	})
	if err == nil {
		err = r.handOver(ctx, r.written.ToRole)
	}
	if err != nil {
		return err
	}
	return r.rollOut(ctx, clusterplan.Options{HostCertificates: true})
}

// handOver gives sinks to their workers' present certificates. The role worker can own none before
// the raise, which a restore may have undone.
func (r *Run) handOver(ctx context.Context, successions []clusterplan.Succession) error {
	if r.Plan.HostCertificates && r.newest(ctx).GetClusterVersion() < feature.WorkerRole {
		return nil
	}
	for _, s := range successions {
		if err := r.cluster.HandOver(ctx, s); err != nil {
			return fmt.Errorf("the %s sink could not be given to its new certificate, so repeat the command: %w", s.Kind, err)
		}
	}
	return nil
}
