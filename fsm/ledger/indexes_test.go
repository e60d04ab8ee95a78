package ledger

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	. "github.com/ballastdb/ballast/fsm/format"
)

// The number of holds swings around manyHolds, and down to none.
func TestHoldQueueAgainstAllHolds(t *testing.T) {
	c, rnd := newCluster(t, Version11), rand.New(rand.NewPCG(1, 2))
	slot, _ := c.s.find([]byte("a"))
	heaps := 0
	for i := range 1500 {
		timeout, earlier := hour*(1+rnd.Int64N(20)), fmt.Append(nil, i-rnd.IntN(40))
		switch n := rnd.IntN(100); {
		case n < 60:
			c.do(Operation{ID: fmt.Append(nil, i), Kind: KindHold, Debit: []byte("a"), Amount: 1, Timeout: timeout})
		case n < 75:
			c.do(Operation{Kind: KindExtend, Hold: earlier, Timeout: timeout})
		case n < 90:
			c.do(Operation{Kind: KindVoid, Hold: earlier})
		case n < 99:
			c.advance(holdJumps[rnd.IntN(len(holdJumps))])
		default:
			c.s = reload(t, c.s)
		}
		holds := &c.s.holds
		heaps += len(holds.ownHeaps)
		first, _ := holds.firstOf(slot)
		if want, _ := holds.due.first(); first != want {
			t.Fatalf("step %d: the first hold is %v, want %v", i, first, want)
		}
		all, queue := slotHeap{items: slices.Clone(holds.due.items)}, holds.queueOf(slot)
		for ; all.firstKey() != never; all.remove(0) {
			if at, got := queue.nextExpiry(), queue.take(); at != all.firstKey() || got != all.items[0].slot {
				t.Fatalf("step %d: hold %d at %d, want %v", i, got, at, all.items[0])
			}
		}
		if queue.nextExpiry() != never {
			t.Fatalf("step %d: the queue has more holds", i)
		}
	}
	if heaps < 100 || heaps > 1400 {
		t.Errorf("the account had a heap in %d steps", heaps)
	}
}

var holdJumps = []int64{hour, hour, hour, 2 * hour, 2 * hour, 3 * hour, day}

func TestStretchesAgainstAList(t *testing.T) {
	rnd := rand.New(rand.NewPCG(3, 4))
	for _, base := range []int64{0, never - 200} {
		var s stretches
		var list []dispute
		for range 300 {
			if rnd.IntN(3) == 0 && len(list) > 0 {
				s, list = s.add(list[0].from, list[0].from+list[0].debt, -1), list[1:]
			} else {
				v := dispute{sequence: 1, from: base + rnd.Int64N(100), debt: rnd.Int64N(50)}
				s, list = s.add(v.from, v.from+v.debt, 1), append(list, v)
			}
			at, want := base+rnd.Int64N(160), int64(0)
			for i := range list {
				want += list[i].owedBeyond(at)
			}
			if got := s.beyond(at); got != want {
				t.Fatalf("%d lies beyond %d, want %d", got, at, want)
			}
		}
	}
}

func TestAccountMapAgainstAMap(t *testing.T) {
	const accounts = 300
	rnd, want := rand.New(rand.NewPCG(5, 6)), map[uint32]int{}
	var m accountMap[int]
	for step := range 2000 {
		account := rnd.Uint32N(accounts)
		if _, has := want[account]; !has {
			m.add(account, step)
			want[account] = step
		} else if step > 1000 { // at first, blocks fill up
			m.remove(account)
			delete(want, account)
		}
		for account := range uint32(accounts + 64) {
			value, has := want[account]
			if got, ok := m.get(account); got != value || ok != has {
				t.Fatalf("step %d: account %d has %d, %v, want %d, %v", step, account, got, ok, value, has)
			}
		}
	}
}

// New grants take the slots of forgotten ones, so a restart meets a wallet's grants out of order.
func TestARestartListsGrantsInTheSameOrder(t *testing.T) {
	s := signUps(t, 100)
	applyEach(t, s, 1, "soon", func(account []byte) Operation {
		return Operation{Kind: KindGrant, Credit: account, Amount: 1, Terms: &Terms{Lifetime: hour}}
	})
	want, got := s.wallets.lists, reload(t, s).wallets.lists
	if first := want[0]; slices.IsSorted(first.all) || slices.IsSorted(first.byEnd) || slices.IsSorted(first.active) {
		t.Fatalf("a list is in the order of its slots: %v", first)
	}
	for i := range want {
		if fmt.Sprint(got[i]) != fmt.Sprint(want[i]) {
			t.Errorf("wallet %d lists %v, and before the restart %v", i, got[i], want[i])
		}
	}
}
