package client

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/ballastdb/ballast/internal/wait"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

const (
	// keptTimeout is how long a kept hold outlasts its process, unless WithHoldTimeout is given.
	keptTimeout = time.Minute
	// leastInterval is the shortest time between two extensions of a hold.
	leastInterval = 10 * time.Millisecond
)

// keptHold is a hold that the client extends until its work ends. In an outage it may be only a
// reservation of what can be billed later. An OpenHold has one, and a Meter has one for each step.
type keptHold struct {
	client *Client
	home   *home           // the cluster in which the work began
	ctx    context.Context // has the caller's values, is bound to home, and never ends
	record chargeRecord
	// amount is what is held or reserved.
	amount int64
	// release stops the extensions, and gives back the reservation.
	release func()
	// unanswered is the hold if the library made its id, and the work began without an answer.
	unanswered *ballastv1.Operation
}

// createHold makes a hold. If its id was used before, it makes sure that the hold is still open.
func (c *Client) createHold(ctx context.Context, op *ballastv1.Operation) error {
	result, err := c.do(ctx, op)
	if err != nil || !result.GetReplayed() {
		return err
	}
	_, err = c.ExtendHold(ctx, op.GetId(), time.Duration(op.GetHold().GetTimeout()))
	if err != nil && !errors.Is(err, ErrRefused) {
		return partlyAnswered([]*ballastv1.Operation{op}, err)
	}
	return err
}

// openHold makes the hold of one piece of work, and keeps it.
func (c *Client) openHold(ctx context.Context, op *ballastv1.Operation) (*keptHold, error) {
	hasCallersID := op.GetId() != "" // then the caller may come back for the hold
	if err := c.prepareOne(op); err != nil {
		return nil, err
	}
	account, amount := op.GetHold().GetAccount(), op.GetHold().GetAmount()
	if c.charges.hasUnconfirmed(op.GetId()) {
		if err := c.charges.confirm(ctx); err != nil {
			return nil, &NotDoneError{Cause: err}
		}
	}
	if c.charges.find(op.GetId()) != nil { // the work is done, although the cluster does not know yet
		return nil, &RefusedError{ID: op.GetId(), Code: ballastv1.ResultCode_RESULT_CODE_HOLD_CAPTURED, Account: account}
	}
	create := func(ctx context.Context) (*ballastv1.Operation, error) { return op, c.createHold(ctx, op) }
	if hasCallersID {
		return c.admitHold(ctx, op, amount, create)
	}
	return c.admitOwnHold(ctx, op, amount, create)
}

// createFunc makes a hold, and returns the operation that it sent last.
type createFunc func(context.Context) (*ballastv1.Operation, error)

// admitHold keeps the hold that create makes. In an outage it may instead reserve from least up to
// the amount of op.
func (c *Client) admitHold(ctx context.Context, op *ballastv1.Operation, least int64, create createFunc) (*keptHold, error) {
	terms := op.GetHold()
	reserved, err := c.charges.admit(ctx, terms.GetAccount(), least, terms.GetAmount(), func(ctx context.Context) (err error) {
		op, err = create(ctx)
		return err
	})
	if err != nil {
		return nil, err
	}
	return c.keep(ctx, op, reserved), nil
}

// keep takes over a hold that was admitted.
func (c *Client) keep(ctx context.Context, op *ballastv1.Operation, reserved int64) *keptHold {
	terms := op.GetHold()
	h := &keptHold{client: c, home: cmp.Or(c.boundTo(ctx), c.home()), record: newRecord(op, terms.GetAccount(), holdMade)}
	h.ctx = c.bind(context.WithoutCancel(ctx), h.home)
	if reserved > 0 {
		h.record.Hold, h.amount = holdMaybe, reserved
		h.release = sync.OnceFunc(func() { c.charges.release(terms.GetAccount(), reserved) })
		return h
	}
	h.amount = terms.GetAmount()
	ctx, h.release = context.WithCancel(h.ctx)
	c.charges.background(func() {
		defer context.AfterFunc(c.charges.stopping, h.release)()
		c.keepExtending(ctx, op.GetId(), time.Duration(terms.GetTimeout()))
	})
	return h
}

func (c *Client) keepExtending(ctx context.Context, hold string, timeout time.Duration) {
	interval := max(timeout/3, leastInterval)
	for next := time.Now().Add(interval); wait.For(ctx, time.Until(next)) == nil; {
		next = time.Now().Add(interval)
		call, cancel := context.WithDeadline(ctx, next)
		_, err := c.ExtendHold(call, hold, timeout)
		cancel()
		if errors.Is(err, ErrRefused) || errors.Is(err, errClusterGone) {
			return // the hold has ended, and its charge finds out how
		}
		if err != nil && ctx.Err() == nil {
			c.config.logger.Warn("a hold could not be extended, and may expire", "id", hold, "error", err)
		}
	}
}

// end charges a cost, and waits for the answer. A cost of 0 voids the hold.
func (h *keptHold) end(ctx context.Context, cost int64) Charge {
	ctx = h.client.bind(ctx, h.home)
	record := h.record
	record.Amount = cost
	if cost == 0 {
		h.void(ctx)
		return record.charge()
	}
	pending := h.client.charges.add(ctx, record)
	h.release()
	return h.client.charges.firstTry(pending)
}

func (h *keptHold) void(ctx context.Context) {
	h.release()
	if h.client.charges.find(h.record.ID) != nil {
		return // another try of the same job has delivered, and the void could overtake its capture
	}
	if h.unanswered != nil {
		if void := func() { h.client.voidAbandoned(ctx, h.unanswered) }; !h.client.charges.background(void) {
			void() // Close is ending a meter's step
		}
		return
	}
	timeout := h.client.charges.waitFor(h.client.config.timeout)
	if timeout == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), timeout)
	defer cancel()
	if _, err := h.client.VoidHold(ctx, h.record.ID, h.record.details); err != nil && !errors.Is(err, ErrRefused) {
		h.client.config.logger.Warn("a hold could not be voided, and will expire", "id", h.record.ID, "error", err)
	}
}
