package logstore

import (
	"bytes"
	"errors"
	"os"

	"github.com/hashicorp/raft-wal/segment"

	"github.com/ballastdb/ballast/internal/vfs"
)

// raft-wal lets the file system reserve a segment's space, and syncs the whole file after each
// append. But the first write to reserved space changes the file system's own journal, and so does
// the file's new time, so each append would wait for that journal as well.
//
// These files avoid it. They write zeros ahead of the appends, one piece at a time, and sync them
// with the append that found none left. All other appends overwrite zeros and sync only data.

const (
	// zeroAhead is how many bytes are written ahead of appends that are smaller than largeAppend.
	// For larger ones, writing zeros costs as much as the wait that it saves.
	zeroAhead   = 256 << 10
	largeAppend = 64 << 10
	// zeroPiece is how many zeros are written at a time. The kernel caches what is written at once
	// as one piece, and each append walks through all of that piece. Some file systems also write
	// it out whole. With pieces of 4 KiB, writing the zeros takes more processor time than the
	// appends.
	zeroPiece = 16 << 10
	// forgetEvery is how often, in bytes, the kernel is asked to drop durable data from its cache.
	// Raft has the newest entries in memory, and for a member that lags further behind, the log is
	// read from the disk.
	forgetEvery = 4 << 20
)

// segmentFile is a segment with one writer, which writes it from beginning to end.
type segmentFile struct {
	*os.File
	dir  segmentDir
	size int64 // reserved size
	// zeroed is the offset up to which the file was written, with appends or zeros.
	zeroed int64
	// end is where the last append ends. Data before forgotten was dropped from the kernel's cache.
	end, forgotten int64
	synced         bool
	left           bool // parts of an append that a power cut tore may follow the end
}

var zeros [zeroPiece]byte

// WriteAt writes an append.
func (f *segmentFile) WriteAt(p []byte, offset int64) (int, error) {
	if f.left {
		f.readExactly()
		if err := f.clear(offset); err != nil {
			return 0, err
		}
		// A read-ahead that was still running could not be dropped, and clear has set off more.
		vfs.DropCache(f.File, f.size)
		f.left = false
	}
	n, err := f.File.WriteAt(p, offset)
	end := offset + int64(n)
	f.end = end
	if err == nil && offset > 0 && p[0] == segment.FrameIndex { // it seals a segment that is not full
		_ = f.Truncate(end) // after a failure, the rest of the space stays reserved
		return n, nil
	}
	if err != nil || end <= f.zeroed {
		return n, err
	}
	f.zeroed = end
	if len(p) >= largeAppend {
		return n, nil
	}
	for until := min(end+zeroAhead, f.size); f.zeroed < until; {
		piece := min(zeroPiece-f.zeroed%zeroPiece, f.size-f.zeroed)
		if _, err := f.File.WriteAt(zeros[:piece], f.zeroed); err != nil {
			return n, err
		}
		f.zeroed += piece
	}
	return n, nil
}

// clear durably writes zeros over anything behind the log's end. raft-wal leaves the rest of a torn
// append there and writes the next append over its beginning. Later it would read on in the middle
// of an old entry and mistake some bytes for frames.
func (f *segmentFile) clear(end int64) error {
	piece, none, found := make([]byte, zeroAhead), make([]byte, zeroAhead), false
	for end = vfs.NextData(f.File, end, f.size); end < f.size; end = vfs.NextData(f.File, end, f.size) {
		n, err := f.File.ReadAt(piece[:min(zeroAhead-end%zeroAhead, f.size-end)], end)
		if err != nil {
			return err
		}
		if !bytes.Equal(piece[:n], none[:n]) {
			found = true
			if _, err := f.File.WriteAt(none[:n], end); err != nil {
				return err
			}
		}
		end += int64(n)
	}
	if !found {
		return nil
	}
	return f.Sync()
}

// readExactly turns off the kernel's read-ahead. Otherwise the kernel reads space that later
// appends will fill and caches it in pieces of up to 2 MiB, and each append has to walk through a
// whole piece. Opening a log does read ahead, and that data is dropped afterwards. Both calls are
// only hints to the kernel.
func (f *segmentFile) readExactly() {
	vfs.DisableReadAhead(f.File)
	vfs.DropCache(f.File, f.size)
}

// Sync returns once everything written is on the disk. The first sync includes the file's name.
func (f *segmentFile) Sync() error {
	if !f.synced {
		err := errors.Join(f.File.Sync(), f.dir.sync())
		f.synced = err == nil
		return err
	}
	if err := vfs.SyncData(f.File); err != nil {
		return err
	}
	if f.end-f.forgotten >= forgetEvery {
		vfs.DropCache(f.File, f.end)
		f.forgotten = f.end
	}
	return nil
}
