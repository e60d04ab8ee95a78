package backup

import (
	"bufio"
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"hash/crc32"
	"io"
)

var errCompressed = errors.New("the file is compressed with gzip, zstd or xz. Decompress the file, then run the command again")

// Reader reads a backup, and checks that it is complete and undamaged. Its errors are a
// *DamagedError, ErrNewerVersion, errCompressed, or the stream's. Use it from one goroutine.
type Reader struct {
	from   *bufio.Reader
	about  About
	sum    hash.Hash
	offset uint64 // place of the next read
	frames uint64
	last   Kind
	buf    []byte
	err    error // first error, which ended the reading
}

// Frame is a frame of kind Manifest, Pages or Entries. Content is valid until the next one is read.
type Frame struct {
	Kind    Kind
	Offset  uint64
	Content []byte
}

// NewReader reads the header and the description of the backup.
func NewReader(from io.Reader) (*Reader, error) {
	r := newReader(from)
	if err := r.readHeader(); err != nil {
		return nil, err
	}
	f, err := r.frame()
	if err != nil {
		return nil, err
	}
	if f.Kind != kindAbout {
		return nil, r.damaged(f, "about", fmt.Errorf("expected the backup's description, found %v", f.Kind))
	}
	if r.about, err = decodeAbout(f.Content); err != nil {
		return nil, r.damaged(f, "about", err)
	}
	return r, nil
}

func newReader(from io.Reader) *Reader {
	return &Reader{from: bufio.NewReaderSize(from, 256<<10), sum: sha256.New()}
}

// About returns the description that the writer made before it started.
func (r *Reader) About() About { return r.about }

// Offset returns the number of bytes read.
func (r *Reader) Offset() uint64 { return r.offset }

// Next reads one frame. It returns io.EOF at the end, if the backup is complete and nothing follows
// it.
func (r *Reader) Next() (Frame, error) {
	if r.err != nil {
		return Frame{}, r.err
	}
	f, err := r.next()
	r.err = err
	return f, err
}

// Salvage passes on the frames of a backup, also those that are cut off or whose checksum is wrong,
// until it cannot find the next frame. Then it returns the first damage, if there was any.
func Salvage(from io.Reader, yield func(f Frame, intact bool) error) error {
	r := newReader(from)
	first := r.readHeader()
	if errors.Is(first, ErrNewerVersion) {
		return first
	}
	for {
		f, err := r.frame()
		first = cmp.Or(first, err)
		if err := yield(f, err == nil); err != nil {
			return err
		}
		if err != nil && !errors.Is(err, errChecksum) || f.Kind == kindEnd {
			return first
		}
	}
}

func (r *Reader) next() (Frame, error) {
	sum, bytes, frames := r.sum.Sum(nil), r.offset, r.frames
	f, err := r.frame()
	switch {
	case err != nil:
		return Frame{}, err
	case f.Kind == kindEnd:
		return Frame{}, r.ended(f, sum, bytes, frames)
	case f.Kind == kindAbout, f.Kind < r.last:
		return Frame{}, r.damaged(f, f.Kind.String(), fmt.Errorf("this frame is not allowed after the %v frame", r.last))
	}
	r.last = f.Kind
	return f, nil
}

// ended compares the end frame with what came before it. It returns io.EOF if they match.
func (r *Reader) ended(f Frame, sum []byte, before, frames uint64) error {
	le := binary.LittleEndian
	switch c := f.Content; {
	case len(c) != endBytes:
		return r.damaged(f, "end", fmt.Errorf("%d bytes, expected %d", len(c), endBytes))
	case le.Uint64(c) != frames || le.Uint64(c[8:]) != before:
		return r.damaged(f, "end", fmt.Errorf("the end marker declares %d frames with %d bytes in all, but %d frames with %d bytes precede it",
			le.Uint64(c), le.Uint64(c[8:]), frames, before))
	case !bytes.Equal(c[16:], sum):
		return r.damaged(f, "end", fmt.Errorf("the SHA-256 of the preceding data is %x, expected %x", sum, c[16:]))
	}
	switch _, err := r.from.ReadByte(); {
	case errors.Is(err, io.EOF):
		return io.EOF
	case err != nil:
		return err
	}
	return &DamagedError{Offset: r.offset, Part: "what follows the end", Reason: errors.New("unexpected data after the end marker")}
}

func (r *Reader) readHeader() error {
	b := make([]byte, headerBytes)
	if err := r.fill(b, 0, "header"); err != nil {
		return err
	}
	want := header()
	switch {
	case bytes.HasPrefix(b, []byte("\x1f\x8b")), bytes.HasPrefix(b, []byte("\x28\xb5\x2f\xfd")), bytes.HasPrefix(b, []byte("\xfd7zXZ")):
		return errCompressed
	case !bytes.Equal(b[:8], want[:8]):
		return &DamagedError{Part: "header", Reason: errMagic}
	case binary.LittleEndian.Uint32(b[12:]) != crc32.Checksum(b[:12], castagnoli()):
		return &DamagedError{Part: "header", Reason: errChecksum}
	case !bytes.Equal(b, want):
		return fmt.Errorf("%w: format version %d, this program reads %d", ErrNewerVersion, binary.LittleEndian.Uint32(b[8:]), FormatVersion)
	}
	return nil
}

// frame reads any frame and checks it on its own. It checks a length before it allocates memory for
// it.
func (r *Reader) frame() (Frame, error) {
	f := Frame{Offset: r.offset}
	var head [frameBytes]byte
	if err := r.fill(head[:], f.Offset, "frame"); err != nil {
		return f, err
	}
	f.Kind = Kind(head[0])
	part := f.Kind.String()
	if f.Kind < kindAbout || f.Kind > kindEnd || head[1]|head[2]|head[3] != 0 {
		return f, r.damaged(f, "frame", fmt.Errorf("the bytes % x are not a valid frame header", head[:4]))
	}
	length := binary.LittleEndian.Uint32(head[4:])
	if length > MaxFrame {
		return f, r.damaged(f, part, fmt.Errorf("%d bytes, expected at most %d", length, MaxFrame))
	}
	if cap(r.buf) < int(length) {
		r.buf = make([]byte, length)
	}
	f.Content = r.buf[:length]
	if err := r.fill(f.Content, f.Offset, part); err != nil {
		f.Content = f.Content[:r.offset-f.Offset-frameBytes]
		return f, err
	}
	if crc32.Update(crc32.Checksum(head[:8], castagnoli()), castagnoli(), f.Content) != binary.LittleEndian.Uint32(head[8:]) {
		return f, r.damaged(f, part, errChecksum)
	}
	r.frames++
	return f, nil
}

// fill reads all of b. at is the beginning of the part to which b belongs.
func (r *Reader) fill(b []byte, at uint64, part string) error {
	n, err := io.ReadFull(r.from, b)
	r.offset += uint64(n)
	_, _ = r.sum.Write(b[:n]) // it never fails
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return &DamagedError{Offset: at, Part: part, Reason: errCut}
	}
	return err
}

func (r *Reader) damaged(f Frame, part string, reason error) error {
	return &DamagedError{Offset: f.Offset, Part: part, Reason: reason}
}

// Check reads a whole backup. It calls read with the number of bytes read so far, and at the end
// with the total.
func Check(from io.Reader, read func(offset uint64)) (About, error) {
	r, err := NewReader(from)
	if err != nil {
		return About{}, err
	}
	for {
		_, err := r.Next()
		if err != nil && !errors.Is(err, io.EOF) {
			return About{}, err
		}
		if read != nil {
			read(r.Offset())
		}
		if err != nil {
			return r.About(), nil
		}
	}
}
