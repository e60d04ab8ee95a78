package webhook

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

const (
	// maxPending is how many events may wait in memory before the feed is no longer read.
	maxPending = 10_000
	// saveInterval is the shortest time between saves. A crash repeats about this much.
	saveInterval = 200 * time.Millisecond
	// releaseTimeout limits the last save of a process that stops.
	releaseTimeout = 5 * time.Second
	// maxResends is how many failed events are queued at a time.
	maxResends = 50
)

// delivery sends events while this process holds the lease. Only the goroutine of run uses its
// fields.
type delivery struct {
	*sink
	queue   *queue
	backoff backoff
	// read is how far the feed was read.
	read  client.Position
	watch *watch

	// record is the sink as the cluster has it. savedAt is when its save was requested, which is
	// when the lease began. changed means that an event was done since.
	record  *ballastv1.Sink
	savedAt time.Time
	changed bool
	// failed has the changes of record.Failed that are not saved yet. nil removes an event.
	failed map[uint64]*ballastv1.FailedEvent
	// resending has the failed events that are in the queue.
	resending map[uint64]bool

	workers  sync.WaitGroup
	inFlight int
	attempts chan attempt
}

// attempt is a request that has ended.
type attempt struct {
	event  *event
	sentAt time.Time
	answer answer
}

func newDelivery(s *sink, record *ballastv1.Sink, savedAt time.Time) *delivery {
	return &delivery{
		sink: s, queue: newQueue(s.GiveUpAfter), backoff: backoff{most: min(maxPause, s.GiveUpAfter/4)},
		read: client.Position{Sequence: record.GetPosition()}, record: record, savedAt: savedAt,
		failed: map[uint64]*ballastv1.FailedEvent{}, resending: map[uint64]bool{}, attempts: make(chan attempt, s.Concurrency),
	}
}

// run delivers until ctx ends, the lease is lost, or the feed cannot continue. If this process then
// stops, it saves its position and frees the lease.
func (d *delivery) run(ctx context.Context) error {
	leased, end := context.WithCancelCause(ctx)
	expiry := time.AfterFunc(time.Until(d.leaseEnd()), func() { end(errLeaseEnded) })
	defer expiry.Stop()
	d.follow(leased)
	end(d.loop(leased, expiry))
	d.workers.Wait()
	err := context.Cause(leased)
	if ctx.Err() != nil || errors.Is(err, client.ErrExpired) || errors.Is(err, opinfo.ErrNewerKind) {
		d.release(ctx)
	}
	return err
}

func (d *delivery) leaseEnd() time.Time { return d.savedAt.Add(d.Lease) }

func (d *delivery) loop(ctx context.Context, expiry *time.Timer) error {
	wake := time.NewTimer(0)
	defer wake.Stop()
	for ctx.Err() == nil {
		if !time.Now().Before(d.leaseEnd()) { // after a pause of the process, the timer may be late
			return errLeaseEnded
		}
		if !time.Now().Before(d.nextSave()) {
			if err := d.save(ctx, d.holder); err != nil {
				return err
			}
			expiry.Reset(time.Until(d.leaseEnd()))
			if err := d.queueResends(ctx); err != nil {
				return err
			}
		}
		wake.Reset(time.Until(d.sendWhatIsDue(ctx)))
		d.status.Pending, d.status.Waiting = d.queue.size, d.backoff.active() && d.queue.size > 0
		d.Report(d.status)
		d.leaveStalledMember(ctx)
		more := d.watch.parts
		if d.queue.size >= maxPending {
			more = nil
		}
		select {
		case part := <-more:
			if err := opinfo.CheckKinds(part.GetEntries()...); err != nil {
				return err
			}
			d.enqueue(part)
		case err := <-d.watch.failure:
			return err
		case a := <-d.attempts:
			if a.answer.status != 0 || ctx.Err() == nil { // otherwise it was cancelled here
				d.finish(ctx, &a)
			}
		case <-wake.C:
		case <-ctx.Done():
		}
	}
	return ctx.Err()
}

func (d *delivery) enqueue(part *ballastv1.WatchResponse) {
	now := time.Now()
	for _, entry := range part.GetEntries() {
		// An earlier process may have given it up while an older event held the position back.
		if _, givenUp := findFailed(d.record.GetFailed(), entry.GetSequence()); !givenUp {
			d.queue.add(entry, false, now)
		}
	}
	d.read = client.PositionOf(part)
}

// sendWhatIsDue starts all requests that may start now. It returns when the loop must look again.
func (d *delivery) sendWhatIsDue(ctx context.Context) time.Time {
	limit := d.Concurrency
	if d.backoff.active() {
		limit = 1
	}
	for d.inFlight < limit {
		due, waiting := d.queue.nextDue()
		if !waiting {
			break
		}
		now := time.Now()
		if due = later(due, d.backoff.ends()); due.After(now) {
			return slices.MinFunc([]time.Time{due, d.nextSave()}, time.Time.Compare)
		}
		d.send(ctx, d.queue.next(now, d.backoff.active()))
	}
	return d.nextSave()
}

func (d *delivery) send(ctx context.Context, e *event) {
	d.inFlight++
	d.workers.Go(func() {
		ctx, cancel := context.WithTimeout(ctx, d.Timeout)
		defer cancel()
		d.attempts <- attempt{event: e, sentAt: time.Now(), answer: d.Endpoint.sendEvent(ctx, e.entry)}
	})
}

// finish decides what follows from an answer.
func (d *delivery) finish(ctx context.Context, a *attempt) {
	e, now, sequence := a.event, time.Now(), a.event.entry.GetSequence()
	d.inFlight--
	if a.answer.accepted() && d.backoff.failures > 1 {
		d.Logger.Info("the receiver accepts events again")
	}
	d.backoff.note(&a.answer, a.sentAt, now)
	delete(d.resending, sequence)
	if a.answer.accepted() {
		d.queue.delivered(e, now)
		d.status.Delivered++
		if d.changed = true; e.isResend() {
			d.failed[sequence] = nil
		}
		return
	}
	d.status.Errors++
	d.noteError("an event was not delivered", a.answer.problem(), "entry", sequence)
	// With a full queue, an outage looks the same as an event that crashes the receiver. So blame
	// the event.
	suspect := a.answer.broken() && d.queue.size >= maxPending
	hopeless := d.queue.failed(e, now, a.answer.unavailable() && !suspect)
	switch {
	case e.isResend():
		d.queue.remove(e)
	case hopeless && len(d.record.GetFailed())+len(d.failed) < limits.FailedEvents:
		d.Logger.Error("an event is given up: see ballast sink failed", "sink", d.Name, "entry", sequence, "id", EventID(e.entry))
		d.queue.giveUp(e, now)
		d.backoff.reset() // the event was at fault
	default:
		if overtaker := d.queue.retry(e, now, !hopeless); overtaker != nil {
			d.send(ctx, overtaker)
		}
		return
	}
	d.failed[sequence], d.changed = &ballastv1.FailedEvent{Sequence: sequence, Status: uint32(a.answer.status)}, true
}

func (d *delivery) nextSave() time.Time {
	if d.changed {
		return d.savedAt.Add(min(saveInterval, d.Lease/3))
	}
	return d.savedAt.Add(d.Lease / 3)
}

// save stores the position together with the failed events that it has passed. If somebody has
// marked or discarded failed events meanwhile, it builds on their change.
func (d *delivery) save(ctx context.Context, holder string) error {
	for {
		wanted := proto.CloneOf(d.record)
		wanted.Holder, wanted.Position = holder, d.queue.position(d.read.Sequence)
		for sequence, event := range d.failed {
			wanted.Failed = replaceFailed(wanted.Failed, sequence, event)
		}
		asked := time.Now()
		answer, err := d.cluster.SaveSink(ctx, &ballastv1.SaveSinkRequest{
			Sink: wanted, ReadSequence: d.read.Sequence, ReadLink: d.read.Link, HolderReports: true,
		})
		stored := answer.GetSink()
		switch {
		case err != nil:
			return err
		case stored == nil:
			return errDeleted
		case answer.GetSaved():
			d.record, d.savedAt, d.changed = stored, asked, false
			clear(d.failed)
			d.noteRecord(stored, answer.GetNewestSequence())
			return nil
		case stored.GetHolder() != d.holder:
			return errTakenOver
		case stored.GetRevision() < d.record.GetRevision(), stored.GetPosition() < d.record.GetPosition():
			return errRestored
		}
		d.record = stored
	}
}

func (d *delivery) release(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), releaseTimeout)
	defer cancel()
	if err := d.save(ctx, ""); err != nil {
		d.Logger.Warn("the last position may not be saved, so the next process may repeat some events", "error", err)
		return
	}
	d.Logger.Info("stopped", "sink", d.Name, "after_entry", d.record.GetPosition())
}

// queueResends queues the failed events that somebody has marked.
func (d *delivery) queueResends(ctx context.Context) error {
	for _, f := range d.record.GetFailed() {
		sequence := f.GetSequence()
		if !f.GetResend() || d.resending[sequence] || len(d.resending) >= maxResends {
			continue
		}
		switch entry, err := d.cluster.Entry(ctx, sequence); {
		case errors.Is(err, client.ErrExpired), errors.Is(err, client.ErrUnknownEntry):
			d.Logger.Error("a failed event cannot be sent again", "entry", sequence, "error", err)
			d.failed[sequence], d.changed = &ballastv1.FailedEvent{Sequence: sequence, Status: f.GetStatus()}, true
		case err != nil:
			return err
		default:
			if err := opinfo.CheckKinds(entry); err != nil {
				return err
			}
			d.resending[sequence] = true
			d.queue.add(entry, true, time.Now())
		}
	}
	return nil
}

func findFailed(failed []*ballastv1.FailedEvent, sequence uint64) (at int, found bool) {
	return slices.BinarySearchFunc(failed, sequence, func(f *ballastv1.FailedEvent, s uint64) int { return cmp.Compare(f.GetSequence(), s) })
}

// replaceFailed puts an event in its place. A nil event removes the one with this sequence number.
func replaceFailed(failed []*ballastv1.FailedEvent, sequence uint64, event *ballastv1.FailedEvent) []*ballastv1.FailedEvent {
	at, found := findFailed(failed, sequence)
	if found {
		failed = slices.Delete(failed, at, at+1)
	}
	if event != nil {
		failed = slices.Insert(failed, at, event)
	}
	return failed
}
