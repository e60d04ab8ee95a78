package snapshots

import (
	"bufio"
	"encoding/binary"
	"errors"
	"io"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	"github.com/ballastdb/ballast/fsm/page"
	"github.com/ballastdb/ballast/internal/vfs"
)

const (
	packMagic  = "BLSTPACK"
	packHeader = 24
)

// packWriter writes a pack. It uses a temporary name, unless the pack belongs to the staging area.
type packWriter struct {
	fs     vfs.FS
	path   string // final name
	file   vfs.File
	buf    *bufio.Writer
	format fileFormat
	by     steps
	pace   func(bytes int) // waits until this many bytes may be written; nil: no limit
	offset uint64
	out    uint64 // everything before it was sent to the device, but may not be durable
	synced uint64 // everything before it is durable
	staged bool   // the file has its final name, and the staging area closes and removes it
}

// steps says how a pack is written. The raft log is on the same disk, and its fsyncs wait while the
// disk is busy. A pack can have gigabytes, so at most one piece of it is written at a time. There
// is no fsync after each piece: fsyncs also delay appends to the journal, which happen while the
// state machine is locked.
type steps struct {
	piece uint64 // bytes written out before the next piece starts
	// Bytes between two fsyncs, which limits what the device's own cache holds for the next one.
	sync uint64
	free int64 // bytes of a file that are freed at a time
	// stay is how much of the end of a pack stays in the kernel's page cache. It covers everything
	// that snapshots usually write, for a restart and for members that catch up. Under lasting load
	// a snapshot writes gigabytes, and getting new memory for them is slow on some virtual
	// machines.
	stay uint64
}

func defaultSteps() steps {
	return steps{piece: 256 << 10, sync: 32 << 20, free: vfs.FreeStep, stay: 256 << 20}
}

func createPack(fsys vfs.FS, path string, number uint64, format fileFormat, by steps, pace func(int)) (*packWriter, error) {
	f, err := fsys.OpenFile(path+vfs.TempSuffix, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return nil, err
	}
	w := &packWriter{
		fs: fsys, path: path, file: f, buf: bufio.NewWriterSize(f, int(by.piece)), format: format, by: by, pace: pace, offset: packHeader,
	}
	if _, err := w.buf.Write(packHead(number, format)); err != nil {
		return nil, errors.Join(err, w.abort())
	}
	return w, nil
}

func packHead(number uint64, format fileFormat) []byte {
	b := append(make([]byte, 0, packHeader), packMagic...)
	b = binary.LittleEndian.AppendUint32(b, uint32(format))
	b = binary.LittleEndian.AppendUint32(b, 0)
	return binary.LittleEndian.AppendUint64(b, number)
}

// add writes a part of a page, and returns its offset and length.
func (w *packWriter) add(b []byte) (extent, error) {
	at := extent{offset: w.offset, length: uint32(len(b))}
	padded := w.format.padded(at.length)
	if _, err := w.buf.Write(b); err != nil {
		return at, err
	}
	if _, err := w.buf.Write(make([]byte, int(padded)-len(b))); err != nil {
		return at, err
	}
	w.offset += padded
	if w.offset-w.out < w.by.piece {
		return at, nil
	}
	return at, w.writeOut()
}

// writeOut writes the completed piece to the device, when pace allows it.
func (w *packWriter) writeOut() error {
	if w.pace != nil {
		w.pace(int(w.offset - w.out))
	}
	if err := w.buf.Flush(); err != nil {
		return err
	}
	if w.offset-w.synced >= w.by.sync {
		w.out, w.synced = w.offset, w.offset
		if err := w.file.Sync(); err != nil || w.offset <= w.by.stay {
			return err
		}
		vfs.Forget(w.file, int64(w.offset-w.by.stay))
		return nil
	}
	from := w.out
	w.out = w.offset
	return w.file.WriteBack(int64(from), int64(w.offset-from))
}

// finish makes the pack durable under its final name.
func (w *packWriter) finish() error {
	err := w.buf.Flush()
	if err == nil {
		err = w.file.Sync()
	}
	if w.staged && err == nil {
		return w.fs.SyncDir(filepath.Dir(w.path))
	} else if w.staged {
		return err
	}
	if err = errors.Join(err, w.file.Close()); err != nil {
		return errors.Join(err, w.fs.Remove(w.path+vfs.TempSuffix))
	}
	if err := w.fs.Rename(w.path+vfs.TempSuffix, w.path); err != nil {
		return errors.Join(err, w.fs.Remove(w.path+vfs.TempSuffix))
	}
	// A crash after this point leaves a complete pack that no manifest names. Opening the store
	// removes it.
	return w.fs.SyncDir(filepath.Dir(w.path))
}

func (w *packWriter) abort() error {
	if w.staged {
		return nil
	}
	return errors.Join(w.file.Close(), w.fs.Remove(w.path+vfs.TempSuffix))
}

// pack is an open pack.
type pack struct {
	file   vfs.File
	path   string
	number uint64
	format fileFormat

	// unfit means that a start would refuse the file: it is gone, or has a wrong header or length.
	// Its pages may still be readable.
	unfit atomic.Bool

	mu  sync.Mutex
	bad map[uint64]bool // offsets of pages that were found damaged
}

// damaged reports whether the page at an offset was found damaged. The next snapshot then writes
// the page again instead of reusing it.
func (p *pack) damaged(offset uint64) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.bad[offset] || p.unfit.Load()
}

// damage returns the error for a page that could not be read, and records the page if it is
// damaged.
func (p *pack) damage(id page.ID, offset uint64, reason error) error {
	if !vfs.IsDamage(reason) {
		return readError(p.path, reason)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.bad == nil {
		p.bad = map[uint64]bool{}
	}
	p.bad[offset] = true
	return &DamagedError{File: p.path, Page: &id, Reason: reason}
}

// openPack opens a pack and checks its header and length.
func openPack(fsys vfs.FS, path string, ref packRef, format fileFormat) (*pack, error) {
	f, err := fsys.OpenFile(path, os.O_RDONLY, 0)
	if err != nil {
		return nil, readError(path, err)
	}
	if err := checkPack(f, ref, format); err != nil {
		return nil, readError(path, errors.Join(err, f.Close()))
	}
	return &pack{file: f, path: path, number: ref.number, format: format}, nil
}

// packByName returns a pack that opens its file for each read. So it reads what a start would find,
// and not a file that was deleted or replaced.
func packByName(fsys vfs.FS, path string, number uint64, format fileFormat) *pack {
	return &pack{file: namedFile{fs: fsys, path: path}, path: path, number: number, format: format}
}

// namedFile is the file of packByName.
type namedFile struct {
	vfs.File
	fs   vfs.FS
	path string
}

// ReadAt implements vfs.File.
func (n namedFile) ReadAt(b []byte, offset int64) (int, error) {
	f, err := n.fs.OpenFile(n.path, os.O_RDONLY, 0)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	return f.ReadAt(b, offset)
}

// Close implements vfs.File.
func (namedFile) Close() error { return nil }

func checkPack(f vfs.File, ref packRef, format fileFormat) error {
	size, err := f.Size()
	if err != nil {
		return err
	}
	if uint64(size) != ref.length {
		return errShort
	}
	head := make([]byte, packHeader)
	if _, err := f.ReadAt(head, 0); err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	switch {
	case string(head[:8]) != packMagic:
		return errMagic
	case string(head) != string(packHead(ref.number, format)):
		return errMeaning
	}
	return nil
}
