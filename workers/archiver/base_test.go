package archiver

import (
	"slices"
	"testing"
	"time"

	"github.com/ballastdb/ballast/archive"
)

// TestPagesAreUploadedOnce, unless they have changed, or their pack is missing or mostly obsolete.
func TestPagesAreUploadedOnce(t *testing.T) {
	previous := &archive.Base{Packs: []archive.Pack{{Name: "sparse", Pages: 5}, {Name: "missing", Pages: 1}, {Name: "good", Pages: 8}}}
	for number, pack := range []int{0, 1, 2, 2, 2} {
		previous.Pages = append(previous.Pages, archive.Page{Number: uint64(number), Index: 1, Pack: pack})
	}
	u := &upload{previous: previous, blobs: map[string]time.Time{"sparse": time.Now(), "good": time.Now()}}
	for number, index := range []uint64{1, 1, 1, 2, 1, 1} {
		u.base.Pages = append(u.base.Pages, archive.Page{Number: uint64(number), Index: index})
	}
	if wanted := u.reusePacks(); !slices.Equal(wanted, []int{0, 1, 3, 5}) || !slices.Equal(u.base.Packs, previous.Packs[2:]) {
		t.Errorf("uploads the pages %v, and keeps the packs %v", wanted, u.base.Packs)
	}
}

func TestBaseDue(t *testing.T) {
	s := &session{Archiver: New(Config{})}
	base := archive.Moment{Index: 10, Time: 1}
	later := func(d time.Duration) archive.Point { return archive.Point{Time: 1 + int64(d)} }
	for name, c := range map[string]struct {
		at  progress
		due bool
	}{
		"no snapshot":         {progress{based: true, point: later(time.Hour)}, false},
		"first snapshot":      {progress{based: true, snapshot: 5}, true},
		"after a gap":         {progress{base: base, snapshot: 20}, true},
		"no newer snapshot":   {progress{based: true, base: base, snapshot: 10, point: later(48 * time.Hour)}, false},
		"too soon":            {progress{based: true, base: base, snapshot: 20, point: later(time.Minute)}, false},
		"after an hour":       {progress{based: true, base: base, snapshot: 20, point: later(time.Hour)}, true},
		"after very much log": {progress{based: true, base: base, snapshot: 20, logBytes: baseLogBytes}, true},
	} {
		if s.baseDue(c.at) != c.due {
			t.Errorf("%s: want due %v", name, c.due)
		}
	}
}
