package page

import (
	"errors"
	"fmt"
	"testing"

	"pgregory.net/rapid"
)

// emptied returns an empty index with the segments for n entries.
func emptied(t rapid.TB, n uint64) *Index {
	x := NewIndex()
	if err := x.Build(nil, n, func(i uint64) (uint64, uint64, error) { return avalanche(i), i, nil }); err != nil {
		t.Fatal(err)
	}
	for i := range n {
		x.Delete(avalanche(i), i)
	}
	return x
}

func backwards(n int, job Job) error {
	return Crew(nil).Do(n, func(i int, yield YieldFunc) error { return job(n-1-i, yield) })
}

// Ids of one moment share the top bits of their hashes.
func TestBuiltIndexFindsItsKeysAndGrows(t *testing.T) {
	for _, shared := range []int{0, 3, alikeBits} {
		for _, n := range []uint64{0, 7, builtMax, 2000, batchLen, batchLen + 1, 150_000} {
			t.Run(fmt.Sprintf("%d keys that share %d bits", n, shared), func(t *testing.T) {
				hash := func(i uint64) uint64 { return ^(avalanche(i) >> shared) }
				absent := func(i uint64) bool { return i < n && i%10 == 9 }
				x := NewIndex()
				err := x.Build(backwards, n, func(i uint64) (uint64, uint64, error) {
					if absent(i) {
						return 0, NoLocator, nil
					}
					return hash(i), i, nil
				})
				if err != nil || uint64(x.Len()) != n-n/10 {
					t.Fatalf("%d entries: %v", x.Len(), err)
				}
				if shared == 0 && x.Bytes() > int64(x.Len())*15+256 {
					t.Errorf("%d bytes for %d entries", x.Bytes(), x.Len())
				}
				findAll := func(end uint64) {
					for i := range end {
						if _, found := x.Find(hash(i), func(at uint64) bool { return at == i }); found == absent(i) {
							t.Fatalf("key %d of %d is found: %v", i, end, found)
						}
					}
				}
				findAll(n)
				for i := n; i < 2*n+9; i++ {
					x.Insert(hash(i), i)
				}
				findAll(2*n + 9)
			})
		}
	}
}

func TestBuildEndsAtEveryPause(t *testing.T) {
	stop := errors.New("stop")
	build := func(last int) (pauses int, err error) {
		crew := Alone(func() error {
			pauses++
			if pauses == last {
				return stop
			}
			return nil
		})
		err = NewIndex().Build(crew, 3*batchLen, func(i uint64) (uint64, uint64, error) { return avalanche(i) >> 4, i, nil })
		return pauses, err
	}
	all, err := build(0)
	if err != nil || all < 5 {
		t.Fatalf("%d pauses: %v", all, err)
	}
	for last := 1; last <= all; last++ {
		if pauses, err := build(last); pauses != last || !errors.Is(err, stop) {
			t.Errorf("stopped at pause %d, it ends after %d: %v", last, pauses, err)
		}
	}
}
