// Package workerkind describes the processes that run beside a cluster, and how they report to it.
package workerkind

import (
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
