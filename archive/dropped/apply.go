package dropped

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/topup"
	"github.com/ballastdb/ballast/internal/feature"
	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/opid"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// batchSize is how many operations go into one request. The largest group fits.
const batchSize = limits.Group

// batchBytes keeps a request of operations with many labels below the client's limit.
const batchBytes = 512 << 10

// applier is the state of one call of Apply.
type applier struct {
	*Loss
	processor topup.Processor
	// queue waits to be sent. owners has the item of each operation, or nil if its refusal is
	// harmless.
	queue  []*ballastv1.Operation
	owners []*Item
	// queued is the size of the queue in bytes.
	queued int
	// replaced has the top-ups whose payments this call has made credits of their own.
	replaced map[string]bool
	// spared has what the items that are left out, so far, had taken from each grant.
	spared map[string]int64
	// openAtEnd has the ids of the top-ups that were open at the old history's end.
	openAtEnd map[string]bool
	// version is the cluster's.
	version uint32
	// deadCards has the ids of the top-ups whose final decline no dropped operation has ended.
	deadCards map[string]bool
	// lostPlans has, by account, the id of an earlier allowance's operation that is NotRebuilt.
	lostPlans map[string]string
	// ahead is how far the cluster's clock is ahead of this machine's.
	ahead time.Duration
}

// Apply sends the missing operations in their old order, credits the card payments, and updates the
// items. processor may be nil; top-ups without a known outcome then need an operator. If Apply
// fails, call Find and Apply again.
func (l *Loss) Apply(ctx context.Context, processor topup.Processor) error {
	answer, err := l.client.Operation(ctx, client.NewID())
	if err != nil {
		return err
	}
	a := &applier{Loss: l, processor: processor, replaced: map[string]bool{}, spared: map[string]int64{}, version: answer.GetClusterVersion()}
	a.deadCards = lastingDeclines(l.Items, max(a.version, l.Old.ClusterVersion))
	now, _, err := l.client.Clock(ctx)
	if err != nil {
		return err
	}
	a.ahead = time.Until(now)
	if err := l.guardNumbers(ctx); err != nil {
		return err
	}
	if err := a.applyMissing(ctx); err != nil {
		return err
	}
	repaid, err := a.repay(ctx)
	if err != nil {
		return err
	}
	if repaid { // an operation may have been refused for lack of that money
		for _, item := range l.Items {
			if item.Status == Refused {
				item.set(Missing, "")
			}
		}
		if err := a.applyMissing(ctx); err != nil {
			return err
		}
	}
	if err := a.finishTopUps(ctx); err != nil {
		return err
	}
	if err := a.sync(ctx); err != nil {
		return err
	}
	for _, item := range l.Items {
		l.compare(item, Applied)
		l.checkCreditedOnce(item)
		l.checkLostValues(item)
		checkUnwritten(item)
		if item.Status == Refused && mayBeNeedless(item.Entry) {
			item.set(Automatic, "")
		}
		l.leaveStandby(item)
	}
	return nil
}

// applyMissing sends the missing operations, and reads what has come of them.
func (a *applier) applyMissing(ctx context.Context) error {
	clear(a.spared)
	a.lostPlans = map[string]string{}
	for _, unit := range units(a.Items) {
		if err := a.applyUnit(ctx, unit); err != nil {
			return err
		}
	}
	if err := a.sync(ctx); err != nil {
		return err
	}
	for _, item := range a.Items {
		a.compare(item, Applied)
	}
	return nil
}

func (a *applier) applyUnit(ctx context.Context, unit []*Item) error {
	first := unit[0]
	switch e := first.Entry; {
	case first.Partial && e.GetTopUp() != nil: // its price may be missing, so the look-ups find it
		return nil
	case hasOutcome(e):
		return a.endTopUp(ctx, first)
	case a.isFirstLeaseOfOpenTopUp(e), e.GetTopUp().GetLease() == 1 && a.deadCards[e.GetTopUp().GetId()]:
		return a.keepOpen(ctx, first)
	case first.Status == Automatic:
		return a.expire(ctx, e)
	case first.Status == LeftOut:
		for _, item := range unit {
			a.spare(item)
		}
	case first.Status == NotRebuilt && e.GetAllowance() != nil && !e.GetAllowance().GetOff():
		a.lostPlans[e.GetCreditAccount()] = e.GetOperationId()
	}
	missing := slices.DeleteFunc(slices.Clone(unit), func(item *Item) bool { return item.Status != Missing })
	ops := make([]*ballastv1.Operation, len(missing))
	for i, item := range missing {
		ops[i] = sameEffect(item)
		ops[i].Linked = i+1 < len(missing)
		a.refuseIfOutdated(item)
		a.refuseIfCreditIsLost(item)
		if err := a.translate(ctx, item, ops[i]); err != nil {
			return err
		}
		a.allowParts(item, ops[i])
	}
	if i := slices.IndexFunc(missing, func(item *Item) bool { return item.Status == Refused }); i >= 0 {
		for _, item := range missing {
			item.set(Refused, "%s", missing[i].Note)
		}
		return nil
	}
	before, after, err := a.relabel(ctx, missing, ops)
	if err != nil {
		return err
	}
	fits := min(len(after), correctionsAtOnce)
	if err := a.sendWithStandIns(ctx, missing, before, ops, after[:fits]); err != nil {
		return err
	}
	for _, op := range after[fits:] {
		if err := a.send(ctx, []*Item{nil}, op); err != nil {
			return err
		}
	}
	for _, item := range missing {
		if err := a.stopCharging(ctx, item); err != nil {
			return err
		}
	}
	return nil
}

// refuseIfCreditIsLost refuses an item that an allowance or a grant may have paid for, while that
// one is NotRebuilt. The customer's own money would pay instead.
func (a *applier) refuseIfCreditIsLost(item *Item) {
	parts := a.drawn(item.Entry)
	if activity.BeginsCharge(item.Entry) { // if its hold is refused, it debits
		parts = slices.Concat(parts, item.Entry.GetParts())
	}
	for _, part := range parts {
		made := a.oldEntry(part.GetFirstSequence())
		if kindOf(made) == ballastv1.EntryKind_ENTRY_KIND_GRANT_CREATED && a.Items[made.GetSequence()-a.Shared-1].Status == NotRebuilt {
			item.set(Refused, "the grant %q has paid for it: first enter that operation, or leave it out", made.GetOperationId())
		}
	}
	plan, isLost := a.lostPlans[cmp.Or(item.Entry.GetPayer(), activity.AccountOf(item.Entry))]
	if isLost && len(parts) > 0 {
		item.set(Refused, "the allowance of %q may have paid for it: first enter that operation, or leave it out", plan)
	}
}

// refuseIfOutdated refuses an item that would undo a newer setting, such as a freeze.
func (a *applier) refuseIfOutdated(item *Item) {
	a.refuseIfOlderThan(item, a.live.settings[settingOf(item.Entry)])
	a.refuseIfRevivesCard(item)
}

// refuseIfOlderThan refuses an item unless newest is nil, or repeats an earlier dropped entry.
func (a *applier) refuseIfOlderThan(item *Item, newest *ballastv1.Entry) {
	if newest == nil {
		return
	}
	if old, dropped := a.live.dropped[newest.GetOperationId()]; !dropped || old > item.Entry.GetSequence() {
		item.set(Refused, "it would undo the newer entry %d: leave it out, and enter it by hand if it should count", newest.GetSequence())
	}
}

// sameEffect returns the operation to send for an item. It has the caller's content where it can,
// so that the caller's own retry gets the answer again. But what the caller was told counts more.
func sameEffect(item *Item) *ballastv1.Operation {
	op, moved := proto.CloneOf(item.Operation), item.Entry.GetAmount()
	op.IfVersion, op.IfLabels = 0, nil // versions and labels differ in the new history
	if upTo := op.GetTransferUpTo(); upTo != nil {
		upTo.Amount = moved
	}
	if change := op.GetBoundedChange(); change.GetAmount() > 0 {
		change.Amount = moved
	} else if change != nil {
		change.Amount = -moved
	}
	if charge := op.GetCharge(); charge.GetAmount() > 0 {
		charge.LeaveUncharged = new(item.Entry.GetUncharged())
	}
	if payout := op.GetPayout(); payout != nil {
		payout.Amount, payout.All = moved, false
	}
	if writeOff := op.GetWriteOff(); writeOff != nil {
		writeOff.Amount, writeOff.All = moved, false
	}
	return op
}

// translate replaces the old history's numbers and ids in an operation. If it cannot, the item is
// refused.
func (a *applier) translate(ctx context.Context, item *Item, op *ballastv1.Operation) error {
	if revoke := op.GetRevokeGrant(); revoke != nil {
		revoke.Grant = a.grantID(revoke.GetGrant())
	}
	if extend := op.GetExtendGrant(); extend != nil {
		extend.Grant = a.grantID(extend.GetGrant())
	}
	if plan := op.GetSetAllowance(); plan.GetOpeningBalance() && plan.GetPeriodEndsAt() <= a.now() {
		// Its first period is over, so the plan goes on with the present period.
		plan.OpeningBalance, plan.Left, plan.PeriodEndsAt = nil, nil, nil
	}
	old, verb := op.GetReverse().GetSequence(), "reverses"
	if op.GetChargeback() != nil {
		old, verb = item.Entry.GetChargeback().GetPaymentSequence(), "charges back"
	}
	if op.GetRefund() != nil {
		old = item.Entry.GetReversedSequence()
	}
	if old <= a.Shared {
		return nil
	}
	if e := a.oldEntry(old); e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_ALLOWANCE_GRANTED && op.GetChargeback() != nil {
		op.GetChargeback().Of = &ballastv1.Chargeback_Payment{Payment: e.GetGrant().GetId()} // a period has the same id again
		if was := item.Entry.GetChargeback(); e.GetGrant().GetFirstSequence() != old {       // the entry sold only a part of that grant
			op.GetChargeback().Amount, op.GetChargeback().Currency = partOrAll(was.GetAmount()), was.GetCurrency()
		}
		return nil
	}
	if a.newSequence(old) == 0 {
		if err := a.sync(ctx); err != nil {
			return err
		}
	}
	switch now, b := a.newSequence(old), op.GetChargeback(); {
	case now == 0:
		item.set(Refused, "it %s the old entry %d, which the cluster does not have again", verb, old)
	case op.GetRefund() != nil: // the id stays, and its charge is there again
	case b == nil:
		op.GetReverse().Sequence = now
		a.fitToCharge(item, op.GetReverse(), a.oldEntry(old))
	case b.GetSequence() != 0 || isPayment(a.oldEntry(old)): // any other id stays
		b.Of = &ballastv1.Chargeback_Sequence{Sequence: now}
	}
	return nil
}

// oldEntry returns a dropped entry by its number, or nil.
func (l *Loss) oldEntry(sequence uint64) *ballastv1.Entry {
	if sequence <= l.Shared || sequence > l.Shared+uint64(len(l.Items)) {
		return nil
	}
	return l.Items[sequence-l.Shared-1].Entry
}

// newSequence returns the number that a dropped entry has in the cluster, or 0.
func (l *Loss) newSequence(sequence uint64) uint64 {
	old := l.oldEntry(sequence)
	now := l.live.operations[old.GetOperationId()]
	switch {
	case isPayment(old):
		return l.live.credit(old.GetTopUp().GetId()).GetSequence()
	case now == nil && isPayment(l.live.topUps[replacedTopUp(old)]):
		return l.live.topUps[replacedTopUp(old)].GetSequence()
	case l.oldEntry(sequence-1).GetExcess() > 0 && now.GetExcess() > 0: // the second entry of a capture
		return now.GetSequence() + 1
	case !sameKind(old, now):
		return 0
	}
	return now.GetSequence()
}

// expire ends a hold or a grant that had expired at this point of the old history. It would
// otherwise last longer, because its time counts from the restore or from this command.
func (a *applier) expire(ctx context.Context, e *ballastv1.Entry) error {
	var op *ballastv1.Operation
	switch grant := e.GetGrant(); {
	case e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_HOLD_EXPIRED:
		op = client.NewVoidHold(e.GetHold().GetId())
	case e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_GRANT_EXPIRED &&
		kindOf(a.oldEntry(grant.GetFirstSequence())) == ballastv1.EntryKind_ENTRY_KIND_GRANT_CREATED:
		op = client.NewRevokeGrant(grant.GetId())
	default:
		return nil
	}
	op.Id = fmt.Sprintf("%s%d-%d", opid.Expiry, e.GetSequence(), e.GetLogTime())
	return a.send(ctx, []*Item{nil}, op)
}

// send queues one operation or group. owners has an item, or nil, for each operation.
func (a *applier) send(ctx context.Context, owners []*Item, ops ...*ballastv1.Operation) error {
	size := 0
	for _, op := range ops {
		size += proto.Size(op)
	}
	if len(a.queue)+len(ops) > batchSize || a.queued+size > batchBytes {
		if err := a.flush(ctx); err != nil {
			return err
		}
	}
	a.queued += size
	a.queue = append(a.queue, ops...)
	a.owners = append(a.owners, owners...)
	return nil
}

// flush sends the queue, and notes the refusals.
func (a *applier) flush(ctx context.Context) error {
	if len(a.queue) == 0 {
		return nil
	}
	for i, op := range a.queue {
		op.IssuedAt = a.client.Now().UnixNano()
		op.RetryRefused = true // an earlier run may have been refused
		// The release that accepted it may have had fewer guards. At cluster version 13, only a
		// guarded policy gets the default count again.
		op.Restored = a.version >= feature.EveryPolicyHasALimit || !gotDefaultCount(op, a.owners[i])
		if err := a.addMadeBy(ctx, op); err != nil {
			return err
		}
	}
	results, err := a.client.Submit(ctx, a.queue...)
	if err != nil {
		return err
	}
	for i, result := range results {
		switch item, code := a.owners[i], result.GetCode(); {
		case item == nil, code == ballastv1.ResultCode_RESULT_CODE_APPLIED:
		case code == ballastv1.ResultCode_RESULT_CODE_CONFLICT && targetOf(item.Entry) > a.Shared:
			item.set(Refused, "its id was refused with the old number, and that entry is now %d: unless its caller has repeated it "+
				"under another id, enter it by hand. Then leave it out", a.newSequence(targetOf(item.Entry)))
		case item.Status != Refused || code != ballastv1.ResultCode_RESULT_CODE_GROUP_REFUSED: // the cause says more
			item.set(Refused, "%s", opinfo.CodeInWords(code))
		}
	}
	a.queue = nil
	a.owners = nil
	a.queued = 0
	return nil
}

// sync sends the queue, and reads what has come of it.
func (a *applier) sync(ctx context.Context) error {
	if err := a.flush(ctx); err != nil {
		return err
	}
	return a.live.catchUp(ctx)
}
