package snapshots

import (
	"encoding/binary"

	"github.com/ballastdb/ballast/fsm/page"
)

// tile is the side of the squares of bytes that are transposed at once, as eight words.
const tile = 8

// transposable reports whether a page with rows of this width has room for a tile.
func transposable(width int) bool { return width >= tile && width <= page.Size/tile }

// transpose writes the columns of src to dst, one after the other, and then the bytes that follow
// the last row. Swapping rows and columns undoes it. The last tiles may overlap their neighbours.
func transpose(dst, src []byte, rows, columns int) {
	for row := 0; row < rows; row += tile {
		for column := 0; column < columns; column += tile {
			r, c := min(row, rows-tile), min(column, columns-tile)
			transposeTile(dst[c*rows+r:], src[r*columns+c:], rows, columns)
		}
	}
	copy(dst[rows*columns:], src[rows*columns:])
}

// transposeTile is unrolled so that the tile stays in registers. to and from are the widths of dst
// and src.
func transposeTile(dst, src []byte, to, from int) {
	const (
		ones  = 0x00ff00ff00ff00ff
		twos  = 0x0000ffff0000ffff
		fours = 0x00000000ffffffff
	)
	w0, w1 := exchange(word(src, 0), word(src, from), 8, ones)
	w2, w3 := exchange(word(src, 2*from), word(src, 3*from), 8, ones)
	w4, w5 := exchange(word(src, 4*from), word(src, 5*from), 8, ones)
	w6, w7 := exchange(word(src, 6*from), word(src, 7*from), 8, ones)
	w0, w2 = exchange(w0, w2, 16, twos)
	w1, w3 = exchange(w1, w3, 16, twos)
	w4, w6 = exchange(w4, w6, 16, twos)
	w5, w7 = exchange(w5, w7, 16, twos)
	w0, w4 = exchange(w0, w4, 32, fours)
	w1, w5 = exchange(w1, w5, 32, fours)
	w2, w6 = exchange(w2, w6, 32, fours)
	w3, w7 = exchange(w3, w7, 32, fours)
	putWord(dst, 0, w0)
	putWord(dst, to, w1)
	putWord(dst, 2*to, w2)
	putWord(dst, 3*to, w3)
	putWord(dst, 4*to, w4)
	putWord(dst, 5*to, w5)
	putWord(dst, 6*to, w6)
	putWord(dst, 7*to, w7)
}

// exchange swaps the bits of b under mask with those of a that lie shift bits higher.
func exchange(a, b uint64, shift uint, mask uint64) (uint64, uint64) {
	differ := (a>>shift ^ b) & mask
	return a ^ differ<<shift, b ^ differ
}

func word(b []byte, at int) uint64 { return binary.LittleEndian.Uint64(b[at : at+8 : at+8]) }

func putWord(b []byte, at int, w uint64) { binary.LittleEndian.PutUint64(b[at:at+8:at+8], w) }
