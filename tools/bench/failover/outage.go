package failover

import (
	"context"
	"errors"
	"math/rand/v2"
	"syscall"
	"time"

	"github.com/ballastdb/ballast/internal/wait"
)

// process is a member of Ballast or of etcd.
type process interface {
	PID() int
	Kill() error
	Start() error
}

// outage takes a member away. Unless it kills the process, it freezes it. The kernel of a frozen
// process still accepts connections and data. If the member is also unplugged, nothing answers.
type outage struct {
	name                     string
	kills, unplugs, follower bool
}

func outages() []outage {
	return []outage{
		{name: "killed-leader", kills: true},
		{name: "frozen-leader"},
		{name: "unplugged-leader", unplugs: true},
		{name: "unplugged-follower", unplugs: true, follower: true},
	}
}

// during calls measure while the member is away, and then brings the member back.
func (o outage) during(ctx context.Context, p process, measure func(began time.Time) error) error {
	// The fault must not always come at the same point between two heartbeats.
	if err := wait.For(ctx, 100*time.Millisecond+rand.N(100*time.Millisecond)); err != nil {
		return err
	}
	began := time.Now()
	if o.kills {
		if err := p.Kill(); err != nil {
			return err
		}
		return errors.Join(measure(began), p.Start())
	}
	err := errors.Join(syscall.Kill(p.PID(), syscall.SIGSTOP), wait.For(ctx, probeEvery)) // until all its threads have stopped
	plugIn := func() error { return nil }
	if o.unplugs && err == nil {
		plugIn, err = firewall("--all", "ip daddr . tcp dport @sick drop; ip saddr . tcp sport @sick drop")(ctx, p.PID(), "")
	}
	if o.follower { // no election runs meanwhile, so the time to set up the firewall must not count
		began = time.Now()
	}
	if err == nil {
		err = errors.Join(measure(began), plugIn())
	}
	return errors.Join(err, syscall.Kill(p.PID(), syscall.SIGCONT))
}
