package journal

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/ballastdb/ballast/internal/vfs"
)

// scanBuffer is how much of a segment is read at once.
const scanBuffer = 256 << 10

// unsureSegments is how many of the newest segments the next Sync syncs after a start, because an
// earlier process may have been killed before it synced them. The kernel has long since written
// older ones.
const unsureSegments = 16

// scan finds the segments. It trusts a segment that is compressed, or leads to the next one,
// without reading its entries, unless whole is set.
func (j *Journal) scan(whole bool) error {
	firsts, err := j.list()
	if err != nil {
		return err
	}
	// An earlier process may have been killed before it synced the directory.
	j.dirty = len(firsts) > 0
	ends, err := j.readEnds(firsts)
	if err != nil {
		return err
	}
	for i := range ends {
		trusted := !whole && (ends[i].compressed != nil || i+1 < len(ends) && ends[i].leadsTo(&ends[i+1], j.format))
		if err := j.scanSegment(&ends[i], trusted, &ends[min(i+1, len(ends)-1)]); err != nil {
			return err
		}
	}
	for i, s := range j.segments {
		if i < len(j.segments)-unsureSegments {
			s.synced = s.size
		}
	}
	for i, s := range j.segments {
		if s.count == 0 && s.fault == nil && i < len(j.segments)-1 {
			s.fault = errors.New("it has no entries")
		}
		if s.fault != nil {
			j.undecided = true
			j.logger.Warn("a segment of the journal ends early", "segment", segmentName(s.first, suffix), "sequence", s.until().Sequence+1,
				"bytes", s.until().Bytes, "reason", s.fault)
		}
	}
	for _, s := range j.suspects {
		j.undecided = true
		j.logger.Warn("a file cannot be used as a segment of the journal", "segment", segmentName(s.first, suffix), "reason", s.reason)
	}
	return nil
}

// list returns the first sequence numbers of the segments' files, in order. It refuses a directory
// that has foreign files, and creates the directory if there is none.
func (j *Journal) list() ([]uint64, error) {
	names, err := j.fs.ReadDir(j.dir)
	if errors.Is(err, os.ErrNotExist) {
		if err = j.fs.Mkdir(j.dir, 0o700); err == nil {
			err = j.fs.SyncDir(filepath.Dir(j.dir))
		}
	}
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		if _, _, ok := parseName(name); !ok && !isDraft(name) {
			return nil, fmt.Errorf("unexpected file %s in the journal directory: move it elsewhere", name)
		}
	}
	return numbered(names, suffix), nil
}

// numbered returns the numbers in the file names that have an ending, in order.
func numbered(names []string, ending string) (numbers []uint64) {
	for _, name := range names {
		if number, has, ok := parseName(name); ok && has == ending {
			numbers = append(numbers, number)
		}
	}
	slices.Sort(numbers)
	return numbers
}

// endLen is how many of a segment's last bytes Format.Ends gets at least.
const endLen = 8

// segmentBounds is what the first and the last bytes of a segment's file say.
type segmentBounds struct {
	first uint64 // from the file's name
	from  Position
	unfit error  // why it is not a valid segment
	size  uint64 // total length of its entries
	last  [endLen]byte

	compressed *segment // nil: the file is plain
}

// readEnds reads the ends of the segments, several at a time. There may be thousands, and each can
// take a while on a slow disk.
func (j *Journal) readEnds(firsts []uint64) ([]segmentBounds, error) {
	found := make([]segmentBounds, len(firsts))
	var readers errgroup.Group
	readers.SetLimit(32)
	for i, first := range firsts {
		readers.Go(func() (err error) {
			found[i], err = j.readEndsOf(j.path(first), first)
			return err
		})
	}
	return found, readers.Wait()
}

func (j *Journal) readEndsOf(path string, first uint64) (e segmentBounds, err error) {
	f, err := j.fs.OpenFile(path, os.O_RDONLY, 0)
	if err != nil {
		return e, err
	}
	defer f.Close()
	e, err = readHeader(f, first)
	if err != nil || e.unfit != nil || e.compressed != nil {
		return e, err
	}
	size, err := f.Size()
	if e.size = uint64(size) - headerLen; err != nil || e.size < uint64(len(e.last)) {
		return e, err
	}
	_, err = tolerantFile{f}.ReadAt(e.last[:], size-int64(len(e.last)))
	return e, err
}

// leadsTo reports whether a segment ends where the next one begins.
func (e *segmentBounds) leadsTo(next *segmentBounds, format Format) bool {
	return e.unfit == nil && next.unfit == nil && next.from.Sequence > e.from.Sequence && next.from.Bytes == e.from.Bytes+e.size &&
		format.Ends(e.last[:], next.from.Hash)
}

// scanSegment adds the valid part of a segment. If it is trusted, its table or the next header
// describes it completely; otherwise its entries are read. It fails if the file cannot be
// read, or must not be touched.
func (j *Journal) scanSegment(e *segmentBounds, trusted bool, next *segmentBounds) (err error) {
	if e.unfit == nil && e.from.Sequence <= j.end.Sequence && e.from != j.end {
		e.unfit = fmt.Errorf("the segment begins after entry %d, byte %d, hash %016x, "+
			"but the previous segment ends after entry %d, byte %d, hash %016x",
			e.from.Sequence, e.from.Bytes, e.from.Hash, j.end.Sequence, j.end.Bytes, j.end.Hash)
	}
	if e.unfit != nil {
		j.suspects = append(j.suspects, misplacedFile{e.first, e.unfit})
		return nil
	}
	s := newSegment(e.from)
	switch {
	case !trusted:
		s, err = j.openSegment(j.path(e.first), e)
	case e.compressed != nil:
		s = e.compressed
		j.noteCompressed(s.size, s.stored)
	default:
		s.count, s.size, s.after = next.from.Sequence-e.from.Sequence, e.size, next.from.Hash
	}
	if err != nil {
		return fmt.Errorf("cannot read %s: %w", j.path(e.first), err)
	}
	if n := len(j.segments); n > 0 {
		if err := j.segments[n-1].rest(); err != nil {
			return errors.Join(err, s.rest())
		}
	}
	j.segments, j.end = append(j.segments, s), s.until()
	return nil
}

// openSegment reads the entries of a segment's file. A plain one stays open for writing.
func (j *Journal) openSegment(path string, e *segmentBounds) (*segment, error) {
	file, err := j.fs.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	s, err := j.scanFile(file, e)
	if err != nil || s.compressed() {
		return s, errors.Join(err, file.Close())
	}
	s.file = file
	return s, nil
}

// scanFile returns the valid part of a segment's file of either form.
func (j *Journal) scanFile(file vfs.File, e *segmentBounds) (*segment, error) {
	if e.compressed == nil {
		s := newSegment(e.from)
		return s, j.scanEntries(bufio.NewReaderSize(io.NewSectionReader(tolerantFile{file}, headerLen, int64(e.size)), scanBuffer), s)
	}
	s, err := j.scanCompressed(file, e.compressed, e.compressed.until().Sequence, io.Discard)
	if err != nil {
		return nil, err
	}
	s.points, s.synced = nil, s.size
	return s, nil
}

// rest closes the file of a segment that will not be written again, and frees its index points.
func (s *segment) rest() (err error) {
	if s.file != nil {
		err = s.file.Close()
	}
	s.file, s.points = nil, nil
	return err
}

// settle makes a full segment durable and closes its file.
func (s *segment) settle() error {
	err := errors.Join(s.file.Sync(), s.file.Close())
	s.file, s.synced = nil, s.size
	return err
}

// readHeader returns where a segment begins, and for a compressed one also where it ends.
func readHeader(file vfs.File, first uint64) (segmentBounds, error) {
	file = tolerantFile{file}
	b := make([]byte, headerLen)
	n, err := file.ReadAt(b, 0)
	if err != nil && !errors.Is(err, io.EOF) {
		return segmentBounds{}, err
	}
	h, unfit := decodeHeader(b[:n])
	e := segmentBounds{first: first, from: h.from, unfit: unfit}
	switch {
	case errors.Is(unfit, ErrNewerVersion):
		return e, unfit
	case unfit != nil:
	case h.from.Sequence+1 != first:
		e.unfit = fmt.Errorf("the segment's file name says that it begins with entry %d, but its header says entry %d", first, h.from.Sequence+1)
	case h.compressed > 0:
		e.compressed, e.unfit, err = describeCompressed(file, h)
		return e, err
	}
	return e, nil
}

// scanEntries adds the valid entries after a segment's header. If the file has more bytes after
// them, fault says what is wrong there.
func (j *Journal) scanEntries(r *bufio.Reader, s *segment) error {
	for {
		entry, more, err := j.nextEntry(r)
		if err == nil && more {
			var after Hash
			if after, err = j.format.Chain(s.after, s.first+s.count, entry); err == nil {
				s.add(len(entry), after)
				continue
			}
			err = fmt.Errorf("%w: %w", ErrCorrupt, err)
		}
		if errors.Is(err, ErrCorrupt) {
			s.fault, err = err, nil
		}
		return err
	}
}

// nextEntry returns the next entry, valid until the next read. more is false at the end. It fails
// with ErrCorrupt if the entry is torn.
func (j *Journal) nextEntry(r *bufio.Reader) (entry []byte, more bool, err error) {
	b, err := r.Peek(j.format.MaxSize())
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, false, err
	}
	if len(b) == 0 {
		return nil, false, nil
	}
	n, err := j.format.Size(b)
	if err != nil {
		return nil, false, fmt.Errorf("%w: %w", ErrCorrupt, err)
	}
	if n <= 0 || n > len(b) {
		return nil, false, fmt.Errorf("%w: torn entry: only %d of its bytes are present", ErrCorrupt, len(b))
	}
	if _, err := r.Discard(n); err != nil {
		return nil, false, err
	}
	return b[:n], true, nil
}

func removeIfThere(fsys vfs.FS, path string) error {
	if err := fsys.Remove(path); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return nil
}
