// Package resolver connects to host names without depending on DNS. It looks a name up for every
// connection. If the lookup fails or is slow, it uses the addresses that the name had before.
//
// An old address may belong to another machine by now. Callers must check the peer's certificate,
// as they must with an answer of DNS. A caller without TLS uses NewWithoutMemory.
package resolver

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
)

const (
	// slowLookup is how long a lookup may delay a connection to a name with known addresses. It
	// leaves an early election time to find out that the leader is dead.
	slowLookup = 100 * time.Millisecond
	// slowFirstLookup is how long a name's first lookup may delay a listener, which keeps its
	// address for the whole run. It outlasts one dead name server.
	slowFirstLookup = 6 * time.Second
	// lookupTimeout ends a lookup. It lets the system wait for several dead name servers in turn.
	lookupTimeout = 30 * time.Second
	// freshFor is how long a Resolver without memory may use an answer. An answer that arrives
	// between two attempts to connect must still serve the second attempt.
	freshFor = time.Second
)

// Resolver remembers the addresses of host names. Its methods may be called concurrently.
type Resolver struct {
	lookUp  lookUpFunc
	logger  hclog.Logger
	forgets bool // see NewWithoutMemory

	mu    sync.Mutex
	names map[string]*name
}

// name is what is known about a host name.
type name struct {
	// answer has the addresses from the last lookup that succeeded.
	answer   []string
	answered time.Time
	// worked is the address that last accepted a connection, or "".
	worked string
	// asked means that a lookup has ended in this run.
	asked bool
	// used is when the name was last asked for.
	used time.Time
	// latest is the newest lookup, which may still run. It is nil before the first.
	latest *lookup
}

// lookup is one question to DNS, shared by all who need the name meanwhile.
type lookup struct {
	started time.Time
	cancel  context.CancelFunc
	done    chan struct{}
	// ended, answer and err are set before done is closed.
	ended  bool
	answer []string
	err    error
}

// New returns a Resolver that starts with the addresses that Refresh saved in an earlier run.
func New(saved map[string][]string, logger hclog.Logger) *Resolver {
	r := &Resolver{lookUp: hedged(net.DefaultResolver.LookupIPAddr, lookUpAtAllServers), logger: logger, names: map[string]*name{}}
	for host, addresses := range saved {
		r.use(host).answer = addresses
	}
	return r
}

// NewWithoutMemory returns a Resolver that uses only current answers. It is for callers that cannot
// check whom they have reached: an old address may belong to another cluster by now.
func NewWithoutMemory() *Resolver {
	r := New(nil, hclog.NewNullLogger())
	r.forgets = true
	return r
}

// CancelLookups ends the running lookups, and waits for them. The Resolver stays usable.
func (r *Resolver) CancelLookups() {
	r.mu.Lock()
	var lookups []*lookup
	for _, n := range r.names {
		if n.latest != nil {
			n.latest.cancel()
			lookups = append(lookups, n.latest)
		}
	}
	r.mu.Unlock()
	for _, l := range lookups {
		<-l.done
	}
}

// known returns the addresses to use without DNS. The last answer comes first: after a host has
// moved, another machine may accept connections at the address that worked.
func (n *name) known() []string {
	if n.worked == "" || slices.Contains(n.answer, n.worked) {
		return n.answer
	}
	return append(slices.Clone(n.answer), n.worked)
}

// splitName splits an address. ok is false if the address has no host name to look up.
func splitName(address string) (host, port string, ok bool) {
	host, port, _ = net.SplitHostPort(address)
	_, notIP := netip.ParseAddr(host)
	return host, port, host != "" && notIP != nil
}

// use returns the record of a name, which it makes if necessary. The caller holds mu.
func (r *Resolver) use(host string) *name {
	if r.names[host] == nil {
		r.names[host] = &name{}
	}
	r.names[host].used = time.Now()
	return r.names[host]
}

// resolve returns at least one address of a host, or an error. patience is how long the name's
// first lookup may take before known addresses are used.
func (r *Resolver) resolve(ctx context.Context, host string, patience time.Duration) ([]string, error) {
	r.mu.Lock()
	n := r.use(host)
	if r.forgets {
		n.worked = ""
		if time.Since(n.answered) > freshFor {
			n.answer = nil
		}
	}
	l, known := r.startLookup(host, n), n.known()
	if n.asked {
		patience = slowLookup
	}
	r.mu.Unlock()

	var slow <-chan time.Time
	if len(known) > 0 {
		slow = time.After(patience - time.Since(l.started))
	}
	select {
	case <-l.done:
		if l.err == nil || len(known) == 0 {
			return l.answer, l.err
		}
	case <-slow:
	case <-ctx.Done():
		return nil, &net.DNSError{Name: host, Err: ctx.Err().Error(), UnwrapErr: ctx.Err()}
	}
	return known, nil
}

// startLookup returns the running lookup of a name, or starts one. A lookup outlasts the connection
// that started it, so that even a slow name server can report a new address. The caller holds mu.
func (r *Resolver) startLookup(host string, n *name) *lookup {
	previous := n.latest
	if previous != nil && !previous.ended {
		return previous
	}
	ctx, cancel := context.WithTimeout(context.Background(), lookupTimeout)
	l := &lookup{started: time.Now(), cancel: cancel, done: make(chan struct{})}
	n.latest = l
	go func() {
		defer close(l.done)
		defer cancel()
		found, err := r.lookUp(ctx, host)

		r.mu.Lock()
		defer r.mu.Unlock()
		l.ended, l.err = true, err
		n.asked = true
		for _, address := range found {
			l.answer = append(l.answer, address.String())
		}
		if err == nil {
			n.answer, n.answered = l.answer, time.Now()
		} else if len(n.answer) > 0 && !errors.Is(err, context.Canceled) && (previous == nil || previous.err == nil) {
			r.logger.Warn("a host name does not resolve: using its last known addresses", "addresses", n.known(), "error", err)
		}
	}()
	return l
}
