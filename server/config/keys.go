package config

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ballastdb/ballast/doors/redis/keys"
	"github.com/ballastdb/ballast/doors/redis/scripts"
	"github.com/ballastdb/ballast/internal/quantity"
)

// Key is one setting. The names of its flag and environment variable follow from its name.
type Key struct {
	// Name is the name in the file, such as "data_dir".
	Name string
	// Default is the default value as text. If it is empty, the key is required, unless it accepts
	// the empty value.
	Default string
	// Help describes it in one line.
	Help string

	set func(*Config, string) error
}

// Flag returns the name of the key's flag without dashes: "data-dir".
func (k Key) Flag() string { return strings.ReplaceAll(k.Name, "_", "-") }

// Env returns the name of the key's environment variable: "BALLAST_DATA_DIR".
func (k Key) Env() string { return "BALLAST_" + strings.ToUpper(k.Name) }

// optional reports whether a key without a default may be omitted, because it accepts the empty
// value.
func (k Key) optional() bool { return k.set(&Config{}, "") == nil }

// Keys lists every setting, in the order in which people read them.
func Keys() []Key {
	return append([]Key{
		{
			"data_dir", "", "data directory, made by ballastd init, or at the first start if peers is set",
			text(func(c *Config) *string { return &c.DataDir }),
		},
		{"client_address", "127.0.0.1:7401", "host:port for clients", address(func(c *Config) *string { return &c.ClientAddress })},
		{
			"member_address", "127.0.0.1:7411", "host:port for other members", address(func(c *Config) *string { return &c.MemberAddress }),
		},
		{
			"operator_address", "127.0.0.1:7421", "host:port for operators, metrics and probes",
			address(func(c *Config) *string { return &c.OperatorAddress }),
		},
		{"advertise_host", "", "host at which others reach this member; none: as in each address", optional(setAdvertiseHost)},
		{"listen_host", "", "host to listen on, such as 0.0.0.0 for all interfaces; none: as in each address", optional(setListenHost)},
		{
			"listen_without_tls", "loopback", "where a member without TLS may listen: loopback, or anywhere for ballast dev in a container",
			oneOf(func(c *Config) *string { return &c.ListenWithoutTLS }, "loopback", "anywhere"),
		},
		{"peers", "", "member addresses of all members, separated by commas; a member without data uses them to join or " +
			"form the cluster", optional(setPeers)},
		{"cluster_id", "", "UUID of the cluster, for peers; none: as in the certificate", optional(setClusterID)},
		{"name", "", "this member's name, for peers; none: as in the certificate", optional(setName)},
		{"permit", "", "file:/PATH, configmap:NAME or operator: allows forming the cluster once; none: never formed", optional(setPermit)},
		{
			"http_address", "", "host:port for HTTP with JSON, usually port 7431; none: HTTP is off",
			optional(address(func(c *Config) *string { return &c.HTTPAddress })),
		},
		{
			"http_idle_timeout", "2m", "how long an HTTP connection without a request stays open, 1s to 24h; set it above the idle " +
				"timeouts of callers and load balancers",
			duration(func(c *Config) *time.Duration { return &c.HTTPIdleTimeout }, time.Second, 24*time.Hour),
		},
		{
			"redis_address", "", "host:port for the Redis protocol, usually port 7441; none: the protocol is off",
			optional(address(func(c *Config) *string { return &c.RedisAddress })),
		},
		{"redis_keys", "{account}", "keys that name accounts, such as balance:{account}, with commas between them", redisKeys},
		{
			"redis_plain_writes", "refuse", "which changes Redis clients may send without an id: refuse (none), credits or all",
			oneOf(func(c *Config) *string {
				return &c.RedisPlainWrites
			}, "refuse", "credits", "all"),
		},
		{
			"redis_ledger", "", "ledger of the accounts that Redis clients open by SET with NX; none: they open none", path(func(c *Config) *string {
				return &c.RedisLedger
			}),
		},
		{
			"redis_ttl", "", "answer to TTL by Redis clients, 1s to 87600h, for programs that change only keys with an expiry; none: -1",
			optional(duration(func(c *Config) *time.Duration { return &c.RedisTTL }, time.Second, 10*365*24*time.Hour)),
		},
		{
			"redis_sentinel_master", "self", "member that Redis clients are sent to if they ask a Sentinel: self or leader",
			oneOf(func(c *Config) *string { return &c.RedisSentinelMaster }, "self", "leader"),
		},
		{"redis_scripts", "", "TOML file that declares what the scripts of Redis clients do; none: all are refused", redisScripts},
		{
			"tls_ca", "", "PEM file of the trusted certificate authorities; TLS needs tls_ca, tls_certificate and tls_key",
			path(func(c *Config) *string {
				return &c.TLSCA
			}),
		},
		{"tls_certificate", "", "PEM file of this member's certificate", path(func(c *Config) *string { return &c.TLSCertificate })},
		{"tls_key", "", "PEM file of its private key, with mode 0600 or 0640", path(func(c *Config) *string { return &c.TLSKey })},
		{
			"http_tls_certificate", "", "PEM file of the HTTP port's own certificate and its chain, from any authority; none: as tls_certificate",
			path(func(c *Config) *string { return &c.httpCertificate }),
		},
		{"http_tls_key", "", "PEM file of its private key", path(func(c *Config) *string { return &c.httpKey })},
		{WithdrawnKey, "", "identities whose certificates are refused, such as operator/anna, with commas between them", setWithdrawn},
		{
			"log_level", "info", "trace, debug, info, warn or error", oneOf(func(c *Config) *string {
				return &c.LogLevel
			}, "trace", "debug", "info", "warn", "error"),
		},
		{RevisionKey, "", "any text; if it has changed since the last run, all other changes count as intended", optional(setRevision)},
		{"log_format", "json", "json or text", oneOf(func(c *Config) *string { return &c.LogFormat }, "json", "text")},
		{
			"log_store", "wal", "kind of raft log: wal (segments) or boltdb (one file, slower); a member keeps the kind of its first " +
				"start, unless you convert the log",
			oneOf(func(c *Config) *string {
				return &c.LogStore
			}, "boltdb", "wal"),
		},
		{
			"log_write_limit", "10s", "how long one write of the raft log may take before this member exits, 1s to 10m; set it well above " +
				"the longest stall of a healthy disk",
			duration(func(c *Config) *time.Duration {
				return &c.LogWriteLimit
			}, time.Second, 10*time.Minute),
		},
		{
			"heartbeat_timeout", "500ms", "silence after which a follower seeks votes and a leader steps down, 50ms to 1m",
			duration(func(c *Config) *time.Duration {
				return &c.HeartbeatTimeout
			}, 50*time.Millisecond, time.Minute),
		},
		{
			"election_timeout", "500ms", "how long a candidate waits for votes, heartbeat_timeout to 1m", duration(func(c *Config) *time.Duration {
				return &c.ElectionTimeout
			}, 50*time.Millisecond, time.Minute),
		},
		{
			"clock_step_limit", "2h", "largest step of the members' clocks that log time follows by itself, 1m to 87600h, or unlimited; " +
				"give all members the same value",
			clockStepLimit,
		},
		{
			"disk_low", "auto", "free space below which the disk is low: a size such as 512MiB, 0 for never, or auto, which is an " +
				"eighth of each volume, at most 512MiB",
			size(func(c *Config) *int64 { return &c.DiskLow }),
		},
		{
			"disk_reserve", "auto", "size of the file that keeps space for recovery: a size such as 128MiB, 0 for none, or auto, which is a " +
				"thirty-second of the disk, at most 128MiB",
			size(func(c *Config) *int64 {
				return &c.DiskReserve
			}),
		},
		{
			"shutdown_timeout", "10s", "time limit for a graceful shutdown, 100ms to 10m", duration(func(c *Config) *time.Duration {
				return &c.ShutdownTimeout
			}, 100*time.Millisecond, 10*time.Minute),
		},
	}, loginKeys()...)
}

func clockStepLimit(c *Config, v string) error {
	if strings.EqualFold(v, "unlimited") {
		c.ClockStepLimit = 0
		return nil
	}
	if err := duration(func(c *Config) *time.Duration { return &c.ClockStepLimit }, time.Minute, 10*365*24*time.Hour)(c, v); err != nil {
		return fmt.Errorf("%w, or unlimited", err)
	}
	return nil
}

func redisKeys(c *Config, v string) (err error) {
	c.RedisKeys, err = keys.Parse(v)
	return err
}

func redisScripts(c *Config, v string) error {
	if v == "" {
		return nil
	}
	file, err := readLimited(v)
	if err != nil {
		return err
	}
	c.RedisScripts, err = scripts.Parse(string(file))
	return err
}

func text(field func(*Config) *string) func(*Config, string) error {
	return func(c *Config, v string) error {
		if v == "" {
			return fmt.Errorf("the value must not be empty")
		}
		*field(c) = v
		return nil
	}
}

// path sets a field to a path. An empty value means that the key was not given.
func path(field func(*Config) *string) func(*Config, string) error {
	return func(c *Config, v string) error {
		*field(c) = v
		return nil
	}
}

// optional also accepts the empty value, which means that the key was not given.
func optional(set func(*Config, string) error) func(*Config, string) error {
	return func(c *Config, v string) error {
		if v == "" {
			return nil
		}
		return set(c, v)
	}
}

// oneOf accepts one of some words in any letter case.
func oneOf(field func(*Config) *string, allowed ...string) func(*Config, string) error {
	return func(c *Config, v string) error {
		i := slices.Index(allowed, strings.ToLower(v))
		if i < 0 {
			return fmt.Errorf("expected %s", strings.Join(allowed, ", "))
		}
		*field(c) = allowed[i]
		return nil
	}
}

func duration(field func(*Config) *time.Duration, low, high time.Duration) func(*Config, string) error {
	return func(c *Config, v string) error {
		d, err := quantity.ParseDuration(v)
		if err != nil || d < low || d > high {
			return fmt.Errorf("expected a duration from %v to %v, with its unit", low, high)
		}
		*field(c) = d
		return nil
	}
}

func address(field func(*Config) *string) func(*Config, string) error {
	return func(c *Config, v string) error {
		if err := checkAddress(v); err != nil {
			return err
		}
		*field(c) = v
		return nil
	}
}

// Default returns the default of a key, as it would be written in a file. It is empty if the key
// has none.
func Default(name string) string {
	for _, key := range Keys() {
		if key.Name == name {
			return key.Default
		}
	}
	return ""
}
