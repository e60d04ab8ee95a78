package bufferpool

import (
	"testing"

	"pgregory.net/rapid"
)

// TestBuffersHoldWhatWasAskedFor gives buffers back in any order, as gRPC does: cut, but from the
// start.
func TestBuffersHoldWhatWasAskedFor(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var pool Pool
		held := map[*[]byte]byte{}
		length := rapid.OneOf(rapid.IntRange(0, 1<<10), rapid.IntRange(0, 1<<largest+1))
		for i := range rapid.IntRange(1, 50).Draw(t, "steps") {
			want := length.Draw(t, "length")
			b := pool.Get(want)
			if len(*b) != want || cap(*b) > max(2*want, 1<<smallest) {
				t.Fatalf("Get(%d): length %d, capacity %d", want, len(*b), cap(*b))
			}
			if _, twice := held[b]; twice {
				t.Fatal("a buffer was handed out twice")
			}
			if want > 0 {
				(*b)[0], (*b)[want-1] = byte(i), byte(i)
			}
			held[b] = byte(i)
			if rapid.Bool().Draw(t, "give back") {
				for back, value := range held {
					if n := len(*back); n > 0 && ((*back)[0] != value || (*back)[n-1] != value) {
						t.Fatal("somebody else wrote to a buffer")
					}
					delete(held, back)
					*back = (*back)[:len(*back)/2]
					pool.Put(back)
					break
				}
			}
		}
	})
}

func TestForeignBuffersAreNotKept(t *testing.T) {
	var pool Pool
	foreign := make([]byte, 0, 300)
	pool.Put(&foreign)
	if b := pool.Get(300); cap(*b) != 512 {
		t.Fatalf("expected a buffer of 512 bytes, found %d", cap(*b))
	}
}
