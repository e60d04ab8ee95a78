package resources

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

const (
	dataVolume    = "/data"
	journalVolume = "/data/journal"
)

// twoVolumes returns a monitor with a whole reserve of 4000 bytes. Its journal is on a volume of
// 16,000 bytes, of which *free are free.
func twoVolumes(d *disk, low int64, free *uint64) *DiskMonitor {
	k := d.keeper(low, 4000)
	k.cfg.Find = func(string) (Volumes, error) {
		return Volumes{dataVolume: dataVolume, journalVolume: journalVolume, "/data/audit": journalVolume}, nil
	}
	k.cfg.Measure = func(volume string) (uint64, uint64, error) {
		if volume == journalVolume {
			return *free, 16_000, nil
		}
		return d.measure(volume)
	}
	for range steps {
		k.Check()
	}
	return k
}

func TestTheWorstVolumeDecides(t *testing.T) {
	// 20,000 is more than the journal's volume has, which then follows its own size too.
	for _, low := range []int64{Auto, 20_000} {
		d, free := newDisk(t, 160_000), uint64(0)
		k := twoVolumes(d, low, &free)
		for _, c := range []struct {
			data, journal uint64
			volume        string
			level         Level
		}{
			{100_000, 3000, journalVolume, Ample},
			{30_000, 15_000, dataVolume, Ample},
			{100_000, 1999, journalVolume, Low},
			{9999, 1999, dataVolume, Tight},
			{9999, 0, journalVolume, Full},
			{100_000, 15_000, dataVolume, Ample},
		} {
			d.fill(int64(c.data))
			free = c.journal
			if s := k.Check(); s.Volume != c.volume || s.Level != c.level || s.Reserved != 4000 {
				t.Errorf("disk_low %d, %+v: got %+v", low, c, s)
			}
		}
	}
}

func TestALowThresholdForALargerVolumeLeavesAHalfEmptyOneAmple(t *testing.T) {
	free := uint64(7000)
	k := twoVolumes(newDisk(t, 160_000), 8000, &free)
	if s := k.Check(); s.Level != Ample || k.StateOf(journalVolume).Low != 2000 {
		t.Errorf("got %+v", s)
	}
}

func TestOnlyItsOwnVolumeReleasesTheReserve(t *testing.T) {
	d, free := newDisk(t, 160_000), uint64(0)
	k := twoVolumes(d, Auto, &free)
	k.Start()
	wantState(t, "the journal's volume is full", k.State(), Full, 4000)
	wantState(t, "a file on it", k.StateOf("/data/audit/log"), Full, 0)
	wantState(t, "a file elsewhere", k.StateOf("/data/journal2/log"), Ample, 4000)
	d.fill(0)
	wantState(t, "both are full", k.Check(), Full, 3000)
}

// A member that has run out of open files cannot list folders.
func TestVolumesStayKnownIfTheSearchFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		free := uint64(0)
		k := twoVolumes(newDisk(t, 160_000), Auto, &free)
		var err error
		k.cfg.Find = func(dir string) (Volumes, error) { return Volumes{dir: dir}, err }
		err = errors.New("too many open files")
		time.Sleep(findEvery)
		wantState(t, "after a failed search", k.Check(), Full, 4000)
		err = nil
		time.Sleep(findEvery)
		if s := k.Check(); s.Level != Ample || s.Volume != "" {
			t.Errorf("after the volume is gone: %+v", s)
		}
	})
}

func TestLinksWithinOneFileSystemAreOneVolume(t *testing.T) {
	dir := t.TempDir()
	for name, target := range map[string]string{"journal": t.TempDir(), "loop": dir, "dangling": "nothing", "device": os.DevNull} {
		must(t, os.Symlink(target, filepath.Join(dir, name)))
	}
	volumes, err := FindVolumes(dir)
	must(t, err)
	if !slices.Equal(volumes.names(), []string{dir}) || volumes[filepath.Join(dir, "journal")] != dir {
		t.Errorf("found %v", volumes)
	}
}
