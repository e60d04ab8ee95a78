package snapshots

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/ballastdb/ballast/fsm/page"
)

// Wants are the pages that one member requests from another. snapshots/README.md has the
// table.
const (
	// maxWants is the largest number of wants in a batch, and maxWantsBytes the largest size of
	// their encoding.
	maxWants      = 8192
	maxWantsBytes = 256 << 10
	minWantBytes  = 3
)

// want requests a page in its version at index. held is the version that the requesting member has,
// or 0 if it has none.
type want struct {
	id          page.ID
	index, held uint64
}

// encodeWants encodes a batch in order. format is that of the snapshot that is being received.
func encodeWants(format fileFormat, wants []want) []byte {
	b := append(make([]byte, 0, 1+8*len(wants)), byte(format))
	for len(wants) > 0 {
		table, n := wants[0].id.Table, 1
		for n < len(wants) && wants[n].id.Table == table && wants[n].id.Number > wants[n-1].id.Number {
			n++ // numbers in a run ascend; otherwise another run begins
		}
		b = binary.AppendUvarint(append(b, table), uint64(n))
		next, index := uint64(0), uint64(0)
		for _, w := range wants[:n] {
			age := uint64(0)
			if w.held > 0 {
				age = w.index - w.held
			}
			b = binary.AppendUvarint(b, w.id.Number-next)
			b = binary.AppendVarint(b, int64(w.index-index))
			b = binary.AppendUvarint(b, age)
			next, index = w.id.Number+1, w.index
		}
		wants = wants[n:]
	}
	return b
}

var errWants = errors.New("snapshots: malformed request for pages")

// decodeWants parses the result of encodeWants. It allocates no more than the length of b allows.
func decodeWants(b []byte) ([]want, fileFormat, error) {
	if len(b) == 0 || len(b) > maxWantsBytes {
		return nil, 0, fmt.Errorf("%w: expected 1 to %d bytes, found %d", errWants, maxWantsBytes, len(b))
	}
	format := fileFormat(b[0])
	if !format.known() {
		return nil, 0, fmt.Errorf("%w: expected version 1 to %d, found %d", errWants, FormatVersion, b[0])
	}
	r := reader{b: b[1:]}
	wants := make([]want, 0, min(maxWants, len(r.b)/minWantBytes))
	for len(r.b) > 0 {
		table, n := r.byte(), r.uvarint()
		if r.bad || n == 0 || n > uint64(len(r.b)/minWantBytes) || n > uint64(maxWants-len(wants)) {
			return nil, 0, fmt.Errorf("%w: invalid count of %d pages for table %d", errWants, n, table)
		}
		next, index := uint64(0), uint64(0)
		for range n {
			number := next + r.uvarint()
			index += uint64(r.varint())
			age := r.uvarint()
			if r.bad || number < next || number+1 == 0 || index == 0 || age >= index {
				return nil, 0, fmt.Errorf("%w: item %d, for table %d, has an invalid page number or index", errWants, len(wants), table)
			}
			w := want{id: page.ID{Table: table, Number: number}, index: index}
			if age > 0 {
				w.held = index - age
			}
			wants = append(wants, w)
			next = number + 1
		}
	}
	return wants, format, nil
}

// reader reads numbers and bytes from the front of b. bad is set if b was too short.
type reader struct {
	b   []byte
	bad bool
}

func (r *reader) take(n int) {
	if n <= 0 || n > len(r.b) {
		r.bad, r.b = true, nil
		return
	}
	r.b = r.b[n:]
}

func (r *reader) byte() byte {
	if len(r.b) == 0 {
		r.bad = true
		return 0
	}
	v := r.b[0]
	r.b = r.b[1:]
	return v
}

func (r *reader) uvarint() uint64 {
	v, n := binary.Uvarint(r.b)
	r.take(n)
	return v
}

func (r *reader) varint() int64 {
	v, n := binary.Varint(r.b)
	r.take(n)
	return v
}

// sized returns bytes that follow their length, which must not exceed limit.
func (r *reader) sized(limit uint64) []byte {
	n := r.uvarint()
	if n > limit {
		r.bad, r.b = true, nil
	}
	return r.bytes(n)
}

// bytes returns the next n bytes, which alias the input, or nil if there are not enough.
func (r *reader) bytes(n uint64) []byte {
	if n > uint64(len(r.b)) {
		r.bad, r.b = true, nil
		return nil
	}
	v := r.b[:n:n]
	r.b = r.b[n:]
	return v
}
