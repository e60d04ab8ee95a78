// Package workerkind describes the processes that run beside a cluster, and how they report to it.
package workerkind

import (
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/ballastdb/ballast/internal/tlsauth"
)

// The kinds of workers.
const (
	Archiver     = "archiver"
	TrialRestore = "trial-restore"
	Webhook      = "webhook"
	TopUp        = "topup"
	Postgres     = "postgres"
	Kafka        = "kafka"
	NATS         = "nats"
)

// Kind is what all workers of one kind share.
type Kind struct {
	// Role is the least role that can do the work.
	Role tlsauth.Role
	// Unit is the systemd unit that runs it.
	Unit string
}

// Kinds has every kind by its name.
var Kinds = map[string]Kind{
	Archiver:     {tlsauth.Archiver, "ballast-archive"},
	TrialRestore: {tlsauth.Archiver, "ballast-trial-restore"},
	Webhook:      {tlsauth.Reader, "ballast-webhook"},
	TopUp:        {tlsauth.Writer, "ballast-topup"},
	Postgres:     {tlsauth.Reader, "ballast-postgres"},
	Kafka:        {tlsauth.Reader, "ballast-kafka"},
	NATS:         {tlsauth.Reader, "ballast-nats"},
}

const (
	// Interval is the time between two reports of a process.
	Interval = 2 * time.Second
	// Silence is the time without a report after which a process counts as gone.
	Silence = 15 * time.Second
	// MaxText limits each text about a process, in bytes.
	MaxText = 256
)

// MaxName returns how many bytes the name of a worker may have.
func MaxName(kind string) int {
	if kind == Webhook {
		return 63
	}
	return 48
}

// Record returns the name of a worker's record in the table of sinks.
func Record(kind, name string) string {
	if kind == Webhook {
		return name
	}
	return kind + "/" + name
}

// OfRecord is the reverse of Record.
func OfRecord(record string) (kind, name string) {
	if kind, name, found := strings.Cut(record, "/"); found {
		return kind, name
	}
	return Webhook, record
}

// HasPosition reports whether workers of a kind keep a position and a lease in their record.
func HasPosition(kind string) bool { return kind == Webhook || kind == Kafka || kind == NATS }

var sinkName = regexp.MustCompile(`^[A-Za-z0-9._-]+$`)

// CheckSinkName returns an error unless a worker with a position may have this name.
func CheckSinkName(kind, name string) error {
	if !sinkName.MatchString(name) || len(name) > MaxName(kind) {
		return fmt.Errorf("want 1 to %d letters, digits, dots, hyphens and underscores", MaxName(kind))
	}
	return nil
}

// brokersFrom is the cluster version from which all members know the kinds Kafka and NATS.
const brokersFrom = 6

// CheckVersion returns an error if some member of a cluster may not know a kind.
func CheckVersion(kind string, clusterVersion uint32) error {
	if (kind == Kafka || kind == NATS) && clusterVersion < brokersFrom {
		return fmt.Errorf("ballast sink %s needs cluster version %d, but the cluster has version %d: upgrade all members to 0.6.0 or newer, "+
			"then run ballast cluster raise-version", kind, brokersFrom, clusterVersion)
	}
	return nil
}
