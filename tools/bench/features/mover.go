package features

import (
	"context"
	"fmt"

	"github.com/redis/go-redis/v9"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/tools/bench/driver"
	"github.com/ballastdb/ballast/tools/bench/peers"
)

// move is a Redis with balances, and the ledger that they move to. As the guide advises, that
// ledger is in a fresh cluster. The CPU time of Redis is not counted.
type move struct {
	*shop
	redis *redis.Client
	// name is that of the ledger and of the mover's folder, and begins each account's id.
	name string
	keys int
}

func (s *shop) newMove(ctx context.Context, name string) (*move, error) {
	source, err := peers.StartRedis(ctx, s.row, 1, driver.Accounts{})
	if err != nil {
		return nil, err
	}
	address, access := source.Master()
	m := &move{shop: s, redis: redis.NewClient(access.Redis(address)), name: name, keys: s.customers}
	s.row.Cleanup(m.redis.Close)
	if err := m.raiseBalances(ctx); err != nil {
		return nil, err
	}
	return m, s.cluster.Apply(ctx, client.NewCreateLedger(name, "USD", 2))
}

func (m *move) raiseBalances(ctx context.Context) error {
	return errorOf(m.redis.Pipelined(ctx, func(pipe redis.Pipeliner) error {
		for i := range m.keys {
			pipe.IncrBy(ctx, "balance:"+driver.StripeID(m.name+"_", 14, i), int64(1000+i))
		}
		return nil
	}))
}

func (m *move) runLine() string {
	const line = "redis move run --connect redis://%s --match balance:* --unit 0.01 --ledger %s --dir %[2]s"
	return fmt.Sprintf(line, m.redis.Options().Addr, m.name)
}

// compared waits until the mover has compared all balances. It fails while the mover starts.
func (m *move) compared(ctx context.Context) error {
	return m.ballast(ctx, "redis move status --wait --dir "+m.name)
}

func copyRedis(ctx context.Context, s *shop) (work, error) {
	m, err := s.newMove(ctx, "copied")
	return func(ctx context.Context) (int, error) {
		return m.keys, s.runWorkerUntil(ctx, m.runLine(), func() bool { return m.compared(ctx) == nil })
	}, err
}

func followRedis(ctx context.Context, s *shop) (work, error) {
	m, err := s.newMove(ctx, "followed")
	if err != nil {
		return nil, err
	}
	mover, err := s.startWorker(m.runLine())
	if err != nil {
		return nil, err
	}
	s.worker = mover.PID()
	return func(ctx context.Context) (int, error) {
		if err := m.raiseBalances(ctx); err != nil {
			return 0, err
		}
		return m.keys, m.compared(ctx)
	}, s.await(ctx, mover, func() bool { return m.compared(ctx) == nil })
}
