package failover

import (
	"context"
	"errors"
	"time"

	"github.com/ballastdb/ballast/internal/faults"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/wait"
)

// faultTime is how long a fault lasts: three election timeouts, which is the longest that a
// follower waits for its leader. shortPause is less than one.
const (
	faultTime  = 1500 * time.Millisecond
	shortPause = 300 * time.Millisecond
)

// fault is something that happens to a leader whose process stays alive.
type fault struct {
	name   string
	inject func(ctx context.Context, r *rig, leader, one, other *testcluster.Member) error
}

func otherFaults() []fault {
	type member = *testcluster.Member
	refuse := func(from, to member) error {
		return from.SetFaults(faults.Faults{RefusedBy: []string{to.MemberAddress}})
	}
	pause := func(ctx context.Context, m member, d time.Duration) error {
		return errors.Join(m.Pause(), wait.For(ctx, d), m.Resume())
	}
	return []fault{
		{"slow_leader", func(ctx context.Context, _ *rig, leader, _, _ member) error { return pause(ctx, leader, shortPause) }},
		{"stalled_disk", func(_ context.Context, _ *rig, leader, _, _ member) error {
			return leader.SetFaults(faults.Faults{LogStall: faultTime})
		}},
		{"reset_links", func(_ context.Context, _ *rig, leader, _, _ member) error {
			return leader.SetFaults(faults.Faults{ResetAt: time.Now().UnixNano()})
		}},
		{"one_way_to_follower", func(_ context.Context, r *rig, leader, one, _ member) error { return r.cluster.Cut(leader, one) }},
		{"one_way_refused", func(_ context.Context, _ *rig, leader, one, other member) error {
			return errors.Join(refuse(one, leader), refuse(other, leader))
		}},
		{"follower_refused", func(_ context.Context, _ *rig, leader, one, _ member) error {
			return errors.Join(refuse(one, leader), refuse(leader, one))
		}},
		{"vanished_leader", func(ctx context.Context, _ *rig, leader, _, _ member) error { return pause(ctx, leader, faultTime) }},
	}
}

// elections injects a fault, and returns by how much the term has risen when the cluster is whole
// again.
func (r *rig) elections(ctx context.Context, f fault) (uint64, error) {
	leader, before, err := r.term(ctx)
	if err != nil {
		return 0, err
	}
	followers := r.cluster.Others(leader)
	end := time.Now().Add(faultTime)
	err = errors.Join(f.inject(ctx, r, leader, followers[0], followers[1]), wait.For(ctx, time.Until(end)))
	err = errors.Join(err, r.cluster.Heal())
	_, after, failed := r.term(ctx)
	return after - before, errors.Join(err, failed)
}

// term returns the leader and its term, once the cluster is whole.
func (r *rig) term(ctx context.Context) (*testcluster.Member, uint64, error) {
	leader, err := r.whole(ctx)
	if err != nil {
		return nil, 0, err
	}
	status, err := leader.Status(ctx)
	return leader, status.GetTerm(), err
}
