package snapshots

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/ballastdb/ballast/fsm/page"
)

// Items answer wants. snapshots/README.md has the table. An answer is sent in chunks of
// whole items.
const (
	itemsVersion = 1
	// chunkBytes is the size from which a chunk is sent. The item that reaches it is still
	// included.
	chunkBytes = 128 << 10
)

// itemKind says how an item answers its want.
type itemKind uint8

const (
	itemMissing itemKind = iota // the page is not here
	itemWhole                   // the whole page
	// The records that are newer than the receiver's version of the page.
	itemRecords
	itemBlocks // the whole page, compressed as it is stored
)

// recordIndexBytes is the length of the index at the start of every record.
const recordIndexBytes = 8

// chunk collects items to be sent.
type chunk struct{ b []byte }

// begin starts a chunk whose first item answers the want at place.
func (c *chunk) begin(place int) {
	c.b = binary.AppendUvarint(append(c.b[:0], itemsVersion), uint64(place))
}

func (c *chunk) empty() bool { return len(c.b) == 0 }

func (c *chunk) missing() { c.b = append(c.b, byte(itemMissing)) }

// page adds a page: the whole page or, if that is smaller, the records that are newer than held.
// The whole page is added as its blocks, if there are any.
func (c *chunk) page(data []byte, blocks stored, recordSize int, held uint64) {
	at, size := len(c.b), blocks.bytes()
	if blocks.base == nil {
		size = trimmed(data)
	}
	switch {
	case held > 0 && recordSize >= recordIndexBytes && c.records(data, recordSize, held, size):
	case blocks.base == nil:
		c.b = appendSized(append(c.b[:at], byte(itemWhole)), data[:size])
	default:
		c.b = appendSized(append(c.b[:at], byte(itemBlocks)), blocks.base)
		c.b = appendSized(c.b, blocks.patch)
	}
}

func appendSized(b, data []byte) []byte {
	return append(binary.AppendUvarint(b, uint64(len(data))), data...)
}

// records adds the newer records. It returns false if they take limit bytes or more; the caller
// must then cut them off again.
func (c *chunk) records(data []byte, size int, held uint64, limit int) bool {
	at, slots := len(c.b), page.Size/size
	record := func(slot int) []byte { return data[slot*size : (slot+1)*size] }
	zeroed := 0
	for zeroed < slots && recordIndex(record(zeroed)) == 0 {
		zeroed++
	}
	count := newerRecords(data, size, held)
	c.b = binary.AppendUvarint(append(c.b, byte(itemRecords)), uint64(zeroed))
	c.b = binary.AppendUvarint(c.b, uint64(count))
	next := 0
	for slot := zeroed; slot < slots && len(c.b)-at < limit; slot++ {
		if recordIndex(record(slot)) > held {
			c.b = binary.AppendUvarint(c.b, uint64(slot-next))
			c.b = append(c.b, record(slot)...)
			next = slot + 1
		}
	}
	return len(c.b)-at < limit
}

// newerRecords counts the records of a page that changed after index. It returns 0 if their size is
// unknown.
func newerRecords(data []byte, size int, index uint64) (count int) {
	for ; size >= recordIndexBytes && len(data) >= size; data = data[size:] {
		if recordIndex(data) > index {
			count++
		}
	}
	return count
}

func recordIndex(record []byte) uint64 { return binary.LittleEndian.Uint64(record) }

// trimmed returns the length of data without trailing zeros.
func trimmed(data []byte) int {
	n := len(data)
	for n > 0 && data[n-1] == 0 {
		n--
	}
	return n
}

// item answers the want at place. Its bytes alias the chunk.
type item struct {
	place  int
	kind   itemKind
	whole  []byte
	blocks stored
	bytes  int // its length in the chunk
	zeroed int // number of leading records that are zero
	count  int // number of newer records, which are in delta
	delta  []byte
	size   int // of a record
}

var errItems = errors.New("snapshots: malformed page data")

// decodeItems calls yield for each item of a chunk, and returns the place after the last one. next
// is the place that the first item must answer, and wants the number of wants. recordSize returns
// the record size for a want's table.
func decodeItems(b []byte, next, wants int, recordSize func(place int) int, yield func(item) error) (int, error) {
	if len(b) == 0 || b[0] != itemsVersion {
		return next, fmt.Errorf("%w: expected format version %d", errItems, itemsVersion)
	}
	r := reader{b: b[1:]}
	if first := r.uvarint(); r.bad || first != uint64(next) {
		return next, fmt.Errorf("%w: expected the answer to page request %d, found the answer to request %d", errItems, next, first)
	}
	for len(r.b) > 0 {
		if next == wants {
			return next, fmt.Errorf("%w: the answer has more than the %d pages that were requested", errItems, wants)
		}
		it, before := item{place: next}, len(r.b)
		if !it.read(&r, recordSize(next)) {
			return next, fmt.Errorf("%w: the answer to page request %d is incomplete or invalid", errItems, next)
		}
		it.bytes = before - len(r.b)
		if err := yield(it); err != nil {
			return next, err
		}
		next++
	}
	return next, nil
}

func (i *item) read(r *reader, size int) bool {
	i.kind = itemKind(r.byte())
	switch i.kind {
	case itemMissing:
	case itemWhole:
		i.whole = r.sized(page.Size)
	case itemBlocks:
		i.blocks.base = r.sized(maxBlock)
		i.blocks.patch = r.sized(maxBlock)
	case itemRecords:
		return i.readRecords(r, size)
	default:
		return false
	}
	return !r.bad
}

// readRecords finds the end of the records, and checks that each lies within a page.
func (i *item) readRecords(r *reader, size int) bool {
	if size < recordIndexBytes || size > page.Size {
		return false
	}
	slots := uint64(page.Size / size)
	zeroed, count := r.uvarint(), r.uvarint()
	if r.bad || zeroed > slots || count > slots {
		return false
	}
	start, slot := r.b, uint64(0)
	for range count {
		gap := r.uvarint()
		if gap >= slots || slot+gap >= slots || r.bytes(uint64(size)) == nil {
			return false
		}
		slot += gap + 1
	}
	i.zeroed, i.count, i.size, i.delta = int(zeroed), int(count), size, start[:len(start)-len(r.b)]
	return !r.bad
}

// apply turns data, the version of the page that was held, into the new one.
func (i *item) apply(c *codec, data []byte) error {
	switch i.kind {
	case itemBlocks:
		return c.decode(i.blocks, data)
	case itemWhole:
		clear(data[copy(data, i.whole):])
	case itemRecords:
		clear(data[:i.zeroed*i.size])
		r, slot := reader{b: i.delta}, 0
		for range i.count {
			slot += int(r.uvarint())
			copy(data[slot*i.size:], r.bytes(uint64(i.size)))
			slot++
		}
	}
	return nil
}
