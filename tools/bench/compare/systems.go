package compare

import (
	"context"
	"fmt"
	"math/rand/v2"

	"github.com/hashicorp/go-hclog"
	"github.com/redis/go-redis/v9"

	"github.com/ballastdb/ballast/admin/workload"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/config"
	"github.com/ballastdb/ballast/server/logstore"
	"github.com/ballastdb/ballast/tools/bench/driver"
	"github.com/ballastdb/ballast/tools/bench/peers"
	"github.com/ballastdb/ballast/tools/bench/raftalone"
)

// system is a running store with its accounts.
type system struct {
	ways map[string]caller
	// pids are its processes. There are none if it runs in this one.
	pids []int
	// verify returns an error if its promise does not hold at present.
	verify func(context.Context) error
	// Only Ballast has a program's name, a cluster and a leader.
	cluster *driver.Cluster
	program string
	leader  *driver.Member
}

// load is a workload and the kind of its operations' ids.
type load struct {
	workload.Config
	ownIDs bool
}

// caller makes the calls of a workload.
type caller func(context.Context, *driver.Turn, load) (workload.Result, error)

func calling(target workload.Target) caller {
	return func(ctx context.Context, _ *driver.Turn, config load) (workload.Result, error) {
		if config.ownIDs && config.Mix.Read+config.Mix.Stale == 0 {
			return workload.Run(ctx, config.Config, withOwnIDs(target))
		}
		return workload.Run(ctx, config.Config, target)
	}
}

// withOwnIDs gives each operation an id that carries no time, like that of a Stripe event.
func withOwnIDs(target workload.Target) workload.Target {
	return driver.TargetFunc(func(ctx context.Context, ops []*ballastv1.Operation) (int, error) {
		for _, op := range ops {
			op.Id = driver.StripeID("evt_", 24, rand.Int())
		}
		return target.Submit(ctx, ops)
	})
}

// starter starts a system, which ends with the run.
type starter func(context.Context, *driver.Run, driver.Accounts) (*system, error)

var others = map[string]starter{
	withoutTLS: startWithoutTLS, raftAlone: startRaft, redisServer: startRedis, postgres: startPostgres,
}

func startWithoutTLS(ctx context.Context, r *driver.Run, accounts driver.Accounts) (*system, error) {
	p := r.Programs[0]
	p.Name = withoutTLS
	return ballast(p, false)(ctx, r, accounts)
}

func ballast(p driver.Program, withTLS bool) starter {
	return func(ctx context.Context, r *driver.Run, accounts driver.Accounts) (*system, error) {
		c, err := r.StartCluster(ctx, p, driver.Shape{Voters: 3, Doors: true, TLS: withTLS})
		if err != nil {
			return nil, err
		}
		if err := c.Open(ctx, accounts); err != nil {
			return nil, err
		}
		leader, _, err := c.Leader(ctx)
		if err != nil {
			return nil, err
		}
		library, err := r.NewCaller(c)
		if err != nil {
			return nil, err
		}
		unary, err := workload.NewUnaryTarget(leader.ClientAddress, c.Access.DialOptions()...)
		if err != nil {
			return nil, err
		}
		commands := redisTarget{redis.NewClient(c.Access.Redis(leader.RedisAddress))}
		r.Cleanup(unary.Close)
		r.Cleanup(commands.Close)
		verify := func(ctx context.Context) error {
			now, _, err := c.Leader(ctx)
			if err == nil && (now != leader || len(c.Running()) != 3) {
				err = fmt.Errorf("%s leads %d members: want 3, led by %s as at the start", now.Name, len(c.Running()), leader.Name)
			}
			return err
		}
		return &system{program: p.Name, cluster: c, leader: leader, pids: c.PIDs(), verify: verify, ways: map[string]caller{
			viaLibrary: calling(workload.NewClientTarget(library)), viaUnary: calling(unary), viaRedis: calling(commands),
			viaDecimals: calling(driver.TargetFunc(commands.SubmitDecimals)), viaHTTP: wrk(c.Access, leader.HTTPAddress),
		}}, nil
	}
}

func startRedis(ctx context.Context, r *driver.Run, accounts driver.Accounts) (*system, error) {
	p, err := peers.StartRedisWithTLS(ctx, r, accounts)
	if err != nil {
		return nil, err
	}
	ways := map[string]caller{redisIncr: calling(p), redisScript: calling(driver.TargetFunc(p.SubmitScript))}
	return &system{pids: p.PIDs(), verify: p.Verify, ways: ways}, nil
}

func startPostgres(ctx context.Context, r *driver.Run, accounts driver.Accounts) (*system, error) {
	p, err := peers.StartPostgres(ctx, r, accounts.Count)
	if err != nil {
		return nil, err
	}
	return &system{pids: p.PIDs(), verify: p.Verify, ways: map[string]caller{postgres: calling(p)}}, nil
}

func startRaft(ctx context.Context, r *driver.Run, _ driver.Accounts) (*system, error) {
	c, err := raftalone.Open(ctx, r.Dir, logstore.Kind(config.Default("log_store")), hclog.NewNullLogger())
	if err != nil {
		return nil, err
	}
	r.Cleanup(c.Close)
	return &system{verify: func(context.Context) error { return nil }, ways: map[string]caller{raftAlone: calling(c)}}, nil
}
