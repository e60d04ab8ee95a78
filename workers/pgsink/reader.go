package pgsink

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// DefaultBatch is the default of Config.Batch.
const DefaultBatch = 250_000

// smallBatch is how many entries even a slow database is expected to write within the timeout.
const smallBatch = 5000

// cautiousBatch returns the size of a transaction while the database's speed is unknown.
func (c *Config) cautiousBatch() int { return min(c.Batch, smallBatch) }

// maxDeliveryBytes is enough for DefaultBatch plain debits.
const maxDeliveryBytes = 80 << 20

// deliveryBytes returns the size at which a delivery stops growing. A sink has two deliveries at a
// time, and as much garbage, so together they take at most half of its memory.
func (c *Config) deliveryBytes() int {
	if c.Memory == 0 {
		return maxDeliveryBytes
	}
	return int(min(c.Memory/8, maxDeliveryBytes))
}

// delivery is one or more whole parts of the feed, ready for one transaction.
type delivery struct {
	batch   *batch
	entries int // in batch and the batches before it
	names   map[codeName]bool
	newest  uint64 // entry of the member that sent the last part
}

func (v *delivery) add(part *ballastv1.WatchResponse) error {
	for _, e := range part.GetEntries() {
		if v.batch.full(e) {
			v.batch = v.batch.continuedAfter(e.GetSequence() - 1)
		}
		if err := v.batch.add(e); err != nil {
			return err
		}
		if name, ok := codeNameOf(e); ok {
			v.names[name] = true
		}
	}
	v.entries += len(part.GetEntries())
	v.batch.to, v.newest = client.PositionOf(part), part.GetNewestSequence()
	return nil
}

func (v *delivery) caughtUp() bool { return v.batch.to.Sequence >= v.newest }

// reader prepares the next transaction while the database works on the current one. A delivery
// grows until the session takes it. So transactions are small while the database keeps up, and
// large when it is behind. A large transaction costs less for each entry, because it updates each
// account only once.
type reader struct {
	config *Config
	feed   Feed
	// ready holds the next delivery. It is closed when run ends.
	ready chan *delivery
	// limit is the number of entries at which a delivery stops growing.
	limit atomic.Int64
}

// feedError means that the feed cannot continue.
type feedError struct{ error }

func newReader(c *Config, feed Feed) *reader {
	r := &reader{config: c, feed: feed, ready: make(chan *delivery, 1)}
	r.limit.Store(int64(c.cautiousBatch()))
	return r
}

// run reads the feed after a position. With Once, it returns nil after the last delivery.
func (r *reader) run(ctx context.Context, from client.Position) error {
	defer close(r.ready)
	watching, cancel := context.WithCancel(ctx)
	defer cancel()
	silence := time.AfterFunc(r.config.Timeout, cancel)
	defer silence.Stop()
	mayGrow := false
	for part, err := range r.feed.Watch(watching, from) {
		if !silence.Stop() {
			return errSilent
		}
		if err != nil {
			return feedError{err}
		}
		v := r.next(mayGrow)
		if err := v.add(part); err != nil {
			return err
		}
		mayGrow = v.entries > 0 && int64(v.entries) < r.limit.Load() && v.batch.size() < r.config.deliveryBytes()
		isLast := r.config.Once && v.caughtUp() && part.GetIndex() >= r.config.Since
		select {
		case r.ready <- v:
		case <-ctx.Done():
			return ctx.Err()
		}
		if isLast {
			return nil
		}
		silence.Reset(r.config.Timeout)
	}
	return watching.Err()
}

// next returns the delivery for the next part. It takes the previous delivery back if that delivery
// may grow, and the session has not taken it yet.
func (r *reader) next(mayGrow bool) *delivery {
	if mayGrow {
		select {
		case v := <-r.ready:
			return v
		default:
		}
	}
	return &delivery{batch: newBatch(client.Position{}), names: map[codeName]bool{}}
}

// adapt limits the next deliveries to what the database can write in a sixth of a timeout, at the
// speed of its last transaction.
func (r *reader) adapt(entries int, took, timeout time.Duration) {
	fitting := float64(entries) * timeout.Seconds() / 6 / took.Seconds()
	r.limit.Store(int64(max(float64(r.config.cautiousBatch()), min(fitting, float64(r.config.Batch)))))
}
