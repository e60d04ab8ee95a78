package redis

import (
	"slices"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/ballastdb/ballast/client"
)

// The guide's limits for an overload must not turn away the calls that wait for a new leader. A
// door holds the writes, because a real election may take any time on a busy machine.
func TestGuideLimitsOutlastAFailover(t *testing.T) {
	const (
		// An election holds the calls at a follower. A cut-off leader holds them for longer.
		election, cutOff = 800 * time.Millisecond, 3 * time.Second
		waiting          = 500 * int(cutOff/time.Second)
	)
	endpoint, direct := startMemberForDoors(t)
	try := func(t *testing.T, account string, d *overloadedDoor, send sender, calls int, hold time.Duration) {
		_, err := direct.CreateAccount(t.Context(), "balance:"+account, "usd", client.Limits{})
		must(t, err)
		load := connectLoad(t, account, send)
		d.plan(slices.Repeat([]fate{heldUntil(time.Now().Add(hold))}, calls)...)
		load.run(t.Context(), calls, 0)
		if load.tally.done != int64(calls) {
			t.Errorf("%d of %d calls have failed: %s", load.tally.failed, calls, load.tally.lastError)
		}
	}
	for _, library := range []string{"ioredis", "redis-py"} { // both clients of Node have the same limit
		t.Run(library, func(t *testing.T) {
			d := startOverloadedDoor(t, endpoint)
			try(t, library, d, d.connect(t, library, true), waiting, election)
		})
	}
	for name, c := range map[string]struct {
		resends bool
		hold    time.Duration
	}{"go-redis": {true, cutOff}, "go-redis-without-resends": {false, election}} {
		t.Run(name, func(t *testing.T) {
			d := startOverloadedDoor(t, endpoint)
			options := d.goRedisOptions(t, c.resends)
			options.PoolSize = 2
			options.ReadTimeout = patience // only the wait for the pool is tested
			try(t, name, d, goRedisSender(t, redis.NewFailoverClient(options)), 20, c.hold)
		})
	}
}

// heldUntil is the fate of a write that waits for a leader.
func heldUntil(end time.Time) fate {
	return func(submit func() error) error {
		time.Sleep(time.Until(end))
		return submit()
	}
}
