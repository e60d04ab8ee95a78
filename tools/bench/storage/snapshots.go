// Package storage measures the bytes and times of snapshots, restarts and history. Each benchmark
// has one voter, which may use all processors.
package storage

import (
	"context"
	"errors"
	"math/rand/v2"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/procstat"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/tools/bench/driver"
	"github.com/ballastdb/ballast/tools/bench/peers"
)

// The subjects of the figures.
const (
	whole      = "a whole snapshot"
	next       = "the next one, after 3 credits for 10 accounts"
	onePercent = "one after 1 % of the accounts changed"
)

// Snapshots returns the benchmark of snapshots, resyncs and restarts.
func Snapshots() *cobra.Command {
	accounts := driver.Accounts{Count: 10_000_000}
	cmd := &cobra.Command{
		Use:   "snapshots",
		Short: "Measure the bytes and times of snapshots, resyncs and restarts",
		Long: "One idle member writes snapshots and loads them, and a second one fetches them. Written is what is new in its folder\n" +
			"of snapshots. The processor time of a resync is that of both members, while the history is hardly copied.\n" +
			"For the slowest restart, the member writes at full load, and is killed when it begins its next snapshot.",
	}
	accounts.Flags(cmd)
	beside := cmd.Flags().StringSlice("beside", nil, "more `systems` to measure: redis")
	return driver.Command(cmd, 1, func(ctx context.Context, r *driver.Run, _ []string) error {
		if err := errors.Join(accounts.Check(), driver.Among("beside", *beside, "redis")); err != nil {
			return err
		}
		subjects := r.EachProgram(func(ctx context.Context, t *driver.Turn, p driver.Program) error {
			s, err := startSingle(ctx, t, p, accounts, &ballastv1.Settings{BackfillRate: new(uint64(512 << 10))})
			for _, step := range []func(context.Context) error{s.first, s.second, s.small, s.slowestRestart} {
				if err == nil {
					err = step(ctx)
				}
			}
			return err
		})
		if len(*beside) > 0 {
			measure := func(ctx context.Context, t *driver.Turn) error { return redisSnapshot(ctx, t, accounts) }
			subjects = append(subjects, driver.Subject{Name: "redis", Measure: measure})
		}
		return r.Alternate(ctx, accounts.String(), subjects...)
	})
}

// single is one voter that takes a snapshot only when it is asked to, and a spare member.
type single struct {
	*driver.Cluster
	turn         *driver.Turn
	accounts     driver.Accounts
	voter, spare *driver.Member
	defaults     *ballastv1.Settings
}

func startSingle(ctx context.Context, t *driver.Turn, p driver.Program, a driver.Accounts, settings *ballastv1.Settings) (*single, error) {
	c, err := t.StartCluster(ctx, p, driver.Shape{Voters: 1, Spares: 1})
	if err != nil {
		return nil, err
	}
	s := &single{Cluster: c, turn: t, accounts: a, voter: c.Member(1), spare: c.Member(2)}
	s.defaults, err = c.Client.Operator().Settings(ctx)
	if err := errors.Join(err, c.Set(ctx, driver.NoSnapshots(), settings)); err != nil {
		return nil, err
	}
	return s, c.Open(ctx, a)
}

func (s *single) first(ctx context.Context) error {
	if _, err := s.write(ctx, whole); err != nil {
		return err
	}
	if err := s.load(ctx, whole); err != nil {
		return err
	}
	return s.resync(ctx, whole, func() error { return s.Add(ctx, s.spare) })
}

func (s *single) second(ctx context.Context) error {
	random := rand.New(rand.NewPCG(1, 1))
	if err := s.credit(ctx, s.accounts.Count*3/10, func(int) int { return random.IntN(s.accounts.Count) }); err != nil {
		return err
	}
	if _, err := s.write(ctx, next); err != nil {
		return err
	}
	// The restart also frees the log that the voter keeps for the spare.
	if err := s.load(ctx, next); err != nil {
		return err
	}
	if err := s.resync(ctx, next, s.spare.Start); err != nil {
		return err
	}
	_, err := s.Client.Operator().RemoveMember(ctx, s.spare.Name, true)
	return errors.Join(err, s.spare.LoseVolume())
}

func (s *single) small(ctx context.Context) error {
	changed := rand.New(rand.NewPCG(2, 2)).Perm(s.accounts.Count)[:s.accounts.Count/100]
	if err := s.credit(ctx, len(changed), func(i int) int { return changed[i] }); err != nil {
		return err
	}
	written, err := s.write(ctx, onePercent)
	s.turn.Add(onePercent+": bytes a change", written/float64(len(changed)))
	s.turn.Add("the folder of snapshots after all three, MB", s.files().Bytes()/driver.MB)
	return err
}

func (s *single) credit(ctx context.Context, n int, account func(i int) int) error {
	return s.Bulk(ctx, n, func(i int) []*ballastv1.Operation {
		return []*ballastv1.Operation{client.NewCredit(s.accounts.ID(account(i)), 1+rand.Int64N(100))}
	})
}

func (s *single) files() driver.Files { return driver.FilesIn(s.voter.DataDir(), "snapshots") }

// write measures a snapshot, and returns its bytes.
func (s *single) write(ctx context.Context, what string) (float64, error) {
	if err := s.turn.Settle(ctx, s.PIDs()); err != nil {
		return 0, err
	}
	before := s.files()
	cost, err := driver.CostOf(s.PIDs(), func() error { return s.Snapshot(ctx, s.voter) })
	written := s.files().BytesSince(before)
	s.turn.Add(what+": written, MB", written/driver.MB)
	s.turn.AddCost(what+": writing", cost)
	return written, err
}

// load measures a restart right after a snapshot.
func (s *single) load(ctx context.Context, what string) error {
	if err := s.voter.Stop(ctx); err != nil {
		return err
	}
	start, err := s.start(ctx)
	s.turn.Add(what+": loading, s", start.loading.Seconds())
	s.turn.AddCost(what+": a start from it", start.Cost)
	return err
}

// resync measures the spare from its start until it has caught up, and then stops it.
func (s *single) resync(ctx context.Context, what string, start func() error) error {
	if err := errors.Join(s.TrimLog(ctx, s.voter), s.turn.Settle(ctx, s.PIDs())); err != nil {
		return err
	}
	began := time.Now()
	cost, err := costWithStart(s.PIDs, start, func() error { return s.CaughtUp(ctx, s.spare) })
	if err != nil {
		return err
	}
	fetched, _, err := driver.Fetched(began, s.spare)
	s.turn.Add(what+": fetched, MB", fetched/driver.MB)
	s.turn.AddCost(what+": a resync", cost)
	return errors.Join(err, s.Equal(ctx), s.spare.Stop(ctx))
}

// costWithStart measures all servers, from the start of one more until it is ready.
func costWithStart(pids func() []int, start, ready func() error) (driver.Cost, error) {
	before, err := procstat.Of(pids())
	began := time.Now()
	if err := errors.Join(err, start()); err != nil {
		return driver.Cost{}, err
	}
	if err := ready(); err != nil {
		return driver.Cost{}, err
	}
	took := time.Since(began)
	after, err := procstat.Of(pids())
	return driver.Cost{Took: took, CPU: after.Minus(before).CPU}, err
}

// redisSnapshot measures the same keys in Redis, all of whose snapshots are whole.
func redisSnapshot(ctx context.Context, t *driver.Turn, accounts driver.Accounts) error {
	p, err := peers.StartRedis(ctx, &t.Run, 1, accounts)
	if err != nil {
		return err
	}
	cost, err := driver.CostOf(p.PIDs(), func() error { return p.Snapshot(ctx) })
	if err != nil {
		return err
	}
	p.Stop(0)
	t.Add(whole+": written, MB", driver.FilesIn(p.Folder(0)).Bytes()/driver.MB)
	t.AddCost(whole+": writing", cost)

	settle := func() error { return p.Settle(ctx) }
	if cost, err = costWithStart(p.PIDs, func() error { return p.Start(0) }, settle); err != nil {
		return err
	}
	t.AddCost(whole+": a start from it", cost)

	// Like a member, the replica is done when it has the state on its disk too.
	if cost, err = costWithStart(p.PIDs, func() error { return p.StartEmpty(1) }, settle); err != nil {
		return err
	}
	fetched, err := strconv.ParseFloat(p.Info(ctx, 1)["total_net_repl_input_bytes"], 64)
	t.Add(whole+": fetched, MB", fetched/driver.MB)
	t.AddCost(whole+": a resync", cost)
	return err
}
