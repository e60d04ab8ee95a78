package health

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
)

const (
	// livenessTick is how often the pulse is checked, and how long an answer may take.
	livenessTick = 5 * time.Second
	// livenessLimit is the time without a good answer after which the process counts as hanging. It
	// is much longer than a stalled disk needs, because a supervisor then kills the process.
	livenessLimit = 30 * time.Second
)

// Liveness remembers when the member last had a pulse, for HTTP health checks. The service
// manager's watchdog makes its own checks.
type Liveness struct {
	alive       func(ctx context.Context) error
	logger      hclog.Logger
	tick, limit time.Duration

	mu      sync.Mutex
	last    time.Time // time of the last good check
	problem error     // what has failed since then
}

// NewLiveness returns a Liveness. It checks nothing until Run.
func NewLiveness(p *Pulse, logger hclog.Logger) *Liveness {
	return &Liveness{alive: p.Alive, logger: logger, tick: livenessTick, limit: livenessLimit, last: time.Now()}
}

// Run checks the pulse until ctx ends.
func (l *Liveness) Run(ctx context.Context) {
	ticker := time.NewTicker(l.tick)
	defer ticker.Stop()
	for {
		l.check(ctx)
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
	}
}

func (l *Liveness) check(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, l.tick)
	defer cancel()
	err := l.alive(ctx)
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.problem = err; err == nil {
		l.last = time.Now()
	}
}

// Problems returns why the process counts as hanging, or nothing.
func (l *Liveness) Problems() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	silent := time.Since(l.last)
	if l.problem == nil || silent < l.limit {
		return nil
	}
	problem := fmt.Sprintf("%v, for %s: the process hangs; restarting it is safe", l.problem, silent.Round(time.Second))
	l.logger.Error("the process hangs", "reason", l.problem, "for", silent.Round(time.Second).String())
	return []string{problem}
}
