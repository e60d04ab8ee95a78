package overload

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/logging"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/tools/bench/driver"
	"github.com/ballastdb/ballast/tools/bench/peers"
)

// numberAfter returns the number that follows an option's name in Go code, or 0 without the option.
func numberAfter(code, option string) int {
	_, rest, _ := strings.Cut(code, option+": ")
	var n int
	_, _ = fmt.Sscanf(rest, "%d", &n) // 0 selects the option's default
	return n
}

// guideOptions returns the options of a checkout's guide, with the default pool of two CPUs.
func guideOptions(checkout string, access driver.Access) (*redis.UniversalOptions, error) {
	code, err := guideBlocks(checkout, goRedis)
	if err != nil {
		return nil, err
	}
	dialer := newDialer(access)
	return &redis.UniversalOptions{
		Password: access.Token, SentinelPassword: access.Token, PoolSize: 20,
		ReadTimeout: time.Second, ConnMaxIdleTime: time.Second, DialerRetries: 1, MaxRetryBackoff: 50 * time.Millisecond,
		MaxRetries: numberAfter(code, "MaxRetries"), PoolTimeout: time.Duration(numberAfter(code, "PoolTimeout")) * time.Millisecond,
		Dialer: func(ctx context.Context, network, address string) (net.Conn, error) {
			ctx, cancel := context.WithTimeout(ctx, 300*time.Millisecond)
			defer cancel()
			conn, err := dialer.DialContext(ctx, network, address)
			if err != nil {
				return nil, cmp.Or(ctx.Err(), err)
			}
			return conn, nil
		},
	}, nil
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
	options, err := guideOptions(to.checkout.Dir, to.Access)
	if err != nil {
		return nil, err
	}
	options.MasterName = "mymaster"
	for _, m := range to.members {
		options.Addrs = append(options.Addrs, m.RedisAddress)
	}
	pick := redisClients(t, options)
	return func(ctx context.Context) error { return pick().DecrBy(ctx, account+"?id="+client.NewID(), 1).Err() }, nil
}

// connectToRedis calls the master directly, and waits for one replica.
func connectToRedis(t *driver.Turn, p *peers.Redis) (call, error) {
	address, access := p.Master()
	options, err := guideOptions(".", access)
	if err != nil {
		return nil, err
	}
	options.Addrs = []string{address}
	pick := redisClients(t, options)
	return func(ctx context.Context) error {
		pipe := pick().Pipeline()
		pipe.DecrBy(ctx, account, 1)
		pipe.Do(ctx, "WAIT", 1, 0)
		_, err := pipe.Exec(ctx)
		return err
	}, nil
}
