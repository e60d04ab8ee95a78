package callfailures

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

const (
	// maxHosts bounds the hosts that are counted, and maxBusiest the hosts that are named.
	maxHosts, maxBusiest = 1024, 3
	// halfLife lets a host that has calmed down give way to busier ones.
	halfLife = 10 * time.Second
)

// Overload describes a member that keeps shedding work.
type Overload struct {
	// Length is the time from the first work that was shed to the latest.
	Length time.Duration
	// Busiest has the hosts whose work was lately shed most often, the busiest first.
	Busiest []string
}

// shedWork adds up the failures with the cause Overloaded, over all ports and callers.
type shedWork struct {
	all    Series
	byHost map[string]uint64
	halved time.Time
}

func (w *shedWork) add(host string, now time.Time) {
	w.all.Cause = Overloaded
	w.all.add(host, now)
	if w.all.Streak == 1 {
		w.byHost, w.halved = map[string]uint64{}, now
	}
	if now.Sub(w.halved) >= halfLife {
		w.halved = now
		maps.DeleteFunc(w.byHost, func(_ string, n uint64) bool { return n == 1 })
		for other := range w.byHost {
			w.byHost[other] /= 2
		}
	}
	if len(w.byHost) < maxHosts || w.byHost[host] > 0 {
		w.byHost[host]++
	}
}

// Overload returns nil unless the member has been shedding work for longer than a failover takes.
func (c *Counter) Overload() *Overload {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.shed.all.persists() {
		return nil
	}
	hosts := slices.SortedFunc(maps.Keys(c.shed.byHost), func(a, b string) int {
		return cmp.Or(cmp.Compare(c.shed.byHost[b], c.shed.byHost[a]), cmp.Compare(a, b))
	})
	return &Overload{Length: c.shed.all.last.Sub(c.shed.all.Since), Busiest: hosts[:min(len(hosts), maxBusiest)]}
}

// Shedding returns the latest streak of shed work, from its first call on, and whether it goes on.
func (c *Counter) Shedding() (streak Series, goesOn bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.shed.all, time.Since(c.shed.all.last) <= causes[Overloaded].pause
}
