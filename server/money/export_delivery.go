package money

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/internal/fair"
	"github.com/ballastdb/ballast/internal/pace"
	"github.com/ballastdb/ballast/server/access"
	"github.com/ballastdb/ballast/server/outcome"
)

// delivery sends an export at the pace for bulk data. If a caller stops reading, a blocked send
// cannot be interrupted. But the export's place goes to the next caller, and the data that was kept
// for it is released.
type delivery[T any] struct {
	ctx    context.Context // the call's context, which also ends when the gate closes
	cancel context.CancelFunc
	stream grpc.ServerStreamingServer[T]
	pace   func(context.Context, int) error
	read   *pace.Read
	idle   time.Duration
	rows   uint64 // sent
	// fullSpeed means that the export does not give way to writes.
	fullSpeed bool

	timer   *time.Timer
	timed   atomic.Bool // the timer has ended the export
	release func()      // its place; only the first call counts

	mu     sync.Mutex
	giveUp func()
}

// deliver takes a place for an export. Call end afterwards, in the same goroutine.
func deliver[T any](b *Books, stream grpc.ServerStreamingServer[T], places *fair.Pool) (*delivery[T], *outcome.Failure) {
	release, ok := places.TryTake(access.Caller(stream.Context()), 1)
	if !ok {
		return nil, busy("this member is busy with other exports: ask another one, or wait")
	}
	d := &delivery[T]{stream: stream, pace: b.cfg.Pace, read: pace.StartRead(), idle: b.cfg.Idle, release: release}
	d.read.MarkLong()
	d.ctx, d.cancel = b.cfg.Gate.WhileOpen(stream.Context())
	d.timer = time.AfterFunc(d.idle, d.timeOut)
	return d, nil
}

// onIdle sets what stops reading if the caller is idle.
func (d *delivery[T]) onIdle(giveUp func()) {
	d.mu.Lock()
	d.giveUp = giveUp
	d.mu.Unlock()
	if d.timed.Load() {
		giveUp()
	}
}

func (d *delivery[T]) timeOut() {
	d.timed.Store(true)
	d.mu.Lock()
	giveUp := d.giveUp
	d.mu.Unlock()
	if giveUp != nil {
		giveUp()
	}
	d.release()
}

// idled returns an error if the caller has not read for too long.
func (d *delivery[T]) idled() error {
	if d.timed.Load() {
		return errIdle
	}
	return d.ctx.Err()
}

// goOn gives way to writes, and extends the time while there is work but nothing to send.
func (d *delivery[T]) goOn() error {
	if !d.fullSpeed && d.read.Due() {
		d.read.Rest(d.ctx)
	}
	d.timer.Reset(d.idle)
	return d.idled()
}

// send sends a message with this many rows.
func (d *delivery[T]) send(piece *T, rows int) error {
	if err := d.idled(); err != nil {
		return err
	}
	if m, ok := any(piece).(proto.Message); ok {
		if err := d.pace(d.ctx, proto.Size(m)); err != nil {
			return err
		}
	}
	d.timer.Reset(d.idle)
	if err := d.read.Await(func() error { return d.stream.Send(piece) }); err != nil {
		return err
	}
	d.rows += uint64(rows)
	return d.goOn()
}

// sendLast sends the piece that ends the export. It releases the place first, because the caller
// may ask for the next export as soon as it has that piece.
func (d *delivery[T]) sendLast(piece *T) error {
	d.release()
	return d.send(piece, 0)
}

// end releases the place.
func (d *delivery[T]) end() {
	d.cancel()
	d.read.Stop()
	d.timer.Stop()
	d.release()
}
