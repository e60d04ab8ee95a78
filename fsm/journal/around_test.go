package journal

import (
	"bytes"
	"sync/atomic"
	"testing"

	"github.com/ballastdb/ballast/internal/vfs"
)

// The kernel reads ahead only forward, so each read of a backward scan may wait for the disk.
func TestReadingBackwardTakesFewReads(t *testing.T) {
	var read, reads atomic.Int64
	var blocks int64
	config := testConfig(counting{vfs.OS{}, &read, &reads}, t.TempDir())
	config.SegmentBytes = 2 << 20
	j, err := Open(config)
	must(t, err)
	defer j.Close()
	h := &history{}
	for h.grow(1000).end().Bytes < 5<<20 {
		catchUp(t, j, h)
	}
	c := j.Cursor()
	defer c.Close()
	reads.Store(0)
	for sequence := j.End().Sequence; sequence > 0; blocks++ {
		entries, first, err := c.Around(sequence, nil)
		must(t, err)
		for i, entry := range entries {
			if !bytes.Equal(entry, h.entry(first+uint64(i))) {
				t.Fatalf("entry %d is %x", first+uint64(i), entry)
			}
		}
		sequence = first - 1
	}
	if reads.Load() > blocks/10 {
		t.Errorf("%d reads for %d blocks", reads.Load(), blocks)
	}
}

func TestReadingForwardTakesFewReads(t *testing.T) {
	var read, reads atomic.Int64
	config := testConfig(counting{vfs.OS{}, &read, &reads}, t.TempDir())
	config.SegmentBytes = 2 << 20
	config.MayCompress = func() bool { return true }
	j, err := Open(config)
	must(t, err)
	defer j.Close()
	h := &history{}
	for h.grow(1000).end().Bytes < 5<<20 {
		catchUp(t, j, h)
	}
	for _, form := range []string{"plain", "compressed"} {
		c := j.Cursor()
		reads.Store(0)
		for sequence := uint64(1); sequence <= j.End().Sequence; {
			entries, first, err := c.Around(sequence, nil)
			must(t, err)
			for i, entry := range entries {
				if !bytes.Equal(entry, h.entry(first+uint64(i))) {
					t.Fatalf("%s: entry %d is %x", form, first+uint64(i), entry)
				}
			}
			sequence = first + uint64(len(entries))
		}
		if blocks := int64(j.End().Sequence / indexInterval); reads.Load() > blocks/2 {
			t.Errorf("%s: %d reads for %d blocks", form, reads.Load(), blocks)
		}
		must(t, c.Close())
		must(t, j.compressAll())
	}
}
