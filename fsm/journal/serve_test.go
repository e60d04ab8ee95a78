package journal

import (
	"bytes"
	"sync/atomic"
	"testing"

	"github.com/ballastdb/ballast/internal/vfs"
)

func TestSendKeepsItsLimitsAndTakesFewReads(t *testing.T) {
	var read, reads atomic.Int64
	config := testConfig(counting{vfs.OS{}, &read, &reads}, t.TempDir())
	config.SegmentBytes = 1 << 20
	j, err := Open(config)
	must(t, err)
	defer func() { must(t, j.Close()) }()
	h := &history{}
	for h.end().Bytes < 3<<20 {
		catchUp(t, j, h.grow(1000))
	}
	const after = 7
	until := h.end().Sequence - 5
	var want, got []byte
	for sequence := uint64(after + 1); sequence <= until; sequence++ {
		want = append(want, h.entry(sequence)...)
	}
	reads.Store(0)
	must(t, j.Send(Request{After: h.at(after), MaxBytes: len(want) + 1}, func(p Piece) error {
		entries := p.Data
		if len(entries) > MaxPiece {
			t.Errorf("a piece of %d bytes", len(entries))
		}
		got = append(got, entries...)
		return nil
	}))
	if !bytes.Equal(got, want) {
		t.Errorf("it sent %d bytes, want the %d of the entries", len(got), len(want))
	}
	if blocks := int64(until / indexInterval); reads.Load() > blocks/4 {
		t.Errorf("%d reads for %d blocks", reads.Load(), blocks)
	}
}
