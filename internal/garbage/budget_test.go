package garbage

import (
	"context"
	"runtime/debug"
	"testing"
)

// TestGarbageIsBounded: whatever lives, garbage takes at most the budget, or the least part of the
// heap.
func TestGarbageIsBounded(t *testing.T) {
	for _, b := range []Budget{{Bytes: 256 << 20, Most: 100, Least: 10}, {Bytes: 64 << 20, Most: 400, Least: 10}} {
		before := 0
		for live := uint64(1 << 20); live < 1<<44; live += live / 7 {
			p := b.percent(live)
			bytes := live / 100 * uint64(p)
			if p < b.Least || p > b.Most || bytes > max(b.Bytes, live/100*uint64(b.Least)) {
				t.Fatalf("%+v: a heap of %d bytes: %d percent are %d bytes of garbage", b, live, p, bytes)
			}
			if before != 0 && p > before {
				t.Fatalf("%+v: a heap of %d bytes: %d percent, more than the %d of a smaller one", b, live, p, before)
			}
			before = p
		}
		if before != b.Least {
			t.Fatalf("%+v: a huge heap: %d percent", b, before)
		}
	}
}

// TestTheSettingComesBack: the process's own.
func TestTheSettingComesBack(t *testing.T) {
	t.Setenv("GOGC", "")
	defer debug.SetGCPercent(debug.SetGCPercent(77))
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	Budget{Bytes: 1 << 20, Most: 100, Least: 10}.Keep(ctx)
	if after := debug.SetGCPercent(77); after != 77 {
		t.Fatalf("found %d, want 77", after)
	}
}

func TestSmallHeapIsCollectedRarely(t *testing.T) {
	b := Budget{Bytes: 256 << 20, Most: 100, Least: 10, Small: 96 << 20}
	for live, want := range map[uint64]int{0: 800, 30 << 20: 300, 100 << 20: 100, 512 << 20: 50} {
		if got := b.percent(live); got != want {
			t.Errorf("a heap of %d bytes: %d percent, want %d", live, got, want)
		}
	}
}
