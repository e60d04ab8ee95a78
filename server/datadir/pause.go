package datadir

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/ballastdb/ballast/internal/durable"
	"github.com/ballastdb/ballast/internal/flock"
	"github.com/ballastdb/ballast/internal/wait"
)

// A command asks a running member for its data directory by locking the directory of the snapshots.
// The request ends with the command, however that ends, and needs the same rights as the data.

// Pause asks the member that runs on dir to release it, and waits for that until timeout. The
// member starts again after resume.
func Pause(ctx context.Context, dir string, timeout time.Duration) (resume func() error, err error) {
	request, err := flock.Open(Layout{dir}.Snapshots())
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, request.Close())
		}
	}()
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for request.TryLock(flock.Exclusive) != nil { // the member may be looking
		if wait.For(ctx, lockPoll) != nil {
			return nil, fmt.Errorf("another command is working on %s: wait until it has ended", dir)
		}
	}
	d, err := InspectWhenFree(ctx, dir, timeout, func(string) {})
	if err != nil {
		return nil, fmt.Errorf("the member has not released %s within %v; a running member releases its data directory only if it cannot write, "+
			"so stop the member: %w", dir, timeout, err)
	}
	return request.Close, d.Close()
}

// PauseWanted reports whether a command has asked for dir with Pause.
func PauseWanted(dir string) bool {
	f, err := flock.Open(Layout{dir}.Snapshots())
	if err != nil {
		return false
	}
	defer f.Close()
	return errors.Is(f.TryLock(flock.Shared), flock.ErrHeld)
}

// SetAside renames the data directory, so that a new one can be made in its place. It returns the
// new path. Only Close may follow.
func (d *Dir) SetAside(now time.Time) (string, error) {
	to := filepath.Clean(d.root) + ".old-" + now.UTC().Format("20060102T150405Z")
	if err := durable.Rename(d.root, to); err != nil {
		return "", fmt.Errorf("%w; if the data directory is a mount point, mount an empty volume there instead", err)
	}
	return to, nil
}
