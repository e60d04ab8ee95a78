package snapshots

import (
	"encoding/binary"
	"errors"
	"fmt"
	"sort"

	"github.com/ballastdb/ballast/fsm/page"
)

const (
	manifestMagic   = "BLSTMANI"
	manifestHeader  = 64
	packRefBytes    = 16
	tableRefBytes   = 24
	pageRefBytes    = 32
	extentBytes     = 16
	hashBytes       = 16
	maxMeta         = 1 << 20
	manifestSeed    = 0x6d616e6966657374
	maxManifestSize = 4 << 30
)

// Manifest describes a snapshot: where each page is stored, and which state they form.
type Manifest struct {
	// Index and Term identify the last log entry that the state contains.
	Index, Term uint64
	// Digest covers all pages of the state.
	Digest page.Digest
	// Meta is what the state's owner needs in addition to the pages, at most 1 MiB.
	Meta []byte

	borrowed bool // it is another member's: see readBy

	format fileFormat
	packs  []packRef
	tables []tableRef
	pages  []pageRef
}

// packRef identifies a pack.
type packRef struct{ number, length uint64 }

// tableRef is a run of consecutive pages of one table.
type tableRef struct {
	id           uint8
	record       uint32 // size of a record in bytes; 0: unknown
	first, count uint64
}

// pageRef identifies a page's version and the place where it is stored.
type pageRef struct {
	index, checksum uint64
	extent                 // the page or, if there is a patch, an older version of it
	patch           extent // zero: none
}

func (p pageRef) patched() bool { return p.patch != extent{} }

// bytes returns how much of the packs the page takes.
func (p pageRef) bytes() uint64 { return uint64(p.length) + uint64(p.patch.length) }

// in returns the page with all its parts in one pack.
func (p pageRef) in(pack uint32) pageRef {
	p.pack = pack
	if p.patched() {
		p.patch.pack = pack
	}
	return p
}

// extent is a range of bytes in a pack, which is named by its place in the manifest.
type extent struct {
	offset       uint64
	length, pack uint32
}

func appendExtent(b []byte, e extent) []byte {
	b = binary.LittleEndian.AppendUint64(b, e.offset)
	b = binary.LittleEndian.AppendUint32(b, e.length)
	return binary.LittleEndian.AppendUint32(b, e.pack)
}

func decodeExtent(b []byte) extent {
	le := binary.LittleEndian
	return extent{offset: le.Uint64(b), length: le.Uint32(b[8:]), pack: le.Uint32(b[12:])}
}

// eachExtent calls yield for every part of every page.
func (m *Manifest) eachExtent(yield func(*extent)) {
	for i := range m.pages {
		p := &m.pages[i]
		yield(&p.extent)
		if p.patched() {
			yield(&p.patch)
		}
	}
}

// before orders manifests by index, then term.
func (m *Manifest) before(o *Manifest) bool {
	return m.Index < o.Index || (m.Index == o.Index && m.Term < o.Term)
}

// Pages returns the number of pages.
func (m *Manifest) Pages() int { return len(m.pages) }

// LiveBytes returns how much of the packs the pages take. PackBytes returns the packs' total size.
func (m *Manifest) LiveBytes() (n uint64) {
	for _, p := range m.pages {
		n += p.bytes()
	}
	return n
}

// PackBytes returns the total size of all packs that the manifest names.
func (m *Manifest) PackBytes() (n uint64) {
	for _, p := range m.packs {
		n += p.length
	}
	return n
}

// id returns the id of the page at place i.
func (m *Manifest) id(i int) page.ID {
	first := 0
	for _, t := range m.tables {
		if uint64(i-first) < t.count {
			return page.ID{Table: t.id, Number: t.first + uint64(i-first)}
		}
		first += int(t.count)
	}
	return page.ID{}
}

// find returns the place of a page, or false if the state does not have it.
func (m *Manifest) find(id page.ID) (int, bool) {
	first := 0
	for _, t := range m.tables {
		if t.id == id.Table {
			if id.Number < t.first || id.Number-t.first >= t.count {
				return 0, false
			}
			return first + int(id.Number-t.first), true
		}
		first += int(t.count)
	}
	return 0, false
}

// add appends a page. The pages of a table must come in order and without gaps.
func (m *Manifest) add(id page.ID, recordSize uint32, ref pageRef) error {
	n := len(m.tables)
	if n == 0 || m.tables[n-1].id != id.Table {
		for _, t := range m.tables {
			if t.id == id.Table {
				return fmt.Errorf("snapshots: table %d comes twice", id.Table)
			}
		}
		m.tables = append(m.tables, tableRef{id: id.Table, record: recordSize, first: id.Number})
		n++
	}
	t := &m.tables[n-1]
	if id.Number != t.first+t.count {
		return fmt.Errorf("snapshots: page %d of table %d is out of order: expected page %d", id.Number, id.Table, t.first+t.count)
	}
	if t.record != recordSize {
		return fmt.Errorf("snapshots: page %d of table %d has records of %d bytes, but the previous page has records of %d bytes",
			id.Number, id.Table, recordSize, t.record)
	}
	t.count++
	m.pages = append(m.pages, ref)
	return nil
}

// each calls yield for every page in order, until its first error.
func (m *Manifest) each(yield func(i int, t *tableRef, id page.ID) error) error {
	i := 0
	for n := range m.tables {
		t := &m.tables[n]
		for at := range t.count {
			if err := yield(i, t, page.ID{Table: t.id, Number: t.first + at}); err != nil {
				return err
			}
			i++
		}
	}
	return nil
}

// recordSize returns the record size of a table, or 0 if it is unknown.
func (m *Manifest) recordSize(table uint8) int {
	for _, t := range m.tables {
		if t.id == table {
			return int(t.record)
		}
	}
	return 0
}

// encodedBytes returns the length of the encoded manifest.
func (m *Manifest) encodedBytes() int {
	lists := packRefBytes*len(m.packs) + tableRefBytes*len(m.tables) + m.format.refBytes()*len(m.pages)
	return manifestHeader + lists + len(m.Meta) + hashBytes
}

// encode returns the manifest in the format of snapshots/README.md.
func (m *Manifest) encode() []byte {
	le := binary.LittleEndian
	b := m.appendHead(make([]byte, 0, m.encodedBytes()))
	for _, p := range m.pages {
		b = le.AppendUint64(b, p.index)
		b = le.AppendUint64(b, p.checksum)
		b = appendExtent(b, p.extent)
		if m.format == compressed {
			b = appendExtent(b, p.patch)
		}
	}
	return seal(append(b, m.Meta...))
}

// appendHead encodes all that precedes the list of pages.
func (m *Manifest) appendHead(b []byte) []byte {
	le := binary.LittleEndian
	b = append(b, manifestMagic...)
	b = le.AppendUint32(b, uint32(m.format))
	b = le.AppendUint32(b, uint32(len(m.Meta)))
	b = le.AppendUint64(b, m.Index)
	b = le.AppendUint64(b, m.Term)
	b = append(b, m.Digest.Bytes()...)
	b = le.AppendUint32(b, uint32(len(m.packs)))
	b = le.AppendUint32(b, uint32(len(m.tables)))
	b = le.AppendUint64(b, uint64(len(m.pages)))
	for _, p := range m.packs {
		b = le.AppendUint64(b, p.number)
		b = le.AppendUint64(b, p.length)
	}
	for _, t := range m.tables {
		b = le.AppendUint32(b, uint32(t.id))
		b = le.AppendUint32(b, t.record)
		b = le.AppendUint64(b, t.first)
		b = le.AppendUint64(b, t.count)
	}
	return b
}

// seal appends the hash of b.
func seal(b []byte) []byte {
	lo, hi := page.Hash(manifestSeed, b)
	b = binary.LittleEndian.AppendUint64(b, lo)
	return binary.LittleEndian.AppendUint64(b, hi)
}

// ErrNewerFormat means that an intact manifest has a format that this program does not know.
var ErrNewerFormat = errors.New("the format version is not known; a newer version of Ballast may have written this data")

// Reasons why bytes are not a valid manifest.
var (
	errShort   = errors.New("it is cut off")
	errMagic   = errors.New("the file does not start with the expected header")
	errHash    = errors.New("the checksum does not match the contents")
	errMeaning = errors.New("the contents are inconsistent")
)

// decode parses the result of encode. It checks all counts against the length of b before it
// allocates memory.
func decode(b []byte) (*Manifest, error) {
	le := binary.LittleEndian
	if len(b) < manifestHeader+hashBytes {
		return nil, errShort
	}
	if string(b[:8]) != manifestMagic {
		return nil, errMagic
	}
	body := b[:len(b)-hashBytes]
	lo, hi := page.Hash(manifestSeed, body)
	if le.Uint64(b[len(body):]) != lo || le.Uint64(b[len(body)+8:]) != hi {
		return nil, errHash
	}
	format := fileFormat(le.Uint32(b[8:])) // after the hash, which tells a newer format from damage
	if !format.known() {
		return nil, ErrNewerFormat
	}
	m := &Manifest{Index: le.Uint64(b[16:]), Term: le.Uint64(b[24:]), format: format}
	m.Digest, _ = page.DigestFromBytes(b[32:48])
	meta, packs, tables, pages := le.Uint32(b[12:]), le.Uint32(b[48:]), le.Uint32(b[52:]), le.Uint64(b[56:])
	rest := body[manifestHeader:]
	if meta > maxMeta || pages > uint64(len(rest)) ||
		uint64(len(rest)) != uint64(packs)*packRefBytes+uint64(tables)*tableRefBytes+pages*uint64(format.refBytes())+uint64(meta) {
		return nil, errMeaning
	}
	m.packs = make([]packRef, packs)
	for i := range m.packs {
		m.packs[i] = packRef{le.Uint64(rest), le.Uint64(rest[8:])}
		rest = rest[packRefBytes:]
	}
	runs := rest[:uint64(tables)*tableRefBytes]
	rest = rest[len(runs):]
	m.pages = make([]pageRef, 0, pages)
	for ; len(runs) > 0; runs = runs[tableRefBytes:] {
		id, record, first, count := le.Uint32(runs), le.Uint32(runs[4:]), le.Uint64(runs[8:]), le.Uint64(runs[16:])
		if id > 255 || record > page.Size || count == 0 || count > pages-uint64(len(m.pages)) || first+count < first {
			return nil, errMeaning
		}
		for n := range count {
			ref := pageRef{index: le.Uint64(rest), checksum: le.Uint64(rest[8:]), extent: decodeExtent(rest[16:])}
			if format == compressed {
				ref.patch = decodeExtent(rest[pageRefBytes:])
			}
			rest = rest[format.refBytes():]
			if !m.holds(ref) || m.add(page.ID{Table: uint8(id), Number: first + n}, record, ref) != nil {
				return nil, errMeaning
			}
		}
	}
	if uint64(len(m.pages)) != pages || len(m.tables) != int(tables) {
		return nil, errMeaning
	}
	m.Meta = append([]byte(nil), rest...)
	return m, nil
}

// holds reports whether the page has possible lengths, and lies within the packs.
func (m *Manifest) holds(p pageRef) bool {
	return m.format.allows(p) && m.contains(p.extent) && (!p.patched() || m.contains(p.patch))
}

func (m *Manifest) contains(e extent) bool {
	if uint64(e.pack) >= uint64(len(m.packs)) || e.offset < packHeader {
		return false
	}
	length := m.packs[e.pack].length
	return e.offset <= length && uint64(e.length) <= length-e.offset
}

// prune removes packs without pages, and sorts the others by number.
func (m *Manifest) prune() {
	live := make([]bool, len(m.packs))
	m.eachExtent(func(e *extent) { live[e.pack] = true })
	order := make([]int, 0, len(m.packs))
	for i, l := range live {
		if l {
			order = append(order, i)
		}
	}
	sort.Slice(order, func(a, b int) bool { return m.packs[order[a]].number < m.packs[order[b]].number })
	place := make([]uint32, len(m.packs))
	packs := make([]packRef, len(order))
	for to, from := range order {
		place[from], packs[to] = uint32(to), m.packs[from]
	}
	m.eachExtent(func(e *extent) { e.pack = place[e.pack] })
	m.packs = packs
}
