package logstore

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"

	"github.com/ballastdb/ballast/internal/vfs"
)

// checkFiles returns the metadata of the log at path. It fails with a *DamagedError if a library
// must not open the log: bbolt would panic or forget a transaction, and raft-wal would delete
// segments that a damaged list does not name. Only with whole does it read bbolt's pages of
// entries.
func checkFiles(kind Kind, path string, whole bool) (meta metadata, err error) {
	var damage error
	if kind == WAL {
		meta, damage, err = checkWAL(path)
	} else {
		meta, damage, err = checkBolt(path, whole)
	}
	if vfs.IsDamage(err) {
		damage, err = err, nil
	}
	if err == nil && damage != nil {
		err = &DamagedError{Reason: damage}
	}
	return meta, err
}

func checkBolt(path string, whole bool) (meta metadata, damage, err error) {
	file, err := vfs.OS{}.OpenFile(path, os.O_RDONLY, 0)
	if err != nil {
		return meta, nil, err
	}
	defer file.Close()
	bolt := openBoltFile(file)
	meta = bolt.metadata(metadataBucket)
	if !whole {
		return meta, bolt.damage, bolt.err
	}
	wiped, before := meta.numbers(wipedKey, 1)[0], uint64(0)
	bolt.walkBucket(entriesBucket, func(items []boltItem, _ bool) {
		for _, item := range items {
			if before > wiped && keyIndex(item) != before+1 {
				bolt.note(fmt.Errorf("the key of entry %d is damaged", before+1))
			}
			before = keyIndex(item)
		}
	})
	bolt.checkFreePages()
	return meta, bolt.damage, bolt.err
}

func checkWAL(path string) (meta metadata, damage, err error) {
	records, err := readWALMetaFile(path)
	if err != nil {
		return meta, nil, err
	}
	found, err := findSegments(vfs.OS{}, path, records.list)
	return records.metadata, cmp.Or(records.damage, checkList(records.list, found)), err
}

// checkList compares the list of segments with those that were found.
func checkList(list types.PersistentState, found []types.SegmentInfo) error {
	if len(found) > 0 && (len(list.Segments) == 0 || found[len(found)-1].ID > list.Segments[len(list.Segments)-1].ID) {
		return fmt.Errorf("the list of segments lacks %s", segment.FileName(found[len(found)-1]))
	}
	for i, info := range list.Segments {
		name := segment.FileName(info)
		if !slices.ContainsFunc(found, func(f types.SegmentInfo) bool { return segment.FileName(f) == name }) {
			return fmt.Errorf("its segment %s is missing", name)
		}
		follows := i == 0 || info.BaseIndex == list.Segments[i-1].MaxIndex+1 && info.MinIndex == info.BaseIndex
		sealed := !info.SealTime.IsZero()
		if !follows || info.ID >= list.NextSegmentID || info.MinIndex < info.BaseIndex || sealed && info.MaxIndex < info.MinIndex {
			return fmt.Errorf("the list of segments is wrong about %s", name)
		}
	}
	return nil
}

// VerifyStart checks what a start needs of a log that was just opened: the term, the vote, and the
// entries from a snapshot's index on, at least up to one that the member is known to have applied.
// It fails with a *DamagedError if the log is at fault.
func (s *Store) VerifyStart(snapshot, applied uint64) error {
	if err := cmp.Or(s.Verify(snapshot), reaches(max(s.last.Load(), snapshot), applied)); err != nil {
		return err
	}
	meta, err := checkFiles(s.kind, s.path, false)
	if err != nil {
		return err
	}
	var r SalvagedLog
	first, last := s.bounds()
	if term, err := s.termOf(last); last > 0 && err == nil {
		r.locations = []location{{index: last, term: term}}
	}
	r.readHardState(meta)
	if r.TermLost != nil || r.VoteLost != nil {
		return &DamagedError{Reason: cmp.Or(r.TermLost, r.VoteLost)}
	}
	if s.kind != WAL || first <= snapshot+1 {
		return nil
	}
	// The first index in the list of segments has no checksum, and could hide entries.
	hidden, err := Salvage(filepath.Dir(s.path))
	if err != nil {
		return err
	}
	if from := hidden.IntactFrom(); from <= snapshot+1 && snapshot < hidden.Last {
		err = &DamagedError{snapshot + 1, errors.New("the list of segments leaves that entry out")}
	}
	return errors.Join(err, hidden.Close())
}
