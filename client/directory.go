package client

import (
	"slices"
	"sync"
)

// maxLearned bounds the addresses from hints and from the scout, in addition to the endpoints.
const maxLearned = 16

// directory knows the members' client addresses and which one presumably leads. All callers of a
// Client share it, so the first call that finds a new leader leads the others there.
type directory struct {
	mu       sync.Mutex
	seeds    []string // as configured, never empty
	learned  []string // oldest first, at most maxLearned
	current  string
	readFrom int
	avoided  []string // silent members, which get no turn
	// fallbacks are the learned addresses that no hint has named. They go when a seed serves.
	fallbacks []string
	// doubts wakes the scout.
	doubts chan struct{}
}

func newDirectory(endpoints []string) *directory {
	return &directory{seeds: endpoints, current: endpoints[0], doubts: make(chan struct{}, 1)}
}

// leader returns the address to ask next.
func (d *directory) leader() string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.current
}

// follow makes to the presumed leader because from named it. It reports whether the next try goes
// elsewhere.
func (d *directory) follow(from, to string) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if to == "" || to == from {
		return false
	}
	d.learn(to)
	d.fallbacks = slices.DeleteFunc(d.fallbacks, func(address string) bool { return address == to })
	// If another caller has moved on meanwhile, its hint is as good as this one.
	if d.current == from {
		d.current = to
	}
	return true
}

// learn adds an address, and reports whether it is new. The caller holds the mutex.
func (d *directory) learn(address string) bool {
	if slices.Contains(d.seeds, address) || slices.Contains(d.learned, address) {
		return false
	}
	if len(d.learned) == maxLearned {
		oldest := 0
		if d.learned[oldest] == d.current {
			oldest = 1 // keep the address of the presumed leader
		}
		d.learned = slices.Delete(d.learned, oldest, oldest+1)
	}
	d.learned = append(d.learned, address)
	return true
}

// admitFallback lets calls use an address until withdrawFallbacks.
func (d *directory) admitFallback(address string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.learn(address) {
		d.fallbacks = append(d.fallbacks, address)
	}
}

func (d *directory) withdrawFallbacks() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.learned = slices.DeleteFunc(d.learned, func(address string) bool { return slices.Contains(d.fallbacks, address) })
	if slices.Contains(d.fallbacks, d.current) {
		d.current = d.seeds[0]
	}
	d.fallbacks = nil
}

func (d *directory) usesFallbacks() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return len(d.fallbacks) > 0
}

// seedsFromCurrent returns the seeds, beginning with the presumed leader if that is one of them.
func (d *directory) seedsFromCurrent() []string {
	first := max(slices.Index(d.seeds, d.leader()), 0)
	return slices.Concat(d.seeds[first:], d.seeds[:first])
}

// forget drops all that was learned about a cluster.
func (d *directory) forget() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.learned, d.fallbacks, d.current = nil, nil, d.seeds[0]
}

// doubt tells the scout that an address has failed, or is overdue.
func (d *directory) doubt() {
	select {
	case d.doubts <- struct{}{}:
	default:
	}
}

// leave moves on from an address that did not help, unless another call has already done so.
func (d *directory) leave(from string) {
	d.doubt()
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.current == from {
		d.current = d.after(from)
	}
}

// any returns an address for a stale read. It takes turns.
func (d *directory) any() string {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.readFrom = d.turnAfter(d.readFrom)
	return d.at(d.readFrom)
}

// avoid takes a member's turns away until readmit. It returns false if they are taken already.
func (d *directory) avoid(address string) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if slices.Contains(d.avoided, address) {
		return false
	}
	d.avoided = append(d.avoided, address)
	return true
}

func (d *directory) readmit(address string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.avoided = slices.DeleteFunc(d.avoided, func(other string) bool { return other == address })
}

// all returns the known addresses.
func (d *directory) all() []string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return append(slices.Clone(d.seeds), d.learned...)
}

func (d *directory) after(address string) string {
	if i := slices.Index(d.seeds, address); i >= 0 {
		return d.at(d.turnAfter(i))
	}
	return d.at(d.turnAfter(len(d.seeds) + slices.Index(d.learned, address)))
}

// turnAfter returns the next position that is not avoided. If all are, it returns the next one.
func (d *directory) turnAfter(i int) int {
	for step := range len(d.seeds) + len(d.learned) {
		if next := i + 1 + step; !slices.Contains(d.avoided, d.at(next)) {
			return next
		}
	}
	return i + 1
}

func (d *directory) at(i int) string {
	i %= len(d.seeds) + len(d.learned)
	if i < len(d.seeds) {
		return d.seeds[i]
	}
	return d.learned[i-len(d.seeds)]
}
