package logstore

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"time"

	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"

	"github.com/ballastdb/ballast/internal/guard"
)

// After a power cut, any pages of a write to a raft-wal log may have reached the disk, and the
// file's new length may not have. These are the cases, and how each is repaired:
//
//   - An append has a checksum in its last frame. raft-wal drops an incomplete append and continues
//     after the one before. Whatever is left of it is cleared before the next append
//     (segmentFile.clear).
//   - The append that fills a segment ends with an index of the segment. When the log is rotated or
//     its new end is cut, raft-wal writes such an index alone. It takes the index for the end of
//     the segment even if the index is incomplete. So the segment is closed after the last complete
//     append (finishRotation), and the index is rebuilt from the entries (rebuildIndex).
//   - The list of segments is one bbolt transaction, so it is either the old or the new list. A new
//     segment is listed first, and made again if its file is missing.
//   - If these repairs are themselves interrupted, the next start repeats them.

// finishRotation completes a change of segments that a crash interrupted. When an append fills a
// segment, raft-wal v0.4.2 notes in the background that the next one follows. If the process ends
// before that, raft-wal opens the log but refuses every append to it, forever. finishRotation does
// what the rotation would have done. The file of the next segment is made when the log is opened.
func finishRotation(dir string, meta types.MetaStore, disk types.VFS) error {
	state, err := meta.Load(dir)
	if err != nil || len(state.Segments) == 0 {
		return err
	}
	full := state.Segments[:len(state.Segments)-1]
	last := &state.Segments[len(state.Segments)-1]
	next, err := closeFull(last, segment.NewFiler(dir, disk))
	if err != nil {
		return fmt.Errorf("cannot inspect the newest segment: %w", err)
	}
	if !last.SealTime.IsZero() {
		full = state.Segments
	}
	for _, info := range full {
		if err := rebuildIndex(dir, disk, info); err != nil {
			return fmt.Errorf("segment %s: %w", segment.FileName(info), err)
		}
	}
	if next == nil {
		return nil
	}
	next.ID = state.NextSegmentID
	state.Segments = append(state.Segments, *next)
	state.NextSegmentID++
	return meta.CommitState(state)
}

// closeFull marks the segment last as full and returns the one that follows. It returns nil if last
// still has room or was closed before.
func closeFull(last *types.SegmentInfo, files types.SegmentFiler) (next *types.SegmentInfo, err error) {
	if !last.SealTime.IsZero() || !guard.On("wal-sealed") {
		return nil, nil
	}
	tail, err := files.RecoverTail(*last)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil // it was never made
	}
	if err != nil {
		return nil, err
	}
	sealed, indexStart, err := tail.Sealed()
	end := tail.LastIndex()
	if err := errors.Join(err, tail.Close()); err != nil || !sealed {
		return nil, err
	}
	if end == 0 { // its only append is incomplete: the file is made again when the log is opened
		return nil, files.Delete(last.BaseIndex, last.ID)
	}
	last.SealTime, last.MaxIndex, last.IndexStart = time.Now(), end, indexStart
	return &types.SegmentInfo{
		BaseIndex: end + 1, MinIndex: end + 1, SizeLimit: last.SizeLimit, Codec: last.Codec, CreateTime: last.SealTime,
	}, nil
}

// rebuildIndex rebuilds the index of a full segment if a power cut has torn it. Missing pages read
// as zeros or lie beyond the end of the file.
func rebuildIndex(dir string, disk types.VFS, info types.SegmentInfo) error {
	if info.MaxIndex < info.BaseIndex || !guard.On("wal-index") {
		return nil
	}
	file, err := disk.OpenReader(dir, segment.FileName(info))
	if err != nil {
		return err
	}
	index := make([]byte, indexSlot*(info.MaxIndex-info.BaseIndex+1))
	if _, err = file.ReadAt(index, int64(info.IndexStart)); errors.Is(err, io.EOF) {
		err = nil
	}
	torn := err == nil && !ascending(index)
	if torn {
		err = findEntries(file, index)
	}
	if err := errors.Join(err, file.Close()); err != nil || !torn {
		return err
	}
	again, err := disk.OpenWriter(dir, segment.FileName(info))
	if err != nil {
		return err
	}
	_, err = again.WriteAt(index, int64(info.IndexStart))
	if err == nil {
		err = again.Sync()
	}
	return errors.Join(err, again.Close())
}

// ascending reports whether each entry of an index starts after the one before.
func ascending(index []byte) bool {
	before := uint32(0)
	for ; len(index) > 0; index = index[indexSlot:] {
		at := binary.LittleEndian.Uint32(index)
		if at <= before {
			return false
		}
		before = at
	}
	return true
}

// findEntries rebuilds the index of a segment's first entries from their frames.
func findEntries(file io.ReaderAt, index []byte) error {
	var header [frameHeader]byte
	for at := int64(segmentHeader); len(index) > 0; at += frameHeader {
		if _, err := file.ReadAt(header[:], at); err != nil && !errors.Is(err, io.EOF) {
			return err
		}
		switch header[0] {
		case segment.FrameCommit:
		case segment.FrameEntry:
			binary.LittleEndian.PutUint32(index, uint32(at))
			index = index[indexSlot:]
			at += int64(padded(int(binary.LittleEndian.Uint32(header[4:]))))
		default:
			return fmt.Errorf("expected an entry at byte %d, found none; the log store is damaged", at)
		}
	}
	return nil
}
