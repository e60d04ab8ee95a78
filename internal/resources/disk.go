package resources

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/internal/vfs"
)

// FileName is the name of the reserve file in the data directory.
const FileName = "reserve"

// DiskConfig configures a Monitor.
type DiskConfig struct {
	// FS and Dir are the location of the reserve.
	FS  vfs.FS
	Dir string
	// Measure returns how many bytes are free for this process, and the size of the disk.
	Measure func() (free, size uint64, err error)
	// Low and Reserve are the configured values, in bytes or Auto.
	Low, Reserve int64
	Logger       hclog.Logger
}

// DiskState is the result of the last check.
type DiskState struct {
	Level Level
	Thresholds
	// Free is the free space, Size the size of the disk, and Reserved the size of the reserve file,
	// all in bytes.
	Free, Size, Reserved uint64
}

// DiskMonitor measures the free space, determines the level and maintains the reserve. Its methods
// may be called from any goroutine. Checks run one at a time.
type DiskMonitor struct {
	cfg DiskConfig

	checking   sync.Mutex
	failed     string // the last problem, so that it is logged only once
	keepsStart bool   // space for the next start is wanted but not reserved yet

	mu    sync.Mutex
	state DiskState
}

// NewDiskMonitor returns a Monitor that has not checked anything yet.
func NewDiskMonitor(cfg DiskConfig) *DiskMonitor { return &DiskMonitor{cfg: cfg} }

// State returns the result of the last check.
func (k *DiskMonitor) State() DiskState {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.state
}

// Start checks the disk before anything is written. It releases as much of the reserve as must be
// free. If the reserve is empty, it releases the space that is kept for this purpose.
func (k *DiskMonitor) Start() DiskState {
	s := k.Check()
	for range steps {
		if s.Level == Unwatched || s.Reserved == 0 || s.Free >= s.Minimum() {
			break
		}
		s = k.Check()
	}
	if s.Free >= startBytes {
		return s
	}
	spent, err := k.spend()
	if err != nil {
		k.cfg.Logger.Warn("cannot free the space that is reserved for starting on a full disk", "error", err)
	}
	if spent {
		s = k.Check()
	}
	return s
}

// Check measures once, and changes the reserve by at most one step.
func (k *DiskMonitor) Check() DiskState {
	k.checking.Lock()
	defer k.checking.Unlock()
	before := k.State()
	after, err := k.check(before)
	k.logOnce(err)
	k.mu.Lock()
	k.state = after
	k.mu.Unlock()
	if before.Level != after.Level {
		k.reportChange(before.Level, after)
	}
	return after
}

// check does one check. If a part fails, the results of the others still apply.
func (k *DiskMonitor) check(s DiskState) (DiskState, error) {
	free, size, err := k.cfg.Measure()
	if err != nil {
		return s, err
	}
	s.Free, s.Size, s.Thresholds = free, size, Resolve(k.cfg.Low, k.cfg.Reserve, size)
	if s.Low == 0 {
		s.Level, s.Reserved = Unwatched, 0
		return s, k.remove()
	}
	if s.Reserved, err = k.length(); err == nil {
		s, err = k.adjust(s)
	}
	err = errors.Join(err, k.save(s.Free))
	s.Level = s.Next(s.Level, s.Free, s.Reserved > 0)
	return s, err
}

// adjust releases one step of the reserve, or restores one.
func (k *DiskMonitor) adjust(s DiskState) (DiskState, error) {
	step := max(s.Reserve/steps, 1)
	wanted := s.Reserved
	switch {
	case s.Reserved > s.Reserve: // the configured size is now smaller
		wanted = s.Reserve
	case s.Reserved > 0 && s.Free < s.Minimum():
		wanted -= min(s.Reserved, step)
	case s.Reserved < s.Reserve && s.Level <= Ample:
		more := min(step, s.Reserve-s.Reserved)
		if s.Free >= s.Clear()+more {
			wanted += more
		}
	}
	if wanted == s.Reserved {
		return s, nil
	}
	err := k.resize(wanted)
	length, lengthErr := k.length()
	if lengthErr != nil {
		return s, errors.Join(err, lengthErr)
	}
	if length < s.Reserved {
		k.cfg.Logger.Warn("the disk is nearly full: released part of the reserve", "free", s.Free, "reserve_left", length)
	}
	s.Reserved = length
	if free, _, measureErr := k.cfg.Measure(); measureErr == nil {
		s.Free = free
	}
	return s, err
}

func (k *DiskMonitor) path() string { return filepath.Join(k.cfg.Dir, FileName) }

// length returns the length of the reserve.
func (k *DiskMonitor) length() (uint64, error) {
	f, err := k.cfg.FS.OpenFile(k.path(), os.O_RDONLY, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	size, err := f.Size()
	return uint64(max(size, 0)), errors.Join(err, f.Close())
}

// resize changes the length of the reserve. If it cannot grow to that length, it returns to the old
// one, because a part of a step is useless.
func (k *DiskMonitor) resize(length uint64) error {
	f, err := k.cfg.FS.OpenFile(k.path(), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	before, err := f.Size()
	if err == nil && int64(length) <= before {
		err = f.Truncate(int64(length))
	} else if err == nil {
		if err = vfs.Allocate(f, int64(length)); err != nil {
			err = errors.Join(err, f.Truncate(before))
		}
	}
	if err == nil {
		err = f.Sync()
	}
	return errors.Join(err, f.Close(), k.cfg.FS.SyncDir(k.cfg.Dir))
}

// remove deletes the reserve if the disk is not watched.
func (k *DiskMonitor) remove() error {
	if err := k.cfg.FS.Remove(k.path()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	_, err := k.spend()
	return err
}

// logOnce logs each problem once.
func (k *DiskMonitor) logOnce(err error) {
	text := ""
	if err != nil {
		text = err.Error()
	}
	if text != k.failed && err != nil {
		k.cfg.Logger.Warn("cannot check the free space or maintain the reserve", "error", err)
	}
	k.failed = text
}

func (k *DiskMonitor) reportChange(before Level, s DiskState) {
	log := k.cfg.Logger.With("was", before.String(), "is", s.Level.String(), "free", s.Free, "size", s.Size, "low",
		s.Low, "reserve", s.Reserved)
	switch {
	case s.Level >= Tight:
		log.Error("the disk is nearly full: free some space now, see docs/runbooks/disk-full.md")
	case s.Level == Low:
		log.Warn("the disk is low on space: free some before it is full, see docs/runbooks/disk-full.md")
	case before > Ample:
		log.Info("the disk has enough space again")
	default:
		log.Debug("the disk has enough space")
	}
}
