package dropped

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"math"
	"math/big"
	"slices"
	"strings"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/opid"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// A grant that paid for a dropped operation may have ended since, with that money unspent. The
// customer would then pay a second time, in cash or from the next allowance. So a stand-in goes
// before the operation: a grant of that amount and value that is spent first, and is revoked right
// after it.
//
// The stand-in is in the operation's request, where log time stands still. It is not in its atomic
// group, because the group is part of the content that a caller's retry must match. What stand-ins
// have really paid is read from the cluster, and repay.go makes up the rest.

// sendWithStandIns queues the operations of one group with the stand-ins that they need. before and
// after are more operations of Apply's own for the same request.
func (a *applier) sendWithStandIns(ctx context.Context, items []*Item, before, ops, after []*ballastv1.Operation) error {
	var standIns []*ballastv1.Operation
	for _, item := range items {
		standIns = append(standIns, a.standIns(item.Entry, a.now(), math.MaxInt64, a.client.NewID())...)
	}
	if len(before)+len(standIns)+len(after) == 0 {
		return a.send(ctx, items, ops...)
	}
	if len(ops)+2*len(standIns) > limits.Group {
		for _, item := range items {
			item.set(Refused, "grants that paid for its group have ended, and the group is too large to replace them: enter it by hand")
		}
		return nil
	}
	// The client would make a refused operation's next attempt in a request of its own.
	answer, err := a.client.Operation(ctx, ops[0].GetId())
	if err != nil {
		return err
	}
	if last := answer.GetResult(); answer.GetKnown() && !opinfo.Applied(last) {
		for _, op := range ops {
			op.Attempt = last.GetAttempt() + 1
		}
	}
	before, after = append(before, standIns...), append(endsOf(standIns), after...)
	owners := slices.Concat(make([]*Item, len(before)), items, make([]*Item, len(after)))
	return a.send(ctx, owners, slices.Concat(before, ops, after)...)
}

// endsOf returns the revocations of stand-ins. Without them, a refund in the same request could be
// spent again.
func endsOf(standIns []*ballastv1.Operation) (ends []*ballastv1.Operation) {
	for _, op := range standIns {
		ends = append(ends, client.NewRevokeGrant(op.GetId(), client.ID(op.GetId()+"-end")))
	}
	return ends
}

// standInsOf returns how the ids of the stand-ins for an operation begin.
func standInsOf(operation string) string {
	hash := sha256.Sum256([]byte(operation))
	return fmt.Sprintf("%s%x", opid.StandIn, hash[:12])
}

// standIns returns grants for what was paid of an entry by grants that had ended at a time, and
// that no stand-in has paid yet. They add up to no more than most. try becomes part of their ids.
func (a *applier) standIns(e *ballastv1.Entry, at, most int64, try string) (ops []*ballastv1.Operation) {
	parts := a.drawn(e)
	if len(parts) == 0 {
		return nil
	}
	prefix := standInsOf(e.GetOperationId())
	paid := a.live.stoodIn[prefix]
	for i, part := range parts {
		if end := a.endOf(part); end == 0 || end > at {
			continue
		}
		// What the cluster has carried into the next period is not lost. It is what was spent last.
		before := part.GetLeft() + part.GetAmount() + a.spared[part.GetGrant()]
		lapsed := max(0, min(part.GetAmount(), before-a.live.carried[part.GetGrant()]))
		owed := min(most, lapsed-paid)
		paid = max(0, paid-lapsed)
		if owed <= 0 {
			continue
		}
		most -= owed
		op := client.NewCreateGrant(cmp.Or(e.GetPayer(), activity.AccountOf(e)), owed, client.GrantTerms{
			Expires: client.Expiry{In: 1}, Priority: new(uint32(0)), Free: part.GetFree(),
		}, client.ID(fmt.Sprintf("%s-%s-%d", prefix, try, i)))
		if part.GetRestricted() && e.GetCode() != 0 { // other credit would pay the account's debt first
			op.GetCreateGrant().Only = []string{fmt.Sprint(e.GetCode())}
		}
		price(op.GetCreateGrant(), part)
		ops = append(ops, op)
	}
	return ops
}

// price gives a stand-in the value that its credit had in the grant.
func price(standIn *ballastv1.CreateGrant, part *ballastv1.GrantPart) {
	value := part.GetValue()
	if value == nil {
		return
	}
	worth, credit := -value.GetChange(), part.GetAmount()
	if worth == 0 { // a hold changes no value
		worth = value.GetDeferred()
		credit = max(credit, part.GetLeft()+part.GetHeld())
	}
	share := new(big.Int).Mul(big.NewInt(worth), big.NewInt(standIn.GetAmount()))
	if share.Quo(share, big.NewInt(credit)).Sign() <= 0 {
		standIn.Free = true
		return
	}
	standIn.Price = new(share.Int64())
	standIn.Currency = value.GetCurrency()
}

// drawn returns what the operation of a dropped entry took from grants, or pinned of them.
func (l *Loss) drawn(e *ballastv1.Entry) []*ballastv1.GrantPart {
	switch e.GetKind() {
	case ballastv1.EntryKind_ENTRY_KIND_DEBIT, ballastv1.EntryKind_ENTRY_KIND_TRANSFER, ballastv1.EntryKind_ENTRY_KIND_UP_TO,
		ballastv1.EntryKind_ENTRY_KIND_HOLD_CREATED:
		return e.GetParts()
	}
	if e.GetExcess() > 0 {
		return append(l.unheldParts(e), l.oldEntry(e.GetSequence()+1).GetParts()...)
	}
	return l.unheldParts(e)
}

// endOf returns when a grant has expired in the cluster, or else when a dropped one ends. It
// returns 0 if the cluster has the grant, or will get it with a new lifetime.
func (a *applier) endOf(part *ballastv1.GrantPart) int64 {
	if end, expired := a.live.expired[part.GetGrant()]; expired || part.GetFirstSequence() <= a.Shared {
		return end
	}
	made := a.Items[part.GetFirstSequence()-a.Shared-1]
	terms := made.Operation.GetCreateGrant()
	renewed := isPayment(made.Entry) || terms.GetExpiresIn() != 0 && terms.GetStartsAt() == 0
	if made.Status == LeftOut || renewed && !strings.HasPrefix(part.GetGrant(), opid.StandIn) {
		return 0
	}
	return made.Entry.GetGrant().GetExpiresAt()
}

// now returns the cluster's time.
func (a *applier) now() int64 { return max(time.Now().Add(a.ahead).UnixNano(), a.live.time) }

// spare notes what the grants keep because an item is left out.
func (a *applier) spare(item *Item) {
	for _, part := range a.drawn(item.Entry) {
		a.spared[part.GetGrant()] += part.GetAmount()
	}
}
