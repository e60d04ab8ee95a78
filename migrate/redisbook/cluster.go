package redisbook

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/gomodule/redigo/redis"
)

// clusterSlots is how many hash slots a Redis Cluster has.
const clusterSlots = 16384

// errResharded means that a key may have moved to a primary that was read already.
var errResharded = errors.New("the cluster is moving slots or has changed a primary, so keys may be missing. " +
	"Run the same command again when the cluster is stable")

// topology is what CLUSTER SLOTS says.
type topology struct {
	owners    [clusterSlots]string // the id of each slot's primary
	addresses map[string]string    // by id
}

// EachPrimary calls visit for every primary of the Redis Cluster to which the server belongs, and
// fails if keys may have moved meanwhile. For any other server, it visits the server itself.
func (s *Server) EachPrimary(ctx context.Context, visit func(*Server) error) error {
	c := &connection{server: s}
	defer c.close()
	return c.eachPrimary(ctx, func(primary *connection) error { return visit(primary.server) })
}

func (c *connection) eachPrimary(ctx context.Context, visit func(*connection) error) error {
	before, err := c.findCluster(ctx)
	if err != nil {
		return c.server.Explain(err)
	}
	if before == nil {
		return visit(c)
	}
	each := func(do func(id string, primary *connection) error) error {
		for _, id := range slices.Sorted(maps.Keys(before.addresses)) {
			primary := &connection{server: c.server.node(before.addresses[id])}
			err := do(id, primary)
			primary.close()
			if err != nil {
				return err
			}
		}
		return nil
	}
	check := func(id string, primary *connection) error {
		if err := primary.checkPrimary(ctx, id, before); err != nil {
			return fmt.Errorf("a primary of the cluster: %w", primary.server.Explain(err))
		}
		return nil
	}
	if err := each(check); err != nil {
		return err
	}
	if err := each(func(_ string, primary *connection) error { return visit(primary) }); err != nil {
		return err
	}
	return each(check)
}

// findCluster returns nil if the server is to be read alone.
func (c *connection) findCluster(ctx context.Context) (*topology, error) {
	if c.server.OneNode {
		return nil, nil
	}
	if _, err := c.roundTrip(ctx, command{name: "PING"}); err != nil { // connecting reads INFO
		return nil, err
	}
	if len(c.info) > 0 && !c.info.inCluster() {
		return nil, nil
	}
	found, err := c.readTopology(ctx)
	switch {
	case isServerError(err) && len(c.info) == 0:
		return nil, nil // describeServer warns
	case isServerError(err):
		return nil, fmt.Errorf("the server is a node of a cluster, but refuses to list the other nodes. Allow CLUSTER SLOTS, "+
			"or give --one-node and read each primary: %w", err)
	case err == nil && slices.Contains(found.owners[:], ""):
		return nil, fmt.Errorf("no primary of the Redis cluster has slot %d, so keys may be missing. "+
			"Check the cluster with redis-cli --cluster check",
			slices.Index(found.owners[:], ""))
	}
	return found, err
}

func (c *connection) readTopology(ctx context.Context) (*topology, error) {
	replies, err := c.roundTrip(ctx, command{"CLUSTER", []any{"SLOTS"}})
	if err != nil {
		return nil, err
	}
	ranges, err := redis.Values(replies[0], nil)
	if err != nil {
		return nil, err
	}
	found := &topology{addresses: map[string]string{}}
	ownHost, _, _ := net.SplitHostPort(c.server.address) // a socket has none
	for _, reply := range ranges {
		var first, last, port int
		var primary []any
		var host, id string
		parts, err := redis.Values(reply, nil)
		if err == nil {
			_, err = redis.Scan(parts, &first, &last, &primary)
		}
		if err == nil {
			_, err = redis.Scan(primary, &host, &port, &id)
		}
		if err != nil || first < 0 || last >= clusterSlots {
			return nil, fmt.Errorf("unexpected answer to CLUSTER SLOTS: %.200q", reply)
		}
		// A node without a host is at the host that was asked.
		found.addresses[id] = net.JoinHostPort(cmp.Or(host, ownHost, "localhost"), strconv.Itoa(port))
		for slot := first; slot <= last; slot++ {
			found.owners[slot] = id
		}
	}
	return found, nil
}

// checkPrimary checks that the expected node answers, and that no slot has moved or is moving. Only
// the two nodes of a migration know of it.
func (c *connection) checkPrimary(ctx context.Context, id string, expected *topology) error {
	const advice = "If the cluster announces addresses that do not work here, give --one-node and read each primary"
	present, err := c.readTopology(ctx)
	if err != nil {
		return fmt.Errorf("%w. %s", err, advice)
	}
	if present.owners != expected.owners {
		return errResharded
	}
	replies, err := c.roundTrip(ctx, command{"CLUSTER", []any{"NODES"}})
	if err != nil {
		return err
	}
	nodes, _ := redis.String(replies[0], nil) // the user may lack this permission
	for line := range strings.Lines(nodes) {
		switch {
		case !strings.Contains(line, " myself,"):
		case !strings.HasPrefix(line, id):
			return errors.New("another node answers at this address. " + advice)
		case strings.Contains(line, "->-"), strings.Contains(line, "-<-"):
			return errResharded
		}
	}
	return nil
}

// node returns another node of the server's cluster. Hosts announce IP addresses for nodes whose
// certificate has only the cluster's name.
func (s *Server) node(address string) *Server {
	other := s.At(address)
	name, _, _ := net.SplitHostPort(s.address)
	if host, _, _ := net.SplitHostPort(address); net.ParseIP(host) != nil && net.ParseIP(name) == nil {
		other.certificateName = name
	}
	return other
}
