package transport

import (
	"errors"
	"fmt"
	"hash"
	"hash/crc32"
	"io"

	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
)

// errSnapshotDamaged: the received data differs from what was sent.
var errSnapshotDamaged = errors.New("snapshot damaged in transit")

// snapshotReader reads the data of a transfer. It returns io.EOF only if the trailer has come and
// size and checksum match. It never reads more than the announced size.
type snapshotReader struct {
	parts *snapshotParts
	size  int64 // as announced
	found int64
	sum   hash.Hash32
	chunk []byte // unread rest of the last chunk
	err   error  // why reading ended
}

func newSnapshotReader(parts *snapshotParts, size int64) *snapshotReader {
	return &snapshotReader{parts: parts, size: size, sum: crc32.New(castagnoli())}
}

// Read implements io.Reader.
func (r *snapshotReader) Read(b []byte) (int, error) {
	if len(b) == 0 {
		return 0, nil
	}
	for len(r.chunk) == 0 && r.err == nil {
		r.err = r.next()
	}
	n := copy(b, r.chunk)
	r.chunk = r.chunk[n:]
	if n > 0 {
		return n, nil
	}
	return 0, r.err
}

// next receives the next message.
func (r *snapshotReader) next() error {
	m, err := r.parts.next()
	if err != nil {
		return err
	}
	switch part := m.GetPart().(type) {
	case *raftv1.InstallSnapshotRequest_Chunk:
		r.found += int64(len(part.Chunk))
		if r.found > r.size {
			return fmt.Errorf("%w: expected %d bytes, found more", errSnapshotDamaged, r.size)
		}
		r.sum.Write(part.Chunk)
		r.chunk = part.Chunk
		return nil
	case *raftv1.InstallSnapshotRequest_End:
		return r.ended(part.End)
	default:
		return fmt.Errorf("%w: expected a chunk or the trailer, found %T", errSnapshotDamaged, part)
	}
}

// ended compares the data with the trailer.
func (r *snapshotReader) ended(end *raftv1.InstallSnapshotTrailer) error {
	if r.found != r.size || end.GetSize() != r.size {
		return fmt.Errorf("%w: expected %d bytes, found %d, and the sender reports %d", errSnapshotDamaged, r.size, r.found, end.GetSize())
	}
	if r.sum.Sum32() != end.GetCrc32C() {
		return fmt.Errorf("%w: expected CRC-32C %08x, found %08x", errSnapshotDamaged, end.GetCrc32C(), r.sum.Sum32())
	}
	return io.EOF
}
