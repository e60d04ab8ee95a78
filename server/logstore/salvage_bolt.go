package logstore

import (
	"cmp"
	"encoding/binary"
	"slices"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/vfs"
)

// The buckets of raft-boltdb (unexported in its bolt_store.go).
const (
	entriesBucket  = "logs"
	metadataBucket = "conf"
)

// readBolt reads the entries of a bbolt file.
func (r *SalvagedLog) readBolt(path string) error {
	file, err := r.open(vfs.OS{}, path)
	if err != nil {
		return err
	}
	bolt := openBoltFile(file)
	meta := bolt.metadata(metadataBucket)
	wiped := meta.numbers(wipedKey, 1)[0]
	bolt.walkBucket(entriesBucket, func(items []boltItem, sound bool) {
		found := intactEntries(items)
		r.locations, r.EndLost = append(r.locations, found...), !sound
		if r.First == 0 && !sound {
			r.First = 1
		}
		for _, item := range items { // a damaged entry still has its key, and a damaged key its entry
			if index := keyIndex(item); sound && index > wiped {
				r.First = cmp.Or(r.First, index)
			}
		}
		if n := len(items); sound && n > 0 {
			r.Last = keyIndex(items[n-1])
			if len(found) > 0 && found[len(found)-1].offset == items[n-1].offset {
				r.Last = found[len(found)-1].index
			}
		}
	})
	slices.SortStableFunc(r.locations, byIndex)
	r.locations = slices.CompactFunc(r.locations, sameIndex)
	r.EndLost = r.EndLost || bolt.stale != nil
	if bolt.damage != nil {
		r.addOrphans(bolt)
	}
	if at := position(r.locations, wiped+1); at < len(r.locations) {
		r.First = min(cmp.Or(r.First, r.locations[at].index), r.locations[at].index)
	}
	r.finish(meta)
	return bolt.err
}

func byIndex(a, b location) int    { return cmp.Compare(a.index, b.index) }
func sameIndex(a, b location) bool { return a.index == b.index }

func keyIndex(item boltItem) uint64 {
	if len(item.key) != 8 {
		return 0
	}
	return binary.BigEndian.Uint64(item.key)
}

// addOrphans adds the entries of leaves that a damaged page has cut off from the tree. Free pages
// look the same, and may hold entries that a later leader has replaced. But each leaf was part of a
// valid log once, so log matching tells which entries belong to this one.
func (r *SalvagedLog) addOrphans(bolt *boltFile) {
	logs := [][]location{r.locations}
	for id := range bolt.pages() {
		if bolt.visited[id] {
			continue
		}
		data, sound := bolt.page(id)
		if items, branch, _ := parsePage(data, int64(id)*bolt.pageSize); sound && !branch {
			logs = append(logs, intactEntries(items))
		}
	}
	own := mostUpToDate(logs[:1])
	line := lineageOf(logs, own)
	if longer := lineageOf(logs, mostUpToDate(logs)); r.EndLost && (own.index == 0 || longer.has(own)) {
		line = longer
	}
	for _, p := range slices.Concat(logs[1:]...) {
		if line.has(p) {
			r.locations = append(r.locations, p)
		}
	}
	slices.SortStableFunc(r.locations, byIndex)
	r.locations = slices.CompactFunc(r.locations, sameIndex)
}

// intactEntries returns the locations of the intact entries in a leaf.
func intactEntries(items []boltItem) (locations []location) {
	for _, item := range items {
		log := decodeBoltEntry(item.value)
		if log == nil || !hasChecksum(log) && (log.Index != keyIndex(item) || len(log.Extensions) > 0) || stripChecksum(log) != nil {
			continue
		}
		locations = append(locations, location{index: log.Index, term: log.Term, offset: item.offset, size: int32(len(item.value))})
	}
	return locations
}

var msgpack codec.MsgpackHandle

// decodeBoltEntry returns nil if b is no entry.
func decodeBoltEntry(b []byte) *raft.Log {
	log := new(raft.Log)
	if codec.NewDecoderBytes(b, &msgpack).Decode(log) != nil || log.Index == 0 || log.Term == 0 {
		return nil
	}
	return log
}
