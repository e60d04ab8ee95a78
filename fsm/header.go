package fsm

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"

	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/fsm/page"
	"github.com/ballastdb/ballast/fsm/proposal"
)

// Layout of the header that is stored with a snapshot's pages: see snapshots/README.md. All
// numbers are little-endian.
const (
	headerMagic   = "BLSTSNAP"
	headerVersion = 2
	headerBytes   = 144
	offHeaderCRC  = 140
)

// ErrCorruptSnapshot: the snapshot is not as it was written.
var ErrCorruptSnapshot = errors.New("corrupt snapshot")

// ErrOldSnapshot: the snapshot comes from a build before the first release, which hashed records
// differently. It is not damaged, and that build can still read it.
var ErrOldSnapshot = errors.New("the snapshot was written by a build older than the first release")

func corruptSnapshot(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrCorruptSnapshot, fmt.Sprintf(format, args...))
}

// snapshotHeader names the state that the pages contain, and the journal that belongs to it.
type snapshotHeader struct {
	index, term uint64 // of the newest log entry that the state shows
	digest      page.Digest
	journal     journal.Position  // its end
	beginning   journal.Beginning // its beginning
	version     uint32            // cluster version
	logTime     int64
}

func (h *snapshotHeader) encode() []byte {
	b := make([]byte, headerBytes)
	copy(b, headerMagic)
	le := binary.LittleEndian
	le.PutUint32(b[8:], headerVersion)
	le.PutUint64(b[16:], h.index)
	le.PutUint64(b[24:], h.term)
	copy(b[32:], h.digest.Bytes())
	le.PutUint64(b[48:], h.journal.Sequence)
	le.PutUint64(b[56:], h.journal.Bytes)
	copy(b[64:], page.Digest(h.journal.Hash).Bytes())
	le.PutUint32(b[80:], h.version)
	le.PutUint32(b[84:], page.Size)
	le.PutUint64(b[88:], uint64(h.logTime))
	le.PutUint64(b[96:], h.beginning.Sequence)
	le.PutUint64(b[104:], h.beginning.Bytes)
	copy(b[112:], page.Digest(h.beginning.Hash).Bytes())
	le.PutUint64(b[128:], uint64(h.beginning.Time))
	le.PutUint32(b[offHeaderCRC:], crc32.Checksum(b[:offHeaderCRC], castagnoli()))
	return b
}

// applicable refuses a snapshot with a cluster version that this program does not know. It is
// called before any page is read, because the pages may have another layout.
func (h *snapshotHeader) applicable() error {
	if h.version <= SupportedVersion {
		return nil
	}
	return fmt.Errorf("%w: the snapshot has cluster version %d, but this program knows %d to %d",
		proposal.ErrNewerVersion, h.version, FirstVersion, SupportedVersion)
}

func castagnoli() *crc32.Table { return crc32.MakeTable(crc32.Castagnoli) }

func decodeSnapshotHeader(b []byte) (h snapshotHeader, err error) {
	le := binary.LittleEndian
	if len(b) != headerBytes {
		return h, corruptSnapshot("its header has %d bytes, want %d", len(b), headerBytes)
	}
	if string(b[:8]) != headerMagic {
		return h, corruptSnapshot("it begins with %q, want %q", b[:8], headerMagic)
	}
	switch v := le.Uint32(b[8:]); {
	case v < headerVersion:
		return h, fmt.Errorf("%w: format %d, this program reads %d; nothing was changed: keep using the build that wrote the snapshot",
			ErrOldSnapshot, v, headerVersion)
	case v > headerVersion:
		return h, fmt.Errorf("%w: snapshot format %d, this program reads %d", proposal.ErrNewerVersion, v, headerVersion)
	}
	if want, got := le.Uint32(b[offHeaderCRC:]), crc32.Checksum(b[:offHeaderCRC], castagnoli()); want != got {
		return h, corruptSnapshot("the header's CRC-32C is %08x, but the stored checksum is %08x", got, want)
	}
	if size := le.Uint32(b[84:]); size != page.Size {
		return h, corruptSnapshot("pages of %d bytes, want %d", size, page.Size)
	}
	hash, _ := page.DigestFromBytes(b[64:80])
	h.digest, _ = page.DigestFromBytes(b[32:48])
	h.index, h.term = le.Uint64(b[16:]), le.Uint64(b[24:])
	h.journal = journal.Position{Sequence: le.Uint64(b[48:]), Bytes: le.Uint64(b[56:]), Hash: journal.Hash(hash)}
	h.version, h.logTime = le.Uint32(b[80:]), int64(le.Uint64(b[88:]))
	hash, _ = page.DigestFromBytes(b[112:128])
	h.beginning = journal.Beginning{
		Sequence: le.Uint64(b[96:]), Bytes: le.Uint64(b[104:]), Hash: journal.Hash(hash),
		Time: int64(le.Uint64(b[128:])),
	}
	if !bytes.Equal(h.encode(), b) {
		return h, fmt.Errorf("%w: the header of the snapshot has fields that this program does not know", proposal.ErrNewerVersion)
	}
	return h, nil
}
