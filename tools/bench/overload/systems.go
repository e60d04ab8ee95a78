package overload

import (
	"context"
	"math"
	"runtime"
	"time"

	"github.com/ballastdb/ballast/tools/bench/driver"
	"github.com/ballastdb/ballast/tools/bench/peers"
)

const servers = 3

// system is a running store with its caller.
type system struct {
	call call
	pids []int
	// Only Ballast has members, and a time at which it had its first leader.
	members []*driver.Member
	formed  time.Time
}

// starter starts a system, which ends with the turn. The context must end first.
type starter func(ctx context.Context, t *driver.Turn, deadline time.Duration) (*system, error)

func (b *benchmark) ballast(p driver.Program, kind callerKind) starter {
	return func(ctx context.Context, t *driver.Turn, deadline time.Duration) (*system, error) {
		checkout, err := b.libraries.Of(p)
		if err != nil {
			return nil, err
		}
		shape := driver.Shape{Voters: b.members, Doors: true, TLS: true}
		if b.cpus > 0 { // GOMAXPROCS follows the quota
			shape.Sharing = max(1, runtime.NumCPU()/int(math.Ceil(b.cpus)))
		}
		c, err := t.StartCluster(ctx, p, shape)
		if err != nil {
			return nil, err
		}
		if err := c.Open(ctx, driver.Accounts{Count: 1}); err != nil {
			return nil, err
		}
		leader, _, err := c.Leader(ctx)
		if err != nil {
			return nil, err
		}
		s := &system{pids: c.PIDs(), members: append([]*driver.Member{leader}, c.Others(leader)...), formed: time.Now()}
		s.call, err = kind.connect(ctx, t, target{c.Access, s.members, checkout, deadline})
		return s, err
	}
}

func startRedis(ctx context.Context, t *driver.Turn, _ time.Duration) (*system, error) {
	p, err := peers.StartRedisWithTLS(ctx, &t.Run, driver.Accounts{Count: 1})
	if err != nil {
		return nil, err
	}
	s := &system{pids: p.PIDs()}
	s.call, err = connectToRedis(t, p)
	return s, err
}

// addElections reads the logs, because an overloaded member may not answer.
func (s *system) addElections(t *driver.Turn) error {
	type election struct {
		At time.Time `json:"@timestamp"`
	}
	var count float64
	for _, m := range s.members {
		won, err := driver.Logged[election](m, "election won")
		if err != nil {
			return err
		}
		for _, e := range won {
			if e.At.After(s.formed) {
				count++
			}
		}
	}
	if len(s.members) > 0 {
		t.Add("elections", count)
	}
	return nil
}
