// Package resolver connects to host names without depending on DNS. It looks a name up for every
// connection. If the lookup fails or is slow, it uses the addresses that the name had before.
//
// An old address may belong to another machine by now. Callers must check the peer's certificate,
// as they must with an answer of DNS.
package resolver

import (
	"context"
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
)

// Resolver remembers the addresses of host names. Its methods may be called concurrently.
type Resolver struct {
	lookUp func(ctx context.Context, host string) ([]net.IPAddr, error)
	logger hclog.Logger

	mu    sync.Mutex
	names map[string]*name
}

// name is what is known about a host name.
type name struct {
	// answer has the addresses from the last lookup that succeeded.
	answer []string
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
	done    chan struct{}
	// ended, answer and err are set before done is closed.
	ended  bool
	answer []string
	err    error
}

// New returns a Resolver that starts with the addresses that Refresh saved in an earlier run.
func New(saved map[string][]string, logger hclog.Logger) *Resolver {
	r := &Resolver{lookUp: net.DefaultResolver.LookupIPAddr, logger: logger, names: map[string]*name{}}
	for host, addresses := range saved {
		r.use(host).answer = addresses
	}
	return r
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
	l := &lookup{started: time.Now(), done: make(chan struct{})}
	n.latest = l
	go func() {
		defer close(l.done)
		ctx, cancel := context.WithTimeout(context.Background(), lookupTimeout)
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
			n.answer = l.answer
		} else if len(n.answer) > 0 && (previous == nil || previous.err == nil) {
			r.logger.Warn("a host name does not resolve: using its last known addresses", "addresses", n.known(), "error", err)
		}
	}()
	return l
}
