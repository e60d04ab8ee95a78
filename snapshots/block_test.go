package snapshots

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"math/rand/v2"
	"os"
	"testing"

	"github.com/klauspost/compress/s2"

	"github.com/ballastdb/ballast/fsm/page"
)

func samplePatchedManifest() *Manifest {
	m := sampleManifest()
	m.format = compressed
	m.pages[0].patch = extent{offset: 300, length: 40, pack: 1}
	m.pages[2].length = 20
	return m
}

// sampleBlockItems has samplePage as a block and a patch.
func sampleBlockItems(tb testing.TB) []byte {
	tb.Helper()
	c, older := new(codec), samplePage()
	older[2*64] = 40
	base := c.encode(compressed, page.Page{RecordSize: 64, Data: older})
	patch, err := c.diff(base, samplePage())
	check(tb, err)
	var out chunk
	out.begin(7)
	out.page(samplePage(), stored{base, patch}, 64, 0)
	return out.b
}

// Blocks are only read, because another version of the library may compress differently.
func TestCompressedGolden(t *testing.T) {
	m := samplePatchedManifest()
	golden(t, "manifest2", m.encode())
	golden(t, "area2", appendAreaEntry(areaHead(7, compressed), page.ID{Table: 3, Number: 9}, m.pages[0]))
	const file = "testdata/blocks.items"
	if os.Getenv("BALLAST_GOLDEN") == "write" {
		check(t, os.WriteFile(file, sampleBlockItems(t), 0o600))
	}
	items, err := os.ReadFile(file)
	check(t, err)
	buf := make([]byte, page.Size)
	_, err = decodeItems(items, 7, 8, func(int) int { return 64 }, func(it item) error { return it.apply(new(codec), buf) })
	check(t, err)
	if !bytes.Equal(buf, samplePage()) {
		t.Error("the blocks unpack to another page")
	}
}

// Random bytes make the largest blocks.
func TestEveryRecordSize(t *testing.T) {
	data, buf := make([]byte, page.Size), make([]byte, page.Size)
	_, err := rand.NewChaCha8([32]byte{}).Read(data)
	check(t, err)
	if n := blockHeader + s2.MaxEncodedLen(page.Size); n > maxBlock {
		t.Fatalf("a block may have %d bytes", n)
	}
	for size := 0; size <= page.Size/2; size += 8 {
		c := new(codec)
		block := c.encode(compressed, page.Page{RecordSize: size, Data: data})
		clear(buf)
		check(t, new(codec).decode(stored{base: block}, buf))
		if !bytes.Equal(buf, data) {
			t.Fatalf("records of %d bytes do not come back", size)
		}
		for i := 0; transposable(size) && i < page.Size/size*size; i += 7 {
			if c.columns[i%size*(page.Size/size)+i/size] != data[i] {
				t.Fatalf("records of %d bytes: byte %d is not in its column", size, i)
			}
		}
	}
}

func withCRC(rest []byte) []byte {
	return append(binary.LittleEndian.AppendUint32(nil, crc32.Checksum(rest, castagnoli)), rest...)
}

func TestLengthsAreBounded(t *testing.T) {
	c, buf := new(codec), make([]byte, page.Size)
	for name, block := range map[string][]byte{
		"empty":      nil,
		"a gigabyte": withCRC(binary.AppendUvarint([]byte{0, 0}, 1<<30)),
		"too long":   compress(make([]byte, maxBlock), make([]byte, page.Size+1), 0),
		"too short":  compress(make([]byte, maxBlock), buf[1:], 0),
		"too narrow": compress(make([]byte, maxBlock), buf, tile-1),
		"too wide":   compress(make([]byte, maxBlock), buf, page.Size/tile+1),
	} {
		var err error
		allocations := testing.AllocsPerRun(10, func() { err = c.unpack(block, buf) })
		if err == nil || allocations > 0 {
			t.Errorf("%s: %v, with %v allocations", name, err, allocations)
		}
	}
	for _, patch := range []extent{{24, maxBlock + 1, 1}, {89990, 40, 1}, {24, 40, 2}, {0, 40, 1}} {
		m := samplePatchedManifest()
		m.pages[0].patch = patch
		if _, err := decode(m.encode()); err == nil {
			t.Errorf("a manifest with the patch %+v is accepted", patch)
		}
	}
}

// FuzzBlock: any bytes with a right CRC are refused or unpacked. Any page comes back from its
// block, and from a patch for another one.
func FuzzBlock(f *testing.F) {
	sample := new(codec).encode(compressed, page.Page{RecordSize: 64, Data: samplePage()})
	f.Add(sample[4:], uint16(80))
	f.Fuzz(func(t *testing.T, b []byte, size uint16) {
		c := new(codec)
		data, buf := make([]byte, page.Size), make([]byte, page.Size)
		if err := c.unpack(withCRC(b), data); err != nil {
			copy(data, b)
		}
		patch, err := new(codec).diff(sample, data)
		check(t, err)
		for _, s := range []stored{{base: new(codec).encode(compressed, page.Page{RecordSize: int(size), Data: data})}, {sample, patch}} {
			check(t, c.decode(s, buf))
			if !bytes.Equal(buf, data) {
				t.Fatal("the page does not come back")
			}
		}
	})
}
