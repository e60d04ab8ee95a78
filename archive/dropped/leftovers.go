package dropped

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/ballastdb/ballast/archive/oldhistory"
	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/internal/timetext"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Once a rewind has moved an entry aside, no history has it any more. If the entry needed a person,
// and the cluster is restored again before that person has acted, only this file still names it.

// findLeftovers sets Leftovers. An operation that is among the Items is left to its item.
func (l *Loss) findLeftovers(ctx context.Context, all []Tables) error {
	seen := map[string]bool{}
	for id := range l.live.dropped {
		seen[id] = true
	}
	for _, tables := range all {
		steps, err := tables.Unsettled(ctx)
		if err != nil {
			return fmt.Errorf("%s: %w", tables, err)
		}
		for i, step := range steps {
			ids := idsOf(step.Entry)
			if !mayNeedOperator(steps, i) || slices.ContainsFunc(ids, func(id string) bool { return seen[id] }) {
				continue
			}
			seen[ids[0]] = true
			if lacks, err := l.lacks(ctx, step.Entry); err != nil {
				return err
			} else if lacks {
				l.Leftovers = append(l.Leftovers, leftover(step, tables))
			}
		}
	}
	return nil
}

// mayNeedOperator reports whether a step is a card payment, or the first entry of a caller's
// operation.
func mayNeedOperator(steps []oldhistory.Step, i int) bool {
	e := steps[i].Entry
	endsOverrun := i > 0 && steps[i-1].Entry.GetExcess() > 0
	return isPayment(e) || isAsked(e) && e.GetTopUp() == nil && !isBookkeeping(e) && !mayBeNeedless(e) && !endsOverrun
}

// idsOf returns the ids of the operations that would bring an entry back.
func idsOf(e *ballastv1.Entry) []string {
	if id := e.GetTopUp().GetId(); isPayment(e) {
		return []string{e.GetOperationId(), ownPrefix + id, ownPrefix + "settle-" + id}
	}
	return []string{e.GetOperationId()}
}

// lacks reports whether nothing has brought an entry back.
func (l *Loss) lacks(ctx context.Context, e *ballastv1.Entry) (bool, error) {
	for _, id := range idsOf(e) {
		answer, err := l.client.Operation(ctx, id)
		if err != nil || answer.GetKnown() && opinfo.Applied(answer.GetResult()) {
			return false, err
		}
	}
	if !isPayment(e) {
		return true, nil
	}
	t, err := l.client.GetTopUp(ctx, e.GetTopUp().GetId())
	if errors.Is(err, client.ErrUnknownTopUp) {
		return true, nil
	}
	return t.GetState() != ballastv1.TopUpState_TOP_UP_STATE_SUCCEEDED, err
}

func leftover(step oldhistory.Step, tables Tables) *Item {
	remedy := byHand
	if isPayment(step.Entry) {
		remedy = creditByHand(step.Entry)
	}
	item := &Item{Step: step}
	item.set(Check, "an earlier restore has dropped this entry of %s, and it has not come back: %s. "+
		"If it must not come back, delete its row from abandoned_entries in %s", timetext.Format(step.Entry.GetLogTime()), remedy, tables)
	return item
}

// Unfinished returns the old numbers of the dropped entries that need a person.
func (l *Loss) Unfinished() (sequences []uint64) {
	for _, item := range l.Items {
		if item.Status.NeedsOperator() {
			sequences = append(sequences, item.Entry.GetSequence())
		}
	}
	return sequences
}
