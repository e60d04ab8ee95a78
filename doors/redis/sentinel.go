package redis

import (
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/ballastdb/ballast/internal/loopback"
)

// Every member stands in for a Sentinel, and accepts every command. It names itself as the
// master, because the client may be unable to reach another, and their rules for keys may differ.
// With Config.LeaderIsMaster all name the leader: Redisson asks a different Sentinel every second,
// and would otherwise keep reconnecting. A member that finds no leader names none, and the client
// asks the next one.

// defaultMasterName is the usual name of a master, and is used in lists of masters. A client that
// asks by name may use any name.
const defaultMasterName = "mymaster"

func sentinel(c *session, args []string) reply {
	name := defaultMasterName
	if len(args) > 1 {
		name = args[1]
	}
	switch sub := strings.ToUpper(args[0]); sub {
	case "GET-MASTER-ADDR-BY-NAME", "MASTER", "MASTERS":
		members := c.members()
		if c.server.isCutOff() || !c.reachesLeader() {
			return noMaster(sub)
		}
		master, known := c.master(members)
		if !known {
			master = c.self()
		}
		c.remember(name, master)
		others := max(len(members), c.server.config.Members()) - 1 // the first poll may still run
		described := describeInstance(name, master, "master", "num-slaves", "0", "num-other-sentinels", strconv.Itoa(others), "quorum", "1")
		switch sub {
		case "MASTER":
			return described
		case "MASTERS":
			return list(described)
		}
		return list(text(master.host), text(master.port))
	case "SENTINELS":
		all := list()
		for _, m := range c.members()[1:] {
			flags := "sentinel"
			if !m.up {
				flags += ",s_down,disconnected"
			}
			all.parts = append(all.parts, describeInstance(m.name, m, flags))
		}
		return all
	case "REPLICAS", "SLAVES":
		return list()
	}
	return failure("ERR SENTINEL %.40q is not supported. ballast status shows the members.", args[0])
}

// noMaster answers as a Sentinel that does not know the master's name. Clients then ask the next
// one. If the master were only flagged as down, node-redis would keep asking this member.
// Predis gives up after a null, but not after IDONTKNOW.
func noMaster(subcommand string) reply {
	switch subcommand {
	case "MASTER":
		return failure("ERR No such master with that name: this member reaches no leader. Ask another member.")
	case "MASTERS":
		return list()
	}
	return failure("IDONTKNOW This member reaches no leader. Ask another member.")
}

// describeInstance returns the fields by which Sentinel describes a master or another Sentinel.
func describeInstance(name string, m member, flags string, more ...string) reply {
	fields := pairs()
	for _, each := range append([]string{"name", name, "ip", m.host, "port", m.port, "flags", flags}, more...) {
		fields.parts = append(fields.parts, text(each))
	}
	return fields
}

func (c *session) reachesLeader() bool {
	ctx := c.callContext()
	_, err := c.caller.Client.Operation(ctx, "sentinel")
	return err == nil || !isTransient(err)
}

// members returns the members that this client can use: first this one, then the others by name.
func (c *session) members() []member {
	all, firstWait := []member{c.self()}, firstPollWait
	if c.server.config.LeaderIsMaster {
		firstWait = firstPollWaitForLeader
	}
	for _, m := range c.server.peers.latest(c.server.serving, firstWait) {
		if m.name != c.server.config.Name && (!loopback.Is(m.host) || m.onThisMachine && c.isLocal()) {
			all = append(all, m)
		}
	}
	return all
}

// master returns this member, or with Config.LeaderIsMaster the leader. If the client cannot use
// the leader, it returns the first member by name that is up. It returns false while the leader is
// unknown, or is the master and down.
func (c *session) master(members []member) (member, bool) {
	leader := c.server.config.Leader()
	if !c.server.config.LeaderIsMaster {
		return c.self(), leader != ""
	}
	if at := slices.IndexFunc(members, func(m member) bool { return m.name == leader }); at >= 0 {
		return members[at], members[at].up
	}
	up := slices.DeleteFunc(slices.Clone(members), func(m member) bool { return !m.up })
	return slices.MinFunc(up, func(a, b member) int { return strings.Compare(a.name, b.name) }), leader != ""
}

// self returns this member with its configured address. If that names no host, it has the address
// that the client connected to.
func (c *session) self() member {
	host, port, err := net.SplitHostPort(c.server.config.Address)
	if err != nil || isUnspecified(host) {
		host, port, _ = net.SplitHostPort(c.conn.LocalAddr().String()) // it is a TCP address
	}
	return member{name: c.server.config.Name, host: host, port: port, up: true}
}

// isLocal reports whether the client runs on this machine.
func (c *session) isLocal() bool {
	host, _, _ := net.SplitHostPort(c.conn.RemoteAddr().String())
	return loopback.Is(host)
}

func isUnspecified(host string) bool { return host == "" || net.ParseIP(host).IsUnspecified() }
