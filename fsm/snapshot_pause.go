package fsm

import (
	"context"
	"errors"
	"sync"
)

// ErrPaused: no snapshot can be taken now, because another member's snapshot is about to be
// installed.
var ErrPaused = errors.New("snapshots are paused while a snapshot from another member is being installed")

// Snapshotting reports whether a mark is pinned. A mark stays pinned until its Release, when raft
// has noted the snapshot's index too.
func (f *FSM) Snapshotting() bool {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.pinned != nil
}

// PauseSnapshots stops this member from taking snapshots until release is called: marks are
// skipped, and a snapshot that is being written gives up. It waits until that snapshot is released
// or ctx ends. Do not call it on raft's own goroutine, which raft may need to release the snapshot.
func (f *FSM) PauseSnapshots(ctx context.Context) (release func(), err error) {
	f.mu.Lock()
	f.pauses++
	var idle chan struct{}
	if f.pinned != nil {
		if f.idle == nil {
			f.idle = make(chan struct{})
		}
		idle = f.idle
	}
	f.mu.Unlock()
	release = sync.OnceFunc(func() {
		f.mu.Lock()
		f.pauses--
		f.mu.Unlock()
	})
	if idle == nil {
		return release, nil
	}
	select {
	case <-idle:
		return release, nil
	case <-ctx.Done():
		release()
		return nil, ctx.Err()
	}
}

// unpin records that the mark was released. The caller holds mu.
func (f *FSM) unpin() {
	f.pinned = nil
	f.settle()
	if f.idle != nil {
		close(f.idle)
		f.idle = nil
	}
}
