package diskpolicy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/sys/unix"

	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/resources"
	"github.com/ballastdb/ballast/internal/vfs"
	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/server/datadir"
	"github.com/ballastdb/ballast/server/logstore"
)

// spaceTick is how often the free space is checked.
const spaceTick = time.Second

// errNoRoom is why something that can wait is not written.
var errNoRoom = errors.New("the disk is low")

// Room watches the free disk space, and decides what may still be written. The worst volume decides
// what the member accepts from others. Whether a file fits depends on that file's volume.
type Room struct {
	// Space is nil before Open.
	Space *resources.DiskMonitor
	// FullDiskStarts counts the attempts to start on a full disk.
	FullDiskStarts atomic.Uint64
	// StopWaiting ends all waits for room.
	StopWaiting func()

	cfg       RoomConfig
	dir       datadir.Layout
	waits     roomWaits
	retention lowDiskRetention // the log's retention, by the settings and the free disk space
	stopping  chan struct{}    // closed by StopWaiting
	quotaMet  atomic.Pointer[time.Time]
}

// RoomConfig configures a Room.
type RoomConfig struct {
	DataDir string // for messages
	// DiskFree changes the free space that the member sees, in bytes. May be nil.
	DiskFree func(free uint64) uint64
	// DiskSize replaces the size of the disk, in bytes, unless it is 0. It implies a single volume.
	DiskSize uint64
	// Fatal must end the process.
	Fatal  func(error)
	Logger hclog.Logger
}

// NewRoom returns a Room. It measures nothing until Open.
func NewRoom(cfg RoomConfig) *Room {
	stopping := make(chan struct{})
	return &Room{cfg: cfg, stopping: stopping, StopWaiting: sync.OnceFunc(func() { close(stopping) })}
}

// Open frees some of the reserve if the disk is full, so that the start can continue.
func (rm *Room) Open(dir datadir.Layout, disk resources.DiskConfig) {
	rm.dir, disk.Dir, disk.Measure = dir, dir.Root(), rm.measureDisk
	if rm.cfg.DiskSize == 0 {
		disk.Find = resources.FindVolumes
	}
	rm.Space = resources.NewDiskMonitor(disk)
	rm.Space.Start()
}

// WhenRoom makes the first write of a start. If the disk is completely full, it waits for room,
// because every later step needs some.
func (rm *Room) WhenRoom(ctx context.Context, write func() error) error {
	err := write()
	if vfs.NoSpace(err) {
		what, page := "the disk is full and the reserve is used up", "disk-full.md"
		if inodes := resources.CountInodes(rm.cfg.DataDir); inodes.Limit > 0 && inodes.Free() == 0 {
			what, page = "the file system has no inodes left", "limits.md"
		} else if errors.Is(err, unix.EDQUOT) {
			what, page = "the disk quota is used up", "limits.md"
		}
		rm.cfg.Logger.Error(what+": this member waits for room before it starts; docs/runbooks/"+page+" says how to free space",
			"data_dir", rm.cfg.DataDir, "error", err)
	}
	for ; vfs.NoSpace(err); err = write() {
		rm.FullDiskStarts.Add(1)
		if err := wait.For(ctx, spaceTick); err != nil {
			return err
		}
	}
	if rm.FullDiskStarts.Swap(0) > 0 && err == nil {
		rm.cfg.Logger.Info("the disk has room again, and the start continues")
	}
	return err
}

const (
	// fullTick is how often a write that found the disk full is tried again.
	fullTick = 100 * time.Millisecond
	// quotaFor is how long a write that exceeded the quota is reported.
	quotaFor = 15 * time.Second
	// applyRoom must be free before anything is applied, because applying extends the journal.
	applyRoom = 1 << 20
)

// errNoJournalRoom is why AwaitRoom waits.
var errNoJournalRoom = errors.New("the journal has no room for more entries")

// errStopping ends a write that waits for room.
var errStopping = errors.New("the member is stopping, and its disk had no room for this write")

// FindRoom returns what a write in dir calls if it finds the disk full. That call releases some of
// the reserve or waits a moment. This is needed because a disk can fill up between two checks.
func (rm *Room) FindRoom(dir string) func(cause error) error {
	return func(cause error) error { return rm.findRoom(dir, cause) }
}

func (rm *Room) findRoom(dir string, cause error) error {
	if errors.Is(cause, unix.EDQUOT) {
		if !rm.QuotaExceeded() {
			rm.cfg.Logger.Error("the disk quota is used up: writes wait until it is raised, see docs/runbooks/limits.md", "error", cause)
		}
		rm.quotaMet.Store(new(time.Now()))
	}
	before := rm.Space.StateOf(dir).Reserved
	rm.Space.Check()
	s := rm.Space.StateOf(dir)
	if s.Reserved < before {
		return nil
	}
	rm.waits.note(rm.cfg.Logger, cmp.Or(s.Volume, rm.dir.Root()), s.Free, cause)
	select {
	case <-rm.stopping:
		return errStopping
	case <-time.After(fullTick):
		return nil
	}
}

// QuotaExceeded reports whether a write has just waited for a disk quota. A user's quota does not
// show in the free space, and a sandboxed member may not ask for it.
func (rm *Room) QuotaExceeded() bool {
	at := rm.quotaMet.Load()
	return at != nil && time.Since(*at) < quotaFor
}

// AwaitRoom waits until there is room to apply something. The journal would wait too, but while it
// holds the state's lock, which would block all reads.
func (rm *Room) AwaitRoom() {
	if rm.Space.State().Level < resources.Tight {
		return
	}
	rm.Space.Check()
	for dir := rm.dir.Journal(); ; {
		s := rm.Space.StateOf(dir)
		if s.Level < resources.Tight || s.Free >= applyRoom || rm.findRoom(dir, errNoJournalRoom) != nil {
			return
		}
	}
}

// Fatal ends the process after a failed write. If the write was waiting for room when the member
// was stopped, the stop simply continues: the write was not acknowledged, or it is in the log.
func (rm *Room) Fatal(err error) {
	if !errors.Is(err, errStopping) {
		rm.cfg.Fatal(Outdated(err))
	}
}

func (rm *Room) measureDisk(dir string) (free, size uint64, err error) {
	var stat unix.Statfs_t
	if err := unix.Statfs(dir, &stat); err != nil {
		return 0, 0, fmt.Errorf("statfs %s: %w", dir, err)
	}
	free, size = stat.Bavail*uint64(stat.Bsize), stat.Blocks*uint64(stat.Bsize)
	if rm.cfg.DiskFree != nil {
		free = rm.cfg.DiskFree(free)
	}
	return free, cmp.Or(rm.cfg.DiskSize, size), nil
}

// Run watches the disk space until ctx ends.
func (rm *Room) Run(ctx context.Context) {
	ticker := time.NewTicker(spaceTick)
	defer ticker.Stop()
	for {
		rm.Space.Check()
		rm.retention.setLow(rm.Space.StateOf(rm.dir.WAL()).Level >= resources.Low)
		rm.waits.end(rm.cfg.Logger)
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
	}
}

// RoomToTakeIn returns nil if data from other members may be written.
func (rm *Room) RoomToTakeIn() error {
	if s := rm.Space.State(); s.Level >= resources.Low {
		return fmt.Errorf("%w: %s free%s, but %s needed: free some space",
			errNoRoom, render.Bytes(s.Free), render.OnVolume(s.Volume), render.Bytes(s.Clear()))
	}
	return nil
}

// RoomForLog returns nil if this member accepts entries for its log.
func (rm *Room) RoomForLog() error {
	if s := rm.Space.State(); s.Level >= resources.Full {
		return fmt.Errorf("this member's disk is full (%s free%s), so the member accepts no entries until there is room",
			render.Bytes(s.Free), render.OnVolume(s.Volume))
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

// RoomFor returns a check for work in dir that can wait. The check returns nil if the volume would
// not become low by this many bytes. All members do such work at the same time, and low disks stop
// the cluster's writes.
func (rm *Room) RoomFor(dir string) func(bytes uint64) error {
	return func(bytes uint64) error {
		s := rm.Space.StateOf(dir)
		return fits(s, bytes, min(s.Low+bytes, s.Clear())) // other files grow while a large one is written
	}
}

// RoomForSnapshot returns nil if this member may write its own snapshot. The snapshot may make the
// disk low, because the log can be trimmed afterwards.
func (rm *Room) RoomForSnapshot(bytes uint64) error {
	s := rm.Space.StateOf(rm.dir.Snapshots())
	return fits(s, bytes, s.Low/2)
}

// RoomToStart measures the disk, and returns nil if a new raft log of this size fits at all.
func (rm *Room) RoomToStart(bytes uint64) error {
	rm.Space.Check()
	return fits(rm.Space.StateOf(rm.dir.Raft()), bytes, 0)
}

// fits returns nil if a margin stays free after bytes are written, or if the disk cannot be
// measured.
func fits(s resources.DiskState, bytes, margin uint64) error {
	if s.Size == 0 || s.Free >= bytes+margin {
		return nil
	}
	return fmt.Errorf("the disk has too little room: free another %s%s. The member would write about %s, and %s must stay free (see disk_low)",
		render.Bytes(bytes+margin-s.Free), render.OnVolume(s.Volume), render.Bytes(bytes), render.Bytes(margin))
}
