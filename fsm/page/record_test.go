package page

import (
	"math/bits"
	"testing"
)

// TestRecordHashAvalanche flips every bit of records, and moves them: about half of the 128 bits
// must change each time.
func TestRecordHashAvalanche(t *testing.T) {
	for _, n := range []int{16, 64, 80, 128, 352} {
		rec := make([]byte, n)
		for i := range rec[:n/2] {
			rec[i] = byte(i * 11)
		}
		lo, hi := hashRecord(3, 7, rec)
		differ := func(what string, i int, l, h uint64) {
			t.Helper()
			if d := bits.OnesCount64(l^lo) + bits.OnesCount64(h^hi); d < 30 {
				t.Errorf("%d bytes: %s %d changes %d of 128 bits", n, what, i, d)
			}
		}
		for bit := range n * 8 {
			rec[bit/8] ^= 1 << (bit % 8)
			l, h := hashRecord(3, 7, rec)
			rec[bit/8] ^= 1 << (bit % 8)
			differ("flipping bit", bit, l, h)
		}
		for i := range 40 {
			l, h := hashRecord(3, 7^1<<i, rec)
			differ("flipping bit of the position", i, l, h)
		}
		l, h := hashRecord(2, 7, rec)
		differ("table", 2, l, h)
	}
}

// TestRecordPiecesDoNotCommute: the same pieces in another order are another record.
func TestRecordPiecesDoNotCommute(t *testing.T) {
	rec := make([]byte, 4*pieceBytes)
	for i := range rec {
		rec[i] = byte(i / pieceBytes)
	}
	lo, hi := hashRecord(1, 1, rec)
	swapped := append(append([]byte{}, rec[pieceBytes:2*pieceBytes]...), rec[:pieceBytes]...)
	if l, h := hashRecord(1, 1, append(swapped, rec[2*pieceBytes:]...)); l == lo || h == hi {
		t.Error("two pieces can be exchanged")
	}
}

// TestChangesBefore: what is behind the part that changes counts in the digest from the making of a
// record on.
func TestChangesBefore(t *testing.T) {
	whole, part := NewSpace(), NewSpace()
	for _, s := range []*Space{whole, part} {
		table := s.Table(1, 128)
		if s == part {
			table.ChangesBefore(64)
		}
		for slot := range uint64(300) {
			_, rec := table.Append(slot + 1)
			rec[100] = byte(slot)
			table.End(slot, slot+1)
		}
		for slot := range uint64(300) {
			table.Begin(slot)[20]++
			table.End(slot, 301+slot)
		}
		if s.Digest() != s.RecomputeDigest() {
			t.Errorf("the digest is %v, recomputed %v", s.Digest(), s.RecomputeDigest())
		}
	}
	if whole.Digest() != part.Digest() {
		t.Error("what changes is part of the digest")
	}
}
