package workers

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/internal/panics"
	"github.com/ballastdb/ballast/internal/wait"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

const (
	// MaxPending is how many events may wait in memory before the feed is no longer read.
	MaxPending = 10_000
	// saveInterval is the shortest time between saves. A crash repeats about this much.
	saveInterval = 200 * time.Millisecond
	// releaseTimeout limits the last save of a process that stops.
	releaseTimeout = 5 * time.Second
	// answerTimeout is how long such a process waits for answers, so that the next repeats nothing.
	answerTimeout = 2 * time.Second
)

// Delivery sends entries to one kind of receiver, for one Turn. One goroutine calls its methods.
type Delivery interface {
	// Add queues the next entries of the feed.
	Add(entries []*ballastv1.Entry)
	// Send starts what is due, with Turn.Go, and sets Waiting and Pending in the status. It returns
	// when more will be due, or zero if only another entry or answer can change that.
	Send(ctx context.Context) time.Time
	// Fill writes the position and the failed events into a record that is about to be saved. The
	// feed was read up to read.
	Fill(record *ballastv1.Sink, read uint64)
	// Saved is called after a save that renewed the lease.
	Saved(ctx context.Context) error
}

// Turn is the time for which a process holds the lease of a sink. Only the goroutine that calls the
// Delivery uses its fields.
type Turn struct {
	*sink
	// Record is the sink as the cluster has it. Changed means that an event was done since.
	Record  *ballastv1.Sink
	Changed bool
	// savedAt is when the save of Record was requested, which is when the lease began.
	savedAt time.Time

	// read is how far the feed was read.
	read     client.Position
	watch    *watch
	watching sync.WaitGroup

	inFlight int
	answers  chan func()
	// processErr returns an error once the process stops.
	processErr func() error
	// stopped is the error that the Delivery has given to Stop.
	stopped error
}

func newTurn(s *sink, record *ballastv1.Sink, savedAt time.Time) *Turn {
	return &Turn{sink: s, Record: record, savedAt: savedAt, read: client.Position{Sequence: record.GetPosition()}, answers: make(chan func())}
}

// Go runs a request in another goroutine. Then the goroutine of the Delivery calls finish. The turn
// waits for both before it ends. If the request panics, the sink stops without calling finish.
func (t *Turn) Go(request, finish func()) {
	t.inFlight++
	go func() {
		if err := panics.Catch(func() error { request(); return nil }); err != nil {
			finish = func() { t.Stop(err) }
		}
		t.answers <- finish
	}()
}

// RequestContext returns the context of one request. It ends with the turn's context, but a little
// later if the process stops, because the lease lasts longer.
func (t *Turn) RequestContext(turn context.Context, timeout time.Duration) (_ context.Context, done func()) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(turn), timeout)
	forget := context.AfterFunc(turn, func() {
		if t.processErr() != nil {
			_ = wait.For(ctx, min(answerTimeout, t.Lease/3)) // it ends early with the request
		}
		cancel()
	})
	return ctx, func() {
		forget()
		cancel()
	}
}

// Stop makes the sink save its position and end with an error.
func (t *Turn) Stop(err error) { t.stopped = err }

// InFlight returns how many requests have not finished.
func (t *Turn) InFlight() int { return t.inFlight }

func (t *Turn) finish(do func()) {
	t.inFlight--
	do()
}

// run delivers until ctx ends, the lease is lost, or the feed cannot continue. If this process then
// stops, it saves its position and frees the lease.
func (t *Turn) run(ctx context.Context, d Delivery) error {
	t.processErr = ctx.Err
	leased, end := context.WithCancelCause(ctx)
	expiry := time.AfterFunc(time.Until(t.leaseEnd()), func() { end(errLeaseEnded) })
	defer expiry.Stop()
	t.follow(leased)
	end(panics.Catch(func() error { return t.loop(leased, d, expiry) }))
	for t.inFlight > 0 {
		t.finish(<-t.answers)
	}
	t.watching.Wait()
	err := cmp.Or(t.stopped, context.Cause(leased))
	if ctx.Err() != nil || t.stopped != nil || errors.Is(err, client.ErrExpired) || errors.Is(err, opinfo.ErrNewerKind) {
		t.release(ctx, d)
	}
	return err
}

func (t *Turn) leaseEnd() time.Time { return t.savedAt.Add(t.Lease) }

func (t *Turn) loop(ctx context.Context, d Delivery, expiry *time.Timer) error {
	wake := time.NewTimer(0)
	defer wake.Stop()
	for ctx.Err() == nil && t.stopped == nil {
		if !time.Now().Before(t.leaseEnd()) { // after a pause of the process, the timer may be late
			return errLeaseEnded
		}
		if !time.Now().Before(t.nextSave()) {
			if err := t.save(ctx, d, t.holder); err != nil {
				return err
			}
			expiry.Reset(time.Until(t.leaseEnd()))
			if err := d.Saved(ctx); err != nil {
				return err
			}
		}
		due := d.Send(ctx)
		if due.IsZero() || due.After(t.nextSave()) {
			due = t.nextSave()
		}
		wake.Reset(time.Until(due))
		t.report()
		full := t.Status.Events().Pending >= MaxPending
		t.leaveStalledMember(ctx, full)
		more := t.watch.parts
		if full {
			more = nil
		}
		select {
		case part := <-more:
			if err := opinfo.CheckKinds(part.GetEntries()...); err != nil {
				return err
			}
			d.Add(part.GetEntries())
			t.read = client.PositionOf(part)
		case err := <-t.watch.failure:
			return err
		case do := <-t.answers:
			t.finish(do)
		case <-wake.C:
		case <-ctx.Done():
		}
	}
	return t.stopped
}

func (t *Turn) nextSave() time.Time {
	if t.Changed {
		return t.savedAt.Add(min(saveInterval, t.Lease/3))
	}
	return t.savedAt.Add(t.Lease / 3)
}

// save stores the position together with the failed events that it has passed. If somebody has
// marked or discarded failed events meanwhile, it builds on their change.
func (t *Turn) save(ctx context.Context, d Delivery, holder string) error {
	for {
		wanted := proto.CloneOf(t.Record)
		wanted.Holder = holder
		d.Fill(wanted, t.read.Sequence)
		asked := time.Now()
		answer, err := t.Cluster.SaveSink(ctx, &ballastv1.SaveSinkRequest{Sink: wanted, ReadSequence: t.read.Sequence, ReadLink: t.read.Link})
		stored := answer.GetSink()
		switch {
		case err != nil:
			return err
		case stored == nil:
			return ErrDeleted
		case answer.GetSaved():
			t.Record = stored
			t.savedAt = asked
			t.Changed = false
			t.noteRecord(stored, answer.GetNewestSequence())
			return nil
		case stored.GetHolder() != t.holder:
			return errTakenOver
		case stored.GetRevision() < t.Record.GetRevision(), stored.GetPosition() < t.Record.GetPosition():
			return errRestored
		}
		t.Record = stored
	}
}

func (t *Turn) release(ctx context.Context, d Delivery) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), releaseTimeout)
	defer cancel()
	if err := t.save(ctx, d, ""); err != nil {
		t.Logger.Warn("the last position may not be saved, so the next process may repeat some events", "error", err)
		return
	}
	t.Logger.Info("stopped", "sink", t.Name, "after_entry", t.Record.GetPosition())
}
