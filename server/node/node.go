// Package node wires the parts of one member together. It is the only package that knows all of
// them.
//
// The parts and their rules are in other packages, and each names what it needs. Three layers hold
// what they are given: process, stores and consensus. The function build in wiring.go starts the
// parts in order. They stop in reverse order (stop.go).
package node

import (
	"context"
	"errors"
	"syscall"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/internal/panics"
	"github.com/ballastdb/ballast/internal/tlsauth"
	"github.com/ballastdb/ballast/server/config"
	"github.com/ballastdb/ballast/server/diskpolicy"
	"github.com/ballastdb/ballast/server/systemd"
)

// Options configure a member.
type Options struct {
	// Config must have been checked by config.Load.
	Config config.Config
	// TLS has the certificates that Config names, from OpenTLS. nil: none are configured, and
	// connections are not encrypted.
	TLS *tlsauth.Store
	// Values has the configured values with their origins. Once the member is up, they are stored
	// in the data directory, for comparison at the next start. nil: nothing is stored or compared.
	Values []config.Value
	// Planned is as in config.Loaded.
	Planned bool
	// Configured returns the values that the member runs with, and the configuration that a restart
	// would use, or why it would refuse it. nil: only Values are known.
	Configured func() (running []config.Value, next *config.Loaded, refused error)
	// RecentLog returns the latest lines of the log, at all levels. nil: none are kept.
	RecentLog func() []byte
	// DroppedLines returns how many lines Logger could not write. May be nil.
	DroppedLines func() uint64
	// Logger is used by all parts.
	Logger hclog.Logger
	// Systemd gets the member's status. May be nil.
	Systemd *systemd.Manager
	// Fatal must end the process. Any goroutine may call it if continuing would be wrong: the raft
	// log cannot be written, or a committed command cannot be applied.
	Fatal func(error)
	// Panics records the panics that the member survives. nil: every panic ends the process.
	Panics *panics.Recorder
	// RedisAnswerTime limits how long a Redis command waits for the cluster. 0: the default.
	RedisAnswerTime time.Duration
	// Host has the member's network, clock and disk. The zero value is the real machine.
	Host Host
}

// Run runs a member until ctx ends, and then stops it in order. A member without a configuration
// waits until it is bootstrapped or joins a cluster. One with peers may begin without a data
// directory (blank.go). If the data directory cannot be used, Run returns a *datadir.RefusedError
// before it writes anything.
func Run(ctx context.Context, options Options) error {
	var passed reloads
	for {
		err := runOnce(ctx, options, &passed)
		switch {
		case errors.Is(err, syscall.EROFS) && ctx.Err() == nil:
			return reportReadOnly(ctx, options, err)
		case errors.Is(err, errPaused):
			err = awaitResume(ctx, options)
		case errors.Is(err, errReload):
			err = nil
		default:
			return err
		}
		if err != nil || ctx.Err() != nil {
			return err
		}
	}
}

// runOnce is Run until the member is paused (pause.go), or must load a snapshot (reload.go).
func runOnce(ctx context.Context, options Options, passed *reloads) error {
	testClock, err := awaitData(ctx, options)
	if ctx.Err() != nil && errors.Is(err, context.Canceled) {
		options.Logger.Info("stopped while blank")
		return nil
	} else if err != nil {
		return err
	}
	n := newNode(options)
	n.reloads = passed
	n.testClock.Store(testClock)
	building := run(func(ctx context.Context) { n.Systemd.Starting(ctx, n.startProgress) })
	err = n.build(ctx)
	_ = building() // it returns no error
	if err != nil {
		stop, cancel := context.WithTimeout(context.Background(), options.Config.ShutdownTimeout)
		defer cancel()
		unwound := n.undo.unwind(stop)
		if ctx.Err() != nil && errors.Is(err, context.Canceled) {
			n.Logger.Info("stopped before the member was up", "at", err)
			return unwound
		}
		return errors.Join(diskpolicy.Outdated(err), unwound)
	}
	n.Logger.Info("the member is up", "name", n.dir.Identity().Name, "cluster", n.dir.Identity().ClusterID.String(),
		"boot", n.dir.Boots(), "client_address", n.Config.ClientAddress, "member_address", n.Config.MemberAddress,
		"operator_address", n.Config.OperatorAddress)
	n.drift.keepValues()
	n.room.Space.Started()
	n.Systemd.Ready()
	select {
	case <-ctx.Done():
		return n.stop(false)
	case err := <-n.failed:
		if !errors.Is(err, errPaused) && !errors.Is(err, errReload) {
			return errors.Join(err, n.stop(false))
		}
		if err := n.stop(true); err != nil {
			return err
		}
		passed.collected = n.machine.Free()
		return err
	}
}
