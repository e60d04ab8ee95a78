package webhook

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/workers"
)

// maxResends is how many failed events are queued at a time.
const maxResends = 50

// Config configures a webhook sink. All fields are required.
type Config struct {
	workers.SinkConfig
	Endpoint *Endpoint
	// Concurrency limits the requests in flight, and Timeout limits each of them.
	Concurrency int
	Timeout     time.Duration
	// GiveUpAfter is how long a receiver that works may reject an event before it counts as failed.
	GiveUpAfter time.Duration
}

// Run sends webhooks until ctx ends. It returns an error only if a person has to act.
func Run(ctx context.Context, cluster workers.SinkCluster, c Config) error {
	c.Endpoint.allowPauses(c.Timeout)
	return run(ctx, cluster, c, new(atomic.Uint64))
}

func run(ctx context.Context, cluster workers.SinkCluster, c Config, accepted *atomic.Uint64) error {
	return workers.RunSink(ctx, cluster, c.SinkConfig, func(t *workers.Turn) workers.Delivery { return newDelivery(t, c, accepted) })
}

func newDelivery(t *workers.Turn, c Config, accepted *atomic.Uint64) *delivery {
	return &delivery{
		Turn: t, config: c, queue: newQueue(c.GiveUpAfter, accepted), backoff: backoff{most: min(maxPause, c.GiveUpAfter/4)},
		failed: map[uint64]*ballastv1.FailedEvent{}, resending: map[uint64]bool{},
	}
}

// delivery sends events while this process holds the lease.
type delivery struct {
	*workers.Turn
	config  Config
	queue   *queue
	backoff backoff
	// requests counts the events in flight.
	requests int
	// failed has the changes of Record.Failed that are not saved yet. nil removes an event.
	failed map[uint64]*ballastv1.FailedEvent
	// resending has the failed events that are in the queue.
	resending map[uint64]bool
}

// attempt is a request that has ended.
type attempt struct {
	event  *event
	sentAt time.Time
	answer answer
}

// Add implements workers.Delivery.
func (d *delivery) Add(entries []*ballastv1.Entry) {
	now := time.Now()
	for _, entry := range entries {
		// An earlier process may have given it up while an older event held the position back.
		if _, givenUp := findFailed(d.Record.GetFailed(), entry.GetSequence()); !givenUp {
			d.queue.add(entry, false, now)
		}
	}
}

// Send implements workers.Delivery.
func (d *delivery) Send(ctx context.Context) time.Time {
	d.Status.Webhook.Pending, d.Status.Waiting = d.queue.size, d.backoff.active() && d.queue.size > 0
	limit := d.config.Concurrency
	if d.backoff.active() {
		limit = 1
	}
	for d.requests < limit {
		due, waiting := d.queue.nextDue()
		if !waiting {
			break
		}
		now := time.Now()
		due = later(due, d.backoff.ends())
		if due.After(now) {
			return due
		}
		d.send(ctx, d.queue.next(now, d.backoff.active()))
	}
	return time.Time{}
}

func (d *delivery) send(ctx context.Context, e *event) {
	a := attempt{event: e, sentAt: time.Now()}
	d.requests++
	d.Go(func() {
		ctx, done := d.RequestContext(ctx, d.config.Timeout)
		defer done()
		a.answer = d.config.Endpoint.sendEvent(ctx, e.entry)
	}, func() {
		d.requests--
		if ctx.Err() == nil || a.answer.accepted() { // otherwise the turn is over
			d.finish(ctx, &a)
		}
	})
}

// finish decides what follows from an answer.
func (d *delivery) finish(ctx context.Context, a *attempt) {
	e := a.event
	now := time.Now()
	sequence := a.event.entry.GetSequence()
	if a.answer.accepted() && d.backoff.failures > 1 {
		d.Logger.Info("the receiver accepts events again")
	}
	d.backoff.note(&a.answer, a.sentAt, now)
	delete(d.resending, sequence)
	if a.answer.accepted() {
		d.queue.delivered(e, now)
		d.Status.Webhook.Delivered++
		d.Changed = true
		if e.isResend() {
			d.failed[sequence] = nil
		}
		return
	}
	d.Status.Webhook.Errors++
	d.NoteError("an event was not delivered", a.answer.problem(), "entry", sequence)
	// With a full queue, an outage looks the same as an event that crashes the receiver. So blame
	// the event.
	suspect := a.answer.broken() && d.queue.size >= workers.MaxPending
	hopeless := d.queue.failed(e, now, a.answer.unavailable() && !suspect)
	switch {
	case e.isResend():
		d.queue.remove(e)
	case hopeless && len(d.Record.GetFailed())+len(d.failed) < limits.FailedEvents:
		d.Logger.Error("the sink has given up on delivering an event: "+
			"see ballast sink failed", "sink", d.Name, "entry", sequence, "id", workers.EventID(e.entry))
		d.queue.giveUp(e, now)
		d.backoff.reset() // the event was at fault
	default:
		if overtaker := d.queue.retry(e, now, !hopeless); overtaker != nil {
			d.send(ctx, overtaker)
		}
		return
	}
	d.failed[sequence], d.Changed = &ballastv1.FailedEvent{Sequence: sequence, Status: uint32(a.answer.status)}, true
}

// Fill implements workers.Delivery.
func (d *delivery) Fill(record *ballastv1.Sink, read uint64) {
	record.Position = d.queue.position(read)
	for sequence, event := range d.failed {
		record.Failed = replaceFailed(record.Failed, sequence, event)
	}
}

// Saved implements workers.Delivery. It queues the failed events that somebody has marked.
func (d *delivery) Saved(ctx context.Context) error {
	clear(d.failed)
	for _, f := range d.Record.GetFailed() {
		sequence := f.GetSequence()
		if !f.GetResend() || d.resending[sequence] || len(d.resending) >= maxResends {
			continue
		}
		switch entry, err := d.Cluster.Entry(ctx, sequence); {
		case errors.Is(err, client.ErrExpired), errors.Is(err, client.ErrUnknownEntry):
			d.Logger.Error("a failed event cannot be sent again", "entry", sequence, "error", err)
			d.failed[sequence], d.Changed = &ballastv1.FailedEvent{Sequence: sequence, Status: f.GetStatus()}, true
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
