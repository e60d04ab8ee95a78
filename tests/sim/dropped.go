package sim

import (
	"context"
	"errors"
	"fmt"

	"github.com/ballastdb/ballast/archive"
	"github.com/ballastdb/ballast/archive/dropped"
	"github.com/ballastdb/ballast/archive/oldhistory"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/offline"
)

// setLostNumbers does what `ballast dropped numbers` does, with the highest number that is known of
// the old history.
func (w *world) setLostNumbers(highest uint64) {
	w.observer.mu.Lock()
	for _, p := range w.observer.payments {
		if p.epoch != w.epoch.Load() {
			highest = max(highest, p.sequence)
		}
	}
	w.observer.mu.Unlock()
	w.await("the lost numbers cannot be set", repairLimit, func(ctx context.Context) error {
		operator := w.client.Operator()
		precautions, err := operator.Precautions(ctx)
		lost := precautions.GetLostNumbers()
		if len(lost) == 0 {
			return errors.Join(err, errors.New("the cluster knows of none"))
		}
		highest = max(highest, lost[len(lost)-1].GetAfter())
		if err := operator.SetLostNumbers(ctx, &ballastv1.SetLostNumbersRequest{Highest: highest}); err != nil {
			return err
		}
		status, err := operator.LeaderStatus(ctx)
		if err != nil {
			return err
		}
		return dropped.UseUpNumbers(ctx, w.client, status.GetJournalLength(), highest)
	})
}

// applyDropped does what `ballast dropped apply ARCHIVE --all --processor URL` does, until nothing
// is left for the operator.
func (w *world) applyDropped(old archive.History) {
	w.say("the operator applies what was dropped")
	w.await("what was dropped cannot be applied", repairLimit, func(ctx context.Context) error {
		catalog, err := w.services.catalog(ctx, old)
		if err != nil {
			return err
		}
		loss, err := dropped.Find(ctx, w.client, oldHistory{&offline.ArchivedHistory{Catalog: catalog}}, nil)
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
