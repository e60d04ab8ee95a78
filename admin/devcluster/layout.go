// Package devcluster runs a whole cluster on one machine for development. It starts one ballastd
// process for each member on loopback, forms the cluster with peers and a permit, and restarts
// members that die.
package devcluster

import (
	"fmt"
	"net"
	"path/filepath"
	"strconv"

	"github.com/ballastdb/ballast/internal/tlsauth"
)

// Offsets of a member's ports from the cluster's base port. Member i, counted from 1, adds i to
// each.
const (
	clientPorts   = 0
	memberPorts   = 10
	operatorPorts = 20
	httpPorts     = 30
	redisPorts    = 40
	// MaxMembers is how many members fit between the offsets.
	MaxMembers = 9
)

// Member is one member of a development cluster.
type Member struct {
	// Name is node-1, node-2 and so on.
	Name string
	// Voter is false for a non-voter.
	Voter bool
	// Dir holds its configuration and log file. Its data directory is data, below.
	Dir string
	// All addresses are host:port on loopback.
	ClientAddress, MemberAddress, OperatorAddress, HTTPAddress, RedisAddress string

	tls tlsauth.Files
}

// DataDir returns the member's data directory.
func (m *Member) DataDir() string { return filepath.Join(m.Dir, "data") }

// ConfigFile returns the path of the member's configuration.
func (m *Member) ConfigFile() string { return filepath.Join(m.Dir, "ballastd.toml") }

// LogFile returns the path of the file with the member's output.
func (m *Member) LogFile() string { return filepath.Join(m.Dir, "ballastd.log") }

// pidFile returns the path of the file with the member's process id, so that a user can kill it.
func (m *Member) pidFile() string { return filepath.Join(m.Dir, "pid") }

func layOut(dir string, shape Shape) ([]Member, error) {
	total := shape.Nodes + shape.NonVoters
	switch {
	case shape.Nodes < 1 || shape.NonVoters < 0 || total > MaxMembers:
		return nil, fmt.Errorf("%d voters and %d non-voters: a cluster needs at least 1 voter and can have at most %d members in all",
			shape.Nodes, shape.NonVoters, MaxMembers)
	case shape.Port < 1 || shape.Port > 65535-redisPorts-MaxMembers:
		return nil, fmt.Errorf("port %d: it must lie between 1 and %d", shape.Port, 65535-redisPorts-MaxMembers)
	}
	members := make([]Member, total)
	for i := range members {
		address := func(offset int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(shape.Port+offset+i+1)) }
		name := fmt.Sprintf("node-%d", i+1)
		members[i] = Member{
			Name: name, Voter: i < shape.Nodes, Dir: filepath.Join(dir, name),
			ClientAddress: address(clientPorts), MemberAddress: address(memberPorts), OperatorAddress: address(operatorPorts),
			HTTPAddress: address(httpPorts), RedisAddress: address(redisPorts),
		}
	}
	return members, nil
}

// checkPorts checks before the start whether another program uses one of the members' ports.
func checkPorts(members []Member) error {
	for _, m := range members {
		for _, a := range []struct{ use, address string }{
			{"clients", m.ClientAddress},
			{"members", m.MemberAddress},
			{"operators", m.OperatorAddress},
			{"HTTP", m.HTTPAddress},
			{"Redis clients", m.RedisAddress},
		} {
			listener, err := net.Listen("tcp", a.address)
			if err != nil {
				return fmt.Errorf("%s cannot listen on %s for %s: %w; is another cluster running? To start a second cluster, "+
					"give another --port and --dir",
					m.Name, a.address, a.use, err)
			}
			if err := listener.Close(); err != nil {
				return err
			}
		}
	}
	return nil
}
