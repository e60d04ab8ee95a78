package logstore

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/hashicorp/raft"
	"github.com/hashicorp/raft-wal/metadb"
	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"

	"github.com/ballastdb/ballast/internal/vfs"
)

// walMetaFile is what a wal keeps beside its segments.
type walMetaFile struct {
	list     types.PersistentState
	metadata metadata
	// damage says why raft-wal must not open the file, even if the metadata is intact.
	damage error
}

func readWALMetaFile(dir string) (walMetaFile, error) {
	file, err := vfs.OS{}.OpenFile(filepath.Join(dir, metadb.FileName), os.O_RDONLY, 0)
	if errors.Is(err, fs.ErrNotExist) {
		lost := fmt.Errorf("its file %s is missing", metadb.FileName)
		return walMetaFile{metadata: metadata{lost: lost}, damage: lost}, nil
	}
	if err != nil {
		return walMetaFile{}, err
	}
	defer file.Close()
	bolt := openBoltFile(file)
	records := walMetaFile{metadata: bolt.metadata(metadb.StableBucket)}
	if list, found := bolt.metadata(metadb.MetaBucket).values[metadb.MetaKey]; !found || decodeList(list, &records.list) != nil {
		records.list = types.PersistentState{}
		bolt.note(errors.New("the list of segments cannot be read"))
	}
	bolt.checkFreePages()
	records.damage = bolt.damage
	return records, bolt.err
}

// decodeList refuses unknown fields, because a damaged name would leave its value at zero.
func decodeList(data []byte, list *types.PersistentState) error {
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.DisallowUnknownFields()
	return decoder.Decode(list)
}

// segmentNamed returns what a file's name says about a segment, or false if it names none.
func segmentNamed(name string) (info types.SegmentInfo, ok bool) {
	_, err := fmt.Sscanf(name, "%020d-%016x.wal", &info.BaseIndex, &info.ID)
	return info, err == nil && name == segment.FileName(info)
}

// findSegments returns the segments in a directory, in the order in which they were made. It goes
// by the files' names, because the list of segments has no checksum.
func findSegments(fsys vfs.FS, dir string, list types.PersistentState) ([]types.SegmentInfo, error) {
	names, err := fsys.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	var found []types.SegmentInfo
	for _, name := range names {
		if info, isSegment := segmentNamed(name); isSegment {
			found = append(found, info)
		}
	}
	slices.SortFunc(found, func(a, b types.SegmentInfo) int { return cmp.Compare(a.ID, b.ID) })
	if n := len(list.Segments); n > 0 { // a new segment is listed before its file is made
		tail := list.Segments[n-1]
		if tail.ID+1 == list.NextSegmentID && tail.MinIndex == tail.BaseIndex && (len(found) == 0 || found[len(found)-1].ID < tail.ID) {
			found = append(found, tail)
		}
	}
	return found, nil
}

// readWAL reads the segments. Each one replaces the entries of older ones from its first index on.
func (r *SalvagedLog) readWAL(fsys vfs.FS, dir string, records walMetaFile) error {
	segments, err := findSegments(fsys, dir, records.list)
	if err != nil {
		return err
	}
	r.EndLost = len(segments) == 0
	for i, info := range segments {
		r.locations, r.Last = r.locations[:position(r.locations, info.BaseIndex)], max(info.BaseIndex, 1)-1
		if i == 0 || info.BaseIndex < r.First {
			r.First = info.BaseIndex
		}
		data, err := r.readSegment(fsys, filepath.Join(dir, segment.FileName(info)))
		if err != nil {
			return err
		}
		scan := scanSegment(data, r.Last, int32(len(r.files)-1))
		if i == len(segments)-1 {
			r.Last, r.EndLost = scan.findEnd(data, records.metadata)
		}
		r.locations = append(r.locations, scan.locations...)
	}
	if listed := records.list.Segments; len(listed) > 0 && listed[0].MinIndex > 0 {
		r.First = min(r.First, listed[0].MinIndex)
	}
	r.finish(records.metadata)
	return nil
}

// readSegment returns a segment without most of its unused space, or nothing if it has no file.
func (r *SalvagedLog) readSegment(fsys vfs.FS, path string) ([]byte, error) {
	file, err := r.open(fsys, path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	size, err := file.Size()
	var data []byte
	piece := make([]byte, min(size, tailPiece))
	for offset := int64(0); offset < size && err == nil; offset += tailPiece {
		if err = readOrZero(file, piece, offset); !isZero(piece) {
			data = append(append(data, make([]byte, int(offset)-len(data))...), piece...)
		}
	}
	return data, err
}

// Sizes within an entry, as raft-wal's BinaryCodec writes it.
const (
	timeBytes     = 15
	smallestFrame = frameHeader + 5 + timeBytes
)

// segmentScan is what scanSegment has found.
type segmentScan struct {
	locations []location
	// before is the index before the segment's first, and last that of its last known frame.
	before, last uint64
	// appends has the offsets at which an append may begin.
	appends []int
	// explained is the offset after the last frame of an entry or an index.
	explained int
}

// scanSegment finds the intact entries of a segment. An entry says where it ends and has its own
// checksum, so it is found even if the frames before it are lost.
func scanSegment(data []byte, before uint64, file int32) *segmentScan {
	s := &segmentScan{before: before, last: before, appends: []int{0}, explained: segmentHeader}
	previous := location{index: before}
	previousEnd := segmentHeader
	vouched := 0
	for at, used := segmentHeader, len(bytes.TrimRight(data, "\x00")); at+frameHeader < used; {
		log, size := decodeWALEntry(data[at+frameHeader:])
		fits := log != nil && log.Term >= max(previous.term, 1) &&
			log.Index > previous.index && log.Index-previous.index-1 <= uint64((at-previousEnd)/smallestFrame)
		if fits && !hasChecksum(log) && at >= vouched { // an older release wrote it: its append's checksum decides
			if a := readAppend(data, s.appends[len(s.appends)-1]); a.intact {
				vouched = a.end
			}
		}
		if fits && (hasChecksum(log) || at < vouched) && stripChecksum(log) == nil {
			previous = location{log.Index, log.Term, int64(at + frameHeader), int32(size), file}
			at += frameHeader + padded(size)
			s.locations = append(s.locations, previous)
			s.last = log.Index
			s.explained = at
			previousEnd = at
			continue
		}
		at = s.skip(data, at)
	}
	return s
}

// skip returns where to look next, if there is no intact entry at an offset.
func (s *segmentScan) skip(data []byte, at int) int {
	kind := binary.LittleEndian.Uint32(data[at:])
	if kind == uint32(segment.FrameCommit) {
		s.appends = append(s.appends, at+frameHeader)
	}
	next := at + frameHeader + padded(int(binary.LittleEndian.Uint32(data[at+4:])))
	if kind != uint32(segment.FrameEntry) && kind != uint32(segment.FrameIndex) || !isFrame(data, next) || at > s.explained+frameHeader {
		return at + frameHeader
	}
	if kind == uint32(segment.FrameEntry) {
		s.last++
	}
	s.explained = next
	return next
}

func isFrame(data []byte, at int) bool {
	return at+frameHeader <= len(data) && data[at] >= segment.FrameEntry && data[at] <= segment.FrameCommit && isZero(data[at+1:at+4])
}

func padded(size int) int { return (size + frameHeader - 1) / frameHeader * frameHeader }

// findEnd returns the last index of the newest segment, and whether damage may hide later entries.
// It drops the pieces of an append that a crash has torn.
func (s *segmentScan) findEnd(data []byte, meta metadata) (last uint64, lost bool) {
	start, end := 0, s.before
	for _, at := range slices.Backward(s.appends) {
		if a := readAppend(data, at); a.intact && a.entries > 0 {
			start, end = a.end, a.first+a.entries-1
			break
		}
	}
	end, damage := scanAppends(data, start, end)
	if damage != nil || meta.lost != nil || end < meta.numbers(endKey, 1)[0] {
		return s.last, damage != nil && len(bytes.TrimRight(data, "\x00"))-s.explained >= smallestFrame
	}
	at := position(s.locations, end+1)
	for ; at < len(s.locations) && s.locations[at].index == end+1; at++ {
		end++
	}
	s.locations = s.locations[:at]
	return end, false
}

// decodeWALEntry decodes the entry at the start of b and returns its size, or nil if there is none.
// The entry refers to b. Its time has no checksum and decides nothing, so it may be damaged.
func decodeWALEntry(b []byte) (*raft.Log, int) {
	var numbers [5]uint64 // index, term, type, and the lengths of the two fields
	var fields [2][]byte
	at := 0
	for i := range numbers {
		number, size := binary.Uvarint(b[at:])
		if size <= 0 || i == 0 && number == 0 || i >= 3 && number > uint64(len(b)-at-size) {
			return nil, 0
		}
		numbers[i], at = number, at+size
		if i >= 3 && number > 0 {
			fields[i-3] = slices.Clip(b[at : at+int(number)])
			at += int(number)
		}
	}
	log := &raft.Log{Index: numbers[0], Term: numbers[1], Type: raft.LogType(numbers[2]), Data: fields[0], Extensions: fields[1]}
	end := min(at+timeBytes, len(b))
	_ = log.AppendedAt.UnmarshalBinary(b[at:end])
	return log, end
}
