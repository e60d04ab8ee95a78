package snapshots

import (
	"crypto/subtle"
	"encoding/binary"
	"errors"
	"hash/crc32"

	"github.com/klauspost/compress/s2"

	"github.com/ballastdb/ballast/fsm/page"
)

// A block is page.Size bytes, compressed.
//
//	| CRC-32C of the rest 4 | width 2 | S2 |
//
// If width is not 0, the bytes were first transposed as rows of that width. Records differ in few
// of their bytes, so most columns become runs.
const (
	blockHeader = 6
	// maxBlock has room for bytes that cannot be compressed.
	maxBlock = page.Size + 64
)

var (
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
	errBlock   = errors.New("the block cannot be decompressed into a page")
)

// stored is a page as it lies in packs. If there is a patch, the page is the XOR of two blocks.
type stored struct{ base, patch []byte }

func (s stored) bytes() int { return len(s.base) + len(s.patch) }

// codec has the memory for converting pages to their stored form and back. What a method returns is
// valid until the next call. For one goroutine.
type codec struct {
	base, patch         [maxBlock]byte
	columns, difference [page.Size]byte
}

// encode returns the stored form of a whole page.
func (c *codec) encode(f fileFormat, p page.Page) []byte {
	if f == plain {
		return p.Data[:trimmed(p.Data)]
	}
	if !transposable(p.RecordSize) {
		return compress(c.base[:], p.Data, 0)
	}
	transpose(c.columns[:], p.Data, page.Size/p.RecordSize, p.RecordSize)
	return compress(c.base[:], c.columns[:], p.RecordSize)
}

// diff returns the patch that turns the block base into data.
func (c *codec) diff(base, data []byte) ([]byte, error) {
	if err := c.unpack(base, c.difference[:]); err != nil {
		return nil, err
	}
	subtle.XORBytes(c.difference[:], c.difference[:], data)
	return compress(c.patch[:], c.difference[:], 0), nil
}

// decode unpacks a compressed page into buf, which has page.Size bytes.
func (c *codec) decode(s stored, buf []byte) error {
	if err := c.unpack(s.base, buf); err != nil || len(s.patch) == 0 {
		return err
	}
	if err := c.unpack(s.patch, c.difference[:]); err != nil {
		return err
	}
	subtle.XORBytes(buf, buf, c.difference[:])
	return nil
}

// compress builds a block in room, which has maxBlock bytes.
func compress(room, data []byte, width int) []byte {
	block := append(room[:blockHeader], s2.Encode(room[blockHeader:], data)...) //nolint:staticcheck // S2 is the stored format
	binary.LittleEndian.PutUint16(block[4:], uint16(width))
	binary.LittleEndian.PutUint32(block, crc32.Checksum(block[4:], castagnoli))
	return block
}

// intact reports whether a block fits its CRC.
func intact(block []byte) bool {
	return len(block) > blockHeader && binary.LittleEndian.Uint32(block) == crc32.Checksum(block[4:], castagnoli)
}

// unpack unpacks a block into buf, which has page.Size bytes. It allocates nothing, whatever length
// the block claims.
func (c *codec) unpack(block, buf []byte) error {
	if !intact(block) {
		return errHash
	}
	width, body := int(binary.LittleEndian.Uint16(block[4:])), block[blockHeader:]
	if n, err := s2.DecodedLen(body); err != nil || n != page.Size {
		return errBlock
	}
	if width == 0 {
		_, err := s2.Decode(buf, body)
		return err
	}
	if !transposable(width) {
		return errBlock
	}
	if _, err := s2.Decode(c.columns[:], body); err != nil {
		return err
	}
	transpose(buf, c.columns[:], width, page.Size/width)
	return nil
}
