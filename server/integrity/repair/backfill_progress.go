package repair

import (
	"context"
	"errors"
	"time"

	"github.com/ballastdb/ballast/fsm/journal"
)

// Progress describes the work of a Backfill.
type Progress struct {
	// Holes is the number of holes. Entries and Bytes are still missing in them.
	Holes   int
	Entries uint64
	Bytes   uint64
	// From is the member that entries are being fetched from, or empty.
	From string
	// Fetched is how many bytes of the current hole's entries were fetched since Since.
	Fetched uint64
	Since   time.Time
	// Problem is why nothing is being fetched until the next attempt, or nil.
	Problem error
}

// Rate returns the average rate for the current hole in bytes per second, including pauses. It
// returns 0 if nothing is being fetched.
func (p Progress) Rate(now time.Time) float64 {
	if p.From == "" || !now.After(p.Since) {
		return 0
	}
	return float64(p.Fetched) / now.Sub(p.Since).Seconds()
}

// pace waits until the rate allows the next fetch.
func (b *Backfill) pace(ctx context.Context) error {
	wait := time.Until(b.free)
	if wait < time.Millisecond { // a timer would take longer, and the debt is kept
		return ctx.Err()
	}
	timer := time.NewTimer(wait)
	defer timer.Stop()
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-timer.C:
		return nil
	}
}

// Progress returns the current progress.
func (b *Backfill) Progress() Progress {
	holes := b.cfg.Journal.JournalHoles()
	b.mu.Lock()
	defer b.mu.Unlock()
	p := b.progress
	p.Holes = len(holes)
	for _, h := range holes {
		at := h.After
		if h.After.Sequence <= b.filled.Sequence && b.filled.Sequence <= h.Until.Sequence {
			at = b.filled
		}
		p.Entries += h.Until.Sequence - at.Sequence
		p.Bytes += h.Until.Bytes - at.Bytes
	}
	if p.Holes == 0 {
		p = Progress{}
	}
	return p
}

func (b *Backfill) begin(f *journal.Filler) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.progress, b.filled = Progress{Since: time.Now()}, f.At()
}

func (b *Backfill) from(name string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.progress.From = name
}

// count records how far the hole is filled, and computes from the bytes that travelled when the
// rate allows the next fetch.
func (b *Backfill) count(at journal.Position, bytes int) {
	if rate := b.cfg.Rate(); rate > 0 {
		if now := time.Now(); b.free.Before(now) {
			b.free = now
		}
		b.free = b.free.Add(time.Duration(float64(bytes) / float64(rate) * float64(time.Second)))
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.progress.Fetched += at.Bytes - min(b.filled.Bytes, at.Bytes)
	b.filled = at
}

// report records how an attempt ended.
func (b *Backfill) report(err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.progress.From, b.progress.Problem = "", err
	if err != nil && !errors.Is(err, context.Canceled) {
		b.cfg.Logger.Warn("entries of the journal are still missing; another attempt follows", "error", err)
	}
}
