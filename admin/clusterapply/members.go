package clusterapply

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/admin/clusterplan"
	"github.com/ballastdb/ballast/admin/hostinstall"
	"github.com/ballastdb/ballast/admin/membership"
	"github.com/ballastdb/ballast/admin/upgrade"
	"github.com/ballastdb/ballast/internal/copies"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// ErrRemoval means that the plan lacks a member which the operator has not named.
var ErrRemoval = errors.New("a member is not in the plan")

// newest returns the status of the member that has seen the most; nil if none knows a cluster.
func (r *Run) newest(ctx context.Context) (newest *ballastv1.StatusResponse) {
	for _, a := range r.client.Operator().StatusOfAll(ctx) {
		if len(a.Status.GetMembers()) > 0 && a.Status.GetAppliedIndex() >= newest.GetAppliedIndex() {
			newest = a.Status
		}
	}
	return newest
}

// planMembership adds members before it removes any.
func (r *Run) planMembership(members []*ballastv1.Member, remove []string) (err error) {
	unplanned, joining := map[string]*ballastv1.Member{}, map[string]bool{}
	for _, m := range members {
		unplanned[m.GetName()] = m
	}
	for _, h := range r.members() {
		m := unplanned[h.name]
		delete(unplanned, h.name)
		if m == nil && h.HasData && !h.Running {
			return fmt.Errorf("%s has the data of %s, which is not a member. If the plan has an outdated list of hosts, correct it. "+
				"To add this host again, first move its data directory away", h.host, h.name)
		}
		joining[h.host] = m.GetRole() != ballastv1.Role_ROLE_VOTER && !m.GetStayNonVoter()
	}
	var leaving []string
	for _, m := range members {
		if name := m.GetName(); unplanned[name] != nil {
			leaving = append(leaving, name)
			if !slices.Contains(remove, name) {
				err = errors.Join(err, fmt.Errorf("%w: to remove %s at %s from the cluster, add --remove %[2]s",
					ErrRemoval, name, m.GetMemberAddress()))
			}
		}
	}
	operator := r.client.Operator()
	for _, former := range r.Plan.Former {
		if name := r.Plan.MemberName(former.Number); unplanned[name] != nil && joining[former.Successor] {
			unplanned[name], joining[former.Successor] = nil, false
			r.addMembership(name, "replace with the member at "+former.Successor, func(ctx context.Context) error {
				if err := r.forgetEarlierStart(ctx, former.Successor); err != nil {
					return err
				}
				_, err := membership.Replace(ctx, operator, name, clusterplan.OperatorAddress(former.Successor), false, r.Waiting)
				return err
			})
		}
	}
	for _, h := range r.members() {
		if joining[h.host] {
			r.addMembership(h.name, "join the cluster", func(ctx context.Context) error {
				if err := r.forgetEarlierStart(ctx, h.host); err != nil {
					return err
				}
				_, err := membership.Add(ctx, operator, clusterplan.OperatorAddress(h.host), false, r.Waiting)
				return err
			})
		}
	}
	for _, name := range leaving {
		if unplanned[name] == nil {
			continue
		}
		r.addMembership(name, "remove from the cluster", func(ctx context.Context) error {
			if err := r.awaitHistory(ctx, name); err != nil {
				return err
			}
			return membership.Remove(ctx, operator, name, false, r.Waiting)
		})
	}
	for _, former := range r.Plan.Former {
		if name := r.Plan.MemberName(former.Number); slices.Contains(leaving, name) || slices.Contains(remove, name) && r.peersChange() {
			folder := clusterplan.Folder{Name: name, Host: former.Host, ClusterID: r.Plan.ClusterID}
			r.add(name, "stop its services, if the host answers", func(ctx context.Context) error { return r.retire(ctx, folder) })
		}
	}
	return err
}

// forgetEarlierStart removes the non-voter that an interrupted run has added for a host, if the
// host's member has another id. A blank member gets a new id at each start.
func (r *Run) forgetEarlierStart(ctx context.Context, host string) error {
	self, err := membership.Await(ctx, r.client.Operator(), clusterplan.OperatorAddress(host), func(string) {})
	if err != nil {
		return err
	}
	for _, m := range r.newest(ctx).GetMembers() {
		if m.GetName() == self.GetName() && m.GetId() != self.GetId() && m.GetRole() != ballastv1.Role_ROLE_VOTER {
			return membership.Remove(ctx, r.client.Operator(), m.GetName(), false, r.Waiting)
		}
	}
	return nil
}

// peersChange reports whether a change of hosts has yet to reach a member.
func (r *Run) peersChange() bool {
	return slices.ContainsFunc(r.members(), func(h *host) bool {
		_, keys := h.pending()
		return slices.Contains(keys, "peers")
	})
}

// addMembership adds a step that has no time limit while a member copies the history.
func (r *Run) addMembership(target, action string, do func(context.Context) error) {
	r.add(target, action, func(ctx context.Context) error {
		for {
			round, cancel := context.WithTimeout(ctx, r.Timeout)
			err := do(round)
			cancel()
			if ctx.Err() != nil || !errors.Is(err, membership.ErrCopying) {
				return err
			}
		}
	})
}

// awaitHistory waits until all planned members answer, and have the history of the one that leaves.
func (r *Run) awaitHistory(ctx context.Context, leaving string) error {
	return r.await(ctx, func() error {
		answers := map[string]*ballastv1.StatusResponse{}
		for _, a := range r.client.Operator().StatusOfAll(ctx) {
			answers[a.Status.GetName()] = a.Status
		}
		for _, h := range r.members() {
			if own := copies.Of(answers[h.name]); !own.Current || copies.Of(answers[leaving]).CanFill(own) {
				return fmt.Errorf("%s must catch up before %s is removed", h.name, leaving)
			}
		}
		return nil
	})
}

// retire does not fail for a host that is gone, because that is the usual reason to remove it.
func (r *Run) retire(ctx context.Context, f clusterplan.Folder) error {
	s, err := r.dial(ctx, f.Host, r.pack)
	if err == nil {
		defer s.close()
		err = s.call(ctx, "Retire", hostinstall.Source{Folder: f}, nil)
	}
	if err != nil {
		why, _, _ := strings.Cut(err.Error(), "\n")
		r.Say(fmt.Sprintf("warning: the services of %s were not stopped (%s). If the host returns, remove the package there", f.Name, why))
	}
	r.Say(fmt.Sprintf("%s keeps balances in /var/lib/ballast, and keys in /etc/ballast*. Erase its disk. If you cannot, "+
		"add member/%s and its workers' certificates, such as writer/topup, to %s, and change the workers' secrets",
		f.Host, f.Name, clusterplan.WithdrawnKey))
	return ctx.Err()
}

// awaitMembers waits until the cluster consists of the planned members, and all are healthy.
func (r *Run) awaitMembers(ctx context.Context) error {
	return r.await(ctx, func() error {
		var planned, listed []string
		for _, h := range r.members() {
			planned = append(planned, h.name)
		}
		for _, m := range r.newest(ctx).GetMembers() {
			listed = append(listed, m.GetName())
		}
		slices.Sort(planned)
		slices.Sort(listed)
		if !slices.Equal(planned, listed) {
			return fmt.Errorf("the plan has the members %q, but the cluster lists %q", planned, listed)
		}
		_, err := upgrade.CheckHealth(r.client.Operator().StatusOfAll(ctx), "")
		return err
	})
}
