package resources

import (
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/internal/vfs"
)

// FileName is the name of the reserve file in the data directory.
const FileName = "reserve"

// findEvery is how often a check looks for volumes, which lists all files of the history.
const findEvery = 5 * time.Second

// DiskConfig configures a DiskMonitor.
type DiskConfig struct {
	// FS and Dir are the location of the reserve.
	FS  vfs.FS
	Dir string
	// Find is usually FindVolumes. If it is nil, everything is on the volume of Dir.
	Find func(dir string) (Volumes, error)
	// Measure returns how many bytes are free for this process on a volume, and the volume's size.
	Measure func(volume string) (free, size uint64, err error)
	// Low and Reserve are the configured values, in bytes or Auto.
	Low, Reserve int64
	Logger       hclog.Logger
}

// DiskState is the result of the last check of one volume.
type DiskState struct {
	// Volume is the volume's name. It is empty if the data directory has only one volume.
	Volume string
	Level  Level
	Thresholds
	// Free is the free space, Size the size of the disk, and Reserved the size of the reserve file,
	// all in bytes.
	Free, Size, Reserved uint64
}

// freePart returns the part of the volume that is free, or 1 if its size is not known.
func (s DiskState) freePart() float64 {
	if s.Size == 0 {
		return 1
	}
	return float64(s.Free) / float64(s.Size)
}

// DiskMonitor measures the free space of all volumes, determines their levels and maintains the
// reserve. Its methods may be called from any goroutine. Checks run one at a time.
type DiskMonitor struct {
	cfg DiskConfig

	checking   sync.Mutex
	failed     string    // the last problem, so that it is logged only once
	keepsStart bool      // space for the next start is wanted but not reserved yet
	found      time.Time // when volumes was last renewed

	mu      sync.Mutex // a check writes these fields with both locks
	volumes Volumes
	states  map[string]DiskState // by the name of the volume
	worst   DiskState
}

// NewDiskMonitor returns a DiskMonitor that has not checked anything yet.
func NewDiskMonitor(cfg DiskConfig) *DiskMonitor {
	return &DiskMonitor{cfg: cfg, volumes: Volumes{cfg.Dir: cfg.Dir}}
}

// State returns the volume with the worst level. Among equals, it returns the fullest. Reserve and
// Reserved describe the reserve, even if that is on another volume.
func (k *DiskMonitor) State() DiskState {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.worst
}

// StateOf returns the volume that has a path below the data directory.
func (k *DiskMonitor) StateOf(path string) DiskState {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.states[cmp.Or(k.volumes.Of(path), k.cfg.Dir)]
}

// Start checks the disk before anything is written, and returns the reserve's volume. It releases
// as much of the reserve as must be free. If the reserve is empty, it releases the space that is
// kept for this purpose.
func (k *DiskMonitor) Start() DiskState {
	check := func() DiskState {
		k.Check()
		return k.StateOf(k.cfg.Dir)
	}
	s := check()
	for range steps {
		if s.Level == Unwatched || s.Reserved == 0 || s.Free >= s.Minimum() {
			break
		}
		s = check()
	}
	if s.Free >= startBytes {
		return s
	}
	spent, err := k.spend()
	if err != nil {
		k.cfg.Logger.Warn("cannot free the space that is reserved for starting on a full disk", "error", err)
	}
	if spent {
		s = check()
	}
	return s
}

// Check measures each volume once, changes the reserve by at most one step, and returns State.
func (k *DiskMonitor) Check() DiskState {
	k.checking.Lock()
	defer k.checking.Unlock()
	volumes, errs := k.find()
	names := volumes.names()
	states := map[string]DiskState{}
	var worst DiskState
	for i, name := range names {
		s, err := k.check(name, k.states[name])
		errs = errors.Join(errs, err)
		s.Volume = ""
		if len(names) > 1 {
			s.Volume = name
		}
		states[name] = s
		if i == 0 || s.Level > worst.Level || s.Level == worst.Level && s.freePart() < worst.freePart() {
			worst = s
		}
	}
	worst.Reserve, worst.Reserved = states[k.cfg.Dir].Reserve, states[k.cfg.Dir].Reserved
	before := k.states
	k.mu.Lock()
	k.volumes, k.states, k.worst = volumes, states, worst
	k.mu.Unlock()
	k.logOnce(errs)
	for _, name := range names {
		k.reportChange(name, before[name].Level, states[name])
	}
	return worst
}

// find returns the volumes. If the search fails, the folders that were known stay.
func (k *DiskMonitor) find() (Volumes, error) {
	if k.cfg.Find == nil || time.Since(k.found) < findEvery {
		return k.volumes, nil
	}
	k.found = time.Now()
	volumes, err := k.cfg.Find(k.cfg.Dir)
	if err != nil {
		maps.Copy(volumes, k.volumes)
	}
	return volumes, err
}

// check checks one volume. If a part fails, the results of the others still apply.
func (k *DiskMonitor) check(volume string, s DiskState) (DiskState, error) {
	free, size, err := k.cfg.Measure(volume)
	if err != nil {
		return s, err
	}
	s.Free, s.Size = free, size
	if volume != k.cfg.Dir {
		// The configured threshold may be meant for a larger volume, and stop writes too early.
		s.Thresholds = Resolve(min(k.cfg.Low, int64(size/autoLowPart)), 0, size)
		s.Level = s.Next(s.Level, free, false)
		return s, nil
	}
	s.Thresholds = Resolve(k.cfg.Low, k.cfg.Reserve, size)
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
	if free, _, measureErr := k.cfg.Measure(k.cfg.Dir); measureErr == nil {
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

func (k *DiskMonitor) reportChange(volume string, before Level, s DiskState) {
	if before == s.Level {
		return
	}
	log := k.cfg.Logger.With("volume", volume, "was", before.String(), "is", s.Level.String(), "free", s.Free, "size", s.Size,
		"low", s.Low, "reserve", s.Reserved)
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
