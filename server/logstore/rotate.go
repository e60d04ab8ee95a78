package logstore

import (
	"math"

	"github.com/hashicorp/raft"
	"github.com/hashicorp/raft-wal/types"
)

// raft-wal begins a new segment only if it finds the newest one sealed after an append. So rotate
// makes an append that the segment's writer turns into a seal. The entry of that append never
// reaches a file, so a crash cannot leave it behind.

// rotate begins a new segment, unless the newest one is empty. No other write may run meanwhile.
func (w walLog) rotate() error {
	last, err := w.LastIndex()
	if err != nil || last == 0 {
		return err
	}
	w.filer.sealing = true
	defer func() { w.filer.sealing = false }()
	if err := w.StoreLogs([]*raft.Log{{Index: last + 1}}); err != nil {
		return err
	}
	return w.awaitRotation()
}

// awaitRotation waits while raft-wal begins a new segment in the background, as any delete does.
func (w walLog) awaitRotation() error { return w.DeleteRange(math.MaxUint64, math.MaxUint64) }

// sealingFiler makes writers that seal their segment instead of appending, while sealing is set.
type sealingFiler struct {
	types.SegmentFiler
	sealing bool
}

// Create implements types.SegmentFiler.
func (f *sealingFiler) Create(info types.SegmentInfo) (types.SegmentWriter, error) {
	writer, err := f.SegmentFiler.Create(info)
	return sealingWriter{writer, f}, err
}

// RecoverTail implements types.SegmentFiler.
func (f *sealingFiler) RecoverTail(info types.SegmentInfo) (types.SegmentWriter, error) {
	writer, err := f.SegmentFiler.RecoverTail(info)
	return sealingWriter{writer, f}, err
}

type sealingWriter struct {
	types.SegmentWriter
	filer *sealingFiler
}

// Append implements types.SegmentWriter. If a seal finds the disk full, its retry writes nothing.
// raft-wal then reads the segment's index from memory, and the next start rebuilds that index.
func (w sealingWriter) Append(entries []types.LogEntry) error {
	if !w.filer.sealing {
		return w.SegmentWriter.Append(entries)
	}
	if w.LastIndex() == 0 {
		return nil
	}
	_, err := w.ForceSeal()
	return err
}
