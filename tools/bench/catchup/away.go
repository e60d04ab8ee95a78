package catchup

import (
	"context"
	"errors"
	"fmt"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/ballastdb/ballast/internal/faults"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// shortLog makes every member keep as little log as possible, and take snapshots as often as
// possible. So a member that is away soon needs more than the log.
func (r *rig) shortLog(ctx context.Context) error {
	retention, least, most := uint64(1<<20), uint64(256<<10), uint64(1<<20)
	return r.set(ctx, &ballastv1.Settings{
		LogRetentionBytes: &retention, LogRetentionTime: durationpb.New(time.Second),
		SnapshotMinLogBytes: &least, SnapshotMaxLogBytes: &most,
	})
}

// committed returns the newest index that the leader knows to be committed.
func (r *rig) committed(ctx context.Context) (uint64, error) {
	leader, err := r.leader(ctx)
	if err != nil {
		return 0, err
	}
	s, err := leader.Status(ctx)
	return s.GetCommitIndex(), err
}

// cut cuts members off from all others, and from each other, at the same time. Connections stall in
// both directions.
func (r *rig) cut(members ...*testcluster.Member) error {
	var errs []error
	away := map[*testcluster.Member]bool{}
	for _, m := range members {
		away[m] = true
	}
	for _, m := range r.cluster.Members {
		f := faults.Faults{LogStall: m.Faults().LogStall}
		for _, other := range r.others(m) {
			if away[m] || away[other] {
				f.StallWritesTo = append(f.StallWritesTo, other.MemberAddress)
				f.StallReadsFrom = append(f.StallReadsFrom, other.MemberAddress)
			}
		}
		errs = append(errs, m.SetFaults(f))
	}
	return errors.Join(errs...)
}

// heal ends every fault.
func (r *rig) heal() error { return r.cluster.Heal() }

// littleLog makes every member keep as little log as possible behind its newest snapshot. Snapshots
// are taken as usual.
func (r *rig) littleLog(ctx context.Context) error {
	retention := uint64(1 << 20)
	return r.set(ctx, &ballastv1.Settings{LogRetentionBytes: &retention, LogRetentionTime: durationpb.New(time.Second)})
}

// beyondLog waits until no running member has log that the absent ones could continue from, or any
// up to index. The existence of a snapshot is not enough, because the log behind it is deleted
// later.
func (r *rig) beyondLog(ctx context.Context, index uint64, away ...*testcluster.Member) error {
	has := index
	for _, m := range away {
		s, err := m.Status(ctx)
		if err != nil {
			return fmt.Errorf("%s, which is away: %w", m.Name, err)
		}
		has = max(has, s.LastLogIndex+1)
	}
	ctx, cancel := context.WithTimeout(ctx, 3*time.Minute)
	defer cancel()
	for _, m := range r.others(away...) {
		if !m.Running() {
			continue
		}
		err := testcluster.Until(ctx, fmt.Sprintf("%s has no log up to %d", m.Name, has), func(ctx context.Context) error {
			s, err := m.Status(ctx)
			if first := s.GetLog().GetFirstIndex(); err == nil && first <= has {
				err = fmt.Errorf("it has log from %d on", first)
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}
