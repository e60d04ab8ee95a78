package catchup

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/ballastdb/ballast/admin/workload"
	"github.com/ballastdb/ballast/internal/childproc"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/tools/bench/redisnode"
)

// redisGroup is a Redis master and its replicas, as a contender. The master is the first server.
type redisGroup struct {
	rig     *rig
	port    int // of the master; those of the others follow
	stay    int // how many of the first servers serve the load
	servers [stayers + comers]*childproc.Process
	clients [stayers + comers]*redis.Client
}

// redisTurn makes the accounts on the master alone, and runs the phases once the replicas have
// them.
func (o *TailsOptions) redisTurn(ctx context.Context, r *rig, t *turn) (err error) {
	g := &redisGroup{rig: r, stay: replicas}
	if g.port, err = childproc.FreePorts(len(g.servers)); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, g.killFrom(0)) }()
	if err := g.start(0); err != nil {
		return err
	}
	if err := g.settle(ctx, 1); err != nil {
		return err
	}
	if err := redisnode.Fill(ctx, g.clients[0], r.Accounts); err != nil {
		return err
	}
	for i := 1; i < replicas; i++ {
		if err := g.start(i); err != nil {
			return err
		}
	}
	if err := g.settle(ctx, replicas); err != nil {
		return err
	}
	r.tell("Redis %s has the accounts on %d servers", redisnode.Info(ctx, g.clients[0], "server")["redis_version"], replicas)
	return o.loadPhases(ctx, r, g, t)
}

func (g *redisGroup) dir(i int) string { return filepath.Join(g.rig.dir, fmt.Sprintf("node-%d", i+1)) }

// start starts a server with an empty directory. If it runs, it is killed first.
func (g *redisGroup) start(i int) error {
	master := g.port
	if i == 0 {
		master = 0
	}
	if err := errors.Join(g.kill(i), os.RemoveAll(g.dir(i))); err != nil {
		return err
	}
	spec, err := redisnode.Configure(redisnode.Program, g.dir(i), g.port+i, master)
	if err != nil {
		return err
	}
	if g.servers[i], err = childproc.Start(spec); err != nil {
		return err
	}
	g.clients[i] = redisnode.NewClient(g.port + i)
	return nil
}

// kill ends a server if it runs. It saves nothing. SIGKILL would leave the children behind that
// write its state.
func (g *redisGroup) kill(i int) error {
	if g.servers[i] == nil {
		return nil
	}
	g.servers[i].Stop(time.Minute)
	g.servers[i] = nil
	return g.clients[i].Close()
}

// killFrom ends all servers from the one with this index on.
func (g *redisGroup) killFrom(first int) (err error) {
	for i := first; i < len(g.servers); i++ {
		err = errors.Join(err, g.kill(i))
	}
	return err
}

// alive returns an error if a server has ended by itself.
func (g *redisGroup) alive(i int) error {
	select {
	case <-g.servers[i].Exited():
		return fmt.Errorf("node %d has ended: %s; its log ends with\n%s", i+1, g.servers[i].Ending(),
			childproc.Tail(filepath.Join(g.dir(i), "log")))
	default:
		return nil
	}
}

// settle waits until the first n servers keep the promise, and none of them rewrites its AOF.
func (g *redisGroup) settle(ctx context.Context, n int) error {
	ctx, cancel := context.WithTimeout(ctx, settleWithin)
	defer cancel()
	return testcluster.Until(ctx, "Redis and its replicas are in step", func(ctx context.Context) error {
		for i := range n {
			if err := g.alive(i); err != nil {
				return testcluster.Final(err)
			}
		}
		return redisnode.Settled(ctx, g.clients[:n])
	})
}

func (g *redisGroup) target() workload.Target { return g }

// Submit sends the credits of a call as INCRBY, in one pipeline.
func (g *redisGroup) Submit(ctx context.Context, credits []*ballastv1.Operation) (refused int, err error) {
	pipe := g.clients[0].Pipeline()
	for _, op := range credits {
		pipe.IncrBy(ctx, op.GetCredit().GetAccount(), op.GetCredit().GetAmount())
	}
	return 0, redisnode.Exec(ctx, pipe)
}

func (g *redisGroup) pids() (pids []int) {
	for _, server := range g.servers[:g.stay] {
		pids = append(pids, server.PID())
	}
	return pids
}

func (g *redisGroup) shrink(context.Context) error {
	g.stay = stayers
	return g.killFrom(stayers)
}

func (g *redisGroup) join(_ context.Context, comer int) error {
	if err := g.start(stayers + comer); err != nil || !g.rig.Apart {
		return err
	}
	return yieldAlways(g.servers[stayers+comer].PID())
}

func (g *redisGroup) caughtUp(ctx context.Context, comer int) (bool, error) {
	if err := g.alive(stayers + comer); err != nil {
		return false, err
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	return redisnode.InStep(ctx, g.clients[stayers+comer]), nil
}

func (g *redisGroup) snapshot(context.Context) error { return nil }

func (g *redisGroup) trace(context.Context, time.Duration, string) error { return nil }

func (g *redisGroup) finish(ctx context.Context, _ *stretch) error {
	return errors.Join(g.killFrom(g.stay), g.settle(ctx, g.stay))
}
