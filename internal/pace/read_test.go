package pace

import (
	"context"
	"runtime"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// restOfReads runs reads that each work for one first slice and then rest. It returns how long they
// have rested, because only sleep moves the clock of the test.
func restOfReads(t *testing.T, reads int, before func(context.Context)) (rested time.Duration) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(2))
	synctest.Test(t, func(t *testing.T) {
		longReads.free = time.Time{}
		lastWrite.Store(0)
		defer lastCall.Store(0)
		before(t.Context())
		began := time.Now()
		var all sync.WaitGroup
		for range reads {
			all.Go(func() { workAndRest(t.Context()) })
		}
		all.Wait()
		rested = time.Since(began)
	})
	return rested
}

func workAndRest(ctx context.Context) {
	r := StartRead()
	defer r.Stop()
	for ThreadTime()-r.began < firstSlice {
	}
	if r.Due() {
		r.Rest(ctx)
	}
}

func TestLongReadsShareAnEighthOfTheProcessors(t *testing.T) {
	const want = 8*firstSlice*shareOf/2 - longestSlice
	if got := restOfReads(t, 8, func(context.Context) { NoteWrite() }); got < want {
		t.Errorf("eight reads have rested for %v, want %v", got, want)
	}
}

func TestLongReadsDoNotRestWithoutWrites(t *testing.T) {
	if got := restOfReads(t, 2, func(context.Context) { NoteCall() }); got != 0 {
		t.Errorf("the reads have rested for %v", got)
	}
}

func TestAbandonedReadsDelayNoOthers(t *testing.T) {
	restOfReads(t, 0, func(ctx context.Context) {
		NoteWrite()
		ctx, cancel := context.WithCancel(ctx)
		cancel()
		for range 3 {
			workAndRest(ctx)
		}
		if wait := longReads.reserve(0); wait > 0 {
			t.Errorf("the next read waits for %v", wait)
		}
	})
}

func TestWaitingUsesNoSlice(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := StartRead()
		defer r.Stop()
		r.slice = time.Minute
		time.Sleep(time.Hour)
		if r.Due() {
			t.Error("the wait for the disk has used up the slice")
		}
	})
}

func TestAReadThatIsKnownToBeLongHasAShortFirstSlice(t *testing.T) {
	r := StartRead()
	defer r.Stop()
	r.Due()
	r.MarkLong()
	for ThreadTime()-r.began < readSlice {
	}
	if !r.Due() {
		t.Error("the read goes on at full speed")
	}
}
