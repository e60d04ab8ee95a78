package table

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"io"
	"math/rand"
	"testing"
	"testing/iotest"
)

// What was read once is read again; anything else is not given out past the block in which it
// differs.
func TestSameReader(t *testing.T) {
	random := rand.New(rand.NewSource(1))
	for _, size := range []int{0, 1, blockLen - 1, blockLen, blockLen + 1, 3*blockLen + 17} {
		content := make([]byte, size)
		random.Read(content)
		b := newBlocks()
		if _, err := io.Copy(b, iotest.HalfReader(bytes.NewReader(content))); err != nil {
			t.Fatal(err)
		}
		if b.finish() != sha256.Sum256(content) {
			t.Fatalf("%d bytes: another sum of the whole", size)
		}
		again, err := io.ReadAll(newVerifyingReader(iotest.HalfReader(bytes.NewReader(content)), b))
		if err != nil || !bytes.Equal(again, content) {
			t.Fatalf("%d bytes: %d read, %v", size, len(again), err)
		}
		others := [][]byte{append(bytes.Clone(content), 'x')}
		if size > 0 {
			flipped := bytes.Clone(content)
			flipped[random.Intn(size)] ^= 1
			others = append(others, content[:size-1], content[:random.Intn(size)], flipped)
		}
		for i, other := range others {
			got, err := io.ReadAll(newVerifyingReader(bytes.NewReader(other), b))
			var changed *ChangedError
			if !errors.As(err, &changed) || !bytes.HasPrefix(content, got) {
				t.Errorf("%d bytes, change %d: %d read, %v", size, i, len(got), err)
			}
		}
	}
}
