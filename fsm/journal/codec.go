package journal

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math/bits"
	"slices"

	"github.com/klauspost/compress/s2"
)

// codec compresses the entries between two index points. A statement unpacks one such block for
// each of its lines, so blocks must be small and quick. S2 alone gains little on them, because
// entries differ in single bytes all over. So each entry is first reduced to the bytes in which it
// differs from an earlier one, its model:
//
//	S2( length of the outlines u32 | outlines | differing bytes )
//	outline: length u32 | number of its model in the block, from 1; 0: none u8 | masks
//
// A mask is a u64 with a bit for each of 64 bytes, which is set if that byte differs. A model is
// cut, or filled with zeros, to the entry's length. The fields are memory that is reused.
type codec struct{ reduced, differing, model []byte }

const (
	outlineLen = 5
	maskSpan   = 64
)

var errBlock = errors.New("a compressed block is malformed")

// maxReduced returns the greatest length of a block of this size before S2.
func maxReduced(size int) int { return 4 + indexInterval*(outlineLen+8) + size/8 + size }

// compress appends the compressed form of at most indexInterval entries to dst.
func (c *codec) compress(dst []byte, entries [][]byte) []byte {
	reduced, differing := append(c.reduced[:0], 0, 0, 0, 0), c.differing[:0]
	for i, entry := range entries {
		number, model := modelFor(entry, entries[:i])
		if len(model) < len(entry) {
			c.model = appendFitted(c.model[:0], model, len(entry))
			model = c.model
		}
		reduced = append(binary.LittleEndian.AppendUint32(reduced, uint32(len(entry))), byte(number))
		for at := 0; at < len(entry); at += maskSpan {
			span := entry[at:min(at+maskSpan, len(entry))]
			mask := differences(span, model[at:])
			reduced = binary.LittleEndian.AppendUint64(reduced, mask)
			for ; mask != 0; mask &= mask - 1 {
				differing = append(differing, span[bits.TrailingZeros64(mask)])
			}
		}
	}
	binary.LittleEndian.PutUint32(reduced, uint32(len(reduced)-4))
	reduced = append(reduced, differing...)
	c.reduced, c.differing = reduced, differing
	dst = slices.Grow(dst, s2.MaxEncodedLen(len(reduced)))
	return append(dst, s2.Encode(dst[len(dst):cap(dst)], reduced)...) //nolint:staticcheck // S2 is the stored format
}

// modelFor returns the last entry of the same length, whose fields are likely to lie at the same
// places, or else the last of all.
func modelFor(entry []byte, earlier [][]byte) (number int, model []byte) {
	if len(earlier) == 0 {
		return 0, nil
	}
	for i, other := range slices.Backward(earlier) {
		if len(other) == len(entry) {
			return i + 1, other
		}
	}
	return len(earlier), earlier[len(earlier)-1]
}

// appendFitted appends a model, cut or filled with zeros to size bytes.
func appendFitted(dst, model []byte, size int) []byte {
	if len(model) >= size {
		return append(dst, model[:size]...)
	}
	return append(append(dst, model...), make([]byte, size-len(model))...)
}

// differences returns the mask of a span.
func differences(span, model []byte) (mask uint64) {
	const low7, gather = 0x7f7f7f7f7f7f7f7f, 0x0002040810204081
	i := 0
	for ; i+8 <= len(span); i += 8 {
		x := binary.LittleEndian.Uint64(span[i:]) ^ binary.LittleEndian.Uint64(model[i:])
		tops := (x&low7 + low7 | x) &^ low7 // the top bit of each byte that is not zero
		mask |= tops * gather >> 56 << i
	}
	for ; i < len(span); i++ {
		if span[i] != model[i] {
			mask |= 1 << i
		}
	}
	return mask
}

// expand appends the entries of a compressed block to dst. They must have size bytes. It allocates
// in proportion to size, whatever the block claims.
func (c *codec) expand(dst, compressed []byte, size int) ([]byte, error) {
	outlines, differing, err := c.decode(compressed, size)
	if err != nil {
		return nil, err
	}
	return rebuild(slices.Grow(dst, size), outlines, differing, size)
}

// decode undoes S2 for a block whose entries have at most maxSize bytes.
func (c *codec) decode(compressed []byte, maxSize int) (outlines, differing []byte, err error) {
	n, err := s2.DecodedLen(compressed)
	if err != nil || n < 4 || n > maxReduced(maxSize) {
		return nil, nil, errBlock
	}
	c.reduced, err = s2.Decode(slices.Grow(c.reduced[:0], n)[:n], compressed)
	if err != nil {
		return nil, nil, fmt.Errorf("%w: %w", errBlock, err)
	}
	split := 4 + uint64(binary.LittleEndian.Uint32(c.reduced))
	if split > uint64(n) {
		return nil, nil, errBlock
	}
	return c.reduced[4:split], c.reduced[split:], nil
}

// expandFirst does the same as expand for the first block in b, without the two lengths that the
// table has. stored is the block's length in b, or 0 if the block is malformed.
func (c *codec) expandFirst(dst, b []byte, maxSize int) (_ []byte, stored int) {
	stored = storedLen(b)
	outlines, differing, err := c.decode(b[:stored], maxSize)
	size := 0
	for rest := outlines; len(rest) >= outlineLen; {
		n := int(binary.LittleEndian.Uint32(rest))
		size, rest = size+n, rest[min(len(rest), outlineLen+(n+maskSpan-1)/maskSpan*8):]
	}
	if err == nil && size <= maxSize {
		dst, err = rebuild(slices.Grow(dst, size), outlines, differing, size)
		if err == nil {
			return dst, stored
		}
	}
	return nil, 0
}

// maxStored returns the greatest length of a block that begins with the bytes b, or 0 if no block
// of at most maxSize bytes of entries begins like that.
func maxStored(b []byte, maxSize int) int {
	n, err := s2.DecodedLen(b)
	if err != nil || n > maxReduced(maxSize) {
		return 0
	}
	return s2.MaxEncodedLen(n)
}

// storedLen returns the length of the first S2 block in b, or 0 if b has none. S2 has no end mark,
// so storedLen adds up the block's elements until they have the length that the block announces.
func storedLen(b []byte) int {
	left, at := binary.Uvarint(b)
	for at > 0 && at < len(b) && left > 0 {
		var element [8]byte
		copy(element[:], b[at:])
		word := binary.LittleEndian.Uint64(element[:])
		size, n := uint64(element[0]>>2)+1, 0
		switch kind, short := element[0]&3, int(element[0]>>2&7); {
		case kind == 0 && size > 60: // a literal whose length follows
			n = int(size - 60)
			size = word>>8&(1<<(8*n)-1) + 1
			n += int(size)
		case kind == 0:
			n = int(size)
		case kind > 1: // a copy with an offset of 2 or 4 bytes
			n = 2 * int(kind-1)
		case word&0xffe0 != 0 || short < 5: // a short copy or repeat
			size, n = uint64(short)+4, 1
		default: // a repeat whose length follows
			size, n = word>>16&(1<<(8*(short-4))-1)+[...]uint64{4, 1 << 8, 1 << 16}[short-5]+4, short-3
		}
		if size > left {
			return 0
		}
		left, at = left-size, at+1+n
	}
	if left > 0 || at < 0 || at > len(b) {
		return 0
	}
	return at
}

// rebuild appends the entries that outlines describe, which must have left bytes in all.
func rebuild(dst, outlines, differing []byte, left int) ([]byte, error) {
	var models [1 + indexInterval][]byte
	for i := 1; i <= indexInterval && len(outlines) >= outlineLen; i++ {
		size, number := int(binary.LittleEndian.Uint32(outlines)), int(outlines[4])
		outlines = outlines[outlineLen:]
		if size <= 0 || size > left || number >= i || (size+maskSpan-1)/maskSpan*8 > len(outlines) {
			return nil, errBlock
		}
		left -= size
		dst = appendFitted(dst, models[number], size)
		models[i] = dst[len(dst)-size:]
		for at := 0; at < size; at += maskSpan {
			span, mask := models[i][at:], binary.LittleEndian.Uint64(outlines)
			n := bits.OnesCount64(mask)
			if bits.Len64(mask) > len(span) || n > len(differing) {
				return nil, errBlock
			}
			for _, b := range differing[:n] {
				span[bits.TrailingZeros64(mask)] = b
				mask &= mask - 1
			}
			outlines, differing = outlines[8:], differing[n:]
		}
	}
	if left > 0 || len(outlines) > 0 || len(differing) > 0 {
		return nil, errBlock
	}
	return dst, nil
}
