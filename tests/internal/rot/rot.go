// Package rot damages the snapshots, journals and raft logs of all members of a cluster, and leaves
// one good copy of each page, block and entry. It reads the files by their description in
// the design notes, so it works on those of older releases too.
package rot

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/vfs"
)

// Disk is a member's data directory. The member may be running.
type Disk struct {
	FS  vfs.FS
	Dir string
}

// The kinds of places that are damaged.
const (
	Page       = "page"
	PackHeader = "pack header"
	Manifest   = "manifest"
	Plain      = "plain block"
	Compressed = "compressed block"
)

const (
	// mostPlaces is how many pages, and how many blocks of each kind, are damaged at most.
	mostPlaces = 6
	// stripe is the distance between entries that may be damaged. Members may cut their journals
	// into different blocks, but no block has two such entries.
	stripe       = 96
	blockEntries = 32
)

var le = binary.LittleEndian

// extent is where a disk stores a place.
type extent struct {
	kind           string
	file           vfs.File
	offset, length uint64
}

// survey has the copies of all places. It keeps their files open, so that it never hits a file that
// a running member has written meanwhile.
type survey struct {
	files  []vfs.File
	shared map[string][]extent // by a name that is the same on all members
	local  []extent            // places that a member can repair alone
	// snapshots has the index of each disk's snapshot before any damage. Running members answer
	// damage with a newer snapshot, which would leave no later entry to choose.
	snapshots []uint64
}

// Spread damages the disks, and returns how many places of each kind it has hit.
func Spread(r *rand.Rand, disks []Disk) (hits map[string]int, err error) {
	s := &survey{shared: map[string][]extent{}}
	defer func() {
		for _, f := range s.files {
			err = errors.Join(err, f.Close())
		}
	}()
	for _, d := range disks {
		s.snapshots = append(s.snapshots, snapshotIndex(d))
		synced, err := s.readSnapshot(r, d)
		if err == nil {
			err = s.readJournal(d, synced)
		}
		if err != nil {
			return nil, err
		}
	}
	names := make([]string, 0, len(s.shared))
	for name := range s.shared {
		names = append(names, name)
	}
	slices.Sort(names)
	doomed, chosen := s.local, map[string]int{}
	for _, i := range r.Perm(len(names)) {
		copies := s.shared[names[i]]
		chosen[copies[0].kind]++
		if chosen[copies[0].kind] <= mostPlaces {
			keep := (chosen[copies[0].kind] + len(names)) % len(copies) // by turns, so that every member is hit
			doomed = append(doomed, slices.Delete(copies, keep, keep+1)...)
		}
	}
	hits = map[string]int{}
	for _, e := range doomed {
		if err := e.flip(r); err != nil {
			return hits, err
		}
		hits[e.kind]++
	}
	return hits, s.spreadOverLogs(r, disks, hits)
}

func (e extent) flip(r *rand.Rand) error {
	var b [1]byte
	at := int64(e.offset + r.Uint64N(e.length))
	if _, err := e.file.ReadAt(b[:], at); err != nil {
		return err
	}
	b[0] ^= 1 << r.IntN(8)
	if _, err := e.file.WriteAt(b[:], at); err != nil {
		return err
	}
	return e.file.Sync()
}

func (s *survey) open(d Disk, folder, name string) (vfs.File, []byte, error) {
	f, err := d.FS.OpenFile(filepath.Join(d.Dir, folder, name), os.O_RDWR, 0)
	if err != nil {
		return nil, nil, err
	}
	s.files = append(s.files, f)
	size, err := f.Size()
	if err != nil {
		return nil, nil, err
	}
	data := make([]byte, size)
	_, err = f.ReadAt(data, 0)
	return f, data, err
}

func list(d Disk, folder, suffix string) ([]string, error) {
	names, err := d.FS.ReadDir(filepath.Join(d.Dir, folder))
	return slices.DeleteFunc(names, func(name string) bool { return !strings.HasSuffix(name, suffix) }), err
}

// readSnapshot finds the pages of the newest snapshot. It returns the newest entry that the
// snapshot has made durable.
func (s *survey) readSnapshot(r *rand.Rand, d Disk) (synced uint64, _ error) {
	names, err := list(d, "snapshots", ".manifest")
	if err != nil || len(names) == 0 {
		return 0, err
	}
	name := names[len(names)-1]
	file, b, err := s.open(d, "snapshots", name)
	if err != nil {
		return 0, err
	}
	// A power cut can leave a manifest without its spare copy, and that one has no other good copy.
	_, _, noSpare := s.open(d, "snapshots", strings.TrimSuffix(name, "manifest")+"spare")
	if r.IntN(2) == 0 && noSpare == nil {
		s.local = append(s.local, extent{Manifest, file, 0, uint64(len(b))})
	}
	refBytes := 16 + 16*int(le.Uint32(b[8:]))
	packs := make([]vfs.File, le.Uint32(b[48:]))
	tables, rest := int(le.Uint32(b[52:])), b[64:]
	for i := range packs {
		if packs[i], _, err = s.open(d, "snapshots", fmt.Sprintf("%016x.pack", le.Uint64(rest))); err != nil {
			return 0, err
		}
		rest = rest[16:]
		if r.IntN(3) == 0 {
			s.local = append(s.local, extent{PackHeader, packs[i], 0, 24})
		}
	}
	refs := rest[24*tables:]
	for table := range slices.Chunk(rest[:24*tables], 24) {
		for n := range le.Uint64(table[16:]) {
			name := fmt.Sprintf("page %d of table %d at %d", le.Uint64(table[8:])+n, table[0], le.Uint64(refs))
			if e := (extent{Page, packs[le.Uint32(refs[28:])], le.Uint64(refs[16:]), uint64(le.Uint32(refs[24:]))}); e.length > 0 {
				s.shared[name] = append(s.shared[name], e)
			}
			refs = refs[refBytes:]
		}
	}
	return le.Uint64(refs[24+48:]), nil
}

// readJournal finds one entry of each stripe, or its block.
func (s *survey) readJournal(d Disk, synced uint64) error {
	names, err := list(d, "journal", ".journal")
	if err != nil {
		return err
	}
	note := func(sequence uint64, e extent) {
		if sequence%stripe == stripe/2 && sequence+blockEntries <= synced {
			name := fmt.Sprint("entry ", sequence)
			s.shared[name] = append(s.shared[name], e)
		}
	}
	for _, name := range names {
		file, b, err := s.open(d, "journal", name)
		if err != nil {
			return err
		}
		if len(b) < 64 {
			continue
		}
		first := le.Uint64(b[16:])
		if le.Uint32(b[8:]) == 2 {
			offset := func(block uint64) uint64 { return le.Uint64(b[64+36*block+28:]) }
			for n := range le.Uint64(b[48:]) {
				block := n / blockEntries
				note(first+n, extent{Compressed, file, offset(block), offset(block+1) - offset(block)})
			}
			continue
		}
		for at, sequence := 64, first; at < len(b); sequence++ {
			size, err := format.EntryLen(b[at:])
			if err != nil || at+size > len(b) {
				break // a torn tail
			}
			note(sequence, extent{Plain, file, uint64(at), uint64(size)})
			at += size
		}
	}
	return nil
}
