package rot

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"

	"github.com/ballastdb/ballast/internal/vfs"
	"github.com/ballastdb/ballast/server/logstore"
)

// The kinds of places in a raft log that are damaged.
const (
	CoveredEntry = "covered log entry"
	CoveredRange = "zeroed range of covered log entries"
	LogEntry     = "log entry"
	Vote         = "vote"
)

// rangeBytes is the most that is zeroed at once.
const rangeBytes = 4096

// entryID identifies an entry of the raft log on all members.
type entryID struct{ index, term uint64 }

func (a entryID) compare(b entryID) int {
	return slices.Compare([]uint64{a.index, a.term}, []uint64{b.index, b.term})
}

// raftLog has the places of a member's log. bbolt may have old copies of each in its free pages.
type raftLog struct {
	entries  map[entryID][]extent
	votes    []extent
	segments bool
}

// spreadOverLogs damages the raft logs, which are always real files. Each member loses entries that
// its snapshot covers. Of the later ones, either one member loses some, or all members do and one
// copy of each is left. One member may lose its vote.
func (s *survey) spreadOverLogs(r *rand.Rand, disks []Disk, hits map[string]int) error {
	var doomed []extent
	copies := map[entryID][][]extent{}
	victim := r.IntN(len(disks))
	all := r.IntN(2) == 0
	holders := map[entryID][]int{}
	for i, d := range disks {
		log, err := s.readLog(d)
		if err != nil {
			return err
		}
		ids := slices.SortedFunc(maps.Keys(log.entries), entryID.compare)
		covered, _ := slices.BinarySearchFunc(ids, entryID{s.snapshots[i] + 1, 0}, entryID.compare)
		for _, n := range r.Perm(covered)[:min(covered, 2)] {
			doomed = append(doomed, log.entries[ids[n]]...)
			hits[CoveredEntry]++
		}
		if log.segments && covered > 1 && r.IntN(2) == 0 {
			from, to := log.entries[ids[r.IntN(covered-1)]][0], log.entries[ids[covered-1]][0]
			if from.file == to.file && from.offset < to.offset {
				if _, err := from.file.WriteAt(make([]byte, min(to.offset-from.offset, rangeBytes)), int64(from.offset)); err != nil {
					return err
				}
				hits[CoveredRange]++
			}
		}
		// Without the term of a log's last entry, a join may fail to prove that nothing is lost.
		for _, id := range ids[covered:max(covered, len(ids)-1)] {
			copies[id], holders[id] = append(copies[id], log.entries[id]), append(holders[id], i)
		}
		if i == victim && len(log.votes) > 0 && r.IntN(3) == 0 {
			doomed = append(doomed, log.votes...)
			hits[Vote]++
		}
	}
	ids := slices.DeleteFunc(slices.SortedFunc(maps.Keys(copies), entryID.compare), func(id entryID) bool { return len(copies[id]) < 2 })
	for turn, n := range r.Perm(len(ids))[:min(len(ids), mostPlaces)] {
		for i, holder := range holders[ids[n]] {
			if all && i != turn%len(copies[ids[n]]) || !all && holder == victim {
				doomed = append(doomed, copies[ids[n]][i]...)
				hits[LogEntry]++
			}
		}
	}
	for _, e := range doomed {
		if err := e.flip(r); err != nil {
			return err
		}
	}
	return nil
}

// CheckLog returns an error if a disk's log lacks something that its member needs to start.
func CheckLog(d Disk) error {
	log, err := logstore.Salvage(filepath.Join(d.Dir, "raft"))
	if err != nil {
		return err
	}
	if loss := log.Loss(snapshotIndex(d)); loss != nil {
		err = fmt.Errorf("%s: %w", d.Dir, loss)
	}
	return errors.Join(err, log.Close())
}

func snapshotIndex(d Disk) (index uint64) {
	if names, _ := list(d, "snapshots", ".manifest"); len(names) > 0 {
		_, _ = fmt.Sscanf(names[len(names)-1], "%16x", &index)
	}
	return index
}

func (s *survey) readLog(d Disk) (*raftLog, error) {
	d.FS = vfs.OS{}
	log := &raftLog{entries: map[entryID][]extent{}}
	names, err := list(d, "raft/wal", ".wal")
	if errors.Is(err, os.ErrNotExist) {
		file, data, err := s.open(d, "raft", "log.db")
		log.findInBolt(file, data)
		log.findVotes(file, data)
		return log, err
	}
	log.segments = true
	for _, name := range names {
		file, data, err := s.open(d, "raft/wal", name)
		if err != nil {
			return nil, err
		}
		log.findInSegment(file, data)
	}
	file, data, err := s.open(d, filepath.Join("raft", "wal"), "wal-meta.db")
	log.findVotes(file, data)
	return log, err
}

// findInSegment follows the frames, as far as earlier damage lets it.
func (l *raftLog) findInSegment(file vfs.File, b []byte) {
	const header = 8
	const entryFrame = 1
	const commitFrame = 3
	for at := uint64(32); at+header < uint64(len(b)) && b[at] != 0; at += header {
		if b[at] == commitFrame {
			continue
		}
		length := uint64(le.Uint32(b[at+4:]))
		if index, n := binary.Uvarint(b[at+header:]); b[at] == entryFrame && n > 0 && at+header+length <= uint64(len(b)) {
			term, _ := binary.Uvarint(b[at+header+uint64(n):])
			l.entries[entryID{index, term}] = []extent{{LogEntry, file, at, header + length}}
		}
		at += (length + header - 1) / header * header
	}
}

// findInBolt looks for the ends of the entries: msgpack has the checksum, the index and the term.
func (l *raftLog) findInBolt(file vfs.File, b []byte) {
	const checksum = 8
	for _, at := range occurrences(b, "\xa5Index") {
		index, rest := msgpackNumber(b[at+len("\xa5Index"):])
		if rest, ok := bytes.CutPrefix(rest, []byte("\xa4Term")); ok && at > checksum {
			term, rest := msgpackNumber(rest)
			id := entryID{index, term}
			l.entries[id] = append(l.entries[id], extent{LogEntry, file, uint64(at - checksum), uint64(len(b) - len(rest) - at + checksum)})
		}
	}
}

func msgpackNumber(b []byte) (n uint64, rest []byte) {
	if len(b) < 9 {
		return 0, nil
	}
	if b[0] < 0xcc || b[0] > 0xcf {
		return uint64(b[0]), b[1:]
	}
	size := 1 << (b[0] - 0xcc)
	for _, digit := range b[1 : 1+size] {
		n = n<<8 | uint64(digit)
	}
	return n, b[1+size:]
}

func (l *raftLog) findVotes(file vfs.File, b []byte) {
	const key, smallest = "ballast.vote", 13
	for _, at := range occurrences(b, key) {
		l.votes = append(l.votes, extent{Vote, file, uint64(at), uint64(len(key) + smallest)})
	}
}

func occurrences(b []byte, text string) (all []int) {
	for at := 0; ; at++ {
		next := bytes.Index(b[at:], []byte(text))
		if next < 0 {
			return all
		}
		at += next
		all = append(all, at)
	}
}
