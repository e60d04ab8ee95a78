package node

import (
	"context"
	"errors"
	"time"

	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/server/datadir"
	"github.com/ballastdb/ballast/server/status"
)

// readOnlyEvery is how often a member checks whether its file system is still read-only.
const readOnlyEvery = time.Second

// reportReadOnly keeps a member answering while it cannot start because its file system is
// read-only. Otherwise only its log would name the cause. It holds no file open, so the file system
// can be unmounted. It returns cause when the file system has changed, and nil when ctx ends.
func reportReadOnly(ctx context.Context, options Options, cause error) (err error) {
	fr := newFront(newProcess(options), nil)
	readOnly := func() bool { return datadir.ReadOnly(fr.Host.FS, fr.Config.DataDir) }
	dir, err := datadir.Inspect(fr.Config.DataDir)
	if err != nil || dir.Close() != nil || !readOnly() {
		return cause
	}
	defer func() {
		stop, cancel := context.WithTimeout(context.Background(), fr.Config.ShutdownTimeout)
		defer cancel()
		err = errors.Join(err, fr.undo.unwind(stop))
	}()
	fr.identify(dir.Identity())
	addresses := fr.Config
	addresses.MemberAddress = ""
	addresses.HTTPAddress, addresses.RedisAddress = "", ""
	if err := fr.bindAddresses(ctx, addresses); err != nil {
		return errors.Join(cause, err)
	}
	facts := status.StartingFacts(false, nil)
	facts.Disk = &status.DiskFacts{Problem: cause.Error(), Err: cause}
	fr.answerWithoutRaft(func() status.Facts { return facts })
	found := conditions.OfDiskError(cause).String()
	fr.Logger.Error("this member cannot start, and only answers requests for its status", "found", found)
	fr.Systemd.Ready()
	fr.spawn("end the reports to the service manager", func(ctx context.Context) {
		fr.Systemd.Watch(ctx, func() string { return found }, func(context.Context) error { return nil })
	})
	for readOnly() {
		if wait.For(ctx, readOnlyEvery) != nil {
			return nil
		}
	}
	return cause
}
