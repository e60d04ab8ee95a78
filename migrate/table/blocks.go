package table

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
	"io"
)

// blockLen is how much of the file one checksum covers.
const blockLen = 256 << 10

// blocks are the checksums of a file's parts, made during the check. The file is read again when
// its rows are sent. A single checksum of the whole file would reveal a change only after the last
// row was sent. They take 32 bytes for each 256 KiB.
type blocks struct {
	whole hash.Hash
	sums  [][sha256.Size]byte
	open  []byte // the block that is not full yet
}

func newBlocks() *blocks { return &blocks{whole: sha256.New(), open: make([]byte, 0, blockLen)} }

// Write adds the next part of the file. It never fails.
func (b *blocks) Write(p []byte) (int, error) {
	b.whole.Write(p)
	for rest := p; len(rest) > 0; {
		n := min(len(rest), blockLen-len(b.open))
		b.open, rest = append(b.open, rest[:n]...), rest[n:]
		if len(b.open) == blockLen {
			b.closeBlock()
		}
	}
	return len(p), nil
}

func (b *blocks) closeBlock() {
	b.sums = append(b.sums, sha256.Sum256(b.open))
	b.open = b.open[:0]
}

// finish ends the file and returns the checksum of the whole.
func (b *blocks) finish() (sum [sha256.Size]byte) {
	if len(b.open) > 0 {
		b.closeBlock()
	}
	b.open = nil
	b.whole.Sum(sum[:0])
	return sum
}

// ChangedError means that an input changed after it was first read.
type ChangedError struct{ from int64 }

func (e *ChangedError) Error() string {
	return fmt.Sprintf("the file has changed since it was checked, from about byte %d on. Nothing from there on was sent. "+
		"Restore the file and run the same command again", e.from)
}

// verifyingReader reads a file again. It returns data only after the checksum of its block was
// verified.
type verifyingReader struct {
	source io.Reader
	sums   [][sha256.Size]byte
	block  int // the next one
	buffer []byte
	ready  []byte // of buffer
}

func newVerifyingReader(source io.Reader, b *blocks) *verifyingReader {
	return &verifyingReader{source: source, sums: b.sums, buffer: make([]byte, blockLen)}
}

// Read returns verified data, or fails with *ChangedError.
func (r *verifyingReader) Read(p []byte) (int, error) {
	if len(r.ready) == 0 {
		if err := r.fill(); err != nil {
			return 0, err
		}
	}
	n := copy(p, r.ready)
	r.ready = r.ready[n:]
	return n, nil
}

func (r *verifyingReader) fill() error {
	n, err := io.ReadFull(r.source, r.buffer)
	if err != nil && !errors.Is(err, io.ErrUnexpectedEOF) && !errors.Is(err, io.EOF) {
		return err
	}
	if n == 0 && r.block == len(r.sums) {
		return io.EOF
	}
	if n == 0 || r.block == len(r.sums) || sha256.Sum256(r.buffer[:n]) != r.sums[r.block] {
		return &ChangedError{from: int64(r.block) * blockLen}
	}
	r.block++
	r.ready = r.buffer[:n]
	return nil
}
