package resolver

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/ballastdb/ballast/internal/wait"
)

const (
	// refreshEvery is how often a name is looked up although no connection needs it.
	refreshEvery = 30 * time.Second
	// forgetAfter is how long a name is kept that is neither listed nor dialled.
	forgetAfter = time.Hour
)

// Refresh keeps the host names in the listed addresses resolved until ctx ends, so that a first
// connection needs no DNS either. When the known addresses have changed, it passes them to save.
func (r *Resolver) Refresh(ctx context.Context, listed func() []string, save func(map[string][]string) error) {
	var saved map[string][]string
	var failed time.Time
	for err := ctx.Err(); err == nil; err = wait.For(ctx, time.Second) {
		known := r.refresh(listed())
		if maps.EqualFunc(known, saved, slices.Equal) || time.Since(failed) < refreshEvery {
			continue
		}
		if err := save(known); err != nil {
			r.logger.Warn("the addresses of the members' host names could not be stored", "error", err)
			failed = time.Now()
		} else {
			saved = known
		}
	}
}

// refresh starts the lookups that are due, forgets unused names, and returns the known addresses.
func (r *Resolver) refresh(listed []string) map[string][]string {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, address := range listed {
		if host, _, ok := splitName(address); ok {
			if n := r.use(host); n.latest == nil || len(n.answer) == 0 || time.Since(n.latest.started) >= refreshEvery {
				r.startLookup(host, n)
			}
		}
	}
	known := map[string][]string{}
	for host, n := range r.names {
		if time.Since(n.used) > forgetAfter {
			delete(r.names, host)
		} else if len(n.answer) > 0 {
			known[host] = n.known()
		}
	}
	return known
}
