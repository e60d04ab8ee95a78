package node

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/resources"
	"github.com/ballastdb/ballast/internal/vfs"
	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/server/logstore"
)

// spaceTick is how often the free space is checked.
const spaceTick = time.Second

// errNoRoom is why something that can wait is not written.
var errNoRoom = errors.New("the disk is low")

// room watches the free disk space, and decides what may still be written.
type room struct {
	*process

	space     *resources.DiskMonitor
	retention lowDiskRetention // the log's retention, by the settings and the free disk space
	// fullDiskStarts counts the attempts to start on a full disk.
	fullDiskStarts atomic.Uint64
	// stopping is closed by stopWaiting. It ends all waits for room.
	stopping    chan struct{}
	stopWaiting func()
}

func newRoom(p *process) *room {
	stopping := make(chan struct{})
	return &room{process: p, stopping: stopping, stopWaiting: sync.OnceFunc(func() { close(stopping) })}
}

// openSpace frees some of the reserve if the disk is full, so that the start can continue, and then
// watches the disk space.
func (rm *room) openSpace(dir string) error {
	rm.space = resources.NewDiskMonitor(resources.DiskConfig{
		FS: vfs.OS{}, Dir: dir, Low: rm.Config.DiskLow, Reserve: rm.Config.DiskReserve,
		Measure: func() (free, size uint64, err error) { return rm.measureDisk(dir) }, Logger: rm.Logger.Named("disk"),
	})
	rm.space.Start()
	rm.spawn("end the watch over the disk space", rm.watchSpace)
	return nil
}

// whenRoom makes the first write of a start. If the disk is completely full, it waits for room,
// because every later step needs some.
func (rm *room) whenRoom(ctx context.Context, write func() error) error {
	err := write()
	if errors.Is(err, unix.ENOSPC) {
		rm.Logger.Error("the disk is full and the reserve is used up: this member waits for room before it starts; "+
			"docs/runbooks/disk-full.md says how to free space", "data_dir", rm.Config.DataDir, "error", err)
	}
	for ; errors.Is(err, unix.ENOSPC); err = write() {
		rm.fullDiskStarts.Add(1)
		if err := wait.For(ctx, spaceTick); err != nil {
			return err
		}
	}
	rm.fullDiskStarts.Store(0)
	return err
}

const (
	// fullTick is how often a write that found the disk full is tried again.
	fullTick = 100 * time.Millisecond
	// applyRoom must be free before anything is applied, because applying extends the journal.
	applyRoom = 1 << 20
)

// errStopping ends a write that waits for room.
var errStopping = errors.New("the member is stopping, and its disk had no room for this write")

// findRoom is called by a write that found the disk full. It releases some of the reserve or waits
// a moment. This is needed because a disk can fill up between two checks.
func (rm *room) findRoom(error) error {
	before := rm.space.State().Reserved
	if rm.space.Check().Reserved < before {
		return nil
	}
	select {
	case <-rm.stopping:
		return errStopping
	case <-time.After(fullTick):
		return nil
	}
}

// awaitRoom waits until there is room to apply something. The journal would wait too, but while it
// holds the state's lock, which would block all reads.
func (rm *room) awaitRoom() {
	for rm.space.State().Level >= resources.Tight && rm.space.Check().Free < applyRoom {
		if rm.findRoom(errNoRoom) != nil {
			return
		}
	}
}

// fatal ends the process after a failed write. If the write was waiting for room when the member
// was stopped, the stop simply continues: the write was not acknowledged, or it is in the log.
func (rm *room) fatal(err error) {
	if !errors.Is(err, errStopping) {
		rm.Fatal(outdated(err))
	}
}

func (rm *room) measureDisk(dir string) (free, size uint64, err error) {
	var stat unix.Statfs_t
	if err := unix.Statfs(dir, &stat); err != nil {
		return 0, 0, fmt.Errorf("statfs %s: %w", dir, err)
	}
	free, size = stat.Bavail*uint64(stat.Bsize), stat.Blocks*uint64(stat.Bsize)
	if rm.Host.DiskFree != nil {
		free = rm.Host.DiskFree(free)
	}
	return free, size, nil
}

func (rm *room) watchSpace(ctx context.Context) {
	ticker := time.NewTicker(spaceTick)
	defer ticker.Stop()
	for {
		rm.retention.setLow(rm.space.Check().Level >= resources.Low)
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
	}
}

// roomToTakeIn returns nil if data from other members may be written.
func (rm *room) roomToTakeIn() error {
	if s := rm.space.State(); s.Level >= resources.Low {
		return fmt.Errorf("%w: %s free, but %s needed: free some space", errNoRoom, render.Bytes(s.Free), render.Bytes(s.Clear()))
	}
	return nil
}

// roomForLog returns nil if this member accepts entries for its log.
func (rm *room) roomForLog() error {
	if s := rm.space.State(); s.Level >= resources.Full {
		return fmt.Errorf("this member's disk is full, %s free: it accepts no entries until there is room", render.Bytes(s.Free))
	}
	return nil
}

// lowDiskRetention applies a retention to a log. On a low disk, the log keeps nothing for other
// members.
type lowDiskRetention struct {
	log retainedLog

	mu     sync.Mutex
	wanted logstore.Retention
	known  bool
	low    bool
}

// over sets the log.
func (t *lowDiskRetention) over(log retainedLog) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.log = log
}

// SetRetention implements trimmed.
func (t *lowDiskRetention) SetRetention(r logstore.Retention) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.wanted, t.known = r, true
	t.set()
}

// setLow sets whether the disk is low.
func (t *lowDiskRetention) setLow(low bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.low == low {
		return
	}
	t.low = low
	t.set()
}

// set passes the retention to the log. Until the settings are known, the log keeps everything. The
// caller holds the lock.
func (t *lowDiskRetention) set() {
	switch {
	case !t.known || t.log == nil:
	case t.low:
		t.log.SetRetention(logstore.Retention{Bytes: 1, PinBytes: 1})
	default:
		t.log.SetRetention(t.wanted)
	}
}

// spaceNote describes the free disk space if it is too low, otherwise it returns "".
func (rm *room) spaceNote() string {
	s := rm.space.State()
	if s.Level <= resources.Ample {
		return ""
	}
	return fmt.Sprintf("its disk is %s, %s free of %s, below %s is low: free some space (docs/runbooks/disk-full.md), "+
		"but never delete anything in its data directory",
		s.Level, render.Bytes(s.Free), render.Bytes(s.Size), render.Bytes(s.Low))
}
