package journal

import (
	"fmt"
	"os"

	"github.com/ballastdb/ballast/internal/vfs"
)

// pieceBytes is how much of a file is written back at once. Otherwise the kernel would write half a
// minute of appends in one go, and fsyncs of the raft log on the same disk would have to wait for
// it.
const pieceBytes = 256 << 10

// keptSegments is how many segments before the current one stay in the kernel's page cache. These
// 256 MiB hold the entries that watches and statements read most. Older ones are read from the
// disk, and are then cached again.
const keptSegments = 4

// Grown receives a value when there is a new piece for WriteBack. One goroutine may listen.
func (j *Journal) Grown() <-chan struct{} { return j.grown }

// WriteBack writes all complete pieces to the device and waits for that. It leaves little for the
// next Sync and nothing for the kernel's own write-back. It does not make anything durable. A
// failure is final: see Append.
func (j *Journal) WriteBack() error {
	for {
		if more, err := j.writeBackPiece(); !more || err != nil {
			return err
		}
	}
}

// writeBackPiece writes back the oldest complete piece. more is false if there is none.
func (j *Journal) writeBackPiece() (more bool, err error) {
	j.syncing.Lock() // keeps the file open meanwhile
	defer j.syncing.Unlock()
	s, from, past, err := j.nextPiece()
	if s == nil || err != nil {
		return false, err
	}
	if past != nil {
		j.forget(past, from+2*j.piece) // a piece ahead, so that the last one takes the rest
	}
	if err := s.file.WriteBack(int64(from), int64(j.piece)); err != nil {
		return false, j.fail(fmt.Errorf("cannot flush the journal to disk: %w", err))
	}
	return true, nil
}

// nextPiece returns the oldest complete piece, or a nil s if there is none. Sync writes a segment's
// last bytes. past is the segment that can leave the page cache meanwhile.
func (j *Journal) nextPiece() (s *segment, from uint64, past *segment, err error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for i, s := range j.segments {
		from := max(s.written, s.synced) / j.piece * j.piece
		if s.file == nil || from+j.piece > headerLen+s.size {
			continue
		}
		if i >= keptSegments {
			past = j.segments[i-keptSegments]
		}
		s.written = from + j.piece
		return s, from, past, j.failed
	}
	return nil, 0, nil, j.failed
}

// forget drops a segment's bytes before end from the page cache. A whole segment at once would hold
// up callers. It ignores failures: the file may be gone, and some file systems keep everything in
// memory.
func (j *Journal) forget(s *segment, end uint64) {
	f, err := j.fs.OpenFile(j.path(s.first), os.O_RDONLY, 0)
	if err != nil {
		return
	}
	vfs.Forget(f, int64(end))
	_ = f.Close() // it was only read
}

// notifyGrown notifies the listener of Grown if a segment, which is now size bytes long, has
// completed a piece with its last n bytes.
func (j *Journal) notifyGrown(size, n uint64) {
	if (headerLen+size)/j.piece == (headerLen+size-n)/j.piece {
		return
	}
	select {
	case j.grown <- struct{}{}:
	default: // a value is waiting already
	}
}
