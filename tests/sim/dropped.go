package sim

import (
	"context"
	"fmt"

	"github.com/ballastdb/ballast/archive"
	"github.com/ballastdb/ballast/archive/dropped"
	"github.com/ballastdb/ballast/archive/oldhistory"
	"github.com/ballastdb/ballast/server/offline"
)

// applyDropped does what `ballast dropped apply ARCHIVE --all --processor URL` does, until nothing
// is left for the operator.
func (w *world) applyDropped(old archive.History) {
	w.say("the operator applies what was dropped")
	w.await("what was dropped cannot be applied", repairLimit, func(ctx context.Context) error {
		catalog, err := w.services.catalog(ctx, old)
		if err != nil {
			return err
		}
		loss, err := dropped.Find(ctx, w.client, oldHistory{offline.ArchivedHistory{Catalog: catalog}}, nil)
		if err != nil {
			return err
		}
		if err := loss.Apply(ctx, w.services.cards); err != nil {
			return err
		}
		for _, item := range loss.Items {
			if item.Status.NeedsOperator() {
				return fmt.Errorf("%s: %s: %v", item.Status, item.Note, item.Entry)
			}
			if item.Status == dropped.Applied && item.Entry.GetTopUp() != nil {
				w.count("a dropped card payment credited", 1)
			}
		}
		return nil
	})
}

// oldHistory is a dropped.Source.
type oldHistory struct{ history offline.History }

func (h oldHistory) Outline(ctx context.Context) (*oldhistory.Outline, error) {
	return offline.OutlineOf(ctx, h.history)
}

func (h oldHistory) Rest(ctx context.Context, after uint64) (*oldhistory.Rest, error) {
	return offline.RestOf(ctx, h.history, after)
}
