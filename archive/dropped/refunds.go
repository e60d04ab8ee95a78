package dropped

import (
	"context"
	"errors"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// joinRefunds rebuilds a refund that has two entries as one operation. Its first entry alone would
// use up the id, so the caller's retry could not bring the rest.
func (l *Loss) joinRefunds(ctx context.Context, cluster entries) error {
	for i, item := range l.Items {
		if !item.rebuilt || item.Operation.GetReverse() == nil {
			continue
		}
		if item.refundEnd == nil {
			if err := l.holdBackHalfRefund(ctx, cluster, i); err != nil {
				return err
			}
			continue
		}
		charge, err := l.anyEntry(ctx, cluster, item.Entry.GetReversedSequence())
		if err != nil {
			return err
		}
		if charge.GetOperationId() == "" {
			item.holdBack("it is a refund with two entries, and the charge's entry is gone: " + byHand)
			continue
		}
		item.Operation.Kind = &ballastv1.Operation_Refund{Refund: &ballastv1.Refund{
			Charge: charge.GetOperationId(), Amount: new(item.Entry.GetAmount() + item.refundEnd.Entry.GetAmount()),
		}}
		item.refundEnd.set(Automatic, "")
	}
	return nil
}

// holdBackHalfRefund holds back the reversal of an overrun if the entry after it is not known. That
// one may have refunded the capture too.
func (l *Loss) holdBackHalfRefund(ctx context.Context, cluster entries, i int) error {
	item, isCut := l.Items[i], l.endsInTables || l.Old.Damage.EndUnknown
	if i+1 < len(l.Items) {
		isCut = l.Items[i+1].Status == Unreadable
	}
	if !isCut || item.Entry.GetReversedSequence() < 2 {
		return nil
	}
	capture, err := l.anyEntry(ctx, cluster, item.Entry.GetReversedSequence()-1)
	if capture.GetExcess() > 0 {
		item.holdBack("it may be only the first of a refund's two entries: " + byHand)
	}
	return err
}

// anyEntry returns a dropped or a shared entry, or nil if it has expired.
func (l *Loss) anyEntry(ctx context.Context, cluster entries, sequence uint64) (*ballastv1.Entry, error) {
	if sequence > l.Shared {
		return l.oldEntry(sequence), nil
	}
	e, err := cluster.Entry(ctx, sequence)
	if errors.Is(err, client.ErrExpired) {
		return nil, nil
	}
	return e, err
}

// allowParts lets a rebuilt reversal follow earlier ones, since its entry does not show in_parts. A
// reversal under another id since the restore may be this one again, so that one still blocks it.
func (a *applier) allowParts(item *Item, op *ballastv1.Operation) {
	if reverse := op.GetReverse(); reverse != nil && item.rebuilt && !a.live.reversedAnew[reverse.GetSequence()] {
		reverse.InParts = true
	}
}
