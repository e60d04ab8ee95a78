package redis

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/doors/issuetime"
	"github.com/ballastdb/ballast/internal/feature"
	"github.com/ballastdb/ballast/internal/opid"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/internal/panics"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// This file submits transactions before cluster version 3, in the way that release 0.2.0 does,
// because members of that release may get the retries.
//
// At those versions there are no optimistic operations. The watched versions are part of an
// operation's content, and an id stands for one content only. So each try gets an id of its own,
// derived from the program's: INVOICE, INVOICE+1 and so on. A try is submitted only if all tries
// before it were refused. Such a refusal is final, so at most one try takes effect.

// beforeVersion3 asks the leader whether the cluster version is below 3, because this member may
// lag. The version never goes back, so a "no" is remembered.
func (c *session) beforeVersion3(ctx context.Context) (bool, error) {
	if c.server.atVersion3.Load() {
		return false, nil
	}
	answer, err := c.caller.Client.Operation(ctx, c.caller.Client.NewID()) // any id will do
	if err != nil || answer.GetClusterVersion() < feature.PrivateDoorIDs {
		return true, err
	}
	c.server.atVersion3.Store(true)
	return false, nil
}

// withLegacyIDs returns the operations of steps, named as before cluster version 3: the first one
// has the transaction's id, even if a later command gave it.
func withLegacyIDs(steps []step) []*ballastv1.Operation {
	ops := withOwnIDs(steps)
	ops[0].Id = firstNamed(steps).name
	return client.NameGroup(ops...)
}

// submitLegacy submits a transaction that has an id.
func (c *session) submitLegacy(ctx context.Context, steps []step, watched map[string]uint64) ([]*ballastv1.Result, error) {
	ops := withLegacyIDs(steps)
	if len(watched) == 0 {
		return issuetime.Submit(ctx, c.caller.Client, client.Group(ops...)...)
	}
	for _, op := range ops { // the ids of later tries carry no time
		if issued, carried := client.IssuedAt(op.GetId()); carried {
			op.IssuedAt = issued
		}
	}
	ids := make([]string, len(ops))
	for i, op := range ops {
		ids[i] = op.GetId()
	}
	turn := c.server.turns.of(slices.Min(slices.Collect(maps.Keys(watched))))
	select {
	case turn <- struct{}{}:
		defer func() { <-turn }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	for {
		if err := c.checkUnchanged(ctx, watched); err != nil {
			return nil, err
		}
		next, results, err := c.nextTry(ctx, ops, ids)
		if err != nil || results != nil {
			return results, err
		}
		for i, id := range idsOf(ids, next) {
			ops[i].Id = id
		}
		results, err = issuetime.Submit(ctx, c.caller.Client, client.Group(ops...)...)
		if err != nil || results[max(refusedAt(results), 0)].GetCode() != ballastv1.ResultCode_RESULT_CODE_CONFLICT {
			return results, err
		} // otherwise a copy of the transaction was faster
	}
}

// turns makes callers that watch the same account submit one after the other. Otherwise all but the
// first would fail, and each would use up a try.
type turns [256]chan struct{}

func newTurns() *turns {
	var t turns
	for i := range t {
		t[i] = make(chan struct{}, 1)
	}
	return &t
}

func (t *turns) of(account string) chan struct{} {
	return t[crc32.ChecksumIEEE([]byte(account))%uint32(len(t))]
}

// idsOf returns the ids of a try, from 0.
func idsOf(ids []string, try int) []string {
	all := make([]string, len(ids))
	for i, id := range ids {
		all[i] = opid.LegacyTry(id, try)
	}
	return all
}

// nextTry returns the number of the next try, or the results of the last one if it was final. It
// also looks at the tries after an unknown one, because refusals are forgotten after some time.
func (c *session) nextTry(
	ctx context.Context, ops []*ballastv1.Operation, ids []string,
) (next int, results []*ballastv1.Result, err error) {
	tries := make([]string, opid.LegacyTries)
	if !c.server.config.AnyKey() { // the ids of later tries carry no time
		tries = tries[:1]
	}
	for try := range tries {
		tries[try] = idsOf(ids[:1], try)[0]
	}
	known, err := c.lookUp(ctx, tries)
	if err != nil {
		return 0, nil, err
	}
	next = -1
	for try := range tries {
		if !known[try].GetKnown() {
			if next < 0 {
				next = try
			}
			continue
		}
		found, err := c.lookUp(ctx, idsOf(ids, try))
		if err != nil {
			return 0, nil, err
		}
		results, same := make([]*ballastv1.Result, len(ops)), true
		for i, op := range ops {
			results[i], same = found[i].GetResult(), same && records(found[i].GetEntry(), op)
		}
		at := refusedAt(results)
		switch {
		case at < 0 && !same, at >= 0 && slices.ContainsFunc(found, tookEffect):
			return 0, nil, errorLine("EXECABORT CONFLICT The id " + ids[0] + " took effect before, for another change. Nothing moved now. " +
				"Another change needs another id.")
		case at < 0, results[at].GetCode() != ballastv1.ResultCode_RESULT_CODE_VERSION_MISMATCH &&
			results[at].GetAttempt() >= ops[at].GetAttempt():
			return 0, results, nil
		}
	}
	if next < 0 {
		return 0, nil, errorLine(fmt.Sprintf("EXECABORT CONFLICT Accounts changed during each of %d tries of %s. Nothing moved. Use another id.",
			len(tries), ids[0]))
	}
	return next, nil, nil
}

func tookEffect(known *ballastv1.GetOperationResponse) bool {
	return opinfo.Applied(known.GetResult())
}

// lookUp asks for the outcomes of several operations at the same time.
func (c *session) lookUp(ctx context.Context, ids []string) ([]*ballastv1.GetOperationResponse, error) {
	found, errs := make([]*ballastv1.GetOperationResponse, len(ids)), make([]error, len(ids))
	var asking panics.Group
	for i, id := range ids {
		asking.Go(func() { found[i], errs[i] = c.caller.Client.Operation(ctx, id) })
	}
	asking.Wait()
	return found, errors.Join(errs...)
}

// records reports whether an entry is the change that the operation asks for.
func records(e *ballastv1.Entry, op *ballastv1.Operation) bool {
	switch kind := op.GetKind().(type) {
	case *ballastv1.Operation_Credit:
		return e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_CREDIT && e.GetCreditAccount() == kind.Credit.GetAccount() &&
			e.GetAmount() == kind.Credit.GetAmount()
	case *ballastv1.Operation_Debit:
		return e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_DEBIT && e.GetDebitAccount() == kind.Debit.GetAccount() &&
			e.GetAmount() == kind.Debit.GetAmount()
	case *ballastv1.Operation_Transfer:
		k := kind.Transfer
		return e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_TRANSFER && e.GetDebitAccount() == k.GetDebitAccount() &&
			e.GetCreditAccount() == k.GetCreditAccount() && e.GetAmount() == k.GetAmount()
	case *ballastv1.Operation_TransferUpTo:
		return e.GetDebitAccount() == accountOf(op) && e.GetAsked() == kind.TransferUpTo.GetAmount()
	case *ballastv1.Operation_BoundedChange:
		asked, plain := kind.BoundedChange.GetAmount(), client.NewCredit
		if asked < 0 {
			asked, plain = -asked, client.NewDebit
		}
		if kind.BoundedChange.GetPartial() {
			asked = min(asked, e.GetAmount())
		}
		return records(e, plain(accountOf(op), asked))
	case *ballastv1.Operation_CreateAccount:
		return e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_ACCOUNT_CREATED && e.GetCreditAccount() == accountOf(op)
	}
	return recordsHold(e, op)
}

func recordsHold(e *ballastv1.Entry, op *ballastv1.Operation) bool {
	switch h := e.GetHold(); e.GetKind() {
	case ballastv1.EntryKind_ENTRY_KIND_HOLD_CREATED:
		return e.GetCreditAccount() == op.GetHold().GetAccount() && h.GetRemaining() == op.GetHold().GetAmount()
	case ballastv1.EntryKind_ENTRY_KIND_HOLD_CAPTURED:
		asked := op.GetCaptureHold().GetAmount()
		return h.GetId() == op.GetCaptureHold().GetHold() && (asked == 0 || asked == e.GetAmount())
	case ballastv1.EntryKind_ENTRY_KIND_HOLD_VOIDED:
		return h.GetId() == op.GetVoidHold().GetHold()
	}
	return false
}
