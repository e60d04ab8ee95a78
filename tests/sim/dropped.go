package sim

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/ballastdb/ballast/archive"
	"github.com/ballastdb/ballast/archive/dropped"
	"github.com/ballastdb/ballast/archive/oldhistory"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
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
		return w.applyLoss(ctx, &offline.ArchivedHistory{Catalog: catalog})
	})
}

// applyAbandoned does the same with the data directory of a member whose history was abandoned, as
// docs/runbooks/two-histories.md says.
func (w *world) applyAbandoned(dir string) {
	w.say("the operator applies the abandoned history")
	w.await("an abandoned history cannot be applied", repairLimit, func(ctx context.Context) error {
		history, err := offline.OpenStoppedHistory(dir)
		if err != nil {
			return err
		}
		// Both histories have the customer's settings, and the operator keeps the cluster's own.
		// Both may also have spent the same money, and the operator then writes the debit off.
		err = w.applyLoss(ctx, history, ballastv1.EntryKind_ENTRY_KIND_TOP_UP_POLICY_SET, ballastv1.EntryKind_ENTRY_KIND_DEBIT)
		return errors.Join(err, history.Close())
	})
}

// applyLoss fails if an entry needs the operator, unless its kind may be left out.
func (w *world) applyLoss(ctx context.Context, history offline.History, mayLeaveOut ...ballastv1.EntryKind) error {
	loss, err := dropped.Find(ctx, w.client, dropped.Sources{Histories: []dropped.Source{oldHistory{history}}}, nil)
	if err != nil {
		return err
	}
	if err := loss.Apply(ctx, w.services.cards); err != nil {
		return err
	}
	for _, item := range loss.Items {
		if item.Status.NeedsOperator() && !slices.Contains(mayLeaveOut, item.Entry.GetKind()) {
			return fmt.Errorf("%s: %s: %v", item.Status, item.Note, item.Entry)
		}
		if item.Status == dropped.Applied && item.Entry.GetTopUp() != nil {
			w.count("a dropped card payment credited", 1)
		}
	}
	return nil
}

// oldHistory is a dropped.Source.
type oldHistory struct{ history offline.History }

func (oldHistory) String() string { return "the old history" }

func (h oldHistory) Outline(ctx context.Context) (*oldhistory.Outline, error) {
	return offline.OutlineOf(ctx, h.history)
}

func (h oldHistory) Rest(ctx context.Context, after uint64) (*oldhistory.Rest, error) {
	return offline.RestOf(ctx, h.history, after)
}
