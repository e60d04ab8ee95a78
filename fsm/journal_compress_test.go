package fsm

import (
	"math"
	"testing"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/proposal"
	"github.com/ballastdb/ballast/internal/vfs"
)

func TestJournalIsCompressedFromVersion5(t *testing.T) {
	for version, want := range map[uint32]bool{format.Version4: false, format.Version5: true} {
		s, disk := newScript(2).grow(300), vfs.NewMem()
		s.command(proposal.EncodeRaiseVersion(s.now, 1, version))
		f := openOn(t, disk)
		f.ApplyBatch(s.logs)
		more, err := f.CompressJournal(t.Context())
		if more || err != nil {
			t.Fatalf("version %d, before a snapshot: %v, %v", version, more, err)
		}
		snapshot, before := persist(t, f), portraitOf(t, f)
		must(t, restore(f, snapshot))
		plain, err := f.JournalGrowth(t.Context(), s.now)
		must(t, err)
		for more = true; more; {
			more, err = f.CompressJournal(t.Context())
			must(t, err)
		}
		requireSame(t, portraitOf(t, f), before, "after compression")
		growth, err := f.JournalGrowth(t.Context(), s.now)
		must(t, err)
		if shrinks := growth.PerDay < plain.PerDay*0.7; shrinks != want || !math.IsInf(growth.Most, 1) {
			t.Errorf("version %d: the growth is %+v, and was %+v", version, growth, plain)
		}
		joined := vfs.NewMem()
		other := openOn(t, joined)
		must(t, install(other, snapshot))
		must(t, backfill(other, journalBytes(t, f)))
		for _, disk := range []*vfs.Mem{disk, joined} {
			if found := disk.Bytes("/journal/00000000000000000001.journal")[8]; (found == 2) != want {
				t.Errorf("version %d: the oldest segment has format %d", version, found)
			}
		}
	}
}
