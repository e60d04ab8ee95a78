package logstore

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/vfs"
)

// SalvagedLog is what can be read of a stopped member's log, which may be damaged. The files are
// parsed without the libraries, which refuse a damaged log, panic or write to it. SalvagedLog may
// include old entries that were deleted but are still in the files. It is for one goroutine at a
// time.
type SalvagedLog struct {
	// Kind is the kind of the log.
	Kind Kind
	// First and Last are the log's bounds as far as they are known, both 0 if it is empty. The
	// entries at these indexes may be in Gaps.
	First, Last uint64
	// Gaps lists the entries from First to Last that cannot be read, the lowest first.
	Gaps []Gap
	// EndLost means that damage hides where the log ended: it may have had entries after Last.
	EndLost bool
	// Term is the member's current term. It is only a lower bound if TermLost is set.
	Term uint64
	// TermLost and VoteLost say why the term or the vote cannot be read. They are nil otherwise.
	TermLost, VoteLost error

	vote      []byte     // as stored; nil if the member has never voted
	locations []location // of the intact entries, by index
	files     []vfs.File
}

// Gap is a range of entries, both ends included.
type Gap struct{ First, Last uint64 }

// String names the entries.
func (g Gap) String() string {
	if g.First == g.Last {
		return fmt.Sprintf("entry %d", g.First)
	}
	return fmt.Sprintf("entries %d to %d", g.First, g.Last)
}

// location says where an intact entry is stored.
type location struct {
	index, term uint64
	offset      int64
	size, file  int32
}

// Salvage reads the log in dir, of either kind, and changes nothing. Damage is no error: the
// result describes it. The caller holds the data directory's lock, and closes the result.
func Salvage(dir string) (*SalvagedLog, error) {
	found, err := Find(dir)
	switch {
	case err != nil:
		return nil, err
	case len(found) > 1:
		return nil, &KindError{Dir: dir, Wanted: WAL, Found: found}
	case len(found) == 0:
		lost := fmt.Errorf("there is no raft log in %s", dir)
		return &SalvagedLog{EndLost: true, TermLost: lost, VoteLost: lost}, nil
	}
	r, path := &SalvagedLog{Kind: found[0]}, found[0].current(dir)
	if r.Kind == WAL {
		var meta walMetaFile
		if meta, err = readWALMetaFile(path); err == nil {
			err = r.readWAL(vfs.OS{}, path, meta)
		}
	} else {
		err = r.readBolt(path)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("read the raft log %s: %w", path, err), r.Close())
	}
	return r, nil
}

// Close closes the files.
func (r *SalvagedLog) Close() (err error) {
	for _, file := range r.files {
		err = errors.Join(err, file.Close())
	}
	r.files = nil
	return err
}

// Entries yields the intact entries from an index on, the lowest first, and skips the gaps. It ends
// after an error.
func (r *SalvagedLog) Entries(from uint64) iter.Seq2[*raft.Log, error] {
	return func(yield func(*raft.Log, error) bool) {
		for _, p := range r.locations[position(r.locations, from):] {
			if log, err := r.read(p); !yield(log, err) || err != nil {
				return
			}
		}
	}
}

// IntactFrom returns the index after the last gap, or First if there is none.
func (r *SalvagedLog) IntactFrom() uint64 {
	if n := len(r.Gaps); n > 0 {
		return r.Gaps[n-1].Last + 1
	}
	return r.First
}

// NoteApplied takes an index that the member is known to have applied. If neither the log nor the
// snapshot reaches it, the end of the log is lost, even if that looks like a torn write.
func (r *SalvagedLog) NoteApplied(applied, snapshot uint64) {
	r.EndLost = r.EndLost || applied > max(r.Last, snapshot)
}

// HardStateLost reports whether the term or the vote may be wrong. Files that lack the end of the
// log may be older ones, with an older vote.
func (r *SalvagedLog) HardStateLost() bool {
	return r.TermLost != nil || r.VoteLost != nil || r.EndLost
}

// Loss returns what a member with a snapshot of this index has lost, or nil if it lacks nothing.
func (r *SalvagedLog) Loss(snapshot uint64) *DamagedError {
	for _, gap := range r.Gaps {
		if gap.Last > snapshot {
			return &DamagedError{max(gap.First, snapshot+1), fmt.Errorf("%v cannot be read", gap)}
		}
	}
	if r.EndLost {
		return &DamagedError{Reason: fmt.Errorf("it may have had entries after %d", max(r.Last, snapshot))}
	}
	if lost := cmp.Or(r.TermLost, r.VoteLost); lost != nil {
		return &DamagedError{Reason: fmt.Errorf("its term or its vote cannot be read: %w", lost)}
	}
	return nil
}

// Contains is like Store.Contains, for the intact entries.
func (r *SalvagedLog) Contains(index, term uint64) (held, conflict bool, err error) {
	p := r.location(index)
	return p.index == index && p.term == term, p.index == index && p.term != term, nil
}

// location returns the location of an entry, or the zero value if the entry is not intact.
func (r *SalvagedLog) location(index uint64) location {
	if at := position(r.locations, index); at < len(r.locations) && r.locations[at].index == index {
		return r.locations[at]
	}
	return location{}
}

// position returns the position of the first location at or after an index.
func position(locations []location, index uint64) int {
	at, _ := slices.BinarySearchFunc(locations, index, func(p location, index uint64) int { return cmp.Compare(p.index, index) })
	return at
}

func (r *SalvagedLog) read(p location) (*raft.Log, error) {
	stored := make([]byte, p.size)
	if err := readOrZero(r.files[p.file], stored, p.offset); err != nil {
		return nil, fmt.Errorf("read entry %d of the raft log: %w", p.index, err)
	}
	var log *raft.Log
	if r.Kind == WAL {
		log, _ = decodeWALEntry(stored)
	} else {
		log = decodeBoltEntry(stored)
	}
	if log == nil || log.Index != p.index || log.Term != p.term || stripChecksum(log) != nil {
		return nil, &DamagedError{p.index, errors.New("it could be read a moment ago, but not a second time")}
	}
	return log, nil
}

// open opens a file for reading until Close.
func (r *SalvagedLog) open(fsys vfs.FS, path string) (vfs.File, error) {
	file, err := fsys.OpenFile(path, os.O_RDONLY, 0)
	if err == nil {
		r.files = append(r.files, file)
	}
	return file, err
}

// readOrZero fills b from a file. What the device cannot read, or the file lacks, reads as zeros.
func readOrZero(file io.ReaderAt, b []byte, offset int64) error {
	const block = 4 << 10
	for len(b) > 0 {
		n, err := file.ReadAt(b, offset)
		switch {
		case err == nil || errors.Is(err, io.EOF):
			clear(b[n:])
			return nil
		case !vfs.IsDamage(err):
			return err
		}
		next := min(len(b), n+block-int((offset+int64(n))%block))
		clear(b[n:next])
		b, offset = b[next:], offset+int64(next)
	}
	return nil
}

// metadata has the values that a log keeps beside its entries.
type metadata struct {
	values map[string][]byte
	// lost says why values may be incomplete or out of date.
	lost error
}

// numbers returns the numbers of a marker, or zeros if it is empty or damaged.
func (meta metadata) numbers(name string, count int) []uint64 {
	if numbers, err := decodeMarker(name, meta.values[name], count); err == nil {
		return numbers
	}
	return make([]uint64, count)
}

// missing says why the absence of a key proves nothing: its name may be what is damaged.
func (meta metadata) missing(name string) error {
	for key := range meta.values {
		if !slices.Contains([]string{TermKey, voteKey, endKey, closedKey, cutKey, wipedKey, raftVoteTerm, raftVoteCandidate}, key) {
			return fmt.Errorf("%s is missing, and there is an unknown key %q", name, key)
		}
	}
	return nil
}

// finish applies the metadata to the entries that were found, and lists the gaps.
func (r *SalvagedLog) finish(meta metadata) {
	r.Last = max(r.Last, meta.numbers(endKey, 1)[0])
	if len(r.locations) > 0 {
		r.Last = max(r.Last, r.locations[len(r.locations)-1].index)
	}
	// A wal appends without writing metadata, so an outdated marker proves nothing about its end.
	if closed := meta.numbers(closedKey, 1)[0]; r.EndLost && closed >= max(r.Last, 1) && (r.Kind != WAL || meta.lost == nil) {
		r.Last, r.EndLost = closed, false
	}
	r.readHardState(meta)
	r.First = max(r.First, meta.numbers(wipedKey, 1)[0]+1)
	r.locations = r.locations[position(r.locations, r.First):]
	cut := meta.numbers(cutKey, 2)
	if _, conflict, _ := r.Contains(cut[0], cut[1]); conflict {
		r.locations = r.locations[:position(r.locations, cut[0])]
		r.Last = cut[0] - 1
		r.EndLost = false
	}
	if r.Last < r.First {
		r.First, r.Last = 0, 0
		return
	}
	next := r.First
	for _, p := range r.locations {
		if p.index > next {
			r.Gaps = append(r.Gaps, Gap{next, p.index - 1})
		}
		next = p.index + 1
	}
	if next <= r.Last {
		r.Gaps = append(r.Gaps, Gap{next, r.Last})
	}
}

// maxTerm is far beyond any term that elections can reach.
const maxTerm = 1 << 40

// readHardState reads the term and the vote. The term has no checksum, but raft stores it before
// any vote or entry of that term, so it cannot be below theirs.
func (r *SalvagedLog) readHardState(meta metadata) {
	r.TermLost, r.VoteLost = meta.lost, meta.lost
	if vote, voted := meta.values[voteKey]; !voted {
		r.VoteLost = cmp.Or(r.VoteLost, meta.missing(voteKey))
	} else if term, _, err := decodeVote(vote); err != nil {
		r.VoteLost = cmp.Or(r.VoteLost, err)
	} else {
		r.vote, r.Term = vote, term
	}
	if len(r.locations) > 0 {
		r.Term = max(r.Term, r.locations[len(r.locations)-1].term)
	}
	switch stored, found := meta.values[TermKey]; {
	case !found && r.Term == 0:
		r.TermLost = cmp.Or(r.TermLost, meta.missing(TermKey))
	case len(stored) != 8 || binary.BigEndian.Uint64(stored) < r.Term || binary.BigEndian.Uint64(stored) > maxTerm:
		r.TermLost = cmp.Or(r.TermLost, fmt.Errorf("expected a term of %d or a little more, found the bytes [%x]", r.Term, stored))
	default:
		r.Term = binary.BigEndian.Uint64(stored)
	}
}
