package logstore

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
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
	return json.Unmarshal(data, list, json.RejectUnknownMembers(true))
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
		data, err := r.openSegment(fsys, filepath.Join(dir, segment.FileName(info)))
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

// openSegment opens a segment until Close and returns its contents, or nothing if it has no file.
func (r *SalvagedLog) openSegment(fsys vfs.FS, path string) ([]byte, error) {
	file, err := r.open(fsys, path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	size, err := file.Size()
	if err != nil {
		return nil, err
	}
	return readSegment(io.NewSectionReader(tolerantReader{file}, 0, size), int(size))
}

// tolerantReader reads zeros where its file is unreadable.
type tolerantReader struct{ file io.ReaderAt }

// ReadAt implements io.ReaderAt.
func (r tolerantReader) ReadAt(b []byte, offset int64) (int, error) {
	return len(b), readOrZero(r.file, b, offset)
}

// segmentScan is what scanSegment has found.
type segmentScan struct {
	locations []location
	// before is the index before the segment's first, and last that of its last known frame.
	before, last uint64
	// appends has the offsets at which an append may begin.
	appends []int
	// parsed is the offset after the last frame of an entry or an index, and verified the offset
	// after the last append whose checksum was found right.
	parsed, verified int
}

// scanSegment finds the intact entries of a segment. An entry says where it ends and has its own
// checksum, so it is found even if the frames before it are lost.
func scanSegment(data []byte, before uint64, file int32) *segmentScan {
	s := &segmentScan{before: before, last: before, appends: []int{0}, parsed: segmentHeader}
	for at, used := segmentHeader, len(bytes.TrimRight(data, "\x00")); at+frameHeader < used; {
		log, size := decodeWALEntry(data[at+frameHeader:])
		if log == nil || !s.mayFollow(log, at) || !s.verify(data, log, at) {
			at = s.skip(data, at)
			continue
		}
		s.locations = append(s.locations, location{log.Index, log.Term, int64(at + frameHeader), int32(size), file})
		at += frameHeader + padded(size)
		s.last, s.parsed = log.Index, at
	}
	return s
}

// mayFollow reports whether an entry at an offset can belong after the last intact entry. Terms
// never fall, indexes rise, and the entries between the two must fit into the bytes between them.
func (s *segmentScan) mayFollow(log *raft.Log, at int) bool {
	previous := location{index: s.before, term: 1, offset: segmentHeader}
	if n := len(s.locations); n > 0 {
		previous = s.locations[n-1]
	}
	between := at - int(previous.offset) - padded(int(previous.size))
	return log.Term >= previous.term && log.Index > previous.index && log.Index-previous.index-1 <= uint64(between/smallestFrame)
}

// verify reports whether the entry at an offset is intact. An entry of release 0.5.0 or older has
// no checksum, so the checksum of its append decides.
func (s *segmentScan) verify(data []byte, log *raft.Log, at int) bool {
	if hasChecksum(log) {
		return stripChecksum(log) == nil
	}
	if at >= s.verified {
		if a := readAppend(data, s.appends[len(s.appends)-1]); a.intact {
			s.verified = a.end
		}
	}
	return at < s.verified
}

// skip returns where to look next, if there is no intact entry at an offset. Any bytes may look
// like a frame's header, and a wrong length would hide intact entries. So skip trusts a length only
// if the frame continues the parsed frames and leads to another frame.
func (s *segmentScan) skip(data []byte, at int) int {
	kind := binary.LittleEndian.Uint32(data[at:])
	if kind == uint32(segment.FrameCommit) {
		s.appends = append(s.appends, at+frameHeader)
	}
	next := at + frameHeader + padded(int(binary.LittleEndian.Uint32(data[at+4:])))
	hasLength := kind == uint32(segment.FrameEntry) || kind == uint32(segment.FrameIndex)
	continues := at <= s.parsed+frameHeader // a commit frame may lie between
	if !hasLength || !continues || !isFrame(data, next) {
		return at + frameHeader
	}
	if kind == uint32(segment.FrameEntry) {
		s.last++
	}
	s.parsed = next
	return next
}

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
	if damage != nil { // bytes that belong to no known frame may have been another entry
		return s.last, len(bytes.TrimRight(data, "\x00"))-s.parsed >= smallestFrame
	}
	if meta.lost != nil || end < meta.numbers(endKey, 1)[0] { // what looks torn may have been synced
		return s.last, false
	}
	// A torn append was never acknowledged. Its entries count up to its first hole.
	at := position(s.locations, end+1)
	for ; at < len(s.locations) && s.locations[at].index == end+1; at++ {
		end++
	}
	s.locations = s.locations[:at]
	return end, false
}
