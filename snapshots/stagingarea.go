package snapshots

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/ballastdb/ballast/fsm/page"
	"github.com/ballastdb/ballast/internal/vfs"
)

// The staging area consists of a pack that no manifest names yet, and a list of the pages in it.
// snapshots/README.md describes the format, and what survives which crash.
const (
	areaSuffix     = ".staged"
	areaMagic      = "BLSTSTAG"
	areaHeader     = 24
	areaEntryBytes = 48
	areaSeed       = 0x73746167656470
	maxAreaSize    = 1 << 30
)

func areaName(number uint64) string { return fmt.Sprintf("%016x%s", number, areaSuffix) }

// area is the staging area. Its pages are checked at every read, so its list may be wrong, or
// become durable in any order. If it names a page that is not there, the page is just requested
// again. After an error of add or save, the area is unusable and must be discarded. For one
// goroutine.
type area struct {
	fs       vfs.FS
	dir      string
	number   uint64
	format   fileFormat
	pack     *packWriter
	list     vfs.File
	listEnd  int64
	pages    map[page.ID]pageRef // newest version of each page; the field pack is not used
	unsaved  []byte              // entries that are not in the list yet
	unsynced int                 // listed pages that may not survive a power failure
	closed   bool
}

// createArea creates an empty area.
func createArea(fsys vfs.FS, dir string, number uint64, format fileFormat) (*area, error) {
	a := &area{fs: fsys, dir: dir, number: number, format: format, pages: map[page.ID]pageRef{}, listEnd: areaHeader}
	if err := a.open(os.O_CREATE | os.O_TRUNC); err != nil {
		return nil, errors.Join(err, a.discard())
	}
	_, err := a.list.WriteAt(areaHead(number, format), 0)
	if err == nil {
		err = a.start(packHeader)
	}
	if err == nil {
		err = fsys.SyncDir(dir) // otherwise save would not make anything durable
	}
	if err != nil {
		return nil, errors.Join(err, a.discard())
	}
	return a, nil
}

// openArea opens the area that an earlier run has left. If it fails, it has removed the area.
func openArea(fsys vfs.FS, dir string, number uint64) (*area, error) {
	a := &area{fs: fsys, dir: dir, number: number, pages: map[page.ID]pageRef{}, listEnd: areaHeader}
	err := a.open(0)
	var end uint64
	if err == nil {
		end, err = a.load()
	}
	if err == nil {
		err = a.list.Truncate(a.listEnd)
	}
	if err == nil {
		err = a.pack.file.Truncate(int64(end))
	}
	if err == nil {
		err = a.start(end)
	}
	if err != nil {
		return nil, errors.Join(err, a.discard())
	}
	return a, nil
}

func areaHead(number uint64, format fileFormat) []byte {
	b := append(make([]byte, 0, areaHeader), areaMagic...)
	b = binary.LittleEndian.AppendUint32(b, uint32(format))
	b = binary.LittleEndian.AppendUint32(b, 0)
	return binary.LittleEndian.AppendUint64(b, number)
}

func (a *area) listPath() string { return filepath.Join(a.dir, areaName(a.number)) }
func (a *area) packPath() string { return filepath.Join(a.dir, packName(a.number)) }

// open opens both files.
func (a *area) open(flag int) error {
	file, err := a.fs.OpenFile(a.packPath(), os.O_RDWR|flag, 0o600)
	if err != nil {
		return err
	}
	a.pack = &packWriter{fs: a.fs, path: a.packPath(), file: file, by: defaultSteps(), staged: true}
	a.list, err = a.fs.OpenFile(a.listPath(), os.O_RDWR|flag, 0o600)
	return err
}

// start makes the pack continue at an offset. It rewrites the pack's header, which may not have
// survived.
func (a *area) start(offset uint64) error {
	a.pack.offset, a.pack.out, a.pack.synced = offset, offset, offset
	a.pack.format = a.format
	a.pack.buf = bufio.NewWriterSize(io.NewOffsetWriter(a.pack.file, int64(offset)), int(a.pack.by.piece))
	_, err := a.pack.file.WriteAt(packHead(a.number, a.format), 0)
	return err
}

// load reads the list up to where it was torn, and returns the end of the pages that it names.
func (a *area) load() (end uint64, err error) {
	size, err := a.pack.file.Size()
	if err != nil {
		return 0, err
	}
	b, err := vfs.ReadFile(a.fs, a.listPath(), maxAreaSize)
	if err != nil {
		return 0, err
	}
	end = packHeader
	if len(b) >= areaHeader {
		a.format = fileFormat(binary.LittleEndian.Uint32(b[8:]))
	}
	if !a.format.known() || string(b[:areaHeader]) != string(areaHead(a.number, a.format)) {
		return end, fmt.Errorf("snapshots: %s: %w", a.listPath(), errMagic)
	}
	for b = b[areaHeader:]; len(b) >= areaEntryBytes; b = b[areaEntryBytes:] {
		id, ref, ok := decodeAreaEntry(b[:areaEntryBytes])
		if !ok || !a.format.allows(ref) {
			break
		}
		a.listEnd += areaEntryBytes
		last := ref.offset + a.format.padded(ref.length+ref.patch.length)
		if ref.offset >= packHeader && last >= ref.offset && last <= uint64(size) {
			a.pages[id] = ref
			end = max(end, last)
		}
	}
	return end, nil
}

func appendAreaEntry(b []byte, id page.ID, ref pageRef) []byte {
	at, le := len(b), binary.LittleEndian
	b = le.AppendUint16(b, uint16(id.Table))
	b = le.AppendUint16(b, uint16(ref.patch.length))
	b = le.AppendUint32(b, ref.length)
	b = le.AppendUint64(b, id.Number)
	b = le.AppendUint64(b, ref.index)
	b = le.AppendUint64(b, ref.checksum)
	b = le.AppendUint64(b, ref.offset)
	lo, _ := page.Hash(areaSeed, b[at:])
	return le.AppendUint64(b, lo)
}

func decodeAreaEntry(b []byte) (id page.ID, ref pageRef, ok bool) {
	le := binary.LittleEndian
	lo, _ := page.Hash(areaSeed, b[:40])
	id = page.ID{Table: b[0], Number: le.Uint64(b[8:])}
	ref = pageRef{index: le.Uint64(b[16:]), checksum: le.Uint64(b[24:]), offset: le.Uint64(b[32:]), length: le.Uint32(b[4:])}
	if length := le.Uint16(b[2:]); length > 0 {
		ref.patch = extent{offset: ref.offset + uint64(ref.length), length: uint32(length)}
	}
	return id, ref, lo == le.Uint64(b[40:]) && b[1] == 0
}

// add writes the stored form of a page. A patch directly follows its base.
func (a *area) add(p page.Page, checksum uint64, s stored) (ref pageRef, err error) {
	ref = pageRef{index: p.Index, checksum: checksum}
	ref.extent, err = a.pack.add(s.base)
	if err == nil && len(s.patch) > 0 {
		ref.patch, err = a.pack.add(s.patch)
	}
	if err != nil {
		return pageRef{}, err
	}
	a.pages[p.ID] = ref
	a.unsaved = appendAreaEntry(a.unsaved, p.ID, ref)
	return ref, nil
}

// get reads the stored version of a page into buf, which has page.Size bytes, and checks it. It
// returns false if there is no valid one.
func (a *area) get(id page.ID, buf []byte) (pageRef, bool, error) {
	ref, ok := a.pages[id]
	if !ok {
		return ref, false, nil
	}
	if ref.offset+ref.bytes() > a.pack.offset-uint64(a.pack.buf.Buffered()) {
		if err := a.pack.buf.Flush(); err != nil {
			return ref, false, err
		}
	}
	p := packSet{{file: a.pack.file, path: a.pack.path, format: a.format}}
	if err := p.read(id, ref, buf); err != nil {
		delete(a.pages, id) // torn by a power failure, or damaged
		return ref, false, nil
	}
	return ref, true, nil
}

// write adds new pages to the list, so that they survive the end of the process.
func (a *area) write() error {
	if len(a.unsaved) == 0 {
		return nil
	}
	if err := a.pack.buf.Flush(); err != nil {
		return err
	}
	if _, err := a.list.WriteAt(a.unsaved, a.listEnd); err != nil {
		return err
	}
	a.listEnd += int64(len(a.unsaved))
	a.unsynced += a.unsavedPages()
	a.unsaved = a.unsaved[:0]
	return nil
}

// save makes the new pages and the list durable.
func (a *area) save() error {
	if err := a.write(); err != nil || a.unsynced == 0 {
		return err
	}
	if err := a.pack.file.Sync(); err != nil {
		return err
	}
	if err := a.list.Sync(); err != nil {
		return err
	}
	a.unsynced = 0
	return nil
}

// unsavedPages returns how many pages were added but not listed.
func (a *area) unsavedPages() int { return len(a.unsaved) / areaEntryBytes }

// newest returns the index of the newest page.
func (a *area) newest() (index uint64) {
	for _, ref := range a.pages {
		index = max(index, ref.index)
	}
	return index
}

// waste returns how many bytes a snapshot with this manifest cannot use, and how many it can.
func (a *area) waste(m *Manifest) (waste, useful uint64) {
	for id, ref := range a.pages {
		if i, ok := m.find(id); ok && m.pages[i].index >= ref.index {
			useful += ref.bytes()
		}
	}
	return a.pack.offset - min(a.pack.offset, useful), useful
}

// moveTo copies the pages that a snapshot with this manifest can use.
func (a *area) moveTo(to *area, m *Manifest) error {
	c, buf := new(codec), make([]byte, page.Size)
	for id := range a.pages {
		i, ok := m.find(id)
		if !ok || m.pages[i].index < a.pages[id].index {
			continue
		}
		ref, ok, err := a.get(id, buf)
		if err != nil {
			return err
		}
		if !ok {
			continue
		}
		p := page.Page{ID: id, Index: ref.index, RecordSize: m.recordSize(id.Table), Data: buf}
		if _, err := to.add(p, ref.checksum, stored{base: c.encode(to.format, p)}); err != nil {
			return err
		}
	}
	return to.save()
}

// close closes the files and keeps them for the next run.
func (a *area) close() error {
	if a.closed {
		return nil
	}
	a.closed = true
	var errs []error
	if a.pack != nil {
		errs = append(errs, a.pack.file.Close())
	}
	if a.list != nil {
		errs = append(errs, a.list.Close())
	}
	return errors.Join(errs...)
}

// forget removes the list, because the pack has become part of a snapshot.
func (a *area) forget() error {
	return errors.Join(a.close(), a.fs.Remove(a.listPath()))
}

// discard removes both files. It removes the list first, because the next start removes a pack
// without a list.
func (a *area) discard() error {
	errs := []error{a.close()}
	for _, path := range []string{a.listPath(), a.packPath()} {
		if err := a.fs.Remove(path); err != nil && !errors.Is(err, os.ErrNotExist) {
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}
