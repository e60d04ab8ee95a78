package redisbook

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"strconv"

	"github.com/hdt3213/rdb/lzf"
)

// A layout says how to find the end of a record, without understanding its content:
//
//	n      a number
//	s      a string
//	1 4 8  so many bytes
//	(...)  a number, and so many times what is in the brackets
//	f      a float as text
//	m      the value of a module
//	a      an array
const (
	streamEntries = "(ss)nnnnnnnn"
	streamGroup   = "snnn(888n)(s88(88))"
	streamIDs     = "nn(s(snn))nn"
)

// layouts has the layouts by the first byte of a record. Below firstOpcode, a key comes first.
var layouts = map[byte]string{
	0: "s", 1: "(s)", 2: "(s)", 3: "(sf)", 4: "(ss)", 5: "(s8)", 7: "nm", 9: "s", 10: "s", 11: "s", 12: "s", 13: "s", 14: "(s)",
	16: "s", 17: "s", 18: "(ns)", 20: "s", 22: "(nss)", 23: "s", 24: "8(nss)", 25: "8s", 28: "a",

	15: "(ss)nnn(snn(888n)(s8(88)))",
	19: streamEntries + "(snnn(888n)(s8(88)))",
	21: streamEntries + "(" + streamGroup + ")",
	26: streamEntries + "(" + streamGroup + ")" + streamIDs,
	27: streamEntries + "(" + streamGroup + "(88))" + streamIDs,

	opSlotInfo: "nnn", 245: "s", 247: "nm", 248: "n", 249: "1", opAux: "ss", 251: "nn", opExpiryMillis: "8", opExpiry: "4",
	opDatabase: "n", opEnd: "",
}

// valkeyLayouts has those that differ in Valkey's own format.
var valkeyLayouts = map[byte]string{22: "(ss8)", 243: "s(nn)"}

const (
	typeSet        = 2
	firstOpcode    = 240
	opSlotInfo     = 244
	opAux          = 250
	opExpiryMillis = 252
	opExpiry       = 253
	opDatabase     = 254
	opEnd          = 255

	// decodedVersion is the newest version of Redis's format that the decoder knows. Up to
	// newestVersion, strings and hashes are stored in the same way.
	decodedVersion = 12
	newestVersion  = 14

	// maxKey limits the keys that are examined. A longer one names no account.
	maxKey = 64 << 10
)

// stringsAndHashes are the types that can have a balance.
var stringsAndHashes = []byte{0, 4, 9, 13, 16, 22, 23, 24, 25}

var errDamaged = errors.New("a record is damaged")

// dumpFilter reads a dump, and passes on only the wanted keys. So the decoder never sees the
// others, which may be huge, or of a type that it does not know.
type dumpFilter struct {
	in     *bufio.Reader
	wanted func(key string) bool

	valkey  bool
	cluster bool // a node of a cluster wrote the dump
	ready   bytes.Buffer
	keep    bool  // what is read goes to ready
	err     error // io.EOF after the last record
}

func newDumpFilter(in io.Reader, wanted func(key string) bool) *dumpFilter {
	f := &dumpFilter{in: bufio.NewReaderSize(in, 2*maxKey), wanted: wanted}
	header := f.take(len("REDIS0000"))
	f.valkey = header[0] == 'V'
	version, err := strconv.Atoi(string(header[len("REDIS"):]))
	if err == nil && version > decodedVersion && version <= newestVersion {
		header = fmt.Appendf(nil, "REDIS%04d", decodedVersion)
	}
	f.ready.Write(header)
	return f
}

func (f *dumpFilter) Read(p []byte) (int, error) {
	for f.ready.Len() == 0 && f.err == nil {
		f.nextKey()
	}
	if f.err != nil && !errors.Is(f.err, io.EOF) {
		return 0, f.err
	}
	return f.ready.Read(p)
}

// nextKey reads up to the end of the next key or the next record about the whole dump.
func (f *dumpFilter) nextKey() {
	for f.err == nil {
		f.keep = false
		kind := f.take(1)[0]
		layout, known := layouts[kind]
		if own := valkeyLayouts[kind]; f.valkey && own != "" {
			layout, known = own, true
		}
		if !known {
			f.fail(fmt.Errorf("the dump has a record of the unknown type %d", kind))
			return
		}
		if kind < firstOpcode {
			f.key(kind, layout)
			return
		}
		ofDump := kind == opAux || kind == opDatabase || kind == opEnd
		f.cluster = f.cluster || kind == opSlotInfo
		f.keep = ofDump || kind == opExpiry || kind == opExpiryMillis
		if f.keep {
			f.ready.WriteByte(kind)
		}
		f.walk(layout)
		if kind == opEnd {
			f.fail(io.EOF)
		}
		if ofDump {
			return
		}
	}
}

// key reads a key and its value. A wanted key that cannot have a balance becomes an empty set.
func (f *dumpFilter) key(kind byte, layout string) {
	decodable := bytes.IndexByte(stringsAndHashes, kind) >= 0
	if !decodable {
		kind = typeSet
	}
	f.ready.WriteByte(kind)
	f.keep = true
	wanted := f.wanted(f.text(maxKey))
	f.keep = wanted && decodable
	f.walk(layout)
	if !wanted {
		f.ready.Reset()
	} else if !decodable {
		f.ready.WriteByte(0)
	}
}

// walk reads what a layout describes.
func (f *dumpFilter) walk(layout string) {
	for i := 0; i < len(layout); i++ {
		switch layout[i] {
		case 'n':
			f.number()
		case 's':
			f.text(0)
		case 'f':
			if length := f.take(1)[0]; length < 253 { // the others are NaN and the infinities
				f.take(int(length))
			}
		case 'm':
			for tag := f.number(); tag != 0 && f.err == nil; tag = f.number() {
				f.walkOneOf("nn48s", tag-1)
			}
		case 'a':
			f.array()
		case '(':
			inner := inBrackets(layout[i:])
			for left := f.number(); left > 0 && f.err == nil; left-- {
				f.walk(inner)
			}
			i += len(inner) + 1
		default:
			f.take(int(layout[i] - '0'))
		}
	}
}

// inBrackets returns what is in the brackets with which a layout begins.
func inBrackets(layout string) string {
	depth := 0
	for i := 0; ; i++ {
		switch layout[i] {
		case '(':
			depth++
		case ')':
			depth--
		}
		if depth == 0 {
			return layout[1:i]
		}
	}
}

func (f *dumpFilter) walkOneOf(choices string, tag uint64) {
	if tag >= uint64(len(choices)) {
		f.fail(errDamaged)
		return
	}
	f.walk(choices[tag : tag+1])
}

func (f *dumpFilter) array() {
	left := f.number()
	f.walk("(n)") // the position of the next insert, if any
	for ; left > 0 && f.err == nil; left-- {
		f.number()
		f.walkOneOf("s88s", f.number())
	}
}

func (f *dumpFilter) number() uint64 { return f.numberFrom(f.take(1)[0]) }

func (f *dumpFilter) numberFrom(first byte) uint64 {
	switch {
	case first < 0x40:
		return uint64(first)
	case first < 0x80:
		return uint64(first&0x3f)<<8 | uint64(f.take(1)[0])
	case first == 0x80:
		return uint64(binary.BigEndian.Uint32(f.take(4)))
	case first == 0x81:
		return binary.BigEndian.Uint64(f.take(8))
	}
	f.fail(errDamaged)
	return 0
}

// text reads a string. It may return "" for one that is longer than limit.
func (f *dumpFilter) text(limit uint64) string {
	switch first := f.take(1)[0]; first {
	case 0xc0:
		return strconv.Itoa(int(int8(f.take(1)[0])))
	case 0xc1:
		return strconv.Itoa(int(int16(binary.LittleEndian.Uint16(f.take(2)))))
	case 0xc2:
		return strconv.Itoa(int(int32(binary.LittleEndian.Uint32(f.take(4)))))
	case 0xc3:
		stored, length := f.number(), f.number()
		if max(stored, length) <= limit {
			return f.decompress(f.take(int(stored)), int(length))
		}
		f.skip(stored)
	default:
		length := f.numberFrom(first)
		if length <= limit {
			return string(f.take(int(length)))
		}
		f.skip(length)
	}
	return ""
}

func (f *dumpFilter) decompress(stored []byte, length int) string {
	defer func() {
		if recover() != nil { // the library does not check all of its input
			f.fail(errDamaged)
		}
	}()
	text, err := lzf.Decompress(stored, len(stored), length)
	f.fail(err)
	return string(text)
}

func (f *dumpFilter) skip(n uint64) {
	for n > 0 && f.err == nil {
		n -= uint64(len(f.take(int(min(n, maxKey)))))
	}
}

// take reads up to maxKey bytes, which are valid until the next call. After an error they are 0.
func (f *dumpFilter) take(n int) []byte {
	data, err := f.in.Peek(n)
	if errors.Is(err, io.EOF) {
		err = errors.New("it is cut off")
	}
	f.fail(err)
	if f.err != nil {
		return make([]byte, n)
	}
	if f.keep {
		f.ready.Write(data)
	}
	_, _ = f.in.Discard(n) // they are in the buffer
	return data
}

// fail keeps the first error.
func (f *dumpFilter) fail(err error) {
	if f.err == nil {
		f.err = err
	}
}
