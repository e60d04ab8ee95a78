package overload

import (
	"context"
	"runtime"

	"github.com/ballastdb/ballast/internal/fair"
)

// Decoding lets heartbeats and proposals run between large requests. Without it, those requests
// would wait in Go's run queue, and every other goroutine would wait behind all of them.
type Decoding struct{ Turns *fair.Pool }

// NewDecoding returns a Decoding that admits one request at a time for each processor.
func NewDecoding() *Decoding {
	return &Decoding{fair.New(fair.Limits{Size: int64(runtime.GOMAXPROCS(0))})}
}

// Await waits until a large request may be decoded, or until ctx ends. Callers take turns. Nothing
// is held afterwards, so a request that then waits for the leader delays no other.
func (d *Decoding) Await(ctx context.Context, caller string) error {
	release, err := d.Turns.Take(ctx, caller)
	if err != nil {
		return err
	}
	defer release()
	runtime.Gosched()
	return nil
}
