package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/ballastdb/ballast/internal/wait"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

const (
	// resendPause is the time between two rounds through the pending charges.
	resendPause = time.Second
	// resendAtOnce is how many charges a round has in flight.
	resendAtOnce = 256
)

// chargeQueue keeps each charge from before its first try until the cluster has answered. It owns
// the goroutine that sends them again, and those of open holds.
type chargeQueue struct {
	chargeConfig
	client   *Client
	files    *chargeFiles // nil without a directory
	stopping context.Context
	stop     context.CancelFunc
	running  sync.WaitGroup
	started  sync.Once
	close    func()
	scanning sync.Mutex

	mu        sync.Mutex
	pending   map[chargeKey]*pendingCharge
	closed    bool // the last round is over
	uncharged uint64
	// unsecured has for each account what no hold covers: pending charges, and running work.
	unsecured map[string]int64
	// outageAt is when the last hold or charge ended without an answer. Zero: it had one.
	outageAt time.Time
}

// chargeKey tells apart the charges that have one id in two clusters.
type chargeKey struct {
	id   string
	home *home
}

type pendingCharge struct {
	chargeRecord
	// home is the only cluster that may book the charge. It is nil for a file that names a cluster
	// while the client does not know its own. Such a charge is counted, but not sent: see confirm.
	home  *home
	ctx   context.Context // has the caller's values, and never ends
	since time.Time
	file  string // empty if the charge is only in memory
	// tried is false until the caller's own try has ended.
	tried atomic.Bool
	// finished lets only one of several tries report the outcome.
	finished sync.Once
	// named gives the file its cluster's id, which the client may learn only later.
	named sync.Once
	// reportedUnsaved reports a charge without a file once, however often it is tried.
	reportedUnsaved sync.Once
	// turnedAway is the outcome of a charge that did not enter the queue.
	turnedAway *Charge
	wait       refundWait
}

func (p *pendingCharge) key() chargeKey { return chargeKey{p.ID, p.home} }

func (p *pendingCharge) isUnconfirmed() bool { return p.home == nil }

func newChargeQueue(c *Client) *chargeQueue {
	q := &chargeQueue{chargeConfig: c.config.charges, client: c, pending: map[chargeKey]*pendingCharge{}, unsecured: map[string]int64{}}
	q.stopping, q.stop = context.WithCancel(context.Background())
	q.close = sync.OnceFunc(q.drain)
	return q
}

// useDir starts to keep charges in the directory, and to send those that other processes left.
func (q *chargeQueue) useDir() (err error) {
	if q.dir == "" {
		return nil
	}
	if q.files, err = openChargeFiles(q.dir, q.client.directory.seeds, q.client.config.logger); err != nil {
		return fmt.Errorf("the directory for charges cannot be used: %w", err)
	}
	q.adopt()
	q.start()
	q.background(func() {
		for {
			_ = q.confirm(q.stopping) // the next turn tries again
			if wait.For(q.stopping, adoptAfter) != nil {
				return
			}
			q.adopt()
		}
	})
	return nil
}

// background runs fn in a goroutine that Close waits for. It returns false if Close has begun.
func (q *chargeQueue) background(fn func()) bool {
	if !q.enter() {
		return false
	}
	q.running.Go(fn)
	q.running.Done()
	return true
}

// enter makes Close wait for running.Done. It returns false if Close has begun.
func (q *chargeQueue) enter() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.stopping.Err() != nil {
		return false
	}
	q.running.Add(1)
	return true
}

// start starts the rounds. Most clients never need them.
func (q *chargeQueue) start() {
	q.started.Do(func() {
		q.background(func() {
			for wait.For(q.stopping, resendPause) == nil {
				isDown := q.isDown() // then any try can show the end of the outage
				q.round(q.stopping, q.list(func(p *pendingCharge) bool { return p.tried.Load() && (isDown || p.wait.isDue()) }))
			}
		})
	})
}

// checkOpen returns an error if no new work may start.
func (q *chargeQueue) checkOpen() error {
	q.mu.Lock()
	defer q.mu.Unlock()
	switch {
	case q.stopping.Err() != nil:
		return &NotDoneError{Cause: ErrClosed}
	case len(q.pending) >= q.maxPending:
		return &NotDoneError{Cause: fmt.Errorf("%w: %w (%d): try again when the cluster answers", ErrUnavailable, ErrQueueFull, len(q.pending))}
	}
	return nil
}

// find returns a pending charge of the client's present cluster, or nil.
func (q *chargeQueue) find(id string) *pendingCharge { return q.at(chargeKey{id, q.client.home()}) }

// hasUnconfirmed reports whether a file with this id waits until the client knows its cluster. Ask
// this before find, because such a charge may be confirmed at any time.
func (q *chargeQueue) hasUnconfirmed(id string) bool { return q.at(chargeKey{id: id}) != nil }

func (q *chargeQueue) at(key chargeKey) *pendingCharge {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.pending[key]
}

func (q *chargeQueue) list(wanted func(*pendingCharge) bool) (charges []*pendingCharge) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, p := range q.pending {
		if wanted(p) {
			charges = append(charges, p)
		}
	}
	return charges
}

// add keeps a charge for the cluster to which ctx is bound, or else for the present one. If the
// same one is pending already, it returns that.
func (q *chargeQueue) add(ctx context.Context, record chargeRecord) *pendingCharge {
	h := cmp.Or(q.client.boundTo(ctx), q.client.home())
	p := &pendingCharge{chargeRecord: record, home: h, ctx: context.WithoutCancel(ctx), since: time.Now()}
	if q.files != nil && q.at(p.key()) == nil {
		p.file = q.files.write(record, h.id())
	}
	switch kept := q.insert(p); {
	case kept == nil:
		p.turnedAway = new(q.abandon(p, ErrClosed))
	case kept.Account != p.Account || kept.Amount != p.Amount || kept.RefundOf != p.RefundOf:
		charge := p.charge()
		charge.Uncharged, charge.Err = p.cost(), &RefusedError{ID: p.ID, Code: ballastv1.ResultCode_RESULT_CODE_CONFLICT}
		q.report(charge)
		p.turnedAway = &charge
	default:
		return kept
	}
	return p
}

// insert returns the charge that the queue then has under the id, or nil if the queue is closed.
func (q *chargeQueue) insert(p *pendingCharge) *pendingCharge {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.closed {
		return nil
	}
	if q.pending[p.key()] == nil {
		q.pending[p.key()] = p
		if p.Hold != holdMade {
			q.addUnsecured(p.Account, p.Amount)
		}
	}
	return q.pending[p.key()]
}

func (q *chargeQueue) remove(p *pendingCharge) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.pending[p.key()] != p {
		return
	}
	delete(q.pending, p.key())
	if p.Hold != holdMade {
		q.addUnsecured(p.Account, -p.Amount)
	}
}

// adopt takes over the charges that have been in the directory for a while.
func (q *chargeQueue) adopt() {
	q.scanning.Lock()
	defer q.scanning.Unlock()
	h := q.client.home()
	cluster, known := h.id(), map[string]bool{}
	for _, p := range q.list(anyCharge) {
		known[p.file] = cluster == "" || !p.isUnconfirmed()
	}
	for found := range q.files.scan(cluster, known) {
		if q.isFull() {
			return
		}
		p := &pendingCharge{chargeRecord: found.chargeRecord, ctx: context.Background(), since: found.written, file: found.path}
		if !found.unconfirmed {
			p.home = h
			p.tried.Store(true)
		}
		q.insert(p)
	}
}

// confirm finds out the client's cluster if files wait for that, and keeps only that cluster's.
func (q *chargeQueue) confirm(ctx context.Context) error {
	unconfirmed := q.list((*pendingCharge).isUnconfirmed)
	if len(unconfirmed) == 0 {
		return nil
	}
	if err := q.client.findHome(ctx); err != nil {
		return err
	}
	q.adopt()
	for _, p := range unconfirmed {
		q.remove(p)
	}
	q.adopt() // they may have filled the queue
	return nil
}

func (q *chargeQueue) isFull() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.pending) >= q.maxPending
}

func anyCharge(*pendingCharge) bool { return true }

// firstTry sends a charge while its caller waits.
func (q *chargeQueue) firstTry(p *pendingCharge) Charge {
	if p.turnedAway != nil {
		return *p.turnedAway
	}
	q.start()
	defer p.tried.Store(true)
	charge := p.pending(errOutage)
	if timeout := q.waitFor(q.client.config.timeout); timeout > 0 {
		charge = q.try(q.stopping, p, timeout)
	}
	if charge.Pending && p.file == "" && !charge.isUnsaved() {
		charge = p.unsaved(charge.Err)
	}
	switch {
	case !charge.Pending, q.stopping.Err() != nil, q.at(p.key()) != p: // the last round follows, or it was given up
	case p.file == "":
		p.reportedUnsaved.Do(func() { q.report(charge) })
	default:
		q.client.config.logger.Warn(p.kind()+" is pending, and will be sent again",
			"id", p.ID, "account", p.Account, "amount", p.Amount, "error", charge.Err)
	}
	return charge
}

// try sends a charge until the timeout, or until ctx ends.
func (q *chargeQueue) try(ctx context.Context, p *pendingCharge, timeout time.Duration) Charge {
	call, cancel := context.WithTimeout(q.client.bind(p.ctx, p.home), timeout)
	defer cancel()
	defer context.AfterFunc(ctx, cancel)()
	var charge Charge
	if p.Hold == holdRefund {
		charge = q.refund(call, p)
	} else {
		charge = q.client.settle(call, p.chargeRecord)
	}
	if cluster := p.home.id(); charge.Pending && p.file != "" && cluster != "" {
		p.named.Do(func() { q.files.nameCluster(p.file, p.chargeRecord, cluster) })
	}
	if charge.Pending && p.home != q.client.home() {
		return q.abandon(p, errClusterGone)
	}
	q.observe(charge.Err)
	if !charge.Pending {
		p.finished.Do(func() { q.finish(p, charge) })
	}
	return charge
}

// finish forgets a charge that the cluster has answered.
func (q *chargeQueue) finish(p *pendingCharge, charge Charge) {
	defer q.remove(p)
	isLoss := charge.Uncharged > 0 || p.Hold == holdRefund && charge.Err != nil
	if isLoss && (q.files == nil || q.files.claimReport(p.chargeRecord, p.home.id(), charge)) {
		q.report(charge)
	}
	if p.file != "" {
		q.files.remove(p.file)
	}
}

// round tries one charge, and then the others, until one meets an outage. It returns false then.
func (q *chargeQueue) round(ctx context.Context, charges []*pendingCharge) bool {
	timeout := q.client.config.timeout
	if len(charges) == 0 || isOutage(q.try(ctx, charges[0], timeout).Err) {
		return len(charges) == 0
	}
	var tries errgroup.Group
	var down atomic.Bool
	tries.SetLimit(resendAtOnce)
	for _, p := range charges[1:] {
		tries.Go(func() error {
			if !down.Load() && ctx.Err() == nil && isOutage(q.try(ctx, p, timeout).Err) {
				down.Store(true)
			}
			return nil
		})
	}
	_ = tries.Wait() // none returns an error
	return !down.Load()
}

// drain ends the meters' steps, makes a last round, and reports what would be lost.
func (q *chargeQueue) drain() {
	q.mu.Lock()
	q.stop()
	q.mu.Unlock()
	q.running.Wait()
	isAway := isOutage(q.confirm(context.Background()))
	charges := q.list(func(p *pendingCharge) bool { return !p.isUnconfirmed() && p.Hold != holdRefund })
	refunds := q.list(func(p *pendingCharge) bool { return !p.isUnconfirmed() && p.Hold == holdRefund })
	if !isAway && q.round(context.Background(), charges) {
		q.round(context.Background(), refunds) // they come last, because their charges may be pending too
	}
	q.mu.Lock()
	q.closed = true
	q.mu.Unlock()
	for _, p := range q.list(anyCharge) {
		p.finished.Do(func() { q.abandon(p, ErrClosed) })
	}
}

// abandon gives up a charge, because the client is closed, or because the cluster is gone.
func (q *chargeQueue) abandon(p *pendingCharge, why error) Charge {
	unknown := &UnknownOutcomeError{IDs: []string{p.ID}, Cause: why}
	if errors.Is(why, errClusterGone) || p.file == "" {
		defer q.remove(p)
	}
	details := []any{"id", p.ID, "account", p.Account, "amount", p.Amount, "cause", why}
	if p.file != "" {
		q.client.config.logger.Warn(p.kind()+" is left in its directory for another process", details...)
		return p.pending(unknown)
	}
	charge := p.unsaved(unknown)
	p.reportedUnsaved.Do(func() { q.report(charge) })
	q.client.config.logger.Error(p.kind()+" was given up", details...)
	return charge
}

func (q *chargeQueue) report(charge Charge) {
	q.mu.Lock()
	q.uncharged++
	q.mu.Unlock()
	switch log := q.client.config.logger; {
	case charge.Pending:
		log.Error("a pending request is lost if this process ends", "id", charge.ID, "error", charge.Err)
	case charge.RefundOf != "":
		log.Error("a refund was given up", "id", charge.ID, "charge", charge.RefundOf, "error", charge.Err)
	default:
		log.Error("delivered work was not charged in full", "id", charge.ID, "account", charge.Account,
			"reference", charge.Reference, "amount", charge.Amount, "uncharged", charge.Uncharged, "error", charge.Err)
	}
	if q.onUncharged != nil {
		q.onUncharged(charge)
	}
}

func (q *chargeQueue) stats() ChargeStats {
	q.mu.Lock()
	defer q.mu.Unlock()
	stats := ChargeStats{Pending: len(q.pending), Uncharged: q.uncharged}
	for _, p := range q.pending {
		stats.Oldest = max(stats.Oldest, time.Since(p.since))
	}
	return stats
}
