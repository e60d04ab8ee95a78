// Package config reads a member's local configuration. A flag overrides the environment, the
// environment overrides the file, and the file overrides the default. Every value remembers its
// origin. Unknown keys, values of the wrong type and values out of range are errors.
// docs/reference/configuration.md lists the keys.
//
// Only settings that are local to a member belong here. Roles and membership come from consensus,
// and run-time settings are replicated state.
package config

import (
	"time"
	"uuid"

	"github.com/ballastdb/ballast/doors/redis/keys"
	"github.com/ballastdb/ballast/doors/redis/scripts"
	"github.com/ballastdb/ballast/internal/tlsauth"
	"github.com/ballastdb/ballast/server/forming"
)

// Config is the effective configuration of a member. Load checks every field.
type Config struct {
	// DataDir is the data directory that `ballastd init` made.
	DataDir string
	// ClientAddress, MemberAddress and OperatorAddress are host:port. The member advertises them to
	// others, and listens where Listen says. They must differ.
	ClientAddress, MemberAddress, OperatorAddress string
	// AdvertiseHost has replaced the host of all addresses; empty if each has kept its own.
	AdvertiseHost string
	// ListenHost is where the member listens for all addresses; empty if each says that itself.
	ListenHost string
	// ListenWithoutTLS is where the member may listen without TLS: loopback or anywhere.
	ListenWithoutTLS string
	// listens has the address to listen on for each advertised one.
	listens map[string]string
	// Peers has the member addresses of all members, including this one. With them, a member
	// without data joins or forms its cluster by itself.
	Peers []string
	// ClusterID and Name say which member this is. If they are zero, the certificate or the data
	// directory says it.
	ClusterID uuid.UUID
	Name      string
	// Permit allows the first peer to form the cluster, once. nil: there is none.
	Permit *forming.Permit
	// HTTPAddress is the host:port that serves HTTP with JSON; empty if none does.
	HTTPAddress string
	// HTTPIdleTimeout is how long an HTTP connection without a request stays open.
	HTTPIdleTimeout time.Duration
	// RedisAddress is the host:port that serves the Redis protocol; empty if none does.
	RedisAddress string
	// RedisKeys map keys of the Redis protocol to accounts.
	RedisKeys keys.Rules
	// RedisPlainWrites says which changes over the Redis protocol need no id: refuse (none),
	// credits or all.
	RedisPlainWrites string
	// RedisTTL is the remaining lifetime that Redis clients see for an account; 0 means that it
	// never expires.
	RedisTTL time.Duration
	// RedisLedger is the ledger of accounts that SET with NX opens; if it is empty, SET opens none.
	RedisLedger string
	// RedisSentinelMaster is the member that Sentinel clients are sent to: self or leader.
	RedisSentinelMaster string
	// RedisScripts are the declared scripts.
	RedisScripts scripts.Scripts
	// TLSCA, TLSCertificate and TLSKey are the paths of PEM files: the trusted certificate
	// authorities, the member's own certificate, and its key. Either all or none are set. Without
	// them, the member may only use loopback addresses.
	TLSCA, TLSCertificate, TLSKey string
	// HTTPCertificate is the HTTP port's own certificate, or nil.
	HTTPCertificate          *tlsauth.HTTPCertificate
	httpCertificate, httpKey string
	// Withdrawn lists the identities whose certificates are refused.
	Withdrawn tlsauth.Withdrawn
	// Login is how staff sign in to the console, beside links.
	Login Login
	// LogLevel is trace, debug, info, warn or error; LogFormat json or text.
	LogLevel, LogFormat string
	// LogStore is the kind of raft log: boltdb or wal.
	LogStore string
	// LogWriteLimit is how long one write of the raft log may take. After that the disk counts as
	// hung, and the process ends.
	LogWriteLimit time.Duration
	// HeartbeatTimeout is how long a follower waits without news from a leader before it seeks
	// votes, and a leader without a quorum before it steps down.
	HeartbeatTimeout time.Duration
	// ElectionTimeout is how long a candidate waits for votes. It is at least HeartbeatTimeout.
	ElectionTimeout time.Duration
	// ClockStepLimit is the largest step forward of the voters' clocks that log time follows by
	// itself. 0 means that there is no limit.
	ClockStepLimit time.Duration
	// DiskLow is how many bytes should be free on the data directory's disk. DiskReserve is the
	// size of a file that reserves space for when the disk is full. 0 turns this off, and
	// resources.Auto means a part of the disk.
	DiskLow, DiskReserve int64
	// ShutdownTimeout limits a graceful stop, which hands leadership over and answers running
	// requests.
	ShutdownTimeout time.Duration
}

// TLS reports whether connections are secured.
func (c Config) TLS() bool { return c.TLSCA != "" }
