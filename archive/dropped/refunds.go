package dropped

import (
	"context"
	"errors"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// joinRefunds rebuilds a refund that has two entries as one operation. Its first entry alone would
// use up the id, so the caller's retry could not bring the rest.
func (l *Loss) joinRefunds(ctx context.Context, cluster entries) (err error) {
	for _, item := range l.Items {
		if !item.rebuilt || item.refundEnd == nil {
			continue
		}
		charge := l.oldEntry(item.Entry.GetReversedSequence())
		if charge == nil {
			charge, err = cluster.Entry(ctx, item.Entry.GetReversedSequence())
			if err != nil && !errors.Is(err, client.ErrExpired) {
				return err
			}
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

// allowParts lets a rebuilt reversal follow earlier ones, since its entry does not show in_parts. A
// reversal under another id since the restore may be this one again, so that one still blocks it.
func (a *applier) allowParts(item *Item, op *ballastv1.Operation) {
	if reverse := op.GetReverse(); reverse != nil && item.rebuilt && !a.live.reversedAnew[reverse.GetSequence()] {
		reverse.InParts = true
	}
}
