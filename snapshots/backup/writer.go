package backup

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"hash"
	"io"
)

// Writer writes a backup. After an error, the stream is unusable. Use it from one goroutine.
type Writer struct {
	to     io.Writer
	sum    hash.Hash
	bytes  uint64
	frames uint64
	last   Kind
}

// NewWriter starts a backup with its header and description.
func NewWriter(to io.Writer, about About) (*Writer, error) {
	w := &Writer{to: to, sum: sha256.New()}
	content, err := about.encode()
	if err != nil {
		return nil, err
	}
	if err := w.write(header()); err != nil {
		return nil, err
	}
	return w, w.frame(kindAbout, content)
}

// Frame writes one frame of at most MaxFrame bytes. Frames must come in the order Manifest, Pages,
// Entries.
func (w *Writer) Frame(kind Kind, content []byte) error {
	if kind < Manifest || kind > Entries || kind < w.last {
		return fmt.Errorf("backup: a frame of type %v is not allowed after a frame of type %v", kind, w.last)
	}
	return w.frame(kind, content)
}

// End completes the backup. Without it, readers recognize the backup as cut off.
func (w *Writer) End() error {
	le := binary.LittleEndian
	content := le.AppendUint64(make([]byte, 0, endBytes), w.frames)
	content = le.AppendUint64(content, w.bytes)
	return w.frame(kindEnd, w.sum.Sum(content))
}

// Bytes returns the number of bytes written.
func (w *Writer) Bytes() uint64 { return w.bytes }

func (w *Writer) frame(kind Kind, content []byte) error {
	if len(content) > MaxFrame {
		return fmt.Errorf("backup: a frame has %d bytes, but the limit is %d", len(content), MaxFrame)
	}
	if w.last == kindEnd {
		return fmt.Errorf("backup: cannot write a frame of type %v after the end marker", kind)
	}
	w.last = kind
	w.frames++
	if err := w.write(frameHead(kind, content)); err != nil {
		return err
	}
	return w.write(content)
}

func (w *Writer) write(b []byte) error {
	_, _ = w.sum.Write(b) // it never fails
	w.bytes += uint64(len(b))
	_, err := w.to.Write(b)
	return err
}
