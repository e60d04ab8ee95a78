package doctor

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/render"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

const (
	// slowWrite and verySlowWrite are limits for the median of the trial writes. A leader cannot
	// answer a write faster than its disk.
	slowWrite     = 25 * time.Millisecond
	verySlowWrite = 250 * time.Millisecond
	// oddFactor is how many times slower than the others one disk's writes may be. Writes faster
	// than oddWrite are never reported.
	oddFactor = 4
	oddWrite  = 5 * time.Millisecond
)

// checkDisks checks the speed and the free space of the disks.
func checkDisks(c *diagnosis) {
	for _, m := range c.answering() {
		disk, trial := m.Status.GetDisk(), m.Examination.GetDisk()
		switch {
		case disk.GetProblem() != "", trial.GetProblem() != "":
			c.add(Finding{
				Check: "disk-not-writable", Severity: Critical, Member: m.Name, Page: pageDisk, What: "it cannot write to its disk: " +
					cmp.Or(trial.GetProblem(), disk.GetProblem()),
				Do:    "check the disk of its host (dmesg, df -h, mount), and replace it if it is failing",
				DoNot: "do not restart the member again and again, and do not wipe its data directory: what is still readable may be needed",
			})
		case trial.GetMedian() != nil:
			c.speed(m, trial)
		}
		c.room(m, disk)
	}
}

func (c *diagnosis) speed(m *Member, trial *ballastv1.DiskTrial) {
	median := trial.GetMedian().AsDuration()
	f := Finding{
		Check: "disk-slow", Severity: Warning, Member: m.Name, Page: pageSlow,
		What: fmt.Sprintf("half of %d trial writes took %s or longer, the slowest %s",
			trial.GetWrites(), median.Round(10*time.Microsecond), trial.GetSlowest().AsDuration().Round(10*time.Microsecond)),
		Do: "find out what else uses the disk (iostat -x 1), and whether it is failing (dmesg, smartctl); if this member leads, " +
			"run ballast leader transfer: no call fails", DoNot: "do not wipe it to make it faster, and do not raise heartbeat_timeout to hide it",
	}
	var others []time.Duration
	for _, o := range c.examined() {
		if o != m && o.Examination.GetDisk().GetMedian() != nil {
			others = append(others, o.Examination.GetDisk().GetMedian().AsDuration())
		}
	}
	slices.Sort(others)
	switch {
	case median >= verySlowWrite:
		f.Severity = Critical
	case median >= slowWrite:
	case len(others) > 0 && median >= oddWrite && median >= oddFactor*others[len(others)/2]:
		f.Severity = Note
		f.What += fmt.Sprintf(", compared with %s on the others", others[len(others)/2].Round(10*time.Microsecond))
	default:
		return
	}
	c.add(f)
}

func (c *diagnosis) room(m *Member, disk *ballastv1.DiskStatus) {
	f := Finding{
		Check: "disk-low", Severity: Critical, Member: m.Name, Page: pageFull,
		Do: "free space outside the data directory (journalctl --vacuum-size, old packages and dumps), or enlarge the disk; " +
			"the member then recovers by itself",
		DoNot: "do not delete anything in the data directory, not even the reserve, and do not set disk_low to 0",
	}
	switch disk.GetRoom() {
	case ballastv1.DiskRoom_DISK_ROOM_LOW:
		f.Severity = Warning
		f.What = "its disk is low on space: it gives up leadership and receives no snapshots"
	case ballastv1.DiskRoom_DISK_ROOM_TIGHT:
		f.What = "its disk is nearly full: it gives up leadership, and neither receives nor takes snapshots"
	case ballastv1.DiskRoom_DISK_ROOM_FULL:
		f.What = "its disk is full: it accepts no log entries"
	default:
		c.growth(m)
		return
	}
	f.What += fmt.Sprintf("; %s free of %s", render.Bytes(disk.GetFreeBytes()), render.Bytes(disk.GetSizeBytes()))
	c.add(f)
}

func (c *diagnosis) growth(m *Member) {
	for _, f := range conditions.Of(m.Status) {
		if conditions.DiskFillsUp.Is(f) {
			c.add(Finding{f.Check, Warning, m.Name, f.What, f.Do, f.DoNot, f.Page})
		}
	}
}
