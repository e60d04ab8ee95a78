package tails

import (
	"context"
	"errors"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/ballastdb/ballast/admin/workload"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/tools/bench/driver"
	"github.com/ballastdb/ballast/tools/bench/peers"
)

// system is Ballast or Redis, running and with its accounts.
type system interface {
	Target() workload.Target
	PIDs() []int
	// rest waits until it has nothing left to do.
	rest(ctx context.Context) error
	// snapshot asks for one, if the system has them.
	snapshot(ctx context.Context) error
	// shrink leaves only the stayers.
	shrink(ctx context.Context) error
	// join starts a comer with an empty disk. If it runs, it is ended first.
	join(ctx context.Context, comer int) error
	// stopComers ends the comers. They keep their disks, and stay members.
	stopComers() error
	// trimLog makes the log too short for the stopped comers.
	trimLog(ctx context.Context) error
	// restart starts a stopped comer with its disk.
	restart(ctx context.Context, comer int) error
	// caughtUp reports whether a comer has what the system had when it started.
	caughtUp(ctx context.Context, comer int) (bool, error)
	// finish ends the comers after a stretch, checks the others and adds what only they know.
	finish(ctx context.Context, s *stretch) error
}

type ballast struct {
	*driver.Cluster
	turn   *driver.Turn
	leader *driver.Member
	come   []*driver.Member
	// goals has for each comer the committed index when it started.
	goals [comers]uint64
}

// ballastTurn makes the accounts on one member, and lets the others fetch its snapshot. That takes
// less time than to make them on three.
func (b *tails) ballastTurn(ctx context.Context, t *driver.Turn, p driver.Program) error {
	c, err := t.StartCluster(ctx, p, driver.Shape{Voters: 1, Spares: stayers + comers - 1, Sharing: replicas})
	if err != nil {
		return err
	}
	defaults, err := c.Client.Operator().Settings(ctx)
	fast := &ballastv1.Settings{TransferRate: new(uint64(1 << 30)), BackfillRate: new(uint64(1 << 30))}
	if err := errors.Join(err, c.Set(ctx, driver.NoSnapshots(), fast)); err != nil {
		return err
	}
	if err := c.Open(ctx, b.accounts); err != nil {
		return err
	}
	t.Tell("one member has the accounts")
	s := &ballast{Cluster: c, turn: t}
	if err := s.spread(ctx); err != nil {
		return err
	}
	if err := c.Set(ctx, defaults); err != nil {
		return err
	}
	t.Tell("three members have the accounts")
	return b.phases(ctx, t, s)
}

// spread makes three voters of one, each with the whole history.
func (b *ballast) spread(ctx context.Context) error {
	voters := b.Members[:replicas]
	if err := b.Snapshot(ctx, voters[0]); err != nil {
		return err
	}
	// From now on, new members fetch a snapshot, and not the log in which the accounts were made.
	if err := b.TrimLog(ctx, voters[0]); err != nil {
		return err
	}
	for _, m := range voters[1:] {
		if err := m.Start(); err != nil {
			return err
		}
		if err := b.Join(ctx, m, true); err != nil {
			return err
		}
	}
	whole := func(s *ballastv1.StatusResponse) bool {
		return s.GetJournal().GetMissingEntries() == 0 && s.GetJournal().GetUnindexedEntries() == 0
	}
	return errors.Join(b.CaughtUp(ctx, voters...), driver.Await(ctx, "has the whole history", whole, voters...), b.Connect(voters...))
}

func (b *ballast) snapshotsEnded(ctx context.Context) error {
	ended := func(s *ballastv1.StatusResponse) bool { return s.GetSnapshotWriting() == nil }
	return driver.Await(ctx, "has ended its snapshot", ended, b.Running()...)
}

func (b *ballast) rest(ctx context.Context) error {
	return errors.Join(b.snapshotsEnded(ctx), b.turn.Settle(ctx, b.PIDs()))
}

func (b *ballast) snapshot(ctx context.Context) error { return b.Snapshot(ctx) }

func (b *ballast) shrink(ctx context.Context) error {
	if b.come == nil {
		leader, _, err := b.Leader(ctx)
		if err != nil {
			return err
		}
		b.leader, b.come = leader, b.Others(leader)[stayers-1:]
		if err := errors.Join(b.Remove(ctx, b.come...), b.Connect(b.Others(b.come...)...)); err != nil {
			return err
		}
	}
	return b.Snapshot(ctx, b.Running()...)
}

func (b *ballast) join(ctx context.Context, comer int) error {
	if err := b.Remove(ctx, b.come[comer]); err != nil {
		return err
	}
	if err := b.restart(ctx, comer); err != nil {
		return err
	}
	return b.Join(ctx, b.come[comer], false)
}

func (b *ballast) stopComers() (err error) {
	for _, m := range b.come {
		err = errors.Join(err, m.Kill())
	}
	return err
}

func (b *ballast) trimLog(ctx context.Context) error {
	return errors.Join(b.Snapshot(ctx, b.Running()...), b.TrimLog(ctx, b.Running()...))
}

func (b *ballast) restart(ctx context.Context, comer int) error {
	now, err := b.leader.Status(ctx)
	if err := errors.Join(err, b.come[comer].Start()); err != nil {
		return err
	}
	b.goals[comer] = now.GetCommitIndex()
	return driver.Demote(b.come[comer].PID())
}

// profile saves a CPU profile of each member that runs now.
func (b *ballast) profile(ctx context.Context, group *errgroup.Group, length time.Duration) {
	for _, m := range b.Running() {
		name := fmt.Sprintf("%s-%s-round-%d.pprof", b.turn.Subject, m.Name, b.turn.Round)
		group.Go(func() error { return b.turn.SaveProfile(ctx, b.Cluster, m, length, name) })
	}
}

func (b *ballast) caughtUp(ctx context.Context, comer int) (bool, error) {
	m := b.come[comer]
	if !m.Running() {
		return false, fmt.Errorf("%s has ended while it caught up", m.Name)
	}
	own, err := m.Status(ctx)
	return err == nil && own.AppliedIndex >= b.goals[comer], nil
}

// finish takes the times of snapshots from the members' logs, because asking for them under load
// would disturb it, and miss short ones.
func (b *ballast) finish(ctx context.Context, s *stretch) error {
	if s.phase == comeback {
		if _, _, err := driver.Fetched(s.load.Began, b.come...); err != nil {
			return err
		}
	}
	if err := b.Remove(ctx, b.come...); err != nil {
		return err
	}
	err := errors.Join(b.Equal(ctx), b.snapshotsEnded(ctx))
	type snapshot struct {
		Ended time.Time `json:"@timestamp"`
		Took  time.Duration
	}
	s.snapshots = map[int]bool{}
	for _, m := range b.Running() {
		lines, unread := driver.Logged[snapshot](m, "took a snapshot", "a snapshot is given up")
		err = errors.Join(err, unread)
		for _, line := range lines {
			s.markSnapshot(line.Ended, line.Took)
		}
	}
	return err
}

type redisGroup struct {
	*peers.Redis
	turn *driver.Turn
}

func (b *tails) redisTurn(ctx context.Context, t *driver.Turn) error {
	p, err := peers.StartRedis(ctx, &t.Run, replicas, b.accounts)
	if err != nil {
		return err
	}
	return b.phases(ctx, t, redisGroup{p, t})
}

// Target returns the master, which gets the credits as INCRBY.
func (g redisGroup) Target() workload.Target { return g.Redis }

func (g redisGroup) rest(ctx context.Context) error { return g.turn.Settle(ctx, g.PIDs()) }

func (g redisGroup) snapshot(context.Context) error { return nil }

func (g redisGroup) shrink(ctx context.Context) error {
	return errors.Join(g.stopComers(), g.Settle(ctx))
}

func (g redisGroup) join(_ context.Context, comer int) error {
	if err := g.StartEmpty(stayers + comer); err != nil {
		return err
	}
	return driver.Demote(g.PID(stayers + comer))
}

func (g redisGroup) stopComers() error {
	for comer := range comers {
		g.Stop(stayers + comer)
	}
	return nil
}

// trimLog has nothing to do: a replica that starts from its AOF always fetches the whole state.
func (g redisGroup) trimLog(context.Context) error { return nil }

func (g redisGroup) restart(_ context.Context, comer int) error {
	if err := g.Start(stayers + comer); err != nil {
		return err
	}
	return driver.Demote(g.PID(stayers + comer))
}

func (g redisGroup) caughtUp(ctx context.Context, comer int) (bool, error) {
	return g.InStep(ctx, stayers+comer)
}

func (g redisGroup) finish(ctx context.Context, s *stretch) error {
	if s.phase != steady {
		return g.shrink(ctx)
	}
	return g.Settle(ctx)
}
