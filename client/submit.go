package client

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/internal/overload"
	"github.com/ballastdb/ballast/internal/panics"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Submit sends 1 to 8,000 operations, at most 1 MiB, in one request. It returns one result for
// each, in order. Refusals are results, not errors. Operations linked to a group take effect
// together or not at all; the others are independent. Other callers' operations may share the
// request, which changes nothing for either.
//
// Submit gives an operation an id if it has none. If issued_at is missing, it takes the time of the
// id, or the current time. It writes both into the operation, so submitting the same operations
// again is a retry. WithRetryRefused sets the attempt as well; nothing else changes. Do not change
// the operations until Submit returns.
//
// Before the first operation that needs the newest cluster version, Submit asks the leader for the
// version.
//
// Errors: ErrInvalid, ErrNotDone (possibly with ErrUnavailable), ErrUnknownOutcome.
func (c *Client) Submit(ctx context.Context, ops ...*ballastv1.Operation) (results []*ballastv1.Result, err error) {
	places := renewable(ops)
	defer func() {
		for _, place := range places {
			if err != nil { // a repeat of the call must not look as if the caller had given this time
				ops[place].IssuedAt = 0
			}
		}
	}()
	if err := c.prepare(ops); err != nil {
		return nil, err
	}
	if c.config.hook != nil {
		results, err = c.submitInHook(ctx, slices.Clone(ops)) // with a copy, ops can stay on the caller's stack
	} else {
		results, err = c.submitPrepared(ctx, ops)
	}
	if err != nil {
		return results, err
	}
	if len(places) == 0 {
		return results, nil
	}
	if err := c.resubmitTooOld(ctx, ops, results, places); err != nil {
		return nil, partlyAnswered(ops, err)
	}
	return results, nil
}

// submitPrepared is Submit for operations that are complete and valid.
func (c *Client) submitPrepared(ctx context.Context, ops []*ballastv1.Operation) ([]*ballastv1.Result, error) {
	if err := c.checkClusterVersion(ctx, ops); err != nil {
		return nil, err
	}
	results, err := c.submitOnce(ctx, ops)
	if err != nil {
		return nil, err
	}
	return c.retryRefused(ctx, ops, results)
}

// submitOnce sends operations that are complete and valid.
func (c *Client) submitOnce(ctx context.Context, ops []*ballastv1.Operation) ([]*ballastv1.Result, error) {
	operations, err := encodeOperations(ops)
	if err != nil {
		return nil, invalidf("operations", "%v", err)
	}
	if len(operations) > maxSubmitBytes-requestOverhead {
		return nil, invalidf("operations", "%d bytes, expected at most %d", len(operations), maxSubmitBytes-requestOverhead)
	}
	p := priority{finishes: !slices.ContainsFunc(ops, startsWork), door: overload.OfDoor(ctx)}
	if p.door == nil { // a door reorders nothing
		p.urgent = p.finishes && !c.holds.precede(ops)
		c.holds.add(ops, 1)
		defer c.holds.add(ops, -1)
	}
	results, track := c.submit(ctx, operations, len(ops), p)
	switch {
	case track.last != nil:
		return nil, track.asError(ops, c.explain(ctx, track.last.asError()))
	case slices.ContainsFunc(results, isLeftOpen):
		return nil, unknownOutcome(ops, errLeftOpen)
	}
	return results, nil
}

var errLeftOpen = fmt.Errorf("%w: the call was issued more than a minute ahead of the cluster's time, and the cluster has no room to "+
	"record the refusal. Correct the clock that made its id or issued_at", ErrTooEarly)

// isLeftOpen reports whether a result is no final answer. The cluster could not record the refusal,
// so a copy of the call can take effect when its time has come.
func isLeftOpen(r *ballastv1.Result) bool {
	return r.GetCode() == ballastv1.ResultCode_RESULT_CODE_TOO_EARLY && r.GetAttempt() == 0
}

// submit tries until there are results, or until time runs out or another try would not help. If
// there are results, track has no failure.
func (c *Client) submit(ctx context.Context, operations []byte, count int, p priority) (results []*ballastv1.Result, track outcome) {
	deadline := c.deadline(ctx)
	last := lastTry(deadline)
	var way retryState
	var stalled stalledTries
	var f *failure
	bound := c.boundTo(ctx)
	for alone := false; ; {
		var l *link
		if l, f = c.linkIn(bound, c.directory.leader()); f == nil {
			results, f = c.try(ctx, l, operations, count, p, alone, deadline, &stalled)
			if f != nil && (f.maybe || f.stalled) { // no other cluster may get the operations
				bound = l.conn.home
			}
		}
		if f == nil {
			c.scout.start()
			stalled.end(track)
			return results, outcome{}
		}
		track.note(f)
		if f.faulty() || f.ofOthers() { // another call of the shared request may be the cause
			alone = true
		}
		if f.shed || f.final() { // another try would fail in the same way
			break
		}
		if f.delaysOthers(ctx) {
			break
		}
		if c.over(ctx, deadline) {
			break
		}
		until := last
		if track.maybe || len(stalled) > 0 { // the outcome is open, so even a late answer is a gain
			until = deadline
		}
		if !sleep(ctx, c.closing, c.react(f, &way), until) {
			break
		}
	}
	if f.isOverload() {
		c.delayOutage(ctx, deadline)
	}
	return stalled.end(track)
}

// try sends operations to one member and waits for the answer, while the member makes progress. If
// the member has the operations from a stalled try, they are not sent again.
func (c *Client) try(
	ctx context.Context, link *link, operations []byte, count int, p priority, alone bool, deadline time.Time, stalled *stalledTries,
) ([]*ballastv1.Result, *failure) {
	endpoint, now := link.endpoint, time.Now()
	left := deadline.Sub(now)
	if left <= 0 || ctx.Err() != nil {
		return nil, notSent(endpoint, codes.DeadlineExceeded, "the deadline passed before the request could be sent", context.Cause(ctx))
	}
	link, cl := stalled.take(link)
	link.forLeader.begin()
	var a answer
	if stalls := now.Add(tryTimeout(left)); cl != nil {
		a = link.lane.resume(ctx, cl, stalls)
	} else {
		cl = newCall(operations, count, alone, deadline)
		cl.began, cl.stalls, cl.priority = now, stalls, p
		a = link.lane.ask(ctx, cl)
	}
	link.forLeader.end()
	c.noteTry(link, a.failure)
	if a.failure == nil {
		cl.reuse()
		return a.open(endpoint)
	}
	if bug, panicked := errors.AsType[*panics.Error](a.failure.cause); panicked && !a.failure.shared {
		panic(bug) // in the caller's goroutine, where a door can contain it
	}
	if a.failure.stalled {
		*stalled = append(*stalled, stalledTry{link, cl})
	}
	if a.failure.silent {
		c.links.drop(link)
		c.directory.leave(endpoint)
	}
	if a.failure.isOverload() && time.Since(now) > left/2 { // another try would wait as long
		shed := *a.failure // other calls share it
		shed.shed = true
		return nil, &shed
	}
	return nil, a.failure
}

// outcome collects what is known from all tries of one call.
type outcome struct {
	// maybe: some try may have been proposed. A later failure does not clear it, because it
	// describes only its own try.
	maybe bool
	// last is the failure to report.
	last *failure
}

// note adds the failure of a try.
func (o *outcome) note(f *failure) {
	o.last = preferredError(o.last, f)
	o.maybe = o.maybe || f.maybe
}

// asError returns the error for the caller.
func (o *outcome) asError(ops []*ballastv1.Operation, cause error) error {
	if !o.maybe {
		return &NotDoneError{Cause: cause}
	}
	return unknownOutcome(ops, cause)
}

// unknownOutcome returns the error of a call that may have taken effect. ErrInvalid promises that
// nothing was done, so only the text of such a cause is kept.
func unknownOutcome(ops []*ballastv1.Operation, cause error) error {
	if errors.Is(cause, ErrInvalid) {
		cause = errors.New(cause.Error())
	}
	ids := make([]string, len(ops))
	for i, op := range ops {
		ids[i] = op.GetId()
	}
	return &UnknownOutcomeError{IDs: ids, Cause: cause}
}
