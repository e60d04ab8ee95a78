package logstore

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"os"

	"github.com/ballastdb/ballast/internal/vfs"
)

// bbolt trusts its pages. On a damaged one it panics, also on goroutines of its own, and if its
// newer meta page is damaged, it silently goes back one transaction. boltFile reads the format
// (bbolt's internal/common) without that trust.
const (
	pageHeader  = 16 // id u64, flags u16, count u16, overflow u32
	pageElement = 16 // branch: position u32, key size u32, page u64; leaf: flags, position, key size, value size, each u32
	branchPage  = 1
	leafPage    = 2
	freePage    = 16
	boltMagic   = 0xED0CDAED
	metaBytes   = 64 // magic u32, version u32, page size u32, flags u32, then u64: root, -, free list, pages, transaction, checksum
	bucketBytes = 16 // root page u64, sequence u64; if the root is 0, the only page follows
	noFreeList  = 1<<64 - 1
)

// boltFile is a bbolt file that may be damaged.
type boltFile struct {
	file           vfs.File
	size, pageSize int64
	root, freeList uint64
	// visited has the pages that belong to the trees that were walked.
	visited map[uint64]bool
	// stale says why the newest transaction may be missing.
	stale error
	// damage is the first damage that was found.
	damage error
	// err is the first error that is no damage.
	err error
}

// boltItem is a key and its value, or for a branch its page.
type boltItem struct {
	key, value []byte
	offset     int64 // of the value in the file
	page       uint64
	bucket     bool
}

func openBoltFile(file vfs.File) *boltFile {
	b := &boltFile{file: file, pageSize: int64(os.Getpagesize()), freeList: noFreeList, visited: map[uint64]bool{0: true, 1: true}}
	b.size, b.err = file.Size()
	first, second := b.meta(0), []byte(nil)
	for offset := int64(1 << 10); offset <= 64<<10 && second == nil; offset *= 2 {
		second = b.meta(offset)
	}
	if first == nil || second == nil {
		b.stale = errors.New("a meta page of bbolt is damaged")
		b.note(b.stale)
	}
	if first == nil || second != nil && binary.LittleEndian.Uint64(second[48:]) > binary.LittleEndian.Uint64(first[48:]) {
		first = second
	}
	if first != nil {
		b.pageSize = max(int64(binary.LittleEndian.Uint32(first[8:])), 1<<10)
		b.root, b.freeList = binary.LittleEndian.Uint64(first[16:]), binary.LittleEndian.Uint64(first[32:])
	}
	return b
}

// meta returns the meta record in the page at an offset, or nil if there is no intact one.
func (b *boltFile) meta(offset int64) []byte {
	meta, sum := b.read(offset+pageHeader, metaBytes), fnv.New64a()
	_, _ = sum.Write(meta[:metaBytes-8])
	if binary.LittleEndian.Uint32(meta) != boltMagic || binary.LittleEndian.Uint64(meta[metaBytes-8:]) != sum.Sum64() {
		return nil
	}
	return meta
}

func (b *boltFile) read(offset, size int64) []byte {
	data := make([]byte, size)
	b.err = cmp.Or(b.err, readOrZero(b.file, data, offset))
	return data
}

func (b *boltFile) note(damage error) {
	b.damage = cmp.Or(b.damage, damage)
}

func (b *boltFile) pages() uint64 { return uint64(b.size / b.pageSize) }

// page returns a page with its overflow. sound is false if its header is wrong.
func (b *boltFile) page(id uint64) (data []byte, sound bool) {
	data = b.read(int64(id)*b.pageSize, b.pageSize)
	overflow := uint64(binary.LittleEndian.Uint32(data[12:]))
	sound = binary.LittleEndian.Uint64(data) == id && id+overflow < b.pages()
	if sound && overflow > 0 {
		data = b.read(int64(id)*b.pageSize, int64(overflow+1)*b.pageSize)
	}
	return data, sound
}

// parsePage returns those items of a page that lie within it. bbolt packs keys and values right
// behind the elements, so sound is false if a count, a position or a size is wrong.
func parsePage(data []byte, offset int64) (items []boltItem, branch, sound bool) {
	flags, count := binary.LittleEndian.Uint16(data[8:]), int(binary.LittleEndian.Uint16(data[10:]))
	branch, sound = flags == branchPage, flags == leafPage || flags == branchPage && count > 0
	next := pageHeader + count*pageElement
	if count == 0 && len(data) >= pageHeader+pageElement {
		sound = sound && isZero(data[pageHeader:pageHeader+pageElement])
	}
	for at := pageHeader; at < min(pageHeader+count*pageElement, len(data)-pageElement+1); at += pageElement {
		field := func(i int) int { return int(binary.LittleEndian.Uint32(data[at+4*i:])) }
		item := boltItem{bucket: field(0) == 1}
		key := at + field(1)
		keySize := field(2)
		valueSize := field(3)
		if branch {
			item = boltItem{page: binary.LittleEndian.Uint64(data[at+8:])}
			key = at + field(0)
			keySize = field(1)
			valueSize = 0
		}
		sound = sound && key == next && (branch || field(0) <= 1)
		next = key + keySize + valueSize
		if next > len(data) || keySize == 0 {
			sound = false
			continue
		}
		item.key = data[key : key+keySize]
		item.value = data[key+keySize : next]
		item.offset = offset + int64(key+keySize)
		sound = sound && (len(items) == 0 || bytes.Compare(items[len(items)-1].key, item.key) < 0)
		items = append(items, item)
	}
	return items, branch, sound && len(items) == count
}

// walk passes on the items of each leaf below a page, in order. first is the page's first key
// according to its parent, or nil. A damaged page is passed on as not sound, with what is left.
func (b *boltFile) walk(id uint64, first []byte, leaf func(items []boltItem, sound bool)) {
	if id >= b.pages() || b.visited[id] {
		b.note(fmt.Errorf("page %d of bbolt is missing or is used twice", id))
		leaf(nil, false)
		return
	}
	data, sound := b.page(id)
	items, branch, parsed := parsePage(data, int64(id)*b.pageSize)
	sound = sound && parsed && (first == nil || len(items) > 0 && bytes.Equal(first, items[0].key))
	for page := range uint64(int64(len(data)) / b.pageSize) {
		sound = sound && !b.visited[id+page]
		b.visited[id+page] = b.visited[id+page] || sound || page == 0
	}
	if !sound {
		b.note(fmt.Errorf("page %d of bbolt is damaged", id))
	}
	if !branch {
		leaf(items, sound)
		return
	}
	for _, item := range items {
		b.walk(item.page, item.key, leaf)
	}
	if !sound {
		leaf(nil, false)
	}
}

// walkBucket walks a bucket at the top of the file.
func (b *boltFile) walkBucket(name string, leaf func(items []boltItem, sound bool)) {
	var bucket boltItem
	delete(b.visited, b.root)
	b.walk(b.root, nil, func(items []boltItem, _ bool) {
		for _, item := range items {
			if string(item.key) == name && item.bucket && len(item.value) >= bucketBytes {
				bucket = item
			}
		}
	})
	var items []boltItem
	var branch, sound bool
	switch {
	case bucket.bucket && binary.LittleEndian.Uint64(bucket.value) != 0 && len(bucket.value) == bucketBytes:
		b.walk(binary.LittleEndian.Uint64(bucket.value), nil, leaf)
		return
	case len(bucket.value) >= bucketBytes+pageHeader:
		items, branch, sound = parsePage(bucket.value[bucketBytes:], bucket.offset+bucketBytes)
		sound = sound && !branch && isZero(bucket.value[:8])
	}
	if !sound {
		b.note(fmt.Errorf("the bucket %s of bbolt is damaged", name))
	}
	leaf(items, sound)
}

// metadata returns the contents of a small bucket.
func (b *boltFile) metadata(bucket string) metadata {
	meta := metadata{values: map[string][]byte{}, lost: b.stale}
	b.walkBucket(bucket, func(items []boltItem, sound bool) {
		for _, item := range items {
			meta.values[string(item.key)] = item.value
		}
		if !sound {
			meta.lost = cmp.Or(meta.lost, b.damage)
		}
	})
	return meta
}

// checkFreePages checks the list of free pages, if the file has one, after all buckets were walked.
func (b *boltFile) checkFreePages() {
	if b.freeList == noFreeList {
		return
	}
	data, sound := b.page(min(b.freeList, b.pages()))
	sound = sound && binary.LittleEndian.Uint16(data[8:]) == freePage
	count, ids := uint64(binary.LittleEndian.Uint16(data[10:])), data[pageHeader:]
	if count == 1<<16-1 {
		count, ids = binary.LittleEndian.Uint64(ids), ids[8:]
	}
	sound = sound && count <= uint64(len(ids)/8)
	for i := uint64(0); sound && i < count; i++ {
		id := binary.LittleEndian.Uint64(ids[8*i:])
		sound = id < b.pages() && id != b.freeList && !b.visited[id]
		b.visited[id] = true
	}
	if !sound {
		b.note(errors.New("bbolt's list of free pages is damaged"))
	}
}
