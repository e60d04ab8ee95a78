package redisbook

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"

	"github.com/gomodule/redigo/redis"
)

// Info is a server's answer to INFO, by field.
type Info map[string]string

// ReadInfo asks a server about itself.
func ReadInfo(ctx context.Context, conn redis.Conn) (Info, error) {
	text, err := redis.String(redis.DoContext(conn, ctx, "INFO"))
	info := Info{}
	for line := range strings.Lines(text) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), ":")
		info[name] = value
	}
	return info, err
}

// part returns a value from a field such as "keys=3,expires=0".
func (i Info) part(field, name string) string {
	_, rest, _ := strings.Cut(","+i[field], ","+name+"=")
	value, _, _ := strings.Cut(rest, ",")
	return value
}

// product returns the server's name and version.
func (i Info) product() string {
	if version, is := i["valkey_version"]; is { // its redis_version is always 7.2.4
		return "Valkey " + version
	}
	return strings.TrimSpace("Redis " + i["redis_version"])
}

// Mode returns standalone, cluster or sentinel.
func (i Info) Mode() string { return cmp.Or(i["redis_mode"], i["server_mode"]) }

func (i Info) inCluster() bool { return i.Mode() == "cluster" || i["cluster_enabled"] == "1" }

// Primary returns the address of the server of which this one is a replica, or "".
func (i Info) Primary() string {
	if i["role"] != "slave" {
		return ""
	}
	return net.JoinHostPort(i["master_host"], i["master_port"])
}

// Replicas returns the addresses of the replicas that are connected. It leaves out tools that copy
// as a replica does, and have no port.
func (i Info) Replicas() (addresses []string) {
	for n := range count(i["connected_slaves"]) {
		field := fmt.Sprint("slave", n)
		if port := i.part(field, "port"); count(port) > 0 {
			addresses = append(addresses, net.JoinHostPort(i.part(field, "ip"), port))
		}
	}
	return addresses
}

// Keys returns the number of keys in all databases.
func (i Info) Keys() (n int) {
	for field := range i {
		if strings.HasPrefix(field, "db") {
			n += count(i.part(field, "keys"))
		}
	}
	return n
}

// count returns 0 for a field that is missing.
func count(text string) int {
	n, err := strconv.Atoi(text)
	if err != nil {
		return 0
	}
	return n
}

// maxSilence is after how many seconds without a word from its primary a replica counts as cut off.
// An idle primary pings every 10 s, and the replica itself gives up only after 60.
const maxSilence = 20

// CheckSource returns an error if the server has no balances, or may have old ones.
func (i Info) CheckSource() error {
	switch {
	case i.Mode() == "sentinel" && i["master0"] != "":
		return fmt.Errorf("the server is a Sentinel, and has no balances. Give the address of a primary. The primary of %s is %s",
			i.part("master0", "name"), i.part("master0", "address"))
	case i.Mode() == "sentinel":
		return errors.New("the server is a Sentinel, and has no balances. Give the address of a primary")
	case i.Primary() != "" && (i["master_link_status"] != "up" || count(i["master_last_io_seconds_ago"]) > maxSilence):
		return fmt.Errorf("this replica has lost its primary %s, so its balances may be old. Read the primary instead. If the primary "+
			"is gone for good, promote the replica first (REPLICAOF NO ONE)", i.Primary())
	}
	return nil
}
