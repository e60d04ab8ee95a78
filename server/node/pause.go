package node

import (
	"context"
	"errors"
	"runtime/debug"
	"time"

	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/server/census"
	"github.com/ballastdb/ballast/server/datadir"
	"github.com/ballastdb/ballast/server/grpcserver"
	"github.com/ballastdb/ballast/server/metrics"
	"github.com/ballastdb/ballast/server/status"
)

// This file lends the data directory to ballast cluster recover. In a container, that command can
// run only while the member's process does.

// errPaused ends a run that is to begin again.
var errPaused = errors.New("paused for a recovery")

// pauseEvery is how often a member that cannot write looks for a request to pause.
const pauseEvery = 250 * time.Millisecond

// watchForPause stops this member when a command asks for its data directory. A member that takes
// part in a working cluster never does.
func (co *consensus) watchForPause(findings func() census.Findings) error {
	co.spawn("end the watch for a recovery", func(ctx context.Context) {
		for wait.For(ctx, wait.UntilTick(pauseEvery)) == nil {
			_, leader := co.raft.LeaderWithID()
			if (leader == "" || findings().Superseded()) && datadir.PauseWanted(co.Config.DataDir) {
				co.failed <- errPaused
				return
			}
		}
	})
	return nil
}

// awaitResume answers probes and the service manager until the command has ended. A recovery can
// take longer than they wait.
func awaitResume(ctx context.Context, options Options) (err error) {
	options.Logger.Warn("this member is paused for ballast cluster recover, and starts again when that command has ended")
	debug.FreeOSMemory() // that command loads the state too, perhaps in the same container
	fr := newFront(newProcess(options), nil)
	defer func() {
		stop, cancel := context.WithTimeout(context.Background(), fr.Config.ShutdownTimeout)
		defer cancel()
		err = errors.Join(err, fr.undo.unwind(stop))
	}()
	fr.starting = &grpcserver.Starting{Facts: func() status.Facts { return status.StartingFacts(false, nil) }}
	fr.metrics.Collect(fr.facts)
	addresses := fr.Config
	addresses.ClientAddress, addresses.MemberAddress = "", ""
	addresses.HTTPAddress, addresses.RedisAddress = "", ""
	if err := fr.bindAddresses(ctx, addresses); err != nil {
		return err
	}
	fr.undo.push("stop answering", fr.answering.unwind)
	split := metrics.Split(fr.listeners.operator, fr.TLS != nil, fr.Logger.Named("operators"))
	fr.answering.pushClose("stop listening to operators", split.Close)
	fr.servePages(split.HTTP())
	fr.spawn("end the reports to the service manager", func(ctx context.Context) {
		fr.Systemd.Watch(ctx, errPaused.Error, func(context.Context) error { return nil })
	})
	for datadir.PauseWanted(fr.Config.DataDir) {
		if wait.For(ctx, pauseEvery) != nil {
			break
		}
	}
	return nil
}
