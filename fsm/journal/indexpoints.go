package journal

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"

	"github.com/ballastdb/ballast/internal/vfs"
)

// A segment's index points say where every indexInterval-th entry begins. The newest segment keeps
// them in memory, and each Sync saves them. A full, plain segment has them only in a file in
// Config.Marks, so that memory does not grow with history:
//
//	point | point | ...
//	point: offset 8 | hash before 16 | CRC-32C 4, over the segment's header and these fields
//
// Index points are derived data and never synced. If one is missing or damaged, the segment is read
// once to find them again.

// indexInterval is the number of entries between two index points. Finding an entry reads at most
// that many, and the chain checks them from one index point to the next.
const indexInterval = 32

// indexPoint is the place in the segment where an entry begins, and the chain's hash before it.
type indexPoint struct {
	offset uint64
	before Hash
}

const (
	indexPointLen = 28
	pointsSuffix  = ".marks"
)

func (j *Journal) pointsPath(first uint64) string {
	return filepath.Join(j.pointsDir, segmentName(first, pointsSuffix))
}

// pointsSeed returns the checksum seed that ties index points to their segment.
func pointsSeed(from Position) uint32 { return headerChecksum(encodeHeader(from)) }

func encodeIndexPoint(b []byte, seed uint32, m indexPoint) {
	binary.LittleEndian.PutUint64(b, m.offset)
	binary.LittleEndian.PutUint64(b[8:], m.before[0])
	binary.LittleEndian.PutUint64(b[16:], m.before[1])
	binary.LittleEndian.PutUint32(b[24:], crc32.Update(seed, castagnoli, b[:24]))
}

func decodeIndexPoint(b []byte, seed uint32) (m indexPoint, ok bool) {
	m = indexPoint{binary.LittleEndian.Uint64(b), Hash{binary.LittleEndian.Uint64(b[8:]), binary.LittleEndian.Uint64(b[16:])}}
	return m, binary.LittleEndian.Uint32(b[24:]) == crc32.Update(seed, castagnoli, b[:24])
}

// openPoints creates the directory for index points, and removes index points of segments that are
// gone. Without this directory the journal is slower but complete.
func (j *Journal) openPoints() {
	if j.pointsDir == "" {
		return
	}
	names, err := j.fs.ReadDir(j.pointsDir)
	if errors.Is(err, os.ErrNotExist) {
		err = j.fs.Mkdir(j.pointsDir, 0o700)
	}
	if err != nil {
		j.logger.Warn("the journal's index points cannot be kept: reads of older entries take longer", "error", err)
		j.pointsDir = ""
		return
	}
	here := make(map[string]bool, len(j.segments))
	files, _ := j.fs.ReadDir(j.dir) // the scan has just read it
	for _, first := range numbered(files, damagedSuffix) {
		here[segmentName(first, pointsSuffix)] = true
	}
	for _, s := range j.segments {
		here[segmentName(s.first, pointsSuffix)] = !s.compressed()
	}
	for _, s := range j.suspects {
		here[segmentName(s.first, pointsSuffix)] = true
	}
	for _, name := range names {
		if !here[name] {
			// It may stay, because it is never read.
			_ = j.fs.Remove(filepath.Join(j.pointsDir, name))
		}
	}
}

// savePoints writes the index points of a segment to their file. If that fails, they are found
// again when needed.
func (j *Journal) savePoints(s *segment) {
	if j.pointsDir == "" || len(s.points) == 0 {
		return
	}
	if err := j.panics.Do("saving index points", func() error { return j.writePoints(s) }); err != nil {
		j.logger.Warn("cannot save the index points of a journal segment; the segment will be read again when the points are needed",
			"segment", segmentName(s.first, suffix), "error", err)
		j.dropPoints(s.first)
	}
}

// writePoints writes over the old file, so that a crash leaves the points that have not changed.
func (j *Journal) writePoints(s *segment) (err error) {
	f, err := j.fs.OpenFile(j.pointsPath(s.first), os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	w, seed, b := bufio.NewWriterSize(f, 64<<10), pointsSeed(s.from()), make([]byte, indexPointLen)
	for _, m := range s.points {
		encodeIndexPoint(b, seed, m)
		if _, err := w.Write(b); err != nil {
			return err
		}
	}
	return errors.Join(w.Flush(), f.Truncate(int64(len(s.points)*indexPointLen)))
}

// dropPoints deletes the index points of a segment that changes or is removed.
func (j *Journal) dropPoints(first uint64) {
	if j.pointsDir != "" {
		// Index points that stay do no harm, because they are tied to the segment.
		_ = j.fs.Remove(j.pointsPath(first))
	}
}

// withPoints returns a full segment with all its index points, read from their file or, failing
// that, from the segment's own file. In the second case it covers only the valid part of the
// segment, and fault says what follows.
func (j *Journal) withPoints(s *segment, file vfs.File) (*segment, error) {
	j.indexing.Lock() // one at a time: each needs memory, and the next caller finds the file written
	defer j.indexing.Unlock()
	if points := j.loadPoints(s); points != nil {
		found := *s
		found.points = points
		return &found, nil
	}
	found, err := j.readAgain(s, file)
	if err == nil && found.fault == nil {
		j.savePoints(found)
	}
	return found, err
}

// readAgain reads a whole segment. If the segment has changed, the result covers only its valid
// part and has fault set.
func (j *Journal) readAgain(s *segment, file vfs.File) (*segment, error) {
	now, err := readHeader(file, s.first) // it may have been compressed since s was copied
	if err != nil {
		return nil, err
	}
	found, err := j.scanFile(file, &segmentBounds{from: s.from(), size: s.size, compressed: now.compressed})
	if err != nil {
		return nil, err
	}
	if found.fault == nil && found.until() != s.until() {
		found.fault = fmt.Errorf("%w: the segment ends at %+v, want %+v", ErrCorrupt, found.until(), s.until())
	}
	return found, nil
}

// loadPoints reads all index points of a full segment. It returns nil if any is missing or damaged.
func (j *Journal) loadPoints(s *segment) []indexPoint {
	if j.pointsDir == "" {
		return nil
	}
	n := s.blocks()
	b, err := vfs.ReadFile(j.fs, j.pointsPath(s.first), int64(n*indexPointLen))
	if err != nil || uint64(len(b)) != n*indexPointLen {
		return nil
	}
	points, seed := make([]indexPoint, n), pointsSeed(s.from())
	for i := range points {
		var ok bool
		if points[i], ok = decodeIndexPoint(b[i*indexPointLen:], seed); !ok {
			return nil
		}
	}
	return points
}

// blocks returns how many index points the segment has.
func (s *segment) blocks() uint64 { return (s.count + indexInterval - 1) / indexInterval }

// block returns the part between two index points that contains an entry.
func (s *segment) block(sequence uint64) (block, error) {
	m := (sequence - s.first) / indexInterval
	if sequence > s.until().Sequence || m >= uint64(len(s.points)) {
		return block{}, fmt.Errorf("%w: entry %d cannot be read: its segment is intact only up to entry %d: %w",
			ErrCorrupt, sequence, s.until().Sequence, s.fault)
	}
	b := block{from: s.at(m), to: s.until()}
	if m+1 < uint64(len(s.points)) {
		b.to = s.at(m + 1)
	}
	return b, nil
}

// between does the same as block for a full segment, whose index points are not in memory.
func (c *Cursor) between(s *segment, sequence uint64) (block, error) {
	if c.found == nil {
		if b, ok := c.pointsAround(s, (sequence-s.first)/indexInterval); ok {
			return b, nil
		}
		found, err := c.j.withPoints(s, c.file)
		if err != nil {
			return block{}, err
		}
		c.found = found
	}
	return c.found.block(sequence)
}

// pointsAround reads the index point of block m and the next one. ok is false if they cannot be
// read.
func (c *Cursor) pointsAround(s *segment, m uint64) (b block, ok bool) {
	if c.j.pointsDir == "" {
		return b, false
	}
	if c.points == nil {
		f, err := c.j.fs.OpenFile(c.j.pointsPath(s.first), os.O_RDONLY, 0)
		if err != nil {
			return b, false
		}
		c.points = f
	}
	n := min(2, s.blocks()-m)
	if _, err := c.points.ReadAt(c.two[:n*indexPointLen], int64(m*indexPointLen)); err != nil {
		return b, false
	}
	places := [2]Position{1: s.until()}
	for i := range n {
		found, ok := decodeIndexPoint(c.two[i*indexPointLen:], c.seed)
		if !ok {
			return b, false
		}
		places[i] = s.place(m+i, found)
	}
	b.from, b.to = places[0], places[1]
	return b, b.from.Bytes < b.to.Bytes && b.to.Bytes <= s.until().Bytes
}
