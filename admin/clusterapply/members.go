package clusterapply

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/ballastdb/ballast/admin/clusterplan"
	"github.com/ballastdb/ballast/admin/membership"
	"github.com/ballastdb/ballast/admin/upgrade"
	"github.com/ballastdb/ballast/internal/copies"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// ErrRemoval means that the plan lacks a member which the operator has not named.
var ErrRemoval = errors.New("a member is not in the plan")

// planMembership adds members before it removes any.
func (r *Run) planMembership(members []*ballastv1.Member) (err error) {
	unplanned, joining := map[string]*ballastv1.Member{}, map[string]bool{}
	for _, m := range members {
		unplanned[m.GetName()] = m
	}
	for _, h := range r.members() {
		m := unplanned[h.name]
		delete(unplanned, h.name)
		if m == nil && h.HasData && !h.Running {
			return fmt.Errorf("%s has the data of %s, which is not a member. If the plan has an outdated list of hosts, correct it. "+
				"To add this host again, first move its data directory away", h.address(), h.name)
		}
		joining[h.address()] = m.GetRole() != ballastv1.Role_ROLE_VOTER && !m.GetStayNonVoter()
	}
	var leaving []string
	for _, m := range members {
		if name := m.GetName(); unplanned[name] != nil {
			leaving = append(leaving, name)
			if !slices.Contains(r.Remove, name) {
				err = errors.Join(err, fmt.Errorf("%w: to remove %s at %s from the cluster, add --remove %[2]s",
					ErrRemoval, name, m.GetMemberAddress()))
			}
		}
	}
	for _, former := range r.Plan.Former {
		if name := r.Plan.MemberName(former.Number); unplanned[name] != nil && joining[former.Successor] {
			unplanned[name], joining[former.Successor] = nil, false
			r.addMembership(name, "replace with the member at "+former.Successor, func(ctx context.Context) error {
				if err := r.load(clusterplan.Options{Removed: name}); err != nil {
					return err
				}
				return r.cluster.Join(ctx, clusterplan.OperatorAddress(former.Successor), name)
			})
		}
	}
	for _, h := range r.members() {
		if joining[h.address()] {
			r.addMembership(h.name, "join the cluster", func(ctx context.Context) error { return r.cluster.Join(ctx, h.operatorAddress(), "") })
		}
	}
	for _, name := range leaving {
		if unplanned[name] == nil {
			continue
		}
		if !r.isFormer(name) {
			r.Say(fmt.Sprintf("warning: the plan does not know which certificate the workers of %s had. Unless its name was worker/%[1]s, "+
				"they can still charge cards and send events: add that name to %s in members.toml", name, clusterplan.WithdrawnKey))
		}
		r.addMembership(name, "remove from the cluster", func(ctx context.Context) error {
			if err := errors.Join(r.awaitHistory(ctx, name), r.load(clusterplan.Options{Removed: name})); err != nil {
				return err
			}
			return r.cluster.Remove(ctx, name)
		})
	}
	return err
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
		for _, a := range r.cluster.StatusOfAll(ctx) {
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
		_, err := upgrade.CheckHealth(r.cluster.StatusOfAll(ctx), "")
		return err
	})
}
