package redis

import (
	"context"
	"errors"
	"maps"
	"math"
	"slices"

	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// queue holds the commands between MULTI and EXEC.
type queue struct {
	steps    []step
	rejected bool // one of them was rejected, so none is done
}

func multi(c *session, _ []string) reply {
	if c.queue != nil {
		return failure("ERR MULTI calls can not be nested")
	}
	c.queue = &queue{}
	return okay
}

func discard(c *session, _ []string) reply {
	if c.queue == nil {
		return failure("ERR DISCARD without MULTI")
	}
	c.queue, c.watched = nil, nil
	return okay
}

// watch remembers the present versions of accounts.
func watch(c *session, args []string) reply {
	if c.queue != nil {
		return failure("ERR WATCH inside MULTI is not allowed")
	}
	ids := make([]string, len(args))
	for i, key := range args {
		to, err := c.key(key)
		if err == nil && to.Account == "" {
			err = refuse("The key %.80q holds one account per field, but WATCH needs a key that is a single account", key)
		}
		if err != nil {
			return explain(err)
		}
		ids[i] = to.Account
	}
	if len(c.watched)+len(ids) > maxPending {
		return failure("ERR WATCH takes at most %d accounts", maxPending)
	}
	ctx := c.callContext()
	found, err := c.accounts(ctx, ids)
	if err != nil {
		return explain(err)
	}
	if c.watched == nil {
		c.watched = map[string]uint64{}
	}
	for _, id := range ids {
		if _, before := c.watched[id]; !before {
			c.watched[id] = found[id].GetVersion() // 0: there is none
		}
	}
	return okay
}

func unwatch(c *session, _ []string) reply {
	c.watched = nil
	return okay
}

// exec does everything that was queued, or nothing.
func exec(c *session, _ []string) reply {
	q, watched := c.queue, c.watched
	c.queue, c.watched = nil, nil
	switch {
	case q == nil:
		return failure("ERR EXEC without MULTI")
	case q.rejected:
		return failure("EXECABORT Transaction discarded because of previous errors. Nothing was done.")
	case len(q.steps) == 0:
		return list()
	}
	ctx := c.callContext()
	var answer reply
	for submitted := math.MaxInt; ; {
		steps, err := c.skipExisting(ctx, q.steps, watched)
		if err != nil {
			return explain(err)
		}
		ops := operationsOf(steps)
		if len(ops) >= submitted { // no further account exists, so the refusal stands
			return answer
		}
		mayHaveLostRace := false
		if answer, mayHaveLostRace = c.transact(ctx, steps, ops, watched); !mayHaveLostRace {
			return answer
		}
		submitted = len(ops)
	}
}

func operationsOf(steps []step) (ops []*ballastv1.Operation) {
	for _, s := range steps {
		ops = append(ops, s.ops...)
	}
	return ops
}

// scaleOf returns the scale of the step that has an operation.
func scaleOf(op *ballastv1.Operation, steps []step) uint32 {
	for _, s := range steps {
		if slices.Contains(s.ops, op) {
			return s.scale
		}
	}
	return 0
}

// transact does the steps of a transaction. It also reports whether they may have been refused only
// because another caller has just opened an account that they open. If a copy of the transaction
// has taken effect since then, that refusal is a conflict.
func (c *session) transact(ctx context.Context, steps []step, ops []*ballastv1.Operation, watched map[string]uint64) (reply, bool) {
	if len(ops) == 0 {
		return c.readTransaction(ctx, steps, watched), false
	}
	var scales map[string]uint32
	err := c.assignIDs(steps)
	if err == nil {
		scales, err = c.scalesOfReads(steps, ops)
	}
	if err = errors.Join(err, applyWatch(ops, watched)); err != nil {
		return explain(err), false
	}
	results, err := c.submitTransaction(ctx, steps, ops, watched)
	if err == nil {
		results, err = c.retryAfterStandby(ctx, steps, ops, results)
	}
	switch {
	case errors.Is(err, errChanged):
		return reply{kind: nullListReply}, false
	case err != nil:
		return explain(err), false
	}
	answer := c.execReply(ctx, steps, ops, results, watched, scales)
	if answer.kind != errorReply || refusedAt(results) < 0 || !slices.ContainsFunc(ops, opensAccount) {
		return answer, false
	}
	code := results[refusedAt(results)].GetCode()
	return answer, code == ballastv1.ResultCode_RESULT_CODE_ACCOUNT_EXISTS || code == ballastv1.ResultCode_RESULT_CODE_CONFLICT
}

// readTransaction answers a transaction that only reads.
func (c *session) readTransaction(ctx context.Context, steps []step, watched map[string]uint64) reply {
	ids := slices.Collect(maps.Keys(watched))
	for _, s := range steps {
		ids = append(ids, s.accounts...)
	}
	found, err := c.accounts(ctx, ids)
	if err != nil {
		return explain(err)
	}
	for id, version := range watched {
		if found[id].GetVersion() != version {
			return reply{kind: nullListReply}
		}
	}
	all := list()
	for _, s := range steps {
		all.parts = append(all.parts, s.found(found))
	}
	return all
}

// execReply returns the reply to EXEC.
func (c *session) execReply(
	ctx context.Context,
	steps []step, ops []*ballastv1.Operation, results []*ballastv1.Result, watched map[string]uint64, scales map[string]uint32,
) reply {
	if at := refusedAt(results); at >= 0 {
		code := results[at].GetCode()
		version, isWatched := watched[accountOf(ops[at])]
		if code == ballastv1.ResultCode_RESULT_CODE_VERSION_MISMATCH ||
			code == ballastv1.ResultCode_RESULT_CODE_ACCOUNT_EXISTS && isWatched && version == 0 {
			// The reply by which Redis reports that a watched key has changed.
			return reply{kind: nullListReply}
		}
		return failure("EXECABORT %s", c.refusal(ctx, ops[at], results[at], firstNamed(steps).name, scaleOf(ops[at], steps)))
	}
	all, done := list(), 0
	for _, s := range steps {
		if s.changes() {
			all.parts = append(all.parts, s.applied(results[done:done+len(s.ops)]))
			done += len(s.ops)
			continue
		}
		found := map[string]*ballastv1.Account{}
		for _, id := range s.accounts {
			if available, there := availableAfter(ops, results, done, id); there {
				found[id] = &ballastv1.Account{Id: id, Available: available, Scale: scales[id]}
			}
		}
		all.parts = append(all.parts, s.found(found))
	}
	return all
}

// applyWatch makes operations conditional on the watched versions. It can check only accounts that
// the group changes, and does so at the first change.
func applyWatch(ops []*ballastv1.Operation, watched map[string]uint64) error {
	open := map[string]bool{}
	for id := range watched {
		open[id] = true
	}
	for _, op := range ops {
		id := accountOf(op)
		if !open[id] {
			continue
		}
		if watched[id] == 0 && op.GetCreateAccount() == nil {
			return errorLine("EXECABORT UNKNOWN_ACCOUNT There was no account " + id + " when it was watched. Nothing moved.")
		}
		op.IfVersion = watched[id]
		delete(open, id)
	}
	for id := range open {
		return errorLine("EXECABORT The account " + id + " is watched and not changed. Only changed accounts can be watched. Nothing moved.")
	}
	return nil
}

// accountOf returns the account whose version an operation checks; empty if it names none.
func accountOf(op *ballastv1.Operation) string { return opinfo.IDOf(op, opinfo.Account) }
