// Package workerkind describes the processes that run beside a cluster, and how they report to it.
package workerkind

import (
	"errors"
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
	// Name is the kind in reports and in ballast status.
	Name string
	// Role is the least role that can do the work.
	Role tlsauth.Role
	// HasPosition means that the cluster keeps a position and a lease for each worker.
	HasPosition bool

	// Service names the kind's section in workers.toml.
	Service string
	// Command is the command of ballast that the section runs. TargetFlag takes its target. If
	// TargetFlag is empty, the target is the command's argument.
	Command, TargetFlag string
	// Flags come before the operator's own flags.
	Flags string
	// Signs means that the worker needs a signing secret.
	Signs bool
}

// Kinds has a row for each kind. Add new rows at the end, because a row's place chooses its
// default hosts.
var Kinds = []Kind{
	{
		Name: Archiver, Role: tlsauth.Archiver,
		Service: "archive", Command: "archive run", Flags: "--standby",
	},
	{
		Name: TrialRestore, Role: tlsauth.Archiver,
		Service: "trial-restore", Command: "archive verify", Flags: "--every 24h",
	},
	{
		Name: Webhook, Role: tlsauth.Reader, HasPosition: true,
		Service: "webhook", Command: "sink webhook", TargetFlag: "--url",
		Flags: "--name webhook --secret-file secret", Signs: true,
	},
	{
		Name: TopUp, Role: tlsauth.Writer,
		Service: "topup", Command: "topup worker", TargetFlag: "--processor",
		Flags: "--secret-file secret", Signs: true,
	},
	{
		Name: Postgres, Role: tlsauth.Reader,
		Service: "postgres", Command: "sink postgres", TargetFlag: "--connect", Flags: "--create-if-missing",
	},
	{
		Name: Kafka, Role: tlsauth.Reader, HasPosition: true,
		Service: "kafka", Command: "sink kafka", TargetFlag: "--brokers", Flags: "--name kafka",
	},
	{
		Name: NATS, Role: tlsauth.Reader, HasPosition: true,
		Service: "nats", Command: "sink nats", TargetFlag: "--url", Flags: "--name nats",
	},
}

// Of returns the kind with this name. A kind without a row in Kinds counts as a sink with a
// position, so that a sink for a new broker needs no upgrade of the members.
func Of(name string) Kind {
	for _, k := range Kinds {
		if k.Name == name {
			return k
		}
	}
	return Kind{Name: name, Role: tlsauth.Reader, HasPosition: true}
}

// Known reports whether the kind has a row in Kinds.
func (k Kind) Known() bool { return k.Service != "" }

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

var (
	// kindName allows 14 bytes, so that KIND/NAME fits the 63 bytes of a record's name.
	kindName = regexp.MustCompile(`^[a-z][a-z0-9-]{0,13}$`)
	sinkName = regexp.MustCompile(`^[A-Za-z0-9._-]+$`)
)

// CheckKind returns an error unless a kind may have this name.
func CheckKind(kind string) error {
	if !kindName.MatchString(kind) {
		return errors.New("want 1 to 14 lower-case letters, digits and hyphens, beginning with a letter")
	}
	return nil
}

// CheckSinkName returns an error unless a worker with a position may have this name.
func CheckSinkName(kind, name string) error {
	if !sinkName.MatchString(name) || len(name) > MaxName(kind) {
		return fmt.Errorf("want 1 to %d letters, digits, dots, hyphens and underscores", MaxName(kind))
	}
	return nil
}
