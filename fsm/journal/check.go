package journal

import (
	"errors"
	"os"
	"path/filepath"

	"github.com/ballastdb/ballast/internal/vfs"
)

// Report is the result of Check.
type Report struct {
	// Segments is the number of segment files. End is where the last one ends.
	Segments int
	End      Position
	// Holes are the missing parts, for whatever reason.
	Holes []Hole
	// Damage lists damaged files in order. Damage after everything that snapshots need is a tail
	// torn by a crash, which the raft log still has.
	Damage []Damage
}

// Damage is a file that differs from what was written.
type Damage struct {
	File string
	// Sequence is the first entry that cannot be used.
	Sequence uint64
	// Reason says what is wrong.
	Reason error
}

// Check reads a whole journal, including its chain, and changes nothing. No process may have the
// journal open. contains reports whether the journal has the needed position, which comes from a
// snapshot. Entries before beginning have expired by that snapshot. A journal that was never opened
// counts as empty.
func Check(c Config, needed Position, beginning Beginning) (r Report, contains bool, err error) {
	if c.FS == nil {
		c.FS = vfs.OS{}
	}
	c.FS = vfs.ReadOnly(c.FS)
	if _, err := c.FS.ReadDir(c.Dir); errors.Is(err, os.ErrNotExist) {
		return r, needed == Position{}, nil
	}
	j, err := scanned(c, true)
	if err != nil {
		return r, false, err
	}
	defer func() { err = errors.Join(err, j.Close()) }()
	j.beginning = beginning
	r = Report{Segments: len(j.segments), End: j.end, Holes: j.Holes()}
	for _, s := range j.segments {
		if s.fault != nil {
			r.Damage = append(r.Damage, Damage{filepath.Join(j.dir, segmentName(s.first, suffix)), s.until().Sequence + 1, s.fault})
		}
	}
	for _, s := range j.suspects {
		r.Damage = append(r.Damage, Damage{filepath.Join(j.dir, segmentName(s.first, suffix)), s.first, s.reason})
	}
	contains, err = j.Contains(needed)
	if errors.Is(err, ErrMissing) || errors.Is(err, ErrCorrupt) {
		err = nil
	}
	return r, contains, err
}
