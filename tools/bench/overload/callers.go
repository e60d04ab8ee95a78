package overload

import (
	"context"
	"math"
	"time"

	"github.com/ballastdb/ballast/admin/workload"
	"github.com/ballastdb/ballast/tools/bench/driver"
)

const (
	goRedis = "go-redis"
	// backlog gets all its work at once, and has the library's default timeout.
	backlog         = "backlog"
	backlogWork     = 10 * time.Second
	backlogDeadline = 30 * time.Second
)

// account pays for every call.
var account = workload.AccountID(0)

// callerKind is a way to call Ballast.
type callerKind struct {
	name, title string
	// callers is how many calls at a time measure the capacity.
	callers int
	connect func(context.Context, *driver.Turn, target) (call, error)
}

// target is what a caller needs. The first member is the leader.
type target struct {
	driver.Access
	members  []*driver.Member
	checkout driver.Checkout
	deadline time.Duration
}

func callerKinds() []callerKind {
	return []callerKind{
		{"pool", "an HTTPS pool without a limit", 256, poolOptions{limit: math.MaxInt, reuse: true}.connect},
		{"limited-pool", "an HTTPS pool of 128", 128, poolOptions{limit: 128, reuse: true}.connect},
		{"no-pool", "a new connection for each call", 32, poolOptions{limit: math.MaxInt}.connect},
		{"go", "Go, 100 debits in a call", 32, connectGo},
		{"python", "Python, asyncio", 512, connectPython("asyncio")},
		{"python-threads", "Python, a thread for each call", 128, connectPython("threads")},
		{"java", "Java, a thread for each call", 64, connectJava},
		{"typescript", "TypeScript", 2048, connectNode(1)},
		{"groups", "TypeScript, groups of 10 debits", 512, connectNode(10)},
		{backlog, "TypeScript with 10 s of work waiting", 2048, connectNode(1)},
		{goRedis, "go-redis", 128, connectGoRedis},
		{"ioredis", "ioredis", 512, connectGuideNode("ioredis")},
		{"node-redis", "node-redis", 512, connectGuideNode("node-redis")},
		{"redis-py", "redis-py", 32, connectRedisPy},
	}
}
