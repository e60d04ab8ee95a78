package sim

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"
	"uuid"

	"google.golang.org/grpc"

	"github.com/ballastdb/ballast/client"
)

// The IP addresses of all that are not members.
const operatorIP, servicesIP, receiverIP = "127.0.0.100", "127.0.0.101", "127.0.0.102"

var callerIPs = []string{"127.0.0.111", "127.0.0.112", "127.0.0.113"}

// world is a cluster and all that is around it.
type world struct {
	*timeline
	shape     shape
	seed      uint64
	clusterID uuid.UUID
	network   *network
	// hosts has the first members, and then a spare.
	hosts []*host
	// dir has all files.
	dir, permit string
	paths       atomic.Int32
	// copies has the older volumes of the hosts.
	copies map[*host]string

	// client is the operator's. No fault of the network is aimed at it.
	client   *client.Client
	observer *observer
	services *services

	// epoch is the recovery epoch that the operator has chosen.
	epoch atomic.Uint64
	// forked is set while a majority may run on older volumes, or beside a later epoch. Then any
	// member may be left behind, and digests may differ.
	forked atomic.Bool
	// wrongClock is set while one clock is wrong. Ballast does not promise to survive two.
	wrongClock atomic.Bool
	// copyTime is how long a member needs for missing history, beyond the real work.
	copyTime atomic.Int64

	randMu sync.Mutex
	rand   *rand.Rand
}

// newWorld returns a world in which no member runs yet. It must be called in a synctest bubble.
func newWorld(seed uint64, s shape, dir string, out io.Writer) *world {
	time.Sleep(time.Until(time.Date(2027, 3, 1, 12, 0, 0, 0, time.UTC))) // a bubble begins in 2000
	w := &world{
		timeline: newTimeline(out), shape: s, seed: seed, clusterID: uuid.New(), network: newNetwork(seed),
		dir: dir, permit: filepath.Join(dir, "permit"), rand: rand.New(rand.NewPCG(seed, 1)),
	}
	check(os.WriteFile(w.permit, nil, 0o600))
	for i := range s.Members + 1 {
		h := &host{w: w, name: fmt.Sprint("n", i+1), ip: fmt.Sprint("127.0.0.", i+1), volume: w.newPath()}
		h.wanted.Store(i < s.Members)
		w.hosts = append(w.hosts, h)
	}
	if s.Distance > 0 {
		for i, h := range w.hosts {
			w.network.imposeBothWays(rule{from: []string{h.ip}, to: ipsOf(w.hosts[:i]), delay: s.Distance})
		}
	}
	if s.Remote > 0 {
		w.hosts[2].lengthenRoute(2*s.Remote, w.hosts...)
	}
	w.client = w.newClient(w.network.socketsAt(operatorIP))
	w.observer = newObserver(w)
	return w
}

// newClient returns a client of the library that knows all hosts.
func (w *world) newClient(from *sockets) *client.Client {
	var endpoints []string
	for _, h := range w.hosts {
		endpoints = append(endpoints, h.address(clientPort))
	}
	return must(client.New(endpoints, client.WithDialOptions(grpc.WithContextDialer(from.dial))))
}

// newPath returns a path at which there is nothing.
func (w *world) newPath() string { return filepath.Join(w.dir, fmt.Sprint("volume-", w.paths.Add(1))) }

// chance returns a random number for what the story leaves open.
func (w *world) chance() uint64 {
	w.randMu.Lock()
	defer w.randMu.Unlock()
	return w.rand.Uint64()
}

// members returns the hosts that the operator wants to be members.
func (w *world) members() (hosts []*host) {
	for _, h := range w.hosts {
		if h.wanted.Load() {
			hosts = append(hosts, h)
		}
	}
	return hosts
}

// ipsOf never returns nil, which a rule would take for all addresses.
func ipsOf(hosts []*host) []string {
	ips := []string{}
	for _, h := range hosts {
		ips = append(ips, h.ip)
	}
	return ips
}

// within calls do with a context that ends after a time.
func within(limit time.Duration, do func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	return do(ctx)
}

// await repeats try until it succeeds. If that takes longer than limit, a promise is broken and the
// story ends.
func (w *world) await(promise string, limit time.Duration, try func(context.Context) error) {
	for deadline := time.Now().Add(limit); ; time.Sleep(250 * time.Millisecond) {
		err := within(limit, try)
		if err == nil {
			return
		}
		if time.Now().After(deadline) {
			w.abort(promise, "not within %v: %v", limit, err)
		}
	}
}

func between(r *rand.Rand, from, to time.Duration) time.Duration {
	return from + time.Duration(r.Int64N(int64(to-from)))
}

func pick[T any](r *rand.Rand, from ...T) T { return from[r.IntN(len(from))] }
