package clusterapply

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/ballastdb/ballast/admin/clusterplan"
	"github.com/ballastdb/ballast/admin/hostinstall"
)

// stopTimeout limits the wait for a former host's services, because that host may be broken.
const stopTimeout = time.Minute

// connectFormer tries the hosts that have left the plan and were never stopped. Such a host is
// usually gone, so ssh asks questions only about a host that the operator has named.
func (r *Run) connectFormer(ctx context.Context) error {
	var all sync.WaitGroup
	defer all.Wait()
	for _, former := range r.Plan.Former {
		name := r.Plan.MemberName(former.Number)
		named := slices.Contains(r.Remove, name)
		if _, err := os.Stat(filepath.Join(r.Dir, name)); former.Stopped || err != nil && !named {
			continue
		}
		folder := clusterplan.Folder{Name: name, Host: former.Host, ClusterID: clusterplan.ClusterID{UUID: r.Plan.ClusterID}}
		h := &host{name: name, source: hostinstall.Source{Folder: folder}}
		r.left = append(r.left, h)
		r.Say(fmt.Sprintf("checking %s at %s, which has left the plan", name, former.Host))
		if named {
			h.absence = r.reach(ctx, h, true)
		} else {
			all.Go(func() { h.absence = r.reach(ctx, h, false) })
		}
	}
	return nil
}

// planFence adds a step that withdraws the workers' certificates of hosts that have left the plan.
// Then such a host charges no card and sends no event, whenever it returns. Other hosts share the
// identity of a section, so that identity is withdrawn only if all of them can get its successor.
func (r *Run) planFence(mayStay func(name string) bool) {
	var ids, names []string
	for _, name := range slices.DeleteFunc(slices.Sorted(maps.Keys(r.written.Exposed)), mayStay) {
		own := slices.DeleteFunc(slices.Clone(r.written.Exposed[name]), func(id string) bool {
			return clusterplan.IsOfSection(id) && (r.Obstacle != nil || slices.ContainsFunc(r.hosts, (*host).hasOldUnits))
		})
		if len(own) > 0 {
			ids, names = append(ids, own...), append(names, name)
		}
	}
	if len(ids) == 0 {
		return
	}
	ids = slices.Compact(slices.Sorted(slices.Values(ids)))
	r.addUrgent(fmt.Sprintf("withdraw %s, which %s had", strings.Join(ids, ", "), strings.Join(names, " and ")),
		func(ctx context.Context) error { return r.fence(ctx, ids, names) })
	for _, h := range r.members() { // so that each member gets a step, which installs its rewritten folder
		if !slices.Contains(h.NewFiles, clusterplan.ConfigFile) {
			h.NewFiles = append(h.NewFiles, clusterplan.ConfigFile)
		}
	}
}

func (r *Run) fence(ctx context.Context, ids, names []string) error {
	if err := r.load(clusterplan.Options{Retire: ids}); err != nil {
		return err
	}
	for _, h := range r.left { // a worker that is stopped finishes its charges
		if slices.Contains(names, h.name) && h.isOurs() {
			brief, cancel := context.WithTimeout(ctx, stopTimeout)
			_ = h.Install(brief, hostinstall.Update{Source: h.source}) // the withdrawal does not depend on it
			cancel()
		}
	}
	unstamped := r.stamp(ctx)
	for _, h := range r.hosts {
		if h.agent != nil {
			_ = r.survey(ctx, h) // with the earlier facts, deliver reports the same failure
		}
	}
	if err := r.deliver(ctx, r.delivery(false)); err != nil {
		return err
	}
	return unstamped
}

// planRetirements stops the services of former hosts that answer, and names the others.
func (r *Run) planRetirements(mayStay func(name string) bool) {
	for _, h := range r.left {
		switch {
		case mayStay(h.name):
		case h.isOurs():
			r.add(h.name, "stop its services", func(ctx context.Context) error { return r.retire(ctx, h) })
		case h.absence != nil:
			r.Say(fmt.Sprintf("warning: %s has left the plan, but its services were not stopped (%s). If the host returns, repeat this command. "+
				"If the host is gone, delete %s", h.name, h.absence, filepath.Join(r.Dir, h.name)))
			r.adviseErasure(h)
		}
	}
}

func (r *Run) retire(ctx context.Context, h *host) error {
	brief, cancel := context.WithTimeout(ctx, stopTimeout)
	defer cancel()
	if err := h.Retire(brief, h.source); err != nil { // the member has left, so the other steps go on
		r.Say(fmt.Sprintf("warning: the services of %s were not stopped, so repeat this command: %v", h.name, err))
		return ctx.Err()
	}
	r.adviseErasure(h)
	return failure(clusterplan.Write(clusterplan.Options{Out: r.Dir, Now: r.former.Now, Stopped: h.address()}))
}

func (r *Run) adviseErasure(h *host) {
	r.Say(h.address() + " keeps balances in /var/lib/ballast, and keys in /etc/ballast*. Erase its disk. " +
		"If you cannot, change the workers' secrets")
}

// checkFormerHosts refuses to start over while the cluster runs on hosts that have left the plan.
// The new hosts may have no route to the old ones, so it also asks over SSH.
func (r *Run) checkFormerHosts(ctx context.Context) error {
	for _, former := range r.Plan.Former {
		name := r.Plan.MemberName(former.Number)
		s, err := r.cluster.Status(ctx, clusterplan.OperatorAddress(former.Host))
		i := slices.IndexFunc(r.left, func(h *host) bool { return h.name == name && h.agent != nil })
		switch {
		case len(s.GetMembers()) > 0, i >= 0 && r.left[i].isOurs() && r.left[i].serves():
			return fmt.Errorf("the planned hosts are blank, but %s still runs at %s. To move the cluster, keep the old hosts in --hosts "+
				"until the new hosts have joined. For a restore, first stop the old members", name, former.Host)
		case err != nil && i < 0 && !former.Stopped:
			r.Say(fmt.Sprintf("warning: %s at %s does not answer, so it may still run. Go on only if that member is lost or stopped",
				name, former.Host))
		}
	}
	return nil
}
