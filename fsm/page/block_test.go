package page

import (
	"testing"

	"pgregory.net/rapid"
)

// bigQueue is a queue with two records in a page. Each record holds its position.
type bigQueue struct {
	space *Space
	*Queue
}

func newBigQueue() bigQueue {
	s := NewSpace()
	return bigQueue{s, s.Queue(1, Size/2)}
}

func (q bigQueue) move(appends, drops int) {
	index := q.space.NewestIndex() + 1
	for range appends {
		pos, rec := q.st.append(index)
		le.PutUint64(rec[Size/2-8:], le.Uint64(rec[Size/2-8:])+pos) // shows a page that was not cleared
		q.st.end(pos, index)
	}
	for range min(uint64(drops), q.Len()) {
		q.st.dropHead(index)
	}
}

func (q bigQueue) verify(t *rapid.T) {
	for pos := q.st.head; pos < q.st.tail; pos++ {
		if got := le.Uint64(q.st.get(pos)[Size/2-8:]); got != pos {
			t.Fatalf("the record at %d has %d", pos, got)
		}
	}
}

// TestBlocksKeepTheirPages while a queue moves, and when a space shares some pages of a block.
func TestBlocksKeepTheirPages(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		old, now := newBigQueue(), newBigQueue()
		next := newBigQueue()
		move := func(queues ...bigQueue) {
			for range rapid.IntRange(1, 3).Draw(t, "moves") {
				appends, drops := rapid.IntRange(1, 100).Draw(t, "appends"), rapid.IntRange(0, 100).Draw(t, "drops")
				for _, q := range queues {
					q.move(appends, drops)
					q.verify(t)
				}
			}
		}
		move(old, now)
		move(now)
		now.move(1, 0) // an empty queue has no page that shows its position
		later := pagesOf(t, now.space)
		reserve(t, next.space, later)
		for _, p := range rapid.Permutation(later).Draw(t, "order") {
			if q, ok := old.space.Peek(p.ID); ok && q.Index == p.Index {
				check(t, next.space.Share(old.space, p.ID))
			} else {
				check(t, next.space.Put(p))
			}
		}
		check(t, next.space.Loaded(nil))
		check(t, next.space.SharedWith(old.space))
		old.verify(t)
		next.space.Unshare()
		move(now, next)
		if next.space.Digest() != now.space.Digest() {
			t.Fatalf("the digest is %v, want %v", next.space.Digest(), now.space.Digest())
		}
	})
}

// TestMovingQueueReusesItsBlocks, so that it makes no garbage.
func TestMovingQueueReusesItsBlocks(t *testing.T) {
	q, blocks := newBigQueue(), map[*block]bool{}
	q.move(4*blockPages, 0)
	for range 100 {
		q.move(blockPages, blockPages)
		blocks[q.st.blocks[len(q.st.blocks)-1]] = true
	}
	if len(blocks) > 4 {
		t.Errorf("a queue of two blocks has used %d", len(blocks))
	}
}
