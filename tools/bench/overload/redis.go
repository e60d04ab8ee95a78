package overload

import (
	"cmp"
	"context"
	"math/rand/v2"
	"net"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/logging"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/tools/bench/driver"
	"github.com/ballastdb/ballast/tools/bench/peers"
)

// guideOptions returns the options of docs/guides/redis.md, with the default pool of two CPUs.
func guideOptions(access driver.Access) *redis.UniversalOptions {
	dialer := newDialer(access)
	return &redis.UniversalOptions{
		Password: access.Token, SentinelPassword: access.Token, PoolSize: 20,
		ReadTimeout: time.Second, ConnMaxIdleTime: time.Second, DialerRetries: 1, MaxRetries: 5, PoolTimeout: 300 * time.Millisecond,
		Dialer: func(ctx context.Context, network, address string) (net.Conn, error) {
			ctx, cancel := context.WithTimeout(ctx, 300*time.Millisecond)
			defer cancel()
			conn, err := dialer.DialContext(ctx, network, address)
			if err != nil {
				return nil, cmp.Or(ctx.Err(), err)
			}
			return conn, nil
		},
	}
}

// redisClients makes the clients of four processes, and returns a function that picks one.
func redisClients(t *driver.Turn, options *redis.UniversalOptions) func() redis.UniversalClient {
	logging.Disable()
	clients := make([]redis.UniversalClient, 4)
	for i := range clients {
		clients[i] = redis.NewUniversalClient(options)
		t.Cleanup(func() error {
			_ = clients[i].Close() // the server may have closed some connections
			return nil
		})
	}
	return func() redis.UniversalClient { return clients[rand.N(len(clients))] }
}

func connectGoRedis(_ context.Context, t *driver.Turn, to target) (call, error) {
	options := guideOptions(to.Access)
	options.MasterName = "mymaster"
	for _, m := range to.members {
		options.Addrs = append(options.Addrs, m.RedisAddress)
	}
	pick := redisClients(t, options)
	return func(ctx context.Context) error { return pick().DecrBy(ctx, account+"?id="+client.NewID(), 1).Err() }, nil
}

// connectToRedis calls the master directly, and waits for one replica.
func connectToRedis(t *driver.Turn, p *peers.Redis) call {
	address, access := p.Master()
	options := guideOptions(access)
	options.Addrs = []string{address}
	pick := redisClients(t, options)
	return func(ctx context.Context) error {
		pipe := pick().Pipeline()
		pipe.DecrBy(ctx, account, 1)
		pipe.Do(ctx, "WAIT", 1, 0)
		_, err := pipe.Exec(ctx)
		return err
	}
}
