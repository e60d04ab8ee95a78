// Package testcluster runs a Ballast cluster of real ballastd processes on loopback, for tests. It
// can start, kill, stop, pause and resume each member, and inject faults (internal/faults).
//
// Every cluster has its own loopback addresses (see testaddr), so that tests can run at the same
// time. Its processes end with the test's process, even if that is killed.
package testcluster

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
	"uuid"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"

	"github.com/ballastdb/ballast/internal/faults"
	"github.com/ballastdb/ballast/internal/testing/testaddr"
)

// Every member uses these ports, on an address of its own.
const (
	clientPort   = 7401
	memberPort   = 7411
	operatorPort = 7421
	httpPort     = 7431
	redisPort    = 7441
)

// Options configure a Cluster.
type Options struct {
	// Members is the number of members; default 3.
	Members int
	// NonVoters is how many of them are not promoted. They are the last ones before those of Idle.
	NonVoters int
	// Idle is how many members Form does not join. They are the last ones.
	Idle int
	// Dir holds all files of the cluster. The cluster makes it and does not remove it.
	Dir string
	// Tags are more build tags of ballastd, besides "faults".
	Tags []string
	// Tuned builds ballastd like a release, for measurements. The first such build takes a minute.
	Tuned bool
	// Program is another ballastd for all members, for example of an older commit. It must be built
	// with the tag "faults".
	Program string
	// Planted means that the test causes panics. Otherwise Close fails after any panic.
	Planted bool
	// Config has more keys for every member's configuration file; default: log_level debug.
	Config map[string]string
	// Env has more environment variables for every member, as "NAME=value".
	Env []string
	// HTTP makes members serve HTTP with JSON.
	HTTP bool
	// Redis makes members serve the Redis protocol.
	Redis bool
	// TLS secures all connections with the cluster's own certificate authority.
	TLS bool
	// SharedHosts are more names in every member's certificate, such as a load balancer's.
	SharedHosts []string
	// CertificateAge backdates the certificates, for members whose clocks start in the past.
	CertificateAge time.Duration
	// Peers makes members start on empty volumes, and form by themselves with a permit, as in
	// production. Start sets it, unless the options have ByHand, NonVoters, Idle or Clock.
	Peers bool
	// ByHand makes Start use ballastd init and a bootstrap, and configure no peers. It is for tests
	// that add members, or replace their data or configuration, and expect no member to join by
	// itself.
	ByHand bool
	// Clock gives the cluster a test clock that starts at this time. It does not work with Peers.
	Clock time.Time
}

// Cluster is a set of members. Use each Member from one goroutine at a time, and the Cluster's own
// methods, too.
type Cluster struct {
	// ID is the cluster's UUID.
	ID uuid.UUID
	// Members are in the order of their numbers.
	Members []*Member

	options  Options
	binary   string
	security *security // nil: connections are plain
}

// New builds ballastd and initialises the members' data directories. It starts no member. Close
// ends those that are started later.
func New(ctx context.Context, options Options) (*Cluster, error) {
	if options.Members == 0 {
		options.Members = 3
	}
	if options.Config == nil {
		options.Config = map[string]string{"log_level": "debug"}
	}
	if err := os.MkdirAll(options.Dir, 0o700); err != nil {
		return nil, err
	}
	c := &Cluster{ID: uuid.New(), options: options, binary: filepath.Join(options.Dir, "ballastd")}
	if options.Program != "" {
		c.binary = options.Program
	} else if err := binary(ctx, options.Tags, options.Tuned, c.binary); err != nil {
		return nil, err
	}
	if options.TLS {
		var err error
		if c.security, err = newSecurity(options.Dir, c.ID, options.CertificateAge); err != nil {
			return nil, err
		}
	}
	network, err := freeNetwork(options.Members)
	if err != nil {
		return nil, err
	}
	for number := 1; number <= options.Members; number++ {
		name := fmt.Sprintf("node-%d", number)
		host := fmt.Sprintf("%s.%d", network, number)
		m := &Member{
			Number: number, Name: name, Dir: filepath.Join(options.Dir, name), cluster: c,
			ClientAddress:   testaddr.Of(host, clientPort),
			MemberAddress:   testaddr.Of(host, memberPort),
			OperatorAddress: testaddr.Of(host, operatorPort),
			HTTPAddress:     testaddr.Of(host, httpPort),
			RedisAddress:    testaddr.Of(host, redisPort),
		}
		c.Members = append(c.Members, m)
		if err := errors.Join(m.init(ctx), m.connect()); err != nil {
			return nil, errors.Join(err, c.Close())
		}
	}
	if options.Peers {
		if err := c.givePeers(); err != nil {
			return nil, errors.Join(err, c.Close())
		}
	}
	return c, nil
}

// freeNetwork finds the first three numbers of addresses on which nothing listens.
func freeNetwork(members int) (string, error) {
	for range 100 {
		network := fmt.Sprintf("127.%d.%d", 1+rand.IntN(254), rand.IntN(256))
		if slices.IndexFunc(addressesOf(network, members), inUse) < 0 {
			return network, nil
		}
	}
	return "", errors.New("no free loopback addresses were found")
}

func addressesOf(network string, members int) (addresses []string) {
	for number := 1; number <= members; number++ {
		for _, port := range []int{clientPort, memberPort, operatorPort, httpPort, redisPort} {
			addresses = append(addresses, testaddr.Of(fmt.Sprintf("%s.%d", network, number), port))
		}
	}
	return addresses
}

func inUse(address string) bool {
	l, err := net.Listen("tcp", address)
	if err != nil {
		return true
	}
	return l.Close() != nil
}

// Program returns the ballastd that the members run.
func (c *Cluster) Program() string { return c.binary }

// Member returns a member by its number, from 1.
func (c *Cluster) Member(number int) *Member { return c.Members[number-1] }

// Named returns a member by its name, or nil.
func (c *Cluster) Named(name string) *Member {
	i := slices.IndexFunc(c.Members, func(m *Member) bool { return m.Name == name })
	if i < 0 {
		return nil
	}
	return c.Members[i]
}

// Binary returns the ballastd that the members run.
func (c *Cluster) Binary() string { return c.binary }

// Endpoints returns the client addresses of all members.
func (c *Cluster) Endpoints() []string {
	var endpoints []string
	for _, m := range c.Members {
		endpoints = append(endpoints, m.ClientAddress)
	}
	return endpoints
}

// StartAll starts every member that does not run.
func (c *Cluster) StartAll() error {
	var errs []error
	for _, m := range c.Members {
		errs = append(errs, m.Start())
	}
	return errors.Join(errs...)
}

// StopAll stops every member gracefully, all at the same time.
func (c *Cluster) StopAll(ctx context.Context) error {
	var errs []error
	for _, m := range c.Members {
		errs = append(errs, m.Terminate())
	}
	for _, m := range c.Members {
		errs = append(errs, m.Stopped(ctx))
	}
	return errors.Join(errs...)
}

// Cut drops everything that from sends to to, requests and answers, until Heal. The other direction
// still works.
func (c *Cluster) Cut(from, to *Member) error {
	f := from.faults
	f.StallWritesTo = append(slices.Clone(f.StallWritesTo), to.MemberAddress)
	g := to.faults
	g.StallReadsFrom = append(slices.Clone(g.StallReadsFrom), from.MemberAddress)
	return errors.Join(from.SetFaults(f), to.SetFaults(g))
}

// Isolate cuts a member off from all others, in both directions, until Heal.
func (c *Cluster) Isolate(m *Member) error {
	var errs []error
	for _, other := range c.Members {
		if other != m {
			errs = append(errs, c.Cut(m, other), c.Cut(other, m))
		}
	}
	return errors.Join(errs...)
}

// Heal ends every fault of every member.
func (c *Cluster) Heal() error {
	var errs []error
	for _, m := range c.Members {
		errs = append(errs, m.SetFaults(faults.Faults{}))
	}
	return errors.Join(errs...)
}

// Logs returns the last lines of every member's log.
func (c *Cluster) Logs(lines int) string {
	var out strings.Builder
	for _, m := range c.Members {
		data, err := os.ReadFile(m.LogPath())
		if err != nil {
			continue // it never ran
		}
		all := strings.Split(strings.TrimRight(string(data), "\n"), "\n")
		fmt.Fprintf(&out, "---- %s, last lines of %d ----\n%s\n", m.Name, len(all),
			strings.Join(all[max(0, len(all)-lines):], "\n"))
	}
	return out.String()
}

// Close kills every process and waits for it.
func (c *Cluster) Close() error {
	var errs []error
	for _, m := range c.Members {
		errs = append(errs, m.close())
	}
	return errors.Join(errs...)
}

// quickReconnect makes a connection find a restarted member at once.
func quickReconnect() grpc.ConnectParams {
	return grpc.ConnectParams{
		Backoff:           backoff.Config{BaseDelay: 20 * time.Millisecond, Multiplier: 1.5, MaxDelay: 200 * time.Millisecond},
		MinConnectTimeout: time.Second,
	}
}
